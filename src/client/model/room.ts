/** One room or conversation: its lines, its people, how far it was read, and its draft. And what each event changes in it. Pure. */
import { type Level, usualLevel } from '../../chat/levels';
import { fold, isConversation, nicksIn } from '../../chat/names';
import type { AnswerEvent, HistoryEvent, MessageEvent, RoomEvent } from '../session/events';
import { kindOf, marksOf } from '../session/rooms';
import { eventText, shownText } from '../text/events';
import type { Viewer } from '../text/relevance';
import { type Echo, hasMessage, withoutEchoOf } from './echoes';
import { List } from './list';
import {
  addEarlierEntry,
  addNewEntry,
  dropNewest,
  dropOldest,
  type FailedEntry,
  firstLoggedEntry,
  insertEntries,
  isLoggedEntry,
  type RoomEntry,
  lastLoggedEntry,
  messagesBefore,
  MAX_ENTRIES_SCROLLED,
} from './messages';
import { afterNewMessage, recountUnread } from './unread';

export interface RoomModel {
  /** The folded name, which is the same however the name is written. */
  readonly key: string;
  /** `@nick` for a conversation. */
  readonly name: string;
  readonly entries: List<RoomEntry>;
  /** Own posts that are not in the log yet, in the order in which they were posted. */
  readonly echoes: readonly Echo[];
  /** Posts that failed, even if their lines were dropped: their text is stored nowhere else. */
  readonly failed: readonly FailedEntry[];
  readonly topic: string;
  /** Whether only people who were invited can read it. */
  readonly isPrivate: boolean;
  /** Whether the person was kicked out. The room stays open, so that they see it. */
  readonly isKicked: boolean;
  readonly level: Level;
  /** The indexes of the long messages that are shown whole. */
  readonly unfolded: readonly number[];
  /** The people in the room, in the order of joining. */
  readonly people: readonly Person[];
  /** How many messages of others are unread, including those that are not loaded. */
  readonly unread: number;
  /** How many of the unread messages mention this person, or are for them alone. */
  readonly mentions: number;
  /** The index of the last message that was read; undefined if it is not known yet. */
  readonly readThrough: number | undefined;
  /** Messages after this index were unread when the room was shown; undefined if there is no divider. */
  readonly divider: number | undefined;
  /** Messages up to this index are known to be deleted. */
  readonly deletedThrough: number;
  /** While a gap is being filled: messages before this index were asked for. */
  readonly gapAsked: number | undefined;
  /** The index of the message that was picked, or that the last `/goto` found. */
  readonly highlighted: number | undefined;
  /** Lines that replies answer and that are not loaded, by index. */
  readonly quoted: ReadonlyMap<number, MessageEvent | 'asked' | 'gone'>;
  /** Whether it has had a reply, and a notice that lists lines. Without them, nobody has to look through its lines for such. */
  readonly hasReplies: boolean;
  readonly hasListing: boolean;
  /** undefined if the end of the room is shown. */
  readonly scrolled: Scrolled | undefined;
  /** Whether there are earlier lines to fetch. `unasked`: none were fetched yet, so the last lines are fetched unasked. */
  readonly earlier: 'unasked' | 'maybe' | 'asked' | 'none';
  /** Whether the person asked who is here. Then the answer is printed; otherwise it only updates the list of people. */
  readonly namesAsked: boolean;
  /** What the person has written here and not sent. */
  readonly draft: string;
  /** Where they write in the draft, in UTF-16 units from its start. */
  readonly cursor: number;
  /** Goes with the draft when that moves to another room or name, so that a view can keep more about it. */
  readonly draftId: number;
}

/** How far a room is scrolled up. This is counted from the end, so that earlier lines can be added without moving anything. */
export interface Scrolled {
  /** How many lines come after the last visible one. */
  readonly below: number;
  /** How much of the last visible line is out of sight, in the view's own unit. The model only keeps it. */
  readonly hidden: number;
  /** The notices since the last scrolling. Their lines are at the end of the room, out of sight. */
  readonly notices: readonly string[];
}

export interface Person {
  readonly nick: string;
  /** Whether they have marked themselves away. */
  readonly away: boolean;
  /** Whether their client has no connection. */
  readonly offline: boolean;
  /** Whether they are an operator of this room. */
  readonly operator: boolean;
  /** A bot or a hook. */
  readonly bot: boolean;
}

