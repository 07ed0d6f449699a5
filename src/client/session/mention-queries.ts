/** Queries about mentions: which mentioned people are absent, and which messages belong in the user's inbox. */

import { decodeDetails } from '../../chat/api/event-kinds';
import { type QueryKind, queryOf, type RowsOf } from '../../chat/api/queries';
import { MAX_MENTIONS } from '../../chat/values/limits';
import { findMentions } from '../../chat/values/mentions';
import { fold } from '../../chat/values/names';
import type { WhichMessage } from '../../chat/values/room-address';
import { type SidebarRow, withCounts } from '../../chat/values/sidebar-row';
import { isSendableName } from '../../config/client-limits';
import type { WireEvent } from '../../protocol/wire/client';
import type { EffectQueue } from './effects';
import { idOf, type MessageEvent } from './events';
import type { Queries, QueryOptions } from './queries';
import type { Sidebar } from './sidebar';

/** The kinds of event after which the sender is warned of absent people. */
export const MAY_MENTION: ReadonlySet<string> = new Set(['message', 'action', 'edit']);

/** Min interval between two warnings that the same mentioned person is absent from a room, in milliseconds. */
const WARNING_INTERVAL_MS = 5 * 60_000;
/** Max pairs of room and nick whose last check is remembered. */
const MAX_REMEMBERED = 1024;
/** With this many queries pending, nobody is checked for absence, so that bulk posts cannot fill the session's queue. */
const BUSY_QUERIES = 32;
/** How many direct conversations of the inbox show a message. Each takes a query. */
const MAX_EXCERPTS = 20;

type InboxRows = { readonly sidebar: readonly SidebarRow[] } & {
  readonly [What in 'notifications' | 'threads' | 'reminders']: RowsOf<What>;
};

export class Mentions {
  /** When the servers were last queried about a person's absence, keyed by room and nick. */
  private readonly requested = new Map<string, number>();

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
    private readonly sidebar: Sidebar,
  ) {}

  /** After the user posts a message, warns them with an `absent` event if somebody they @mentioned will not see it now. */
  onOwnMessage({ kind, room, text, details }: WireEvent, nowMs: number): void {
    const phrases = new Map<number, string>();
    findMentions(
      text,
      () => undefined,
      (phrase, from) => void phrases.set(from, phrase),
    );
    const { mentions = [] }: Pick<MessageEvent, 'mentions'> = decodeDetails(kind, details) ?? {};
    if (phrases.size + mentions.length === 0 || this.queries.size >= BUSY_QUERIES) return;
    for (const [key, atMs] of this.requested) {
      if (nowMs - atMs <= WARNING_INTERVAL_MS) break;
      this.requested.delete(key);
    }
    // A name that has mentioned nobody is reported every time.
    for (const { from, to } of mentions.filter(({ person }) => person > 0)) {
      const name = text.slice(from, to).replace(/^[@＠]/, '');
      const key = `${room} ${fold(name)}`;
      if (this.requested.size >= MAX_REMEMBERED || this.requested.has(key)) phrases.delete(from);
      else {
        this.requested.set(key, nowMs);
        phrases.set(from, phrases.get(from) ?? name);
      }
    }
    const nicks = [...new Set(phrases.values())].filter(isSendableName).slice(0, MAX_MENTIONS);
    if (nicks.length === 0) return;
    const args = { room, nicks };
    this.queries.sendQuery({ type: 'query', what: 'absent', args }, { onError: () => {} }, ({ what, rows }) => {
      if (what === 'absent' && rows.length > 0) this.out.emit({ type: 'answer', what, args, rows });
    });
  }

  /** Fetches the inbox, and emits it as an `inbox` event. */
  inbox(options: QueryOptions): void {
    this.sidebar.fetch({ onlyConversations: true }, options, (sidebar) =>
      this.list('notifications', options, (notifications) =>
        this.list('threads', options, (threads) =>
          this.list('reminders', options, (reminders) =>
            this.completeInbox({ sidebar, notifications, threads, reminders }, options),
          ),
        ),
      ),
    );
  }

  private completeInbox(rows: InboxRows, options: QueryOptions): void {
    // Replies are listed with their threads.
    const direct = rows.sidebar
      .map((row) => ({ ...withCounts(row), index: (row.unreadSet.ranges.at(-1) ?? 1) - 1 }))
      .filter(({ unread, replies, level }) => unread > replies && level !== 'muted');
    const excerpts = direct.toSorted((a, b) => b.latest - a.latest).slice(0, MAX_EXCERPTS);
    const roots = rows.threads
      .filter(({ unread, muted }) => unread > 0 && !muted)
      .map(({ room, root, unread }) => ({ room, index: root, unread }));
    this.queries.fetchMessages([...rows.notifications, ...roots, ...excerpts, ...rows.reminders], options, (find) => {
      const listed = (row: WhichMessage, unread: boolean) => {
        const message = find(row);
        return !message || message.deleted ? [] : [{ ...message, ...(unread && { unread }) }];
      };
      const conversations = direct.map(({ room, index, unread, replies, capped }) => ({
        room,
        unread: unread - replies,
        ...(capped ? { capped } : { last: find({ room, index }) }),
      }));
      const messages = rows.notifications.flatMap((row) => listed(row, row.unread));
      const later = rows.reminders.flatMap((row) => listed(row, row.due).map((one) => ({ ...one, remindAt: row.at })));
      const threads = roots.flatMap((row) => {
        const root = find(row);
        return root ? { room: row.room, root, unread: row.unread } : [];
      });
      this.out.emit({ type: 'inbox', conversations, messages, threads, later, ...idOf(options.origin) });
    });
  }

  private list<What extends QueryKind>(what: What, { origin }: QueryOptions, then: (rows: RowsOf<What>) => void): void {
    this.queries.sendQuery(queryOf(what), { origin }, ({ rows }) => then(rows as RowsOf<What>));
  }
}
