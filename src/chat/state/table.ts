/**
 * The tables of the replicated state (ADR 64). A feature lists their declarations in `feature({ tables })`, and gets the rows with
 * `state.table(Pins)`. Every write updates the indexes and the quotas, and is recorded for the digest and for `changes`.
 *
 * A row that was committed is never changed in place, so a snapshot can share it, and need not encode it twice (ADR 54).
 */

import { invariant } from '../../lib/assert';
import { addCount } from '../../lib/multimap';
import type { Schema } from '../../lib/schema';
import { CountingMap } from '../../lib/steps';
import { addHashes, hasherOf } from '../values/digest';
import type { ChatLimits } from '../values/limits';

export type IndexValue = string | number;
/** The value under which an index lists a row, or several different values. Undefined leaves the row out. */
export type IndexValues = IndexValue | readonly IndexValue[] | undefined;
/**
 * An index function. It is typed as a method, which TypeScript checks bivariantly, so that tables with different rows
 * fit into one list.
 */
type IndexOf<Row> = { of(row: Row): IndexValues }['of'];

/** The changes that can delete the rows which refer to a person or a room. triggers.ts explains them. */
export type Removal = 'personRemoved' | 'personForgotten' | 'personErased' | 'roomRemoved';

/** `room` is the room's key. */
export interface MessageId {
  readonly room: string;
  readonly index: number;
}

/** An index with a structure of its own, such as one for searching. It is not replicated. */
export interface CustomIndex<Row> {
  update(before: Row | undefined, after: Row | undefined): void;
}

export interface Tables {
  table<Row, Index extends string, Custom>(
    declaration: TableDeclaration<Row, Index, Custom>,
  ): Table<Row, Index, Custom>;
}

export interface TableDeclaration<Row = unknown, Index extends string = string, Custom = unknown> {
  readonly name: string;
  readonly row: Schema<Row>;
  key(row: Row): string;
  readonly indexes?: { readonly [Name in Index]: IndexOf<Row> };
  /** The indexes in which no two rows have the same value. Commands must ensure that, and snapshots are checked for it. */
  readonly unique?: readonly NoInfer<Index>[];
  customIndex?(): Custom & CustomIndex<Row>;
  /** The row that `of` and `merge` use if the table has none with the key. */
  readonly defaults?: Row;
  /** Set for a table whose rows are changed with `edit`. The copy must share nothing that is changed in place. */
  copy?(row: Row): Row;

  /** The key or number of the account whose quota a row counts against. */
  owner?(row: Row): IndexValue;
  /** How much of the quota a row takes; 1 by default. */
  cost?(row: Row): number;
  /**
   * The table's size limits: the most rows that members can create, and the maximum length of each text or list that
   * the schema leaves unbounded, by field path. Commands must refuse to exceed them; test/faults/greedy checks that
   * they do.
   */
  bounds(limits: ChatLimits): { readonly rows: number; readonly [path: string]: number };

  /** The first sweep after this time, on the log's monotonic clock, deletes the row. */
  expiresAt?(row: Row): number | undefined;
  /** How long an expired row may wait before the leader proposes a sweep for it. */
  sweepDelayMs?(row: Row, state: Tables): number;
  /** Foreign keys: for each kind of removal, the indexes that lead to the rows which it deletes. `key` is the primary key. */
  readonly deleteOn?: { readonly [Kind in Removal]?: readonly NoInfer<Index | 'key'>[] };
  /**
   * The message that a row belongs to. The row is deleted when that message is deleted, expires, or goes with its room.
   * `ofMessage` and `ofRoom` find such rows.
   */
  message?(row: Row): MessageId | undefined;
  /** Whether the row stays when its `message` expires or is deleted. It must then hold none of the message's text. */
  readonly outlivesMessage?: true;
  onDelete?(row: Row, state: Tables): void;

