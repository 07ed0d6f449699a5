/** Read markers: how far a person has read in each room. They are shared by the person's devices, and hidden from other people. */

import { count, listOf, type Of, record, SchemaError, text } from '../../lib/schema';
import { BOTS_FACTOR, botsInBudget, payerOf, totalOf } from '../budgets';
import { command, feature, internal, listed, query, type Result } from '../feature';
import { PersonKey } from '../ids';
import { isConversation } from '../names';
import { isBot, type Person } from '../people';
import { noSuchMessage, notInRoom, roomOrConversation } from '../preconditions';
import { conversationOf, maxRoomKeyUnits } from '../rooms';
import type { ChatState } from '../state';
import type { Table, TableFormat } from '../table';
import { mayRead } from '../visibility';
import { Pushes } from './push';

/** At most this many conversations with unread messages are listed, the newest ones. */
const MAX_UNREAD = 256;

/** How far a person has read in one room. */
export const ReadMarker = record({
  /** The room's key. */
  room: text,
  /** The index of the last message read. */
  index: count,
});
export type ReadMarker = Of<typeof ReadMarker>;

/** The maximum number of read markers per person. Beyond that, the least recently changed marker is evicted. */
export const MAX_MARKERS_OF_ONE = 256;
/** The maximum number of read markers in the cluster, in 0.2.0 compatibility mode. */
export const LEGACY_MAX_MARKERS = 200_000;

/** How far one person has read in each room. */
const MarkersOf = record({ key: PersonKey, markers: listOf(ReadMarker) });
type MarkersOf = Of<typeof MarkersOf>;

export class ReadMarkers implements Table<MarkersOf> {
  static readonly format: TableFormat<MarkersOf> = {
    name: 'markers',
    row: MarkersOf,
    check({ key, markers }, snapshot) {
      snapshot.once('person with read markers', key);
      if (new Set(markers.map(({ room }) => room)).size < markers.length)
        throw new SchemaError(`the snapshot has a read marker of ${key} in a room twice`);
      if (markers.some(({ room, index }) => index > snapshot.messagesOf(room)))
        throw new SchemaError(`the snapshot has a read marker of ${key} beyond the last message of its room`);
    },
    bounds: (limits) => ({ 'markers.markers': MAX_MARKERS_OF_ONE, 'markers.markers.room': maxRoomKeyUnits(limits) }),
  };

  /** The markers of each person. People and markers are both ordered by last change. The lists are replaced, never mutated. */
  private readonly byKey = new Map<PersonKey, readonly ReadMarker[]>();
  /** How many markers all people have together. */
  size = 0;

  constructor(private readonly state: ChatState) {}

  restore(rows: readonly MarkersOf[]): void {
    for (const { key, markers } of rows) this.put(key, markers);
  }

  rows(): readonly MarkersOf[] {
    return Array.from(this.byKey, ([key, markers]) => ({ key, markers }));
  }

  of(key: PersonKey): readonly ReadMarker[] {
    return this.byKey.get(key) ?? [];
  }

  /** Moves a marker forward, never back. @param max how many markers the person may keep */
  advance(key: PersonKey, { room, index }: ReadMarker, max = MAX_MARKERS_OF_ONE): void {
    const known = this.of(key);
    if (index <= (known.find((marker) => marker.room === room)?.index ?? 0)) return;
    // Removing the entry first moves the person to the end of the table.
    this.put(key, []);
    this.put(key, [...known.filter((marker) => marker.room !== room), { room, index }].slice(-max));
    if (this.state.isLegacy && this.size > LEGACY_MAX_MARKERS) this.evictOldest();
    this.state.note(`${key} read ${room} ${index}`);
    this.state.table(Pushes).touch(key);
  }

  onPersonRemoved(person: Person): void {
    if (isBot(person) && !this.state.isLegacy) this.put(person.key, []);
  }

  onPersonForgotten(key: PersonKey): void {
    this.put(key, []);
  }

  /** Drops the read markers of a removed conversation. Other rooms are removed only if they never had messages, so have none. */
  onRoomRemoved(room: string): void {
    if (!isConversation(room)) return;
    const isKept = (marker: ReadMarker) => marker.room !== room;
    for (const key of conversationOf(room)) this.put(key, this.of(key).filter(isKept));
  }

  /** In 0.2.0 compatibility mode, a full table evicts the oldest marker of the person who read least recently. */
  private evictOldest(): void {
    const [key = ''] = this.byKey.keys();
    this.put(key, this.of(key).slice(1));
  }

  private put(key: PersonKey, markers: readonly ReadMarker[]): void {
    this.size += markers.length - this.of(key).length;
    if (markers.length > 0) this.byKey.set(key, markers);
    else this.byKey.delete(key);
  }
}

/** Moves a read marker forward. It has no effect if the person has already read farther on another device. */
const read = command('read', { room: text, index: count }, ({ state, person }, { room: name, index }): Result => {
  const room = roomOrConversation(state, person, name);
  if (!room) return notInRoom(name);
  if (index > room.messages) return noSuchMessage(room, name, index);
  state.table(ReadMarkers).advance(person.key, { room: room.key, index }, maxMarkersOf(state, person.key));
});

/** How many read markers an account may keep. If an owner's bots are at their shared limit, a bot can only replace old ones. */
function maxMarkersOf(state: ChatState, key: PersonKey): number {
  const countOf = (account: PersonKey) => state.table(ReadMarkers).of(account).length;
  const isFull =
    payerOf(state, key) !== key && totalOf(botsInBudget(state, key), countOf) >= BOTS_FACTOR * MAX_MARKERS_OF_ONE;
  return isFull ? Math.max(1, countOf(key)) : MAX_MARKERS_OF_ONE;
}

/** Returns the index of the last message read in each room, in the order in which the rooms were last read. */
const markers = query('markers', {
  row: { room: text, index: count },
  answer: ({ state, person }) =>
    state
      .table(ReadMarkers)
      .of(person)
      .filter(({ room }) => mayRead(state, person, room))
      .map(({ room, index }) => ({ room: state.nameFor(person, room), index })),
  format: (rows) => listed('how far you have read', rows, ({ room, index }) => `${room}: message ${index}`),
});

export const readMarkers = feature({ commands: [internal(read)], queries: [markers], tables: [ReadMarkers] });

/** A room with one person's read state. */
export interface OwnRoom {
  readonly name: string;
  readonly messages: number;
  /** The index of the last message that the person has read; 0 for none. */
  readonly read: number;
}

/** The rooms that a person is in, plus their conversations that have unread messages. */
export function listOwnRooms(state: ChatState, key: PersonKey): readonly OwnRoom[] {
  const markers = state.table(ReadMarkers).of(key);
  const read = new Map(markers.map(({ room, index }) => [room, index]));
  const stateOf = (room: string) => {
    const messages = state.roomsByKey.get(room)?.messages ?? 0;
    return { name: state.nameFor(key, room), messages, read: read.get(room) ?? 0 };
  };
  const rooms = Array.from(state.people.get(key)?.rooms.keys() ?? [], stateOf);
  const unread = state
    .conversations(key)
    .map(stateOf)
    .filter((room) => room.read < room.messages);
  return [...rooms, ...unread.slice(-MAX_UNREAD)];
}
