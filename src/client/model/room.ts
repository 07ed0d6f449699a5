/** The state of one room or direct conversation (timeline, members, read position, draft), and how events update it. Pure. */

import type { MemberRow } from '../../chat/features/membership';
import { isConversation, nicksIn } from '../../chat/names';
import { type Level, usualLevel } from '../../chat/notifications/notification-levels';
import type { SidebarRow } from '../../chat/rooms/sidebar-row';
import type { HistoryEvent, MessageEvent, RoomEvent } from '../session/events';
import { kindOf, marksOf } from '../session/rooms';
import { eventText, shownText } from '../text/events';
import type { Viewer } from '../text/relevance';
import { type Echo, withoutEchoOf } from './echoes';
import { List } from './list';
import {
  addEarlierEntry,
  addNewEntry,
  dropNewest,
  dropOldest,
  type FailedEntry,
  firstLoggedEntry,
  insertEntries,
  isThreadOnly,
  lastLoggedEntry,
  MAX_ENTRIES_SCROLLED,
  mapEntries,
  messagesBefore,
  type RoomEntry,
} from './messages';
import { afterNewMessage, recountUnread } from './unread';

export interface RoomModel {
  /** Identifies the room in this client, which may open it by name before it knows the ID. A thread has the key of its room. */
  readonly key: number;
  /** The room's ID on the servers; 0 until they have sent it. */
  readonly id: number;
  /** The display name; `@nick` for a direct conversation. */
  readonly name: string;
  /** Set if this is not the room itself but one of its threads (thread.ts): the index of the thread's first message. */
  readonly root?: number;
  /** In a thread: whether the next reply is also sent to the room. */
  readonly inRoom?: boolean;
  /** Whether most entries are hidden replies, so that more entries than usual must be kept to fill the screen. */
  readonly isSparse?: true;
  readonly entries: List<RoomEntry>;
  /** The user's posts that are shown as pending until they come back from the server, oldest first. */
  readonly echoes: readonly Echo[];
  /** Posts that failed. Kept even after they are evicted from the timeline, because their text is stored nowhere else. */
  readonly failed: readonly FailedEntry[];
  readonly topic: string;
  /** Whether only invited people can read the room. */
  readonly isPrivate: boolean;
  /** Whether the user was kicked. The room stays open so that they can see what happened. */
  readonly isKicked: boolean;
  readonly level: Level;
  /** The indexes of the long messages that the user has expanded. */
  readonly unfolded: readonly number[];
  /** The people in the room, in the order of joining. Empty unless rows.ts has subscribed to them. */
  readonly people: readonly Person[];
  /** Whether the members have been loaded since the last kick. A further join, as after a restore, is then not announced. */
  readonly wasEntered: boolean;
  /** The position of a conversation's last message, by which conversations are sorted; 0 if it is unknown. */
  readonly latest: number;
  /** The server's latest count of the unread messages. */
  readonly counted: SidebarRow | undefined;
  /** Whether the user is a member whose read marker has not arrived yet. Until then nothing is counted or marked as read. */
  readonly awaitsMarker: boolean;
  /** The read marker that the servers have, or that is on its way to them. */
  readonly sentMarker: number;
  /** Whether to scroll to the first unread message when the user next looks at the room. */
  readonly opensAtUnread: boolean;
  /** Set by "Mark unread": looking at the room marks nothing as read until the user has left it. */
  readonly isKeptUnread: boolean;
  /** How many messages of others are unread outside of threads, including those that are not loaded. */
  readonly unread: number;
  /** How many of the unread messages mention the user or are direct messages. */
  readonly mentions: number;
  /** The index of the last message that was read; undefined if it is not known yet. */
  readonly readThrough: number | undefined;
  /** Where the "new messages" divider is drawn: after the message with this index; undefined for no divider. */
  readonly divider: number | undefined;
  /** Messages up to this index are known to be deleted. */
  readonly deletedThrough: number;
  /** The end (exclusive message index) of the range of missing messages being fetched; undefined if no such fetch is pending. */
  readonly gapRequested: number | undefined;
  /** The index of the message that the user selected, or that the last `/goto` found. */
  readonly highlighted: number | undefined;
  /** Cache of the parents of replies that are not in the timeline, by index. `requested`: being fetched. `gone`: unavailable. */
  readonly quoted: ReadonlyMap<number, MessageEvent | 'requested' | 'gone'>;
  /** The indexes of the loaded messages whose reactions, pin or thread summary must be fetched again. */
  readonly outdated: ReadonlySet<number>;
  /** The indexes of the pinned messages, once a view has subscribed to them. They are fetched like the parents of replies. */
  readonly pinned: readonly number[];
  /** Whether the timeline has ever held a reply. If not, scanning it for replies is skipped. */
  readonly hasReplies: boolean;
  /** Whether the timeline has ever held a notice that lists messages, such as pins. If not, scanning for one is skipped. */
  readonly hasListing: boolean;
  /** The scroll position; undefined if the room is scrolled to its latest message. */
  readonly scrolled: Scrolled | undefined;
  /** Whether older messages can be fetched. `unrequested`: nothing was fetched yet, so the latest page is fetched automatically. */
  readonly earlier: 'unrequested' | 'maybe' | 'requested' | 'none';
  /** The text that the user has typed in this room and not sent. */
  readonly draft: string;
  /** The cursor's offset in the draft, in UTF-16 units. */
  readonly cursor: number;
  /** Identifies the draft even after it moves to another room, so that a view can keep its own state for it. */
  readonly draftId: number;
}

