/** Pages of the history, wherever its events lie. What is in memory takes no task. */

import { type ChatEvent, type EventRun, eventsOf, lastPositionOf, sliceRun } from '../../chat/events';
import { ALL_MESSAGE_KINDS } from '../../chat/kinds';
import { isDamagedFile } from '../journal/storage';
import { unlessDamaged, type Work } from '../journal/work';
import { type Block, runsOf } from './block';
import type { History } from './history';
import { hashOf, lowest, type RoomPart } from './segment';
import { INDEXED_MESSAGES, indexKey, MAX_INDEXED, TargetIndex, withEdits } from './targets';

/** Comings and goings in a page for each line asked for, at most: there may be many of them between two lines. */
const OTHERS_A_MESSAGE = 3;
/** Later events in a page, at most. */
export const MAX_LATER = 2048;
/** Blocks read for one page of what a session missed, of all its rooms together, about. */
const MISSED_BLOCKS = 64;

/** Whether it is counted by its room's index. */
export function isMessage({ kind }: Pick<ChatEvent, 'kind'>): boolean {
  return ALL_MESSAGE_KINDS.has(kind);
}

// ---- Blocks of a room ----------------------------------------------------------------------------------------------

/**
 * The blocks of a room that begin at or below `top`, downwards.
 * @param enough whether no more are needed after this one
 * @returns whether these were all
 */
export function* readDown(
  history: History,
  room: string,
  top: number,
  enough: (block: Block) => boolean,
): Work<boolean> {
  const hash = hashOf(room);
  for (const source of history.sources.toReversed()) {
    if (source.after >= top) continue;
    for (const part of (yield* history.open(source)).partsOf(room, hash)) {
      for (let piece = part.pieceAt(top); piece >= 0; piece -= 1) {
        for (const block of (yield* part.read(piece)).toReversed()) {
          if (block.position <= top && enough(block)) return false;
        }
      }
    }
  }
  return true;
}

/** Like `readDown`, for the blocks that have something below a line. */
export function* readBelow(
  history: History,
  room: string,
  index: number,
  enough: (block: Block) => boolean,
): Work<boolean> {
  // No room has more lines than there were events.
  const blocks = index > history.position ? undefined : yield* blocksTo(history, room, index);
  if (!blocks) return yield* readDown(history, room, Number.POSITIVE_INFINITY, enough);
  if (blocks.toReversed().some(enough)) return false;
  return yield* readDown(history, room, (blocks[0]?.position ?? 1) - 1, enough);
}

/**
 * The block with a line of a room, and before it those that are read with it.
 * @returns none: the room does not keep the line; undefined: it has no such line yet
 */
export function* blocksTo(history: History, room: string, index: number): Work<readonly Block[] | undefined> {
  const hash = hashOf(room);
  let damage: unknown;
  for (const source of history.sources) {
    let parts: readonly RoomPart[] = [];
    try {
      parts = (yield* history.open(source)).partsOf(room, hash, index);
    } catch (error) {
      // The line may be in a later one.
      if (!isDamagedFile(error)) throw error;
      damage = error;
    }
    for (const part of parts) {
      const blocks = yield* part.read(part.pieceWith(index));
      const found = blocks.findIndex((block) => block.messagesBefore < index && block.messages >= index);
      if (found >= 0) return blocks.slice(0, found + 1);
      if (damage) throw damage;
      // Without any, it is another room with the same hash.
      if (blocks.length > 0) return [];
    }
  }
  if (damage) throw damage;
  return undefined;
}

/** One line of a room as it was posted, as a run of one; undefined: the room does not keep it, or has no such line. */
export function* messageAt(history: History, room: string, index: number): Work<EventRun | undefined> {
  const block = (yield* blocksTo(history, room, index))?.at(-1);
  const run = block && runsOf(block).findLast((one) => isMessage(one) && one.index <= index);
  return run && sliceRun(run, index - run.index, index - run.index + 1);
}

function eventsIn(block: Block, from: number, to: number): readonly ChatEvent[] {
  const runs = runsOf(block).filter((run) => lastPositionOf(run) >= from && run.position <= to);
  return eventsOf(runs).filter(({ position }) => position >= from && position <= to);
}

// ---- A page of a room ----------------------------------------------------------------------------------------------

/** Lines of a room, and what happened between them: the last of it, where that is much. */
export interface Page {
  readonly runs: readonly EventRun[];
  /** There are earlier ones. */
  readonly more: boolean;
}

