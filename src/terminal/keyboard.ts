/**
 * Reads the terminal: key presses, which Node decodes, and each paste as one text. neo-blessed gets a dummy stream instead,
 * because two decoders on one stream would take bytes from each other.
 */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: escape sequences consist of control characters
import { emitKeypressEvents } from 'node:readline';
import { PassThrough } from 'node:stream';
import type { ReadStream } from 'node:tty';
import type { Key, Mouse } from './state/keys';

/** If no input follows an ESC byte within this many milliseconds, it is the Escape key and not the start of a sequence. */
const ESCAPE_MS = 50;
/** The escape sequences that a terminal sends when it gains (true) or loses (false) the focus. */
const FOCUS: Readonly<Record<string, boolean>> = { '\u001b[I': true, '\u001b[O': false };
/** Matches the report of the background colour (OSC 11). It captures green's first digit if that is high, as green decides the brightness. */
const BACKGROUND = /\u001b\]11;rgba?:\w+\/([89a-f])?/i;
/** A paste is truncated at this length, which is more than any message may have. */
const MAX_PASTE = 1024 * 1024;
const [PASTE_START, PASTE_END] = ['\u001b[200~', '\u001b[201~'];
/**
 * Detects a paste in terminals without bracketed paste (findings/screen-and-dvtm.sh), where each line would otherwise be posted.
 * Five lines in one read cannot be typed, so they start a paste, which ends after `PAUSE_MS` without input.
 */
const FIVE_LINES = /^\r*(?:[^\r]+\r+){5}/;
const PAUSE_MS = 50;

/** Matches a terminal's control strings (OSC, DCS and the like), such as title and colour reports, with their terminator. */
const STRINGS = /\u001b[\]P^_X][^\u0007\u001b]*(?:\u0007|\u001b\\)/g;
const SEQUENCES = /\u001b\[(?!\[)[0-?]*[ -/]*[@-~]/g;
/** The escape sequences that Node's key decoder recognizes. It would report the tail of any other as typed text. */
const KNOWN = /^\u001b\[(?:\d\d?(?:;\d)?[~^$]|\d{3}~|(?:(?:\d;)?\d)?[A-Za-z])$/;
/** Enter with Shift or Alt, from terminals that distinguish it from Enter. */
const LINE_BREAK = /^\u001b\[(?:27;[234];13~|13;[234]u)$/;
/** Matches a mouse report with its button, column and row: in SGR encoding, or as three characters in the older X10 encoding. */
const MOUSE = /\u001b\[(?:<(\d+);(\d+);(\d+)([Mm])|M([\s\S]{3}))/g;
const WHEEL: Readonly<Record<number, Mouse['type']>> = { 64: 'wheel-up', 65: 'wheel-down' };
const LEFT = 0;
/** The button number with which the X10 mouse encoding reports the release of any button. */
const RELEASED = 3;
const ALT_ENTER = '\u001b\r';

export interface KeyboardHandlers {
  onKey(key: Key): void;
  onMouse(mouse: Mouse): void;
  onPaste(text: string): void;
  /** The terminal got or lost the focus. */
  onFocus(focused: boolean): void;
  /** The terminal reported the colour of its background. */
  onBackground(isLight: boolean): void;
  /** Called when the terminal has closed. */
  onEnd(): void;
}

/** Reads keys, mouse events and pastes from the terminal, which is in raw mode between `start` and `stop`. */
export class Keyboard {
  private readonly keys = new PassThrough();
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
    // Pass a stand-in for a readline interface: the key decoder reads only this option from it.
    emitKeypressEvents(this.keys, { escapeCodeTimeout: ESCAPE_MS } as never);
    this.keys.on('keypress', (_: string | undefined, key: Key) => {
      if (key.name === 'paste-start') this.pasted = '';
      else if (key.name === 'paste-end') this.endPaste();
      else if (this.pasted === undefined) this.onKey(key);
      else if (this.pasted.length < MAX_PASTE) this.pasted += key.sequence ?? '';
    });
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
    this.input.off('data', this.onData);
    this.input.pause();
  }

  private onKey(key: Key): void {
    const focused = FOCUS[key.sequence ?? ''];
    if (focused === undefined) this.handlers.onKey(key);
    else this.handlers.onFocus(focused);
  }

  private readonly onData = (chunk: Buffer) => {
    const background = BACKGROUND.exec(chunk.toString('latin1'));
    if (background) this.handlers.onBackground(background[1] !== undefined);
    const text = keysIn(this.withoutMouse(chunk.toString('latin1')));
    if (this.pause) this.pause.refresh();
    else if (this.pasted === undefined && !text.includes('\u001b') && FIVE_LINES.test(text)) {
      this.keys.write(PASTE_START);
      this.pause = setTimeout(this.onPause, PAUSE_MS);
    }
    this.keys.write(Buffer.from(text, 'latin1'));
  };

  /** Passes the mouse reports in the input to `onMouse` and removes them. Input within a paste is left unchanged. */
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
        // Still a click if the pointer moved by one column between press and release.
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
 * Removes escape sequences that are not known keys, such as terminal reports. A sequence split across two reads is kept.
 * @param chunk raw bytes, decoded as Latin-1
 */
export function keysIn(chunk: string): string {
  if (!chunk.includes('\u001b')) return chunk;
  return chunk
    .replace(STRINGS, '')
    .replace(SEQUENCES, (sequence) => (LINE_BREAK.test(sequence) ? ALT_ENTER : KNOWN.test(sequence) ? sequence : ''));
}
