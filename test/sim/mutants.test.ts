/** A planted bug is a replacement in the source. If the source changes, the bug must change with it. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../src/lib/version';
import { mutants } from './mutants';

test('the text that each planted bug replaces is in the source once', () => {
  const stale = mutants.filter(({ edits }) =>
    edits.some((edit) => readFileSync(path.join(ROOT, edit.path), 'utf8').split(edit.from).length !== 2),
  );
  expect(stale.map(({ name }) => name)).toEqual([]);
});
