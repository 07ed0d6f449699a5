/**
 * Tracks queries until they are answered, and resends them when the client gets a new server. For read-your-writes consistency, a
 * query waits for the outcome of the commands posted before it: a user who joins a room and then lists its members expects to be
 * in the list.
 *
 * An answer is emitted as an event, unless the query has an `onAnswer` callback.
 */

import { eventsOf } from '../../chat/events';
import type { RowOf } from '../../chat/queries';
import { type ClientLimits, MAX_NAME_UNITS, MAX_QUERIES, MAX_THREAD_MESSAGES } from '../../config/client-limits';
import type { Random } from '../../lib/prng';
import { type Ballot, showBallot } from '../../paxos/ballot';
import {
  type ClientRequest,
  type ServerMessage,
  type ServerSummary,
  TOO_MANY_QUERIES,
  type WireEvent,
} from '../../protocol/wire/client';
import type { EffectQueue } from './effects';
import {
  type AnswerEvent,
  type ClientEvent,
  type ErrorEvent,
  idOf,
  type MessageEvent,
  NO_ORIGIN,
  type Origin,
} from './events';
import { Retry } from './retry';
import { eventOf, withLater } from './rooms';
import type { SearchQuery } from './searches';

type SentQuery = Extract<
  ClientRequest,
  { readonly type: 'history' | 'search' | 'query' | 'why' | 'cluster' | 'place' | 'chunk' | 'content' | 'pushes' }
>;
type WithoutId<Full> = Full extends SentQuery ? Omit<Full, 'id'> : never;
/** A query without its ID, which is assigned when the query is queued. */
export type Query = PlainQuery | SearchQuery | ThreadQuery | { readonly type: 'inbox' };
export type QuietQuery = Extract<SingleQuery, { readonly type: 'chunk' | 'content' | 'pushes' }>;
type SingleQuery = WithoutId<SentQuery>;
type PlainQuery = Exclude<SingleQuery, QuietQuery | { readonly type: 'search' }>;
/** Fetches the thread of the message with this index; 0 means the room's last message. */
type ThreadQuery = { readonly type: 'thread'; readonly room: string; readonly index: number };

export type QueryReply = Extract<
  ServerMessage,
  { readonly type: 'history' | 'found' | 'answer' | 'why' | 'cluster' | 'place' | 'stored' | 'content' | 'pushes' }
>;
type ErrorAnswer = Extract<ServerMessage, { readonly type: 'error' }>;

/** A page of a room's history: the messages before an index, or the latest ones for index 0. */
export type HistoryPage = Omit<Extract<Query, { readonly type: 'history' }>, 'type'>;

/**
 * Fetches a page of a room's history.
 * @param onEvents receives the events, oldest first; an empty list if there are none, or if the server refuses
 * @returns the query's ID; undefined if the query could not be queued
 */
export type QueryHistory = (page: HistoryPage, onEvents: OnEvents) => number | undefined;
/** @param later the events that refer to the fetched messages, such as edits and reactions */
type OnEvents = (events: readonly WireEvent[], later: readonly WireEvent[]) => void;

/** Options for a query. */
export interface QueryOptions {
  /** The query is held until the command with this sequence number has an outcome; 0 for none. */
  readonly after?: number;
  readonly origin?: Origin;
  /** If set, receives the answer, and no event is emitted. */
  readonly onAnswer?: (answer: QueryReply) => void;
  /** If set, receives a failure, and no error event is emitted. */
  readonly onError?: (code: string, message: string) => void;
}

interface Pending extends QueryOptions {
  readonly query: SentQuery;
  readonly origin: Origin;
  after: number;
  /** Whether the query was sent to the current server. */
  isSent: boolean;
}

/** Client-side information that is used to filter and complete the server's answers. */
export interface OwnKnowledge {
  /** Whether this client includes the event in a page of history. */
  shows(event: WireEvent): boolean;
  /** The resend count and latency of this client's own post at a position. */
  deliveryOf(position: number): { readonly resends: number; readonly afterMs: number } | undefined;
}

