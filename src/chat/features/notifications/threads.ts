/** Who follows a thread, and how far they have read it. A thread is a root message and its replies (ADR 51). */

import { lowest } from '../../../lib/binary-search';
import { count, flag, listOf, type Of, record, text, withDefault } from '../../../lib/schema';
import { countSteps } from '../../../lib/steps';
import { evictFairly } from '../../rules/fair-share';
import { feature, listed, personalScope, query, type Result, roomCommand } from '../../rules/feature';
import { noSuchMessage } from '../../rules/preconditions';
import { mayRead } from '../../rules/visibility';
import { isBot, type Person } from '../../state/people';
import type { Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { personalKey, type Tables, table } from '../../state/table';
import { DAY_MS } from '../../values/limits';
import { roomLabel } from '../../values/names';
import { levelOf } from '../../values/notification-levels';
import { refuse } from '../../values/refusals';
import { formatUnreadReplies, MAX_UNREAD_REPLIES } from '../../values/replies';
import { Settings } from '../settings/settings';
import { changeMarker } from './read-markers';

/**
 * How many threads are remembered for one person. When that is exceeded, one eighth of the person's threads are dropped,
 * starting with those that have no unread replies.
 */
export const MAX_THREADS_OF_ONE = 256;
export const MAX_MARKED_REPLIES = 100;
/** A thread leaves the state when it has been quiet for this long, or for `UNREAD_QUIET_MS` if it has unread replies. */
export const QUIET_MS = 90 * DAY_MS;
export const UNREAD_QUIET_MS = 365 * DAY_MS;

const Thread = record({
  room: text,
  root: count,
  /** When the thread last got a reply or a follower, on the log's monotonic clock. */
  time: count,
  /** The thread's replies that are not also shown in the room, starting with the oldest one that some follower has not read. */
  replies: listOf(record({ index: count, author: count }), MAX_UNREAD_REPLIES),
});
type Thread = Of<typeof Thread>;
type ThreadId = Pick<Thread, 'room' | 'root'>;
type Reply = Thread['replies'][number];

/**
 * A person's state in a thread. `on` says whether they follow it, and `read` is the index of the last reply that they
 * have read. `by` is the numeric ID of the person who caused them to follow it, or 0 if that was a bot.
 */
const Reader = record({ room: text, root: count, person: count, on: flag, read: count, by: count });
type Reader = Of<typeof Reader>;

export const threadKey = ({ room, root }: ThreadId): string => `${root} ${room}`;
const readerKey = (thread: ThreadId, person: number) => `${person} ${threadKey(thread)}`;

/** The threads that have at least one reader. */
export const Threads = table('threads', {
  row: Thread,
  key: threadKey,
  indexes: { room: ({ room }) => room },
  defaults: { room: '', root: 0, time: 0, replies: [] },
  bounds: (limits) => ({ rows: MAX_THREADS_OF_ONE * limits.people }),
  expiresAt: ({ time, replies }) => time + (replies.length > 0 ? UNREAD_QUIET_MS : QUIET_MS),
  sweepDelayMs: () => DAY_MS,
  deleteOn: { roomRemoved: ['room'] },
  onDelete: (thread, state): void => state.table(ThreadReaders).deleteAll(readersOf(state, thread)),
});

export const ThreadReaders = table('threadReaders', {
  row: Reader,
  key: (reader) => readerKey(reader, reader.person),
  indexes: { thread: threadKey, person: ({ person }) => person },
  bounds: (limits) => ({ rows: MAX_THREADS_OF_ONE * limits.people }),
  deleteOn: { personRemoved: ['person'], personForgotten: ['person'] },
  onDelete(reader, state): void {
    state.table(MarkedReplies).deleteAll(markedBy(state, reader));
    const key = threadKey(reader);
    if (state.table(ThreadReaders).count('thread', key) === 0) state.table(Threads).delete(key);
  },
});

/**
 * The replies that people have marked as unread. They need a table, because `Thread.replies` drops replies once they
 * are read, so lowering `Reader.read` would not bring one back.
 */
export const MarkedReplies = table('markedReplies', {
  row: record({ room: text, index: count, root: count, person: count }),
  key: (reply) => personalKey(reply.person, reply),
  indexes: { reader: (reply) => readerKey(reply, reply.person), person: ({ person }) => person },
  bounds: (limits) => ({ rows: MAX_MARKED_REPLIES * limits.people }),
  message: (reply) => reply,
});

function markedBy(state: Tables, reader: Reader) {
  return state.table(MarkedReplies).find('reader', readerKey(reader, reader.person));
}

/** Marks one reply as unread, and lets the person follow its thread. */
export function markReplyUnread(state: ChatState, person: number, { room, root }: ThreadId, index: number): Result {
  if (state.table(MarkedReplies).count('person', person) >= MAX_MARKED_REPLIES)
    return refuse('own-list-full', MAX_MARKED_REPLIES, 'markedReplies');
  setFollowing(state, person, { room, root }, true);
  state.table(MarkedReplies).put({ room, index, root, person });
}

function setFollowing(state: ChatState, person: number, { room, root }: ThreadId, on: boolean): void {
  const { messages } = state.roomsByKey.get(room) as Room;
  touchThread(state, { room, root });
  const known = readerOf(state, { room, root }, person);
  if (known && !on) state.table(MarkedReplies).deleteAll(markedBy(state, known));
  setReader(state, { room, root, person, on, read: on && known?.on ? known.read : messages, by: person });
}

/**
 * Whether a message in an announcements room was deleted by retention, and has no thread in the state. A reply to such a
 * message would appear in the room itself, where only moderators may post.
 */
export function hasExpiredAlone(state: ChatState, { key: room, floor, options }: Room, root: number): boolean {
  if (root > floor.index || !options.includes('announcements')) return false;
  return state.isPastFormat(20) && !state.table(Threads).has(threadKey({ room, root }));
}

export function readerOf(state: ChatState, thread: ThreadId, person: number): Reader | undefined {
  return state.table(ThreadReaders).get(readerKey(thread, person));
}

export function readersOf(state: Tables, thread: ThreadId): readonly Reader[] {
  return state.table(ThreadReaders).find('thread', threadKey(thread));
}

/** A person's state in each thread that they follow or have unfollowed, the most recently active last. */
export function threadsOf(state: ChatState, person: number, room?: string): readonly Reader[] {
  return state
    .table(ThreadReaders)
    .find('person', person)
    .filter((reader) => room === undefined || reader.room === room)
    .map((reader) => ({ reader, time: state.table(Threads).of(threadKey(reader)).time }))
    .sort((a, b) => a.time - b.time)
    .map(({ reader }) => reader);
}

/** Adds a thread if necessary, and marks it as active. */
export function touchThread(state: ChatState, { room, root }: ThreadId): void {
  state.table(Threads).merge({ room, root, time: state.monotonicTime });
}

export function setReader(state: ChatState, reader: Reader): void {
  const readers = state.table(ThreadReaders);
  const { person } = reader;
  if (!readerOf(state, reader, person) && readers.count('person', person) >= MAX_THREADS_OF_ONE) {
    const all = threadsOf(state, person);
    const unread = new Set(all.filter((one) => unreadReplies(state, one) > 0));
    const readFirst = [...all.filter((one) => !unread.has(one)), ...unread];
    // Evict from the threads of whoever made the person follow the most, so that one sender cannot push out everybody
    // else's threads. Threads without unread replies are attributed to the person themselves.
    readers.deleteAll(evictFairly(readFirst, MAX_THREADS_OF_ONE / 8, (one) => (unread.has(one) ? one.by : person)));
  }
  readers.put(reader);
}

/**
 * Adds replies to a thread's list of unread replies, and drops the leading ones that all followers have read. Bots are
 * ignored, because they seldom mark anything as read.
 */
export function updateReplies(state: ChatState, id: ThreadId, ...added: readonly Reply[]): void {
  const thread = state.table(Threads).of(threadKey(id));
  const all = [...thread.replies, ...added];
  // A reply is unread if the slowest follower other than its author has not read it.
  const slowest = readersOf(state, id)
    .filter(({ on, person }) => on && !isBot(state.personNumbered(person) ?? { role: 'member' }))
    .sort((a, b) => a.read - b.read)
    .slice(0, 2);
  const first = all.findIndex(({ index, author }) =>
    slowest.some(({ person, read }) => read < index && person !== author),
  );
  // Each write hashes the whole list, which is slow, so remove read replies only once they make up a quarter of the list.
  if (added.length === 0 && first >= 0 && first < all.length / 4) return;
  const replies = first < 0 ? [] : all.slice(Math.max(first, all.length - MAX_UNREAD_REPLIES));
  state.table(Threads).put({ ...thread, replies });
}

function keepReplies(state: ChatState, threads: readonly Thread[], isKept: (reply: Reply) => boolean): void {
  for (const thread of threads)
    if (!thread.replies.every(isKept)) state.table(Threads).put({ ...thread, replies: thread.replies.filter(isKept) });
}

/** How many replies that stay in the thread a person has not read; 0 unless they follow it. */
export function unreadReplies(state: ChatState, reader: Reader, ignored: readonly number[] = []): number {
  if (!reader.on) return 0;
  const { replies } = state.table(Threads).of(threadKey(reader));
  countSteps((replies.length + ignored.length) / 2);
  const skipped = new Set(ignored).add(reader.person);
  const unread = replies.filter(({ index, author }) => index > reader.read && !skipped.has(author));
  return new Set([...unread, ...markedBy(state, reader)].map(({ index }) => index)).size;
}

const follow = roomCommand(
  'follow',
  { index: count, on: withDefault(flag, true) },
  (request, { index, on }, room): Result => {
    const { application, state, person, resolved } = request;
    if (index === 0 || index > room.messages || hasExpiredAlone(state, room, index))
      return noSuchMessage(request, room, index);
    setFollowing(state, person.number, { room: room.key, root: resolved[0]?.thread?.root ?? index }, on);
    application.onAttentionChanged(person.key, room.key);
  },
).publish('follow the thread of a message, whose earlier replies count as read; on: false unfollows it');

const readThread = roomCommand('read-thread', { root: count, index: count }, (request, sent, room): Result => {
  const { application, state, person } = request;
  return changeMarker(request, room, sent.index, ({ room, index }) => {
    const { root } = sent;
    const { number } = person;
    const readers = state.table(ThreadReaders);
    for (const reader of root === 0 ? threadsOf(state, number, room) : [readerOf(state, { room, root }, number)]) {
      if (!reader) continue;
      state.table(MarkedReplies).deleteAll(markedBy(state, reader).filter((reply) => reply.index <= index));
      if (index <= reader.read) continue;
      readers.put({ ...reader, read: index });
      updateReplies(state, reader);
      application.work.chargeScan(person.key, readers.count('thread', threadKey(reader)));
    }
  });
}).publish('mark a thread as read up to a reply; root 0 stands for all your threads in the room');

const followed = query('threads', {
  summary: 'the threads that you follow, the most recently active first; `read` is the last reply that you read',
  row: { room: text, root: count, read: count, unread: count, muted: flag },
  scope: personalScope,
  answer: ({ state, person, actor }) => {
    const number = state.people.get(person)?.number ?? 0;
    return threadsOf(state, number)
      .toReversed()
      .flatMap((thread) => {
        const { on, read } = thread;
        if (!on || !mayRead(state, actor, thread.room)) return [];
        const muted = levelOf(state.people.get(person) as Person, thread.room) === 'muted';
        return {
          room: state.nameFor(person, thread.room),
          root: thread.root,
          read: Math.min(read, ...markedBy(state, thread).map(({ index }) => index - 1)),
          muted,
          unread: unreadReplies(state, thread, state.table(Settings).of(person).ignored),
        };
      });
  },
  format: (rows) =>
    listed(
      'threads that you follow',
      rows,
      ({ room, root, unread }) => `${roomLabel(room)}, message ${root}: ${formatUnreadReplies(unread)} unread`,
    ),
});

export const threads = feature({
  commands: [follow, readThread],
  queries: [followed],
  tables: [Threads, ThreadReaders, MarkedReplies],
  triggers: {
    roomLeft: (state, { number }, room) => state.table(ThreadReaders).deleteAll(threadsOf(state, number, room)),
    personErased: (state, { number }) =>
      keepReplies(state, state.table(Threads).rows(), ({ author }) => author !== number),
    historyDeleted: (state, last) =>
      keepReplies(state, state.table(Threads).find('room', last.room), ({ index }) => index > last.index),
    messageDeleted(state, { room, index }) {
      const hasReply = ({ replies }: Thread) =>
        replies[lowest(replies.length, (at) => (replies[at] as Reply).index >= index)]?.index === index;
      keepReplies(state, state.table(Threads).find('room', room).filter(hasReply), (reply) => reply.index !== index);
    },
  },
  access: { guests: ['follow', 'read-thread', 'threads'] },
});
