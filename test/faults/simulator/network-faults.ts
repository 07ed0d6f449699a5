/** Network faults: lost, delayed, duplicated and reordered messages, and partitions. */
import type { Random } from '../../../src/lib/prng';
import { type FaultContext, pick } from './fault-context';
import { CHANNELS, type Channel, type Degradation } from './network-conditions';
import type { Fault } from './plan';

/** The largest fraction of messages that is lost, duplicated or reordered. */
const MAX_AFFECTED = 0.3;
const MAX_SLOW = 0.5;
/** A `delay` fault slows messages by up to a maximum, which is drawn between `min` and `min + more`. */
const SLOW_MS = { min: 20, more: 1500 };
/** A flapping link is cut for the first half of each such period. */
const FLAP_MS = 200;
/** The fraction of `reset` faults that close all connections. The other ones close one connection in every `RESET_ONE_OF`. */
const RESET_ALL_SHARE = 0.3;
const RESET_ONE_OF = 5;

/** The fraction of one-way cuts that hit the leader. */
const LEADER_SHARE = 0.3;

/** The kinds of network partition between servers. */
const PARTITIONS = ['alone', 'halves', 'mute', 'deaf', 'pair', 'some', 'flapping'] as const;

export class NetworkFaults {
  constructor(private readonly context: FaultContext) {}

  loseSome(fault: Fault): string {
    const share = MAX_AFFECTED * fault.severity;
    // Choose a random non-empty subset of the message classes, as a bit mask.
    const bits = 1 + Math.floor(fault.secondVictim * (2 ** CHANNELS.length - 1));
    const some = CHANNELS.filter((_, at) => bits & (1 << at));
    this.degrade(fault, { loss: Object.fromEntries(some.map((channel) => [channel, share])) });
    return `${share.toFixed(2)} of ${some.join(', ')}`;
  }

  delay(fault: Fault): string {
    const slow = MAX_SLOW * fault.how;
    const slowMs = SLOW_MS.min + SLOW_MS.more * fault.severity;
    this.degrade(fault, { slow, slowMs });
    return `${slow.toFixed(2)} by up to ${slowMs.toFixed(0)} ms`;
  }

  repeat(fault: Fault): string {
    const repeats = MAX_AFFECTED * fault.severity;
    this.degrade(fault, { repeats });
    return repeats.toFixed(2);
  }

  reorder(fault: Fault): string {
    const overtaken = MAX_AFFECTED * fault.severity;
    this.degrade(fault, { overtaken });
    return overtaken.toFixed(2);
  }

  /** Drops all messages of one channel from one server, to one peer or to all. */
  loseRun(fault: Fault, channel: Channel): string | undefined {
    const { conditions, nowMs } = this.context.cluster;
    const { from, others } = this.sides(fault);
    const one = pick(others, fault.secondVictim);
    if (one === undefined) return undefined;
    const hit = fault.severity < 0.5 ? [one] : others;
    for (const other of hit) conditions.lose(from, other, channel, nowMs + fault.forMs);
    return `no ${channel} from ${from} to ${hit === others ? 'anybody' : one}`;
  }

  partition(fault: Fault): string | undefined {
    const { from, others } = this.sides(fault);
    const other = pick(others, fault.secondVictim);
    if (other === undefined) return undefined;
    const some = subset(others, fault.severity);
    switch (PARTITIONS[Math.floor(fault.how * PARTITIONS.length)]) {
      case 'alone': {
        // Half of the time, the server is also cut off from some balancers, and so from their clients.
        const names = this.context.cluster.balancers.map(({ host }) => host.name);
        const balancers = fault.severity < 0.5 ? subset(names, fault.secondVictim) : [];
        this.separate([from], [...others, ...balancers], fault);
        return [`${from} from all others`, ...balancers].join(' and ');
      }
      case 'halves':
        this.separate([from, ...others.filter((one) => !some.includes(one))], some, fault);
        return `${some.join(' ')} from the others`;
      case 'mute':
        for (const each of others) this.cut(from, each, fault.forMs);
        return `nobody hears ${from}`;
      case 'deaf':
        for (const each of others) this.cut(each, from, fault.forMs);
        return `${from} hears nobody`;
      case 'some':
        this.separate([from], some, fault);
        return `${from} from ${some.join(' ')}`;
      case 'flapping':
        for (let at = 0; at < fault.forMs; at += FLAP_MS) {
          this.context.later(at, () => this.separate([from], [other], { forMs: FLAP_MS / 2 }));
        }
        return `${from} from ${other} now and then`;
      default:
        this.separate([from], [other], fault);
        return `${from} from ${other}`;
    }
  }

