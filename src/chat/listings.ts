/** Answers to what people look up: rooms, members, nicks, rulings, and how far they have read. */

import { invitedTo } from './checks';
import type { PersonKey } from './commands';
import { IS_GUEST, IS_OPERATOR, IS_SPEAKER } from './events';
import { MAX_NAME_UNITS } from './limits';
import { AUDIT_ROOM, fold, isConversation, matches } from './names';
import type { ChatState } from './state';

/** How many conversations with unread lines are listed: the latest ones. */
const MAX_UNREAD = 256;

/** One row of an answer. What `text` and `count` mean depends on the question. */
export interface Row {
  readonly name: string;
  readonly text: string;
  readonly count: number;
  /** The number of the person that the row names. */
  readonly person?: number | undefined;
}

/** A room as its reader finds it. */
export interface OwnRoom {
  readonly name: string;
  readonly lines: number;
  /** The index of the last line that the person has read; 0: none. */
  readonly read: number;
}

/**
 * Rooms that a person may see, in the order of creation: name, topic, number of members.
 * @param name only the room of this name; '' for all
 */
export function listRooms(state: ChatState, key: PersonKey, name = ''): readonly Row[] {
  const named = state.roomsByKey.get(fold(name));
  return (name === '' ? [...state.roomsByKey.values()] : named ? [named] : [])
    .filter((room) => !isConversation(room.key) && room.key !== AUDIT_ROOM && state.canRead(key, room.key))
    .map((room) => ({ name: room.name, text: room.topic, count: room.members.length }));
}

/**
 * The members of a room in the order of joining: nick; `offline`, the away text, or ''; and what they are there
 * (`IS_OPERATOR` and others).
 * @param room its key
 */
export function listMembers(state: ChatState, room: string): readonly Row[] {
  const { members = [], operators = [], speakers = [] } = state.roomsByKey.get(room) ?? {};
  return members.map((key) => personRow(state, key, operators.includes(key), speakers.includes(key)));
}

/** Who may join an invite-only room and is not in it, in rows like those of members. @param key the room's */
export function listInvited(state: ChatState, key: string): readonly Row[] {
  const room = state.roomsByKey.get(key);
  return room ? invitedTo(state, room).map((one) => personRow(state, one, room.operators.includes(one))) : [];
}

/**
 * The people who are here, in the order of their first session: nick, away text, and what they are in the
 * cluster.
 * @param mask of their nicks, in which `*` stands for any characters and `?` for one; '' for all
 */
export function listPeople(state: ChatState, mask: string): readonly Row[] {
  // Each step of the match costs as much as the mask is long.
  const folded = fold(mask.slice(0, MAX_NAME_UNITS));
  return [...state.people.values()]
    .filter(({ key, nick }) => (mask === '' || matches(folded, fold(nick))) && state.isOnline(key))
    .map(({ key }) => personRow(state, key, state.permissions.isOperator(key)));
}

function personRow(state: ChatState, key: PersonKey, isOperator: boolean, isSpeaker = false): Row {
  const isGuest = state.people.get(key)?.guest ?? false;
  const what = (isOperator ? IS_OPERATOR : 0) + (isGuest ? IS_GUEST : 0) + (isSpeaker ? IS_SPEAKER : 0);
  return { ...fact(state.nickOf(key), presenceOf(state, key), what), person: state.people.get(key)?.number };
}

/** All conversations of a person, in the order of creation, each with the number of its lines. */
export function listConversations(state: ChatState, key: PersonKey): readonly Row[] {
  return state.conversations(key).map((room) => fact(state.nameFor(key, room), '', state.roomsByKey.get(room)?.lines));
}

/** The rules of a room that are on, by name. @param room its key */
export function listRules({ roomsByKey }: ChatState, room: string): readonly Row[] {
  return (roomsByKey.get(room)?.rules ?? []).map((rule) => fact(rule, ''));
}

/** `offline`, the away text, or '' for somebody who is here. */
export function presenceOf(state: ChatState, key: PersonKey): string {
  return state.isOnline(key) ? (state.people.get(key)?.away ?? '') : 'offline';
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

/** What somebody may know about a person, one row for each fact; undefined: nobody has that nick. @param asker the person who asks */
export function whois(state: ChatState, asker: PersonKey, nick: string): readonly Row[] | undefined {
  const person = state.people.get(state.claims.of(nick)?.key ?? '');
  if (!person) return undefined;
  const { key, guest } = person;
  const rooms = [...person.rooms.keys()].filter((room) => state.canRead(asker, room));
  const runs = rooms.filter((room) => state.roomsByKey.get(room)?.operators.includes(key));
  return [
    { ...fact('nick', person.nick), person: person.number },
    fact('key', key),
    fact('operator', state.permissions.isOperator(key) ? 'yes' : 'no'),
    fact('state', presenceOf(state, key) || 'here', state.sessionsOf(key).filter(({ online }) => online).length),
    fact('rooms', rooms.map((room) => state.nameOf(room)).join(' '), rooms.length),
    ...(runs.length > 0 ? [fact('operator of', runs.map((room) => state.nameOf(room)).join(' '), runs.length)] : []),
    ...(guest ? [fact('guest', 'yes')] : []),
  ];
}

/** The nicks that a person owns or is offered. */
export function listNicks({ claims }: ChatState, key: PersonKey): readonly Row[] {
  return [...claims]
    .filter((claim) => claim.key === key || claim.offered === key)
    .map(({ nick, key: owner, offered }) => {
      const to = offered === '' || offered === owner ? '' : `offered to ${offered}`;
      return fact(nick, owner === key ? to : 'offered to you: /nick takes it');
    });
}

/** The devices of a person, in the order in which they were added: name, key, and when that was. */
export function listDevices({ people }: ChatState, key: PersonKey): readonly Row[] {
  return (people.get(key)?.devices ?? []).map((device) => fact(device.name, device.key, device.since));
}

/** Who may connect: the access mode, the operators, then the rulings in the order in which they were made. */
export function listRulings({ permissions }: ChatState): readonly Row[] {
  const { rules, rulings } = permissions.image();
  const operators = rules.operators.map((key) => fact('operator', key));
  const rows = rulings.map(({ kind, key, nicks, text, by }) => {
    const who = nicks.length === 0 ? key : `${nicks.join(', ')} (${key})`;
    return fact(kind, `${who}, by ${by}${text && `: ${text}`}`);
  });
  return [fact('access', permissions.mode), ...operators, ...rows];
}

/** How far a person has read: for each room its name, and as the count the index of the last line read. */
export function listReadMarkers(state: ChatState, key: PersonKey): readonly Row[] {
  return state.markers.of(key).map(({ room, index }) => fact(state.nameFor(key, room), '', index));
}

function fact(name: string, text: string, count = 0): Row {
  return { name, text, count };
}
