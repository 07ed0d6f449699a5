/** Queries that find rooms and people by IDs which survive a rename. Programs written for Slack address both that way (ADR 59). */

import { count, flag, listOf, nameOrId, optional, text, type ValuesOf } from '../../../lib/schema';
import { feature, listed, type QueryContext, query } from '../../rules/feature';
import { noSuchRoom } from '../../rules/preconditions';
import { areTogether, mayList, mayRead } from '../../rules/visibility';
import { isBot, type Person } from '../../state/people';
import { conversationKey, listenersOf, newRoom, partnersIn } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { HOST_ADMIN } from '../../values/ids';
import { MAX_IN_CONVERSATION } from '../../values/limits';
import { isConversation } from '../../values/names';
import { nameIn, type WhichRoom } from '../../values/room-address';
import { formatProfiles, PROFILE_ROW, profileRow } from './profiles';

const WHICH_ROOM = {
  room: optional(nameOrId),
  /**
   * A log position that the server must have reached. If it is given with `room`, a room that does not exist gives no
   * rows instead of an error, and the query fails only if the server is still behind this position.
   */
  position: optional(count),
  id: optional(count),
  people: optional(listOf(count, MAX_IN_CONVERSATION)),
};

/** A room that the sender has left has no row. In a row, `people` are the others in a conversation. */
const ownRooms = query('own-rooms', {
  summary: 'your rooms and conversations with IDs that survive a rename, or the one with a name, an ID or these people',
  args: WHICH_ROOM,
  row: {
    id: count,
    name: text,
    people: listOf(count),
    topic: text,
    members: count,
    messages: count,
    private: flag,
    archived: flag,
  },
  abridged: 'topic',
  answer: (context, which) => {
    const { state, person, actor } = context;
    const sender = state.people.get(person);
    const keys = sender && roomKeysOf(context, sender, which);
    if (!keys) return noSuchRoom(which.room ?? 'of yours that matches');
    return keys
      .filter((key) => mayRead(state, actor, key))
      .map((key) => {
        const room = state.roomsByKey.get(key) ?? newRoom(key, key, { position: 0, newNumber: () => 0 });
        return {
          id: room.id,
          name: state.nameFor(person, key),
          people: isConversation(key) ? partnersIn(key, person).map((one) => state.people.get(one)?.number ?? 0) : [],
          topic: room.topic,
          members: listenersOf(room).length,
          messages: room.messages,
          private: isConversation(key) || room.options.includes('invite-only'),
          archived: room.options.includes('archived'),
        };
      });
  },
  format: (rows) => listed('your rooms', rows, ({ name, id }) => `${name}: ${id}`),
});

/** The keys of the rooms that the arguments of the query `own-rooms` select; undefined if the query should fail. */
function roomKeysOf(context: QueryContext, sender: Person, which: ValuesOf<typeof WHICH_ROOM>) {
  const { room, position, id, people } = which;
  const { state } = context;
  if (people) return conversationWith(context, people);
  if (id !== undefined) return everJoined(sender, (key) => state.roomsByKey.get(key)?.id === id);
  if (room === undefined) return [...sender.rooms.keys(), ...state.conversations(sender.key)];
  if (position === undefined) return findOwnRoom(state, sender, room);
  return position > state.position ? undefined : (findOwnRoom(state, sender, room) ?? []);
}

function conversationWith(context: QueryContext, numbers: readonly number[]) {
  const others = numbers.flatMap((number) => context.state.personNumbered(number) ?? []);
  const key = conversationKey(context.person, ...others.map((one) => one.key));
  const isKnown = context.state.roomsByKey.has(key) || others.every((one) => mayLookUp(context, one));
  return isKnown && others.length > 0 && others.length === numbers.length ? [key] : undefined;
}

function findOwnRoom(state: ChatState, sender: Person, name: WhichRoom) {
  const resolved = state.resolveRoom(sender.key, name);
  if (!isConversation(resolved ?? nameIn(name))) return everJoined(sender, (key) => key === resolved);
  // `resolveRoom` knows a conversation only after its first message.
  const key = state.conversationWith(sender.key, name);
  return key === undefined ? undefined : [key];
}

function everJoined({ rooms, past }: Person, isMeant: (key: string) => boolean) {
  const key = [...rooms.keys(), ...past.map(({ room }) => room)].find(isMeant);
  return key === undefined ? undefined : [key];
}

function isOwnRoom({ state, person, actor }: QueryContext, room: string): boolean {
  return state.people.get(person)?.rooms.has(room) === true && mayRead(state, actor, room);
}

/** Whether the queries `people` or `names` show this person to the sender. */
function isNearby(context: QueryContext, { key, rooms }: Person): boolean {
  return (
    key !== HOST_ADMIN && (context.state.isOnline(key) || [...rooms.keys()].some((room) => isOwnRoom(context, room)))
  );
}

/**
 * Whether the sender may look a person up by numeric ID. IDs can be guessed, so this allows only people whom the
 * sender's directory, rooms and conversations show anyway.
 */
function mayLookUp(context: QueryContext, other: Person): boolean {
  const { state, person, actor } = context;
  if (isNearby(context, other)) return true;
  if (other.state !== 'active' || other.key === HOST_ADMIN) return false;
  return (
    mayList(state, actor, other.key) ||
    other.past.some(({ room }) => isOwnRoom(context, room)) ||
    areTogether(state, person, other.key)
  );
}

const users = query('users', {
  summary: 'the profiles of those who are online or in your rooms, or of the person with a number',
  args: { person: optional(count) },
  row: { ...PROFILE_ROW, bot: flag, webhook: flag },
  abridged: 'title',
  answer: (context, { person }) => {
    const { state } = context;
    const found =
      person === undefined
        ? [...state.people.values()].filter((one) => isNearby(context, one))
        : [state.personNumbered(person) ?? []].flat().filter((one) => mayLookUp(context, one));
    return found.map((one) => ({
      ...profileRow(state, one),
      bot: isBot(one),
      webhook: one.role === 'webhook',
    }));
  },
  format: formatProfiles,
});

export const lookups = feature({ queries: [ownRooms, users] });
