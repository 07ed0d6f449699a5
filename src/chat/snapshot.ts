/**
 * Snapshots of the chat. A snapshot is a list of chunks, which the caller packs one at a time while the service
 * continues: a head, then rulings, claims, people, sessions, rooms and read markers in the order in which the state has
 * them, then an end.
 */

import { count, fromRow, listOf, type Of, oneOf, record, type Schema, SchemaError, text, toRow } from '../lib/schema';
import { ClusterRecord } from './cluster';
import { ACCESS_MODES, AccessRules, PersonKey } from './commands';
import { Epoch } from './epochs';
import { PresentLimits } from './limits';
import { fold } from './names';
import { Claim } from './nicks';
import { Person } from './people';
import { Ruling } from './permissions';
import { ReadMarker } from './read-markers';
import { StoredRoom } from './rooms';
import { Session } from './sessions';

const VERSION = 10;

/** A chunk is full once the lists of its items have this many entries together. */
const CHUNK_ENTRIES = 4096;

/** How far one person has read in each room. */
const MarkersOf = record({ key: PersonKey, markers: listOf(ReadMarker) });

const Head = record({
  birth: text,
  position: count,
  time: count,
  steady: count,
  chain: text,
  limits: PresentLimits,
  /** In the order in which they began. */
  epochs: listOf(Epoch),
  rules: AccessRules,
  /** The access mode that an operator set; '' for that of the rules. */
  mode: oneOf(['', ...ACCESS_MODES]),
  cluster: ClusterRecord,
});

/** The whole state of the chat. Lists are in the order in which their items were added or last changed. */
export interface ChatImage extends Of<typeof Head> {
  readonly rulings: readonly Ruling[];
  readonly claims: readonly Claim[];
  readonly people: readonly Person[];
  readonly sessions: readonly Session[];
  readonly rooms: readonly Of<typeof StoredRoom>[];
  readonly markers: readonly Of<typeof MarkersOf>[];
}

/** The lists of an image, in the order in which chunks have them. */
const LISTS = {
  rulings: Ruling,
  claims: Claim,
  people: Person,
  sessions: Session,
  rooms: StoredRoom,
  markers: MarkersOf,
} as const;
const NAMES = Object.keys(LISTS) as readonly ListName[];
type ListName = keyof typeof LISTS;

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
      return [number, VERSION, toRow(Head, this.image), counts];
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
    let entries = 0;
    do {
      schema.write(all[this.done], row);
      this.done += 1;
      for (const value of row.slice(-schema.width)) if (Array.isArray(value)) entries += value.length;
    } while (this.done < end && entries < CHUNK_ENTRIES);
    return row;
  }
}

/**
 * Reads all chunks of a SnapshotWalk.
 * @throws SchemaError if they are not one complete and consistent snapshot, in order
 */
export function readSnapshot(chunks: Iterable<unknown>): ChatImage {
  const lists: { readonly [Name in ListName]: Of<(typeof LISTS)[Name]>[] } = {
    rulings: [],
    claims: [],
    people: [],
    sessions: [],
    rooms: [],
    markers: [],
  };
  let head: Of<typeof Head> | undefined;
  let counts: readonly number[] = [];
  let number = 0;
  let ended = false;
  for (const chunk of chunks) {
    const [found, kind, row, more]: Chunk = Array.isArray(chunk) ? chunk : [];
    if (ended || found !== number) throw new SchemaError(`chunk ${number} of the snapshot is missing or out of place`);
    if (number === 0) {
      if (kind !== VERSION)
        throw new SchemaError(`the snapshot has version ${String(kind).slice(0, 16)}, not ${VERSION}`);
      head = fromRow(Head, row, 'the head');
      counts = Counts.read([more], 0, 'counts');
    } else if (kind === END) ended = true;
    else {
      const name = NAMES.find((one) => one === kind);
      if (!name) throw new SchemaError(`chunk ${number} of the snapshot is of an unknown kind`);
      const items = listOf(LISTS[name] as Schema<unknown>).read([row], 0, name);
      for (const item of items) (lists[name] as unknown[]).push(item);
    }
    number += 1;
  }
  if (!head || !ended) throw new SchemaError('the snapshot has no end');
  for (const [at, name] of NAMES.entries()) {
    const { length } = lists[name];
    if (length !== counts[at]) throw new SchemaError(`the snapshot has ${length} ${name}, not ${counts[at]}`);
  }
  const image = { ...head, ...lists };
  check(image);
  return image;
}

// ---- Consistency between the parts --------------------------------------------------------------------------------

function check({ position, rulings, claims, people, sessions, rooms, markers }: ChatImage): void {
  once('ruling', rulings, ({ kind, key }) => `${kind} ${key}`);
  once('claimed nick', claims, ({ nick }) => fold(nick));
  once('person', people, ({ key }) => key);
  once('nick', people, ({ nick }) => fold(nick));
  once(
    'device',
    people.flatMap(({ devices, removed }) => [...devices.map(({ key }) => key), ...removed]),
    (key) => key,
  );
  once(
    'code for a device',
    people.filter(({ code }) => code !== ''),
    ({ code }) => code,
  );
  for (const { key, drafts } of people) once(`draft of ${key} in a room`, drafts, ({ room }) => room);
  once('session', sessions, ({ id }) => id);
  once('room', rooms, ({ key }) => key);
  once('person with read markers', markers, ({ key }) => key);
  const roomsByKey = new Map(rooms.map((room) => [room.key, room]));
  const owners = new Map(claims.map(({ nick, key }) => [fold(nick), key]));
  const keys = new Set(people.map(({ key }) => key));
  const lost = claims.find(({ key }) => !keys.has(key));
  if (lost) throw new SchemaError(`the nick ${lost.nick} belongs to nobody`);
  for (const person of people) checkPerson(person, owners, roomsByKey);
  for (const session of sessions) {
    if (!keys.has(session.person)) throw new SchemaError(`session ${session.id} belongs to nobody`);
    if (session.since > position) throw new SchemaError(`session ${session.id} is ahead of the snapshot`);
    checkOutcomes(session);
  }
  for (const { key, lastPosition } of rooms) {
    if (lastPosition > position) throw new SchemaError(`room ${key} is ahead of the snapshot`);
  }
  for (const { key, markers: own } of markers) {
    once(`read marker of ${key} in a room`, own, ({ room }) => room);
    if (own.some(({ room, index }) => index > (roomsByKey.get(room)?.lines ?? 0))) {
      throw new SchemaError(`a read marker of ${key} is ahead of its room`);
    }
  }
}

function once<Item>(what: string, items: readonly Item[], keyOf: (item: Item) => string): void {
  if (new Set(items.map(keyOf)).size < items.length) throw new SchemaError(`the snapshot has a ${what} twice`);
}

function checkPerson(
  { key, nick, rooms }: Person,
  owners: ReadonlyMap<string, string>,
  roomsByKey: ReadonlyMap<string, unknown>,
): void {
  if (owners.get(fold(nick)) !== key) throw new SchemaError(`${nick} does not belong to whoever is called so`);
  const lost = [...rooms.keys()].find((room) => !roomsByKey.has(room));
  if (lost !== undefined) throw new SchemaError(`${nick} is in ${lost}, which does not exist`);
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
