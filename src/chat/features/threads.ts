/** Who follows a thread, and how far they have read it. A thread is a root message and its replies (ADR 51). */

import { lowest } from '../../lib/binary-search';
import { addTo, removeFrom } from '../../lib/multimap';
import { count, flag, listOf, type Of, record, text, withDefault } from '../../lib/schema';
import { notInRoom, roomOrConversation } from '../access/preconditions';
import { mayRead } from '../access/visibility';
import { command, feature, listed, query, type Result } from '../feature';
import type { PersonKey } from '../ids';
import { formatUnreadReplies, MAX_UNREAD_REPLIES } from '../messages/replies';
import { roomLabel } from '../names';
import { levelOf } from '../notifications/notification-levels';
import { isBot, type Person } from '../people/people';
import { evictFairly } from '../quotas/fair-share';
import { refuse } from '../refusals';
import type { Mark } from '../rooms/retention';
import { maxRoomKeyUnits } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import type { Table, TableFormat } from '../state/table';
import { Pushes } from './push';
import { changeMarker } from './read-markers';
import { Settings } from './settings';

/** How many threads are remembered for one person. Beyond that, an eighth of them is dropped, read ones first. */
export const MAX_THREADS_OF_ONE = 256;
const DAY_MS = 24 * 3600 * 1000;
/** A thread leaves the state when it has been quiet for this long, or for `UNREAD_QUIET_MS` if it has unread replies. */
export const QUIET_MS = 90 * DAY_MS;
export const UNREAD_QUIET_MS = 365 * DAY_MS;

/** A person's state in a thread. `on`: whether they follow it. `read`: the last reply read. `by`: who made them follow it; 0 for a bot. */
const Reader = record({ person: count, on: flag, read: count, by: count });
type Reader = Of<typeof Reader>;

const StoredThread = record({
  room: text,
  root: count,
  /** When the thread last got a reply or a follower, on the log's monotonic clock. */
  time: count,
  readers: listOf(Reader),
  /** The replies that are not shown in the room, from the first that a follower has not read. */
  replies: listOf(record({ index: count, author: count }), MAX_UNREAD_REPLIES),
});
type StoredThread = Of<typeof StoredThread>;

export interface Thread extends Pick<StoredThread, 'room' | 'root'> {
  time: number;
  replies: StoredThread['replies'];
  readonly readers: Map<number, Reader>;
  /** The thread's row in the last snapshot; undefined if the thread has changed since. */
  row: StoredThread | undefined;
}

export class Threads implements Table<StoredThread> {
  static readonly format: TableFormat<StoredThread> = {
    name: 'threads',
    row: StoredThread,
    check: ({ room, root }, snapshot) => snapshot.once('thread', `${room} ${root}`),
    bounds: (limits) => ({ 'threads.room': maxRoomKeyUnits(limits), 'threads.readers': limits.people }),
  };

  private readonly byRoom = new Map<string, Map<number, Thread>>();
  /** The order of these sets differs after a restore, so nothing replicated may depend on it. */
  private readonly byPerson = new Map<number, Set<Thread>>();

  constructor(private readonly state: ChatState) {}

  restore(rows: readonly StoredThread[]): void {
    for (const row of rows) {
      const { room, root, time, readers, replies } = row;
      const thread = Object.assign(this.open(room, root), { time, replies });
      for (const reader of readers) this.setReader(thread, reader);
      thread.row = row;
    }
  }

  rows(): readonly StoredThread[] {
    return this.all().map((thread) => {
      const { room, root, time, readers, replies } = thread;
      thread.row ??= { room, root, time, readers: [...readers.values()], replies };
      return thread.row;
    });
  }

  get(room: string, root: number): Thread | undefined {
    return this.byRoom.get(room)?.get(root);
  }

