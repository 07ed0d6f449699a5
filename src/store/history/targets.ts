/**
 * Finds the events that have old lines as their target, without reading what was said since. A volume has each such event a second
 * time, in an index: one for every `INDEXED_MESSAGES` lines of a room. An index is stored like a room of its own, so the volume's
 * directory says whether it has one. No index has lines: an event `reply` stands for a line that answers another one.
 * Its events have the index 0.
 */
import { changeMessages, type EventRun } from '../../chat/events';
import { encodeDetails, ALL_MESSAGE_KINDS } from '../../chat/kinds';
import { Texts } from '../../chat/text';

/** For how many lines of a room there is one index. */
export const INDEXED_MESSAGES = 64;
/** How many events of one author an index keeps: the latest. So no one person can crowd out those of others. */
export const MAX_OF_AUTHOR = 256;
/** How many it keeps of all together. */
export const MAX_INDEXED = 16_384;
/** No key of a room has this character. */
const SEPARATOR = ' ';

/** The key of the index for a line. */
export function indexKey(room: string, index: number): string {
  return `${room}${SEPARATOR}${Math.floor(index / INDEXED_MESSAGES)}`;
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
  /** The latest edit of each line. Nothing crowds these out. */
  private readonly edits = new Map<number | undefined, EventRun>();

  constructor(private readonly key: string) {}

  /** By position. */
  get runs(): readonly EventRun[] {
    const byPosition = (a: EventRun, b: EventRun) => a.position - b.position;
    const latest = [...this.byAuthor.values()].flat().sort(byPosition).slice(-MAX_INDEXED);
    return [...latest, ...this.edits.values()].sort(byPosition);
  }

  add(run: EventRun): void {
    const entry = { ...run, ...(ALL_MESSAGE_KINDS.has(run.kind) && asReply(run)), room: this.key, index: 0 };
    if (run.kind === 'edit') return void this.edits.set(run.target, entry);
    // Authors of an import may be no people.
    const author = run.author || run.nick;
    const own = this.byAuthor.get(author) ?? [];
    own.push(entry);
    if (own.length > MAX_OF_AUTHOR) own.shift();
    this.byAuthor.set(author, own);
  }
}

function asReply({ index }: EventRun): Pick<EventRun, 'kind' | 'texts' | 'details'> {
  return { kind: 'reply', texts: Texts.of(['']), details: encodeDetails({ kind: 'reply', replyIndex: index }) };
}

/** Lines with their latest texts. @param later events that have them as their target, by position */
export function withEdits(runs: readonly EventRun[], later: readonly EventRun[]): readonly EventRun[] {
  const edits = new Map(later.filter(({ kind }) => kind === 'edit').map(({ target, texts }) => [target, texts]));
  if (edits.size === 0) return runs;
  return runs.flatMap((run) => {
    if (!ALL_MESSAGE_KINDS.has(run.kind) || run.kind === 'deleted') return [run];
    return changeMessages(run, (index) => {
      const texts = edits.get(index);
      return texts && { texts, details: JSON.stringify({ ...JSON.parse(run.details ?? '{}'), edited: true }) };
    });
  });
}
