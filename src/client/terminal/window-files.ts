/**
 * The files that a window leaves for the next one, in the person's folder for state: its drafts, and its session with the posts
 * that have no outcome.
 *
 * The name of a file contains the process that writes it. When that process has ended, the next window renames the file to its
 * own name. So no two windows take the same file, and no lock is left behind. Hosts and containers may share the folder, and
 * cannot see each other's processes. So each window touches its files regularly, and a file that was not touched for a while is
 * taken over.
 *
 * A file is replaced as a whole, so the process may be killed at any moment. It is not synced, so after a loss of power it may
 * be older, or gone. Then posts of the last seconds may be lost if they were not sent. None is posted twice: the log then knows
 * more commands of the session than the file does, and the session ends.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { makeFolder } from '../../lib/directories';
import { errorCode, xdgFolder } from '../../lib/files';
import { thisMachine } from '../../lib/machine';
import { processMark, stateOfProcess } from '../../lib/processes';
import { checked, fromRow, isCount, listOf, record, type Schema, SchemaError, textTo, toRow } from '../../lib/schema';
import { type Drafts, MAX_DRAFTS } from '../model/drafts';
import { MAX_NAME_UNITS, MAX_SAVED_BYTES } from '../session/limits';
import { SavedSession } from '../session/saved-session';
import { MAX_DRAFT_UNITS } from './input/draft';

/** Files of other versions are not read. */
const VERSION = 4;
const FILE_MODE = 0o600;
/** How often a window touches its files, and after what time without a touch they are taken over. Milliseconds. */
export const TOUCH_MS = 5000;
const SILENT_MS = 30_000;
/** The last part of the name of a file that is being written. */
const UNFINISHED = '.next';

export interface FileKind<Content> {
  /** The first part of the file's name. */
  readonly prefix: string;
  /** A larger file is not read. */
  readonly maxBytes: number;
  readonly schema: Schema<Content>;
  /** Whether the person would miss the content. If not, the file may be deleted. */
  readonly isWorth: (content: Content) => boolean;
  readonly warnings: {
    /** The file cannot be read. */
    readonly damaged: string;
    /** More than one window has left a file. */
    readonly more: string;
    /** A window that may still run on another host has a file. */
    readonly elsewhere: string;
    /** The file cannot be written. */
    readonly notSaved: string;
  };
}

export const OUTBOX_FILE: FileKind<SavedSession> = {
  prefix: 'outbox',
  // JSON takes up to six bytes for a character.
  maxBytes: 8 * MAX_SAVED_BYTES,
  schema: SavedSession,
  isWorth: ({ settled, done, commands }) => {
    // Nobody misses read markers, or commands that join rooms.
    return commands.some(({ type }, at) => {
      return type !== 'join' && type !== 'read' && !done.includes(settled + at + 1);
    });
  },
  warnings: {
    damaged: 'saved posts cannot be read and are not sent',
    more: 'another window has left unsent posts as well: open one more window to send them',
    elsewhere:
      'a window that may still be open on another host or in another container has unsent posts: if it is gone, open one more in a minute to send them',
    notSaved: 'unsent posts cannot be saved for the next time',
  },
};

export const DRAFTS_FILE: FileKind<Drafts> = {
  prefix: 'drafts',
  maxBytes: 8 * 1024 * 1024,
  schema: listOf(
    checked(
      record({ name: textTo(MAX_NAME_UNITS), text: textTo(MAX_DRAFT_UNITS) }),
      ({ name, text }) => name.isWellFormed() && text.isWellFormed(),
      'not well-formed Unicode',
    ),
    MAX_DRAFTS,
  ),
  isWorth: (drafts) => drafts.some(({ text }) => text !== ''),
  warnings: {
    damaged: 'unfinished text cannot be read',
    more: 'another window has left unfinished text as well: open one more window to get it',
    elsewhere:
      'a window that may still be open on another host or in another container has unfinished text: if it is gone, open one more in a minute to get it',
    notSaved: 'unfinished text cannot be saved for the next time',
  },
};

