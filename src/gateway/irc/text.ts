// biome-ignore-all lint/suspicious/noControlCharactersInRegex: IRC marks styles and CTCP with control characters
/** Texts of the chat as IRC has them: one line each, with other marks for bold letters and for `/me`. */
import type { MessageKind } from '../../chat/features/messages';
import { shorten } from '../../chat/text';

const ACTION = /^\u0001ACTION(?![^ \u0001]) ?(.*)$/s;
const CTCP = /^\u0001/;
/** Colours: up to two numbers of up to two digits, or up to two of six hexadecimal digits. */
const COLOURS = /\u0003(?:\d{1,2}(?:,\d{1,2})?)?|\u0004(?:[\da-fA-F]{6}(?:,[\da-fA-F]{6})?)?/g;
/** What programs print for terminals: colours and moves of the cursor, links and titles, and the choice of a character set. */
const ESCAPES = /(?:\u001b\[|\u009b)[0-?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b\n]*(?:\u0007|\u001b\\)|\u001b[()][0-~]/g;
/** Bold, italic and monospaced text become Markdown. Each ends with its own mark, or with the one that ends all styles. */
const STYLES: readonly (readonly [RegExp, string])[] = [
  [/\u0002([^\u0002\u000f]*)[\u0002\u000f]/g, '**'],
  [/\u001d([^\u001d\u000f]*)[\u001d\u000f]/g, '*'],
  [/\u0011([^\u0011\u000f]*)[\u0011\u000f]/g, '`'],
];
const CONTROLS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g;

/** What a client posts. `ctcp`: it asks the other client something, which is no line of a chat. */
export function readText(
  text: string,
  kind: Exclude<MessageKind, 'action'>,
): { readonly text: string; readonly kind: MessageKind } | 'ctcp' {
  const [, done] = ACTION.exec(text) ?? [];
  if (done !== undefined) return { text: plain(done), kind: kind === 'message' ? 'action' : kind };
  return CTCP.test(text) ? 'ctcp' : { text: plain(text), kind };
}

/** Without the marks for colours and styles. */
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
 * Splits a line into parts of at most so many bytes, where a word ends if there is one.
 * @param whole whether the parts are put together again: then they keep the spaces between them
 */
export function splitLine(line: string, bytes: number, whole = false): readonly string[] {
  const parts: string[] = [];
  let rest = line;
  while (rest !== '') {
    // Very long names may leave no room at all. Four bytes hold any character, so the loop ends.
    const most = shorten(rest.slice(0, Math.max(4, bytes) + 1), Math.max(4, bytes));
    const isCut = most.length < rest.length && rest[most.length] !== ' ';
    const space = isCut ? most.lastIndexOf(' ') + (whole ? 1 : 0) : 0;
    // Not a short part, only because a long word comes next.
    const part = space > most.length / 2 ? most.slice(0, space) : most;
    parts.push(part);
    rest = rest.slice(part.length);
    if (!whole) rest = rest.replace(/^ /, '');
  }
  return parts;
}

/** Joins the items of a list into texts of at most so many bytes. No item is split. */
export function joinWithin(items: readonly string[], separator: string, bytes: number): readonly string[] {
  const texts: string[] = [];
  for (const item of items) {
    const longer = texts.length > 0 && `${texts.at(-1)}${separator}${item}`;
    if (longer && Buffer.byteLength(longer) <= bytes) texts[texts.length - 1] = longer;
    else texts.push(item);
  }
  return texts;
}
