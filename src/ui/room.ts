/** How events update one room or direct conversation. Pure. */

import { MAX_LOADED_MEMBERS } from '../chat/values/limits';
import { isConversation, nicksIn } from '../chat/values/names';
import { usualLevel } from '../chat/values/notification-levels';
import type { HistoryEvent, MessageEvent, RoomEvent } from '../client/session/events';
import { kindOf, marksOf } from '../client/session/log-events';
import { eventText, shownText } from '../client/text/events';
import { subjectOf, type Viewer } from '../client/text/relevance';
import { withoutEchoOf } from './echoes';
import { List } from './list';
import {
  addNewEntry,
  dropNewest,
  dropOldest,
  firstLoggedEntry,
  insertEntries,
  isThreadOnly,
  MAX_ENTRIES_SCROLLED,
  mapEntries,
  messagesBefore,
} from './messages';
import type { RoomEntry, RoomModel } from './room-model';
import { afterNewMessage, hasUnread, updateUnread } from './unread';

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
  recipients: undefined,
  isKicked: false,
  latest: 0,
  row: undefined,
  awaitsMarker: false,
  sentMarker: 0,
  opensAtUnread: true,
  isKeptUnread: false,
  unreadSet: { ranges: [], uncounted: 0, mentions: [], replies: 0, replyMentions: 0 },
  countedThrough: 0,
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
  const longer = addNewEntry(room, event);
  if (longer === room) return { ...room, echoes };
  // History from before the join does not count as seen, because the user was not in the room when it was posted.
  const isSeen = viewer.seesEnd && event.earlier !== true;
  return afterNewMessage({ ...longer, echoes }, event, viewer, isSeen);
}

/** Applies an event other than a message, such as a join, a leave or a new topic. */
export function afterRoomEvent(room: RoomModel, event: RoomEvent, viewer: RoomViewer): RoomModel {
  const isOwn = subjectOf(event) === viewer.person;
  const isReplaced = (entry: RoomEntry) =>
    entry.type === 'room-event' && entry.event === 'topic' && entry.text !== '' && entry.position < event.position;
  const kept = event.event === 'topic' ? mapEntries(room, (one) => (isReplaced(one) ? undefined : one)) : room;
  const next = {
    ...addNewEntry(kept, event),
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
  return updateUnread({ ...next, readThrough, earlier, preview: undefined, isPlaceholder: false }, viewer);
}

/** Whether the servers have confirmed that the user is in the room, and the user has not been kicked since. */
export function isJoined({ readThrough, isKicked, preview }: RoomModel): boolean {
  return readThrough !== undefined && !isKicked && !preview;
}

/** Merges a fetched page of history into the timeline. `isEarlier` says whether the page was fetched to load older messages. */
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
  const counted = updateUnread(longer, viewer);
  // If the timeline is too long, evict from the end opposite to the page that was just fetched.
  return isOldest ? dropNewest(counted, MAX_ENTRIES_SCROLLED) : dropOldest(counted, MAX_ENTRIES_SCROLLED);
}

/** The nicks that should get distinct colours, in the order in which colours are assigned. `ownNick` is the user's nick. */
export function nicksOf({ name, people }: RoomModel, ownNick: string): readonly string[] {
  return isConversation(name)
    ? [ownNick, ...nicksIn(name)].sort()
    : people.slice(0, MAX_COLOURS).map((one) => one.name);
}

/** Whether older messages can be fetched. Always `none` once the room's first message is loaded. */
export function earlierMessages({ entries, earlier, root }: RoomModel): Exclude<RoomModel['earlier'], 'unrequested'> {
  const oldest = firstLoggedEntry(entries);
  if (!root && oldest && messagesBefore(oldest) === 0) return 'none';
  return earlier === 'unrequested' ? 'maybe' : earlier;
}

/** Moves the "new messages" divider, which the user has seen, to the first unread message, or removes it if there is none. */
export function withoutOldDivider(room: RoomModel): RoomModel {
  return { ...room, divider: hasUnread(room) ? room.readThrough : undefined };
}

/**
 * Resets a room after the log was replaced. Messages from the old log stay on screen, but are no longer counted, fetched or
 * sorted together with new ones.
 */
export function forgetLog(room: RoomModel): RoomModel {
  return mapEntries({ ...room, ...INITIAL_LOG_STATE }, (entry) => (isThreadOnly(entry) ? undefined : asPast(entry)));
}

/** Converts a timeline entry to a read-only copy without a position or index, so that it is not tied to the current log. */
export function asPast(entry: RoomEntry): RoomEntry {
  const { time } = entry;
  if (entry.type === 'room-event') return { type: 'notice', text: eventText(entry), time };
  if (entry.type !== 'message') return entry;
  const { nick, fullName, ambiguous, bot = false, cards, alert } = entry;
  const content = { text: shownText(entry), ...(cards && { cards, alert }), ...marksOf(kindOf(entry)) };
  return { type: 'past', nick, fullName, ambiguous, bot, ...content, time };
}

/** Whether the room may have more members than are loaded. */
export function hasUnloadedMembers({ people }: RoomModel): boolean {
  return people.length >= MAX_LOADED_MEMBERS;
}

/** Formats the number of the room's members, such as `12` or `1000+`, not counting the `shown` ones that a view already lists. */
export function formatMemberCount(room: RoomModel, shown = 0): string {
  return `${room.people.length - shown}${hasUnloadedMembers(room) ? '+' : ''}`;
}
