/** A test harness around a single Paxos replica. Tests deliver messages to the replica, and inspect the effects that it returns. */
import { seededRandom } from '../../../src/lib/prng';
import type { Ballot } from '../../../src/paxos/ballot';
import type { Ignored } from '../../../src/paxos/context';
import type { Effect, HardState, StoredState } from '../../../src/paxos/effects';
import { checkReplica } from '../../../src/paxos/invariants';
import type { AcceptedValue, CrashVector, PaxosMessage } from '../../../src/paxos/messages';
import type { PaxosLimits, ReplicaOptions } from '../../../src/paxos/options';
import { Replica } from '../../../src/paxos/replica';
import { TEST_LIMITS } from './harness';

export function ballot(counter: number, server: number): Ballot {
  return { counter, server };
}

export function bytes(text: string): Uint8Array {
  return Buffer.from(text);
}

export function accepted(round: number, inBallot: Ballot, text: string): AcceptedValue {
  return { round, ballot: inBallot, value: bytes(text) };
}

export interface BenchOptions {
  readonly servers?: number;
  readonly me?: number;
  readonly state?: Partial<HardState>;
  /** The first round of the stored log. */
  readonly first?: number;
  readonly accepted?: readonly AcceptedValue[];
  /** Whether the replica starts with an empty disk. */
  readonly empty?: boolean;
  /** Leaves the replica's startup requests to its peers unanswered. By default they are answered, so that it may vote at once. */
  readonly unanswered?: boolean;
  readonly limits?: Partial<PaxosLimits>;
  readonly options?: Partial<ReplicaOptions>;
}

/** Builds the reply to a Recover request from a peer that has no record of the starting server. */
export function knowsNothing(from: number, vector: CrashVector): PaxosMessage {
  return {
    type: 'RecoverReply',
    incarnation: 0,
    known: 0,
    voteSummary: { ballot: ballot(0, 0), votes: 0 },
    standing: 'voter',
    promised: ballot(0, 0),
    from,
    accepted: [],
    next: -1,
    first: 0,
    committed: 0,
    vector,
  };
}

type Of<T extends PaxosMessage['type']> = Extract<PaxosMessage, { type: T }>;

export class Bench {
  readonly replica: Replica;
  nowMs = 1000;
  /** All effects so far. An effect that waits for a write is added only when that write has been flushed. */
  readonly done: Effect[] = [];
  /** Unfinished writes. `flush` makes them durable. */
  private writing: Extract<Effect, { type: 'persist' }>[] = [];
  private requests = 0;

  constructor({
    servers = 3,
    me = 1,
    state = {},
    first = 0,
    accepted = [],
    empty = false,
    unanswered = false,
    limits = {},
    options = {},
  }: BenchOptions = {}) {
    const ids = Array.from({ length: servers }, (_, index) => index + 1);
    const before: HardState = {
      promised: ballot(0, 0),
      committed: 0,
      incarnation: 1,
      standing: 'voter',
      vector: ids.map(() => 1),
      voteSummary: [],
      ...state,
    };
    const answered = before.standing === 'voter' && !empty && !unanswered;
    const stored: StoredState = { state: before, first, accepted };
    this.replica = new Replica(
      {
        me,
        servers: ids,
        random: seededRandom(7),
        limits: { ...TEST_LIMITS, ...limits },
        assemble: (commands) => bytes(commands.map((command) => Buffer.from(command).toString()).join(' ')),
        clients: () => 3,
        ...options,
      },
      empty ? undefined : stored,
    );
    this.carry(this.replica.start(this.nowMs));
    if (!answered || servers === 1) return;
    this.flush();
    for (const peer of ids.filter((id) => id !== me)) this.step(peer, knowsNothing(before.committed, before.vector));
    this.flush();
    const commits = this.done.filter(({ type }) => type === 'commit');
    this.done.length = 0;
    this.done.push(...commits);
  }

  /** Delivers a message to the replica. @returns the effects that do not wait for a write */
  step(from: number, message: PaxosMessage): Effect[] {
    return this.carry(this.replica.step(from, message, this.nowMs));
  }

  /** Delivers a request to the replica. @returns the reply, or undefined if the reply waits for a write */
  sendRequest(from: number, message: PaxosMessage): PaxosMessage | undefined {
    this.requests += 1;
    const effects = this.carry(this.replica.step(from, message, this.nowMs, this.requests));
    return effects.find((effect) => effect.type === 'reply')?.message;
  }

  propose(...commands: string[]): Effect[] {
    return this.carry(this.replica.propose(commands.map(bytes), this.nowMs));
  }

  cut(below: number): Effect[] {
    return this.carry(this.replica.cut(below, this.nowMs));
  }

