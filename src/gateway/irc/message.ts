/** Parses and formats IRC protocol lines (https://modern.ircdocs.horse, IRCv3 message tags). */
import { shorten } from '../../chat/values/text';

/** Tags by name. A tag without a value has ''. */
export type Tags = Readonly<Record<string, string>>;

export interface IrcMessage {
  readonly tags: Tags;
  /** An upper-case command name, or a three-digit numeric. */
  readonly command: string;
  readonly params: readonly string[];
}

/** A message that the gateway sends. */
export interface OutgoingMessage {
  readonly tags?: Tags;
  /** The sender, as `nick!user@host`. Defaults to the server name. */
  readonly source?: string;
  readonly command: string;
  readonly params: readonly string[];
}

/** The maximum size of an IRC line, including CR LF and excluding tags. */
export const LINE_BYTES = 512;
/** The maximum size of a client's tags, from the `@` to the space after them. */
export const TAG_BYTES = 4096;

/** The characters that are escaped in a tag value, each with the character that follows the backslash. */
const ESCAPES: Readonly<Record<string, string>> = { ';': ':', ' ': 's', '\r': 'r', '\n': 'n', '\\': '\\' };
const UNESCAPES = new Map(Object.entries(ESCAPES).map(([plain, escaped]) => [escaped, plain]));
/** Splits a line into the optional `@tags`, the optional `:source`, and the rest. */
const LINE = /^(?:@([^ ]*))?\s*(?::[^ ]* ?)?(.*)$/s;
/** Commands whose last parameter is a text. Some clients expect a colon before it even if it is one word. */
const WITH_TEXT: ReadonlySet<string> = new Set(['PRIVMSG', 'NOTICE', 'TOPIC', 'PART', 'QUIT', 'KICK', 'AWAY', 'ERROR']);

/** Parses a line without its line ending; undefined if it has no command. A source prefix from the client is ignored. */
export function parseMessage(line: string): IrcMessage | undefined {
  const [, tagText = '', rest = ''] = LINE.exec(line) ?? [];
  const tags = tagText === '' ? {} : parseTags(tagText);
  const at = rest.indexOf(' :');
  const words = (at < 0 ? rest : rest.slice(0, at)).split(' ').filter((word) => word !== '');
  const [command, ...params] = words;
  if (command === undefined) return undefined;
  return { tags, command: command.toUpperCase(), params: at < 0 ? params : [...params, rest.slice(at + 2)] };
}

/** Parses the tag section of a line: the text between `@` and the first space. */
export function parseTags(text: string): Tags {
  const tags = text.matchAll(/(?<=^|;)([^=;]+)=?([^;]*)/g);
  return Object.fromEntries(Array.from(tags, ([, name, value = '']) => [name, unescapeValue(value)]));
}

export function formatTags(tags: Tags): string {
  const written = Object.entries(tags).map(([name, value]) => (value === '' ? name : `${name}=${escapeValue(value)}`));
  return written.join(';');
}

export function filterTags(tags: Tags, isKept: (name: string) => boolean): Tags {
  return Object.fromEntries(Object.entries(tags).filter(([name]) => isKept(name)));
}

function escapeValue(value: string): string {
  return value.replace(/[; \r\n\\]/g, (plain) => `\\${ESCAPES[plain]}`);
}

/** Unescapes a tag value. An unknown escape yields the character itself, and a trailing backslash is dropped. */
function unescapeValue(value: string): string {
  return value.replace(/\\(.?)/gs, (_, escaped: string) => UNESCAPES.get(escaped) ?? escaped);
}

/** Formats a line without its line ending, truncated to IRC's length limit. */
export function formatMessage(message: OutgoingMessage & { readonly source: string }): string {
  const { tags = {}, source, command, params } = message;
  const last = params.at(-1);
  const head = [`:${source}`, command, ...params.slice(0, -1)];
  if (last !== undefined) {
    const needsColon = last === '' || last.startsWith(':') || last.includes(' ') || WITH_TEXT.has(command);
    head.push(needsColon ? `:${last}` : last);
  }
  // Topics and reasons from other clients of the chat may have line breaks.
  const line = shorten(head.join(' ').replace(/[\0\r\n]/g, ' '), LINE_BYTES - 2);
  const written = formatTags(tags);
  return written === '' ? line : `@${written} ${line}`;
}

/** How many more bytes fit into the line of a message. */
export function bytesLeft(source: string, command: string, params: readonly string[]): number {
  return LINE_BYTES - 2 - Buffer.byteLength(formatMessage({ source, command, params }));
}

/**
 * Wraps messages in an IRCv3 batch. Batches nest: a message that is already in a batch keeps its `batch` tag.
 * @param start the opening BATCH message, without the batch ID
 */
export function batchOf(
  id: string,
  start: Omit<OutgoingMessage, 'command'>,
  messages: readonly OutgoingMessage[],
): readonly OutgoingMessage[] {
  return [
    { ...start, command: 'BATCH', params: [`+${id}`, ...start.params] },
    ...messages.map((message) => ({ ...message, tags: { batch: id, ...message.tags } })),
    { command: 'BATCH', params: [`-${id}`] },
  ];
}
