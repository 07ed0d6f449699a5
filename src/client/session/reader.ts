/**
 * Reads the log for a session: each event once, in order, without gaps. It first catches up page by page, then follows the
 * server's live deliveries. If it detects a loss, it goes back to paging.
 */

import { eventsOf } from '../../chat/values/events';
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
  /** Called when the reader has caught up with the log. */
  onLive(): void;
}

/** Decodes a delivery once for all clients of a gateway, which receive the same delivery one after the other. */
const sharedEventsOf = memoizeLast((runs: readonly WireRun[]) => eventsOf(runs));

export class LogReader {
  /** The log position up to which all events have been read. */
  position = 0;
  /** The log's epoch at `position`, with which servers detect that the log was rolled back (chat/values/epochs.ts); '' if unknown. */
  epoch = '';
  private readonly retry: Retry;
  /** Whether the reader has caught up, so that the server now pushes new events. */
  live = false;
  /** The highest position at which the log is known to have an event for this session. */
  private knownPosition = 0;

  constructor(
    { resendMs, resendMaxMs }: ClientLimits,
    random: Random,
    private readonly out: LogReaderOut,
  ) {
    this.retry = new Retry(resendMs, resendMaxMs, random);
  }

  /** Whether the reader is live and has no retry scheduled. */
  get isIdle(): boolean {
    return this.live && !this.retry.armed;
  }

  /** Starts at this position, for a new session. */
  restart(position: number, epoch = ''): void {
    this.position = position;
    this.epoch = epoch;
    this.knownPosition = 0;
  }

  /** Requests the events after the current position. */
  catchUp(nowMs: number): void {
    this.awaitPage(nowMs);
    this.out.read(this.position);
  }

  /** Waits for a page that has been requested. */
  awaitPage(nowMs: number): void {
    this.live = false;
    this.retry.arm(nowMs);
  }

  /** Stops reading, because there is no server now. */
  pause(): void {
    this.live = false;
    this.retry.disarm();
  }

  /**
   * Handles a page of the log: all events in (after, through]. `live` means that the server pushes later events from now on. The next page
   * is requested if this one is not `live`. It is also requested if this page arrived late, because pushed events that overtook the page
   * were discarded. A duplicate page requests nothing, or every following page would be fetched twice.
   * @param isLate whether the page arrived out of order, after a message that the server sent later
   */
  onPage({ after, through, live, epoch, runs }: Page, isLate: boolean, nowMs: number): void {
    if (after > this.position) return;
    const isNew = through > this.position;
    this.takeAll(runs);
    if (through >= this.position) {
      this.position = through;
      this.epoch = epoch;
    }
    if (!live || isLate) return isNew ? this.catchUp(nowMs) : undefined;
    const wasLive = this.live;
    this.live = true;
    this.retry.disarm();
    this.retryIfBehind(nowMs);
    if (!wasLive) this.out.onLive();
  }

  /** Handles a live delivery. Deliveries are dropped during catch-up, because the pages contain the same events. */
  onDeliver({ epoch, runs }: Delivery, nowMs: number): void {
    if (!this.live) return;
    if (this.takeAll(runs)) this.epoch = epoch;
    this.retryIfBehind(nowMs);
  }

  /** Called when a message from the server was lost. It may have carried events, so the reader catches up from its position. */
  onMissed(nowMs: number): void {
    if (this.live) this.catchUp(nowMs);
  }

  /**
   * An ack shows that this session has an event at this position. If that event does not arrive, the reader fetches it, because
   * there may never be a later event to reveal the gap.
   */
  onAcknowledged(position: number, nowMs: number): void {
    this.knownPosition = Math.max(this.knownPosition, position);
    if (this.live) this.retryIfBehind(nowMs);
  }

  tick(nowMs: number): void {
    if (!this.retry.due(nowMs)) return;
    this.live = false;
    this.out.read(this.position);
  }

  /** Passes on the events that have not been read yet, and returns whether there were any. */
  private takeAll(runs: readonly WireRun[]): boolean {
    const before = this.position;
    for (const event of sharedEventsOf(runs)) {
      if (event.position <= this.position) continue;
      this.position = event.position;
      this.out.take(event);
    }
    return this.position > before;
  }

  private retryIfBehind(nowMs: number): void {
    if (this.knownPosition <= this.position) this.retry.disarm();
    else if (!this.retry.armed) this.retry.arm(nowMs);
  }
}
