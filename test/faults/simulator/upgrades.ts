/**
 * A simulated operator who upgrades the servers one at a time during the faults, and sometimes downgrades one again. The "next version" is
 * the current code with a higher protocol number.
 */
import type { Random } from '../../../src/lib/prng';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import type { ServerSlot, VirtualCluster } from './cluster';
import { NEXT_VERSION } from './config';
import { pick } from './fault-context';
import { type Plan, streamOf } from './plan';

const POLL_MS = 100;
/**
 * The share of upgrades that are followed by a downgrade, and the time within which it comes. If the server was the last to be upgraded,
 * its downgrade races with the activation of the new version.
 */
const BACK = { share: 0.3, withinMs: 400 };
/** The share of runs in which one server is never upgraded. */
const UNFINISHED_SHARE = 0.25;

export class Upgrades {
  /** While this is false, no more upgrades start, except of a server that cannot run because the log already needs the next version. */
  isActive = true;
  private readonly random: Random;
  private readonly leftOld: number;

  constructor(
    private readonly cluster: VirtualCluster,
    private readonly plan: Plan,
  ) {
    this.random = streamOf(plan.seed, 42);
    this.leftOld = this.random.next() < UNFINISHED_SHARE ? 1 : 0;
  }

  start(): void {
    this.cluster.scheduler.after(POLL_MS, () => this.poll());
  }

  private poll(): void {
    const { cluster, plan, random } = this;
    const old = cluster.servers.filter(({ version }) => version < NEXT_VERSION);
    const slot = pick(old, random.next());
    // Choose the probability so that a run has about two upgrade attempts for each server.
    const isDue = random.next() < (2 * cluster.servers.length * POLL_MS) / plan.durationMs;
    if (slot && cluster.checks.version === NEXT_VERSION) {
      cluster.checks.paths.take('a server too old for its log');
      this.install(slot, NEXT_VERSION);
    } else if (slot && isDue && old.length > this.leftOld && this.mayRestart(slot)) this.upgrade(slot);
    this.start();
  }

  private upgrade(slot: ServerSlot): void {
    const { cluster, plan, random } = this;
    this.install(slot, NEXT_VERSION);
    // Never downgrade a diskless server. The log may already need the newer version, so that the server could not rejoin, and the other
    // servers may be unable to recover without it.
    if (plan.storage === 'memory' || random.next() >= BACK.share) return;
    cluster.scheduler.after(random.next() * BACK.withinMs, () => {
      if (this.mayRestart(slot)) this.install(slot, PROTOCOL_VERSION);
    });
  }

  private mayRestart(slot: ServerSlot): boolean {
    const { cluster, plan } = this;
    if (!this.isActive || cluster.servers.some(({ isOutdated }) => isOutdated)) return false;
    return plan.storage === 'disk' || cluster.mayLose(slot);
  }

  private install(slot: ServerSlot, version: number): void {
    const { cluster } = this;
    cluster.note(slot.host.name, `gets version ${version}`);
    slot.version = version;
    if (!slot.process?.isAlive) return;
    cluster.killServer(slot);
    cluster.startServer(slot);
  }
}
