/**
 * Sends a follower's commands to the leader, one batch at a time. New commands wait for the next batch.
 *
 *   Forward(serial) ─▶ Taken(serial) | NotLeader(serial)
 *
 * Invariant: until `drop` is called, no command is lost or reordered. An unanswered batch is resent with the
 * same commands and serial, so the leader may get it twice and the state machine must deduplicate. When the ballot changes, all
 * queued commands are dropped and the caller proposes them again. If the leader's queue is full, the batch is retried later.
 *
 * The connection to the leader may work in one direction only. An idle follower therefore sends an empty batch periodically, to
 * detect that before a client posts.
 */
import { Backlog, takeBatch } from './backlog';
import { floorOf, type ServerId } from './ballot';
import type { ReplicaContext } from './context';

/** The leader counts as unreachable after this many request timeouts without a reply. */
const MAX_TIMEOUTS = 2;

export class Forwarder {
  readonly backlog: Backlog;
  private serial: number;
  private out: { readonly commands: readonly Uint8Array[]; to: ServerId; dueMs: number } | undefined;
  /** When the leader last answered, or this batch was first sent, whichever is later. */
  private answeredMs = 0;
  /**
   * Whether a leader stopped answering forwarded commands, and no leader has answered any since. A change of leader
   * does not reset this, because it does not prove that commands get through again.
   */
  private wasCutOff = false;

  constructor(private readonly context: ReplicaContext) {
    this.backlog = new Backlog(context.limits.backlogBytes);
    // Use a separate range of batch serial numbers after each membership change. The change creates a new forwarder,
    // which must not mistake a late reply to its predecessor's batch for a reply to its own.
    this.serial = floorOf(context.memory.generation).counter;
  }

  enqueue(commands: readonly Uint8Array[]): void {
    if (!this.backlog.add(commands)) this.context.ignore('backlog full');
  }

  /** Sends the next batch, or the last one again if no answer came in time. */
  pump(leader: ServerId): void {
    const { nowMs, limits } = this.context;
    if (this.out) {
      if (nowMs >= this.out.dueMs) this.send(leader, this.out.commands);
    } else if (this.backlog.first || this.wasCutOff || nowMs - this.answeredMs >= limits.requestTimeoutMs) {
      this.serial += 1;
      this.answeredMs = nowMs;
      this.send(leader, takeBatch([this.backlog], limits.batchBytes));
    }
  }

  onTaken(from: ServerId, serial: number): void {
    if (!this.isAnswer(from, serial)) return this.context.ignore('late answer');
    this.out = undefined;
    this.answeredMs = this.context.nowMs;
    this.wasCutOff = false;
  }

  /** Schedules a retry, one heartbeat interval from now, of the batch that the leader refused because its queue is full. */
  onNoCapacity(): void {
    if (this.out) this.out.dueMs = this.context.nowMs + this.context.limits.heartbeatMs;
    this.answeredMs = this.context.nowMs;
    this.wasCutOff = false;
  }

  /** Whether the leader answers what this server forwards. */
  get reachesLeader(): boolean {
    const { nowMs, limits } = this.context;
    return !this.wasCutOff && (!this.out || nowMs - this.answeredMs < MAX_TIMEOUTS * limits.requestTimeoutMs);
  }

  /** Whether a reply is for the batch in flight, and comes from the server to which that batch was sent. */
  isAnswer(from: ServerId, serial: number): boolean {
    return this.out?.to === from && this.serial === serial;
  }

  drop(): void {
    this.wasCutOff = !this.reachesLeader;
    this.backlog.clear();
    this.out = undefined;
    this.answeredMs = this.context.nowMs;
  }

  private send(to: ServerId, commands: readonly Uint8Array[]): void {
    const { nowMs, limits } = this.context;
    this.out = { commands, to, dueMs: nowMs + limits.requestTimeoutMs };
    this.context.outbox.sendRequest(to, { type: 'Forward', serial: this.serial, commands });
  }
}
