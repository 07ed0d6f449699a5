/** A simulated operator who runs `synod members` during the faults. Each proposal triggers extra faults. */
import { type Random, randomInt } from '../../src/lib/prng';
import { ChangeOfMembers } from '../../src/server/peers/member-change';
import type { VirtualCluster } from './cluster';
import { type Plan, streamOf } from './plan';
import { pick } from './scene';
import { Violation } from './trace';
import type { Trouble } from './trouble';

const LOOK_MS = 100;
/** After a change is proposed, a fault comes within each of these times. */
const FAULTS_WITHIN_MS = [10, 40, 1500];

export class Operator {
  /** False: begins no more changes. */
  isActive = true;
  private readonly random: Random;

  constructor(
    private readonly cluster: VirtualCluster,
    private readonly plan: Plan,
    private readonly trouble: Trouble,
  ) {
    this.random = streamOf(plan.seed, 7);
  }

  /** Begins the next change after a while. */
  start(): void {
    this.cluster.agenda.after((this.random.next() * this.plan.durationMs) / 4, () => this.begin());
  }

  private begin(): void {
    const { cluster, random } = this;
    if (!this.isActive) return;
    const size = pick([3, 3, 5], random.next()) as number;
    const staying = [...cluster.servers];
    const max = Math.min(size, staying.length) - (size === staying.length ? 1 : 0);
    // Now and then nobody stays.
    const kept = random.next() < 0.7 ? max : randomInt(random, 0, max + 1);
    while (staying.length > kept) staying.splice(randomInt(random, 0, staying.length), 1);
    const leavers = cluster.servers.filter((one) => !staying.includes(one));
    const newcomers = cluster.beginChange(size - kept, leavers);
    if (!newcomers) return this.start();
    const [add = [], remove = []] = [newcomers, leavers].map((slots) => slots.map(({ id }) => id));
    cluster.note('operator', `adds [${add}] and removes [${remove}]`);
    this.look(new ChangeOfMembers(add, remove), false);
  }

  private look(change: ChangeOfMembers, wasProposed: boolean): void {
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
      // The tickets may be out of date when they arrive.
      cluster.agenda.after(random.next() < 0.8 ? 5 : 600, () => slot?.process?.guard(propose)());
      if (!wasProposed) this.addFaults();
    }
    cluster.agenda.after(LOOK_MS, () => this.look(change, wasProposed || step.type === 'propose'));
  }

  private addFaults(): void {
    const { random, trouble, cluster } = this;
    // A copy from just before the change, which comes back after it.
    const copy = this.plan.faults.find(({ kind }) => kind === 'old-copy');
    if (copy && this.isActive)
      trouble.plan({ ...copy, atMs: cluster.nowMs, forMs: 500, how: 1, much: 0, who: random.next() });
    for (const withinMs of FAULTS_WITHIN_MS) {
      const fault = pick(this.plan.faults, random.next());
      if (!fault) return;
      trouble.later(random.next() * withinMs, () =>
        trouble.plan({ ...fault, who: random.next(), atMs: cluster.nowMs }),
      );
    }
  }
}
