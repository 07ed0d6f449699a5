/**
 * The open thread. It has the shape of a room, so the code that draws, scrolls and edits a room works on it too (`inThread`). Its
 * timeline is the root, followed by consecutive replies. Pure.
 */

import { isConversation } from '../chat/values/names';
import { rootOf, type ThreadSummary, withReply } from '../chat/values/replies';
import type { ClientEvent, ErrorEvent, MessageEvent, ThreadEvent } from '../client/session/events';
import { isIgnored } from '../client/text/relevance';
import { draftOf } from './drafts';
import { withoutEchoOf } from './echoes';
import {
  andThen,
  type Effect,
  noEffects,
  type PurposeOf,
  queryFor,
  sendCommand,
  type ThreadPart,
  type Updated,
} from './effects';
import { List } from './list';
import { fetchSingleMessages } from './message-changes';
import {
  addNewEntry,
  appendEntry,
  dropOldest,
  findAfter,
  insertEntries,
  isLoggedEntry,
  lastLoggedEntry,
  MAX_ENTRIES_SCROLLED,
  mapEntries,
  messageAt,
  messagesIn,
  viewEnd,
} from './messages';
import type { ChatModel } from './model';
import { AT_END, hasScrolledToEnd, type VisibleMessages } from './read-markers';
import { newRoom } from './room';
import type { RoomModel, ThreadModel } from './room-model';
import {
  errorNotice,
  findRoom,
  isAttended,
  notIn,
  openRoom,
  replaceRoom,
  requestedRoom,
  roomAsCurrent,
  showRoom,
} from './rooms';

/** The command ID under which a thread's read markers are posted. An error with this ID is not shown to the user. */
export const THREAD_MARKER = 'thread marker';
/** The next page is fetched when at most this many loaded replies remain beyond the bottom of the view, in that direction. */
const PREFETCH_REPLIES = 60;
/** How many replies are shown below the one at which a thread opens. */
const REPLIES_BELOW = 3;
/** The minimum interval between read markers, so that a busy thread does not cause a command for each reply and reader. */
const MARKER_INTERVAL_MS = 1000;

/**
 * Shows a room, and opens the thread of one of its messages. If the message is a reply, the thread opens at that reply;
 * otherwise it opens at the first unread reply.
 */
export function openThread(before: ChatModel, name: string, index: number): Updated {
  if (!findRoom(before, name) && !isConversation(name)) return noEffects(errorNotice(before, notIn(before, name)));
  const model = showRoom(openRoom(closeThread(before), name), name);
  const message = messageAt(model.current, index);
  return openAt(model, (message && (message.headsThread || !message.thread) && rootOf(message)) || index, index);
}

function openAt(model: ChatModel, root: number, index: number): Updated {
  const room = model.current;
  const saved = model.drafts.find(
    ({ name, thread }) => thread?.root === root && requestedRoom(model, thread.roomId || name) === room,
  );
  const followed = followedAt(model, root);
  const read = Math.max(root, followed?.read ?? 0);
  const thread: ThreadModel = {
    ...newRoom(room.name, model.draftIds),
    root,
    key: room.key,
    id: room.id,
    entries: List.of(messagesOf(messagesIn(room.entries), root)),
    people: room.people,
    draft: saved?.text ?? '',
    cursor: saved?.text.length ?? 0,
    isUrgent: saved?.isUrgent,
    highlighted: index === root ? undefined : index,
    earlier: 'requested',
    later: 'requested',
    isFollowed: followed !== undefined,
    divider: followed?.unread ? read : undefined,
    inRoom: false,
    hasFailed: false,
    marked: { index: read, time: 0 },
  };
  const drafts = model.drafts.filter((draft) => draft !== saved);
  const after = thread.highlighted ? thread.highlighted - 1 : thread.divider;
  return {
    model: { ...model, thread, drafts, draftIds: model.draftIds + 1 },
    effects: [queryPage(thread, 'first', after ? { after } : {})],
  };
}

