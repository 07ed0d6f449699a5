/** The session of a command that does one thing in the chat, as the user, and ends. */

import { hostname } from 'node:os';
import type { Visit } from '../../chat/commands';
import { ChatSession } from '../../client/session/chat-session';
import { Client } from '../../client/session/client';
import type { ClientEvent, ErasedEvent, ErrorEvent } from '../../client/session/events';
import { EXIT, ExitError } from '../../lib/exit';
import { freshRandom, settledWithin, thisMachine } from '../../lib/machine';
import { keyText } from '../../lib/signer';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { defaultNicks, type IdentityFlags, signerFor, signersFor } from './identity';
import type { Target } from './target';

/** How long to wait for an answer, including the time to connect. Seconds. */
const ANSWER_S = 10;
/** How long to wait until the session has ended, milliseconds. */
const CLOSE_MS = 2000;
/** For the operator, who has nobody to ask for a link. */
const NO_ACCOUNT =
  'this device has no account; get a link with synod invite NICK on this host, and run synod chat LINK';

export interface OwnSession {
  readonly session: ChatSession;
  /** Resolves when the servers have erased what the session has deleted. */
  readonly erased: Promise<ErasedEvent>;
  /** From now on the listener gets all events that are no outcome. */
  listen(listener: (event: ClientEvent) => void): void;
  /** @throws ExitError if the answer takes too long */
  inTime<Result>(answer: Promise<Result>): Promise<Result>;
  /** @throws ExitError for an error, too */
  done<Event extends ClientEvent>(outcome: Promise<Event>): Promise<Exclude<Event, ErrorEvent>>;
}

/**
 * Ends the session after the work, so that others do not see it any more.
 * @param visit whether it only reads, gives commands, or is a chat, for which somebody new becomes a person
 * @throws ConfigError, ExitError
 */
export async function withOwnSession(
  { endpoints, cluster, limits, security, wayIn, byToken, hostConfig }: Target,
  flags: IdentityFlags & { readonly nick?: string },
  visit: Exclude<Visit, 'passer-by'> | 'chat',
  work: (own: OwnSession) => Promise<void>,
): Promise<void> {
  const who = {
    ...(byToken ?? personOf(flags, limits)),
    device: hostname(),
    ...(visit !== 'chat' && { visit }),
    wayIn: () => wayIn,
  };
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
  const options = { ...who, endpoints, cluster, history: 0, limits: limits.client, transport, machine: thisMachine };
  const silence = `${endpoints.join(', ')}: no answer within ${ANSWER_S} s; is the cluster running?`;
  let onErased = (_: ErasedEvent) => {};
  const erased = new Promise<ErasedEvent>((resolve) => {
    onErased = resolve;
  });
  const listeners: ((event: ClientEvent) => void)[] = [(event) => event.type === 'erased' && onErased(event)];
  const listen: OwnSession['listen'] = (listener) => void listeners.push(listener);
  const onEvent = (event: ClientEvent) => {
    for (const listener of listeners) listener(event);
  };
  const session = new ChatSession((hooks) => new Client({ ...options, ...hooks }), { onEvent });
  const inTime: OwnSession['inTime'] = (answer) =>
    new Promise((resolve, reject) => {
      const giveUp = () => {
        if (session.unconfirmed === 0) reject(new ExitError(EXIT.unreachable, session.refusal || silence));
        else
          reject(
            new ExitError(EXIT.unconfirmed, `not confirmed within ${ANSWER_S} s; see synod status, and try again`),
          );
      };
      void answer.then(resolve, reject).finally(thisMachine.timers.after(1000 * ANSWER_S, giveUp));
    });
  const done: OwnSession['done'] = async (outcome) => {
    const event = await inTime(outcome);
    if (event.type === 'error') throw new ExitError(EXIT.failure, (event as ErrorEvent).message);
    return event as Exclude<typeof event, ErrorEvent>;
  };
  try {
    const opened = await inTime(session.opened);
    if (hostConfig && opened.type === 'error' && opened.code === 'not-invited')
      throw new ExitError(EXIT.failure, NO_ACCOUNT);
    await done(session.opened);
    await work({ session, erased, listen, inTime, done });
  } finally {
    await settledWithin(CLOSE_MS, session.close());
    session.drop();
    await transport.close(0);
  }
}

function personOf(flags: IdentityFlags & { readonly nick?: string }, { chat }: Target['limits']) {
  const { nick } = flags;
  if (nick !== undefined) return { nick, named: true, ...signersFor(flags, nick) };
  const signer = signerFor(flags);
  return { ...defaultNicks(chat, keyText(signer.key)), signer };
}
