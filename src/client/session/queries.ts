/**
 * Questions to the server, until they are answered. When the client gets another server, that one is asked again. A question
 * waits for the outcome of the commands that were posted before it: whoever joins a room and asks who is there expects to be
 * listed.
 *
 * An answer becomes an event, unless a part of the session asked: then that part gets the answer.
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
import { type ClientLimits, MAX_NAME_UNITS, MAX_QUESTIONS, MAX_THREAD_MESSAGES } from './limits';
import { Retry } from './retry';
import { eventOf, withLater } from './rooms';
import type { SearchQuestion } from './searches';

type SentQuestion = Extract<
  ClientRequest,
  { readonly type: 'history' | 'search' | 'query' | 'why' | 'cluster' | 'place' | 'piece' | 'content' | 'pushes' }
>;
type WithoutId<Full> = Full extends SentQuestion ? Omit<Full, 'id'> : never;
/** A question without its id, which `ask` assigns. */
export type Question = PlainQuestion | SearchQuestion | ThreadQuestion | { readonly type: 'inbox' };
export type QuietQuestion = Extract<SingleQuestion, { readonly type: 'piece' | 'content' | 'pushes' }>;
type SingleQuestion = WithoutId<SentQuestion>;
type PlainQuestion = Exclude<SingleQuestion, QuietQuestion | { readonly type: 'search' }>;
/** The thread of the line with this index; 0: of the last line. */
type ThreadQuestion = { readonly type: 'thread'; readonly room: string; readonly index: number };

export type Answer = Extract<
  ServerMessage,
  { readonly type: 'history' | 'found' | 'answer' | 'why' | 'cluster' | 'place' | 'stored' | 'content' | 'pushes' }
>;
type ErrorAnswer = Extract<ServerMessage, { readonly type: 'error' }>;

/** A page of a room's lines: those before an index, or the latest for index 0. */
export type HistoryPage = Omit<Extract<Question, { readonly type: 'history' }>, 'type'>;

/**
 * Asks for earlier lines.
 * @param onEvents gets the events, oldest first; an empty list if there are none, or if the server refuses
 * @returns the question's id; undefined if it could not be asked
 */
export type AskHistory = (page: HistoryPage, onEvents: OnEvents) => number | undefined;
/** @param later the events that have one of the lines as their target */
type OnEvents = (events: readonly WireEvent[], later: readonly WireEvent[]) => void;

/** How a question is asked. */
export interface Asking {
  /** The sequence number of the command whose outcome the question waits for; 0 for none. */
  readonly after?: number;
  readonly origin?: Origin;
  /** Gets the answer. Then no event is emitted. */
  readonly onAnswer?: (answer: Answer) => void;
  /** Called if there is no answer. Then no error is emitted. */
  readonly onError?: (code: string, message: string) => void;
}

interface Pending extends Asking {
  readonly question: SentQuestion;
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

export class Questions {
  private readonly pending = new Map<number, Pending>();
  private readonly again: Retry;
  private readonly atOnce: number;
  private lastId = 0;
  /** Commands up to this sequence number have an outcome. */
  private settledThrough = 0;

  /** @param send returns false if questions of this kind cannot be sent now */
  constructor(
    { resendMs, resendMostMs, questionsAtOnce }: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly nowMs: () => number,
    private readonly send: (question: SentQuestion) => boolean,
    private readonly own: OwnKnowledge,
  ) {
    this.again = new Retry(resendMs, resendMostMs, random);
    this.atOnce = questionsAtOnce;
  }

  get size(): number {
    return this.pending.size;
  }

  /** @returns the question's id; undefined if it cannot be asked, which emits an error */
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

  /** Asks for earlier lines on behalf of a part of the session. */
  askHistory(page: HistoryPage, onEvents: OnEvents, after = 0): number | undefined {
    const onAnswer = (answer: Answer) =>
      answer.type === 'history' ? onEvents(eventsOf(answer.runs), eventsOf(answer.later)) : onEvents([], []);
    return this.ask({ type: 'history', ...page }, { after, onAnswer, onError: () => onEvents([], []) });
  }

  /** Asks for the state of all servers on behalf of a part of the session. @param onServers gets none without an answer */
  askServers(onServers: (servers: readonly ServerGlance[]) => void): void {
    const onAnswer = (answer: Answer) => onServers(answer.type === 'cluster' ? answer.servers : []);
    if (this.pending.size >= MAX_QUESTIONS) onServers([]);
    else this.ask({ type: 'cluster' }, { onAnswer, onError: () => onServers([]) });
  }

