/**
 * Snapshots of the chat. A snapshot is a list of chunks, which the caller packs one at a time while the service
 * continues: a head, then people, sessions, rooms, and the tables of the features, then an end.
 */

import { shareStrings } from '../../lib/compact';
import { addCount } from '../../lib/multimap';
import { count, fromRow, listOf, type Of, record, SchemaError, text, toRow } from '../../lib/schema';
import { AccessRules } from '../access/access';
import { FEATURES } from '../features';
import { isReader, type PersonKey, SessionId } from '../ids';
import { PresentLimits } from '../limits';
import { ClusterRecord } from '../log/cluster';
import { Epoch } from '../log/epochs';
import { LastErasure, StoredErasure } from '../messages/erasure';
import { fold } from '../names';
import { Person } from '../people/people';
import { namesOf, StoredRoom } from '../rooms/rooms';
import { Session } from '../sessions/sessions';
import type { SnapshotCheck, TableFormat } from './table';

const VERSION = 16;

/** A chunk is full once it has about this many bytes. This keeps each step short; the reader takes chunks of any size. */
const CHUNK_BYTES = 64 * 1024;
/** The estimated size of an encoded value, not counting the characters of a string. */
const VALUE_BYTES = 8;

/** The tables of all features. Newer ones come last, so that the older ones keep their places in a snapshot. */
export const TABLES = FEATURES.flatMap(({ tables }) => tables).sort(
  (a, b) => (a.format.since ?? 0) - (b.format.since ?? 0),
);
const FORMATS = TABLES.map(({ format }) => format);

/** The head of a snapshot: all of the state except the long lists. */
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
  /** The latest sessions that ended after they had sent commands. */
  ended: listOf(SessionId),
  unerased: StoredErasure,
  lastErasure: LastErasure,
  ...(Object.fromEntries(FORMATS.flatMap(({ name, head }) => (head ? [[name, head]] : []))) as object),
});
export type ChatFacts = Of<typeof ChatFacts>;

interface Lists {
  readonly people: readonly Person[];
  readonly sessions: readonly Session[];
  readonly rooms: readonly Of<typeof StoredRoom>[];
  readonly [table: string]: readonly unknown[];
}

/** The whole state of the chat. Lists are in the order in which their items were added or last changed. */
export interface ChatImage {
  readonly head: ChatFacts & { readonly [table: string]: unknown };
  readonly lists: Lists;
}

/** The format of one list in a snapshot. `check` validates each row as it is read. */
interface ListFormat extends Pick<TableFormat, 'name' | 'row' | 'since'> {
  check(row: unknown, snapshot: Consistency): void;
}

/** The lists in a snapshot, in the order in which they are written. */
export const LISTS: readonly ListFormat[] = [
  { name: 'people', row: Person, check: (row: Person, snapshot) => snapshot.addPerson(row) },
  { name: 'sessions', row: Session, check: (row: Session, snapshot) => snapshot.addSession(row) },
  { name: 'rooms', row: StoredRoom, check: (row: Of<typeof StoredRoom>, snapshot) => snapshot.addRoom(row) },
  ...FORMATS,
];
/** How many lists every supported version knows. Later ones are omitted while empty, so that older servers can read the snapshot. */
const FIRST_LISTS = LISTS.filter(({ since }) => since === undefined).length;

/**
 * One piece of a snapshot. The first is `[0, version, header, item count of each list]`. The following ones are `[chunk number,
 * list name, items]`, and the last is `[chunk number, END]`.
 */
