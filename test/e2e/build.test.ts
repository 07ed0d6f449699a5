/** The bundled program, as `src/bin.js` runs it. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT, VERSION } from '../../src/lib/version';
import { synod } from '../support/harness/cluster';

test('a stack trace of the bundled program names functions and files', async () => {
  const { stderr } = await synod(['status', '--config', 'missing.json'], '', { ...process.env, SYNOD_LOG: 'debug' });
  expect(stderr).toMatch(/at loadConfig \(.*dist\/program\/.*\.js:\d+/);
});

describe('the cache of compiled code', () => {
  let folder: string;
  const at = (name: string) => path.join(folder, name);
  beforeEach(() => {
    folder = mkdtempSync(path.join(tmpdir(), 'synod-installed-'));
    for (const name of ['src/bin.js', 'package.json', 'dist/program/main.js']) cpSync(path.join(ROOT, name), at(name));
    symlinkSync(path.join(ROOT, 'node_modules'), at('node_modules'));
    mkdirSync(at('tmp'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Runs `synod --version` from the copy. @param prelude code that the process runs first */
  function version(prelude = ''): string {
    writeFileSync(at('prelude.js'), prelude);
    const args = ['--require', at('prelude.js'), at('src/bin.js'), '--version'];
    return execFileSync(process.execPath, args, { env: { TMPDIR: at('tmp') }, encoding: 'utf8' }).trim();
  }

  test('is written beside the program and not into the temporary folder, and is private under any umask', () => {
    expect([version('process.umask(0)'), version()]).toEqual([VERSION, VERSION]);
    const entries = readdirSync(at('dist/compile-cache'), { recursive: true, withFileTypes: true });
    expect(entries.some((entry) => entry.isFile())).toBe(true);
    expect(statSync(at('dist/compile-cache')).mode & 0o777).toBe(0o700);
    expect(readdirSync(at('tmp'))).toEqual([]);
  });

  test('is not created by a user who does not own the program', () => {
    expect(version('const uid = process.getuid(); process.getuid = () => uid + 1;')).toBe(VERSION);
    expect([readdirSync(at('dist')), readdirSync(at('tmp'))]).toEqual([['program'], []]);
  });

  test('is left out, and the program still runs, if its folder cannot be created', () => {
    writeFileSync(at('dist/compile-cache'), '');
    expect(version()).toBe(VERSION);
    expect(readdirSync(at('tmp'))).toEqual([]);
  });
});
