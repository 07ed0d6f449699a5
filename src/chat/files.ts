/**
 * The files of the chat: whose each is, how much of it has come, and which line has it. Their bytes are in the history, in pieces
 * (ADR 39). The quotas bound this table, as even the smallest file counts for `LEAST_BYTES`.
 */
import { addCount } from '../lib/multimap';
import { count, countFrom, type Of, record, text } from '../lib/schema';
import { FileId } from './attachments';

/** What a file takes of a quota at least. */
export const LEAST_BYTES = 128 * 1024;

export const StoredFile = record({
  id: FileId,
  /** Never used again. It names the file in the history. */
  number: count,
  /** The number of whoever sent it. */
  author: count,
  /** The key of the account that sent it, or `guests`. It counts against that account's budget. */
  share: text,
  bytes: count,
  /** Of a small picture of it, which is one more piece after the others; 0: there is none. */
  previewBytes: count,
  pieceBytes: countFrom(1),
  /** How many pieces have come. */
  pieces: count,
  type: text,
  /** Its pieces have positions above this one. */
  after: count,
  /** The key of the room with its line, and the index of that line; '' and 0 until it has one. */
  room: text,
  line: count,
  /** When it is dropped unless it has a line, on the log's steady clock. */
  until: count,
});
export type StoredFile = Of<typeof StoredFile>;

/** How many pieces a file has without its preview. */
export function contentPieces({ bytes, pieceBytes }: Pick<StoredFile, 'bytes' | 'pieceBytes'>): number {
  return Math.ceil(bytes / pieceBytes);
}

/** The length of a piece; 0: the file has none with this index. @param index from 1 */
export function lengthOfPiece(file: Pick<StoredFile, 'bytes' | 'previewBytes' | 'pieceBytes'>, index: number): number {
  const { bytes, previewBytes, pieceBytes } = file;
  if (index > contentPieces(file)) return index === contentPieces(file) + 1 ? previewBytes : 0;
  return Math.min(pieceBytes, bytes - (index - 1) * pieceBytes);
}

export function isWhole(file: StoredFile): boolean {
  return lengthOfPiece(file, file.pieces + 1) === 0;
}

/** What a file takes of a quota, bytes. */
export function chargeOf({ bytes, previewBytes }: Pick<StoredFile, 'bytes' | 'previewBytes'>): number {
  return Math.max(LEAST_BYTES, bytes + previewBytes);
}

/** A file is replaced, never changed in place, so a snapshot can share it. Lists are by age, also in a restored state. */
export class Files {
  /** What all files take of the cluster's quota, bytes. */
  used = 0;
  private readonly byId = new Map<string, StoredFile>();
  /** By the key of the room; '' has those without a line. */
  private readonly byRoom = new Map<string, Map<number, StoredFile>>();
  private readonly usedByShare = new Map<string, number>();

  constructor(files: readonly StoredFile[] = []) {
    for (const file of files) this.set(file);
  }

  get size(): number {
    return this.byId.size;
  }

  get all(): readonly StoredFile[] {
    return [...this.byId.values()];
  }

  get(id: string): StoredFile | undefined {
    return this.byId.get(id);
  }

  ofLine(room: string, line: number): StoredFile | undefined {
    return this.byRoom.get(room)?.get(line);
  }

  /** @param room '' for those without a line */
  inRoom(room: string, isMeant: (file: StoredFile) => boolean = () => true): readonly StoredFile[] {
    return [...(this.byRoom.get(room)?.values() ?? [])].filter(isMeant).sort((a, b) => a.number - b.number);
  }

  usedBy(share: string): number {
    return this.usedByShare.get(share) ?? 0;
  }

  set(file: StoredFile): void {
    const before = this.byId.get(file.id);
    if (before) this.unindex(before);
    this.byId.set(file.id, file);
    this.byRoom.set(file.room, (this.byRoom.get(file.room) ?? new Map()).set(file.line || file.number, file));
    this.charge(file.share, chargeOf(file));
  }

  remove(file: StoredFile): void {
    this.byId.delete(file.id);
    this.unindex(file);
  }

  private unindex(file: StoredFile): void {
    const others = this.byRoom.get(file.room);
    others?.delete(file.line || file.number);
    if (others?.size === 0) this.byRoom.delete(file.room);
    this.charge(file.share, -chargeOf(file));
  }

  private charge(share: string, bytes: number): void {
    this.used += bytes;
    addCount(this.usedByShare, share, bytes);
  }
}
