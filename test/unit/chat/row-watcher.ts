/**
 * Detects rows that are changed in place. Snapshots reuse the encoding of a known row object (ADR 54), so they would miss such a change.
 */
import type { ChatMachine } from '../../../src/chat/machine';
import { TABLES } from '../../../src/chat/snapshot';
import { toRow } from '../../../src/lib/schema';

export class RowWatcher {
  /** The snapshot's lists in which a row was replaced or removed. A test can use this to check that it has exercised each list. */
  readonly changedLists = new Set<string>();
  /** The encoded rows of the last snapshot, by list and row object. */
  private readonly seen = new Map<string, ReadonlyMap<unknown, string>>();

  /** Takes a snapshot, and throws if a row of the previous snapshot has been changed in place. */
  check(state: ChatMachine): void {
    const { lists } = state.beginSnapshot().image;
    for (const { name, row: schema } of TABLES) {
      const encode = (row: unknown) => JSON.stringify(toRow(schema, row));
      const rows = new Map(lists[name]?.map((row) => [row, encode(row)]));
      for (const [row, before] of this.seen.get(name) ?? []) {
        if (!rows.has(row)) this.changedLists.add(name);
        const now = rows.get(row) ?? encode(row);
        if (now !== before) throw new Error(`a row of ${name} changed in place, from ${before} to ${now}`);
      }
      this.seen.set(name, rows);
    }
  }
}
