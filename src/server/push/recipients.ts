/** Which new lines call for which subscriptions. It is the rule of `calls` in client/text/relevance.ts, for many people at once. */
import type { ChatEvent } from '../../chat/events';
import { MAX_CALLED, MAX_CALLS, Pushes, type Subscription } from '../../chat/features/push';
import { isPostedMessage } from '../../chat/kinds';
import { type Level, usualLevel } from '../../chat/levels';
import { isForAllHere, wordsIn } from '../../chat/mentions';
import { fold, isConversation } from '../../chat/names';
import { type Person, wasMember } from '../../chat/people';
import { listenersOf, type Room } from '../../chat/rooms';
import type { ChatState } from '../../chat/state';
import { mayRead } from '../../chat/visibility';
import { addTo } from '../../lib/multimap';
import type { PushesAnswer } from '../../protocol/wire/pushes';
import type { Interval, Missed } from '../../store/history/reading';

/** Older lines call nobody. They are only found if no gateway has run since. */
const OLDEST_MS = 24 * 60 * 60_000;
/** One answer ends with the line by which so many subscriptions, and characters of texts, were looked at. */
const MOST_LOOKED_AT = 4096;
const MOST_UNITS = 128 * 1024;

type NewCall = PushesAnswer['calls'][number];

interface Listener {
  readonly person: Person;
  readonly level: Level;
  /** The words of their nick: mostly one. */
  readonly words: readonly string[];
  readonly subscriptions: readonly Subscription[];
}

/** The subscribers in a room. */
interface Audience {
  readonly everybody: readonly Listener[];
  readonly ofAllMessages: readonly Listener[];
  /** The others, by the first word of their nick. */
  readonly byWord: ReadonlyMap<string, ReadonlySet<Listener>>;
}

export function levelOf({ levels }: Person, room: string): Level {
  return levels.find((one) => one.room === room)?.level ?? usualLevel(room);
}

/** Whether a person may read a room, is in it, and already was when this message was posted. */
export function mayBePushed(
  chat: ChatState,
  person: Person,
  { room, position }: Pick<ChatEvent, 'room' | 'position'>,
): boolean {
  const isIn = isConversation(room) || (person.rooms.has(room) && wasMember(person, room, position));
  return isIn && position > chat.floorOf(room) && mayRead(chat, person.key, room);
}

/** What has to be read of the history: the rooms with subscribers in which something has happened after a position. */
export function calledRanges(chat: ChatState, after: number): readonly Interval[] {
  const ranges: Interval[] = [];
  for (const room of after < chat.position ? chat.roomsByKey.values() : []) {
    if (room.lastPosition > after && listenersOf(room).some((key) => chat.table(Pushes).of(key)))
      ranges.push({ room: room.key, from: chat.floorOf(room.key) + 1, to: chat.position });
  }
  return ranges;
}

/** @returns the calls up to `through`, and how many subscribers were looked at */
export function findCalls(chat: ChatState, { events, through }: Missed) {
  const audiences = new Map<string, Audience>();
  const calls: NewCall[] = [];
  let [lookedAt, units] = [0, 0];
  for (const event of events) {
    const room = chat.roomsByKey.get(event.room);
    const isDeletion = event.kind === 'delete';
    const isNewMessage = isPostedMessage(event) && event.kind !== 'deleted' && chat.time - event.time < OLDEST_MS;
    if (!room || !(isDeletion || isNewMessage)) continue;
    const audience = audiences.get(room.key) ?? audienceOf(chat, room);
    audiences.set(room.key, audience);
    const listeners = isDeletion ? audience.everybody : calledBy(chat, event, room, audience);
    calls.push(...(isDeletion ? endedCalls(event, listeners) : newCalls(chat, event, listeners)));
    lookedAt += listeners.length;
    units += event.text.length;
    if (lookedAt >= MOST_LOOKED_AT || units >= MOST_UNITS) return { calls, through: event.position, lookedAt };
  }
  return { calls, through, lookedAt };
}

function audienceOf(chat: ChatState, room: Room): Audience {
  const everybody = listenersOf(room).flatMap((key) => {
    const [subscriber, person] = [chat.table(Pushes).of(key), chat.people.get(key)];
    if (!subscriber || !person) return [];
    return { ...subscriber, person, level: levelOf(person, room.key), words: wordsIn(person.nick) };
  });
  const byWord = new Map<string, Set<Listener>>();
  for (const one of everybody) if (one.level === 'mentions') addTo(byWord, one.words[0] ?? '', one);
  return { everybody, ofAllMessages: everybody.filter(({ level }) => level === 'all'), byWord };
}

function calledBy(chat: ChatState, message: ChatEvent, room: Room, audience: Audience): readonly Listener[] {
  const said = new Set(audience.byWord.size > 0 ? wordsIn(message.text) : []);
  const named = [...said]
    .flatMap((word) => [...(audience.byWord.get(word) ?? [])])
    .filter(({ words }) => words.every((word) => said.has(word)));
  const isHere = ({ level, person }: Listener) =>
    level === 'mentions' && chat.sessionsOf(person.key).some(({ online, since }) => online && since < message.position);
  const here = isForAllHere(message.text) ? audience.everybody.filter(isHere) : [];
  // In a flood, later lines would replace these calls at once.
  const ofAll = room.messages - message.index < MAX_CALLS ? audience.ofAllMessages : [];
  return [...new Set([...ofAll, ...named, ...here])];
}

function newCalls(chat: ChatState, message: ChatEvent, listeners: readonly Listener[]): readonly NewCall[] {
  const { position, author } = message;
  const nick = fold(message.nick);
  const to = listeners
    .filter(({ person }) => person.number !== author && mayBePushed(chat, person, message))
    .flatMap(({ subscriptions }) => subscriptions)
    .filter(({ through, ignored }) => through < position && !ignored.includes(nick));
  return inParts(message, false, to);
}

function endedCalls({ room, target }: ChatEvent, listeners: readonly Listener[]): readonly NewCall[] {
  const callOf = ({ calls }: Subscription) => calls.find((one) => one.index === target && one.room === room);
  const to = listeners.flatMap(({ subscriptions }) => subscriptions.filter(callOf));
  const message = to[0] && callOf(to[0]);
  return message ? inParts(message, true, to) : [];
}

function inParts(
  { room, index, position, time }: Omit<NewCall, 'isDeleted' | 'to'>,
  isDeleted: boolean,
  subscriptions: readonly Subscription[],
): readonly NewCall[] {
  return Array.from({ length: Math.ceil(subscriptions.length / MAX_CALLED) }, (_, part) => {
    const to = subscriptions.slice(part * MAX_CALLED, (part + 1) * MAX_CALLED).map(({ number }) => number);
    return { room, index, position, time, isDeleted, to };
  });
}
