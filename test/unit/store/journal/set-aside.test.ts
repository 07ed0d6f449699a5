/** Tests that damaged data is moved to where an operator can find it ("set aside"), and that the server starts with an empty journal. */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { FolderDisk } from '../../../../src/store/journal/folder-disk';
import { setAside } from '../../../../src/store/journal/set-aside';
import { expectRefused, Folders, read } from './folders';

const folders = new Folders();
afterAll(() => folders.remove());

const aside = (folder: string, history = false) => setAside(new FolderDisk(folder), folder, history);

test('setting damaged data aside moves the journal to a new subfolder each time, and leaves the history files in place', async () => {
  const folder = await folders.filled(3);
  const storage = await folders.open(folder);
  const file = await storage.keep('history', 1, [Buffer.from('words')]);
  await folders.close(storage);
  for (const name of ['damaged', 'damaged-2']) {
    expect(await aside(folder)).toBe(name);
    expect(readdirSync(path.join(folder, name))).toEqual(['journal', 'last-write', 'owner.json', 'parts', 'snapshots']);
    expect(await read(folder)).toBeUndefined();
  }
  const again = await folders.open(folder);
  expect(await again.list('history')).toEqual([file]);
  await folders.close(again);
});

test('the history of a server that differs from the majority is moved aside together with its journal, and can still be read there', async () => {
  const folder = await folders.filled(3);
  const storage = await folders.open(folder);
  const file = await storage.keep('history', 1, [Buffer.from('words')]);
  await folders.close(storage);
  const moved = path.join(folder, await aside(folder, true));
  const old = await folders.open(moved);
  expect((await old.load())?.accepted).toHaveLength(3);
  expect(await old.list('history')).toEqual([file]);
  await folders.close(old);
  const empty = await folders.open(folder);
  expect(await empty.list('history')).toEqual([]);
  await folders.close(empty);
});

test('after a crash while damaged data was being moved aside, the data folder is refused until the remaining files are moved', async () => {
  const folder = await folders.filled(3);
  mkdirSync(path.join(folder, 'damaged'));
  renameSync(path.join(folder, 'last-write'), path.join(folder, 'damaged', 'last-write'));
  await expectRefused(folder, 'corrupt');
  expect(await aside(folder)).toBe('damaged-2');
  expect(existsSync(path.join(folder, 'damaged', 'last-write'))).toBe(true);
  expect(await read(folder)).toBeUndefined();
});

test('damaged data is moved aside at most five times, so that the copies cannot fill the disk', async () => {
  const folder = await folders.filled(3);
  for (const name of ['', '-2', '-3', '-4', '-5']) {
    mkdirSync(`${folder}/damaged${name}`);
    writeFileSync(`${folder}/damaged${name}/journal`, '');
  }
  const refusal = { code: 'corrupt', message: expect.stringContaining(`find out why, then delete ${folder}/damaged*`) };
  await expect(aside(folder)).rejects.toMatchObject(refusal);
  expect((await read(folder))?.accepted).toHaveLength(3);
});

test('a folder that holds only lost+found counts as a new data folder', async () => {
  const folder = folders.next();
  mkdirSync(path.join(folder, 'lost+found'), { recursive: true });
  expect(await read(folder)).toBeUndefined();
  rmSync(folder, { recursive: true });
});
