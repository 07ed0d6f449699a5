/** The base class of the tables (table.ts) that have one row for each `key`. Rows stay in the order of insertion. */
import type { ChatState } from './state';
import type { Table } from './table';

export abstract class KeyedTable<Row extends { readonly key: string }> implements Table<Row> {
  protected readonly byKey = new Map<string, Row>();

  constructor(protected readonly state: ChatState) {}

  rows(): readonly Row[] {
    return [...this.byKey.values()];
  }

  restore(rows: readonly Row[]): void {
    for (const row of rows) this.byKey.set(row.key, row);
  }
}
