/**
 * Reads the terminal's input and splits it into keys, mouse events, pastes and reports (the terminal's answers to
 * queries, such as its background colour). An escape sequence may be spread over several reads.
 *
 * The screen library, neo-blessed, is given a dummy input stream, because two decoders on one stream would take bytes
 * from each other.
 */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: escape sequences consist of control characters
import { StringDecoder } from 'node:string_decoder';
import type { ReadStream } from 'node:tty';
import { keyOf } from './key-sequences';
import type { Key, Mouse } from './state/keys';

/** If no input follows an ESC byte within this many milliseconds, it is the Escape key and not the start of a sequence. */
const ESCAPE_MS = 50;
/** How long to wait for the rest of a sequence that has clearly begun, in milliseconds. */
const SEQUENCE_MS = 1000;
/** The escape sequences that a terminal sends when it gains (true) or loses (false) the focus. */
const FOCUS: Readonly<Record<string, boolean>> = { '\u001b[I': true, '\u001b[O': false };
/**
 * Matches the terminal's report of its background colour (OSC 11). The group matches only if the green component is at
 * least half of its maximum. Green dominates brightness, so that means a light background.
 */
const BACKGROUND = /^\u001b\]11;rgba?:\w+\/([89a-f])?/i;
/** A paste is truncated at this length, which is more than any message may have. */
const MAX_PASTE = 1024 * 1024;
const PASTE_START = '\u001b[200~';
const PASTE_END = '\u001b[201~';
/**
 * Detects a paste in terminals without bracketed paste, such as dvtm, where each line would otherwise be posted.
 * Five lines in one read cannot be typed, so they start a paste, which ends after `PAUSE_MS` without input.
 */
const FIVE_LINES = /^\r*(?:[^\r]+\r+){5}/;
const PAUSE_MS = 50;

/**
 * Matches the next unit at the start of the input: a key, a report or a character. Each byte is one character
 * (Latin-1).
 */
