/** The lowest layer of `ChatState`: the log's position and clocks, the limits, the cluster, and what the present batch has changed. */

import { NEW_CLUSTER } from './cluster';
import { Epochs } from './epochs';
import { Erasure, NEVER_ERASED } from './erasure';
import { BUDGETS_VERSION, type ChatLimits, FIRST_LIMITS } from './limits';
import type { Person } from './people';
import type { Room } from './rooms';
import type { Session } from './sessions';
import type { Table } from './table';

/** What a batch changed, in order. */
export interface Edited {
  readonly people: Person[];
  readonly sessions: Session[];
  readonly rooms: Room[];
  /** All other changes, as texts. */
  readonly notes: string[];
}

export abstract class LogState {
  /** '' until the log has one. */
  logId = '';
  /** The position of the last event. */
  position = 0;
  /** The log's time in the last batch, milliseconds since the epoch. */
  time = 0;
  /** The log's steady clock in the last batch. */
  monotonicTime = 0;
  /** The number of the newest person or file. */
  lastNumber = 0;
  limits: ChatLimits = FIRST_LIMITS;
  cluster = NEW_CLUSTER;
  /** What was deleted since the last erasure. */
  unerased = new Erasure();
  lastErasure = NEVER_ERASED;
  /** When server processes started, to recognize a log that was put back. Change it only with `beginEpoch`. */
  epochs = new Epochs();
  /** The tables of all features, in the order in which their hooks are called. */
  abstract readonly tables: readonly Table[];

  /** How many batches were applied here. */
  protected edition = 0;
  /** A snapshot shares the objects last changed in this edition or before: they are copied before the next change. */
  protected frozen = -1;
  /** What the present batch has changed. */
  protected edited: Edited = { people: [], sessions: [], rooms: [], notes: [] };

  /** Whether rounds are still applied by the rules of 0.2.0, so that its servers and its journals give the same result (ADR 26). */
  get isLegacy(): boolean {
    return this.cluster.version < BUDGETS_VERSION;
  }

  /** Adds a change to the digest of this batch. It must not contain what somebody wrote (ADR 13). */
  note(change: string): void {
    this.edited.notes.push(change);
  }

  /** Numbers follow the log's time. So a restored log does not give one out again, unless a clock was wrong (`--fence-above`). */
  newNumber(): number {
    this.lastNumber = Math.max(this.lastNumber + 1, this.time);
    return this.lastNumber;
  }

  /**
   * Begins an epoch if this server process is new to the log.
   * @param id of the process
   */
  beginEpoch(id: string): void {
    const from = this.position + 1;
    if (this.epochs.begin({ id, from })) this.note(`epoch ${id} ${from}`);
  }

  /** Hands over all that was deleted since the last time; undefined: nothing was. @param round the next one */
  takeErasure(round: number): Erasure | undefined {
    const { unerased, position, monotonicTime } = this;
    if (unerased.isEmpty) return undefined;
    this.unerased = new Erasure();
    this.lastErasure = { round, position, monotonicTime };
    this.note('erasure');
    return unerased;
  }
}