  /** The threads that a person follows or has unfollowed, the most recently active last. */
  of(person: number, room?: string): readonly Thread[] {
    return [...(this.byPerson.get(person) ?? [])]
      .filter((thread) => room === undefined || thread.room === room)
      .sort((a, b) => a.time - b.time || a.root - b.root || (a.room < b.room ? -1 : 1));
  }

  /** Finds or adds a thread, and marks it as active. */
  open(room: string, root: number): Thread {
    const thread = this.get(room, root) ?? { room, root, time: 0, replies: [], readers: new Map(), row: undefined };
    this.byRoom.set(room, (this.byRoom.get(room) ?? new Map()).set(root, thread));
    thread.time = this.state.monotonicTime;
    thread.row = undefined;
    return thread;
  }

  setReader(thread: Thread, reader: Reader): void {
    const { person, on, read } = reader;
    if (!thread.readers.has(person) && this.byPerson.get(person)?.size === MAX_THREADS_OF_ONE) this.trim(person);
    thread.readers.set(person, reader);
    thread.row = undefined;
    addTo(this.byPerson, person, thread);
    this.state.note(`thread ${thread.room} ${thread.root} ${person} ${on} ${read}`);
  }

  /** Stores a thread's replies, without the leading ones that all followers have read. Bots seldom read, and do not count. */
  setReplies(thread: Thread, replies = thread.replies): void {
    // A reply is unread if the slowest follower other than its author has not read it.
    const slowest = [...thread.readers.values()]
      .filter(({ on, person }) => on && !isBot(this.state.personNumbered(person) ?? { role: 'member' }))
      .sort((a, b) => a.read - b.read)
      .slice(0, 2);
    const first = replies.findIndex(({ index, author }) =>
      slowest.some(({ person, read }) => read < index && person !== author),
    );
    thread.replies = first < 0 ? [] : replies.slice(Math.max(first, replies.length - MAX_UNREAD_REPLIES));
    thread.row = undefined;
  }

  onRoomLeft(key: PersonKey, room: string): void {
    const { number } = this.state.people.get(key) as Person;
    for (const thread of this.of(number, room)) this.removeReader(thread, number);
  }

  onPersonRemoved({ number }: Person): void {
    for (const thread of this.of(number)) this.removeReader(thread, number);
  }

  onPersonErased(author: number): void {
    for (const thread of this.all()) keepReplies(thread, (reply) => reply.author !== author);
  }

  onMessageDeleted(room: string, index: number): void {
    for (const thread of this.byRoom.get(room)?.values() ?? []) {
      const { replies } = thread;
      const at = lowest(replies.length, (one) => (replies[one]?.index ?? 0) >= index);
      if (replies[at]?.index === index) keepReplies(thread, (reply) => reply.index !== index);
    }
  }

  onFloorMoved(room: string, floor: Mark): void {
    for (const thread of this.byRoom.get(room)?.values() ?? []) keepReplies(thread, ({ index }) => index > floor.index);
  }

  onRoomRemoved(room: string): void {
    for (const thread of this.byRoom.get(room)?.values() ?? []) this.remove(thread);
  }

  isSweepDue(monotonicTime: number): boolean {
    // The extra day makes one clean-up a day enough.
    return this.all().some((thread) => isQuiet(thread, monotonicTime - DAY_MS));
  }

  onSweep(monotonicTime: number): void {
    for (const thread of this.all()) if (isQuiet(thread, monotonicTime)) this.remove(thread);
  }

  private all(): readonly Thread[] {
    return [...this.byRoom.values()].flatMap((threads) => [...threads.values()]);
  }

  private trim(person: number): void {
    const hasUnread = (thread: Thread) => Number(unreadReplies(thread, person) > 0);
    const threads = this.of(person).toSorted((a, b) => hasUnread(a) - hasUnread(b));
    // Threads that others made the person follow count as the person's own once they are read.
    const causeOf = (thread: Thread) => (hasUnread(thread) ? (thread.readers.get(person) as Reader).by : person);
    for (const thread of evictFairly(threads, MAX_THREADS_OF_ONE / 8, causeOf)) this.removeReader(thread, person);
  }

