/**
 * Sending a file (ADR 39): `upload` takes its share of the quotas, the pieces follow as entries of their own, and `share` posts
 * its line. So nobody sees a file before a majority has all of it. The table `Files` records whose each file is, how much of it has
 * arrived, and which line has it. The bytes are in the history.
 */

import { formatBytes } from '../../lib/format';
import { addCount } from '../../lib/multimap';
import {
  bytes,
  count,
  countFrom,
  flag,
  type Of,
  optional,
  record,
  SchemaError,
  text,
  textTo,
  typed,
} from '../../lib/schema';
import { type Application, type Releasing, type Request, roomOfKey } from '../application';
import { type Attachment, DOWNLOAD, FileId, idOfSecret, Pixels, safeName, typeOf } from '../attachments';
import { accountsOf, isExempt, refuseTreeShare, totalOf } from '../budgets';
import { budgetName, notInRoom, refuseInRoom, refuseMuted, refuseRoom, requireVoice, roomOf } from '../checks';
import { command, feature, internal, messageKind, type Result } from '../feature';
import type { PersonKey } from '../ids';
import { MAX_NAME_UNITS } from '../limits';
import { isConversation } from '../names';
import { isBot, type Person } from '../people';
import type { Refusal } from '../refusals';
import type { Mark } from '../retention';
import { maxRoomKeyUnits } from '../rooms';
import type { ChatState } from '../state';
import type { Table, TableFormat } from '../table';
import { refuseText } from '../text';
import { conversationFor, refuseTarget } from './messages';

/** A file without a line is dropped this long after its last piece. */
export const UPLOAD_MS = 3_600_000;
export const NO_UPLOAD: Refusal = {
  code: 'no-such-file',
  message: 'the upload was cancelled, or stood still for an hour; send the file again',
};

// ---- State --------------------------------------------------------------------------------------------------------

/** What a file takes of a quota at least. So the quotas also bound the number of files. */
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
  messageIndex: count,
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
export class Files implements Table<StoredFile>, Releasing {
  static readonly format: TableFormat<StoredFile> = {
    name: 'files',
    row: StoredFile,
    check({ id, room, messageIndex }, snapshot) {
      snapshot.once('file', id);
      if (messageIndex > snapshot.messagesOf(room)) throw new SchemaError(`a file is ahead of its room ${room}`);
    },
    bounds: (limits) => ({ 'files.share': 43, 'files.type': 32, 'files.room': maxRoomKeyUnits(limits) }),
  };

  /** What all files take of the cluster's quota, bytes. */
  used = 0;
  private readonly byId = new Map<string, StoredFile>();
  /** By the key of the room; '' has those without a line. */
  private readonly byRoom = new Map<string, Map<number, StoredFile>>();
  private readonly usedByShare = new Map<string, number>();

  constructor(private readonly state: ChatState) {}

  restore(files: readonly StoredFile[]): void {
    for (const file of files) this.put(file);
  }

  get size(): number {
    return this.byId.size;
  }

  rows(): readonly StoredFile[] {
    return [...this.byId.values()];
  }

  get(id: string): StoredFile | undefined {
    return this.byId.get(id);
  }

  ofMessage(room: string, messageIndex: number): StoredFile | undefined {
    return this.byRoom.get(room)?.get(messageIndex);
  }

  /** @param room '' for those without a line */
  inRoom(room: string, isMeant: (file: StoredFile) => boolean = () => true): readonly StoredFile[] {
    return [...(this.byRoom.get(room)?.values() ?? [])].filter(isMeant).sort((a, b) => a.number - b.number);
  }

  usedBy(share: string): number {
    return this.usedByShare.get(share) ?? 0;
  }

  /** Adds a file, or replaces the one with its id. */
  set(file: StoredFile): void {
    this.put(file);
    this.state.note(`file ${file.number} ${file.pieces} ${file.room} ${file.messageIndex}`);
  }

  private put(file: StoredFile): void {
    const before = this.byId.get(file.id);
    if (before) this.unindex(before);
    this.byId.set(file.id, file);
    this.byRoom.set(file.room, (this.byRoom.get(file.room) ?? new Map()).set(file.messageIndex || file.number, file));
    this.charge(file.share, chargeOf(file));
  }

  /** Nobody gets these files any more, and the next erasure takes their pieces. */
  drop(files: readonly StoredFile[]): void {
    for (const file of files) {
      this.byId.delete(file.id);
      this.unindex(file);
      if (file.pieces > 0) this.state.unerased.addFile(file);
      this.state.note(`no file ${file.number}`);
    }
  }

