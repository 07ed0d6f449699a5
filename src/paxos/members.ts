/**
 * Membership changes. Each set of members is a **generation**: a separate Paxos instance with its own ballots, incarnations and
 * quorums. A value with a `Change` is the last one of its generation, and the next one begins with the round after it. What the
 * old members accepted for later rounds is void. (Lamport, Malkhi, Zhou: Reconfiguring a State Machine, 2010: the stop sign.)
 *
 * A server enters a generation when it has committed every round before it. No quorum therefore mixes two generations, and any
 * number of members may change at once. Non-members and servers of different generations exchange only committed rounds.
 *
 * A server that lost its disk replays the change while catching up. It must not start as a fresh voter then, because it may have
 * voted in that generation before. The change therefore contains a **ticket** of each member, naming its disk and process:
 *
 *   the ticket names                 the server enters as     because
 *   this process                     voter                    a process commits a round only once
 *   another process on this disk     starting                 the disk may be an older copy; peers can tell (identity.ts)
 *   another disk                     recovering               it has lost its state
 */
import { generationOf, type ServerId } from './ballot';
import type { PaxosMessage, VoterStanding } from './messages';

/** Identifies the disk and the process of a future member in a membership change. Created by `Replica.issueTicket`. */
export interface Ticket {
  readonly id: ServerId;
  /** An ID that stays the same until the server loses its stored state. */
  readonly disk: string;
  /** An ID that stays the same until the server is restarted. */
  readonly process: string;
}

export interface Change {
  /** The sequence number of the new membership: one more than the current one. The initial members are generation 0. */
  readonly generation: number;
  /** One ticket per member of the new generation: an odd number of them, with ascending ids. */
  readonly tickets: readonly Ticket[];
}

/**
 * A server's voting status after a membership change (see the table above).
 * @param named the server's ticket in the change; undefined if it is not a member
 */
export function standingOnEntry(named: Ticket | undefined, disk: string, thisProcess: string): VoterStanding {
  if (named?.disk !== disk) return 'recovering';
  return named.process === thisProcess ? 'voter' : 'starting';
}

/** How many membership changes the sender has applied; undefined if the message is valid regardless of membership. */
export function senderGeneration(message: PaxosMessage): number | undefined {
  if ('promised' in message) return generationOf(message.promised.counter);
  if ('ballot' in message) return generationOf(message.ballot.counter);
  if (message.type === 'Recover' && message.incarnation > 0) return generationOf(message.incarnation);
  if (message.type === 'NotLeader' && message.leader.server !== 0) return generationOf(message.leader.counter);
  return undefined;
}
