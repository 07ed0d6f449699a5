/** Grants admin access to an account, authorized by a server key instead of an admin's session. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Rescue } from '../../chat/features/people';
import { ConfigError } from '../../config/problems';
import type { ClusterConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { freshRandom } from '../../lib/machine';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { hashOfCode } from '../../protocol/wire/proof';
import { tell } from '../context';
import { type SecurityFlags, statusKeys } from '../security';
import { withServer } from './server-requests';

/** The timeout for the servers to commit the request, and the interval at which it is retried. */
const RESCUE_MS = 10_000;
const RETRY_MS = 200;

/**
 * Sends the rescue request to all servers, because any one of them may be partitioned from the others.
 * @param wanted contains the plaintext code with which the admin will log in; only its hash is sent
 * @returns the servers' reason for refusing, or undefined on success
 * @throws ConfigError, ExitError
 */
export async function rescue(config: ClusterConfig, flags: SecurityFlags, wanted: Rescue): Promise<string | undefined> {
  const { servers: hasKey, security } = statusKeys(config, flags, tell);
  if (!hasKey) throw new ConfigError([`${config.keys}: has no key of a server; run this on a host that has one`]);
  const request = { type: 'RescueRequest', rescue: { ...wanted, code: hashOfCode(wanted.code) } } as const;
  const transport = createZeroMqTransport({ limits: config.limits.transport, random: freshRandom(), security });
  try {
    for (const endMs = performance.now() + RESCUE_MS; performance.now() < endMs; await sleep(RETRY_MS)) {
      const answers = await Promise.all(
        config.servers.map((one) => withServer(config, one, transport, (put) => put(request))),
      );
      const replies = answers.flatMap((one) =>
        one !== 'silent' && one.message.type === 'RescueReply' ? [one.message] : [],
      );
      if (replies.some(({ isDone }) => isDone)) return undefined;
      if (replies[0] && replies.every(({ refusal }) => refusal !== '')) return replies[0].refusal;
    }
  } finally {
    await transport.close();
  }
  throw new ExitError(
    EXIT.unconfirmed,
    `${config.cluster}: the command was not confirmed by a majority of the servers; see synod status, and try again`,
  );
}
