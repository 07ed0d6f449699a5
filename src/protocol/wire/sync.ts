/** The sync stream: a client subscribes to queries, and its server sends their rows and then the changes (ADR 65). */

import { QueryCall, QueryResult } from '../../chat/api/queries';
import { count, flag, listOf, type Of, record, text, typed } from '../../lib/schema';
import { MAX_SUBSCRIBED } from './limits';

/** Replaces all subscriptions of the session. The response has rows only for those whose `digest` shows that the client's are stale. */
export const SyncRequest = typed('sync', {
  id: count,
  subscriptions: listOf(record({ call: QueryCall, digest: count }), MAX_SUBSCRIBED),
});
export type SyncRequest = Of<typeof SyncRequest>;

const Update = record({
  call: QueryCall,
  digest: count,
  /** Why the query has no rows, for example because the reader has lost access; '' if it succeeds. */
  refusal: text,
  /** The digest of the rows that `kept` refers to. */
  base: count,
  /** The unchanged rows: `length` of them move from index `from` to index `to`. All other old rows are deleted. */
  kept: listOf(record({ from: count, to: count, length: count })),
  /** The new and changed rows, which fill the remaining places in order. */
  added: QueryResult,
});
export type Update = Of<typeof Update>;

/** The response to `sync`, or with `id` 0 a later change. `more`: the response is full, so the client must ask again. */
export const SyncMessage = typed('sync', { id: count, updates: listOf(Update), more: flag });
