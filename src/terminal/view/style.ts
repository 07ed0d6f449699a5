/** The colours, text styles (SGR escape sequences) and symbols with which the terminal window is drawn. */

import type { CardColor } from '../../chat/values/cards';
import { colourNumber } from '../../client/text/events';
import type { ThemeName } from '../../config/preferences';
import type { WindowState } from '../state/state';

export const SGR = {
  reset: '\u001b[0m',
  bold: '\u001b[1m',
  dim: '\u001b[2m',
  italic: '\u001b[3m',
  underline: '\u001b[4m',
  reverse: '\u001b[7m',
  strike: '\u001b[9m',
  red: '\u001b[31m',
  /** Bold white on red, for warnings that the user must not overlook. */
  loud: '\u001b[1;37;41m',
};

/** Removes the colours from a style. A coloured background becomes reverse, so that it is still visible. */
export function withoutColours(sgr: string): string {
  const codes = (sgr.match(/\d+/g) ?? []).map(Number);
  const plain = codes.map((code) => (isBackground(code) ? 7 : code)).filter((code) => code < 30);
  return `\u001b[${plain.join(';')}m`;
}

function isBackground(code: number): boolean {
  return (code >= 40 && code < 49) || (code >= 100 && code < 108);
}

/** The colours of a QR code, which a camera must read in any theme. */
export const BLACK_ON_WHITE = '\u001b[30;107m';

/** The symbols that the window draws. `ASCII_GLYPHS` replaces them on terminals without Unicode. */
export const UNICODE_GLYPHS = {
  /** The marks for an unconfirmed post: queued, sent, refused, and written before the cluster was restored from a backup. */
  queued: '◦',
  sent: '…',
  failed: '✗',
  past: '?',
  /** The prefix of wrapped rows that are not indented like a message's text, so that they cannot pass for a heading. */
  continued: '┊',
  /** The prefix of the quotation above a reply. */
  quoted: '┌',
  /** The prefix of a thread's summary. */
  thread: '└',
  /** The prefixes of a line of code, a block quotation, and a list item. */
  code: '│',
  quotation: '▎',
  bullet: '•',
  /** The prefixes of an open and a finished task. */
  task: '☐',
  done: '✓',
  rule: '─',
  /** Where the line between two panes meets their titles. */
  junction: '┬',
  /**
   * A blank character that counts as a left-to-right letter. VTE terminals reverse everything between two right-to-left
   * words in a row. Without this character, a message could swap places with a name in the member list.
   */
  directionStop: '\u2800',
  /** The bar at the left edge of a card, and the signs that accompany a red, yellow or green card. */
  bar: '▌',
  red: '✗',
  yellow: '⚠',
  green: '✓',
  /** Marks a room whose firing alerts need no response. One with unowned alerts is marked with `red`. */
  firing: '○',
  /** In a timeline of shifts: a handover, and the fill of the user's own shifts. */
  handover: '│',
  ownShift: '█',
  /** The suffixes of a private and a muted room's name. */
  private: '◆',
  muted: '⊘',
  favourite: '★',
  /** Marks the selected message, or the target of `/goto`. */
  highlighted: '▸',
  /** Marks a room with an unsent draft. */
  draft: '✎',
  /** Mark the first and last visible row if there are more rows. */
  moreAbove: '↑',
  moreBelow: '↓',
  moreAround: '↕',
};

export type Glyphs = Readonly<typeof UNICODE_GLYPHS>;

/** The scroll arrow for visible row `at` of a list that shows `height` of its `total` rows, starting at `first`; '' for none. */
export function moreMark(at: number, first: number, height: number, total: number, glyphs: Glyphs): string {
  const isMoreAbove = at === 0 && first > 0;
  const isMoreBelow = at === height - 1 && first + height < total;
  if (isMoreAbove) return isMoreBelow ? glyphs.moreAround : glyphs.moreAbove;
  return isMoreBelow ? glyphs.moreBelow : '';
}

