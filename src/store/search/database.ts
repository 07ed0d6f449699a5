/**
 * The search index, in SQLite (ADR 40).
 *
 *   messages     one row per message, keyed by position. It has the message's words, which FTS5 needs in order to remove them
 *   words_FIRST  FTS5: which of the messages from position FIRST on have a word, or a token for room, author, file or link
 *   parts        one row per FTS5 table. The tables are kept small, so that rebuilding or searching one is quick
 */

import { mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { Database, type JSValue, type Statement } from 'node-sqlite3-wasm';
import type { StoredErasure } from '../../chat/state/erasure';
import type { ChatEvent } from '../../chat/values/events';
import { termsOf } from '../../chat/values/search-words';
import { inflectedTermsOf } from '../../chat/values/word-forms';
import { attempt } from '../../lib/attempt';
import { getOrInsert } from '../../lib/multimap';
import { FileChecksum, PAGE_BYTES } from './checksum';
import { decodeRows, hashOfNick, type Row, storedWords, tokenOfCard } from './rows';
import {
  type Find,
  type Hits,
  type IndexResult,
  type IndexTask,
  NO_PROGRESS,
  type Progress,
  type SearchHit,
} from './tasks';

/** The schema version. An index with a different version is rebuilt. */
const VERSION = 4;
/**
 * Older versions of SQLite keep erased words in the file despite `secure-delete`, as the keys of FTS5's pages and in the unused
 * space that a moved row leaves. `node:sqlite` of Node 26 has such a version, so the index uses a WebAssembly build.
 */
const MIN_SQLITE = '3.55.0';
const FILE = 'index.db';
/** After this time a search returns its partial results, so that other tasks are not starved. */
const TURN_MS = 200;
/**
 * While the index is catching up, each transaction indexes about this many characters. Transactions are large because
 * each commit creates more for FTS5 to merge.
 */
const TRANSACTION_SIZE = 8 * 1024 * 1024;
/** The approximate length of a message's filter tokens (see `TOKENS`), in characters. */
const ROW_SIZE = 32;
/** Towards `TRANSACTION_SIZE`, an edit counts as its text plus this many characters, because it is kept in memory until the commit. */
const EDIT_SIZE = 512;
/** FTS5 collects words in this much memory before it writes them. With its default of 1 MB, most of its work is merging. */
const HASH_BYTES = 8 * 1024 * 1024;
/** Once SQLite's write-ahead log exceeds this size, it is checkpointed into the database file. */
const WAL_BYTES = 4 * 1024 * 1024;
/** Removing words from an FTS5 table costs about this many times as much as adding them. */
const REMOVAL_COST = 64;
/** This many consecutive messages of a room share one search token, which is used to find the row of an edited message. */
const GROUP_MESSAGES = 64;

// `secure_delete` overwrites deleted data. WAL mode needs exclusive locking here, because this build has no shared memory.
// Automatic checkpoints would bypass the checksum.
const SETTINGS = `
  PRAGMA page_size = ${PAGE_BYTES}; PRAGMA wal_autocheckpoint = 0;
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
  PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY; PRAGMA cache_size = -4000`;
// FTS5 must merge its B-trees in one go (`crisismerge`), never in steps (`automerge`). A half-merged B-tree keeps the keys of the
// pages that were merged away. Those keys are words, and `secure-delete` does not remove them.
const FTS_SETTINGS = `('hashsize', ${HASH_BYTES}), ('secure-delete', 1), ('automerge', 0), ('crisismerge', 4)`;
const TABLES = `
  CREATE TABLE progress (log_id TEXT, position INTEGER, epoch TEXT, erased INTEGER);
  CREATE TABLE rooms (id INTEGER PRIMARY KEY, key TEXT UNIQUE);
  CREATE TABLE messages (position INTEGER PRIMARY KEY, room, message_index, author, nick, time, file, words);
  CREATE TABLE parts (first INTEGER PRIMARY KEY, size, earliest, latest);
  INSERT INTO progress VALUES ('', 0, '', 0);
  PRAGMA user_version = ${VERSION}`;
/**
 * What FTS5 indexes for a row of `messages`: its words, and the filter tokens `!` (every message), `#ROOM`, `#ROOM#GROUP`, `=AUTHOR`
 * and `@NICK`. No word contains these signs, so a user cannot type a token.
 */
const TOKENS = `concat(words, '! #', room, ' #', room, '#', message_index / ${GROUP_MESSAGES}, ' =', author, ' @', nick)`;

export interface DatabaseOptions {
  /** The folder of the index file, or undefined for an in-memory index. */
  readonly folder: string | undefined;
  /**
   * The approximate number of characters at which an FTS5 table is full, and a new one is started. One `check` task
   * also reads this many bytes of the file.
   */
  readonly partSize: number;
  /** The monotonic clock. */
  readonly nowMs: () => number;
}

/** One FTS5 table. `earliest` and `latest` are the time range of its messages. */
interface Part {
  readonly first: number;
  size: number;
  earliest: number;
  latest: number;
}

/**
 * The tokens that must be removed from one FTS5 table because their messages were edited or deleted, keyed by the
 * message's position, and the total length of these tokens.
 */
interface Stale {
  readonly tokens: Map<number, string>;
  size: number;
}

export class IndexDatabase {
  private opened: OpenIndex | undefined;

  constructor(private readonly options: DatabaseOptions) {}

  /** Runs a task and never throws. On any error the index is deleted, because it can be rebuilt from the history. */
  run(task: IndexTask): IndexResult {
    try {
      if (task.type === 'clear') this.delete();
      this.opened ??= new OpenIndex(this.options);
      const found = this.opened.run(task);
      return { progress: this.opened.progress, isChecked: this.opened.isChecked, ...(found && { found }) };
    } catch (error) {
      attempt(() => this.delete());
      return {
        progress: NO_PROGRESS,
        isChecked: true,
        failure: error instanceof Error ? error.message : String(error),
      };
    }
  }

  /** Errors are ignored, here and in other cleanup steps: the next task reopens the index and detects its state. */
  close(): void {
    attempt(() => this.opened?.close());
    this.opened = undefined;
  }

  private delete(): void {
    this.close();
    if (this.options.folder !== undefined) rmSync(this.options.folder, { recursive: true, force: true });
  }
}

class OpenIndex {
  progress: Progress;
  isChecked = false;
  private readonly checksum: FileChecksum | undefined;
  /** The open transaction, which has added the events after the position `after`. */
  private batch: { readonly after: number; readonly edits: ChatEvent[]; size: number } | undefined;
  private readonly db: Database;
  private readonly statements = new Map<string, Statement>();
  private readonly stale = new Map<Part, Stale>();
  /** A cache of room IDs by key. A room that has had no message has ID 0. */
  private readonly rooms = new Map<string, number>();
  /** The FTS5 tables, ordered by position. */
  private readonly parts: Part[];

  constructor(private readonly options: DatabaseOptions) {
    const file = options.folder === undefined ? undefined : fileIn(options.folder);
    this.checksum = file === undefined ? undefined : new FileChecksum(file);
    this.db = new Database(file ?? ':memory:');
    try {
      this.db.exec(SETTINGS);
      refuseOldSqlite(this.db);
      const version = this.db.get('PRAGMA user_version')?.user_version;
      if (version === 0) this.db.exec(`BEGIN; ${TABLES}; COMMIT`);
      else if (version !== VERSION) throw new Error('the search index was built by another version');
      this.progress =
        this.rows<Progress>('SELECT log_id AS logId, position, epoch, erased FROM progress')[0] ?? NO_PROGRESS;
      this.parts = this.rows<Part>('SELECT * FROM parts ORDER BY first');
      // Run an SQLite checkpoint now. If the previous index thread ended just after committing an erasure, the erased
      // words are still in the files until then.
      this.checkpoint();
      if (version === 0) this.check();
    } catch (error) {
      attempt(() => this.close());
      throw error;
    }
  }

  run(task: IndexTask): IndexResult['found'] {
    if (task.type !== 'add') this.commitBatch();
    switch (task.type) {
      case 'look':
        return;
      case 'check':
        return void this.check();
      case 'clear':
        return void this.change(task.progress, () => {});
      case 'add':
        return void this.add(task);
      case 'erase':
        this.change({ erased: task.round }, () => this.erase(task.erasure));
        return void this.checkpoint();
      case 'find': {
        const startMs = this.options.nowMs();
        return { ...this.find(task), ms: this.options.nowMs() - startMs };
      }
    }
  }

  close(): void {
    for (const statement of this.statements.values()) attempt(() => statement.finalize());
    // Checkpoint explicitly before closing, because the checkpoint that SQLite runs on closing would not update the
    // file's checksum.
    attempt(() => {
      if (this.batch) this.db.exec('ROLLBACK');
      this.checkpoint();
    });
    this.db.close();
  }

  private check(): void {
    this.isChecked = this.checksum?.verify(this.options.partSize) ?? true;
  }

  /** Runs `act` and updates the stored progress in one transaction. */
  private change(more: Partial<Progress>, act: () => void): void {
    this.db.exec('BEGIN');
    act();
    this.progress = { ...this.progress, ...more };
    this.commit();
  }

  private commit(): void {
    for (const [part, stale] of this.stale) this.refresh(part, stale);
    this.stale.clear();
    const { logId, position, epoch, erased } = this.progress;
    this.execute('UPDATE progress SET log_id = ?, position = ?, epoch = ?, erased = ?', logId, position, epoch, erased);
    this.db.exec('COMMIT');
    if (this.checksum && this.checksum.walBytes > WAL_BYTES) this.checkpoint();
  }

  private checkpoint(): void {
    this.checksum?.update(() => this.db.exec('PRAGMA wal_checkpoint(TRUNCATE)'));
  }

  // ---- Adding -------------------------------------------------------------------------------------------------------

  /** Inserts rows into `messages`. The FTS5 tables get them at the commit. */
  private add(task: Extract<IndexTask, { type: 'add' }>): void {
    const { after, position: through, epoch } = task;
    if (after !== this.progress.position) return;
    const { rows, edits } = decodeRows(task);
    if (!this.batch) this.db.exec('BEGIN');
    this.batch ??= { after, edits: [], size: 0 };
    this.loadRooms(rows.map(({ room }) => room));
    for (const row of rows) this.batch.size += this.addMessage(row);
    for (const edit of edits) {
      this.batch.edits.push(edit);
      this.batch.size += EDIT_SIZE + edit.text.length;
    }
    this.progress = { ...this.progress, position: through, epoch };
    if (!task.hasMore || this.batch.size >= TRANSACTION_SIZE) this.commitBatch();
  }

  private commitBatch(): void {
    if (!this.batch) return;
    const { after, edits, size } = this.batch;
    for (const part of this.parts.filter((one) => this.endOf(one) > after)) {
      this.execute('REPLACE INTO parts VALUES (?, ?, ?, ?)', part.first, part.size, part.earliest, part.latest);
      this.fill(part, Math.max(part.first, after + 1));
      // Merge a table's B-trees once the table is full. Small commits leave many B-trees, and a search has to read each
      // of them.
      if (part !== this.parts.at(-1) && size < TRANSACTION_SIZE) this.command(part, 'optimize');
    }
    for (const edit of edits) this.edit(edit);
    this.commit();
    this.batch = undefined;
  }

  /** @returns the number of characters indexed */
  private addMessage({ position, room, index, author, nick, time, file, words }: Row): number {
    if (this.idOf(room) === 0)
      this.rooms.set(room, Number(this.statement('INSERT INTO rooms (key) VALUES (?)').run(room).lastInsertRowid));
    const row = [position, this.idOf(room), index, author, nick, time, file, words];
    this.execute('INSERT INTO messages VALUES (?, ?, ?, ?, ?, ?, ?, ?)', ...row);
    const part = this.partFor(position, time);
    part.size += ROW_SIZE + words.length;
    part.earliest = Math.min(part.earliest, time);
    part.latest = Math.max(part.latest, time);
    return ROW_SIZE + words.length;
  }

  /** Adds the messages in a range of positions to their FTS5 table. */
  private fill(part: Part, from: number, end = this.endOf(part)): void {
    const rows = `SELECT position, ${TOKENS} FROM messages WHERE position >= ? AND position < ?`;
    this.execute(`INSERT INTO ${tableOf(part)} (rowid, tokens) ${rows}`, from, end);
  }

  private endOf(part: Part): number {
    return this.parts[this.parts.indexOf(part) + 1]?.first ?? Number.MAX_SAFE_INTEGER;
  }

  private idOf(key: string): number {
    if (!this.rooms.has(key)) this.loadRooms([key]);
    return this.rooms.get(key) as number;
  }

  /** Fills the cache of room IDs with one query, which is much faster than one for each room. */
  private loadRooms(keys: readonly string[]): void {
    const missing = [...new Set(keys.filter((key) => !this.rooms.has(key)))].sort();
    if (missing.length === 0) return;
    const [found] = this.rows<{ pairs: string }>(
      `SELECT json_group_array(json_array(list.key, rooms.id)) AS pairs
       FROM json_each(?) AS list CROSS JOIN rooms ON rooms.key = list.value`,
      JSON.stringify(missing),
    );
    const ids = new Map<number, number>(JSON.parse(found?.pairs ?? '[]'));
    for (const [at, key] of missing.entries()) this.rooms.set(key, ids.get(at) ?? 0);
  }

  private partFor(position: number, time: number): Part {
    const last = this.parts.at(-1);
    if (last && last.size < this.options.partSize) return last;
    const part = { first: position, size: 0, earliest: time, latest: time };
    this.db.exec(`CREATE VIRTUAL TABLE ${tableOf(part)}
      USING fts5(tokens, content = '', columnsize = 0, detail = none, tokenize = "ascii tokenchars '#@=!'");
      INSERT INTO ${tableOf(part)} (${tableOf(part)}, rank) VALUES ${FTS_SETTINGS}`);
    this.parts.push(part);
    return part;
  }

  // ---- Editing and erasing ------------------------------------------------------------------------------------------

  private edit({ room, target = 0, text }: Pick<ChatEvent, 'room' | 'target' | 'text'>): void {
    for (const part of this.parts.toReversed()) {
      const [row] = this.rows<Pick<Row, 'position' | 'file' | 'words'>>(
        `SELECT position, file, words FROM ${matchesIn(part)} AND message_index = ?`,
        ...[`"#${this.idOf(room)}#${Math.floor(target / GROUP_MESSAGES)}"`, target],
      );
      if (!row) continue;
      const words = storedWords(text, row.file);
      if (words === row.words) return;
      this.markStale(row.position);
      return void this.execute('UPDATE messages SET words = ? WHERE position = ?', words, row.position);
    }
  }

  private erase({ messages, floors, authors, replaced = [] }: StoredErasure): void {
    // Apply the edits that replaced these texts now, because the index may not have reached them yet and would keep the
    // old words.
    for (const { room, index, text } of replaced) this.edit({ room, target: index, text });
    const remove = ({ position }: { readonly position: number }) => {
      this.markStale(position);
      this.execute('DELETE FROM messages WHERE position = ?', position);
    };
    // Removes the messages that have `token` and whose `column` is at most `max`. Among the messages with that token, `column`
    // must increase with the position, because the scan stops at the first message to keep.
    const removeUpTo = (token: string, column: 'position' | 'message_index', max: number) => {
      for (const part of this.parts) {
        const matches = `SELECT position FROM ${matchesIn(part)}`;
        const rowid = `${tableOf(part)}.rowid`;
        const [kept] = this.rows<{ position: number }>(
          `${matches} AND +${column} > ? ORDER BY ${rowid} LIMIT 1`,
          token,
          max,
        );
        this.rows<{ position: number }>(
          `${matches} AND ${rowid} < ?`,
          token,
          kept?.position ?? this.endOf(part),
        ).forEach(remove);
        if (kept) return;
      }
    };
    messages.forEach(remove);
    // Deleting an alert's card also erases the replies that the servers have written about it.
    for (const { room, index, position } of messages)
      for (const part of this.parts.filter((one) => this.endOf(one) > position)) {
        const tokens = `"${tokenOfCard(index)}" AND "#${this.idOf(room)}"`;
        this.rows<{ position: number }>(`SELECT position FROM ${matchesIn(part)}`, tokens).forEach(remove);
      }
    for (const { room, to } of floors) removeUpTo(`"#${this.idOf(room)}"`, 'message_index', to.index);
    for (const { author, through } of authors) removeUpTo(`"=${author}"`, 'position', through);
  }

  /** Remembers a message's tokens before its row changes, so that the commit can remove them from the FTS5 table. */
  private markStale(position: number): void {
    const part = this.parts.findLast(({ first }) => first <= position);
    if (!part) return;
    const stale = this.stale.get(part) ?? { tokens: new Map(), size: 0 };
    if (stale.tokens.has(position) || isRebuildCheaper(part, stale)) return;
    const [row] = this.rows<{ tokens: string }>(
      `SELECT ${TOKENS} AS tokens FROM messages WHERE position = ?`,
      position,
    );
    if (!row) return;
    stale.tokens.set(position, row.tokens);
    stale.size += row.tokens.length;
    this.stale.set(part, stale);
  }

  /** Makes an FTS5 table agree with `messages` again, leaving no trace of the removed words. */
  private refresh(part: Part, stale: Stale): void {
    if (isRebuildCheaper(part, stale)) {
      this.command(part, 'delete-all');
      return void this.fill(part, part.first);
    }
    const table = tableOf(part);
    const rows = [...stale.tokens].sort(([a], [b]) => a - b);
    for (const row of rows)
      this.execute(`INSERT INTO ${table} (${table}, rowid, tokens) VALUES ('delete', ?, ?)`, ...row);
    this.command(part, 'flush');
    for (const [position] of rows) this.fill(part, position, position + 1);
  }

  // ---- Finding ------------------------------------------------------------------------------------------------------

  private find(task: Find): Hits {
    const { since, before, limit } = task;
    const until = task.until || Number.MAX_SAFE_INTEGER;
    this.loadRooms(task.rooms);
    const ids = task.rooms.map((key) => this.idOf(key));
    // Pass the allowed rooms as a bitmap with one byte per room ID. Given a list, SQLite would build a temporary index
    // in each query.
    const rooms = new Uint8Array(1 + ids.reduce((max, id) => Math.max(max, id), 0));
    for (const id of ids) rooms[id] = 1;
    const match = matchOf(task, ids);
    // The FTS5 tables do not store the order of words, so phrases are matched against `messages.words`.
    const phrases = termsOf(task.text)
      .filter(({ words }) => words.length > 1)
      .map(({ words, isPrefix }) => ` ${words.join(' ')}${isPrefix ? '' : ' '}`);
    const endMs = this.options.nowMs() + TURN_MS;
    const places: SearchHit[] = [];
    for (const part of rooms.length === 1 ? [] : this.parts.toReversed()) {
      if (part.first >= before || part.latest < since || part.earliest >= until) continue;
      const table = tableOf(part);
      // Without the `+ 0` after LIMIT, SQLite would compile the statement again for each search.
      const rows = this.rows<SearchHit>(
        `SELECT position, (SELECT key FROM rooms WHERE id = room) AS room, message_index AS messageIndex
         FROM ${matchesIn(part)} AND ${table}.rowid < CAST(? AS INTEGER) AND time >= ? AND time < ?
           AND substr(?, messages.room + 1, 1) = x'01' ${'AND instr(words, ?) '.repeat(phrases.length)}
         ORDER BY ${table}.rowid DESC LIMIT ? + 0`,
        ...[match, before, since, until, rooms, ...phrases, limit - places.length],
      );
      places.push(...rows);
      if (places.length === limit) return { places, before: places.at(-1)?.position ?? 0 };
      if (part !== this.parts[0] && this.options.nowMs() > endMs) return { places, before: part.first };
    }
    return { places, before: 0 };
  }

  // ---- SQL ----------------------------------------------------------------------------------------------------------

  private command(part: Part, name: 'flush' | 'optimize' | 'delete-all'): void {
    this.execute(`INSERT INTO ${tableOf(part)} (${tableOf(part)}) VALUES (?)`, name);
  }

  private execute(sql: string, ...values: JSValue[]): void {
    this.statement(sql).run(values);
  }

  private rows<Found>(sql: string, ...values: JSValue[]): Found[] {
    return this.statement(sql).all(values) as Found[];
  }

  private statement(sql: string): Statement {
    return getOrInsert(this.statements, sql, () => this.db.prepare(sql));
  }
}

/**
 * Refuses an SQLite that cannot erase words securely. package.json pins a suitable version, but an override or a
 * distribution's package can replace it.
 */
function refuseOldSqlite(db: Database): void {
  const version = String(db.get('SELECT sqlite_version() AS version')?.version);
  if (version.localeCompare(MIN_SQLITE, 'en', { numeric: true }) >= 0) return;
  throw new Error(
    `search is off, because SQLite ${version} would keep the words of erased messages in the index; install the node-sqlite3-wasm that Synod's package.json names`,
  );
}

function fileIn(folder: string): string {
  const file = path.join(folder, FILE);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // Remove the SQLite lock that a killed process may have left. This is safe because this process has locked the data folder.
  rmSync(`${file}.lock`, { recursive: true, force: true });
  return file;
}

function tableOf({ first }: Part): string {
  return `words_${first}`;
}

/** SQL for the rows of `messages` that match an FTS5 expression, which is its parameter. */
function matchesIn(part: Part): string {
  const table = tableOf(part);
  return `${table} CROSS JOIN messages ON position = ${table}.rowid WHERE ${table} MATCH ?`;
}

function isRebuildCheaper(part: Part, stale: Stale): boolean {
  return stale.size * REMOVAL_COST > part.size;
}

/** Builds the FTS5 MATCH expression. Words need no escaping, because they never contain quotation marks. */
function matchOf({ text, from, author, named = [], hasFile, hasLink }: Find, rooms: readonly number[]): string {
  const all = inflectedTermsOf(text).map(({ words, isPrefix, forms = [] }) => {
    const typed = `"${words.join('" AND "')}"${isPrefix ? '*' : ''}`;
    return `(${[typed, ...forms.map((form) => `"${form}"`)].join(' OR ')})`;
  });
  const byNick = `"@${hashOfNick(from)}"`;
  // Imported messages may have a nick but no person (author 0), so match those by nick.
  const byAuthor = author === 0 ? byNick : `"=${author}" OR (${byNick} AND "=0")`;
  if (from !== '') all.push(`(${[byAuthor, ...named.map((one) => `"=${one}"`)].join(' OR ')})`);
  if (rooms.length === 1) all.push(`"#${rooms[0]}"`);
  if (hasFile) all.push('"!file"');
  if (hasLink) all.push('"!link"');
  return all.join(' AND ') || '"!"';
}
