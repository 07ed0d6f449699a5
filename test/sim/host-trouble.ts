/** Faults of hosts and of what runs on them: crashes, disks, clocks, pauses. */

import type { Random } from '../../src/lib/prng';
import type { ServerSlot, VirtualCluster } from './cluster';
import type { Copy } from './disk';
import type { Fault } from './plan';
import type { Host, VirtualProcess } from './process';
import { pick, type Scene } from './scene';

/** A slow sync takes up to so long, and up to so much longer. Milliseconds. */
const SLOW_SYNC_MS = { min: 200, more: 200 };
/** How wrong a clock gets: its speed, and the time of day to either side, milliseconds. */
const CLOCK_RATE = { min: 0.8, more: 0.4 };
const CLOCK_SHIFT_MS = 3_600_000;
const DAY_MS = 86_400_000;
/** A disk that is slow for as long as it takes: a sync takes so long, and up to twice as long. Milliseconds. */
const SLOW_FOR_GOOD_MS = { min: 200, more: 1000 };
/** A server that is stopped to be copied, or rolled back, is gone for so long. Milliseconds. */
const STOPPED_MS = 50;
/** Whether a disk can be rolled back now is looked at this often, milliseconds. */
const LOOK_AGAIN_MS = 50;
/** A process is killed at one of its next calls to its disk. */
const MAX_CALLS = 8;
/** A host that dies loses its power in this share of cases; else only the process is killed. */
const POWER_SHARE = 0.4;
/** Of the crashes in a sync, those from this share on are followed by a loss of power at the next start. */
const TWICE_FROM = 0.6;
/** How much of a folder is rolled back: all of it, the journal, else one file of that. */
const ALL_SHARE = 0.6;
const JOURNAL_SHARE = 0.8;
/** Who is paused: a server, a balancer, else a client. */
const PAUSED_SERVERS = 0.7;
const PAUSED_BALANCER = 0.15;

export class HostTrouble {
  /** The one host whose clock may be days off. Servers remember its readings for a minute, also after it was set right. */
  private farOff: Host | undefined;

  constructor(private readonly scene: Scene) {}

  crash(fault: Fault): string | undefined {
    const slot = this.scene.victim(fault);
    if (!this.mayKill(slot)) return undefined;
    this.kill(slot, fault);
    this.backAfter(slot, fault.forMs);
    return slot.host.name;
  }

  crashInSync(fault: Fault): string | undefined {
    const slot = this.scene.victim(fault);
    const { process } = slot;
    if (!process?.isAlive || !this.hasDisks) return undefined;
    if (fault.much > TWICE_FROM) return this.crashTwice(slot, process, fault);
    const when = fault.how < 0.5 ? 'before' : 'after';
    const calls = 1 + Math.floor(fault.whom * MAX_CALLS);
    slot.disk.kill = { when, calls };
    process.whenKilled(() => {
      slot.watched = undefined;
      if (this.losesPower(fault)) slot.disk.losePower();
      this.backAfter(slot, fault.forMs);
    });
    return `${slot.host.name} ${when} call ${calls} to its disk`;
  }

  /** A write of the journal is not synced. The next process reads it all the same, and then its host loses power. */
  private crashTwice(slot: ServerSlot, process: VirtualProcess, fault: Fault): string {
    const { cluster, scene } = this;
    slot.disk.kill = {
      when: 'before',
      calls: 1,
      counts: ({ type, path }) => type === 'sync' && path.startsWith('journal/'),
    };
    const losePower = () => {
      if (cluster.servers.some(({ isOutdated }) => isOutdated)) return;
      cluster.killServer(slot);
      slot.disk.losePower(1);
      this.backAfter(slot, STOPPED_MS);
    };
    process.whenKilled(() => {
      slot.watched = undefined;
      slot.disk.whenRead = () => scene.later(0, losePower);
      this.backAfter(slot, fault.forMs);
    });
    return `${slot.host.name} before its next sync of the journal, and again when it has read that`;
  }

