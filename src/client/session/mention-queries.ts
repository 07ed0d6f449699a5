/** Queries about mentions: which mentioned people are absent, and which messages belong in the user's inbox. */

import { eventsOf } from '../../chat/events';
import { findMentions } from '../../chat/mentions';
import { fold } from '../../chat/names';
import type { QueryKind, RowOf } from '../../chat/queries';
import { MAX_NAME_UNITS } from '../../config/client-limits';
import type { EffectQueue } from './effects';
import { type InboxEvent, idOf, type MessageEvent } from './events';
import type { Queries, QueryOptions } from './queries';
import { eventOf, withLater } from './rooms';
import type { Sidebar } from './sidebar';

/** The kinds of event after which the sender is warned of absent people. */
export const MAY_MENTION: ReadonlySet<string> = new Set(['message', 'action', 'edit']);

/** Min interval between two warnings that the same mentioned person is absent from a room, in milliseconds. */
const WARNING_INTERVAL_MS = 5 * 60_000;
/** Max pairs of room and nick whose last check is remembered. */
const MAX_REMEMBERED = 1024;
/** With this many queries pending, nobody is checked for absence, so that bulk posts cannot fill the session's queue. */
const BUSY_QUERIES = 32;
/** The messages of the inbox are fetched by this many parallel queries, each for a range of at most `PAGE_MESSAGES`. */
const PARALLEL_PAGES = 4;
const PAGE_MESSAGES = 32;

type MessageAddress = Pick<MessageEvent, 'room' | 'index'>;

export class Mentions {
  /** When the servers were last queried about a person's absence, keyed by room and nick. */
  private readonly requested = new Map<string, number>();

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
    private readonly sidebar: Sidebar,
  ) {}

  /** After the user posts a message, warns them with an `absent` event if somebody they @mentioned will not see it now. */
  onOwnMessage({ room, text }: Pick<MessageEvent, 'room' | 'text'>, nowMs: number): void {
    // Only the servers know which words are nicks, so collect all that the parser tries.
    const words: string[] = [];
    findMentions(text, (word) => void words.push(word));
    if (words.length === 0 || this.queries.size >= BUSY_QUERIES) return;
    for (const [key, atMs] of this.requested) {
      if (nowMs - atMs <= WARNING_INTERVAL_MS) break;
      this.requested.delete(key);
    }
    let name = room;
    for (const nick of words.sort((a, b) => a.length - b.length).map(fold)) {
      if (this.requested.size >= MAX_REMEMBERED || name.length + nick.length >= MAX_NAME_UNITS) break;
      if (this.requested.has(`${room} ${nick}`)) continue;
      this.requested.set(`${room} ${nick}`, nowMs);
      name += ` ${nick}`;
    }
    if (name === room) return;
    this.queries.sendQuery({ type: 'query', what: 'absent', name }, { onError: () => {} }, ({ what, rows }) => {
      if (what === 'absent' && rows.length > 0) this.out.emit({ type: 'answer', what, name, rows });
    });
  }

  /** Fetches the inbox, and emits it as an `inbox` event. */
  inbox(options: QueryOptions): void {
    this.sidebar.fetch({ room: '@' }, options, (rows) => {
      // Replies are listed with their threads.
      const conversations = rows
        .filter(({ unread, replies, level }) => unread > replies && level !== 'muted')
        .map(({ room, unread, replies, capped }) => ({ room, unread: unread - replies, ...(capped && { capped }) }));
      this.completeInbox(conversations, { origin: options.origin });
    });
  }

  private completeInbox(conversations: InboxEvent['conversations'], options: QueryOptions): void {
    this.list('notifications', options, (notifications) =>
      this.list('threads', options, (followed) => {
        const roots = followed
          .filter(({ unread, muted }) => unread > 0 && !muted)
          .map(({ room, root, unread }) => ({ room, index: root, unread }));
        this.fetch([...notifications, ...roots], options, (find) => {
          const messages = notifications.flatMap((row) => {
            const message = find(row);
            return !message || message.deleted ? [] : { ...message, ...(row.unread && { unread: true as const }) };
          });
          const threads = roots.flatMap((row) => {
            const root = find(row);
            return root ? { room: row.room, root, unread: row.unread } : [];
          });
          this.out.emit({ type: 'inbox', conversations, messages, threads, ...idOf(options.origin) });
        });
      }),
    );
  }

  private list<What extends QueryKind>(
    what: What,
    { origin }: QueryOptions,
    then: (rows: readonly RowOf<What>[]) => void,
  ): void {
    this.queries.sendQuery({ type: 'query', what, name: '' }, { origin }, ({ rows }) =>
      then(rows as readonly RowOf<What>[]),
    );
  }

  /** Fetches messages, with one query for those that are close together. If a query fails, its error is the answer. */
  private fetch(
    wanted: readonly MessageAddress[],
    { origin }: QueryOptions,
    then: (find: (one: MessageAddress) => MessageEvent | undefined) => void,
  ): void {
    const found = new Map<string, MessageEvent>();
    const find = ({ room, index }: MessageAddress) => found.get(`${index} ${room}`);
    let left = wanted.toSorted((a, b) => b.index - a.index);
    let running = PARALLEL_PAGES;
    let hasFailed = false;
    const onError = (code: string, message: string) => {
      if (!hasFailed) this.out.emitError(code, message, origin);
      hasFailed = true;
    };
    const next = (): void => {
      if (hasFailed) return;
      if (!left[0]) {
        running -= 1;
        return running === 0 ? then(find) : undefined;
      }
      const { room, index } = left[0];
      const near = left.filter((one) => one.room === room && one.index <= index && one.index > index - PAGE_MESSAGES);
      left = left.filter((one) => !near.includes(one));
      const limit = index + 1 - Math.min(...near.map((one) => one.index));
      const id = this.queries.sendQuery(
        { type: 'history', room, before: index + 1, limit },
        { origin, onError },
        (page) => {
          const later = eventsOf(page.later);
          for (const event of eventsOf(page.runs).map(eventOf))
            if (event?.type === 'message') found.set(`${event.index} ${room}`, withLater(event, later));
          // A page of long messages may end early.
          left.push(...near.filter((one) => one.index < index && !find(one)));
          next();
        },
      );
      hasFailed ||= id === undefined;
    };
    for (let lane = 0; lane < PARALLEL_PAGES; lane += 1) next();
  }
}
