/** Finds links in a text. Pure. */
import { sanitize } from './sanitize';

/** The markers that `markLinks` puts around a link. They are control characters, so sanitized text cannot contain them. */
export const LINK_START = '\u0001';
export const LINK_END = '\u0002';
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own marks
export const MARKED = /\u0001([^\u0002]*)\u0002/g;

/** Matches URLs with a scheme that is safe to open, followed by letters, digits and ASCII punctuation except <, > and ". */
const WITH_SCHEME = /(?<![\p{L}\p{N}])(?:(?:https?|synod):\/\/|mailto:)[\p{L}\p{N}[][\p{L}\p{N}\p{M}!#-;=?-~]*/u;
/** Matches an e-mail address, but no `git@host.org:path`, `scheme://user:password@host.org`, `name@1.2.3` or `logo@2x.png`. */
const EMAIL =
  /(?<![\w\p{sc=Latin}.+@/\\%-]|\/\S{0,64}:)\w[\w.+'-]{0,63}@(?!\dx\.)(?:[a-z\d-]{1,63}\.){1,8}[a-z]{2,24}(?![\w@/-]|[.:][\w/~])/u;
/** Matches a host name that begins with `www.`, with its port and path, unless it is a part of a path or of another name. */
const WWW =
  /(?<![\w.@/\\-])www\.(?:[\p{L}\d-]{1,63}\.){1,8}[a-z]{2,24}(?::\d+)?(?![\w@-])(?:[/?#][\p{L}\p{N}\p{M}!#-;=?-~]*)?/u;
const LINK = new RegExp([WITH_SCHEME, EMAIL, WWW].map(({ source }) => source).join('|'), 'giu');
/** Trailing characters that belong to the surrounding sentence rather than to the URL. */
const PUNCTUATION = ".,;:!?'`*";

/** Longer URLs are shown as plain text, because a terminal hyperlink repeats the whole URL for each row that it spans. */
const MAX_LINK_UNITS = 4096;

export function markLinks(text: string): string {
  if (!/[:@]|www\./i.test(text)) return text;
  return text.replace(LINK, (found) => {
    const link = found.slice(0, lengthOf(found));
    if (link.length > MAX_LINK_UNITS) return found;
    return `${LINK_START}${link}${LINK_END}${found.slice(link.length)}`;
  });
}

/** The length of a URL without trailing punctuation and unmatched closing parentheses. */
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

/** Sanitizes untrusted text and splits it at links. The parts at odd indexes are the links. */
export function splitAtLinks(text: string): readonly string[] {
  return markLinks(sanitize(text)).split(MARKED);
}

/** Splits a text at each `#name`. The parts at odd indexes are the names, which may be those of rooms. */
export function splitAtRooms(text: string): readonly string[] {
  return text.split(/(?<![\w#&/])#([\p{L}\p{N}][\p{L}\p{N}\p{M}_.-]{0,63})(?<![.-])/u);
}

/** The URLs in a text, in order. */
export function linksIn(text: string): readonly string[] {
  return splitAtLinks(text)
    .filter((_, at) => at % 2 === 1)
    .map(addressOf);
}

/** Whether an address is safe to use as the target of a Markdown link such as `[label](address)`. */
export function isLinkTarget(address: string): boolean {
  const isSafe = /^(?:https?|synod|mailto):\S+$/i.test(address);
  return isSafe && address.length <= MAX_LINK_UNITS && linksIn(address).length === 1;
}

/**
 * The host that a web link leads to, without the user name before it, and in ASCII, so that no look-alike letters can disguise it.
 * undefined for other links, and for one with a backslash, because programs disagree on whether that ends the host.
 */
export function hostOf(link: string): string | undefined {
  return /^https?:[^\\]+$/i.test(link) && URL.canParse(link) ? new URL(link).host : undefined;
}

/** Adds the scheme to a link that was written without one. */
export function withScheme(link: string): string {
  if (/^[a-z]+:/i.test(link)) return link;
  return /^[^/?#]*@/.test(link) ? `mailto:${link}` : `https://${link}`;
}

/** A link with its scheme, and with non-ASCII characters percent-encoded, so that any program can open it. */
export function addressOf(link: string): string {
  return withScheme(link).replace(/[^!-~]+/g, encodeURIComponent);
}
