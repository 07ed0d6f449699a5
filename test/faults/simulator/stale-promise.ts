/**
 * The second fault that crash vectors guard against (the first is in stale-vote.ts): a promise is counted after its server has forgotten
 * it. A server promises a candidate, loses its disk, recovers from other servers, and votes for the old leader again. The candidate then
 * gets its remaining promises from servers that do not know what was chosen in the meantime.
 */
import { type Random, randomInt } from '../../../src/lib/prng';
import type { ServerSlot } from './cluster';
import type { FaultContext } from './fault-context';
import type { PeerMessage } from './message-filter';

const POLL_MS = 3;
/** The time limit for the wiped server's recovery. The candidate must still be waiting for promises, and may give up after 400 ms. */
const TIMEOUT_MS = 380;
/** The time allowed for new posts to be chosen, or for a Prepare to be answered. */
const ROUND_TRIP_MS = 15;
/** How long the leader is cut off from the servers that are to elect the candidate. */
const MISSED_MS = 90;
/** How long all servers except the chosen candidate are kept from standing for election. */
const ALONE_MS = 700;

type Type = PeerMessage['type'];

export class StalePromise {
  private readonly ends: (() => void)[] = [];
  private delayedPrepares: readonly (() => void)[] = [];
  private startedAtMs = 0;

  private constructor(
    private readonly context: FaultContext,
    private readonly wiped: ServerSlot,
    private readonly candidate: ServerSlot,
    /** The old leader, and the followers that stay connected to it and never hear from the candidate. */
    private readonly old: readonly ServerSlot[],
    /** The servers that get the candidate's Prepare late, and so promise last. */
    private readonly late: readonly ServerSlot[],
    private readonly forMs: number,
  ) {}

  /** Starts the fault. @returns its description; undefined if there are too few healthy servers */
  static inject(context: FaultContext, random: Random, forMs: number): string | undefined {
    const { cluster } = context;
    const { leader, servers, network, config } = cluster;
    if (!leader || servers.length < 5 || cluster.running.length < servers.length || network.isHolding) return undefined;
    const others = servers.filter((one) => one !== leader);
    // Make the server with the highest ID the candidate. The wiped server will be cut off from the candidate, and catches up from peers in
    // the order of their IDs, so this keeps it from waiting for an unreachable peer.
    const candidate = others.pop() as ServerSlot;
    const wiped = others.splice(randomInt(random, 0, others.length), 1)[0] as ServerSlot;
    const old = [leader, ...others.splice(0, cluster.f - 1)];
    if (config.storage === 'memory' || !cluster.mayLose(wiped)) return undefined;
    const scenario = new StalePromise(context, wiped, candidate, old, others, forMs);
    scenario.begin(leader, random.next() < 0.5);
    return `${candidate.host.name} stands, and ${wiped.host.name} forgets that it promised`;
  }

  private begin(leader: ServerSlot, isLate: boolean): void {
    const { context, candidate, wiped, old, late } = this;
    const { network, conditions, nowMs } = context.cluster;
    conditions.fastReconnectUntilMs = nowMs + ALONE_MS;
    const onlyOne = network.intercept({
      fate: 'lost',
      matches: ({ type }, from) => type === 'PreVote' && from !== candidate.host.name,
    });
    context.later(ALONE_MS, onlyOne);
    for (const one of old) this.partition([candidate], [one]);
    this.delayedPrepares = late.map((one) => this.intercept(candidate, one, ['Prepare'], 'late'));
    let isPromised = false;
    const promised = network.intercept({
      from: wiped.host.name,
      to: candidate.host.name,
      fate: 'late',
      matches: ({ type }) => {
        if (type !== 'Promise') return false;
        if (!isPromised) context.later(1, () => this.wipe());
        isPromised = true;
        return isLate;
      },
    });
    this.ends.push(promised);
    context.later(ALONE_MS, () => this.end());
    // Cut these servers off from the leader, so that they stand for election or support a candidate.
    for (const { host } of [candidate, wiped, ...late]) {
      conditions.cut(leader.host.name, host.name, nowMs + MISSED_MS);
      conditions.cut(host.name, leader.host.name, nowMs + MISSED_MS);
      for (const connection of [...network.connections]) {
        if (connection.isBetween(leader.host.name, host.name)) connection.reset();
      }
    }
  }

  /**
   * Wipes and restarts the server that has just promised. From now on, the candidate and the servers that have yet to promise hear nothing
   * of the values that the old leader gets chosen with the wiped server's vote.
   */
  private wipe(): void {
    const { context, wiped, candidate, old, late } = this;
    const { cluster } = context;
    if (!cluster.mayLose(wiped)) return this.end();
    this.startedAtMs = cluster.nowMs;
    this.partition([candidate], [wiped]);
    for (const one of [...old, wiped]) {
      for (const other of late) this.intercept(one, other, ['Accept', 'Accepted', 'Heartbeat'], 'lost');
    }
    cluster.wipeServer(wiped);
    context.later(POLL_MS, () => cluster.startServer(wiped));
    context.later(2 * POLL_MS, () => this.watch());
  }

  /** Polls until the wiped server votes again. */
  private watch(): void {
    const { context, wiped } = this;
    const { cluster } = context;
    if (cluster.nowMs - this.startedAtMs > TIMEOUT_MS) return this.end();
    if (!wiped.watched || !cluster.checks.isVoter(wiped.watched)) {
      return context.later(POLL_MS, () => this.watch());
    }
    for (const member of cluster.members) member.process.guard(() => member.say())();
    context.later(ROUND_TRIP_MS, () => this.deliverDelayed());
  }

  /** Cuts off the old leader and its side, and delivers the delayed Prepares. The remaining servers are a connected majority. */
  private deliverDelayed(): void {
    const { context, wiped, candidate, old, late } = this;
    const { conditions, nowMs } = context.cluster;
    for (const one of old) {
      for (const other of [wiped, candidate, ...late]) {
        conditions.cut(one.host.name, other.host.name, nowMs + this.forMs);
        conditions.cut(other.host.name, one.host.name, nowMs + this.forMs);
      }
    }
    // Deliver the delayed Prepares before the wiped server's old promise. The replies to them tell the candidate that this server has lost
    // its disk since, so the candidate has all that it needs to reject that promise.
    for (const deliver of this.delayedPrepares) deliver();
    context.later(ROUND_TRIP_MS, () => this.end());
  }

  private end(): void {
    for (const end of this.ends.splice(0)) end();
  }

  private partition(ones: readonly ServerSlot[], others: readonly ServerSlot[]): void {
    for (const one of ones) {
      for (const other of others)
        for (const [from, to] of [
          [one, other],
          [other, one],
        ] as const)
          this.intercept(from, to);
    }
  }

  /** Drops or delays messages of these types, by default all, from one server to another. @returns a function that ends this */
  private intercept(
    from: ServerSlot,
    to: ServerSlot,
    types?: readonly Type[],
    fate: 'lost' | 'late' = 'lost',
  ): () => void {
    const matches = ({ type }: PeerMessage) => !types || types.includes(type);
    const end = this.context.cluster.network.intercept({ from: from.host.name, to: to.host.name, fate, matches });
    this.ends.push(end);
    return end;
  }
}
