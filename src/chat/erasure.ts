/**
 * What was deleted, and has to be erased from the files of the servers (ADR 37). The state collects it. An entry `erase` hands all of
 * it to the history, which hides it from readers until the volumes are written again.
 */

import { count, flag, listOf, type Of, record, text } from '../lib/schema';
import { keyOfFile } from './attachments';
import { MAX_UNERASED } from './limits';

/** The last event that a room has deleted, and the index of the last line up to there. */
const Floor = record({ position: count, index: count });
export type Floor = Of<typeof Floor>;

/** `by`: the number of whoever deleted it. */
const DeletedMessage = record({ room: text, index: count, position: count, by: count });
type DeletedMessage = Of<typeof DeletedMessage>;
const MovedFloor = record({ room: text, from: Floor, to: Floor });
export type MovedFloor = Of<typeof MovedFloor>;

/** Its pieces have positions above `after`. */
const DeletedFile = record({ number: count, after: count });
type DeletedFile = Of<typeof DeletedFile>;

const ANY_NUMBER = Number.POSITIVE_INFINITY;

export const StoredErasure = record({
  messages: listOf(DeletedMessage, ANY_NUMBER),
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
  private readonly messagesByRoom = new Map<string, Map<number, DeletedMessage>>();
  private readonly countsByDeleter = new Map<number, number>();
  messageCount = 0;
  private readonly floorsByRoom = new Map<string, MovedFloor>();
  private readonly authors = new Map<number, number>();
  private readonly filesByKey = new Map<string, DeletedFile>();
  /** The log has got a late copy of commands, or a late edit. That may have a text that was erased before. */
  hasCopies = false;

  constructor(stored?: StoredErasure) {
    for (const message of stored?.messages ?? []) this.addMessage(message);
    for (const floor of stored?.floors ?? []) this.addFloor(floor);
    for (const { author, through } of stored?.authors ?? []) this.addAuthor(author, through);
    for (const file of stored?.files ?? []) this.addFile(file);
    this.hasCopies = stored?.hasCopies ?? false;
  }

  /** A copy that later changes leave alone. */
  get stored(): StoredErasure {
    const authors = Array.from(this.authors, ([author, through]) => ({ author, through }));
    return { messages: this.messages, floors: this.floors, authors, files: this.files, hasCopies: this.hasCopies };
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

  get hasRoomForFile(): boolean {
    return this.filesByKey.size < MAX_UNERASED;
  }

  get hasAuthors(): boolean {
    return this.authors.size > 0;
  }

  get isEmpty(): boolean {
    return this.messageCount + this.floorsByRoom.size + this.filesByKey.size === 0 && !this.hasAuthors && !this.hasCopies;
  }

  /** How many of the lines a person has deleted. @param by their number */
  countOf(by: number): number {
    return this.countsByDeleter.get(by) ?? 0;
  }

  addMessage(message: DeletedMessage): void {
    const { room, index, by } = message;
    this.messagesByRoom.set(room, (this.messagesByRoom.get(room) ?? new Map()).set(index, message));
    this.countsByDeleter.set(by, (this.countsByDeleter.get(by) ?? 0) + 1);
    this.messageCount += 1;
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

  hasMessage(room: string, index: number): boolean {
    return this.messagesByRoom.get(room)?.has(index) ?? false;
  }

  /** Whether any event of a room may change. */
  concerns(room: string): boolean {
    return this.hasAuthors || this.messagesByRoom.has(room) || this.floorsByRoom.has(room);
  }

  /** The floor that a room has now, if it has moved. */
  floorOf(room: string): Floor | undefined {
    return this.floorsByRoom.get(room)?.to;
  }

  /** Up to which position all that this author wrote is erased; 0 if nothing is. */
  erasedThrough(author: number): number {
    return this.authors.get(author) ?? 0;
  }
}
