/** Reads a file in large blocks, because each read of a browser is a round trip to another of its processes. */

import type { FileToSend } from '../../client/session/transfers';

const BLOCK_BYTES = 1024 * 1024;

/** @param read must accept a range that ends beyond the file @returns a function that keeps the last block for the next chunks */
export function inBlocks(read: FileToSend['read']): FileToSend['read'] {
  let from = 0;
  let block: Uint8Array = new Uint8Array(0);
  return async (offset, length) => {
    if (offset < from || offset + length > from + block.length)
      [from, block] = [offset, await read(offset, Math.max(length, BLOCK_BYTES))];
    return block.slice(offset - from, offset - from + length);
  };
}
