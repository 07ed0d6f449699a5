/** Prepares a pasted, dropped or chosen file for upload, with the dimensions and a preview if it is an image. */

import { safeName } from '../../chat/values/attachments';
import { MAX_STRING_BYTES } from '../../chat/values/limits';
import { withoutLocation } from '../../client/session/photo-location';
import type { FileToSend } from '../../client/session/transfers';

/** Preview settings as [longer side in pixels, quality]. They are tried in order until the result is small enough. */
const PREVIEWS = [
  [960, 0.8],
  [720, 0.6],
  [480, 0.5],
  [240, 0.5],
] as const;
const MAX_PIXELS = 65_535;
const BLOCK_BYTES = 1024 * 1024;

export interface PreparedFile {
  readonly original: Omit<FileToSend, 'room'>;
  /** The content of a photo with its location data removed; undefined if the file has no such data. */
  readonly withoutLocation: Pick<FileToSend, 'bytes' | 'read'> | undefined;
}

export async function prepare(file: File): Promise<PreparedFile> {
  const read = (offset: number, length: number) => bytesOf(file.slice(offset, offset + length));
  // An image that the browser cannot decode is sent as an ordinary file.
  const picture = file.type.startsWith('image/') && (await describePicture(file).catch(() => undefined));
  const original = { name: safeName(file.name), bytes: file.size, read: inBlocks(read), ...picture };
  return { original, withoutLocation: await withoutLocation({ bytes: file.size, read }) };
}

/**
 * Wraps a read function so that it reads large blocks and serves small reads from the last block. In a browser, each
 * read of a file is a round trip to another process.
 * @param read must accept a range that ends beyond the end of the file
 */
export function inBlocks(read: FileToSend['read']): FileToSend['read'] {
  let from = 0;
  let block: Uint8Array = new Uint8Array(0);
  return async (offset, length) => {
    if (offset < from || offset + length > from + block.length)
      [from, block] = [offset, await read(offset, Math.max(length, BLOCK_BYTES))];
    return block.slice(offset - from, offset - from + length);
  };
}

async function describePicture(file: File): Promise<Pick<FileToSend, 'width' | 'height' | 'preview'>> {
  const picture = await createImageBitmap(file);
  const { width, height } = picture;
  if (Math.max(width, height) > MAX_PIXELS) return {};
  // A small image needs no separate preview.
  for (const [side, quality] of file.size > MAX_STRING_BYTES ? PREVIEWS : []) {
    const scale = Math.min(1, side / Math.max(width, height));
    const canvas = new OffscreenCanvas(Math.ceil(scale * width), Math.ceil(scale * height));
    const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D;
    context.imageSmoothingQuality = 'high';
    context.drawImage(picture, 0, 0, canvas.width, canvas.height);
    // A browser that cannot encode WebP returns PNG instead. That keeps transparency, but is too large for most photos.
    let small = await canvas.convertToBlob({ type: 'image/webp', quality });
    if (small.type !== 'image/webp' && small.size > MAX_STRING_BYTES) {
      // JPEG would turn transparent pixels black, so put white behind them.
      Object.assign(context, { globalCompositeOperation: 'destination-over', fillStyle: '#fff' });
      context.fillRect(0, 0, canvas.width, canvas.height);
      small = await canvas.convertToBlob({ type: 'image/jpeg', quality });
    }
    if (small.size <= MAX_STRING_BYTES) return { width, height, preview: await bytesOf(small) };
  }
  return { width, height };
}

async function bytesOf(blob: Blob): Promise<Uint8Array> {
  return new Uint8Array(await blob.arrayBuffer());
}