  /** They come back one after the other. */
  crashAll(fault: Fault): string | undefined {
    const { cluster } = this;
    const killed: string[] = [];
    for (const slot of cluster.servers) {
      if (!this.mayKill(slot)) continue;
      this.kill(slot, fault);
      this.backAfter(slot, fault.forMs * (0.5 + ((slot.id * 0.37 + fault.how) % 1)));
      killed.push(slot.host.name);
    }
    return killed.length === 0 ? undefined : killed.join(' ');
  }

  /** Its disk is empty when it comes back. */
  wipe(fault: Fault): string | undefined {
    const slot = this.scene.victim(fault);
    if (!this.hasDisks || !this.cluster.mayLose(slot)) return undefined;
    this.cluster.wipeServer(slot);
    this.backAfter(slot, fault.forMs);
    return slot.host.name;
  }

  /** What Paxos must not forget is not what was written when it comes back: it lost its memory. */
  damage(fault: Fault): string | undefined {
    const slot = this.scene.victim(fault);
    if (!this.hasDisks || !slot.disk.mayDamageJournal || !this.cluster.mayLose(slot)) return undefined;
    this.cluster.killServer(slot);
    const done = slot.disk.damage('journal', fault.how);
    if (done) slot.isForgetful = true;
    this.backAfter(slot, fault.forMs);
    return `${slot.host.name}: ${done ?? 'there was nothing'}`;
  }

  /** A file that never changes is damaged. The other servers have it, and the server has lost nothing that it said. */
  damageFile(fault: Fault): string | undefined {
    const slot = this.scene.victim(fault);
    const path = this.hasDisks ? pick(this.cluster.spareFiles(slot), fault.whom) : undefined;
    if (path === undefined) return undefined;
    this.cluster.killServer(slot);
    const done = slot.disk.damage(path, fault.how);
    this.backAfter(slot, fault.forMs);
    return done && `${slot.host.name}: ${done}`;
  }

  /** All of its folder, or only the journal, is rolled back to a copy, made while it ran or while it was stopped. */
  rollBackOne(fault: Fault): string | undefined {
    const slot = this.scene.victim(fault);
    if (!this.hasDisks || !slot.disk.durable.state) return undefined;
    const isStopped = fault.how < 0.5;
    if (isStopped) {
      this.cluster.killServer(slot);
      this.backAfter(slot, STOPPED_MS);
    }
    const copy = slot.disk.copy();
    this.rollBackWhenHeard(slot, copy, fault);
    return `${slot.host.name} is copied ${isStopped ? 'while it is stopped' : 'while it runs'}`;
  }

  /** With another server gone, or deaf to this one, there would be two faults at a time. */
  private rollBackWhenHeard(slot: ServerSlot, copy: Copy, fault: Fault): void {
    const { cluster, scene } = this;
    scene.later(fault.forMs, () => {
      const { watched } = slot;
      if (!watched || !cluster.mayLose(slot) || !cluster.checks.othersRemember(watched)) {
        return this.rollBackWhenHeard(slot, copy, { ...fault, forMs: LOOK_AGAIN_MS });
      }
      cluster.killServer(slot);
      cluster.weather.calm();
      const path = fault.much < JOURNAL_SHARE ? 'journal' : (pick(slot.disk.files.paths('journal'), fault.whom) ?? '');
      const isPart = fault.much >= ALL_SHARE && slot.disk.rollBackPart(copy, path);
      if (!isPart) slot.disk.rollBack(copy);
      slot.isForgetful = true;
      slot.isOutdated = true;
      cluster.note(slot.host.name, `is rolled back to a copy: ${isPart ? path : 'all of it'}`);
      this.backAfter(slot, STOPPED_MS);
    });
  }

  failDisk(fault: Fault): string | undefined {
    if (!this.hasDisks) return undefined;
    const { host, disk } = this.scene.victim(fault);
    disk.failure = fault.how < 0.5 ? 'ENOSPC' : 'EIO';
    return `${host.name}: ${disk.failure}`;
  }

  slowDisk(fault: Fault): string | undefined {
    if (!this.hasDisks) return undefined;
    const { host, disk } = this.scene.victim(fault);
    disk.slowDown(fault.forMs, { min: SLOW_SYNC_MS.min * fault.much, more: SLOW_SYNC_MS.more });
    return host.name;
  }

