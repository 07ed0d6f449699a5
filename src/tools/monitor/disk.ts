/** Measures the free space and fsync latency of a data folder's disk. All calls time out, in case the disk hangs. */
import { open, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { errorCode } from '../../lib/files';
import { settledWithin } from '../../lib/machine';
import type { DiskCheck } from '../../protocol/wire/peer';
import type { DiskSpace } from './metrics';

const SPACE_MS = 1000;
/** The latency test ends after this many fsyncs, or after SYNCS_MS. */
const SYNCS = 15;
const SYNCS_MS = 3000;
const TEST_FILE = 'sync-test';
const BLOCK = new Uint8Array(4096).fill(1);
/** The file system types that statfs(2) reports for tmpfs and ramfs. */
const IN_MEMORY = [0x01021994, 0x858458f6];

export class DiskProbe {
  /** The disk's free and total space, as last measured by `space`. */
  known: DiskSpace | undefined;
  // At most one of each operation is in progress, so that a hung disk cannot occupy Node's whole thread pool.
  private measuring: Promise<void> | undefined;
  private syncing: Promise<void> | undefined;
  private isMemory = false;
  private syncsMs: number[] = [];
  private error = '';

  constructor(private readonly folder: string) {}

  /** The disk's free and total space; undefined if statfs fails or has not returned yet. */
  async space(): Promise<DiskSpace | undefined> {
    this.measuring ??= this.measureSpace();
    await settledWithin(SPACE_MS, this.measuring);
    return this.known;
  }

  async check(): Promise<DiskCheck> {
    this.syncing ??= this.trySyncs();
    await Promise.all([this.space(), settledWithin(SYNCS_MS, this.syncing)]);
    const medianMs = this.syncsMs.toSorted((one, other) => one - other)[this.syncsMs.length >> 1] ?? SYNCS_MS;
    return { isMemory: this.isMemory, syncUs: Math.round(1000 * medianMs), error: this.error };
  }

  private async measureSpace(): Promise<void> {
    const found = await statfs(this.folder).catch(() => undefined);
    // Cap the size at the largest safe integer, because some network file systems report exabytes.
    const bytes = (blocks: number) => Math.min(blocks * (found?.bsize ?? 0), Number.MAX_SAFE_INTEGER);
    this.known = found && { freeBytes: bytes(found.bavail), sizeBytes: bytes(found.blocks) };
    this.isMemory = IN_MEMORY.includes(found?.type ?? 0);
    this.measuring = undefined;
  }

  private async trySyncs(): Promise<void> {
    const name = path.join(this.folder, TEST_FILE);
    this.syncsMs = [];
    this.error = '';
    try {
      await this.timeSyncs(name).finally(() => rm(name, { force: true }));
    } catch (error) {
      this.error = errorCode(error).replace(/\W/g, '').slice(0, 32);
    }
    this.syncing = undefined;
  }

  private async timeSyncs(name: string): Promise<void> {
    const endMs = performance.now() + SYNCS_MS;
    const file = await open(name, 'w', 0o600);
    try {
      while (this.syncsMs.length < SYNCS && performance.now() < endMs) {
        await file.write(BLOCK);
        const startedMs = performance.now();
        await file.datasync();
        this.syncsMs.push(performance.now() - startedMs);
      }
    } finally {
      await file.close();
    }
  }
}
