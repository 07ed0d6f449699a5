/**
 * The search index, in SQLite (ADR 40). It stores only the words and locations of messages, not their texts.
 *
 *   messages     one row per message, keyed by position
 *   positions    finds a message by room and index. Keyed by FTS5 table first, so that adding leaves older pages alone
 *   words_FIRST  FTS5: the words of the messages from position FIRST on, and tokens for room, author, file and link
 *   parts        one row per FTS5 table
 *
 * FTS5 only marks a row as deleted. Its words remain until the table is rewritten, which is why the tables are kept small.
 */
import { mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { Database, type JSValue, type Statement } from 'node-sqlite3-wasm';
import { Digest } from '../../chat/digest';
import { Erasure, type StoredErasure } from '../../chat/erasure';
import { ALL_MESSAGE_KINDS, decodeDetails, SEARCHED } from '../../chat/event-kinds';
import { type ChatEvent, eventsOf, lastPositionOf } from '../../chat/events';
import { fold } from '../../chat/names';
import { withoutErased } from '../../chat/scrub';
import { searchedText, termsOf, wordsOf } from '../../chat/search-words';
import { blocksIn, runsOf } from '../history/block';
import { FileChecksum, PAGE_BYTES } from './checksum';
import { type Find, type IndexResult, type IndexTask, NO_PROGRESS, type Progress, type SearchHit } from './tasks';

/** The schema version. An index with a different version is rebuilt. */
const VERSION = 3;
const FILE = 'index.db';
/** After this time a search returns its partial results, so that other tasks are not starved. */
const TURN_MS = 200;
/** While the index catches up, a transaction takes about this many characters. Each commit rewrites pages of all active rooms. */
const TRANSACTION_SIZE = 8 * 1024 * 1024;
/** An edit counts as this many characters more than its text, because it waits in memory for the commit. */
const EDIT_SIZE = 512;
/** FTS5 collects words in this much memory before it writes them. With its default of 1 MB, most of its work is merging. */
const HASH_BYTES = 8 * 1024 * 1024;
/** A longer write-ahead log is copied to the database file. */
const WAL_BYTES = 4 * 1024 * 1024;
const LINK = /(?:https?:\/\/|\bwww\.)\S/i;

// `secure_delete` overwrites deleted data. WAL mode needs exclusive locking here, because this build has no shared memory.
// Automatic checkpoints would bypass the checksum.
const SETTINGS = `
  PRAGMA page_size = ${PAGE_BYTES}; PRAGMA wal_autocheckpoint = 0;
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
  PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY; PRAGMA cache_size = -4000;
  CREATE TEMP TABLE gone (position INTEGER PRIMARY KEY)`;
const TABLES = `
  CREATE TABLE progress (log_id TEXT, position INTEGER, epoch TEXT, erased INTEGER);
  CREATE TABLE rooms (id INTEGER PRIMARY KEY, key TEXT);
  CREATE TABLE messages (position INTEGER PRIMARY KEY, room, message_index, author, nick, time, file);
  CREATE TABLE positions (part INTEGER, room, message_index, position INTEGER,
    PRIMARY KEY (part, room, message_index, position)) WITHOUT ROWID;
  CREATE TABLE parts (first INTEGER PRIMARY KEY, size, earliest, latest);
  INSERT INTO progress VALUES ('', 0, '', 0);
  PRAGMA user_version = ${VERSION}`;
const POSITIONS_IN_ROOM = 'SELECT position FROM positions WHERE part IN (SELECT first FROM parts) AND room = ?';

export interface DatabaseOptions {
  /** The folder of the index file, or undefined for an in-memory index. */
  readonly folder: string | undefined;
  /** The approximate number of characters after which a new FTS5 table is started. */
  readonly partSize: number;
  /** The monotonic clock. */
  readonly nowMs: () => number;
}

/** A message's row in the index. `nick` is a hash of the nick, and `file` is the name of the attached file. */
interface Row {
  readonly position: number;
  readonly room: number;
  readonly author: number;
  readonly nick: number;
  readonly file: string | null;
}

/** One FTS5 table. `earliest` and `latest` are the time range of its messages. */
interface Part {
  readonly first: number;
  size: number;
  earliest: number;
  latest: number;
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

  close(): void {
    attempt(() => this.opened?.close());
    this.opened = undefined;
  }

  private delete(): void {
    this.close();
    if (this.options.folder !== undefined) rmSync(this.options.folder, { recursive: true, force: true });
  }
}

/** Runs a cleanup step and ignores its errors. */
function attempt(act: () => void): void {
  try {
    act();
  } catch {
    // Ignored: the next task reopens the index and detects its state.
  }
}

class OpenIndex {
  progress: Progress;
  isChecked = false;
  /** The tables that SQLite has yet to check for damage. That is slow, so it is done only if the file has no checksum. */
  private readonly unchecked: string[];
  private readonly checksum: FileChecksum | undefined;
  /** The open transaction, which has added the events after the position `after`. */
  private batch: { readonly after: number; readonly edits: ChatEvent[]; size: number } | undefined;
  private readonly db: Database;
  private readonly statements = new Map<string, Statement>();
  private readonly rooms: Map<string, number>;
  /** The FTS5 tables, ordered by position. */
  private readonly parts: Part[];

  constructor(private readonly options: DatabaseOptions) {
    const file = options.folder === undefined ? undefined : fileIn(options.folder);
    this.checksum = file === undefined ? undefined : new FileChecksum(file);
    this.db = new Database(file ?? ':memory:');
    try {
      this.db.exec(SETTINGS);
      const version = this.db.get('PRAGMA user_version')?.user_version;
      if (version === 0) this.db.exec(`BEGIN; ${TABLES}; COMMIT`);
      else if (version !== VERSION) throw new Error('the search index was built by another version');
      this.progress =
        this.rows<Progress>('SELECT log_id AS logId, position, epoch, erased FROM progress')[0] ?? NO_PROGRESS;
      this.rooms = new Map(
        this.rows<{ id: number; key: string }>('SELECT * FROM rooms').map(({ id, key }) => [key, id]),
      );
      this.parts = this.rows<Part>('SELECT * FROM parts ORDER BY first');
      const isEmpty = this.parts.length === 0;
      this.unchecked =
        isEmpty || this.checksum?.isKnown ? [] : ['rooms', 'messages', 'positions', ...this.parts.map(tableOf)];
      if (isEmpty) this.check();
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
      case 'find':
        return this.find(task);
    }
  }

  close(): void {
    for (const statement of this.statements.values()) attempt(() => statement.finalize());
    // SQLite's own checkpoint on closing would bypass the checksum.
    attempt(() => {
      if (this.batch) this.db.exec('ROLLBACK');
      this.checkpoint();
    });
    this.db.close();
  }

  private check(): void {
    const table = this.unchecked.pop();
    const verdict = table === undefined ? 'ok' : this.db.get(`PRAGMA quick_check(${table})`)?.quick_check;
    if (verdict !== 'ok') throw new Error(`the search index's table ${table} is damaged`);
    if (this.unchecked.length > 0) return;
    this.checksum?.verify();
    this.isChecked = true;
  }

  /** Runs `act` and updates the stored progress in one transaction. */
  private change(more: Partial<Progress>, act: () => void): void {
    this.db.exec('BEGIN');
    act();
    this.progress = { ...this.progress, ...more };
    this.commit();
  }

  private commit(): void {
    const { logId, position, epoch, erased } = this.progress;
    this.execute('UPDATE progress SET log_id = ?, position = ?, epoch = ?, erased = ?', logId, position, epoch, erased);
    this.db.exec('COMMIT');
    if (this.checksum && this.checksum.walBytes > WAL_BYTES) this.checkpoint();
  }

  private checkpoint(): void {
    this.checksum?.update(() => this.db.exec('PRAGMA wal_checkpoint(TRUNCATE)'));
  }

  // ---- Adding -------------------------------------------------------------------------------------------------------

  /** Inserts messages in position order and applies edits last, because FTS5 is slow when row IDs decrease. */
  private add(task: Extract<IndexTask, { type: 'add' }>): void {
    const { blocks, after, position: through, epoch, erasures } = task;
    if (after !== this.progress.position) return;
    const runs = blocksIn(blocks).flatMap((block) =>
      runsOf(block).filter((run) => SEARCHED.has(run.kind) && lastPositionOf(run) > after && run.position <= through),
    );
    const kept = withoutErased(
      runs,
      erasures.map((stored) => new Erasure(stored)),
    );
    const events = eventsOf(kept)
      .filter(({ position }) => position > after && position <= through)
      .sort((a, b) => a.position - b.position);
    if (!this.batch) this.db.exec('BEGIN');
    this.batch ??= { after, edits: [], size: 0 };
    for (const event of events)
      if (ALL_MESSAGE_KINDS.has(event.kind) && event.kind !== 'deleted' && event.kind !== 'lost')
        this.batch.size += this.addMessage(event);
    for (const edit of events.filter(({ kind }) => kind === 'edit')) {
      this.batch.edits.push(edit);
      this.batch.size += EDIT_SIZE + edit.text.length;
    }
    this.progress = { ...this.progress, position: through, epoch };
    if (!task.hasMore || this.batch.size >= TRANSACTION_SIZE) this.commitBatch();
  }

  private commitBatch(): void {
    if (!this.batch) return;
    const { after, edits } = this.batch;
    this.parts.forEach(({ first, size, earliest, latest }, at) => {
      const end = this.parts[at + 1]?.first ?? Number.MAX_SAFE_INTEGER;
      if (end <= after) return;
      this.execute('REPLACE INTO parts VALUES (?, ?, ?, ?)', first, size, earliest, latest);
      // The rows are sorted so that each page is written once, however small the cache is.
      this.execute(
        `INSERT OR IGNORE INTO positions SELECT ?, room, message_index, position FROM messages
         WHERE position >= ? AND position < ? ORDER BY room, message_index`,
        ...[first, Math.max(first, after + 1), end],
      );
    });
    for (const edit of edits) this.edit(edit);
    this.commit();
    this.batch = undefined;
  }

  /** @returns the number of characters indexed */
  private addMessage({ kind, position, room: key, index, author, nick, time, text, details }: ChatEvent): number {
    const { file }: { readonly file?: { readonly name: string } } = (details && decodeDetails(kind, details)) || {};
    const row = { position, room: this.idOf(key), author, nick: hashOf(nick), file: file?.name ?? null };
    this.execute(
      'INSERT INTO messages VALUES (?, ?, ?, ?, ?, ?, ?)',
      position,
      row.room,
      index,
      author,
      row.nick,
      time,
      row.file,
    );
    const part = this.partFor(position, time);
    const words = indexed(row, text);
    this.execute(`INSERT INTO ${tableOf(part)} (rowid, words) VALUES (?, ?)`, position, words);
    part.size += words.length;
    part.earliest = Math.min(part.earliest, time);
    part.latest = Math.max(part.latest, time);
    return words.length;
  }

  /** @returns the table that has the message, if any does */
  private edit({ room, target = 0, text }: Pick<ChatEvent, 'room' | 'target' | 'text'>): Part | undefined {
    const [row] = this.rows<Row>(
      `SELECT * FROM messages WHERE position = (${POSITIONS_IN_ROOM} AND message_index = ?)`,
      this.idOf(room),
      target,
    );
    const part = row && this.parts.findLast(({ first }) => first <= row.position);
    if (part) this.execute(`UPDATE ${tableOf(part)} SET words = ? WHERE rowid = ?`, indexed(row, text), row.position);
    return part;
  }

  private idOf(key: string): number {
    let id = this.rooms.get(key);
    if (id === undefined) {
      id = this.rooms.size + 1;
      this.rooms.set(key, id);
      this.execute('INSERT INTO rooms VALUES (?, ?)', id, key);
    }
    return id;
  }

  private partFor(position: number, time: number): Part {
    const last = this.parts.at(-1);
    if (last && last.size < this.options.partSize) return last;
    const part = { first: position, size: 0, earliest: time, latest: time };
    this.db.exec(`CREATE VIRTUAL TABLE ${tableOf(part)}
      USING fts5(words, content = '', contentless_delete = 1, tokenize = "ascii tokenchars '#@=!'");
      INSERT INTO ${tableOf(part)} (${tableOf(part)}, rank) VALUES ('hashsize', ${HASH_BYTES})`);
    this.parts.push(part);
    return part;
  }

  // ---- Erasing ------------------------------------------------------------------------------------------------------

  private erase({ messages, floors, authors, replaced = [] }: StoredErasure): void {
    // The index may not have reached these edits yet.
    const edited = new Set(replaced.map(({ room, index, text }) => this.edit({ room, target: index, text })));
    const note = (where: string, ...values: number[]) =>
      this.execute(`INSERT OR IGNORE INTO gone SELECT position FROM messages WHERE ${where}`, ...values);
    for (const { position } of messages) note('position = ?', position);
    for (const { room, to } of floors)
      note(`position IN (${POSITIONS_IN_ROOM} AND message_index <= ?)`, this.rooms.get(room) ?? 0, to.index);
    for (const { author, through } of authors) note('author = ? AND position <= ?', author, through);
    this.parts.forEach((part, at) => {
      const [table, end] = [tableOf(part), this.parts[at + 1]?.first ?? Number.MAX_SAFE_INTEGER];
      const inTable = 'SELECT position FROM gone WHERE position >= ? AND position < ?';
      if (this.execute(`DELETE FROM ${table} WHERE rowid IN (${inTable})`, part.first, end) > 0 || edited.has(part))
        this.db.exec(`INSERT INTO ${table} (${table}) VALUES ('optimize')`);
      this.execute(
        `DELETE FROM positions WHERE part = ? AND (room, message_index, position) IN
           (SELECT room, message_index, position FROM messages WHERE position IN (${inTable}))`,
        ...[part.first, part.first, end],
      );
    });
    this.db.exec('DELETE FROM messages WHERE position IN gone; DELETE FROM gone');
  }

  // ---- Finding ------------------------------------------------------------------------------------------------------

  private find(task: Find): IndexResult['found'] {
    const { since, before, limit } = task;
    const until = task.until || Number.MAX_SAFE_INTEGER;
    const keys = new Map<number, string>();
    // The filter has one byte for each room ID. From a list, SQLite would build a temporary index in each query.
    const rooms = new Uint8Array(this.rooms.size);
    for (const key of task.rooms) {
      const id = this.rooms.get(key);
      if (id === undefined) continue;
      keys.set(id, key);
      rooms[id - 1] = 1;
    }
    const match = matchOf(task, [...keys.keys()]);
    const endMs = this.options.nowMs() + TURN_MS;
    const places: SearchHit[] = [];
    for (const part of keys.size === 0 ? [] : this.parts.toReversed()) {
      if (part.first >= before || part.latest < since || part.earliest >= until) continue;
      const table = tableOf(part);
      const rows = this.rows<SearchHit & { id: number }>(
        `SELECT position, room AS id, message_index AS messageIndex FROM ${table} CROSS JOIN messages ON position = ${table}.rowid
         WHERE ${table} MATCH ? AND ${table}.rowid < CAST(? AS INTEGER) AND time >= ? AND time < ?
           AND substr(?, room, 1) = x'01'
         ORDER BY ${table}.rowid DESC LIMIT ?`,
        ...[match, before, since, until, rooms, limit - places.length],
      );
      places.push(
        ...rows.map(({ position, id, messageIndex }) => ({ position, room: keys.get(id) as string, messageIndex })),
      );
      if (places.length === limit) return { places, before: places.at(-1)?.position ?? 0 };
      if (part !== this.parts[0] && this.options.nowMs() > endMs) return { places, before: part.first };
    }
    return { places, before: 0 };
  }

  // ---- SQL ----------------------------------------------------------------------------------------------------------

  /** Executes a statement. @returns the number of changed rows */
  private execute(sql: string, ...values: JSValue[]): number {
    return this.statement(sql).run(values).changes;
  }

  private rows<Found>(sql: string, ...values: JSValue[]): Found[] {
    return this.statement(sql).all(values) as Found[];
  }

  private statement(sql: string): Statement {
    const statement = this.statements.get(sql) ?? this.db.prepare(sql);
    this.statements.set(sql, statement);
    return statement;
  }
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

function hashOf(nick: string): number {
  return new Digest().text(fold(nick)).firstWord >>> 1;
}

/** The text that FTS5 indexes for a message: its words, plus tokens for search filters, prefixed so that they match no word. */
function indexed({ room, author, nick, file }: Row, text: string): string {
  const marks = `! #${room} =${author} @${nick}${file === null ? '' : ' !file'}${LINK.test(text) ? ' !link' : ''}`;
  return `${wordsOf(searchedText(text, file ?? undefined)).join(' ')} ${marks}`;
}

/** Builds the FTS5 MATCH expression. Words need no escaping, because they never contain quotation marks. */
function matchOf({ text, from, author, hasFile, hasLink }: Find, rooms: readonly number[]): string {
  const all = termsOf(text).map(({ words, isPrefix }) => `"${words.join(' ')}"${isPrefix ? '*' : ''}`);
  const byNick = `"@${hashOf(from)}"`;
  // Imported messages may have a nick but no person (author 0), so match those by nick.
  if (from !== '') all.push(author === 0 ? byNick : `("=${author}" OR (${byNick} AND "=0"))`);
  if (rooms.length === 1) all.push(`"#${rooms[0]}"`);
  if (hasFile) all.push('"!file"');
  if (hasLink) all.push('"!link"');
  return all.join(' AND ') || '"!"';
}
