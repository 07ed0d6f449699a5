/** Queries that find rooms and people by IDs which survive a rename. Programs written for Slack address both that way (ADR 59). */

import { count, flag, listOf, text } from '../../lib/schema';
import { feature, listed, type QueryContext, query, since } from '../feature';
import { HOST_ADMIN } from '../ids';
import { MAX_IN_CONVERSATION, PROTOCOL_0_3 } from '../limits';
import { isConversation, numberedName } from '../names';
import { isBot, type Person, wasMember } from '../people';
import { noSuchRoom } from '../preconditions';
import { conversationKey, conversationNumber, listenersOf, newRoom, partnersIn } from '../rooms';
import { mayRead } from '../visibility';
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

function roomKeysOf(context: QueryContext, sender: Person): readonly string[] | undefined {
  const { state, name } = context;
  const joined = [...sender.rooms.keys()];
  if (name === '') return [...joined, ...state.conversations(sender.key)];
  if (name.startsWith('people:')) {
    const numbers = name.slice('people:'.length).split(',', MAX_IN_CONVERSATION + 1);
    const others = numbers.flatMap((number) => state.personNumbered(Number(number)) ?? []);
    const key = conversationKey(sender.key, ...others.map((one) => one.key));
    const isKnown = state.roomsByKey.has(key) || others.every((one) => mayLookUp(context, one));
    return isKnown && others.length === numbers.length ? [key] : undefined;
  }
  const [, named = name, digits] = /^(\S+) (\d+)$/.exec(name) ?? [];
  const position = Number(digits);
  if (position > state.position) return undefined;
  if (digits && !isConversation(named))
    return joined.filter((key) => state.nameOf(key, position) === named && wasMember(sender, key, position));
  const resolved = state.resolveRoom(sender.key, named);
  const isMeant = (key: string) => key === resolved || name === `id:${conversationNumber(key)}`;
  const key = isConversation(named) ? resolved : [...joined, ...sender.past.map(({ room }) => room)].find(isMeant);
  return key === undefined ? (digits ? [] : undefined) : [key];
}

/** Whether the queries `people` or `names` show this person to the sender. */
function isNearby({ state, person }: QueryContext, { key, rooms }: Person): boolean {
  const own = state.people.get(person)?.rooms;
  return (
    key !== HOST_ADMIN &&
    (state.isOnline(key) || [...rooms.keys()].some((room) => own?.has(room) && mayRead(state, person, room)))
  );
}

/** Numbers can be guessed, so they reveal no more than the directory of a member, such as the owner of a bot. */
function mayLookUp(context: QueryContext, other: Person): boolean {
  const role = context.state.people.get(context.person)?.role ?? '';
  const isListed = other.state === 'active' && other.key !== HOST_ADMIN;
  return (isListed && ['admin', 'member', 'bot'].includes(role)) || isNearby(context, other);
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

export const lookups = feature({ queries: [since(PROTOCOL_0_3, ownRooms), since(PROTOCOL_0_3, users)] });
