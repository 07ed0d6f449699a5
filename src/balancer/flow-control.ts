/**
 * Flow control for traffic to clients, and rate limits for traffic from them.
 *
 * Outgoing data is counted in bytes until the client has read it, because ZeroMQ limits only the number of queued messages, not
 * their size. The balancer periodically sends a random token, and by returning it the client acknowledges everything sent before.
 * Acknowledgements are cumulative, so a lost token does no harm.
 *
 * Each connection has one account of these counters. It survives a repeated `hello`, because ZeroMQ's queue does too.
 */

import { type BalancerLimits, GATEWAY_QUEUES, MAX_CHECKS, MESSAGE_BYTES } from '../config/balancer-limits';
import { TokenBucket } from '../lib/rate';
import type { PeerKey } from '../protocol/transport/transport';
import { countedFrames, type Token } from '../protocol/wire/frames';

export interface Account {
  readonly peer: PeerKey;
  /** Whether a server has reported that the peer has the gateways' key. */
  isGateway: boolean;
  /** Total bytes sent on this connection. */
  sent: number;
  /** Total bytes that the peer has acknowledged. */
  read: number;
  /** The value of `sent` when the peer was last asked to acknowledge what it has read. */
  checked: number;
  /** The tokens that the peer has not returned yet, oldest first, each with the number of bytes sent before it. */
  checks: readonly { readonly token: Token; readonly sent: number }[];
}

type FlowLimits = Pick<BalancerLimits, 'clientQueueBytes' | 'allQueuesBytes' | 'checkBytes'>;

/** Counts what each peer was sent and has not read yet. */
export class FlowControl {
  /** The byte counters of each connection. The connection that was least recently probed for liveness comes first. */
  private readonly accounts = new Map<PeerKey, Account>();
  private totalUnread = 0;

  /** @param newToken returns an unguessable random number, never 0 */
  constructor(
    private readonly limits: FlowLimits,
    private readonly newToken: () => Token,
  ) {}

  /** The number of peers that were sent something and are not known to be gone. */
  get size(): number {
    return this.accounts.size;
  }

  of(peer: PeerKey): Account {
    let account = this.accounts.get(peer);
    if (!account) {
      account = { peer, isGateway: false, sent: 0, read: 0, checked: 0, checks: [] };
      this.accounts.set(peer, account);
    }
    return account;
  }

  /** Drops the byte counters of a closed connection. Its unread bytes no longer count, since ZeroMQ has discarded its queue. */
  remove(peer: PeerKey): void {
    const account = this.accounts.get(peer);
    if (account) this.totalUnread -= account.sent - account.read;
    this.accounts.delete(peer);
  }

  /** Counts a message sent to the peer. @returns whether it is time to ask the peer to acknowledge what it has read */
  onSent(account: Account, payloadBytes: number): boolean {
    const bytes = payloadBytes + MESSAGE_BYTES;
    account.sent += bytes;
    this.totalUnread += bytes;
    return this.isCheckDue(account);
  }

  isCheckDue({ sent, checked }: Account): boolean {
    return sent - checked >= this.limits.checkBytes;
  }

  /** Issues the next flow-control token for a peer. First count the message that will carry it, with `onSent`. */
  check(account: Account): Token {
    account.checked = account.sent;
    const last = account.checks.at(-1);
    // Too many tokens are outstanding. Resend the last one, to keep the list bounded.
    if (last && account.checks.length >= MAX_CHECKS) return last.token;
    const token = this.newToken();
    account.checks = [...account.checks, { token, sent: account.sent }];
    return token;
  }

  /** Handles a returned token, which acknowledges all bytes sent before it. @returns false if the token is not outstanding */
  onToken(account: Account, token: Token): boolean {
    const index = account.checks.findIndex((check) => check.token === token);
    const check = account.checks[index];
    if (!check) return false;
    this.totalUnread -= check.sent - account.read;
    account.read = check.sent;
    account.checks = account.checks.slice(index + 1);
    return true;
  }