export class Queries {
  private readonly pending = new Map<number, Pending>();
  private readonly again: Retry;
  private readonly atOnce: number;
  private lastId = 0;
  /** Commands up to this sequence number have an outcome. */
  private settledThrough = 0;

  /** @param send returns false if queries of this kind cannot be sent now */
  constructor(
    { resendMs, resendMaxMs, queriesAtOnce }: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly nowMs: () => number,
    private readonly send: (query: SentQuery) => boolean,
    private readonly own: OwnKnowledge,
  ) {
    this.again = new Retry(resendMs, resendMaxMs, random);
    this.atOnce = queriesAtOnce;
  }

  get size(): number {
    return this.pending.size;
  }

  /** Queues a query. @returns its ID; undefined if it is refused, in which case an error is emitted */
  sendQuery(query: SingleQuery, { after = 0, origin = NO_ORIGIN, ...options }: QueryOptions = {}): number | undefined {
    const refusal = this.refusalOf(query);
    if (refusal) {
      this.out.emitError(refusal.code, refusal.message, origin);
      return undefined;
    }
    this.lastId += 1;
    const id = this.lastId;
    this.pending.set(id, { ...options, query: Object.assign({}, query, { id }), after, origin, isSent: false });
    this.again.arm(this.nowMs());
    this.sendNext();
    return id;
  }

  /** Fetches a page of history for internal use: the result goes to the callback, and no event is emitted. */
  queryHistory(page: HistoryPage, onEvents: OnEvents, after = 0): number | undefined {
    const onAnswer = (answer: QueryReply) =>
      answer.type === 'history' ? onEvents(eventsOf(answer.runs), eventsOf(answer.later)) : onEvents([], []);
    return this.sendQuery({ type: 'history', ...page }, { after, onAnswer, onError: () => onEvents([], []) });
  }

  /** Fetches the state of all servers for internal use. @param onServers receives an empty list if the query fails */
  queryServers(onServers: (servers: readonly ServerSummary[]) => void): void {
    const onAnswer = (answer: QueryReply) => onServers(answer.type === 'cluster' ? answer.servers : []);
    if (this.pending.size >= MAX_QUERIES) onServers([]);
    else this.sendQuery({ type: 'cluster' }, { onAnswer, onError: () => onServers([]) });
  }

  /** Queries which mentioned people are absent, and emits the answer if any are. @param name room and nicks, space-separated */
  queryAbsent(name: string): void {
    const onAnswer = (answer: QueryReply) => {
      if (answer.type === 'answer' && answer.what === 'absent' && answer.rows.length > 0)
        this.out.emit({ type: 'answer', what: 'absent', name, rows: answer.rows });
    };
    this.sendQuery({ type: 'query', what: 'absent', name }, { onAnswer, onError: () => {} });
  }

  queryUnread(
    options: Pick<QueryOptions, 'after' | 'origin'>,
    onRooms: (rooms: readonly RowOf<'unread'>[]) => void,
  ): void {
    const onAnswer = (answer: QueryReply) =>
      onRooms(answer.type === 'answer' && answer.what === 'unread' ? answer.rows : []);
    this.sendQuery({ type: 'query', what: 'unread', name: '' }, { ...options, onAnswer });
  }

  /** Fetches a thread one message at a time, breadth-first: each message lists its parent and its replies. */
  thread({ room, index }: ThreadQuery, options: Pick<QueryOptions, 'after' | 'origin'>): void {
    const found: MessageEvent[] = [];
    const wanted = new Set([index]);
    const indexes = wanted.values();
    const queryAt = (next: number) => {
      const onAnswer = (answer: QueryReply) => {
        const message = answer.type === 'history' ? lastMessageIn(answer) : undefined;
        // The message may have expired from the room's history; the server then returns a different one or none.
        if (message && (next === 0 || message.index === next) && !found.some((one) => one.index === message.index)) {
          found.push(message);
          for (const linked of [message.target ?? [], message.replies ?? []].flat()) wanted.add(linked);
        }
        const { done, value } = indexes.next();
        if (!done && found.length < MAX_THREAD_MESSAGES) return queryAt(value);
        if (found.length === 0)
          return this.out.emitError('no-such-message', 'there is no such message', options.origin);
        const messages = found.sort((a, b) => a.index - b.index);
        this.out.emit({ type: 'thread', room, messages, more: !done, ...idOf(options.origin) });
      };
      const before = next && Math.min(next + 1, Number.MAX_SAFE_INTEGER);
      this.sendQuery({ type: 'history', room, before, limit: 1 }, { ...options, onAnswer });
    };
    queryAt(indexes.next().value as number);
  }

