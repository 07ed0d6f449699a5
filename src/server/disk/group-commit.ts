/**
 * Group commit: batches writes while the disk is busy, so that they share one sync.
 * Writes become durable in the order in which they were added, and the effects that wait for them run in the same order.
 */

import type { ServerLimits } from '../../config/server-limits';
import type { DurableWrite, Effect } from '../../paxos/effects';
import { type Storage, StorageError, valueBytesOf } from '../../store/journal/storage';

interface Waiting {
  readonly write: DurableWrite;
  readonly bytes: number;
  readonly then: readonly Effect[];
}

export class GroupCommit {
  private waiting: Waiting[] = [];
  /** The size of all writes that are not durable yet. */
  private bytes = 0;
  private writing = false;
  private written: Promise<void> = Promise.resolve();
  private failed = false;

  /**
   * @param onDurable called once a write is durable, with the effects that waited for it
   * @param onFailure called if the disk fails; from then on the server must not act on anything that was not durable before
   */
  constructor(
    private readonly storage: Pick<Storage, 'write'>,
    private readonly limits: Pick<ServerLimits, 'waitingBytes'>,
    private readonly onDurable: (then: readonly Effect[]) => void,
    private readonly onFailure: (error: unknown) => void,
  ) {}

  add(write: DurableWrite, then: readonly Effect[]): void {
    if (this.failed) return;
    const bytes = valueBytesOf(write);
    this.waiting.push({ write, bytes, then });
    this.bytes += bytes;
    // A slow disk keeps up through larger batches. With a stuck disk the queue would exhaust memory, so fail instead.
    if (this.bytes > this.limits.waitingBytes) {
      const megabytes = Math.round(this.bytes / 1024 ** 2);
      this.fail(
        new StorageError('failed', `the disk is stuck: ${megabytes} MiB are waiting to be written; check the disk`),
      );
    } else if (!this.writing) this.written = this.writeAll();
  }

  /** Resolves when no write is under way. */
  idle(): Promise<void> {
    return this.written;
  }

  private fail(error: unknown): void {
    if (this.failed) return;
    this.failed = true;
    this.waiting = [];
    this.onFailure(error);
  }

  private async writeAll(): Promise<void> {
    this.writing = true;
    try {
      while (this.waiting.length > 0 && !this.failed) {
        const batch = this.waiting;
        this.waiting = [];
        const writes = batch.map(({ write }) => write).filter(holdsSomething);
        if (writes.length > 0) await this.storage.write(writes);
        if (this.failed) return;
        this.bytes = this.waiting.reduce((sum, { bytes }) => sum + bytes, 0);
        for (const { then } of batch) this.onDurable(then);
      }
    } catch (error) {
      this.fail(error);
    } finally {
      this.writing = false;
    }
  }
}

function holdsSomething(write: DurableWrite): boolean {
  return Object.values(write).some((part) => !Array.isArray(part) || part.length > 0);
}
