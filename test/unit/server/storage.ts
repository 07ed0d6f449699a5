/** Opens the real storage on an in-memory disk, so that a test can reopen it after a server has stopped. */
import type { Disk } from '../../../src/store/journal/disk';
import { MemoryDisk } from '../../../src/store/journal/memory-disk';
import { openDisk } from '../../../src/store/journal/server-storage';
import type { Storage } from '../../../src/store/journal/storage';

export function storageOn(disk: Disk = new MemoryDisk()): Promise<Storage> {
  const identity = { cluster: 'test', server: 1, members: [1, 2, 3] };
  const randomBytes = (length: number) => Buffer.alloc(length, 7);
  return openDisk(disk, { identity, place: 'disk', journalFileBytes: 64 * 1024, randomBytes });
}
