/**
 * The fault that crash vectors guard against (Michael, Ports, Sharma, Szekeres, DISC 2017): a vote arrives after its
 * voter forgot it. The leader reaches only servers A and B. A's vote and the leader's Accept to B are delayed. A loses
 * its disk, and recovers from servers that have not seen the value. Then both messages arrive. A's old vote would
 * complete a quorum with the leader and B, which are now partitioned, while A and the remaining servers form another
 * quorum that knows nothing of the value.
 */
import { type Random, randomInt } from '../../../src/lib/prng';
import type { ServerSlot } from './cluster';
import type { FaultContext } from './fault-context';

const POLL_MS = 5;
/** The latest time at which the delayed messages are released. Any later, the other servers would have elected a new leader. */
const TIMEOUT_MS = 1500;
/** The range of the delay between the start of the fault and the wiping of the voter (server A in the description above). */
const WIPE_AFTER_MS = { min: 20, max: 250 };

export class StaleVote {
  private isDelivered = false;

  private constructor(
    private readonly context: FaultContext,
    private readonly leader: ServerSlot,
    private readonly voter: ServerSlot,
    private readonly lateAcceptor: ServerSlot,
    private readonly untilMs: number,
  ) {}

  /** Starts the fault. @returns its description; undefined if too few servers are healthy, or another fault is delaying messages */
  static inject(context: FaultContext, random: Random, forMs: number): string | undefined {
    const { cluster } = context;
    const { leader, servers, network, config } = cluster;
    if (!leader || servers.length < 5 || cluster.running.length < servers.length) return undefined;
    const others = servers.filter((one) => one !== leader);
    const [voter] = others.splice(randomInt(random, 0, others.length), 1);
    const [lateAcceptor] = others.splice(randomInt(random, 0, others.length), 1);
    if (!voter || !lateAcceptor || network.isHolding) return undefined;
    if (config.storage === 'memory' || !cluster.mayLose(voter)) return undefined;
    const scenario = new StaleVote(context, leader, voter, lateAcceptor, cluster.nowMs + TIMEOUT_MS + forMs);
    scenario.begin(randomInt(random, WIPE_AFTER_MS.min, WIPE_AFTER_MS.max));
    return `${leader.host.name} reaches ${voter.host.name}, whose words are late, and late ${lateAcceptor.host.name}`;
  }

  private begin(wipeAfterMs: number): void {
    const { context, leader, voter, lateAcceptor } = this;
    const { network } = context.cluster;
    for (const other of this.others) this.cut(leader, other);
    network.hold(voter.host.name, leader.host.name);
    network.hold(leader.host.name, lateAcceptor.host.name);
    context.later(wipeAfterMs, () => this.wipe());
    context.later(TIMEOUT_MS, () => this.deliverDelayed());
  }

  private wipe(): void {
    const { context, leader, voter } = this;
    if (!context.cluster.mayLose(voter)) return;
    this.cut(leader, voter);
    context.cluster.wipeServer(voter);
    context.later(POLL_MS, () => {
      context.cluster.startServer(voter);
      this.watch();
    });
  }

  /** Polls until the wiped server votes again. */
  private watch(): void {
    const { context, voter } = this;
    if (voter.watched && context.cluster.checks.isVoter(voter.watched)) this.deliverDelayed();
    else if (!this.isDelivered) context.later(POLL_MS, () => this.watch());
  }

  /** Releases the delayed messages, and partitions their recipients from the other servers. */
  private deliverDelayed(): void {
    if (this.isDelivered) return;
    this.isDelivered = true;
    const { context, leader, voter, lateAcceptor } = this;
    const { network } = context.cluster;
    for (const other of [...this.others, voter]) this.cut(lateAcceptor, other);
    network.release(voter.host.name, leader.host.name);
    network.release(leader.host.name, lateAcceptor.host.name);
  }

  private get others(): readonly ServerSlot[] {
    const known = [this.leader, this.voter, this.lateAcceptor];
    return this.context.cluster.servers.filter((one) => !known.includes(one));
  }

  private cut(one: ServerSlot, other: ServerSlot): void {
    const { conditions } = this.context.cluster;
    conditions.cut(one.host.name, other.host.name, this.untilMs);
    conditions.cut(other.host.name, one.host.name, this.untilMs);
  }
}
