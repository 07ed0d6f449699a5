/** Turns marked links into OSC 8 hyperlinks, so that a click on any row of a wrapped URL opens the whole URL. Pure. */
import { addressOf, LINK_START, MARKED } from '../../client/text/links';

/** Matches an escape sequence that sets a style, or that starts or ends a hyperlink. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours and links
export const CODES = /(\u001b\[[\d;]*m|\u001b\]8;[^\u001b]*\u001b\\)/;

/** An OSC 8 hyperlink. The shared id makes the terminal treat a wrapped link's rows as one link. */
export const hyperlink = (text: string, url: string) =>
  `\u001b]8;id=synod;${addressOf(url)}\u001b\\${text}\u001b]8;;\u001b\\`;

/**
 * Turns URLs into clickable terminal hyperlinks.
 * @param rows wrapped text whose URLs were delimited by `markLinks`
 * @param fileUrl a personal link. The rows show it without its ticket, which is long and must not be seen on a shared screen
 */
export function withLinks(rows: readonly string[], fileUrl = ''): readonly string[] {
  const text = rows.join('\n');
  if (!text.includes(LINK_START)) return rows;
  const linked = text.replace(MARKED, (_, link: string) => {
    // Split a wrapped link at each line break and the indent after it, which are not part of the URL.
    const parts = link.split(/(\n *)/);
    const address = addressOf(parts.filter((_part, at) => at % 2 === 0).join(''));
    const url = fileUrl.startsWith(`${address}?`) ? fileUrl : address;
    return parts.map((part, at) => (at % 2 === 0 ? hyperlink(part, url) : part)).join('');
  });
  return linked.split('\n');
}