  /** Drops the unfinished uploads of these accounts. */
  release({ application, person }: Request, accounts: ReadonlySet<PersonKey>): void {
    if (![...accounts].some((key) => this.usedBy(key) > 0)) return;
    application.work.chargeScan(person.key, this.size);
    this.drop(this.inRoom('', ({ share }) => accounts.has(share)));
  }

  onPersonErased(author: number): void {
    this.drop(this.rows().filter((file) => file.author === author));
  }

  onMessageDeleted(room: string, index: number): void {
    const file = this.ofMessage(room, index);
    if (file) this.drop([file]);
  }

  onFloorMoved(room: string, floor: Mark): void {
    this.drop(this.inRoom(room, ({ messageIndex }) => messageIndex <= floor.index));
  }

  onRoomRemoved(room: string): void {
    this.drop(this.inRoom(room));
  }

  isSweepDue(steady: number): boolean {
    return this.overdue(steady).length > 0;
  }

  onSweep(steady: number): void {
    this.drop(this.overdue(steady));
  }

  /** The files that have waited too long for their line. */
  private overdue(steady: number): readonly StoredFile[] {
    return this.inRoom('', ({ until }) => until < steady);
  }

  private unindex(file: StoredFile): void {
    const others = this.byRoom.get(file.room);
    others?.delete(file.messageIndex || file.number);
    if (others?.size === 0) this.byRoom.delete(file.room);
    this.charge(file.share, -chargeOf(file));
  }

