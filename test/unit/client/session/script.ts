/** A session with a scripted balancer and server: a test supplies their frames, and inspects the session's effects. */

import type { Command } from '../../../../src/chat/api/commands';
import { runOf } from '../../../../src/chat/values/events';
import type { SessionEffect } from '../../../../src/client/session/effects';
import type { ClientEvent } from '../../../../src/client/session/events';
import type { Query } from '../../../../src/client/session/queries';
import type { SavedSession } from '../../../../src/client/session/saved-session';
import { ClientSession } from '../../../../src/client/session/session';
import type { ClientLimits } from '../../../../src/config/client-limits';
import { seededRandom } from '../../../../src/lib/prng';
import type { Signer } from '../../../../src/lib/signer';
import type { DialledGateway } from '../../../../src/protocol/transport/transport';
import { decodeGroup } from '../../../../src/protocol/wire/batch';
import type { ClientRequest, ServerMessage, WireEvent } from '../../../../src/protocol/wire/client';
import type { AssignReason, ClientFrame, ToClientFrame } from '../../../../src/protocol/wire/frames';
import { NONCE_BYTES } from '../../../../src/protocol/wire/proof';
import { person, salt, sessionId } from '../../../support/people';
import { idOfRoom, numberOf } from '../rows';

export const LIMITS: ClientLimits = {
  window: 8,
  queue: 20,
  groupCommands: 4,
  groupBytes: 1000,
  windowBytes: 100_000,
  frameBytes: 4096,
  textBytes: 500,
  queriesAtOnce: 4,
  pingMs: 1000,
  silenceMs: 4000,
  stallMs: 4000,
  resendMs: 3000,
  resendMaxMs: 30_000,
};

/** The IDs of the client's first and second session. Each ID is derived from a different salt. */
export const SESSION = sessionId(1, 1);
export const NEXT_SESSION = sessionId(1, 2);
export const NONCE = new Uint8Array(NONCE_BYTES).fill(9);
export const LOG_ID = 'bbbbbbbbbbbbbbbb';

type Sent = Extract<SessionEffect, { type: 'send' }>;
type EventOf<Type extends ClientEvent['type']> = Extract<ClientEvent, { type: Type }>;
type RequestOf<Type extends ClientRequest['type']> = Extract<ClientRequest, { type: Type }>;

/** A summary of a group of commands that the session has submitted. */
export interface Submitted {
  readonly session: string;
  readonly firstSeq: number;
  readonly texts: readonly string[];
}

interface PageFields {
  readonly after: number;
  readonly through: number;
  readonly live: boolean;
  readonly epoch?: string;
  readonly events?: readonly WireEvent[];
}

export class Script {
  private dueMs = Number.POSITIVE_INFINITY;
  readonly session: ClientSession;
  nowMs = 0;
  assignment = 0;
  private number = 0;
  salts = 0;
  /** Turns off the server's automatic response to a greeting. */
  deaf = false;
  private effects: SessionEffect[] = [];

  constructor(
    options: {
      history?: number;
      hidesHints?: () => boolean;
      after?: number;
      code?: string;
      isToken?: boolean;
      dialled?: DialledGateway;
      isOldGateway?: true;
      limits?: Partial<ClientLimits>;
      spareNicks?: readonly string[];
      onlyJoined?: true;
      isOnSharedConnection?: true;
      otherSigner?: () => Signer;
      outbox?: { readonly saved: SavedSession | undefined };
    } = {},
  ) {
    this.session = new ClientSession({
      cluster: 'test',
      endpoint: 'tcp://127.0.0.1:7300',
      nick: 'alice',
      nickAdvice: '; choose another',
      hidesHints: options.hidesHints ?? (() => false),
      signer: person(1),
      newSalt: () => {
        this.salts += 1;
        return salt(this.salts);
      },
      device: 'laptop',
      balancerKey: () => '',
      dialled: () => options.dialled,
      isOldGateway: () => options.isOldGateway === true,
      random: seededRandom(1),
      limits: { ...LIMITS, ...options.limits },
      code: options.code ?? '',
      isToken: options.isToken,
      history: options.history ?? 0,
      spareNicks: options.spareNicks ?? [],
      after: options.after,
      ...(options.outbox && { outbox: options.outbox }),
      ...(options.otherSigner && { otherSigner: options.otherSigner, named: true }),
      ...(options.isOnSharedConnection && { isOnSharedConnection: true }),
      ...(options.onlyJoined && { onlyJoined: true }),
    });
    this.did(this.session.start(this.nowMs));
  }