/** A room's scroll position. It is measured from the end, so that prepending older messages does not move the view. */
export interface Scrolled {
  /** How many timeline entries come after the last visible one. */
  readonly below: number;
  /** How much of the last visible entry is cut off, in a unit that the view chooses. The model only stores it. */
  readonly hidden: number;
  /** Notices that arrived while scrolled up. The UI shows them separately, because the end of the timeline is off screen. */
  readonly notices: readonly string[];
}

export interface Person {
  readonly nick: string;
  /** Whether this person has marked themselves as away. */
  readonly away: boolean;
  /** Whether this person is currently disconnected. */
  readonly offline: boolean;
  /** Whether this person is a moderator of the room. */
  readonly moderator: boolean;
  /** Whether this is a bot or a webhook. */
  readonly bot: boolean;
}

/** The information about the user that a room needs to count unread messages and mentions. */
export interface RoomViewer extends Viewer {
  /** Whether the user is looking at the end of this room's timeline. */
  readonly seesEnd: boolean;
}

/** The size of the largest palette for nicks in any UI. At most this many people can get distinct colours. */
const MAX_COLOURS = 20;

/** The initial values of the room fields that must be reset if the cluster is recreated or restored from a backup. */
const INITIAL_LOG_STATE = {
  id: 0,
  isKicked: false,
  latest: 0,
  counted: undefined,
  awaitsMarker: false,
  sentMarker: 0,
  opensAtUnread: true,
  isKeptUnread: false,
  unread: 0,
  mentions: 0,
  readThrough: undefined,
  divider: undefined,
  deletedThrough: 0,
  gapRequested: undefined,
  highlighted: undefined,
  earlier: 'unrequested',
  quoted: new Map(),
  outdated: new Set<number>(),
  pinned: [],
  hasReplies: false,
  hasListing: false,
  unfolded: [],
} as const;

export function newRoom(name: string, draftId: number): RoomModel {
  return {
    ...INITIAL_LOG_STATE,
    key: draftId,
    name,
    entries: List.of(),
    echoes: [],
    failed: [],
    topic: '',
    isPrivate: false,
    level: usualLevel(name),
    people: [],
    wasEntered: false,
    scrolled: undefined,
    draft: '',
    cursor: 0,
    draftId,
  };
}

export function afterMessage(before: RoomModel, event: MessageEvent, viewer: RoomViewer): RoomModel {
  const room = event.target ? { ...before, hasReplies: true } : before;
  const echoes = withoutEchoOf(room.echoes, event, event.session === viewer.session);
  const longer = event.earlier ? addEarlierEntry(room, event) : addNewEntry(room, event);
  if (longer === room) return { ...room, echoes };
  // A late message was already counted as unread from the gap in message numbers. Recount to avoid counting it twice.
  const isInserted = !event.earlier && lastLoggedEntry(longer) !== event;
  if (isInserted) return recountUnread({ ...longer, echoes }, viewer);
  // History from before the join does not count as seen, because the user was not in the room when it was posted.
  const isSeen = viewer.seesEnd && event.earlier !== true;
  return { ...longer, echoes, ...afterNewMessage(room, event, viewer, isSeen) };
}

