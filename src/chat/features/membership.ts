/** Joining and leaving rooms, and who is in them. */
import { count, flag, optional, text, type ValuesOf, withDefault } from '../../lib/schema';
import {
  mayEnter,
  noSuchRoom,
  notInRoom,
  readableRoom,
  refuseInRoom,
  refuseMuted,
  refuseRoom,
  roomOf,
  roomOfKey,
} from '../checks';
import { command, event, feature, type Happened, internal, listed, query, type Result } from '../feature';
import { forget } from '../forgetting';
import type { PersonKey } from '../ids';
import { AUDIT_ROOM, badRoom, fold, isConversation, roomLabel, roomName } from '../names';
import type { Person } from '../people';
import type { ChatState } from '../state';
import { refuseNote, withReason } from '../text';

/** A room's list should show everybody who reads it. So many rows fit in a message, with the longest nicks and away texts. */
const MAX_MEMBER_ROWS = 7000;

const join = command('join', { room: text }, (request, { room: asked }): Result => {
  const { state, person } = request;
  const name = roomName(asked, state.limits);
  if (name === undefined) return badRoom(asked, state.limits);
  const key = fold(name);
  if (person.rooms.has(key)) return undefined;
  if (person.rooms.size >= state.limits.roomsPerPerson) {
    return {
      code: 'too-many-rooms',
      message: `you are in ${person.rooms.size} rooms, the most allowed; /leave one first`,
    };
  }
  const full = refuseRoom(state, key, person);
  if (full) return full;
  const room = roomOfKey(state, key, name, person);
  if (room.shut) return { code: 'room-shut', message: `#${room.name} was closed by an operator` };
  if (!mayEnter(state, room, person.key)) {
    return { code: 'invite-only', message: `#${room.name} is only for people who were invited` };
  }
  room.members = [...room.members, person.key];
  room.invited = room.invited.filter((one) => one !== person.key);
  person.rooms.set(key, state.position + 1);
  return request.emit(room, { kind: 'join', guest: person.guest || undefined });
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
  if (!person.guest) return close.apply(request, {});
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
  operator: flag,
  /** Whether they may post while the room is moderated. */
  speaker: flag,
};
export type PersonRow = ValuesOf<typeof PERSON_ROW>;

export function personRow(state: ChatState, key: PersonKey, operator: boolean, speaker = false): PersonRow {
  const { nick, number, away, guest } = state.people.get(key) as Person;
  return { name: nick, person: number, online: state.isOnline(key), away, guest, operator, speaker };
}

export function personWords({ name, online, away, guest, operator }: PersonRow): string {
  const who = `${operator ? '@' : ''}${name}${guest ? ' (guest)' : ''}`;
  return online ? withReason(who, away) : `${who} (offline)`;
}

/** The members of a room, in the order of joining. */
const names = query('names', PERSON_ROW, {
  answer: (asking) => {
    const room = readableRoom(asking);
    if (!room) return noSuchRoom(asking.name);
    return room.members
      .slice(0, MAX_MEMBER_ROWS)
      .map((key) => personRow(asking.state, key, room.operators.includes(key), room.speakers.includes(key)));
  },
  words: (rows, name) => listed(`in ${roomLabel(name)}`, rows.map(personWords)),
});

/** The rooms that the person may see, in the order of creation; or the one with that name. */
const rooms = query(
  'rooms',
  { name: text, topic: text, members: count },
  {
    answer: ({ state, person, name, limit }) => {
      const named = state.roomsByKey.get(fold(name));
      return (name === '' ? [...state.roomsByKey.values()] : named ? [named] : [])
        .filter(({ key }) => !isConversation(key) && key !== AUDIT_ROOM && state.canRead(person, key))
        .slice(0, limit)
        .map((room) => ({ name: room.name, topic: room.topic, members: room.members.length }));
    },
    scans: ({ state, name }) => (name === '' ? state.roomsByKey.size : 0),
    words: (rows, name) => {
      const [label, topic] = [roomLabel(name), rows[0]?.topic];
      if (name !== '') return [topic ? `the topic of ${label}: ${topic}` : `${label} has no topic`];
      return listed(
        'rooms',
        rows.map((room) => withReason(`${room.name} (${room.members})`, room.topic)),
      );
    },
  },
);

const hasLeft = ({ nick, text }: Happened) => withReason(`${nick} has left`, text);

export const membership = feature({
  commands: [join, leave, internal(close), internal(depart)],
  events: [
    event('join', {
      details: { guest: optional(flag) },
      words: ({ nick, guest }) => `${nick} has joined${guest ? ' as a guest' : ''}`,
    }),
    event('leave', { words: hasLeft }),
    // A guest left all rooms for good. One event in each room.
    event('quit', { words: hasLeft }),
  ],
  queries: [names, rooms],
});
