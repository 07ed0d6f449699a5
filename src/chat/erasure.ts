/**
 * What was deleted, and has to be erased from the files of the servers (ADR 37). The state collects it. An entry `erase` hands all of
 * it to the history, which hides it from readers until the volumes are written again.
 */

import { count, flag, listOf, type Of, record, text } from '../lib/schema';
import { keyOfFile } from './attachments';
import { changeLines, type EventRun, sliceRun } from './events';
import { isPostedLine, LINES, outlivesTarget, WITH_ERASED_TEXT } from './kinds';
import { MAX_UNERASED } from './limits';
import { Texts } from './text';

/** The last event that a room has deleted, and the index of the last line up to there. */
const Floor = record({ position: count, index: count });
export type Floor = Of<typeof Floor>;

/** `by`: the number of whoever deleted it. */
const DeletedLine = record({ room: text, index: count, position: count, by: count });
type DeletedLine = Of<typeof DeletedLine>;
const MovedFloor = record({ room: text, from: Floor, to: Floor });
export type MovedFloor = Of<typeof MovedFloor>;

/** Its pieces have positions above `after`. */
const DeletedFile = record({ number: count, after: count });
type DeletedFile = Of<typeof DeletedFile>;

const BLANK = { kind: 'deleted', texts: Texts.of(['']), details: undefined } as const;
const ANY_NUMBER = Number.POSITIVE_INFINITY;

export const StoredErasure = record({
  lines: listOf(DeletedLine, ANY_NUMBER),
  floors: listOf(MovedFloor, ANY_NUMBER),
  /** All that these people wrote, up to a position. */
  authors: listOf(record({ author: count, through: count }), ANY_NUMBER),
  files: listOf(DeletedFile, ANY_NUMBER),
  hasCopies: flag,
});
export type StoredErasure = Of<typeof StoredErasure>;

/** Where the log has last had an entry `erase` with something to do. */
export const LastErasure = record({
  /** The round after that entry; 0: there was none. */
  round: count,
  /** It covers all that was deleted up to this position. */
  position: count,
  /** On the log's steady clock. */
  steady: count,
});
export type LastErasure = Of<typeof LastErasure>;
export const NEVER_ERASED: LastErasure = { round: 0, position: 0, steady: 0 };

export class Erasure {
  /** By room and index. */
  private readonly linesByRoom = new Map<string, Map<number, DeletedLine>>();
  private readonly countsByDeleter = new Map<number, number>();
  lineCount = 0;
  private readonly floorsByRoom = new Map<string, MovedFloor>();
  private readonly authors = new Map<number, number>();
  private readonly filesByKey = new Map<string, DeletedFile>();
  /** The log has got a late copy of commands, or a late edit. That may have a text that was erased before. */
  hasCopies = false;

  constructor(stored?: StoredErasure) {
    for (const line of stored?.lines ?? []) this.addLine(line);
    for (const floor of stored?.floors ?? []) this.addFloor(floor);
    for (const { author, through } of stored?.authors ?? []) this.addAuthor(author, through);
    for (const file of stored?.files ?? []) this.addFile(file);
    this.hasCopies = stored?.hasCopies ?? false;
  }

  /** A copy that later changes leave alone. */
  get stored(): StoredErasure {
    const authors = Array.from(this.authors, ([author, through]) => ({ author, through }));
    return { lines: this.lines, floors: this.floors, authors, files: this.files, hasCopies: this.hasCopies };
  }

  get lines(): readonly DeletedLine[] {
    return [...this.linesByRoom.values()].flatMap((lines) => [...lines.values()]);
  }

  get floors(): readonly MovedFloor[] {
    return [...this.floorsByRoom.values()];
  }

  get files(): readonly DeletedFile[] {
    return [...this.filesByKey.values()];
  }

  get hasRoomForFile(): boolean {
    return this.filesByKey.size < MAX_UNERASED;
  }

  get hasAuthors(): boolean {
    return this.authors.size > 0;
  }

  get isEmpty(): boolean {
    return this.lineCount + this.floorsByRoom.size + this.filesByKey.size === 0 && !this.hasAuthors && !this.hasCopies;
  }

  /** How many of the lines a person has deleted. @param by their number */
  countOf(by: number): number {
    return this.countsByDeleter.get(by) ?? 0;
  }

  addLine(line: DeletedLine): void {
    const { room, index, by } = line;
    this.linesByRoom.set(room, (this.linesByRoom.get(room) ?? new Map()).set(index, line));
    this.countsByDeleter.set(by, (this.countsByDeleter.get(by) ?? 0) + 1);
    this.lineCount += 1;
  }

  addFloor({ room, from, to }: MovedFloor): void {
    const bare = ({ position, index }: Floor) => ({ position, index });
    this.floorsByRoom.set(room, { room, from: this.floorsByRoom.get(room)?.from ?? bare(from), to: bare(to) });
  }

  addAuthor(author: number, through: number): void {
    this.authors.set(author, through);
  }

  addFile({ number, after }: DeletedFile): void {
    this.filesByKey.set(keyOfFile(number), { number, after });
  }

  /** @param key that its pieces have in the history */
  hasFile(key: string): boolean {
    return this.filesByKey.has(key);
  }

  hasLine(room: string, index: number): boolean {
    return this.linesByRoom.get(room)?.has(index) ?? false;
  }

  /** Whether any event of a room may change. */
  concerns(room: string): boolean {
    return this.hasAuthors || this.linesByRoom.has(room) || this.floorsByRoom.has(room);
  }

  /** The floor that a room has now, if it has moved. */
  floorOf(room: string): Floor | undefined {
    return this.floorsByRoom.get(room)?.to;
  }

  /**
   * What is left of a run. A deleted line keeps its place, without its text. Its edits and reactions go.
   * @param room its key, if the run has that of an index
   * @returns the run itself, alone, if nothing changes
   */
  scrub(run: EventRun, room = run.room): readonly EventRun[] {
    if (!this.concerns(room)) return [run];
    const { position, index, texts, target = 0, author } = run;
    const floor = this.floorOf(room) ?? { position: 0, index: 0 };
    const isOfErased = position <= (this.authors.get(author) ?? 0);
    if (!LINES.has(run.kind)) {
      // Events from an index have the index 0.
      const isBelow = position <= floor.position || (index < floor.index && (index > 0 || target === 0));
      const losesTarget = target > 0 && (isOfErased || target <= floor.index || this.hasLine(room, target));
      if (isBelow || (losesTarget && !outlivesTarget(run.kind))) return [];
      const losesText = isOfErased && WITH_ERASED_TEXT.has(run.kind) && texts.bytes.length > 0;
      return [losesText ? { ...run, texts: BLANK.texts } : run];
    }
    const below = Math.max(0, floor.index + 1 - index);
    if (below >= texts.count) return [];
    const kept = sliceRun(run, below, texts.count);
    if (!isPostedLine(run) || run.kind === 'deleted') return [kept];
    return changeLines(kept, (line) => (isOfErased || this.hasLine(room, line) ? BLANK : undefined));
  }
}

/** What readers get of these runs. */
export function withoutErased(runs: readonly EventRun[], erasures: readonly Erasure[]): readonly EventRun[] {
  return erasures.reduce((left, one) => (one.isEmpty ? left : left.flatMap((run) => one.scrub(run))), runs);
}
