/**
 * Flow control for traffic to clients, and rate limits for traffic from them.
 *
 * Outgoing data is counted in bytes until the client has read it, because ZeroMQ limits only the number of queued messages, not
 * their size. The balancer periodically sends a random token, and by returning it the client acknowledges everything sent before.
 * Acknowledgements are cumulative, so a lost token does no harm.
 *
 * The counters of one connection are called its account. A repeated `hello` does not reset them, because it does not
 * empty ZeroMQ's queue either.
 */

import { type BalancerLimits, GATEWAY_QUEUES, MAX_CHECKS, MESSAGE_BYTES } from '../config/balancer-limits';
import type { PeerKey } from '../protocol/transport/transport';
import { FrameRate } from '../protocol/wire/frame-rate';
import type { Token } from '../protocol/wire/frames';

export interface Account {
  readonly peer: PeerKey;
  /** Whether the peer is a gateway. A server reports this after the peer has proved that it has the gateway key. */
  isGateway: boolean;
  /** The servers that the peer has asked for with a `prefer` frame. A gateway asks for those on its own host. */
  homeServers: readonly number[];
  /** Total bytes sent on this connection. */
  sent: number;
  /** Total bytes that the peer has acknowledged. */
  read: number;
  /** The value of `sent` when the peer was last asked to acknowledge what it has read. */
  checked: number;
  /** The tokens that the peer has not returned yet, oldest first, each with the number of bytes sent before it. */
  checks: readonly { readonly token: Token; readonly sent: number }[];
  /** The rate limit on the peer's frames, whether or not it has sent `hello`. */
  rate: FrameRate | undefined;
}

/** Counts what each peer was sent and has not read yet. */
export class FlowControl {
  /** The byte counters of each connection. The connection that was least recently probed for liveness comes first. */
  private readonly accounts = new Map<PeerKey, Account>();
  private totalUnread = 0;

  /** @param newToken returns an unguessable random number, never 0 */
  constructor(
    private readonly limits: BalancerLimits,
    private readonly newToken: () => Token,
  ) {}

  /** The number of peers that have sent something and are not known to be gone. */
  get size(): number {
    return this.accounts.size;
  }

  of(peer: PeerKey): Account {
    let account = this.accounts.get(peer);
    if (!account) {
      account = { peer, isGateway: false, homeServers: [], sent: 0, read: 0, checked: 0, checks: [], rate: undefined };
      this.accounts.set(peer, account);
    }
    return account;
  }

  rateOf(account: Account, nowMs: number): FrameRate {
    account.rate ??= new FrameRate(this.limits, nowMs);
    return account.rate;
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
