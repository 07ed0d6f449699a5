/** Reads a byte range of an uploaded file for a client. */
import { typeOf } from '../../chat/attachments';
import { contentChunks, type StoredFile } from '../../chat/features/uploads';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import type { History } from '../../store/history/history';
import { readFileChunk } from '../../store/history/reading';
import type { Work } from '../../store/journal/file-tasks';

type ContentRequest = Extract<ClientRequest, { readonly type: 'content' }>;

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
