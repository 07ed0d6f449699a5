/** A Jest reporter that fails the run if CI=true and any test was skipped, because nobody reads the warnings of a green run. */
'use strict';

module.exports = class {
  onRunComplete(_, { testResults }) {
    if (process.env.CI !== 'true') return;
    const skipped = testResults.flatMap((file) =>
      file.testResults.filter(({ status }) => status !== 'passed' && status !== 'failed'),
    );
    if (skipped.length === 0) return;
    const names = skipped.map(({ fullName }) => `  ${fullName}\n`).join('');
    process.stderr.write(`With CI=true no test may be skipped. docs/how-to/test.md says what these need:\n${names}`);
    this.error = new Error('tests were skipped');
  }

  getLastError() {
    return this.error;
  }
};
