/** Reads pages of the history, from segment files and from memory. Events that are still in memory need no disk I/O. */

import { ALL_MESSAGE_KINDS } from '../../chat/api/event-kinds';
import { keyOfFile } from '../../chat/values/attachments';
import { type ChatEvent, type EventRun, eventsOf, lastPositionOf, sliceRun } from '../../chat/values/events';
import { unlessDamaged, type Work } from '../journal/file-tasks';
import { isDamagedFile } from '../journal/storage';
import { type Block, runsOf } from './block';
import type { History } from './history';
import { hashOf, type RoomPart } from './segment';
import {
  ALL_TARGETS,
  gapAt,
  gapsFor,
  INDEXED_MESSAGES,
  indexKey,
  isInThreadList,
  MAX_INDEXED,
  maskOf,
  messagesIn,
  TargetIndex,
  withEdits,
} from './target-index';

/** Caps the non-message events (such as joins and leaves) in a page, per message requested. There can be very many. */
const OTHER_EVENTS_PER_MESSAGE = 3;
/**
 * While reading one page of a room, at most this many bytes of blocks without any message (only joins, leaves and the
 * like) are decoded. Further such blocks are skipped, because the response could not hold their events anyway.
 */
export const MAX_OTHER_BYTES = 1024 * 1024;
/** The maximum number of later events (such as reactions to its messages) returned with a page. */
export const MAX_LATER = 2048;
/** The approximate number of blocks read for one page of a session's missed events, over all its rooms. */
const MISSED_BLOCKS = 64;

/** Whether the event is a message, that is, whether it takes up an index in its room. */
export function isMessage({ kind }: Pick<ChatEvent, 'kind'>): boolean {
  return ALL_MESSAGE_KINDS.has(kind);
}

// ---- Blocks of a room ----------------------------------------------------------------------------------------------

/**
 * Visits the blocks of a room that begin at or before position `top`, newest first.
 * @param enough called with each block; returns true to stop
 * @returns true if the blocks ran out before `enough` returned true
 */
export function* readDown(
  history: History,
  room: string,
  top: number,
  enough: (block: Block) => boolean,
): Work<boolean> {
  const hash = hashOf(room);
  for (const source of history.sourcesWith(hash).toReversed()) {
    if (source.after >= top) continue;
    for (const part of (yield* history.open(source)).partsOf(room, hash)) {
      for (let chunk = part.chunkAt(top); chunk >= 0; chunk -= 1) {
        for (const block of (yield* history.read(part, chunk)).toReversed()) {
          if (block.position <= top && enough(block)) return false;
        }
      }
    }
  }
  return true;
}

/** Like `readDown`, but starts at the block that holds the message with the given index. */
export function* readBelow(
  history: History,
  room: string,
  index: number,
  enough: (block: Block) => boolean,
): Work<boolean> {
  // Skip the lookup for an index above the total number of events: no room has such a message.
  const blocks = index > history.position ? undefined : yield* blocksTo(history, room, index);
  if (!blocks) return yield* readDown(history, room, Number.POSITIVE_INFINITY, enough);
  if (blocks.toReversed().some(enough)) return false;
  return yield* readDown(history, room, (blocks[0]?.position ?? 1) - 1, enough);
}

/**
 * Returns the block that holds a message, preceded by the room's earlier blocks in the same chunk.
 * @returns an empty array if the message is no longer retained, or undefined if it does not exist yet
 */
export function* blocksTo(history: History, room: string, index: number): Work<readonly Block[] | undefined> {
  const hash = hashOf(room);
  let damage: unknown;
  for (const source of history.sourcesWith(hash)) {
    let parts: readonly RoomPart[] = [];
    try {
      parts = (yield* history.open(source)).partsOf(room, hash, index);
    } catch (error) {
      // Defer the error for a damaged segment: the message may be in a later one.
      if (!isDamagedFile(error)) throw error;
      damage = error;
    }
    for (const part of parts) {
      const blocks = yield* history.read(part, part.chunkWith(index));
      const found = blocks.findIndex((block) => block.messagesBefore < index && block.messages >= index);
      if (found >= 0) return blocks.slice(0, found + 1);
      if (damage) throw damage;
      // If the room has blocks in this segment, the message has expired. If it has none, the directory entry belonged
      // to another room with the same hash, so keep looking.
      if (blocks.length > 0) return [];
    }
  }
  if (damage) throw damage;
  return undefined;
}

/** The block that holds a message, or undefined if the message is no longer retained or does not exist yet. */
export function* blockWith(history: History, room: string, index: number): Work<Block | undefined> {
  return (yield* blocksTo(history, room, index))?.at(-1);
}

