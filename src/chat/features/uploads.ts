/**
 * Sending a file (ADR 39): `upload` takes its share of the quotas, the pieces follow as entries of their own, and `share` posts
 * its line. So nobody sees a file before a majority has all of it.
 */

import { formatBytes } from '../../lib/format';
import { count, countFrom, flag, optional, text, textTo } from '../../lib/schema';
import type { Application, Request } from '../apply';
import { type Attachment, DOWNLOAD, FileId, idOfSecret, Pixels, safeName, typeOf } from '../attachments';
import { accountsOf, isExempt, refuseTreeShare, totalOf } from '../budgets';
import {
  budgetName,
  notInRoom,
  refuseInRoom,
  refuseMuted,
  refuseRoom,
  requireVoice,
  roomOf,
  roomOfKey,
} from '../checks';
import type { Piece } from '../commands';
import type { Refusal } from '../events';
import { command, feature, internal, line, type Result } from '../feature';
import { chargeOf, isWhole, lengthOfPiece, type StoredFile } from '../files';
import { MAX_NAME_UNITS } from '../limits';
import { isConversation } from '../names';
import { isBot, type Person } from '../people';
import type { ChatState } from '../state';
import { refuseText } from '../text';
import { conversationFor, refuseTarget } from './lines';

/** A file without a line is dropped this long after its last piece. */
export const UPLOAD_MS = 3_600_000;
export const NO_UPLOAD: Refusal = {
  code: 'no-such-file',
  message: 'the upload was cancelled, or stood still for an hour; send the file again',
};

/** `room`: where the file will be posted; '' if that is not known yet. A preview that is larger than a piece is left out. */
const upload = command(
  'upload',
  { secret: FileId, room: text, bytes: count, previewBytes: count },
  (request, { secret, room, bytes, previewBytes }): Result => {
    const { application, state, person } = request;
    const id = idOfSecret(secret);
    // The next session repeats a command if it finds no event of it.
    if (state.files.get(id)) return undefined;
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
  if (file) state.dropFiles([file]);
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
    state.edit(request.author.session).lines += 1;
    const bot = isBot(person) || undefined;
    request.emit(room, { kind: 'message', text, target: sent.target, bot, file: file && attachmentOf(file, sent) });
    if (file) state.setFile({ ...file, room: key, line: room.lines });
  },
);

export const uploads = feature({
  commands: [internal(upload), internal(cancelUpload), internal(share)],
  // Stands in the history for a piece of a file. No client gets it as an event.
  events: [{ ...line('piece', 'written', {}), isBinary: true }],
});

/** Adds a file that has no pieces yet. @param sender undefined: it is imported, and its sender is no person */
export function beginFile(
  { state, steady }: Application,
  file: Pick<StoredFile, 'id' | 'bytes' | 'previewBytes' | 'pieceBytes'>,
  sender: Person | undefined,
): void {
  const whose = { number: state.newNumber(), author: sender?.number ?? 0, share: shareOf(sender) };
  const empty = { pieces: 0, type: DOWNLOAD, after: state.position, room: '', line: 0, until: steady + UPLOAD_MS };
  state.setFile({ ...file, ...whose, ...empty });
}

/** Only the next piece of a file counts. So one that comes twice, or too early, changes nothing. */
export function applyPiece(application: Application, { file: id, number, index, bytes }: Omit<Piece, 'type'>): void {
  const { state, steady } = application;
  const file = state.files.get(id);
  // The file may be erased already, and the log has these bytes of it again.
  if (file?.number !== number) state.unerased.hasCopies = true;
  else if (index === file.pieces + 1 && bytes.length > 0 && bytes.length === lengthOfPiece(file, index)) {
    state.setFile({ ...file, pieces: index, type: index === 1 ? typeOf(bytes) : file.type, until: steady + UPLOAD_MS });
    application.addPiece(file, index, bytes);
  }
}

/** A file of this person that has no line yet. */
export function uploadOf({ files }: ChatState, { number }: Person, id: string): StoredFile | undefined {
  const file = files.get(id);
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
  const { files, limits } = state;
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