  /** Sends a query whose rows name messages, and then fetches these one at a time. Messages that are gone by then are left out. */
  listMessages(
    query: Extract<Query, { readonly type: 'query' }>,
    options: Pick<QueryOptions, 'after' | 'origin'>,
  ): void {
    const onRows = (answer: QueryReply) => {
      if (answer.type !== 'answer') return;
      const messages: MessageEvent[] = [];
      const rows = (answer.rows as readonly { readonly index: number }[]).values();
      const fetchNext = (): void => {
        const { done, value: row } = rows.next();
        if (done)
          return this.out.emit({
            ...query,
            type: 'answer',
            rows: answer.rows,
            messages,
            ...idOf(options.origin),
          } as AnswerEvent);
        const onAnswer = (page: QueryReply) => {
          const message = page.type === 'history' ? lastMessageIn(page) : undefined;
          if (message?.index === row.index && !message.deleted) messages.push(message);
          fetchNext();
        };
        this.sendQuery(
          { type: 'history', room: query.name, before: row.index + 1, limit: 1 },
          { origin: options.origin ?? NO_ORIGIN, onAnswer },
        );
      };
      fetchNext();
    };
    this.sendQuery(query, { ...options, onAnswer: onRows });
  }

  /** Sends a query for a file transfer or push notifications. @param then receives the answer or error; no event is emitted */
  queryQuietly(query: QuietQuery, then: (answer: QueryReply | ErrorEvent) => void): void {
    const onError = (code: string, message: string) => then({ type: 'error', code, message });
    const refusal = this.refusalOf(query);
    if (refusal) onError(refusal.code, refusal.message);
    else this.sendQuery(query, { onAnswer: then, onError });
  }

  /** Cancels a query whose answer is no longer needed. */
  forget(id: number): void {
    this.settle(id);
  }

  onAnswer(answer: QueryReply): void {
    if (answer.id === 0 && answer.type === 'answer' && answer.what === 'levels') {
      return this.out.emit({ type: 'answer', what: 'levels', name: '', rows: answer.rows, isNews: true });
    }
    const entry = this.settle(answer.id);
    if (!entry) return;
    if (entry.onAnswer) return entry.onAnswer(answer);
    const event = this.eventFor(entry.query, answer);
    if (event) this.out.emit(Object.assign({}, event, idOf(entry.origin)));
  }

  /** Handles an error from the server. An error with ID 0 belongs to no query. */
  onError({ id, code, message }: ErrorAnswer): void {
    if (code === TOO_MANY_QUERIES) return; // The query stays pending and is retried later.
    const entry = this.settle(id);
    if (entry?.onError) entry.onError(code, message);
    else if (entry || id === 0) this.out.emitError(code, message, entry?.origin);
  }

  /** Commands up to this sequence number have an outcome now. */
  onSettled(through: number): void {
    if (through === this.settledThrough) return;
    this.settledThrough = through;
    this.sendNext();
  }

  /** Adjusts waiting queries after the command with this sequence number was removed and the later ones were renumbered. */
  onRemoved(seq: number): void {
    for (const entry of this.pending.values()) if (entry.after >= seq) entry.after -= 1;
    this.sendNext();
  }

  /** Carries the queries over to a new session. @param after the sequence number, in that session, that they all wait for */
  restart(after: number): void {
    this.settledThrough = 0;
    for (const entry of this.pending.values()) Object.assign(entry, { after, isSent: false });
  }

