/** Tests that a failed write is reported, that nothing is written after it, and that earlier acknowledged writes survive. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { FaultyStorage } from '../../../support/contract/faulty-storage';
import { filesContract, hardState, value } from '../../../support/contract/storage';
import { Folders, read } from './folders';

const folders = new Folders();
const mounted: string[] = [];
afterAll(async () => {
  for (const place of mounted) execFileSync('umount', ['-l', place]);
  await folders.remove();
});

/** Mounts a 4 MB file system. @returns its path, or undefined if this process is not allowed to mount one */
function smallDisk(): string | undefined {
  const place = folders.next();
  mkdirSync(place);
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', place], { stdio: 'ignore' });
  } catch {
    return undefined;
  }
  mounted.push(place);
  return place;
}

const disk = smallDisk();
(disk ? test : test.skip)('on a full disk the journal stops writing, and no acknowledged write is lost', async () => {
  const folder = path.join(disk ?? '', 'server-1');
  const ballast = path.join(disk ?? '', 'ballast');
  const storage = await folders.open(folder);
  await storage.load();
  writeFileSync(ballast, Buffer.alloc(3_000_000));
  let acknowledged = 0;
  const write = () => storage.write([{ state: hardState(1), accepted: [value(acknowledged, 'words '.repeat(5000))] }]);
  const fill = async () => {
    for (; acknowledged < 1000; acknowledged += 1) await write();
  };
  await expect(fill()).rejects.toMatchObject({
    code: 'failed',
    message: expect.stringMatching(/ENOSPC.*free space/),
  });
  expect(acknowledged).toBeGreaterThan(5);
  writeFileSync(ballast, '');
  await expect(write()).rejects.toThrow('must be idle before a write, but is failed');
  await folders.close(storage);
  const found = await read(folder);
  // The failed write may have reached the disk too, although it was never acknowledged.
  expect(found?.accepted.length).toBeGreaterThanOrEqual(acknowledged);
  expect(found?.accepted.length).toBeLessThanOrEqual(acknowledged + 1);
});

filesContract('faulty, while all is well', {
  create: async () => new FaultyStorage(memoryStorage()),
  again: async (storage) => storage,
});

test('the FaultyStorage test double fails, delays or holds writes on demand', async () => {
  const inner = await folders.open(folders.next());
  const storage = new FaultyStorage(inner);
  await storage.load();
  await storage.write([{ state: hardState(1) }]);
  storage.failWrites('EIO');
  await expect(storage.write([{ state: hardState(2) }])).rejects.toMatchObject({ code: 'failed' });
  expect(storage.written).toBe(1);
  storage.repair();
  const release = storage.hold();
  const done = storage.write([{ state: hardState(3) }]);
  await new Promise((resolve) => setImmediate(resolve));
  expect(storage.written).toBe(1);
  release();
  await done;
  storage.syncMs = 5;
  await storage.write([{ state: hardState(4) }]);
  expect(storage.written).toBe(3);
  await folders.close(inner);
});
