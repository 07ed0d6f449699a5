/** Tests that a damaged, foreign or locked data folder is refused with a specific error code, and is never treated as new. */
import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { FORMAT, OLDEST_FORMAT } from '../../../../src/store/journal/folder';
import { openStorage } from '../../../../src/store/journal/server-storage';
import { expectRefused, Folders, IDENTITY, read, refusal } from './folders';

const folders = new Folders();
afterAll(() => folders.remove());

describe('the ownership check of a data folder', () => {
  test('refuses the folder of another cluster', async () => {
    await expectRefused(await folders.filled(3), 'foreign', { ...IDENTITY, cluster: 'other' });
  });

  test('refuses the folder of another server', async () => {
    await expectRefused(await folders.filled(3), 'foreign', { ...IDENTITY, server: 2 });
  });

  test('refuses a folder that was created for another list of servers', async () => {
    await expectRefused(await folders.filled(3), 'foreign', { ...IDENTITY, members: [1, 2, 3, 4, 5] });
  });

  test("refuses a journal that was moved into another server's folder", async () => {
    const folder = await folders.filled(3);
    const identity = path.join(folder, 'owner.json');
    writeFileSync(identity, readFileSync(identity, 'utf8').replace('"server":1', '"server":2'));
    await expectRefused(folder, 'corrupt', { ...IDENTITY, server: 2 });
  });

  test('leaves a refused folder readable for its real owner', async () => {
    const folder = await folders.filled(3);
    await expectRefused(folder, 'foreign', { ...IDENTITY, cluster: 'other' });
    expect((await read(folder))?.accepted).toHaveLength(3);
  });
});

describe('a data folder that is in use', () => {
  test('by this process is refused as locked', async () => {
    const folder = folders.next();
    const storage = await folders.open(folder);
    await expectRefused(folder, 'locked');
    await folders.close(storage);
  });

  test('by another process is refused as locked, until that process is killed', async () => {
    const folder = folders.next();
    const writer = spawn(
      process.execPath,
      ['-r', `${__dirname}/../../cli/typescript.js`, `${__dirname}/writer.ts`, folder],
      {
        stdio: ['ignore', 'pipe', 'inherit'],
      },
    );
    const ended = new Promise((resolve) => writer.once('exit', resolve));
    await new Promise((resolve) => writer.stdout.once('data', resolve));
    await expectRefused(folder, 'locked');
    writer.kill('SIGKILL');
    await ended;
    expect((await read(folder))?.accepted.length).toBeGreaterThan(0);
  });
});

describe('a data folder path is refused', () => {
  test('if it holds unrelated files, which are left untouched', async () => {
    const folder = folders.next();
    mkdirSync(folder);
    writeFileSync(path.join(folder, 'thesis.tex'), 'years of work');
    await expectRefused(folder, 'corrupt');
    expect(readdirSync(folder)).toEqual(['thesis.tex']);
  });

  test('if it is a regular file, or below one', async () => {
    const folder = folders.next();
    writeFileSync(folder, '');
    await expectRefused(folder, 'not-permitted');
    await expectRefused(path.join(folder, 'below'), 'not-permitted');
  });

  test('if no folder can be created there', async () => {
    await expectRefused('/proc/synod/server-1', 'not-permitted');
  });
});

describe('opening a data folder fails with `not-permitted`', () => {
  const asUser = process.getuid?.() === 0 ? 65_534 : undefined;
  const whileUser = async (run: () => Promise<void>) => {
    if (asUser === undefined) return run();
    process.seteuid?.(asUser);
    try {
      await run();
    } finally {
      process.seteuid?.(0);
    }
  };

  /** The temporary folder that contains the data folders is private to its owner, so open it up for the unprivileged user. */
  beforeAll(() => chmodSync(path.dirname(folders.next()), 0o755));

  test('if its parent folder is read-only', async () => {
    const parent = folders.next();
    mkdirSync(parent);
    chmodSync(parent, 0o555);
    await whileUser(() => expectRefused(path.join(parent, 'server-1'), 'not-permitted'));
    chmodSync(parent, 0o755);
  });

  test('if its journal is not writable', async () => {
    const folder = await folders.filled(3);
    const modes = [
      ['journal/000000001', 0o400],
      ['journal', 0o755],
      ['last-write', 0o666],
      ['owner.json', 0o644],
      ['lock', 0o666],
      ['', 0o755],
    ] as const;
    for (const [name, mode] of modes) chmodSync(path.join(folder, name), mode);
    await whileUser(() => expectRefused(folder, 'not-permitted'));
  });
});

describe('a data folder is refused', () => {
  test.each(['owner.json', 'journal', 'last-write'])('on every attempt if %s is missing', async (name) => {
    const folder = await folders.filled(3);
    rmSync(path.join(folder, name), { recursive: true });
    await expectRefused(folder, 'corrupt');
    await expectRefused(folder, 'corrupt');
  });

  test.each(['', 'null', '[]', '{', `{"format":${FORMAT},"cluster":1,"server":1,"state":"ready"}`])(
    'as corrupt if owner.json contains %p',
    async (text) => {
      const folder = await folders.filled(3);
      writeFileSync(path.join(folder, 'owner.json'), text);
      const { code, message } = await refusal(folder);
      expect([code, message]).toEqual(['corrupt', expect.stringContaining('owner.json')]);
    },
  );

  test.each([
    [OLDEST_FORMAT - 1, /too old .* export them with the old version/],
    [FORMAT + 1, /install the newer version.* owner.json is damaged/],
  ])('with advice if it has the unsupported format %d', async (format, step) => {
    const folder = await folders.filled(3);
    const file = path.join(folder, 'owner.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace(`"format":${FORMAT}`, `"format":${format}`));
    const { code, message } = await refusal(folder);
    // The folder is intact, so its error code must not cause it to be set aside as damaged.
    expect([code, message]).toEqual(['foreign', expect.stringMatching(step)]);
  });
});

test('a new data folder is accessible only to its owner (mode 0700)', async () => {
  const folder = folders.next();
  const storage = await openStorage(folder, IDENTITY);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
  await storage.close();
});
