/**
 * Snapshots of the chat. A snapshot is a list of chunks, which the caller packs one at a time while the service
 * continues: a head, then people, sessions, rooms, and the tables of the features, then an end.
 */

import { shareStrings } from '../lib/compact';
import { addCount, addTo } from '../lib/multimap';
import { count, flag, fromRow, listOf, type Of, record, SchemaError, text, toRow } from '../lib/schema';
import { FEATURES } from './api/features';
import { type Credential, Credentials, LastCredential } from './state/credentials';
import { ERASURE_TABLES, LastErasure } from './state/erasure';
import { People, type Person } from './state/people';
import { type Room, Rooms } from './state/rooms';
import { EndedSessions, type Session, Sessions } from './state/sessions';
import { type IndexValue, listOfValues, type TableDeclaration } from './state/table';
import { AccessRules } from './values/access-rules';
import { ClusterRecord } from './values/cluster';
import { Epoch } from './values/epochs';
import { isReader, type PersonKey } from './values/ids';
import { PresentLimits } from './values/limits';
import { fold } from './values/names';

const VERSION = 16;

/** A chunk is full once it has about this many bytes. This keeps each step short; the reader takes chunks of any size. */
const CHUNK_BYTES = 64 * 1024;
/** The estimated size of an encoded value, not counting the characters of a string. */
const VALUE_BYTES = 8;

/** All tables, in the order of a snapshot. Newer ones come last, so that the older ones keep their places. */
export const TABLES: readonly TableDeclaration[] = [
  People,
  Sessions,
  Rooms,
  EndedSessions,
  Credentials,
  LastCredential,
  ...ERASURE_TABLES,
  ...FEATURES.flatMap(({ tables }) => tables),
].sort((a, b) => (a.firstFormat ?? 0) - (b.firstFormat ?? 0));

/** The head of a snapshot: all of the state except the tables. */
export const ChatFacts = record({
  logId: text,
  position: count,
  time: count,
  monotonicTime: count,
  chain: text,
  limits: PresentLimits,
  /** The epochs, in the order in which they began. */
  epochs: listOf(Epoch),
  access: AccessRules,
  cluster: ClusterRecord,
  lastNumber: count,
  /** Whether copies of deleted data may remain on disk until the next erasure (`Erasure.hasCopies`). */
  hasCopies: flag,
  lastErasure: LastErasure,
  rowHashes: count,
});
export type ChatFacts = Of<typeof ChatFacts>;

/** The whole state of the chat. Lists are in the order in which their rows were added. */
export interface ChatImage {
  readonly head: ChatFacts;
  readonly lists: { readonly [table: string]: readonly unknown[] };
}

/** How many lists every snapshot has. Later ones are omitted while empty, so that older servers can read the snapshot. */
const FIRST_LISTS = TABLES.filter(({ firstFormat }) => firstFormat === undefined).length;

/**
 * One piece of a snapshot. The first is `[0, version, header, item count of each list]`. The following ones are `[chunk number,
 * list name, items]`, and the last is `[chunk number, END]`.
 */
export type Chunk = readonly unknown[];
const END = 'end';
const Counts = listOf(count, TABLES.length);

/** Serializes a state image into chunks, one at a time. The image's objects must not be modified meanwhile. */
export class SnapshotWalk {
  private chunks = 0;
  /** The index of the current list, and how many of its items have been written. */
  private list = 0;
  private done = 0;
  private ended = false;

  constructor(readonly image: ChatImage) {}

  /**
   * The next chunk; undefined after the last one.
   * @param items the maximum number of items in the chunk; it has at least one
   */
  next(items: number): Chunk | undefined {
    if (this.ended) return undefined;
    const number = this.chunks;
    this.chunks += 1;
    if (number === 0) {
      const counts = TABLES.map((list) => this.itemsOf(list).length);
      while (counts.length > FIRST_LISTS && counts.at(-1) === 0) counts.pop();
      return [number, VERSION, toRow(ChatFacts, this.image.head), counts];
    }
    const list = this.unfinishedList();
    if (list) return [number, list.name, this.some(list, items)];
    this.ended = true;
    return [number, END];
  }

