/**
 * Tracks queries until they are answered, and resends them when the client gets a new server. For read-your-writes consistency, a
 * query waits for the outcome of the commands posted before it: a user who joins a room and then lists its members expects to be
 * in the list.
 *
 * An answer is emitted as an event, unless the query has an `onAnswer` callback.
 */

import { changesTarget } from '../../chat/api/event-kinds';
import { mayHaveMore, problemIn, QUERIES, type QueryCall, type RowOf } from '../../chat/api/queries';
import { eventsOf } from '../../chat/values/events';
import { MAX_THREAD_MESSAGES } from '../../chat/values/replies';
import { nameIn, type WhichMessage, type WhichRoom } from '../../chat/values/room-address';
import type { ParsedQuery } from '../../chat/values/search-query';
import { type ClientLimits, isSendableName, MAX_QUERIES } from '../../config/client-limits';
import type { Random } from '../../lib/prng';
import { showBallot } from '../../paxos/ballot';
import {
  type ClientRequest,
  type ServerMessage,
  TOO_MANY_QUERIES,
  textsIn,
  type WireEvent,
} from '../../protocol/wire/client';
import type { EffectQueue } from './effects';
import {
  type AnswerEvent,
  type ClientEvent,
  type ErrorEvent,
  idOf,
  type MessageEvent,
  type Origin,
  type Refusal,
} from './events';
import { eventOf, withLater } from './log-events';
import { NOT_UPGRADED } from './posts';
import { Retry } from './retry';
import { refuseRequest } from './sendable';

/** The type of the server's reply to each type of query. */
const REPLY_TYPES = {
  history: 'history',
  thread: 'thread',
  search: 'found',
  query: 'answer',
  cluster: 'cluster',
  place: 'place',
  sidebar: 'sidebar',
  chunk: 'stored',
  content: 'content',
  outbox: 'outbox',
  sync: 'sync',
  export: 'export',
} as const;

/**
 * Pinned messages and the inbox's messages are fetched with up to this many parallel history queries. Each query covers a
 * range of at most `PAGE_MESSAGES` messages.
 */
const PARALLEL_PAGES = 4;
const PAGE_MESSAGES = 32;

type SentQuery = Extract<ClientRequest, { readonly type: keyof typeof REPLY_TYPES }>;
type WithoutId<Full> = Full extends SentQuery ? Omit<Full, 'id'> : never;
/** A query without its ID, which is assigned when the query is queued. */
export type Query = PlainQuery | SearchQuery | SidebarQuery | ThreadQuery | { readonly type: 'inbox' };
type QuietType = 'chunk' | 'content' | 'outbox' | 'sync' | 'export';
export type QuietQuery = Extract<SingleQuery, { readonly type: QuietType }>;
export type SingleQuery = WithoutId<SentQuery>;
type PlainQuery = Exclude<SingleQuery, QuietQuery | { readonly type: 'sidebar' | 'search' | 'thread' }>;
/** Fetches a page of the thread of the message with this index; 0 means the room's last message. By default, the last page. */
type ThreadQuery = { readonly type: 'thread'; readonly room: WhichRoom; readonly index: number } & {
  readonly [Name in 'before' | 'after' | 'limit']?: number | undefined;
};

export type ReplyTo<Type extends SentQuery['type']> = Extract<
  ServerMessage,
  { readonly type: (typeof REPLY_TYPES)[Type] }
>;
export type QueryReply = ReplyTo<SentQuery['type']>;
type ErrorAnswer = Extract<ServerMessage, { readonly type: 'error' }>;

/** A page of a room's history: the messages before an index, or the latest ones for index 0. */
type HistoryPage = Omit<Extract<Query, { readonly type: 'history' }>, 'type'>;

/** Receives a page of history. `later` has the events that refer to the page's messages, such as edits and reactions. */
type OnEvents = (events: readonly WireEvent[], later: readonly WireEvent[]) => void;

export interface QueryOptions {
  /** The query is held until the command with this sequence number has an outcome; 0 for none. */
  readonly after?: number;
  readonly origin?: Origin | undefined;
  /** If set, receives a failure, and no error event is emitted. */
  readonly onError?: (code: string, message: string) => void;
}

interface Pending extends QueryOptions {
  readonly query: SentQuery;
  readonly onAnswer: ((answer: never) => void) | undefined;
  after: number;
  /** Whether the query was sent to the current server. */
  isSent: boolean;
}