/** Closes the thread and keeps its draft. Its unconfirmed and failed replies move to the room, so that no failure goes unseen. */
export function closeThread(before: ChatModel): ChatModel {
  const model = roomAsCurrent(before);
  const { thread } = model;
  if (!thread) return model;
  const draft = thread.draft === '' ? [] : [draftOf(thread, thread.draft)];
  const closed = { ...model, thread: undefined, drafts: [...draft, ...model.drafts] };
  const room = findRoom(model, thread.key);
  if (!room) return closed;
  const moved = { ...room, echoes: [...room.echoes, ...thread.echoes], failed: [...room.failed, ...thread.failed] };
  return replaceRoom(closed, room, thread.failed.reduce<RoomModel>(appendEntry, moved));
}

/** The model with the open thread in place of its room. */
export function threadAsCurrent(model: ChatModel): ChatModel {
  const { thread, roomOfThread = model.current } = model;
  if (!thread) return model;
  return { ...model, roomOfThread, current: thread, rooms: new Map(model.rooms).set(thread.key, thread) };
}

/** Runs a change that is written for the current room on the open thread instead. Posts become replies. */
export function inThread<Wanted>(
  model: ChatModel,
  change: (model: ChatModel) => Updated<ChatModel, Wanted>,
): Updated<ChatModel, Wanted> {
  const changed = change(threadAsCurrent(roomAsCurrent(model)));
  return { ...changed, model: roomAsCurrent(changed.model) };
}

function changeThread(model: ChatModel, change: Partial<ThreadModel>): ChatModel {
  if (!model.thread) return model;
  const next = { ...model, thread: { ...model.thread, ...(model.current.root && model.current), ...change } };
  return model.current.root ? threadAsCurrent(next) : next;
}

/** Sets whether the next reply is also sent to the room. */
export function setInRoom(model: ChatModel, inRoom: boolean): ChatModel {
  return changeThread(model, { inRoom: inRoom && !model.current.row?.repliesOnly });
}

export function toggleFollow(model: ChatModel): Updated {
  const { thread } = model;
  if (!thread) return noEffects(model);
  const command = { type: 'follow', room: thread.name, index: thread.root, on: !thread.isFollowed } as const;
  return { model, effects: [sendCommand(command, 'follow')] };
}

function followedAt({ followed, current }: ChatModel, root: number) {
  return followed.find((row) => row.root === root && row.room === current.name);
}

/** A room's threads with unread replies, except the open one. */
export function unreadThreadsIn({ followed, thread }: ChatModel, { key, name }: RoomModel): ChatModel['followed'] {
  return followed.filter((row) => row.unread && row.room === name && (thread?.key !== key || thread.root !== row.root));
}

// ---- Fetching -----------------------------------------------------------------------------------------------------

function queryPage(thread: ThreadModel, part: ThreadPart, page: { before?: number; after?: number } = {}): Effect {
  const { draftId, name: room, root: index } = thread;
  return queryFor({ type: 'thread', draftId, part }, { type: 'thread', room, index, ...page });
}

export const EXPIRED_THREAD = 'All messages of this thread have expired.';

/** Whether retention has emptied a thread while it was open. */
export function isExpiredThread({ root, earlier, entries }: RoomModel): boolean {
  return root !== undefined && earlier === 'none' && entries.length === 0;
}

/** Fetches the replies before or after the loaded ones. If the view is at the end, `later` skips to the last page. */
export function fetchReplies(model: ChatModel, side: 'earlier' | 'later'): Updated {
  const { thread } = model;
  if (thread?.[side] !== 'maybe' || thread.earlier === 'requested' || thread.later === 'requested')
    return noEffects(model);
  const replies = messagesIn(thread.entries).filter(({ index }) => index !== thread.root);
  const page =
    side === 'earlier' ? { before: replies[0]?.index ?? 0 } : { after: replies.at(-1)?.index ?? thread.root };
  const effect = side === 'later' && !thread.scrolled ? queryPage(thread, 'last') : queryPage(thread, side, page);
  return { model: changeThread(model, { [side]: 'requested', hasFailed: false }), effects: [effect] };
}

