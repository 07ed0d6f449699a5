/** Helpers for the user's folders, safe file names, and system error codes. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import path from 'node:path';
import { attempt } from './attempt';

/** The system's code for an error, such as `ENOENT`. For any other error, its text. */
export function errorCode(error: unknown): string {
  return String((error as NodeJS.ErrnoException).code ?? error);
}

/** The folder for large temporary files. It is /var/tmp by default, because /tmp is often in memory and may be too small. */
export function scratchParent(): string {
  return !process.env.TMPDIR && existsSync('/var/tmp') ? '/var/tmp' : tmpdir();
}

/** The user's home folder; `/` for a user without one, as in Docker. */
export function homeFolder(): string {
  for (const find of [homedir, () => userInfo().homedir]) {
    const folder = attempt(find) ?? '';
    // With an empty HOME, files would end up wherever the command was started.
    if (path.isAbsolute(folder)) return folder;
  }
  return '/';
}

/**
 * A folder of the XDG Base Directory Specification.
 * @param variable the environment variable that overrides the default
 * @param usual the default, relative to the home folder
 */
export function xdgFolder(environment: NodeJS.ProcessEnv, variable: string, usual: string): string {
  const named = environment[variable];
  // The specification says to ignore relative paths.
  return named && path.isAbsolute(named) ? named : path.join(homeFolder(), usual);
}

const MAX_NAME_BYTES = 200;
const SHORT_NAME_CHARS = 32;

/**
 * Turns a user-chosen name, such as a nick, into a file name. Characters other than letters, digits and `_@!+-` are
 * percent-encoded. Different names give different file names, and path traversal is impossible.
 */
export function fileName(name: string): string {
  const safe = name.replace(/[^\p{L}\p{N}_@!+-]/gu, (character) =>
    [...Buffer.from(character)].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''),
  );
  if (safe !== '' && Buffer.byteLength(safe) <= MAX_NAME_BYTES) return safe;
  const hash = createHash('sha256').update(name).digest('hex').slice(0, 16);
  return `${[...safe].slice(0, SHORT_NAME_CHARS).join('')}-${hash}`;
}