function hasNewQuery({ query }: Pending): boolean {
  if (query.type === 'sync') return query.subscriptions.some(({ call }) => isNewQuery(call));
  return query.type === 'query' && isNewQuery(query);
}

/** Whether the query was added in this release, so that a server of the previous release cannot decode it. */
export function isNewQuery({ what }: Pick<QueryCall, 'what'>): boolean {
  return QUERIES.get(what)?.since !== undefined;
}

/** What the queries need from the rest of the session. */
interface QuerySession {
  nowMs(): number;
  /** Sends a query to the server. Returns false if queries of this type cannot be sent now. */
  send(query: SentQuery): boolean;
  isOldGateway(): boolean;
  /** Whether this client includes the event in a page of history. */
  shows(event: WireEvent): boolean;
}

export class Queries {
  private readonly pending = new Map<number, Pending>();
  /** The timeout of the oldest pending query. */
  private readonly retry: Retry;
  private readonly maxInFlight: number;
  private lastId = 0;
  /** Commands up to this sequence number have been confirmed or refused. */
  private settledThrough = 0;
  /** Whether the current server has failed to decode a newer query. */
  private isServerOld = false;

  constructor(
    { resendMs, resendMaxMs, queriesAtOnce }: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly session: QuerySession,
  ) {
    this.retry = new Retry(resendMs, resendMaxMs, random);
    this.maxInFlight = queriesAtOnce;
  }

  get size(): number {
    return this.pending.size;
  }

  /** Whether the current server or gateway is known to run an older release, which lacks the newer queries. */
  get lacksNewQueries(): boolean {
    return this.isServerOld || this.session.isOldGateway();
  }

  /** Queues a query. @returns its ID; undefined if it is refused, in which case an error is emitted */
  sendQuery<Sent extends SingleQuery>(
    query: Sent,
    { after = 0, ...options }: QueryOptions,
    onAnswer?: (answer: ReplyTo<Sent['type']>) => void,
  ): number | undefined {
    const refusal = this.refusalOf(query);
    if (refusal) {
      this.out.emitError(refusal.code, refusal.message, options.origin);
      return undefined;
    }
    this.lastId += 1;
    const id = this.lastId;
    const numbered = Object.assign({}, query as SingleQuery, { id });
    this.pending.set(id, { ...options, query: numbered, after, onAnswer, isSent: false });
    if (this.pending.size === 1) this.retry.arm(this.session.nowMs());
    this.sendNext();
    return id;
  }

  /** Fetches a page of history without emitting it. `onEvents` receives the events, oldest first, or an empty list if the query fails. */
  queryHistory(page: HistoryPage, onEvents: OnEvents): number | undefined {
    return this.sendQuery({ type: 'history', ...page }, { onError: () => onEvents([], []) }, ({ runs, later }) =>
      onEvents(eventsOf(runs), eventsOf(later)),
    );
  }

  thread({ before = 0, after = 0, limit = MAX_THREAD_MESSAGES, ...query }: ThreadQuery, options: QueryOptions): void {
    this.sendQuery({ ...query, before, after, limit }, options);
  }

  /** Fetches a room's pins with their messages, and emits them as an answer. Deleted messages are left out. */
  pins(room: WhichRoom, options: QueryOptions): void {
    this.sendQuery({ type: 'query', what: 'pins', args: { room } }, options, (answer) => {
      const rows = answer.rows as readonly RowOf<'pins'>[];
      const wanted = rows.map(({ index }) => ({ room, index }));
      this.fetchMessages(wanted, options, (find) => {
        const messages = wanted.flatMap((one) => find(one) ?? []).filter(({ deleted }) => !deleted);
        this.out.emit({ type: 'answer', what: 'pins', args: { room }, rows, messages, ...idOf(options.origin) });
      });
    });
  }

