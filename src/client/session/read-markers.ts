/** Sends read markers to the servers in batches: every few seconds, and only the newest marker of each room. */

import type { WhichRoom } from '../../chat/values/room-address';
import { MAX_READ_MARKERS, READ_MARKER_MS, READ_MARKERS_AT_ONCE } from '../../config/client-limits';
import { setBounded } from '../../lib/bounded-map';

export class ReadMarkers {
  /** Read markers still to send: the index of the last message read, by room. Oldest entries first. */
  private readonly unsent = new Map<WhichRoom, number>();
  /** Read markers already sent, by room. Kept so that a new session can send them again. */
  private readonly sent = new Map<WhichRoom, number>();
  private lastMs = Number.NEGATIVE_INFINITY;

  /** `post` queues the command for one read marker, and returns false if it cannot be queued now. */
  constructor(private readonly post: (room: WhichRoom, index: number) => boolean) {}

  get isIdle(): boolean {
    return this.unsent.size === 0;
  }

  mark(room: WhichRoom, index: number): void {
    if (index <= (this.unsent.get(room) ?? this.sent.get(room) ?? 0)) return;
    // Updating a room's unsent marker keeps its place in the queue, because a Map preserves insertion order.
    if (this.unsent.has(room)) this.unsent.set(room, index);
    else setBounded(this.unsent, room, index, MAX_READ_MARKERS);
  }

  /**
   * Forgets what was sent for a room, because "Mark unread" can move the servers' marker back.
   * @param through an unsent marker up to this index is dropped too
   */
  forget(room: WhichRoom, through = Number.POSITIVE_INFINITY): void {
    this.sent.delete(room);
    if ((this.unsent.get(room) ?? 0) <= through) this.unsent.delete(room);
  }

  /** Posts a batch of markers if one is due. @returns whether any marker was posted */
  tick(nowMs: number): boolean {
    if (this.unsent.size === 0 || nowMs < this.lastMs + READ_MARKER_MS) return false;
    this.lastMs = nowMs;
    return this.postFirst(READ_MARKERS_AT_ONCE);
  }

  /** Posts all markers, because the session is about to end. */
  postAll(): void {
    this.postFirst(this.unsent.size);
  }

  /**
   * Queues all known markers again for a new session that does not inherit the old one's commands. Markers are idempotent.
   * @param sameLog false if the cluster was restored or recreated. The markers are then dropped, as their indexes are invalid
   */
  restart(sameLog: boolean): void {
    const known = sameLog ? [...this.sent, ...this.unsent] : [];
    this.sent.clear();
    this.unsent.clear();
    for (const [room, index] of known) this.mark(room, index);
  }

  /** Posts the oldest unsent markers, at most `rooms` of them. @returns whether any marker was posted */
  private postFirst(rooms: number): boolean {
    const before = this.unsent.size;
    for (const [room, index] of [...this.unsent].slice(0, rooms)) {
      if (!this.post(room, index)) continue;
      this.unsent.delete(room);
      setBounded(this.sent, room, index, MAX_READ_MARKERS);
    }
    return this.unsent.size < before;
  }
}
