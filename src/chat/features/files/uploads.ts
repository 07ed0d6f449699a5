/**
 * File uploads (ADR 39). `upload` reserves quota, the chunks follow as separate log entries, and `share` posts the file's
 * message. So nobody sees a file before a majority of servers has all of it. The table `Files` records each file's owner, how
 * much of it has arrived, and which message it is attached to. The bytes are in the history.
 */

import {
  bytes,
  count,
  countFrom,
  flag,
  nameOrId,
  type Of,
  oneOf,
  optional,
  record,
  text,
  textTo,
  typed,
} from '../../../lib/schema';
import { type Application, type Request, roomOfKey } from '../../rules/application';
import { isExempt, usedByBudget } from '../../rules/budgets';
import { command, feature, messageKind, type Result } from '../../rules/feature';
import { ANONYMOUS_BUDGET, budgetOf, refuseMuted, refuseResponse } from '../../rules/preconditions';
import { DeletedFiles } from '../../state/erasure';
import type { Person } from '../../state/people';
import { ANONYMOUS_SHARE } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { type Attachment, DOWNLOAD, FileId, idOfSecret, Pixels, safeName, typeOf } from '../../values/attachments';
import type { PersonKey } from '../../values/ids';
import { MAX_NAME_UNITS, MAX_UNERASED, MIN_FILE_BYTES } from '../../values/limits';
import { isConversation } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { REPLY_FIELDS } from '../../values/replies';
import { Recipients, type WhichRoom } from '../../values/room-address';
import { refuseText } from '../../values/text';
import { destinationOf, refuseSender, refuseTarget } from '../messages/messages';

/** An upload that was never posted is dropped this long after its last chunk. */
export const UPLOAD_MS = 3_600_000;

// ---- State --------------------------------------------------------------------------------------------------------

export const StoredFile = record({
  id: FileId,
  /** A numeric ID that identifies the file in the history, and is never reused. */
  number: count,
  /** The numeric account ID of the uploader. */
  author: count,
  /** The account whose quota the file counts against: the uploader's key, or a constant shared by all anonymous users. */
  share: text,
  bytes: count,
  /** The size of the thumbnail, which is stored as one extra chunk after the content; 0 if there is none. */
  previewBytes: count,
  chunkBytes: countFrom(1),
  /** How many chunks have arrived. */
  chunks: count,
  type: text,
  /** All chunks of the file have log positions above this one. */
  after: count,
  use: oneOf(['upload', 'attachment', 'photo', 'chat-icon']),
  /** The room key and index of an attachment's message; '' and 0 for other files. */
  room: text,
  messageIndex: count,
  /** When the file is dropped if it has not been posted, on the log's monotonic clock. */
  until: count,
});
export type StoredFile = Of<typeof StoredFile>;

/** How many chunks a file has, not counting its preview. */
export function contentChunks({ bytes, chunkBytes }: Pick<StoredFile, 'bytes' | 'chunkBytes'>): number {
  return Math.ceil(bytes / chunkBytes);
}

/** The length in bytes of a file's chunk with this index, counted from 1; 0 if the file has no such chunk. */
export function lengthOfChunk(file: Pick<StoredFile, 'bytes' | 'previewBytes' | 'chunkBytes'>, index: number): number {
  const { bytes, previewBytes, chunkBytes } = file;
  if (index > contentChunks(file)) return index === contentChunks(file) + 1 ? previewBytes : 0;
  return Math.min(chunkBytes, bytes - (index - 1) * chunkBytes);
}

export function isWhole(file: StoredFile): boolean {
  return lengthOfChunk(file, file.chunks + 1) === 0;
}

/** The bytes that a file counts against a quota. */
export function chargeOf({ bytes, previewBytes }: Pick<StoredFile, 'bytes' | 'previewBytes'>): number {
  return Math.max(MIN_FILE_BYTES, bytes + previewBytes);
}

/**
 * The uploaded files. Once a row is deleted, its file can no longer be downloaded, and the next erasure removes the
 * chunks from disk.
 */
