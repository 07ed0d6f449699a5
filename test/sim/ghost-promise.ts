/**
 * The other half of what crash vectors are for (see ghost.ts): a promise that counts after its server forgot it. A
 * candidate gets the promise of a server that forgets it, comes back with the help of others and votes for the old leader.
 * Then the candidate gets the promises that it still needs, of servers that know nothing of what was chosen meanwhile.
 */
import { type Random, randomInt } from '../../src/lib/prng';
import type { ServerSlot } from './cluster';
import type { Scene } from './scene';
import type { PeerMessage } from './sieve';

const LOOK_MS = 3;
/** A candidate gives up after 400 ms at the earliest: all has to be over by then. */
const PATIENCE_MS = 380;
/** The time allowed for new posts to be chosen. */
const CHOSEN_MS = 15;
/** How long the leader is unreachable. */
const MISSED_MS = 90;
/** How long other servers are kept from standing for election. */
const ALONE_MS = 700;

type Type = PeerMessage['type'];

export class GhostPromise {
  private readonly ends: (() => void)[] = [];
  private startedAtMs = 0;

  private constructor(
    private readonly scene: Scene,
    private readonly forgetful: ServerSlot,
    private readonly candidate: ServerSlot,
    /** The old leader and the servers on its side. */
    private readonly old: readonly ServerSlot[],
    /** The servers whose promises are delayed. */
    private readonly late: readonly ServerSlot[],
    private readonly forMs: number,
  ) {}

  /** Starts the fault. @returns its description; undefined if there are too few healthy servers */
  static haunt(scene: Scene, random: Random, forMs: number): string | undefined {
    const { cluster } = scene;
    const { leader, servers, network, config } = cluster;
    if (!leader || servers.length < 5 || cluster.running.length < servers.length || network.isHolding) return undefined;
    const others = servers.filter((one) => one !== leader);
    const draw = () => others.splice(randomInt(random, 0, others.length), 1)[0] as ServerSlot;
    const [forgetful, candidate] = [draw(), draw()];
    const old = [leader, ...others.splice(0, cluster.f - 1)];
    if (config.storage === 'memory' || !cluster.mayLose(forgetful)) return undefined;
    const ghost = new GhostPromise(scene, forgetful, candidate, old, others, forMs);
    ghost.begin(leader, random.next() < 0.5);
    return `${candidate.host.name} stands, and ${forgetful.host.name} forgets that it promised`;
  }

  private begin(leader: ServerSlot, isLate: boolean): void {
    const { scene, candidate, forgetful, old, late } = this;
    const { network, weather, nowMs } = scene.cluster;
    weather.hastyUntilMs = nowMs + ALONE_MS;
    const onlyOne = network.sift({
      fate: 'lost',
      catches: ({ type }, from) => type === 'PreVote' && from !== candidate.host.name,
    });
    scene.later(ALONE_MS, onlyOne);
    for (const one of old) this.part([candidate], [one]);
    for (const one of late) this.sift(candidate, one, ['Prepare'], 'late');
    let isPromised = false;
    const promised = network.sift({
      from: forgetful.host.name,
      to: candidate.host.name,
      fate: 'late',
      catches: ({ type }) => {
        if (type !== 'Promise') return false;
        if (!isPromised) scene.later(1, () => this.forget());
        isPromised = true;
        return isLate;
      },
    });
    this.ends.push(promised);
    scene.later(ALONE_MS, () => this.end());
    // These servers lose the leader, so that they stand for election or support a candidate.
    for (const { host } of [candidate, forgetful, ...late]) {
      weather.cut(leader.host.name, host.name, nowMs + MISSED_MS);
      weather.cut(host.name, leader.host.name, nowMs + MISSED_MS);
      for (const connection of [...network.connections]) {
        if (connection.isBetween(leader.host.name, host.name)) connection.reset();
      }
    }
  }

  /** The leader's side chooses a value with the vote of the wiped server, unknown to the others. */
  private forget(): void {
    const { scene, forgetful, candidate, old, late } = this;
    const { cluster } = scene;
    if (!cluster.mayLose(forgetful)) return this.end();
    this.startedAtMs = cluster.nowMs;
    this.part([candidate], [forgetful]);
    for (const one of [...old, forgetful]) {
      for (const other of late) this.sift(one, other, ['Accept', 'Accepted', 'Heartbeat'], 'lost');
    }
    cluster.wipeServer(forgetful);
    scene.later(LOOK_MS, () => cluster.startServer(forgetful));
    scene.later(2 * LOOK_MS, () => this.watch());
  }

  /** Polls until the wiped server votes again. */
  private watch(): void {
    const { scene, forgetful } = this;
    const { cluster } = scene;
    if (cluster.nowMs - this.startedAtMs > PATIENCE_MS) return this.end();
    if (!forgetful.watched || !cluster.checks.isVoter(forgetful.watched)) {
      return scene.later(LOOK_MS, () => this.watch());
    }
    for (const member of cluster.members) member.process.guard(() => member.say())();
    scene.later(CHOSEN_MS, () => this.appear());
  }

  /** The old leader and those with it are cut off; the others are a majority, and hear each other. */
  private appear(): void {
    const { scene, forgetful, candidate, old, late } = this;
    const { weather, nowMs } = scene.cluster;
    for (const one of old) {
      for (const other of [forgetful, candidate, ...late]) {
        weather.cut(one.host.name, other.host.name, nowMs + this.forMs);
        weather.cut(other.host.name, one.host.name, nowMs + this.forMs);
      }
    }
    this.end();
  }

  private end(): void {
    for (const end of this.ends.splice(0)) end();
  }

  private part(ones: readonly ServerSlot[], others: readonly ServerSlot[]): void {
    for (const one of ones) {
      for (const other of others)
        for (const [from, to] of [
          [one, other],
          [other, one],
        ] as const)
          this.sift(from, to);
    }
  }

  /** Drops or delays messages of these types, by default all, from one server to another. */
  private sift(from: ServerSlot, to: ServerSlot, types?: readonly Type[], fate: 'lost' | 'late' = 'lost'): void {
    const catches = ({ type }: PeerMessage) => !types || types.includes(type);
    this.ends.push(this.scene.cluster.network.sift({ from: from.host.name, to: to.host.name, fate, catches }));
  }
}
