/**
 * Sums up each outage, the time that a session was without a server: why, how long, and what happened to the lines that were on
 * their way. The summary comes once all of these lines have an outcome.
 */
import type { AssignReason } from '../../protocol/wire/frames';
import type { OutageEvent, OutageReason } from './events';
import type { GapDetector } from './gaps';

/**
 * The reason for an outage, by the reason that the balancer gives for the new server; undefined: the balancer does not know.
 */
const REASONS: Readonly<Record<AssignReason, OutageReason | undefined>> = {
  lost: 'lost',
  left: 'left',
  differed: 'differed',
  'cannot-serve': 'cannot-serve',
  lagged: 'too-slow',
  'balancer-restarted': 'connection',
  moved: undefined,
  new: undefined,
};

/** How far the session's commands are. */
export interface Progress {
  /** The last sequence number that was sent. */
  readonly sentThrough: number;
  /** All commands up to this sequence number have an outcome. */
  readonly settledThrough: number;
  /** Gaps that are being looked up in the history. */
  readonly lookedUp: number;
}

/** An outage that is not summed up yet. */
interface Outage {
  readonly from: number;
  /** undefined until the balancer gives a reason. */
  reason: OutageReason | undefined;
  /** The reason to report if the balancer does not know one. */
  fallbackReason: Extract<OutageReason, 'moved' | 'connection'>;
  readonly noticedMs: number;
  /** Since when there was no server, as far as the client can tell. */
  sinceMs: number;
  /** The counts of missing and doubled lines before the outage. */
  readonly missing: number;
  readonly doubled: number;
  /** The summary waits until all commands up to this sequence number have an outcome. */
  sentThrough: number;
  /** The sequence numbers of own lines that were sent again. */
  readonly resent: Set<number>;
  lostPosts: number;
  /** The server that ended the outage, and when; undefined while the outage lasts. */
  end: { readonly to: number; readonly atMs: number } | undefined;
}

export class Outages {
  private outage: Outage | undefined;

  constructor(
    private readonly gaps: GapDetector,
    private readonly emit: (event: OutageEvent) => void,
  ) {}

  /**
   * The server is gone, or the client is moved to another one.
   * @param from the server that served; 0 for none
   * @param balancerGoneMs since when the balancer has been gone, if it is gone
   */
  onLost(from: number, { sentThrough }: Progress, nowMs: number, balancerGoneMs?: number): void {
    if (this.outage) {
      this.outage.end = undefined;
      this.outage.sentThrough = sentThrough;
      // After a new connection the balancer does not know this client any more.
      if (balancerGoneMs !== undefined) this.outage.fallbackReason = 'connection';
      return;
    }
    if (from === 0) return;
    const { missing, doubled } = this.gaps;
    this.outage = {
      from,
      reason: balancerGoneMs === undefined ? undefined : 'connection',
      fallbackReason: 'moved',
      noticedMs: nowMs,
      sinceMs: balancerGoneMs ?? nowMs,
      missing,
      doubled,
      sentThrough,
      resent: new Set(),
      lostPosts: 0,
      end: undefined,
    };
  }

  /**
   * The balancer has found a server.
   * @param unservedMs how long the last server had been silent when the balancer noticed it
   * @param lastPayloadMs when the last server sent something to this client
   */
  onAssigned(why: AssignReason, unservedMs: number, lastPayloadMs: number): void {
    const { outage } = this;
    if (!outage || outage.reason) return;
    outage.reason = REASONS[why] ?? outage.fallbackReason;
    if (why === 'lost') outage.sinceMs = Math.max(outage.noticedMs - unservedMs, lastPayloadMs);
    // The server was still sending to a client that had stopped reading.
    else if (why === 'lagged') outage.sinceMs = lastPayloadMs;
    else outage.sinceMs = outage.noticedMs - unservedMs;
  }

  /** Own lines are sent again. Each line counts once. */
  onSentAgain(sequences: readonly number[]): void {
    if (!this.outage) return;
    for (const seq of sequences) this.outage.resent.add(seq);
    this.outage.sentThrough = Math.max(this.outage.sentThrough, ...sequences);
  }

  /** The session was replaced, so its commands get other sequence numbers. */
  onRestart(): void {
    if (!this.outage) return;
    this.outage.sentThrough = 0;
    this.outage.resent.clear();
  }

  /** The cluster has another log now. Nobody can count what was lost, so there is no summary. */
  onOtherLog(): void {
    this.outage = undefined;
  }

  /** @param posts how many own posts are not in the log, or have an outcome that nobody will ever know */
  onPostsLost(posts: number): void {
    if (this.outage) this.outage.lostPosts += posts;
  }

  /** The client has read everything that it missed, from this server. */
  onLive(to: number, progress: Progress, nowMs: number): void {
    if (this.outage) this.outage.end ??= { to, atMs: nowMs };
    this.onProgress(progress);
  }

  onProgress({ settledThrough, lookedUp }: Progress): void {
    const { outage } = this;
    if (!outage?.end || settledThrough < outage.sentThrough || lookedUp > 0) return;
    this.outage = undefined;
    const { from, fallbackReason, reason = fallbackReason, end, resent } = outage;
    this.emit({
      type: 'outage',
      reason,
      from,
      to: end.to,
      afterMs: Math.round(end.atMs - outage.sinceMs),
      lost: outage.lostPosts + this.gaps.missing - outage.missing,
      resent: resent.size,
      doubled: this.gaps.doubled - outage.doubled,
    });
  }
}
