/**
 * Recovers unreadable messages from an earlier copy of the history, such as a backup. A hole is a range of a room's
 * messages that was lost to disk damage. The copy may have those events in differently named files, because segments
 * are merged and rewritten over time. An event's position never changes, so positions identify the events that belong
 * in a hole.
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
  /** The ranges of messages that the earlier copy could not supply either. */
  readonly holes: readonly Hole[];
}

/** Collects the deletions that a history records, so that recovering from an earlier copy does not bring deleted messages back. */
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

/**
 * Recovers lost messages from the segments of an earlier copy of the history. Each range of lost messages is filled
 * from its beginning, up to the first message that the earlier copy lacks too.
 */
export function* borrow(segments: readonly SegmentInfo[], holes: readonly Hole[], deleted: Erasure): Work<Borrowed> {
  const left = [...holes];
  const runs: EventRun[] = [];
  const take = (whole: EventRun) => {
    const at = left.findIndex(({ room, before }) => room === whole.room && whole.position < before.position);
    const hole = left[at];
    if (!hole || lastPositionOf(whole) <= hole.after.position || whole.kind === 'lost') return;
    const from = hole.after.position + 1 - whole.position;
    const to = hole.before.position - whole.position;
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
