/** The stages of `npm run search`. Each stops when its time is over, and reports its progress. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { randomInt, seededRandom } from '../../../src/lib/prng';
import { mutants } from '../simulator/mutants';
import { hunt, MAX_SEEDS } from '../simulator/planted';
import { runSeeds } from '../simulator/pool';
import { FULL_SEEDS, Summary } from '../simulator/summary';

export interface Finding {
  readonly what: string;
  /** The command that reproduces the finding. */
  readonly again: string;
  /** How to turn the finding into a regression test. */
  readonly keep: string;
}

interface Turn {
  readonly seed: number;
  readonly forMs: number;
  /** Aborts when the stage's time is over. */
  readonly signal: AbortSignal;
}

interface Part {
  readonly name: string;
  readonly share: number;
  readonly search: (turn: Turn) => Promise<readonly Finding[]>;
}

export const PARTS: readonly Part[] = [
  { name: 'chaos', share: 1, search: chaos },
  { name: 'planted', share: 4, search: planted },
  { name: 'tests', share: 2, search: tests },
  { name: 'simulator', share: 3, search: simulator },
];

const ROOT = path.resolve(__dirname, '../../..');
const JEST = require.resolve('jest/bin/jest');
/** Property-based tests run this many times as many random cases here as they do in CI. */
const TIMES = 4;
const TEST_TIMEOUT_MS: number = require('../../../package.json').jest.testTimeout;
/** The extra time that a chaos run needs to start, to recover from its last fault, and to check its history. */
const CHAOS_EXTRA_MS = 45_000;

async function chaos({ seed, forMs, signal }: Turn): Promise<readonly Finding[]> {
  const minutes = Math.min(360, Math.floor((forMs - CHAOS_EXTRA_MS) / 60_000));
  if (minutes < 1) {
    console.log('left out, as it needs two minutes');
    return [];
  }
  const options = `--minutes ${minutes} --seed ${seed}`;
  const { status, output } = await node(
    [...process.execArgv, 'test/faults/chaos/main.ts', ...options.split(' ')],
    signal,
  );
  console.log(output);
  if (status === 0) return [];
  const what = status === undefined ? 'Chaos did not come to its end in time.' : 'Chaos has failed.';
  return [{ what, again: `npm run chaos -- ${options}`, keep: 'write its last faults down as a test in test/e2e' }];
}

/** Checks that the simulator finds the planted bugs. The seeds are always the same, so a miss means that the simulator got worse. */
async function planted({ seed, signal }: Turn): Promise<readonly Finding[]> {
  const shrinking = await shrinks(signal);
  const names = shuffled(mutants, seed).map(({ name }) => name);
  const { found, missed } = await hunt(names, { from: 1, count: MAX_SEEDS, signal });
  const untried = names.length - found.length - missed.length;
  console.log(`${found.length} planted bugs found, ${missed.length} missed, no time for ${untried}`);
  const findings = missed.map((name) => ({
    what: `The simulator misses the planted bug ${name}.`,
    again: `npm run simulate -- --mutant ${name} --seeds ${MAX_SEEDS}`,
    keep: 'give the simulator the fault or the check that it lacks',
  }));
  return [...shrinking, ...findings];
}

/** Checks that the simulator can shrink a run that shows a planted bug. */
async function shrinks(signal: AbortSignal): Promise<readonly Finding[]> {
  const pattern = '**/new-seeds/shrinking.ts';
  const { status, output } = await node([JEST, '--testMatch', pattern], signal);
  if (!status) return [];
  console.log(output);
  const again = `npx jest --testMatch '${pattern}'`;
  return [
    { what: 'The simulator does not shorten a run that fails.', again, keep: 'repair test/faults/simulator/shrink.ts' },
  ];
}

