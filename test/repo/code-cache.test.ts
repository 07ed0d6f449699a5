/** Tests the cache of compiled code that the build makes (scripts/code-cache.js), with a program that prints a word from a second file. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const SCRIPTS = path.join(__dirname, '../../scripts');
/** The program reports the word, and whether V8 has accepted cached code. */
const MAIN = `
const vm = require('node:vm');
let origin = 'compiled';
vm.Script.prototype.runInThisContext = new Proxy(vm.Script.prototype.runInThisContext, {
  apply(run, script) {
    if (script.cachedDataRejected === false) origin = 'cached';
    return run.call(script);
  },
});
require(${JSON.stringify(path.join(SCRIPTS, 'code-cache.js'))}).useCodeCache(__dirname);
process.stdout.write(require('./word.js')() + ' ' + origin);`;

let folder: string;
const at = (name: string) => path.join(folder, name);
const run = (...flags: string[]) =>
  execFileSync(process.execPath, [...flags, at('main.js')], { encoding: 'utf8', env: {} });

beforeEach(() => {
  folder = realpathSync(mkdtempSync(path.join(tmpdir(), 'synod-code-cache-')));
  writeFileSync(at('main.js'), MAIN);
  writeFileSync(at('word.js'), "module.exports = () => 'first';");
  run('--require', path.join(SCRIPTS, 'record-code-cache.js'));
});
afterEach(() => rmSync(folder, { recursive: true }));

test('a file is run from the code that the build has cached', () => {
  expect(run()).toBe('first cached');
});

test('a file that was changed after the build is compiled, even if its length is the same', () => {
  writeFileSync(at('word.js'), "module.exports = () => 'other';");
  expect(run()).toBe('other compiled');
});

test.each([
  [
    'has a changed byte',
    (cache: Buffer) => cache.map((byte, index) => (index === cache.length >> 1 ? byte ^ 1 : byte)),
  ],
  ['is empty', () => Buffer.alloc(0)],
])('a cache that %s is ignored', (_, damage) => {
  writeFileSync(at('word.js.cache'), damage(readFileSync(at('word.js.cache'))));
  expect(run()).toBe('first compiled');
});

test('a cache that V8 rejects, as it does with other flags or in another version, is ignored', () => {
  expect(run('--no-opt')).toBe('first compiled');
});

test('a cache that was built for another kind of processor is ignored', () => {
  writeFileSync(at('other.js'), "Object.defineProperty(process, 'arch', { value: 'other' });");
  expect(run('--require', at('other.js'))).toBe('first compiled');
});

test('a missing cache is not written at run time', () => {
  rmSync(at('word.js.cache'));
  expect(run()).toBe('first compiled');
  expect(readdirSync(folder)).not.toContain('word.js.cache');
});
