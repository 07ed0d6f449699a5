/** `synod demo` leaves nothing behind. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { demo, makeDemoFolder, removeDeadDemos } from '../../../src/cli/demo/demo';

const parent = mkdtempSync(path.join(os.tmpdir(), 'synod-demos-'));
afterAll(() => rmSync(parent, { recursive: true }));

test('synod demo refuses an invalid flag before it creates anything', async () => {
  const before = readdirSync(os.tmpdir());
  await expect(demo({ nick: 'a b' })).rejects.toMatchObject({ status: 2 });
  expect(readdirSync(os.tmpdir()).filter((name) => /^synod-\w{6}$/.test(name) && !before.includes(name))).toEqual([]);
});

test('a demo removes the folders of killed demos, and leaves all others alone', async () => {
  const dead = await makeDemoFolder(parent);
  // No process has this id.
  writeFileSync(path.join(dead, 'demo.pid'), '999999999');
  const living = await makeDemoFolder(parent);
  const other = path.join(parent, 'synod-abcdef');
  mkdirSync(other);
  await removeDeadDemos(parent);
  expect([dead, living, other].map((folder) => existsSync(folder))).toEqual([false, true, true]);
});
