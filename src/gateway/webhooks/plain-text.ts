/**
 * Keeps text that is plain at Slack from mentioning anybody here (ADR 59). Pure. `markPlain` marks each `@` of such text before a
 * message is converted. `trimMarks` removes the needless marks afterwards, as only the finished text shows what is code or a URL.
 */
import { NO_MENTION, proseOf } from '../../chat/notifications/mentions';
import { type Fields, stringOf } from './json';

/** What mentions somebody in a text: nothing, only references such as `<!here>`, or also a bare `@here`. */
type Mentions = 'none' | 'references' | 'all';

/** The fields of a message that say how Slack parses its text. */
export const PARSING_FIELDS = ['link_names', 'parse', 'mrkdwn'];

const ANY_SIGN = /[@＠]|(?<=<)[!#]/g;
/** Captures an `@` that is not part of a reference. */
const BARE_SIGN = /<(?:@|!(?!date))[^<>|@＠]+(?:\|@?[^<>@＠]*)?>|([@＠])/g;
/** A link or a date. Its label is always plain. */
const LINK = /<(?:[a-z][a-z\d+.-]*:|!date)[^<>]*>/gi;
/** Matches between `<@U1>` and a word or mention that touches it. Without a space there, it would name nobody or somebody else. */
const BESIDE_USER = /(?<=[\p{Cased}\d])(?=<@U)|(?<=<@U[^<>]{1,99}>)(?=[\p{Cased}\d]|<@U)/gu;
const MARKS = new RegExp(`(?<!${NO_MENTION})${NO_MENTION}+(?=[@＠!#])`);
/** Matches the two characters before the `@` of an e-mail address. */
const IN_ADDRESS = /^[\n -~]?[a-z\d]$/i;

/** The content of a message in Slack's format, marked as its `PARSING_FIELDS` and types of text require. */
export function markPlain({ text, blocks, attachments, link_names, parse, mrkdwn }: Fields): Fields {
  const usual = /^(?:1|true)$/i.test(stringOf(link_names)) || parse === 'full' ? 'all' : 'references';
  const mentionsIn = ({ type, verbatim }: Fields): Mentions => {
    if (type === 'mrkdwn') return verbatim ? 'references' : 'all';
    return !type || type === 'markdown' ? usual : 'none';
  };
  const mark = (value: unknown, mentions: Mentions): unknown => {
    if (typeof value === 'string') return marked(value, mentions);
    if (Array.isArray(value)) return value.map((one) => mark(one, mentions));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, mark(one, mentionsIn(value as Fields))]));
  };
  return {
    text: mark(text, /^(?:0|false)$/i.test(stringOf(mrkdwn)) ? 'none' : usual),
    blocks: mark(blocks, usual),
    attachments: mark(attachments, usual),
  };
}

export function marked(text: string, mentions: Mentions): string {
  if (mentions === 'none') return text.replace(ANY_SIGN, `${NO_MENTION}$&`);
  const spaced = text.replace(BESIDE_USER, ' ');
  if (mentions === 'all') return spaced.replace(LINK, (link) => marked(link, 'references'));
  return spaced.replace(BARE_SIGN, (whole, sign) => (sign ? NO_MENTION + sign : whole));
}

/** Removes the marks from code, URLs and e-mail addresses, which people copy. The text must not be changed afterwards. */
export function trimMarks(text: string): string {
  if (!text.includes(NO_MENTION)) return text;
  const parts = text.split(MARKS);
  const prose = proseOf(parts.join(''));
  let at = 0;
  return parts.reduce((done, part, index) => {
    at += (parts[index - 1] as string).length;
    const isNeedless = !/[@＠]/.test(prose.charAt(at)) || IN_ADDRESS.test(prose.slice(Math.max(at - 2, 0), at));
    return done + (isNeedless ? '' : NO_MENTION) + part;
  });
}
