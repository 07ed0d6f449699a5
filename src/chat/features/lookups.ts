/** Queries that find rooms and people by IDs which survive a rename. Programs written for Slack address both that way (ADR 59). */

import { count, flag, listOf, text } from '../../lib/schema';
import { noSuchRoom } from '../access/preconditions';
import { areTogether, mayList, mayRead } from '../access/visibility';
import { feature, listed, type QueryContext, query } from '../feature';
import { HOST_ADMIN } from '../ids';
import { MAX_IN_CONVERSATION } from '../limits';
import { isConversation, numberedName } from '../names';
import { isBot, type Person, wasMember } from '../people/people';
import { conversationKey, conversationNumber, listenersOf, newRoom, partnersIn } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import { formatProfiles, PROFILE_ROW, profileRow } from './profiles';

/**
 * The sender's rooms and conversations, or one of them. `name` is a name, `id:ID`, `people:NUMBER,NUMBER`, or `NAME POSITION` for
 * the room of an event. The last form fails only on a server that has not reached that position; the others, if nothing matches.
 * A room that the sender has left has no row. In a row, `people` are the others in a conversation, and commands accept `name`.
 */
const ownRooms = query('own-rooms', {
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
  answer: (context) => {
    const { state, person, name } = context;
    const sender = state.people.get(person);
    const keys = sender && roomKeysOf(context, sender);
    if (!keys) return noSuchRoom(name);
    return keys
      .filter((key) => mayRead(state, person, key))
      .map((key) => {
        const [id, stored] = [conversationNumber(key), state.roomsByKey.get(key)];
        const room = stored ?? newRoom(key, key, state);
        return {
          id,
          name: stored && isConversation(key) ? numberedName(id) : state.nameFor(person, key),
          people: isConversation(key) ? partnersIn(key, person).map((one) => state.people.get(one)?.number ?? 0) : [],
          topic: room.topic,
          members: listenersOf(room).length,
          messages: room.messages,
          private: isConversation(key) || room.options.includes('invite-only'),
          archived: room.options.includes('archived'),
        };
      });
  },
  scans: ({ state, person }) => state.people.get(person)?.rooms.size ?? 0,
  format: (rows) => listed('your rooms', rows, ({ name, id }) => `${name}: ${id}`),
});

/** @returns undefined if the query fails */
function roomKeysOf(context: QueryContext, sender: Person): readonly string[] | undefined {
  const { state, name } = context;
  if (name === '') return [...sender.rooms.keys(), ...state.conversations(sender.key)];
  if (name.startsWith('people:')) return conversationWith(context, name.slice('people:'.length));
  const [, room, position] = /^(\S+) (\d+)$/.exec(name) ?? [];
  return room ? roomAtPosition(state, sender, room, Number(position)) : roomByNameOrId(state, sender, name);
}

function conversationWith(context: QueryContext, list: string) {
  const numbers = list.split(',', MAX_IN_CONVERSATION + 1);
  const others = numbers.flatMap((number) => context.state.personNumbered(Number(number)) ?? []);
  const key = conversationKey(context.person, ...others.map((one) => one.key));
  const isKnown = context.state.roomsByKey.has(key) || others.every((one) => mayLookUp(context, one));
  return isKnown && others.length === numbers.length ? [key] : undefined;
}

function roomAtPosition(state: ChatState, sender: Person, name: string, position: number) {
  if (position > state.position) return undefined;
  if (isConversation(name)) return roomByNameOrId(state, sender, name) ?? [];
  return [...sender.rooms.keys()].filter(
    (key) => state.nameOf(key, position) === name && wasMember(sender, key, position),
  );
}

function roomByNameOrId(state: ChatState, sender: Person, name: string) {
  // `resolveRoom` knows a conversation only after its first message.
  const resolved = isConversation(name)
    ? state.conversationWith(sender.key, name.slice(1))
    : state.resolveRoom(sender.key, name);
  const isMeant = (key: string) => key === resolved || name === `id:${conversationNumber(key)}`;
  const key = isConversation(name)
    ? resolved
    : [...sender.rooms.keys(), ...sender.past.map(({ room }) => room)].find(isMeant);
  return key === undefined ? undefined : [key];
}

function isOwnRoom({ state, person }: QueryContext, room: string): boolean {
  return state.people.get(person)?.rooms.has(room) === true && mayRead(state, person, room);
}

/** Whether the queries `people` or `names` show this person to the sender. */
function isNearby(context: QueryContext, { key, rooms }: Person): boolean {
  return (
    key !== HOST_ADMIN && (context.state.isOnline(key) || [...rooms.keys()].some((room) => isOwnRoom(context, room)))
  );
}

/** Numbers can be guessed, so they reveal only the people whom the sender's directory, rooms and conversations show anyway. */
function mayLookUp(context: QueryContext, other: Person): boolean {
  const { state, person } = context;
  if (isNearby(context, other)) return true;
  if (other.state !== 'active' || other.key === HOST_ADMIN) return false;
  return (
    mayList(state, person, other.key) ||
    other.past.some(({ room }) => isOwnRoom(context, room)) ||
    areTogether(state, person, other.key)
  );
}

/** The person whose number is `name`, if any; or everybody who is online or in a room of the sender. */
const users = query('users', {
  row: { ...PROFILE_ROW, admin: flag, bot: flag, webhook: flag },
  abridged: 'title',
  answer: (context) => {
    const { state, name } = context;
    const found =
      name === ''
        ? [...state.people.values()].filter((one) => isNearby(context, one))
        : [state.personNumbered(Number(name)) ?? []].flat().filter((one) => mayLookUp(context, one));
    return found.map((one) => ({
      ...profileRow(state, one),
      admin: state.isAdmin(one.key),
      bot: isBot(one),
      webhook: one.role === 'webhook',
    }));
  },
  scans: ({ state, name }) =>
    name === '' ? [...state.people.values()].reduce((sum, one) => sum + 1 + one.rooms.size, 0) : 0,
  format: formatProfiles,
});

export const lookups = feature({ queries: [ownRooms, users] });
