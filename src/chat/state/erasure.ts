/**
 * Tracks deleted or replaced data that must still be erased from the servers' disks (ADR 37). The history's segment
 * files are immutable, so deletions and edits are first collected in the replicated state. An `erase` entry in the log
 * then hands them all to the history as one `Erasure`, and the history hides the data from readers until it has
 * rewritten the affected segments.
 */

import { addCount } from '../../lib/multimap';
import { converted, count, flag, listOf, type Of, record, text, textTo } from '../../lib/schema';
import { keyOfFile } from '../values/attachments';
import { EDIT_BYTES, MAX_EDIT_BYTES, MAX_UNERASED, MIN_FILE_BYTES, STRETCH_EVENTS } from '../values/limits';
import { utf8Length } from '../values/text';
import { messageKey, Table, type Tables, table } from './table';

/**
 * A room's floor is the point up to which its history is deleted: the position of the last deleted event, and the index
 * of the last deleted message.
 */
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

/** A person whose content is erased entirely, up to the position `through`. */
const ErasedAuthor = record({ author: count, through: count });

/** The `index` that stands for a room's topic in `ReplacedText`. */
export const TOPIC = 0;

/**
 * An event's details as JSON. If they list thousands of people, they exceed the decoder's limit for one string, so they
 * are stored in chunks.
 */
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

/** Returns how many bytes an edit counts towards `MAX_EDIT_BYTES`. */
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
  authors: listOf(ErasedAuthor, ANY_NUMBER),
  files: listOf(DeletedFile, ANY_NUMBER),
  hasCopies: flag,
});
/** An erasure as it is stored. A snapshot keeps `replaced` in a separate list, because it can be too large for the snapshot's header. */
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

export const DeletedMessages = table('deletedMessages', {
  row: DeletedMessage,
  key: messageKey,
  indexes: { room: ({ room }) => room },
  owner: ({ by }) => by,
  bounds: () => ({ rows: MAX_UNERASED }),
});

export const ReplacedTexts = table('replacedTexts', {
  row: ReplacedText,
  key: messageKey,
  indexes: { room: ({ room }) => room },
  customIndex: () => new EditedStretches(),
  owner: ({ by }) => by,
  cost: (row) => (row.index === TOPIC ? 0 : bytesOfEdit(row)),
  bounds: ({ rooms, textBytes, people }) => ({
    rows: rooms + MAX_EDIT_BYTES / EDIT_BYTES,
    text: textBytes,
    details: people,
  }),
});

class EditedStretches {
  /** For each editor's numeric ID, how many of their edits are in each range of `STRETCH_EVENTS` events. */
  readonly byEditor = new Map<number, Map<number, number>>();

  update(before: ReplacedText | undefined, after: ReplacedText | undefined): void {
    if (before) this.count(before, -1);
    if (after) this.count(after, 1);
  }

  private count({ by, position }: ReplacedText, change: number): void {
    const counts = this.byEditor.get(by) ?? new Map();
    addCount(counts, stretchOf(position), change);
    if (counts.size > 0) this.byEditor.set(by, counts);
    else this.byEditor.delete(by);
  }
}

const MovedFloors = table('movedFloors', {
  row: MovedFloor,
  key: ({ room }) => room,
  bounds: (limits) => ({ rows: limits.rooms }),
});

export const ErasedAuthors = table('erasedAuthors', {
  row: ErasedAuthor,
  key: ({ author }) => String(author),
  bounds: (limits) => ({ rows: limits.people }),
});

export const DeletedFiles = table('deletedFiles', {
  row: DeletedFile,
  key: ({ number }) => keyOfFile(number),
  bounds: (limits) => ({ rows: MAX_UNERASED + limits.fileQuota / MIN_FILE_BYTES }),
});

export const ERASURE_TABLES = [DeletedMessages, ReplacedTexts, MovedFloors, ErasedAuthors, DeletedFiles];

export class Erasure {
  private readonly tables;
  /**
   * Whether the log may hold copies of deleted data that the tables above do not list, such as a late retry of a
   * deleted post or an e-mail address. If so, another erasure is needed.
   */
  hasCopies = false;

