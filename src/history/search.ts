/** Lines of a room by what was said in them: read downwards, a bounded part for one answer. */
import { type ChatEvent, eventsOf } from '../chat/events';
import type { Work } from '../storage/work';
import type { Block } from './block';
import type { History } from './history';
import { editedRuns, isLine, type PageQuery, readBelow } from './reading';

/** Lines that are looked at for one answer, about. */
const SEARCH_LINES = 8192;
/** Lines that are read before their edits are, about. */
const STEP_LINES = 1024;

/** The last lines with a text among those that a page would be taken from. */
export interface Search extends PageQuery {
  /** In small letters or capitals. */
  readonly text: string;
}

export interface Found {
  /** In order of position. */
  readonly events: readonly ChatEvent[];
  /** Where to go on: lines with this index and above have been searched. 0: all have. */
  readonly before: number;
}

/** The last lines of a room that have a text in them, as far as they are among those that are searched at once. */
export function* searchRoom(history: History, search: Search): Work<Found> {
  const { room, text, before, limit, floor, floorLine = 0 } = search;
  const needle = folded(text);
  const isFound = (event: ChatEvent, below: number) => {
    const isThere = isLine(event) && event.kind !== 'lost' && event.kind !== 'deleted' && event.position > floor;
    return isThere && event.index > floorLine && event.index < below && folded(event.text).includes(needle);
  };
  let found: readonly ChatEvent[] = [];
  let [lines, next] = [0, before];
  while (next > 0 && found.length < limit && lines < SEARCH_LINES) {
    const [below, most] = [next, lines + STEP_LINES];
    const blocks: Block[] = [];
    const isAll = yield* readBelow(history, room, below, (block) => {
      if (block.lines > block.linesBefore) blocks.push(block);
      lines += block.lines - block.linesBefore;
      next = block.position <= floor || block.linesBefore <= floorLine ? 0 : block.linesBefore + 1;
      return next === 0 || (lines >= most && next < below);
    });
    if (isAll) next = 0;
    for (const block of blocks)
      found = [...eventsOf(yield* editedRuns(history, block)).filter((event) => isFound(event, below)), ...found];
  }
  const events = found.slice(-limit);
  return { events, before: found.length > limit ? (events[0]?.index ?? 0) : next };
}

function folded(text: string): string {
  return text.normalize('NFC').toLowerCase();
}
