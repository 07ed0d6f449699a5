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
  /** Measured after a garbage collection. */
  readonly heapMb: number;
  readonly residentMb: number;
}

export type Signal =
  | { readonly type: 'phase'; readonly phase: string; readonly typing: Typing }
  /** The phase is over, so typing and posting stop. */
  | { readonly type: 'rest' }
  | { readonly type: 'report'; readonly report: PhaseReport }
  | { readonly type: 'end' };

/** An OSC sequence with an unassigned number, which terminals ignore. */
const START = '\u001b]5379;';
const END = '\u0007';

export function encodeSignal(signal: Signal): string {
  return START + JSON.stringify(signal) + END;
}

/** Finds signals in what a window writes, however it is cut into chunks. */
export class SignalReader {
  private rest = '';

  read(chunk: string): readonly Signal[] {
    const parts = (this.rest + chunk).split(START);
    const last = parts.pop() ?? '';
    const found = parts.slice(1).map(decode);
    const isWhole = parts.length > 0 && last.includes(END);
    if (isWhole) found.push(decode(last));
    // The beginning of a signal may be at the end of a chunk.
    this.rest = parts.length > 0 && !isWhole ? START + last : last.slice(-START.length);
    return found;
  }
}

function decode(text: string): Signal {
  return JSON.parse(text.slice(0, text.indexOf(END))) as Signal;
}