/** Selects the messages of a thread, in the form for its timeline: none is hidden, and none quotes the root. */
function messagesOf(messages: readonly MessageEvent[], root: number): readonly MessageEvent[] {
  return messages
    .filter((message) => message.index === root || (rootOf(message) === root && !message.deleted))
    .map(({ threadOnly, target, notifies, headsThread, ...message }) => ({
      ...message,
      ...(headsThread && { thread: undefined }),
      // Do not highlight ordinary replies. They all notify a follower of the thread, and would drown out real mentions.
      ...(notifies && notifies !== 'reply' && { notifies }),
      ...(target && target !== root && { target }),
      ...(message.index !== root && { root }),
    }));
}

/** Handles the response to a query of the thread, unless that was closed meanwhile. */
export function onThreadResponse(
  model: ChatModel,
  { draftId, part }: PurposeOf<'thread'>,
  event: ClientEvent,
): Updated {
  const { thread } = model;
  if (thread?.draftId !== draftId) return noEffects(model);
  if (event.type === 'thread') return onPage(model, thread, event, part);
  return noEffects(event.type === 'error' ? onPageError(model, thread, event) : model);
}

function onPageError(model: ChatModel, { earlier, later, entries }: ThreadModel, { message }: ErrorEvent): ChatModel {
  if (entries.length === 0) return errorNotice(closeThread(model), message);
  const again = (state: string) => (state === 'none' ? 'none' : 'maybe');
  const failed = changeThread(model, { earlier: again(earlier), later: again(later), hasFailed: true });
  return errorNotice(failed, `could not load the replies: ${message}`);
}

function onPage(model: ChatModel, before: ThreadModel, page: ThreadEvent, part: ThreadPart): Updated {
  // The user opened the thread of a message that was not loaded, and it has turned out to be a reply. Open its root's thread instead.
  if (page.root !== before.root) return openAt(closeThread(model), page.root, before.root);
  const isEnd = part !== 'earlier' && !page.moreAfter;
  // Add the replies that arrived while the server was reading this page. So far, they are only in the room's timeline.
  const newer = isEnd
    ? messagesIn(model.current.entries).filter(({ index }) => index > (page.messages.at(-1)?.index ?? 0))
    : [];
  const messages = messagesOf([...page.messages, ...newer], page.root);
  const local = [...before.entries].filter((entry) => !isLoggedEntry(entry));
  const isFresh = part === 'first' || part === 'last';
  const merged = insertEntries(
    isFresh ? { ...before, entries: List.of(local), scrolled: undefined } : before,
    messages,
  );
  const thread: ThreadModel = {
    ...before,
    ...merged,
    ...(part !== 'later' && { earlier: page.more ? 'maybe' : 'none' }),
    ...(part !== 'earlier' && { later: page.moreAfter ? 'maybe' : 'none' }),
    ...(part === 'first' && { scrolled: firstScrolled(merged, page) }),
    readThrough: before.readThrough ?? page.root,
  };
  const trimmed = part === 'earlier' ? withoutNewest(thread) : dropOldest(thread, MAX_ENTRIES_SCROLLED);
  return noEffects(changeThread(model, trimmed));
}

/** Where a thread opens: at the requested reply, or else at the first unread one, or else at the end. */
function firstScrolled(
  { entries, highlighted, divider }: RoomModel,
  { moreAfter }: ThreadEvent,
): RoomModel['scrolled'] {
  const at =
    findAfter(entries, highlighted ? highlighted - 1 : (divider ?? Number.POSITIVE_INFINITY)) ?? entries.length;
  const below = Math.max(0, entries.length - 1 - at - REPLIES_BELOW);
  return below > 0 || moreAfter ? { below, hidden: 0 } : undefined;
}