  /** Resends all pending queries, because the client has a new server. */
  resendAll(): void {
    this.again.arm(this.nowMs());
    for (const entry of this.pending.values()) entry.isSent = false;
    this.sendNext();
  }

  tick(): void {
    if (this.pending.size === 0 || !this.again.due(this.nowMs())) return;
    for (const entry of this.pending.values()) entry.isSent = false;
    this.sendNext();
  }

  private settle(id: number): Pending | undefined {
    const entry = this.pending.get(id);
    this.pending.delete(id);
    if (entry?.isSent) this.sendNext();
    return entry;
  }

  /** Sends unblocked queries in order, up to the in-flight limit. Queries for the cluster status bypass both conditions. */
  private sendNext(): void {
    let sent = 0;
    for (const entry of this.pending.values()) {
      if (entry.query.type !== 'cluster') {
        if (sent === this.atOnce || entry.after > this.settledThrough) continue;
        sent += 1;
      }
      if (!entry.isSent) entry.isSent = this.send(entry.query);
    }
  }

  private refusalOf(query: SingleQuery): { readonly code: string; readonly message: string } | undefined {
    if (this.pending.size >= MAX_QUERIES) {
      return {
        code: TOO_MANY_QUERIES,
        message: `${MAX_QUERIES} queries are still waiting for a response; try again later`,
      };
    }
    const name = nameIn(query);
    if (name.length > MAX_NAME_UNITS || !name.isWellFormed()) {
      return { code: 'not-found', message: `there is no ${name.slice(0, 32).toWellFormed()}…` };
    }
    return undefined;
  }

  /** Converts an answer to a client event; undefined if the answer's type does not match the query. */
  private eventFor(query: SentQuery, answer: QueryReply): ClientEvent | undefined {
    switch (answer.type) {
      case 'history': {
        if (query.type !== 'history') return undefined;
        const later = eventsOf(answer.later);
        const messages = eventsOf(answer.runs)
          .filter(this.own.shows)
          .flatMap((event) => eventOf(event) ?? [])
          .map((message) => (message.type === 'message' ? withLater(message, later) : message));
        return { type: 'history', room: query.room, messages, more: answer.more };
      }
      case 'answer': {
        if (query.type !== 'query') return undefined;
        if (answer.what === 'markers') return { type: 'markers', markers: answer.rows };
        return { type: 'answer', what: answer.what, name: query.name, rows: answer.rows } as AnswerEvent;
      }
      case 'why': {
        if (query.type !== 'why') return undefined;
        const { position, round, time, ballot } = answer.agreement;
        return {
          type: 'why',
          room: query.room,
          position,
          round,
          time,
          ballot: ballotText(ballot),
          leader: ballot.server,
          ...this.own.deliveryOf(position),
        };
      }
      case 'cluster': {
        if (query.type !== 'cluster') return undefined;
        const { server, ballot, servers } = answer;
        return { type: 'cluster', server, leader: ballot.server, ballot: ballotText(ballot), servers };
      }
      case 'place': {
        if (query.type !== 'place') return undefined;
        const { index, position } = answer;
        return { type: 'place', room: query.room, time: query.time, index, ...(position > 0 && { position }) };
      }
      case 'found': // Answers for searches, transfers and push notifications always go to a callback.
      case 'stored':
      case 'content':
      case 'pushes':
        return undefined;
    }
  }
}

function lastMessageIn({ runs, later }: Extract<QueryReply, { readonly type: 'history' }>): MessageEvent | undefined {
  const message = eventsOf(runs)
    .map(eventOf)
    .findLast((event) => event?.type === 'message');
  return message && withLater(message, eventsOf(later));
}

/** The name of the room or person that a query is about; '' for none. */
function nameIn(query: SingleQuery): string {
  return 'name' in query ? query.name : 'room' in query ? query.room : '';
}

/** Formats a ballot as `counter.server`; '' for no ballot. */
function ballotText(ballot: Ballot): string {
  return ballot.server === 0 ? '' : showBallot(ballot);
}
