/** Snapshots reuse the encoding of a row object that they have seen (ADR 54), so a row that changes in place would be lost. */
import type { ChatMachine } from '../../../src/chat/machine';
import { TABLES } from '../../../src/chat/snapshot';
import { toRow } from '../../../src/lib/schema';

export class RowWatcher {
  /** The lists in which a row was replaced or removed. For the others, the checks have proved little. */
  readonly changedLists = new Set<string>();
  /** The encoded rows of the last snapshot, by list and row object. */
  private readonly seen = new Map<string, ReadonlyMap<unknown, string>>();

  /** Takes a snapshot. @throws if a row of the previous one has changed in place */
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
