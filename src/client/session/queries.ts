/**
 * Tracks queries until they are answered, and resends them when the client gets a new server. For read-your-writes consistency, a
 * query waits for the outcome of the commands posted before it: a user who joins a room and then lists its members expects to be
 * in the list.
 *
 * An answer is emitted as an event, unless the query has an `onAnswer` callback.
 */

import { eventsOf } from '../../chat/events';
import type { RowOf } from '../../chat/queries';
import type { Random } from '../../lib/prng';
import { type Ballot, showBallot } from '../../paxos/ballot';
import {
  type ClientRequest,
  type ServerGlance,
  type ServerMessage,
  TOO_MANY_QUESTIONS,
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
import { type ClientLimits, MAX_NAME_UNITS, MAX_QUESTIONS, MAX_THREAD_LINES } from './limits';
import { Retry } from './retry';
import { eventOf, withLater } from './rooms';
import type { SearchQuestion } from './searches';

type SentQuestion = Extract<
  ClientRequest,
  { readonly type: 'history' | 'search' | 'query' | 'why' | 'cluster' | 'place' | 'chunk' | 'content' | 'pushes' }
>;
type WithoutId<Full> = Full extends SentQuestion ? Omit<Full, 'id'> : never;
/** A query without its ID, which is assigned when the query is queued. */
export type Question = PlainQuestion | SearchQuestion | ThreadQuestion | { readonly type: 'inbox' };
export type QuietQuestion = Extract<SingleQuestion, { readonly type: 'chunk' | 'content' | 'pushes' }>;
type SingleQuestion = WithoutId<SentQuestion>;
type PlainQuestion = Exclude<SingleQuestion, QuietQuestion | { readonly type: 'search' }>;
/** Fetches the thread of the message with this index; 0 means the room's last message. */
type ThreadQuestion = { readonly type: 'thread'; readonly room: string; readonly index: number };

export type Answer = Extract<
  ServerMessage,
  { readonly type: 'history' | 'found' | 'answer' | 'why' | 'cluster' | 'place' | 'stored' | 'content' | 'pushes' }
>;
type ErrorAnswer = Extract<ServerMessage, { readonly type: 'error' }>;

/** A page of a room's history: the messages before an index, or the latest ones for index 0. */
export type HistoryPage = Omit<Extract<Question, { readonly type: 'history' }>, 'type'>;

/**
 * Fetches a page of a room's history.
 * @param onEvents receives the events, oldest first; an empty list if there are none, or if the server refuses
 * @returns the query's ID; undefined if the query could not be queued
 */
export type AskHistory = (page: HistoryPage, onEvents: OnEvents) => number | undefined;
/** @param later the events that refer to the fetched messages, such as edits and reactions */
type OnEvents = (events: readonly WireEvent[], later: readonly WireEvent[]) => void;

/** Options for a query. */
export interface Asking {
  /** The query is held until the command with this sequence number has an outcome; 0 for none. */
  readonly after?: number;
  readonly origin?: Origin;
  /** If set, receives the answer, and no event is emitted. */
  readonly onAnswer?: (answer: Answer) => void;
  /** If set, receives a failure, and no error event is emitted. */
  readonly onError?: (code: string, message: string) => void;
}

interface Pending extends Asking {
  readonly question: SentQuestion;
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

export class Questions {
  private readonly pending = new Map<number, Pending>();
  private readonly again: Retry;
  private readonly atOnce: number;
  private lastId = 0;
  /** Commands up to this sequence number have an outcome. */
  private settledThrough = 0;

  /** @param send returns false if queries of this kind cannot be sent now */
  constructor(
    { resendMs, resendMaxMs, questionsAtOnce }: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly nowMs: () => number,
    private readonly send: (question: SentQuestion) => boolean,
    private readonly own: OwnKnowledge,
  ) {
    this.again = new Retry(resendMs, resendMaxMs, random);
    this.atOnce = questionsAtOnce;
  }

  get size(): number {
    return this.pending.size;
  }

  /** Queues a query. @returns its ID; undefined if it is refused, in which case an error is emitted */
  ask(question: SingleQuestion, { after = 0, origin = NO_ORIGIN, ...asking }: Asking = {}): number | undefined {
    const refusal = this.refusalOf(question);
    if (refusal) {
      this.out.emitError(refusal.code, refusal.message, origin);
      return undefined;
    }
    this.lastId += 1;
    const id = this.lastId;
    this.pending.set(id, { ...asking, question: Object.assign({}, question, { id }), after, origin, isSent: false });
    this.again.arm(this.nowMs());
    this.sendNext();
    return id;
  }

  /** Fetches a page of history for internal use: the result goes to the callback, and no event is emitted. */
  askHistory(page: HistoryPage, onEvents: OnEvents, after = 0): number | undefined {
    const onAnswer = (answer: Answer) =>
      answer.type === 'history' ? onEvents(eventsOf(answer.runs), eventsOf(answer.later)) : onEvents([], []);
    return this.ask({ type: 'history', ...page }, { after, onAnswer, onError: () => onEvents([], []) });
  }

  /** Fetches the state of all servers for internal use. @param onServers receives an empty list if the query fails */
  askServers(onServers: (servers: readonly ServerGlance[]) => void): void {
    const onAnswer = (answer: Answer) => onServers(answer.type === 'cluster' ? answer.servers : []);
    if (this.pending.size >= MAX_QUESTIONS) onServers([]);
    else this.ask({ type: 'cluster' }, { onAnswer, onError: () => onServers([]) });
  }

  /** Queries which mentioned people are absent, and emits the answer if any are. @param name room and nicks, space-separated */
  askAbsent(name: string): void {
    const onAnswer = (answer: Answer) => {
      if (answer.type === 'answer' && answer.what === 'absent' && answer.rows.length > 0)
        this.out.emit({ type: 'answer', what: 'absent', name, rows: answer.rows });
    };
    this.ask({ type: 'query', what: 'absent', name }, { onAnswer, onError: () => {} });
  }

  askUnread(asking: Pick<Asking, 'after' | 'origin'>, onRooms: (rooms: readonly RowOf<'unread'>[]) => void): void {
    const onAnswer = (answer: Answer) =>
      onRooms(answer.type === 'answer' && answer.what === 'unread' ? answer.rows : []);
    this.ask({ type: 'query', what: 'unread', name: '' }, { ...asking, onAnswer });
  }

  /** Fetches a thread one message at a time, breadth-first: each message lists its parent and its replies. */
  thread({ room, index }: ThreadQuestion, asking: Pick<Asking, 'after' | 'origin'>): void {
    const found: MessageEvent[] = [];
    const wanted = new Set([index]);
    const indexes = wanted.values();
    const askFor = (next: number) => {
      const onAnswer = (answer: Answer) => {
        const line = answer.type === 'history' ? lastLineIn(answer) : undefined;
        // The message may have expired from the room's history; the server then returns a different one or none.
        if (line && (next === 0 || line.index === next) && !found.some((one) => one.index === line.index)) {
          found.push(line);
          for (const linked of [line.target ?? [], line.replies ?? []].flat()) wanted.add(linked);
        }
        const { done, value } = indexes.next();
        if (!done && found.length < MAX_THREAD_LINES) return askFor(value);
        if (found.length === 0) return this.out.emitError('no-such-line', 'there is no such line', asking.origin);
        const lines = found.sort((a, b) => a.index - b.index);
        this.out.emit({ type: 'thread', room, lines, more: !done, ...idOf(asking.origin) });
      };
      const before = next && Math.min(next + 1, Number.MAX_SAFE_INTEGER);
      this.ask({ type: 'history', room, before, limit: 1 }, { ...asking, onAnswer });
    };
    askFor(indexes.next().value as number);
  }

  /** Sends a query for a file transfer or push notifications. @param then receives the answer or error; no event is emitted */
  askQuietly(question: QuietQuestion, then: (answer: Answer | ErrorEvent) => void): void {
    const onError = (code: string, message: string) => then({ type: 'error', code, message });
    const refusal = this.refusalOf(question);
    if (refusal) onError(refusal.code, refusal.message);
    else this.ask(question, { onAnswer: then, onError });
  }

  /** Cancels a query whose answer is no longer needed. */
  forget(id: number): void {
    this.settle(id);
  }

  onAnswer(answer: Answer): void {
    if (answer.id === 0 && answer.type === 'answer' && answer.what === 'levels') {
      return this.out.emit({ type: 'answer', what: 'levels', name: '', rows: answer.rows, isNews: true });
    }
    const asked = this.settle(answer.id);
    if (!asked) return;
    if (asked.onAnswer) return asked.onAnswer(answer);
    const event = this.eventFor(asked.question, answer);
    if (event) this.out.emit(Object.assign({}, event, idOf(asked.origin)));
  }

  /** Handles an error from the server. An error with ID 0 belongs to no query. */
  onError({ id, code, message }: ErrorAnswer): void {
    if (code === TOO_MANY_QUESTIONS) return; // The query stays pending and is retried later.
    const asked = this.settle(id);
    if (asked?.onError) asked.onError(code, message);
    else if (asked || id === 0) this.out.emitError(code, message, asked?.origin);
  }

  /** Commands up to this sequence number have an outcome now. */
  onSettled(through: number): void {
    if (through === this.settledThrough) return;
    this.settledThrough = through;
    this.sendNext();
  }

  /** Adjusts waiting queries after the command with this sequence number was removed and the later ones were renumbered. */
  onRemoved(seq: number): void {
    for (const asked of this.pending.values()) if (asked.after >= seq) asked.after -= 1;
    this.sendNext();
  }

  /** Carries the queries over to a new session. @param after the sequence number, in that session, that they all wait for */
  restart(after: number): void {
    this.settledThrough = 0;
    for (const asked of this.pending.values()) Object.assign(asked, { after, isSent: false });
  }

  /** Resends all pending queries, because the client has a new server. */
  askAll(): void {
    this.again.arm(this.nowMs());
    for (const asked of this.pending.values()) asked.isSent = false;
    this.sendNext();
  }

  tick(): void {
    if (this.pending.size === 0 || !this.again.due(this.nowMs())) return;
    for (const asked of this.pending.values()) asked.isSent = false;
    this.sendNext();
  }

  private settle(id: number): Pending | undefined {
    const asked = this.pending.get(id);
    this.pending.delete(id);
    if (asked?.isSent) this.sendNext();
    return asked;
  }

  /** Sends unblocked queries in order, up to the in-flight limit. Queries for the cluster status bypass both conditions. */
  private sendNext(): void {
    let sent = 0;
    for (const asked of this.pending.values()) {
      if (asked.question.type !== 'cluster') {
        if (sent === this.atOnce || asked.after > this.settledThrough) continue;
        sent += 1;
      }
      if (!asked.isSent) asked.isSent = this.send(asked.question);
    }
  }

  private refusalOf(question: SingleQuestion): { readonly code: string; readonly message: string } | undefined {
    if (this.pending.size >= MAX_QUESTIONS) {
      return { code: TOO_MANY_QUESTIONS, message: `${MAX_QUESTIONS} questions have no answer yet` };
    }
    const name = nameIn(question);
    if (name.length > MAX_NAME_UNITS || !name.isWellFormed()) {
      return { code: 'not-found', message: `there is no ${name.slice(0, 32).toWellFormed()}…` };
    }
    return undefined;
  }

  /** Converts an answer to a client event; undefined if the answer's type does not match the query. */
  private eventFor(question: SentQuestion, answer: Answer): ClientEvent | undefined {
    switch (answer.type) {
      case 'history': {
        if (question.type !== 'history') return undefined;
        const later = eventsOf(answer.later);
        const lines = eventsOf(answer.runs)
          .filter(this.own.shows)
          .flatMap((event) => eventOf(event) ?? [])
          .map((line) => (line.type === 'message' ? withLater(line, later) : line));
        return { type: 'history', room: question.room, lines, more: answer.more };
      }
      case 'answer': {
        if (question.type !== 'query') return undefined;
        if (answer.what === 'markers') return { type: 'markers', markers: answer.rows };
        return { type: 'answer', what: answer.what, name: question.name, rows: answer.rows } as AnswerEvent;
      }
      case 'why': {
        if (question.type !== 'why') return undefined;
        const { position, round, time, ballot } = answer.agreement;
        return {
          type: 'why',
          room: question.room,
          position,
          round,
          time,
          ballot: ballotText(ballot),
          leader: ballot.server,
          ...this.own.deliveryOf(position),
        };
      }
      case 'cluster': {
        if (question.type !== 'cluster') return undefined;
        const { server, ballot, servers } = answer;
        return { type: 'cluster', server, leader: ballot.server, ballot: ballotText(ballot), servers };
      }
      case 'place': {
        if (question.type !== 'place') return undefined;
        const { index, position } = answer;
        return { type: 'place', room: question.room, time: question.time, index, ...(position > 0 && { position }) };
      }
      case 'found': // Answers for searches, transfers and push notifications always go to a callback.
      case 'stored':
      case 'content':
      case 'pushes':
        return undefined;
    }
  }
}

function lastLineIn({ runs, later }: Extract<Answer, { readonly type: 'history' }>): MessageEvent | undefined {
  const line = eventsOf(runs)
    .map(eventOf)
    .findLast((event) => event?.type === 'message');
  return line && withLater(line, eventsOf(later));
}

/** The name of the room or person that a query is about; '' for none. */
function nameIn(question: SingleQuestion): string {
  return 'name' in question ? question.name : 'room' in question ? question.room : '';
}

/** Formats a ballot as `counter.server`; '' for no ballot. */
function ballotText(ballot: Ballot): string {
  return ballot.server === 0 ? '' : showBallot(ballot);
}
