/** How far a person has read. All their devices share that, and others do not see it. */

import { count, text } from '../../lib/schema';
import { BOTS_FACTOR, botsInBudget, payerOf, totalOf } from '../budgets';
import { noSuchLine, notInRoom, roomOrConversation } from '../checks';
import { command, feature, internal, listed, query, type Result } from '../feature';
import type { PersonKey } from '../ids';
import { MAX_MARKERS_OF_ONE } from '../read-markers';
import type { ChatState } from '../state';
import { mayRead } from '../visibility';

/** How many conversations with unread lines are listed: the latest ones. */
const MAX_UNREAD = 256;

/** Moves a marker forward. It stays where it is if the person has read farther on another device. */
const read = command('read', { room: text, index: count }, ({ state, person }, { room: name, index }): Result => {
  const room = roomOrConversation(state, person, name);
  if (!room) return notInRoom(name);
  if (index > room.lines) return noSuchLine(room, name, index);
  state.advanceMarker(person.key, { room: room.key, index }, maxMarkersOf(state, person.key));
});

/** Once the bots of a budget have too many markers together, a new one replaces the oldest of the same bot. */
function maxMarkersOf(state: ChatState, key: PersonKey): number {
  const countOf = (account: PersonKey) => state.markers.of(account).length;
  const isFull =
    payerOf(state, key) !== key && totalOf(botsInBudget(state, key), countOf) >= BOTS_FACTOR * MAX_MARKERS_OF_ONE;
  return isFull ? Math.max(1, countOf(key)) : MAX_MARKERS_OF_ONE;
}

/** The index of the last line read in each room, in the order in which the rooms were last read. */
const markers = query(
  'markers',
  { room: text, index: count },
  {
    answer: ({ state, person }) =>
      state.markers
        .of(person)
        .filter(({ room }) => mayRead(state, person, room))
        .map(({ room, index }) => ({ room: state.nameFor(person, room), index })),
    words: (rows) =>
      listed(
        'how far you have read',
        rows.map(({ room, index }) => `${room}: line ${index}`),
      ),
  },
);

export const readMarkers = feature({ commands: [internal(read)], queries: [markers] });

/** A room as its reader finds it. */
export interface OwnRoom {
  readonly name: string;
  readonly lines: number;
  /** The index of the last line that the person has read; 0: none. */
  readonly read: number;
}

/** The rooms that a person is in, and their conversations with lines that they have not read. */
export function listOwnRooms(state: ChatState, key: PersonKey): readonly OwnRoom[] {
  const read = new Map(state.markers.of(key).map(({ room, index }) => [room, index]));
  const stateOf = (room: string) => {
    const lines = state.roomsByKey.get(room)?.lines ?? 0;
    return { name: state.nameFor(key, room), lines, read: read.get(room) ?? 0 };
  };
  const rooms = Array.from(state.people.get(key)?.rooms.keys() ?? [], stateOf);
  const unread = state
    .conversations(key)
    .map(stateOf)
    .filter((room) => room.read < room.lines);
  return [...rooms, ...unread.slice(-MAX_UNREAD)];
}
