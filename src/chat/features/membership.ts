/** Joining and leaving rooms, and who is in them. */

import { firstOf } from '../../lib/first-of';
import { count, flag, optional, text, type ValuesOf, withDefault } from '../../lib/schema';
import { roomOfKey } from '../application';
import {
  mayEnter,
  nameTaken,
  newRoomKey,
  noSuchRoom,
  notInRoom,
  readableRoom,
  refuseInRoom,
  refuseMuted,
  refuseRoom,
  refuseTakeover,
  roomOf,
} from '../checks';
import { type QueryContext, command, event, feature, type Happened, internal, listed, query, type Result } from '../feature';
import { forget } from '../forgetting';
import type { PersonKey } from '../ids';
import { MAX_NAME_UNITS } from '../limits';
import { AUDIT_ROOM, badRoom, fold, isConversation, roomLabel, roomName } from '../names';
import { removeStrayBots } from '../owners';
import { isBot, type Person } from '../people';
import { listenersOf, type Room } from '../rooms';
import type { ChatState } from '../state';
import { refuseNote, withReason } from '../text';
import { mayRead } from '../visibility';

/** A room's list should show everybody who reads it. So many rows fit in a message, with the longest nicks and away texts. */
const MAX_MEMBER_ROWS = 7000;

/**
 * `create`: whether to make the room if there is none. Without it the room is made, unless that is an earlier name of another one,
 * or that of a private one that was deleted.
 */
const join = command('join', { room: text, create: optional(flag) }, (request, { room: requested, create }): Result => {
  const { application, state, person, author } = request;
  const name = roomName(requested, state.limits);
  if (name === undefined) return badRoom(requested, state.limits);
  const holder = state.roomNamed(name);
  const known = holder && fold(holder.name) === fold(name) ? holder : undefined;
  if (known && create) return nameTaken(known.name);
  if (known && person.rooms.has(known.key)) return undefined;
  if (isBot(person)) {
    const message = `a bot cannot join by itself; ${state.nickOf(person.inviter)} can /invite ${person.nick} in #${name}`;
    return { code: 'not-allowed', message };
  }
  if (holder && !create && !mayEnter(state, holder, person.key) && !person.rooms.has(holder.key)) {
    return { code: 'invite-only', message: `#${known?.name ?? name} is only for people who were invited` };
  }
  if (holder && !known && !create) return { code: 'room-renamed', message: `#${name} is now called #${holder.name}` };
  if (!known && !create && (create === false || state.holderOfName(name)))
    return { code: 'no-such-room', message: `there is no #${name}; /create ${name} makes it` };
  if (person.rooms.size >= state.limits.roomsPerPerson) {
    return {
      code: 'too-many-rooms',
      message: `you are in ${person.rooms.size} rooms, the most allowed; /leave one first`,
    };
  }
  const key = known?.key ?? newRoomKey(state, name);
  const refusal =
    (holder && !known ? refuseTakeover(state, holder, person.key, name) : undefined) ??
    refuseRoom(application, key, person);
  if (refusal) return refusal;
  state.releaseName(name);
  return application.enter(person, roomOfKey(state, key, name, person), author);
});

const leave = command('leave', { room: text, text: withDefault(text, '') }, (request, { room: name, text }): Result => {
  const { application, state, person } = request;
  const refusal = refuseNote(text, state.limits);
  if (refusal) return refusal;
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const blocked = text === '' ? undefined : refuseInRoom(application, person.key, room);
  request.emit(room, { kind: 'leave', text: blocked ? '' : text });
  application.remove(person, room);
  removeStrayBots(application, [room.key]);
});

/** Ends the session. The person stays in their rooms. */
const close = command('close', {}, ({ application, state, author }): Result => {
  application.end(state.edit(author.session));
  return undefined;
});

/** A guest leaves for good, and their nick is free. For everybody else this is `close`. */
const depart = command('depart', { text }, (request, { text }): Result => {
  const { application, state, person } = request;
  const refusal = refuseNote(text, state.limits);
  if (refusal) return refusal;
  if (person.role !== 'guest') return close.apply(request, {});
  forget(application, person, refuseMuted(state, person.key) ? '' : text);
});

/** Somebody in a list of people. `operator` is about the room, or about the cluster if the list is not that of a room. */
export const PERSON_ROW = {
  name: text,
  /** Their number. */
  person: count,
  online: flag,
  /** The away text; '' if they are not away. */
  away: text,
  guest: flag,
  /** A bot or a hook. */
  bot: flag,
  operator: flag,
  /** Whether they may post while the room is moderated. */
  speaker: flag,
};
export type PersonRow = ValuesOf<typeof PERSON_ROW>;

