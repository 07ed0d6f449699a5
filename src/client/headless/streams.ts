/** Reads standard input as lines, and writes to a standard output that may be slow or gone. */
import { isUtf8 } from 'node:buffer';
import type { Readable, Writable } from 'node:stream';

/** The maximum length of an input line. A longer line is rejected, not truncated. */
export const MAX_LINE_BYTES = 256 * 1024;
const LINE_FEED = 0x0a;

export interface LineHandlers {
  /** @param number the number of the line, from 1 */
  onLine(line: string, number: number): void;
  /** Called for a rejected line, or with `number` 0 if reading the input failed. */
  onBadLine(code: 'line-too-long' | 'not-utf8' | 'input-failed', message: string, number: number): void;
  onEnd(): void;
}

/** Reads lines until the stream ends or fails. The last one may lack its line break. */
export function readLines(input: Readable, handlers: LineHandlers): void {
  const line = new LineBuffer(handlers);
  let ended = false;
  const end = () => {
    if (ended) return;
    ended = true;
    handlers.onEnd();
  };
  input.on('data', (chunk: Buffer) => {
    let start = 0;
    for (let feed = chunk.indexOf(LINE_FEED); feed >= 0; feed = chunk.indexOf(LINE_FEED, start)) {
      line.add(chunk.subarray(start, feed));
      line.finish();
      start = feed + 1;
    }
    line.add(chunk.subarray(start));
  });
  input.once('end', () => {
    if (!line.isEmpty) line.finish();
    end();
  });
  input.on('error', ({ message }) => {
    if (!ended) handlers.onBadLine('input-failed', `standard input cannot be read: ${message}`, 0);
    end();
  });
}

/** The line that is being read. */
class LineBuffer {
  private parts: Buffer[] = [];
  private bytes = 0;
  /** The number of the last finished line. Empty and rejected lines count too, so that it matches an editor's numbering. */
  private number = 0;

  constructor(private readonly handlers: LineHandlers) {}

  get isEmpty(): boolean {
    return this.bytes === 0;
  }

  add(part: Buffer): void {
    this.bytes += part.length;
    if (this.bytes > MAX_LINE_BYTES) this.parts = [];
    else if (part.length > 0) this.parts.push(part);
  }

  finish(): void {
    const { bytes, handlers } = this;
    const line = Buffer.concat(this.parts);
    this.parts = [];
    this.bytes = 0;
    this.number += 1;
    if (bytes > MAX_LINE_BYTES) {
      const message = `a line of ${bytes} bytes was not sent, at most ${MAX_LINE_BYTES} are allowed`;
      handlers.onBadLine('line-too-long', message, this.number);
    } else if (!isUtf8(line)) handlers.onBadLine('not-utf8', 'a line that is not UTF-8 was not sent', this.number);
    else handlers.onLine(line.toString().replace(/\r$/, ''), this.number);
  }
}

/** How long `end` waits for a slow reader of the output, milliseconds. */
const LAST_READER_MS = 1000;

export class Output {
  private waiting: { readonly drained: Promise<void>; readonly release: () => void } | undefined;
  private failed = false;
  private readonly otherListeners: ((error: Error) => void)[];

  /** @param onFailed called at the first error. Nothing is written afterwards */
  constructor(
    private readonly stream: Writable,
    private readonly onFailed: (error: NodeJS.ErrnoException) => void,
  ) {
    // Detach the stream's other error listeners, which would exit the process before the session is closed.
    this.otherListeners = stream.listeners('error') as ((error: Error) => void)[];
    stream.removeAllListeners('error').on('error', this.onError);
  }

  /** A promise that resolves when the output buffer has drained; undefined if the buffer is not full. */
  get drained(): Promise<void> | undefined {
    return this.waiting?.drained;
  }

  write(text: string): void {
    if (this.failed || this.stream.write(text) || this.waiting) return;
    let release = () => {};
    const drained = new Promise<void>((resolve) => {
      release = () => {
        this.waiting = undefined;
        resolve();
      };
    });
    this.waiting = { drained, release };
    this.stream.once('drain', release);
  }

  /** Waits briefly for the output to drain, then restores the stream's original error listeners. */
  async end(): Promise<void> {
    let late: NodeJS.Timeout | undefined;
    const timeout = new Promise<void>((resolve) => {
      late = setTimeout(resolve, LAST_READER_MS);
    });
    await Promise.race([this.drained, timeout]);
    clearTimeout(late);
    if (this.failed) return; // The error has been reported. The other listeners would report it again.
    this.stream.off('error', this.onError);
    for (const listener of this.otherListeners) this.stream.on('error', listener);
  }

  private readonly onError = (error: NodeJS.ErrnoException): void => {
    if (this.failed) return;
    this.failed = true;
    this.waiting?.release();
    this.onFailed(error);
  };
}
