/** Injects the faults of a plan. A fault's victim is chosen when it strikes, from the fault's random numbers and the cluster's state. */

import { unreachable } from '../../../src/lib/assert';
import { type Random, seededRandom } from '../../../src/lib/prng';
import { AimedDamage } from './aimed-damage';
import type { ServerSlot, VirtualCluster } from './cluster';
import { type FaultContext, pick } from './fault-context';
import { HostFaults } from './host-faults';
import { NetworkFaults } from './network-faults';
import { type Fault, type FaultKind, type Lasting, TARGETED } from './plan';
import { StalePromise } from './stale-promise';
import { StaleVote } from './stale-vote';
import { TargetedFaults } from './targeted-faults';

/** The probability that a fault picks the leader as its victim. */
const LEADER_SHARE = 0.4;
/** How many times a targeted fault (`TARGETED` in plan.ts) is attempted, if the cluster is not in the state that it needs. */
const MAX_TRIES = 20;
const TRY_AGAIN_MS = 150;

export class FaultInjector implements FaultContext {
  readonly injected = new Map<FaultKind, number>();
  private readonly network = new NetworkFaults(this);
  private readonly hosts = new HostFaults(this);
  private readonly targeted = new TargetedFaults(this);
  private readonly aimed = new AimedDamage(this);
  private isRepaired = false;

  constructor(readonly cluster: VirtualCluster) {}

  /** Schedules the fault. */
  plan(fault: Fault): void {
    this.cluster.scheduler.at(fault.atMs, () => this.tryInject(fault));
  }

  /** Ends all faults, and restarts all dead processes. */
  repair(): void {
    const { cluster } = this;
    cluster.note('network', 'is repaired');
    this.isRepaired = true;
    cluster.conditions.heal();
    cluster.network.releaseAll();
    for (const slot of cluster.servers) {
      slot.disk.repair();
      cluster.startServer(slot);
    }
    for (const slot of cluster.balancers) cluster.startBalancer(slot);
    for (const member of cluster.members) member.wake();
  }

  /** Starts a fault that lasts until `repair` is called. @returns the ID of the affected server, which need not make progress */
  injectLasting(lasting: Lasting, random: Random): number {
    switch (lasting) {
      case 'deaf':
        return this.deafen();
      case 'slow-for-minutes':
        return this.hosts.slowDiskPermanently(random);
      case 'one-way':
        return this.network.cutOneWay(random);
      case 'mtu':
        return this.network.dropLarge(random);
      default:
        return unreachable(lasting);
    }
  }

  /** Kills a random balancer or cuts it off from the network, until `repair` is called. */
  loseBalancer(random: Random): void {
    const { cluster } = this;
    const slot = pick(cluster.balancers, random.next());
    if (!slot) return;
    if (random.next() < 0.25) cluster.killBalancer(slot);
    else cluster.note(slot.host.name, this.network.cutOffBalancer(slot.host.name, random));
  }

  /** Drops all messages from peers to one server, preferably the leader. */
  private deafen(): number {
    const { cluster } = this;
    const { id, host } = cluster.expendable(cluster.leader);
    for (const other of cluster.servers) {
      if (other.id !== id) cluster.conditions.cut(other.host.name, host.name, Number.POSITIVE_INFINITY);
    }
    cluster.note(host.name, 'hears nobody');
    return id;
  }

  later(ms: number, act: () => void): void {
    this.cluster.scheduler.after(ms, () => {
      if (!this.isRepaired) act();
    });
  }

  victim({ aim, who }: Fault): ServerSlot {
    const { servers, leader } = this.cluster;
    return leader && aim < LEADER_SHARE ? leader : (pick(servers, who) as ServerSlot);
  }

  private tryInject(fault: Fault, tries = TARGETED.includes(fault.kind) ? MAX_TRIES : 1): void {
    if (this.cluster.servers.some(({ isOutdated }) => isOutdated)) {
      return this.later(TRY_AGAIN_MS, () => this.tryInject(fault, tries));
    }
    const description = this.inject(fault);
    if (description === undefined) {
      if (tries > 1) this.later(TRY_AGAIN_MS, () => this.tryInject(fault, tries - 1));
      return;
    }
    this.injected.set(fault.kind, (this.injected.get(fault.kind) ?? 0) + 1);
    this.cluster.note('fault', `${fault.kind}: ${description}`);
  }

  /** @returns a description of the fault; undefined if it could not strike */
  private inject(fault: Fault): string | undefined {
    const { network, hosts, targeted, aimed } = this;
    switch (fault.kind) {
      case 'loss':
        return network.loseSome(fault);
      case 'delay':
        return network.delay(fault);
      case 'repeat':
        return network.repeat(fault);
      case 'reorder':
        return network.reorder(fault);
      case 'publish-runs':
        return network.loseRun(fault, 'publish');
      case 'request-runs':
        return network.loseRun(fault, fault.how < 0.5 ? 'request' : 'answer');
      case 'partition':
        return network.partition(fault);
      case 'reset':
        return network.reset(fault);
      case 'crash':
        return hosts.crash(fault);
      case 'crash-in-sync':
        return hosts.crashInSync(fault);
      case 'crash-all':
        return hosts.crashAll(fault);
      case 'wipe':
        return hosts.wipe(fault);
      case 'damage':
        return hosts.damage(fault);
      case 'damaged-file':
        return hosts.damageFile(fault);
      case 'all-segments':
        return aimed.damageSegment(fault);
      case 'all-journals':
        return aimed.damageJournals(fault);
      case 'all-snapshots':
        return aimed.damageSnapshots(fault);
      case 'lost-vote':
        return aimed.damageVote(fault);
      case 'disk-error':
        return hosts.failDisk(fault);
      case 'slow-disk':
        return hosts.slowDisk(fault);
      case 'pause':
        return hosts.pause(fault);
      case 'clock':
        return hosts.skewClock(fault);
      case 'clock-days':
        return hosts.skewClockByDays(fault);
      case 'balancer':
        return hosts.crashBalancer(fault);
      case 'client-crash':
        return hosts.crashMember(fault);
      case 'client-slow':
        return hosts.slowMember(fault);
      case 'ghost': {
        const scenario = fault.severity < 0.5 ? StaleVote : StalePromise;
        return scenario.inject(this, seededRandom(Math.floor(fault.how * 2 ** 31)), fault.forMs);
      }
      case 'message-kind':
        return targeted.interceptType(fault);
      case 'old-copy':
        return hosts.rollBackOne(fault);
      case 'spoilt-snapshot':
        return targeted.corruptSnapshots(fault);
      case 'holes':
        return targeted.leaveHoles(fault);
      case 'replaced-leader':
        return targeted.replaceLeader(fault);
      case 'one-ahead':
        return targeted.letOneAhead(fault);
      case 'two-values':
        return targeted.leaveTwoValues(fault);
      case 'duel':
        return targeted.startTwoCandidates(fault);
      case 'forgotten-words':
        return targeted.wipeAfterVote(fault);
      default:
        return unreachable(fault.kind);
    }
  }
}