  /** Validates a row from a snapshot beyond its schema, and throws a `SchemaError` if it is invalid. */
  check?(row: Row, snapshot: { messagesOf(room: string): number }): void;
  /** The data format that introduced the table, if that is later than 20. It decides the table's place in a snapshot. */
  readonly firstFormat?: number;
}

export function table<Row, Index extends string = never, Custom = undefined>(
  name: string,
  declaration: { readonly row: Schema<Row> } & Omit<TableDeclaration<NoInfer<Row>, Index, Custom>, 'name' | 'row'>,
): TableDeclaration<Row, Index, Custom> {
  return { name, ...declaration };
}

/** Declares a table with at most one row, which is read with `of()` and changed with `merge`. */
export function singleRow<Row>(name: string, row: Schema<Row>, defaults: NoInfer<Row>) {
  return table(name, { row, defaults, key: () => '', bounds: () => ({ rows: 1 }) });
}

export function messageKey({ room, index }: MessageId): string {
  return `${index} ${room}`;
}

/** The key of a row that one person has about a message. */
export function personalKey(person: IndexValue, message: MessageId): string {
  return `${person} ${messageKey(message)}`;
}

/** A change to one row. `before` is undefined for a new row, and `after` for a deleted one. */
export interface RowChange<Row> {
  readonly key: string;
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

declare const editable: unique symbol;
/** A row that `Table.edit` has returned. Its `Indexed` fields can be changed only with `Table.update`. */
export type Editable<Row, Indexed extends keyof Row = never> = Pick<Row, Indexed> & {
  -readonly [Field in keyof Row as Exclude<Field, Indexed>]: Row[Field];
} & { readonly [editable]: true };

const NONE: readonly never[] = [];
const MAX_RECENT_HASHES = 256;

/** The rows of one table, in the order of insertion. */
export class Table<Row = unknown, Name extends string = string, Custom = unknown> {
  private readonly stored = new CountingMap<string, Row>();
  private readonly indexes = new Map<string, Index<Row>>();
  private readonly usedByOwner = new Map<IndexValue, number>();
  /** The keys that were written since the last commit, each with the row that it had then. */
  private readonly written = new Map<string, Row | undefined>();
  private readonly hash: (row: unknown) => number;
  /** The hashes of recently committed rows, because a busy room or session is written in nearly every round. */
  private readonly recentHashes = new Map<string, number>();

  readonly byKey: ReadonlyMap<string, Row> = this.stored;
  readonly customIndex: Custom;
  /** The total quota that all rows use: the sum of their `cost`. */
  used = 0;
  /** The rows that the last round has written. A row may be listed although its values are the same. */
  changes: readonly RowChange<Row>[] = NONE;

  constructor(
    readonly declaration: TableDeclaration<Row, Name, Custom>,
    private readonly onDelete?: (row: unknown) => void,
  ) {
    const { name, row, indexes = {}, message, customIndex } = declaration;
    this.hash = hasherOf(row, name);
    this.customIndex = customIndex?.() as Custom;
    for (const [index, valuesOf] of Object.entries<IndexOf<Row>>(indexes)) this.indexes.set(index, new Index(valuesOf));
    if (!message) return;
    const keyOf = (id: MessageId | undefined) => id && messageKey(id);
    this.indexes.set('message', new Index((one: Row) => keyOf(message(one))));
    this.indexes.set('room', new Index((one: Row) => message(one)?.room));
  }

  // ---- Reading -------------------------------------------------------------------------------------------------------

  get size(): number {
    return this.stored.size;
  }

  rows(): Row[] {
    return [...this.stored.values()];
  }

  has(key: string): boolean {
    return this.stored.has(key);
  }

  get(key: string): Row | undefined {
    return this.stored.get(key);
  }

  /** Returns the row with this key, or the table's declared defaults if there is none. */
  of(key = ''): Row {
    const row = this.stored.get(key) ?? this.declaration.defaults;
    invariant(row, 'a row must exist, or its table must declare defaults');
    return row;
  }

