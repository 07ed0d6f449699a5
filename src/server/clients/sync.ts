/**
 * Keeps the clients' subscriptions (live queries) up to date (ADR 65). The server runs each subscribed query again and
 * sends the rows that differ, so a feature does not have to report its changes.
 *
 * A scope is what a query's result depends on, such as a room, a person or one session. A feed is one query in one
 * scope, shared by all its subscribers. Feeds about the people and rooms that a round has touched are refreshed first,
 * and a slower sweep over all feeds finds any other changes. Work is measured in bytes. It is charged to each
 * subscriber's budget owner: the person, or a bot's owner.
 */

import { carriedBy, type Entry } from '../../chat/api/commands';
import { answerQuery, QUERIES, type QueryCall, type QueryResult } from '../../chat/api/queries';
import { digestOf, keyOfCall, type Subscription } from '../../chat/api/subscriptions';
import { ThreadReaders, Threads } from '../../chat/features/notifications/threads';
import { Profiles } from '../../chat/features/profiles/profiles';
import { budgetOwnerOf } from '../../chat/rules/budgets';
import { UrgentMessages } from '../../chat/rules/escalations';
import type { QueryContext, Scope } from '../../chat/rules/feature';
import type { Applied } from '../../chat/state/applied';
import { People } from '../../chat/state/people';
import { Rooms } from '../../chat/state/rooms';
import type { ChatState } from '../../chat/state/state';
import { isReader, type PersonKey } from '../../chat/values/ids';
import { addCount, pushTo } from '../../lib/multimap';
import { measureSteps } from '../../lib/steps';
import type { SyncRequest, Update } from '../../protocol/wire/sync';
import type { AssignedClient } from '../state/assigned';
import type { ServerContext } from '../state/context';
import { MATCHING_COST, STEP_BYTES, type Start } from '../state/query-queue';

const BATCH_INTERVAL_MS = 100;
/** The minimum time between the starts of two sweeps, in which all subscriptions are refreshed. */
const SWEEP_INTERVAL_MS = 400;
/**
 * How often the subscribed queries that are private to one session are run again, as long as new rounds arrive. Their
 * results may count posts or may expire, and neither a post nor an expiry triggers a refresh.
 */
const OWN_FEEDS_INTERVAL_MS = 5000;
/**
 * How often the subscribed queries that all clients share are run again on a timer. Their results can change without
 * any new log entry, for example when a person's notification pause begins or ends.
 */
const CLOCK_INTERVAL_MS = 15_000;
/**
 * The limit on the work, measured in bytes, for one response to a client, one batch of subscription refreshes, or one
 * step of the sweep over all subscriptions. If a single query exceeds the limit, the following batches do that much
 * less work.
 */
const BATCH_BYTES = 2 * 1024 * 1024;
/**
 * The work limit for a batch of subscription refreshes is divided into this many shares, and each budget owner (a
 * person with their bots) may use one share. A query that at least this many budget owners subscribe to counts against
 * nobody's share.
 */
const SHARES = 16;
const SHARE_BYTES = BATCH_BYTES / SHARES;
/**
 * The maximum size of one response to a subscription request. It also limits the refresh work that a session does each
 * time it is served by the query queue.
 */
const TURN_BYTES = 256 * 1024;
/** The fixed cost of answering a query. */
const FEED_BYTES = 512;
/**
 * A sender's own subscriptions are refreshed immediately after their command. This limits that work, in bytes, per
 * budget owner and batch interval.
 */
const SENDER_BYTES = 32 * 1024;
/**
 * The approximate memory limit for the subscriptions of one person and their bots. It allows 30 sessions that each have
 * the maximum number of subscriptions.
 */
const BUDGET_OWNER_BYTES = 8 * 1024 * 1024;

/** The subscribers of one query in one scope. They get the same rows, so each change is computed and encoded once. */
interface Feed {
  readonly call: QueryCall;
  readonly key: string;
  readonly scope: Scope;
  readonly clients: Set<AssignedClient>;
  digest: number;
  /**
   * The rows last sent to the subscribers, as JSON. They are not kept for a query that is private to one session,
   * because nothing would limit the memory that such rows use.
   */
  rows: readonly string[];
  /** The size of the query's last result (`bytes`), and the work of computing it (`cost`), both in bytes. */
  bytes: number;
  cost: number;
  /**
   * Whether a refresh of this feed is waiting in a query queue. The feed may be in the queues of several subscribers,
   * but is refreshed only once, by the queue that reaches it first.
   */
  isQueued: boolean;
}

