/** Tests deleting a file of the journal while the server runs, at each possible moment. */

import { type Disk, using } from '../../../../src/store/journal/disk';
import { FolderDisk } from '../../../../src/store/journal/folder-disk';
import { Journal } from '../../../../src/store/journal/journal';
import { LAST_WRITE_MARKER } from '../../../../src/store/journal/last-write-marker';
import { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { hardState, value } from '../../../support/contract/storage';
import { Folders, IDENTITY } from './folders';

const OPTIONS = { identity: IDENTITY, place: 'disk', journalFileBytes: 1000, randomBytes: () => Buffer.from('seed') };
const ROUNDS = 8;

const folders = new Folders();
afterAll(() => folders.remove());

/** Deletes the files that `choose` returns, just before one call that opens or renames a file. */
class LosingDisk extends MemoryDisk {
  callsLeft = Number.POSITIVE_INFINITY;

  constructor(private readonly choose: (disk: Disk) => Promise<readonly string[]>) {
    super();
  }

  override async open(path: string, create: boolean) {
    await this.countCall();
    return super.open(path, create);
  }

  override async rename(from: string, to: string) {
    await this.countCall();
    return super.rename(from, to);
  }

  private async countCall(): Promise<void> {
    this.callsLeft -= 1;
    if (this.callsLeft === 0) for (const path of await this.choose(this)) await this.remove(path);
  }
}

test.each([
  ['the last-write marker', async () => [LAST_WRITE_MARKER]],
  ['each journal file', async (disk: Disk) => (await disk.list('journal')).map((name) => `journal/${name}`)],
])('when %s is deleted at any moment, writes continue, and the journal is rewritten', async (_, choose) => {
  for (let calls = 1; ; calls += 1) {
    const disk = new LosingDisk(choose);
    await Journal.create(disk);
    const journal = new Journal(disk, OPTIONS);
    await journal.load();
    disk.callsLeft = calls;
    for (let round = 0; round < ROUNDS; round += 1) {
      await journal.write([{ state: hardState(1, round), accepted: [value(round, 'x'.repeat(600))], cut: round }]);
      if (!(await journal.isIntact(true))) await journal.rewrite();
    }
    if (disk.callsLeft > 0) return expect(calls).toBeGreaterThan(ROUNDS);
    if (!(await journal.isIntact(true))) await journal.rewrite();
    expect((await new Journal(disk, OPTIONS).load())?.accepted).toMatchObject([{ round: ROUNDS - 1 }]);
  }
});

test('a durable write succeeds on a real file that was deleted after it was opened', async () => {
  const disk = new FolderDisk(folders.next());
  await disk.makeFolder('');
  await using(await disk.open('file', true), async (file) => {
    await disk.remove('file');
    await file.writeDurably(0, [Buffer.from('vote')]);
    expect(String(await file.read(0, 4))).toBe('vote');
  });
});
