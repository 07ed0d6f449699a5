/**
 * Decides when to probe the links between servers. During a probe, messages are padded, so that a link which passes
 * small packets but drops large ones is noticed (ADR 78). Probes run while the cluster is in use or has a problem. An
 * idle cluster probes only briefly once a minute, to save traffic.
 */
import { STALL_TIMEOUTS } from '../../paxos/options';
import type { ServerContext } from '../state/context';

/** How long an idle cluster waits between two probes of its links with padded messages. */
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

  /** Starts or extends a probe because of a local event, such as a client's request. The next tick tells the other servers. */
  onOwnReason(): void {
    this.hasReason = true;
    this.prolong();
  }

  prolong(): void {
    this.untilMs = this.context.nowMs() + this.probeMs;
  }

  /**
   * Starts a probe of the links if one is due, and announces it to the peers. Call this before sending any padded
   * message in the same tick: on a link that drops large packets, the announcement would be stuck behind the padded
   * message.
   */
  tick(isServing: boolean): void {
    const { nowMs, send } = this.context;
    if (!isServing || nowMs() >= this.untilMs + IDLE_PAUSE_MS) this.onOwnReason();
    if (!this.hasReason || nowMs() - this.announcedMs < this.probeMs / 2) return;
    this.hasReason = false;
    this.announcedMs = nowMs();
    send({ type: 'broadcast', message: { type: 'ProbeLinks' } });
  }
}
