/** Rooms. A conversation (a direct message among up to eight people) is stored as a room that only its participants can see. */

import { count, flag, listOf, type Of, oneOf, rebuilt, record, text } from '../../lib/schema';
import { PersonKey } from '../values/ids';
import { type ChatLimits, MAX_IN_CONVERSATION } from '../values/limits';
import { AUDIT_ROOM, fold, isConversation } from '../values/names';
import type { LogState } from './log-state';
import type { Person } from './people';
import { Mark, Marks, NO_MARK, unpackMarks } from './retention';
import { type Editable, table } from './table';

/**
 * The options that can be turned on in a room. `invite-only`: only invited people can join, and others see neither the room nor
 * its messages. `announcements`: only moderators start messages, and everybody reacts and replies in threads.
 * `archived`: nobody may post, and the room is not listed. `auto-join`: new members start in the room.
 */
export const ROOM_OPTIONS = ['invite-only', 'announcements', 'archived', 'auto-join'] as const;
export const RoomOption = oneOf(ROOM_OPTIONS);
export type RoomOption = Of<typeof RoomOption>;
/** How many rooms may have the option `auto-join`. */
export const MAX_AUTO_JOINED = 16;

/** The pseudo account under which the quotas that all anonymous users share are counted. */
export const ANONYMOUS_SHARE = 'anonymous';

const FormerName = record({
  name: text,
  /** The position of the room's last event before it lost this name. */
  until: count,
  /** Whether the former name still resolves to the room. */
  isHeld: flag,
});
/** How many of its latest former names a room keeps. It also keeps its first name. */
export const MAX_FORMER_NAMES = 8;

const RoomFields = record({
  /** The permanent key under which the history stores its messages. Derived from its first name, or a conversation's people. */
  key: text,
  /** The display name, with the capitalization that the user typed. */
  name: text,
  topic: text,
  /** The number of messages so far, which is the index of the last one. */
  messages: count,
  /** The position of the last event; 0: there was none. */
  lastPosition: count,
  /** The time of the last event, on the log's monotonic clock. */
  lastTime: count,
  /** Events older than this are deleted; 0 means no limit. */
  retentionMs: count,
  /** The point in the room's history up to which all events have been deleted. */
  floor: Mark,
  isDeleted: flag,
  /** The room options that are turned on, in the order in which they are declared above. */
  options: listOf(RoomOption, ROOM_OPTIONS.length),
  /** The account whose quota of created rooms this room counts against (`shareOf`); '' for none. */
  founder: text,
  /** The log's last position when the room was created. Events up to that position belong to an earlier room with the same key. */
  since: count,
  // These lists are replaced, never mutated, so it is safe to keep a reference to one.
  /** The retention marks: checkpoints up to which the history can be deleted, in ascending order. */
  marks: Marks,
  moderators: listOf(PersonKey),
  /** The people who are muted in this room. */
  quiet: listOf(PersonKey),
  /** Who was invited while the room is invite-only, and has not joined since. */
  invited: listOf(PersonKey),
  /** The room's former names, oldest first. */
  formerNames: listOf(FormerName, 1 + MAX_FORMER_NAMES),
  /**
   * The permanent ID by which clients refer to the room. Unlike the key, it reveals no name, and is never reused (ADR
   * 66).
   */
  id: count,
  /** The position of the last edit or deletion of a message; 0: there was none. */
  lastRevision: count,
});

export interface Room extends Of<typeof RoomFields> {
  /** The members in the order of joining; empty for a conversation. The list is replaced, never mutated. */
  readonly members: readonly PersonKey[];
}

const NO_MEMBERS: readonly PersonKey[] = [];

/** A mutable `Room` record, as returned by `ChatState.editRoom`. */
export type EditableRoom = Editable<Room, 'id' | 'key' | 'name' | 'formerNames' | 'options' | 'isDeleted' | 'founder'>;

/** Rooms and conversations. Their `members` are not stored, but rebuilt from the people's room lists. */
export const Rooms = table('rooms', {
  row: rebuilt(RoomFields, copyRoom),
  key: ({ key }) => key,
  indexes: {
    id: ({ id }) => id,
    name: namesOf,
    kind: ({ key }) => (isConversation(key) ? undefined : 'named'),
    option: ({ options, isDeleted }) => (isDeleted ? undefined : options),
    participant: (room) => (isConversation(room.key) ? listenersOf(room) : undefined),
  },
  unique: ['id', 'name'],
  copy: copyRoom,
  owner: ({ founder }) => founder,
  bounds: (limits) => ({ rows: limits.rooms }),
});

/** The length of a person's key. */
const KEY_CHARS = 43;

/** The maximum UTF-16 units of a room key. Case folding can triple a letter, and a key that is taken gets `#` and a position appended. */
export function maxRoomKeyUnits({ nameChars }: ChatLimits): number {
  return Math.max(3 * 2 * nameChars + 17, 1 + MAX_IN_CONVERSATION * KEY_CHARS);
}

