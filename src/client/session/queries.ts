/**
 * Questions to the server, until they are answered. When the client gets another server, that one is asked again. A question
 * waits for the outcome of the commands that were posted before it: whoever joins a room and asks who is there expects to be
 * listed.
 *
 * An answer becomes an event, unless a part of the session asked: then that part gets the answer.
 */

import { eventsOf } from '../../chat/events';
import type { RowOf } from '../../chat/queries';
import { WIRE_TOO_MANY_QUERIES } from '../../lib/legacy-names';
import type { Random } from '../../lib/prng';
import { type Ballot, showBallot } from '../../paxos/ballot';
import {
  type ClientRequest,
  type ServerGlance,
  type ServerMessage,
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
import { type ClientLimits, MAX_NAME_UNITS, MAX_QUERIES, MAX_THREAD_LINES } from './limits';
import { Retry } from './retry';
import { eventOf, withLater } from './rooms';
import type { SearchQuery } from './searches';

type SentQuery = Extract<
  ClientRequest,
  { readonly type: 'history' | 'search' | 'query' | 'why' | 'cluster' | 'place' | 'piece' | 'content' | 'pushes' }
>;
type WithoutId<Full> = Full extends SentQuery ? Omit<Full, 'id'> : never;
/** A question without its id, which `ask` assigns. */
export type Query = PlainQuery | SearchQuery | ThreadQuery | { readonly type: 'inbox' };
export type QuietQuery = Extract<SingleQuery, { readonly type: 'piece' | 'content' | 'pushes' }>;
type SingleQuery = WithoutId<SentQuery>;
type PlainQuery = Exclude<SingleQuery, QuietQuery | { readonly type: 'search' }>;
/** The thread of the line with this index; 0: of the last line. */
type ThreadQuery = { readonly type: 'thread'; readonly room: string; readonly index: number };

export type QueryReply = Extract<
  ServerMessage,
  { readonly type: 'history' | 'found' | 'answer' | 'why' | 'cluster' | 'place' | 'stored' | 'content' | 'pushes' }
>;
type ErrorAnswer = Extract<ServerMessage, { readonly type: 'error' }>;

/** A page of a room's lines: those before an index, or the latest for index 0. */
export type HistoryPage = Omit<Extract<Query, { readonly type: 'history' }>, 'type'>;

/**
 * Asks for earlier lines.
 * @param onEvents gets the events, oldest first; an empty list if there are none, or if the server refuses
 * @returns the question's id; undefined if it could not be asked
 */
export type QueryHistory = (page: HistoryPage, onEvents: OnEvents) => number | undefined;
/** @param later the events that have one of the lines as their target */
type OnEvents = (events: readonly WireEvent[], later: readonly WireEvent[]) => void;

/** How a question is asked. */
export interface QueryOptions {
  /** The sequence number of the command whose outcome the question waits for; 0 for none. */
  readonly after?: number;
  readonly origin?: Origin;
  /** Gets the answer. Then no event is emitted. */
  readonly onAnswer?: (answer: QueryReply) => void;
  /** Called if there is no answer. Then no error is emitted. */
  readonly onError?: (code: string, message: string) => void;
}

interface Pending extends QueryOptions {
  readonly query: SentQuery;
  readonly origin: Origin;
  after: number;
  /** Whether the question was sent to the present server. */
  isSent: boolean;
}

/** What this client itself knows of a line. It is added to the server's answer. */
export interface OwnKnowledge {
  /** Whether this client shows such events in a page. */
  shows(event: WireEvent): boolean;
  /** How an own post got into the log. */
  deliveryOf(position: number): { readonly resends: number; readonly afterMs: number } | undefined;
}

export class Queries {
  private readonly pending = new Map<number, Pending>();
  private readonly again: Retry;
  private readonly atOnce: number;
  private lastId = 0;
  /** Commands up to this sequence number have an outcome. */
  private settledThrough = 0;

  /** @param send returns false if questions of this kind cannot be sent now */
  constructor(
    { resendMs, resendMostMs, queriesAtOnce }: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly nowMs: () => number,
    private readonly send: (query: SentQuery) => boolean,
    private readonly own: OwnKnowledge,
  ) {
    this.again = new Retry(resendMs, resendMostMs, random);
    this.atOnce = queriesAtOnce;
  }

  get size(): number {
    return this.pending.size;
  }

  /** @returns the question's id; undefined if it cannot be asked, which emits an error */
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

  /** Asks for earlier lines on behalf of a part of the session. */
  queryHistory(page: HistoryPage, onEvents: OnEvents, after = 0): number | undefined {
    const onAnswer = (answer: QueryReply) =>
      answer.type === 'history' ? onEvents(eventsOf(answer.runs), eventsOf(answer.later)) : onEvents([], []);
    return this.sendQuery({ type: 'history', ...page }, { after, onAnswer, onError: () => onEvents([], []) });
  }

  /** Asks for the state of all servers on behalf of a part of the session. @param onServers gets none without an answer */
  queryServers(onServers: (servers: readonly ServerGlance[]) => void): void {
    const onAnswer = (answer: QueryReply) => onServers(answer.type === 'cluster' ? answer.servers : []);
    if (this.pending.size >= MAX_QUERIES) onServers([]);
    else this.sendQuery({ type: 'cluster' }, { onAnswer, onError: () => onServers([]) });
  }

  /** Asks who will not read a mention. Only an answer that names somebody becomes an event. @param name as the query has it */
  queryAbsent(name: string): void {
    const onAnswer = (answer: QueryReply) => {
      if (answer.type === 'answer' && answer.what === 'absent' && answer.rows.length > 0)
        this.out.emit({ type: 'answer', what: 'absent', name, rows: answer.rows });
    };
    this.sendQuery({ type: 'query', what: 'absent', name }, { onAnswer, onError: () => {} });
  }

  queryUnread(options: Pick<QueryOptions, 'after' | 'origin'>, onRooms: (rooms: readonly RowOf<'unread'>[]) => void): void {
    const onAnswer = (answer: QueryReply) =>
      onRooms(answer.type === 'answer' && answer.what === 'unread' ? answer.rows : []);
    this.sendQuery({ type: 'query', what: 'unread', name: '' }, { ...options, onAnswer });
  }

  /** Each line names the one that it answers, and those that answer it. So this asks for one after the other, the nearest first. */
  thread({ room, index }: ThreadQuery, options: Pick<QueryOptions, 'after' | 'origin'>): void {
    const found: MessageEvent[] = [];
    const wanted = new Set([index]);
    const indexes = wanted.values();
    const queryAt = (next: number) => {
      const onAnswer = (answer: QueryReply) => {
        const line = answer.type === 'history' ? lastLineIn(answer) : undefined;
        // The room may no longer keep it.
        if (line && (next === 0 || line.index === next) && !found.some((one) => one.index === line.index)) {
          found.push(line);
          for (const linked of [line.target ?? [], line.replies ?? []].flat()) wanted.add(linked);
        }
        const { done, value } = indexes.next();
        if (!done && found.length < MAX_THREAD_LINES) return queryAt(value);
        if (found.length === 0) return this.out.emitError('no-such-line', 'there is no such line', options.origin);
        const lines = found.sort((a, b) => a.index - b.index);
        this.out.emit({ type: 'thread', room, lines, more: !done, ...idOf(options.origin) });
      };
      const before = next && Math.min(next + 1, Number.MAX_SAFE_INTEGER);
      this.sendQuery({ type: 'history', room, before, limit: 1 }, { ...options, onAnswer });
    };
    queryAt(indexes.next().value as number);
  }

  /** Asks for a transfer of a file, or for pushes. @param then gets the answer or the error, and no event is emitted */
  queryQuietly(query: QuietQuery, then: (answer: QueryReply | ErrorEvent) => void): void {
    const onError = (code: string, message: string) => then({ type: 'error', code, message });
    const refusal = this.refusalOf(query);
    if (refusal) onError(refusal.code, refusal.message);
    else this.sendQuery(query, { onAnswer: then, onError });
  }

  /** Drops a question whose answer is no longer needed. */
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

  /** An error about a question, or (with the id 0) about something else. */
  onError({ id, code, message }: ErrorAnswer): void {
    if (code === WIRE_TOO_MANY_QUERIES) return; // It is asked again later.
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

  /** The command with this sequence number is gone, and those after it have lower numbers now. */
  onRemoved(seq: number): void {
    for (const entry of this.pending.values()) if (entry.after >= seq) entry.after -= 1;
    this.sendNext();
  }

  /** Continues in a new session. @param after the sequence number of its command that all questions wait for */
  restart(after: number): void {
    this.settledThrough = 0;
    for (const entry of this.pending.values()) Object.assign(entry, { after, isSent: false });
  }

  /** Sends all questions again, to a new server. */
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

  /** Sends the questions that need not wait, in order and a few at a time. Questions about the cluster are sent at once. */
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
      return { code: TOO_MANY_QUERIES, message: `${MAX_QUERIES} queries have no answer yet` };
    }
    const name = nameIn(query);
    if (name.length > MAX_NAME_UNITS || !name.isWellFormed()) {
      return { code: 'not-found', message: `there is no ${name.slice(0, 32).toWellFormed()}…` };
    }
    return undefined;
  }

  /** The event for an answer; undefined if the server answered something else than was asked. */
  private eventFor(query: SentQuery, answer: QueryReply): ClientEvent | undefined {
    switch (answer.type) {
      case 'history': {
        if (query.type !== 'history') return undefined;
        const later = eventsOf(answer.later);
        const lines = eventsOf(answer.runs)
          .filter(this.own.shows)
          .flatMap((event) => eventOf(event) ?? [])
          .map((line) => (line.type === 'message' ? withLater(line, later) : line));
        return { type: 'history', room: query.room, lines, more: answer.more };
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
      case 'found': // Searches, transfers and the sender of pushes take their answers themselves.
      case 'stored':
      case 'content':
      case 'pushes':
        return undefined;
    }
  }
}

function lastLineIn({ runs, later }: Extract<QueryReply, { readonly type: 'history' }>): MessageEvent | undefined {
  const line = eventsOf(runs)
    .map(eventOf)
    .findLast((event) => event?.type === 'message');
  return line && withLater(line, eventsOf(later));
}

/** The name of the room or person that a question is about; '' for none. */
function nameIn(query: SingleQuery): string {
  return 'name' in query ? query.name : 'room' in query ? query.room : '';
}

/** `counter.server`; '' for none. */
function ballotText(ballot: Ballot): string {
  return ballot.server === 0 ? '' : showBallot(ballot);
}
