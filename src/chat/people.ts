/**
 * People (ADR 36). A person has one nick, a role, rooms and conversations, and any number of devices. Each device has a key of its
 * own, and an IRC password counts as a device. A person's key is that of their first device, or one that the log made up. It only
 * names them, and lets nobody in.
 */

import { converted, count, flag, listOf, type Of, oneOf, record, text, textLike } from '../lib/schema';
import type { Editable } from './editable';
import { PersonKey } from './ids';
import { Level } from './levels';
import type { Refusal } from './refusals';
import { clipped } from './text';

/** A guest is forgotten a minute after leaving. Nobody else who has joined ever is. For `bot` and `hook`, see features/bots.ts. */
export const Role = oneOf(['operator', 'member', 'guest', 'bot', 'hook']);
export type Role = Of<typeof Role>;

/** `invited`: has never had a device. `removed`: by an operator, who can undo that. */
export const PersonState = oneOf(['invited', 'active', 'removed']);
export type PersonState = Of<typeof PersonState>;

/** Its times are the log's. */
export const Device = record({
  key: PersonKey,
  /** No other device of its person has it. */
  name: text,
  since: count,
  /** When it last came or went; 0: never. */
  lastUse: count,
});
export type Device = Of<typeof Device>;

/** A room that a person is in, or was in. */
export const Membership = record({
  room: text,
  /** The position of the event with which the person joined. */
  from: count,
  /** The position of the event with which the person left; ONGOING: is still in the room. */
  to: count,
});
export type Membership = Of<typeof Membership>;

export const MAX_CONSUMERS = 16;
export const ConsumerName = textLike(/^[\w.-]{1,64}$/, 'a name of up to 64 letters, digits, _, . and -');

const facts = {
  key: PersonKey,
  nick: text,
  role: Role,
  state: PersonState,
  /** When the person is forgotten unless they are here, on the steady clock; 0: never. */
  until: count,
  /** The away text; '' if the person is not away. */
  away: text,
  /** Who muted them everywhere, and why; '' if nobody did. */
  muted: text,
  /** The hash of the code with which one more device may join; '' for none. It is valid until this time on the steady clock. */
  code: text,
  codeUntil: count,
  /** The key of whoever made that code; '' for nobody. */
  codeBy: text,
  /** The key of whoever invited the person, or owns the bot; '' for nobody. */
  inviter: text,
  /** How they first came (`Visit` in commands.ts). A `command` chose no nick, so their first chat still may. */
  cameAs: oneOf(['chat', 'command', 'passer-by']),
  /** Names the person in events. Nobody else ever has it. 0 until `ChatState.addPerson` gives one. */
  number: count,
  /** How many lines they have posted in sessions that have ended. */
  messages: count,
};

/** The fields of a person that are not lists. */
export const PersonFacts = record(facts);

export const Person = record({
  ...facts,
  // These lists are replaced, never changed in place.
  /** In the order in which they were added. */
  devices: listOf(Device),
  /** The keys of devices that were removed, the latest last. Only a recovery drops any: they could come back as somebody new. */
  revoked: listOf(PersonKey),
  /** The rooms that the person is in, by key, in the order of joining, each with the position of the join. */
  rooms: converted(
    listOf(record({ room: text, from: count })),
    (rooms): ReadonlyMap<string, number> => new Map(rooms.map(({ room, from }) => [room, from])),
    (rooms) => Array.from(rooms, ([room, from]) => ({ room, from })),
  ),
  /** Rooms that the person has left. Their devices may still have to read events there. */
  past: listOf(Membership),
  /** Their last few nicks. Anybody may take these. */
  formerNicks: listOf(text),
  /** The rooms that they were in when they were removed, by key. */
  formerRooms: listOf(record({ room: text, wasPrivate: flag })),
  /** The rooms and conversations that do not have the usual level, by key. */
  levels: listOf(record({ room: text, level: Level })),
  /** How far their programs are: each has the position of the last event that it has handled. */
  consumers: listOf(record({ name: ConsumerName, position: count }), MAX_CONSUMERS),
});
export type Person = Of<typeof Person>;

/** A person that may be changed. `ChatState.editPerson` returns it. */
export interface EditablePerson extends Editable<Omit<Person, 'rooms'>> {
  rooms: Map<string, number>;
}

