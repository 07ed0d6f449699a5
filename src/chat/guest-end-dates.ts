/** When guests are removed from the chat. An end date is a day in the calendar, so it is in the log's wall-clock time. */

import { count, type Of, record, SchemaError } from '../lib/schema';
import { PersonKey } from './ids';
import type { ChatState } from './state';
import type { Table, TableFormat } from './table';

const EndDate = record({ key: PersonKey, until: count });
type EndDate = Of<typeof EndDate>;

export class GuestEndDates implements Table<EndDate> {
  static readonly format: TableFormat<EndDate> = {
    name: 'guestEndDates',
    row: EndDate,
    check({ key }, snapshot) {
      snapshot.once('end date', key);
      if (!snapshot.isPerson(key)) throw new SchemaError('the snapshot has an end date for an unknown guest');
    },
  };

  private readonly byKey = new Map<PersonKey, EndDate>();

  constructor(private readonly state: ChatState) {}

  rows(): readonly EndDate[] {
    return [...this.byKey.values()];
  }

  restore(rows: readonly EndDate[]): void {
    for (const row of rows) this.byKey.set(row.key, row);
  }

  /** @returns milliseconds since the epoch; 0 for no end date */
  of(key: PersonKey): number {
    return this.byKey.get(key)?.until ?? 0;
  }

  set(key: PersonKey, until: number): void {
    if (until === this.of(key)) return;
    if (until > 0) this.byKey.set(key, { key, until });
    else this.byKey.delete(key);
    this.state.note(`end date ${key} ${until}`);
  }

  /** The guests whose end date has passed. @param monotonicTime now, on the log's monotonic clock */
  passed(monotonicTime: number): readonly PersonKey[] {
    const now = this.state.time + monotonicTime - this.state.monotonicTime;
    return this.rows().flatMap(({ key, until }) => (until < now ? [key] : []));
  }

  isSweepDue(monotonicTime: number): boolean {
    return this.passed(monotonicTime).length > 0;
  }

  onPersonForgotten(key: PersonKey): void {
    this.set(key, 0);
  }
}
