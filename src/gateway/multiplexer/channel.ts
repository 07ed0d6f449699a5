/**
 * A channel is one client's share of the gateway's single connection to the cluster. It limits the client's request rate and its
 * unread bytes, so that one client cannot harm the others.
 */
import type { OnFrames } from '../../client/session/balancers';
import { memoizeLast } from '../../lib/memoize';
import type { Message } from '../../protocol/wire/bundles';
import { type FrameLimits, FrameRate } from '../../protocol/wire/frame-rate';
import { encodeToClient, NO_PAYLOAD, type ToClientFrame } from '../../protocol/wire/frames';

/** The most bytes queued for one client that is not reading. Older data is dropped, and the client fetches it again later. */
const WAITING_BYTES = 1024 * 1024;
/** The most bytes queued for all clients that are not reading, taken together. */
const ALL_WAITING_BYTES = 64 * 1024 * 1024;
/** A slow client's queue keeps this many of the latest control frames, even when it is over its memory limit. */
const MIN_WAITING = 4;
/** The memory that a waiting message takes besides its payload. */
const MESSAGE_BYTES = 512;

/** Copies a payload before it is queued. The original is a view into a large received batch, and would keep all of that in memory. */
const copyOf = memoizeLast((payload: Uint8Array) => Buffer.from(payload));

export class Channel {
  /** The number by which the server knows this channel; 0 if it has none. The client is given it in place of a balancer's assignment ID. */
  number = 0;
  /** The sequence number of the last payload for the client. */
  sent = 0;
  /** Whether the client has missed events. Its next payload then skips a sequence number, which makes the client fetch them. */
  hasGap = false;
  /** The nick of the user who opened a session on this channel, for log messages; undefined before that. */
  owner: string | undefined;
  /** Whether messages for the client were dropped since it last read. */
  isOverflowing = false;
  readonly rate: FrameRate;
  /** The messages queued while the client is not reading; undefined while it is reading. */
  private waiting: Message[] | undefined;
  private waitingBytes = 0;

  /** @param all counts the queued bytes of all channels */
  constructor(
    private readonly onFrames: OnFrames,
    private readonly limits: FrameLimits,
    private readonly all: { waitingBytes: number },
    public lastRequestMs: number,
  ) {
    this.rate = new FrameRate(limits, lastRequestMs);
  }

  /** Counts a frame from the client against its rate limit. @returns false if the frame must be dropped */
  admits(payloadBytes: number, nowMs: number): boolean {
    this.lastRequestMs = nowMs;
    const verdict = this.rate.onFrame(payloadBytes, nowMs);
    if (verdict === 'tell') this.send({ type: 'throttled', framesPerSec: this.limits.framesPerSec });
    return verdict === 'ok';
  }

  deliver(payload: Uint8Array): void {
    this.sent = (this.sent + (this.hasGap ? 2 : 1)) >>> 0;
    this.hasGap = false;
    this.send({ type: 'data', assignment: this.number, number: this.sent }, payload);
  }

  /** Passes a frame to the client. Never waits, so a slow client cannot block the others. */
  send(frame: ToClientFrame, payload: Uint8Array = NO_PAYLOAD): void {
    if (this.waiting) return this.enqueue(this.waiting, [encodeToClient(frame), copyOf(payload)]);
    const busy = this.onFrames([encodeToClient(frame), payload]);
    if (busy && !this.waiting) void this.drainAfter(busy);
  }

  dropWaiting(): void {
    for (const message of this.waiting?.splice(0) ?? []) this.count(message, -1);
  }

  /** Drops the oldest payloads over the limit. The client detects the gap by sequence number. */
  private enqueue(waiting: Message[], message: Message): void {
    const hasPayload = ([, payload]: Message) => payload.length > 0;
    waiting.push(message);
    this.count(message, 1);
    while (this.waitingBytes > (this.all.waitingBytes > ALL_WAITING_BYTES ? 0 : WAITING_BYTES)) {
      const first = waiting.findIndex(hasPayload);
      const last = waiting.findLastIndex(hasPayload);
      if (first === last && waiting.length <= MIN_WAITING) return;
      const oldest = first < last ? first : waiting.findIndex((one) => !hasPayload(one));
      this.count(waiting.splice(oldest, 1)[0] as Message, -1);
      this.isOverflowing = true;
    }
  }

  private count([, payload]: Message, sign: 1 | -1): void {
    this.waitingBytes += sign * (payload.length + MESSAGE_BYTES);
    this.all.waitingBytes += sign * (payload.length + MESSAGE_BYTES);
  }

  private async drainAfter(busy: Promise<void>): Promise<void> {
    const waiting: Message[] = [];
    this.waiting = waiting;
    await busy;
    for (let message = waiting.shift(); message; message = waiting.shift()) {
      this.count(message, -1);
      this.isOverflowing = false;
      await this.onFrames(message);
    }
    this.waiting = undefined;
    this.isOverflowing = false;
  }
}
