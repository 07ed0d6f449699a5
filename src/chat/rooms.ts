/** Rooms. A conversation of up to eight people is a room that nobody else can see. */
import { count, flag, listOf, type Of, oneOf, record, text } from '../lib/schema';
import { Digest } from './digest';
import type { Editable } from './editable';
import { PersonKey } from './ids';
import { type ChatLimits, MAX_IN_CONVERSATION } from './limits';
import { AUDIT_ROOM, fold, isConversation } from './names';
import type { Person } from './people';
import { KEEP_ALL, Mark, NO_MARK, Retention } from './retention';

/**
 * What can be turned on in a room. `invite-only`: only people who were invited can join, and others see neither the room nor what
 * is said there. `free-topic`: everybody in it may set the topic, not only operators. `moderated`: only operators and speakers
 * may post. `archived`: nobody may post, and the room is not listed. `auto-join`: new members start in it.
 */
export const ROOM_RULES = ['invite-only', 'free-topic', 'moderated', 'archived', 'auto-join'] as const;
export const RoomRule = oneOf(ROOM_RULES);
export type RoomRule = Of<typeof RoomRule>;
/** How many rooms may have the rule `auto-join`. */
export const MAX_AUTO_JOINED = 16;

/** When a person last posted in a room (legacy-slow-mode.ts). */
const RecentPost = record({
  key: PersonKey,
  /** On the log's steady clock. */
  time: count,
});
export type RecentPost = Of<typeof RecentPost>;

const FormerName = record({
  name: text,
  /** The position of the last event with this name. */
  until: count,
  /** Whether it still leads to the room. */
  isHeld: flag,
});
/** How many earlier names a room keeps. */
export const MAX_FORMER_NAMES = 8;

const facts = {
  /** Never changes, as the history finds lines by it. It is made of the first name, or of the people of a conversation. */
  key: text,
  /** As the person who created the room wrote it. */
  name: text,
  topic: text,
  /** The number of lines so far, which is the index of the last one. */
  messages: count,
  /** The position of the last event; 0: there was none. */
  lastPosition: count,
  /** The time of the last event on the log's steady clock. */
  lastTime: count,
  /** The bytes of all events so far, as retention counts them. */
  bytes: count,
  retention: Retention,
  /** Everything up to here is deleted. */
  floor: Mark,
  isDeleted: flag,
  /** Always 0, except under the rules of 0.2.0 (legacy-slow-mode.ts). */
  pauseMs: count,
  /** The rules that are on, in the order of `ROOM_RULES`. */
  rules: listOf(RoomRule, ROOM_RULES.length),
  /** Against whose share it counts (`shareOf`); '' for nobody's. */
  founder: text,
  /** The log's last position when it was made. Events up to there are those of an earlier room with this name. */
  since: count,
};

/** The fields of a room that are not long lists. */
export const RoomFacts = record(facts);

/** A room as a snapshot has it. Its members follow from the people. */
export const StoredRoom = record({
  ...facts,
  // These lists are replaced, never changed in place: whoever has one may keep it.
  /** Where the floor can move to, ascending. */
  marks: listOf(Mark),
  /** Always empty, except under the rules of 0.2.0 (legacy-slow-mode.ts). */
  recentPosts: listOf(RecentPost),
  /** Who may change and moderate the room. */
  operators: listOf(PersonKey),
  /** Who may not post here. */
  quiet: listOf(PersonKey),
  /** Who may post while the room is moderated, besides its operators. */
  speakers: listOf(PersonKey),
  /** Who was invited while the room is invite-only, and has not joined since. */
  invited: listOf(PersonKey),
  /** The earliest first. */
  formerNames: listOf(FormerName, MAX_FORMER_NAMES),
});

export interface Room extends Of<typeof StoredRoom> {
  /** In the order of joining; nobody in a conversation. Replaced, never changed in place. */
  readonly members: readonly PersonKey[];
}

/** A room that may be changed. `ChatState.editRoom` returns it. */
export type EditableRoom = Editable<Room>;

/** The length of a person's key. */
const KEY_CHARS = 43;

/** The most UTF-16 units in the key of a room. Folding makes up to three letters of one, and a key that was taken gets `#` and a position. */
export function maxRoomKeyUnits({ nameChars }: ChatLimits): number {
  return Math.max(3 * 2 * nameChars + 17, 1 + MAX_IN_CONVERSATION * KEY_CHARS);
}

