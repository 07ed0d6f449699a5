/** Faults of hosts and of what runs on them: crashes, disks, clocks, pauses. */

import type { Random } from '../../../src/lib/prng';
import type { ServerSlot, VirtualCluster } from './cluster';
import type { Copy } from './disk';
import { type FaultContext, pick } from './fault-context';
import type { Fault } from './plan';
import type { Host, VirtualProcess } from './process';

/** While a disk is slow, a sync takes a fixed time (`min` scaled by the fault's severity) plus a random time of up to `more`. */
const SLOW_SYNC_MS = { min: 200, more: 200 };
/** A faulty clock runs at `min` to `min + more` times the true speed, or is off by up to `CLOCK_SHIFT_MS` in either direction. */
const CLOCK_RATE = { min: 0.8, more: 0.4 };
const CLOCK_SHIFT_MS = 3_600_000;
const DAY_MS = 86_400_000;
/** The range of a permanently slow disk's base sync time. Each sync takes up to twice the base. */
const PERMANENTLY_SLOW_MS = { min: 200, more: 1000 };
/** How long a server is down while its disk is copied or rolled back. */
const STOPPED_MS = 50;
/** The interval at which a disk rollback is retried while it would be unsafe. */
const RETRY_MS = 50;
/** The fault `crash-in-sync` kills a server during one of its next disk calls, chosen at random among this many. */
const MAX_CALLS = 8;
/** The share of crashes in which the host also loses power. In the others, only the process is killed. */
const POWER_SHARE = 0.4;
/** A `crash-in-sync` fault with a `severity` above this crashes the server twice: the second time by a power loss during its restart. */
const TWICE_FROM = 0.6;
/** Thresholds for a random number that decides what is rolled back: the whole data folder, the journal, or a single journal file. */
const ALL_SHARE = 0.6;
const JOURNAL_SHARE = 0.8;
/** The shares of pauses that hit a server and a balancer. The rest hit a client. */
const PAUSED_SERVERS = 0.7;
const PAUSED_BALANCER = 0.15;

export class HostFaults {
  /**
   * The one host whose clock may be off by days. It stays the same throughout a run: servers remember their peers' clock readings for a
   * minute, so two hosts that are wrong in turn would look like two that are wrong at once.
   */
  private farOff: Host | undefined;

  constructor(private readonly context: FaultContext) {}

  crash(fault: Fault): string | undefined {
    const slot = this.context.victim(fault);
    if (!this.mayKill(slot)) return undefined;
    this.kill(slot, fault);
    this.restartAfter(slot, fault.forMs);
    return slot.host.name;
  }

  crashInSync(fault: Fault): string | undefined {
    const slot = this.context.victim(fault);
    const { process } = slot;
    if (!process?.isAlive || !this.hasDisks) return undefined;
    if (fault.severity > TWICE_FROM) return this.crashTwice(slot, process, fault);
    const when = fault.how < 0.5 ? 'before' : 'after';
    const calls = 1 + Math.floor(fault.secondVictim * MAX_CALLS);
    slot.disk.kill = { when, calls };
    process.whenKilled(() => {
      slot.watched = undefined;
      if (this.losesPower(fault)) slot.disk.losePower();
      this.restartAfter(slot, fault.forMs);
    });
    return `${slot.host.name} ${when} call ${calls} to its disk`;
  }

  /**
   * Kills a server between a journal write and its sync. The restarted server reads that write from the page cache, and then a power loss
   * discards all unsynced data. This tests that a server syncs what it has read before it relies on it.
   */
  private crashTwice(slot: ServerSlot, process: VirtualProcess, fault: Fault): string {
    const { cluster, context } = this;
    slot.disk.kill = {
      when: 'before',
      calls: 1,
      counts: ({ type, path }) => type === 'sync' && path.startsWith('journal/'),
    };
    const losePower = () => {
      if (cluster.servers.some(({ isOutdated }) => isOutdated)) return;
      cluster.killServer(slot);
      slot.disk.losePower(1);
      this.restartAfter(slot, STOPPED_MS);
    };
    process.whenKilled(() => {
      slot.watched = undefined;
      slot.disk.whenRead = () => context.later(0, losePower);
      this.restartAfter(slot, fault.forMs);
    });
    return `${slot.host.name} before its next sync of the journal, and again when it has read that`;
  }

