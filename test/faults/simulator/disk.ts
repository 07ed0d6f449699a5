/**
 * The disk of a virtual host. Calls take virtual time, may fail, and are interrupted when their process is killed. The files themselves are
 * modelled in test/support/virtual-files.ts.
 */
import { createHash } from 'node:crypto';
import { type Random, randomInt } from '../../../src/lib/prng';
import { type Disk, isUnreadable, PAGE_BYTES } from '../../../src/store/journal/disk';
import { LAST_WRITE_MARKER } from '../../../src/store/journal/last-write-marker';
import { setAside } from '../../../src/store/journal/set-aside';
import {
  type DiskCall,
  diskOf,
  EMPTY_FOLDER,
  type FolderCopy,
  SECTOR_BYTES,
  VirtualFile,
  VirtualFiles,
} from '../../support/virtual-files';
import { Durable } from './durable';
import type { VirtualProcess } from './process';
import type { Scheduler } from './scheduler';

/** A disk call takes between `min` and `min + more` milliseconds. */
interface CallTime {
  readonly min: number;
  readonly more: number;
}

const SYNC_MS: CallTime = { min: 0.2, more: 0.8 };
const OTHER_MS: CallTime = { min: 0.01, more: 0.04 };

/** A range of bytes in a file; `to` is exclusive. */
export interface Extent {
  readonly from: number;
  readonly to: number;
}

/** A copy of a data folder, with the state that was durable at that time. */
export interface Copy {
  readonly files: FolderCopy;
  readonly durable: Durable;
  readonly damaged: readonly string[];
  /** How often the disk had been rolled back when this copy was made. */
  readonly rollbacks: number;
}

export class VirtualDisk {
  readonly files = new VirtualFiles();
  /** The Paxos state that the disk has confirmed as durable. The invariant checks compare the server's behaviour with it. */
  durable = new Durable();
  private readonly inFlight = new Set<DiskCall<unknown>>();
  /** How long a sync takes while the disk is slow, which is until `untilMs`. */
  private slow: CallTime & { readonly untilMs: number } = { ...SYNC_MS, untilMs: 0 };
  /** If set, the next write or sync fails with this error code. */
  failure: 'ENOSPC' | 'EIO' | undefined;
  /** If set, the process is killed at the `calls`-th modifying disk call from now, either just before or just after that call. */
  kill:
    | { calls: number; readonly when: 'before' | 'after'; readonly counts?: (call: DiskCall<unknown>) => boolean }
    | undefined;
  /** Called once, the next time that a server has read the journal. */
  whenRead: (() => void) | undefined;