  private charge(share: string, bytes: number): void {
    this.used += bytes;
    addCount(this.usedByShare, share, bytes);
  }
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/** `room`: where the file will be posted; '' if that is not known yet. A preview that is larger than a piece is left out. */
const upload = command(
  'upload',
  { secret: FileId, room: text, bytes: count, previewBytes: count },
  (request, { secret, room, bytes, previewBytes }): Result => {
    const { application, state, person } = request;
    const id = idOfSecret(secret);
    // The next session repeats a command if it finds no event of it.
    if (state.table(Files).get(id)) return undefined;
    const size = { bytes, previewBytes: previewBytes <= state.limits.filePieceBytes ? previewBytes : 0 };
    const where = room === '' ? refuseMuted(state, person.key) : destinationOf(request, room);
    const refusal = typeof where === 'object' ? where : refuseSize(request, size);
    if (refusal) return refusal;
    if (!state.unerased.hasRoomForFile)
      return { code: 'list-full', message: 'too many deleted files wait to be erased; try again in a minute' };
    beginFile(application, { id, ...size, pieceBytes: state.limits.filePieceBytes }, person);
  },
);

const cancelUpload = command('cancel-upload', { file: FileId }, ({ state, person }, { file: id }): Result => {
  const file = uploadOf(state, person, id);
  if (file) state.table(Files).drop([file]);
  return undefined;
});

/** `text`: '' for the name. `isLink`: the text has the link of the file, and is also posted if that is no upload of this person. */
const share = command(
  'share',
  {
    room: text,
    file: FileId,
    name: textTo(MAX_NAME_UNITS),
    text,
    width: optional(Pixels),
    height: optional(Pixels),
    target: optional(countFrom(1)),
    isLink: optional(flag),
  },
  (request, sent): Result => {
    const { application, state, person } = request;
    const found = uploadOf(state, person, sent.file);
    const file = found && isWhole(found) ? found : undefined;
    if (!file && !sent.isLink) return NO_UPLOAD;
    const key = destinationOf(request, sent.room);
    if (typeof key !== 'string') return key;
    const text = sent.text || safeName(sent.name);
    const refusal =
      refuseText(text, state.limits) ??
      refuseTarget(state.roomsByKey.get(key), sent.room, sent) ??
      (isConversation(key) ? undefined : refuseInRoom(application, person.key, state.editRoom(key)));
    if (refusal) return refusal;
    const room = roomOfKey(state, key, key, person);
    state.edit(request.author.session).messages += 1;
    const bot = isBot(person) || undefined;
    request.emit(room, { kind: 'message', text, target: sent.target, bot, file: file && attachmentOf(file, sent) });
    if (file) state.table(Files).set({ ...file, room: key, messageIndex: room.messages });
  },
);

export const uploads = feature({
  commands: [internal(upload), internal(cancelUpload), internal(share)],
  // Stands in the history for a piece of a file. No client gets it as an event.
  events: [{ ...messageKind('piece', 'written', {}), isBinary: true }],
  tables: [Files],
});

/** Adds a file that has no pieces yet. @param sender undefined: it is imported, and its sender is no person */
export function beginFile(
  { state, steady }: Application,
  file: Pick<StoredFile, 'id' | 'bytes' | 'previewBytes' | 'pieceBytes'>,
  sender: Person | undefined,
): void {
  const whose = { number: state.newNumber(), author: sender?.number ?? 0, share: shareOf(sender) };
  const empty = { pieces: 0, type: DOWNLOAD, after: state.position, room: '', messageIndex: 0, until: steady + UPLOAD_MS };
  state.table(Files).set({ ...file, ...whose, ...empty });
}

/** A piece of a file, with its index from 1. Its server has checked who sends it. */
export const Piece = typed('piece', { file: FileId, number: count, index: count, bytes });
export type Piece = Of<typeof Piece>;

/** Only the next piece of a file counts. So one that comes twice, or too early, changes nothing. */
export function applyPiece(application: Application, { file: id, number, index, bytes }: Omit<Piece, 'type'>): void {
  const { state, steady } = application;
  const file = state.table(Files).get(id);
  // The file may be erased already, and the log has these bytes of it again.
  if (file?.number !== number) state.unerased.hasCopies = true;
  else if (index === file.pieces + 1 && bytes.length > 0 && bytes.length === lengthOfPiece(file, index)) {
    state
      .table(Files)
      .set({ ...file, pieces: index, type: index === 1 ? typeOf(bytes) : file.type, until: steady + UPLOAD_MS });
    application.addPiece(file, index, bytes);
  }
}

/** A file of this person that has no line yet. */
export function uploadOf(state: ChatState, { number }: Person, id: string): StoredFile | undefined {
  const file = state.table(Files).get(id);
  return file?.author === number && file.room === '' ? file : undefined;
}

export function attachmentOf(
  { id, bytes, type, previewBytes }: StoredFile,
  { name, width, height }: Pick<Attachment, 'name' | 'width' | 'height'>,
): Attachment {
  return { id, name: safeName(name), bytes, type, width, height, hasPreview: previewBytes > 0 || undefined };
}

/** Anybody can be many guests, so all of them have one quota together. */
function shareOf(person: Person | undefined): string {
  return !person || person.role === 'guest' ? 'guests' : person.key;
}

/** The key of the room or conversation, if the person may post there. A conversation need not have begun. */
function destinationOf({ application, state, person }: Request, name: string): string | Refusal {
  const muted = refuseMuted(state, person.key);
  if (muted) return muted;
  if (isConversation(name)) {
    const key = conversationFor(state, person, name.slice(1));
    return typeof key === 'string' ? (refuseRoom(application, key, person) ?? key) : key;
  }
  const room = roomOf(state, person, name);
  return room ? (requireVoice(state, room, person.key) ?? room.key) : notInRoom(name);
}

/** A file counts against the quotas in full from its `upload` on, before any of its bytes have arrived. */
function refuseSize({ application, state, person }: Request, size: Pick<StoredFile, 'bytes' | 'previewBytes'>): Result {
  const { limits } = state;
  const files = state.table(Files);
  if (size.bytes === 0) return { code: 'bad-file', message: 'the file is empty' };
  if (limits.fileBytes === 0) return { code: 'file-too-large', message: 'this cluster takes no files' };
  if (size.bytes > limits.fileBytes) {
    const message = `the file has ${formatBytes(size.bytes)}, which is more than the ${formatBytes(limits.fileBytes)} allowed`;
    return { code: 'file-too-large', message };
  }
  const over = (whose: string, used: number, quota: number, advice: string): Result => {
    const message = `${whose} take ${formatBytes(used)} of ${formatBytes(quota)}, and this one does not fit; ${advice}`;
    return used + chargeOf(size) > quota ? { code: 'over-quota', message } : undefined;
  };
  const who = person.role === 'guest' ? 'guests' : budgetName(state, person.key);
  const usedBy = (account: string) => files.usedBy(account);
  const own = isExempt(state, person.key) ? 0 : totalOf(accountsOf(state, shareOf(person)), usedBy);
  const whose = who === 'you' ? 'your files' : `the files of ${who}`;
  const refusal =
    over(whose, own, limits.fileQuotaPerPerson, `delete some: /search has:file from:${person.nick}`) ??
    over('the files of this cluster', files.used, limits.fileQuota, 'an operator can raise limits.fileQuota');
  const table = {
    name: 'file storage',
    code: 'over-quota',
    capacity: limits.fileQuota,
    used: files.used,
    usedBy,
  } as const;
  return refusal ?? refuseTreeShare(application, person.key, table, chargeOf(size));
}