const UNANSWERED = { digest: 0, rows: [], bytes: 0, cost: 0, isQueued: false };

/**
 * The accounting for one batch of subscription refreshes: how much work each budget owner has caused (`spent`), and
 * the feeds that were postponed because their subscribers had used up their shares of the batch (`excess`).
 */
class Batch {
  readonly spent = new Map<PersonKey, number>();
  readonly excess = new Map<AssignedClient, Feed[]>();
}

/** The scopes whose subscriptions are waiting to be refreshed. */
class Backlog {
  scopes = new Set<Scope>();
  /** By how many bytes of work the last batch exceeded its limit. The next batch is smaller by that amount. */
  debt = 0;
}

export class Sync {
  private readonly feeds = new Map<Scope, Map<string, Feed>>();
  private readonly touched = new Backlog();
  private readonly sweep = new Backlog();
  /** The feeds that wait in each session's query queue. */
  private readonly queued = new Map<Scope, Set<Feed>>();
  /** How much of `SENDER_BYTES` each budget owner has used. An excess carries over to later batches. */
  private readonly spent = new Map<PersonKey, number>();
  /** How much of the memory limit for subscriptions (`BUDGET_OWNER_BYTES`) each client and each budget owner uses. */
  private readonly reserved = new Map<AssignedClient, { readonly budgetOwner: PersonKey; readonly bytes: number }>();
  private readonly reservedByBudgetOwner = new Map<PersonKey, number>();
  private hasNewRounds = false;
  private ownFeedsDueMs = 0;
  private clockDueMs = 0;
  private needsSweep = false;
  private sweepDueMs = 0;
  private dueMs = 0;
  /** A running total of all work, in the unit of the query budget (bytes). */
  private cost = 0;

  constructor(private readonly context: ServerContext) {}

  /** Replaces a client's set of subscriptions with the one in its request. @returns the cost of the request in bytes */
  onRequest(client: AssignedClient, { id, subscriptions }: SyncRequest): number {
    // A late duplicate must not undo a newer request.
    if (id < client.lastSyncId) return 0;
    client.lastSyncId = id;
    const wanted = new Set(subscriptions.map(({ call }) => keyOfCall(call)));
    for (const key of client.scopes.keys()) if (!wanted.has(key)) this.leave(client, key);
    if (this.reserve(client, wanted)) return this.subscribe(client, subscriptions, id);
    const updates = subscriptions.filter(({ call }) => !client.scopes.has(keyOfCall(call))).map(overLimit);
    const existing = subscriptions.filter(({ call }) => client.scopes.has(keyOfCall(call)));
    const cost = this.subscribe(client, existing, id);
    this.context.sendTo(client, { type: 'sync', id: 0, updates, more: false });
    return cost + memoryOf(wanted);
  }

  /**
   * Reserves memory for a client's subscriptions from its budget owner's limit, replacing the client's previous
   * reservation.
   * @returns false, having changed nothing, if the subscriptions do not fit
   */
  private reserve(client: AssignedClient, keys: Iterable<string>): boolean {
    const { budgetOwner, bytes: before } = this.reserved.get(client) ?? {
      budgetOwner: budgetOwnerOf(this.context.chat, client.person),
      bytes: 0,
    };
    const bytes = memoryOf(keys);
    if ((this.reservedByBudgetOwner.get(budgetOwner) ?? 0) + bytes - before > BUDGET_OWNER_BYTES) return false;
    addCount(this.reservedByBudgetOwner, budgetOwner, bytes - before);
    if (bytes > 0) this.reserved.set(client, { budgetOwner, bytes });
    else this.reserved.delete(client);
    return true;
  }

  /** Adds subscriptions, and sends the rows that the client lacks. @returns the cost in bytes */
  subscribe(client: AssignedClient, subscriptions: readonly Subscription[], id?: number): number {
    const start = this.cost;
    let bytes = 0;
    const isFull = () => id !== undefined && (bytes > TURN_BYTES || this.cost - start > BATCH_BYTES);
    const updates = subscriptions.flatMap(({ call, digest }) => {
      if (isFull() || QUERIES.get(call.what)?.isForGateways) return [];
      const feed = this.join(client, call);
      const update =
        digest > 0 && digest === feed.digest && !feed.isQueued ? undefined : this.publish(feed, client, true);
      if (update) bytes += feed.key.length + feed.bytes;
      return update && update.digest !== digest ? update : [];
    });
    if (id || updates.length > 0) this.context.sendTo(client, { type: 'sync', id: id ?? 0, updates, more: isFull() });
    return this.cost - start;
  }

