/** `--peers`: runs the same load against other systems, if they are installed. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { WorkloadSettings } from '../lib/workload';
import { etcd } from './etcd';
import { failover } from './failover';
import { http } from './http';
import { nats } from './nats';
import { PeerNodes } from './nodes';
import { NODES, type Peer } from './peer';
import { posting } from './posting';
import { rabbitQuorum, rabbitStream } from './rabbitmq';
import type { PeerResult } from './table';

const PEERS: readonly Peer[] = [etcd, nats, rabbitQuorum, rabbitStream];
const WORKLOADS = ['throughput', 'latency', 'delivery', 'failover', 'http'];
/** Folders with server programs that may not be on the PATH. */
const SERVER_FOLDERS = ['/usr/local/sbin', '/usr/sbin'];

type PeersSettings = WorkloadSettings & { readonly workload: string };

/**
 * Checks that a measurement can be repeated on the systems that Synod is compared with, such as etcd.
 * @throws Error if the comparison does not support this workload or cluster size
 */
export function checkPeers({ workload, servers }: { readonly workload: string; readonly servers: number }): void {
  if (!WORKLOADS.includes(workload)) throw new Error(`--peers does ${WORKLOADS.join(', ')}, not ${workload}`);
  if (servers !== NODES) throw new Error(`--peers compares clusters of ${NODES}, not of ${servers}`);
}

/** Measures each of the other systems (etcd, NATS, RabbitMQ) in turn, in the same way as Synod. */
export async function peers(settings: PeersSettings): Promise<readonly PeerResult[]> {
  const results: PeerResult[] = [];
  for (const peer of settings.workload === 'http' ? [etcd] : PEERS) {
    const { name, durable } = peer;
    results.push({ name, durable, ...(await measure(peer, settings)) });
  }
  return results;
}

async function measure(peer: Peer, settings: PeersSettings): Promise<Omit<PeerResult, 'name' | 'durable'>> {
  const { name, debianPackage, library } = peer;
  const program = programAt(peer.program);
  if (!program) return { missing: `is not installed: apt-get install ${debianPackage}` };
  if (library && !isLibrary(library)) return { missing: `has no client here (${library}): npm ci` };
  const progress = (text: string) => settings.progress(`${name}: ${text}`);
  progress('starting');
  const nodes = new PeerNodes();
  try {
    const load = { ...settings, progress, deliver: settings.workload === 'delivery' };
    const cluster = await peer.start(nodes, program, load);
    const run = { failover, http }[settings.workload] ?? posting;
    return { version: cluster.version, figures: await run(cluster, nodes, load) };
  } catch (error) {
    return { missing: `failed: ${(error as Error).message}` };
  } finally {
    await nodes.stop();
  }
}

function programAt(name: string): string | undefined {
  const folders = [...(process.env.PATH ?? '').split(path.delimiter), ...SERVER_FOLDERS];
  return folders.map((folder) => path.join(folder, name)).find(existsSync);
}

function isLibrary(name: string): boolean {
  try {
    require.resolve(name);
    return true;
  } catch {
    return false;
  }
}
