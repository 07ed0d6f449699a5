/** The settings of `npm run mutate`. scripts/changed/mutate.ts adds the code to mutate and the test files. */
module.exports = {
  plugins: ['./scripts/changed/stryker-runner.js'],
  testRunner: 'synod',
  reporters: ['progress'],
  // Code that runs only while its module loads cannot be attributed to tests, so each of its mutants would need all of them.
  ignoreStatic: true,
  // The tests are compiled without a type check, so Stryker need not rewrite files to turn it off.
  disableTypeChecks: false,
  // Stryker works in a copy of the checkout. Of the build, unit tests need only the web app.
  tempDirName: 'dist-mutants',
  cleanTempDir: 'always',
  ignorePatterns: ['/dist/*', '!/dist/web'],
  dryRunTimeoutMinutes: 30,
  // Restart each worker after this many mutants, because Jest leaks memory.
  maxTestRunnerReuse: 100,
  ...(process.env.SYNOD_WORKERS && { concurrency: Number(process.env.SYNOD_WORKERS) }),
};
