/** Turns marked links into OSC 8 hyperlinks, so that a click on any row of a wrapped URL opens the whole URL. Pure. */
import { addressOf, LINK_END, LINK_START, MARKED } from '../../client/text/links';

/** Matches an escape sequence that sets a style, or that starts or ends a hyperlink. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours and links
export const CODES = /(\u001b\[[\d;]*m|\u001b\]8;[^\u001b]*\u001b\\)/;

/** An OSC 8 hyperlink. The shared id makes the terminal treat a wrapped link's rows as one link. */
export const hyperlink = (text: string, url: string) =>
  `\u001b]8;id=synod;${addressOf(url)}\u001b\\${text}\u001b]8;;\u001b\\`;

/** The first of Unicode's invisible "tag" characters, one for each ASCII character. `printable` removes them from untrusted text. */
const TAGS = 0xe0000;
const TAG = /[\u{e0021}-\u{e007e}]/gu;

/** Marks a label as a link for `withLinks`. The URL is embedded as invisible tag characters, so that it takes no space in wrapping. */
export function markLabel(label: string, link: string): string {
  const tags = addressOf(link).replace(/./g, (character) => String.fromCodePoint(TAGS + character.charCodeAt(0)));
  return LINK_START + label + tags + LINK_END;
}

/**
 * Turns URLs into clickable terminal hyperlinks.
 * @param rows wrapped text whose URLs were delimited by `markLinks` or `markLabel`
 * @param fileUrl the user's personal link to the message's file. The text shows it without its access ticket, which is
 * long and must not appear on a shared screen, but a click opens the full link.
 */
export function withLinks(rows: readonly string[], fileUrl = ''): readonly string[] {
  const text = rows.join('\n');
  if (!text.includes(LINK_START)) return rows;
  const linked = text.replace(MARKED, (_, link: string) => {
    // Split a wrapped link at each line break and the indent after it, which are not part of the URL.
    const parts = link.replace(TAG, '').split(/(\n *)/);
    const hidden = link.match(TAG)?.map((tag) => String.fromCharCode((tag.codePointAt(0) ?? 0) - TAGS));
    const address = addressOf((hidden ?? parts.filter((_part, at) => at % 2 === 0)).join(''));
    const url = fileUrl.startsWith(`${address}?`) ? fileUrl : address;
    return parts.map((part, at) => (at % 2 === 0 ? hyperlink(part, url) : part)).join('');
  });
  return linked.split('\n');
}
