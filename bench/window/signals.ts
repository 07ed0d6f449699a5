/** Reports from the measured window to the benchmark, sent as escape sequences within its screen output. */

/** What is typed during a phase. */
export type Typing = 'messages' | 'back' | 'pages' | 'resizes';

export interface PhaseReport {
  readonly phase: string;
  /** Messages received per second. */
  readonly messagesPerSec: number;
  readonly keys: number;
  /** The longest time between two handled key presses, in milliseconds. */
  readonly longestGapMs: number;
  readonly p99GapMs: number;
  /** History messages fetched so far. */
  readonly earlierMessages: number;
  /** The size of the JavaScript heap after a garbage collection, in megabytes. */
  readonly heapMb: number;
  readonly residentMb: number;
}

export type Signal =
  | { readonly type: 'phase'; readonly phase: string; readonly typing: Typing }
  /** The phase is over, so typing and posting stop. */
  | { readonly type: 'rest' }
  | { readonly type: 'report'; readonly report: PhaseReport }
  | { readonly type: 'end' };

/** The start of each signal: an OSC escape sequence with an unassigned number, so that terminals ignore it. */
const START = '\u001b]5379;';
const END = '\u0007';

export function encodeSignal(signal: Signal): string {
  return START + JSON.stringify(signal) + END;
}

/** Extracts the benchmark's signals (escape sequences) from the window's output, even if a signal is split across chunks. */
export class SignalReader {
  private rest = '';

  read(chunk: string): readonly Signal[] {
    const parts = (this.rest + chunk).split(START);
    const last = parts.pop() ?? '';
    const found = parts.slice(1).map(decode);
    const isWhole = parts.length > 0 && last.includes(END);
    if (isWhole) found.push(decode(last));
    // Keep the end of this chunk, because it may hold the beginning of a signal that the next chunk completes.
    this.rest = parts.length > 0 && !isWhole ? START + last : last.slice(-START.length);
    return found;
  }
}

function decode(text: string): Signal {
  return JSON.parse(text.slice(0, text.indexOf(END))) as Signal;
}
