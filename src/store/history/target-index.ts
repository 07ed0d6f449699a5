/**
 * Target indexes find the events that refer to old messages (edits, reactions, replies) without scanning all later events. A
 * segment stores a second copy of each such event in an index, with one index per fixed-size range of a room's messages. An index
 * is stored like a room, so the segment's directory shows whether it is present. An index holds no messages: a reply is
 * represented by a `reply` event, and all events have the message index 0.
 *
 * A target index is bounded, and has an `incomplete` event for each message that lost events to a bound. Each thread also has a
 * list of all its `reply` events, which is stored in the same way.
 */

import { ALL_MESSAGE_KINDS, encodeDetails } from '../../chat/api/event-kinds';
import { afterEdit } from '../../chat/api/scrub';
import { changeMessages, type EventRun } from '../../chat/values/events';
import { replyDetailsIn } from '../../chat/values/replies';
import { Texts } from '../../chat/values/text';

/** Edits, reactions and replies are indexed by the message that they refer to. One index covers this many consecutive messages. */
export const INDEXED_MESSAGES = 64;
/** An index of reactions and replies keeps this many latest events per author, so that one person cannot evict everyone else's. */
export const MAX_OF_AUTHOR = 256;
/** The maximum number of reactions and replies indexed for one range of messages, over all authors. */
export const MAX_INDEXED = 16_384;
/** Separates the room key from the range number in an index key. Room keys never contain it. */
const SEPARATOR = ' ';

/** The key of the index that holds the edits, reactions and replies to the room's message number `index`. */
export function indexKey(room: string, index: number): string {
  return `${room}${SEPARATOR}${Math.floor(index / INDEXED_MESSAGES)}`;
}

/** The key of the list of all replies in a thread. */
export function threadKey(room: string, root: number): string {
  return `${room}${SEPARATOR}t${root}`;
}

/** Returns the room's key, given either that key or one made by `indexKey` or `threadKey`. */
export function roomOfIndex(key: string): string {
  return key.split(SEPARATOR)[0] as string;
}

/** Converts a bit mask to message numbers. Each bit stands for one message in the range that the index with this key covers. */
export function messagesIn(key: string, mask: bigint): readonly number[] {
  const first = INDEXED_MESSAGES * Number(key.split(SEPARATOR)[1]);
  return Array.from({ length: INDEXED_MESSAGES }, (_, at) => first + at).filter((one) => one > 0 && mask & maskOf(one));
}

export function isIndex(key: string): boolean {
  return key.includes(SEPARATOR);
}

/** Whether `indexKey` made this key. */
export function isTargetIndex(key: string): boolean {
  return isIndex(key) && !key.includes(`${SEPARATOR}t`);
}

/**
 * Two sets of messages, as bit masks over the range of messages that one index covers: the messages that are edited,
 * and those that have other events, such as reactions or replies.
 */
export interface Targets {
  readonly edits: bigint;
  readonly others: bigint;
}

/** The bit mask of the messages `from` to `to`, inclusive. They must be in the range of one index. */
export function maskOf(from: number, to = from): bigint {
  return ((1n << BigInt(to - from + 1)) - 1n) << BigInt(from % INDEXED_MESSAGES);
}

export const ALL_TARGETS: Targets = { edits: maskOf(0, INDEXED_MESSAGES - 1), others: maskOf(0, INDEXED_MESSAGES - 1) };

export function targetsOf(runs: readonly EventRun[]): Targets {
  const targets = { edits: 0n, others: 0n };
  for (const { kind, target = 0 } of runs) targets[kind === 'edit' ? 'edits' : 'others'] |= maskOf(target);
  return targets;
}

/** The author of placeholder events: `lost`, `incomplete` and `omitted`. */
export const NOBODY = { session: '0'.repeat(16), nick: '*', author: 0 };
const NOTICE = { ...NOBODY, seq: 0, texts: Texts.of(['']), details: undefined };
type EventPlace = Pick<EventRun, 'room' | 'index' | 'position' | 'round' | 'time' | 'target'>;

/**
 * Creates a placeholder that tells readers that events were left out: `incomplete` if those events refer to the message
 * `target`, or `omitted` if they are a page's other events, such as joins.
 */
export function gapAt(place: EventPlace): EventRun {
  return { ...place, ...NOTICE, kind: place.target ? 'incomplete' : 'omitted' };
}

/**
 * Whether an event is also stored in its thread's list of replies, so that dropping it from the index of edits,
 * reactions and replies loses nothing.
 */
export function isInThreadList(run: EventRun): boolean {
  return run.kind === 'reply';
}

/**
 * Creates one `incomplete` event for each message that has reactions in `dropped`, to tell readers that some of its
 * reactions are missing.
 */
export function gapsFor(dropped: readonly EventRun[]): readonly EventRun[] {
  return [...new Map(dropped.filter((run) => !isInThreadList(run)).map((run) => [run.target, run])).values()].map(
    gapAt,
  );
}

/** An in-memory index of the edits, reactions and replies to one range of a room's messages. */
export class TargetIndex {
  private readonly byAuthor = new Map<number | string, EventRun[]>();
  /** The latest edit of each message. Edits are exempt from the limits, so they are never evicted. */
  private readonly edits = new Map<number | undefined, EventRun>();
  /**
   * For each message that has lost events to the index's size limits, one of the evicted events. The message's
   * `incomplete` marker is built from it.
   */
  private readonly evicted = new Map<number | undefined, EventRun>();

  constructor(private readonly key: string) {}

  /** The retained events, ordered by position. */
  get runs(): readonly EventRun[] {
    const byPosition = (a: EventRun, b: EventRun) => a.position - b.position;
    const all = [...this.byAuthor.values()].flat().sort(byPosition);
    const gaps = gapsFor([...this.evicted.values(), ...all.slice(0, -MAX_INDEXED)]);
    return [...all.slice(-MAX_INDEXED), ...this.edits.values(), ...gaps].sort(byPosition);
  }

  add(run: EventRun): void {
    const entry = { ...run, room: this.key, index: 0 };
    if (run.kind === 'edit') return void this.edits.set(run.target, entry);
    if (run.kind === 'incomplete') return void this.evicted.set(run.target, entry);
    // The author of an imported message may have no numeric ID, so fall back to the nick.
    const author = run.author || run.nick;
    const events = this.byAuthor.get(author) ?? [];
    events.push(entry);
    const oldest = events.length > MAX_OF_AUTHOR && events.shift();
    if (oldest && !isInThreadList(oldest)) this.evicted.set(oldest.target, oldest);
    this.byAuthor.set(author, events);
  }
}

/** The `reply` event that stands for a reply in the indexes. Its target is the root of the thread. */
export function asReply(run: EventRun): EventRun {
  const { root = run.target } = replyDetailsIn(run.details);
  const details = encodeDetails({ kind: 'reply', replyIndex: run.index });
  return { ...run, kind: 'reply', index: 0, target: root, texts: Texts.of(['']), details };
}

/**
 * Applies the latest edits to the messages in `runs`.
 * @param later the events that refer to these messages, ordered by position
 */
export function withEdits(runs: readonly EventRun[], later: readonly EventRun[]): readonly EventRun[] {
  const edits = new Map(later.filter(({ kind }) => kind === 'edit').map((edit) => [edit.target, edit]));
  if (edits.size === 0) return runs;
  return runs.flatMap((run) => {
    if (!ALL_MESSAGE_KINDS.has(run.kind) || run.kind === 'deleted') return [run];
    return changeMessages(run, (index) => {
      const edit = edits.get(index);
      return edit && afterEdit(run, edit);
    });
  });
}