  /**
   * Returns the keys of the rows that have this value in an index, in the order in which the rows were given that value.
   * After a restart, the index is rebuilt in the order of insertion instead. So if the indexed field can change, the
   * order may differ between servers, and must not affect the replicated state.
   */
  keys(index: Name, value: IndexValue): ReadonlySet<string> {
    const found = this.lookUp(index, value);
    return typeof found === 'string' ? new Set([found]) : (found ?? new Set());
  }

  /** Returns the rows that have this value in an index, in the same order as `keys`. */
  find(index: Name, value: IndexValue): Row[] {
    const found = this.lookUp(index, value) ?? NONE;
    const rows: Row[] = [];
    for (const key of typeof found === 'string' ? [found] : found) rows.push(this.stored.get(key) as Row);
    return rows;
  }

  first(index: Name, value: IndexValue): Row | undefined {
    const found = this.lookUp(index, value);
    const key = typeof found === 'object' ? found.values().next().value : found;
    return key === undefined ? undefined : this.stored.get(key);
  }

  count(index: Name, value: IndexValue): number {
    const found = this.lookUp(index, value);
    return typeof found === 'string' ? 1 : (found?.size ?? 0);
  }

  /** All values that an index has. */
  values(index: Name): Iterable<IndexValue> {
    return (this.indexes.get(index) as Index<Row>).keys.keys();
  }

  ofMessage(message: MessageId): Row[] {
    return this.find('message' as Name, messageKey(message));
  }

  ofRoom(room: string): Row[] {
    return this.find('room' as Name, room);
  }

  /** The quota that one owner's rows use: the sum of their `cost`. */
  usedBy(owner: IndexValue): number {
    return this.usedByOwner.get(owner) ?? 0;
  }

  /** Returns the rows whose `expiresAt` is before `monotonicTime`, the current time on the log's monotonic clock. */
  expired(monotonicTime: number): Row[] {
    const { expiresAt } = this.declaration;
    return expiresAt ? this.rows().filter((row) => (expiresAt(row) ?? monotonicTime) < monotonicTime) : [];
  }

  /** The `changes` in which one of these fields differs. */
  changesOf(...fields: readonly (keyof Row)[]): readonly RowChange<Row>[] {
    return this.changes.filter(({ before, after }) => fields.some((field) => before?.[field] !== after?.[field]));
  }

  private lookUp(name: Name, value: IndexValue): string | ReadonlySet<string> | undefined {
    return (this.indexes.get(name) as Index<Row>).keys.get(value);
  }

  // ---- Writing -------------------------------------------------------------------------------------------------------

  /** Adds a row, or replaces the one with its key. */
  put(row: Row): undefined {
    const key = this.declaration.key(row);
    const before = this.stored.get(key);
    if (!this.written.has(key)) this.written.set(key, before);
    this.stored.set(key, row);
    this.reindex(key, before, row);
  }

  /** Changes some fields of a row. A missing row is created from the declared defaults. `change` must include the key's fields. */
  merge(change: Partial<Row>): undefined {
    this.put({ ...this.of(this.declaration.key(change as Row)), ...change });
  }

  delete(key: string): undefined {
    const before = this.stored.get(key);
    if (before === undefined) return;
    if (!this.written.has(key)) this.written.set(key, before);
    this.stored.delete(key);
    this.reindex(key, before, undefined);
    this.onDelete?.(before);
  }

  /** Deletes rows in the order of their keys, which is the same on every server. */
  deleteAll(rows: readonly Row[]): void {
    for (const key of rows.map(this.declaration.key).sort()) this.delete(key);
  }

  /** Returns a row that may be changed in place until the end of the round. References that were taken earlier may be stale. */
  edit(key: string): Row {
    const row = this.stored.get(key);
    invariant(row && this.declaration.copy, 'a row must exist, and its table must declare `copy`, before it is edited');
    if (this.written.has(key)) return row;
    const copy = this.declaration.copy(row);
    this.written.set(key, row);
    this.stored.set(key, copy);
    return copy;
  }