  install(round: number): Effect[] {
    return this.carry(this.replica.install(round, this.nowMs));
  }

  setConnection(peer: number, state: 'up' | 'down'): Effect[] {
    return this.carry(this.replica.onConnectionChange(peer, state, this.nowMs));
  }

  /** Lets time pass, with a tick every 10 ms. */
  wait(ms: number): Effect[] {
    const before = this.done.length;
    for (let passed = 0; passed < ms; passed += 10) {
      this.nowMs += 10;
      this.carry(this.replica.tick(this.nowMs));
    }
    return this.done.slice(before);
  }

  /** Lets time pass without ticks, then ticks once, as after a pause. */
  jump(ms: number): Effect[] {
    this.nowMs += ms;
    return this.carry(this.replica.tick(this.nowMs));
  }

  /** Makes all writes durable. @returns the effects that waited for them */
  flush(): Effect[] {
    const before = this.done.length;
    while (this.writing.length > 0) {
      const writes = this.writing;
      this.writing = [];
      for (const { then } of writes) this.carry(then);
    }
    return this.done.slice(before);
  }

  get unwritten(): number {
    return this.writing.length;
  }

  /** Makes the replica the leader, by having all peers promise without any accepted values. */
  lead(counter = 1): Ballot {
    const own = ballot(counter, this.replica.context.me);
    this.becomeCandidate();
    this.promiseAll(own);
    return own;
  }

  /** Waits until the replica starts an election, grants it all pre-votes, and makes its own promise durable. */
  becomeCandidate(): Ballot {
    const requested = this.waitFor('PreVote');
    for (const peer of this.peers) {
      this.step(peer, {
        type: 'PreVoteReply',
        ballot: requested.ballot,
        granted: true,
        promised: ballot(0, 0),
        leader: ballot(0, 0),
        committed: 0,
      });
    }
    this.flush();
    return requested.ballot;
  }

  promiseAll(own: Ballot, values: readonly AcceptedValue[] = []): void {
    for (const peer of this.peers) this.promise(peer, own, values);
    this.flush();
  }

  promise(
    peer: number,
    own: Ballot,
    values: readonly AcceptedValue[] = [],
    more: Partial<Of<'Promise'>> = {},
  ): Effect[] {
    return this.step(peer, {
      type: 'Promise',
      ballot: own,
      granted: true,
      promised: own,
      from: this.replica.view().committed,
      accepted: values,
      next: -1,
      committed: 0,
      vector: this.replica.context.memory.vector,
      ...more,
    });
  }

  vote(peer: number, inBallot: Ballot, from: number, to = from, vector = this.replica.context.memory.vector): Effect[] {
    return this.step(peer, { type: 'Accepted', ballot: inBallot, rounds: [{ from, to }], vector, votes: 0 });
  }

  waitFor<T extends PaxosMessage['type']>(type: T): Of<T> {
    for (let tries = 0; tries < 300; tries += 1) {
      const found = sent(this.wait(10), type)[0];
      if (found) return found;
    }
    throw new Error(`no ${type} was sent`);
  }

  get peers(): readonly number[] {
    return this.replica.context.membership.peers;
  }

  get committed(): string[] {
    return this.replica.committedValues(0, 1000).map(({ value }) => Buffer.from(value).toString() || 'nop');
  }

  ignored(why: Ignored): number {
    return this.replica.context.ignored.get(why) ?? 0;
  }

  private carry(effects: readonly Effect[]): Effect[] {
    const before = this.done.length;
    for (const effect of effects) {
      this.done.push(effect);
      if (effect.type === 'persist') this.writing.push(effect);
      if (effect.type === 'loopback')
        this.carry(this.replica.step(this.replica.context.me, effect.message, this.nowMs));
    }
    checkReplica(this.replica);
    return this.done.slice(before);
  }
}

/** Returns the sent messages of one type, without their `requester` field. Messages that still wait for a disk write are left out. */
export function sent<T extends PaxosMessage['type']>(effects: readonly Effect[], type: T): Of<T>[] {
  const found: Of<T>[] = [];
  for (const effect of effects) {
    if (effect.type !== 'broadcast' && effect.type !== 'request' && effect.type !== 'reply') continue;
    const { requester: _, ...message } = { requester: '', ...effect.message };
    if (message.type === type) found.push(message as Of<T>);
  }
  return found;
}

export function requestsTo(effects: readonly Effect[], type: PaxosMessage['type']): number[] {
  return effects.flatMap((effect) => (effect.type === 'request' && effect.message.type === type ? [effect.to] : []));
}

export function ofType<T extends Effect['type']>(effects: readonly Effect[], type: T): Extract<Effect, { type: T }>[] {
  return effects.filter((effect): effect is Extract<Effect, { type: T }> => effect.type === type);
}
