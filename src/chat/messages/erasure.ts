/**
 * Tracks deleted or replaced data that must still be erased from the servers' disks (ADR 37). The state collects it. An `erase` entry
 * hands it all to the history, which hides the data from readers until the affected segments are rewritten.
 */

import { addCount, addTo } from '../../lib/multimap';
import { converted, count, flag, listOf, type Of, record, text, textTo } from '../../lib/schema';
import { EDIT_BYTES, MAX_UNERASED, STRETCH_EVENTS } from '../limits';
import { keyOfFile } from './attachments';
import { utf8Length } from './text';

/** How far a room's history is deleted: the position of the last deleted event, and the index of the last deleted message. */
const Floor = record({ position: count, index: count });
export type Floor = Of<typeof Floor>;

/** A deleted message whose text must still be erased from disk. `by` is the numeric ID of the person who deleted it. */
const DeletedMessage = record({ room: text, index: count, position: count, by: count });
type DeletedMessage = Of<typeof DeletedMessage>;
const MovedFloor = record({ room: text, from: Floor, to: Floor });
export type MovedFloor = Of<typeof MovedFloor>;

/** A deleted file. All its chunks are after the log position `after`, so earlier history need not be searched. */
const DeletedFile = record({ number: count, after: count });
type DeletedFile = Of<typeof DeletedFile>;

/** The `index` that stands for a room's topic in `ReplacedText`. */
export const TOPIC = 0;

/** Details that list thousands of people are longer than a string that can be decoded, so they are stored in chunks. */
const LongDetails = converted(
  listOf(textTo(16_384)),
  (chunks) => chunks.join(''),
  (json: string) => json.match(/.{1,16384}/g) ?? [],
);

/** An edited message or a replaced topic, whose earlier texts must still be erased from disk. */
export const ReplacedText = record({
  room: text,
  index: count,
  /** The position of the message, or of the first change of the topic since the last erasure. */
  position: count,
  /** The position of the latest edit or topic, which is the only one that stays. */
  latest: count,
  /** The author, text and details of the latest edit. Empty for a topic. */
  by: count,
  text,
  details: LongDetails,
});
export type ReplacedText = Of<typeof ReplacedText>;

/** What an edit counts against `MAX_EDIT_BYTES`. */
export function bytesOfEdit(edit: Pick<ReplacedText, 'text' | 'details'> | undefined): number {
  return edit ? EDIT_BYTES + utf8Length(edit.text) + edit.details.length : 0;
}

export function stretchOf(position: number): number {
  return Math.floor(position / STRETCH_EVENTS);
}

const ANY_NUMBER = Number.POSITIVE_INFINITY;

export const StoredErasure = record({
  messages: listOf(DeletedMessage, ANY_NUMBER),
  floors: listOf(MovedFloor, ANY_NUMBER),
  /** People whose content is erased entirely, each up to the position `through`. */
  authors: listOf(record({ author: count, through: count }), ANY_NUMBER),
  files: listOf(DeletedFile, ANY_NUMBER),
  hasCopies: flag,
});
/** Snapshots store `replaced` in a list of its own, because it can be too large for their head. */
export type StoredErasure = Of<typeof StoredErasure> & { readonly replaced?: readonly ReplacedText[] };

/** When deleted data was last erased from disk. */
export const LastErasure = record({
  /** The round after the `erase` entry; 0 if there was none. */
  round: count,
  /** The erasure covers everything that was deleted up to this position. */
  position: count,
  /** The time of the erasure, on the log's monotonic clock. */
  monotonicTime: count,
});
export type LastErasure = Of<typeof LastErasure>;
export const NEVER_ERASED: LastErasure = { round: 0, position: 0, monotonicTime: 0 };

export class Erasure {
  /** The deleted messages, by room key and index. */
  private readonly messagesByRoom = new Map<string, Map<number, DeletedMessage>>();
  private readonly countsByDeleter = new Map<number, number>();
  messageCount = 0;
  /** The replaced texts, by room key and index. */
  private readonly replacedByRoom = new Map<string, Map<number, ReplacedText>>();
  readonly bytesByEditor = new Map<number, number>();
  readonly stretchesByEditor = new Map<number, Set<number>>();
  editBytes = 0;
  private readonly floorsByRoom = new Map<string, MovedFloor>();
  private readonly authors = new Map<number, number>();
  private readonly filesByKey = new Map<string, DeletedFile>();
  /** Whether a late retry or edit may have written already erased text to the log again, so that another erasure is needed. */
  hasCopies = false;