/** What a room has to know about the person who uses the chat. */
export interface RoomViewer extends Viewer {
  /** Whether they look at the end of this room. */
  readonly seesEnd: boolean;
}

/** No view has more colours for nicks. */
const MOST_COLOURS = 20;

/** The state of a room when nothing is known of its log yet. */
const NOTHING_HEARD = {
  isKicked: false,
  unread: 0,
  mentions: 0,
  readThrough: undefined,
  divider: undefined,
  deletedThrough: 0,
  gapAsked: undefined,
  highlighted: undefined,
  earlier: 'unasked',
  quoted: new Map(),
  hasReplies: false,
  hasListing: false,
  unfolded: [],
} as const;

export function newRoom(name: string, draftId: number): RoomModel {
  return {
    ...NOTHING_HEARD,
    key: fold(name),
    name,
    entries: List.of(),
    echoes: [],
    failed: [],
    topic: '',
    isPrivate: false,
    level: usualLevel(name),
    people: [],
    scrolled: undefined,
    namesAsked: false,
    draft: '',
    cursor: 0,
    draftId,
  };
}

/** Takes the room's name as the log writes it. The person may have typed it with other capital letters. */
function withLogName(room: RoomModel, name: string): RoomModel {
  return room.name === name ? room : { ...room, name };
}

export function afterMessage(before: RoomModel, event: MessageEvent, viewer: RoomViewer): RoomModel {
  const room = withLogName(event.target ? { ...before, hasReplies: true } : before, event.room);
  const echoes = withoutEchoOf(room.echoes, event, event.session === viewer.session);
  const longer = event.earlier ? addEarlierEntry(room, event) : addNewEntry(room, event);
  if (longer === room) return { ...room, echoes };
  // The message belongs before lines that are here already, so it was counted as one that is not loaded.
  const isInserted = !event.earlier && lastLoggedEntry(longer) !== event;
  if (isInserted) return recountUnread({ ...longer, echoes }, viewer);
  // The person was not here for lines from before the join.
  const isSeen = viewer.seesEnd && event.earlier !== true;
  return { ...longer, echoes, ...afterNewMessage(room, event, viewer, isSeen) };
}

/** Somebody joined, left, set the topic … */
export function afterRoomEvent(before: RoomModel, event: RoomEvent, viewer: RoomViewer): RoomModel {
  const room = withLogName(before, event.room);
  const isOwn = event.nick === viewer.nick;
  const next = {
    ...addNewEntry(room, event),
    // Somebody who was kicked out no longer sees who is in the room.
    people: isOwn && event.event === 'kick' ? [] : peopleAfter(room.people, event),
    isKicked: isOwn && (event.event === 'kick' || event.event === 'join') ? event.event === 'kick' : room.isKicked,
    topic: event.event === 'topic' ? event.text : room.topic,
    isPrivate: 'rule' in event && event.rule === 'invite-only' ? event.event === 'rule' : room.isPrivate,
  };
  if (!isOwn || event.event !== 'join' || room.people.length > 0) return next;
  // If this person has never read here, nothing from before the join counts as unread.
  return recountUnread({ ...next, readThrough: next.readThrough || event.index }, viewer);
}

/** Whether the servers have said that the person is in the room, and they still are. */
export function isJoined({ readThrough, isKicked }: RoomModel): boolean {
  return readThrough !== undefined && !isKicked;
}

/** Adds lines that were fetched. */
export function afterHistory(room: RoomModel, { id, messages, more }: HistoryEvent, viewer: RoomViewer): RoomModel {
  const oldest = firstLoggedEntry(room.entries);
  const [first] = messages;
  const isOldest = id === earlierId(room.name) || (first && oldest && first.position < oldest.position);
  const earlier = isOldest ? (more ? 'maybe' : 'none') : room.earlier;
  const isStart = !more && first !== undefined;
  const deletedThrough = isStart ? Math.max(room.deletedThrough, messagesBefore(first)) : room.deletedThrough;
  const positions = new Set(messages.map(({ position }) => position));
  const echoes = room.echoes.filter(({ position }) => !positions.has(position));
  const hasReplies = room.hasReplies || messages.some(({ target }) => target);
  const longer = { ...insertEntries(room, messages), echoes, earlier, deletedThrough, hasReplies };
  const counted = viewer.seesEnd ? longer : recountUnread(longer, viewer);
  // If there are too many lines, drops those at the other end, not those that were just fetched.
  return isOldest ? dropNewest(counted, MAX_ENTRIES_SCROLLED) : dropOldest(counted, MAX_ENTRIES_SCROLLED);
}