/** `to` of a membership that has not ended. */
export const ONGOING = Number.MAX_SAFE_INTEGER;
/** A guest who is gone is forgotten after this time. */
export const GUEST_MS = 60_000;
/** How many devices a person may have. */
export const MAX_DEVICES = 64;
/** … and ever have had, removed ones included. */
export const MAX_DEVICES_EVER = 1024;
/** How many ended memberships are kept for a person. */
const MAX_PAST = 256;
/** How many earlier nicks are kept. */
export const MAX_FORMER_NICKS = 4;
/** The longest name of a device, in UTF-16 units. */
const MAX_DEVICE_UNITS = 64;

/** A member without a device. */
export function newPerson(key: PersonKey, nick: string): Person {
  const lists = { devices: [], revoked: [], rooms: new Map(), past: [], formerNicks: [], formerRooms: [], levels: [] };
  const nothing = {
    until: 0,
    away: '',
    muted: '',
    code: '',
    codeUntil: 0,
    codeBy: '',
    inviter: '',
    number: 0,
    messages: 0,
  };
  return { key, nick, role: 'member', state: 'invited', cameAs: 'chat', ...nothing, ...lists, consumers: [] };
}

/** A copy that can be changed. Copied field by field, which is much faster than spreading. */
export function editablePerson(person: Person, edition: number): EditablePerson {
  const { key, number, nick, role, state, until, away, muted, code, codeUntil, codeBy, inviter, cameAs } = person;
  const { devices, revoked, rooms, past, formerNicks, formerRooms } = person;
  return {
    key,
    number,
    messages: person.messages,
    nick,
    role,
    state,
    until,
    away,
    muted,
    code,
    codeUntil,
    codeBy,
    inviter,
    cameAs,
    devices,
    revoked,
    rooms: new Map(rooms),
    past,
    formerNicks,
    formerRooms,
    levels: person.levels,
    consumers: person.consumers,
    edition,
  };
}

/** A hook is a bot, too. */
export function isBot({ role }: Pick<Person, 'role'>): boolean {
  return role === 'bot' || role === 'hook';
}

/** Whether the person was in the room at this position. */
export function wasMember({ rooms, past }: Person, room: string, position: number): boolean {
  if (position >= (rooms.get(room) ?? ONGOING)) return true;
  return past.some((one) => one.room === room && position >= one.from && position <= one.to);
}

export function endMembership(person: EditablePerson, room: string, position: number): void {
  const from = person.rooms.get(room);
  if (from === undefined) return;
  person.rooms.delete(room);
  person.past = [...person.past, { room, from, to: position }].slice(-MAX_PAST);
}

/** Says why a person cannot have one more device; undefined: they can. @param promised how many may still join with a code */
export function refuseDevice({ role, devices, revoked }: Person, promised = 0): Refusal | undefined {
  const refusal = (message: string): Refusal => ({ code: 'too-many-devices', message });
  if (role === 'guest') return refusal('a guest has only one device; ask somebody for an invitation');
  if (isBot({ role })) return refusal('a bot has only its token; its owner can renew that');
  if (devices.length + promised >= MAX_DEVICES)
    return refusal(`you have ${MAX_DEVICES} devices, the most allowed; remove one first`);
  if (devices.length + promised + revoked.length < MAX_DEVICES_EVER) return undefined;
  return refusal(`you have had ${MAX_DEVICES_EVER} devices, the most allowed; use the key of one that you have`);
}

export function hasDevice({ devices }: Person, key: PersonKey): boolean {
  return devices.some((device) => device.key === key);
}

/** The first of `laptop`, `laptop 2`, `laptop 3`, … that no device of the person has. */
export function freeDeviceName({ devices }: Person, wanted: string): string {
  const plain = clipped(wanted.replace(/[\s\p{Cc}]+/gu, ' ').trim(), MAX_DEVICE_UNITS - 4) || 'device';
  const taken = new Set(devices.map(({ name }) => name));
  let name = plain;
  for (let number = 2; taken.has(name); number += 1) name = `${plain} ${number}`;
  return name;
}

/** Stands for a password in the list of devices until its first use. It has the form of a key, but nobody can sign with it. */
export function unusedPasswordKey(code: string): PersonKey {
  return `${code.padEnd(32, '-')}-password-0`;
}
