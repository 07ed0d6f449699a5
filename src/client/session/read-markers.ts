/** Tells the servers how far the person has read: every few seconds, and only the newest line of each room. */
import { MAX_READ_MARKERS, READ_MARKER_MS, READ_MARKERS_AT_ONCE } from './limits';

export class ReadMarkers {
  /** The index of the last line read in each room: what must still be sent, and what was sent. The oldest come first. */
  private readonly unsent = new Map<string, number>();
  private readonly sent = new Map<string, number>();
  private lastMs = Number.NEGATIVE_INFINITY;

  /** @param post returns false if the command cannot be taken now */
  constructor(private readonly post: (room: string, index: number) => boolean) {}

  get isResting(): boolean {
    return this.unsent.size === 0;
  }

  mark(room: string, index: number): void {
    if (index <= (this.unsent.get(room) ?? this.sent.get(room) ?? 0)) return;
    // A room that is already waiting keeps its place.
    this.unsent.set(room, index);
    dropOldest(this.unsent);
  }

  /** Another room may get this name. @param next what the room is called now; undefined: it was deleted */
  onNameFreed(room: string, next?: string): void {
    const index = this.unsent.get(room);
    this.unsent.delete(room);
    this.sent.delete(room);
    if (next !== undefined && index !== undefined) this.mark(next, index);
  }

  /** @returns whether something was posted */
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
   * Continues in a new session that does not take over commands. Sending a marker twice does no harm.
   * @param sameLog false: the indexes mean nothing in the new log
   */
  restart(sameLog: boolean): void {
    const known = sameLog ? [...this.sent, ...this.unsent] : [];
    this.sent.clear();
    this.unsent.clear();
    for (const [room, index] of known) this.mark(room, index);
  }

  /** @returns whether something was posted */
  private postFirst(rooms: number): boolean {
    const first = [...this.unsent].slice(0, rooms);
    return first.filter(([room, index]) => this.postOne(room, index)).length > 0;
  }

  private postOne(room: string, index: number): boolean {
    if (!this.post(room, index)) return false;
    this.unsent.delete(room);
    this.sent.delete(room);
    this.sent.set(room, index);
    dropOldest(this.sent);
    return true;
  }
}

function dropOldest(markers: Map<string, number>): void {
  if (markers.size <= MAX_READ_MARKERS) return;
  const [first] = markers.keys();
  markers.delete(first as string);
}
