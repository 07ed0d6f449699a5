/** Each person's inbox: a bounded list of the messages that notified them. `@channel` is stored once, with its room (ADR 51). */

import { addTo, removeFrom } from '../../lib/multimap';
import { count, flag, listOf, type Of, record, text } from '../../lib/schema';
import { mayRead } from '../access/visibility';
import { feature, listed, query } from '../feature';
import type { PersonKey } from '../ids';
import { roomLabel } from '../names';
import { levelOf } from '../notifications/notification-levels';
import { ONGOING, type Person } from '../people/people';
import { evictFairly } from '../quotas/fair-share';
import type { Mark } from '../rooms/retention';
import { maxRoomKeyUnits } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import type { Table, TableFormat } from '../state/table';
import { ReadMarkers } from './read-markers';
import { Settings } from './settings';
import { Threads, unreadReplies } from './threads';

/** The maximum number of messages in a person's inbox, and of those with `@channel` that a room remembers. */
export const MAX_INBOX = 512;
export const MAX_CHANNEL_MENTIONS = 128;
/** How many read messages an inbox keeps. */
const MAX_READ = 50;
/** An inbox is trimmed in steps of this many messages, so that adding one is cheap on average. */
const TRIM_STEP = 32;
/** The recipient that stands for all members of the room. */
export const WHOLE_ROOM = 0;

const StoredItem = record({
  room: text,
  index: count,
  position: count,
  author: count,
  isOfBot: flag,
  hasMentions: flag,
  /** The root of the message's thread; 0 if it is no reply. */
  root: count,
  threadOnly: flag,
  /** The numbers of the people in whose inboxes the message is. */
  to: listOf(count),
  /** Those of them whom an edit has added. Their marker may be past the message, so it is unread until they read the room again. */
  late: listOf(count),
  /** For a reply that stays in its thread: those whom it names or answers. The other recipients only follow the thread. */
  addressed: listOf(count),
});
type StoredItem = Of<typeof StoredItem>;
type Item = Omit<StoredItem, 'to' | 'late'>;

/** A message in the inboxes of its recipients. It keeps its snapshot row, so that an unchanged row is not encoded again. */
interface Entry {
  row: StoredItem;
  /** The recipients, if the entry has changed since the last snapshot. Then `to` and `late` of `row` are out of date. */
  to: Set<number> | undefined;
  readonly late: Set<number> | undefined;
}

export class Inbox implements Table<StoredItem> {
  static readonly format: TableFormat<StoredItem> = {
    name: 'inbox',
    row: StoredItem,
    check: ({ room, index }, snapshot) => snapshot.once('message in the inboxes', `${room} ${index}`),
    bounds: (limits) => ({
      'inbox.room': maxRoomKeyUnits(limits),
      'inbox.to': limits.people,
      'inbox.late': limits.people,
      'inbox.addressed': limits.people,
    }),
  };

  private readonly byRoom = new Map<string, Map<number, Entry>>();
  /** By person number, or by room key for `@channel`. The order of the sets differs after a restore. */
  private readonly byRecipient = new Map<number | string, Set<Entry>>();

  constructor(private readonly state: ChatState) {}

  restore(rows: readonly StoredItem[]): void {
    for (const row of rows) this.insert(row);
  }

  rows(): readonly StoredItem[] {
    return this.all().map((entry) => {
      const { row, to, late = [] } = entry;
      if (to) entry.row = { ...row, to: [...to], late: [...late] };
      entry.to = undefined;
      return entry.row;
    });
  }

  get(room: string, index: number): Entry | undefined {
    return this.byRoom.get(room)?.get(index);
  }

  /** Adds a message to the inboxes of `to`, and removes it from all others. */
  set(row: StoredItem): void {
    this.onMessageDeleted(row.room, row.index);
    if (row.to.length === 0) return;
    this.insert(row);
    this.state.note(`inbox ${row.position} ${row.to.length}`);
    for (const person of row.to)
      if (this.entriesOf(person || row.room).size % TRIM_STEP === 0) this.trim(person, row.room);
  }