/** The file of this window. */
export interface WindowFile<Content> {
  readonly file: string;
  /** The content that an earlier window left. */
  readonly found: Content | undefined;
  /** Warnings for the person, one line each. */
  readonly warnings: readonly string[];
  /** @param content undefined deletes the file @returns an error in one line; '' for none */
  save(content: Content | undefined): string;
  /** To be called every `TOUCH_MS`. */
  touch(): void;
}

/** The folder `synod` in the folder for state of the XDG Base Directory Specification. */
export function stateFolder(environment: NodeJS.ProcessEnv = process.env): string {
  return path.join(xdgFolder(environment, 'XDG_STATE_HOME', '.local/state'), 'synod');
}

/** A part of file names, which is different for each key and cluster. */
export function ownerOf(cluster: string, endpoint: string, key: Uint8Array): string {
  const hash = createHash('sha256').update(`${cluster}\0${endpoint}\0`).update(key);
  return hash.digest('hex').slice(0, 16);
}

/**
 * Takes over the file that an earlier window left, if there is one. Never throws.
 * @param isOwn whether this window may take a file with such content
 */
export function openWindowFile<Content>(
  folder: string,
  owner: string,
  kind: FileKind<Content>,
  isOwn: (content: Content) => boolean = () => true,
): WindowFile<Content> {
  const warnings: string[] = [];
  const name = `${kind.prefix}-${owner}`;
  const file = path.join(folder, `${name}-${processMark(process.pid)}.json`);
  let found: Content | undefined;
  try {
    makeFolder(folder);
    const files = readdirSync(folder).filter((one) => markIn(one, name) !== undefined);
    const abandoned = files.filter((one) => isAbandoned(path.join(folder, one), markIn(one, name) ?? ''));
    for (const one of abandoned.filter(isUnfinished)) rmSync(path.join(folder, one), { force: true });
    const left = abandoned
      .filter((one) => !isUnfinished(one))
      .flatMap((one) => read(path.join(folder, one), kind, warnings));
    const worthFirst = left.toSorted((one, other) => {
      return Number(kind.isWorth(other.content)) - Number(kind.isWorth(one.content));
    });
    for (const { from, content } of worthFirst) {
      if (found === undefined && isOwn(content)) {
        if (take(from, file)) found = content;
      } else if (kind.isWorth(content)) warnings.push(kind.warnings.more);
      else rmSync(from, { force: true });
    }
    const others = files.filter(
      (one) => !abandoned.includes(one) && stateOfProcess(markIn(one, name) ?? '') === 'unknown',
    );
    if (others.some((one) => hasWorth(path.join(folder, one), kind))) warnings.push(kind.warnings.elsewhere);
  } catch (error) {
    warnings.push(notSaved(folder, kind, error));
  }
  return { file, found, save: (content) => write(file, content, kind), touch: () => touch(file), warnings };
}

// ---- Content ----------------------------------------------------------------------------------------------------

export function encodeFile<Content>({ schema }: Pick<FileKind<Content>, 'schema'>, content: Content): string {
  return `${JSON.stringify({ version: VERSION, content: toRow(schema, content) })}\n`;
}

/** The text of a file is not what a window of this version writes. */
class UnreadableFile extends Error {
  constructor(
    message: string,
    /** Whether a later version of the program wrote the file, and can still read it. */
    readonly isLater = false,
  ) {
    super(message);
  }
}

/** @throws UnreadableFile */
export function decodeFile<Content>(
  { schema, prefix }: Pick<FileKind<Content>, 'schema' | 'prefix'>,
  text: string,
): Content {
  let file: { readonly version?: unknown; readonly content?: unknown } | null;
  try {
    file = JSON.parse(text);
  } catch {
    throw new UnreadableFile('it is not JSON');
  }
  const version = file?.version;
  if (!isCount(version)) throw new UnreadableFile('it has no version');
  if (version > VERSION) throw new UnreadableFile(`a later synod wrote it (version ${version})`, true);
  if (version < VERSION) throw new UnreadableFile(`an earlier synod wrote it (version ${version})`);
  try {
    return fromRow(schema, file?.content, prefix);
  } catch (error) {
    if (error instanceof SchemaError) throw new UnreadableFile(error.message);
    throw error;
  }
}

