/** The result of a workload, and how it is printed. */
import type { Figure } from '../test/harness/figures';
import { type ComparedPeer, showPeers } from './peers/table';

/** What was measured. */
export interface MeasuredLoad {
  readonly workload: string;
  readonly servers: number;
  readonly storage: string;
  readonly clients: number;
  /** Where the clients share out a number of them. */
  readonly rooms?: number;
  /** Where clients have a number of posts outstanding. */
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
  /** Of all runs together: while nobody fails there is no reason for one. */
  readonly elections?: Figure;
  /** With half of those posts, at a pace: from the post to each delivery of it. */
  readonly halfLoadPostsPerSec?: Figure;
  readonly halfLoadP50Ms?: Figure;
  readonly halfLoadP99Ms?: Figure;
  /** What bare sockets do (posting/ceiling.ts). */
  readonly ceilingPostsPerSec?: Figure;
  readonly ceilingP50Ms?: Figure;
  readonly ceilingP99Ms?: Figure;
  readonly ceilingDeliveriesPerSec?: Figure;
  readonly ceilingServerCpuSecPer100k?: Figure;
  /** Posts that were acknowledged, and found in the log once, where they were said to be. */
  readonly verified?: Figure;
  readonly longestGapMs?: Figure;
  /** The same gap for the client that waited longest. */
  readonly clientGapMs?: Figure;
  /** The same where the leader is stopped, not killed: its connections stay open. */
  readonly stoppedGapMs?: Figure;
  readonly stoppedClientGapMs?: Figure;
  /** The same where a balancer ends on SIGTERM. */
  readonly endedClientGapMs?: Figure;
  /** What others do (peers). */
  readonly peers?: readonly ComparedPeer[];
  readonly runs: number;
  readonly commit: string;
  readonly machine: string;
}

/** A result as a line for a person. */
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