  /** The messages that notified a person, in one room or in all, except those of people whom they ignore. Unordered. */
  of({ key, number, rooms }: Person, room?: string): readonly Item[] {
    const own = this.entriesOf(number);
    const found = [...own].map(({ row }) => row).filter((item) => room === undefined || item.room === room);
    for (const one of room === undefined ? rooms.keys() : [room])
      for (const entry of this.entriesOf(one))
        if (entry.row.position > (rooms.get(one) ?? ONGOING) && entry.row.author !== number && !own.has(entry))
          found.push(entry.row);
    const { ignored } = this.state.table(Settings).of(key);
    return found.filter(({ author }) => !ignored.includes(author));
  }

  onRoomRead({ number }: Person, room: string, index: number): void {
    for (const entry of this.entriesOf(number)) {
      const { row, late } = entry;
      if (!late || row.room !== room || row.index > index || !late.delete(number)) continue;
      entry.to ??= new Set(row.to);
      this.state.note(`inbox read ${row.position} ${number}`);
    }
  }

  onRoomLeft(key: PersonKey, room: string): void {
    const { number } = this.state.people.get(key) as Person;
    for (const entry of this.entriesOf(number)) if (entry.row.room === room) this.remove(entry, [number]);
  }

  onPersonRemoved({ number }: Person): void {
    for (const entry of this.entriesOf(number)) this.remove(entry, [number]);
  }

  onPersonErased(author: number): void {
    for (const entry of this.all()) if (entry.row.author === author) this.remove(entry);
  }

  onMessageDeleted(room: string, index: number): void {
    const entry = this.get(room, index);
    if (entry) this.remove(entry);
  }

  onFloorMoved(room: string, floor: Pick<Mark, 'index'>): void {
    for (const entry of this.byRoom.get(room)?.values() ?? []) if (entry.row.index <= floor.index) this.remove(entry);
  }

  onRoomRemoved(room: string): void {
    this.onFloorMoved(room, { index: Number.POSITIVE_INFINITY });
  }

  private all(): readonly Entry[] {
    return [...this.byRoom.values()].flatMap((entries) => [...entries.values()]);
  }

  private entriesOf(recipient: number | string): ReadonlySet<Entry> {
    return this.byRecipient.get(recipient) ?? new Set();
  }

  private insert(row: StoredItem): void {
    const entry = { row, to: undefined, late: row.late.length > 0 ? new Set(row.late) : undefined };
    this.byRoom.set(row.room, (this.byRoom.get(row.room) ?? new Map()).set(row.index, entry));
    for (const person of row.to) addTo(this.byRecipient, person || row.room, entry);
  }

  /** Drops old read messages. A full inbox also loses unread ones. */
  private trim(recipient: number, room: string): void {
    const person = this.state.personNumbered(recipient);
    const items = [...this.entriesOf(recipient || room)].map(({ row }) => row).sort((a, b) => a.position - b.position);
    const read = new Set(items.filter((item) => person && hasRead(this.state, person, item)));
    const old = [...read].slice(0, -MAX_READ);
    const excess = items.length - old.length + TRIM_STEP - (person ? MAX_INBOX : MAX_CHANNEL_MENTIONS);
    const evicted = chooseToEvict(
      items.filter((item) => !read.has(item)),
      excess,
    );
    for (const item of [...old, ...evicted]) this.remove(this.get(item.room, item.index) as Entry, [recipient]);
  }

  private remove(entry: Entry, recipients?: readonly number[]): void {
    entry.to ??= new Set(entry.row.to);
    const [{ room, index }, to] = [entry.row, entry.to];
    for (const person of recipients ?? to) {
      to.delete(person);
      removeFrom(this.byRecipient, person || room, entry);
    }
    if (to.size === 0) this.byRoom.get(room)?.delete(index);
    if (this.byRoom.get(room)?.size === 0) this.byRoom.delete(room);
  }
}

/**
 * Chooses `count` messages: first plain replies, which their threads still count, then those of bots, then the rest. Of each kind,
 * whoever sent the most loses first.
 */
