/** Read markers: how far a person has read in each room. They are shared by the person's devices, and hidden from other people. */

import { mapOfPairs, pairsOf } from '../../lib/compact';
import { count, countFrom, flatListOf, type Of, record, SchemaError, text } from '../../lib/schema';
import { notInRoom, roomOrConversation } from '../access/preconditions';
import { mayRead } from '../access/visibility';
import type { Request } from '../application';
import { command, feature, listed, query, type Result } from '../feature';
import { PersonKey } from '../ids';
import { isConversation } from '../names';
import { isBot, type Person } from '../people/people';
import { refuse } from '../refusals';
import { conversationOf, maxRoomKeyUnits } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import type { Table, TableFormat } from '../state/table';
import { Pushes } from './push';

/** How far a person has read in one room. */
export interface ReadMarker {
  /** The room's key. */
  readonly room: string;
  /** The index of the last message read. */
  readonly index: number;
}

/** How many markers one row of a snapshot holds. */
export const MARKERS_PER_ROW = 256;

/** How far one person has read in each room. In `markers`, room keys and indexes alternate. */
const MarkersOf = record({ key: PersonKey, markers: flatListOf({ room: text, index: count }) });
type MarkersOf = Of<typeof MarkersOf>;

function formatOf(name: string, what: string): TableFormat<MarkersOf> {
  return {
    name,
    row: MarkersOf,
    check({ key, markers }, snapshot) {
      // A person's markers continue in another row only after a full one.
      if (markers.length / 2 < MARKERS_PER_ROW) snapshot.once(`person with ${what}s`, key);
      const byRoom = mapOfPairs(markers);
      if (byRoom.size < markers.length / 2)
        throw new SchemaError(`the snapshot has a ${what} of ${key} in a room twice`);
      for (const [room, index] of byRoom)
        if (index > snapshot.messagesOf(room))
          throw new SchemaError(`the snapshot has a ${what} of ${key} beyond the last message of its room`);
    },
    bounds: (limits) => ({ [`${name}.markers`]: MARKERS_PER_ROW, [`${name}.markers.room`]: maxRoomKeyUnits(limits) }),
  };
}

/** One person's markers, as snapshot rows, as a map, or both. */
interface OwnMarkers {
  /** Empty if a marker has changed since the last snapshot. */
  rows: readonly MarkersOf[];
  /** Built on first use and dropped at each snapshot, because it takes more memory than the rows. */
  byRoom: Map<string, number> | undefined;
}

/** One message index per person and room. It lives as long as the membership, so the limits on memberships bound the table. */
class Markers implements Table<MarkersOf> {
  /** The markers of each person. */
  private readonly byKey = new Map<PersonKey, OwnMarkers>();

  constructor(protected readonly state: ChatState) {}

  restore(rows: readonly MarkersOf[]): void {
    for (const row of rows) {
      this.byKey.set(row.key, { rows: this.byKey.get(row.key)?.rows.concat(row) ?? [row], byRoom: undefined });
    }
  }

  rows(): readonly MarkersOf[] {
    const rows: MarkersOf[] = [];
    for (const [key, own] of this.byKey) {
      const changed = own.byRoom && own.rows.length === 0 ? pairsOf(own.byRoom) : [];
      for (let at = 0; at < changed.length; at += 2 * MARKERS_PER_ROW)
        own.rows = own.rows.concat({ key, markers: changed.slice(at, at + 2 * MARKERS_PER_ROW) });
      own.byRoom = undefined;
      rows.push(...own.rows);
    }
    return rows;
  }

  of(key: PersonKey): readonly ReadMarker[] {
    return Array.from(this.byRoom(key) ?? [], ([room, index]) => ({ room, index }));
  }

  /** @returns undefined if the person has no marker in the room with this key */
  indexOf(key: PersonKey, room: string): number | undefined {
    return this.byRoom(key)?.get(room);
  }

  set(key: PersonKey, { room, index }: ReadMarker): void {
    const byRoom = this.byRoom(key) ?? new Map<string, number>();
    this.byKey.set(key, { rows: [], byRoom: byRoom.set(room, index) });
    this.state.note(`${key} read ${room} ${index}`);
  }

  onRoomLeft(key: PersonKey, room: string): void {
    this.remove(key, room);
  }

  onPersonRemoved(person: Person): void {
    if (isBot(person)) this.onPersonForgotten(person.key);
  }

  onPersonForgotten(key: PersonKey): void {
    for (const { room } of this.of(key)) this.remove(key, room);
  }

  /** Drops the markers of a removed conversation. Other rooms are removed only if they never had messages, so have none. */
  onRoomRemoved(room: string): void {
    if (isConversation(room)) for (const key of conversationOf(room)) this.remove(key, room);
  }

