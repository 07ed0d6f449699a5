/** Queries about mentions: which mentioned people are absent, and which messages belong in the user's inbox. */

import { MAX_IN_CONVERSATION } from '../../chat/limits';
import { hasWord, withoutCode } from '../../chat/mentions';
import { fold, isConversation } from '../../chat/names';
import { ANYTHING } from '../../chat/search-query';
import { MAX_NAME_UNITS, MAX_QUERIES } from '../../config/client-limits';
import type { EffectQueue } from './effects';
import { type FoundMessage, type InboxEvent, idOf, type MessageEvent } from './events';
import type { Queries, QueryOptions } from './queries';
import { findMessages } from './searches';

/** Matches `@nick`, except inside an email address or a URL. */
const AT_NICK = /(?<![\p{L}\p{N}/_.-])@([\p{L}\p{N}][\p{L}\p{N}\p{M}_.-]{0,127})/gu;

/** Min interval between two warnings that the same mentioned person is absent from a room, in milliseconds. */
const WARNING_INTERVAL_MS = 5 * 60_000;
const MAX_REMEMBERED = 64;
/** Max search results that are scanned for mentions of the user when the inbox is built. */
const INBOX_FOUND = 400;
/** Max messages in the inbox. */
const INBOX_MESSAGES = 50;

export class Mentions {
  /** When the servers were last queried about a person's absence, keyed by room and nick. */
  private readonly requested = new Map<string, number>();

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
  ) {}

  /** After the user posts a message, warns them with an `absent` event if somebody they @mentioned will not see it now. */
  onOwnMessage({ room, text }: Pick<MessageEvent, 'room' | 'text'>, nowMs: number): void {
    if (!text.includes('@')) return;
    for (const [key, atMs] of this.requested) if (nowMs - atMs > WARNING_INTERVAL_MS) this.requested.delete(key);
    const named = Array.from(withoutCode(text).matchAll(AT_NICK), ([, nick = '']) => fold(nick.replace(/\.+$/, '')));
    const nicks = [...new Set(named)]
      .filter((nick) => nick !== 'here' && !this.requested.has(`${room} ${nick}`))
      .slice(0, MAX_IN_CONVERSATION);
    const name = [room, ...nicks].join(' ');
    if (nicks.length === 0 || this.requested.size >= MAX_REMEMBERED || name.length > MAX_NAME_UNITS) return;
    for (const nick of nicks) this.requested.set(`${room} ${nick}`, nowMs);
    if (this.queries.size >= MAX_QUERIES) return;
    this.queries.sendQuery({ type: 'query', what: 'absent', name }, { onError: () => {} }, ({ what, rows }) => {
      if (what === 'absent' && rows.length > 0) this.out.emit({ type: 'answer', what, name, rows });
    });
  }

  /** Builds the inbox, by searching the user's rooms for their nick, and emits it as an `inbox` event. */
  inbox(nick: string, options: QueryOptions): void {
    const { queries } = this;
    queries.sendQuery({ type: 'query', what: 'unread', name: '' }, options, (answer) => {
      const all = answer.what === 'unread' ? answer.rows : [];
      const conversations = all
        .filter(({ name }) => isConversation(name))
        .map(({ name, messages, read }) => ({ room: name, unread: messages - read }));
      const readIn = new Map(all.map(({ name, read }) => [name, read]));
      const query = { ...ANYTHING, text: `"${nick}"`, onlyJoined: true, before: 0, limit: INBOX_FOUND };
      const emitInbox = (found: readonly FoundMessage[]) => {
        const mentions = found
          .filter(
            (message) =>
              readIn.has(message.room) && (message.nickNow ?? message.nick) !== nick && hasWord(message.text, [nick]),
          )
          .map(({ matches, ...message }) =>
            message.index > (readIn.get(message.room) ?? 0) ? { ...message, unread: true as const } : message,
          );
        this.out.emit({ type: 'inbox', conversations, messages: latestOf(mentions), ...idOf(options.origin) });
      };
      findMessages(queries, query, { onError: () => emitInbox([]) }, ({ messages }) => emitInbox(messages));
    });
  }
}

/** Trims the inbox to its max size, dropping the oldest read messages before any unread one. Returns them in log order. */
export function latestOf(messages: InboxEvent['messages']): InboxEvent['messages'] {
  const inOrder = (a: MessageEvent, b: MessageEvent) => a.position - b.position;
  return messages
    .toSorted((a, b) => Number(a.unread ?? false) - Number(b.unread ?? false) || inOrder(a, b))
    .slice(-INBOX_MESSAGES)
    .sort(inOrder);
}