function chooseToEvict(oldestFirst: readonly Item[], count: number): readonly Item[] {
  const items = oldestFirst.toSorted((a, b) => Number(a.hasMentions) - Number(b.hasMentions));
  const rankOf = ({ threadOnly, hasMentions, isOfBot }: Item) => (threadOnly && !hasMentions ? 0 : isOfBot ? 1 : 2);
  const chosen: Item[] = [];
  for (const rank of [0, 1, 2]) {
    const candidates = items.filter((item) => rankOf(item) === rank);
    chosen.push(...evictFairly(candidates, count - chosen.length, ({ author }) => author));
  }
  return chosen;
}

/** Whether a person has read a message. Reading a room does not read the replies that stay in a thread which they follow. */
export function hasRead(
  state: ChatState,
  { key, number }: Person,
  { room, index }: Pick<Item, 'room' | 'index'>,
): boolean {
  const entry = state.table(Inbox).get(room, index);
  if (entry?.late?.has(number)) return false;
  const reader = entry && state.table(Threads).get(room, entry.row.root)?.readers.get(number);
  if (reader && entry.row.threadOnly && (reader.on || index <= reader.read)) return index <= reader.read;
  return index <= (state.table(ReadMarkers).indexOf(key, room) ?? 0);
}

/** The counts of a person's `SidebarRow` that come from the inbox and the followed threads. */
export function attentionIn(
  state: ChatState,
  key: PersonKey,
  room: string,
): Record<'mentions' | 'replyMentions' | 'otherMentions' | 'replies', number> {
  const person = state.people.get(key);
  if (!person) return { mentions: 0, replyMentions: 0, otherMentions: 0, replies: 0 };
  const { ignored } = state.table(Settings).of(key);
  const threads = state.table(Threads).of(person.number, room);
  const followed = new Set(threads.filter(({ readers }) => readers.get(person.number)?.on).map(({ root }) => root));
  const unread = state
    .table(Inbox)
    .of(person, room)
    .filter((item) => !hasRead(state, person, item) && (!item.threadOnly || item.addressed.includes(person.number)));
  const marker = state.table(ReadMarkers).indexOf(key, room) ?? 0;
  const readWithRoom = unread.filter(
    ({ threadOnly, root, index }) =>
      !threadOnly || !followed.has(root) || state.table(Inbox).get(room, index)?.late?.has(person.number),
  );
  return {
    mentions: unread.length,
    replyMentions: unread.length - readWithRoom.length,
    otherMentions: readWithRoom.filter(({ threadOnly, index }) => threadOnly || index <= marker).length,
    replies: threads.reduce((sum, thread) => sum + unreadReplies(thread, person.number, ignored), 0),
  };
}

const notifications = query('notifications', {
  summary: 'the unread and the latest read messages that notified you, oldest first, except in muted rooms',
  row: { room: text, index: count, unread: flag },
  answer: ({ state, person: key }) => {
    const person = state.people.get(key);
    if (!person) return [];
    const items = state
      .table(Inbox)
      .of(person)
      .filter(({ room }) => levelOf(person, room) !== 'muted' && mayRead(state, key, room))
      .sort((a, b) => a.position - b.position);
    const read = new Set(items.filter((item) => hasRead(state, person, item)));
    const unread = items.filter((item) => !read.has(item));
    // The `@channel` messages of many rooms can be more than an inbox holds. The rest is listed once these are read.
    const hidden = new Set([...[...read].slice(0, -MAX_READ), ...chooseToEvict(unread, unread.length - MAX_INBOX)]);
    return items
      .filter((item) => !hidden.has(item))
      .map((item) => ({ room: state.nameFor(key, item.room), index: item.index, unread: !read.has(item) }));
  },
  scans: ({ state, person }) => MAX_INBOX + (state.people.get(person)?.rooms.size ?? 0),
  format: (rows) =>
    listed(
      'messages that notified you',
      rows,
      ({ room, index, unread }) => `${roomLabel(room)}: message ${index}${unread ? ', unread' : ''}`,
    ),
});

export const inbox = feature({ queries: [notifications], tables: [Inbox] });
