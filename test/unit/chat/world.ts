/** A chat state for tests. Each call applies one round and returns its results. */

import { type Command, type Entry, type Group, type Open, toGroupCommands } from '../../../src/chat/api/commands';
import { decodeDetails } from '../../../src/chat/api/event-kinds';
import { ChatMachine } from '../../../src/chat/machine';
import { SnapshotReader } from '../../../src/chat/snapshot';
import type { Applied, Closed, Opened } from '../../../src/chat/state/applied';
import { isSweepDue } from '../../../src/chat/sweep';
import { type AccessRules, OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import type { Seen } from '../../../src/chat/values/epochs';
import { type ChatEvent, type EventRun, eventsOf, type Outcome } from '../../../src/chat/values/events';
import type { PersonKey, SessionId } from '../../../src/chat/values/ids';
import { type ChatLimits, MIN_FILE_BYTES } from '../../../src/chat/values/limits';
import { explain, type Refusal } from '../../../src/chat/values/refusals';
import { retentionText } from '../../../src/chat/values/retention';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { hashOfCode } from '../../../src/protocol/wire/proof';
import { keyFor, NOTHING_SEEN } from '../../support/people';

export const LIMITS: ChatLimits = {
  textBytes: 100,
  topicBytes: 40,
  nameChars: 12,
  roomsPerPerson: 3,
  rooms: 20,
  foundedPerPerson: 2000,
  sessions: 6,
  sessionsPerPerson: 3,
  invitationsPerMember: 3,
  botsPerMember: 3,
  people: 8,
  sessionWindow: 16,
  outcomesPerPerson: 8192,
  fileBytes: 1000,
  fileQuotaPerPerson: 3 * MIN_FILE_BYTES,
  fileQuota: 5 * MIN_FILE_BYTES,
  fileChunkBytes: 64,
  roundWork: 2 * 1024 * 1024,
  offlineAfterMs: 1000,
  sessionTtlMs: 10_000,
};

/** Returns the session ID for this number. */
export function id(number: number): SessionId {
  return number.toString(16).padStart(16, '0');
}

/** Hashes a secret code, because the log stores only the hashes of codes. */
export const code = hashOfCode;

export const ALICE = id(0xa);
export const BOB = id(0xb);

type OpenFields = Partial<
  Pick<
    Open,
    | 'session'
    | 'nick'
    | 'key'
    | 'device'
    | 'code'
    | 'isPasskey'
    | 'fullName'
    | 'named'
    | 'anonymous'
    | 'resume'
    | 'assignment'
    | 'visit'
    | keyof Seen
  >
>;

type Explained<Item> = {
  [Name in keyof Item]: Name extends 'refusal' ? Exclude<Item[Name], Refusal> | ReturnType<typeof explain> : Item[Name];
};

function explained<Item extends Pick<Outcome, 'refusal'>>(items: readonly Item[]): readonly Explained<Item>[] {
  return items.map((one) => (one.refusal ? { ...one, refusal: explain(one.refusal) } : one) as Explained<Item>);
}

/** The results of a batch in a form that is easy to compare: single events instead of runs, and refusals as clients receive them. */
export interface Done extends Omit<Applied, 'runs' | 'outcomes' | 'opened' | 'closed'> {
  readonly outcomes: readonly Explained<Outcome>[];
  readonly opened: readonly Explained<Opened>[];
  readonly closed: readonly Explained<Closed>[];
  readonly events: readonly ChatEvent[];
  /** The people who get each event. */
  readonly audiences: readonly (readonly PersonKey[])[];
}

export function doneBy({ runs, audiences, ...applied }: Applied): Done {
  const each = runs.flatMap(({ kind, texts }, at) =>
    kind === 'chunk' ? [] : new Array(texts.count).fill(audiences[at]),
  );
  return {
    ...applied,
    outcomes: explained(applied.outcomes),
    opened: explained(applied.opened),
    closed: explained(applied.closed),
    events: eventsOf(runs.filter(({ kind }) => kind !== 'chunk')),
    audiences: each,
  };
}

export class World {
  readonly state: ChatMachine;
  round = 0;
  /** How much time has passed. */
  timeMs = 0;
  /** How far the servers' wall clocks are ahead of the true time. A negative value means that they are behind. */
  jumpMs = 0;
  readonly runs: EventRun[] = [];
  readonly history: ChatEvent[] = [];
  /** The people who get each event of the history. */
  readonly audiences: (readonly PersonKey[])[] = [];
  private readonly lastSeqs = new Map<SessionId, number>();
  /** Maps an ended session to the one that its client opened next, so that tests can keep using the first session's ID. */
  private readonly successors = new Map<SessionId, SessionId>();

  /** `version` is the protocol version with which the log begins. */
  constructor(limits: Partial<ChatLimits> = {}, version = PROTOCOL_VERSION) {
    this.state = new ChatMachine();
    this.apply({ type: 'log-id', id: id(0xfff), version }, { type: 'limits', limits: { ...LIMITS, ...limits } });
  }

  /** Alice and Bob, both in the lobby. */
  static withTwo(limits: Partial<ChatLimits> = {}, version?: number): World {
    const world = new World(limits, version);
    world.open(ALICE, 'alice');
    world.open(BOB, 'bob');
    world.join(ALICE, 'lobby');
    world.join(BOB, 'lobby');
    return world;
  }

  apply(...entries: readonly Entry[]): Done {
    const applied = this.state.apply(this.round, {
      time: this.timeMs + this.jumpMs,
      monotonicTime: this.timeMs,
      entries,
    });
    this.round += 1;
    const done = doneBy(applied);
    this.runs.push(...applied.runs);
    this.history.push(...done.events);
    this.audiences.push(...done.audiences);
    for (const { session } of done.closed) this.lastSeqs.delete(session);
    return done;
  }

  open(session: SessionId, nick: string, more: OpenFields = {}) {
    return this.apply(this.opening(session, nick, more));
  }

  /** Tries to open a session. Returns `in` if the session was accepted, and otherwise the code of the refusal. */
  knock(session: SessionId, nick: string, more: OpenFields = {}): string {
    return this.open(session, nick, more).opened[0]?.refusal?.code ?? 'in';
  }

  /** Builds the log entry that `open` would apply, so that a test can put several entries into one round. */
  opening(session: SessionId, nick: string, more: OpenFields = {}): Open {
    const isOver = !more.resume && this.state.hasEnded(this.latest(session));
    if (isOver) this.successors.set(session, id(0x1_0000_0000 + this.round));
    const who = { session: this.latest(session), key: keyFor(session), nick, server: 1, assignment: `${session}-1` };
    const device = { device: 'laptop', code: '', named: false, anonymous: false };
    return { type: 'open', ...who, ...device, resume: false, ...NOTHING_SEEN, ...more };
  }

  /** Makes this session's person the first admin, now or as soon as they join. `rules` are the access rules for everybody else. */
  governedBy(admin: SessionId, rules: Partial<AccessRules> = {}): this {
    this.apply({ type: 'access', rules: { ...OPEN_TO_ALL, ...rules, firstAdmin: keyFor(admin) } });
    return this;
  }

  /** Applies the next commands of the session. */
  does(first: SessionId, ...commands: readonly Command[]): Done {
    return this.apply(this.group(first, ...commands));
  }

  /** Builds the log entry that `does` would apply, so that a test can put several entries into one round. */
  group(first: SessionId, ...commands: readonly Command[]): Group {
    const session = this.latest(first);
    const firstSeq = (this.lastSeqs.get(session) ?? 0) + 1;
    this.lastSeqs.set(session, firstSeq + commands.length - 1);
    return { type: 'group', session, firstSeq, settled: 0, commands: toGroupCommands(commands) };
  }

  join(session: SessionId, room: string): Done {
    return this.does(session, { type: 'join', room });
  }

  say(session: SessionId, room: string, text: string): Done {
    return this.does(session, say(room, text));
  }

  unassign(session: SessionId, assignment = `${session}-1`): Done {
    return this.apply({ type: 'unassign', session: this.latest(session), assignment });
  }

  /** Lets time pass, then applies a sweep, which is the log entry with which the leader makes all servers run the work that is due. */
  sweep(afterMs: number): Done {
    this.timeMs += afterMs;
    return this.apply({ type: 'sweep' });
  }

  private latest(session: SessionId): SessionId {
    return this.successors.get(session) ?? session;
  }
}

/** Restores a state from all chunks of a snapshot, in order. Throws a SchemaError if a chunk is invalid or missing. */
export function fromChunks(chunks: Iterable<unknown>): ChatMachine {
  const reader = new SnapshotReader(true);
  for (const chunk of chunks) reader.add(chunk);
  return new ChatMachine(reader.end());
}

/** Copies a state by taking a snapshot of it and restoring that snapshot. */
export function restored(state: ChatMachine): ChatMachine {
  const walk = state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(9); chunk !== undefined; chunk = walk.next(9)) chunks.push(chunk);
  return fromChunks(chunks);
}

