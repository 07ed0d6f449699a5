/** Fetches the user's inbox: the rows of several queries, as one list of items with their messages. */

import { type QueryKind, queryOf, type RowsOf } from '../../chat/api/queries';
import { EXPIRED_FIELDS, EXPIRED_TEXT } from '../../chat/values/retention';
import { type SidebarRow, withCounts } from '../../chat/values/sidebar-row';
import type { EffectQueue } from './effects';
import { type InboxItem, idOf, type MessageEvent } from './events';
import type { Queries, QueryOptions } from './queries';
import type { Sidebar } from './sidebar';

/** How many direct conversations in the inbox show their last message. Limited, because each costs a query. */
const MAX_EXCERPTS = 20;

/** An item before its message is fetched. `index` is 0 if it shows none. */
type Entry = Omit<InboxItem, 'message'> & { readonly index: number };

function source<What extends QueryKind>(what: What, entriesOf: (rows: RowsOf<What>) => readonly Entry[]) {
  return { query: queryOf(what), entriesOf: (rows: unknown) => entriesOf(rows as RowsOf<What>) };
}

/** The queries for the inbox's items that are listed after the direct conversations, in display order. */
const SOURCES = [
  source('threads', (rows) =>
    rows
      .filter(({ unread, muted }) => unread > 0 && !muted)
      .map(({ room, root, unread }) => ({ reason: 'thread', room, index: root, unread })),
  ),
  source('reminders', (rows) =>
    rows.map(({ room, index, at, due }) => ({ reason: 'saved', room, index, unread: Number(due), remindAt: at })),
  ),
  source('notifications', (rows) =>
    rows.toReversed().map(({ room, index, unread }) => ({ reason: 'notified', room, index, unread: Number(unread) })),
  ),
];

/** Emits an `inbox` event. */
export function fetchInbox(queries: Queries, sidebar: Sidebar, out: EffectQueue, options: QueryOptions): void {
  const { origin } = options;
  let urgent: readonly Entry[] = [];
  const collect = (entries: readonly Entry[], [next, ...rest]: typeof SOURCES): void => {
    if (next)
      return void queries.sendQuery(next.query, { origin }, ({ rows }) =>
        collect([...entries, ...next.entriesOf(rows)], rest),
      );
    const all = [...urgent, ...entries.filter((entry) => !urgent.some((escalation) => repeats(entry, escalation)))];
    const wanted = all.filter(({ index }) => index > 0);
    queries.fetchMessages(wanted, options, (find) => {
      const items = all.flatMap(({ index, reason, ...entry }): InboxItem[] => {
        const message = find({ room: entry.room, index });
        if (reason === 'conversation') return [{ ...entry, reason, message }];
        if (!message && outlivesMessage(reason))
          return [{ ...entry, reason, message: expiredMessage(entry.room, index) }];
        return message && (outlivesMessage(reason) || !message.deleted) ? [{ ...entry, reason, message }] : [];
      });
      out.emit({ type: 'inbox', items, ...idOf(origin) });
    });
  };
  queries.sendQuery(queryOf('urgent-messages'), options, (answer) => {
    const rows = answer.rows as RowsOf<'urgent-messages'>;
    urgent = rows.map(({ room, index }) => ({ reason: 'urgent', room, index, unread: 1 }));
    sidebar.fetch({ onlyConversations: true }, { origin }, (rows) => collect(conversationsOf(rows), SOURCES));
  });
}

/** Whether an item stays in the inbox when its message expires or is deleted. */
export function outlivesMessage(reason: InboxItem['reason']): boolean {
  return reason === 'thread' || reason === 'saved';
}

export function expiredMessage(room: string, index: number): MessageEvent {
  return { ...EXPIRED_FIELDS, type: 'message', room, index, position: 0, text: EXPIRED_TEXT, expired: true };
}

/** Whether an inbox entry would only duplicate an urgent message that is already listed. */
function repeats({ reason, room, index, unread }: Entry, escalation: Entry): boolean {
  return (
    room === escalation.room &&
    index === escalation.index &&
    (reason === 'notified' || (reason === 'conversation' && unread === 1))
  );
}

function conversationsOf(rows: readonly SidebarRow[]): readonly Entry[] {
  // Replies are listed with their threads.
  const waiting = rows
    .map((row) => ({ ...withCounts(row), last: (row.unreadSet.ranges.at(-1) ?? 1) - 1 }))
    .filter(({ unread, replies, level }) => unread > replies && level !== 'muted');
  const latest = waiting.toSorted((a, b) => b.latest - a.latest).slice(0, MAX_EXCERPTS);
  return waiting.map((row) => {
    const { room, last, unread, replies, capped } = row;
    const index = latest.includes(row) && !capped ? last : 0;
    return { reason: 'conversation', room, index, unread: unread - replies, ...(capped && { capped }) };
  });
}

/** Converts the inbox to the format of `--json` and the HTTP API, which have one list for each `reason`. */
export function listsOf({ items }: { readonly items: readonly InboxItem[] }) {
  const having = (wanted: InboxItem['reason']) => items.filter(({ reason }) => reason === wanted);
  const marked = ({ message, unread, remindAt }: InboxItem) =>
    message ? [{ ...message, ...(unread > 0 && { unread: true }), ...(remindAt !== undefined && { remindAt }) }] : [];
  return {
    urgent: having('urgent').flatMap(marked),
    conversations: having('conversation').map(({ room, unread, capped, message }) => ({
      room,
      unread,
      capped,
      last: message,
    })),
    messages: having('notified').flatMap(marked).reverse(),
    threads: having('thread').map(({ room, message, unread }) => ({ room, root: message, unread })),
    later: having('saved').flatMap(marked),
  };
}
