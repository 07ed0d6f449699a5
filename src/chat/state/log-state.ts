/** The base class of `ChatState`: log position, clocks, limits, cluster membership, and the changes made by the current batch. */

import { invariant } from '../../lib/assert';
import { type ChatLimits, FIRST_LIMITS } from '../limits';
import { newCluster } from '../log/cluster';
import { Epochs } from '../log/epochs';
import { Erasure, NEVER_ERASED } from '../messages/erasure';
import type { Person } from '../people/people';
import type { Room } from '../rooms/rooms';
import type { Session } from '../sessions/sessions';
import type { Table } from './table';

/** What a batch changed, in order. */
export interface Edited {
  readonly people: Person[];
  readonly sessions: Session[];
  readonly rooms: Room[];
  /** All other changes, as strings that go into the state digest. */
  readonly notes: string[];
}

export abstract class LogState {
  /** The log ID; '' until the log has one. */
  logId = '';
  /** The position of the last event. */
  position = 0;
  /** The wall-clock time of the last batch, in milliseconds since the epoch. */
  time = 0;
  /** The log's monotonic clock at the last batch, in milliseconds. */
  monotonicTime = 0;
  /** The last ID that `newNumber` gave out, for example to a person or file. */
  lastNumber = 0;
  limits: ChatLimits = FIRST_LIMITS;
  cluster = newCluster(0);
  /** The deleted data that has not been erased from disk yet. */
  unerased = new Erasure();
  lastErasure = NEVER_ERASED;
  /** Records when server processes started, to detect a log that was rolled back. Change it only with `beginEpoch`. */
  epochs = new Epochs();
  /** The tables of all features, in the order in which their callbacks run. */
  abstract readonly tables: readonly Table[];

  /** The version for copy-on-write. It increases with each batch and each snapshot. */
  protected edition = 0;
  /** The edition at the last snapshot. The snapshot still references objects unchanged since then, so edits copy them. */
  private frozen = -1;
  /** What the present batch has changed. */
  protected edited: Edited = { people: [], sessions: [], rooms: [], notes: [] };

  /** Makes the present people, sessions and rooms immutable, so that a snapshot can share them. */
  protected freeze(): void {
    this.frozen = this.edition;
    this.edition += 1;
  }

  /** Returns an item that this batch may modify, and lists it once in `edited`. An item that a snapshot shares is copied first. */
  protected copyOnWrite<Item extends { edition: number }>(
    items: Map<string, Item>,
    key: string,
    copy: (item: NoInfer<Item>, edition: number) => Item,
    edited: { push(item: NoInfer<Item>): void },
  ): Item {
    let item = items.get(key);
    invariant(item, 'a person, session or room must exist in the chat state before it is modified');
    if (item.edition === this.edition) return item;
    if (item.edition <= this.frozen) {
      item = copy(item, this.edition);
      items.set(key, item);
    }
    item.edition = this.edition;
    edited.push(item);
    return item;
  }

  /** Adds a change to the digest of this batch. The string must contain no user-written text (ADR 13). */
  note(change: string): void {
    this.edited.notes.push(change);
  }

  /**
   * Allocates a unique, increasing ID. IDs are never below the current timestamp, so a cluster restored from an old backup does
   * not reissue IDs that were allocated after the backup, provided that the clocks are right.
   */
  newNumber(): number {
    this.lastNumber = Math.max(this.lastNumber + 1, this.time);
    return this.lastNumber;
  }

  /**
   * Records the log position at which a server process first appears. Clients use these records to detect a rolled-back log.
   * @param id of the process
   */
  beginEpoch(id: string): void {
    const from = this.position + 1;
    if (this.epochs.begin({ id, from })) this.note(`epoch ${id} ${from}`);
  }

  /** Returns and resets the deletions collected since the last erasure; undefined if there are none. @param round the next round */
  takeErasure(round: number): Erasure | undefined {
    const { unerased, position, monotonicTime } = this;
    if (unerased.isEmpty) return undefined;
    this.unerased = new Erasure();
    this.lastErasure = { round, position, monotonicTime };
    this.note('erasure');
    return unerased;
  }
}