  /**
   * Skips a chunk of `items` items that the caller has stored elsewhere.
   * @returns false, without skipping, if `list` is not the next list to be written
   */
  skip(list: string, items: number): boolean {
    if (this.chunks === 0 || this.unfinishedList()?.name !== list) return false;
    this.chunks += 1;
    this.done += items;
    return true;
  }

  private unfinishedList(): TableDeclaration | undefined {
    for (let list = TABLES[this.list]; list; list = TABLES[this.list]) {
      if (this.done < this.itemsOf(list).length) return list;
      this.list += 1;
      this.done = 0;
    }
    return undefined;
  }

  private itemsOf({ name }: TableDeclaration): readonly unknown[] {
    return this.image.lists[name] ?? [];
  }

  /** Encodes the next items of a list into one flat array. */
  private some(list: TableDeclaration, items: number): readonly unknown[] {
    const all = this.itemsOf(list);
    const schema = list.row;
    const row: unknown[] = [];
    const end = Math.min(all.length, this.done + Math.max(1, items));
    let bytes = 0;
    do {
      schema.write(all[this.done], row);
      this.done += 1;
      bytes += sizeOf(row.slice(-schema.width));
    } while (this.done < end && bytes < CHUNK_BYTES);
    return row;
  }
}

/** Estimates the encoded size of a value or a row, in bytes. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string') return VALUE_BYTES + value.length;
  return Array.isArray(value) ? value.reduce((sum: number, one) => sum + sizeOf(one), VALUE_BYTES) : VALUE_BYTES;
}

/** Reads and checks one chunk at a time, so that a snapshot can be checked while the service continues. */
export class SnapshotReader {
  private chunks = 0;
  private ended = false;
  private head: ChatFacts | undefined;
  /** How many items each list should have. */
  private expected: readonly number[] = [];
  /** How many items were read or skipped, by the name of their list. */
  readonly found = new Map<string, number>();
  private readonly lists = Object.fromEntries(TABLES.map(({ name }) => [name, [] as unknown[]]));
  private readonly consistency = new Consistency();
  private readonly strings = new Map<string, string>();

  /**
   * @param keepsItems if false, the items are only checked, and the lists of the image stay empty
   * @param checksReferences if false, each item is checked only against its schema, and not against other items
   */
  constructor(
    private readonly keepsItems: boolean,
    private readonly checksReferences = true,
  ) {}

  /** Counts a chunk of `items` that is known to be valid, without reading it. */
  skip(list: string, items: number): void {
    this.chunks += 1;
    addCount(this.found, list, items);
  }

  /** Reads and checks the next chunk. Throws a `SchemaError` if the chunk is invalid or out of order. */
  add(chunk: unknown): void {
    const [number, kind, row, more]: Chunk = Array.isArray(chunk) ? chunk : [];
    const what = `chunk ${this.chunks} of the snapshot`;
    if (this.ended || number !== this.chunks) throw new SchemaError(`${what} is missing or out of place`);
    this.chunks += 1;
    if (!this.head) this.readHead(kind, row, more);
    else if (kind === END) this.ended = true;
    else {
      const list = TABLES.find(({ name }) => name === kind);
      if (!list) throw new SchemaError(`${what} is of an unknown kind`);
      this.readItems(list, row);
    }
  }

  /**
   * Returns the state after the last chunk was added.
   * @throws SchemaError if the snapshot is incomplete or inconsistent
   */
  end(): ChatImage {
    if (!this.head || !this.ended) throw new SchemaError('the snapshot is truncated: its end marker is missing');
    for (const [at, { name }] of TABLES.entries()) {
      const found = this.found.get(name) ?? 0;
      const expected = this.expected[at] ?? 0;
      if (found !== expected) throw new SchemaError(`the snapshot has ${found} ${name}, not ${expected}`);
    }
    this.consistency.end();
    return { head: this.head, lists: this.lists };
  }

  private readHead(version: unknown, row: unknown, counts: unknown): void {
    if (version !== VERSION) {
      throw new SchemaError(`the snapshot has version ${String(version).slice(0, 16)}, not ${VERSION}`);
    }
    this.head = fromRow(ChatFacts, row, 'the head');
    this.expected = Counts.read([counts], 0, 'counts');
    this.consistency.position = this.head.position;
  }

