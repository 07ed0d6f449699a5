/**
 * Cluster membership and quorum counting. All safety arguments rest on two facts:
 *
 *   1. Any two quorums have a server in common.
 *   2. If one server is taken out of a quorum, the rest still has a server in common with any f+1 of the other servers.
 */
import { invariant } from '../lib/assert';
import type { ServerId } from './ballot';
import type { CrashVector } from './messages';

/** The cluster's members between two membership changes, as seen from one server. */
export class Membership {
  /** Every server but this one, ascending. */
  readonly peers: readonly ServerId[];
  /** The quorum size: f+1 in a cluster of 2f+1 servers. */
  readonly majority: number;

  constructor(
    readonly me: ServerId,
    readonly servers: readonly ServerId[],
  ) {
    this.peers = servers.filter((id) => id !== me);
    this.majority = majorityOf(servers.length);
  }

  /** A server's index in the sorted list of members. Throws if the server is not a member. */
  position(id: ServerId): number {
    const position = this.servers.indexOf(id);
    invariant(position >= 0, `server ${id} is not in the cluster`);
    return position;
  }
}

/** The size of a majority: f+1 of 2f+1 servers. Any two majorities have a server in common. */
export function majorityOf(servers: number): number {
  return Math.floor(servers / 2) + 1;
}

/**
 * Counts the servers that gave the same answer, such as a vote, each with its incarnation. If a server loses its state, its
 * answer is removed again, because the server may have forgotten it.
 */
export class Quorum {
  /** Each member's incarnation number at the time of its answer, in order of server ID; 0 if it has not answered. */
  private readonly incarnations: number[];
  private answered = 0;

  constructor(private readonly membership: Membership) {
    this.incarnations = new Array<number>(membership.servers.length).fill(0);
  }

  add(server: ServerId, incarnation: number): void {
    invariant(incarnation > 0, "a vote must carry its server's incarnation number");
    const position = this.membership.position(server);
    if (this.incarnations[position] === 0) this.answered += 1;
    this.incarnations[position] = Math.max(this.incarnations[position] ?? 0, incarnation);
  }

  has(server: ServerId): boolean {
    return (this.incarnations[this.membership.position(server)] ?? 0) > 0;
  }

  /** Removes the answers of servers that have lost their state since, that is, whose incarnation in `vector` is higher. */
  discardStale(vector: CrashVector): void {
    for (const [position, incarnation] of this.incarnations.entries()) {
      if (incarnation === 0 || incarnation >= (vector[position] ?? 0)) continue;
      this.incarnations[position] = 0;
      this.answered -= 1;
    }
  }

  get size(): number {
    return this.answered;
  }

  get reached(): boolean {
    return this.answered >= this.membership.majority;
  }
}