/** A room without people and lines ends after this time, in which its last members' devices can read that they left. */
const ABANDONED_MS = 10 * 60 * 1000;

/** @param founder becomes its operator, unless it is a conversation */
export function newRoom(key: string, name: string, log: { readonly position: number }, founder?: Person): Room {
  return {
    key,
    name,
    founder: founder ? shareOf(founder, key) : '',
    since: log.position,
    topic: '',
    messages: 0,
    lastPosition: 0,
    lastTime: 0,
    bytes: 0,
    members: [],
    retention: KEEP_ALL,
    floor: NO_MARK,
    marks: [],
    isDeleted: false,
    formerNames: [],
    pauseMs: 0,
    recentPosts: [],
    operators: founder && !isConversation(key) ? [founder.key] : [],
    quiet: [],
    rules: [],
    speakers: [],
    invited: [],
  };
}

/** Whose share a new room counts against. Rooms outlive guests, so all guests have one share of them together. */
export function shareOf({ key, role }: Person, room: string): string {
  return role === 'guest' && !isConversation(room) ? 'guests' : key;
}

/** A copy that can be changed. Copied field by field, which is much faster (see `editableSession`). */
export function editableRoom(room: Room, edition: number): EditableRoom {
  const { key, name, topic, messages, lastPosition, lastTime, bytes, members, retention, floor } = room;
  const { marks, pauseMs, recentPosts, operators, quiet, rules, speakers, invited, founder, since } = room;
  return {
    key,
    name,
    founder,
    since,
    topic,
    messages,
    lastPosition,
    lastTime,
    bytes,
    members,
    retention,
    floor,
    marks,
    isDeleted: room.isDeleted,
    formerNames: room.formerNames,
    pauseMs,
    recentPosts,
    operators,
    quiet,
    rules,
    speakers,
    invited,
    edition,
  };
}

/**
 * Whether a room is due to end. One that has had a line never is: the history finds lines by the room's key and their index.
 * Only a conversation with a forgotten person ends all the same, as its key is never used again (forgetting.ts).
 * @param steady now, on the log's steady clock
 */
export function isAbandoned({ messages, members, rules, lastTime }: Room, steady: number): boolean {
  return messages === 0 && members.length === 0 && !rules.includes('auto-join') && lastTime < steady - ABANDONED_MS;
}

/** The folded names that lead to a room. */
export function namesOf({ key, name, formerNames, isDeleted }: Of<typeof StoredRoom>): readonly string[] {
  if (isConversation(key) || key === AUDIT_ROOM) return [];
  const held = formerNames.filter(({ isHeld }) => isHeld).map((former) => fold(former.name));
  return isDeleted ? held : [fold(name), ...held];
}

/** What a room was called at a position. So a client that catches up sees the same events as one that was there. */
export function nameAt({ name, formerNames }: Room, position: number): string {
  for (const former of formerNames) if (position <= former.until) return former.name;
  return name;
}

/** The key of the conversation between these people, in any order, or of one with themselves. */
export function conversationKey(...people: readonly PersonKey[]): string {
  const all = [...new Set(people)].sort();
  return `@${all.join('').repeat(all.length === 1 ? 2 : 1)}`;
}

/** Names a conversation for all of its people: 52 bits of a hash of its key. */
export function conversationNumber(key: string): number {
  return Number.parseInt(new Digest().text(key).hex().slice(-13), 16);
}

/** The people of a conversation. Somebody who writes to themselves is there twice. */
export function conversationOf(key: string): readonly PersonKey[] {
  return Array.from({ length: (key.length - 1) / KEY_CHARS }, (_, at) =>
    key.slice(1 + at * KEY_CHARS, 1 + (at + 1) * KEY_CHARS),
  );
}

/** With whom somebody has a conversation. */
export function partnersIn(key: string, person: PersonKey): readonly PersonKey[] {
  const others = conversationOf(key).filter((one) => one !== person);
  return others.length > 0 ? others : [person];
}

/** Who gets what is said in a room or conversation. */
export function listenersOf({ key, members }: Room): readonly PersonKey[] {
  return isConversation(key) ? [...new Set(conversationOf(key))] : members;
}
