/** Downloads a range of a file, and asks for the next parts before the reader needs them (ADR 79). */

import { TransferWindow } from './transfer-window';

/** How many bytes of a file a server sends in one answer, with the default limits. */
const PART_BYTES = 256 * 1024;
/** Max parts of one download that are in flight or buffered for the consumer. */
export const MAX_PARTS = 4;

export interface PartSource {
  /** Reads a range. May resolve with only its first bytes, and resolves with no bytes beyond the end of the file. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Whether a part that is not needed yet can be read without harm to other downloads. */
  mayReadAhead(): boolean;
  /** The time on a monotonic clock. */
  nowMs(): number;
}

/** Yields the bytes in [from, to), in order. An error from `source.read` is thrown when the consumer reaches the part that failed. */
export async function* readAhead(source: PartSource, from: number, to: number): AsyncGenerator<Uint8Array> {
  const request = (start: number, end: number) => {
    const answer = source.read(start, end - start);
    // Avoid an unhandled rejection: nothing awaits the later parts once one has failed or the consumer has stopped.
    answer.catch(() => {});
    return { start, end, answer, sentMs: source.nowMs() };
  };
  const window = new TransferWindow(1, MAX_PARTS);
  const open: ReturnType<typeof request>[] = [];
  const hasRoom = () => open.length === 0 || (open.length < window.size && source.mayReadAhead());
  for (let next = from; ;) {
    while (next < to && hasRoom()) {
      const end = Math.min(to, next - (next % PART_BYTES) + PART_BYTES);
      open.push(request(next, end));
      next = end;
    }
    const part = open.shift();
    const bytes = await part?.answer;
    if (!part || !bytes?.length) return;
    // The measured time includes waiting for the consumer, so less is read ahead for a slow consumer.
    window.onAnswer(source.nowMs() - part.sentMs);
    yield bytes;
    if (part.start + bytes.length < part.end) open.unshift(request(part.start + bytes.length, part.end));
  }
}
