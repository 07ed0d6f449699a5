/**
 * All that happens in somebody's rooms and conversations, as Server-Sent Events. The id of an event is its position in the log, so
 * `Last-Event-ID` goes on at any gateway. Each stream has a session of its own, which reads no faster than its reader.
 */
import type { ChatSession } from '../../../client/session/chat-session';
import { type ClientEvent, isOtherLog } from '../../../client/session/events';
import type { Cancel, Machine } from '../../../lib/machine';
import { TokenBucket } from '../../../lib/rate';
import { type Answer, badRequest, type Problem, problem } from './answers';
import { type Caller, tooMany } from './callers';
import type { Exchange } from './exchange';

/** How many streams one token may have, and begin in a second. Each beginning is an entry in the log. */
const MAX_STREAMS = 32;
const STREAMS_PER_SECOND = 5;
/** Proxies close a connection that is silent for a minute. */
export const COMMENT_MS = 15_000;
/** A reader that has taken nothing for so many comments loses its stream. */
const STUCK_COMMENTS = 8;

// nginx would otherwise gather the events.
const HEADERS = { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' };

export class Streams {
  private readonly ofCaller = new WeakMap<Caller, { open: number; readonly starts: TokenBucket }>();

  constructor(private readonly machine: Machine) {}

  /** Resolves when the stream has ended. @param consumer where to begin without `lastEventId`; undefined: now */
  async serve(caller: Caller, exchange: Exchange, lastEventId: string, consumer?: string): Promise<Answer | undefined> {
    const nowMs = this.machine.clock.monotonicMs();
    const own = this.ofCaller.get(caller) ?? {
      open: 0,
      starts: new TokenBucket(STREAMS_PER_SECOND, MAX_STREAMS, nowMs),
    };
    this.ofCaller.set(caller, own);
    if (own.open >= MAX_STREAMS || !own.starts.take(1, nowMs))
      return problem(tooMany('this token opens too many streams'));
    own.open += 1;
    try {
      const after = await beginning(caller, lastEventId, consumer);
      const failure = typeof after === 'object' ? after : await this.stream(caller, exchange, after);
      return failure && problem(failure);
    } finally {
      own.open -= 1;
    }
  }

  /** @returns why it did not begin */
  private async stream(caller: Caller, exchange: Exchange, after: number | undefined): Promise<Problem | undefined> {
    if (exchange.hasLeft) return undefined;
    const { output } = exchange;
    let stopComments: Cancel | undefined;
    let stuck = 0;
    let finish = (_?: Problem) => {};
    const finished = new Promise<Problem | undefined>((resolve) => {
      finish = resolve;
    });
    const comment = () => {
      stuck = output.isFull ? stuck + 1 : 0;
      if (stuck >= STUCK_COMMENTS) finish();
      else if (stuck === 0) output.send(':\n\n');
    };
    const onEvent = (event: ClientEvent) => {
      if (event.type === 'welcome' && !stopComments) {
        if (event.position < (after ?? 0))
          return finish({
            code: 'other-log',
            message: `the log ends at position ${event.position}; it may have been restored`,
          });
        exchange.stream(HEADERS);
        output.send(`retry: 1000\nid: ${after ?? event.position}\n\n`);
        stopComments = this.machine.timers.every(COMMENT_MS, comment);
      } else if ((event.type === 'message' || event.type === 'presence') && event.room !== '' && stopComments) {
        output.send(`id: ${event.position}\ndata: ${JSON.stringify(event)}\n\n`);
      } else if (event.type === 'error' && isOtherLog(event.code)) finish();
    };
    const session: ChatSession = caller.openSession({
      after,
      onEvent,
      ready: () => (output.isFull ? output.drained() : undefined),
    });
    void session.ended.then(finish);
    exchange.whenLeft(finish);
    const failure = await finished;
    stopComments?.();
    void session.close();
    return failure;
  }
}

async function beginning(
  caller: Caller,
  lastEventId: string,
  consumer?: string,
): Promise<number | undefined | Problem> {
  if (lastEventId !== '')
    return /^\d{1,15}$/.test(lastEventId)
      ? Number(lastEventId)
      : badRequest('Last-Event-ID has to be the id of an event');
  if (consumer === undefined) return undefined;
  const [found] = (await caller.session.query('consumers', consumer)) ?? [];
  return found?.position ?? { code: 'no-such-consumer', message: `you have no consumer ${consumer}; add it first` };
}
