/** `synod demo` leaves nothing behind, and its greeting can be used. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { demo, greetingOf, makeDemoFolder, removeDeadDemos } from '../../../src/cli/chat/demo';
import { openWindow } from '../../../src/client/terminal/update';
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';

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

test("the demo's greeting shows each command and link unbroken on one row", () => {
  const folder = '/tmp/synod-AbCdEf';
  const link = 'http://localhost:31999/#join=ABCDEFGH/nick=web';
  const how = { nick: 'a', room: 'lobby', greeting: greetingOf(folder, link) };
  const { model } = openWindow(how, { columns: 80, rows: 24 }, 0);
  const rows = view(model, UNICODE_GLYPHS).input;
  expect(rows.filter((row) => row.includes(link))).toHaveLength(1);
  for (const command of ['chat', 'status']) {
    expect(rows.filter((row) => row.includes(`npx synod ${command} -c ${folder}`))).toHaveLength(1);
  }
});