/** The messages of the audit room. */
export function audited({ history }: World): readonly string[] {
  return history.filter(({ kind }) => kind === 'audit').map(({ nick, text }) => `${nick} ${text}`);
}

/** Builds a group of commands. `unknown` is the number of preceding commands whose outcome the client has not received. */
export function groupOf(session: SessionId, firstSeq: number, unknown: number, commands: readonly Command[]): Group {
  const settled = Math.max(0, firstSeq - 1 - unknown);
  return { type: 'group', session, firstSeq, settled, commands: toGroupCommands(commands) };
}

export function say(room: string, text: string): Command {
  return { type: 'say', room, text, kind: 'message' };
}

/** Returns `ok` or the code of the refusal for each command. */
export function verdicts({ outcomes }: Pick<Done | Applied, 'outcomes'>): readonly string[] {
  return outcomes.flatMap(({ count, refusal }) => Array.from({ length: count }, () => refusal?.code ?? 'ok'));
}

/** Formats each event as one short line for comparisons, with its kind, room and nick, followed by its details and text. */
export function told({ events }: Pick<Done, 'events'>): readonly string[] {
  return events.map(({ kind, room, nick, text, details }) => {
    const all = decodeDetails(kind, details) ?? {};
    const values = Object.entries(kind === 'retain' ? [retentionText((all as { ageMs: number }).ageMs)] : all).map(
      ([name, value]) => (value === true ? name : value),
    );
    return [`${kind} ${room} ${nick}`, ...values, ...(text ? [text] : [])].join(': ');
  });
}

/** Whether the leader would propose a sweep at this time on the log's monotonic clock. */
export function sweepDue(state: ChatMachine, monotonicTime: number): boolean {
  return isSweepDue(state, { time: state.time + monotonicTime - state.monotonicTime, monotonicTime });
}
