/**
 * The file with a person's preferences: JSON, read at the start and written with each change. Invalid values are
 * reported and ignored. Unknown keys stay in the file, because another version may use them.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { replaceFile } from '../lib/directories';
import { xdgFolder } from '../lib/files';
import { decodeText, NOT_UTF8 } from '../lib/user-text';
import { parseJson } from './json';
import {
  DEFAULT_PREFERENCES,
  PREFERENCE_CHOICES,
  PREFERENCE_NAMES,
  type PreferenceName,
  type Preferences,
} from './preferences';
import { showProblem, showUnknownKey } from './problems';

/** The size limit for the preferences file, far above any real one. */
const MAX_FILE_BYTES = 256 * 1024;
/** The maximum number of problems reported for one file. */
const MAX_PROBLEMS = 8;
/** A user who types this as the value of a preference resets it to its default. */
const RESET = '-';

/** `synod/config.json` in the configuration folder of the XDG Base Directory Specification. */
export function preferencesFile(environment: NodeJS.ProcessEnv = process.env): string {
  return path.join(xdgFolder(environment, 'XDG_CONFIG_HOME', '.config'), 'synod', 'config.json');
}

/** Reads the preferences file, with a line for each problem in it. A missing file or an invalid value gives the defaults. */
export function readPreferences(file: string): { preferences: Preferences; problems: readonly string[] } {
  const written = contentOf(file);
  if ('problem' in written) return { preferences: DEFAULT_PREFERENCES, problems: [written.problem] };
  const good: Record<string, unknown> = {};
  const problems: string[] = [];
  for (const [key, value] of Object.entries(written.content)) {
    const problem = problemOf(key, value);
    if (problem === undefined) good[key] = value;
    else problems.push(`${file}: ${problem}`);
  }
  return {
    preferences: { ...DEFAULT_PREFERENCES, ...(good as Partial<Preferences>) },
    problems: problems.slice(0, MAX_PROBLEMS),
  };
}

/**
 * Changes one preference, and writes the file. Rereads the file first, because another window may have changed it.
 * @param text what the person typed; '-' restores the default
 * @returns the new preferences, or a one-line error message
 */
export function changePreference(
  file: string,
  preferences: Preferences,
  key: string,
  text: string,
): Preferences | { readonly problem: string } {
  if (!isKnown(key)) return { problem: showUnknownKey(key, key, PREFERENCE_NAMES) };
  const value = text === RESET ? undefined : text;
  const problem = value === undefined ? undefined : problemOf(key, value);
  if (problem !== undefined) return { problem };
  const failure = update(file, { [key]: value });
  if (failure !== '') return { problem: `${failure}; nothing was changed` };
  return { ...preferences, [key]: value ?? DEFAULT_PREFERENCES[key] };
}

/** Writes these changes to the preferences file. Returns an error message, or '' on success. */
function update(file: string, changes: object): string {
  const written = contentOf(file);
  if ('problem' in written) return written.problem;
  try {
    // If the file is a symlink, as in a dotfiles repository, replace its target and keep the symlink.
    const target = existsSync(file) ? realpathSync(file) : file;
    replaceFile(target, `${JSON.stringify({ ...written.content, ...changes }, null, 2)}\n`, { flush: true });
    return '';
  } catch (error) {
    return `${file}: cannot be written (${(error as NodeJS.ErrnoException).code})`;
  }
}

function isKnown(key: string): key is PreferenceName {
  return Object.hasOwn(PREFERENCE_CHOICES, key);
}

/** The error message for an unknown key or an invalid value; undefined if both are valid. */
function problemOf(key: string, value: unknown): string | undefined {
  if (!isKnown(key)) return showUnknownKey(key, key, PREFERENCE_NAMES);
  const allowed: readonly unknown[] = PREFERENCE_CHOICES[key];
  return allowed.includes(value) ? undefined : showProblem(key, value, allowed.join(', '));
}

type Content = { readonly content: Readonly<Record<string, unknown>> } | { readonly problem: string };

function contentOf(file: string): Content {
  let text: string | undefined;
  try {
    if (statSync(file).size > MAX_FILE_BYTES)
      return { problem: `${file}: larger than ${MAX_FILE_BYTES / 1024} KiB, too large for a preferences file` };
    text = decodeText(readFileSync(file));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? { content: {} } : { problem: `${file}: cannot be read (${code})` };
  }
  if (text === undefined) return { problem: `${file}: ${NOT_UTF8}` };
  const parsed = parseJson(file, text);
  if ('problem' in parsed) return parsed;
  const { value } = parsed;
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { content: { ...value } };
  return { problem: `${file}: ${showProblem('the whole file', value, 'an object')}` };
}