/** Applies an event other than a message, such as a join, a leave or a new topic. */
export function afterRoomEvent(room: RoomModel, event: RoomEvent, viewer: RoomViewer): RoomModel {
  const isOwn = event.nick === viewer.nick;
  const isReplaced = (entry: RoomEntry) =>
    entry.type === 'room-event' && entry.event === 'topic' && entry.text !== '' && entry.position < event.position;
  const next = {
    ...addNewEntry(
      event.event === 'topic' ? mapEntries(room, (one) => (isReplaced(one) ? undefined : one)) : room,
      event,
    ),
    wasEntered: room.wasEntered && !(isOwn && event.event === 'kick'),
    isKicked: isOwn && (event.event === 'kick' || event.event === 'join') ? event.event === 'kick' : room.isKicked,
    topic: event.event === 'topic' ? event.text : room.topic,
    isPrivate: 'option' in event && event.option === 'invite-only' ? event.event === 'option' : room.isPrivate,
  };
  if (!isOwn || event.event !== 'join' || room.wasEntered) return next;
  // If the user has never read this room, nothing from before the join counts as unread.
  const readThrough = next.readThrough || event.index;
  // The session has fetched the latest messages as part of the join.
  const earlier = next.earlier === 'unrequested' ? 'maybe' : next.earlier;
  return recountUnread({ ...next, readThrough, earlier }, viewer);
}

/** Whether the servers have confirmed that the user is in the room, and the user has not been kicked since. */
export function isJoined({ readThrough, isKicked }: RoomModel): boolean {
  return readThrough !== undefined && !isKicked;
}

/** Merges a fetched page of history into the timeline. @param isEarlier whether it was fetched to extend the timeline upward */
export function afterHistory(
  room: RoomModel,
  { messages, more }: HistoryEvent,
  viewer: RoomViewer,
  isEarlier: boolean,
): RoomModel {
  const oldest = firstLoggedEntry(room.entries);
  const [first] = messages;
  const isOldest = isEarlier || (first && oldest && first.position < oldest.position);
  const earlier = isOldest ? (more ? 'maybe' : 'none') : room.earlier;
  const isStart = !more && first !== undefined;
  const deletedThrough = isStart ? Math.max(room.deletedThrough, messagesBefore(first)) : room.deletedThrough;
  const positions = new Set(messages.map(({ position }) => position));
  const echoes = room.echoes.filter(({ position }) => !positions.has(position));
  const hasReplies = room.hasReplies || messages.some(({ target }) => target);
  const longer = { ...insertEntries(room, messages), echoes, earlier, deletedThrough, hasReplies };
  const counted = recountUnread(longer, viewer);
  // If the timeline is too long, evict from the end opposite to the page that was just fetched.
  return isOldest ? dropNewest(counted, MAX_ENTRIES_SCROLLED) : dropOldest(counted, MAX_ENTRIES_SCROLLED);
}

export function personOf({ name, online, away, moderator, bot }: MemberRow): Person {
  return { nick: name, away: online && away !== '', offline: !online, moderator, bot };
}

/** The nicks that should get distinct colours, in the order in which colours are assigned. @param ownNick the user's nick */
export function nicksOf({ name, people }: RoomModel, ownNick: string): readonly string[] {
  return isConversation(name)
    ? [ownNick, ...nicksIn(name)].sort()
    : people.slice(0, MAX_COLOURS).map(({ nick }) => nick);
}

/** Whether older messages can be fetched. Always `none` once the room's first message is loaded. */
export function earlierMessages({ entries, earlier, root }: RoomModel): Exclude<RoomModel['earlier'], 'unrequested'> {
  const oldest = firstLoggedEntry(entries);
  if (!root && oldest && messagesBefore(oldest) === 0) return 'none';
  return earlier === 'unrequested' ? 'maybe' : earlier;
}

/** Moves the "new messages" divider, which the user has seen, to the first unread message, or removes it if there is none. */
export function withoutOldDivider(room: RoomModel): RoomModel {
  return { ...room, divider: room.unread > 0 ? room.readThrough : undefined };
}

/**
 * Resets a room after the log was replaced. Messages from the old log stay on screen, but are no longer counted, fetched or
 * sorted together with new ones.
 */
export function forgetLog(room: RoomModel): RoomModel {
  return {
    ...room,
    ...INITIAL_LOG_STATE,
    entries: List.of([...room.entries].filter((entry) => !isThreadOnly(entry)).map(asPast)),
  };
}

/** Converts a timeline entry to a read-only copy without a position or index, so that it is not tied to the current log. */
export function asPast(entry: RoomEntry): RoomEntry {
  const { time } = entry;
  if (entry.type === 'room-event') return { type: 'notice', text: eventText(entry), time };
  if (entry.type !== 'message') return entry;
  const { nick, displayName, bot } = entry;
  return {
    type: 'past',
    nick,
    ...(displayName && { displayName }),
    ...(bot && { bot }),
    text: shownText(entry),
    ...marksOf(kindOf(entry)),
    time,
  };
}