export const Files = table('files', {
  row: StoredFile,
  key: ({ id }) => id,
  indexes: { author: ({ author }) => author, uploading: ({ use, share }) => (use === 'upload' ? share : undefined) },
  owner: ({ share }) => share,
  cost: chargeOf,
  bounds: (limits) => ({ rows: limits.fileQuota / MIN_FILE_BYTES, share: 43, type: 32 }),
  expiresAt: ({ use, until }) => (use === 'upload' ? until : undefined),
  message: ({ room, messageIndex: index }) => (index > 0 ? { room, index } : undefined),
  deleteOn: { personErased: ['author'] },
  onDelete({ chunks, number, after }, state) {
    if (chunks > 0) state.table(DeletedFiles).put({ number, after });
  },
});

function releaseUploads(state: ChatState, accounts: ReadonlySet<PersonKey>): void {
  const files = state.table(Files);
  for (const account of accounts) files.deleteAll(files.find('uploading', account));
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/** Begins an upload. `room`: where the file will be posted; '' if not known yet. A preview larger than one chunk is omitted. */
const upload = command(
  'upload',
  { secret: FileId, room: nameOrId, bytes: count, previewBytes: count },
  (request, { secret, room, bytes, previewBytes }): Result => {
    const { application, state, person } = request;
    const id = idOfSecret(secret);
    // Accept a duplicate. No event confirms this command, so a client that lost its session sends it again.
    if (state.table(Files).get(id)) return undefined;
    const size = { bytes, previewBytes: previewBytes <= state.limits.fileChunkBytes ? previewBytes : 0 };
    const where = room === '' ? refuseMuted(state, person.key) : fileDestination(request, room);
    const refusal = typeof where === 'object' ? where : refuseSize(request, size);
    if (refusal) return refusal;
    if (state.table(DeletedFiles).size >= MAX_UNERASED) return refuse('too-many-deleted-files');
    beginFile(application, { id, ...size, chunkBytes: state.limits.fileChunkBytes }, person);
  },
);

const cancelUpload = command('cancel-upload', { file: FileId }, ({ state, person }, { file: id }): Result => {
  const file = uploadOf(state, person, id);
  if (file) state.table(Files).delete(file.id);
  return undefined;
});

/**
 * Posts an uploaded file. An empty `text` defaults to the file name. `isLink`: the text contains the file's URL, and is posted
 * without an attachment if the file is not a finished upload of the sender.
 */
const share = command(
  'share',
  {
    room: nameOrId,
    file: FileId,
    name: textTo(MAX_NAME_UNITS),
    text,
    width: optional(Pixels),
    height: optional(Pixels),
    ...REPLY_FIELDS,
    isLink: optional(flag),
    recipients: Recipients,
  },
  (request, sent): Result => {
    const { state, person, actor } = request;
    const found = uploadOf(state, person, sent.file);
    const file = found && isWhole(found) ? found : undefined;
    if (!file && !sent.isLink) return refuse('no-upload');
    const key = fileDestination(request, sent.room, sent.recipients);
    if (typeof key !== 'string') return key;
    const text = sent.text || safeName(sent.name);
    const threadOnly = sent.target === undefined ? undefined : !sent.inRoom;
    const refusal =
      refuseText(text, state.limits) ??
      refuseTarget(state, person, key, sent) ??
      (isConversation(key) ? undefined : refuseSender(state, state.editRoom(key), actor, sent));
    if (refusal) return refusal;
    const room = roomOfKey(state, key, key, person);
    state.edit(request.author.session).messages += 1;
    request.emit(room, {
      kind: 'message',
      text,
      target: sent.target,
      threadOnly,
      file: file && attachmentOf(file, sent),
    });
    if (file) state.table(Files).put({ ...file, use: 'attachment', room: key, messageIndex: room.messages });
  },
);

export const uploads = feature({
  commands: [upload, cancelUpload, share],
  // The event kind under which the history stores a file chunk. It is never delivered to clients as an event.
  events: [{ ...messageKind('chunk', 'written', {}), isBinary: true }],
  tables: [Files],
  triggers: { release: releaseUploads },
  access: { guests: ['upload', 'cancel-upload', 'share'], webhooks: ['upload', 'cancel-upload', 'share'] },
});

/** Adds a file that has no chunks yet. `sender` is undefined for an imported file whose sender has no account. */
export function beginFile(
  { state, monotonicTime }: Application,
  file: Pick<StoredFile, 'id' | 'bytes' | 'previewBytes' | 'chunkBytes'>,
  sender: Person | undefined,
): void {
  const whose = { number: state.newNumber(), author: sender?.number ?? 0, share: shareOf(sender) };
  const empty = {
    chunks: 0,
    type: DOWNLOAD,
    after: state.position,
    room: '',
    messageIndex: 0,
    until: monotonicTime + UPLOAD_MS,
  };
  state.table(Files).put({ ...file, ...whose, ...empty, use: 'upload' });
}

/** The log entry for one chunk of a file; `index` starts at 1. The proposing server has already checked the sender. */
export const UploadedChunk = typed('chunk', { file: FileId, number: count, index: count, bytes });
export type UploadedChunk = Of<typeof UploadedChunk>;

/** Accepts only the next expected chunk of a file, so a duplicate or out-of-order chunk is ignored. */
export function applyChunk(
  application: Application,
  { file: id, number, index, bytes }: Omit<UploadedChunk, 'type'>,
): void {
  const { state, monotonicTime } = application;
  const file = state.table(Files).get(id);
  // This chunk arrived after its file was deleted, but its bytes are now in the log, so schedule another erasure from disk.
  if (file?.number !== number) state.unerased.hasCopies = true;
  else if (index === file.chunks + 1 && bytes.length > 0 && bytes.length === lengthOfChunk(file, index)) {
    const type = index === 1 ? typeOf(bytes) : file.type;
    state.table(Files).put({ ...file, chunks: index, type, until: monotonicTime + UPLOAD_MS });
    application.addChunk(file, index, bytes);
  }
}

/** The file with this ID, if this person uploaded it and has not posted it yet. */
export function uploadOf(state: ChatState, { number }: Person, id: string): StoredFile | undefined {
  const file = state.table(Files).get(id);
  return file?.author === number && file.use === 'upload' ? file : undefined;
}

export function attachmentOf(
  { id, bytes, type, previewBytes }: StoredFile,
  { name, width, height }: Pick<Attachment, 'name' | 'width' | 'height'>,
): Attachment {
  return { id, name: safeName(name), bytes, type, width, height, hasPreview: previewBytes > 0 || undefined };
}

/** The account whose file quota applies. All anonymous users share one quota, because anybody can create many such accounts. */
function shareOf(person: Person | undefined): string {
  return !person || person.role === 'anonymous' ? ANONYMOUS_SHARE : person.key;
}

/** The key of the room or conversation, if the person may post there. The conversation need not exist yet. */
function fileDestination(
  { state, person, actor }: Request,
  which: WhichRoom,
  recipients?: Recipients,
): string | Refusal {
  const key = refuseMuted(state, person.key) ?? destinationOf(state, actor, which, recipients);
  const room = typeof key === 'string' ? state.roomsByKey.get(key) : undefined;
  return (room && refuseResponse(state, room, actor)) ?? key;
}

/**
 * Refuses an upload that is empty, too large, or over a quota. A file counts in full from its `upload` command on,
 * before any of its bytes have arrived.
 */
function refuseSize({ state, person }: Request, size: Pick<StoredFile, 'bytes' | 'previewBytes'>): Result {
  const { limits } = state;
  const files = state.table(Files);
  if (size.bytes === 0) return refuse('empty-file');
  if (limits.fileBytes === 0) return refuse('uploads-off');
  if (size.bytes > limits.fileBytes) return refuse('file-too-large', size.bytes, limits.fileBytes);
  const own = isExempt(state, person.key) ? 0 : usedByBudget(state, Files, shareOf(person));
  if (own + chargeOf(size) > limits.fileQuotaPerPerson) {
    const budget = person.role === 'anonymous' ? ANONYMOUS_BUDGET : budgetOf(state, person.key);
    return refuse('over-quota', own, limits.fileQuotaPerPerson, person.nick, ...budget);
  }
  if (files.used + chargeOf(size) > limits.fileQuota) return refuse('cluster-over-quota', files.used, limits.fileQuota);
}