export interface PageQuery {
  readonly room: string;
  /** Lines below this index; Infinity: up to the last. */
  readonly before: number;
  readonly limit: number;
  /** What is at or below this position is gone, by the room's retention. */
  readonly floor: number;
  /** So are the lines up to this index, and what happened before them. */
  readonly floorIndex?: number;
}

/** What these runs, the last ones of the room in their order, have for the page. */
export function lastMessages(runs: readonly EventRun[], { before, limit, floor, floorIndex = 0 }: PageQuery): Page {
  const last = runs.findLast(({ index }) => index < before);
  const oldest = last ? Math.min(before, last.index + last.texts.count) - limit : 0;
  const found: EventRun[] = [];
  let more = false;
  for (const run of runs) {
    const { position, index, texts } = run;
    // Offsets of the first event above the floor, of the first one of the page, and after the last one.
    const kept = Math.max(0, floor + 1 - position, floorIndex - index + (isMessage(run) ? 1 : 0));
    const from = Math.max(kept, oldest - index);
    const to = Math.min(texts.count, before - index);
    if (from < to) found.push(sliceRun(run, from, to));
    more ||= kept < Math.min(from, texts.count);
  }
  // Reactions are many, and must not push out a new topic.
  const most = OTHERS_A_MESSAGE * limit;
  return {
    runs: thinned(
      thinned(found, most, ({ target }) => !target),
      most,
      ({ target }) => !!target,
    ),
    more,
  };
}

/** All lines, and of the other events the last ones. @param counts which of them this is about; the others stay */
export function thinned(runs: readonly EventRun[], most: number, counts = (_: EventRun) => true): readonly EventRun[] {
  const others = runs.filter((run) => !isMessage(run) && counts(run));
  if (others.length <= most) return runs;
  const dropped = new Set(others.slice(0, others.length - most));
  return runs.filter((run) => !dropped.has(run));
}

export function* readPage(history: History, query: PageQuery): Work<Page> {
  const { room, before, floor, floorIndex = 0 } = query;
  let page: Page = { runs: [], more: false };
  try {
    yield* readBelow(history, room, before, (block) => {
      // While there are no `more`, all that was read and is of use is in the page.
      page = lastMessages([...runsOf(block), ...page.runs], query);
      return page.more || block.position <= floor || block.messagesBefore < floorIndex;
    });
  } catch (error) {
    // What comes after the damage is a page as well.
    if (!isDamagedFile(error) || page.runs.length === 0) throw error;
    return { ...page, more: true };
  }
  return page;
}

// ---- Later events about the lines of a page ------------------------------------------------------------------------

/** A page whose lines have their latest texts, and the other events that have one of them as their target. */
export interface PageWithLater extends Page {
  /** By position, up to the end of the history. */
  readonly later: readonly EventRun[];
}

/** If its lines have very many later events, the page has only the last ones of them. */
export function* readPageWithLater(history: History, query: PageQuery): Work<PageWithLater> {
  const page = yield* readPage(history, query);
  const messages = page.runs.filter(isMessage);
  const [first, last] = [messages[0], messages.at(-1)];
  if (!first || !last) return { ...page, later: [] };
  const to = last.index + last.texts.count - 1;
  let from = first.index;
  let [later, edits]: [EventRun[], EventRun[]] = [[], []];
  // More may happen while this reads. The last turn finds all in memory, so nothing comes between it and the answer.
  for (let after = first.position; after < history.position; ) {
    const through = history.position;
    for (let index = to; index >= from; index -= 1 + (index % INDEXED_MESSAGES)) {
      const found = yield* readIndex(history, indexKey(query.room, index), after, through);
      const own = found.filter(({ target = 0 }) => target >= from && target <= to);
      later = later.concat(own.filter(({ kind }) => kind !== 'edit'));
      edits = edits.concat(own.filter(({ kind }) => kind === 'edit'));
      if (later.length > MAX_LATER) from = Math.max(from, index - (index % INDEXED_MESSAGES));
    }
    after = through;
  }
  // The line of the first event that is too much is left to the next page, unless it is the only one.
  const excess = later.sort((a, b) => (b.target ?? 0) - (a.target ?? 0) || b.position - a.position)[MAX_LATER];
  from = Math.max(from, Math.min(to, (excess?.target ?? 0) + 1));
  const kept = later.slice(0, MAX_LATER).filter(({ target = 0 }) => target >= from);
  const shorter = from > first.index && { ...lastMessages(page.runs, { ...query, limit: to - from + 1 }), more: true };
  return {
    more: (shorter || page).more,
    runs: withEdits((shorter || page).runs, edits),
    later: kept.map((run) => ({ ...run, room: query.room })).sort((a, b) => a.position - b.position),
  };
}