const PART = anyOf(
  // A control string (OSC, DCS and the like), such as a report of the title or of a colour.
  /\u001b(?:\]\d|P[!>\d]|_G)[ -\u00ff]*(?:\u0007|\u001b\\)/,
  // A mouse report in the X10 encoding, and the Linux console's function keys.
  /\u001b\[(?:M[^\u001b]{3}|\[[A-E])/,
  // rxvt's sequences for keys with Shift or Alt. Only these may start with two ESC bytes; otherwise the first one is the Esc key.
  /\u001b\[\d\$|\u001b\u001b(?:[[O][A-D]|\[\d~)/,
  // Any other control sequence, including one that a control character cuts short.
  /\u001b(?:\[[ -?]*[@-~]?|O[0-?]*[@-~]?)/,
  // A character, with or without Alt.
  /\u001b?(?:[\u00c2-\u00f4][\u0080-\u00bf]{0,3}|[^\u001b])|\u001b/,
);
/** Matches input that could be either a complete key press (Esc or Alt-_) or the start of a longer escape sequence. */
const AMBIGUOUS = /^\u001b[\u001b_]?$/;
/** Matches input that ends in the middle of an escape sequence of `PART`, so that the rest must be waited for. */
const UNFINISHED = anyOf(
  /\u001b(?:[\]P]|(?:\]\d|P[!>\d]|_G)[ -\u00ff]*\u001b?)$/,
  /\u001b\[(?:M[^\u001b]{0,2}|\[)$/,
  /\u001b\u001b?(?:\[[ -?]*|O[0-?]*)$/,
);
/**
 * Matches the rest of an escape sequence whose ESC byte arrived so much earlier that it was taken for the Escape key. A
 * person cannot type these characters fast enough for them to arrive in one read.
 */
const LATE_REPORT = /^(?:\[(?:[<?>\d][\d;:]*\$?[A-Za-z~])|(?:\[[ABIO]|O[AB])(?:$|\u001b)|\]\d+;|P>\|)/;
/** Matches three or more equal arrow keys in one read, which a terminal without mouse reports sends for the wheel. */
const WHEEL_AS_ARROWS = /^(\u001b[[O][AB])\1{2,}/;
/** Matches a mouse report with its button, column and row: in SGR encoding, or as three characters in the older X10 encoding. */
const MOUSE = /^\u001b\[(?:<(\d+);(\d+);(\d+)([Mm])|M(.{3}))$/s;
const WHEEL: Readonly<Record<number, Mouse['type']>> = { 64: 'wheel-up', 65: 'wheel-down' };
/** The bits that Shift, Alt and Ctrl add to a mouse button's number. */
const MODIFIERS = 4 | 8 | 16;
const LEFT = 0;
/** The button number with which the X10 mouse encoding reports the release of any button. */
const RELEASED = 3;

export interface KeyboardHandlers {
  onKey(key: Key): void;
  onMouse(mouse: Mouse): void;
  onPaste(text: string): void;
  /** The terminal got or lost the focus. */
  onFocus(focused: boolean): void;
  onBackground(isLight: boolean): void;
  /** Called when the terminal has closed. */
  onEnd(): void;
}

/** Reads keys, mouse events and pastes from the terminal, which is in raw mode between `start` and `stop`. */
export class Keyboard {
  private readonly utf8 = new StringDecoder();
  /** The start of a sequence whose rest has not arrived, and the timer that ends the wait for it. */
  private unread = '';
  private waiting: NodeJS.Timeout | undefined;
  /** Whether the last read ended with an ESC that was taken for the Escape key. */
  private wasEscape = false;
  /** The paste that is being read. */
  private pasted: string | undefined;
  private reading = false;
  /** The cell in which the left button was pressed. */
  private pressed: Pick<Mouse, 'row' | 'column'> | undefined;
  /** In terminals without bracketed paste, this timer ends a paste once input has paused. */
  private pause: NodeJS.Timeout | undefined;

  constructor(
    private readonly input: ReadStream,
    private readonly handlers: KeyboardHandlers,
  ) {
    // Never remove these listeners: a closed terminal emits an error for every operation, even for leaving raw mode.
    input.on('error', this.onEnd);
    input.on('end', this.onEnd);
  }

  start(): void {
    this.reading = true;
    this.input.setRawMode(true);
    this.input.on('data', this.onData);
    this.input.resume();
  }

  /** Stops reading, and leaves the terminal's raw mode. */
  stop(): void {
    this.abandon();
    if (this.input.isTTY) this.input.setRawMode(false);
  }

  /**
   * Stops reading without leaving raw mode, for a terminal that is closed or used by another program: a background process that
   * sets the mode is suspended by the kernel. Node restores the mode at exit.
   */
  abandon(): void {
    this.reading = false;
    this.unread = '';
    clearTimeout(this.waiting);
    this.input.off('data', this.onData);
    this.input.pause();
  }

  private readonly onData = (chunk: Buffer) => {
    const text = chunk.toString('latin1');
    if (this.pause) this.pause.refresh();
    else if (this.pasted === undefined && !text.includes('\u001b') && FIVE_LINES.test(text)) {
      this.pasted = '';
      this.pause = setTimeout(() => this.endPaste(), PAUSE_MS);
    }
    clearTimeout(this.waiting);
    this.unread += this.wasEscape && LATE_REPORT.test(text) ? `\u001b${text}` : text;
    this.wasEscape = false;
    while (this.unread !== '' && !AMBIGUOUS.test(this.unread) && !UNFINISHED.test(this.unread)) this.readPart();
    if (this.unread !== '' && this.pasted === undefined)
      this.waiting = setTimeout(this.onSilence, AMBIGUOUS.test(this.unread) ? ESCAPE_MS : SEQUENCE_MS);
  };

  private readonly onSilence = () => {
    // The rest of the escape sequence did not arrive in time. Treat one or two bytes as Esc or as a key with Alt. Drop anything
    // longer, because it is a truncated sequence.
    if (this.unread.length > 2) this.unread = '';
    this.wasEscape = this.unread.endsWith('\u001b');
    while (this.unread !== '') this.readPart();
  };

  private readPart(): void {
    const arrows = WHEEL_AS_ARROWS.exec(this.unread)?.[0];
    const part = arrows ?? (PART.exec(this.unread)?.[0] as string);
    this.unread = this.unread.slice(part.length);
    const mouse = MOUSE.exec(part);
    const focused = FOCUS[part];
    const background = BACKGROUND.exec(part);
    if (part === PASTE_START) this.pasted ??= '';
    else if (part === PASTE_END) this.endPaste();
    else if (this.pasted !== undefined) {
      if (this.pasted.length < MAX_PASTE && !part.startsWith('\u001b')) this.pasted += this.decode(part);
    } else if (arrows)
      this.handlers.onMouse({ type: part.endsWith('A') ? 'wheel-up' : 'wheel-down', row: 0, column: Infinity });
    else if (mouse) this.onMouse(mouse);
    else if (background) this.handlers.onBackground(background[1] !== undefined);
    else if (focused !== undefined) this.handlers.onFocus(focused);
    else {
      const text = this.decode(part);
      const key = text && keyOf(text);
      if (key) this.handlers.onKey(key);
    }
  }

  /** Decodes bytes as UTF-8. Returns '' for an incomplete character, whose remaining bytes come with the next read. */
  private decode(part: string): string {
    return this.utf8.write(Buffer.from(part, 'latin1'));
  }

  private onMouse([, button, column, row, end, short]: RegExpExecArray): void {
    const codes = short
      ? [...short].map((character) => character.charCodeAt(0) - 32)
      : [button, column, row].map(Number);
    const [what = 0, x = 1, y = 1] = codes;
    const wheel = WHEEL[what & ~MODIFIERS];
    const at = { row: y - 1, column: x - 1 };
    const { pressed } = this;
    if (wheel) this.handlers.onMouse({ type: wheel, ...at });
    else if (end === 'm' || what === RELEASED) {
      // A press and a release count as a click even if the pointer has moved by one column between them.
      const isClick = pressed?.row === at.row && Math.abs(pressed.column - at.column) <= 1;
      if (pressed) this.handlers.onMouse({ type: isClick ? 'click' : 'drag', ...pressed });
      this.pressed = undefined;
    } else this.pressed = what === LEFT ? at : undefined;
  }

  private readonly onEnd = () => {
    if (this.reading) this.handlers.onEnd();
  };

  private endPaste(): void {
    const text = this.pasted;
    this.pasted = undefined;
    this.pause = undefined;
    if (text) this.handlers.onPaste(text);
  }
}

function anyOf(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(`^(?:${patterns.map(({ source }) => source).join('|')})`);
}
