/**
 * Sends a follower's commands to the leader, one batch at a time. New commands wait for the next batch.
 *
 *   Forward(serial) ─▶ Taken(serial) | NotLeader(serial)
 *
 * Always holds while the leader's ballot stays the same: no command is lost or overtakes another one. A batch without
 * an answer is sent again with the same commands and serial. The leader may then get it twice, which the state machine
 * has to recognize. When the ballot changes, everything is dropped, and whoever proposed it proposes it again. A leader
 * without room says so, and is asked again a little later.
 *
 * A follower may hear the leader and yet not reach it. If it has nothing to forward, it sends an empty batch now and
 * then, to notice that before a client posts.
 */
import { Backlog, takeBatch } from './backlog';
import type { ServerId } from './ballot';
import type { Parts } from './parts';

/** The leader counts as unreachable after this many question timeouts without an answer. */
const MOST_TIMEOUTS = 2;

export class Forwarder {
  readonly backlog: Backlog;
  private serial = 0;
  private out: { readonly commands: readonly Uint8Array[]; to: ServerId; dueMs: number } | undefined;
  /** When the leader last answered, or this batch was first sent, whichever is later. */
  private answeredMs = 0;

  constructor(private readonly parts: Parts) {
    this.backlog = new Backlog(parts.limits.backlogBytes);
  }

  enqueue(commands: readonly Uint8Array[]): void {
    if (!this.backlog.add(commands)) this.parts.ignore('backlog full');
  }

  /** Sends the next batch, or the last one again if no answer came in time. */
  pump(leader: ServerId): void {
    const { nowMs, limits } = this.parts;
    if (this.out) {
      if (nowMs >= this.out.dueMs) this.send(leader, this.out.commands);
    } else if (this.backlog.first || nowMs - this.answeredMs >= limits.requestTimeoutMs) {
      this.serial += 1;
      this.answeredMs = nowMs;
      this.send(leader, takeBatch([this.backlog], limits.batchBytes));
    }
  }

  onTaken(from: ServerId, serial: number): void {
    if (!this.isAnswer(from, serial)) return this.parts.ignore('late answer');
    this.out = undefined;
    this.answeredMs = this.parts.nowMs;
  }

  /** The leader has no room for the last batch. */
  onNoRoom(): void {
    if (this.out) this.out.dueMs = this.parts.nowMs + this.parts.limits.heartbeatMs;
    this.answeredMs = this.parts.nowMs;
  }

  /** Whether the leader answers what this server forwards. */
  get reachesLeader(): boolean {
    const { nowMs, limits } = this.parts;
    return !this.out || nowMs - this.answeredMs < MOST_TIMEOUTS * limits.requestTimeoutMs;
  }

  /** Whether this answers the last batch, and comes from the server that it was sent to. */
  isAnswer(from: ServerId, serial: number): boolean {
    return this.out?.to === from && this.serial === serial;
  }

  drop(): void {
    this.backlog.clear();
    this.out = undefined;
    this.answeredMs = this.parts.nowMs;
  }

  private send(to: ServerId, commands: readonly Uint8Array[]): void {
    const { nowMs, limits } = this.parts;
    this.out = { commands, to, dueMs: nowMs + limits.requestTimeoutMs };
    this.parts.outbox.sendRequest(to, { type: 'Forward', serial: this.serial, commands });
  }
}
