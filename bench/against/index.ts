/** `--against`: this build and that of another commit, loaded in turns, so that the moods of the machine hit both alike. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { progress } from '../../test/harness/command';
import { cpuMsOf, residentMbOf, stolenMs, writtenBytesOn } from '../lib/usage';
import { measuredHere } from '../measure';
import { showLoad } from '../result';
import { built, commitOf, ROOT } from './build';
import { type ComparedFigures, comparePairs, type Pair, showCompared, type TurnFigures } from './pairs';
import type { SideReady, SideSettings, Turn, TurnReport } from './side';

/** Those whose clients post without pause. */
const WORKLOADS = ['throughput', 'latency', 'delivery'];
const SIDE = path.join('bench', 'against', 'side.ts');
/** At first, of each build. */
const WARM_UP: Turn = { warmUpMs: 2000, ms: 1000 };
/** In each turn, until as much is outstanding as will be. */
const RAMP_MS = 250;

export interface AgainstSettings extends SideSettings {
  readonly workload: string;
  /** Turns of each build, and how long each of them counts. */
  readonly runs: number;
  readonly seconds: number;
}

/** What `--against --json` prints. */
export interface AgainstResult extends AgainstSettings {
  /** The other commit. */
  readonly against: string;
  readonly figures: ComparedFigures;
  /** How much of the processors' time the host of a virtual machine took meanwhile. */
  readonly stolenPercent: number;
  /** Of this build. */
  readonly commit: string;
  readonly machine: string;
}

export async function compareWith(revision: string, settings: AgainstSettings): Promise<AgainstResult> {
  const { workload, servers, storage, clients, rooms, window, size, runs, seconds } = settings;
  if (!WORKLOADS.includes(workload)) throw new Error(`--against does ${WORKLOADS.join(', ')}, not ${workload}`);
  const { name, folder } = otherBuild(revision);
  const load = { servers, storage, clients, rooms, window, size };
  const sides: Side[] = [];
  try {
    for (const root of [ROOT, folder]) {
      progress(`starting the cluster of ${root}`);
      sides.push(await Side.start(root, load));
    }
    const [startMs, stolenBeforeMs] = [performance.now(), stolenMs()];
    const figures = comparePairs(await inTurns(sides as [Side, Side], runs, { warmUpMs: RAMP_MS, ms: 1000 * seconds }));
    const stolenPercent = Math.round((100 * (stolenMs() - stolenBeforeMs)) / (performance.now() - startMs));
    return { workload, ...load, against: name, figures, stolenPercent, runs, seconds, ...measuredHere() };
  } finally {
    progress('');
    await Promise.all(sides.map((side) => side.end()));
  }
}

function otherBuild(revision: string): { readonly name: string; readonly folder: string } {
  const commit = commitOf(revision);
  progress(`building ${revision}`);
  const folder = built(commit);
  if (!existsSync(path.join(folder, SIDE)))
    throw new Error(`${revision} is too old to compare with: it has no ${SIDE}`);
  return { name: commit.slice(0, 7), folder };
}

/** For a person. */
export function showAgainst(result: AgainstResult): string {
  const { against, figures, stolenPercent, runs, seconds, commit, machine } = result;
  const how = `  medians of ${runs} turns of ${seconds} s each, commit ${commit}, ${machine}, steal ${stolenPercent} %`;
  return [showLoad(result), showCompared(figures, against), how].join('\n');
}

async function inTurns([here, there]: readonly [Side, Side], runs: number, turn: Turn): Promise<readonly Pair[]> {
  for (const side of [here, there]) await side.post(WARM_UP);
  const pairs: Pair[] = [];
  for (let run = 1; run <= runs; run += 1) {
    progress(`turn ${run} of ${runs}`);
    // Whoever is second in one pair is first in the next.
    const first = run % 2 === 0 ? await there.post(turn) : undefined;
    const own = await here.post(turn);
    pairs.push({ here: own, there: first ?? (await there.post(turn)) });
  }
  return pairs;
}

/** One of the two builds: its clients are in a process of their own, which has its cluster. */
class Side {
  /** Of its servers. */
  private pids: readonly number[] = [];
  /** In all turns so far. */
  private posted = 0;
  /** By each server, in its turns. */
  private writtenBytes = 0;
  /** Rejects when the process ends, which said why. */
  private readonly ended: Promise<never>;

  private constructor(
    private readonly child: ChildProcess,
    private readonly load: SideSettings,
  ) {
    this.ended = once(child, 'exit').then(() => {
      throw new Error('the clients of one build ended');
    });
    this.ended.catch(() => {}); // It may end while nobody waits for an answer.
  }

  /** Waits until all clients are in their rooms. */
  static async start(folder: string, load: SideSettings): Promise<Side> {
    const execArgv = ['-r', 'ts-node/register/transpile-only'];
    const side = new Side(fork(path.join(folder, SIDE), { cwd: folder, execArgv }), load);
    side.pids = (await side.sendRequest<SideReady>(load)).pids;
    return side;
  }

  async post(turn: Turn): Promise<TurnFigures> {
    const cpuMsBefore = this.each(cpuMsOf);
    // Clusters have their data there.
    const writtenBefore = writtenBytesOn(tmpdir());
    const { posted, ...figures } = await this.sendRequest<TurnReport>(turn);
    const cpuMs = this.each(cpuMsOf) - cpuMsBefore;
    this.posted += posted;
    this.writtenBytes += (writtenBytesOn(tmpdir()) - writtenBefore) / this.pids.length;
    return {
      ...figures,
      // 100,000 posts, and a thousand milliseconds in a second.
      serverCpuSecPer100k: (100 * this.pids.length * cpuMs) / posted,
      serverMemoryMb: this.each(residentMbOf),
      diskBytesPerByte: this.writtenBytes / (this.posted * this.load.size),
    };
  }

  /** Its cluster ends with it. */
  async end(): Promise<void> {
    if (this.child.connected) this.child.disconnect();
    await this.ended.catch(() => {});
  }

  private async sendRequest<Result>(message: SideSettings | Turn): Promise<Result> {
    const answered = once(this.child, 'message');
    this.child.send(message);
    const [answer] = await Promise.race([answered, this.ended]);
    return answer;
  }

  /** The average of the servers. */
  private each(of: (pid: number) => number): number {
    return this.pids.reduce((sum, pid) => sum + of(pid), 0) / this.pids.length;
  }
}