  onClosed(client: AssignedClient): void {
    this.reserve(client, []);
    for (const key of client.scopes.keys()) this.leave(client, key);
  }

  onApplied(entries: readonly Entry[], { changed }: Applied): void {
    const { chat } = this.context;
    this.hasNewRounds = true;
    // Refresh the subscriptions of everybody who is paged by an urgent message that has changed. An ordinary post can
    // start or end paging, and posts do not trigger the general refresh below.
    for (const { before, after } of chat.table(UrgentMessages).changes)
      for (const number of (after ?? before)?.called ?? [])
        this.touched.scopes.add(chat.personNumbered(number)?.key ?? '');
    const causes = entries.map((entry) => ('group' in entry ? entry.group : entry)).filter(mayChangeRows);
    if (this.feeds.size === 0 || causes.length + changed.size === 0) return;
    this.needsSweep = true;
    for (const scope of touchedScopes(chat, changed.keys())) if (this.feeds.has(scope)) this.touched.scopes.add(scope);
    // Refresh the senders' own subscriptions immediately, so that people see the effects of their commands without
    // delay.
    const senders = causes.flatMap((one) => (one.type === 'group' && chat.sessions.get(one.session)) || []);
    for (const { id, person } of new Set(senders)) {
      const budgetOwner = budgetOwnerOf(chat, person);
      const start = this.cost;
      const spent = this.spent.get(budgetOwner) ?? 0;
      for (const scope of [id, person]) {
        if (spent < SENDER_BYTES) this.refreshScope(scope);
        else this.touched.scopes.add(scope);
      }
      this.spent.set(budgetOwner, spent + this.cost - start);
    }
  }

  tick(nowMs: number): void {
    if (nowMs < this.dueMs) return;
    this.dueMs = nowMs + BATCH_INTERVAL_MS;
    for (const [budgetOwner, bytes] of this.spent) addCount(this.spent, budgetOwner, -Math.min(bytes, SENDER_BYTES));
    if (nowMs >= this.clockDueMs) {
      this.touched.scopes.add('');
      this.clockDueMs = nowMs + CLOCK_INTERVAL_MS;
    }
    if (this.needsSweep && this.sweep.scopes.size === 0 && nowMs >= this.sweepDueMs) {
      this.sweep.scopes = new Set(this.feeds.keys());
      this.needsSweep = this.hasNewRounds = false;
      this.sweepDueMs = nowMs + SWEEP_INTERVAL_MS;
    }
    if (this.hasNewRounds && this.sweep.scopes.size === 0 && !this.needsSweep && nowMs >= this.ownFeedsDueMs) {
      for (const { session } of this.reserved.keys()) if (this.feeds.has(session)) this.sweep.scopes.add(session);
      this.hasNewRounds = false;
      this.ownFeedsDueMs = nowMs + OWN_FEEDS_INTERVAL_MS;
    }
    for (const backlog of [this.touched, this.sweep]) {
      const batch = new Batch();
      const limit = this.cost + BATCH_BYTES - backlog.debt;
      for (const scope of [...backlog.scopes]) {
        if (this.cost >= limit) break;
        this.refreshScope(scope, (feed) => this.refreshInBatch(feed, batch));
      }
      backlog.debt = Math.max(0, this.cost - limit);
      for (const [client, feeds] of batch.excess) this.enqueue(client, feeds);
    }
  }

  private refreshScope(scope: Scope, refresh = (feed: Feed) => this.refresh(feed)): void {
    for (const { scopes } of [this.touched, this.sweep]) scopes.delete(scope);
    const feeds = [...(this.feeds.get(scope)?.values() ?? [])];
    const owner = this.context.clients.ofSession(String(scope));
    if (!owner) for (const feed of feeds) refresh(feed);
    else if (feeds.length > 0) {
      // Queries that are private to one session can be arbitrarily expensive, so they are refreshed through that
      // session's rate-limited query queue, and not in the batch that all clients share.
      this.cost += FEED_BYTES;
      for (const feed of feeds) feed.isQueued = true;
      this.enqueue(owner, feeds);
    }
  }