  /**
   * Fetches messages by index, with one query for neighbouring ones. If a query fails, its error is emitted and `then`
   * is not called.
   */
  fetchMessages(
    wanted: readonly WhichMessage[],
    { origin }: QueryOptions,
    then: (find: (one: WhichMessage) => MessageEvent | undefined) => void,
  ): void {
    const found = new Map<string, MessageEvent>();
    const find = ({ room, index }: WhichMessage) => found.get(`${index} ${room}`);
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
      const id = this.sendQuery({ type: 'history', room, before: index + 1, limit }, { origin, onError }, (page) => {
        const later = eventsOf(page.later);
        for (const event of eventsOf(page.runs).map(eventOf))
          if (event?.type === 'message') found.set(`${event.index} ${room}`, withLater(event, later));
        // A page of long messages may be cut short by its size limit, so queue the messages that it did not reach.
        left.push(...near.filter((one) => one.index < index && !find(one)));
        next();
      });
      hasFailed ||= id === undefined;
    };
    for (let lane = 0; lane < PARALLEL_PAGES; lane += 1) next();
  }

  /** Sends a query that the client needs for itself. The answer or error goes to the callback `then`, and no event is emitted. */
  queryQuietly(query: SingleQuery, then: (answer: QueryReply | ErrorEvent) => void): void {
    const onError = (code: string, message: string) => then({ type: 'error', code, message });
    const refusal = this.refusalOf(query);
    if (refusal) onError(refusal.code, refusal.message);
    else this.sendQuery(query, { onError }, then);
  }

  onAnswer(answer: QueryReply): void {
    const entry = this.forget(answer.id);
    if (!entry) return;
    if (answer.type !== REPLY_TYPES[entry.query.type]) {
      const code = 'bad-answer';
      const message = 'the server sent the wrong type of response; try again';
      return entry.onError ? entry.onError(code, message) : this.out.emitError(code, message, entry.origin);
    }
    if (entry.onAnswer) return entry.onAnswer(answer as never);
    const event = this.eventFor(entry.query, answer);
    if (event) this.out.emit(Object.assign({}, event, idOf(entry.origin)));
  }

  /** Handles an error from the server. An error with ID 0 belongs to no query. */
  onError({ id, code, message }: ErrorAnswer): void {
    if (code === TOO_MANY_QUERIES) return; // The query stays pending and is retried later.
    // An older server cannot decode a newer query, so its error does not have the query's ID (ADR 26).
    const tooNew =
      id === 0 && code === 'bad-request' && [...this.pending.values()].find((one) => one.isSent && hasNewQuery(one));
    if (tooNew) {
      this.isServerOld = true;
      return this.refuseAsTooNew(tooNew);
    }
    // Ignore the second error that an older server sends if the newer query was resent.
    if (id === 0 && code === 'bad-request' && this.isServerOld) return;
    const entry = this.forget(id);
    if (entry?.onError) entry.onError(code, message);
    else if (entry || id === 0) this.out.emitError(code, message, entry?.origin);
  }

  private refuseAsTooNew({ query: { id } }: Pending): void {
    this.onError({ type: 'error', id, seq: 0, code: 'upgrading', message: NOT_UPGRADED });
  }

  /** Sends the queries that waited for commands up to this sequence number, which have now been confirmed or refused. */
  onSettled(through: number): void {
    if (through === this.settledThrough) return;
    const [oldest] = this.pending.values();
    if (oldest && oldest.after > this.settledThrough) this.retry.arm(this.session.nowMs());
    this.settledThrough = through;
    this.sendNext();
  }

  /** Adjusts waiting queries after the command with this sequence number was removed and the later ones were renumbered. */
  onRemoved(seq: number): void {
    for (const entry of this.pending.values()) if (entry.after >= seq) entry.after -= 1;
    this.sendNext();
  }

  /** Carries the pending queries over to a new session. They all wait for the outcome of that session's command number `after`. */
  restart(after: number): void {
    this.settledThrough = 0;
    for (const entry of this.pending.values()) Object.assign(entry, { after, isSent: false });
  }

  /** Resends all pending queries, because the client has a new server. */
  resendAll(): void {
    this.isServerOld = false;
    this.retry.arm(this.session.nowMs());
    for (const entry of this.pending.values()) entry.isSent = false;
    this.sendNext();
  }

  tick(): void {
    if (this.pending.size === 0 || !this.retry.due(this.session.nowMs())) return;
    for (const entry of this.pending.values()) entry.isSent = false;
    this.sendNext();
  }

  /** Removes a query that was answered, or whose answer is no longer needed. */
  forget(id: number): Pending | undefined {
    const entry = this.pending.get(id);
    const [oldest] = this.pending.keys();
    if (id === oldest) this.retry.arm(this.session.nowMs());
    this.pending.delete(id);
    if (entry?.isSent) this.sendNext();
    return entry;
  }

  /** Sends queries whose preceding commands have finished, up to `maxInFlight`. Status queries and file chunks do not count. */
  private sendNext(): void {
    // Refuse newer queries here, because an older gateway would silently drop them and they would never be answered.
    if (this.session.isOldGateway())
      for (const entry of this.pending.values()) if (hasNewQuery(entry)) this.refuseAsTooNew(entry);
    let sent = 0;
    for (const entry of this.pending.values()) {
      const { type } = entry.query;
      if (type !== 'cluster' && entry.after > this.settledThrough) continue;
      if (type !== 'cluster' && type !== 'chunk') {
        if (sent === this.maxInFlight) continue;
        sent += 1;
      }
      if (!entry.isSent) entry.isSent = this.session.send(entry.query);
    }
  }

  private refusalOf(query: SingleQuery): Refusal | undefined {
    if (this.pending.size >= MAX_QUERIES) {
      return {
        code: TOO_MANY_QUERIES,
        message: `${MAX_QUERIES} queries are still waiting for a response; try again later`,
      };
    }
    return refuseQuery(query) ?? refuseRequest({ ...query, id: Number.MAX_SAFE_INTEGER } as SentQuery);
  }

  /** Converts an answer to a client event. */
  private eventFor(query: SentQuery, answer: QueryReply): ClientEvent | undefined {
    const name = roomIn(query);
    switch (answer.type) {
      case 'history': {
        const later = eventsOf(answer.later);
        const messages = eventsOf(answer.runs)
          .filter(this.session.shows)
          .flatMap((event) => eventOf(event) ?? [])
          .map((message) => (message.type === 'message' ? withLater(message, later) : message));
        return { type: 'history', room: name, messages, more: answer.more };
      }
      case 'thread': {
        const { root, more, moreAfter } = answer;
        const events = eventsOf(answer.runs);
        const later = events.filter(({ kind }) => changesTarget(kind));
        const messages = events.map(eventOf).flatMap((one) => (one?.type === 'message' ? withLater(one, later) : []));
        return { type: 'thread', room: name, root, messages, more, moreAfter };
      }
      case 'answer': {
        if (query.type !== 'query') return undefined;
        const { what, rows } = answer;
        const { args } = query;
        return { type: 'answer', what, args, rows, ...(mayHaveMore(answer) && { more: true }) } as AnswerEvent;
      }
      case 'cluster': {
        const { server, ballot, servers, balancers } = answer;
        const leader = ballot.server;
        return { type: 'cluster', server, ballot: leader === 0 ? '' : showBallot(ballot), leader, servers, balancers };
      }
      case 'place': {
        if (query.type !== 'place') return undefined;
        const { index, position } = answer;
        return { type: 'place', room: name, time: query.time, index, ...(position > 0 && { position }) };
      }
      case 'found': // Answers for searches, the sidebar, transfers and push notifications always go to a callback.
      case 'sidebar':
      case 'stored':
      case 'content':
      case 'outbox':
      case 'sync':
      case 'export':
        return undefined;
    }
  }
}