  /**
   * Changes fields of a row, and updates the indexes. Use it instead of `edit` for fields on which an index depends.
   */
  update(key: string, change: Partial<Row>): void {
    const row = this.edit(key) as Row & object;
    this.reindex(key, { ...row }, Object.assign(row, change));
  }

  private reindex(key: string, before: Row | undefined, after: Row | undefined): void {
    for (const index of this.indexes.values()) index.update(key, before, after);
    (this.customIndex as CustomIndex<Row> | undefined)?.update(before, after);
    if (before) this.charge(before, -1);
    if (after) this.charge(after, 1);
  }

  private charge(row: Row, sign: 1 | -1): void {
    const { owner, cost } = this.declaration;
    const change = sign * (cost?.(row) ?? 1);
    this.used += change;
    if (owner) addCount(this.usedByOwner, owner(row), change);
  }

  // ---- For the state machine -----------------------------------------------------------------------------------------

  /** Fills the empty table from a snapshot, without recording changes. */
  restore(rows: readonly Row[]): void {
    for (const row of rows) {
      const key = this.declaration.key(row);
      this.stored.set(key, row);
      this.reindex(key, undefined, row);
    }
  }

  beginRound(): void {
    this.changes = NONE;
  }

  /**
   * Ends a round: publishes its writes as `changes`, and updates the checksum of the state.
   * @param sum the sum of the hashes of all rows before the writes
   * @returns that sum after the writes
   */
  commit(sum: number): number {
    if (this.written.size === 0) return sum;
    const changes: RowChange<Row>[] = [];
    let next = sum;
    for (const [key, before] of this.written) {
      const after = this.stored.get(key);
      if (before) next = addHashes(next, -(this.recentHashes.get(key) ?? this.hash(before)));
      const hash = after ? this.hash(after) : 0;
      next = addHashes(next, hash);
      if (this.recentHashes.size >= MAX_RECENT_HASHES) this.recentHashes.clear();
      this.recentHashes.set(key, hash);
      if (before !== after) changes.push({ key, before, after });
    }
    this.written.clear();
    this.changes = changes;
    return next;
  }
}

export function listOfValues(values: IndexValues): readonly IndexValue[] {
  return typeof values === 'object' ? values : values === undefined ? NONE : [values];
}

class Index<Row> {
  /**
   * The row keys for each indexed value. Most values have only one row, whose key is stored without a set to save
   * memory.
   */
  readonly keys = new CountingMap<IndexValue, string | Set<string>>();

  constructor(private readonly valuesOf: IndexOf<Row>) {}

  update(key: string, before: Row | undefined, after: Row | undefined): void {
    const old = before ? listOfValues(this.valuesOf(before)) : NONE;
    const now = after ? listOfValues(this.valuesOf(after)) : NONE;
    if (old === now) return;
    // A long list usually changes in one place, so its unchanged start and end are skipped.
    const shorter = Math.min(old.length, now.length);
    let start = 0;
    let end = 0;
    while (start < shorter && old[start] === now[start]) start += 1;
    while (start + end < shorter && old.at(-1 - end) === now.at(-1 - end)) end += 1;
    for (let at = start; at < old.length - end; at += 1) this.remove(old[at] as IndexValue, key);
    for (let at = start; at < now.length - end; at += 1) this.add(now[at] as IndexValue, key);
  }

  private add(value: IndexValue, key: string): void {
    const found = this.keys.get(value);
    if (typeof found === 'object') found.add(key);
    else this.keys.set(value, found === undefined ? key : new Set([found, key]));
  }

  private remove(value: IndexValue, key: string): void {
    const found = this.keys.get(value);
    if (typeof found === 'object' && found.size > 1) found.delete(key);
    else if (found === key || (typeof found === 'object' && found.has(key))) this.keys.delete(value);
  }
}
