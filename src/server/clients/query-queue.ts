/**
 * Limits the questions of clients that take some work, such as reading pages, searching and listing. Each session gets
 * one answer at a time. A few more questions may wait. All sessions of a person and their bots share a number of bytes per
 * second, including what is read to find the answers, and so does their invitation tree. If they ask for more, only they wait.
 */

import type { ServerLimits } from '../limits';
import { type Payer, TreeRate } from './tree-rate';

/** What a question costs, besides the bytes of its answer. */
const QUESTION_BYTES = 16 * 1024;
/** So many sessions of one person get an answer at the same time. */
const BUSY_OF_ONE = 4;

/** Answers a question, now or later. Call `done` exactly once, with the size of the answer in bytes. */
export type Start = (done: (bytes: number) => void) => void;

interface Queue {
  readonly waiting: Start[];
  isBusy: boolean;
}

interface Asker {
  payer: Payer;
  /** By session. Who was answered last comes last. */
  readonly queues: Map<string, Queue>;
  busy: number;
  /** How many more bytes they may get now. Below 0 if the last answer was larger than that. */
  credit: number;
}

export class QuestionQueue {
  /** The people who asked recently. */
  private readonly askers = new Map<string, Asker>();
  private readonly trees: TreeRate;
  /** The time of the last tick; undefined before the first. */
  private nowMs: number | undefined;

  constructor(
    private readonly limits: Pick<ServerLimits, 'questionsOfClient' | 'answerBytesPerSec' | 'answerBytesAtOnce'>,
  ) {
    this.trees = new TreeRate(limits.answerBytesPerSec, limits.answerBytesAtOnce);
  }

  /**
   * @param session the session, or the attachment if the question needs no session
   * @returns false if too many questions wait already; then this one is ignored
   */
  ask(session: string, start: Start, payer: Payer = { key: session }): boolean {
    const asker = this.askers.get(payer.key) ?? {
      payer,
      queues: new Map(),
      busy: 0,
      credit: this.limits.answerBytesAtOnce,
    };
    asker.payer = payer;
    const queue: Queue = asker.queues.get(session) ?? { waiting: [], isBusy: false };
    if (queue.waiting.length + (queue.isBusy ? 1 : 0) >= this.limits.questionsOfClient) return false;
    this.askers.set(payer.key, asker);
    asker.queues.set(session, queue);
    queue.waiting.push(start);
    this.next(asker, session, queue);
    return true;
  }

  /** Adds to what each person may get, and starts questions that waited for it. */
  tick(nowMs: number): void {
    const { answerBytesPerSec, answerBytesAtOnce } = this.limits;
    const more = (Math.max(0, nowMs - (this.nowMs ?? nowMs)) * answerBytesPerSec) / 1000;
    this.nowMs = nowMs;
    this.trees.tidy(nowMs);
    for (const [person, asker] of this.askers) {
      asker.credit = Math.min(answerBytesAtOnce, asker.credit + more);
      for (const [session, queue] of [...asker.queues]) this.next(asker, session, queue);
      if (asker.credit === answerBytesAtOnce && asker.queues.size === 0) this.askers.delete(person);
    }
  }

  private next(asker: Asker, session: string, queue: Queue): void {
    if (queue.isBusy || asker.busy >= BUSY_OF_ONE || asker.credit <= 0) return;
    if (this.trees.waitMs(asker.payer, this.nowMs ?? 0) > 0) return;
    const start = queue.waiting.shift();
    if (!start) return;
    queue.isBusy = true;
    asker.busy += 1;
    // Charged in advance, so that the people of a tree cannot all start at once.
    this.trees.charge(asker.payer, QUESTION_BYTES, this.nowMs ?? 0);
    start((bytes) => {
      this.trees.charge(asker.payer, bytes, this.nowMs ?? 0);
      queue.isBusy = false;
      asker.busy -= 1;
      asker.credit -= bytes + QUESTION_BYTES;
      asker.queues.delete(session);
      if (queue.waiting.length > 0) asker.queues.set(session, queue);
      this.next(asker, session, queue);
    });
  }
}