/** One message as originally posted, as a run of length one. Undefined if it is not retained or does not exist. */
export function* messageAt(history: History, room: string, index: number): Work<EventRun | undefined> {
  const block = yield* blockWith(history, room, index);
  const run = block && runsOf(block).findLast((one) => isMessage(one) && one.index <= index);
  return run && sliceRun(run, index - run.index, index - run.index + 1);
}

/** Reads a chunk of an uploaded file, by file number and 1-based index. Undefined if it was erased or lost to disk damage. */
export function* readFileChunk(history: History, file: number, index: number): Work<Uint8Array | undefined> {
  const run = yield* messageAt(history, keyOfFile(file), index);
  return run?.kind === 'chunk' ? run.texts.bytes : undefined;
}

function eventsIn(block: Block, from: number, to: number): readonly ChatEvent[] {
  const runs = runsOf(block).filter((run) => lastPositionOf(run) >= from && run.position <= to);
  return eventsOf(runs).filter(({ position }) => position >= from && position <= to);
}

// ---- A page of a room ----------------------------------------------------------------------------------------------

/**
 * A page of a room's history: its messages, and the other events (such as joins) between them. If there are too many
 * other events, one `omitted` event replaces the older ones.
 */
export interface Page {
  readonly runs: readonly EventRun[];
  /** Whether there are earlier events than this page. */
  readonly more: boolean;
}

export interface PageQuery {
  readonly room: string;
  /** Only messages with an index below this one. Infinity for the latest page. */
  readonly before: number;
  readonly limit: number;
  /** The retention floor: events at or below this position are deleted. */
  readonly floor: number;
}

/** Selects the page for a query from `runs`, which are the room's latest runs in order. */
export function lastMessages(runs: readonly EventRun[], { before, limit, floor }: PageQuery): Page {
  const last = runs.findLast(({ index }) => index < before);
  const oldest = last ? Math.min(before, last.index + last.texts.count) - limit : 0;
  const found: EventRun[] = [];
  let more = false;
  for (const run of runs) {
    const { position, index, texts } = run;
    // Offsets into this run of events: `kept` is the first one that has not expired, and [from, to) goes into the page.
    const kept = Math.max(0, floor + 1 - position);
    const from = Math.max(kept, oldest - index);
    const to = Math.min(texts.count, before - index);
    if (from < to) found.push(sliceRun(run, from, to));
    more ||= kept < Math.min(from, texts.count);
  }
  // Limit reactions and other events that refer to a message separately from the remaining events, so that many
  // reactions cannot push a topic change out of the page.
  const max = OTHER_EVENTS_PER_MESSAGE * limit;
  const withFewUntargeted = thinned(found, max, ({ target }) => !target);
  return { runs: thinned(withFewUntargeted, max, ({ target }) => !!target), more };
}

/**
 * Drops all but the latest `max` events that are not messages. All messages are kept.
 * @param counts selects the events that the limit applies to; any others are kept
 */
export function thinned(runs: readonly EventRun[], max: number, counts = (_: EventRun) => true): readonly EventRun[] {
  const others = runs.filter((run) => !isMessage(run) && run.kind !== 'omitted' && counts(run));
  if (others.length <= max) return runs;
  const dropped = new Set([...others.slice(0, others.length - max), ...runs.filter(({ kind }) => kind === 'omitted')]);
  // Add an `omitted` marker only if a dropped event refers to no message. An event that does, such as a reaction, is
  // loaded with its message anyway.
  const last = runs.findLast((run) => dropped.has(run) && !run.target);
  return runs.filter((run) => run === last || !dropped.has(run)).map((run) => (run === last ? gapAt(run) : run));
}

export function* readPage(history: History, query: PageQuery): Work<Page> {
  const { room, before, floor } = query;
  let page: Page = { runs: [], more: false };
  let messages = 0;
  let otherBytes = 0;
  /** The message at which reading starts or resumes. */
  let next: number | undefined = before;
  const enough = (block: Block) => {
    const runs = [...runsOf(block), ...page.runs];
    const count = block.messages - block.messagesBefore;
    messages += count;
    if (count === 0) otherBytes += block.bytes;
    const isSkipping = count === 0 && otherBytes >= MAX_OTHER_BYTES;
    if (isSkipping) runs[0] = gapAt({ ...(runs[0] as EventRun), target: undefined });
    // Selecting the page again after each of many tiny blocks would take quadratic time, so wait until it may be full.
    page = Math.max(messages, runs.length) < query.limit ? { runs, more: false } : lastMessages(runs, query);
    if (page.more || block.position <= floor) return true;
    if (!isSkipping) return false;
    if (block.messages > 0) next = block.messages;
    return true;
  };
  try {
    while (next !== undefined) {
      const index = next;
      next = undefined;
      yield* readBelow(history, room, index, enough);
    }
  } catch (error) {
    // If an older segment is damaged, return the newer runs already read as a shorter page.
    const { runs } = lastMessages(page.runs, query);
    if (!isDamagedFile(error) || runs.length === 0) throw error;
    return { runs, more: true };
  }
  return page.more ? page : lastMessages(page.runs, query);
}

