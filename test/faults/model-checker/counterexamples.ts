/** Replays the model checker's counterexamples on the real code. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { EXCEPTIONS } from './configurations';
import { type Outcome, replay } from './replay';

export function pathOf(flaw: string): string {
  return join(__dirname, '../../unit/paxos/scenarios/counterexamples', `${flaw}.txt`);
}

/**
 * Replays a counterexample, and asserts that the real replicas match the model at each step and end up disagreeing. For a planted bug, it
 * also asserts that they agree without that bug.
 */
export function checkCounterexample(flaw: string, scenario: string): void {
  const unchanged = replay(scenario);
  if (flaw in EXCEPTIONS) return assert.deepEqual(unchanged, { agrees: false, isAllowed: false, differences: [] });
  assert(unchanged.agrees, 'the run breaks agreement without the planted bug');
  const { differences, ...planted } = replayWith(flaw, scenario);
  assert.equal(differences.join('\n'), '');
  assert.deepEqual(planted, { agrees: false, isAllowed: true });
}

/** Replays a scenario with a planted bug. That needs a child process, because bugs are planted while the source files are loaded. */
function replayWith(mutant: string, scenario: string): Outcome {
  const script = "JSON.stringify(require('./replay').replay(fs.readFileSync(0, 'utf8')))";
  const env = { ...process.env, SYNOD_MUTANT: mutant };
  const options = { cwd: __dirname, env, input: scenario, encoding: 'utf8' } as const;
  return JSON.parse(execFileSync(process.execPath, ['-r', '../simulator/loader.js', '-p', script], options));
}
