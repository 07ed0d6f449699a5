/**
 * `npm run bench -- --against COMMIT`: compares this build with the build of another commit. The two are measured alternately, in short
 * periods called turns, so that noise on the machine affects both equally.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { progress } from '../../test/support/harness/command';
import { cpuMsOf, residentMbOf, stolenMs, writtenBytesOn } from '../lib/usage';
import { measuredHere } from '../measure';
import { showLoad } from '../result';
import { built, commitOf, ROOT } from './build';
import { type ComparedFigures, comparePairs, type Pair, showCompared, type TurnFigures } from './pairs';
import type { SideReady, SideSettings, Turn, TurnReport } from './side';

/** The workloads whose clients post continuously. */
const WORKLOADS = ['throughput', 'latency', 'delivery'];
const SIDE = path.join('bench', 'against', 'side.ts');
/** The timing of each build's first turn, which only warms up the build. Its results are discarded. */
const WARM_UP: Turn = { warmUpMs: 2000, ms: 1000 };
/** The unmeasured start of each turn, in which the clients reach their full number of posts in flight. */
const RAMP_MS = 250;

export interface AgainstSettings extends SideSettings {
  readonly workload: string;
  /** How many turns (periods of posting) each build gets. `seconds` is the measured length of one turn. */
  readonly runs: number;
  readonly seconds: number;
}

/** What `--against --json` prints. */
export interface AgainstResult extends AgainstSettings {
  /** The other commit. */
  readonly against: string;
  readonly figures: ComparedFigures;
  /** The share of CPU time that the hypervisor took from this virtual machine ("steal") during the measurement. */
  readonly stolenPercent: number;
  /** This build's commit. */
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
    const startMs = performance.now();
    const stolenBeforeMs = stolenMs();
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

/** Formats the result as text. */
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
    // Alternates which build goes first.
    const first = run % 2 === 0 ? await there.post(turn) : undefined;
    const own = await here.post(turn);
    pairs.push({ here: own, there: first ?? (await there.post(turn)) });
  }
  return pairs;
}

/** One of the two builds being compared. A child process runs the build's clients, and starts and stops its cluster. */
class Side {
  /** The servers' process IDs. */
  private pids: readonly number[] = [];
  /** The number of messages that this build's clients have posted in all turns so far. */
  private posted = 0;
  /** The bytes written to disk per server, in all turns so far. */
  private writtenBytes = 0;
  /** Rejects when the child process exits. The child prints the reason itself. */
  private readonly ended: Promise<never>;

  private constructor(
    private readonly child: ChildProcess,
    private readonly load: SideSettings,
  ) {
    this.ended = once(child, 'exit').then(() => {
      throw new Error('the clients of one build ended');
    });
    this.ended.catch(() => {}); // Avoids an unhandled rejection between requests.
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
    // Measure the disk that holds the system's temporary folder, because the servers' data folders are there.
    const writtenBefore = writtenBytesOn(tmpdir());
    const { posted, ...figures } = await this.sendRequest<TurnReport>(turn);
    const cpuMs = this.each(cpuMsOf) - cpuMsBefore;
    this.posted += posted;
    this.writtenBytes += (writtenBytesOn(tmpdir()) - writtenBefore) / this.pids.length;
    return {
      ...figures,
      // The factor 100 converts milliseconds per post into seconds per 100,000 posts.
      serverCpuSecPer100k: (100 * this.pids.length * cpuMs) / posted,
      serverMemoryMb: this.each(residentMbOf),
      diskBytesPerByte: this.writtenBytes / (this.posted * this.load.size),
    };
  }

  /** Stops the child process, and with it its cluster. */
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

  /** Averages a per-process measurement over the servers. */
  private each(of: (pid: number) => number): number {
    return this.pids.reduce((sum, pid) => sum + of(pid), 0) / this.pids.length;
  }
}