  private readItems(list: TableDeclaration, row: unknown): void {
    if (this.keepsItems) shareStrings([row], this.strings);
    const items = listOf(list.row).read([row], 0, list.name);
    addCount(this.found, list.name, items.length);
    for (const item of items) {
      if (this.checksReferences) this.consistency.add(list, item);
      if (this.keepsItems) this.lists[list.name]?.push(item);
    }
  }
}

// ---- Consistency between the parts --------------------------------------------------------------------------------

/** Checks references within a snapshot. It must get the people first, then sessions, then rooms. Its methods throw SchemaError. */
class Consistency {
  position = 0;
  /** The values seen so far, by table and index, to detect duplicates. */
  private readonly seen = new Map<string, Set<IndexValue>>();
  /** Rooms that a person's record refers to but that have not been read from the snapshot yet, each with one member's nick. */
  private readonly awaited = new Map<string, string>();
  private readonly messages = new Map<string, number>();

  add(declaration: TableDeclaration, row: unknown): void {
    const { name, indexes, unique = [], deleteOn } = declaration;
    const key = declaration.key(row);
    const message = declaration.message?.(row);
    this.once(name, 'key', key);
    for (const index of unique)
      for (const value of listOfValues(indexes?.[index]?.(row))) this.once(name, index, value);
    if (deleteOn?.personForgotten?.includes('key') && !this.isPerson(key))
      throw new SchemaError(`the snapshot has a row in ${name} for a person who does not exist`);
    if (message && message.index > this.messagesOf(message.room))
      throw new SchemaError(`the snapshot has a row in ${name} for a message that does not exist`);
    declaration.check?.(row, this);
    if (declaration === Credentials && !this.isPerson((row as Credential).owner))
      throw new SchemaError('the snapshot has a credential of a person who does not exist');
    if (declaration === People) this.addPerson(row as Person);
    if (declaration === Sessions) this.addSession(row as Session);
    if (declaration === Rooms) this.addRoom(row as Room);
  }

  private addPerson({ nick, rooms }: Person): void {
    this.once('people', 'nick', fold(nick));
    for (const room of rooms.keys()) if (!this.awaited.has(room)) this.awaited.set(room, nick);
  }

  private addSession(session: Session): void {
    const { id, person, since } = session;
    if (!this.isPerson(person) && !isReader(person))
      throw new SchemaError(`session ${id} in the snapshot belongs to a person who does not exist`);
    if (since > this.position) throw new SchemaError(`session ${id} refers to a log position after the snapshot`);
    checkOutcomes(session);
  }

  private addRoom({ key, messages, lastPosition }: Room): void {
    if (lastPosition > this.position) throw new SchemaError(`room ${key} refers to a log position after the snapshot`);
    this.messages.set(key, messages);
    this.awaited.delete(key);
  }

  end(): void {
    for (const [room, nick] of this.awaited)
      throw new SchemaError(`the snapshot says that ${nick} is in ${room}, which does not exist`);
  }

  messagesOf(room: string): number {
    return this.messages.get(room) ?? 0;
  }

  private isPerson(key: PersonKey): boolean {
    return this.seen.get('people key')?.has(key) ?? false;
  }

  private once(table: string, index: string, value: IndexValue): void {
    if (this.seen.get(`${table} ${index}`)?.has(value))
      throw new SchemaError(`the snapshot has two rows in ${table} with the same ${index}`);
    addTo(this.seen, `${table} ${index}`, value);
  }
}

/** Checks that a session's stored outcomes have no gap, and end with its last command. */
function checkOutcomes({ id, lastSeq, outcomes }: Session): void {
  let through = outcomes.droppedThrough;
  let isWhole = true;
  for (const { firstSeq, count: length } of outcomes) {
    // The first entry may begin with commands whose outcomes were already dropped.
    const follows = through === outcomes.droppedThrough ? firstSeq <= through + 1 : firstSeq === through + 1;
    isWhole &&= follows && firstSeq + length > through + 1;
    through = firstSeq + length - 1;
  }
  if (!isWhole || through !== lastSeq)
    throw new SchemaError(`the snapshot lacks the outcomes of some commands of session ${id}`);
}
