/**
 * The HTTP endpoint that a terminal client polls while it waits for the user to approve its sign-in in a browser
 * (chat/features/credentials/terminals.ts). Any gateway can answer any poll.
 */

import { Hono } from 'hono';
import { sha256 } from '#crypto';
import { MAX_TERMINAL_NAME } from '../../chat/values/limits';
import { codeOfBytes, linkOf } from '../../client/session/invitations';
import { SchemaError } from '../../lib/schema';
import { hashOfCode, plainCode, SECRET_CHARS } from '../../protocol/wire/proof';
import { bearerOf } from '../http/callers';
import { fail } from '../http/error';
import type { Requests } from '../http/requests';
import { json, tooMany } from '../http/responses';
import type { Bindings } from '../http/server';
import type { ClusterConnection } from '../sessions/cluster-connection';
import type { GatewaySession } from '../sessions/gateway-session';
import { LoginThrottle } from '../sessions/login-throttle';

/** The length of the code that the terminal shows. With 60 bits, an onlooker cannot find another secret with the same code in time. */
const CODE_CHARS = 12;
/** The maximum number of pending polls. It limits what unauthenticated clients can queue up while the servers do not answer. */
const MAX_UNANSWERED = 32;
const REFUSED = 'the servers do not know the key of this gateway; an admin must check people.gatewayKey';

export function terminalRoutes(connection: ClusterConnection, requests: Requests, gateway: GatewaySession) {
  const throttle = new LoginThrottle();
  let unanswered = 0;

  async function poll(secret: string, device: string) {
    const hash = hashOfCode(secret);
    const shown = codeOfBytes(Buffer.from(sha256(Buffer.from(`${hash} ${device}`)), 'hex').subarray(0, CODE_CHARS));
    const code = shown.replaceAll('-', '');
    const session = gateway.get();
    const rows = await session.query('terminal-stage', { code, hash });
    if (!rows) fail('unavailable', REFUSED);
    const { stage, nick = '' } = rows[0] ?? {};
    if (stage === 'expected') await session.post({ type: 'announce-terminal', code, hash, device });
    // Send the link only after approval, because it contains the cluster's client key and the balancers' addresses.
    const link = stage === 'approved' ? linkOf(connection.baseLink?.() ?? '', { join: secret, nick }) : undefined;
    return { code: shown, entered: stage !== undefined, link };
  }

  return new Hono<{ Bindings: Bindings }>().post('/sign-in/terminal', ({ req, env }) =>
    requests.run(env, async (request) => {
      const secret = bearerOf(env.incoming.headers) ?? '';
      const device = req.query('device') ?? '';
      // The name must look like a host name, so that it cannot put instructions into the approval dialog.
      if (
        plainCode(secret).length !== SECRET_CHARS.link ||
        !/^[\w.-]+$/.test(device) ||
        device.length > MAX_TERMINAL_NAME
      )
        throw new SchemaError('the sign-in request has a malformed secret or device name; use synod chat URL');
      if (unanswered >= MAX_UNANSWERED || !throttle.mayTry('', env.address, connection.machine.clock.monotonicMs()))
        throw tooMany('too many terminals are signing in');
      request.setTimeout();
      unanswered += 1;
      return json(await request.wait(poll(secret, device).finally(() => (unanswered -= 1))));
    }),
  );
}
