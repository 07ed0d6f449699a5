/**
 * The log's clock. The leader stamps each batch, and all servers adopt the timestamps, so that a new leader continues from them.
 *
 * A batch has two timestamps (`LogTime`). The wall time is the median of the servers' clocks, so one wrong clock has
 * no effect. The monotonic time runs at the same rate, but does not jump when clocks are set. It also stands still
 * while the whole cluster is down. The leader works out that downtime from the wall time, and adds it to the monotonic
 * time only after an hour, in case the clocks were wrong at startup.
 */
import type { LogTime } from '../../chat/api/commands';
import { formatDuration } from '../../lib/format';
import { majorityOf } from '../../paxos/quorum';
import type { ServerCoreOptions } from './context';

/** How often the clocks are compared, milliseconds. */
const COMPARE_MS = 1000;
/** A peer's clock is included in the median for this long after its last message, milliseconds. */
const RECENT_MS = 60_000;
/** If the median clock deviates from the elapsed time by this much, the clocks are taken to have been set. Milliseconds. */
const JUMP_MS = 1000;
/** A clock that is this far from the median is reported as wrong, milliseconds. */
const WRONG_MS = 10_000;
/** How long a new leader waits before it adds cluster downtime to the log's clock, in case the clocks were wrong at startup. */
const CONFIRM_MS = 3_600_000;

/** A server's clock that is far from the median. */
interface WrongClock {
  readonly aheadMs: number;
  /**
   * Whether a warning about this clock was logged. A warning needs two bad readings, because one delayed message can
   * make a correct clock look wrong.
   */
  readonly isReported: boolean;
}

export class LogClock {
  private time = 0;
  private monotonicTime = 0;
  /** When `time` and `monotonicTime` were last set, on this server's monotonic clock. */
  private atMs = 0;
  private compareDueMs = 0;
  /** Whether `time` was copied from the last applied batch, and has not been checked against the servers' clocks since. */
  private isFromLog = false;
  private leads = false;
  private leadsSinceMs = 0;
  /** How long the whole cluster was down after the last batch; 0 once that has been added to the log's monotonic time. */
  private downtimeMs = 0;
  /** When downtime was last added to the log's monotonic time. */
  downtimeAddedAtMs = Number.NEGATIVE_INFINITY;
  /** The offset of each peer's wall clock from the local monotonic clock, and when it was measured. */
  private readonly heard = new Map<number, { readonly offsetMs: number; readonly atMs: number }>();
  private readonly wrong = new Map<number, WrongClock>();
  /** The number of voting servers in the cluster. The clocks of a majority of them are needed for the median. */
  members: number;

  /**
   * @param last the timestamps of the last batch that this server applied; 0 if there is none
   * @param warn logs a problem with the clocks
   */
  constructor(
    private readonly options: Pick<ServerCoreOptions, 'id' | 'servers' | 'clock'>,
    last: LogTime,
    private readonly warn: (text: string) => void,
  ) {
    this.members = options.servers.length;
    this.onApplied(last);
  }

  /** The time on this server's clock, milliseconds since the epoch. Every envelope to a peer carries it. */
  get wallMs(): number {
    return this.options.clock.wallMs();
  }

  /** The timestamps for a batch of commands that is proposed now. */
  get now(): LogTime {
    const passedMs = this.nowMs - this.atMs;
    return { time: Math.floor(this.time + passedMs), monotonicTime: Math.floor(this.monotonicTime + passedMs) };
  }

  /** How far this server's clock is ahead of the median, milliseconds; negative if behind; 0 if within tolerance. */
  get ownAheadMs(): number {
    const own = this.wrong.get(this.options.id);
    return own?.isReported ? Math.round(own.aheadMs) : 0;
  }

  /**
   * Records a peer's clock. Call this for each message from a peer.
   * @param wallMs the time on the peer's clock when it sent the message
   */
  onHeard(peer: number, wallMs: number): void {
    this.heard.set(peer, { offsetMs: wallMs - this.nowMs, atMs: this.nowMs });
  }

  /** Call after each applied batch. A follower sets this clock to the batch's timestamps. The leader never sets it back. */
  onApplied({ time, monotonicTime }: LogTime): void {
    // If a batch from an earlier leader has a later monotonic time than this leader's clock, move the clock forward.
    // Otherwise the log's monotonic time would stand still until this clock caught up.
    if (this.leads) this.monotonicTime += Math.max(0, monotonicTime - this.now.monotonicTime);
    if (this.leads) return;
    this.isFromLog = true;
    this.time = time;
    this.monotonicTime = monotonicTime;
    this.atMs = this.nowMs;
  }

