/**
 * Lists the files of a release: the built program, and the libraries that the lock file names (ADR 74). They are all in
 * a checkout, so hosts need no package registry.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { EXIT, ExitError } from '../../lib/exit';

const LOCK = 'package-lock.json';
const PROGRAM = ['package.json', LOCK, 'src/bin.js', 'dist/program', 'dist/web', 'ops'];
const DOCUMENTS = ['README.md', 'CHANGELOG.md', 'LICENSE', 'docs', 'examples'];
/** The files that identify a build. The version number is not enough, because all checkouts between two releases share it. */
export const BUILD_FILES = ['dist/program/main.js', 'dist/program/worker.js', LOCK];

interface Locked {
  readonly version: string;
  readonly dev?: boolean;
  readonly optional?: boolean;
}

/**
 * Lists the files of a release.
 * @returns paths relative to `root`
 * @throws ExitError unless the installed libraries are the locked ones
 */
export function releaseFiles(root: string): readonly string[] {
  const refuse = (why: string) => new ExitError(EXIT.failure, `${root}: ${why}`);
  const read = (file: string) => JSON.parse(readFileSync(path.join(root, file), 'utf8'));
  const has = (file: string) => existsSync(path.join(root, file));
  if (!has(LOCK)) throw refuse(`has no ${LOCK}; run this from a Git checkout, or a package built by npm run release`);
  const libraries = Object.entries<Locked>(read(LOCK).packages).filter(
    ([folder, { dev, optional }]) => folder !== '' && !dev && (!optional || has(folder)),
  );
  for (const [folder, { version }] of libraries) {
    const found = has(`${folder}/package.json`) ? read(`${folder}/package.json`).version : 'missing';
    if (found !== version) throw refuse(`${folder} is ${found}, but ${LOCK} names ${version}; run npm ci`);
  }
  // Leave out nested libraries, because they are copied with the folder that contains them.
  const outer = libraries.map(([folder]) => folder).filter((folder) => !folder.includes('/node_modules/'));
  return [...PROGRAM, ...DOCUMENTS, ...outer];
}
