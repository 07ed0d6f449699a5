/**
 * Queues and rate limits the expensive client queries, such as reading pages, searching and listing. Each queue runs
 * one query at a time, and a few more may wait. A person's sessions and bots share one budget of bytes per second, and
 * that person is called their budget owner. Responses, disk reads and computation all count against the budget.
 * Exceeding a budget delays only those who share it.
 *
 * The server also has a total budget per tick, which is given to the budget owners in turn. Without it, a burst of
 * queries from many people would block the thread for seconds. The server would be considered dead, and its clients
 * would repeat the burst on the next server.
 */

import type { QueryLimits, ServerLimits } from '../../config/server-limits';
import type { RelayWindow } from './relay-window';

/** The fixed rate-limit cost of a query, added to the bytes of its response. */
const QUERY_BYTES = 16 * 1024;
/** The cost, in bytes, of each step of a query's work (lib/steps.ts). */
export const STEP_BYTES = 32;
/** Parsing and matching text is slow, so each byte of it counts as this many. */
export const MATCHING_COST = 64;
/** The maximum number of queries of one person that run concurrently. */
const MAX_RUNNING_PER_PERSON = 4;
/** The maximum number of queues of one person. Downloads without a session count as one person, with a queue per connection. */
export const MAX_QUEUES_PER_PERSON = 4096;

/** Runs a query, possibly asynchronously. It must call `done` exactly once, with the size of the response in bytes. */
export type Start = (done: (bytes: number) => void) => void;

type WindowOf = () => RelayWindow | undefined;
const NO_WINDOW: WindowOf = () => undefined;

interface Queue {
  readonly waiting: { readonly start: Start; readonly cost: number; readonly key: string; readonly window: WindowOf }[];
  readonly isUrgent: boolean;
  isBusy: boolean;
}

interface Reader {
  readonly budgetOwner: string;
  /** The queues by name; a session may have several. The most recently served one comes last. */
  readonly queues: Map<string, Queue>;
  busy: number;
  /** The person's remaining budget in bytes. Negative if the last response overdrew it. */
  credit: number;
}

export class QueryQueue {
  /** The budget owners with recent queries, by key. The one that was served most recently comes last. */
  private readonly readers = new Map<string, Reader>();
  /** The time of the last tick; undefined before the first. */
  private nowMs: number | undefined;
  /** The cost of everybody's queries since the last tick, except urgent ones. */
  private tickBytes = 0;

  constructor(private readonly limits: QueryLimits) {}

  /** Whether the server's budget is spent, so that only urgent queries start before the next tick. */
  get isSaturated(): boolean {
    return this.tickBytes >= this.limits.answerBytesPerTick;
  }

  /** Whether a budget owner has spent their budget, so that their next query has to wait. */
  isOverdrawn(budgetOwner: string): boolean {
    return (this.readers.get(budgetOwner)?.credit ?? 1) <= 0;
  }

  /**
   * Adds a query to a queue, and starts it at once if the queue is idle and the budgets allow it.
   * @param name the name of the queue, whose queries run one at a time, in order
   * @param options.isUrgent exempts the queue from the server's budget, but not from the budget owner's. It must be the
   * same for all queries of a queue
   * @param options.cost the part of the query's cost that is known in advance, in bytes. It is charged before the query
   * starts
   * @param options.key identifies the request. If a request with this key is still waiting, the new one takes its place
   * @param options.window returns the gateway's window that must have room before the query starts, if there is one
   * @returns false if the queue is full, or the budget owner has too many queues; the query is then dropped
   */
  enqueue(
    name: string,
    start: Start,
    budgetOwner: string,
    { isUrgent = false, cost = 0, key = '', window = NO_WINDOW } = {},
  ): boolean {
    const reader = this.readers.get(budgetOwner) ?? {
      budgetOwner,
      queues: new Map(),
      busy: 0,
      credit: this.limits.answerBytesAtOnce,
    };
    if (!reader.queues.has(name) && reader.queues.size >= MAX_QUEUES_PER_PERSON) return false;
    const queue: Queue = reader.queues.get(name) ?? { waiting: [], isUrgent, isBusy: false };
    const repeated = key !== '' && queue.waiting.find((one) => one.key === key);
    if (repeated) {
      Object.assign(repeated, { start, cost, window });
      return true;
    }
    if (queue.waiting.length + (queue.isBusy ? 1 : 0) >= this.limits.queriesOfClient) return false;
    this.readers.set(budgetOwner, reader);
    reader.queues.set(name, queue);
    queue.waiting.push({ start, cost, key, window });
    this.next(reader, name, queue);
    return true;
  }

  /** Refills the budgets, and starts the queries that were waiting for them. */
  tick(nowMs: number): void {
    const { answerBytesPerSec, answerBytesAtOnce } = this.limits;
    const more = (Math.max(0, nowMs - (this.nowMs ?? nowMs)) * answerBytesPerSec) / 1000;
    this.nowMs = nowMs;
    this.tickBytes = 0;
    // Iterate over copies, because serving a query moves its person and its queue to the end.
    for (const [person, reader] of [...this.readers]) {
      reader.credit = Math.min(answerBytesAtOnce, reader.credit + more);
      this.resume(reader);
      if (reader.credit === answerBytesAtOnce && reader.queues.size === 0) this.readers.delete(person);
    }
  }

  private resume(reader: Reader): void {
    for (const [name, queue] of [...reader.queues]) this.next(reader, name, queue);
  }

  private next(reader: Reader, name: string, queue: Queue): void {
    if (this.isSaturated && !queue.isUrgent) return;
    if (queue.isBusy || reader.busy >= MAX_RUNNING_PER_PERSON || reader.credit <= 0) return;
    const window = queue.waiting[0]?.window();
    if (window?.isFull) return window.wait(reader.budgetOwner, () => this.resume(reader));
    const query = queue.waiting.shift();
    if (!query) return;
    queue.isBusy = true;
    reader.busy += 1;
    // Move the person to the back of the round-robin order, except for an urgent query. Otherwise a busy bot could
    // starve its owner's other queries.
    if (!queue.isUrgent) {
      this.readers.delete(reader.budgetOwner);
      this.readers.set(reader.budgetOwner, reader);
    }
    this.charge(reader, queue, QUERY_BYTES + query.cost);
    query.start((bytes) => {
      this.charge(reader, queue, bytes);
      queue.isBusy = false;
      reader.busy -= 1;
      reader.queues.delete(name);
      if (queue.waiting.length > 0) reader.queues.set(name, queue);
      this.next(reader, name, queue);
    });
  }

  private charge(reader: Reader, { isUrgent }: Queue, bytes: number): void {
    reader.credit -= bytes;
    if (!isUrgent) this.tickBytes += bytes;
  }
}

/** The burst for checking commands is smaller than that for queries, because parsing runs without a pause and delays everybody. */
const MAX_CHECK_BYTES_AT_ONCE = 2 * 1024 * 1024;

/**
 * The budgets for checking commands (message-checks.ts). They follow those of queries, scaled up in proportion if the
 * operator has raised `postsPerSecond` above 100.
 */
export function checkLimits(limits: ServerLimits): QueryLimits {
  const factor = Math.max(1, limits.postsPerSecond / 100);
  return {
    queriesOfClient: limits.queriesOfClient,
    answerBytesPerSec: factor * limits.answerBytesPerSec,
    answerBytesAtOnce: factor * Math.min(limits.answerBytesAtOnce, MAX_CHECK_BYTES_AT_ONCE),
    answerBytesPerTick: factor * limits.answerBytesPerTick,
  };
}