/** A room without members and messages is removed after this delay, which lets its last members' devices read their leave events. */
const ABANDONED_MS = 10 * 60 * 1000;

/**
 * Creates the row of a new room.
 * @param founder the room's creator, who becomes its moderator unless it is a conversation
 */
export function newRoom(
  key: string,
  name: string,
  log: Pick<LogState, 'position' | 'newNumber'>,
  founder?: Person,
): Room {
  return {
    id: log.newNumber(),
    key,
    name,
    founder: founder ? shareOf(founder, key) : '',
    since: log.position,
    topic: '',
    messages: 0,
    lastPosition: 0,
    lastRevision: 0,
    lastTime: 0,
    members: [],
    retentionMs: 0,
    floor: NO_MARK,
    marks: [],
    isDeleted: false,
    formerNames: [],
    moderators: founder && !isConversation(key) ? [founder.key] : [],
    quiet: [],
    options: [],
    invited: [],
  };
}

/** The account whose quota a new room counts against. All anonymous users share one quota, because their rooms outlive them. */
export function shareOf({ key, role }: Person, room: string): string {
  return role === 'anonymous' && !isConversation(room) ? ANONYMOUS_SHARE : key;
}

/** Copies field by field, which is much faster than spreading. */
export function copyRoom(room: Of<typeof RoomFields> & Partial<Room>): Room {
  const { key, name, topic, messages, lastPosition, lastTime, members = NO_MEMBERS, retentionMs, floor } = room;
  const { marks, moderators, quiet, options, invited, founder, since, id } = room;
  return {
    id,
    key,
    name,
    founder,
    since,
    topic,
    messages,
    lastPosition,
    lastRevision: room.lastRevision,
    lastTime,
    members,
    retentionMs,
    // Rooms with the default floor share one object, to save memory.
    floor: floor.position === 0 && floor.nextTime === 0 ? NO_MARK : floor,
    // Keep the marks unpacked if the room has a retention limit, because each periodic clean-up then reads them.
    marks: retentionMs > 0 ? unpackMarks(marks) : marks,
    isDeleted: room.isDeleted,
    formerNames: room.formerNames,
    moderators,
    quiet,
    options,
    invited,
  };
}

/**
 * Whether an empty room is due for removal. A room that ever had a message is never removed, because the history addresses
 * messages by room key and index. The exception is a conversation with a forgotten person, whose key is never reused
 * (temporary-accounts.ts).
 * @param monotonicTime now, on the log's monotonic clock
 */
export function isAbandoned({ messages, members, options, lastTime }: Room, monotonicTime: number): boolean {
  return (
    messages === 0 && members.length === 0 && !options.includes('auto-join') && lastTime < monotonicTime - ABANDONED_MS
  );
}

/** The case-folded names, current and former, that resolve to a room. */
export function namesOf({ key, name, formerNames, isDeleted }: Room): readonly string[] {
  if (isConversation(key) || key === AUDIT_ROOM) return [];
  const held = formerNames.filter(({ isHeld }) => isHeld).map((former) => fold(former.name));
  return isDeleted ? held : [fold(name), ...held];
}

/** The key of the conversation between these people, in any order, or of one with themselves. */
export function conversationKey(...people: readonly PersonKey[]): string {
  const all = [...new Set(people)].sort();
  return `@${all.join('').repeat(all.length === 1 ? 2 : 1)}`;
}

/** The participants of a conversation. In a conversation with oneself, the person appears twice. */
export function conversationOf(key: string): readonly PersonKey[] {
  const people: PersonKey[] = [];
  for (let at = 1; at + KEY_CHARS <= key.length; at += KEY_CHARS) people.push(key.slice(at, at + KEY_CHARS));
  return people;
}

/** The other participants of a conversation; in a conversation with oneself, the person. */
export function partnersIn(key: string, person: PersonKey): readonly PersonKey[] {
  const others = conversationOf(key).filter((one) => one !== person);
  return others.length > 0 ? others : [person];
}

/** The people who receive the events of a room or conversation. */
export function listenersOf({ key, members }: Room): readonly PersonKey[] {
  return isConversation(key) ? [...new Set(conversationOf(key))] : members;
}

/**
 * Returns a room's former names with its current name appended, for a rename. If the list gets too long, the oldest names
 * after the first are dropped, and events from their periods appear under the room's first name. An old event must never
 * appear under a later name, which its reader may not be allowed to know.
 */
export function withNameEnded({ name, formerNames }: Room, until: number, isHeld: boolean): Room['formerNames'] {
  const all = [...formerNames, { name, until, isHeld }];
  const first = all[0];
  const dropped = all.at(-MAX_FORMER_NAMES - 1);
  if (!first || !dropped) return all;
  return [{ name: first.name, until: dropped.until, isHeld: false }, ...all.slice(-MAX_FORMER_NAMES)];
}