/** Takes the people or the topic from an answer about this room. */
export function afterAnswer(room: RoomModel, event: AnswerEvent): RoomModel {
  if (event.what === 'rooms')
    return { ...room, topic: event.rows[0]?.topic ?? '', isPrivate: event.rows[0]?.private ?? false };
  if (event.what !== 'names') return room;
  const people = event.rows.map(({ name: nick, online, away, operator, bot }) => {
    return { nick, away: online && away !== '', offline: !online, operator, bot };
  });
  return { ...room, people, namesAsked: false };
}

/** Adds what another room has of the same conversation. */
export function withConversation(room: RoomModel, other: RoomModel): RoomModel {
  const both = insertEntries(room, [...other.entries].filter(isLoggedEntry));
  const drafts = new Set([room.draft, other.draft].filter((text) => text !== ''));
  const draft = [...drafts].join('\n');
  return {
    ...both,
    echoes: [...room.echoes, ...other.echoes].filter(({ position }) => !hasMessage(both.entries, position)),
    readThrough: room.readThrough ?? other.readThrough,
    failed: [...room.failed, ...other.failed],
    hasReplies: room.hasReplies || other.hasReplies,
    unread: room.unread + other.unread,
    mentions: room.mentions + other.mentions,
    draft,
    cursor: draft === room.draft ? room.cursor : draft.length,
  };
}

/** The people who should differ in colour, in the order in which they choose one. @param own the person's nick */
export function nicksOf({ name, people }: RoomModel, own: string): readonly string[] {
  return isConversation(name) ? [own, ...nicksIn(name)].sort() : people.slice(0, MOST_COLOURS).map(({ nick }) => nick);
}

/** The id of the question for earlier lines of a room. */
export function earlierId(room: string): string {
  return `earlier ${room}`;
}

/** Whether there are earlier lines to fetch. There are none before the room's first message. */
export function earlierMessages({ entries, earlier }: RoomModel): Exclude<RoomModel['earlier'], 'unasked'> {
  const oldest = firstLoggedEntry(entries);
  if (oldest && messagesBefore(oldest) === 0) return 'none';
  return earlier === 'unasked' ? 'maybe' : earlier;
}

/** Moves the divider to the first unread message, or removes it: the person has seen the old one. */
export function withoutOldDivider(room: RoomModel): RoomModel {
  return { ...room, divider: room.unread > 0 ? room.readThrough : undefined };
}

/**
 * Prepares a room for a new log. Lines of the old log stay on the screen, but they are no longer counted, fetched or sorted
 * together with new ones.
 */
export function forgetLog(room: RoomModel): RoomModel {
  return { ...room, ...NOTHING_HEARD, entries: List.of([...room.entries].map(asPast)) };
}

/** A line that can only be read: it has no place in the present log. */
export function asPast(entry: RoomEntry): RoomEntry {
  const { time } = entry;
  switch (entry.type) {
    case 'message':
      return {
        type: 'past',
        nick: entry.nick,
        ...(entry.bot && { bot: true }),
        text: shownText(entry),
        ...marksOf(kindOf(entry)),
        time,
      };
    case 'presence':
      return { type: 'notice', text: eventText(entry), time };
    default:
      return entry;
  }
}

/** Somebody came, went, or marked themselves away. */
export function afterPresence(room: RoomModel, event: RoomEvent): RoomModel {
  const isHere = room.people.some(({ nick }) => nick === event.nick);
  return isHere ? { ...room, people: peopleAfter(room.people, event) } : room;
}

function peopleAfter(people: readonly Person[], happened: RoomEvent): readonly Person[] {
  const { event, nick, text } = happened;
  const others = () => people.filter((person) => person.nick !== nick);
  const changed = (change: Partial<Person>) =>
    people.map((person) => (person.nick === nick ? { ...person, ...change } : person));
  switch (event) {
    case 'join':
      return [...others(), { nick, away: false, offline: false, operator: false, bot: happened.bot === true }];
    case 'leave':
    case 'quit':
    case 'kick':
      return others();
    case 'nick':
      return changed({ nick: text });
    case 'offline':
      return changed({ offline: true });
    case 'online':
    case 'away':
      return changed({ offline: false, away: event === 'away' });
    case 'operator':
    case 'no-operator':
      return changed({ operator: event === 'operator' });
    default:
      return people;
  }
}
