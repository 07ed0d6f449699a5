/** Decides who may download a file, and reads a byte range of it. */

import { contentChunks, type StoredFile } from '../../chat/features/files/uploads';
import { hasAccess, mayRead, maySee } from '../../chat/rules/visibility';
import type { ChatState } from '../../chat/state/state';
import type { Actor } from '../../chat/values/actor';
import { typeOf } from '../../chat/values/attachments';
import type { PersonKey } from '../../chat/values/ids';
import { isSignature } from '../../lib/signer';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import { TICKET, ticketBytes } from '../../protocol/wire/ticket';
import type { History } from '../../store/history/history';
import { readFileChunk } from '../../store/history/reading';
import type { Work } from '../../store/journal/file-tasks';

export type ContentRequest = Extract<ClientRequest, { readonly type: 'content' }>;

/**
 * Verifies a download ticket, and returns the key of the device that signed it; '' if it is forged or is for another
 * file.
 */
export function deviceOfTicket(state: ChatState, ticket: string, file: string, balancerKey: string): PersonKey {
  const [, number, start = '', signature = ''] = TICKET.exec(ticket) ?? [];
  const isForAll = number === '0';
  const person = isForAll ? state.people.get(state.personOf(start)) : state.personNumbered(Number(number));
  const device = person && state.credentialsOf(person.key).find(({ key }) => key.startsWith(start));
  if (!device) return '';
  const signed = isForAll ? ticketBytes() : ticketBytes(file, balancerKey);
  const isValid = isSignature(Buffer.from(device.key, 'base64url'), signed, Buffer.from(signature, 'base64url'));
  return isValid ? device.key : '';
}

/** The person who is signed in on a device; '' if the device was removed, or the person has lost access. */
export function personOnDevice(state: ChatState, device: PersonKey): PersonKey {
  const person = state.people.get(state.personOf(device));
  return person && state.isUsable(state.credentialWithKey(device)) && hasAccess(state, person.key) ? person.key : '';
}

/** Whether `actor` may download a file. For a client without a session, `actor.person` is ''. */
export function mayDownload(state: ChatState, actor: Actor, { use, room, author }: StoredFile): boolean {
  const reader = actor.person;
  if (use === 'chat-icon') return true;
  if (reader === '') return false;
  const owner = state.personNumbered(author);
  if (use === 'photo') return owner !== undefined && !state.isWebhook(reader) && maySee(state, reader, owner.key);
  return use === 'upload' ? owner?.key === reader : mayRead(state, actor, room);
}

/** Reads the requested range, capped at about `maxBytes` (rounded up to whole chunks). @returns undefined if a chunk is missing */
export function* readContent(
  history: History,
  file: StoredFile,
  { id, offset, length, isPreview }: ContentRequest,
  maxBytes: number,
): Work<Extract<ServerMessage, { readonly type: 'content' }> | undefined> {
  const { number, chunkBytes, bytes: size } = file;
  if (isPreview) {
    const all = yield* readFileChunk(history, number, contentChunks(file) + 1);
    return (
      all && { type: 'content', id, media: typeOf(all), size: all.length, bytes: all.subarray(offset, offset + length) }
    );
  }
  const first = Math.floor(offset / chunkBytes);
  const end = Math.min(size, offset + length, (first + Math.ceil(maxBytes / chunkBytes)) * chunkBytes);
  const bytes = new Uint8Array(Math.max(0, end - offset));
  for (let at = offset, index = first + 1; at < end; at = index * chunkBytes, index += 1) {
    const chunk = yield* readFileChunk(history, number, index);
    if (!chunk) return undefined;
    const start = (index - 1) * chunkBytes;
    bytes.set(chunk.subarray(at - start, end - start), at - offset);
  }
  return { type: 'content', id, media: file.type, size, bytes };
}