  private remove(thread: Thread): void {
    for (const person of thread.readers.keys()) this.removeReader(thread, person);
  }

  private removeReader(thread: Thread, person: number): void {
    const { room, root, readers } = thread;
    readers.delete(person);
    thread.row = undefined;
    removeFrom(this.byPerson, person, thread);
    this.state.note(`no thread ${room} ${root} ${person}`);
    if (readers.size === 0) this.byRoom.get(room)?.delete(root);
    if (this.byRoom.get(room)?.size === 0) this.byRoom.delete(room);
  }
}

function keepReplies(thread: Thread, isKept: (reply: Thread['replies'][number]) => boolean): void {
  if (thread.replies.every(isKept)) return;
  thread.replies = thread.replies.filter(isKept);
  thread.row = undefined;
}

function isQuiet({ time, replies }: Thread, monotonicTime: number): boolean {
  return monotonicTime - time > (replies.length > 0 ? UNREAD_QUIET_MS : QUIET_MS);
}

/** How many replies that stay in the thread a person has not read; 0 unless they follow it. */
export function unreadReplies({ readers, replies }: Thread, person: number, ignored: readonly number[] = []): number {
  const reader = readers.get(person);
  if (!reader?.on) return 0;
  const skipped = new Set(ignored).add(person);
  return replies.filter(({ index, author }) => index > reader.read && !skipped.has(author)).length;
}

/** Follows or unfollows the thread that has the message `index` as its root or as a reply. Earlier replies count as read. */
const follow = command(
  'follow',
  { room: text, index: count, on: withDefault(flag, true) },
  (request, { room: name, index, on }): Result => {
    const { application, state, person, resolved } = request;
    const room = roomOrConversation(state, person, name);
    if (!room) return notInRoom(name);
    if (index === 0 || index > room.messages) return refuse('no-such-message', name, room.messages, index);
    const threads = state.table(Threads);
    const thread = threads.open(room.key, resolved[0]?.thread?.root ?? index);
    const known = thread.readers.get(person.number);
    const read = on && known?.on ? known.read : room.messages;
    threads.setReader(thread, { person: person.number, on, read, by: person.number });
    application.onAttentionChanged(person.key, room.key);
  },
);

/** Marks a thread as read up to the reply `index`. With `root` 0 it marks all of the sender's threads in the room. */
const readThread = command('read-thread', { room: text, root: count, index: count }, (request, sent): Result => {
  const { application, state, person } = request;
  return changeMarker(request, sent, ({ room, index }) => {
    const threads = state.table(Threads);
    for (const thread of sent.root === 0 ? threads.of(person.number, room) : [threads.get(room, sent.root)]) {
      const reader = thread?.readers.get(person.number);
      if (!thread || !reader || index <= reader.read) continue;
      threads.setReader(thread, { ...reader, read: index });
      threads.setReplies(thread);
      application.work.chargeScan(person.key, thread.readers.size);
    }
    state.table(Pushes).touch(person.key);
  });
});

const followed = query('threads', {
  summary: 'the threads that you follow, the most recently active first; `read` is the last reply that you read',
  row: { room: text, root: count, read: count, unread: count, muted: flag },
  answer: ({ state, person }) => {
    const number = state.people.get(person)?.number ?? 0;
    return state
      .table(Threads)
      .of(number)
      .toReversed()
      .flatMap((thread) => {
        const { on, read } = thread.readers.get(number) as Reader;
        if (!on || !mayRead(state, person, thread.room)) return [];
        const muted = levelOf(state.people.get(person) as Person, thread.room) === 'muted';
        return {
          room: state.nameFor(person, thread.room),
          root: thread.root,
          read,
          muted,
          unread: unreadReplies(thread, number, state.table(Settings).of(person).ignored),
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
  tables: [Threads],
});
