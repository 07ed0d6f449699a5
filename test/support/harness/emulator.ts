/** The terminal emulator on which tests and the pictures of the documentation read the window's screen. */
import {
  type ITerminalInitOnlyOptions,
  type ITerminalOptions,
  type IUnicodeVersionProvider,
  Terminal,
} from '@xterm/headless';

/**
 * Matches the characters that take two cells in a modern terminal. It does not use the client's width tables, because those are
 * under test.
 */
const WIDE =
  /[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6]/;
const WIDTHS: IUnicodeVersionProvider = {
  version: 'present',
  wcwidth(code) {
    const character = String.fromCodePoint(code);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0)) return 0;
    // Korean vowel and final jamo have no width either, as in the C library, xterm.js and tmux.
    if (code >= 0x300 && /[\p{Mn}\p{Me}\u1160-\u11ff\u200b-\u200f\u2060-\u2064\ufeff]/u.test(character)) return 0;
    const isSquareOrIdeograph = (code >= 0x1f200 && code < 0x1f266) || (code >= 0x20000 && code < 0x40000);
    return isSquareOrIdeograph || WIDE.test(character) || /\p{Emoji_Presentation}/u.test(character) ? 2 : 1;
  },
  charProperties(code, preceding) {
    const width = this.wcwidth(code);
    const joins = width === 0 && preceding !== 0;
    const shown = joins ? Math.max(width, (preceding >> 1) & 3) : width;
    return (shown << 1) | (joins ? 1 : 0);
  },
};

/**
 * Creates an emulator with the character widths of a modern terminal. By default, xterm.js has those of Unicode 6, in which an emoji takes
 * one cell. The window redraws only the cells that change, so with those widths it would leave parts of earlier rows on the screen.
 */
export function openEmulator(options: ITerminalOptions & ITerminalInitOnlyOptions): Terminal {
  const terminal = new Terminal({ ...options, allowProposedApi: true });
  terminal.unicode.register(WIDTHS);
  terminal.unicode.activeVersion = WIDTHS.version;
  return terminal;
}
