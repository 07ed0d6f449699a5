/** Colours and glyphs. */

import type { CardColor } from '../../chat/values/cards';
import { colourNumber } from '../../client/text/events';
import type { ThemeName } from '../../config/preferences';

export const SGR = {
  reset: '\u001b[0m',
  bold: '\u001b[1m',
  dim: '\u001b[2m',
  italic: '\u001b[3m',
  reverse: '\u001b[7m',
  strike: '\u001b[9m',
  red: '\u001b[31m',
  /** White on red, for what must not be overlooked. */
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

/** The symbols that the window draws. `ASCII_GLYPHS` replaces them on terminals without Unicode. */
export const UNICODE_GLYPHS = {
  /** Marks for a post that is not confirmed: waiting to be sent, sent, refused, and from before a restore of the cluster. */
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
  /** The left edge of a card, and the signs of the colours that have a meaning. */
  bar: '▌',
  red: '✗',
  yellow: '⚠',
  green: '✓',
  /** The suffix of a private room's name. */
  private: '◆',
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
  bar: '#',
  red: 'x',
  yellow: '!',
  green: '+',
  private: '(p)',
  favourite: '+',
  highlighted: '>',
  draft: '*',
  moreAbove: '^',
  moreBelow: 'v',
  moreAround: ':',
};

/** Colours of nicks that are easy to read and to tell apart: on dark and light backgrounds, and with only 16 colours. */
const NICK_COLOURS: Readonly<Record<ThemeName, readonly string[]>> = {
  dark: indexed(39, 43, 75, 78, 81, 110, 114, 117, 141, 147, 150, 173, 176, 179, 183, 204, 208, 211, 215, 221),
  light: indexed(19, 22, 25, 28, 30, 54, 57, 58, 61, 64, 88, 90, 92, 94, 97, 124, 127, 130, 133, 161),
  '16': [31, 32, 33, 34, 35, 36, 91, 92, 93, 94, 95, 96].map((code) => `\u001b[${code}m`),
  none: [''],
};

export const CODE_STYLES: Readonly<Record<ThemeName, string>> = {
  dark: '\u001b[38;5;180m',
  light: '\u001b[38;5;94m',
  '16': '\u001b[36m',
  none: '\u001b[4m',
};

/** The style of a mention, and of a thread's unread replies. */
export const ACCENT_STYLES: Readonly<Record<ThemeName, string>> = {
  dark: `${SGR.bold}\u001b[38;5;220m`,
  light: `${SGR.bold}\u001b[38;5;26m`,
  '16': `${SGR.bold}\u001b[33m`,
  none: SGR.reverse,
};

/** The styles of a card's colours. They are among the 16 that the terminal's own theme fits to its background. */
export const CARD_STYLES: Readonly<Record<CardColor, { readonly text: string; readonly badge: string }>> = {
  red: { text: SGR.red, badge: SGR.loud },
  yellow: { text: '\u001b[33m', badge: '\u001b[30;43m' },
  green: { text: '\u001b[32m', badge: '\u001b[30;42m' },
  blue: { text: '\u001b[36m', badge: '\u001b[30;46m' },
  gray: { text: '', badge: SGR.reverse },
};

/** The style of the status line. It sets both colours, so that it is readable even if the theme does not fit the terminal. */
export const STATUS_STYLES: Readonly<Record<ThemeName, string>> = {
  dark: '\u001b[38;5;252m\u001b[48;5;237m',
  light: '\u001b[38;5;236m\u001b[48;5;253m',
  '16': SGR.reverse,
  none: SGR.reverse,
};

/** The escape sequences for these colours of the terminal's 256-colour palette. */
function indexed(...colours: readonly number[]): readonly string[] {
  return colours.map((colour) => `\u001b[38;5;${colour}m`);
}

/** The escape sequence for a nick's colour. @param nicks the room's members, who get distinct colours where possible */
export function colourOf(nick: string, theme: ThemeName, nicks: readonly string[] = []): string {
  const colours = NICK_COLOURS[theme];
  return colours[colourNumber(nick, nicks, colours.length)] ?? '';
}