// ---- Later events about the messages of a page ---------------------------------------------------------------------

/** A page with edits applied to its messages, plus the other events that target those messages. */
export interface PageWithLater extends Page {
  /** The events that target the page's messages, up to the end of the history, ordered by position. */
  readonly later: readonly EventRun[];
}

/**
 * Reads a page of a room, together with the edits, reactions and replies to its messages. If there are more than
 * `MAX_LATER` of those, the page's oldest messages are left for the next page.
 */
export function* readPageWithLater(history: History, query: PageQuery): Work<PageWithLater> {
  const page = yield* readPage(history, query);
  const messages = page.runs.filter(isMessage);
  const first = messages[0];
  const last = messages.at(-1);
  if (!first || !last) return { ...page, later: [] };
  const to = last.index + last.texts.count - 1;
  let from = first.index;
  let later: EventRun[] = [];
  let edits: EventRun[] = [];
  // Repeat until no new event has arrived during the read. The last pass needs no disk access, so its result is up to
  // date.
  for (let after = first.position; after < history.position;) {
    const through = history.position;
    for (let index = to; index >= from; index -= 1 + (index % INDEXED_MESSAGES)) {
      const start = Math.max(from, index - (index % INDEXED_MESSAGES));
      const mask = maskOf(start, index);
      const wanted = { edits: mask, others: mask };
      const inPage = yield* readIndex(history, indexKey(query.room, index), after, through, wanted);
      later = later.concat(inPage.filter(({ kind }) => kind !== 'edit'));
      edits = edits.concat(inPage.filter(({ kind }) => kind === 'edit'));
      if (later.length > MAX_LATER) from = start;
    }
    after = through;
  }
  // If there are over `MAX_LATER` reactions and replies, move the oldest messages to the next page, but keep at least one.
  const excess = later.sort((a, b) => (b.target ?? 0) - (a.target ?? 0) || b.position - a.position)[MAX_LATER];
  from = Math.max(from, Math.min(to, (excess?.target ?? 0) + 1));
  later = later.filter(({ target = 0 }) => target >= from);
  // Drop replies before reactions. A reply is also in its thread's own list, so leaving it out here loses nothing.
  if (later.length > MAX_LATER)
    later = [...later.filter((run) => !isInThreadList(run)), ...later.filter(isInThreadList)];
  const kept = [...later.slice(0, MAX_LATER), ...gapsFor(later.slice(MAX_LATER))];
  const shorter = from > first.index && { ...lastMessages(page.runs, { ...query, limit: to - from + 1 }), more: true };
  return {
    more: (shorter || page).more,
    runs: withEdits((shorter || page).runs, edits),
    later: kept.map((run) => ({ ...run, room: query.room })).sort((a, b) => a.position - b.position),
  };
}

/** Reads one message with its latest edit applied. Undefined if it is not retained or does not exist. */
export function* editedMessage(history: History, room: string, index: number): Work<EventRun | undefined> {
  const run = yield* messageAt(history, room, index);
  if (!run) return undefined;
  const wanted = { edits: maskOf(index), others: 0n };
  return withEdits([run], yield* readIndex(history, indexKey(room, index), run.position, history.position, wanted))[0];
}

/**
 * Reads events from one index of edits, reactions and replies (target-index.ts), at positions in (after, through]. The
 * result always has the latest edit of each wanted message. It has only as many of the latest reactions and replies as
 * the index's size limits allow. A message whose events may be missing, because of those limits or a damaged file,
 * gets an `incomplete` event.
 */