  /** Asks who will not read a mention. Only an answer that names somebody becomes an event. @param name as the query has it */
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

  /** Each line names the one that it answers, and those that answer it. So this asks for one after the other, the nearest first. */
  thread({ room, index }: ThreadQuestion, asking: Pick<Asking, 'after' | 'origin'>): void {
    const found: MessageEvent[] = [];
    const wanted = new Set([index]);
    const indexes = wanted.values();
    const askFor = (next: number) => {
      const onAnswer = (answer: Answer) => {
        const message = answer.type === 'history' ? lastMessageIn(answer) : undefined;
        // The room may no longer keep it.
        if (message && (next === 0 || message.index === next) && !found.some((one) => one.index === message.index)) {
          found.push(message);
          for (const linked of [message.target ?? [], message.replies ?? []].flat()) wanted.add(linked);
        }
        const { done, value } = indexes.next();
        if (!done && found.length < MAX_THREAD_MESSAGES) return askFor(value);
        if (found.length === 0) return this.out.emitError('no-such-message', 'there is no such message', asking.origin);
        const messages = found.sort((a, b) => a.index - b.index);
        this.out.emit({ type: 'thread', room, messages, more: !done, ...idOf(asking.origin) });
      };
      const before = next && Math.min(next + 1, Number.MAX_SAFE_INTEGER);
      this.ask({ type: 'history', room, before, limit: 1 }, { ...asking, onAnswer });
    };
    askFor(indexes.next().value as number);
  }

  /** Asks for a transfer of a file, or for pushes. @param then gets the answer or the error, and no event is emitted */
  askQuietly(question: QuietQuestion, then: (answer: Answer | ErrorEvent) => void): void {
    const onError = (code: string, message: string) => then({ type: 'error', code, message });
    const refusal = this.refusalOf(question);
    if (refusal) onError(refusal.code, refusal.message);
    else this.ask(question, { onAnswer: then, onError });
  }

  /** Drops a question whose answer is no longer needed. */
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

  /** An error about a question, or (with the id 0) about something else. */
  onError({ id, code, message }: ErrorAnswer): void {
    if (code === TOO_MANY_QUESTIONS) return; // It is asked again later.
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

  /** The command with this sequence number is gone, and those after it have lower numbers now. */
  onRemoved(seq: number): void {
    for (const asked of this.pending.values()) if (asked.after >= seq) asked.after -= 1;
    this.sendNext();
  }

  /** Continues in a new session. @param after the sequence number of its command that all questions wait for */
  restart(after: number): void {
    this.settledThrough = 0;
    for (const asked of this.pending.values()) Object.assign(asked, { after, isSent: false });
  }

  /** Sends all questions again, to a new server. */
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

  /** Sends the questions that need not wait, in order and a few at a time. Questions about the cluster are sent at once. */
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

  /** The event for an answer; undefined if the server answered something else than was asked. */
  private eventFor(question: SentQuestion, answer: Answer): ClientEvent | undefined {
    switch (answer.type) {
      case 'history': {
        if (question.type !== 'history') return undefined;
        const later = eventsOf(answer.later);
        const messages = eventsOf(answer.runs)
          .filter(this.own.shows)
          .flatMap((event) => eventOf(event) ?? [])
          .map((message) => (message.type === 'message' ? withLater(message, later) : message));
        return { type: 'history', room: question.room, messages, more: answer.more };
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
      case 'found': // Searches, transfers and the sender of pushes take their answers themselves.
      case 'stored':
      case 'content':
      case 'pushes':
        return undefined;
    }
  }
}

function lastMessageIn({ runs, later }: Extract<Answer, { readonly type: 'history' }>): MessageEvent | undefined {
  const message = eventsOf(runs)
    .map(eventOf)
    .findLast((event) => event?.type === 'message');
  return message && withLater(message, eventsOf(later));
}

/** The name of the room or person that a question is about; '' for none. */
function nameIn(question: SingleQuestion): string {
  return 'name' in question ? question.name : 'room' in question ? question.room : '';
}

/** `counter.server`; '' for none. */
function ballotText(ballot: Ballot): string {
  return ballot.server === 0 ? '' : showBallot(ballot);
}
