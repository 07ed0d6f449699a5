/** The base classes of the tables (table.ts) that have one row for each key. Rows stay in the order of insertion. */
import type { ChatState } from './state';
import type { Table } from './table';

export abstract class MapTable<Row> implements Table<Row> {
  protected readonly byKey = new Map<string, Row>();

  constructor(protected readonly state: ChatState) {}

  rows(): readonly Row[] {
    return [...this.byKey.values()];
  }

  restore(rows: readonly Row[], _head?: unknown): void {
    for (const row of rows) this.put(row);
  }

  get(key: string): Row | undefined {
    return this.byKey.get(key);
  }

  /** Stores the row in `byKey`, and updates the table's indexes. */
  protected abstract put(row: Row): void;
}

export abstract class KeyedTable<Row extends { readonly key: string }> extends MapTable<Row> {
  protected put(row: Row): void {
    this.byKey.set(row.key, row);
  }
}
