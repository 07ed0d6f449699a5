/** Finds links in a text. Pure. */
import { sanitize } from './sanitize';

/** Stand around a link in what `markLinks` returns. Text of others cannot contain them. */
export const [LINK_START, LINK_END] = ['\u0001', '\u0002'];
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own marks
export const MARKED = /\u0001([^\u0002]*)\u0002/g;

/** The schemes that are harmless to open. Behind them: letters and digits of any script, and marks of ASCII but <, > and ". */
const LINK = /(?<![\p{L}\p{N}])(?:(?:https?|synod):\/\/|mailto:)[\p{L}\p{N}[][\p{L}\p{N}\p{M}!#-;=?-~]*/giu;
/** At the end of an address, these belong to the sentence around it. */
const PUNCTUATION = ".,;:!?'`*";

/** A terminal gets the whole address with each of its rows. Anything longer is text. */
const MAX_LINK_UNITS = 4096;

export function markLinks(text: string): string {
  if (!text.includes(':')) return text;
  return text.replace(LINK, (found) => {
    const link = found.slice(0, lengthOf(found));
    if (link.length > MAX_LINK_UNITS) return found;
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
  return markLinks(sanitize(text)).split(MARKED);
}

/** The addresses in a text, in order. */
export function linksIn(text: string): readonly string[] {
  return splitAtLinks(text)
    .filter((_, at) => at % 2 === 1)
    .map(addressOf);
}

/** In ASCII, which every program takes. */
export function addressOf(link: string): string {
  return link.replace(/[^!-~]+/g, encodeURIComponent);
}
