/** Joining and leaving rooms, and who is in them. */

import { firstOf } from '../../../lib/first-of';
import { count, flag, nameOrId, optional, text, type ValuesOf, withDefault } from '../../../lib/schema';
import { roomOfKey } from '../../rules/application';
import { handOverWebhooks, removeStrayBots } from '../../rules/bot-owners';
import {
  command,
  event,
  feature,
  type Happened,
  listed,
  type QueryContext,
  query,
  type Result,
  roomChange,
} from '../../rules/feature';
import { refuseLeaving } from '../../rules/paging-rights';
import {
  mayEnter,
  newRoomKey,
  noSuchRoom,
  readableRoom,
  refuseInRoom,
  refuseRoom,
  refuseTakeover,
  roomScope,
} from '../../rules/preconditions';
import { forget } from '../../rules/temporary-accounts';
import { mayRead } from '../../rules/visibility';
import { isBot, type Person } from '../../state/people';
import { listenersOf, type Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { FULL_NAME } from '../../values/display-names';
import type { PersonKey } from '../../values/ids';
import { DIRECTORY_ROWS, MAX_LOADED_MEMBERS, MAX_NAME_UNITS } from '../../values/limits';
import { AUDIT_ROOM, badRoom, fold, isConversation, roomLabel, roomName } from '../../values/names';
import { refuse } from '../../values/refusals';
import { nameIn } from '../../values/room-address';
import { refuseNote, withReason } from '../../values/text';

/**
 * Joins a room, and creates it if it does not exist. Creating it requires `create: true` if the name is a former name of
 * another room, or the name of a deleted private room.
 */
const join = command('join', { room: text, create: optional(flag) }, (request, { room: requested, create }): Result => {
  const { application, state, person, actor, author } = request;
  const name = roomName(requested, state.limits);
  if (name === undefined) return badRoom(requested, state.limits);
  const holder = state.roomNamed(name);
  const known = holder && fold(holder.name) === fold(name) ? holder : undefined;
  // A guest gets the same answer whether or not the room exists.
  if (person.role === 'guest' && (create || !person.rooms.has(holder?.key ?? ''))) return refuse('guest-cannot-join');
  if (known && create) return refuse('room-exists', known.name);
  if (known && person.rooms.has(known.key)) return undefined;
  if (!create && ownRoomFormerlyNamed(state, person.key, name)) return undefined;
  if (isBot(person)) return refuse('bot-cannot-join', state.nickOf(person.inviter), person.nick, name);
  if (holder && !create && !mayEnter(state, holder, actor) && !person.rooms.has(holder.key))
    return refuse('invite-only', known?.name ?? name);
  if (holder && !known && !create) return refuse('room-renamed', name, holder.name);
  if (!known && !create && (create === false || state.holderOfName(name))) return refuse('room-not-created', name);
  if (person.rooms.size >= state.limits.roomsPerPerson) return refuse('in-too-many-rooms', person.rooms.size);
  const key = known?.key ?? newRoomKey(state, name);
  const refusal =
    (holder && !known ? refuseTakeover(state, holder, actor, name) : undefined) ?? refuseRoom(state, key, actor);
  if (refusal) return refusal;
  state.releaseName(name);
  return application.enter(person, roomOfKey(state, key, name, person), author);
}).publish('join a room; a missing one is created, unless create is false');

/**
 * Returns the room that once had this name, if the person is in it. Joining by a former name succeeds, so that scripts survive a rename.
 */
export function ownRoomFormerlyNamed(state: ChatState, person: PersonKey, name: string): Room | undefined {
  const room = state.roomNamed(name);
  if (!room || !state.people.get(person)?.rooms.has(room.key)) return undefined;
  return fold(room.name) === fold(roomName(name, state.limits) ?? name) ? undefined : room;
}

const leave = roomChange('leave', { text: withDefault(text, '') }, (request, { text }, room): Result => {
  const { application, state, person, actor } = request;
  const refusal = refuseNote(text, state.limits) ?? refuseLeaving(state, person, room);
  if (refusal) return refusal;
  const blocked = text === '' ? undefined : refuseInRoom(state, room, actor);
  request.emit(room, { kind: 'leave', text: blocked ? '' : text });
  application.remove(person, room);
  handOverWebhooks(application, person, room.key);
  removeStrayBots(application, [room.key]);
}).publish('leave a room; text is a parting note');

/** Ends the session. The person stays in their rooms. */
const close = command('close', {}, ({ application, state, author }): Result => {
  application.end(state.edit(author.session));
  return undefined;
});

/** An anonymous user leaves for good, which frees their nick. For everybody else this is the same as `close`. */
const depart = command('depart', { text }, (request, { text }): Result => {
  const { application, state, person, actor } = request;
  const refusal = refuseNote(text, state.limits);
  if (refusal) return refusal;
  if (person.role !== 'anonymous') return close.apply(request, {});
  const isBlocked = [...person.rooms.keys()].some((key) => refuseInRoom(state, state.editRoom(key), actor));
  forget(application, person, isBlocked ? '' : text);
});

/** The fields that the rows of all lists of people share. */
const COMMON_FIELDS = {
  name: text,
  /** The person's numeric ID. */
  person: count,
  online: flag,
  /** The away text; '' if they are not away. */
  away: text,
  anonymous: flag,
  /** Whether this is a bot or a webhook. */
  bot: flag,
};
export const MEMBER_ROW = { ...COMMON_FIELDS, moderator: flag, guest: optional(flag) };
export type MemberRow = ValuesOf<typeof MEMBER_ROW>;
/** The row for a person in lists that are not about one room. */
export const PERSON_ROW = { ...COMMON_FIELDS, admin: flag };
export type PersonRow = ValuesOf<typeof PERSON_ROW>;

export function personRow(state: ChatState, key: PersonKey): PersonRow {
  return Object.assign(commonFields(state, key), { admin: state.isAdmin(key) });
}

export function memberRow(state: ChatState, key: PersonKey, moderator: boolean): MemberRow {
  return Object.assign(commonFields(state, key), { moderator, guest: state.isGuest(key) || undefined });
}

/** Returns the fields that all lists of people share. */
function commonFields(state: ChatState, key: PersonKey): ValuesOf<typeof COMMON_FIELDS> {
  const { nick, number, away, role } = state.people.get(key) as Person;
  return {
    name: nick,
    person: number,
    online: state.isOnline(key),
    away,
    anonymous: role === 'anonymous',
    bot: isBot({ role }),
  };
}

export function formatPerson(row: PersonRow | MemberRow): string {
  const { name, online, away, anonymous, bot } = row;
  const role = 'admin' in row ? row.admin && ' (admin)' : row.moderator && ' (moderator)';
  const who = `${name}${role || ''}${anonymous ? ' (anonymous)' : bot ? ' (bot)' : ''}`;
  return withReason(online ? who : `${who} (offline)`, away);
}

const names = query('names', {
  summary: `the members of a room in the order of joining, or the people of a conversation; if capped, at most ${MAX_LOADED_MEMBERS}`,
  args: { room: nameOrId, capped: optional(flag) },
  row: MEMBER_ROW,
  abridged: 'away',
  advice: "/whois shows a person's rooms",
  answer: (context, { room: name, capped }) => {
    const room = readableRoom(context, name);
    if (!room) return noSuchRoom(name);
    const isCapped = capped && room.members.length > MAX_LOADED_MEMBERS;
    return (isCapped ? foremostMembers(context.state, room) : listenersOf(room))
      .filter((key) => context.state.people.has(key))
      .map((key) => memberRow(context.state, key, room.moderators.includes(key)));
  },
  scope: roomScope,
  format: (rows, { room }) => listed(`in ${roomLabel(nameIn(room))}`, rows, formatPerson),
});

/**
 * Chooses which members of a very large room to list: moderators and guests first, then those who are online, then
 * others.
 */
function foremostMembers(state: ChatState, { members, moderators }: Room): readonly PersonKey[] {
  const chosen = new Set<PersonKey>();
  const moderatorKeys = new Set(moderators);
  for (const key of members)
    if (chosen.size < MAX_LOADED_MEMBERS && (moderatorKeys.has(key) || state.isGuest(key))) chosen.add(key);
  for (const key of members) if (chosen.size < MAX_LOADED_MEMBERS && state.isOnline(key)) chosen.add(key);
  for (const key of members) if (chosen.size < MAX_LOADED_MEMBERS) chosen.add(key);
  return members.filter((key) => chosen.has(key));
}

const ROOM_ROW = { name: text, topic: text, members: count, private: flag };
const ROOM_LIST = { row: ROOM_ROW, abridged: 'topic', advice: 'search for a room by its name' } as const;

/** Query rows for those of the given rooms that the sender may read. */
function roomRows({ state, actor }: QueryContext, all: readonly Room[]): readonly ValuesOf<typeof ROOM_ROW>[] {
  return all.filter(({ key }) => !isConversation(key) && key !== AUDIT_ROOM && mayRead(state, actor, key)).map(roomRow);
}

function roomRow({ name, topic, members, options }: Room): ValuesOf<typeof ROOM_ROW> {
  return { name, topic, members: members.length, private: options.includes('invite-only') };
}

const formatRoom = (row: ValuesOf<typeof ROOM_ROW>) =>
  withReason(`${row.name} (${row.members}${row.private ? ', private' : ''})`, row.topic);
const isArchived = ({ options }: Room) => options.includes('archived');

const archived = query('archived', {
  summary: 'the archived rooms that you may read',
  ...ROOM_LIST,
  answer: (context) => roomRows(context, context.state.scanNamedRooms().filter(isArchived)),
  format: (rows) => listed('archived rooms', rows, formatRoom),
});

/**
 * Finds the room that had a name at a log position, even if another room has the name now. If that other room already existed at the
 * position, both rooms are returned, because a link to a message with this name and position could mean either.
 */
function roomsNamedAt(state: ChatState, name: string, position: number | undefined): readonly Room[] {
  const holder = state.roomNamed(name);
  const holders = holder ? [holder] : [];
  if (position === undefined) return holders;
  const wanted = fold(name.slice(0, MAX_NAME_UNITS));
  for (const room of state.scanNamedRooms()) {
    const former = room.formerNames.find(({ until }) => position <= until);
    if (room !== holder && former && room.since < position && fold(former.name) === wanted)
      return holder && holder.since < position ? [holder, room] : [room];
  }
  return holders;
}

const rooms = query('rooms', {
  summary: 'the rooms that are not archived, oldest first; or the one that has a name, or had it at a position',
  args: { room: optional(text), position: optional(count) },
  ...ROOM_LIST,
  answer: (context, { room: name = '', position }) => {
    const { state } = context;
    if (name !== '') return roomRows(context, roomsNamedAt(state, name, position));
    const active = state.scanNamedRooms().filter((room) => !isArchived(room));
    return roomRows(context, active);
  },
  format: (rows, { room: name = '' }) => {
    const label = roomLabel(name);
    const topic = rows[0]?.topic;
    if (name !== '') return [topic ? `the topic of ${label}: ${topic}` : `${label} has no topic`];
    return listed('rooms', rows, formatRoom);
  },
});

const roomDirectory = query('room-directory', {
  summary: 'the rooms whose present or former name contains a text: an exact match, then by size, archived ones last',
  args: { text: optional(text) },
  row: { ...ROOM_ROW, archived: flag },
  maxRows: DIRECTORY_ROWS,
  answer: ({ state, actor }, { text = '' }) => {
    const part = fold(text.slice(0, MAX_NAME_UNITS));
    const named = state.roomNamed(part);
    const rank = (room: Room) => (room === named ? 0 : isArchived(room) ? 2 : 1);
    const found = firstOf(
      state.roomsNamedWith(part).filter(({ key }) => mayRead(state, actor, key)),
      DIRECTORY_ROWS,
      (a, b) => rank(a) - rank(b) || b.members.length - a.members.length || (a.name < b.name ? -1 : 1),
    );
    return found.map((room) => ({ ...roomRow(room), archived: isArchived(room) }));
  },
  format: (rows) => listed('rooms', rows, formatRoom),
});

const hasLeft = ({ nick, text }: Happened) => withReason(`${nick} has left`, text);

export const membership = feature({
  commands: [join, leave, close, depart],
  events: [
    event('join', {
      // The field is named `asGuest` and not `guest`, because old stored events use a field `guest` to mean an anonymous user.
      details: {
        anonymous: optional(flag),
        bot: optional(flag),
        ...FULL_NAME,
        asGuest: optional(flag),
        by: optional(text),
        byPerson: optional(count),
      },
      format: ({ nick, anonymous, bot, asGuest, by }) =>
        `${nick} ${by ? `was added by ${by}` : 'has joined'}${anonymous ? ' as an anonymous user' : bot ? ' as a bot' : asGuest ? ' as a guest' : ''}`,
    }),
    event('leave', { format: hasLeft }),
    // `quit` is emitted in each room of a person who left the chat: an anonymous user who is gone, or a person who was removed.
    event('quit', { format: hasLeft }),
  ],
  queries: [names, rooms, archived, roomDirectory],
  access: {
    guests: ['join', 'leave', 'close', 'depart', 'names', 'rooms', 'archived', 'room-directory'],
    webhooks: ['close'],
  },
});
