/**
 * Paints a view on the terminal. It uses the library neo-blessed only for its screen buffer and for drawing the changed cells. The
 * library's layout and wrapping count UTF-16 units instead of terminal cells, so one message could misalign all rows after it.
 */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: escape sequences consist of control characters
import { PassThrough, type Writable } from 'node:stream';
import blessed, { type Widgets } from 'neo-blessed';
import type { View } from './screen';
import { cellsOf, cellsOfCharacter, DISPUTED_WIDTH, graphemes, RIGHT_TO_LEFT } from './state/cells';
import type { Size, WindowEffect } from './state/state';
import { CODES } from './view/links';
import { SGR, UNICODE_GLYPHS, withoutColours } from './view/style';

type Notification = Extract<WindowEffect, { readonly type: 'notify' }>;

/** Blessed's function for the width of a character. It is overridden, because blessed's table predates most emoji. */
interface BlessedUnicode {
  charWidth(text: string | number, at?: number): number;
}

/** One line of blessed's screen buffer: the attributes and the character of each cell. */
type Cells = [attributes: number, character: string][] & { dirty?: boolean };

/** Internal members of blessed's screen object that its type declarations leave out. */
interface Internals {
  leave(): void;
  enter(): void;
  alloc(): void;
  /** The screen content to draw next. Blessed compares it with `olines`, the content that it last drew. */
  readonly lines: Cells[];
  readonly olines: Cells[];
  readonly tput: { brokenACS: boolean };
  attrCode(sgr: string, attributes: number, initial: number): number;
  readonly program: { _write(text: string): void };
}

/**
 * The terminal modes that the window needs. Each pair is the sequence that sets a mode and the one that restores it.
 */
