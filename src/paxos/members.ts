/**
 * Changes of members. Each set of members is a **generation**: a Paxos of its own, with its own ballots, incarnations and
 * quorums. A value with a `Change` is the last one of its generation, and the next one begins with the round after it. What the
 * old members accepted for later rounds is void. (Lamport, Malkhi, Zhou: Reconfiguring a State Machine, 2010: the stop sign.)
 *
 * A server enters a generation when it has committed every round before it. So no quorum mixes two generations, and any
 * number of members may change at once. Servers of different generations, and servers that are no members, only tell each other
 * what is committed.
 *
 * A server that lost its disk commits the change a second time. It must not begin afresh then, because it may have voted in
 * that generation before. So the change has a **ticket** of each member, which says who may begin afresh:
 *
 *   the ticket names                 the server enters as     because
 *   this process                     voter                    a process commits a round only once
 *   another process on this disk     starting                 the disk may be an older copy; the peers know (identity.ts)
 *   another disk                     recovering               it has lost its memory
 */
import { generationOf, type ServerId } from './ballot';
import type { PaxosMessage, Standing } from './messages';

/** Made by `Replica.issueTicket`. */
export interface Ticket {
  readonly id: ServerId;
  /** Stays the same until the server loses its memory. */
  readonly disk: string;
  /** Stays the same until the server is restarted. */
  readonly process: string;
}

export interface Change {
  /** The generation that begins: one more than the present one. The founders are generation 0. */
  readonly generation: number;
  /** One of each member: an odd number, with ascending ids. */
  readonly tickets: readonly Ticket[];
}

/** How a server enters a generation. @param named its ticket in the change; undefined: it is no member */
export function standingOnEntry(named: Ticket | undefined, disk: string, thisProcess: string): Standing {
  if (named?.disk !== disk) return 'recovering';
  return named.process === thisProcess ? 'voter' : 'starting';
}

/** The generation of the sender; undefined if the message means the same in all of them. */
export function senderGeneration(message: PaxosMessage): number | undefined {
  if ('promised' in message) return generationOf(message.promised.counter);
  if ('ballot' in message) return generationOf(message.ballot.counter);
  if (message.type === 'Recover' && message.incarnation > 0) return generationOf(message.incarnation);
  if (message.type === 'NotLeader' && message.leader.server !== 0) return generationOf(message.leader.counter);
  return undefined;
}
