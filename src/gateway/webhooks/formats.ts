/** What senders of webhooks write as JSON, as text. Fields that no format knows are shown as they are, so that nothing is lost. */
import { type Fields, fieldsOf, listOf, stringOf } from './json';
import { plainMessage, type Workspace } from './slack-message';
import { labelled, lines, link, named } from './writing';

interface Format {
  readonly keys: readonly string[];
  /** @returns '' if these fields have no words, or are not of this format */
  read(fields: Fields): string;
}

const NO_WORKSPACE: Workspace = { nameOf: () => undefined, mayQuote: () => true, leaveOut: () => {} };

/** One body may have several. They are shown in this order. */
const FORMATS: readonly Format[] = [
  { keys: ['title'], read: ({ title }) => stringOf(title) },
  { keys: ['message'], read: ({ message }) => stringOf(message) },
  // Slack and Mattermost.
  {
    keys: ['text', 'blocks', 'attachments'],
    read: ({ text, blocks, attachments }) => plainMessage({ text, blocks, attachments }, NO_WORKSPACE),
  },
  // Discord, whose Markdown is ours.
  { keys: ['content'], read: ({ content }) => stringOf(content) },
  { keys: ['embeds'], read: ({ embeds }) => lines(listOf(embeds).map(fieldsOf).map(embedText)) },
];

/** The fields that have the words of a message, in the order in which they are shown. */
export const WORD_KEYS: readonly string[] = [...FORMATS.flatMap(({ keys }) => keys), 'alerts'];

/** Beside a message these say how to deliver it. Synod has no use for them: a hook has one name and one room. */
const SETTINGS =
  /^(?:channel|username|as_user|token|version|icon_\w+|unfurl_\w+|link_names|mrkdwn|parse|thread_\w+|reply_broadcast|response_type|metadata|props|avatar_url|tts|wait|flags|allowed_mentions|(?:replace|delete)_original|(?:enforce_)?nonce|applied_tags)$/;

export function jsonText(json: unknown): string {
  const fields = fieldsOf(json);
  if (listOf(fields.alerts).some((one) => fieldsOf(one).labels)) return alertsText(fields);
  if (!FORMATS.some(({ keys }) => keys.some((key) => key in fields))) return outline(json);
  const found = FORMATS.map(({ keys, read }) => ({ keys, text: read(fields) })).filter(({ text }) => text !== '');
  const shown = found.flatMap(({ keys }) => keys);
  const rest = Object.entries(fields).filter(([key, value]) => !shown.includes(key) && !isSetting(key, value));
  return lines(
    found.map(({ text }) => text),
    outline(Object.fromEntries(rest)),
  );
}

/** Apprise gives every ordinary message the type `info`. Mattermost's `priority` is an object; another sender's is worth showing. */
function isSetting(key: string, value: unknown): boolean {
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

/** Alertmanager's own format. Its other fields repeat what the alerts have in common. Grafana adds a message that says it all. */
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

/** Any JSON, a line for each value, indented as in YAML. What is empty is left out. */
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
