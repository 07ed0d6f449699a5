/** Converts the JSON payloads of common webhook senders to text. Unknown fields are shown as they are, so that nothing is lost. */

import { clipped } from '../../chat/values/text';
import { folded } from '../../client/text/folding';
import { sanitizeWithTabs } from '../../client/text/sanitize';
import { type Fields, fieldsOf, listOf, stringOf } from '../../client/text/slack/json';
import { plainMessage } from '../../client/text/slack/slack-message';
import { labelled, lines, link, named } from '../../client/text/slack/text-layout';
import { withDiscordTimes } from '../../client/text/slack/times';
import { literal, literalUrl } from './literal';
import { levelOf, marked, markPlain, PARSING_FIELDS } from './plain-text';

const SLACK_FIELDS = ['text', 'blocks', 'attachments'];
/** The fields that hold a message's text, in display order. `content` and `embeds` are Discord's, and `alerts` is Alertmanager's. */
export const TEXT_FIELDS: readonly string[] = ['title', 'message', ...SLACK_FIELDS, 'content', 'embeds', 'alerts'];

/** Delivery settings in Slack and Discord payloads. They are ignored, because a webhook has a fixed name and room. */
const SETTINGS =
  /^(?:channel|username|as_user|token|version|icon_\w+|unfurl_\w+|link_names|mrkdwn|parse|thread_\w+|reply_broadcast|response_type|metadata|props|avatar_url|tts|wait|flags|allowed_mentions|(?:replace|delete)_original|(?:enforce_)?nonce|applied_tags)$/;

/** Match the paths of the fields that usually say what happened, to what, with which result, and where to read more. */
const SUMMARY_FIELDS = [
  /(?:event|event_?(?:type|name|key)|action|^type|^kind)$/i,
  /(?:title|summary|subject|message|msg|\btext|error)$/i,
  /(?:name|\bhost|service|description)$/i,
  /(?:status|state|result|severity|level)$/i,
  /(?<!(?:avatar|icon|image|callback)_?)(?:url|link)$/i,
];
const MAX_KEY_UNITS = 40;

/** Whether a payload has fields that only Slack knows. Senders of a mere `text` expect `@ann` to be a mention, as at Mattermost. */
export function isForSlack(fields: Fields): boolean {
  const hasBlocks = [fields, ...listOf(fields.attachments)].some((one) => listOf(fieldsOf(one).blocks).length > 0);
  return hasBlocks || PARSING_FIELDS.some((key) => key in fields);
}

/** Whether a payload asks for an urgent message. In JSON without a text, `urgent` is a field of some other program. */
export function isUrgent(fields: Fields): boolean {
  return /^(?:1|true)$/i.test(stringOf(fields.urgent)) && TEXT_FIELDS.some((key) => key in fields);
}

/** One body may match several formats, which are then all shown. */
export function jsonText(json: unknown): string {
  const fields = fieldsOf(json);
  const likeText = (text: string) => (isForSlack(fields) ? marked(text, levelOf(fields)) : text);
  if (listOf(fields.alerts).some((one) => fieldsOf(one).labels)) return likeText(alertsText(fields));
  if (!TEXT_FIELDS.some((key) => key !== 'alerts' && key in fields)) return likeText(unknownText(json));
  const known: Fields = {
    title: likeText(stringOf(fields.title)),
    message: likeText(stringOf(fields.message)),
    text: plainMessage(markPlain({ link_names: !isForSlack(fields), ...fields })),
    // Discord's Markdown differs only in its times, and its embeds mention nobody.
    content: likeText(withDiscordTimes(stringOf(fields.content))),
    embeds: marked(withDiscordTimes(lines(listOf(fields.embeds).map(fieldsOf).map(embedText))), 'keywords'),
  };
  const isShown = (key: string) => stringOf(known[SLACK_FIELDS.includes(key) ? 'text' : key]) !== '';
  const rest = Object.entries(fields).filter(([key, value]) => !isShown(key) && !isSetting(key, value));
  return lines(Object.values(known).map(stringOf), likeText(unknownText(Object.fromEntries(rest))));
}