export const ASCII_GLYPHS: Glyphs = {
  queued: '-',
  sent: '.',
  failed: 'x',
  past: '?',
  continued: '|',
  quoted: '/',
  thread: '\\',
  code: ':',
  quotation: '>',
  bullet: '-',
  task: '[ ]',
  done: '[x]',
  rule: '-',
  junction: '+',
  directionStop: ' ',
  bar: '#',
  red: 'x',
  yellow: '!',
  green: '+',
  firing: 'o',
  handover: '|',
  ownShift: '#',
  private: '(p)',
  muted: '(m)',
  favourite: '+',
  highlighted: '>',
  draft: '*',
  moreAbove: '^',
  moreBelow: 'v',
  moreAround: ':',
};

/** The escape sequences for a theme's colours. Cards, code, links and mentions all use the same few colours. */
type Palette = Readonly<Record<CardColor | 'purple' | 'code', string> & { nicks: readonly string[] }>;

/**
 * Builds a palette from the terminal's colour numbers.
 * @param hues red, yellow, green, blue, purple, the colour of code, and gray, in this order. A missing colour is drawn
 * as plain text.
 */
function palette(hues: readonly number[], nicks: readonly number[]): Palette {
  // The palette has no true colours, because GNU screen and dvtm show those as bold and blinking text.
  const sgr = (colour: number) => `\u001b[${colour < 8 ? 30 + colour : colour < 16 ? 82 + colour : `38;5;${colour}`}m`;
  const [red = '', yellow = '', green = '', blue = '', purple = '', code = '', gray = ''] = hues.map(sgr);
  return { red, yellow, green, blue, purple, code, gray, nicks: nicks.map(sgr) };
}

export const PALETTES: Readonly<Record<ThemeName, Palette>> = {
  // Medium tones that are readable on both dark and light, for a terminal that does not report its background.
  auto: palette([167, 136, 29, 32, 134, 137, 244], [29, 30, 32, 64, 68, 98, 100, 132, 134, 136, 166, 167, 169]),
  dark: palette([203, 220, 114, 75, 176, 180, 247], [39, 43, 78, 110, 117, 141, 150, 173, 179, 183, 204, 208, 221]),
  light: palette([160, 94, 22, 26, 91, 23, 242], [19, 22, 23, 25, 27, 54, 57, 58, 61, 88, 92, 94, 124, 127, 161]),
  '16': palette([9, 3, 2, 6, 13, 3], [2, 3, 6, 9, 10, 11, 12, 13, 14]),
  // Of the 16 colours, common terminals have only red, blue and magenta dark enough for a white background.
  '16-light': palette([1, 5, 4, 4, 5, 5], [1, 4, 5]),
  none: palette([], []),
};

/** Chooses the colour theme from the user's preference and the terminal's background. */
export function themeOf({ chat: { preferences }, background }: WindowState): ThemeName {
  if (preferences.theme === 'auto') return background ?? 'auto';
  return preferences.theme === '16' && background === 'light' ? '16-light' : preferences.theme;
}

/** The backgrounds of the badges in a card's colours. */
export const BADGES: Readonly<Record<CardColor, string>> = {
  red: SGR.loud,
  yellow: '\u001b[30;43m',
  green: '\u001b[30;42m',
  blue: '\u001b[30;46m',
  gray: SGR.reverse,
};

/** The style of the status line: a gray bar where the terminal has 256 colours. */
export function statusStyle(theme: ThemeName): string {
  if (theme === 'light') return '\u001b[38;5;236m\u001b[48;5;253m';
  return theme === 'dark' || theme === 'auto' ? '\u001b[38;5;252m\u001b[48;5;237m' : SGR.reverse;
}

/**
 * The escape sequence for a nick's colour.
 * @param nicks the room's members, who get distinct colours where possible
 */
export function colourOf(nick: string, theme: ThemeName, nicks: readonly string[] = []): string {
  const colours = PALETTES[theme].nicks;
  return colours[colourNumber(nick, nicks, colours.length)] ?? '';
}
