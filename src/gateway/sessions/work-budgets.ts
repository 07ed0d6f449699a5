/**
 * Limits the CPU time that a gateway spends on converting messages and matching patterns for one budget owner: a person with all their
 * tokens and bots (ADR 48). The servers' rate limits do not cover this work. Its size is known, so it is charged in bytes in advance.
 */
import { type Machine, pause } from '../../lib/machine';
import { TokenBucket } from '../../lib/rate';

const WORK_BYTES_PER_SEC = 4 * 1024 * 1024;
const WORK_BYTES_AT_ONCE = 32 * 1024 * 1024;
/** Once there are more token buckets than this, those that have refilled completely are deleted to save memory. */
const FEW_BUCKETS = 1024;

export class WorkBudgets {
  private readonly buckets = new Map<number, TokenBucket>();

  constructor(private readonly machine: Machine) {}

  /** Charges `bytes` of work to a budget owner. Resolves as soon as their budget covers it. */
  async wait(budgetOwner: number, bytes: number): Promise<void> {
    while (!this.bucketOf(budgetOwner).take(bytes, this.nowMs))
      await pause(this.machine, this.bucketOf(budgetOwner).waitMs(bytes, this.nowMs));
  }

  private get nowMs(): number {
    return this.machine.clock.monotonicMs();
  }

  private bucketOf(budgetOwner: number): TokenBucket {
    const { buckets, nowMs } = this;
    const known = buckets.get(budgetOwner);
    if (known) return known;
    if (buckets.size >= FEW_BUCKETS) for (const [one, bucket] of buckets) if (bucket.isFull(nowMs)) buckets.delete(one);
    const bucket = new TokenBucket(WORK_BYTES_PER_SEC, WORK_BYTES_AT_ONCE, nowMs);
    buckets.set(budgetOwner, bucket);
    return bucket;
  }
}
