/** `npm run test:changed -- BASE`: runs the linter, the type check, and the tests that the changes since a commit can affect. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { affectedTests, changedSince, fail, readCheckout } from './files';

const base = process.argv[2] ?? fail('usage: npm run test:changed -- BASE, where BASE is a commit such as main');
const changed = changedSince(base);
const tests = affectedTests(changed, readCheckout(changed));
console.log(`Changed files: ${changed.length}. Test files that they can affect: ${tests.length}.`);
// Each of the two test scripts runs those of the matching files that belong to it.
const selection = ['--', '--passWithNoTests', '--testMatch', ...tests.map((file) => path.resolve(file))];
for (const step of [['lint'], ['typecheck'], ['test', ...selection], ['test:long', ...selection]]) {
  console.log(`== npm run ${step[0]}`);
  if (spawnSync('npm', ['run', '--silent', ...step], { stdio: 'inherit' }).status !== 0) process.exit(1);
}
