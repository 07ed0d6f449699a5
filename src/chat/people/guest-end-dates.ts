/** When guests are removed from the chat. An end date is a day in the calendar, so it is in the log's wall-clock time. */

import { count, type Of, record } from '../../lib/schema';
import { PersonKey } from '../ids';
import { KeyedTable } from '../state/keyed-table';
import type { TableFormat } from '../state/table';

const EndDate = record({ key: PersonKey, until: count });
type EndDate = Of<typeof EndDate>;

export class GuestEndDates extends KeyedTable<EndDate> {
  static readonly format: TableFormat<EndDate> = {
    name: 'guestEndDates',
    row: EndDate,
    check: ({ key }, snapshot) => snapshot.oncePerPerson('guest end date', key),
  };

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