  private remove(key: PersonKey, room: string): void {
    const byRoom = this.byRoom(key);
    if (!byRoom?.delete(room)) return;
    if (byRoom.size === 0) this.byKey.delete(key);
    else this.byKey.set(key, { rows: [], byRoom });
  }

  private byRoom(key: PersonKey): Map<string, number> | undefined {
    const own = this.byKey.get(key);
    if (own) own.byRoom ??= mapOfPairs(own.rows.flatMap(({ markers }) => markers));
    return own?.byRoom;
  }
}

/** The last message that each person has read in each room. Without a marker, everything before their join counts as read. */
export class ReadMarkers extends Markers {
  static readonly format = formatOf('markers', 'read marker');

  /** Moves a marker forward, never back. */
  advance(key: PersonKey, { room, index }: ReadMarker): void {
    if (index <= (this.indexOf(key, room) ?? 0)) return;
    this.set(key, { room, index });
    this.state.table(Pushes).touch(key);
  }
}

/** The last message of each conversation that a person has closed. A later message brings the conversation back. */
export class ClosedConversations extends Markers {
  static readonly format = formatOf('closedConversations', 'closed conversation');
}

/** Checks that a command names a message in one of the sender's rooms, applies `change`, and tells the sender's devices. */
export function changeMarker(
  request: Request,
  { room: name, index }: ReadMarker,
  change: (marker: ReadMarker) => void,
): Result {
  const { application, state, person } = request;
  const room = roomOrConversation(state, person, name);
  if (!room) return notInRoom(name);
  if (index > room.messages) return refuse('no-such-message', name, room.messages, index);
  change({ room: room.key, index });
  application.onAttentionChanged(person.key, room.key);
}

/** Moves a read marker forward. It has no effect if the person has already read farther on another device. */
const read = command(
  'read',
  { room: text, index: count },
  (request, sent): Result =>
    changeMarker(request, sent, (marker) => {
      const { state, person } = request;
      state.table(ReadMarkers).advance(person.key, marker);
      for (const table of state.tables) table.onRoomRead?.(person, marker.room, marker.index);
    }),
);

/** Moves a read marker back, so that this message and all later ones are unread. */
const markUnread = command('mark-unread', { room: text, index: countFrom(1) }, (request, sent): Result => {
  const [markers, { key }] = [request.state.table(ReadMarkers), request.person];
  return changeMarker(request, sent, ({ room, index }) => {
    if (index <= (markers.indexOf(key, room) ?? 0)) markers.set(key, { room, index: index - 1 });
  });
});

/** Marks a conversation as read up to `index`, and removes it from the sender's sidebar until it has a later message. */
const closeConversation = command('close-conversation', { room: text, index: count }, (request, sent): Result => {
  const { state, person } = request;
  if (!isConversation(sent.room)) return refuse('not-a-conversation');
  return changeMarker(request, sent, (marker) => {
    state.table(ReadMarkers).advance(person.key, marker);
    state.table(ClosedConversations).set(person.key, marker);
  });
});

const markers = query('markers', {
  summary: 'the last message that you have read in each room, in the order in which you read the rooms',
  row: { room: text, index: count },
  answer: ({ state, person }) =>
    state
      .table(ReadMarkers)
      .of(person)
      .filter(({ room }) => mayRead(state, person, room))
      .map(({ room, index }) => ({ room: state.nameFor(person, room), index })),
  format: (rows) => listed('how far you have read', rows, ({ room, index }) => `${room}: message ${index}`),
});

export const readMarkers = feature({
  commands: [read, markUnread, closeConversation],
  queries: [markers],
  tables: [ReadMarkers, ClosedConversations],
});

/** A room with one person's read state. */
export interface OwnRoom {
  readonly name: string;
  readonly messages: number;
  /** The index of the last message that the person has read; 0 for none. */
  readonly read: number;
}

/** The rooms that a person is in, plus the newest `max` of their conversations that have unread messages. */
export function listOwnRooms(state: ChatState, key: PersonKey, max: number): readonly OwnRoom[] {
  const stateOf = (room: string) => {
    const messages = state.roomsByKey.get(room)?.messages ?? 0;
    return { name: state.nameFor(key, room), messages, read: state.table(ReadMarkers).indexOf(key, room) ?? 0 };
  };
  const rooms = Array.from(state.people.get(key)?.rooms.keys() ?? [], stateOf);
  const unread = state
    .conversations(key)
    .filter((room) => mayRead(state, key, room))
    .map(stateOf)
    .filter((room) => room.read < room.messages);
  return [...rooms, ...unread.slice(-max)];
}
