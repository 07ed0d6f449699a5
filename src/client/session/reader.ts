/**
 * Reads the log for a session: each event once, in order, without gaps. It first catches up page by page, then follows the
 * server's live deliveries. If it detects a loss, it goes back to paging.
 */

import { eventsOf } from '../../chat/events';
import type { ClientLimits } from '../../config/client-limits';
import { memoizeLast } from '../../lib/memoize';
import type { Random } from '../../lib/prng';
import type { ServerMessage, WireEvent, WireRun } from '../../protocol/wire/client';
import { Retry } from './retry';

type Page = Extract<ServerMessage, { readonly type: 'page' }>;
type Delivery = Extract<ServerMessage, { readonly type: 'deliver' }>;

export interface LogReaderOut {
  /** Requests a page with the events after a position. */
  read(after: number): void;
  /** Receives the next event. */
  take(event: WireEvent): void;
}

/** Decodes a delivery once for all clients of a gateway, which receive the same delivery one after the other. */
const sharedEventsOf = memoizeLast((runs: readonly WireRun[]) => eventsOf(runs));

export class LogReader {
  private lastPosition = 0;
  private lastEpoch = '';
  private readonly again: Retry;
  private isLive = false;
  /** The highest position at which the log is known to have an event for this session. */
  private knownPosition = 0;

  constructor(
    { resendMs, resendMaxMs }: ClientLimits,
    random: Random,
    private readonly out: LogReaderOut,
  ) {
    this.again = new Retry(resendMs, resendMaxMs, random);
  }

  /** Whether the reader has caught up, so that the server now pushes new events. */
  get live(): boolean {
    return this.isLive;
  }

  /** Whether the reader is live and has no retry scheduled. */
  get isIdle(): boolean {
    return this.isLive && !this.again.armed;
  }

  /** The position of the last event taken, or of the end of the last page. */
  get position(): number {
    return this.lastPosition;
  }

  /** The log's epoch at that position (chat/epochs.ts); '' if it is not known. */
  get epoch(): string {
    return this.lastEpoch;
  }

  /** Starts at this position, for a new session. */
  restart(position: number, epoch = ''): void {
    this.lastPosition = position;
    this.lastEpoch = epoch;
    this.knownPosition = 0;
  }

  /** Requests the events after the current position. */
  catchUp(nowMs: number): void {
    this.isLive = false;
    this.again.arm(nowMs);
    this.out.read(this.lastPosition);
  }

  /** Stops reading, because there is no server now. */
  pause(): void {
    this.isLive = false;
    this.again.disarm();
  }

  /**
   * Handles a page, which holds all events in (after, through]. `live` means that the server pushes everything after it. If the
   * page is late, such a push overtook it and was dropped, so another page is needed. Only a page with new events triggers the
   * next request; otherwise a duplicate page would cause two requests.
   * @param isLate whether something that the server sent after the page has arrived before it
   */
  onPage({ after, through, live, epoch, runs }: Page, isLate: boolean, nowMs: number): void {
    if (after > this.lastPosition) return;
    const isNew = through > this.lastPosition;
    this.takeAll(runs);
    if (through >= this.lastPosition) {
      this.lastPosition = through;
      this.lastEpoch = epoch;
    }
    if (!live || isLate) return isNew ? this.catchUp(nowMs) : undefined;
    this.isLive = true;
    this.again.disarm();
    this.expectKnown(nowMs);
  }

  /** Handles a live delivery. Deliveries are dropped during catch-up, because the pages contain the same events. */
  onDeliver({ epoch, runs }: Delivery, nowMs: number): void {
    if (!this.isLive) return;
    if (this.takeAll(runs)) this.lastEpoch = epoch;
    this.expectKnown(nowMs);
  }

  /** A message from the server was lost. It may have been a delivery, so this reads pages again. */
  onMissed(nowMs: number): void {
    if (this.isLive) this.catchUp(nowMs);
  }

  /**
   * An ack shows that this session has an event at this position. If that event does not arrive, the reader fetches it, because
   * there may never be a later event to reveal the gap.
   */
  onAcknowledged(position: number, nowMs: number): void {
    this.knownPosition = Math.max(this.knownPosition, position);
    if (this.isLive) this.expectKnown(nowMs);
  }

  tick(nowMs: number): void {
    if (!this.again.due(nowMs)) return;
    this.isLive = false;
    this.out.read(this.lastPosition);
  }

  /** @returns whether any event was new */
  private takeAll(runs: readonly WireRun[]): boolean {
    const before = this.lastPosition;
    for (const event of sharedEventsOf(runs)) {
      if (event.position <= this.lastPosition) continue;
      this.lastPosition = event.position;
      this.out.take(event);
    }
    return this.lastPosition > before;
  }

  private expectKnown(nowMs: number): void {
    if (this.knownPosition <= this.lastPosition) this.again.disarm();
    else if (!this.again.armed) this.again.arm(nowMs);
  }
}