  /** Drops one server's outgoing requests or broadcasts until all faults are ended. @returns the server's ID */
  cutOneWay(random: Random): number {
    const { cluster } = this.context;
    const { leader, conditions, servers } = cluster;
    const isLeader = random.next() < LEADER_SHARE;
    const followers = servers.filter((one) => one !== leader);
    const { id, host } = cluster.expendable(isLeader ? leader : pick(followers, random.next()));
    const channel = random.next() < 0.5 ? 'request' : 'publish';
    const others = servers.filter((one) => one.id !== id);
    const hit = leader && leader.id !== id && random.next() < 0.5 ? [leader] : others;
    for (const other of hit) conditions.lose(host.name, other.host.name, channel, Number.POSITIVE_INFINITY);
    cluster.note(host.name, `loses each ${channel} to ${hit.map((one) => one.host.name).join(', ')}`);
    return id;
  }

  /**
   * Makes the links of one machine drop large packets, in one direction or both, until all faults are ended. The affected machine runs one
   * server, and also the second balancer if the cluster has two.
   * @returns the server's ID
   */
  dropLarge(random: Random): number {
    const { cluster } = this.context;
    const { leader, conditions, servers, balancers } = cluster;
    const server = cluster.expendable(random.next() < 0.5 ? leader : pick(servers, random.next()));
    const inside = [server, ...balancers.slice(1)].map(({ host }) => host.name);
    const outside = [...servers, ...balancers].map(({ host }) => host.name).filter((name) => !inside.includes(name));
    const which = pick(['sent', 'received', 'sent and received'], random.next()) as string;
    for (const one of inside) {
      for (const other of outside) {
        if (which !== 'received') conditions.dropLarge(one, other);
        if (which !== 'sent') conditions.dropLarge(other, one);
      }
    }
    cluster.note(inside.join(' and '), `loses large packets that are ${which}`);
    return server.id;
  }

  /** Cuts a balancer off until the faults are repaired. @returns a description of the cut */
  cutOffBalancer(name: string, random: Random): string {
    const { cluster } = this.context;
    const servers = cluster.servers.map(({ host }) => host.name);
    const forMs = Number.POSITIVE_INFINITY;
    const how = pick(['reaches nobody', 'reaches no server', 'is heard by no server'], random.next()) as string;
    if (how === 'is heard by no server') for (const server of servers) this.cut(name, server, forMs);
    else this.separate([name], servers, { forMs });
    if (how === 'reaches nobody')
      this.separate(
        [name],
        [...cluster.members, ...cluster.gateways].map(({ process }) => process.host.name),
        { forMs },
      );
    return how;
  }

  reset({ how, secondVictim }: Fault): string | undefined {
    const all = [...this.context.cluster.network.connections].filter(({ isUp }) => isUp);
    if (all.length === 0) return undefined;
    const first = Math.floor(secondVictim * RESET_ONE_OF);
    const some = how < RESET_ALL_SHARE ? all : all.filter((_, at) => at % RESET_ONE_OF === first);
    for (const connection of some) connection.reset();
    return `${some.length} connections`;
  }

  private degrade({ forMs }: Fault, degradation: Degradation): void {
    const { conditions, scheduler } = this.context.cluster;
    scheduler.after(forMs, conditions.degrade(degradation));
  }

  private sides(fault: Fault): { readonly from: string; readonly others: readonly string[] } {
    const from = this.context.victim(fault).host.name;
    const names = this.context.cluster.servers.map(({ host }) => host.name);
    return { from, others: names.filter((name) => name !== from) };
  }

  /** Partitions the two groups of hosts from each other, in both directions. */
  private separate(ones: readonly string[], others: readonly string[], { forMs }: Pick<Fault, 'forMs'>): void {
    for (const one of ones) {
      for (const other of others) {
        this.cut(one, other, forMs);
        this.cut(other, one, forMs);
      }
    }
  }

  private cut(from: string, to: string, forMs: number): void {
    const { conditions, nowMs } = this.context.cluster;
    conditions.cut(from, to, nowMs + forMs);
  }
}

/** A non-empty subset of the items. */
function subset<Item>(items: readonly Item[], share: number): readonly Item[] {
  const bits = 1 + Math.floor(share * (2 ** items.length - 1));
  return items.filter((_, at) => bits & (1 << at));
}
