import { mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import os, { tmpdir, userInfo } from 'node:os';
import path from 'node:path';
import { makeFolder } from '../../../src/lib/directories';
import { fileName, homeFolder, xdgFolder } from '../../../src/lib/files';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-home-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test('an empty or relative HOME is ignored', () => {
  const { HOME } = process.env;
  try {
    for (const home of ['', 'here']) {
      process.env.HOME = home;
      expect(homeFolder()).toBe(userInfo().homedir);
    }
  } finally {
    process.env.HOME = HOME;
  }
});

test('the home folder of a user that the system does not know, as in a container, is /', () => {
  const unknown = () => {
    throw new Error('ENOENT');
  };
  const looks = [
    jest.spyOn(os, 'homedir').mockImplementation(unknown),
    jest.spyOn(os, 'userInfo').mockImplementation(unknown),
  ];
  expect(homeFolder()).toBe('/');
  for (const look of looks) look.mockRestore();
});

test('an XDG environment variable is used as the folder only if it is an absolute path', () => {
  expect(xdgFolder({ XDG_DATA_HOME: '/d' }, 'XDG_DATA_HOME', '.local/share')).toBe('/d');
  expect(xdgFolder({ XDG_DATA_HOME: 'd' }, 'XDG_DATA_HOME', '.local/share')).toBe(`${homeFolder()}/.local/share`);
});

test('makeFolder creates a folder and its parents, and accepts an existing one', () => {
  const deep = path.join(folder, 'a', 'b');
  makeFolder(deep);
  makeFolder(deep);
  expect([statSync(deep).mode & 0o777, statSync(path.dirname(deep)).mode & 0o777]).toEqual([0o700, 0o700]);
});

test('makeFolder fails at once if a file or a broken link is in the way, or if the system allows no folders', () => {
  const file = path.join(folder, 'file');
  const link = path.join(folder, 'link');
  writeFileSync(file, '');
  symlinkSync(path.join(folder, 'nothing'), link);
  expect(() => makeFolder(file)).toThrow('EEXIST');
  expect(() => makeFolder(path.join(file, 'a'))).toThrow('ENOTDIR');
  expect(() => makeFolder(link)).toThrow('EEXIST');
  expect(() => makeFolder('/proc/nothing/a')).toThrow('ENOENT');
});

describe('an escaped file name', () => {
  test.each([
    ['lobby', 'lobby'],
    ['@bob', '@bob'],
    ['..', '%2e%2e'],
    ['a/b', 'a%2fb'],
    ['été', 'été'],
    ['%2f', '%252f'],
  ])('for the name %s is the path-safe text %s', (name, expected) => {
    expect(fileName(name)).toBe(expected);
  });

  test('is never too long, and different for each name', () => {
    const [one, other] = [`${'😀'.repeat(90)}a`, `${'😀'.repeat(90)}b`].map(fileName);
    expect(one).not.toBe(other);
    expect(Buffer.byteLength(one ?? '')).toBeLessThan(255);
    expect(fileName('')).not.toBe('');
  });
});
