/**
 * Snapshots of the chat. A snapshot is a list of chunks, which the caller packs one at a time while the service
 * continues: a head, then people, sessions, rooms, read markers, files, used keys, locks, subscribers and own budgets in the order in which
 * the state has them, then an end.
 */

import { count, fromRow, listOf, type Of, record, type Schema, SchemaError, text, toRow } from '../lib/schema';
import { AccessRules } from './access';
import { ClusterRecord } from './cluster';
import { Epoch } from './epochs';
import { LastErasure, StoredErasure } from './erasure';
import { UsedKey } from './exactly-once';
import { StoredFile } from './files';
import { isReader, PersonKey, SessionId } from './ids';
import { PresentLimits } from './limits';
import { Lock } from './locks';
import { fold } from './names';
import { Person } from './people';
import { PushSender, Subscriber } from './pushes';
import { ReadMarker } from './read-markers';
import { namesOf, StoredRoom } from './rooms';
import { Session } from './sessions';

const VERSION = 15;

/** A chunk is full once it has about this many bytes. This keeps each step short; the reader takes chunks of any size. */
const CHUNK_BYTES = 64 * 1024;
/** What a value is taken to need, besides the characters of a text. */
const VALUE_BYTES = 8;

/** How far one person has read in each room. */
const MarkersOf = record({ key: PersonKey, markers: listOf(ReadMarker) });

const OwnBudget = record({ key: PersonKey });

/** All of the state that is no long list. */
export const ChatFacts = record({
  birth: text,
  position: count,
  time: count,
  steady: count,
  chain: text,
  limits: PresentLimits,
  /** In the order in which they began. */
  epochs: listOf(Epoch),
  access: AccessRules,
  cluster: ClusterRecord,
  lastNumber: count,
  /** The latest sessions that ended after they had sent commands. */
  ended: listOf(SessionId),
  unerased: StoredErasure,
  lastErasure: LastErasure,
  pushSender: PushSender,
});
export type ChatFacts = Of<typeof ChatFacts>;

/** The whole state of the chat. Lists are in the order in which their items were added or last changed. */
export interface ChatImage extends ChatFacts {
  readonly people: readonly Person[];
  readonly sessions: readonly Session[];
  readonly rooms: readonly Of<typeof StoredRoom>[];
  readonly markers: readonly Of<typeof MarkersOf>[];
  readonly files: readonly StoredFile[];
  readonly usedKeys: readonly UsedKey[];
  readonly locks: readonly Lock[];
  readonly subscribers: readonly Subscriber[];
  readonly ownBudgets: readonly Of<typeof OwnBudget>[];
}

/** The lists of an image, in the order in which chunks have them. */
export const LISTS = {
  people: Person,
  sessions: Session,
  rooms: StoredRoom,
  markers: MarkersOf,
  files: StoredFile,
  usedKeys: UsedKey,
  locks: Lock,
  subscribers: Subscriber,
  ownBudgets: OwnBudget,
} as const;
const NAMES = Object.keys(LISTS) as readonly ListName[];
type ListName = keyof typeof LISTS;
/** How many lists 0.2.0 has. Later ones are not counted in the head while they are empty, so both versions write the same bytes. */
const FIRST_LISTS = 8;

/**
 * `[0, version, head, how many items each list has]`, then `[number, list, items]` for some items each, then
 * `[number, END]`.
 */
export type Chunk = readonly unknown[];
const END = 'end';
const Counts = listOf(count, NAMES.length);

/** Turns an image into chunks. Nobody may change the objects of the image. */
export class SnapshotWalk {
  private chunks = 0;
  /** The index of the present list, and how many of its items are done. */
  private list = 0;
  private done = 0;
  private ended = false;

  constructor(private readonly image: ChatImage) {}