/** Runs each test file that has random cases, and then all of them again with the next seeds. */
async function tests({ seed, signal }: Turn): Promise<readonly Finding[]> {
  // Tests that use fast-check get their seed through a mock, which Jest does not count as an import.
  const sources = readdirSync(path.join(ROOT, 'test'), { recursive: true }).map((one) =>
    path.join('test', String(one)),
  );
  const usesFastCheck = (file: string) => readFileSync(path.join(ROOT, file), 'utf8').includes("from 'fast-check';");
  const random = ['test/support/seeds.ts', ...sources.filter((file) => file.endsWith('.ts') && usesFastCheck(file))];
  const listed = await node([JEST, '--listTests', '--findRelatedTests', ...random], signal);
  const paths = listed.output.split('\n').filter((line) => line.startsWith(ROOT));
  const files = shuffled(paths.map((file) => path.relative(ROOT, file)).sort(), seed);
  const findings = new Map<string, Finding>();
  let begun = 0;
  let done = 0;
  const runSome = async () => {
    while (!signal.aborted && files.length > 0) {
      const file = files[begun % files.length] as string;
      // Advance the seed by 10,000 for each pass over the test files. Some tests use many consecutive seeds, which must not overlap.
      const env = { SYNOD_SEED: `${seed + 10_000 * Math.floor(begun / files.length)}`, SYNOD_RUNS: `${TIMES}` };
      begun += 1;
      const args = ['--testTimeout', `${TIMES * TEST_TIMEOUT_MS}`, file];
      const { status, output } = await node([JEST, ...args], signal, env);
      if (status !== undefined) done += 1;
      if (!status || findings.has(file)) continue;
      console.log(output);
      findings.set(file, {
        what: `${file} fails.`,
        again: `SYNOD_SEED=${env.SYNOD_SEED} SYNOD_RUNS=${TIMES} npx jest ${args.join(' ')}`,
        keep: "add the counterexample to the property's `examples`, or write it down as a test of its own",
      });
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, runSome));
  console.log(`${done} runs of ${files.length} test files, ${findings.size} of which failed`);
  return [...findings.values()];
}

async function simulator({ seed, signal }: Turn): Promise<readonly Finding[]> {
  const summary = new Summary(Number.POSITIVE_INFINITY);
  const onResult = summary.add.bind(summary);
  const failed = await runSeeds({ from: seed, count: Number.POSITIVE_INFINITY, plan: {}, signal, onResult });
  console.log(`${summary.runs} seeds from ${seed} on, ${failed ? 'until one' : 'none'} failed`);
  if (failed) {
    const what = `Seed ${failed.seed} of the simulator fails: ${failed.violation?.message}`;
    const keep =
      'write the shortest run down as a scenario or a test, as any change of the code gives a seed another run';
    return [{ what, again: `npm run simulate -- --seed ${failed.seed}`, keep }];
  }
  if (summary.runs < FULL_SEEDS) {
    console.log(`the rare paths were not checked, as that takes ${FULL_SEEDS} seeds`);
    return [];
  }
  return summary.untaken.map((rare) => ({
    what: `No run of the simulator took this path: ${rare}.`,
    again: `npm run simulate -- --start ${seed} --seeds ${summary.runs}`,
    keep: 'give the simulator a fault that leads there',
  }));
}

/** Runs Node in the project's folder. @returns its output, and its exit status unless its time ran out */
async function node(args: readonly string[], signal: AbortSignal, env: NodeJS.ProcessEnv = {}) {
  const child = spawn(process.execPath, args, { cwd: ROOT, env: { ...process.env, ...env } });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  const end = () => void child.kill();
  signal.addEventListener('abort', end);
  process.once('exit', end);
  const [code] = await once(child, 'close');
  signal.removeEventListener('abort', end);
  process.off('exit', end);
  return { output, status: child.killed ? undefined : ((code as number | null) ?? 1) };
}

/** Shuffles the items, so that short searches do not all try the same first few. */
function shuffled<Item>(items: readonly Item[], seed: number): readonly Item[] {
  const random = seededRandom(seed);
  const rest = [...items];
  return items.flatMap(() => rest.splice(randomInt(random, 0, rest.length), 1));
}