  /** Returns and clears the effects since the last call. */
  look(): readonly SessionEffect[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  /** Brings the session online: assigns it a server, welcomes it, and lets it read to the end of the log. */
  online(position = 0): this {
    this.assigned(1).welcome({ position });
    this.page({ after: position, through: position, live: true });
    return this;
  }

  assigned(server: number, reason: AssignReason = 'new', unservedMs = 0): this {
    this.assignment += 1;
    this.number = 0;
    const { assignment } = this;
    return this.frame({ type: 'assigned', assignment, server, reason, unservedMs, cluster: 'test' });
  }

  welcome(fields: Partial<Extract<ServerMessage, { type: 'welcome' }>> = {}): this {
    const session = sessionId(1, this.salts);
    const welcome = { session, server: 1, nick: 'alice', position: 0, logId: LOG_ID, time: 0, lastSeq: 0, rooms: [] };
    return this.says({ type: 'welcome', person: 1, payer: 1, ...welcome, ...fields });
  }

  page({ events = [], ...fields }: PageFields): this {
    return this.says({ type: 'page', epoch: '', runs: events.map(runOf), ...fields });
  }

  /** Delivers a page of log events late, as if the server's next `overtakenBy` payloads had arrived before it. */
  late({ events = [], ...fields }: PageFields, overtakenBy: number): this {
    const { assignment, number } = this;
    const frame = { type: 'data', assignment, number: number - overtakenBy } as const;
    const page = { type: 'page', epoch: '', runs: events.map(runOf), ...fields } as const;
    return this.did(this.session.onFrame(frame, page, this.nowMs));
  }

  deliver(...events: readonly WireEvent[]): this {
    return this.says({ type: 'deliver', epoch: '', runs: events.map(runOf) });
  }

  acks(firstSeq: number, count: number, firstPosition: number, round = 1): this {
    return this.says({ type: 'acks', runs: [{ firstSeq, count, firstPosition, round }] });
  }

  refused(code: string, session = SESSION, nick = this.session.nick): this {
    return this.says({ type: 'refused', session, nick, code, message: `it is ${code}` });
  }

  says(message: ServerMessage): this {
    this.number += 1;
    const { assignment, number } = this;
    return this.did(this.session.onFrame({ type: 'data', assignment, number }, message, this.nowMs));
  }

  /** Drops one payload from the server. */
  loses(): this {
    this.number += 1;
    return this;
  }

  /** Makes the next payload reuse the last sequence number, as a duplicate would. */
  again(): this {
    this.number -= 1;
    return this;
  }

  frame(frame: ToClientFrame): this {
    return this.did(this.session.onFrame(frame, undefined, this.nowMs));
  }

  socket(state: 'up' | 'down'): this {
    return this.did(this.session.onSocket(state, this.nowMs));
  }

  post(...texts: readonly string[]): this {
    for (const text of texts) this.command({ type: 'say', room: 'lobby', text, kind: 'message' }, text);
    return this.flush();
  }

  command(command: Command, id = ''): this {
    return this.did(this.session.post(command, id, this.nowMs));
  }

  sendQuery(query: Query): this {
    return this.did(this.session.sendQuery(query, this.nowMs));
  }

  cancel(id: string): this {
    return this.did(this.session.cancel(id, this.nowMs));
  }

  flush(): this {
    return this.did(this.session.flush(this.nowMs));
  }

  /** Lets time pass in steps of 100 ms, with a tick whenever one is due. The balancer answers pings unless it is `silent`. */
  pass(ms: number, silent = false): this {
    for (const end = this.nowMs + ms; this.nowMs < end;) {
      this.dueMs = Math.min(this.dueMs, this.nowMs + this.session.tickMs);
      this.nowMs += 100;
      if (this.nowMs < this.dueMs) continue;
      this.dueMs = Number.POSITIVE_INFINITY;
      const effects = this.session.tick(this.nowMs);
      this.did(effects);
      const pinged = effects.some((effect) => effect.type === 'send' && effect.frame.type === 'ping');
      if (pinged && !silent) this.frame({ type: 'pong', token: 0 });
    }
    return this;
  }

  /** Records the session's effects. The scripted server answers a greeting at once, unless `deaf` is set. */
  did(effects: readonly SessionEffect[]): this {
    this.effects.push(...effects);
    this.dueMs = Math.min(this.dueMs, this.nowMs + this.session.tickMs);
    if (!this.deaf && requestsIn(effects, 'greet').length > 0) this.says({ type: 'challenge', nonce: NONCE });
    return this;
  }
}

export function framesIn(effects: readonly SessionEffect[]): readonly ClientFrame['type'][] {
  return effects.filter((effect): effect is Sent => effect.type === 'send').map(({ frame }) => frame.type);
}

export function eventsIn<Type extends ClientEvent['type']>(
  effects: readonly SessionEffect[],
  type: Type,
): readonly EventOf<Type>[] {
  return effects.flatMap((effect) =>
    effect.type === 'event' && effect.event.type === type ? [effect.event as EventOf<Type>] : [],
  );
}

export function requestsIn<Type extends ClientRequest['type']>(
  effects: readonly SessionEffect[],
  type: Type,
): readonly RequestOf<Type>[] {
  return effects.flatMap((effect) =>
    effect.type === 'send' && effect.request?.type === type ? [effect.request as RequestOf<Type>] : [],
  );
}

export function groupsIn(effects: readonly SessionEffect[]): readonly Submitted[] {
  return requestsIn(effects, 'submit').map(({ group: bytes }) => {
    const group = decodeGroup(bytes);
    if ('bad' in group) throw new Error(group.bad);
    const texts = group.commands.flatMap((command) => {
      if (command.type === 'messages') return command.texts.toStrings();
      return 'text' in command ? command.text : command.type;
    });
    return { session: group.session, firstSeq: group.firstSeq, texts };
  });
}

/** Returns, for each group of commands that the client sent, the sequence number up to which it had received all results by then. */
export function settledIn(effects: readonly SessionEffect[]): readonly number[] {
  return requestsIn(effects, 'submit').map(({ group: bytes }) => {
    const group = decodeGroup(bytes);
    return 'bad' in group ? Number.NaN : group.settled;
  });
}

/** The connection states that were emitted. */
export function statesIn(effects: readonly SessionEffect[]): readonly string[] {
  return eventsIn(effects, 'status').map(({ state, server }) => `${state} ${server}`);
}

/** Builds a message event in the lobby. */
export function message(position: number, index: number, fields: Partial<WireEvent> = {}): WireEvent {
  return {
    kind: 'message',
    position,
    round: position,
    time: 1000 * position,
    room: 'lobby',
    roomId: idOfRoom(fields.room ?? 'lobby'),
    index,
    session: 'cccccccccccccccc',
    nick: 'bob',
    author: numberOf(fields.nick ?? 'bob'),
    seq: index,
    text: `line ${index}`,
    ...fields,
  };
}

/** Builds the event of this session joining a room. */
export function ownJoin(position: number, index: number, room = 'lobby', session = SESSION): WireEvent {
  return message(position, index, { kind: 'join', session, nick: 'alice', room, text: '' });
}
