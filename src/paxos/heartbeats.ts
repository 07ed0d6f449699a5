/**
 * A leader's heartbeats, and whether a majority still answers it (check-quorum). An answer proves that the peer
 * followed this leader when the heartbeat was sent, not when the answer arrives. So old answers in the queue of a
 * leader that was paused prove nothing.
 *
 *   Heartbeat(beat) ─▶ Alive(beat)
 */
import type { Ballot, ServerId } from './ballot';
import type { ReplicaContext } from './context';

export class Heartbeats {
  private beat = 0;
  private dueMs = 0;
  /** Send times of recent heartbeats, by heartbeat number. */
  private readonly sentMs = new Map<number, number>();

  constructor(private readonly context: ReplicaContext) {}

  /** Starts the heartbeats of a newly elected leader. The election counts as a fresh reply from every peer. */
  start(ballot: Ballot): void {
    const { peers, nowMs } = this.context;
    for (const peer of peers.all()) peer.answeredMs = nowMs;
    this.sentMs.clear();
    this.send(ballot);
  }

  tick(ballot: Ballot): void {
    if (this.context.nowMs >= this.dueMs) this.send(ballot);
  }

  onAlive(from: ServerId, beat: number): void {
    this.onAnswer(from, this.sentMs.get(beat));
  }

  /**
   * Records a peer's answer.
   * @param sentMs when this leader sent the message that was answered; undefined if that is too long ago to count
   */
  onAnswer(from: ServerId, sentMs: number | undefined): void {
    const peer = this.context.peers.get(from);
    if (sentMs !== undefined) peer.answeredMs = Math.max(peer.answeredMs, sentMs);
  }

  /** Whether a majority, this server included, answered something that was sent within the last election timeout. */
  get hasQuorum(): boolean {
    const { peers, nowMs, limits, membership } = this.context;
    return peers.answeredSince(nowMs - limits.electionTimeoutMs) + 1 >= membership.majority;
  }

  private send(ballot: Ballot): void {
    const { nowMs, limits, memory, outbox, options } = this.context;
    this.beat += 1;
    this.dueMs = nowMs + limits.heartbeatMs;
    this.sentMs.set(this.beat, nowMs);
    for (const [beat, sentMs] of this.sentMs) {
      if (nowMs - sentMs <= limits.electionTimeoutMs) break;
      this.sentMs.delete(beat);
    }
    const { committed } = memory;
    outbox.broadcast({ type: 'Heartbeat', ballot, committed, beat: this.beat, clients: options.clients?.() ?? 0 });
  }
}
