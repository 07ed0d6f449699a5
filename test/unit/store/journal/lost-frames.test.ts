/** Tests a journal with damaged writes: which data a starting server keeps, and how a running server repairs the journal. */

import { renameSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { DurableWrite } from '../../../../src/paxos/effects';
import { memoryStorage, openDisk } from '../../../../src/store/journal/server-storage';
import type { Storage } from '../../../../src/store/journal/storage';
import { hardState, value } from '../../../support/contract/storage';
import { diskOf, VirtualFiles } from '../../../support/virtual-files';
import { Folders, writeRounds } from './folders';
import { IDENTITY } from './identity';

const FIRST_FILE = 'journal/000000001';
const textOf = (round: number) => `round ${round} `.repeat(200);

/** Returns one write per round. Each write also marks all earlier rounds as committed. */
const inOrder = (rounds: number): DurableWrite[] =>
  Array.from({ length: rounds }, (_, round) => ({
    state: hardState(1, round),
    accepted: [value(round, textOf(round))],
  }));

async function journalWith(writes: readonly DurableWrite[]) {
  const files = new VirtualFiles();
  const sector = { path: '', offset: 0, error: {} };
  const open = () => {
    const disk = diskOf(files);
    const failing = async (path: string, create: boolean) => {
      const file = await disk.open(path, create);
      const isBad = (from: number, length: number) =>
        path === sector.path && from <= sector.offset && sector.offset < from + length;
      return {
        ...file,
        read: (from: number, length: number) =>
          isBad(from, length) ? Promise.reject(sector.error) : file.read(from, length),
      };
    };
    const randomBytes = () => Buffer.from('seed');
    return openDisk(
      { ...disk, open: failing },
      { identity: IDENTITY, place: 'disk', journalFileBytes: 1e6, randomBytes },
    );
  };
  const running: Storage = await open();
  await running.load();
  for (const write of writes) await running.write([write]);
  const spoil = (text: string, path = FIRST_FILE) => {
    const file = files.get(path);
    file.write(file.read(0, file.size).indexOf(text), Buffer.from('?'));
  };
  const rounds = async () => (await (await open()).load())?.accepted.map(({ round }) => round);
  return { files, running, sector, spoil, rounds, open };
}

test('if the journal write of a committed round is damaged, only that round is missing, and the promised ballot and all other rounds are kept', async () => {
  const { spoil, open } = await journalWith(inOrder(5));
  spoil('round 2');
  expect(await (await open()).load()).toMatchObject({
    state: hardState(1, 4),
    accepted: [0, 1, 3, 4].map((round) => ({ round })),
  });
});

test('damage to the first bytes of a journal file loses only the first write in that file', async () => {
  const { files, rounds } = await journalWith(inOrder(4));
  files.get(FIRST_FILE).write(0, Buffer.alloc(512));
  expect(await rounds()).toEqual([1, 2, 3]);
});

test("if the write that replaced a round's value is damaged, the older value is not mistaken for the committed one", async () => {
  const chosen = { ...value(0, 'chosen'), ballot: hardState(2).promised };
  const { spoil, rounds } = await journalWith([
    ...inOrder(1),
    { state: hardState(2), accepted: [chosen] },
    { state: hardState(2, 1) },
  ]);
  spoil('chosen');
  expect(await rounds()).toEqual([]);
});

test.each([
  ['it held a vote for an undecided round', hardState(1, 2)],
  ['the server is still recovering', { ...hardState(1, 3), standing: 'recovering' as const }],
])('a journal with a damaged write is refused if %s', async (_, state) => {
  const { spoil, rounds } = await journalWith([...inOrder(3), { state }]);
  spoil('round 2');
  await expect(rounds()).rejects.toMatchObject({ code: 'corrupt' });
});

test('a server starts despite a damaged journal write if it has fetched that round again, even if it has since begun to recover from data loss', async () => {
  const { spoil, open, rounds } = await journalWith(inOrder(4));
  spoil('round 1');
  const storage = await open();
  await storage.load();
  await storage.write([{ accepted: [value(1, textOf(1))] }]);
  await storage.write([{ state: { ...hardState(1, 4), standing: 'recovering' } }]);
  expect(await rounds()).toEqual([0, 1, 2, 3]);
});

test('a server that is recovering from data loss refuses its journal if the write that restored a previously lost round is damaged too', async () => {
  const { spoil, open, rounds } = await journalWith(inOrder(4));
  spoil('round 1');
  const storage = await open();
  await storage.load();
  await storage.erase(0, 'mark');
  await storage.write([{ accepted: [value(1, textOf(1))] }]);
  await storage.write([{ state: { ...hardState(1, 4), standing: 'recovering' } }]);
  spoil('round 1', 'journal/000000002');
  await expect(rounds()).rejects.toMatchObject({ code: 'corrupt' });
});

test.each([{ code: 'EIO' }, { code: 'Unknown system error -117', errno: -117 }])(
  'an unreadable sector (%j) loses only the journal writes that are stored in that sector',
  async (error) => {
    const { sector, rounds } = await journalWith(inOrder(9));
    Object.assign(sector, { path: FIRST_FILE, offset: 5000, error });
    expect(await rounds()).toEqual([0, 1, 5, 6, 7, 8]);
  },
);

test('an unreadable sector after the last write is reported as corruption, and not mistaken for the end of the journal', async () => {
  const { sector, rounds } = await journalWith(inOrder(2));
  Object.assign(sector, { path: FIRST_FILE, offset: 5000, error: { code: 'EIO' } });
  await expect(rounds()).rejects.toMatchObject({ code: 'corrupt' });
});

test.each<[string, boolean, (files: VirtualFiles) => void]>([
  ['its file is deleted', false, (files) => files.remove(FIRST_FILE)],
  ['its folder is deleted', false, (files) => files.remove('journal')],
  ['its file is emptied', false, (files) => files.get(FIRST_FILE).cut(0)],
  ['its marker is deleted', false, (files) => files.remove('last-write')],
  ['its marker is damaged', true, (files) => files.get('last-write').write(0, Buffer.alloc(600, 1))],
  ['an old write is damaged', true, (files) => files.get(FIRST_FILE).write(100, Buffer.from('?'))],
])('a running server rewrites its journal if %s', async (_, isThorough, harm) => {
  const { files, running, rounds } = await journalWith(inOrder(3));
  expect(await running.scrubJournal(true)).toBe(false);
  harm(files);
  // The cases with damaged bytes skip this write, because it would rewrite the `last-write` marker file and so repair a damaged marker
  // before `scrubJournal` could find it.
  if (!isThorough) await running.write([{ state: hardState(1, 3) }]);
  expect([await running.scrubJournal(isThorough), await running.scrubJournal(true)]).toEqual([true, false]);
  expect(await rounds()).toEqual([0, 1, 2]);
});

test('an erasure succeeds in a damaged journal, and also repairs the journal', async () => {
  const { running, spoil, rounds } = await journalWith(inOrder(3));
  spoil('round 1');
  expect([await running.erase(0, 'mark'), await rounds()]).toEqual([true, [0, 1, 2]]);
});

test('after a journal was rewritten, a damaged write still loses only one round', async () => {
  const { files, running, spoil, rounds } = await journalWith(inOrder(4));
  files.remove(FIRST_FILE);
  await running.scrubJournal(false);
  spoil('round 1', 'journal/000000002');
  expect(await rounds()).toEqual([0, 2, 3]);
});

test('a journal with a damaged write is not rewritten until the lost round has been fetched', async () => {
  const { spoil, open } = await journalWith(inOrder(4));
  spoil('round 1');
  const storage = await open();
  await storage.load();
  expect(await storage.scrubJournal(true)).toBe(false);
  await storage.write([{ accepted: [value(1, textOf(1))] }]);
  expect(await storage.scrubJournal(false)).toBe(true);
});

test('a running server whose data folder was swapped for a copy does not rewrite the journal of that copy', async () => {
  const folders = new Folders();
  const folder = await folders.filled(2);
  const copy = folders.killed(folder);
  const storage = await folders.open(folder);
  await storage.load();
  await writeRounds(storage, 2, 3);
  renameSync(folder, folders.next());
  renameSync(copy, folder);
  expect(await storage.scrubJournal(true)).toBe(false);
  await folders.remove();
});

test.each([
  ['its first chunk is being written', 'name', false],
  ['its transfer is being completed', 'sync', false],
  ['its damaged parts are being repaired', 'sync', true],
])(
  'if a file that is being fetched from a peer is deleted while %s, the transfer does not recreate the file',
  async (_, heldCall, isDamaged) => {
    const files = new VirtualFiles();
    const other = memoryStorage();
    const file = await other.keep('history', 0, [Buffer.from('deleted text')]);
    let removal: Promise<void> | undefined;
    const storage: Storage = memoryStorage(
      diskOf(files, async (call) => {
        if (call.type === heldCall && !removal) {
          removal = setImmediate().then(() => storage.removeOthers('history', new Set()));
          for (let turn = 0; turn < 5; turn += 1) await setImmediate();
        }
        return call.run();
      }),
    );
    files.makeFolder('history');
    const content = await other.readRange(file.name, 0, file.bytes);
    await storage.receive(file.name, 0, isDamaged ? content.fill(0, 0, 1) : content);
    if (heldCall === 'sync') await storage.complete(file, () => []);
    await removal;
    expect(files.paths()).toEqual([]);
  },
);