  /**
   * The next chunk; undefined after the last one.
   * @param items how many items it may have; it has at least one
   */
  next(items: number): Chunk | undefined {
    if (this.ended) return undefined;
    const number = this.chunks;
    this.chunks += 1;
    if (number === 0) {
      const counts = NAMES.map((name) => this.image[name].length);
      while (counts.length > FIRST_LISTS && counts.at(-1) === 0) counts.pop();
      return [number, VERSION, toRow(ChatFacts, this.image), counts];
    }
    for (let name = NAMES[this.list]; name; name = NAMES[this.list]) {
      if (this.done < this.image[name].length) return [number, name, this.some(name, items)];
      this.list += 1;
      this.done = 0;
    }
    this.ended = true;
    return [number, END];
  }

  /** The next items of a list, all in one row. */
  private some(name: ListName, items: number): readonly unknown[] {
    const all: readonly unknown[] = this.image[name];
    const schema: Schema<unknown> = LISTS[name];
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

function sizeOf(value: unknown): number {
  if (typeof value === 'string') return VALUE_BYTES + value.length;
  return Array.isArray(value) ? value.reduce((sum: number, one) => sum + sizeOf(one), VALUE_BYTES) : VALUE_BYTES;
}

/**
 * Reads all chunks of a SnapshotWalk.
 * @throws SchemaError if they are not one complete and consistent snapshot, in order
 */
export function readSnapshot(chunks: Iterable<unknown>): ChatImage {
  const lists = emptyLists();
  const reader = new SnapshotReader(lists);
  for (const chunk of chunks) reader.add(chunk);
  return { ...reader.end(), ...lists };
}

type Items = { readonly [Name in ListName]: Of<(typeof LISTS)[Name]> };
type Lists = { readonly [Name in ListName]: Items[Name][] };

export function emptyLists(): Lists {
  return Object.fromEntries(NAMES.map((name) => [name, []])) as unknown as Lists;
}

/** Reads and checks one chunk at a time, so that a snapshot can be checked while the service continues. */
export class SnapshotReader {
  private chunks = 0;
  private ended = false;
  private head: ChatFacts | undefined;
  /** How many items each list should have, and how many were read. */
  private expected: readonly number[] = [];
  private readonly found = NAMES.map(() => 0);
  private readonly consistency = new Consistency();

  /** @param lists get the items; without them these are only checked */
  constructor(private readonly lists?: Lists) {}

  /** @throws SchemaError */
  add(chunk: unknown): void {
    const [number, kind, row, more]: Chunk = Array.isArray(chunk) ? chunk : [];
    const what = `chunk ${this.chunks} of the snapshot`;
    if (this.ended || number !== this.chunks) throw new SchemaError(`${what} is missing or out of place`);
    this.chunks += 1;
    if (!this.head) this.readHead(kind, row, more);
    else if (kind === END) this.ended = true;
    else {
      const name = NAMES.find((one) => one === kind);
      if (!name) throw new SchemaError(`${what} is of an unknown kind`);
      this.readItems(name, row);
    }
  }

  /** To be called after the last chunk. @throws SchemaError */
  end(): ChatFacts {
    if (!this.head || !this.ended) throw new SchemaError('the snapshot has no end');
    for (const [at, name] of NAMES.entries()) {
      const [found, expected] = [this.found[at], this.expected[at] ?? 0];
      if (found !== expected) throw new SchemaError(`the snapshot has ${found} ${name}, not ${expected}`);
    }
    this.consistency.end();
    return this.head;
  }

  private readHead(version: unknown, row: unknown, counts: unknown): void {
    if (version !== VERSION) {
      throw new SchemaError(`the snapshot has version ${String(version).slice(0, 16)}, not ${VERSION}`);
    }
    this.head = fromRow(ChatFacts, row, 'the head');
    this.expected = Counts.read([counts], 0, 'counts');
    this.consistency.position = this.head.position;
  }

  private readItems(name: ListName, row: unknown): void {
    const items = listOf(LISTS[name] as Schema<unknown>).read([row], 0, name);
    const at = NAMES.indexOf(name);
    this.found[at] = (this.found[at] as number) + items.length;
    for (const item of items) {
      this.consistency[name](item as never);
      this.lists?.[name].push(item as never);
    }
  }
}

// ---- Consistency between the parts --------------------------------------------------------------------------------

/** Has a method for each list, which gets its items. The lists come in the order of `LISTS`. All throw SchemaError. */
class Consistency {
  position = 0;
  /** The keys that were seen, by what they name. */
  private readonly seen = new Map<string, Set<string>>();
  /** Rooms that have a member and were not seen yet, each with the nick of one member. */
  private readonly awaited = new Map<string, string>();
  private readonly lines = new Map<string, number>();

  people({ key, nick, devices, revoked, code, rooms }: Person): void {
    this.once('person', key);
    this.once('nick', fold(nick));
    for (const device of [...devices.map((one) => one.key), ...revoked]) this.once('device', device);
    if (code !== '') this.once('code for a device', code);
    for (const room of rooms.keys()) if (!this.awaited.has(room)) this.awaited.set(room, nick);
  }

  sessions(session: Session): void {
    const { id, person, since } = session;
    this.once('session', id);
    if (!this.isPerson(person) && !isReader(person)) throw new SchemaError(`session ${id} belongs to nobody`);
    if (since > this.position) throw new SchemaError(`session ${id} is ahead of the snapshot`);
    checkOutcomes(session);
  }

  rooms(room: Items['rooms']): void {
    const { key, lines, lastPosition } = room;
    if (this.lines.has(key)) throw twice('room');
    for (const name of namesOf(room)) this.once('name of a room', name);
    if (lastPosition > this.position) throw new SchemaError(`room ${key} is ahead of the snapshot`);
    this.lines.set(key, lines);
    this.awaited.delete(key);
  }

  markers({ key, markers }: Items['markers']): void {
    this.once('person with read markers', key);
    if (hasRoomTwice(markers)) throw twice(`read marker of ${key} in a room`);
    if (markers.some(({ room, index }) => index > (this.lines.get(room) ?? 0))) {
      throw new SchemaError(`a read marker of ${key} is ahead of its room`);
    }
  }

  files({ id, room, line }: StoredFile): void {
    this.once('file', id);
    if (line > (this.lines.get(room) ?? 0)) throw new SchemaError(`a file is ahead of its room ${room}`);
  }

  usedKeys({ person, key }: UsedKey): void {
    this.once('used key', person + key);
  }

  locks({ name, claims }: Lock): void {
    this.once('lock', name);
    if (!claims[0]?.fence) throw new SchemaError(`the lock ${name} has no holder`);
  }

  subscribers({ person, subscriptions }: Subscriber): void {
    this.once('subscriber', person);
    if (!this.isPerson(person)) throw new SchemaError('a subscription belongs to nobody');
    for (const { number } of subscriptions) this.once('subscription', String(number));
  }

  ownBudgets({ key }: Items['ownBudgets']): void {
    this.once('budget', key);
    if (!this.isPerson(key)) throw new SchemaError('a budget belongs to nobody');
  }

  end(): void {
    for (const [room, nick] of this.awaited) throw new SchemaError(`${nick} is in ${room}, which does not exist`);
  }

  private isPerson(key: PersonKey): boolean {
    return this.seen.get('person')?.has(key) ?? false;
  }

  private once(what: string, key: string): void {
    const keys = this.seen.get(what) ?? new Set();
    if (keys.has(key)) throw twice(what);
    this.seen.set(what, keys.add(key));
  }
}

function hasRoomTwice(items: readonly { readonly room: string }[]): boolean {
  return new Set(items.map(({ room }) => room)).size < items.length;
}

function twice(what: string): SchemaError {
  return new SchemaError(`the snapshot has a ${what} twice`);
}

/** Checks that the outcomes have no gap and end with the last command. */
function checkOutcomes({ id, lastSeq, outcomes }: Session): void {
  let through = outcomes.droppedThrough;
  let isWhole = true;
  for (const { firstSeq, count: length } of outcomes) {
    // Part of the first run may be dropped.
    const follows = through === outcomes.droppedThrough ? firstSeq <= through + 1 : firstSeq === through + 1;
    isWhole &&= follows && firstSeq + length > through + 1;
    through = firstSeq + length - 1;
  }
  if (!isWhole || through !== lastSeq)
    throw new SchemaError(`the outcomes of session ${id} do not reach its last command`);
}
