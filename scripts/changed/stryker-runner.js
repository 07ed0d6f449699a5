/**
 * Runs Jest for Stryker. For each mutant, Stryker's own plugin loads every test file that imports the code, and goes on after a
 * failure. This one loads only the files whose tests reach the mutant, and stops at the first failure.
 */
'use strict';
const { runCLI } = require('jest');
const { jest: config } = require('../../package.json');
const Environment = require('../../test/support/jest/environment');

/** The instrumented code reads the active mutant from this object, and records in it which mutants each test reaches. */
const { __stryker__: stryker } = Object.assign(globalThis, { __stryker__: {} });
/** The test file that is running, the IDs of the tests to run (undefined for all), and the results so far. */
let run;

/** Adds a result in Stryker's format, in which the status 0 means that the test has passed, and 1 that it has failed. */
function record(id, name, failureMessage, timeSpentMs) {
  run.failed ||= failureMessage !== '';
  run.tests.push({ id, name: `${run.file}: ${name}`, status: failureMessage ? 1 : 0, failureMessage, timeSpentMs });
}

/** Jest loads this file as its environment, which is told when each test starts and ends. */
module.exports = class extends Environment {
  count = 0;

  handleTestEvent({ name, test }) {
    if (name === 'test_start') {
      stryker.currentTestId = `${run.file}#${this.count++}`;
      if (run.wanted && (run.failed || !run.wanted.has(stryker.currentTestId))) test.mode = 'skip';
    }
    if (name === 'test_done') record(stryker.currentTestId, test.name, test.errors.join(), test.duration);
    if (name === 'test_done' || name === 'test_skip') stryker.currentTestId = undefined;
  }
};

async function runFile(file, wanted) {
  run = { file, wanted, failed: false, tests: [] };
  // mutate.ts has done the global setup.
  const own = { ...config, rootDir: process.cwd(), testEnvironment: __filename, globalSetup: undefined, reporters: [] };
  const options = { _: [file], runTestsByPath: true, runInBand: true, watchman: false, config: JSON.stringify(own) };
  const { results } = await runCLI(options, [process.cwd()]);
  if (results.numRuntimeErrorTestSuites > 0) record(file, 'loading', results.testResults[0].failureMessage, 0);
  return run;
}

class Runner {
  /** The test files that have killed mutants, latest first. Neighbouring mutants are usually killed by the same file. */
  killers = [];
  capabilities = () => ({ reloadEnvironment: true });

  async dryRun({ testFiles }) {
    const tests = [];
    for (const file of testFiles) tests.push(...(await runFile(file)).tests);
    return { status: 'complete', tests, mutantCoverage: stryker.mutantCoverage };
  }

  async mutantRun({ activeMutant, testFilter, hitLimit }) {
    // A mutant that runs ten times as often as the original code has caused an endless loop. Stryker's limit is a hundred times.
    Object.assign(stryker, { activeMutant: activeMutant.id, hitCount: 0, hitLimit: hitLimit / 10 });
    const files = new Set(testFilter.map((id) => id.split('#')[0]));
    for (const file of new Set([...this.killers.filter((one) => files.has(one)), ...files])) {
      if (!(await runFile(file, new Set(testFilter))).failed) continue;
      this.killers.unshift(file);
      return { status: 'killed', killedBy: [], failureMessage: file, nrOfTests: testFilter.length };
    }
    return { status: 'survived', nrOfTests: testFilter.length };
  }
}

module.exports.strykerPlugins = [{ kind: 'TestRunner', name: 'synod', injectableClass: Runner }];
