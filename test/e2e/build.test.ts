/** The saved bytecode is only ever a shortcut: what runs is what the files say. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const ROOT = path.join(__dirname, '../..');
const folder = mkdtempSync(path.join(tmpdir(), 'synod-build-'));
const env = { ...process.env, SYNOD_LOG: 'debug' };
const synod = (...args: readonly string[]) =>
  spawnSync(process.execPath, [path.join(folder, 'src/bin.js'), ...args], { env, encoding: 'utf8' });

beforeEach(() => {
  for (const part of ['package.json', 'src/bin.js', 'dist']) {
    cpSync(path.join(ROOT, part), path.join(folder, part), { recursive: true });
  }
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test('a stack trace names functions and files', () => {
  expect(synod('status', '--config', 'missing.json').stderr).toMatch(/at loadConfig \(.*dist\/program\/.*\.js:\d+/);
});

test('a change of a file counts, even if its length stays', () => {
  const file = path.join(folder, 'dist/program/main.js');
  writeFileSync(file, readFileSync(file, 'utf8').replace('loses nothing', 'LOSES NOTHING'));
  expect(synod('--help').stdout).toContain('LOSES NOTHING');
});

test('it runs without bytecode', () => {
  rmSync(path.join(folder, 'dist/bytecode'), { recursive: true });
  expect(synod('--help').stdout).toContain('loses nothing');
});