  /** Call this when the leader changes. @param leads whether this server is the new leader */
  onLeader(leads: boolean): void {
    this.leads = leads;
    this.leadsSinceMs = this.nowMs;
    if (leads) this.compareClocks();
  }

  tick(): void {
    if (this.nowMs < this.compareDueMs) return;
    const jumpMs = this.compareClocks();
    if (!this.leads || Math.abs(jumpMs) < WRONG_MS) return;
    const how = `${formatDuration(Math.abs(jumpMs))} ${jumpMs > 0 ? 'ahead' : 'back'}`;
    this.warn(
      `the clocks of most servers jumped ${how}: new messages get the new time; nothing is deleted or expires because of the jump`,
    );
  }

  private get nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  /** Sets the log's clock to the median of the servers' clocks. @returns how far the median jumped since the last call, milliseconds */
  private compareClocks(): number {
    const { nowMs } = this;
    this.compareDueMs = nowMs + COMPARE_MS;
    const clocks = this.clocks(nowMs);
    // Wait for clocks from a majority of the servers: with fewer, one wrong clock could determine the median.
    if (clocks.size < majorityOf(this.members)) return 0;
    const passedMs = nowMs - this.atMs;
    const expected = this.time + passedMs;
    const time = median([...clocks.values()], expected);
    const isNew = this.time === 0;
    const jumpMs = !isNew && Math.abs(time - expected) >= JUMP_MS ? time - expected : 0;
    this.monotonicTime = isNew ? time : this.monotonicTime + time - this.time - jumpMs;
    this.time = time;
    this.atMs = nowMs;
    this.countDowntime(jumpMs);
    for (const [server, shown] of clocks) this.compareClock(server, shown - time);
    return jumpMs;
  }

  /** The current wall time of this server, and the estimated wall time of each peer that sent a message recently. */
  private clocks(nowMs: number): ReadonlyMap<number, number> {
    const clocks = new Map([[this.options.id, this.wallMs]]);
    for (const [peer, { offsetMs, atMs }] of this.heard) {
      if (nowMs - atMs < RECENT_MS) clocks.set(peer, nowMs + offsetMs);
    }
    return clocks;
  }

  /**
   * Adds the time for which the whole cluster was down to the log's monotonic time, once this server has been leader
   * for `CONFIRM_MS`. The downtime is how far the clocks are ahead of the last applied batch when they are first
   * compared. Any later jump means that the clocks were corrected: a backward jump reduces the downtime, and a forward
   * jump is ignored.
   */
  private countDowntime(jumpMs: number): void {
    this.downtimeMs = Math.max(0, this.isFromLog ? jumpMs : this.downtimeMs + Math.min(0, jumpMs));
    this.isFromLog = false;
    if (!this.leads || this.downtimeMs === 0 || this.nowMs - this.leadsSinceMs < CONFIRM_MS) return;
    this.monotonicTime += this.downtimeMs;
    this.downtimeMs = 0;
    this.downtimeAddedAtMs = this.nowMs;
  }

  /** Logs a warning when a server's clock goes wrong, and another when it is correct again. */
  private compareClock(server: number, aheadMs: number): void {
    const known = this.wrong.get(server);
    const whose = server === this.options.id ? 'this server' : `server ${server}`;
    if (Math.abs(aheadMs) < (known ? WRONG_MS / 2 : WRONG_MS)) {
      this.wrong.delete(server);
      if (known?.isReported) this.warn(`the clock of ${whose} is right again`);
      return;
    }
    this.wrong.set(server, { aheadMs, isReported: known !== undefined });
    if (!known || known.isReported) return;
    const where = aheadMs > 0 ? 'ahead of' : 'behind';
    this.warn(`the clock of ${whose} is ${formatDuration(Math.abs(aheadMs))} ${where} the others: set it right`);
  }
}

/** The median. With an even count, the one of the two middle values that is closer to `expected`. */
function median(values: readonly number[], expected: number): number {
  const sorted = values.toSorted((one, other) => one - other);
  const below = sorted[Math.floor((sorted.length - 1) / 2)] as number;
  const above = sorted[Math.floor(sorted.length / 2)] as number;
  return expected - below <= above - expected ? below : above;
}
