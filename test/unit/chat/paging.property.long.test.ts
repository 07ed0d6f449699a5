/**
 * Checks from outside that a firing alert has an owner, or somebody is being paged (ADR 100). paging-model/days.ts generates
 * days of alerts, answers, schedules, overrides, moderation, failing services, outages and clock steps. paging-model/model.ts, which
 * shares no code with the product, states the bounds, and fails if a page is missing or comes for an alert that is owned, snoozed or resolved.
 */

import { spawnSync } from 'node:child_process';
import path from 'node:path';
import fc from 'fast-check';
import { SEED } from '../../support/seeds';
import { pagingProperty } from './paging-model/days';
import { pagingMutants } from './paging-model/mutants';

test('no page is missing for longer than its bound, and none comes for an alert that is owned, snoozed or resolved', () => {
  fc.assert(pagingProperty, { seed: SEED, numRuns: 30, unbiased: true });
});

// The seeds after the known one are tried as well, so that the test still passes when a change to the generator alters what
// each seed does.
test.each(pagingMutants)('the property finds the planted fault "$name"', ({ name, seed }) => {
  const search = `
    const { pagingProperty } = require('./paging-model/days');
    for (let seed = ${seed}; seed < ${seed} + 200; seed += 1)
      require('fast-check').assert(pagingProperty, { seed, numRuns: 1, unbiased: true, endOnFailure: true });`;
  const loader = path.join(__dirname, '../../faults/simulator/loader.js');
  const env = { ...process.env, SYNOD_MUTANT: name };
  const { stderr } = spawnSync(process.execPath, ['-r', loader, '-e', search], {
    cwd: __dirname,
    env,
    encoding: 'utf8',
  });
  expect(stderr).toContain('the paging model objects');
});
