/** Reads standard input as lines, and writes to a standard output that may be slow or gone. */
import type { Readable, Writable } from 'node:stream';
import { settledWithin } from '../../lib/machine';
import { decodeText } from '../../lib/user-text';

/** The maximum length of an input line. A longer line is rejected, not truncated. */
export const MAX_LINE_BYTES = 256 * 1024;
const LINE_FEED = 0x0a;

export interface LineHandlers {
  /**
   * Called for each line of input.
   * @param number the number of the line, from 1
   */
  onLine(line: string, number: number): void;
  /** Called for a rejected line, or with `number` 0 if reading the input failed. */
  onBadLine(code: 'line-too-long' | 'not-utf8' | 'input-failed', message: string, number: number): void;
  onEnd(): void;
}

/** Reads lines until the stream ends or fails. The last one may lack its line break. */
export function readLines(input: Readable, handlers: LineHandlers): void {
  let parts: Buffer[] = [];
  let bytes = 0;
  // Empty and rejected lines are counted too, so that line numbers match those of an editor.
  let number = 0;

  const append = (part: Buffer) => {
    bytes += part.length;
    if (bytes <= MAX_LINE_BYTES) parts.push(part);
  };
  const finishLine = () => {
    const line = decodeText(Buffer.concat(parts));
    number += 1;
    if (bytes > MAX_LINE_BYTES) {
      const message = `a line of ${bytes} bytes was not sent, at most ${MAX_LINE_BYTES} are allowed`;
      handlers.onBadLine('line-too-long', message, number);
    } else if (line === undefined) handlers.onBadLine('not-utf8', 'a line that is not UTF-8 was not sent', number);
    else handlers.onLine(line.replace(/\r$/, ''), number);
    parts = [];
    bytes = 0;
  };

  input.on('data', (chunk: Buffer) => {
    let start = 0;
    for (let feed = chunk.indexOf(LINE_FEED); feed >= 0; feed = chunk.indexOf(LINE_FEED, start)) {
      append(chunk.subarray(start, feed));
      finishLine();
      start = feed + 1;
    }
    append(chunk.subarray(start));
  });
  input.once('end', () => {
    if (bytes > 0) finishLine();
    handlers.onEnd();
  });
  input.on('error', ({ message }) => {
    if (input.readableEnded) return;
    handlers.onBadLine('input-failed', `standard input cannot be read: ${message}`, 0);
    handlers.onEnd();
  });
}

/** How long `end` waits for a slow reader after a signal, milliseconds. */
const DRAIN_TIMEOUT_MS = 1000;

export class Output {
  /** Resolves when the output buffer has drained; undefined if the buffer is not full. */
  drained: Promise<void> | undefined;
  private onDrain = () => {};
  private failed = false;
  private readonly otherListeners: ((error: Error) => void)[];

  /** @param onFailed is called at the stream's first error. Nothing is written to the stream after that. */
  constructor(
    private readonly stream: Writable,
    private readonly onFailed: (error: NodeJS.ErrnoException) => void,
  ) {
    // Detach the stream's other error listeners, which would exit the process before the session is closed.
    this.otherListeners = stream.listeners('error') as ((error: Error) => void)[];
    stream.removeAllListeners('error').on('error', this.onError);
  }

  write(text: string): void {
    if (this.failed || this.stream.write(text) || this.drained) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.drained = promise;
    this.onDrain = () => {
      this.drained = undefined;
      resolve();
    };
    this.stream.once('drain', this.onDrain);
  }

  /**
   * Waits until all buffered output has been written, because exiting would discard it. Then restores the stream's
   * original error listeners.
   */
  async end(isInterrupted: boolean): Promise<void> {
    if (!this.failed && this.stream.writableLength > 0) {
      const flushed = new Promise((resolve) => this.stream.write('', resolve));
      await (isInterrupted ? settledWithin(DRAIN_TIMEOUT_MS, flushed) : flushed);
    }
    if (this.failed) return; // The error has been reported. The other listeners would report it again.
    this.stream.off('error', this.onError);
    for (const listener of this.otherListeners) this.stream.on('error', listener);
  }

  private readonly onError = (error: NodeJS.ErrnoException): void => {
    if (this.failed) return;
    this.failed = true;
    this.onDrain();
    this.onFailed(error);
  };
}
