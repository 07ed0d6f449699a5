/** Escapes untrusted text, such as the title of an issue, so that it cannot mention anybody, link or be formatted in a message. */
import { clipped } from '../../chat/values/text';
import { sanitize, sanitizeWithTabs } from '../../client/text/sanitize';
import { stringOf } from '../../client/text/slack/json';

/** The maximum length of a title, an excerpt or a name, in UTF-16 units. */
const MAX_UNITS = 160;
/** How much of a text is examined, and the maximum length of a URL. */
export const READ_UNITS = 2000;
/** Matches what could begin a mention, a link or formatting. An underscore inside a word cannot. */
const ACTIVE = /[@＠*`\\]|~~|\]\(|:\/\/|www\.|mailto:|(?<![a-z\d])_|_(?![a-z\d])/i;
/** Matches a word that is inline code already, apart from punctuation. */
const CODE = /^\(?`[^`]+`[).,:;]*$/;

/** Strips colours, and leading and trailing blank lines. The first line keeps its indentation, which a table may need. */
export function cleanText(text: string): string {
  const sanitized = sanitizeWithTabs(text.replace(/\r\n?/g, '\n')).trimEnd();
  return sanitized.slice(sanitized.lastIndexOf('\n', sanitized.search(/\S/)) + 1);
}

/** Shortens a value to one escaped line. Our Markdown has no escape character (ADR 38), so words with special characters become code. */
export function literal(value: unknown): string {
  const line = sanitize(stringOf(value).slice(0, READ_UNITS)).replace(/\s+/g, ' ').trim();
  return clipped(line, MAX_UNITS).replace(/(?:`[^`]+`|\S)+/g, (word) =>
    ACTIVE.test(word) && !CODE.test(word) ? `\`${word.replaceAll('`', "'")}\`` : word,
  );
}

/** Escapes an HTTP URL, which may contain untrusted text such as a branch name, so that it shows as one link; '' if it is not a URL. */
export function literalUrl(value: unknown): string {
  const url = stringOf(value).toWellFormed();
  if (!/^https?:\/\/\S+$/.test(url) || url.length > READ_UNITS) return '';
  return url.replace(/[^!-~]+|["<>`\\]/g, encodeURIComponent).replaceAll('](', ']%28');
}
