/** Processes that start together race to create the same folders and files. These tests simulate the worst interleavings. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { shareIdentity } from '../../../src/config/keys/identity';
import { makeFolder, replaceFile } from '../../../src/lib/directories';

const { linkSync, mkdirSync } = fs;
let folder: string;
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(tmpdir(), 'synod-race-'));
});
afterEach(() => {
  jest.restoreAllMocks();
  fs.rmSync(folder, { recursive: true });
});

test.each([1, 2, 3, 4, 5].flatMap((call) => ['a', 'a/b', 'a/b/c'].map((made) => [made, call] as const)))(
  'makeFolder("a/b/c") succeeds if another process creates the folder %s right after mkdir call number %i',
  (made, call) => {
    let calls = 0;
    jest.spyOn(fs, 'mkdirSync').mockImplementation((target, options) => {
      try {
        return mkdirSync(target, options);
      } finally {
        calls += 1;
        if (calls === call) mkdirSync(path.join(folder, made), { recursive: true });
      }
    });
    makeFolder(path.join(folder, 'a/b/c'));
    expect([calls > 0, fs.statSync(path.join(folder, 'a/b/c')).isDirectory()]).toEqual([true, true]);
  },
);

test('shareIdentity succeeds if another process creates the same link to the key file first', () => {
  const file = path.join(folder, 'bob.pem');
  const other = path.join(folder, 'robert.pem');
  fs.writeFileSync(file, 'key');
  jest.spyOn(fs, 'linkSync').mockImplementation((from, to) => {
    linkSync(from, to);
    linkSync(from, to);
  });
  shareIdentity(file, other);
  expect(fs.readFileSync(other, 'utf8')).toBe('key');
});

test('replaceFile writes a private file, and leaves nothing else behind even if it fails', () => {
  const file = path.join(folder, 'a/file');
  for (const text of ['old', 'new']) replaceFile(file, text);
  expect(fs.readFileSync(file, 'utf8')).toBe('new');
  expect(fs.statSync(file).mode & 0o777).toBe(0o600);
  expect(() => replaceFile(path.dirname(file), 'over a folder')).toThrow();
  expect(fs.readdirSync(folder, { recursive: true })).toEqual(['a', 'a/file']);
});
