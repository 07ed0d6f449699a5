/**
 * Flow control for the bulk answers that a server sends to one gateway (ADR 110). All clients of a gateway share one connection and
 * one event loop, so whatever is in flight delays everybody's small answers, including those that page somebody.
 *
 * The server counts the bytes of bulk answers, and puts the count into the stream as a "mark". The gateway echoes each mark. Bulk
 * queries start only while the unconfirmed bytes are fewer than the window.
 */

import type { ServerLimits } from '../../config/server-limits';

/** The types of the requests whose answers can be large, and the types of those answers. */
export const BULK_TYPES = new Set(['read', 'page', 'history', 'thread', 'search', 'found', 'export', 'content']);
/** The gateway confirms this many times per window, so that the server can send more before the gateway runs out of work. */
const MARKS_PER_WINDOW = 4;
/** Small answers are marked at most this often. Their confirmations are the quickest, so they measure the round trip best. */
const PROBE_INTERVAL_MS = 1000;
/** How long the window closes for a page. That is about the time in which an idle gateway fetches a page and hands it to a nearby service. */
const PAUSE_MS = 40;
/** The window closes at most this often, so that no number of pages can starve the readers. */
const PAUSE_INTERVAL_MS = 200;

export class RelayWindow {
  private sentBytes = 0;
  private confirmedBytes = 0;
  private lastMark = { bytes: 0, atMs: Number.NEGATIVE_INFINITY };
  /** The mark whose round trip is being measured. */
  private timedMark: typeof this.lastMark | undefined;
  /** The quickest round trip so far; undefined until the gateway has confirmed its first mark. */
  private quickestMs: number | undefined;
  private isPaused = false;
  private pausedAtMs = Number.NEGATIVE_INFINITY;
  /** For each budget owner who waits for the window, the function that starts their queries. */
  private readonly waiting = new Map<string, () => void>();
  /** How many bytes each budget owner has had more than a newcomer. Those who are not ahead have no entry. */
  private readonly leads = new Map<string, number>();

  constructor(private readonly limits: Pick<ServerLimits, 'relayWindowBytes' | 'relayBytesPerMs'>) {}

  get isFull(): boolean {
    if (this.isPaused) return true;
    if (this.quickestMs === undefined) return false;
    const { relayWindowBytes, relayBytesPerMs } = this.limits;
    return this.sentBytes - this.confirmedBytes >= relayWindowBytes + relayBytesPerMs * this.quickestMs;
  }

  /** Closes the window for a moment, because the gateway has a page to send. */
  pause(nowMs: number): void {
    if (nowMs - this.pausedAtMs < PAUSE_INTERVAL_MS) return;
    this.isPaused = true;
    this.pausedAtMs = nowMs;
  }

  tick(nowMs: number): void {
    if (!this.isPaused || nowMs - this.pausedAtMs < PAUSE_MS) return;
    this.isPaused = false;
    this.resumeInTurn();
  }

  onSent(bytes: number): void {
    this.sentBytes += bytes;
  }

  isMarkDue(nowMs: number): boolean {
    const unmarked = this.sentBytes - this.lastMark.bytes;
    if (unmarked >= this.limits.relayWindowBytes / MARKS_PER_WINDOW) return true;
    return unmarked > 0 && nowMs - this.lastMark.atMs >= PROBE_INTERVAL_MS;
  }

  /** @returns the count to send as a mark */
  mark(nowMs: number): number {
    // A mark counts as one byte, so that no two are equal. Otherwise an earlier mark's confirmation could be timed as this one's.
    this.sentBytes += 1;
    this.lastMark = { bytes: this.sentBytes, atMs: nowMs };
    this.timedMark ??= this.lastMark;
    return this.sentBytes;
  }

  /** Calls `resume` once, when the window has room and it is this budget owner's turn. */
  wait(budgetOwner: string, resume: () => void): void {
    this.waiting.set(budgetOwner, resume);
  }

  onConfirmed(bytes: number, nowMs: number): void {
    // A count beyond the last mark belongs to an earlier attachment of the gateway.
    if (bytes <= this.confirmedBytes || bytes > this.lastMark.bytes) return;
    this.confirmedBytes = bytes;
    if (this.timedMark && bytes >= this.timedMark.bytes) {
      this.quickestMs = Math.min(this.quickestMs ?? Number.POSITIVE_INFINITY, nowMs - this.timedMark.atMs);
      this.timedMark = undefined;
    }
    this.resumeInTurn();
  }

  /** Serves the waiting budget owners until the window is full, beginning with the one who has had the fewest bytes. */
  private resumeInTurn(): void {
    const leadOf = (budgetOwner: string) => this.leads.get(budgetOwner) ?? 0;
    let lastLead = 0;
    for (const [budgetOwner, resume] of [...this.waiting].sort(([a], [b]) => leadOf(a) - leadOf(b))) {
      if (this.isFull) break;
      const before = this.sentBytes;
      lastLead = leadOf(budgetOwner);
      this.waiting.delete(budgetOwner);
      resume();
      this.leads.set(budgetOwner, lastLead + this.sentBytes - before);
    }
    // Leave steady readers a lead of one window, so that whoever has read less than that goes ahead of them all.
    const forgiven = Math.max(0, lastLead - this.limits.relayWindowBytes);
    for (const [budgetOwner, lead] of this.leads) {
      if (lead > forgiven) this.leads.set(budgetOwner, lead - forgiven);
      else this.leads.delete(budgetOwner);
    }
  }
}
