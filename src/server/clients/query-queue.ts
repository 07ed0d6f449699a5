/**
 * Limits the questions of clients that take some work, such as reading pages, searching and listing. Each session gets
 * one answer at a time. A few more questions may wait. All sessions of a person and their bots share a number of bytes per
 * second, including what is read to find the answers, and so does their invitation tree. If they ask for more, only they wait.
 */

import type { ServerLimits } from '../limits';
import { type Payer, TreeRate } from './tree-rate';

/** What a question costs, besides the bytes of its answer. */
const QUERY_BYTES = 16 * 1024;
/** So many sessions of one person get an answer at the same time. */
const BUSY_OF_ONE = 4;

/** Answers a question, now or later. Call `done` exactly once, with the size of the answer in bytes. */
export type Start = (done: (bytes: number) => void) => void;

interface Line {
  readonly waiting: Start[];
  isBusy: boolean;
}

interface Reader {
  payer: Payer;
  /** By session. Who was answered last comes last. */
  readonly lines: Map<string, Line>;
  busy: number;
  /** How many more bytes they may get now. Below 0 if the last answer was larger than that. */
  credit: number;
}

export class QueryQueue {
  /** The people who asked recently. */
  private readonly readers = new Map<string, Reader>();
  private readonly trees: TreeRate;
  /** The time of the last tick; undefined before the first. */
  private nowMs: number | undefined;

  constructor(
    private readonly limits: Pick<ServerLimits, 'queriesOfClient' | 'answerBytesPerSec' | 'answerBytesAtOnce'>,
  ) {
    this.trees = new TreeRate(limits.answerBytesPerSec, limits.answerBytesAtOnce);
  }

  /**
   * @param session the session, or the attachment if the question needs no session
   * @returns false if too many questions wait already; then this one is ignored
   */
  enqueue(session: string, start: Start, payer: Payer = { key: session }): boolean {
    const reader = this.readers.get(payer.key) ?? {
      payer,
      lines: new Map(),
      busy: 0,
      credit: this.limits.answerBytesAtOnce,
    };
    reader.payer = payer;
    const line: Line = reader.lines.get(session) ?? { waiting: [], isBusy: false };
    if (line.waiting.length + (line.isBusy ? 1 : 0) >= this.limits.queriesOfClient) return false;
    this.readers.set(payer.key, reader);
    reader.lines.set(session, line);
    line.waiting.push(start);
    this.next(reader, session, line);
    return true;
  }

  /** Adds to what each person may get, and starts questions that waited for it. */
  tick(nowMs: number): void {
    const { answerBytesPerSec, answerBytesAtOnce } = this.limits;
    const more = (Math.max(0, nowMs - (this.nowMs ?? nowMs)) * answerBytesPerSec) / 1000;
    this.nowMs = nowMs;
    this.trees.tidy(nowMs);
    for (const [person, reader] of this.readers) {
      reader.credit = Math.min(answerBytesAtOnce, reader.credit + more);
      for (const [session, line] of [...reader.lines]) this.next(reader, session, line);
      if (reader.credit === answerBytesAtOnce && reader.lines.size === 0) this.readers.delete(person);
    }
  }

  private next(reader: Reader, session: string, line: Line): void {
    if (line.isBusy || reader.busy >= BUSY_OF_ONE || reader.credit <= 0) return;
    if (this.trees.waitMs(reader.payer, this.nowMs ?? 0) > 0) return;
    const start = line.waiting.shift();
    if (!start) return;
    line.isBusy = true;
    reader.busy += 1;
    // Charged in advance, so that the people of a tree cannot all start at once.
    this.trees.charge(reader.payer, QUERY_BYTES, this.nowMs ?? 0);
    start((bytes) => {
      this.trees.charge(reader.payer, bytes, this.nowMs ?? 0);
      line.isBusy = false;
      reader.busy -= 1;
      reader.credit -= bytes + QUERY_BYTES;
      reader.lines.delete(session);
      if (line.waiting.length > 0) reader.lines.set(session, line);
      this.next(reader, session, line);
    });
  }
}
