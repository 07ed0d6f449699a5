/**
 * Fills holes in a history from an earlier copy of it, such as a backup. That copy may have the same events in other files, because
 * segments are merged and rewritten. Positions never change, so they say which events belong into a hole.
 */
import { ALL_MESSAGE_KINDS } from '../../chat/api/event-kinds';
import { scrub } from '../../chat/api/scrub';
import { Erasure, type StoredErasure } from '../../chat/state/erasure';
import { type EventRun, lastPositionOf, sliceRun } from '../../chat/values/events';
import type { Work } from '../journal/file-tasks';
import { runsOf } from './block';
import { type Hole, readBlocks } from './damage';
import type { SegmentInfo } from './segment';
import { roomOfIndex } from './target-index';

export interface Borrowed {
  readonly runs: readonly EventRun[];
  /** What is still missing. */
  readonly holes: readonly Hole[];
}

/** What a history says was deleted, so that an earlier copy does not bring it back. */
export function* deletionsIn(segments: readonly SegmentInfo[]): Work<Erasure> {
  const messages = new Map<string, StoredErasure['messages'][number]>();
  const authors = new Map<number, StoredErasure['authors'][number]>();
  for (const info of segments)
    yield* readBlocks(info, (block) => {
      const room = roomOfIndex(block.room);
      for (const { kind, position, target: index = 0, details = '{}' } of runsOf(block)) {
        if (kind === 'delete') messages.set(`${room} ${index}`, { room, index, position: 0, by: 0 });
        if (kind !== 'erased') continue;
        const author: number = JSON.parse(details).person;
        authors.set(author, { author, through: position });
      }
    });
  const nothingElse = { floors: [], files: [], hasCopies: false };
  return new Erasure({ messages: [...messages.values()], authors: [...authors.values()], ...nothingElse });
}

/** Takes the beginning of each hole from the segments of the earlier copy, as far as they have it without a gap. */
export function* borrow(segments: readonly SegmentInfo[], holes: readonly Hole[], deleted: Erasure): Work<Borrowed> {
  const left = [...holes];
  const runs: EventRun[] = [];
  const take = (whole: EventRun) => {
    const at = left.findIndex(({ room, before }) => room === whole.room && whole.position < before.position);
    const hole = left[at];
    if (!hole || lastPositionOf(whole) <= hole.after.position || whole.kind === 'lost') return;
    const [from, to] = [hole.after.position + 1 - whole.position, hole.before.position - whole.position];
    const run = sliceRun(whole, Math.max(0, from), Math.min(whole.texts.count, to));
    const messages = ALL_MESSAGE_KINDS.has(run.kind) ? run.texts.count : 0;
    if (run.index !== (messages > 0 ? hole.from : hole.from - 1)) return;
    runs.push(...scrub(deleted, run));
    left[at] = { ...hole, from: hole.from + messages, after: { position: lastPositionOf(run), time: run.time } };
  };
  const rooms = new Set(holes.map(({ room }) => room));
  for (const info of segments)
    yield* readBlocks(info, (block) => (rooms.has(block.room) ? runsOf(block).forEach(take) : undefined));
  return { runs, holes: left.filter(({ from, to }) => from <= to) };
}
