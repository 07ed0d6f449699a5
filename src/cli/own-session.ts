/** The session of a command that does one thing in the chat, as the user, and ends. */
import { hostname } from 'node:os';
import { ChatSession } from '../client/session/chat-session';
import { Client } from '../client/session/client';
import { EXIT, ExitError } from '../lib/exit';
import { freshRandom, settledWithin, thisMachine } from '../lib/machine';
import { keyText } from '../lib/signer';
import { createZeroMqTransport } from '../transport/zeromq';
import { defaultNicks, type IdentityFlags, signerFor } from './identity';
import type { Target } from './target';

/** How long to wait for an answer, including the time to connect. Seconds. */
const ANSWER_S = 10;
/** How long to wait until the session has ended, milliseconds. */
const CLOSE_MS = 2000;

export interface OwnSession {
  readonly session: ChatSession;
  /** @throws ExitError if the answer takes too long */
  inTime<Answer>(answer: Promise<Answer>): Promise<Answer>;
}

/** Ends the session after the work, so that others do not see it any more. @throws ConfigError */
export async function withOwnSession(
  { endpoints, cluster, limits, security }: Target,
  flags: IdentityFlags,
  work: (own: OwnSession) => Promise<void>,
): Promise<void> {
  const signer = signerFor(flags);
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
  const who = { ...defaultNicks(limits.chat, keyText(signer.key)), signer, device: hostname() };
  const options = { ...who, endpoints, cluster, history: 0, limits: limits.client, transport, machine: thisMachine };
  const silence = `${endpoints.join(', ')}: no answer within ${ANSWER_S} s; is the cluster running?`;
  const session = new ChatSession((hooks) => new Client({ ...options, ...hooks }), { onEvent: () => {} });
  try {
    await work({
      session,
      inTime: (answer) =>
        new Promise((resolve, reject) => {
          const giveUp = () => reject(new ExitError(EXIT.unreachable, session.refusal || silence));
          void answer.then(resolve, reject).finally(thisMachine.timers.after(1000 * ANSWER_S, giveUp));
        }),
    });
  } finally {
    await settledWithin(CLOSE_MS, session.close());
    session.drop();
    await transport.close(0);
  }
}
