/** The trace of a run: a line for each event, and a hash of all events. */
import { crc32 } from 'node:zlib';
import { Digest } from '../../../src/chat/values/digest';

export class Trace {
  private readonly digest = new Digest();
  readonly lines: string[] = [];
  events = 0;

  /** If `keeps` is false, only the hash is computed. That is the usual case, as formatting the lines takes longer than the run itself. */
  constructor(readonly keeps: boolean) {}

  /** Adds an event, and its frames if it has any, to the hash. */
  add(atMs: number, host: string, what: string, frames: readonly Uint8Array[] = []): void {
    this.events += 1;
    this.digest
      .number(Math.round(atMs * 1000))
      .text(host)
      .text(what);
    for (const frame of frames) this.digest.number(frame.length).number(crc32(frame));
  }

  line(atMs: number, host: string, text: string): void {
    if (this.keeps) this.lines.push(`${atMs.toFixed(2).padStart(10)} ${host.padEnd(9)} ${text}`);
  }

  get hash(): string {
    return this.digest.hex();
  }
}

/** A failed check, which ends the run. */
export class Violation extends Error {
  override readonly name = 'Violation';
  constructor(
    readonly check: string,
    message: string,
  ) {
    super(`${check}: ${message}`);
  }
}
