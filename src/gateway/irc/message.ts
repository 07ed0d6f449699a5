/** Lines of the IRC protocol: their parts, and how they are written (https://modern.ircdocs.horse, IRCv3 message tags). */

/** Tags by name. A tag without a value has ''. */
export type Tags = ReadonlyMap<string, string>;

export interface IrcMessage {
  readonly tags: Tags;
  /** In capital letters, or a number of three digits. */
  readonly command: string;
  readonly params: readonly string[];
}

/** A message that the gateway sends. */
export interface Answer {
  readonly tags?: Tags;
  /** Who says it: a person or the server. */
  readonly source: string;
  readonly command: string;
  readonly params: readonly string[];
}

/** The most bytes of a line without its tags, with CR LF. */
export const LINE_BYTES = 512;
/** The most bytes of the tags that a client may send, from `@` to the space behind them. */
export const TAG_BYTES = 4096;

const ESCAPES: readonly (readonly [string, string])[] = [
  [';', '\\:'],
  [' ', '\\s'],
  ['\r', '\\r'],
  ['\n', '\\n'],
];
/** Commands whose last parameter is a text. Some clients expect a colon before it even if it is one word. */
const WITH_TEXT: ReadonlySet<string> = new Set(['PRIVMSG', 'NOTICE', 'TOPIC', 'PART', 'QUIT', 'KICK', 'AWAY', 'ERROR']);

/** Reads a line without its end; undefined: it has no command. The source that a client may write is ignored. */
export function parseMessage(line: string): IrcMessage | undefined {
  let rest = line;
  let tags: Tags = new Map();
  if (rest.startsWith('@')) {
    const end = rest.indexOf(' ');
    if (end < 0) return undefined;
    tags = parseTags(rest.slice(1, end));
    rest = rest.slice(end + 1);
  }
  rest = rest.trimStart();
  if (rest.startsWith(':')) rest = rest.slice(rest.indexOf(' ') + 1 || rest.length);
  const at = rest.indexOf(' :');
  const words = (at < 0 ? rest : rest.slice(0, at)).split(' ').filter((word) => word !== '');
  const [command, ...params] = words;
  if (command === undefined) return undefined;
  return { tags, command: command.toUpperCase(), params: at < 0 ? params : [...params, rest.slice(at + 2)] };
}

/** Reads tags as they stand between `@` and the space. */
export function parseTags(text: string): Tags {
  const tags = new Map<string, string>();
  for (const tag of text.split(';')) {
    const [, name = '', value = ''] = /^([^=]*)=?(.*)$/s.exec(tag) ?? [];
    if (name !== '') tags.set(name, unescapeValue(value));
  }
  return tags;
}

export function formatTags(tags: Tags): string {
  return Array.from(tags, ([name, value]) => (value === '' ? name : `${name}=${escapeValue(value)}`)).join(';');
}

function escapeValue(value: string): string {
  return ESCAPES.reduce((text, [plain, escaped]) => text.replaceAll(plain, escaped), value.replaceAll('\\', '\\\\'));
}

/** A backslash before any other character means that character, and one at the end means nothing. */
function unescapeValue(value: string): string {
  return value.replace(
    /\\(.?)/gs,
    (_, next: string) => ESCAPES.find(([, escaped]) => escaped[1] === next)?.[0] ?? next,
  );
}

/** Writes a line without its end. What does not fit into a line of IRC is cut off. */
export function formatMessage({ tags, source, command, params }: Answer): string {
  const last = params.at(-1);
  const head = [`:${source}`, command, ...params.slice(0, -1)];
  if (last !== undefined) {
    const needsColon = last === '' || last.startsWith(':') || last.includes(' ') || WITH_TEXT.has(command);
    head.push(needsColon ? `:${last}` : last);
  }
  // Topics and reasons from other clients of the chat may have line breaks.
  const line = shorten(head.join(' ').replace(/[\0\r\n]/g, ' '), LINE_BYTES - 2);
  return tags === undefined || tags.size === 0 ? line : `@${formatTags(tags)} ${line}`;
}

/** The beginning of a text that has at most so many bytes, in whole characters. */
export function shorten(text: string, bytes: number): string {
  if (text.length * 3 <= bytes) return text;
  const encoded = Buffer.from(text);
  if (encoded.length <= bytes) return text;
  let end = bytes;
  // In UTF-8, the bytes within a character begin with the bits 10.
  while (end > 0 && ((encoded[end] as number) & 0xc0) === 0x80) end -= 1;
  return encoded.toString('utf8', 0, end);
}
