/** Tests the queue of file reads: its concurrency limit, its order, and how reads wait for the repair of a damaged file. */
import { FileWork } from '../../../../src/server/state/file-work';
import { call, type Work } from '../../../../src/store/journal/file-tasks';
import { StorageError } from '../../../../src/store/journal/storage';

const NOTHING = new Uint8Array(0);
const DAMAGE = new StorageError('damaged-file', 'it is damaged', { file: 'a file' });

function setUp() {
  const requested: number[] = [];
  const done: string[] = [];
  const damaged: string[] = [];
  const files = new FileWork(
    (effect) => effect.type === 'files' && requested.push(effect.id),
    { readings: 4, readingsAtOnce: 2 },
    (file) => damaged.push(file),
  );
  /** Work that makes `times` file reads. */
  function* reading(times: number): Work<number> {
    for (let time = 0; time < times; time += 1) yield* call('readLast', 'a file');
    return times;
  }
  const start = (name: string, times: number) =>
    files.read(
      () => reading(times),
      () => done.push(name),
      () => done.push(`no ${name}`),
    );
  return { files, requested, done, damaged, reading, start };
}

test('a history read waits while the maximum number of reads is running', () => {
  const { files, requested, done, start } = setUp();
  expect(['one', 'two', 'three'].map((name) => start(name, 2))).toEqual([true, true, true]);
  expect(requested).toHaveLength(2);
  for (let read = 0; read < requested.length; read += 1) files.onResult(requested[read] as number, NOTHING);
  expect(done).toEqual(['one', 'two', 'three']);
  expect(requested).toHaveLength(6);
});

test('a history read that needs no file finishes at once', () => {
  const { done, start } = setUp();
  for (const name of ['one', 'two', 'three', 'four', 'five']) expect(start(name, 0)).toBe(true);
  expect(done).toHaveLength(5);
});

test('a read is refused while the queue is full, and accepted once another finishes', () => {
  const { files, requested, start } = setUp();
  for (const name of ['one', 'two', 'three', 'four']) expect(start(name, 1)).toBe(true);
  expect(start('five', 1)).toBe(false);
  files.onResult(requested[0] as number, NOTHING);
  expect(start('five', 1)).toBe(true);
});

test('a read of a damaged file restarts after the repair, and blocks no other reads', () => {
  const { files, requested, done, damaged, start } = setUp();
  for (const name of ['one', 'two', 'three']) start(name, 2);
  files.onResult(requested[0] as number, NOTHING);
  files.onDamagedFile(requested[2] as number, DAMAGE);
  expect(damaged).toEqual(['a file']);
  // A read that waits for a repair gives up its concurrency slot, so the queued third read has now started.
  expect(requested).toHaveLength(4);
  for (const id of requested.slice(1)) files.onResult(id, NOTHING);
  files.onRepaired('a file');
  for (let read = 4; read < requested.length; read += 1) files.onResult(requested[read] as number, NOTHING);
  expect(done).toEqual(['two', 'three', 'one']);
  expect(requested).toHaveLength(8);
});

test('`runOnce` returns no result for a damaged file, instead of waiting for the repair', () => {
  const { files, requested, reading } = setUp();
  const results: unknown[] = [];
  files.runOnce(reading(1), (result) => results.push(result));
  files.onDamagedFile(requested[0] as number, DAMAGE);
  files.onRepaired('a file');
  expect(results).toEqual([undefined]);
  expect(requested).toHaveLength(1);
});

test('reads that were waiting for the same damaged file are restarted a few at a time after its repair', () => {
  const { files, requested, done, start } = setUp();
  for (const name of ['one', 'two', 'three', 'four']) start(name, 1);
  for (let read = 0; read < 4; read += 1) files.onDamagedFile(requested[read] as number, DAMAGE);
  files.onRepaired('a file');
  expect(requested).toHaveLength(4 + 2);
  for (let read = 4; read < requested.length; read += 1) files.onResult(requested[read] as number, NOTHING);
  expect(done).toEqual(['one', 'two', 'three', 'four']);
});

test('reads of a file that is lost on all servers fail immediately, until the file is repaired', () => {
  const { files, requested, done, damaged, start } = setUp();
  for (const name of ['one', 'two']) start(name, 1);
  files.onDamagedFile(requested[0] as number, DAMAGE);
  files.onLost('a file');
  for (const id of requested.slice(1)) files.onDamagedFile(id, DAMAGE);
  expect(done).toEqual(['no two', 'no one']);
  expect(damaged).toEqual(['a file']);
  files.onRepaired('a file');
  start('three', 1);
  files.onDamagedFile(requested.at(-1) as number, DAMAGE);
  expect(damaged).toEqual(['a file', 'a file']);
});

test('reads that wait for a damaged file count toward the queue limit', () => {
  const { files, requested, start } = setUp();
  for (const name of ['one', 'two', 'three', 'four']) start(name, 1);
  for (let read = 0; read < 4; read += 1) files.onDamagedFile(requested[read] as number, DAMAGE);
  expect(start('five', 1)).toBe(false);
  files.onLost('a file');
  for (let read = 4; read < requested.length; read += 1) files.onDamagedFile(requested[read] as number, DAMAGE);
  expect(start('six', 1)).toBe(true);
});

test('background work that waits for a damaged file can be restarted, while client reads keep waiting', () => {
  const { files, requested, done, reading, start } = setUp();
  const results: unknown[] = [];
  files.run(
    () => reading(1),
    (result) => results.push(result),
  );
  start('one', 1);
  for (const id of [...requested]) files.onDamagedFile(id, DAMAGE);
  files.restartBackground();
  expect(requested).toHaveLength(3);
  files.onDamagedFile(requested[2] as number, DAMAGE);
  expect([results, done]).toEqual([[], []]);
  files.onRepaired('a file');
  for (const id of requested.slice(3)) files.onResult(id, NOTHING);
  expect([results, done]).toEqual([[1], ['one']]);
});
