/** The result of a workload, and how it is printed. */
import type { Figure } from '../test/support/harness/figures';
import { type ComparedPeer, showPeers } from './peers/table';

/** The parameters of the measurement. */
export interface MeasuredLoad {
  readonly workload: string;
  readonly servers: number;
  readonly storage: string;
  readonly clients: number;
  /** The number of rooms. Set only for workloads that divide rooms among their clients. */
  readonly rooms?: number;
  /** How many posts each client keeps in flight. Set only for workloads that keep this number fixed. */
  readonly window?: number;
  readonly size: number;
}

/** What `--json` prints, one object a line; figures that do not apply are left out. */
export interface Result extends MeasuredLoad {
  readonly postsPerSec?: Figure;
  readonly p50Ms?: Figure;
  readonly p99Ms?: Figure;
  readonly deliveriesPerSec?: Figure;
  /** Processor time of all servers together. */
  readonly serverCpuSecPer100k?: Figure;
  /** What a server writes to its disk for each byte that is posted. */
  readonly diskBytesPerByte?: Figure;
  /** The number of leader elections during the whole measurement. Without failures it should be 0. */
  readonly elections?: Figure;
  /** At half of the maximum throughput: the rate, and the latency from post to delivery. */
  readonly halfLoadPostsPerSec?: Figure;
  readonly halfLoadP50Ms?: Figure;
  readonly halfLoadP99Ms?: Figure;
  /** Acknowledged posts that were found in the log once, at their acknowledged positions. */
  readonly verified?: Figure;
  readonly longestGapMs?: Figure;
  /**
   * The longest time during a failover for which any single client got no acknowledgement. In contrast, `longestGapMs` is the longest time
   * for which no client at all got one.
   */
  readonly clientGapMs?: Figure;
  /** The time without acknowledgements when the leader is frozen instead of killed, so that its connections stay open. */
  readonly stoppedGapMs?: Figure;
  readonly stoppedClientGapMs?: Figure;
  /** The longest time for which a client got no acknowledgement after its balancer exited on SIGTERM. */
  readonly endedClientGapMs?: Figure;
  /** The results of other systems (`--peers`). */
  readonly peers?: readonly ComparedPeer[];
  readonly runs: number;
  readonly commit: string;
  readonly machine: string;
}

/** Formats a result as text. */
export function showResult(result: Result): string {
  const { workload, servers, storage, clients, rooms, window, size, runs, commit, machine, peers, ...figures } = result;
  const rows = Object.entries(figures).map(([name, { median, min, max }]) => {
    return `  ${name.padEnd(28)}${String(median).padStart(12)}   (${min} to ${max})`;
  });
  const beside = peers ? [showPeers(figures, storage === 'disk', peers)] : [];
  return [
    showLoad(result),
    ...rows,
    `  median of ${runs} (least to most), commit ${commit}, ${machine}`,
    ...beside,
  ].join('\n');
}

export function showLoad({ workload, servers, storage, clients, rooms, window, size }: MeasuredLoad): string {
  const where = rooms === undefined ? '' : ` in ${rooms} rooms`;
  const posts = window === undefined ? 'posts' : `${window} outstanding posts`;
  return `${workload}: ${servers} servers, ${storage}, ${clients} clients${where}, each with ${posts} of ${size} bytes`;
}
