/** The client of a command that does one thing in the chat, as the user, and ends. */
import { hostname } from 'node:os';
import { Client, type ConnectOptions } from '../client/session/client';
import { EXIT, ExitError } from '../lib/exit';
import { freshRandom, thisMachine } from '../lib/machine';
import { keyText } from '../lib/signer';
import { createZeroMqTransport } from '../transport/zeromq';
import { defaultNicks, type IdentityFlags, signerFor } from './identity';
import type { Target } from './target';

/** How long to wait for an answer, including the time to connect. Seconds. */
const ANSWER_S = 10;

export interface OwnClient {
  connect(hooks: Pick<ConnectOptions, 'onEvent'>): Client;
  /** @throws ExitError if the answer takes too long */
  inTime<Answer>(answer: Promise<Answer>): Promise<Answer>;
}

/** Closes the sockets after the work. @throws ConfigError */
export async function withOwnClient(
  { endpoints, cluster, limits, security }: Target,
  flags: IdentityFlags,
  work: (own: OwnClient) => Promise<void>,
): Promise<void> {
  const signer = signerFor(flags);
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
  const who = { ...defaultNicks(limits.chat, keyText(signer.key)), signer, device: hostname() };
  const options = { ...who, endpoints, cluster, history: 0, limits: limits.client, transport, machine: thisMachine };
  const silence = `${endpoints.join(', ')}: no answer within ${ANSWER_S} s; is the cluster running?`;
  let client: Client | undefined;
  try {
    await work({
      connect: (hooks) => {
        client = new Client({ ...options, ...hooks });
        return client;
      },
      inTime: (answer) =>
        new Promise((resolve, reject) => {
          const giveUp = () => reject(new ExitError(EXIT.unreachable, client?.refusal || silence));
          void answer.then(resolve, reject).finally(thisMachine.timers.after(1000 * ANSWER_S, giveUp));
        }),
    });
  } finally {
    await transport.close(0);
  }
}
