/**
 * Decides when messages are padded to find links that drop large packets: while the cluster is in use or in trouble, and briefly
 * once a minute when it is idle (ADR 78).
 */
import { VERSION_0_5 } from '../../chat/values/cluster';
import { STALL_TIMEOUTS } from '../../paxos/options';
import type { ServerContext } from '../state/context';

/** The pause between the tests of an idle cluster. */
const IDLE_PAUSE_MS = 60_000;
/** A test lasts at least this long, so that it includes a padded message on each link. */
const MIN_TEST_MS = 2000;

export class LinkTests {
  private readonly testMs: number;
  private untilMs: number;
  private hasReason = false;
  private announcedMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly context: ServerContext) {
    this.testMs = Math.max(MIN_TEST_MS, STALL_TIMEOUTS * context.options.limits.paxos.electionTimeoutMs);
    this.untilMs = context.nowMs() + this.testMs;
  }

  /** Servers of 0.4.0 cannot be told when to test, so beside them the tests never stop. */
  get areRunning(): boolean {
    return this.context.nowMs() < this.untilMs || !this.context.chat.isEnabled(VERSION_0_5);
  }

  /** Call this for what the other servers may not know of. They are told with the next tick. */
  onOwnReason(): void {
    this.hasReason = true;
    this.prolong();
  }

  prolong(): void {
    this.untilMs = this.context.nowMs() + this.testMs;
  }

  /** Call this before the tick sends anything padded, behind which the announcement would be stuck. */
  tick(isServing: boolean): void {
    const { nowMs, chat, send } = this.context;
    if (!isServing || nowMs() >= this.untilMs + IDLE_PAUSE_MS) this.onOwnReason();
    if (!this.hasReason || nowMs() - this.announcedMs < this.testMs / 2) return;
    this.hasReason = false;
    this.announcedMs = nowMs();
    if (chat.isEnabled(VERSION_0_5)) send({ type: 'broadcast', message: { type: 'TestLinks' } });
  }
}
