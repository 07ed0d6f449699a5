/** A simulated operator who adds and removes servers during the faults, as `synod members` does. Each change triggers extra faults. */
import { type Random, randomInt } from '../../../src/lib/prng';
import { ChangeOfMembers } from '../../../src/server/peers/member-change';
import type { VirtualCluster } from './cluster';
import { pick } from './fault-context';
import type { FaultInjector } from './fault-injector';
import { type Plan, streamOf } from './plan';
import { Violation } from './trace';

const POLL_MS = 100;
/** After a membership change is proposed, one extra fault is injected within each of these times. */
const FAULTS_WITHIN_MS = [10, 40, 1500];

export class Operator {
  /** While this is false, the operator starts no further membership change. */
  isActive = true;
  private readonly random: Random;

  constructor(
    private readonly cluster: VirtualCluster,
    private readonly plan: Plan,
    private readonly injector: FaultInjector,
  ) {
    this.random = streamOf(plan.seed, 7);
  }

  /** Begins the next change after a while. */
  start(): void {
    this.cluster.scheduler.after((this.random.next() * this.plan.durationMs) / 4, () => this.begin());
  }

  private begin(): void {
    const { cluster, random } = this;
    if (!this.isActive) return;
    const size = pick([3, 3, 5], random.next()) as number;
    const staying = [...cluster.servers];
    const max = Math.min(size, staying.length) - (size === staying.length ? 1 : 0);
    // Sometimes all servers are replaced.
    const kept = random.next() < 0.7 ? max : randomInt(random, 0, max + 1);
    while (staying.length > kept) staying.splice(randomInt(random, 0, staying.length), 1);
    const leavers = cluster.servers.filter((one) => !staying.includes(one));
    const newcomers = cluster.beginChange(size - kept, leavers);
    if (!newcomers) return this.start();
    const [add = [], remove = []] = [newcomers, leavers].map((slots) => slots.map(({ id }) => id));
    cluster.note('operator', `adds [${add}] and removes [${remove}]`);
    this.poll(new ChangeOfMembers(add, remove), false);
  }

  private poll(change: ChangeOfMembers, wasProposed: boolean): void {
    const { cluster, random } = this;
    const step = change.next(cluster.running.map(({ core }) => core.memberReport()));
    if (step.type === 'refuse') {
      return cluster.violate(new Violation('members', step.reason));
    }
    if (step.type === 'done') {
      cluster.endChange(step.generation);
      return this.start();
    }
    if (step.type === 'propose') {
      const slot = cluster.servers.find(({ id }) => id === step.to);
      const propose = () => slot?.watched?.shell.perform(slot.watched.core.proposeChange(step.change));
      // Sometimes delay the proposal. It identifies each member's disk and process, so a wipe or restart meanwhile makes it outdated.
      cluster.scheduler.after(random.next() < 0.8 ? 5 : 600, () => slot?.process?.guard(propose)());
      if (!wasProposed) this.addFaults();
    }
    cluster.scheduler.after(POLL_MS, () => this.poll(change, wasProposed || step.type === 'propose'));
  }

  private addFaults(): void {
    const { random, injector, cluster } = this;
    // Copy a server's disk just before the change, and roll the server back to that copy after it.
    const copy = this.plan.faults.find(({ kind }) => kind === 'old-copy');
    if (copy && this.isActive)
      injector.plan({ ...copy, atMs: cluster.nowMs, forMs: 500, how: 1, severity: 0, who: random.next() });
    for (const withinMs of FAULTS_WITHIN_MS) {
      const fault = pick(this.plan.faults, random.next());
      if (!fault) return;
      injector.later(random.next() * withinMs, () =>
        injector.plan({ ...fault, who: random.next(), atMs: cluster.nowMs }),
      );
    }
  }
}
