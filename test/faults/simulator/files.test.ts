/** Tests power loss on the virtual disk: synced data survive, and anything else may be lost. */
import { seededRandom } from '../../../src/lib/prng';
import type { Disk } from '../../../src/store/journal/disk';
import { diskOf, VirtualFile, VirtualFiles } from '../../support/virtual-files';

const SEEDS = Array.from({ length: 200 }, (_, seed) => seed);

/** Runs `act` and a power loss with many seeds. @returns every distinct result that `look` saw afterwards */
async function outcomes(act: (disk: Disk) => Promise<void>, look: (files: VirtualFiles) => string) {
  const seen = new Set<string>();
  for (const seed of SEEDS) {
    const files = new VirtualFiles();
    await act(diskOf(files));
    files.losePower(seededRandom(seed));
    seen.add(look(files));
  }
  return [...seen].sort();
}

const names = (files: VirtualFiles) => files.paths().join(' ');
const start = (files: VirtualFiles) => files.get('a').read(0, 3).toString('latin1');

async function written(disk: Disk, text: string) {
  const file = await disk.open('a', true);
  await file.write(0, [Buffer.from(text)]);
  await file.sync();
  await disk.syncFolder('');
  return file;
}

test('a simulated file survives a power loss once it and its folder were synced', async () => {
  expect(await outcomes(async (disk) => void (await written(disk, 'old')), start)).toEqual(['old']);
});

test('after a power loss, a file has its synced content or that of any later write', async () => {
  const act = async (disk: Disk) => {
    const file = await written(disk, 'old');
    await file.write(0, [Buffer.from('one')]);
    await file.write(0, [Buffer.from('two')]);
  };
  expect(await outcomes(act, start)).toEqual(['old', 'one', 'two']);
});

test('a power loss keeps or loses each sector of an unsynced write independently', async () => {
  const act = async (disk: Disk) => {
    const file = await written(disk, '-'.repeat(1024));
    await file.write(0, [Buffer.alloc(1024, '+')]);
  };
  const ends = (files: VirtualFiles) => `${files.get('a').read(0, 1)}${files.get('a').read(1023, 1)}`;
  expect(await outcomes(act, ends)).toEqual(['++', '+-', '-+', '--']);
});

test('a new file may vanish in a power loss until its folder was synced', async () => {
  const act = async (disk: Disk) => {
    await (await disk.open('a', true)).sync();
  };
  expect(await outcomes(act, names)).toEqual(['', 'a']);
});

test('overlapping syncs of two folders make the files of both durable', () => {
  const files = new VirtualFiles();
  for (const folder of ['a', 'b']) files.makeFolder(folder);
  for (const path of ['a/1', 'b/1']) files.create(path);
  for (const end of ['a', 'b'].map((folder) => files.syncFolder(folder))) end();
  for (const seed of SEEDS) files.losePower(seededRandom(seed));
  expect(names(files)).toBe('a/1 b/1');
});

test('after a power loss, a renamed file has either its old or its new name', async () => {
  const act = async (disk: Disk) => {
    await written(disk, 'old');
    await disk.rename('a', 'b');
  };
  expect(await outcomes(act, names)).toEqual(['a', 'b']);
});

test('data whose sync failed may be lost despite later syncs, until it is written again', () => {
  const seen = (isWrittenAgain: boolean) => {
    const texts = SEEDS.map((seed) => {
      const file = new VirtualFile();
      file.write(0, Buffer.from('old'));
      file.sync()();
      file.write(0, Buffer.from('new'));
      file.failSync();
      if (isWrittenAgain) file.write(0, Buffer.from('new'));
      file.sync()();
      file.losePower(seededRandom(seed), 0.5);
      return file.read(0, 3).toString('latin1');
    });
    return [...new Set(texts)].sort();
  };
  expect(seen(false)).toEqual(['new', 'old']);
  expect(seen(true)).toEqual(['new']);
});