  /** Kills all servers that may be killed, and restarts them at different times. */
  crashAll(fault: Fault): string | undefined {
    const { cluster } = this;
    const killed: string[] = [];
    for (const slot of cluster.servers) {
      if (!this.mayKill(slot)) continue;
      this.kill(slot, fault);
      this.restartAfter(slot, fault.forMs * (0.5 + ((slot.id * 0.37 + fault.how) % 1)));
      killed.push(slot.host.name);
    }
    return killed.length === 0 ? undefined : killed.join(' ');
  }

  /** Kills a server, and restarts it with an empty disk. */
  wipe(fault: Fault): string | undefined {
    const slot = this.context.victim(fault);
    if (!this.hasDisks || !this.cluster.mayLose(slot)) return undefined;
    this.cluster.wipeServer(slot);
    this.restartAfter(slot, fault.forMs);
    return slot.host.name;
  }

  /** Kills a server and damages its journal, so that it has to recover. */
  damage(fault: Fault): string | undefined {
    const slot = this.context.victim(fault);
    if (!this.hasDisks || !slot.disk.mayDamageJournal || !this.cluster.mayLose(slot)) return undefined;
    this.cluster.killServer(slot);
    // An earlier fault may have turned this kill into a power loss. Then do no damage, as the server could mistake it for a torn write (ADR
    // 5).
    const done = slot.disk.mayDamageJournal ? slot.disk.damage('journal', fault.how) : undefined;
    if (done) slot.hasLostData = true;
    this.restartAfter(slot, fault.forMs);
    return `${slot.host.name}: ${done ?? 'there was nothing'}`;
  }

  /** Damages an immutable file that another server also has. No vote or promise is lost. */
  damageFile(fault: Fault): string | undefined {
    const slot = this.context.victim(fault);
    const path = this.hasDisks ? pick(this.cluster.spareFiles(slot), fault.secondVictim) : undefined;
    if (path === undefined) return undefined;
    this.cluster.killServer(slot);
    const done = slot.disk.damage(path, fault.how);
    this.restartAfter(slot, fault.forMs);
    return done && `${slot.host.name}: ${done}`;
  }

  /** Copies a running or stopped server's data folder, and later rolls the folder or its journal back to that copy. */
  rollBackOne(fault: Fault): string | undefined {
    const slot = this.context.victim(fault);
    if (!this.hasDisks || !slot.disk.durable.state) return undefined;
    const isStopped = fault.how < 0.5;
    if (isStopped) {
      this.cluster.killServer(slot);
      this.restartAfter(slot, STOPPED_MS);
    }
    const copy = slot.disk.copy();
    this.rollBackWhenHeard(slot, copy, fault);
    return `${slot.host.name} is copied ${isStopped ? 'while it is stopped' : 'while it runs'}`;
  }

  /** Postpones the rollback until all peers know this server's votes, as they could not detect it otherwise. */
  private rollBackWhenHeard(slot: ServerSlot, copy: Copy, fault: Fault): void {
    const { cluster, context } = this;
    context.later(fault.forMs, () => {
      const { watched } = slot;
      if (!watched || !cluster.mayLose(slot) || !cluster.checks.mayRollBack(watched, cluster.servers)) {
        return this.rollBackWhenHeard(slot, copy, { ...fault, forMs: RETRY_MS });
      }
      cluster.killServer(slot);
      cluster.conditions.heal();
      const path =
        fault.severity < JOURNAL_SHARE ? 'journal' : (pick(slot.disk.files.paths('journal'), fault.secondVictim) ?? '');
      const isPart = fault.severity >= ALL_SHARE && slot.disk.rollBackPart(copy, path);
      if (!isPart) slot.disk.rollBack(copy);
      slot.hasLostData = true;
      slot.isOutdated = true;
      cluster.note(slot.host.name, `is rolled back to a copy: ${isPart ? path : 'all of it'}`);
      this.restartAfter(slot, STOPPED_MS);
    });
  }

  failDisk(fault: Fault): string | undefined {
    if (!this.hasDisks) return undefined;
    const { host, disk } = this.context.victim(fault);
    disk.failure = fault.how < 0.5 ? 'ENOSPC' : 'EIO';
    return `${host.name}: ${disk.failure}`;
  }