  /** Whether all snapshots were damaged, and the server has had no complete one since. */
  hasLostSnapshots = false;
  /** Files that were damaged or removed, and not yet replaced. */
  private readonly damaged = new Map<string, VirtualFile>();
  /**
   * Whether the journal has suffered damage or a power loss since it was last read. The simulator never combines the two, because a server
   * could not detect that: it notices damage at the end of the journal by comparing with the `last-write` marker file, and a power loss may
   * undo the latest update of that file.
   */
  private journalIs: 'whole' | 'damaged' | 'without power' = 'whole';
  private rollbacks = 0;
  /** Whether all or a part of the disk was ever replaced by an older copy. */
  wasReverted = false;
  /** Caches, for each segment that was checked, whether its content matches the hash in its name. */
  private readonly hashed = new WeakMap<VirtualFile, boolean>();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    /** Records every sync and every failure in the trace. */
    private readonly note: (what: string) => void,
  ) {}

  open(process: VirtualProcess): Disk {
    process.whenKilled(() => {
      for (const call of this.inFlight) call.breakOff(this.random, 'killed');
      this.inFlight.clear();
      this.kill = undefined;
    });
    return diskOf(this.files, (call) => this.run(process, call));
  }

  /** Makes syncs slow for the next `forMs`. */
  slowDown(forMs: number, sync: CallTime): void {
    this.slow = { ...sync, untilMs: Math.max(this.slow.untilMs, this.scheduler.nowMs + forMs) };
  }

  /** Ends slowness and failures, but leaves the content as it is. */
  repair(): void {
    this.slow = { ...SYNC_MS, untilMs: 0 };
    this.failure = undefined;
    this.kill = undefined;
  }

  // ---- Faults that change the content, mostly while the server is stopped ----------------------------------------------

  wipe(): void {
    this.rollBack({ files: EMPTY_FOLDER, durable: new Durable(), damaged: [], rollbacks: 0 });
  }

  /** Simulates a power loss, in which the fraction `share` of the unsynced data is lost. By default, the fraction is random. */
  losePower(share?: number): void {
    if (this.journalIs === 'damaged') return;
    this.files.losePower(this.random, share);
    this.journalIs = 'without power';
  }

  get mayDamageJournal(): boolean {
    return this.durable.state !== undefined && this.journalIs === 'whole';
  }

  /** Called when a server has loaded the journal with the expected content. */
  onJournalRead(): void {
    this.journalIs = 'whole';
    this.whenRead?.();
    this.whenRead = undefined;
  }

  /** Marks the journal as undamaged again. Called once the running server's scrubber has had enough time to repair it. */
  onJournalScrubbed(): void {
    this.journalIs = 'whole';
    this.durable.isDamaged = false;
  }

  /** Copies the disk, even while a process has it open. */
  copy(): Copy {
    const { rollbacks, damagedFiles: damaged } = this;
    return { files: this.files.copy(), durable: this.durable.copy(), damaged, rollbacks };
  }

  rollBack({ files, durable, damaged }: Copy): void {
    this.rollbacks += 1;
    this.wasReverted ||= files !== EMPTY_FOLDER;
    this.journalIs = durable.isDamaged ? 'damaged' : 'whole';
    this.files.rollBack(files);
    this.durable = durable.copy();
    this.damaged.clear();
    for (const path of damaged) this.damaged.set(path, this.files.has(path) ? this.files.get(path) : new VirtualFile());
  }

  /** Moves the data aside with the real code (src/store/journal/set-aside.ts), and then discards what was moved. */
  async setAside(place: string, history: boolean): Promise<void> {
    this.files.rollBack(EMPTY_FOLDER, await setAside(diskOf(this.files), place, history));
    this.durable = new Durable();
    this.journalIs = 'whole';
    this.rollbacks += 1;
  }

  /**
   * Rolls back a single file or folder to its state in a copy.
   * @returns false, without changing anything, if the server could not detect this rollback, for example because the whole disk was rolled
   * back after the copy was made
   */
  rollBackPart({ files, rollbacks }: Copy, path: string): boolean {
    if (rollbacks !== this.rollbacks || !this.mayDamageJournal) return false;
    this.files.rollBack(files, path);
    this.journalIs = 'damaged';
    this.durable.isDamaged = true;
    this.wasReverted = true;
    return true;
  }

  /**
   * Damages the file at `path`, or a random file in that folder, even while a process has it open.
   * @param how a number in [0, 1) that chooses between a flipped bit, a zeroed sector, an unreadable page, truncation and deletion
   * @param within the byte range to which the damage is confined. If the chosen kind of damage would exceed it, a bit is flipped instead
   * @returns a description; undefined if there is no file
   */
  damage(path: string, how: number, within?: Extent): string | undefined {
    const paths = this.files.paths(path).filter((one) => this.files.get(one).size > 0);
    const hit = paths[randomInt(this.random, 0, paths.length)];
    if (hit === undefined) return undefined;
    const file = this.files.get(hit);
    if (hit.startsWith('journal/') || hit === LAST_WRITE_MARKER) {
      this.journalIs = 'damaged';
      this.durable.isDamaged = true;
    } else this.damaged.set(hit, file);
    const { from, to } = within ?? { from: 0, to: file.size };
    const at = randomInt(this.random, from, to);
    const page = at - (at % PAGE_BYTES);
    const sector = at - (at % SECTOR_BYTES);
    const zeroed = [Math.max(from, sector), Math.min(to, sector + SECTOR_BYTES)] as const;
    if (how >= 0.8 && from === 0 && to === file.size) {
      this.files.rollBack(EMPTY_FOLDER, hit);
      return `${hit} is removed`;
    }
    if (how >= 0.6 && to === file.size) {
      file.cut(at);
      return `${hit} is cut at ${at}`;
    }
    if (how >= 0.4 && page >= from && Math.min(page + PAGE_BYTES, file.size) <= to) {
      file.badPages = [...file.badPages, page];
      return `${hit} is unreadable at ${page}`;
    }
    if (how >= 0.25 && file.read(zeroed[0], zeroed[1] - zeroed[0]).some((byte) => byte !== 0)) {
      file.zero(...zeroed);
      return `${hit} has zeros at ${zeroed[0]}`;
    }
    file.flip(this.random, at);
    return `${hit} has another bit at ${at}`;
  }

  /** Records a file that the server has never downloaded as damaged, so that the invariant checks expect the server to fetch it. */
  noteMissing(path: string): void {
    if (!this.files.has(path)) this.damaged.set(path, new VirtualFile());
  }

  /** Whether the file exists and is undamaged. */
  hasWhole(path: string): boolean {
    return this.files.has(path) && !this.isDamaged(path);
  }

  /** The paths at which this disk has the file, or an older or newer version of the same history segment. Ignores partial downloads. */
  versionsOf(path: string): readonly string[] {
    return this.files.paths().filter((one) => one === path || (areVersions(one, path) && !one.endsWith('.part')));
  }

  /** Whether a fault has damaged or removed the file and it is not replaced yet, or it is a segment that was corrupted in transit. */
  readonly isDamaged = (path: string): boolean => {
    if (!this.files.has(path)) return this.damaged.has(path);
    const file = this.files.get(path);
    if (this.damaged.get(path) === file) return true;
    if (!/^history\/\d+-\w+$/.test(path)) return false;
    if (!this.hashed.has(file)) this.hashed.set(file, hasItsHash(path, file));
    return !this.hashed.get(file);
  };

  /** Whether the file does not match the hash in its name although no fault on this disk touched it: it was damaged in transit. */
  arrivedDamaged(path: string): boolean {
    const file = this.files.has(path) && this.files.get(path);
    return file && this.damaged.get(path) !== file && !hasItsHash(path, file);
  }

  get damagedFiles(): readonly string[] {
    return [...new Set([...this.damaged.keys(), ...this.files.paths('history')])].filter(this.isDamaged);
  }

  // ---- Calls --------------------------------------------------------------------------------------------------------

  private run<Result>(process: VirtualProcess, call: DiskCall<Result>): Promise<Result> {
    // A write to the `last-write` marker file completes at once. It is so small that a killed process could not leave it unfinished.
    if (call.type === 'write' && call.path === LAST_WRITE_MARKER) return Promise.resolve(call.run());
    const { min, more } = call.type === 'sync' ? this.syncTime : OTHER_MS;
    return new Promise((resolve, reject) => {
      this.inFlight.add(call);
      this.scheduler.after(min + more * this.random.next(), () => {
        if (!process.isAlive) return;
        const isKilled = this.isKilledBy(call);
        if (isKilled && this.kill?.when === 'before') return process.kill();
        this.inFlight.delete(call);
        const answer = this.answerTo(call, resolve, reject);
        if (isKilled) process.kill();
        process.guard(answer)();
      });
    });
  }

  private get syncTime(): CallTime {
    return this.scheduler.nowMs < this.slow.untilMs ? this.slow : SYNC_MS;
  }

  private isKilledBy(call: DiskCall<unknown>): boolean {
    if (!this.kill || call.type === 'read' || this.kill.counts?.(call) === false) return false;
    this.kill.calls -= 1;
    return this.kill.calls <= 0;
  }

  /** Executes the call. @returns a function that reports the result to the process */
  private answerTo<Result>(
    call: DiskCall<Result>,
    resolve: (result: Result) => void,
    reject: (error: unknown) => void,
  ): () => void {
    const { failure } = this;
    if (failure && (call.type === 'write' || call.type === 'sync')) {
      this.failure = undefined;
      this.note(`${call.type} of ${call.path} fails: ${failure}`);
      call.breakOff(this.random, 'failed');
      return () => reject(Object.assign(new Error(`${failure}: ${call.type}`), { code: failure }));
    }
    if (call.type === 'sync') this.note(`synced: ${call.path}`);
    try {
      const result = call.run();
      for (const path of this.damaged.keys()) if (this.hasWhole(path)) this.damaged.delete(path);
      return () => resolve(result);
    } catch (error) {
      if (isUnreadable(error)) this.note(`cannot read ${call.path}`);
      return () => reject(error);
    }
  }
}

export function hasItsHash(path: string, file: VirtualFile): boolean {
  return path.endsWith(createHash('sha256').update(file.read(0, file.size)).digest('hex').slice(0, 32));
}

/** Whether two paths are versions of one segment. A rewritten segment has a new hash in its name, but the same log position. */
function areVersions(path: string, other: string): boolean {
  return path.startsWith('history/') && path.split('-')[0] === other.split('-')[0];
}
