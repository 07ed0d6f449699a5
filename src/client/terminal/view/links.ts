/**
 * Links in the text of a conversation. `markLinks` marks them before the text is wrapped, and `withLinks` makes the marks
 * sequences by which a terminal opens the whole address from any of its rows. Pure.
 */
import { inert } from '../../text/inert';

/** Stand around a link while its text is wrapped. They take no cells, and text of others cannot contain them. */
export const [LINK_START, LINK_END] = ['\u0001', '\u0002'];
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own marks
const MARKED = /\u0001([^\u0002]*)\u0002/g;

/** The schemes that are harmless to open. Behind them: letters and digits of any script, and marks of ASCII but <, > and ". */
const LINK = /(?<![\p{L}\p{N}])(?:(?:https?|synod):\/\/|mailto:)[\p{L}\p{N}[][\p{L}\p{N}\p{M}!#-;=?-~]*/giu;
/** At the end of an address, these belong to the sentence around it. */
const PUNCTUATION = ".,;:!?'`*";

/** A sequence for a style, or for the start or end of a link. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours and links
export const CODES = /(\u001b\[[\d;]*m|\u001b\]8;[^\u001b]*\u001b\\)/;

/** OSC 8. All rows of a link have the same id and address, so the terminal takes them for one link. */
const CLOSE = '\u001b]8;;\u001b\\';
const open = (address: string) => `\u001b]8;id=synod;${address}\u001b\\`;

export function markLinks(text: string): string {
  if (!text.includes(':')) return text;
  return text.replace(LINK, (found) => {
    const link = found.slice(0, lengthOf(found));
    return `${LINK_START}${link}${LINK_END}${found.slice(link.length)}`;
  });
}

/** The length of an address without the punctuation after it, and without a bracket that was opened before it. */
function lengthOf(found: string): number {
  let length = found.length;
  let extra = found.split(')').length - found.split('(').length;
  for (; length > 0; length -= 1) {
    const last = found[length - 1] as string;
    if (last === ')' && extra > 0) extra -= 1;
    else if (!PUNCTUATION.includes(last)) break;
  }
  return length;
}

/** Text of others in parts: every second one is a link. */
export function splitAtLinks(text: string): readonly string[] {
  return markLinks(inert(text)).split(MARKED);
}

/** The addresses in a text, in order. */
export function linksIn(text: string): readonly string[] {
  return splitAtLinks(text)
    .filter((_, at) => at % 2 === 1)
    .map(addressOf);
}

/** @param rows wrapped rows of a text from `markLinks` */
export function withLinks(rows: readonly string[]): readonly string[] {
  const text = rows.join('\n');
  if (!text.includes(LINK_START)) return rows;
  const linked = text.replace(MARKED, (_, link: string) => {
    // Between two rows are a line break and the margin of the second one.
    const parts = link.split(/(\n *)/);
    const start = open(addressOf(parts.filter((_part, at) => at % 2 === 0).join('')));
    return parts.map((part, at) => (at % 2 === 0 ? `${start}${part}${CLOSE}` : part)).join('');
  });
  return linked.split('\n');
}

/** Terminals take only ASCII. */
function addressOf(link: string): string {
  return link.replace(/[^!-~]+/g, encodeURIComponent);
}
