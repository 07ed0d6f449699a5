/** `npm run model-check [NAME…]`: checks paxos.pml with Spin, and the real code against it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { Argument, Command } from 'commander';
import { type Bounds, EXCEPTIONS, PLANTED_BUGS, SEARCHES, WALKS } from './configurations';
import { checkCounterexample, pathOf } from './counterexamples';
import { replay } from './replay';
import { counterexample, search, walk } from './spin';

const checks = new Map<string, () => string>([['walks', compareWalks]]);
for (const [flaw, bounds] of Object.entries({ ...EXCEPTIONS, ...PLANTED_BUGS }))
  checks.set(flaw, () => find(flaw, bounds));
for (const [name, one] of Object.entries(SEARCHES))
  checks.set(name, () => `agreement holds in all ${search(one).toLocaleString('en')} states`);

const command = new Command('model-check')
  .description('Checks the specification of Paxos with Spin. SYNOD_REWRITE=1 saves the counterexamples as scenarios.')
  .addArgument(new Argument('[names...]', 'by default all').choices([...checks.keys()]))
  .option('--seeds <n>', 'how many random runs of each kind `walks` compares with the real code', '100')
  .parse();

for (const [name, check] of checks) {
  if (command.args.length > 0 && !command.args.includes(name)) continue;
  const beganMs = performance.now();
  try {
    console.log(`${name}: ${check()} (${Math.round((performance.now() - beganMs) / 1000)} s)`);
  } catch (error) {
    console.error(`${name}: FAILED: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}

function find(flaw: string, bounds: Bounds): string {
  const scenario = counterexample(flaw, bounds);
  const head = `# Found by \`npm run model-check -- ${flaw}\`. test/faults/model-checker/replay.ts explains the lines.\n`;
  if (process.env.SYNOD_REWRITE === '1') writeFileSync(pathOf(flaw), head + scenario);
  checkCounterexample(flaw, scenario);
  return `breaks agreement in ${stepsOf(scenario)} steps, in the model and in the real code`;
}

function compareWalks(): string {
  let steps = 0;
  for (let seed = 1; seed <= Number(command.opts().seeds); seed += 1) {
    for (const bounds of WALKS) {
      const scenario = walk({ ...bounds, votesBeforeLoss: seed % 5 }, seed);
      const { agrees, isAllowed, differences } = replay(scenario);
      const context = `\nin seed ${seed}:\n${scenario}`;
      assert(differences.length === 0, differences[0] + context);
      assert(isAllowed, `the model allows a fault that allowed-faults.ts does not${context}`);
      assert(agrees, `agreement is broken${context}`);
      steps += stepsOf(scenario);
    }
  }
  assert(steps > 0, 'no step was compared');
  return `the real code follows the model for ${steps.toLocaleString('en')} steps`;
}

function stepsOf(scenario: string): number {
  return scenario.match(/^\d/gm)?.length ?? 0;
}