  /**
   * Creates an empty erasure, or restores a stored one.
   * @param state provides the tables. Pass the replicated state for the erasure that is still collecting deletions. By
   * default, the erasure gets private tables
   */
  constructor(stored?: StoredErasure, state: Tables = { table: (declaration) => new Table(declaration) }) {
    this.tables = {
      messages: state.table(DeletedMessages),
      replaced: state.table(ReplacedTexts),
      floors: state.table(MovedFloors),
      authors: state.table(ErasedAuthors),
      files: state.table(DeletedFiles),
    };
    for (const [name, table] of Object.entries<Table>(this.tables))
      table.restore(stored?.[name as keyof typeof this.tables] ?? []);
    this.hasCopies = stored?.hasCopies ?? false;
  }

  /** A copy for snapshots, which later changes do not affect. */
  get stored(): StoredErasure {
    const { messages, floors, files, hasCopies, replaced } = this;
    return { messages, floors, authors: this.tables.authors.rows(), files, hasCopies, replaced };
  }

  /** Moves all collected deletions into a new `Erasure`, and leaves this one empty. */
  take(): Erasure {
    const taken = new Erasure(this.stored);
    for (const table of Object.values<Table>(this.tables)) for (const key of table.byKey.keys()) table.delete(key);
    this.hasCopies = false;
    return taken;
  }

  get replaced(): readonly ReplacedText[] {
    return this.tables.replaced.rows();
  }

  get messages(): readonly DeletedMessage[] {
    return this.tables.messages.rows();
  }

  get floors(): readonly MovedFloor[] {
    return this.tables.floors.rows();
  }

  get files(): readonly DeletedFile[] {
    return this.tables.files.rows();
  }

  get hasAuthors(): boolean {
    return this.tables.authors.size > 0;
  }

  get isEmpty(): boolean {
    return !this.hasDeletions && !this.hasCopies && !this.hasReplaced;
  }

  get hasReplaced(): boolean {
    return this.tables.replaced.size > 0;
  }

  get hasDeletions(): boolean {
    const { messages, floors, files } = this.tables;
    return messages.size + floors.size + files.size > 0 || this.hasAuthors;
  }

  addReplaced(replaced: ReplacedText): void {
    const { position } = this.replacedAt(replaced.room, replaced.index) ?? replaced;
    this.tables.replaced.put({ ...replaced, position });
  }

  replacedAt(room: string, index: number): ReplacedText | undefined {
    return this.hasReplaced ? this.tables.replaced.get(messageKey({ room, index })) : undefined;
  }

  /**
   * Drops the edits that a later erasure has superseded. If this erasure finished after the later one, they would bring
   * old texts back.
   */
  dropSuperseded(later: Erasure): void {
    const isKept = ({ room, index }: ReplacedText) =>
      index === TOPIC || !(later.replacedAt(room, index) || later.hasMessage(room, index));
    // Build a new table instead of deleting rows: a table that is never committed keeps its deleted rows, with their
    // texts, in memory.
    const kept = new Table(ReplacedTexts);
    kept.restore(this.replaced.filter(isKept));
    this.tables.replaced = kept;
  }

  addFloor({ room, from, to }: MovedFloor): void {
    const bare = ({ position, index }: Floor) => ({ position, index });
    this.tables.floors.put({ room, from: this.tables.floors.get(room)?.from ?? bare(from), to: bare(to) });
  }

  /** Whether this erasure deletes the file whose chunks the history stores under `key` (see `keyOfFile`). */
  hasFile(key: string): boolean {
    return this.tables.files.has(key);
  }

  hasMessage(room: string, index: number): boolean {
    const { messages } = this.tables;
    return messages.count('room', room) > 0 && messages.has(messageKey({ room, index }));
  }

  /** Whether this erasure may affect any event of the room. */
  concerns(room: string): boolean {
    const { messages, replaced, floors } = this.tables;
    return this.hasAuthors || floors.has(room) || messages.count('room', room) + replaced.count('room', room) > 0;
  }

  /** The point up to which this erasure deletes the room's oldest history; undefined if it does not truncate this room. */
  floorOf(room: string): Floor | undefined {
    return this.tables.floors.get(room)?.to;
  }

  /** The position up to which everything by this author is erased; 0 if nothing is. */
  erasedThrough(author: number): number {
    return (this.hasAuthors && this.tables.authors.get(String(author))?.through) || 0;
  }
}
