/** Read markers: how far a person has read in each room. They are shared by the person's devices, and hidden from other people. */

import { mapOfPairs, valueInPairs, withPair } from '../../../lib/compact';
import { count, flag, flatListOf, optional, record, SchemaError, text } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { feature, listed, query, type Result, roomCommand } from '../../rules/feature';
import { noSuchMessage } from '../../rules/preconditions';
import { acknowledgeSecurityNotices, SecurityNotices, securityNoticesOn } from '../../rules/security-notices';
import { mayRead } from '../../rules/visibility';
import type { Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { type MessageId, table } from '../../state/table';
import type { Actor } from '../../values/actor';
import { PersonKey } from '../../values/ids';
import { MAX_IN_CONVERSATION } from '../../values/limits';
import { isConversation } from '../../values/names';
import { refuse } from '../../values/refusals';

/**
 * The kinds of marker. A `delivered` marker says that an IRC client has received the messages, although perhaps nobody
 * has read them. The gateway does not replay such messages to IRC clients.
 */
type MarkerKind = 'read' | 'delivered';
const IndexByRoom = flatListOf({ room: text, index: count });

/**
 * The last message that a person has read in each of their rooms. Without a marker, everything before their join counts as read.
 * A row for each marker would take several times the memory, so room keys and indexes alternate in one list.
 */
export const ReadMarkers = table('markers', {
  row: record({ key: PersonKey, read: IndexByRoom, delivered: IndexByRoom }),
  key: ({ key }) => key,
  defaults: { key: '', read: [], delivered: [] },
  bounds: (limits) => ({ rows: limits.people, read: limits.roomsPerPerson, delivered: limits.roomsPerPerson }),
  deleteOn: { personForgotten: ['key'] },
  check({ key, read: markers }, snapshot) {
    const byRoom = mapOfPairs(markers);
    if (byRoom.size < markers.length / 2)
      throw new SchemaError(`the snapshot has two read markers of ${key} for the same room`);
    for (const [room, index] of byRoom)
      if (index > snapshot.messagesOf(room))
        throw new SchemaError(`the snapshot has a read marker of ${key} beyond the last message of its room`);
  },
});

const IndexByPerson = flatListOf({ person: PersonKey, index: count }, MAX_IN_CONVERSATION);

/**
 * For each participant of a direct conversation: the last message that they have read, and the last message when they closed it. These
 * markers are stored with the conversation and not with the person, because others can start any number of conversations with them.
 */
export const ConversationMarkers = table('conversationMarkers', {
  row: record({ room: text, read: IndexByPerson, delivered: IndexByPerson, closed: IndexByPerson }),
  key: ({ room }) => room,
  defaults: { room: '', read: [], delivered: [], closed: [] },
  bounds: (limits) => ({ rows: limits.rooms }),
  deleteOn: { roomRemoved: ['key'] },
  check({ room, read, closed }, snapshot) {
    if ([...read, ...closed].some((one) => typeof one === 'number' && one > snapshot.messagesOf(room)))
      throw new SchemaError('the snapshot has a read marker beyond the last message of its conversation');
  },
});

/** The index of the last message that a person has read; undefined if they have no marker in the room with this key. */
export function markerOf(
  state: ChatState,
  key: PersonKey,
  room: string,
  kind: MarkerKind = 'read',
): number | undefined {
  return isConversation(room)
    ? valueInPairs(state.table(ConversationMarkers).of(room)[kind], key)
    : valueInPairs(state.table(ReadMarkers).of(key)[kind], room);
}

/** A person's read marker as one device sees it. If a security notice is unread on that device, the marker is moved back to before it. */
export function markerOn(state: ChatState, actor: Actor, room: string, kind?: MarkerKind): number | undefined {
  const marker = markerOf(state, actor.person, room, kind);
  return marker && Math.min(marker, ...securityNoticesOn(state, actor, room).map(({ index }) => index - 1));
}

/** The last message of a conversation when the person closed it, or 0. A later message brings the conversation back. */
export function closedThrough(state: ChatState, key: PersonKey, room: string): number {
  return valueInPairs(state.table(ConversationMarkers).of(room).closed, key) ?? 0;
}

/** Moves a person's read marker in a room forward or back. If `index` is undefined, removes the marker. */
export function setMarker(
  state: ChatState,
  key: PersonKey,
  room: string,
  index: number | undefined,
  kind: MarkerKind = 'read',
): undefined {
  const ofPeople = state.table(ReadMarkers);
  const ofConversations = state.table(ConversationMarkers);
  if (isConversation(room))
    return ofConversations.merge({ room, [kind]: withPair(ofConversations.of(room)[kind], key, index) });
  const row = { ...ofPeople.of(key), key, [kind]: withPair(ofPeople.of(key)[kind], room, index) };
  return row.read.length + row.delivered.length > 0 ? ofPeople.put(row) : ofPeople.delete(key);
}

/** Moves a marker forward, never back. */
export function advanceMarker(state: ChatState, key: PersonKey, { room, index }: MessageId, kind?: MarkerKind): void {
  if (index > (markerOf(state, key, room, kind) ?? 0)) setMarker(state, key, room, index, kind);
}

function receivedThrough(state: ChatState, actor: Actor, room: string): number {
  return Math.max(markerOn(state, actor, room) ?? 0, markerOn(state, actor, room, 'delivered') ?? 0);
}

/** Moves the sender's marker forward, and marks the security notices up to it as read on their device. */
function markRead(request: Request, marker: MessageId, kind: MarkerKind = 'read'): void {
  advanceMarker(request.state, request.actor.person, marker, kind);
  acknowledgeSecurityNotices(request, marker, kind === 'read');
}

/** Checks that a command names a message of the room, applies `change`, and tells the sender's devices. */
export function changeMarker(request: Request, room: Room, index: number, change: (marker: MessageId) => void): Result {
  if (index > room.messages) return noSuchMessage(request, room, index);
  change({ room: room.key, index });
  request.application.onAttentionChanged(request.person.key, room.key);
}

const read = roomCommand('read', { index: count, onlyDelivered: optional(flag) }, (request, sent, room): Result => {
  const { state, person } = request;
  return changeMarker(request, room, sent.index, (marker) => {
    markRead(request, marker, sent.onlyDelivered ? 'delivered' : 'read');
    if (!sent.onlyDelivered) state.trigger('roomRead', person, marker);
  });
}).publish(
  'mark a room as read up to a message, unless you have already read farther; onlyDelivered just ends its replay over IRC',
);

const closeConversation = roomCommand('close-conversation', { index: count }, (request, sent, room): Result => {
  const { state, person } = request;
  if (!isConversation(room.key)) return refuse('not-a-conversation');
  return changeMarker(request, room, sent.index, (marker) => {
    markRead(request, marker);
    const { closed } = state.table(ConversationMarkers).of(marker.room);
    state.table(ConversationMarkers).merge({ room: marker.room, closed: withPair(closed, person.key, marker.index) });
  });
}).publish('mark a conversation as read up to a message, and hide it until it has a later one');

const markers = query('markers', {
  summary:
    'the last message that you have read in each room and conversation; with orDelivered, or that IRC has delivered',
  args: { orDelivered: optional(flag) },
  row: { room: text, index: count },
  answer: ({ state, person, actor }, { orDelivered }) =>
    [...(state.people.get(person)?.rooms.keys() ?? []), ...state.conversations(person)].flatMap((room) => {
      const index = orDelivered ? receivedThrough(state, actor, room) : markerOn(state, actor, room);
      return index !== undefined && mayRead(state, actor, room) ? { room: state.nameFor(person, room), index } : [];
    }),
  format: (rows) => listed('how far you have read', rows, ({ room, index }) => `${room}: message ${index}`),
});

export const readMarkers = feature({
  commands: [read, closeConversation],
  queries: [markers],
  tables: [ReadMarkers, ConversationMarkers, SecurityNotices],
  triggers: {
    roomLeft(state, { key }, room) {
      setMarker(state, key, room, undefined);
      setMarker(state, key, room, undefined, 'delivered');
    },
  },
  access: { guests: ['read', 'close-conversation', 'markers'] },
});

/** The rooms that a person is in, plus the newest `max` of their conversations that have unread messages, preferring undelivered ones. */
export function listOwnRooms(state: ChatState, actor: Actor, max: number) {
  const key = actor.person;
  const stateOf = (room: string) => {
    const { id = 0, messages = 0 } = state.roomsByKey.get(room) ?? {};
    return { id, name: state.nameFor(key, room), messages, read: markerOn(state, actor, room) ?? 0 };
  };
  const rooms = Array.from(state.people.get(key)?.rooms.keys() ?? [], stateOf);
  const messagesIn = (room: string) => state.roomsByKey.get(room)?.messages ?? 0;
  const isNew = (room: string) => receivedThrough(state, actor, room) < messagesIn(room);
  const unread = state
    .conversations(key)
    .filter((room) => mayRead(state, actor, room) && (markerOn(state, actor, room) ?? 0) < messagesIn(room))
    .sort((a, b) => Number(isNew(a)) - Number(isNew(b)))
    .map(stateOf);
  return [...rooms, ...unread.slice(-max)];
}
