// biome-ignore-all lint/suspicious/noControlCharactersInRegex: IRC marks styles and CTCP with control characters
/** Converts between chat text and IRC text, which has short single lines, and control codes for styles and `/me`. */
import type { MessageKind } from '../../chat/features/messages/messages';
import { shorten } from '../../chat/values/text';

const ACTION = /^\u0001ACTION(?![^ \u0001]) ?(.*)$/s;
const CTCP = /^\u0001/;
/** IRC colour codes: up to two numbers of one or two digits, or up to two six-digit hexadecimal values. */
const COLOURS = /\u0003(?:\d{1,2}(?:,\d{1,2})?)?|\u0004(?:[\da-fA-F]{6}(?:,[\da-fA-F]{6})?)?/g;
/** Terminal escape sequences: colours and cursor movement, links and titles, and character set selection. */
const ESCAPES = /(?:\u001b\[|\u009b)[0-?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b\n]*(?:\u0007|\u001b\\)|\u001b[()][0-~]/g;
/** Bold, italic, struck and monospaced text become Markdown. A style ends when its control code repeats, or at the reset code 0x0F. */
const STYLES: readonly (readonly [RegExp, string])[] = [
  [/\u0002([^\u0002\u000f]*)[\u0002\u000f]/g, '**'],
  [/\u001d([^\u001d\u000f]*)[\u001d\u000f]/g, '*'],
  [/\u001e([^\u001e\u000f]*)[\u001e\u000f]/g, '~~'],
  [/\u0011([^\u0011\u000f]*)[\u0011\u000f]/g, '`'],
];
const CONTROLS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g;

/** Parses the text of an IRC PRIVMSG or NOTICE. Returns `ctcp` for any CTCP message other than ACTION (`/me`); those are not posted. */
export function readText(
  text: string,
  kind: Exclude<MessageKind, 'action'>,
): { readonly text: string; readonly kind: MessageKind } | 'ctcp' {
  const [, action] = ACTION.exec(text) ?? [];
  if (action !== undefined) return { text: plain(action), kind: kind === 'message' ? 'action' : kind };
  return CTCP.test(text) ? 'ctcp' : { text: plain(text), kind };
}

/** Converts IRC styles to Markdown, and strips colours, terminal escapes and other control characters. */
export function plain(text: string): string {
  const styled = STYLES.reduce(
    (left, [style, sign]) =>
      left.replace(style, (_, inner: string) =>
        inner.replace(CONTROLS, '').trim() ? inner.replace(/\S(.*\S)?/s, (words) => sign + words + sign) : inner,
      ),
    text.replace(ESCAPES, '').replace(COLOURS, ''),
  );
  return styled.replace(CONTROLS, '');
}

/**
 * Splits a line into parts of at most `bytes` bytes, at word boundaries where possible.
 * @param keepsSpaces whether the client will concatenate the parts, in which case the spaces between them are kept
 */
export function splitLine(line: string, bytes: number, keepsSpaces = false): readonly string[] {
  const parts: string[] = [];
  let rest = line;
  while (rest !== '') {
    // Very long names may leave no space for text. Allow at least four bytes, which hold any character, so that the loop ends.
    const max = shorten(rest.slice(0, Math.max(4, bytes) + 1), Math.max(4, bytes));
    const isCut = max.length < rest.length && rest[max.length] !== ' ';
    const space = isCut ? max.lastIndexOf(' ') + (keepsSpaces ? 1 : 0) : 0;
    // Break at the space only if the part is then more than half full. Otherwise split the long word.
    const part = space > max.length / 2 ? max.slice(0, space) : max;
    parts.push(part);
    rest = rest.slice(part.length);
    if (!keepsSpaces) rest = rest.replace(/^ /, '');
  }
  return parts;
}

/** Joins list items into strings of at most `bytes` bytes each. No item is split. */
export function joinWithin(items: readonly string[], separator: string, bytes: number): readonly string[] {
  const texts: string[] = [];
  for (const item of items) {
    const longer = texts.length > 0 && `${texts.at(-1)}${separator}${item}`;
    if (longer && Buffer.byteLength(longer) <= bytes) texts[texts.length - 1] = longer;
    else texts.push(item);
  }
  return texts;
}
