/** The rate limit on one client's frames. Balancers and gateways apply the same one. */
import { Throttle, TokenBucket } from '../../lib/rate';
import { countedFrames } from './frames';

/** The minimum interval between two `throttled` frames to a client. */
const NOTIFY_EVERY_MS = 1000;

export type FrameLimits = Readonly<Record<'framesPerSec' | 'framesAtOnce' | 'frameBytes', number>>;

export class FrameRate {
  private readonly frames: TokenBucket;
  private readonly notices = new Throttle(NOTIFY_EVERY_MS);

  constructor(
    private readonly limits: FrameLimits,
    nowMs: number,
  ) {
    this.frames = new TokenBucket(limits.framesPerSec, limits.framesAtOnce, nowMs);
  }

  /** @returns `ok` to process the frame, `drop` to drop it, `tell` to drop it and notify the client */
  onFrame(payloadBytes: number, nowMs: number): 'ok' | 'tell' | 'drop' {
    if (this.frames.take(countedFrames(payloadBytes, this.limits.frameBytes), nowMs)) return 'ok';
    return this.notices.pass(nowMs) === undefined ? 'drop' : 'tell';
  }

  /** Gives these payload bytes back to the client's rate limit. The frames that carried them still count, as if they had been empty. */
  refund(payloadBytes: number): void {
    this.frames.giveBack(Math.floor(payloadBytes / this.limits.frameBytes));
  }
}
