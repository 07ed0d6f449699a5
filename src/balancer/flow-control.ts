/**
 * Limits what clients get and send.
 *
 * What they get is counted in bytes until they have read it. ZeroMQ limits only the number of messages in a queue,
 * whatever their size. To learn what a client has read, the balancer sends it a random token from time to time. When
 * the client returns the token, it has read everything that was sent before it. So a lost token does no harm.
 *
 * An account belongs to a connection. It stays when the client says hello again, because the queue stays too. The clients on
 * the link of a gateway share its account.
 */

import { TokenBucket } from '../lib/rate';
import type { PeerKey } from '../protocol/transport/transport';
import { countedFrames, type Token } from '../protocol/wire/frames';
import { connectionOf } from './gateway-connections';
import { type BalancerLimits, CONNECTION_QUEUES, MAX_CHECKS, MESSAGE_BYTES } from './limits';

export interface Account {
  readonly peer: PeerKey;
  /** How many clients it has, if it is a link. */
  channels: number;
  /** Bytes sent to it so far. */
  sent: number;
  /** How many of them it is known to have read. */
  read: number;
  /** How many of them were sent before the last token. */
  checked: number;
  /** Tokens that it did not return yet, and how many bytes were sent before each. The oldest first. */
  checks: readonly { readonly token: Token; readonly sent: number }[];
}

type FlowLimits = Pick<BalancerLimits, 'clientQueueBytes' | 'allQueuesBytes' | 'checkBytes'>;

/** Counts what each peer was sent and has not read yet. */
export class FlowControl {
  /** In the order in which `oldest` returned them, or in which they were added. */
  private readonly accounts = new Map<PeerKey, Account>();
  private owedByAll = 0;
  private channels = 0;

  /** @param newToken returns a random number that nobody can guess, never 0 */
  constructor(
    private readonly limits: FlowLimits,
    private readonly newToken: () => Token,
  ) {}

  /** The number of peers that were sent something and are not known to be gone. */
  get size(): number {
    return this.accounts.size;
  }

  of(key: PeerKey): Account {
    const peer = connectionOf(key);
    let account = this.accounts.get(peer);
    if (!account) {
      account = { peer, channels: 0, sent: 0, read: 0, checked: 0, checks: [] };
      this.accounts.set(peer, account);
    }
    return account;
  }

  /** A client has come to a link (1), or has left it (-1). */
  onChannel(account: Account, change: 1 | -1): void {
    account.channels += change;
    this.channels += change;
  }

  /** The connection is gone, and its queue too. */
  remove(peer: PeerKey): void {
    const account = this.accounts.get(peer);
    if (account) this.owedByAll -= account.sent - account.read;
    this.accounts.delete(peer);
  }

  /** Counts a message to the peer. @returns whether it is time to send a token */
  onSent(account: Account, payloadBytes: number): boolean {
    const bytes = payloadBytes + MESSAGE_BYTES;
    account.sent += bytes;
    this.owedByAll += bytes;
    return this.isCheckDue(account);
  }

  isCheckDue({ sent, checked }: Account): boolean {
    return sent - checked >= this.limits.checkBytes;
  }

  /** The next token for the peer. The message that carries it has to be counted already. */
  check(account: Account): Token {
    account.checked = account.sent;
    const last = account.checks.at(-1);
    // The peer has not returned any of many tokens. It gets the last one again.
    if (last && account.checks.length >= MAX_CHECKS) return last.token;
    const token = this.newToken();
    account.checks = [...account.checks, { token, sent: account.sent }];
    return token;
  }

  /** The peer returned a token. @returns whether that shows that it has read something new */
  onToken(account: Account, token: Token): boolean {
    const index = account.checks.findIndex((check) => check.token === token);
    const check = account.checks[index];
    if (!check) return false;
    this.owedByAll -= check.sent - account.read;
    account.read = check.sent;
    account.checks = account.checks.slice(index + 1);
    return true;
  }

  /**
   * Whether nothing more may be queued for this peer. That is so if it has too much to read, or if all together have
   * too much and it has more than its share.
   */
  isFull({ sent, read, channels }: Account): boolean {
    const { clientQueueBytes, allQueuesBytes, checkBytes } = this.limits;
    const owed = sent - read;
    // Shares shrink as others come, but what was sent stays.
    if (this.owedByAll > 2 * allQueuesBytes && owed > checkBytes) return true;
    if (owed > clientQueueBytes * Math.min(1 + channels, CONNECTION_QUEUES)) return true;
    return (
      this.owedByAll > allQueuesBytes && owed > (allQueuesBytes * (1 + channels)) / (this.accounts.size + this.channels)
    );
  }

  /** Whether it has read almost everything. */
  hasCaughtUp({ sent, read }: Account): boolean {
    return sent - read <= this.limits.checkBytes;
  }

  /** The peers that this method did not return for the longest time. */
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
  /** When it was last told that it sends too fast, milliseconds. */
  toldAtMs: number;
}

/** How often a peer is told that it sends too fast, at most. Milliseconds. */
const TOLD_EVERY_MS = 1000;

/** Limits how many frames per second are read from each peer, whether it said hello or not. */
export class FrameLimiter {
  /**
   * The peers that sent something recently, and those that did before. A peer is forgotten after the time that it takes
   * to refill its bucket.
   */
  private fresh = new Map<PeerKey, LimitedPeer>();
  private old = new Map<PeerKey, LimitedPeer>();
  private sinceMs = Number.NEGATIVE_INFINITY;
  private readonly fillsInMs: number;

  constructor(private readonly limits: Pick<BalancerLimits, 'framesPerSec' | 'framesAtOnce' | 'frameBytes'>) {
    this.fillsInMs = Math.max(TOLD_EVERY_MS, (1000 * limits.framesAtOnce) / limits.framesPerSec);
  }

  /**
   * Counts a frame from this peer.
   * @returns `ok` if it may be read. Otherwise drop it; with `tell`, also tell the peer that it sends too fast
   */
  onFrame(peer: PeerKey, payloadBytes: number, nowMs: number): 'ok' | 'tell' | 'drop' {
    const limited = this.limitedPeer(peer, nowMs);
    if (limited.frames.take(countedFrames(payloadBytes, this.limits.frameBytes), nowMs)) return 'ok';
    if (nowMs - limited.toldAtMs < TOLD_EVERY_MS) return 'drop';
    limited.toldAtMs = nowMs;
    return 'tell';
  }

  private limitedPeer(peer: PeerKey, nowMs: number): LimitedPeer {
    if (nowMs - this.sinceMs >= this.fillsInMs) {
      // After twice that time the buckets of recent peers are full again, too.
      this.old = nowMs - this.sinceMs >= 2 * this.fillsInMs ? new Map() : this.fresh;
      this.fresh = new Map();
      this.sinceMs = nowMs;
    }
    let limited = this.fresh.get(peer);
    if (limited) return limited;
    const { framesPerSec, framesAtOnce } = this.limits;
    limited = this.old.get(peer) ?? {
      frames: new TokenBucket(framesPerSec, framesAtOnce, nowMs),
      toldAtMs: Number.NEGATIVE_INFINITY,
    };
    this.fresh.set(peer, limited);
    return limited;
  }
}