  turnClock(fault: Fault): string {
    const { host } = this.scene.victim(fault);
    if (fault.how < 0.5) host.runAt(CLOCK_RATE.min + CLOCK_RATE.more * fault.much, this.cluster.nowMs);
    else host.wallShiftMs = CLOCK_SHIFT_MS * (2 * fault.much - 1);
    return `${host.name} runs at ${host.rate.toFixed(2)}, ${host.wallShiftMs.toFixed(0)} ms off`;
  }

  /** One clock is days away from all others, until all is repaired. The log has a time by then: of two clocks nobody else could tell. */
  turnClockByDays(fault: Fault): string | undefined {
    const { host } = this.scene.victim(fault);
    const { isEstablished, checks } = this.cluster;
    const isOther = this.farOff !== undefined && this.farOff !== host;
    if (!isEstablished || checks.chosen.length === 0 || this.cluster.f < 1 || isOther) return undefined;
    this.farOff = host;
    host.wallShiftMs = (fault.how < 0.5 ? 1 : -1) * (2 + 60 * fault.much) * DAY_MS;
    return `${host.name} is ${(host.wallShiftMs / DAY_MS).toFixed(0)} days off`;
  }

  /** The leader is gone, and another disk takes its time: it is needed for a majority where there are three. */
  slowForGood(random: Random): number {
    const { cluster } = this;
    const dead = cluster.spared(cluster.leader);
    if (this.hasDisks || cluster.mayLose(dead)) cluster.killServer(dead);
    const slow = cluster.servers.find((one) => one !== dead && !one.isForgetful);
    const min = SLOW_FOR_GOOD_MS.min + SLOW_FOR_GOOD_MS.more * random.next();
    slow?.disk.slowDown(Number.POSITIVE_INFINITY, { min, more: min });
    cluster.note(slow?.host.name ?? '', `takes ${min.toFixed(0)} ms and more for a sync, ${dead.host.name} is gone`);
    return dead.id;
  }

  pause(fault: Fault): string | undefined {
    const process = this.paused(fault);
    if (!process?.isAlive) return undefined;
    process.pause(fault.forMs);
    return `${process.host.name} for ${fault.forMs.toFixed(0)} ms`;
  }

  crashBalancer(fault: Fault): string | undefined {
    const slot = pick(this.cluster.balancers, fault.who);
    if (!slot) return undefined;
    this.cluster.killBalancer(slot);
    this.cluster.agenda.after(fault.forMs, () => this.cluster.startBalancer(slot));
    return slot.host.name;
  }

  crashMember(fault: Fault): string | undefined {
    const member = pick(this.cluster.members, fault.who);
    if (!member) return undefined;
    this.cluster.killMember(member);
    this.cluster.agenda.after(fault.forMs, () => this.cluster.addMember());
    return member.name;
  }

  slowMember(fault: Fault): string | undefined {
    const member = pick(this.cluster.members, fault.who);
    if (!member) return undefined;
    member.sleep();
    this.cluster.agenda.after(fault.forMs, () => member.wake());
    return member.name;
  }

  private get cluster(): VirtualCluster {
    return this.scene.cluster;
  }

  private get hasDisks(): boolean {
    return this.cluster.config.storage === 'disk';
  }

  private paused(fault: Fault): VirtualProcess | undefined {
    if (fault.how < PAUSED_SERVERS) return this.scene.victim(fault).process;
    if (fault.how < PAUSED_SERVERS + PAUSED_BALANCER) return pick(this.cluster.balancers, fault.whom)?.process;
    return pick(this.cluster.members, fault.whom)?.process;
  }

  private kill(slot: ServerSlot, fault: Fault): void {
    this.cluster.killServer(slot);
    if (this.losesPower(fault)) slot.disk.losePower();
  }

  private losesPower({ much }: Fault): boolean {
    return much < POWER_SHARE;
  }

  /** A server without a disk forgets when it is killed. */
  private mayKill(slot: ServerSlot): boolean {
    return this.hasDisks || this.cluster.mayLose(slot);
  }

  private backAfter(slot: ServerSlot, ms: number): void {
    this.cluster.agenda.after(ms, () => this.cluster.startServer(slot));
  }
}
