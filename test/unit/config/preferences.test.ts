import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { DEFAULT_PREFERENCES, PREFERENCE_NAMES } from '../../../src/config/preferences';
import { changePreference, preferencesFile, readPreferences } from '../../../src/config/preferences-file';

let folder: string;
let file: string;
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-preferences-'));
  file = path.join(folder, 'synod', 'config.json');
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

function written(text: string | Buffer): void {
  file = path.join(folder, 'config.json');
  writeFileSync(file, text);
}

function changed(key: string, text: string) {
  return changePreference(file, readPreferences(file).preferences, key, text);
}

test('the preferences file is where the XDG specification says', () => {
  expect(preferencesFile({ XDG_CONFIG_HOME: '/etc/me' })).toBe('/etc/me/synod/config.json');
  const usual = path.join(homedir(), '.config/synod/config.json');
  expect(preferencesFile({})).toBe(usual);
  expect(preferencesFile({ XDG_CONFIG_HOME: 'relative' })).toBe(usual);
});

test('without a file, all preferences have their defaults', () => {
  expect(readPreferences(file)).toEqual({ preferences: DEFAULT_PREFERENCES, problems: [] });
});

test('a file with a byte order mark and CRLF is read, and keeps its preferences when one is changed', () => {
  written('\ufeff{\r\n"timestamps": "seconds"\r\n}\r\n');
  const preferences = { ...DEFAULT_PREFERENCES, timestamps: 'seconds' };
  expect(readPreferences(file)).toEqual({ preferences, problems: [] });
  changed('theme', 'light');
  expect(readPreferences(file).preferences).toEqual({ ...preferences, theme: 'light' });
});

test.each([
  ['UTF-16', Buffer.from('\ufeff{"timestamps":"seconds"}', 'utf16le')],
  ['Latin-1', Buffer.from('{"note":"café"}', 'latin1')],
])('a file in %s is reported with the cause, and is not overwritten', (_, content) => {
  written(content);
  const problem = `${file}: is not UTF-8 text; save it as UTF-8`;
  expect(readPreferences(file).problems).toEqual([problem]);
  expect(changed('theme', 'light')).toEqual({ problem: `${problem}; nothing was changed` });
  expect(readFileSync(file)).toEqual(content);
});

test('invalid and unknown preferences are reported with file and key, and the others are used', () => {
  written('{"theme":"pink","timestamps":"seconds","notfy":"off","mouse":1}');
  const { preferences, problems } = readPreferences(file);
  expect(preferences).toEqual({ ...DEFAULT_PREFERENCES, timestamps: 'seconds' });
  expect(problems).toEqual([
    `${file}: theme: found "pink", allowed: auto, dark, light, 16, 16-light, none`,
    `${file}: notfy: unknown key, allowed: ${PREFERENCE_NAMES.join(', ')}; did you mean notify?`,
    `${file}: mouse: found 1, allowed: on, off`,
  ]);
});

test.each([
  ['{"theme":', /config\.json:1:10: not JSON: found the end of the file/],
  ['[]', /config\.json: the whole file: found a list of 0, allowed: an object/],
  [' '.repeat(300 * 1024), /larger than 256 KiB/],
])('an invalid preferences file is reported and left unchanged', (text, problem) => {
  written(text);
  expect(readPreferences(file)).toEqual({
    preferences: DEFAULT_PREFERENCES,
    problems: [expect.stringMatching(problem)],
  });
  expect(changed('theme', 'light')).toEqual({ problem: expect.stringMatching(/; nothing was changed$/) });
  expect(readFileSync(file, 'utf8')).toBe(text);
});

test('saving a preference writes a file that only its owner can read, and leaves no temporary file', () => {
  expect(changed('theme', 'light')).toEqual({ ...DEFAULT_PREFERENCES, theme: 'light' });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(statSync(path.dirname(file)).mode & 0o777).toBe(0o700);
  expect(readdirSync(path.dirname(file))).toEqual(['config.json']);
  expect(readPreferences(file).preferences.theme).toBe('light');
});

test('saving a preference keeps unknown keys, and changes made by another client', () => {
  written('{"of-tomorrow":[1],"theme":"16"}');
  const before = readPreferences(file).preferences;
  writeFileSync(file, '{"of-tomorrow":[1],"theme":"16","notify":"off"}');
  changePreference(file, before, 'mouse', 'off');
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
    'of-tomorrow': [1],
    theme: '16',
    notify: 'off',
    mouse: 'off',
  });
});

test('setting a preference to "-" restores its default', () => {
  written('{"theme":"16","mouse":"off"}');
  expect(changed('mouse', '-')).toEqual({ ...DEFAULT_PREFERENCES, theme: '16' });
  expect(changed('theme', '-')).toMatchObject({ theme: 'auto' });
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({});
});

test.each([
  ['colour', 'x', /^colour: unknown key, allowed: theme/],
  ['theme', 'pink', /^theme: found "pink", allowed: auto, dark/],
  ['__proto__', 'x', /^__proto__: unknown key/],
])('setting the preference %s to %s is refused, and nothing is written', (key, text, problem) => {
  expect(changed(key, text)).toEqual({ problem: expect.stringMatching(problem) });
  expect(readdirSync(folder)).toEqual([]);
});

test('saving a preference keeps a symbolic link to the preferences file', () => {
  const real = path.join(folder, 'real.json');
  writeFileSync(real, '{}');
  chmodSync(real, 0o644);
  file = path.join(folder, 'config.json');
  symlinkSync(real, file);
  changed('theme', 'light');
  expect(JSON.parse(readFileSync(real, 'utf8'))).toEqual({ theme: 'light' });
  expect(statSync(real).mode & 0o777).toBe(0o600);
});
