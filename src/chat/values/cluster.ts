/** The replicated state about the servers themselves: the protocol version in use, and which servers vote. */
import { checked, count, countFrom, listOf, type Of, optional, record, textLike } from '../../lib/schema';

/** The data format of a log in which this protocol version is enabled. Each release raises both numbers by one. */
export function formatOf(version: number): number {
  return version + 1;
}

/** The maximum number of voting servers. */
export const MAX_MEMBERS = 7;

const Unique = textLike(/^[0-9a-f]{16}$/, '16 hexadecimal digits');
export const Ticket = record({ id: countFrom(1, 65_535), disk: Unique, process: Unique });

/** A membership change: the servers that vote from the next round on. paxos/members.ts explains the fields. */
export const MemberChange = checked(
  record({ generation: countFrom(1, 65_535), tickets: listOf(Ticket, MAX_MEMBERS) }),
  ({ tickets }) => tickets.length % 2 === 1 && tickets.every(({ id }, at) => id > (tickets[at - 1]?.id ?? 0)),
  'a cluster needs an odd number of servers, listed by ascending ID',
);
export type MemberChange = Of<typeof MemberChange>;

export const ClusterRecord = record({
  /** The protocol version whose rules apply; 0 only in an empty log. */
  version: count,
  /** The last membership change; undefined while the cluster still has its initial members. */
  change: optional(MemberChange),
  /** Every server ID that has appeared in a membership change. */
  used: listOf(count),
});
export type ClusterRecord = Of<typeof ClusterRecord>;

/** Returns the record of a newly bootstrapped cluster, which still has its initial members. */
export function newCluster(version: number): ClusterRecord {
  return { version, change: undefined, used: [] };
}

/** Enables a protocol version. The version never decreases. */
export function withVersion(cluster: ClusterRecord, version: number): ClusterRecord {
  return { ...cluster, version: Math.max(version, cluster.version) };
}

/** Changes the set of voting servers. Changes are numbered by `generation`, and only the first with each number takes effect. */
export function withChange(cluster: ClusterRecord, change: MemberChange): ClusterRecord {
  if (change.generation !== (cluster.change?.generation ?? 0) + 1) return cluster;
  return { ...cluster, change, used: [...new Set([...cluster.used, ...change.tickets.map(({ id }) => id)])] };
}