/** Whether a field is a delivery setting and not content, such as Apprise's `type: info` or Mattermost's `priority` object. */
function isSetting(key: string, value: unknown): boolean {
  if (key === 'urgent') return /^(?:[01]|true|false)$/i.test(stringOf(value));
  return (
    SETTINGS.test(key) || (key === 'type' && value === 'info') || (key === 'priority' && typeof value === 'object')
  );
}

function embedText({ author, title, url, description, fields, image, footer }: Fields): string {
  const { url: picture } = fieldsOf(image);
  return lines(
    stringOf(fieldsOf(author).name),
    link(stringOf(title), url),
    stringOf(description).trim(),
    listOf(fields)
      .map(fieldsOf)
      .map(({ name, value }) => named(stringOf(name), stringOf(value))),
    picture ? labelled('image', '', picture) : '',
    stringOf(fieldsOf(footer).text),
  );
}

/** Formats the alerts of an Alertmanager payload. Grafana's variant has a ready-made `message`, which is used instead. */
function alertsText({ title, message, alerts, truncatedAlerts }: Fields): string {
  if (stringOf(message) !== '') return lines(stringOf(title), stringOf(message));
  const more = truncatedAlerts ? `and ${stringOf(truncatedAlerts)} more` : '';
  return lines(listOf(alerts).map(fieldsOf).map(alertText), more);
}

function alertText({ status, labels, annotations, generatorURL }: Fields): string {
  const { alertname, ...others } = fieldsOf(labels);
  const { summary, description, ...notes } = fieldsOf(annotations);
  const head = [status ? `[${stringOf(status).toUpperCase()}]` : '', stringOf(alertname)].filter(Boolean).join(' ');
  return lines(
    named(head, stringOf(summary)),
    stringOf(description),
    outline(notes),
    Object.entries(others)
      .map(([name, value]) => `${name}=${stringOf(value)}`)
      .join(', '),
    stringOf(generatorURL),
  );
}

/**
 * Formats JSON of an unknown sender. Clients and notifications show only the start of a long message, so that begins with the most
 * telling fields. All fields follow as code.
 */
function unknownText(json: unknown): string {
  const all = outline(json);
  if (typeof json !== 'object' || !folded(all)) return all;
  const leaves = leavesOf(json, []).sort((one, other) => one.path.length - other.path.length);
  const summary = SUMMARY_FIELDS.flatMap((name) => leaves.find(({ path }) => name.test(path.join('.'))) ?? []);
  const first = [...new Set([...summary, ...leaves])].slice(0, SUMMARY_FIELDS.length);
  return lines(
    first.map(({ path, value }) => `- ${literal(path.join('.'))}: ${literalUrl(value) || literal(value)}`),
    // The search for mentions would take three backticks in a value for the end of the block.
    ['```', sanitizeWithTabs(all).replaceAll('```', "'''"), '```'],
  );
}

function leavesOf(value: unknown, path: readonly string[]): { path: readonly string[]; value: unknown }[] {
  if (typeof value !== 'object') return stringOf(value).trim() === '' ? [] : [{ path, value }];
  return Object.entries(fieldsOf(value)).flatMap(([key, inner]) =>
    leavesOf(inner, [...path, clipped(key, MAX_KEY_UNITS)]),
  );
}

/** Formats any JSON as a YAML-like outline with one line per value. Empty values are omitted. */
function outline(value: unknown): string {
  if (typeof value !== 'object') return stringOf(value).trim();
  const indented = (text: string) => text.replaceAll('\n', '\n  ');
  return lines(
    Object.entries(fieldsOf(value)).map(([key, inner]) => {
      const text = outline(inner);
      if (text === '') return '';
      if (Array.isArray(value)) return `- ${indented(text)}`;
      return typeof inner === 'object' || text.includes('\n') ? indented(`${key}:\n${text}`) : `${key}: ${text}`;
    }),
  );
}
