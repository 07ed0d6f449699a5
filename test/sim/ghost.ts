/**
 * The fault that crash vectors guard against (Michael, Ports, Sharma, Szekeres, DISC 2017): a vote arrives after its
 * voter forgot it. The leader reaches only servers A and B. A's vote and the leader's Accept to B are delayed. A loses
 * its disk, and recovers from servers that have not seen the value. Then both messages arrive. A's old vote would
 * complete a quorum with the leader and B, which are now partitioned, while A and the remaining servers form another
 * quorum that knows nothing of the value.
 */
import { type Random, randomInt } from '../../src/lib/prng';
import type { ServerSlot } from './cluster';
import type { Scene } from './scene';

const LOOK_MS = 5;
/** Delayed messages are released after this at the latest, as the other servers soon replace the leader. */
const PATIENCE_MS = 1500;
/** How long the leader reaches its two servers before the voter is wiped. */
const SPEAKS_MS = { min: 20, max: 250 };

export class Ghost {
  private hasAppeared = false;

  private constructor(
    private readonly scene: Scene,
    private readonly leader: ServerSlot,
    private readonly voter: ServerSlot,
    private readonly lastWriteMarker: ServerSlot,
    private readonly untilMs: number,
  ) {}

  /** Starts the fault. @returns its description; undefined if too few servers are healthy or messages are held */
  static haunt(scene: Scene, random: Random, forMs: number): string | undefined {
    const { cluster } = scene;
    const { leader, servers, network, config } = cluster;
    if (!leader || servers.length < 5 || cluster.running.length < servers.length) return undefined;
    const others = servers.filter((one) => one !== leader);
    const [voter] = others.splice(randomInt(random, 0, others.length), 1);
    const [lastWriteMarker] = others.splice(randomInt(random, 0, others.length), 1);
    if (!voter || !lastWriteMarker || network.isHolding) return undefined;
    if (config.storage === 'memory' || !cluster.mayLose(voter)) return undefined;
    const ghost = new Ghost(scene, leader, voter, lastWriteMarker, cluster.nowMs + PATIENCE_MS + forMs);
    ghost.begin(randomInt(random, SPEAKS_MS.min, SPEAKS_MS.max));
    return `${leader.host.name} reaches ${voter.host.name}, whose words are late, and late ${lastWriteMarker.host.name}`;
  }

  private begin(speaksMs: number): void {
    const { scene, leader, voter, lastWriteMarker } = this;
    const { network } = scene.cluster;
    for (const other of this.others) this.cut(leader, other);
    network.hold(voter.host.name, leader.host.name);
    network.hold(leader.host.name, lastWriteMarker.host.name);
    scene.later(speaksMs, () => this.forget());
    scene.later(PATIENCE_MS, () => this.appear());
  }

  private forget(): void {
    const { scene, leader, voter } = this;
    if (!scene.cluster.mayLose(voter)) return;
    this.cut(leader, voter);
    scene.cluster.wipeServer(voter);
    scene.later(LOOK_MS, () => {
      scene.cluster.startServer(voter);
      this.watch();
    });
  }

  /** Polls until the wiped server votes again. */
  private watch(): void {
    const { scene, voter } = this;
    if (voter.watched && scene.cluster.checks.isVoter(voter.watched)) this.appear();
    else if (!this.hasAppeared) scene.later(LOOK_MS, () => this.watch());
  }

  /** Releases the delayed messages, and partitions their recipients from the other servers. */
  private appear(): void {
    if (this.hasAppeared) return;
    this.hasAppeared = true;
    const { scene, leader, voter, lastWriteMarker } = this;
    const { network } = scene.cluster;
    for (const other of [...this.others, voter]) this.cut(lastWriteMarker, other);
    network.release(voter.host.name, leader.host.name);
    network.release(leader.host.name, lastWriteMarker.host.name);
  }

  private get others(): readonly ServerSlot[] {
    const known = [this.leader, this.voter, this.lastWriteMarker];
    return this.scene.cluster.servers.filter((one) => !known.includes(one));
  }

  private cut(one: ServerSlot, other: ServerSlot): void {
    const { weather } = this.scene.cluster;
    weather.cut(one.host.name, other.host.name, this.untilMs);
    weather.cut(other.host.name, one.host.name, this.untilMs);
  }
}
