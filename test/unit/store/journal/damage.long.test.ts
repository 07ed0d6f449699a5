/**
 * Applies every kind of damage to every file of a cleanly closed data folder. The server must either refuse the folder, or load
 * exactly what was written, except for committed rounds, which it can fetch from peers. An immutable file must be either intact or
 * reported as damaged.
 */
import type { StoredState } from '../../../../src/paxos/effects';
import { openDisk } from '../../../../src/store/journal/server-storage';
import { type KeptFile, StorageError } from '../../../../src/store/journal/storage';
import { hardState, value } from '../../../support/contract/storage';
import { diskOf, type FolderCopy, type VirtualFile, VirtualFiles } from '../../../support/virtual-files';
import { IDENTITY } from './identity';

const FILE_BYTES = 600;
const WRITES = 18;
const WORDS = ['one', 'two', 'three'].map((word) => Buffer.from(word));

const seeds = ['abcd', 'efgh', 'ijkl', 'mnop', 'qrst', 'uvwx', 'yzab', 'cdef'].map((seed) => Buffer.from(seed));
let next = 0;
const randomBytes = () => seeds[next++ % seeds.length] as Buffer;

/** A copy of the data folder after each write, oldest first. */
const copies: FolderCopy[] = [];
let stored: StoredState | undefined;
let file: KeptFile;

const open = (files: VirtualFiles) =>
  openDisk(diskOf(files), { identity: IDENTITY, place: 'disk', journalFileBytes: FILE_BYTES, randomBytes });

beforeAll(async () => {
  const files = new VirtualFiles();
  let storage = await open(files);
  await storage.load();
  file = await storage.keep('history', 1, WORDS);
  for (let round = 0; round < WRITES; round += 1) {
    const cut = round % 5 === 4 && round > 8 ? { cut: round - 8 } : {};
    await storage.write([{ state: hardState(1, round), accepted: [value(round, `${round} `.repeat(20))], ...cut }]);
    await storage.close();
    copies.push(files.copy());
    storage = await open(files);
    stored = await storage.load();
  }
});

/** The result of loading a folder after `damage` was applied to it. */
async function outcome(damage: (files: VirtualFiles) => void): Promise<string> {
  const files = new VirtualFiles();
  files.rollBack(copies.at(-1) as FolderCopy);
  damage(files);
  try {
    const storage = await open(files);
    const found = await storage.load();
    const { state, accepted } = stored as StoredState;
    const kept = accepted.filter(
      ({ round }) => round >= state.committed || found?.accepted.some((one) => one.round === round),
    );
    if (JSON.stringify(found) !== JSON.stringify({ ...stored, accepted: kept }))
      return `wrong: ${JSON.stringify(found?.state)}`;
    await storage.write([{ accepted: [value(WRITES, 'later')] }]);
    const words = await storage.readLast(file.name);
    return String(words) === 'three' ? 'right' : 'wrong words';
  } catch (error) {
    return error instanceof StorageError ? error.code : String(error);
  }
}

const ALLOWED = ['right', 'corrupt', 'damaged-file', 'foreign'];

/** Applies each damage to a fresh folder. Some must be detected, some harmless, and none may yield wrong data. */
async function expectNoHarm<Item>(items: readonly Item[], damage: (item: Item) => (files: VirtualFiles) => void) {
  const outcomes = new Set<string>();
  for (const item of items) outcomes.add(await outcome(damage(item)));
  expect([...outcomes].filter((found) => !ALLOWED.includes(found))).toEqual([]);
  expect([...outcomes]).toEqual(expect.arrayContaining(['right', 'corrupt']));
}

function paths(): readonly string[] {
  const files = new VirtualFiles();
  files.rollBack(copies.at(-1) as FolderCopy);
  return files.paths();
}

function sizeOf(path: string): number {
  return copies.at(-1)?.files.get(path)?.size ?? 0;
}

test('the undamaged test folder loads, and has several journal files and a truncated log', async () => {
  expect(await outcome(() => {})).toBe('right');
  expect(paths().filter((path) => path.startsWith('journal/')).length).toBeGreaterThan(3);
  expect(stored?.first).toBeGreaterThan(0);
});

test('a flipped bit in any byte of a data folder is detected or harmless', async () => {
  const bytes = paths().flatMap((path) => Array.from({ length: sizeOf(path) }, (_, at) => ({ path, at })));
  await expectNoHarm(bytes, ({ path, at }) => (files) => {
    const file = files.get(path);
    file.write(at, Uint8Array.of((file.read(at, 1)[0] as number) ^ (1 << (at % 8))));
  });
});

test('a file truncated to any length is detected or harmless', async () => {
  const lengths = paths().flatMap((path) => Array.from({ length: sizeOf(path) }, (_, length) => ({ path, length })));
  await expectNoHarm(
    lengths,
    ({ path, length }) =>
      (files) =>
        files.get(path).cut(length),
  );
});

test('a missing, duplicated or renamed file is detected or harmless', async () => {
  const pairs = paths().flatMap((path) => [...paths(), 'journal/000000099'].map((other) => ({ path, other })));
  await expectNoHarm(
    pairs,
    ({ path, other }) =>
      (files) =>
        replace(files, other, files.get(path).copy()),
  );
  await expectNoHarm(
    pairs,
    ({ path, other }) =>
      (files) =>
        files.rename(path, other),
  );
  await expectNoHarm(paths(), (path) => (files) => files.remove(path));
});

test('a file rolled back to an older copy is detected or harmless', async () => {
  const older = copies.flatMap(({ files }) => [...files]);
  await expectNoHarm(
    older,
    ([path, copy]) =>
      (files) =>
        replace(files, path, copy),
  );
});

function replace(files: VirtualFiles, path: string, copy: VirtualFile): void {
  files.remove(path);
  files.create(path).write(0, copy.read(0, copy.size));
}
