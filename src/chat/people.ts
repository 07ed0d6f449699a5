/**
 * People. A person is in rooms, has a nick and conversations, and uses any number of devices. Each device has a key of its own.
 * The key of the first device names the person, also after that device was removed. Guests, and people who were invited by a link,
 * have a key that the log made up (forgetting.ts).
 */
import { converted, count, flag, listOf, type Of, record, text } from '../lib/schema';
import type { Refusal } from './events';
import { PersonKey } from './ids';
import type { Editable } from './state';

export const Device = record({
  key: PersonKey,
  /** As the device calls itself; for its owner only. */
  name: text,
  /** When it was added, by the log's time. */
  since: count,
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

const facts = {
  key: PersonKey,
  nick: text,
  /** Whether the person is forgotten a minute after leaving. */
  guest: flag,
  /** When the person is forgotten unless they are here, on the steady clock; 0: never. */
  until: count,
  /** The away text; '' if the person is not away. */
  away: text,
  /** The hash of the code with which one more device may join; '' for none. It is valid until this time on the steady clock. */
  code: text,
  codeUntil: count,
  /** Whether the code stays valid when a device has used it. */
  isCodeReusable: flag,
  /** The key of whoever invited the person by a link (invitations.ts); '' for nobody. */
  inviter: text,
  /** Names the person in events. Nobody else ever has it. 0 until `ChatState.addPerson` gives one. */
  number: count,
};

/** The fields of a person that are not lists. */
export const PersonFacts = record(facts);

export const Person = record({
  ...facts,
  // These lists are replaced, never changed in place.
  /** In the order in which they were added. */
  devices: listOf(Device),
  /** The keys of devices that were removed, the latest last. None is ever dropped: it could come back as somebody new. */
  removed: listOf(PersonKey),
  /** The rooms that the person is in, by key, in the order of joining, each with the position of the join. */
  rooms: converted(
    listOf(record({ room: text, from: count })),
    (rooms): ReadonlyMap<string, number> => new Map(rooms.map(({ room, from }) => [room, from])),
    (rooms) => Array.from(rooms, ([room, from]) => ({ room, from })),
  ),
  /** Rooms that the person has left. Their devices may still have to read events there. */
  past: listOf(Membership),
});
export type Person = Of<typeof Person>;

/** A person that may be changed. `ChatState.editPerson` returns it. */
export interface EditablePerson extends Editable<Omit<Person, 'rooms'>> {
  rooms: Map<string, number>;
}

/** `to` of a membership that has not ended. */
export const ONGOING = Number.MAX_SAFE_INTEGER;
/** How many devices a person may have. */
export const MAX_DEVICES = 64;
/** … and ever have had, removed ones included. */
export const MAX_DEVICES_EVER = 1024;
/** How many ended memberships are kept for a person. */
const MAX_PAST = 256;
/** The longest hash of a code. */
export const MAX_CODE_UNITS = 64;
export const BAD_CODE: Refusal = { code: 'bad-code', message: 'this code cannot be used' };

export function newPerson(device: Device, nick: string, guest = false): Person {
  const lists = { devices: [device], removed: [], rooms: new Map(), past: [] };
  return {
    key: device.key,
    number: 0,
    nick,
    guest,
    until: 0,
    away: '',
    code: '',
    codeUntil: 0,
    isCodeReusable: false,
    inviter: '',
    ...lists,
  };
}

/** A copy that can be changed. Copied field by field, which is much faster than spreading. */
export function editablePerson(person: Person, edition: number): EditablePerson {
  const { key, nick, guest, away, code, codeUntil, isCodeReusable, inviter, devices, removed, rooms, past } = person;
  return {
    key,
    number: person.number,
    nick,
    guest,
    until: person.until,
    away,
    code,
    codeUntil,
    isCodeReusable,
    inviter,
    devices,
    removed,
    rooms: new Map(rooms),
    past,
    edition,
  };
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

/** Whether a link that somebody else made lets devices in as this person, or did until it was too old. */
export function hasLink({ inviter, code, devices, isCodeReusable }: Person): boolean {
  return inviter !== '' && code !== '' && (devices.length === 0 || isCodeReusable);
}

/** Says why a person cannot have one more device; undefined: they can. */
export function refuseDevice({ guest, devices, removed }: Person): Refusal | undefined {
  const refusal = (message: string): Refusal => ({ code: 'too-many-devices', message });
  if (guest) return refusal('a guest has only one device; ask an operator for an invitation');
  if (devices.length >= MAX_DEVICES)
    return refusal(`you have ${MAX_DEVICES} devices, the most allowed; remove one first`);
  if (devices.length + removed.length < MAX_DEVICES_EVER) return undefined;
  return refusal(`you have had ${MAX_DEVICES_EVER} devices, the most allowed; use the key of one that you have`);
}

export function hasDevice({ devices }: Person, key: PersonKey): boolean {
  return devices.some((device) => device.key === key);
}
