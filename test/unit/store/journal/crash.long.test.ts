/** Tests that after `kill -9` at any moment, acknowledged writes survive, no write is partial, and a first start can be repeated. */

import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { seededRandom } from '../../../../src/lib/prng';
import { KINDS } from '../../../../src/store/journal/files';
import { FORMAT, ownerOf } from '../../../../src/store/journal/folder';
import { FolderDisk } from '../../../../src/store/journal/folder-disk';
import { openDisk } from '../../../../src/store/journal/server-storage';
import { hardState, value } from '../../../support/contract/storage';
import { diskOf, VirtualFiles } from '../../../support/virtual-files';
import { Folders, IDENTITY, read } from './folders';

const folders = new Folders();
afterAll(() => folders.remove());

/** Runs the writer until it has printed `lines` lines, and kills it. @returns the last number that it printed */
async function writeUntilKilled(folder: string, messages: number): Promise<number> {
  const writer = spawn(
    process.execPath,
    ['-r', require.resolve('../../cli/typescript'), `${__dirname}/writer.ts`, folder],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  let printed = '';
  writer.stdout.on('data', (chunk) => {
    printed += chunk;
    if (printed.split('\n').length > messages) writer.kill('SIGKILL');
  });
  await untilClosed(writer);
  const whole = printed.slice(0, printed.lastIndexOf('\n')).split('\n');
  return Number(whole.at(-1));
}

function untilClosed(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => child.once('close', () => resolve()));
}

test('every acknowledged write survives a kill, and each batch is atomic', async () => {
  const folder = folders.next();
  for (const messages of [1, 300]) {
    const acknowledged = await writeUntilKilled(folder, messages);
    const found = await read(folder);
    const batches = found?.state.committed ?? 0;
    expect(acknowledged).toBeGreaterThan(0);
    // One more batch may have become durable before the writer could print its number.
    expect(batches - acknowledged).toBeGreaterThanOrEqual(0);
    expect(batches - acknowledged).toBeLessThanOrEqual(1);
    expect(found?.accepted.map(({ round }) => round)).toEqual(Array.from({ length: 3 * batches }, (_, round) => round));
    for (const { round, value: bytes } of found?.accepted ?? []) {
      const batch = Math.floor(round / 3);
      expect(Buffer.from(bytes).toString()).toBe(`batch ${batch} `.repeat(1 + (batch % 500)));
    }
  }
});

test.each(KINDS)(
  'a file in the %s folder that a starting server has found survives a later power loss',
  async (kind) => {
    const options = { identity: IDENTITY, place: 'disk', journalFileBytes: 4096, randomBytes: Buffer.alloc };
    for (let seed = 1; seed <= 20; seed += 1) {
      const files = new VirtualFiles();
      const disk = diskOf(files);
      const killed = await openDisk(disk, options);
      // The process dies after renaming the file, but before the rename is durable.
      jest.spyOn(disk, 'syncFolder').mockRejectedValueOnce(new Error('killed'));
      await expect(killed.keep(kind, 1, [Buffer.from('a')])).rejects.toThrow();
      const [found] = await (await openDisk(disk, options)).list(kind);
      files.losePower(seededRandom(seed));
      expect(files.paths(kind)).toContain(found?.name);
    }
  },
);

describe('after the first start on a data folder was killed', () => {
  /** The states in which the data folder can be left if the first start is killed between two of its steps. */
  const identity = (state: string) => `${JSON.stringify({ format: FORMAT, ...IDENTITY, state })}\n`;
  const steps: readonly (readonly [string, (folder: string) => Promise<void>])[] = [
    ['before the identity is there', async (folder) => writeFileSync(path.join(folder, 'owner.json.new'), '{"for')],
    [
      'before the journal is there',
      async (folder) => writeFileSync(path.join(folder, 'owner.json'), identity('creating')),
    ],
    ['before the last-write marker is there', (folder) => unfinished(folder, ['last-write'])],
    ['before the folder is ready', (folder) => unfinished(folder, [])],
  ];

  /** Creates a complete folder, and then reverts it to an unfinished state. */
  async function unfinished(folder: string, without: readonly string[]): Promise<void> {
    await folders.close(await folders.open(folder));
    writeFileSync(path.join(folder, 'owner.json'), identity('creating'));
    for (const name of without) rmSync(path.join(folder, name));
  }

  test('the next start may use a different list of servers', async () => {
    const folder = folders.next();
    await unfinished(folder, []);
    const identity = { ...IDENTITY, members: [1, 2, 3, 4, 5] };
    await folders.close(await folders.open(folder, identity));
    expect(await ownerOf(new FolderDisk(folder))).toEqual({ ...identity, state: 'ready' });
  });

  test.each(steps)('at the step "%s", the next start succeeds', async (_, prepare) => {
    const folder = folders.next();
    await folders.close(await folders.open(folder));
    for (const name of readdirSync(folder)) rmSync(path.join(folder, name), { recursive: true });
    await prepare(folder);
    const storage = await folders.open(folder);
    expect(await storage.load()).toBeUndefined();
    await storage.write([{ state: hardState(1), accepted: [value(0, 'after all')] }]);
    await folders.close(storage);
    expect((await read(folder))?.accepted).toEqual([value(0, 'after all')]);
    expect(readFileSync(path.join(folder, 'owner.json'), 'utf8')).toContain('"ready"');
  });

  test('the folder can still be opened, at whatever moment the process was killed', async () => {
    for (const delayMs of [0, 4, 9, 16]) {
      const folder = folders.next();
      const maker = spawn(
        process.execPath,
        ['-r', require.resolve('../../cli/typescript'), `${__dirname}/writer.ts`, folder],
        {
          stdio: ['ignore', 'pipe', 'inherit'],
        },
      );
      const closed = untilClosed(maker);
      // Waits until the child process has created the data folder, and kills it after a delay that grows with each iteration.
      while (!existsSync(folder)) await new Promise((resolve) => setTimeout(resolve, 1));
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      maker.kill('SIGKILL');
      await closed;
      await read(folder);
    }
  });
});
