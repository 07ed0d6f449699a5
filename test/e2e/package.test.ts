/** The package as it comes onto a machine without a checkout: packed, installed in an empty folder, and chatted with. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { NPM_ENV } from './packed';

const root = path.resolve(__dirname, '../..');
const folder = mkdtempSync(path.join(tmpdir(), 'synod-package-'));
const installed = path.join(folder, 'node_modules');
const run = (program: string, args: readonly string[], input = '') =>
  execFileSync(program, args, { cwd: folder, env: NPM_ENV, input, encoding: 'utf8', stdio: ['pipe', 'pipe', 'pipe'] });
const synod = (args: readonly string[], input?: string) => run(path.join(installed, '.bin/synod'), args, input);

beforeAll(() => {
  run('npm', ['pack', root]);
  const packed = readdirSync(folder).find((name) => name.endsWith('.tgz'));
  run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', `./${packed}`]);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('it is the version that was packed', () => {
  const { version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  expect(synod(['--version'])).toBe(`${version}\n`);
});

test('it has the page, in at most 150 KB', () => {
  const page = path.join(installed, 'synod/dist/page');
  expect(readdirSync(page)).toEqual(expect.arrayContaining(['index.html', 'main.js.br']));
  const compressed = readdirSync(page).filter((name) => name.endsWith('.br'));
  expect(Buffer.concat(compressed.map((name) => readFileSync(path.join(page, name)))).length).toBeLessThan(150_000);
});

test('it has the files for operators', () => {
  const filesIn = (top: string) => readdirSync(path.join(top, 'ops'), { recursive: true }).sort();
  expect(filesIn(path.join(installed, 'synod'))).toEqual(filesIn(root));
});

test('a cluster of it confirms a line', () => {
  // This ends with status 0 only when the line is confirmed.
  expect(synod(['demo', '--nick', 'alice'], 'hello\n')).toContain('#lobby <alice> hello\n');
});

test('it has no cluster of its own: no data get into the installed package', () => {
  expect(() => synod(['status'])).toThrow('no configuration: name one with --config');
  expect(existsSync(path.join(installed, 'synod/config'))).toBe(false);
});
