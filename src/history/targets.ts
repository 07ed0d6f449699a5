/**
 * Finds the events that have old lines as their target, without reading what was said since. A volume has each such event a second
 * time, in an index: one for every `INDEXED_LINES` lines of a room. An index is stored like a room of its own, so the volume's
 * directory says whether it has one. No index has lines, and its events have the index 0.
 */
import type { EventRun } from '../chat/events';

/** For how many lines of a room there is one index. */
export const INDEXED_LINES = 64;
/** How many events of one author an index keeps: the latest. So no one person can crowd out those of others. */
export const MAX_OF_AUTHOR = 256;
/** How many it keeps of all together. */
export const MAX_INDEXED = 16_384;
/** No key of a room has this character. */
const SEPARATOR = ' ';

/** The key of the index for a line. */
export function indexKey(room: string, line: number): string {
  return `${room}${SEPARATOR}${Math.floor(line / INDEXED_LINES)}`;
}

/** @param key of a room, or of one of its indexes */
export function roomOfIndex(key: string): string {
  return key.split(SEPARATOR)[0] as string;
}

export function isIndex(key: string): boolean {
  return key.includes(SEPARATOR);
}

/** An index in memory. */
export class TargetIndex {
  private readonly byAuthor = new Map<number | string, EventRun[]>();

  constructor(private readonly key: string) {}

  /** By position. */
  get runs(): readonly EventRun[] {
    return [...this.byAuthor.values()]
      .flat()
      .sort((a, b) => a.position - b.position)
      .slice(-MAX_INDEXED);
  }

  add(run: EventRun): void {
    // Authors of an import may be no people.
    const author = run.author || run.nick;
    const own = this.byAuthor.get(author) ?? [];
    own.push({ ...run, room: this.key, index: 0 });
    if (own.length > MAX_OF_AUTHOR) own.shift();
    this.byAuthor.set(author, own);
  }
}
