/** A planted bug is a replacement in the source. If the source changes, the bug must change with it. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../src/lib/version';
import { mutants } from './mutants';

test('the text that each planted bug replaces is in the source once', () => {
  const stale = mutants.filter(({ changes }) =>
    changes.some((change) => readFileSync(path.join(ROOT, change.path), 'utf8').split(change.from).length !== 2),
  );
  expect(stale.map(({ name }) => name)).toEqual([]);
});