const MODES = [
  // Turn on bracketed paste and focus reports, and save the terminal's title so that it can be restored.
  ['\u001b[?2004h\u001b[?1004h\u001b[22;2t', '\u001b[?2004l\u001b[?1004l\u001b[23;2t'],
  // Put the keypad back in numeric mode, in which it types characters. Blessed switches it to application mode.
  ['\u001b>', ''],
  // Make xterm send Alt as an ESC prefix. At exit the previous setting is restored, not turned off, as other terminals default to on.
  ['\u001b[?1036s\u001b[?1036h', '\u001b[?1036r'],
  // Turn on xterm's modifyOtherKeys and kitty's keyboard protocol, which distinguish Shift-Enter from Enter. Old
  // terminals mistake the first sequence for a text style, so a style reset follows it.
  ['\u001b[>4;1m\u001b[m\u001b[>5u', '\u001b[>4m\u001b[m\u001b[<u'],
];
const MODES_ON = MODES.map(([on]) => on).join('');
const MODES_OFF = MODES.map(([, off]) => off).join('');
/** Enables click and wheel reports, in SGR encoding to support over 223 columns. Shift-drag still selects text. */
const MOUSE_ON = '\u001b[?1000h\u001b[?1006h';
const MOUSE_OFF = '\u001b[?1006l\u001b[?1000l';
const LINK = '\u001b]8;';
const NO_LINK = `${LINK};\u001b\\`;
const NOT_STRUCK = '\u001b[29m';
const NO_CODES = '\u001b[m';
/** Blessed has no dim or italic attribute, so such text is stored as blinking or invisible. `replaceCodes` converts it back. */
const SUBSTITUTES = { [SGR.dim]: '\u001b[5m', [SGR.italic]: '\u001b[8m' };
const BLINKING_CODE = /(?<=\u001b\[(?:[14];)*)5(?=(?:;\d+)*m)/g;
const INVISIBLE_CODE = /(?<=\u001b\[(?:[12457];)*)8(?=(?:;\d+)*m)/g;
/** Blessed's encoding of unstyled text: the default foreground and background colours, and no attributes. */
const PLAIN = (0x1ff << 9) | 0x1ff;
const CLEAR = '\u001b[m\u001b[H\u001b[2J';
const CURSOR_MOVE_BYTES = 4;
/**
 * Blessed does not support hyperlinks. So in its buffer, each cell of a link holds the link's number as well as the character, delimited by
 * these control characters. That makes blessed redraw the cell when its link changes. `replaceCodes` converts them to OSC 8 hyperlinks.
 */
const LINK_NUMBER = '\u0001';
const LINK_TEXT = '\u0002';
const LINK_STOP = '\u0004';
const LINK_MARKS = /\u0004?\u0001(\d+)\u0002|\u0004/g;
/** When the table of links grows past this size, it is cleared and the screen is redrawn. */
const MAX_LINKS = 1000;
/** The placeholder in the second cell of a wide character. Blessed outputs nothing for it. */
const COVERED = '\u0003';
/** Matches the code points that make a terminal join several emoji into one, or draw a symbol as a wide emoji. */
const JOINING = /\p{Cf}|\ufe0f|\u20e3|(?<=.)\p{Emoji_Modifier}/gu;

/** The fallback size if the terminal reports none or a single cell, as a serial line or a newly started container may. */
const DEFAULT_SIZE: Size = { columns: 80, rows: 24 };
/** The reported terminal size is capped at this, because each cell takes memory and a terminal may report any size. */
const LARGEST_SIZE: Size = { columns: 1000, rows: 500 };

export interface PainterOptions {
  readonly output: Writable & Partial<{ columns: number; rows: number }>;
  readonly unicode: boolean;
  /** Whether to send OSC 8 hyperlinks to the terminal. */
  readonly links: boolean;
  /** The terminal multiplexer, such as tmux or GNU screen, in which the window runs. See `multiplexerOf`. */
  readonly multiplexer?: 'screen' | 'other' | undefined;
}

export class Painter {
  private readonly screen: Widgets.Screen & Internals;
  private view: View | undefined;
  /** True between `restore` and `take`, while another program uses the terminal. */
  private isReleased = false;
  /** The title that was set for the terminal's window; '' for none. */
  private title = '';
  private hasMouse = false;
  /**
   * The last output of the plain view for copying text (F3); undefined while the normal view is shown.
   * A repaint with the same output is skipped. Set this to `CLEAR` to force the next repaint.
   */
  private bare: string | undefined;
  /** The OSC 8 sequence that opens each link on the screen, indexed by link number. */
  private links: string[] = [];

  constructor(private readonly options: PainterOptions) {
    (blessed as unknown as { unicode: BlessedUnicode }).unicode.charWidth = (text, at = 0) => {
      const code = typeof text === 'number' ? text : text.codePointAt(text.indexOf(LINK_TEXT) + 1 + at);
      return cellsOfCharacter(String.fromCodePoint(code ?? 32));
    };
    // Blessed reads the size from the stream at each resize, so clamp it in a listener that runs before blessed's.
    const { output } = options;
    output.prependListener('resize', this.boundSize);
    this.boundSize();
    this.screen = blessed.screen({
      input: new PassThrough() as never,
      output: output as never,
      terminal: terminalName(),
      smartCSR: false,
      fullUnicode: true,
      forceUnicode: options.unicode,
      warnings: false,
    } as Widgets.IScreenOptions) as unknown as Widgets.Screen & Internals;
    // Disable the alternate character set for line drawing, whose characters would appear as letters in tmux.
    this.screen.tput.brokenACS = true;
    const canvas = blessed.box({ parent: this.screen, top: 0, left: 0, width: '100%', height: '100%' });
    canvas.render = () => this.fill() as never;
    this.suppressRepaints();
    this.replaceCodes();
    this.setModes();
  }

  get size(): Size {
    return { columns: Number(this.screen.width), rows: Number(this.screen.height) };
  }

  /** Asks for the colour of the background (OSC 11). The answer arrives as input, so the terminal must be in raw mode. */
  askBackground(): void {
    const question = `\u001b]11;?${BELL}`;
    // GNU screen does not answer this query, so wrap it in a DCS sequence, which screen passes on to the real terminal.
    if (terminalName() !== 'linux') this.write(process.env.STY ? `\u001bP${question}\u001b\\` : question);
  }

  onResize(then: () => void): void {
    this.screen.on('resize', then);
  }

  paint(view: View): void {
    this.view = view;
    if (this.links.length > MAX_LINKS) {
      this.links = [];
      this.forget();
    }
    this.setTitle(view.windowTitle);
    this.setMouse(view.mouse);
    if (view.bare) return this.paintCopyView(view.bare);
    if (this.bare !== undefined) this.forget();
    this.screen.render();
    const { row, column } = view.cursor;
    this.screen.program.cup(this.size.rows - view.input.length + row, column);
    this.screen.program.showCursor();
    this.screen.program.flush();
  }

  /** Paints the copy view (F3). The terminal does the wrapping, so that a long line is copied without extra line breaks. */
  private paintCopyView(lines: readonly string[]): void {
    const { columns, rows } = this.size;
    const text = `${columns} ${rows}${CLEAR}${lines.join('\r\n')}`;
    if (text === this.bare) return;
    this.bare = text;
    this.screen.program.hideCursor();
    this.screen.program.flush();
    this.write(text.slice(text.indexOf(CLEAR)));
  }

  /** Makes the next paint write every cell, because another program may have written on the screen. */
  forget(): void {
    this.bare = undefined;
    this.screen.alloc();
    this.screen.program.clear();
  }

  /** Leaves the full-screen chat, and resets the terminal's modes, title and cursor. */
  restore(): void {
    if (this.isReleased) return;
    this.setMouse(false);
    this.write(MODES_OFF);
    this.title = '';
    this.screen.program.showCursor();
    this.screen.leave();
    this.screen.program.flush();
    this.isReleased = true;
  }

  /** Switches the terminal back to the full-screen chat, after `restore` has released it to another program. */
  take(): void {
    this.isReleased = false;
    this.screen.enter();
    this.forget();
    this.setModes();
  }

  destroy(): void {
    this.restore();
    this.screen.destroy();
    this.options.output.off('resize', this.boundSize);
  }

  private readonly boundSize = (): void => {
    const { output } = this.options;
    const { columns = 0, rows = 0 } = output;
    const size = columns * rows > 1 ? { columns, rows } : DEFAULT_SIZE;
    output.columns = Math.min(size.columns, LARGEST_SIZE.columns);
    output.rows = Math.min(size.rows, LARGEST_SIZE.rows);
  };

  /** Stops blessed from repainting after a resize while another program or the copy view (F3) is on the screen. */
  private suppressRepaints(): void {
    const { screen } = this;
    const alloc = screen.alloc.bind(screen);
    const render = screen.render.bind(screen);
    screen.alloc = () => {
      if (this.isReleased) return;
      alloc();
      // `alloc` clears the terminal, so the copy view (F3) must be rewritten even if the size has not changed.
      this.bare &&= CLEAR;
    };
    screen.render = () => this.isReleased || this.bare !== undefined || render();
  }

  /** Rewrites blessed's output to add the features that it lacks: dim text, italics and links. */
  private replaceCodes(): void {
    const { program } = this.screen;
    const write = program._write.bind(program);
    program._write = (text) => {
      let last = '';
      const linked = text
        .replaceAll(NOT_STRUCK + SGR.strike, '')
        .replace(BLINKING_CODE, '2')
        .replace(INVISIBLE_CODE, '3')
        .replace(LINK_MARKS, (_, number = '') => {
          const isSame = number === last;
          last = number;
          return isSame ? '' : (this.links[number] ?? NO_LINK);
        });
      write(linked);
    };
  }

  /** Fills all cells of the screen buffer from the view. */
  private fill(): void {
    const { view } = this;
    if (!view) return;
    const { layout } = view;
    const { columns, rows } = this.size;
    const left = layout.rooms > 0 ? layout.rooms + 1 : 0;
    const right = left + layout.conversation;
    this.fillRow(0, 0, columns, view.title);
    for (const [row, text] of view.banner.entries()) this.fillRow(1 + row, 0, columns, text);
    for (let row = 0; row < layout.height; row += 1) {
      const y = 1 + layout.banner + row;
      this.fillRow(y, 0, layout.rooms, view.rooms[row]);
      if (layout.rooms > 0) this.fillBar(y, left - 1, view.rooms[row]);
      this.fillRow(y, left, layout.conversation, view.conversation[row]);
      if (layout.people + layout.thread > 0) this.fillBar(y, right, view.conversation[row]);
      this.fillRow(y, right + 1, layout.people, view.people[row]);
      this.fillRow(y, right + 1, layout.thread, view.thread[row]);
    }
    const cluster = 1 + layout.banner + layout.height;
    for (const [row, text] of view.cluster.entries()) this.fillRow(cluster + row, 0, columns, text);
    const input = rows - view.input.length;
    this.fillRow(input - 1, 0, columns, view.status);
    for (const [row, text] of view.input.entries()) this.fillRow(input + row, 0, columns, text);
    this.closeGaps();
  }

  /**
   * Draws the vertical line that separates two panes. If the pane's row has right-to-left text, a direction mark is put
   * before the line, or the terminal would reorder the next pane's text along with it.
   */
  private fillBar(y: number, x: number, row = ''): void {
    const { unicode } = this.options;
    if (unicode && RIGHT_TO_LEFT.test(row)) this.fillRow(y, x - 1, 1, UNICODE_GLYPHS.directionStop);
    this.fillRow(y, x, 1, SGR.dim + (unicode ? '│' : '|'));
  }

  /**
   * Makes blessed also rewrite short runs of unchanged cells between changed ones, because a cursor move would take more bytes.
   * This also keeps words contiguous in a recording of the terminal.
   */
  private closeGaps(): void {
    for (const [y, line] of this.screen.lines.entries()) {
      const shown = this.screen.olines[y];
      if (!line.dirty || !shown) continue;
      let changed = Number.NEGATIVE_INFINITY;
      for (const [x, [attributes, character]] of line.entries()) {
        const before = shown[x];
        if (!before || (before[0] === attributes && before[1] === character)) continue;
        if (x - changed <= CURSOR_MOVE_BYTES) for (let at = changed + 1; at < x; at += 1) shown[at] = [0, ''];
        changed = x;
      }
    }
  }

  /** Fills exactly `width` cells of a line: truncates the row, or adds blanks. */
  private fillRow(y: number, left: number, width: number, row = ''): void {
    const line = this.screen.lines[y];
    if (!line) return;
    const end = Math.min(left + width, line.length);
    let attributes = PLAIN;
    let link = '';
    let isLink = false;
    let isStruck = false;
    let x = left;
    for (const part of (this.options.unicode ? row : row.replaceAll('…', '~').replaceAll('·', '-')).split(CODES)) {
      isStruck = part === SGR.strike || (isStruck && part !== SGR.reset);
      const shown = isLink ? this.asLink(attributes) : attributes;
      if (part.startsWith(LINK)) {
        link = this.numberOf(part);
        isLink = part !== NO_LINK;
      } else if (CODES.test(part)) attributes = this.attributesAfter(part, attributes);
      else for (const symbol of graphemes(part)) x = this.fillCell(line, x, end, shown, symbol, link, isStruck);
    }
    while (x < end) x = this.fillCell(line, x, end, PLAIN, ' ');
  }

  /** Assigns a number to a hyperlink's OSC 8 sequence. @returns the marker to store in the link's cells; '' for no link */
  private numberOf(sequence: string): string {
    if (sequence === NO_LINK || !this.options.links) return '';
    const known = this.links.indexOf(sequence);
    return `${LINK_NUMBER}${known < 0 ? this.links.push(sequence) - 1 : known}${LINK_TEXT}`;
  }

  /**
   * Returns the attributes for a link, which is underlined. Text that already has colours keeps them, because the link
   * colour may be unreadable on that background.
   */
  private asLink(attributes: number): number {
    const isPlain = (attributes & PLAIN) === PLAIN;
    const coloured = isPlain ? this.attributesAfter(this.view?.linkStyle ?? '', PLAIN) : attributes;
    return this.attributesAfter(SGR.underline, coloured);
  }

  private attributesAfter(sgr: string, attributes: number): number {
    // Underline instead of using italics in GNU screen, which shows italics in reverse video, like a mention.
    if (sgr === SGR.italic && this.options.multiplexer === 'screen')
      return this.attributesAfter(SGR.underline, attributes);
    const wanted = this.view?.coloured ? sgr : withoutColours(sgr);
    // Removing the colours may leave an empty style sequence. Skip it, because blessed would treat it as a reset of all styles.
    if (wanted === NO_CODES) return attributes;
    return this.screen.attrCode(SUBSTITUTES[wanted] ?? wanted, attributes, PLAIN);
  }

  /** Writes one grapheme, which may be several cells wide, into the screen buffer. @returns the column after it */
  private fillCell(
    line: Cells,
    x: number,
    end: number,
    attributes: number,
    symbol: string,
    link = '',
    isStruck = false,
  ): number {
    // A character and its combining marks share the same cells.
    const cells = cellsOf(symbol);
    if (x + cells > end) return x < end ? this.fillCell(line, x, end, PLAIN, ' ') : end;
    const [first = ''] = symbol;
    const isComposite = cells > cellsOfCharacter(first) || /\ufe0f|\u{e007f}/u.test(symbol);
    const isPinned = isComposite || DISPUTED_WIDTH.test(symbol);
    const text = isPinned ? this.pinned(symbol, x, cells) : symbol;
    // Blessed has no attribute left for strikethrough, so such a cell carries its own escape sequences.
    const drawn = isStruck ? `${SGR.strike}${text}${NOT_STRUCK}` : text;
    for (let at = 0; at < cells; at += 1) {
      const cell = line[x + at];
      const covered = isPinned ? toColumn(x + at + 1) : COVERED;
      const character = at > 0 ? covered : link === '' ? drawn : `${link}${drawn}${LINK_STOP}`;
      if (!cell || (cell[0] === attributes && cell[1] === character)) continue;
      cell[0] = attributes;
      cell[1] = character;
      line.dirty = true;
    }
    return x + cells;
  }

  /**
   * Returns the output for a grapheme whose width differs between terminals. It blanks the cells, draws the grapheme
   * and then moves the cursor to an absolute column, so that the rest of the row stays aligned (ADR 88). A multiplexer
   * or mosh redraws rows with its own widths, so there the parts of a composite emoji are drawn separately.
   */
  private pinned(symbol: string, x: number, cells: number): string {
    const { unicode, multiplexer } = this.options;
    const parts = this.view?.hasReportedBackground && !multiplexer ? symbol : symbol.replace(JOINING, '');
    return toColumn(x) + ' '.repeat(cells) + toColumn(x) + (unicode ? parts : '?') + toColumn(x + 1);
  }

  private setTitle(title: string): void {
    if (this.isReleased || title === this.title) return;
    this.title = title;
    if (terminalName() !== 'linux') this.write(`\u001b]2;${title.replace(JOINING, '')}\u0007`);
  }

  /**
   * Sets the terminal modes in `MODES`. Blessed's pending output is flushed first, because it changes the keypad mode
   * and switches to the alternate screen, and kitty keeps a separate keyboard mode for each screen.
   */
  private setModes(): void {
    this.screen.program.flush();
    this.write(MODES_ON);
  }

  private setMouse(on: boolean): void {
    if (this.isReleased || on === this.hasMouse) return;
    this.hasMouse = on;
    this.write(on ? MOUSE_ON : MOUSE_OFF);
  }

  /** Writes to the terminal directly, bypassing blessed's screen buffer. */
  write(text: string): void {
    this.options.output.write(text);
  }
}

function toColumn(x: number): string {
  return `\u001b[${x + 1}G`;
}

/** The terminal's name for blessed. Blessed does not know most terminals, and would use only 8 colours for them. */
function terminalName(): string {
  const name = process.env.TERM ?? '';
  return name === 'linux' ? name : 'xterm-256color';
}

/**
 * Whether to send hyperlinks (OSC 8). Most terminals without support ignore the sequence, but some print it; GCC excludes the
 * same ones. tmux passes links on since 3.4 and ignores them before; GNU screen never passes them on.
 */
export function takesLinks({ TERM = '', COLORTERM = '', VTE_VERSION, TMUX, STY }: NodeJS.ProcessEnv): boolean {
  if (STY) return false;
  if (TMUX) return true;
  if (Number(VTE_VERSION ?? FIRST_VTE) < FIRST_VTE || /^(gnome|xfce4)-terminal$/.test(COLORTERM)) return false;
  return !/^(|dumb|xterm|linux|vt\d.*|(screen|dvtm|eterm)\b.*)$/.test(TERM);
}

/**
 * Detects the terminal multiplexer in which the window runs. `TERM` is checked too, because it is passed on by ssh.
 * tmux counts as GNU screen if `TERM` says so, because it then imitates screen.
 */
export function multiplexerOf({ TERM = '', TMUX, STY, ZELLIJ }: NodeJS.ProcessEnv): PainterOptions['multiplexer'] {
  if (STY || TERM.startsWith('screen')) return 'screen';
  return TMUX || ZELLIJ || /^(tmux|dvtm)/.test(TERM) ? 'other' : undefined;
}

/** The first version of VTE, GNOME's terminal library, in which hyperlinks work: 0.50.1. */
const FIRST_VTE = 5001;

/** The sequence that puts a text on the clipboard of the terminal's machine (OSC 52). */
export function clipboardSequence(text: string): string {
  return `\u001b]52;c;${Buffer.from(text).toString('base64')}${BELL}`;
}

const BELL = '\u0007';

/**
 * The escape sequence for a notification. It always rings the bell. With the setting `desktop`, it also requests a desktop notification:
 * by OSC 777 in terminals that support nothing else, and otherwise by OSC 9. Sending both would show two notifications in some terminals.
 * @param environment used to identify the terminal
 */
export function notificationSequence({ how, title, text }: Notification, environment: NodeJS.ProcessEnv): string {
  if (how === 'off') return '';
  if (how === 'bell') return BELL;
  const { TERM = '', TMUX, VTE_VERSION } = environment;
  const knows777Only = TERM.startsWith('rxvt') || VTE_VERSION !== undefined;
  // In OSC 777 a semicolon ends the title, so replace those inside it.
  const description = knows777Only ? `777;notify;${title.replaceAll(';', ',')};${text}` : `9;${title}: ${text}`;
  const sequence = `\u001b]${description}${BELL}`;
  // tmux forwards sequences that it does not support only if they are wrapped in its passthrough sequence.
  const passed = TMUX ? `\u001bPtmux;${sequence.replaceAll('\u001b', '\u001b\u001b')}\u001b\\` : sequence;
  // Ring the bell too, because most terminals silently ignore desktop notifications.
  return passed + BELL;
}
