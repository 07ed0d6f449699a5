/** The base class of `ChatState`: log position, clocks, limits, cluster membership, and the tables. */

import { invariant } from '../../lib/assert';
import { formatOf, newCluster } from '../values/cluster';
import { Epochs } from '../values/epochs';
import { type ChatLimits, FIRST_LIMITS } from '../values/limits';
import { Erasure, NEVER_ERASED } from './erasure';
import { Table, type TableDeclaration } from './table';
import type { TriggerArguments } from './triggers';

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
  readonly unerased: Erasure;
  lastErasure = NEVER_ERASED;
  /** Records when server processes started, to detect a log that was rolled back. */
  epochs = new Epochs();
  /** All tables, in the order of a snapshot. */
  readonly tables: readonly Table[];
  private readonly tablesByDeclaration: ReadonlyMap<unknown, Table>;

  constructor(declarations: readonly TableDeclaration[]) {
    this.tables = declarations.map((one) => new Table(one, (row) => one.onDelete?.(row, this)));
    this.tablesByDeclaration = new Map(this.tables.map((table) => [table.declaration, table]));
    this.unerased = new Erasure(undefined, this);
  }

  table<Row, Index extends string, Custom>(
    declaration: TableDeclaration<Row, Index, Custom>,
  ): Table<Row, Index, Custom> {
    const table = this.tablesByDeclaration.get(declaration);
    invariant(table, 'a state table must be listed in feature({ tables }) before it is used');
    return table as Table<Row, Index, Custom>;
  }

  /** Whether the rules of a protocol version apply. Until they do, an older server may be applying the same log. */
  isEnabled(version: number): boolean {
    return this.cluster.version >= version;
  }

  /**
   * Whether the log has switched from the rules of a data format to later ones. The code for `false` replays the rounds that
   * were stored in that format or an earlier one, and so stays in every release (ADR 26).
   */
  isPastFormat(format: number): boolean {
    return formatOf(this.cluster.version) > format;
  }

  /**
   * Notifies all features of a change (triggers.ts), after first deleting the rows whose tables declare a cascade for
   * it.
   */
  abstract trigger<Name extends keyof TriggerArguments>(name: Name, ...given: TriggerArguments[Name]): void;

  /**
   * Allocates a unique, increasing ID. IDs are never below the current timestamp, so a cluster restored from an old backup does
   * not reissue IDs that were allocated after the backup, provided that the clocks are right.
   */
  newNumber(): number {
    this.lastNumber = Math.max(this.lastNumber + 1, this.time);
    return this.lastNumber;
  }

  /** Returns and resets the deletions collected since the last erasure; undefined if there are none. `round` is the next round's number. */
  takeErasure(round: number): Erasure | undefined {
    const { unerased, position, monotonicTime } = this;
    if (unerased.isEmpty) return undefined;
    this.lastErasure = { round, position, monotonicTime };
    return unerased.take();
  }
}
