/**
 * Bounds the messages that a gateway converts and the patterns that it matches for one person and all their tokens and bots (ADR 48).
 * The servers' rate limits do not see this work. Its size is known, so it is charged in bytes before it is done.
 */
import { type Machine, pause } from '../../lib/machine';
import { TokenBucket } from '../../lib/rate';

const WORK_BYTES_PER_SEC = 4 * 1024 * 1024;
const WORK_BYTES_AT_ONCE = 32 * 1024 * 1024;
/** The number of buckets above which the full ones are evicted. */
const FEW_BUCKETS = 1024;

export class WorkBudgets {
  private readonly buckets = new Map<number, TokenBucket>();

  constructor(private readonly machine: Machine) {}

  /** Resolves when the payer has been charged. */
  async wait(payer: number, bytes: number): Promise<void> {
    while (!this.bucketOf(payer).take(bytes, this.nowMs))
      await pause(this.machine, this.bucketOf(payer).waitMs(bytes, this.nowMs));
  }

  private get nowMs(): number {
    return this.machine.clock.monotonicMs();
  }

  private bucketOf(payer: number): TokenBucket {
    const { buckets, nowMs } = this;
    const known = buckets.get(payer);
    if (known) return known;
    if (buckets.size >= FEW_BUCKETS) for (const [one, bucket] of buckets) if (bucket.isFull(nowMs)) buckets.delete(one);
    const bucket = new TokenBucket(WORK_BYTES_PER_SEC, WORK_BYTES_AT_ONCE, nowMs);
    buckets.set(payer, bucket);
    return bucket;
  }
}
