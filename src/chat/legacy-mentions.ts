/**
 * Messages of 0.2.0 do not record whom they notify. After an upgrade, the leader reads the unread ones from the history, newest
 * first, and logs their mentions page by page (server/legacy-mentions.ts).
 */

import { count, flag, listOf, type Of, record, text, typed } from '../lib/schema';
import { PROTOCOL_0_3 } from './limits';
import { MAX_MENTIONS } from './notified';
import { maxRoomKeyUnits } from './rooms';
import type { Table, TableFormat } from './table';

export const SCANNED_AT_ONCE = 256;

/** A room whose messages below the index `before` have not been scanned yet. */
const UnscannedRoom = record({ room: text, before: count });
type UnscannedRoom = Of<typeof UnscannedRoom>;

/** The log entry for one page. `next`: the new `before`, or 0 if the room is done. `erasedAt`: the last erasure before the read. */
export const LegacyMentions = typed('legacy-mentions', {
  room: text,
  before: count,
  next: count,
  erasedAt: count,
  found: listOf(
    record({ index: count, position: count, author: count, isOfBot: flag, to: listOf(count, MAX_MENTIONS) }),
    SCANNED_AT_ONCE,
  ),
});
export type LegacyMentions = Of<typeof LegacyMentions>;

export class UnscannedRooms implements Table<UnscannedRoom> {
  static readonly format: TableFormat<UnscannedRoom> = {
    name: 'unscannedRooms',
    row: UnscannedRoom,
    since: PROTOCOL_0_3,
    check: ({ room }, snapshot) => snapshot.once('room to scan', room),
    bounds: (limits) => ({ 'unscannedRooms.room': maxRoomKeyUnits(limits) }),
  };

  /** By room key. The rooms take turns in this order. */
  readonly byRoom = new Map<string, UnscannedRoom>();

  rows(): readonly UnscannedRoom[] {
    return [...this.byRoom.values()];
  }

  restore(rows: readonly UnscannedRoom[]): void {
    for (const row of rows) this.byRoom.set(row.room, row);
  }
}
