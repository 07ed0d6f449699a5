/** What the log says about the servers themselves: which version of the protocol they use, and who votes. */
import { checked, count, countFrom, listOf, type Of, optional, record, textLike } from '../lib/schema';

/** The most servers that vote. */
export const MAX_MEMBERS = 7;

const Unique = textLike(/^[0-9a-f]{16}$/, '16 hexadecimal digits');
export const Ticket = record({ id: countFrom(1, 65_535), disk: Unique, process: Unique });

/** Who votes from the next round on. paxos/members.ts explains the fields. */
export const MemberChange = checked(
  record({ generation: countFrom(1, 65_535), tickets: listOf(Ticket, MAX_MEMBERS) }),
  ({ tickets }) => tickets.length % 2 === 1 && tickets.every(({ id }, at) => id > (tickets[at - 1]?.id ?? 0)),
  'not an odd number of ascending ids',
);
export type MemberChange = Of<typeof MemberChange>;

export const ClusterRecord = record({
  /** The newest version that was switched on; 0: none yet, and servers use the oldest that they speak. */
  version: count,
  /** The last change of members; undefined: the founders vote. */
  change: optional(MemberChange),
  /** Every id that a change has named. */
  used: listOf(count),
});
export type ClusterRecord = Of<typeof ClusterRecord>;

export const NEW_CLUSTER: ClusterRecord = { version: 0, change: undefined, used: [] };

/** A version never goes back. */
export function withVersion(cluster: ClusterRecord, version: number): ClusterRecord {
  return { ...cluster, version: Math.max(version, cluster.version) };
}

/** Of several changes to the same generation only the first one counts. */
export function withChange(cluster: ClusterRecord, change: MemberChange): ClusterRecord {
  if (change.generation !== (cluster.change?.generation ?? 0) + 1) return cluster;
  return { ...cluster, change, used: [...new Set([...cluster.used, ...change.tickets.map(({ id }) => id)])] };
}