  constructor(stored?: StoredErasure) {
    for (const message of stored?.messages ?? []) this.addMessage(message);
    for (const floor of stored?.floors ?? []) this.addFloor(floor);
    for (const { author, through } of stored?.authors ?? []) this.addAuthor(author, through);
    for (const file of stored?.files ?? []) this.addFile(file);
    for (const one of stored?.replaced ?? []) this.addReplaced(one);
    this.hasCopies = stored?.hasCopies ?? false;
  }

  /** A copy for snapshots, which later changes do not affect. */
  get stored(): StoredErasure {
    const authors = Array.from(this.authors, ([author, through]) => ({ author, through }));
    const { messages, floors, files, hasCopies, replaced } = this;
    return { messages, floors, authors, files, hasCopies, replaced };
  }

  get replaced(): readonly ReplacedText[] {
    return [...this.replacedByRoom.values()].flatMap((texts) => [...texts.values()]);
  }

  get messages(): readonly DeletedMessage[] {
    return [...this.messagesByRoom.values()].flatMap((messages) => [...messages.values()]);
  }

  get floors(): readonly MovedFloor[] {
    return [...this.floorsByRoom.values()];
  }

  get files(): readonly DeletedFile[] {
    return [...this.filesByKey.values()];
  }

  get hasCapacityForFile(): boolean {
    return this.filesByKey.size < MAX_UNERASED;
  }

  get hasAuthors(): boolean {
    return this.authors.size > 0;
  }

  get isEmpty(): boolean {
    return !this.hasDeletions && !this.hasCopies && !this.hasReplaced;
  }

  get hasReplaced(): boolean {
    return this.replacedByRoom.size > 0;
  }

  get hasDeletions(): boolean {
    return this.messageCount + this.floorsByRoom.size + this.filesByKey.size > 0 || this.hasAuthors;
  }

  /** How many of the pending message deletions a person made. @param by the person's numeric ID */
  countOf(by: number): number {
    return this.countsByDeleter.get(by) ?? 0;
  }

  addMessage(message: DeletedMessage): void {
    const { room, index, by } = message;
    this.messagesByRoom.set(room, (this.messagesByRoom.get(room) ?? new Map()).set(index, message));
    addCount(this.countsByDeleter, by, 1);
    this.messageCount += 1;
  }

  addReplaced(replaced: ReplacedText): void {
    const { room, index, by } = replaced;
    const before = this.replacedAt(room, index);
    const { position } = before ?? replaced;
    const row = before ? { ...replaced, position } : replaced;
    this.replacedByRoom.set(room, (this.replacedByRoom.get(room) ?? new Map()).set(index, row));
    if (index === TOPIC) return;
    const added = bytesOfEdit(replaced) - bytesOfEdit(before);
    this.editBytes += added;
    addCount(this.bytesByEditor, by, added);
    addTo(this.stretchesByEditor, by, stretchOf(position));
  }

  replacedAt(room: string, index: number): ReplacedText | undefined {
    return this.replacedByRoom.get(room)?.get(index);
  }

  /** Forgets the edits that a later erasure has superseded. If this one is finished after it, they would bring old texts back. */
  dropSuperseded(later: Erasure): void {
    for (const { room, index } of [...later.replaced, ...later.messages])
      if (index !== TOPIC) this.replacedByRoom.get(room)?.delete(index);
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

  /** @param key the key under which the history stores the file's chunks (`keyOfFile`) */
  hasFile(key: string): boolean {
    return this.filesByKey.has(key);
  }

  hasMessage(room: string, index: number): boolean {
    return this.messagesByRoom.get(room)?.has(index) ?? false;
  }

  /** Whether this erasure may affect any event of the room. */
  concerns(room: string): boolean {
    return (
      this.hasAuthors || this.messagesByRoom.has(room) || this.floorsByRoom.has(room) || this.replacedByRoom.has(room)
    );
  }

  /** The point up to which this erasure deletes the room's oldest history; undefined if it does not truncate this room. */
  floorOf(room: string): Floor | undefined {
    return this.floorsByRoom.get(room)?.to;
  }

  /** The position up to which everything by this author is erased; 0 if nothing is. */
  erasedThrough(author: number): number {
    return this.authors.get(author) ?? 0;
  }
}
