/** What has changed in the checkout since a commit, and which test files those changes can affect. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { posix as path } from 'node:path';
import { imports } from '../../package.json';

/** The text of each code file, by its path from the root. Other files and deleted files have an empty text. */
type Checkout = ReadonlyMap<string, string>;

const isTest = (file: string) => file.endsWith('.test.ts');
const isCode = (file: string) => /\.(tsx?|js)$/.test(file) && !file.includes('/recorded/');
export const git = (...args: string[]) => execFileSync('git', args, { encoding: 'utf8', stdio: 'pipe' });
const listed = (command: string, ...args: string[]) => git(command, '-z', ...args).match(/[^\0]+/g) ?? [];

export function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

/** The files that differ from the commit `base`, whether the change is committed or not. Includes new and deleted files. */
export function changedSince(base: string): readonly string[] {
  try {
    git('rev-parse', '--verify', '--end-of-options', `${base}^{commit}`);
  } catch {
    fail(`"${base}" is not a commit; name the commit to compare with, such as main or HEAD`);
  }
  const untracked = listed('ls-files', '--others', '--exclude-standard');
  return [...listed('diff', '--name-only', '--no-renames', base, '--'), ...untracked];
}

/** @param changed are included even if they were deleted, so that the files that still import them are found */
export function readCheckout(changed: readonly string[]): Checkout {
  const textOf = (file: string) => (isCode(file) && existsSync(file) ? readFileSync(file, 'utf8') : '');
  return new Map([...listed('ls-files', '-co', '--exclude-standard'), ...changed].map((file) => [file, textOf(file)]));
}

const ENDINGS = ['', '.ts', '.tsx', '.js', '/index.ts'];
const TYPE_IMPORTS_AND_COMMENTS = /^(import|export) type [^;=]* from '.*';|^\s*(\/\/|\/?\*).*/gm;
/** A string that may be a path. In a template, it may follow a placeholder for the folder, or precede one for the ending. */
const PATHS = /(?<=['"`]|\}\/)[\w#./-]*\w\/?(?=['"`]|\$\{)/g;

/**
 * The files that a file may use at run time. Every string in it that names a file or a folder counts, so this finds not only
 * imports, but also fixtures, documents, and scripts that run in other processes.
 */
function namedIn(file: string, text: string, checkout: Checkout, folders: ReadonlyMap<string, string[]>): string[] {
  return [...new Set(text.replace(TYPE_IMPORTS_AND_COMMENTS, '').match(PATHS))].flatMap((name) => {
    if (Object.hasOwn(imports, name)) return path.normalize(imports[name as keyof typeof imports].default);
    const places = [path.join(path.dirname(file), name), ...(/^\w.*[./]/.test(name) ? [name] : [])];
    const endings = name.startsWith('.') || text.includes(`${name}\${`) ? ENDINGS : [''];
    const files = places.flatMap((place) => endings.map((ending) => place + ending)).filter((one) => checkout.has(one));
    // Only tests read whole folders. Elsewhere, a string that equals the name of a folder is an ordinary word.
    if (files.length > 0 || !file.startsWith('test/')) return files;
    return places.flatMap((place) => folders.get(place.replace(/\/$/, '')) ?? []);
  });
}

/** The program and its build name some files that run only in another process, or never. `affectedTests` adds the tests that run them. */
const isOnlyMentioned = (file: string, named: string) =>
  /^(src\/(cli|lib)|scripts\/.*\.js)/.test(file) &&
  /^src\/(bin\.js|main\.ts|terminal\/window\.ts|web\/)|\.md$/.test(named);

/** The tests that use one of `files`, directly or through other files. @param alsoUsedBy lists what a file uses without naming it */
export function testsUsing(files: readonly string[], checkout: Checkout, alsoUsedBy?: (file: string) => string[]) {
  const folders = new Map<string, string[]>();
  const users = new Map<string, string[]>();
  const add = (map: typeof users, key: string, file: string) => map.get(key)?.push(file) ?? map.set(key, [file]);
  for (const file of [...checkout.keys()].filter((one) => !isTest(one)))
    for (let folder = path.dirname(file); folder !== '.'; folder = path.dirname(folder)) add(folders, folder, file);
  for (const [file, text] of checkout) {
    const named = namedIn(file, text, checkout, folders).filter((one) => !isOnlyMentioned(file, one));
    for (const used of [...named, ...(alsoUsedBy?.(file) ?? [])]) add(users, used, file);
  }
  const reached = new Set(files);
  for (const file of reached) for (const user of users.get(file) ?? []) reached.add(user);
  return [...reached].filter((file) => isTest(file) && checkout.get(file)).sort();
}

const AFFECTS_ALL = /^(package.*\.json|(test\/)?tsconfig\.json|test\/support\/(jest\/|seeds\.ts))/;
/** A test that starts the program may use any file except these. Imports add the parts of src/terminal that run without a window. */
const NOT_IN_PROGRAM = /^(test|bench|docs|\.ci|src\/web|src\/terminal)\/|^scripts\/.*\.ts$|\.md$/;
/** Two parts of the program run only for a test that opens them. The pattern finds the tests and helpers that may do so. */
const OPENED_BY = [
  { part: 'src/web/', opener: /playwright-core|dist\/web|webPort|web-port/ },
  { part: 'src/terminal/', opener: /node-pty/ },
];

/** The test files that a change of `changed` can affect. Those in test/repo always count, because they read all files. */
export function affectedTests(changed: readonly string[], checkout: Checkout): readonly string[] {
  const all = [...checkout.keys()];
  if (changed.some((file) => AFFECTS_ALL.test(file))) return testsUsing(all, checkout);
  const program = all.filter((file) => !NOT_IN_PROGRAM.test(file));
  // A fixture, snapshot or script may be found by a computed name, so it counts for all tests in the nearest folder that has any.
  const testsNear = (file: string): readonly string[] => {
    const tests = all.filter((one) => isTest(one) && path.dirname(one) === path.dirname(file));
    return tests.length > 0 || file === '.' ? tests : testsNear(path.dirname(file));
  };
  const fixtures = changed.filter((file) => file.startsWith('test/') && !file.endsWith('.ts'));
  const always = all.filter((file) => file.startsWith('test/repo/'));
  return testsUsing([...changed, ...fixtures.flatMap(testsNear), ...always], checkout, (file) => {
    if (file === 'src/bin.js') return program;
    const opened = OPENED_BY.filter(({ opener }) => file.startsWith('test/') && opener.test(checkout.get(file) ?? ''));
    const parts = opened.flatMap(({ part }) => all.filter((one) => one.startsWith(part)));
    return /^test\/(e2e|unit\/cli)\//.test(file) && isTest(file) ? [...parts, 'src/bin.js'] : parts;
  });
}