  /**
   * Refreshes a query that several clients subscribe to, and splits the cost among their budget owners. If each of
   * those owners has used up their share of this batch's work limit, the refresh is moved to their own query queues
   * instead.
   */
  private refreshInBatch(feed: Feed, { spent, excess }: Batch): void {
    const budgetOwners = new Map<PersonKey, AssignedClient>();
    for (const client of feed.clients) {
      this.cost += 2 * STEP_BYTES;
      budgetOwners.set(this.budgetOwnerFor(client, feed.scope), client);
      if (budgetOwners.size === SHARES) return this.refresh(feed);
    }
    const part = feed.cost / budgetOwners.size;
    const unused = [...budgetOwners.keys()].map((budgetOwner) =>
      Math.max(0, SHARE_BYTES - (spent.get(budgetOwner) ?? 0)),
    );
    for (const budgetOwner of budgetOwners.keys()) addCount(spent, budgetOwner, part);
    if (unused.some((bytes) => bytes >= part)) return this.refresh(feed);
    // Although the refresh is postponed, count what is left of these owners' shares against the batch's work limit.
    // Otherwise postponing would be free, and one batch could move thousands of feeds to the query queue.
    this.cost += unused.reduce((sum, bytes) => sum + bytes, 0);
    feed.isQueued = true;
    for (const client of budgetOwners.values()) pushTo(excess, client, feed);
  }

  /**
   * Returns whose budget a client's subscription counts against. Anybody can create many anonymous or read-only
   * visitors, so all visitors share one budget. Only a visitor's few subscriptions to their own data count against a
   * budget of their own.
   */
  private budgetOwnerFor({ person }: AssignedClient, scope?: Scope): PersonKey {
    const { chat } = this.context;
    const isVisitor = isReader(person) || chat.people.get(person)?.role === 'anonymous';
    return isVisitor && scope !== person ? 'visitors' : budgetOwnerOf(chat, person);
  }

  /** Queues feeds for a refresh that counts against the query budget of this subscriber, or of its owner if it is a bot. */
  private enqueue(client: AssignedClient, feeds: readonly Feed[]): void {
    const { session } = client;
    const budgetOwner = this.budgetOwnerFor(client);
    const waiting = this.queued.get(session) ?? new Set();
    for (const feed of feeds) waiting.add(feed);
    if (this.queued.has(session)) return;
    this.queued.set(session, waiting);
    const next = () => {
      if (waiting.size > 0 && this.context.queries.enqueue(`sync ${session}`, run, budgetOwner)) return;
      // If the queue is full, a later batch tries again.
      for (const { scope } of waiting) this.touched.scopes.add(scope);
      this.queued.delete(session);
    };
    const run: Start = (done) => {
      const start = this.cost;
      for (const feed of waiting) {
        waiting.delete(feed);
        if (!feed.isQueued) continue;
        this.refresh(feed);
        // Charge a refresh twice, because a subscription keeps causing work indefinitely without any further request.
        this.cost += feed.cost;
        if (feed.scope === session) this.cost += MATCHING_COST * feed.key.length;
        if (this.cost - start > TURN_BYTES) break;
      }
      const bytes = this.cost - start;
      this.cost = start;
      next();
      done(bytes);
    };
    next();
  }

  private refresh(feed: Feed): void {
    feed.isQueued = false;
    const [reader] = this.readersOf(feed);
    if (reader) this.publish(feed, reader);
  }

  /**
   * Runs a subscribed query with the permissions of `reader`, and sends any changed rows to all its subscribers.
   * @returns an update with all rows, which a new subscriber needs
   */
  private publish(feed: Feed, reader: AssignedClient, isNew = false): Update {
    const { call, digest: base, rows: before } = feed;
    const { answer, steps } = answerQuery(call, this.viewerOf(reader));
    const [rows, refusal] = 'code' in answer ? [[], answer.message] : [answer.rows, ''];
    const texts = rows.map((row) => JSON.stringify(row));
    const digest = digestOf(texts, refusal);
    const updateOf = (kept: Update['kept'], added: readonly unknown[]) => {
      return { call, digest, refusal, base, kept, added: { what: call.what, rows: added } as QueryResult };
    };
    feed.bytes = texts.reduce((sum, { length }) => sum + length, FEED_BYTES);
    feed.cost = feed.bytes + STEP_BYTES * steps;
    this.cost += feed.cost;
    if (digest !== base) {
      const { kept, added } = difference(before, texts);
      const newRows = added.map((at) => rows[at]);
      const updates = [updateOf(kept, newRows)];
      const readers = isNew ? this.readersOf(feed).filter((one) => one !== reader) : [...feed.clients];
      this.context.sendToAll(readers, { type: 'sync', id: 0, updates, more: false });
      Object.assign(feed, { digest, rows: feed.scope === reader.session ? [] : texts });
    }
    return updateOf([], rows);
  }

