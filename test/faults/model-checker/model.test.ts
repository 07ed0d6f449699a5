/** The tests of the model that do not need Spin. `npm run model-check` runs the searches. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EXCEPTIONS, PLANTED_BUGS, SEARCHES } from './configurations';
import { checkCounterexample, pathOf } from './counterexamples';
import { replay } from './replay';
import { statesOf } from './spin';

const scenarioOf = (flaw: string) => readFileSync(pathOf(flaw), 'utf8');

test.each(Object.keys(PLANTED_BUGS))(
  "the model checker's counterexample for the planted bug %s makes real replicas disagree, but only if that bug is planted",
  (bug) => {
    checkCounterexample(bug, scenarioOf(bug));
  },
);

test.each(Object.keys(EXCEPTIONS))(
  'the fault %s makes real replicas disagree, and is outside the faults that the safety guarantee covers',
  (fault) => {
    checkCounterexample(fault, scenarioOf(fault));
  },
);

test("replaying a model run reports the step after which the real code's state differs from the model's", () => {
  expect(replay(scenarioOf('an-older-copy-is-not-noticed')).differences[0]).toMatch(
    /=> voter.*the code has: (starting|outdated)/,
  );
});

test.each([
  ['a second wipe before the first server votes again', '1 wipe\n2 wipe'],
  ['a restart before a rolled-back server votes again', '1 save\n1 rollback\n2 restart'],
  ['a rollback while another member is starting', '1 save\n2 restart\n1 rollback'],
  ['a silent peer after a rollback during an election', '1 save\n2 stand 1\n1 rollback\n1 timeout'],
])('the replay marks a run as outside the safety guarantee once it has %s', (_, steps) => {
  expect(replay(`ballots 2 0\n${steps.replace(/\n.*$/, '')}`).isAllowed).toBe(true);
  expect(replay(`ballots 2 0\n${steps}`).isAllowed).toBe(false);
});

describe('parsing the output of the model checker Spin', () => {
  const passed = 'witness gap\nState-vector 276 byte, depth reached 202, errors: 0\n    49926 states, stored\n';

  test('returns the number of states if the search was complete', () => {
    expect(statesOf(passed, ['gap'])).toBe(49_926);
  });

  test.each([
    ['a violation', passed.replace('errors: 0', 'errors: 1')],
    ['too little depth', `error: max search depth too small\n${passed}`],
    ['too little memory', `pan: reached -DMEMLIM bound\n${passed}`],
    ['an incomplete search', `Warning: Search not completed\n${passed}`],
    ['that a required situation was never reached', passed.replace('gap', 'joined')],
  ])('throws if the output shows %s', (_, output) => {
    expect(() => statesOf(output, ['gap'])).toThrow('the search');
  });
});

test('docs/explanation/safety.md has exactly one table row for each search of the model checker', () => {
  const page = readFileSync(join(__dirname, '../../../docs/explanation/safety.md'), 'utf8');
  expect([...page.matchAll(/^\| `([\w-]+)` \|/gm)].map(([, name]) => name)).toEqual(Object.keys(SEARCHES));
});