function withoutNewest(thread: ThreadModel): ThreadModel {
  const { entries, scrolled } = thread;
  const dropped = entries.length - MAX_ENTRIES_SCROLLED;
  if (dropped <= 0 || !scrolled) return thread;
  const below = Math.max(0, scrolled.below - dropped);
  return { ...thread, entries: entries.first(MAX_ENTRIES_SCROLLED), scrolled: { ...scrolled, below }, later: 'maybe' };
}

// ---- Staying up to date -------------------------------------------------------------------------------------------

/** Adds a live message to the open thread, if it is a reply there. */
export function onReply(model: ChatModel, event: MessageEvent): Updated {
  const { thread } = model;
  if (!thread || !event.target || event.roomId !== model.current.id) return noEffects(model);
  const echoes = withoutEchoOf(thread.echoes, event, event.session === model.session);
  const [reply] = messagesOf([event], thread.root);
  const longer = reply && (thread.later === 'none' || thread.hasFailed) ? addNewEntry(thread, reply) : thread;
  return noEffects(changeThread(model, { ...longer, echoes }));
}

/**
 * Keeps a thread visible in the current room if its first message has expired or is by an ignored person. The oldest
 * loaded reply is shown in its place, with the count of the other replies (ADR 90).
 */
export function showHeadlessThreads(before: ChatModel, model: ChatModel, cause?: ClientEvent): ChatModel {
  const { current: room, settings } = model;
  const { entries, deletedThrough } = room;
  const isUnaffected = entries === before.current.entries || isOrdinaryAppend(before.current, model, cause);
  const isSame = isUnaffected && deletedThrough === before.current.deletedThrough;
  const hasNone = !room.hasReplies || deletedThrough + settings.ignored.length === 0;
  if (settings === before.settings && (isSame || hasNone)) return model;
  const ignored = new Set<number>();
  const threads = new Map<number, { readonly head: number; summary?: ThreadSummary }>();
  for (const message of messagesIn(entries)) {
    const root = rootOf(message);
    if (isIgnored(settings.ignored, message)) ignored.add(message.index);
    else if (root && !message.deleted && (root <= deletedThrough || ignored.has(root))) {
      const found = threads.get(root);
      if (found) found.summary = withReply(found.summary, message);
      else threads.set(root, { head: message.index });
    }
  }
  const next = mapEntries(room, (entry) => {
    if (entry.type !== 'message') return entry;
    const { head, summary } = threads.get(rootOf(entry) ?? 0) ?? {};
    const headsThread = head === entry.index;
    const thread = headsThread ? summary : undefined;
    const isCurrent = entry.headsThread ? headsThread && entry.thread?.count === thread?.count : !headsThread;
    return isCurrent ? entry : { ...entry, headsThread, thread };
  });
  return next === room ? model : replaceRoom(model, room, next);
}

/**
 * Whether `showHeadlessThreads` can be skipped, because the change only appended an ordinary message. That means that the message is not a
 * reply in a thread with a hidden or expired first message, and that appending it did not evict a reply which represents such a thread.
 */
function isOrdinaryAppend({ entries }: RoomModel, { current, settings }: ChatModel, cause?: ClientEvent): boolean {
  if (cause?.type !== 'message' || messageAt(current, cause.index) !== current.entries.at(-1)) return false;
  const root = rootOf(cause);
  const first = messageAt(current, rootOf(cause));
  const oldest = current.entries.at(0);
  if (root && (root <= current.deletedThrough || (first && isIgnored(settings.ignored, first)))) return false;
  return entries.at(entries.seek((one) => one === oldest || (one.type === 'message' && !!one.headsThread))) === oldest;
}

