/** What the log says about the servers themselves: which version of the protocol they use, and who votes. */
import { count, listOf, type Of, optional, record } from '../lib/schema';
import { MemberChange } from './commands';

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
