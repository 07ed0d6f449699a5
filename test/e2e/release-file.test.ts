/** Tests the archive that `npm run release` builds, and how the program in it starts and exits. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { NODE_VERSIONS } from '../../src/cli/install/deploy';
import { releaseFiles } from '../../src/cli/install/release';
import { ROOT, VERSION } from '../../src/lib/version';
import { BIN } from '../support/harness/constants';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-release-'));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, content: string): string {
  const file = path.join(folder, name);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, content);
  return file;
}

const node = (...words: string[]) => spawnSync(process.execPath, words, { cwd: folder, env: {}, encoding: 'utf8' });

test('a release matches its checksum file, needs only Node to run, and contains every file that a deploy copies', () => {
  const file = execFileSync(process.execPath, [path.join(ROOT, 'scripts/release.js'), folder], { encoding: 'utf8' });
  const checked = execFileSync('sha256sum', ['-c', `${file.trim()}.sha256`], { cwd: folder, encoding: 'utf8' });
  expect(checked).toBe(`synod-${VERSION}.tar.gz: OK\n`);
  execFileSync('tar', ['-xzf', file.trim(), '-C', folder]);
  const root = path.join(folder, `synod-${VERSION}`);
  const bin = path.join(root, 'src/bin.js');
  expect(releaseFiles(root)).toEqual(releaseFiles(ROOT));
  expect(releaseFiles(root)).not.toContain('node_modules/jest');
  // The hint must name this executable, because `npx synod` would fetch an unrelated package.
  expect(node(bin, 'init', '--url', 'https://chat.example.org').stdout).toContain(`\n  ${bin} deploy --config`);
  const loadAll = `for (const name in require('./package.json').dependencies) import(name)`;
  expect(spawnSync(process.execPath, ['-e', loadAll], { cwd: root }).status).toBe(0);
});

test('building a release refuses a dependency that differs from the lock file, but allows a missing optional one', () => {
  const packages = { 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.0', optional: true } };
  const root = path.dirname(write('checkout/package-lock.json', JSON.stringify({ packages })));
  expect(() => releaseFiles(root)).toThrow('node_modules/a is missing');
  write('checkout/node_modules/a/package.json', '{"version":"1.0.1"}');
  expect(() => releaseFiles(root)).toThrow('node_modules/a is 1.0.1, but package-lock.json names 1.0.0; run npm ci');
  write('checkout/node_modules/a/package.json', '{"version":"1.0.0"}');
  expect(releaseFiles(root).filter((name) => name.startsWith('node_modules'))).toEqual(['node_modules/a']);
});

test.each([
  ['20.19.0', false],
  ['25.9.0', false],
  ['26.0.0', true],
  ['30.1.0', true],
])('the program and synod deploy agree on whether Node %s is new enough (%s)', (version, isEnough) => {
  const preload = write('version.js', `Object.defineProperty(process.versions, 'node', { value: '${version}' });`);
  const { status, stderr } = node('-r', preload, BIN, '--version');
  expect([status === 0, !stderr.includes('too old'), NODE_VERSIONS.test(`v${version}`)]).toEqual([
    isEnough,
    isEnough,
    isEnough,
  ]);
});

test('a command that waits for something that can no longer happen exits with 70', () => {
  const preload = write('stuck.js', "require('node:fs/promises').readdir = () => new Promise(() => {});");
  const { status, stderr } = node('-r', preload, BIN, 'init', '--url', 'https://stuck.example.org');
  expect([status, stderr]).toEqual([70, expect.stringContaining('stopped before it had finished')]);
});
