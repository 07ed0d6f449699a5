/** Runs the storage contract on every implementation. */

import { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { memoryStorage, openDisk } from '../../../../src/store/journal/server-storage';
import type { KeptFile, Storage } from '../../../../src/store/journal/storage';
import {
  filesContract,
  hardState,
  journalContract,
  type StorageHarness,
  value,
} from '../../../support/contract/storage';
import { VirtualFiles, diskOf as virtualDisk } from '../../../support/virtual-files';
import { storageOn } from '../../server/storage';
import { Folders, IDENTITY } from './folders';

const folders = new Folders();
afterAll(() => folders.remove());

const folderOf = new Map<Storage, string>();
const onDisk: StorageHarness = {
  async create() {
    const folder = folders.next();
    const storage = await folders.open(folder);
    folderOf.set(storage, folder);
    return storage;
  },
  async again(storage, ending) {
    const folder = folderOf.get(storage) ?? '';
    const left = ending === 'killed' ? folders.killed(folder) : folder;
    await folders.close(storage);
    const reopened = await folders.open(left);
    folderOf.set(reopened, left);
    return reopened;
  },
};

/** The journal files are so small here that most writes have to start a new file. */
const options = {
  identity: IDENTITY,
  place: 'memory',
  journalFileBytes: 1000,
  randomBytes: () => Buffer.from('seed'),
};
const diskOf = new Map<Storage, MemoryDisk>();
const inMemory: StorageHarness = {
  async create() {
    return openMemory(new MemoryDisk());
  },
  async again(storage) {
    await storage.close();
    return openMemory(diskOf.get(storage) as MemoryDisk);
  },
};

async function openMemory(disk: MemoryDisk): Promise<Storage> {
  const storage = await openDisk(disk, options);
  diskOf.set(storage, disk);
  return storage;
}

journalContract('a folder', onDisk);
journalContract('small files', inMemory);
filesContract('a folder', onDisk);
filesContract('memory', { create: async () => memoryStorage(), again: async (storage) => storage });

test('writing before the storage was loaded throws', async () => {
  const storage = await folders.open(await folders.filled(3));
  await expect(storage.write([{ state: hardState(2) }])).rejects.toThrow('unread');
  await folders.close(storage);
});

test('starting a write while another is in progress throws', async () => {
  const storage = await folders.open(folders.next());
  await storage.load();
  const first = storage.write([{ state: hardState(1), accepted: [value(0, 'one')] }]);
  await expect(storage.write([{ state: hardState(2) }])).rejects.toThrow('writing');
  await first;
  await folders.close(storage);
});

test('closing twice is harmless, and a later write throws', async () => {
  const storage = await folders.open(folders.next());
  await storage.close();
  await storage.close();
  await expect(storage.write([{ state: hardState(1) }])).rejects.toThrow('closed');
});

test('an in-memory storage starts empty and accepts writes', async () => {
  const storage = memoryStorage();
  expect(await storage.load()).toBeUndefined();
  await storage.write([{ state: hardState(4), accepted: [value(0, 'kept elsewhere')] }]);
  await storage.close();
});

test('once a storage is closed, nothing changes in its folder any more, even if a file was being written', async () => {
  const disk = new MemoryDisk();
  const storage = await openMemory(disk);
  const chunks = Array.from({ length: 100 }, (_, at) => Buffer.alloc(40_000, at));
  const kept = storage.keep('history', 1, chunks).catch((error) => error);
  await new Promise(setImmediate);
  await storage.close();
  const names = await disk.list('history');
  await kept;
  expect(await disk.list('history')).toEqual(names);
});

test.each([10_000, 300_000])(
  'continuous journal writes of %d bytes each do not starve the writing of a history file',
  async (bytes) => {
    const storage = await openDisk(new MemoryDisk(), { ...options, journalFileBytes: 4_000_000 });
    await storage.load();
    const chunks = Array.from({ length: 400 }, () => Buffer.alloc(10_000));
    let kept: KeptFile | undefined;
    void storage.keep('history', 1, chunks).then((file) => {
      kept = file;
    });
    let rounds = 0;
    for (; !kept; rounds += 1) {
      await storage.write([{ state: hardState(1), accepted: [value(rounds, 'x'.repeat(bytes))] }]);
    }
    expect(rounds * bytes).toBeLessThan(kept.bytes);
  },
);

test('finishing the transfer of a file that is already stored needs no disk sync, so a slow disk does not delay catching up', async () => {
  const syncs: string[] = [];
  const disk = virtualDisk(new VirtualFiles(), async (call) => {
    if (call.type === 'sync') syncs.push(call.path);
    return call.run();
  });
  const storage = await storageOn(disk);
  const file = await storage.keep('history', 0, [Buffer.from('lines')]);
  syncs.length = 0;
  expect(await storage.complete(file)).toBe(true);
  expect(syncs).toEqual([]);
});