  slowDisk(fault: Fault): string | undefined {
    if (!this.hasDisks) return undefined;
    const { host, disk } = this.context.victim(fault);
    disk.slowDown(fault.forMs, { min: SLOW_SYNC_MS.min * fault.severity, more: SLOW_SYNC_MS.more });
    return host.name;
  }

  skewClock(fault: Fault): string {
    const { host } = this.context.victim(fault);
    if (fault.how < 0.5) host.runAt(CLOCK_RATE.min + CLOCK_RATE.more * fault.severity, this.cluster.nowMs);
    else host.wallShiftMs = CLOCK_SHIFT_MS * (2 * fault.severity - 1);
    return `${host.name} runs at ${host.rate.toFixed(2)}, ${host.wallShiftMs.toFixed(0)} ms off`;
  }

  /**
   * Sets one host's clock off by days. When two clocks disagree, a leader finds the wrong one by comparing both with the time of the last
   * committed round. That time must survive restarts, so the fault strikes only if every server has a committed round on its disk, or has
   * lost its data and will fetch the log before it can lead.
   */
  skewClockByDays(fault: Fault): string | undefined {
    const { host } = this.context.victim(fault);
    const { isEstablished, checks } = this.cluster;
    const isOther = this.farOff !== undefined && this.farOff !== host;
    const lacksTime = ({ disk, hasLostData }: ServerSlot) => !hasLostData && !disk.durable.state?.committed;
    const isTimeKnown = this.hasDisks ? !this.cluster.servers.some(lacksTime) : checks.chosen.length > 0;
    if (!isEstablished || !isTimeKnown || this.cluster.f < 1 || isOther) return undefined;
    this.farOff = host;
    host.wallShiftMs = (fault.how < 0.5 ? 1 : -1) * (2 + 60 * fault.severity) * DAY_MS;
    return `${host.name} is ${(host.wallShiftMs / DAY_MS).toFixed(0)} days off`;
  }

  /** Kills the leader and makes another server's disk permanently slow. With three servers, every commit then waits for that disk. */
  slowDiskPermanently(random: Random): number {
    const { cluster } = this;
    const dead = cluster.expendable(cluster.leader);
    if (this.hasDisks || cluster.mayLose(dead)) cluster.killServer(dead);
    const slow = cluster.servers.find((one) => one !== dead && !one.hasLostData);
    const min = PERMANENTLY_SLOW_MS.min + PERMANENTLY_SLOW_MS.more * random.next();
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
    this.cluster.scheduler.after(fault.forMs, () => this.cluster.startBalancer(slot));
    return slot.host.name;
  }

  crashMember(fault: Fault): string | undefined {
    const member = pick(this.cluster.members, fault.who);
    if (!member) return undefined;
    this.cluster.killMember(member);
    this.cluster.scheduler.after(fault.forMs, () => this.cluster.addMember());
    return member.name;
  }

  slowMember(fault: Fault): string | undefined {
    const member = pick(this.cluster.members, fault.who);
    if (!member) return undefined;
    member.sleep();
    this.cluster.scheduler.after(fault.forMs, () => member.wake());
    return member.name;
  }

  private get cluster(): VirtualCluster {
    return this.context.cluster;
  }

  private get hasDisks(): boolean {
    return this.cluster.config.storage === 'disk';
  }

  private paused(fault: Fault): VirtualProcess | undefined {
    if (fault.how < PAUSED_SERVERS) return this.context.victim(fault).process;
    if (fault.how < PAUSED_SERVERS + PAUSED_BALANCER) return pick(this.cluster.balancers, fault.secondVictim)?.process;
    return pick(this.cluster.members, fault.secondVictim)?.process;
  }

  private kill(slot: ServerSlot, fault: Fault): void {
    this.cluster.killServer(slot);
    if (this.losesPower(fault)) slot.disk.losePower();
  }

  private losesPower({ severity }: Fault): boolean {
    return severity < POWER_SHARE;
  }

  /** Whether killing this server is safe. A server without a disk loses its data when it is killed. */
  private mayKill(slot: ServerSlot): boolean {
    return this.hasDisks || this.cluster.mayLose(slot);
  }

  /** Does nothing after the repair, which starts all servers itself. A late restart could revive one that a scenario has killed since. */
  private restartAfter(slot: ServerSlot, ms: number): void {
    this.context.later(ms, () => this.cluster.startServer(slot));
  }
}