/** Like `messageAt`, with the latest text of the line. */
export function* editedMessage(history: History, room: string, index: number): Work<EventRun | undefined> {
  const run = yield* messageAt(history, room, index);
  return run && withEdits([run], yield* readIndex(history, indexKey(room, index), run.position, history.position))[0];
}

/** The events of an index between two positions; if they are very many, the latest. What is damaged is left out. */
function* readIndex(history: History, key: string, after: number, through: number): Work<readonly EventRun[]> {
  const hash = hashOf(key);
  const runs: EventRun[] = [];
  const { sources } = history;
  const oldest = lowest(sources.length, (at) => (sources[at]?.through ?? 0) > after);
  for (const source of sources.slice(oldest).reverse()) {
    for (const part of (yield* unlessDamaged(history.open(source)))?.partsOf(key, hash) ?? []) {
      for (let piece = part.pieces - 1; piece >= 0 && runs.length < MAX_INDEXED; piece -= 1) {
        runs.push(...((yield* unlessDamaged(part.read(piece))) ?? []).flatMap(runsOf));
      }
    }
  }
  const index = new TargetIndex(key);
  for (const run of runs.sort((a, b) => a.position - b.position)) if (run.position <= through) index.add(run);
  return index.runs.filter(({ position }) => position > after);
}

// ---- One event -----------------------------------------------------------------------------------------------------

/** Index 0: what is at the position. Both 0: the room's last line. */
export interface Sought {
  readonly index: number;
  readonly position: number;
}

/**
 * @param floor what is at or below this position is gone, by the room's retention
 * @returns undefined: nothing of this room is there
 */
export function* eventOfRoom(
  history: History,
  room: string,
  { index, position }: Sought,
  floor: number,
): Work<ChatEvent | undefined> {
  let event: ChatEvent | undefined;
  if (index > 0 || position === 0) {
    const before = index > 0 ? index + 1 : Number.POSITIVE_INFINITY;
    const { runs } = yield* readPage(history, { room, before, limit: 1, floor });
    event = eventsOf(runs).findLast(isMessage);
    return index === 0 || event?.index === index ? event : undefined;
  }
  yield* readDown(history, room, position, (block) => {
    [event] = eventsIn(block, Math.max(position, floor + 1), position);
    return true;
  });
  return event;
}

// ---- What a session missed -----------------------------------------------------------------------------------------

/** When a session was in a room: it may have missed what happened there from the one position to the other. */
export interface Interval {
  readonly room: string;
  readonly from: number;
  readonly to: number;
}

/** What a page may have; of bytes, about. */
export interface PageSize {
  readonly events: number;
  readonly bytes: number;
}

export interface Missed {
  readonly events: readonly ChatEvent[];
  /** All that the session missed up to this position is among them. */
  readonly through: number;
}

/**
 * What a session missed after a position, up to now: of each of its rooms some blocks, put together as far as all of them reach.
 * Lines that are lost are left out, so that the session can go on. It notices that, and asks for them as a page of the room.
 * @param intervals as of when this begins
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

/** What happened in an interval, from its beginning on, until there is enough for a page or so many blocks were read. */
function* readUp(history: History, { room, from, to }: Interval, most: number, page: PageSize): Work<Missed> {
  const hash = hashOf(room);
  const { sources } = history;
  const events: ChatEvent[] = [];
  let [blocks, bytes, isFull] = [0, 0, false];
  // Up to where the room goes on, which may be far above: so each page has something of all rooms.
  const endBefore = (position: number) => ({ events, through: Math.min(to, position - 1) });
  for (const source of sources.slice(lowest(sources.length, (at) => (sources[at]?.through ?? 0) >= from))) {
    if (source.after >= to) break;
    for (const part of (yield* unlessDamaged(history.open(source)))?.partsOf(room, hash) ?? []) {
      if (isFull) return endBefore(source.after + 1);
      let isHere = false;
      for (let piece = part.pieceAt(from); piece < part.pieces; piece += 1) {
        if (isHere && isFull) return endBefore(part.startOf(piece));
        for (const block of (yield* unlessDamaged(part.read(piece))) ?? []) {
          if (isFull || block.position > to) return endBefore(block.position);
          isHere = true;
          if (block.last < from) continue;
          events.push(...eventsIn(block, from, to).filter(({ kind }) => kind !== 'lost'));
          blocks += 1;
          bytes += block.bytes;
          isFull = blocks >= most || events.length >= page.events || bytes >= page.bytes;
        }
      }
      // The others are rooms with the same hash.
      if (isHere) break;
    }
  }
  return { events, through: to };
}