/** Builds the query that fetches a single message with its later edits and reactions. */
export function messageQuery(room: WhichRoom, index: number) {
  return { type: 'history', room, before: index + 1, limit: 1 } as const;
}

/** The name of the room that a query is about; '' for none, or if it gives the ID. */
function roomIn(query: SingleQuery): string {
  return 'room' in query ? nameIn(query.room ?? '') : '';
}

/** Why a query cannot be sent; undefined if it can. */
export function refuseQuery(query: SingleQuery): Refusal | undefined {
  const name = textsIn(query.type === 'query' ? query.args : roomIn(query)).find((one) => !isSendableName(one));
  if (name)
    return { code: 'not-found', message: `there is no room or user named ${name.slice(0, 32).toWellFormed()}…` };
  // A server cannot tell the ID of a request that it fails to decode, so such a query would be retried forever.
  const message = query.type === 'query' && problemIn(query);
  return message ? { code: 'not-found', message } : undefined;
}

/** `text`: the search as typed, including filters. `room`: '' for all rooms. `before`: a log position; 0 for the end. */
export interface SearchQuery {
  readonly type: 'search';
  readonly text: string;
  readonly room: string;
  readonly before: number;
  readonly limit: number;
  /** Filters that are not in the text. */
  readonly filters?: Partial<ParsedQuery>;
}

export interface SidebarQuery {
  readonly type: 'sidebar';
  /** The room whose row is wanted; by default, all. */
  readonly room?: WhichRoom | undefined;
  readonly onlyConversations?: boolean;
  /**
   * Whether to emit rows again when the server reports a change. Concurrent queries with `watch` are combined into one,
   * so their answers carry no request ID.
   */
  readonly watch?: boolean;
}
