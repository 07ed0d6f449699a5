/**
 * The log's time. The leader writes it into each batch, and all servers adopt it, so that a new leader continues from there.
 *
 * A batch has two times (`LogTime`). `time` is the median of the servers' clocks: one wrong clock changes nothing. `steady`
 * runs as fast as `time`, but does not jump when clocks are set. Only `time` knows how long no server ran. The leader adds this
 * downtime to `steady` after an hour, because the clocks may have been wrong at the start.
 */
import type { LogTime } from '../chat/commands';
import { formatDuration } from '../lib/format';
import { majorityOf } from '../paxos/quorum';
import type { ServerCoreOptions } from './parts';

/** How often the clocks are compared, milliseconds. */
const COMPARE_MS = 1000;
/** A peer's clock counts for this long after its last message, milliseconds. */
const RECENT_MS = 60_000;
/** If most clocks change by this much more or less than the time that passed, somebody set them. Milliseconds. */
const JUMP_MS = 1000;
/** A clock that differs this much is reported, milliseconds. */
const WRONG_MS = 10_000;
/** Downtime counts once the clocks have shown it for this long, milliseconds. */
const CONFIRM_MS = 3_600_000;

/** A clock that differs from most. */
interface WrongClock {
  readonly aheadMs: number;
  /** Only after a second comparison, because a late message makes a right clock look wrong for a moment. */
  readonly isReported: boolean;
}

export class LogClock {
  private time = 0;
  private steady = 0;
  /** When `time` and `steady` were last set. This and all times below are on the monotonic clock. */
  private atMs = 0;
  private compareDueMs = 0;
  /** `time` is that of the last batch, and the clocks have not been compared since. */
  private isFromLog = false;
  private leads = false;
  private leadsSinceMs = 0;
  /** How long no server ran after the last batch; 0 once that was added to `steady`. */
  private downtimeMs = 0;
  /** When downtime was last added to `steady`. */
  downtimeAddedAtMs = Number.NEGATIVE_INFINITY;
  /** By how much each peer's clock is ahead of the monotonic clock here. */
  private readonly heard = new Map<number, { readonly offsetMs: number; readonly atMs: number }>();
  private readonly wrong = new Map<number, WrongClock>();
  /** How many servers vote. */
  members: number;

  /**
   * @param last the times of the last batch here; 0 if there is none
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

  /** The time for a batch that is made now. */
  get now(): LogTime {
    const passedMs = this.nowMs - this.atMs;
    return { time: Math.floor(this.time + passedMs), steady: Math.floor(this.steady + passedMs) };
  }

  /** How far this server's clock is ahead of most others, milliseconds; negative: behind; 0: it is right. */
  get ownAheadMs(): number {
    const own = this.wrong.get(this.options.id);
    return own?.isReported ? Math.round(own.aheadMs) : 0;
  }

  /**
   * A message from a peer arrived.
   * @param wallMs the time on the peer's clock when it was sent
   */
  onHeard(peer: number, wallMs: number): void {
    this.heard.set(peer, { offsetMs: wallMs - this.nowMs, atMs: this.nowMs });
  }

  /** A batch was applied. Followers adopt its times; the leader made them, unless an earlier leader did. */
  onApplied({ time, steady }: LogTime): void {
    // The log's steady clock would stand still until this one has caught up.
    if (this.leads) this.steady += Math.max(0, steady - this.now.steady);
    if (this.leads) return;
    this.isFromLog = true;
    this.time = time;
    this.steady = steady;
    this.atMs = this.nowMs;
  }

  /**
   * The leader has changed.
   * @param leads whether this server leads now
   */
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
    this.warn(`most clocks jumped ${how}: messages are dated with them; nothing is deleted or ended because of it`);
  }

  private get nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  /** @returns how far most clocks jumped since the last comparison, milliseconds */
  private compareClocks(): number {
    const { nowMs } = this;
    this.compareDueMs = nowMs + COMPARE_MS;
    const clocks = this.clocks(nowMs);
    // A server that hears few others cannot lead, and its own clock may be the wrong one.
    if (clocks.size < majorityOf(this.members)) return 0;
    const passedMs = nowMs - this.atMs;
    const expected = this.time + passedMs;
    const time = median([...clocks.values()], expected);
    const isNew = this.time === 0;
    const jumpMs = !isNew && Math.abs(time - expected) >= JUMP_MS ? time - expected : 0;
    this.steady = isNew ? time : this.steady + time - this.time - jumpMs;
    this.time = time;
    this.atMs = nowMs;
    this.countDowntime(jumpMs);
    for (const [server, shown] of clocks) this.compareClock(server, shown - time);
    return jumpMs;
  }

  /** The present times on this server's clock and on those of peers that were heard recently. */
  private clocks(nowMs: number): ReadonlyMap<number, number> {
    const clocks = new Map([[this.options.id, this.wallMs]]);
    for (const [peer, { offsetMs, atMs }] of this.heard) {
      if (nowMs - atMs < RECENT_MS) clocks.set(peer, nowMs + offsetMs);
    }
    return clocks;
  }

  /**
   * Adds the downtime to `steady`, unless the clocks that showed it are put back first. The downtime is how far the clocks are
   * ahead of the last batch when they are first compared after it. If they jump later, somebody set them.
   */
  private countDowntime(jumpMs: number): void {
    this.downtimeMs = Math.max(0, this.isFromLog ? jumpMs : this.downtimeMs + Math.min(0, jumpMs));
    this.isFromLog = false;
    if (!this.leads || this.downtimeMs === 0 || this.nowMs - this.leadsSinceMs < CONFIRM_MS) return;
    this.steady += this.downtimeMs;
    this.downtimeMs = 0;
    this.downtimeAddedAtMs = this.nowMs;
  }

  /** Reports a clock that is wrong, and again when it is right. */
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

/** The value in the middle; of two, the one that is closer to what was expected. */
function median(values: readonly number[], expected: number): number {
  const sorted = values.toSorted((one, other) => one - other);
  const below = sorted[Math.floor((sorted.length - 1) / 2)] as number;
  const above = sorted[Math.floor(sorted.length / 2)] as number;
  return expected - below <= above - expected ? below : above;
}
