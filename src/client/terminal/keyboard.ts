/**
 * Reads the terminal: key presses, which Node decodes, and each paste as one text. neo-blessed gets a dummy stream instead,
 * because two decoders on one stream would take bytes from each other.
 */
import { emitKeypressEvents } from 'node:readline';
import { PassThrough } from 'node:stream';
import type { ReadStream } from 'node:tty';
import type { Key, Mouse } from './input/keys';

/** An escape character with no other character after it for this long is the Escape key, milliseconds. */
const ESCAPE_MS = 50;
/** What the terminal sends when it gets or loses the focus. */
const FOCUS: Readonly<Record<string, boolean>> = { '\u001b[I': true, '\u001b[O': false };
/** The most bytes of a paste. No message may have so many. */
const MAX_PASTE = 1024 * 1024;
const [PASTE_START, PASTE_END] = ['\u001b[200~', '\u001b[201~'];
/**
 * Some terminals do not mark pastes (findings/screen-and-dvtm.sh): each line would be sent. Nobody types five lines
 * between two reads, so they are a paste, and what follows without a pause belongs to it.
 */
const FIVE_LINES = /^\r*(?:[^\r]+\r+){5}/;
const PAUSE_MS = 50;

/** Titles, colours and answers that a terminal sends, up to their end. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the sequences are made of them
const STRINGS = /\u001b[\]P^_X][^\u0007\u001b]*(?:\u0007|\u001b\\)/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above
const SEQUENCES = /\u001b\[(?!\[)[0-?]*[ -/]*[@-~]/g;
/** Sequences that Node's decoder knows. It would take the rest of any other one for typed text. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above
const KNOWN = /^\u001b\[(?:\d\d?(?:;\d)?[~^$]|\d{3}~|(?:(?:\d;)?\d)?[A-Za-z])$/;
/** Enter with Shift or Alt, from terminals that distinguish it from Enter. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above
const LINE_BREAK = /^\u001b\[(?:27;[234];13~|13;[234]u)$/;
/**
 * A button or the wheel: its number, the column and the row. Terminals that do not know the first form send them as three
 * characters.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above
const MOUSE = /\u001b\[(?:<(\d+);(\d+);(\d+)([Mm])|M([\s\S]{3}))/g;
const WHEEL: Readonly<Record<number, Mouse['type']>> = { 64: 'wheel-up', 65: 'wheel-down' };
const LEFT = 0;
/** In the second form, this is the number of any button that is released. */
const RELEASED = 3;
const ALT_ENTER = '\u001b\r';

export interface KeyboardHandlers {
  onKey(key: Key): void;
  onMouse(mouse: Mouse): void;
  onPaste(text: string): void;
  /** The terminal got or lost the focus. */
  onFocus(focused: boolean): void;
  /** The terminal is gone. */
  onEnd(): void;
}

/** Switches the raw mode on and off, and reads while it is on. */
export class Keyboard {
  private readonly keys = new PassThrough();
  /** The paste that is being read. */
  private pasted: string | undefined;
  private reading = false;
  /** The cell in which the left button was pressed. */
  private pressed: Pick<Mouse, 'row' | 'column'> | undefined;
  /** The timer that ends a paste if the terminal did not mark it. */
  private pause: NodeJS.Timeout | undefined;

  constructor(
    private readonly input: ReadStream,
    private readonly handlers: KeyboardHandlers,
  ) {
    // The decoder reads this one option of a readline interface.
    emitKeypressEvents(this.keys, { escapeCodeTimeout: ESCAPE_MS } as never);
    this.keys.on('keypress', (_: string | undefined, key: Key) => {
      if (key.name === 'paste-start') this.pasted = '';
      else if (key.name === 'paste-end') this.endPaste();
      else if (this.pasted === undefined) this.onKey(key);
      else if (this.pasted.length < MAX_PASTE) this.pasted += key.sequence ?? '';
    });
    // These listeners stay: a terminal that is gone reports an error for everything, even for leaving the raw mode.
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
   * Stops reading without changing the terminal's mode. For a terminal that is gone or belongs to another program: the system
   * stops a background process that sets the mode. Node restores the mode when the process ends.
   */
  abandon(): void {
    this.reading = false;
    this.input.off('data', this.onData);
    this.input.pause();
  }

  private onKey(key: Key): void {
    const focused = FOCUS[key.sequence ?? ''];
    if (focused === undefined) this.handlers.onKey(key);
    else this.handlers.onFocus(focused);
  }

  private readonly onData = (chunk: Buffer) => {
    const text = keysIn(this.withoutMouse(chunk.toString('latin1')));
    if (this.pause) this.pause.refresh();
    else if (this.pasted === undefined && !text.includes('\u001b') && FIVE_LINES.test(text)) {
      this.keys.write(PASTE_START);
      this.pause = setTimeout(this.onPause, PAUSE_MS);
    }
    this.keys.write(Buffer.from(text, 'latin1'));
  };

  /** Reports what the mouse did, and leaves it out. In a paste, nobody clicked. */
  private withoutMouse(chunk: string): string {
    if (this.pasted !== undefined || chunk.includes(PASTE_START)) return chunk;
    return chunk.replace(MOUSE, (_, ...[button, column, row, end, short]: string[]) => {
      const codes = short
        ? [...short].map((character) => character.charCodeAt(0) - 32)
        : [button, column, row].map(Number);
      const [what = 0, x = 1, y = 1] = codes;
      const wheel = WHEEL[what];
      const at = { row: y - 1, column: x - 1 };
      const { pressed } = this;
      if (wheel) this.handlers.onMouse({ type: wheel, ...at });
      else if (end === 'm' || what === RELEASED) {
        // A hand may slip by a cell.
        const isClick = pressed?.row === at.row && Math.abs(pressed.column - at.column) <= 1;
        if (pressed) this.handlers.onMouse({ type: isClick ? 'click' : 'drag', ...pressed });
        this.pressed = undefined;
      } else this.pressed = what === LEFT ? at : undefined;
      return '';
    });
  }

  private readonly onPause = () => {
    this.pause = undefined;
    this.keys.write(PASTE_END);
  };

  private readonly onEnd = () => {
    if (this.reading) this.handlers.onEnd();
  };

  private endPaste(): void {
    const text = this.pasted;
    this.pasted = undefined;
    if (text) this.handlers.onPaste(text);
  }
}

/**
 * Leaves out what is neither text nor a known key, such as reports of the terminal. A sequence that comes in two parts
 * stays as it is. @param chunk bytes, one in each character
 */
export function keysIn(chunk: string): string {
  if (!chunk.includes('\u001b')) return chunk;
  return chunk
    .replace(STRINGS, '')
    .replace(SEQUENCES, (sequence) => (LINE_BREAK.test(sequence) ? ALT_ENTER : KNOWN.test(sequence) ? sequence : ''));
}