// ---- Files ------------------------------------------------------------------------------------------------------

interface LeftFile<Content> {
  readonly from: string;
  readonly content: Content;
}

/** @returns an empty list if the file cannot be used; then a warning is added, unless another window has taken the file */
function read<Content>(file: string, kind: FileKind<Content>, warnings: string[]): readonly LeftFile<Content>[] {
  try {
    if (statSync(file).size > kind.maxBytes) setAside(file, 'it is too large', kind, warnings);
    else return [{ from: file, content: decodeFile(kind, readFileSync(file, 'utf8')) }];
  } catch (error) {
    if (error instanceof UnreadableFile) {
      if (error.isLater) warnings.push(`${kind.warnings.damaged}: ${file}: ${error.message}`);
      else setAside(file, error.message, kind, warnings);
    } else if (errorCode(error) !== 'ENOENT') warnings.push(notSaved(file, kind, error));
    // If the file is gone, another window was faster.
  }
  return [];
}

function setAside(file: string, why: string, kind: Pick<FileKind<unknown>, 'warnings'>, warnings: string[]): void {
  renameSync(file, `${file}.damaged`);
  warnings.push(`${kind.warnings.damaged} (${why}); the file is put aside: ${file}.damaged`);
}

/** @param file a file that another window may still write */
function hasWorth<Content>(file: string, kind: FileKind<Content>): boolean {
  try {
    return statSync(file).size <= kind.maxBytes && kind.isWorth(decodeFile(kind, readFileSync(file, 'utf8')));
  } catch {
    return false;
  }
}

/** @returns false if another window was faster */
function take(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return false;
    throw error;
  }
}

function write<Content>(file: string, content: Content | undefined, kind: FileKind<Content>): string {
  try {
    if (content === undefined) rmSync(file, { force: true });
    else {
      const next = `${file}${UNFINISHED}`;
      writeFileSync(next, encodeFile(kind, content), { mode: FILE_MODE });
      renameSync(next, file);
    }
    return '';
  } catch (error) {
    return notSaved(file, kind, error);
  }
}

/** Updates the file's time. Ignores a missing file: nothing was saved, or another window took it during a suspension. */
function touch(file: string): void {
  const seconds = thisMachine.clock.wallMs() / 1000;
  try {
    utimesSync(file, seconds, seconds);
  } catch {}
}

function notSaved(file: string, { warnings }: Pick<FileKind<unknown>, 'warnings'>, error: unknown): string {
  return `${warnings.notSaved}: ${file} (${errorCode(error)})`;
}

// ---- Which process a file belongs to ------------------------------------------------------------------------------

/** The mark of the process in the name of a file; undefined if the file is not of this kind and owner. */
function markIn(file: string, name: string): string | undefined {
  if (!file.startsWith(`${name}-`)) return undefined;
  return /^([0-9a-f]+-\d+-\d+)\.json(?:\.next)?$/.exec(file.slice(name.length + 1))?.[1];
}

/** Whether the process of a file has ended, or is this one. */
function isAbandoned(file: string, mark: string): boolean {
  if (mark === processMark(process.pid)) return true;
  const state = stateOfProcess(mark);
  return state === 'gone' || (state === 'unknown' && isSilent(file));
}

/** Whether a file was not touched for long. If the clocks of two hosts differ by more, one may take the other's files. */
function isSilent(file: string): boolean {
  const touchedMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return Math.abs(thisMachine.clock.wallMs() - touchedMs) > SILENT_MS;
}

/** Whether the process was killed while it wrote the file. */
function isUnfinished(file: string): boolean {
  return file.endsWith(UNFINISHED);
}
