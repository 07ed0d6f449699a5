/** What the log says about the servers themselves: which version of the protocol they use, and who votes. */
import { count, listOf, type Of, optional, record } from '../lib/schema';
import { MemberChange } from './commands';

export const ClusterRecord = record({
  version: count,
  /** The last change of members; undefined: the founders vote. */
  change: optional(MemberChange),
  /** Every id that a change has named. */
  used: listOf(count),
});
export type ClusterRecord = Of<typeof ClusterRecord>;

/** A version never goes back. */
export function withVersion(cluster: ClusterRecord | undefined, version: number): ClusterRecord {
  return { change: undefined, used: [], ...cluster, version: Math.max(version, cluster?.version ?? 0) };
}

/** Of several changes to the same generation only the first one counts. */
export function withChange(cluster: ClusterRecord | undefined, change: MemberChange): ClusterRecord | undefined {
  if (!cluster || change.generation !== (cluster.change?.generation ?? 0) + 1) return cluster;
  return { ...cluster, change, used: [...new Set([...cluster.used, ...change.tickets.map(({ id }) => id)])] };
}