export function personRow(state: ChatState, key: PersonKey, operator: boolean, speaker = false): PersonRow {
  const { nick, number, away, role } = state.people.get(key) as Person;
  const guest = role === 'guest';
  return {
    name: nick,
    person: number,
    online: state.isOnline(key),
    away,
    guest,
    bot: isBot({ role }),
    operator,
    speaker,
  };
}

export function formatPerson({ name, online, away, guest, bot, operator }: PersonRow): string {
  const who = `${operator ? '@' : ''}${name}${guest ? ' (guest)' : bot ? ' (bot)' : ''}`;
  return online ? withReason(who, away) : `${who} (offline)`;
}

/** The members of a room, in the order of joining; or the people of a conversation. */
const names = query('names', PERSON_ROW, {
  answer: (context) => {
    const room = readableRoom(context);
    if (!room) return noSuchRoom(context.name);
    return listenersOf(room)
      .filter((key) => context.state.people.has(key))
      .slice(0, MAX_MEMBER_ROWS)
      .map((key) => personRow(context.state, key, room.operators.includes(key), room.speakers.includes(key)));
  },
  format: (rows, name) => listed(`in ${roomLabel(name)}`, rows.map(formatPerson)),
});

const ROOM_ROW = { name: text, topic: text, members: count, private: flag };

/** Those of these rooms that the person may see. */
function roomRows({ state, person, limit }: QueryContext, all: readonly Room[]): readonly ValuesOf<typeof ROOM_ROW>[] {
  return all
    .filter(({ key }) => !isConversation(key) && key !== AUDIT_ROOM && mayRead(state, person, key))
    .slice(0, limit)
    .map(roomRow);
}

function roomRow({ name, topic, members, rules }: Room): ValuesOf<typeof ROOM_ROW> {
  return { name, topic, members: members.length, private: rules.includes('invite-only') };
}

const formatRoom = (row: ValuesOf<typeof ROOM_ROW>) =>
  withReason(`${row.name} (${row.members}${row.private ? ', private' : ''})`, row.topic);
const isArchived = ({ rules }: Room) => rules.includes('archived');

const archived = query('archived', ROOM_ROW, {
  answer: (context) => roomRows(context, [...context.state.roomsByKey.values()].filter(isArchived)),
  scans: ({ state }) => state.roomsByKey.size,
  format: (rows) => listed('archived rooms', rows.map(formatRoom)),
});

/** The rooms that are not archived, in the order of creation; or the one with that name. */
const rooms = query('rooms', ROOM_ROW, {
  answer: (context) => {
    const { state, name } = context;
    if (name === '')
      return roomRows(
        context,
        [...state.roomsByKey.values()].filter((room) => !isArchived(room)),
      );
    const named = state.roomNamed(name);
    return roomRows(context, named ? [named] : []);
  },
  scans: ({ state, name }) => (name === '' ? state.roomsByKey.size : 0),
  format: (rows, name) => {
    const [label, topic] = [roomLabel(name), rows[0]?.topic];
    if (name !== '') return [topic ? `the topic of ${label}: ${topic}` : `${label} has no topic`];
    return listed('rooms', rows.map(formatRoom));
  },
});

/** The rooms whose names, or earlier names, have this text: the one with that very name, then the largest. Archived ones come last. */
const roomDirectory = query(
  'room-directory',
  { ...ROOM_ROW, archived: flag },
  {
    answer: ({ state, person, name, limit }) => {
      const part = fold(name.slice(0, MAX_NAME_UNITS));
      const named = state.roomNamed(part);
      const rank = (room: Room) => (room === named ? 0 : isArchived(room) ? 2 : 1);
      const found = firstOf(
        state.roomsNamedWith(part).filter(({ key }) => mayRead(state, person, key)),
        limit,
        (a, b) => rank(a) - rank(b) || b.members.length - a.members.length || (a.name < b.name ? -1 : 1),
      );
      return found.map((room) => ({ ...roomRow(room), archived: isArchived(room) }));
    },
    scans: ({ state }) => state.roomsByKey.size,
    format: (rows) => listed('rooms', rows.map(formatRoom)),
  },
);

const hasLeft = ({ nick, text }: Happened) => withReason(`${nick} has left`, text);

export const membership = feature({
  commands: [join, leave, internal(close), internal(depart)],
  events: [
    event('join', {
      details: { guest: optional(flag), bot: optional(flag) },
      format: ({ nick, guest, bot }) => `${nick} has joined${guest ? ' as a guest' : bot ? ' as a bot' : ''}`,
    }),
    event('leave', { format: hasLeft }),
    // Somebody left all rooms: a guest for good, or somebody who was removed. One event in each room.
    event('quit', { format: hasLeft }),
  ],
  queries: [names, rooms, archived, roomDirectory],
});
