/**
 * The acceptor promises ballots and accepts values. (Lamport, Paxos Made Simple, 2001.)
 *
 *   Prepare ─▶ Promise        Accept ─▶ Accepted, to everybody
 *
 * Invariant: it promises and accepts nothing below its highest promise. A promise or vote leaves this server only
 * once it is durable. A server that is not a voter neither promises nor votes, because it may have forgotten its earlier
 * promises and votes (identity.ts).
 */
import { invariant } from '../lib/assert';
import { type Ballot, compareBallots, type Round, sameBallot } from './ballot';
import type { ReplicaContext } from './context';
import type { RequestId } from './effects';
import type { AcceptedValue, BroadcastMessage, Prepare, PromiseMessage, RoundRange } from './messages';
import { ROUNDS_AHEAD } from './options';

export class Acceptor {
  /** The votes cast during the current call. They are sent in one message. */
  private votes: { ballot: Ballot; rounds: RoundRange[] } | undefined;

  constructor(private readonly context: ReplicaContext) {}

  /**
   * Phase 1. Refuses a candidate that lacks rounds which this server has truncated, since it could not learn their values.
   * @returns whether this server has promised the ballot, now or earlier
   */
  onPrepare(from: number, { ballot, from: start }: Prepare, requestId: RequestId): boolean {
    const { memory } = this.context;
    const granted =
      memory.standing === 'voter' && compareBallots(ballot, memory.promised) >= 0 && start >= memory.log.first;
    if (granted) memory.promise(ballot);
    this.answer(from, requestId, ballot, start, granted);
    return granted;
  }

  /** Phase 2: accepts a value and votes for it, unless a higher ballot is promised. Votes again if the Accept is repeated. */
  accept(entry: AcceptedValue): void {
    const { memory } = this.context;
    if (memory.standing !== 'voter') return this.context.ignore('not a voter');
    if (compareBallots(entry.ballot, memory.promised) < 0) return this.context.ignore('stale ballot');
    if (entry.round < memory.log.first) return this.context.ignore('cut off');
    if (this.isTooFarAhead(entry.round)) return this.context.ignore('too far ahead');
    const held = memory.log.get(entry.round);
    const again = held !== undefined && sameBallot(held.ballot, entry.ballot);
    // Never replace a committed value, or one from the same ballot, with different bytes. Only diverged logs can cause this.
    if (held && (again || entry.round < memory.committed) && !isSame(held, entry))
      return this.context.ignore('other value');
    if (!again) memory.accept(entry);
    this.vote(entry.ballot, entry.round);
  }

  /** Sends the votes cast during the current call to all peers and to this server's own learner, once they are durable. */
  sendVotes(): void {
    if (!this.votes) return;
    const { vector, votes } = this.context.memory;
    const message: BroadcastMessage = { type: 'Accepted', ...this.votes, vector, votes };
    this.votes = undefined;
    this.context.outbox.afterDurable({ type: 'broadcast', message });
    this.context.outbox.afterDurable({ type: 'loopback', message });
  }

  /**
   * Whether a round is so far beyond the committed rounds that this server refuses to accept a value for it. The first
   * `windowRounds` uncommitted rounds are always allowed.
   */
  private isTooFarAhead(round: Round): boolean {
    const { memory, limits } = this.context;
    const isFull = memory.log.openBytes >= limits.aheadBytes;
    return round >= memory.committed + (isFull ? limits.windowRounds : ROUNDS_AHEAD);
  }

  private vote(ballot: Ballot, round: Round): void {
    this.votes ??= { ballot, rounds: [] };
    invariant(sameBallot(this.votes.ballot, ballot), 'all votes in one Accepted message must have the same ballot');
    const last = this.votes.rounds.at(-1);
    if (last && last.to + 1 === round) this.votes.rounds[this.votes.rounds.length - 1] = { from: last.from, to: round };
    else this.votes.rounds.push({ from: round, to: round });
  }

  private answer(from: number, requestId: RequestId, ballot: Ballot, start: Round, granted: boolean): void {
    const { memory, outbox, limits } = this.context;
    const page = granted ? memory.log.page(start, limits) : { accepted: [], next: -1 };
    const message: PromiseMessage = {
      type: 'Promise',
      ballot,
      granted,
      promised: memory.promised,
      from: start,
      ...page,
      committed: memory.committed,
      vector: memory.vector,
    };
    outbox.afterDurable({ type: 'reply', to: from, requestId, message });
  }
}

/** Whether two entries have the same bytes. That must hold for values chosen for one round, or proposed for it in one ballot. */
export function isSame(one: AcceptedValue, other: AcceptedValue): boolean {
  return one.value.length === other.value.length && one.value.every((byte, index) => byte === other.value[index]);
}