  /**
   * Whether nothing more may be queued for this peer: either it has too many unread bytes, or the total for all peers is over its
   * limit and this peer has more than its share.
   */
  isFull({ sent, read, isGateway }: Account): boolean {
    const { clientQueueBytes, allQueuesBytes, checkBytes } = this.limits;
    const unread = sent - read;
    // Hard limit on total memory. The per-peer shares below are not enough: a queue may have filled when there were fewer peers.
    if (this.totalUnread > 2 * allQueuesBytes && unread > checkBytes) return true;
    if (isGateway) return unread > GATEWAY_QUEUES * clientQueueBytes;
    return unread > clientQueueBytes || (this.totalUnread > allQueuesBytes && unread > allQueuesBytes / this.size);
  }

  /** Whether the peer has at most `checkBytes` unread. */
  hasCaughtUp({ sent, read }: Account): boolean {
    return sent - read <= this.limits.checkBytes;
  }

  /** Returns the byte counters of the next `count` connections to probe for liveness, in round-robin order. */
  oldest(count: number): readonly Account[] {
    const taken: Account[] = [];
    for (const account of this.accounts.values()) {
      if (taken.length === count) break;
      taken.push(account);
    }
    for (const account of taken) {
      this.accounts.delete(account.peer);
      this.accounts.set(account.peer, account);
    }
    return taken;
  }
}

interface LimitedPeer {
  readonly frames: TokenBucket;
  /** When the peer was last notified that it exceeds the rate limit. */
  notifiedAtMs: number;
}

/** The minimum interval between rate-limit notices to one peer. */
const NOTIFY_EVERY_MS = 1000;

/** A rate limit on the frames from each peer, whether or not it has sent `hello`. */
export class FrameLimiter {
  /**
   * Token buckets of the peers that sent in the current period (`fresh`) and in the previous one (`old`). A period is the time to
   * refill a bucket, so older buckets are full and can be evicted.
   */
  private fresh = new Map<PeerKey, LimitedPeer>();
  private old = new Map<PeerKey, LimitedPeer>();
  private sinceMs = Number.NEGATIVE_INFINITY;
  private readonly fillsInMs: number;

  constructor(private readonly limits: Pick<BalancerLimits, 'framesPerSec' | 'framesAtOnce' | 'frameBytes'>) {
    this.fillsInMs = Math.max(NOTIFY_EVERY_MS, (1000 * limits.framesAtOnce) / limits.framesPerSec);
  }

  /**
   * Counts a frame from this peer against its rate limit.
   * @returns `ok` to process the frame, `drop` to drop it, `tell` to drop it and notify the peer
   */
  onFrame(peer: PeerKey, payloadBytes: number, nowMs: number): 'ok' | 'tell' | 'drop' {
    const limited = this.limitedPeer(peer, nowMs);
    if (limited.frames.take(countedFrames(payloadBytes, this.limits.frameBytes), nowMs)) return 'ok';
    if (nowMs - limited.notifiedAtMs < NOTIFY_EVERY_MS) return 'drop';
    limited.notifiedAtMs = nowMs;
    return 'tell';
  }

  /** Returns the tokens that a peer was charged for these payload bytes. The frames that carried them still count. */
  refund(peer: PeerKey, payloadBytes: number, nowMs: number): void {
    this.limitedPeer(peer, nowMs).frames.giveBack(Math.floor(payloadBytes / this.limits.frameBytes));
  }

  private limitedPeer(peer: PeerKey, nowMs: number): LimitedPeer {
    if (nowMs - this.sinceMs >= this.fillsInMs) {
      // If two refill periods have passed, all token buckets are full again, so those in `fresh` can be dropped too.
      this.old = nowMs - this.sinceMs >= 2 * this.fillsInMs ? new Map() : this.fresh;
      this.fresh = new Map();
      this.sinceMs = nowMs;
    }
    let limited = this.fresh.get(peer);
    if (limited) return limited;
    const { framesPerSec, framesAtOnce } = this.limits;
    limited = this.old.get(peer) ?? {
      frames: new TokenBucket(framesPerSec, framesAtOnce, nowMs),
      notifiedAtMs: Number.NEGATIVE_INFINITY,
    };
    this.fresh.set(peer, limited);
    return limited;
  }
}