export type Chunk = readonly unknown[];
const END = 'end';
const Counts = listOf(count, LISTS.length);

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
      const counts = LISTS.map((list) => this.itemsOf(list).length);
      while (counts.length > FIRST_LISTS && counts.at(-1) === 0) counts.pop();
      return [number, VERSION, toRow(ChatFacts, this.image.head), counts];
    }
    const list = this.unfinishedList();
    if (list) return [number, list.name, this.some(list, items)];
    this.ended = true;
    return [number, END];
  }

  /** Skips a chunk of `items` that the caller has stored elsewhere. @returns false, and does nothing, unless `list` comes next */
  skip(list: string, items: number): boolean {
    if (this.chunks === 0 || this.unfinishedList()?.name !== list) return false;
    this.chunks += 1;
    this.done += items;
    return true;
  }

  private unfinishedList(): ListFormat | undefined {
    for (let list = LISTS[this.list]; list; list = LISTS[this.list]) {
      if (this.done < this.itemsOf(list).length) return list;
      this.list += 1;
      this.done = 0;
    }
    return undefined;
  }

  private itemsOf({ name }: ListFormat): readonly unknown[] {
    return this.image.lists[name] ?? [];
  }

  /** Encodes the next items of a list into one flat array. */
  private some(list: ListFormat, items: number): readonly unknown[] {
    const [all, schema] = [this.itemsOf(list), list.row];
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
  private readonly lists = Object.fromEntries(LISTS.map(({ name }) => [name, [] as unknown[]]));
  private readonly consistency = new Consistency();
  private readonly strings = new Map<string, string>();

  /**
   * @param keepsItems false: the items are only checked, and the lists of the image stay empty
   * @param checksReferences false: each item is checked against its schema only, and not against other items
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

  /** @throws SchemaError */
  add(chunk: unknown): void {
    const [number, kind, row, more]: Chunk = Array.isArray(chunk) ? chunk : [];
    const what = `chunk ${this.chunks} of the snapshot`;
    if (this.ended || number !== this.chunks) throw new SchemaError(`${what} is missing or out of place`);
    this.chunks += 1;
    if (!this.head) this.readHead(kind, row, more);
    else if (kind === END) this.ended = true;
    else {
      const list = LISTS.find(({ name }) => name === kind);
      if (!list) throw new SchemaError(`${what} is of an unknown kind`);
      this.readItems(list, row);
    }
  }

  /** To be called after the last chunk. @throws SchemaError */
  end(): ChatImage {
    if (!this.head || !this.ended) throw new SchemaError('the snapshot is truncated: its end marker is missing');
    for (const [at, { name }] of LISTS.entries()) {
      const [found, expected] = [this.found.get(name) ?? 0, this.expected[at] ?? 0];
      if (found !== expected) throw new SchemaError(`the snapshot has ${found} ${name}, not ${expected}`);
    }
    this.consistency.end();
    return { head: this.head, lists: this.lists as unknown as Lists };
  }

  private readHead(version: unknown, row: unknown, counts: unknown): void {
    if (version !== VERSION) {
      throw new SchemaError(`the snapshot has version ${String(version).slice(0, 16)}, not ${VERSION}`);
    }
    this.head = fromRow(ChatFacts, row, 'the head');
    this.expected = Counts.read([counts], 0, 'counts');
    this.consistency.position = this.head.position;
  }

  private readItems(list: ListFormat, row: unknown): void {
    if (this.keepsItems) shareStrings([row], this.strings);
    const items = listOf(list.row).read([row], 0, list.name);
    addCount(this.found, list.name, items.length);
    for (const item of items) {
      if (this.checksReferences) list.check(item, this.consistency);
      if (this.keepsItems) this.lists[list.name]?.push(item);
    }
  }
}

// ---- Consistency between the parts --------------------------------------------------------------------------------

/** Checks references within a snapshot. It must get the people first, then sessions, then rooms. Its methods throw SchemaError. */
class Consistency implements SnapshotCheck {
  position = 0;
  /** The keys seen so far, by category, to detect duplicates. */
  private readonly seen = new Map<string, Set<string>>();
  /** Rooms that a person's record refers to but that have not been read from the snapshot yet, each with one member's nick. */
  private readonly awaited = new Map<string, string>();
  private readonly messages = new Map<string, number>();

  addPerson({ key, nick, devices, revoked, code, rooms }: Person): void {
    this.once('person', key);
    this.once('nick', fold(nick));
    for (const device of [...devices.map((one) => one.key), ...revoked]) this.once('device', device);
    if (code !== '') this.once('code for a device', code);
    for (const room of rooms.keys()) if (!this.awaited.has(room)) this.awaited.set(room, nick);
  }

  addSession(session: Session): void {
    const { id, person, since } = session;
    this.once('session', id);
    if (!this.isPerson(person) && !isReader(person))
      throw new SchemaError(`session ${id} in the snapshot belongs to a person who does not exist`);
    if (since > this.position) throw new SchemaError(`session ${id} refers to a log position after the snapshot`);
    checkOutcomes(session);
  }

  addRoom(room: Of<typeof StoredRoom>): void {
    const { key, messages, lastPosition } = room;
    this.once('room', key);
    for (const name of namesOf(room)) this.once('name of a room', name);
    if (lastPosition > this.position) throw new SchemaError(`room ${key} refers to a log position after the snapshot`);
    this.messages.set(key, messages);
    this.awaited.delete(key);
  }

  end(): void {
    for (const [room, nick] of this.awaited) throw new SchemaError(`${nick} is in ${room}, which does not exist`);
  }

  messagesOf(room: string): number {
    return this.messages.get(room) ?? 0;
  }

  private isPerson(key: PersonKey): boolean {
    return this.seen.get('person')?.has(key) ?? false;
  }

  once(what: string, key: string): void {
    const keys = this.seen.get(what) ?? new Set();
    if (keys.has(key)) throw new SchemaError(`the snapshot has a ${what} twice`);
    this.seen.set(what, keys.add(key));
  }

  oncePerPerson(what: string, key: PersonKey): void {
    this.once(what, key);
    if (!this.isPerson(key)) throw new SchemaError(`the snapshot has a ${what} of a person who does not exist`);
  }
}

/** Checks that the outcomes have no gap and end with the last command. */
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
