/**
 * Fetches committed rounds that this server missed, because messages got lost or it was down.
 *
 *   RequestValue ─▶ Values, page by page, one request at a time
 *
 * Catch-up starts when a round is known to be chosen and has not arrived within a heartbeat interval. It tries the leader first
 * and, after a timeout, the other peers in turn. Rounds that no server has committed yet are left to the leader. If a peer has
 * truncated the missing rounds, a `behind` effect reports that this server may need a snapshot.
 */
import type { Round, ServerId } from './ballot';
import type { ReplicaContext } from './context';
import type { RequestId } from './effects';
import type { RequestValue, Values } from './messages';
import { Stall } from './stall';

export class CatchUp {
  /** The rounds that this server is waiting for (all below `round`), and when it began to wait. */
  private goal: { readonly round: Round; readonly sinceMs: number } | undefined;
  private requested: { readonly peer: ServerId; readonly from: Round; readonly sinceMs: number } | undefined;
  /** Consecutive requests that made no progress. Selects the peer to try next. */
  private failures = 0;
  /** The last request for a snapshot, made because `peer` had truncated the round `missing`. Kept to avoid duplicate requests. */
  private cutOff: { readonly peer: ServerId; readonly missing: Round; readonly atMs: number } | undefined;
  private readonly stall: Stall;

  constructor(
    private readonly context: ReplicaContext,
    /** All rounds below this are known to be chosen, from the votes that this server received. */
    private readonly chosen: () => Round,
    private readonly leader: () => ServerId,
  ) {
    this.stall = new Stall(context);
  }

  /** Whether the leader has been ahead for `STALL_TIMEOUTS` election timeouts, during which this server committed nothing. */
  get isStalled(): boolean {
    return this.stall.isTooLong;
  }

  /** How many rounds are known to be chosen, but not committed here. */
  get behind(): number {
    const { committed } = this.context.memory;
    return Math.max(this.context.peers.highestCommitted(), this.chosen(), committed) - committed;
  }

  tick(): void {
    const { memory, nowMs, limits, peers } = this.context;
    this.stall.update(peers.having(memory.committed).includes(this.leader()));
    if (this.requested && nowMs - this.requested.sinceMs >= this.timeoutMs(this.requested.peer)) this.onNoProgress();
    if (this.behind === 0) this.goal = undefined;
    else if (!this.goal || memory.committed >= this.goal.round) this.setGoal();
    else if (!this.requested && nowMs - this.goal.sinceMs >= limits.heartbeatMs) this.sendRequest(this.nextPeer());
  }

  /** Requests newer rounds from a peer unless a request is pending. Used after a reconnect, since broadcasts were lost meanwhile. */
  check(peer: ServerId): void {
    if (!this.requested) this.sendRequest(peer);
  }

  onRequest(from: ServerId, request: RequestValue, requestId: RequestId): void {
    const { memory, limits, outbox } = this.context;
    const { log } = memory;
    const values = request.from < log.first ? [] : log.committedPage(request.from, limits);
    const message: Values = {
      type: 'Values',
      from: request.from,
      values,
      committed: memory.committed,
      first: log.first,
    };
    outbox.reply(from, requestId, message);
  }

  /**
   * Handles a peer's reply with committed values, after the learner has processed them.
   * @param hasAdvanced whether these values advanced this server's commit position
   */
  onAnswer(from: ServerId, answer: Values, hasAdvanced: boolean): void {
    if (this.requested?.peer !== from || this.requested.from !== answer.from) return this.context.ignore('late answer');
    this.requested = undefined;
    if (answer.first > this.context.memory.committed) this.onCutOff(from, answer.first);
    if (!hasAdvanced) {
      if (this.behind > 0) this.onNoProgress();
      return;
    }
    this.failures = 0;
    this.setGoal();
    if (answer.committed > this.context.memory.committed) this.sendRequest(from);
  }

  /** Called after a snapshot was installed. Requests the rounds after it at once. */
  onInstalled(): void {
    this.requested = undefined;
    this.failures = 0;
    this.setGoal();
    if (this.behind > 0) this.sendRequest(this.nextPeer());
  }

  /**
   * Requests a snapshot (with a `behind` effect), because a peer has truncated rounds that this server lacks. Does
   * nothing if the same request was made a moment ago, or if this server is still joining the cluster for the first
   * time (`new`).
   */
  private onCutOff(peer: ServerId, first: Round): void {
    const { memory, nowMs, limits, outbox } = this.context;
    const { cutOff } = this;
    if (memory.standing === 'new') return;
    if (cutOff?.peer === peer && cutOff.missing === memory.committed) return;
    if (cutOff && nowMs - cutOff.atMs < limits.requestTimeoutMs) return;
    this.cutOff = { peer, missing: memory.committed, atMs: nowMs };
    outbox.emit({ type: 'behind', peer, first });
  }

  /** The request timeout: shorter for a disconnected peer, which is probably down. Values in a late reply are still used. */
  private timeoutMs(peer: ServerId): number {
    const { peers, limits } = this.context;
    return peers.get(peer).connected ? limits.requestTimeoutMs : limits.heartbeatMs;
  }

  private onNoProgress(): void {
    this.requested = undefined;
    this.failures += 1;
    this.setGoal();
  }

  private setGoal(): void {
    const { memory, nowMs } = this.context;
    this.goal = { round: memory.committed + this.behind, sinceMs: nowMs };
  }

  private sendRequest(peer: ServerId | undefined): void {
    if (peer === undefined || this.context.isOverloaded) return;
    const { memory, nowMs, outbox } = this.context;
    this.requested = { peer, from: memory.committed, sinceMs: nowMs };
    outbox.sendRequest(peer, { type: 'RequestValue', from: memory.committed });
  }

  /**
   * The peer to fetch from: the leader first, then the others in turn. If any peers have committed more than this server, only
   * those are tried.
   */
  private nextPeer(): ServerId | undefined {
    const { membership, memory, peers } = this.context;
    const leader = this.leader();
    const ahead = peers.having(memory.committed);
    const able = ahead.length > 0 ? ahead : membership.peers;
    const order = able.includes(leader) ? [leader, ...able.filter((id) => id !== leader)] : able;
    return order[this.failures % order.length];
  }
}
