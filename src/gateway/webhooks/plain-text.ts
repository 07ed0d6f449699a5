/**
 * Text that Slack treats as plain must not notify anybody here (ADR 59), or lose characters to emphasis. It is escaped with "marks":
 * invisible characters that disable a mention (`NO_MENTION`) or the keyword notifications of a line (`NO_KEYWORDS`).
 *
 * `markPlain` marks each `@` and each line of such text before a message is converted. `trimMarks` removes the needless marks
 * afterwards, because only the finished text shows what is code or a URL. Pure.
 */
import { mapProse, NO_KEYWORDS, NO_MENTION, proseOf } from '../../chat/values/mentions';
import { type Fields, stringOf } from '../../client/text/slack/json';
import { BROADCAST } from '../../client/text/slack/slack-message';

/** What in a text may notify people. Each level includes the previous ones. `references`: `<!here>` and the like. `all`: `@here` too. */
type Level = 'nothing' | 'keywords' | 'references' | 'all';

/** The fields of a message that say how Slack parses its text. */
export const PARSING_FIELDS = ['link_names', 'parse', 'mrkdwn'];

const ANY_SIGN = /[@＠]|(?<=<)[!#]/g;
/** Captures the kind, target and label of a reference or a link. The other alternative is a bare `@`. */
const REFERENCE_OR_SIGN = /<(!date|[@#!]|[a-z][a-z\d+.-]*:)([^<>|]+)(?:\|[@#]?([^<>]*))?>|[@＠]/gi;
/** Matches where a Slack mention such as `<@U1>` touches a word or another mention. A space is inserted, so that `@name` stays separate. */
const BESIDE_USER =
  /(?<=[\p{Cased}\d])(?=<@U|<!subteam)|(?<=<(?:@U|!subteam)[^<>]{1,99}>)(?=[\p{Cased}\d]|<@U|<!subteam)/gu;
/** Matches the `@` of a mention of the whole room. */
export const BROADCAST_SIGN = /[@＠](?=(?:channel|all|everyone|room|here)(?![-._]?[a-z\d]))/giu;
const MARKS = new RegExp(`(?<!${NO_MENTION})${NO_MENTION}+(?=[@＠!#<])`);
/** Matches the two characters before the `@` of an e-mail address. */
const IN_ADDRESS = /^[\n -~]?[a-z\d]$/i;
/** Matches the code, list bullets and emphasis at the start of a line. An invisible escape character before them would disable them. */
const LEADING_MARKUP = /^(?:[\s\0*_~+-]|\d+[.)] )*/;
/** Matches a `*`, `_` or `~` that can open emphasis and occurs again later. A star before U+FE0F is an emoji. */
const OPENING_MARK = /(?<![a-zA-Z\d/\\.])([*_~])(?<![\p{L}_]_)(?!\ufe0f)(?=\S.*?\1)/su;
/** Matches a word without backticks that contains an `OPENING_MARK` outside a URL. */
const OPENING_WORD = new RegExp(`(?<!\\S)(?!\\S*\`)(?:(?!://|www\\.)\\S)*?${OPENING_MARK.source}\\S+`, 'gsu');

/** What may notify people in a message's `text`, according to its `PARSING_FIELDS`. */
export function levelOf({ link_names, parse, mrkdwn }: Fields): Level {
  if (/^(?:0|false)$/i.test(stringOf(mrkdwn))) return 'nothing';
  return /^(?:1|true)$/i.test(stringOf(link_names)) || parse === 'full' ? 'all' : 'references';
}

/** Adds escape marks to each part of a message in Slack's format, as its `PARSING_FIELDS` and the part's text type require. */
export function markPlain({ text, blocks, attachments, ...parsing }: Fields): Fields {
  const usual = levelOf({ ...parsing, mrkdwn: true });
  const levelAt = ({ type, verbatim }: Fields, key: string): Level => {
    if (type === 'mrkdwn') return verbatim ? 'references' : 'all';
    // Attachments have no type. Slack links no names in their titles and footers.
    if (!type || type === 'markdown') return ['pretext', 'text', 'value'].includes(key) ? usual : 'references';
    const isPlain = key === 'alt_text' || (key === 'text' && (type === 'plain_text' || type === 'raw_text'));
    return isPlain ? 'nothing' : 'keywords';
  };
  const mark = (value: unknown, level: Level): unknown => {
    if (typeof value === 'string') return marked(level === 'nothing' ? emphasisAsCode(value) : value, level);
    if (Array.isArray(value)) return value.map((one) => mark(one, level));
    if (typeof value !== 'object' || value === null) return value;
    const { type, usergroup_id } = value as Fields;
    if (type === 'usergroup' && !/^S[\dA-Z]+$/.test(stringOf(usergroup_id)))
      return mark({ type: 'text', text: `@${stringOf(usergroup_id)}` }, level);
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [key, mark(one, levelAt(value as Fields, key))]),
    );
  };
  return { text: mark(text, levelOf(parsing)), blocks: mark(blocks, usual), attachments: mark(attachments, usual) };
}

/** Turns words that open emphasis into code, so that `rm *tmp*` keeps its stars. Our Markdown has no general escape (ADR 38). */
function emphasisAsCode(text: string): string {
  return mapProse(text, (prose) => prose.replace(OPENING_WORD, '`$&`'));
}

export function marked(text: string, level: Level): string {
  if (level === 'nothing') return marked(text, 'keywords').replace(/^(?=.*\S)/gm, NO_KEYWORDS);
  if (level === 'keywords') return text.replace(ANY_SIGN, `${NO_MENTION}$&`);
  return text.replace(BESIDE_USER, ' ').replace(REFERENCE_OR_SIGN, (whole, kind, to, label = '') => {
    if (!kind) return level === 'all' ? whole : NO_MENTION + whole;
    // Disable a reference to a user or group with a name such as `all`. It is converted to `@name`, which would notify the whole room.
    const id = kind === '@' ? to : kind === '!' && /^subteam\^(\w+)$/.exec(to)?.[1];
    if (id && (/\s/.test(id) || `@${id} @${label}`.match(BROADCAST_SIGN))) return marked(whole, 'keywords');
    const isUnknown = kind === '!' && !id && !BROADCAST.test(to);
    return (isUnknown ? NO_MENTION : '') + whole.slice(0, 2) + marked(whole.slice(2), 'keywords');
  });
}

/** Removes the invisible escape characters from code, URLs and e-mail addresses, which people copy. It must be the text's last change. */
export function trimMarks(text: string): string {
  const trimmed = trimMentionMarks(text.replaceAll(NO_KEYWORDS, ''));
  if (!text.includes(NO_KEYWORDS)) return trimmed;
  const sent = text.split('\n');
  const prose = proseOf(trimmed).split('\n');
  const withMark = (line: string, index: number) => {
    const at = prose[index]?.match(LEADING_MARKUP)?.[0].length ?? 0;
    const needsMark = sent[index]?.includes(NO_KEYWORDS) && at < line.length;
    return needsMark ? line.slice(0, at) + NO_KEYWORDS + line.slice(at) : line;
  };
  return trimmed.split('\n').map(withMark).join('\n');
}

function trimMentionMarks(text: string): string {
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