export function* readIndex(
  history: History,
  key: string,
  after: number,
  through: number,
  wanted = ALL_TARGETS,
): Work<readonly EventRun[]> {
  const hash = hashOf(key);
  const runs: EventRun[] = [];
  let { edits, others } = wanted;
  const take = (run: EventRun) => {
    const bit = maskOf(run.target ?? 0);
    if (run.position <= after || run.position > through || !(bit & (run.kind === 'edit' ? edits : others))) return;
    // Events arrive newest first, so any further edit of this message is an earlier one.
    if (run.kind === 'edit') edits &= ~bit;
    const fits = run.kind === 'edit' || runs.length < MAX_INDEXED;
    runs.push(fits ? run : gapAt(run));
    if (!fits) others &= ~bit;
  };
  let damaged = 0n;
  for (const source of history.sourcesWith(hash, after).toReversed()) {
    if (!edits && !others) break;
    const parts = (yield* unlessDamaged(history.open(source)))?.partsOf(key, hash);
    if (!parts) damaged |= edits | others;
    for (const part of parts ?? []) {
      for (let chunk = part.chunks - 1; chunk >= 0; chunk -= 1) {
        const held = part.targetsIn?.(chunk) ?? ALL_TARGETS;
        const needed = (held.edits & edits) | (held.others & others);
        const blocks = needed ? yield* unlessDamaged(history.read(part, chunk)) : [];
        if (blocks) blocks.flatMap(runsOf).reverse().forEach(take);
        else damaged |= needed;
      }
    }
  }
  for (const target of damaged ? messagesIn(key, damaged) : [])
    runs.push(gapAt({ room: key, index: 0, position: through, round: 0, time: 0, target }));
  const index = new TargetIndex(key);
  for (const run of runs.reverse()) index.add(run);
  return index.runs;
}

// ---- One event -----------------------------------------------------------------------------------------------------

/** The event at a position; undefined if it is not in this room. */
export function* eventAt(history: History, room: string, position: number): Work<ChatEvent | undefined> {
  let event: ChatEvent | undefined;
  yield* readDown(history, room, position, (block) => {
    [event] = eventsIn(block, position, position);
    return true;
  });
  return event;
}

// ---- What a session missed -----------------------------------------------------------------------------------------

/** The range of positions (inclusive) during which a session was in a room, and may have missed its events. */
export interface Interval {
  readonly room: string;
  readonly from: number;
  readonly to: number;
}

/** The limits of a page. The byte limit is approximate. */
export interface PageSize {
  readonly events: number;
  readonly bytes: number;
}

export interface Missed {
  readonly events: readonly ChatEvent[];
  /** `events` includes everything that the session missed up to this position. */
  readonly through: number;
}

/**
 * Reads a page of the events that a session missed after a position. It reads a few blocks of each room, and merges
 * them up to the position to which all rooms have been read. Messages lost to disk damage are skipped; the client
 * notices the gap in the message numbers and requests that part of the history.
 * @param intervals the session's room memberships when the read begins
 */
export function* readMissed(
  history: History,
  intervals: readonly Interval[],
  after: number,
  page: PageSize,
): Work<Missed> {
  const blocks = Math.max(1, Math.floor(MISSED_BLOCKS / Math.max(1, intervals.length)));
  const found: ChatEvent[] = [];
  let through = history.position;
  for (const { room, from, to } of intervals) {
    const interval = { room, from: Math.max(after + 1, from), to: Math.min(through, to) };
    if (interval.from > interval.to) continue;
    const up = yield* readUp(history, interval, blocks, page);
    found.push(...up.events);
    if (up.through < interval.to) through = up.through;
  }
  const reached = found.filter(({ position }) => position <= through).sort((a, b) => a.position - b.position);
  const events = reached.slice(0, page.events);
  return { events, through: events.length < reached.length ? (events.at(-1) as ChatEvent).position : through };
}

/** Reads one room's events in a range of positions, oldest first, until the page is full or `max` blocks have been read. */
function* readUp(history: History, { room, from, to }: Interval, max: number, page: PageSize): Work<Missed> {
  const hash = hashOf(room);
  const events: ChatEvent[] = [];
  let blocks = 0;
  let bytes = 0;
  let isFull = false;
  // Report this room as read up to just before its next unread event. The merged page ends at the lowest `through` of
  // any room, so a lower value would shorten it needlessly.
  const endBefore = (position: number) => ({ events, through: Math.min(to, position - 1) });
  for (const source of history.sourcesWith(hash, from - 1)) {
    if (source.after >= to) break;
    for (const part of (yield* unlessDamaged(history.open(source)))?.partsOf(room, hash) ?? []) {
      if (isFull) return endBefore(source.after + 1);
      let isHere = false;
      for (let chunk = part.chunkAt(from); chunk < part.chunks; chunk += 1) {
        if (isHere && isFull) return endBefore(part.startOf(chunk));
        for (const block of (yield* unlessDamaged(history.read(part, chunk))) ?? []) {
          if (isFull || block.position > to) return endBefore(block.position);
          isHere = true;
          if (block.last < from) continue;
          events.push(...eventsIn(block, from, to).filter(({ kind }) => kind !== 'lost'));
          blocks += 1;
          bytes += block.bytes;
          isFull = blocks >= max || events.length >= page.events || bytes >= page.bytes;
        }
      }
      // The room has been found in this segment, so any further matches in the directory are other rooms with the same
      // hash.
      if (isHere) break;
    }
  }
  return { events, through: to };
}
