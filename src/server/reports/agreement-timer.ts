/** Measures how long each round takes from the leader's `Accept` until this server commits it, for the metrics. */
import { type Ballot, compareBallots, type Round, sameBallot } from '../../paxos/ballot';
import type { PaxosMessage } from '../../paxos/messages';
import type { RestoreMessage } from '../../protocol/wire/peer';

/** How many rounds can be timed at once. A leader never has more in flight. */
export const TIMED_ROUNDS = 1024;

interface Proposal {
  readonly round: Round;
  readonly ballot: Ballot;
  /** When the round's first `Accept` was sent or received, on the monotonic clock. */
  readonly atMs: number;
}

export class AgreementTimer {
  /** A ring buffer, indexed by round. */
  private readonly proposals = new Array<Proposal | undefined>(TIMED_ROUNDS);

  /**
   * Starts timing a round at its first `Accept` in a ballot. Call this with each message that the server broadcasts or
   * receives.
   */
  onMessage(message: PaxosMessage | RestoreMessage, nowMs: number): void {
    if (message.type !== 'Accept') return;
    const { round, ballot } = message;
    const known = this.proposals[round % TIMED_ROUNDS];
    if (known?.round === round && compareBallots(ballot, known.ballot) <= 0) return;
    this.proposals[round % TIMED_ROUNDS] = { round, ballot, atMs: nowMs };
  }

  /**
   * The time since a round was proposed. Undefined if this server saw no `Accept` in that ballot, as when it replays
   * its journal or catches up.
   */
  elapsedMs(round: Round, ballot: Ballot, nowMs: number): number | undefined {
    const known = this.proposals[round % TIMED_ROUNDS];
    return known?.round === round && sameBallot(known.ballot, ballot) ? nowMs - known.atMs : undefined;
  }
}
