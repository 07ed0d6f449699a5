/**
 * Log lines on standard error, in plain text or JSON, for whoever runs the cluster. `SYNOD_LOG` sets the lowest level
 * that is printed.
 */
import type { Writable } from 'node:stream';
import { thisMachine } from './machine';
import { Throttle } from './rate';

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof LEVELS)[number];

export const LOG_FORMATS = ['text', 'json'] as const;
export type LogFormat = (typeof LOG_FORMATS)[number];

let format: LogFormat = 'text';

/** Sets the format of all further log output of this process. */
export function setLogFormat(wanted: LogFormat): void {
  format = wanted;
}

/** Formats one log line as text or JSON. @param prefix precedes the text in the plain-text format */
function lineOf(part: string, level: LogLevel, text: string, prefix = part): string {
  if (format === 'text') return `${prefix}: ${text}\n`;
  const time = new Date(thisMachine.clock.wallMs()).toISOString();
  return `${JSON.stringify({ time, level, part, pid: thisMachine.pid, message: text })}\n`;
}

export type Logger = Record<LogLevel, (text: string) => void>;

/**
 * A logger that calls `write` with lines such as `server 1 warn: text`.
 * @param part the component that logs, such as `server 1`
 * @param min the minimum level; lower ones are dropped
 */
export function createLogger(part: string, min: LogLevel, write: (line: string) => void): Logger {
  const at = (level: LogLevel) => {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(min)) return () => {};
    const prefix = level === 'info' ? part : `${part} ${level}`;
    return (text: string) => write(lineOf(part, level, singleLine(text), prefix));
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** @returns undefined if no level has this name */
export function parseLogLevel(name: string | undefined): LogLevel | undefined {
  return LEVELS.find((level) => level === name);
}

/** Replaces control characters and line breaks by spaces, so that text from a peer cannot forge a log line. */
function singleLine(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it removes
  return text.replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]+/g, ' ');
}

/** The maximum of log output buffered for a slow reader. Lines beyond that are dropped. */
const MAX_WAITING_BYTES = 64 * 1024;

/** Standard error. It has a handle if it is a terminal or a pipe, and none if it is a file. */
type Output = Writable & { readonly _handle?: { setBlocking?(isBlocking: boolean): void } | null };

/**
 * Writes log lines. Never throws, blocks or buffers without bound, even if the reader stops, the terminal closes or the disk is
 * full. Lines that cannot be written are dropped, and a warning with their count precedes the next line that can be.
 */
export class LineOutput {
  private dropped = 0;
  private isWaiting = false;

  constructor(private readonly output: Output) {
    output.on('error', () => {});
  }

  write(text: string): void {
    if (this.output.writableLength + text.length > MAX_WAITING_BYTES) {
      this.dropped += 1;
      if (!this.isWaiting) this.output.once('drain', () => this.onDrain());
      this.isWaiting = true;
      return;
    }
    this.reportDropped();
    this.send(text, 1);
  }

  private onDrain(): void {
    this.isWaiting = false;
    this.reportDropped();
  }

  private reportDropped(): void {
    const { dropped } = this;
    this.dropped = 0;
    if (dropped > 0)
      this.send(lineOf('synod', 'warn', `${dropped} log lines before this one could not be written`), dropped);
  }

  /** @param lines how many lines are lost if this text cannot be written */
  private send(text: string, lines: number): void {
    // Make writes non-blocking, or Ctrl-S in the terminal would freeze the process. Repeat this before each write, because
    // another process that shares the pipe may have made it blocking again.
    this.output._handle?.setBlocking?.(false);
    this.output.write(text, (error) => {
      if (error) this.dropped += lines;
    });
  }
}

let standardError: LineOutput | undefined;

/** Writes to standard error without blocking. Drops the text if the reader is too far behind or gone. */
export function writeError(text: string): void {
  standardError ??= new LineOutput(process.stderr);
  standardError.write(text);
}

/** Prints a message to standard error regardless of SYNOD_LOG. The level appears only in the JSON format. */
export function announce(part: string, level: LogLevel, text: string): void {
  writeError(lineOf(part, level, text));
}

/** A log on standard error. SYNOD_LOG sets the lowest level. */
export function logOf(part: string): Logger {
  return createLogger(part, parseLogLevel(process.env.SYNOD_LOG) ?? 'info', writeError);
}

/** Logs at most one warning every `intervalMs`, with the number of warnings suppressed in between. */
export function warnEvery(intervalMs: number, log: Logger, clock = thisMachine.clock): (text: string) => void {
  const throttle = new Throttle(intervalMs);
  return (text) => {
    const heldBack = throttle.pass(clock.monotonicMs());
    if (heldBack === undefined) return;
    log.warn(heldBack > 0 ? `${text} (and ${heldBack} more since)` : text);
  };
}
