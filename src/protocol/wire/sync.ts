/** The sync stream: a client subscribes to queries, and its server sends their rows and then the changes (ADR 65). */

import { QueryCall, QueryResult } from '../../chat/api/queries';
import { count, flag, listOf, type Of, record, text, typed } from '../../lib/schema';
import { MAX_SUBSCRIBED } from './limits';

/**
 * Replaces all of the session's query subscriptions. Each comes with a digest of the rows that the client already has,
 * and the response has rows only for the queries whose digest is out of date.
 */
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
  /** The digest of the client's previous rows, to which this update applies. The indexes in `kept` refer to those rows. */
  base: count,
  /** The unchanged rows: `length` of them move from index `from` to index `to`. All other old rows are deleted. */
  kept: listOf(record({ from: count, to: count, length: count })),
  /** The new and changed rows, which fill the remaining places in order. */
  added: QueryResult,
});
export type Update = Of<typeof Update>;

/**
 * The response to a `sync` request or, if `id` is 0, an unsolicited update. If `more` is true, not all subscriptions
 * fit into the response, and the client must repeat its request.
 */
export const SyncMessage = typed('sync', { id: count, updates: listOf(Update), more: flag });