/** Runs after every change: opens or closes the thread, fetches replies ahead of scrolling, and marks visible ones as read. */
export function updateThread(before: ChatModel, model: ChatModel, visible: VisibleMessages): Updated {
  const { wantedThread, current } = model;
  if (!wantedThread && !model.thread && !before.thread) return noEffects(model);
  const next = wantedThread
    ? openThread({ ...model, wantedThread: undefined }, wantedThread.room, wantedThread.index)
    : model.thread?.key === current.key
      ? updateOpen(model, model.thread, lastSeen(before, model, visible))
      : noEffects(closeThread(model));
  const closed = before.thread?.draftId !== next.model.thread?.draftId && before.thread;
  // Send the read marker of a thread that was just closed, unless the log was replaced, which resets `position` and
  // invalidates the marker.
  return closed && model.position >= before.position
    ? { ...next, effects: [...markerOf(closed), ...next.effects] }
    : next;
}

function updateOpen(model: ChatModel, thread: ThreadModel, seen: number): Updated {
  const { id, name, people } = model.current;
  const isFollowed = followedAt(model, thread.root) !== undefined;
  const isSame =
    thread.isFollowed === isFollowed && thread.id === id && thread.name === name && thread.people === people;
  const marked = markRead(isSame ? model : changeThread(model, { id, name, people, isFollowed }), seen);
  const read = thread.outdated.size > 0 ? andThen(marked, (next) => inThread(next, fetchSingleMessages)) : marked;
  if (thread.hasFailed) return read;
  const later =
    (thread.scrolled?.below ?? 0) <= PREFETCH_REPLIES ? andThen(read, (next) => fetchReplies(next, 'later')) : read;
  return viewEnd(thread) <= PREFETCH_REPLIES ? andThen(later, (next) => fetchReplies(next, 'earlier')) : later;
}

/** The index of the last reply that counts as read. It is 0 while unread replies are above the view, as after a jump past them. */
function lastSeen(before: ChatModel, model: ChatModel, visible: VisibleMessages): number {
  const thread = model.thread as ThreadModel;
  const { entries, readThrough = 0, marked, scrolled = AT_END } = thread;
  const at = findAfter(entries, Math.max(readThrough, marked.index));
  const firstUnread = entries.at(at ?? entries.length);
  if (!isLoggedEntry(firstUnread) || !isAttended(model) || model.isThreadCovered || thread.isKeptUnread) return 0;
  const focused = threadAsCurrent(model);
  const wasLoaded = before.thread?.draftId === thread.draftId && before.thread.readThrough !== undefined;
  if (wasLoaded && hasScrolledToEnd(threadAsCurrent(before), focused)) return lastLoggedEntry(thread)?.index ?? 0;
  const [top, bottom] = visible(focused, scrolled) ?? [0, 0];
  const mayLackUnread = at === 1 && thread.earlier !== 'none' && thread.highlighted !== undefined;
  return thread.isFollowed && (top > firstUnread.index || mayLackUnread) ? 0 : bottom;
}

function markRead(model: ChatModel, seen: number): Updated {
  const thread = model.thread as ThreadModel;
  // Mark nothing as read until the first page has arrived, because the scroll position is not known before.
  if (thread.readThrough === undefined) return noEffects(model);
  const readThrough = Math.max(seen, thread.readThrough);
  const effects =
    Math.abs(model.time - thread.marked.time) < MARKER_INTERVAL_MS ? [] : markerOf({ ...thread, readThrough });
  if (effects.length > 0)
    return { model: changeThread(model, { readThrough, marked: { index: readThrough, time: model.time } }), effects };
  return noEffects(readThrough > thread.readThrough ? changeThread(model, { readThrough }) : model);
}

/** The command that stores how far the user has read, unless the servers already know. */
function markerOf(thread: ThreadModel): readonly Effect[] {
  const { name: room, root, readThrough: index = 0, marked } = thread;
  if (index <= marked.index) return [];
  return [sendCommand({ type: 'read-thread', room, root, index }, THREAD_MARKER)];
}
