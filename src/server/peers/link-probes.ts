/**
 * Decides when messages are padded to find links that drop large packets: while the cluster is in use or in trouble, and briefly
 * once a minute when it is idle (ADR 78).
 */
import { STALL_TIMEOUTS } from '../../paxos/options';
import type { ServerContext } from '../state/context';

/** The pause between the probes of an idle cluster. */
const IDLE_PAUSE_MS = 60_000;
/** A probe lasts at least this long, so that it includes a padded message on each link. */
const MIN_PROBE_MS = 2000;

export class LinkProbes {
  private readonly probeMs: number;
  private untilMs: number;
  private hasReason = false;
  private announcedMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly context: ServerContext) {
    this.probeMs = Math.max(MIN_PROBE_MS, STALL_TIMEOUTS * context.options.limits.paxos.electionTimeoutMs);
    this.untilMs = context.nowMs() + this.probeMs;
  }

  get areRunning(): boolean {
    return this.context.nowMs() < this.untilMs;
  }

  /** Call this for what the other servers may not know of. They are told with the next tick. */
  onOwnReason(): void {
    this.hasReason = true;
    this.prolong();
  }

  prolong(): void {
    this.untilMs = this.context.nowMs() + this.probeMs;
  }

  /** Call this before the tick sends anything padded, behind which the announcement would be stuck. */
  tick(isServing: boolean): void {
    const { nowMs, send } = this.context;
    if (!isServing || nowMs() >= this.untilMs + IDLE_PAUSE_MS) this.onOwnReason();
    if (!this.hasReason || nowMs() - this.announcedMs < this.probeMs / 2) return;
    this.hasReason = false;
    this.announcedMs = nowMs();
    send({ type: 'broadcast', message: { type: 'ProbeLinks' } });
  }
}
