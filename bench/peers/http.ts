/** Writes to a compared system's HTTP gateway, with the same load that Synod's gateway gets. */
import { write } from '../http/writers';
import type { Figures, WorkloadSettings } from '../lib/workload';
import type { PeerNodes } from './nodes';
import type { PeerCluster } from './peer';

/** All connections go to the leader, which saves the peer a hop. */
export async function http(cluster: PeerCluster, nodes: PeerNodes, settings: WorkloadSettings): Promise<Figures> {
  const endpoint = cluster.gateway?.(await nodes.until(() => cluster.leader()));
  if (!endpoint) throw new Error('it has no gateway for HTTP');
  return write(endpoint, () => nodes.cpuMs(), settings);
}
