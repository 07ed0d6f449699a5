/** What the session asks about mentions: who will not read a mention, and what waits for the person. */

import { MAX_IN_CONVERSATION } from '../../chat/limits';
import { hasWord, withoutCode } from '../../chat/mentions';
import { fold, isConversation } from '../../chat/names';
import { ANYTHING } from '../../chat/search-query';
import { type FoundMessage, type InboxEvent, idOf, type MessageEvent, type Origin } from './events';
import { MAX_NAME_UNITS, MAX_QUESTIONS } from './limits';
import type { Questions } from './queries';
import { findMessages } from './searches';

/** Not the middle of an address for mail, or of a link. */
const AT_NICK = /(?<![\p{L}\p{N}/_.-])@([\p{L}\p{N}][\p{L}\p{N}\p{M}_.-]{0,127})/gu;

/** After this time the writer hears again that somebody is absent, milliseconds. */
const AGAIN_MS = 5 * 60_000;
const MAX_REMEMBERED = 64;
/** How many lines with the nick are looked at for the inbox, and how many it has. */
const INBOX_FOUND = 400;
const INBOX_MESSAGES = 50;

export class Mentions {
  /** When the servers were last asked about somebody in a room. */
  private readonly asked = new Map<string, number>();

  constructor(
    private readonly questions: Questions,
    private readonly emit: (event: InboxEvent) => void,
  ) {}

  /** A line of this session is in the log. If somebody whom it mentions will not read it now, an answer `absent` says so. */
  onOwnMessage({ room, text }: Pick<MessageEvent, 'room' | 'text'>, nowMs: number): void {
    if (!text.includes('@')) return;
    for (const [key, atMs] of this.asked) if (nowMs - atMs > AGAIN_MS) this.asked.delete(key);
    const named = Array.from(withoutCode(text).matchAll(AT_NICK), ([, nick = '']) => fold(nick.replace(/\.+$/, '')));
    const nicks = [...new Set(named)]
      .filter((nick) => nick !== 'here' && !this.asked.has(`${room} ${nick}`))
      .slice(0, MAX_IN_CONVERSATION);
    const name = [room, ...nicks].join(' ');
    if (nicks.length === 0 || this.asked.size >= MAX_REMEMBERED || name.length > MAX_NAME_UNITS) return;
    for (const nick of nicks) this.asked.set(`${room} ${nick}`, nowMs);
    if (this.questions.size < MAX_QUESTIONS) this.questions.askAbsent(name);
  }

  /** Searches the person's rooms for their nick. */
  inbox(nick: string, asking: { readonly after: number; readonly origin: Origin }): void {
    const { questions } = this;
    questions.askUnread(asking, (all) => {
      const conversations = all
        .filter(({ name }) => isConversation(name))
        .map(({ name, messages, read }) => ({ room: name, unread: messages - read }));
      const readIn = new Map(all.map(({ name, read }) => [name, read]));
      const query = { ...ANYTHING, text: `"${nick}"`, onlyJoined: true, before: 0, limit: INBOX_FOUND };
      const tell = (found: readonly FoundMessage[]) => {
        const mentions = found
          .filter((message) => readIn.has(message.room) && (message.nickNow ?? message.nick) !== nick && hasWord(message.text, [nick]))
          .map(({ matches, ...message }) =>
            message.index > (readIn.get(message.room) ?? 0) ? { ...message, unread: true as const } : message,
          );
        this.emit({ type: 'inbox', conversations, messages: latestOf(mentions), ...idOf(asking.origin) });
      };
      findMessages(questions, query, { onError: () => tell([]) }, ({ messages }) => tell(messages));
    });
  }
}

/** The lines that an inbox has room for, in their order. Unread ones do not give way to others. */
export function latestOf(messages: InboxEvent['messages']): InboxEvent['messages'] {
  const inOrder = (a: MessageEvent, b: MessageEvent) => a.position - b.position;
  return messages
    .toSorted((a, b) => Number(a.unread ?? false) - Number(b.unread ?? false) || inOrder(a, b))
    .slice(-INBOX_MESSAGES)
    .sort(inOrder);
}
