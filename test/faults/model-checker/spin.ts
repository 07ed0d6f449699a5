/** Runs Spin on paxos.pml. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Bounds, DEFAULT_BOUNDS, EXCEPTIONS, PLANTED_BUGS, type Search } from './configurations';

const MODEL = 'paxos.pml';
const MEMORY_MB = 11_000;
/** Flags for an exact search. They turn off every optimization that skips or merges states, such as partial-order reduction. */
const COMPILER_FLAGS = ['-w', '-O1', '-DSAFETY', '-DNOREDUCE', '-DNOFAIR', `-DMEMLIM=${MEMORY_MB}`];
/** The length of a random run, in statements of the model. */
const WALK_STATEMENTS = 12_000;

/** Visits every reachable state. @returns their number */
export function search({ bounds, witnesses }: Search): number {
  return inFolder((run) => {
    const macros = macrosOf(bounds, ['witnesses']);
    run('spin', ...macros, '-a', MODEL);
    run('gcc', ...COMPILER_FLAGS, '-DNOCOMP', '-o', 'pan', 'pan.c');
    const output = run('./pan', '-n', '-b', '-w25');
    const trail = output.includes('assertion violated') ? run('spin', ...macros, '-T', '-B', '-t', MODEL) : '';
    return statesOf(output + trail, witnesses);
  });
}

/**
 * Parses the output of Spin's verifier. "errors: 0" alone proves nothing, because it is also printed when the search gave up early.
 * @returns the number of states
 * @throws unless the search was complete, found no error, and reached all `witnesses`
 */
export function statesOf(output: string, witnesses: readonly string[]): number {
  const states = /(\S+) states, stored/.exec(output)?.[1];
  const gaveUp = /Search not completed|search depth too small|MEMLIM|out of memory|Interrupted/.test(output);
  if (!states || gaveUp || !/errors: 0$/m.test(output)) throw new Error(`the search failed:\n${output}`);
  const missing = witnesses.filter((name) => !output.includes(`witness ${name}\n`));
  if (missing.length > 0) throw new Error(`the search never reached: ${missing.join(', ')}`);
  return Number(states);
}

/** Searches breadth first, with a planted bug or an excluded fault. @returns a short run that breaks agreement */
export function counterexample(flaw: string, bounds: Bounds): string {
  return inFolder((run) => {
    const macros = macrosOf(bounds, [flaw, 'expectsViolation']);
    run('spin', ...macros, '-a', MODEL);
    run('gcc', ...COMPILER_FLAGS, '-DBFS', '-o', 'pan', 'pan.c');
    const output = run('./pan', '-n');
    if (!/assertion violated \(chosen/.test(output)) throw new Error(`agreement was not broken:\n${output}`);
    return scenarioOf(bounds, run('spin', ...macros, '-T', '-B', '-t', MODEL));
  });
}

/** A random run of the model. */
export function walk(bounds: Bounds, seed: number): string {
  const flags = ['-T', '-B', `-n${seed}`, `-u${WALK_STATEMENTS}`];
  const output = inFolder((run) => run('spin', ...macrosOf(bounds, []), ...flags, MODEL));
  // Drop the last line, because the statement limit may have cut the last step short.
  return scenarioOf(bounds, output).replace(/.*\n$/, '');
}

function scenarioOf(bounds: Bounds, output: string): string {
  const { ballots, newBallots } = { ...DEFAULT_BOUNDS, ...bounds };
  const steps = output
    .replace(/spin: .*assertion violated[\s\S]*/, '')
    .split('\n')
    .filter((line) => /^\d (?!process)/.test(line));
  return [`ballots ${ballots} ${newBallots}`, ...steps, ''].join('\n');
}

function macrosOf(bounds: Bounds, switchedOn: readonly string[]): string[] {
  const switches = ['witnesses', 'expectsViolation', ...Object.keys({ ...PLANTED_BUGS, ...EXCEPTIONS })];
  return [
    ...Object.entries({ ...DEFAULT_BOUNDS, ...bounds }),
    ...switches.map((name) => [name, Number(switchedOn.includes(name))] as const),
  ].map(([name, value]) => `-D${name.replace(/-|(?=[A-Z])/g, '_').toUpperCase()}=${value}`);
}

/** Runs programs in a temporary folder with a copy of the model, because Spin writes its generated files next to the model. */
function inFolder<T>(use: (run: (program: string, ...args: string[]) => string) => T): T {
  const cwd = mkdtempSync(join(tmpdir(), 'synod-model-'));
  try {
    copyFileSync(join(__dirname, MODEL), join(cwd, MODEL));
    return use((program, ...args) => {
      try {
        return execFileSync(program, args, { cwd, encoding: 'utf8' });
      } catch (cause) {
        const { code, stdout } = cause as { code?: string; stdout?: string };
        const reason = code === 'ENOENT' ? 'is missing: apt-get install spin gcc' : `failed:\n${stdout}`;
        throw new Error(`${program} ${reason}`, { cause });
      }
    });
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
