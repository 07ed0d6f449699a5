/** Grants admin access to an account, authorized by a server key instead of an admin's session. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Rescue } from '../../chat/features/accounts/people';
import { explain, type Refusal } from '../../chat/values/refusals';
import type { ClusterConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { freshRandom } from '../../lib/machine';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { hashOfCode } from '../../protocol/wire/proof';
import { serverKeys } from './security';
import { requestFrom } from './server-requests';

/** How long to wait for the servers to commit the request for admin access. */
const RESCUE_MS = 10_000;
const RETRY_MS = 200;

export class RescueRefused extends ExitError {
  constructor(readonly refusal: Refusal) {
    super(EXIT.failure, explain(refusal).message);
  }
}

/**
 * Sends the rescue request to all servers, because any one of them may be partitioned from the others.
 * @param wanted the request. It contains the admin's new login code in plain text, but only the code's hash is sent
 * @throws ConfigError, RescueRefused, ExitError
 */
export async function rescue(config: ClusterConfig, wanted: Rescue): Promise<void> {
  const { security } = serverKeys(config);
  const ids = config.servers.map(({ id }) => id);
  const request = { type: 'RescueRequest', rescue: { ...wanted, code: hashOfCode(wanted.code) } } as const;
  const transport = createZeroMqTransport({ limits: config.limits.transport, random: freshRandom(), security });
  try {
    for (const endMs = performance.now() + RESCUE_MS; performance.now() < endMs; await sleep(RETRY_MS)) {
      const replies = await requestFrom(config, transport, ids, request, 'RescueReply');
      if (replies.some(({ isDone }) => isDone)) return;
      if (replies[0]?.refusal && replies.every(({ refusal }) => refusal)) throw new RescueRefused(replies[0].refusal);
    }
  } finally {
    await transport.close();
  }
  throw new ExitError(
    EXIT.unconfirmed,
    `${config.cluster}: the command was not confirmed by a majority of the servers; see synod status, and try again`,
  );
}
