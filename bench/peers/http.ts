/** Runs the HTTP workload on another system, such as etcd, with the same load that Synod's gateway gets. */
import { write } from '../http/writers';
import type { Figures, WorkloadSettings } from '../lib/workload';
import type { PeerNodes } from './nodes';
import type { PeerCluster } from './peer';

/**
 * Measures writes to the HTTP API of a system that Synod is compared with, such as etcd. All connections go to that system's leader, which
 * is its best case, because no follower has to forward the writes.
 */
export async function http(cluster: PeerCluster, nodes: PeerNodes, settings: WorkloadSettings): Promise<Figures> {
  const endpoint = cluster.gateway?.(await nodes.until(() => cluster.leader()));
  if (!endpoint) throw new Error('it has no gateway for HTTP');
  return write(endpoint, () => nodes.cpuMs(), settings);
}