  /**
   * Returns the subscribers who may still read a feed (the shared result of one query). A subscriber whose permissions
   * have changed is first moved to the feed that matches the new permissions, and is sent that feed's rows.
   */
  private readersOf({ call, scope, clients, digest }: Feed): readonly AssignedClient[] {
    for (const client of clients) {
      const current = this.scopeOf(client, call);
      if (current === scope) continue;
      if (current === client.session)
        this.enqueue(client, [Object.assign(this.join(client, call), { isQueued: true })]);
      else this.subscribe(client, [{ call, digest }]);
    }
    return [...clients];
  }

  private join(client: AssignedClient, call: QueryCall): Feed {
    const key = keyOfCall(call);
    const scope = this.scopeOf(client, call);
    if (client.scopes.get(key) !== scope) this.leave(client, key);
    const feeds = this.feeds.get(scope) ?? new Map<string, Feed>();
    const feed: Feed = feeds.get(key) ?? { call, key, scope, clients: new Set(), ...UNANSWERED };
    this.feeds.set(scope, feeds.set(key, feed));
    client.scopes.set(key, scope);
    feed.clients.add(client);
    return feed;
  }

  private leave(client: AssignedClient, key: string): void {
    const scope = client.scopes.get(key) ?? '';
    client.scopes.delete(key);
    const feeds = this.feeds.get(scope);
    const feed = feeds?.get(key);
    if (feed) this.queued.get(scope)?.delete(feed);
    if (feed?.clients.delete(client) && feed.clients.size === 0) feeds?.delete(key);
    if (feeds?.size === 0) this.feeds.delete(scope);
  }

  private scopeOf(client: AssignedClient, { what, args }: QueryCall): Scope {
    const [scope, steps] = measureSteps(() => QUERIES.get(what)?.scope?.(this.viewerOf(client), args));
    this.cost += STEP_BYTES * (steps + 2);
    return scope ?? client.session;
  }

  private viewerOf(client: AssignedClient): QueryContext {
    const { chat: state, logClock } = this.context;
    return { state, person: client.person, actor: client, time: logClock.now.time };
  }
}

function memoryOf(keys: Iterable<string>): number {
  return [...keys].reduce((sum, { length }) => sum + FEED_BYTES + length, 0);
}

function overLimit({ call }: Subscription): Update {
  const refusal = 'you and your bots have too many clients open; close some, and try again';
  return {
    call,
    digest: digestOf([], refusal),
    refusal,
    base: 0,
    kept: [],
    added: { what: call.what, rows: [] } as QueryResult,
  };
}

/**
 * Whether a log entry may change the result of a subscribed query. Ordinary posts and read markers make up most of the
 * log, so this returns false for them. A query whose result is shared between subscribers must therefore not depend on
 * either.
 */
function mayChangeRows(entry: Entry): boolean {
  if (entry.type !== 'group') return true;
  return entry.commands
    .flatMap(carriedBy)
    .some((one) => !['messages', 'say', 'read'].includes(one.type) || ('target' in one && one.target));
}

/**
 * The scopes whose query results the last round has probably changed.
 * @param present the people whose presence has changed
 */
function* touchedScopes(chat: ChatState, present: Iterable<PersonKey>): Iterable<Scope> {
  for (const key of present) for (const room of chat.people.get(key)?.rooms.keys() ?? []) yield `#${room}`;
  for (const { key } of chat.table(Rooms).changesOf('members', 'moderators')) yield `#${key}`;
  for (const { after } of chat.table(Rooms).changesOf('name')) yield* after?.members ?? [];
  for (const { key } of [...chat.table(People).changesOf('nick', 'role', 'away'), ...chat.table(Profiles).changes])
    yield chat.people.get(key)?.number ?? '';
  for (const { key } of chat.table(Threads).changes)
    for (const { person } of chat.table(ThreadReaders).find('thread', key))
      yield chat.personNumbered(person)?.key ?? '';
}

/**
 * Compares two lists of rows.
 * @returns the ranges of `before` that are kept, and the indexes of the new rows in `after`
 */
function difference(before: readonly string[], after: readonly string[]) {
  const places = new Map(before.map((row, at) => [row, at]));
  const kept: { from: number; to: number; length: number }[] = [];
  const added: number[] = [];
  for (const [to, row] of after.entries()) {
    const from = places.get(row);
    const last = kept.at(-1);
    if (from === undefined) added.push(to);
    else if (last && from === last.from + last.length && to === last.to + last.length) last.length += 1;
    else kept.push({ from, to, length: 1 });
  }
  return { kept, added };
}
