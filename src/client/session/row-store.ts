/**
 * Stores the current rows of each query to which the client has subscribed (ADR 65). The server sends only the rows
 * that differ, and a digest identifies the version that the client has. Each change is emitted as an `answer` event.
 */

import { mayHaveMore, type QueryCall } from '../../chat/api/queries';
import { BRANDING, keyOfCall, OWN_SETTINGS, type Subscription } from '../../chat/api/subscriptions';
import { MAX_QUERIES } from '../../config/client-limits';
import { TOO_LARGE } from '../../protocol/wire/client';
import { MAX_SUBSCRIBED } from '../../protocol/wire/limits';
import type { Update } from '../../protocol/wire/sync';
import type { EffectQueue } from './effects';
import type { AnswerEvent } from './events';
import { isNewQuery, type Queries, refuseQuery } from './queries';

const STANDARD = new Map([...OWN_SETTINGS, BRANDING].map((one) => [keyOfCall(one.call), one]));

export class RowStore {
  private entries = new Map<string, Subscription & { readonly answer?: AnswerEvent }>(STANDARD);
  /** The queries that each part of the client needs. */
  private readonly wanted = new Map<unknown, readonly QueryCall[]>();
  /**
   * The keys of the subscriptions whose state on the server may differ from the client's, so that `sync` must send
   * them.
   */
  private readonly unsynced = new Set<string>();
  private isSyncing = false;

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
  ) {}

  /** The current answer to a subscribed query; undefined until it has arrived. */
  get(call: QueryCall): AnswerEvent | undefined {
    return this.entries.get(keyOfCall(call))?.answer;
  }

  /** Replaces the subscriptions of `owner`. Rows that nobody needs any more are dropped. */
  subscribe(owner: unknown, calls: readonly QueryCall[]): void {
    // The server does not resend rows to which another part of the client has already subscribed, so emit the cached
    // answer.
    const known = new Set(this.wanted.get(owner)?.map((call) => this.get(call)));
    for (const answer of calls.map((call) => this.get(call))) if (answer && !known.has(answer)) this.out.emit(answer);
    this.wanted.set(
      owner,
      calls.filter((call) => !refuseQuery({ type: 'query', ...call })),
    );
    if (calls.length === 0) this.wanted.delete(owner);
    const before = this.entries;
    this.entries = new Map();
    for (const call of [Array.from(STANDARD.values(), (one) => one.call), ...this.wanted.values()].flat()) {
      const key = keyOfCall(call);
      if (this.entries.size < MAX_SUBSCRIBED) this.entries.set(key, before.get(key) ?? { call, digest: 0 });
    }
    for (const key of [...before.keys(), ...this.entries.keys()])
      if (before.has(key) !== this.entries.has(key)) this.unsynced.add(key);
  }

  /**
   * Marks the subscriptions that must be sent to a new server. A new server knows only the subscriptions that every
   * session has (`OWN_SETTINGS`), and assumes that the client still has their default rows.
   */
  onOpening(): void {
    for (const [key, { digest }] of this.entries) if (digest !== STANDARD.get(key)?.digest) this.unsynced.add(key);
  }

  /** Drops all rows, because the log was replaced. */
  forget(): void {
    for (const [key, { call }] of this.entries) this.entries.set(key, { call, digest: 0 });
  }

  /** Marks all subscriptions for a new sync, because a message from the server was lost or arrived out of order. */
  onMissed(): void {
    for (const key of this.entries.keys()) this.unsynced.add(key);
  }

  apply({ call, digest, refusal, base, kept, added }: Update): void {
    const key = keyOfCall(call);
    const entry = this.entries.get(key);
    if (!entry) return;
    if (kept.length > 0 && base !== entry.digest) return void this.unsynced.add(key);
    if (STANDARD.has(key)) this.unsynced.delete(key);
    if (digest === entry.digest) return;
    const rows: unknown[] = [];
    const fresh = added.rows.toReversed();
    for (const { from, to, length } of kept) {
      while (rows.length < to && fresh.length > 0) rows.push(fresh.pop());
      for (const row of entry.answer?.rows.slice(from, from + length) ?? []) rows.push(row);
    }
    const more = { ...(refusal && { refusal }), ...(mayHaveMore(added) && { more: true }) };
    const answer = {
      type: 'answer',
      ...call,
      rows: rows.concat(fresh.reverse()),
      isNews: true,
      ...more,
    } as AnswerEvent;
    this.entries.set(key, { call, digest, answer });
    this.out.emit(answer);
  }

  /** Sends all subscriptions with their digests, if necessary. Only one request is under way at a time. */
  sync(): void {
    if (this.unsynced.size === 0 || this.isSyncing || this.queries.size >= MAX_QUERIES) return;
    this.unsynced.clear();
    this.isSyncing = true;
    const subscriptions = Array.from(this.entries.values(), ({ call, digest }) => ({ call, digest })).filter(
      ({ call }) => !this.queries.lacksNewQueries || !isNewQuery(call),
    );
    this.queries.queryQuietly({ type: 'sync', subscriptions }, (answer) => {
      this.isSyncing = false;
      // Sync again if the answer was incomplete, or if an older server refused the whole request because of one newer
      // query. The next request leaves such queries out.
      if (answer.type === 'sync' ? answer.more : answer.type === 'error' && answer.code === 'upgrading')
        this.onMissed();
      if (answer.type === 'error' && answer.code === TOO_LARGE) this.out.emit(answer);
    });
  }
}
