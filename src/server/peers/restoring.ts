/**
 * Fetches from peers the files that this server lacks. There are two cases:
 *
 * - The server lost its data, or is so far behind that its peers no longer have the rounds that it lacks. Then it continues from
 *   a peer's snapshot:
 *
 *     behind ─▶ latest snapshot ─▶ its parts, then segments ─▶ latest snapshot ─▶ … until a peer still has the rounds
 *                                                                                 after it ─▶ continue from there
 * - One of its files is damaged. The server fetches that file again while it keeps serving. If the peers have since rewritten the
 *   file without deleted messages, the server fetches their latest snapshot in the same way, for its list of segments.
 *
 * Files that are already on disk are not fetched again: the hash in a file's name verifies its content.
 */

import { areSameLog } from '../../chat/values/log-id';
import { backoff } from '../../lib/backoff';
import type { FileInfo, LatestSnapshot } from '../../protocol/wire/peer';
import { openSnapshot, partsOf, type Snapshot } from '../../store/data-folder/snapshot-file';
import { isSegment } from '../../store/history/copying';
import { rebuildDirectory } from '../../store/history/damage';
import type { Checkpoints } from '../disk/checkpoints';
import type { DiskEventReports } from '../disk/disk-event-reports';
import type { ServerContext } from '../state/context';
import { Fetching, Sources } from './fetching';

/** How long to wait before asking a peer again that had no newer snapshot, as a multiple of the request timeout. */
const BACKOFF_TIMEOUTS = 6;
/** If no peer has an intact copy of a file, the pause between attempts doubles each time, up to this many milliseconds. */
const MAX_PAUSE_MS = 600_000;

interface Job {
  /** How many rounds this server had committed when the restore began; undefined if it only repairs a damaged history file. */
  readonly committed: number | undefined;
  /** Peers whose latest snapshot does not help: it is too old, or it needs a history file that no peer can supply. */
  readonly useless: Set<number>;
  /** Whether all peers are being asked for their snapshots a second time, because none of them had a usable one the first time. */
  isSecondPass: boolean;
  /** The outstanding request for a peer's latest snapshot, if any. */
  requested: { readonly peer: number; readonly atMs: number } | undefined;
  /** The snapshot whose files are being fetched, and the peer that offered it. */
  file: FileInfo | undefined;
  offeredBy: number;
  snapshot: Snapshot | undefined;
  /** The files that have not arrived yet: parts of the snapshot until it is opened, and then its segments. */
  readonly missing: Set<string>;
  /** The segments of which no peer could supply an intact copy. */
  readonly refused: Set<string>;
}

/** A damaged file that is being fetched again. */
interface Damage {
  readonly file: FileInfo;
  /** When to retry the fetch, on the monotonic clock; undefined while a fetch is running. */
  againAtMs: number | undefined;
  /** Whether none, some or all of the peers have replied that they do not have the file. */
  refusedBy: 'nobody' | 'some' | 'all';
  pauseMs: number;
}

export class Restoring {
  private job: Job | undefined;
  readonly sources: Sources;
  readonly fetching: Fetching;
  /** The damaged files, by name. */
  private readonly damaged = new Map<string, Damage>();
  private readonly rebuilding = new Set<string>();
  /** The files that the current restore has downloaded so far, by name. */
  private readonly fetched = new Map<string, FileInfo>();

  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Checkpoints,
    private readonly diskEvents: Pick<DiskEventReports, 'onRepair' | 'onLost'>,
  ) {
    const { id, servers } = context.options;
    this.sources = new Sources(servers.filter((peer) => peer !== id));
    this.fetching = new Fetching(
      context,
      this.sources,
      (name) => this.isForJob(name) || this.fetched.has(name) || checkpoints.find(name) !== undefined,
      (file) => this.onFetched(file),
      (file, isCertain) => this.onGone(file, isCertain),
    );
  }

  /** Whether this server is so far behind that it is restoring its state from a peer's snapshot. */
  get active(): boolean {
    return this.job?.committed !== undefined;
  }

  /** The progress of the restore from a peer's snapshot, 0 to 1000; undefined if none is running. */
  get permille(): number | undefined {
    if (this.job?.committed === undefined) return undefined;
    return this.job.snapshot ? Math.floor(1000 * this.fetching.share) : 0;
  }

  /**
   * Whether the removal of unused files must wait. During a restore, fetched files look unused, because no local
   * snapshot lists them yet. And if an erasure removed a segment while it is being rebuilt, the rebuilt copy would
   * bring its deleted text back.
   */
  get keepsAll(): boolean {
    return this.job !== undefined || this.rebuilding.size > 0;
  }

  /** Looks up a file that was fetched but is not in use yet. Peers may request it, since it could be the only intact copy. */
  find(name: string): FileInfo | undefined {
    return this.fetched.get(name);
  }

  /** Starts a restore from a snapshot, because `peer` no longer has the rounds that this server lacks. */
  start(peer: number): void {
    // A server must not write to its data folder until its peers have recorded that it exists (paxos/identity.ts).
    if (this.active || this.context.view().standing === 'new') return;
    this.context.log('info', `this server is too far behind: asking server ${peer} for a snapshot`);
    this.findSnapshot(this.begin(this.context.view().committed), peer);
  }

  /** Starts fetching a replacement for a damaged or missing file. */
  repair(file: FileInfo): void {
    if (this.damaged.has(file.name)) return;
    if (this.sources.count === 0) return this.giveUp(file.name);
    this.damaged.set(file.name, { file, againAtMs: undefined, refusedBy: 'nobody', pauseMs: this.backoffMs });
    this.context.log('warn', `${file.name} is damaged or missing: fetching it from another server`);
    this.fetching.add([file]);
  }

  tick(): void {
    if (this.sources.count === 0 && this.damaged.size > 0) this.onAlone();
    const { job } = this;
    this.fetching.tick();
    if (!this.active) this.requestAgain();
    if (!job) return;
    // Cancel the snapshot download if the missing rounds or the damaged files have arrived by other means.
    const isOver = this.active ? this.context.view().committed > (job.committed ?? 0) : this.damaged.size === 0;
    if (isOver) return this.stop();
    const { requestTimeoutMs } = this.context.options.limits.paxos;
    if (job.requested && job.requested.atMs <= this.context.nowMs() - 2 * requestTimeoutMs)
      this.backOff(job, job.requested.peer);
    if (!job.file || (job.snapshot && job.missing.size === 0)) this.findSnapshot(job);
  }

  onLatestSnapshot(from: number, { round, logFrom, file }: LatestSnapshot): void {
    const { job } = this;
    if (!job || job.requested?.peer !== from) return;
    job.requested = undefined;
    if (!file || !this.isUseful(job, round, file)) this.onNoBetterSnapshot(job, from);
    else if (job.snapshot && (job.file?.name === file.name || logFrom <= job.snapshot.round)) {
      this.complete(job, job.snapshot, from);
    } else {
      job.file = file;
      job.offeredBy = from;
      job.snapshot = undefined;
      this.fetching.add([file]);
    }
  }

  private begin(committed: number | undefined): Job {
    const nothing = { requested: undefined, file: undefined, offeredBy: 0, snapshot: undefined };
    if (this.job) this.forgetFiles();
    this.job = {
      committed,
      useless: new Set(),
      isSecondPass: false,
      ...nothing,
      missing: new Set(),
      refused: new Set(),
    };
    return this.job;
  }

  /** Ends the download of a peer's snapshot, because that snapshot is installed or no longer needed. */
  private stop(): void {
    this.job = undefined;
    this.fetched.clear();
    this.forgetFiles();
  }

  /** Cancels the downloads that belong to a peer's snapshot. Downloads that repair damaged files continue. */
  private forgetFiles(): void {
    this.fetching.stop();
    const requested = [...this.damaged.values()].filter(({ againAtMs }) => againAtMs === undefined);
    this.fetching.add(requested.map(({ file }) => file));
  }

  /** Ends all repairs of damaged files when the last peer has left the cluster, since nobody can supply the files any more. */
  private onAlone(): void {
    const names = [...this.damaged.keys()];
    this.damaged.clear();
    this.stop();
    for (const name of names) {
      if (this.checkpoints.find(name)) this.giveUp(name);
      else this.onRepaired(name);
    }
  }

  private requestAgain(): void {
    for (const damage of this.damaged.values()) {
      if (damage.againAtMs === undefined || damage.againAtMs > this.context.nowMs()) continue;
      damage.againAtMs = undefined;
      this.fetching.add([damage.file]);
    }
  }

  /** Installs the snapshot, now that it and all its segments are on disk. */
  private complete(job: Job, snapshot: Snapshot, from: number): void {
    // If the snapshot was fetched only to replace a damaged segment, wait until this server has itself committed the
    // rounds before the snapshot. It is not far behind, so that takes little time.
    if (job.committed === undefined && this.context.view().committed < snapshot.round) return this.backOff(job, from);
    this.stop();
    this.context.restored(snapshot);
    // Restart the work that was waiting for a damaged file. If that work still needs the file, the file is fetched
    // again.
    for (const name of this.damaged.keys()) {
      this.onRepaired(name);
      const isReplaced = !snapshot.segments.some((segment) => segment.name === name);
      if (isReplaced) this.diskEvents.onRepair(`found ${name} damaged, and has fetched a newer file`);
    }
    for (const file of snapshot.segments) if (job.refused.has(file.name)) this.repair(file);
  }

  private onFetched(file: FileInfo): void {
    if (this.damaged.has(file.name)) {
      this.onRepaired(file.name);
      this.diskEvents.onRepair(`found ${file.name} damaged, and has repaired it from the others`);
    }
    this.job?.refused.delete(file.name);
    if (this.job) this.onArrived(this.job, file);
  }

  private onArrived(job: Job, file: FileInfo): void {
    this.fetched.set(file.name, file);
    if (job.file?.name === file.name) return this.fetchParts(job, job.file);
    if (!job.file || !job.missing.delete(file.name) || job.missing.size > 0) return;
    if (job.snapshot) this.findSnapshot(job);
    else this.open(job, job.file);
  }

  private fetchParts(job: Job, file: FileInfo): void {
    this.context.files.runOnce(partsOf(file), (parts = []) => {
      if (this.job !== job || job.file !== file || job.snapshot) return;
      for (const { name } of parts) job.missing.add(name);
      this.fetching.add(parts);
      if (parts.length === 0) this.open(job, file);
    });
  }

  private open(job: Job, file: FileInfo): void {
    this.context.files.runOnce(openSnapshot(file), (opened = { bad: 'it is damaged' }) => {
      if (this.job !== job || job.file !== file) return;
      const isOther = !('bad' in opened) && !areSameLog(opened.chat, this.context.chat);
      const snapshot = isOther ? { bad: 'it does not continue the log of this server' } : opened;
      if ('bad' in snapshot) {
        this.context.log('warn', `cannot use ${file.name}: ${snapshot.bad}`);
        job.file = undefined;
        // Back off from this peer, which may be running another version.
        return this.backOff(job, job.offeredBy);
      }
      const refusals = this.active ? [] : snapshot.segments.map(({ name }) => this.damaged.get(name)?.refusedBy);
      if (refusals.includes('all') || refusals.includes('some')) {
        job.file = undefined;
        // A peer's snapshot cannot repair a damaged file if it lists that very file. Ask this peer again later, unless
        // all peers have said that they lack the file.
        return refusals.includes('all') ? this.onUseless(job, job.offeredBy) : this.backOff(job, job.offeredBy);
      }
      // When catching up, skip a peer's snapshot once if it needs a segment that no peer could supply, because another
      // peer's snapshot may not need that segment.
      const wouldLoseData = snapshot.segments.some(({ name }) => job.refused.has(name) && !this.fetched.has(name));
      if (wouldLoseData && !job.useless.has(job.offeredBy)) {
        job.file = undefined;
        return this.onUseless(job, job.offeredBy);
      }
      // The peer's segments still contain deleted text. If they end up unused, remove them without waiting for a
      // checkpoint.
      if (snapshot.owed.length > 0) this.checkpoints.hasUnerased = true;
      job.snapshot = snapshot;
      job.missing.clear();
      // Skip the segments that were already fetched for an earlier snapshot during this restore. Verifying their hashes
      // again could take so long that the current snapshot would be outdated too.
      const lacking = snapshot.segments.filter(({ name }) => !this.fetched.has(name) || this.damaged.has(name));
      for (const { name } of lacking) job.missing.add(name);
      this.fetching.add(lacking);
      if (job.missing.size === 0) this.findSnapshot(job);
    });
  }

  private isForJob(name: string): boolean {
    return this.job !== undefined && (this.job.file?.name === name || this.job.missing.has(name));
  }

  /** Handles a file that no peer supplies, typically because the peers have replaced it with a newer one. */
  private onGone(file: FileInfo, isCertain: boolean): void {
    const { job } = this;
    const damage = this.damaged.get(file.name);
    if (damage) this.onRefused(damage, isCertain);
    if (!job || !this.isForJob(file.name)) return;
    if (isCertain && this.active && isSegment(file)) {
      // One failed fetch does not prove that the segment is lost: a peer may have replaced it, which only that peer's
      // snapshot shows. So ask every peer for its snapshot first.
      const isLost = job.refused.has(file.name) && this.sources.areAllIn([...job.useless]);
      // Continue catching up with what is readable of the lost segment. Waiting for it would keep this server from ever
      // voting again.
      if (isLost) return this.onArrived(job, file);
      job.refused.add(file.name);
      job.useless.clear();
    }
    this.forgetFiles();
    job.file = undefined;
    job.snapshot = undefined;
    job.missing.clear();
  }

  private onRefused(damage: Damage, isCertain: boolean): void {
    const { name } = damage.file;
    // Only a segment needs repair. A damaged snapshot is replaced by a new one.
    if (!isSegment(damage.file) && this.checkpoints.find(name)) this.diskEvents.onLost(name);
    if (!this.context.history.segments.some((segment) => segment.name === name)) return this.onRepaired(name);
    damage.refusedBy = isCertain ? 'all' : 'some';
    // Peers that have sent damaged copies are not asked for anything until their backoff ends. Wait at least that long
    // before fetching the file again. Otherwise they would always be in backoff, and none could be asked for a
    // snapshot.
    damage.pauseMs = isCertain ? backoff(damage.pauseMs, MAX_PAUSE_MS) : this.backoffMs;
    damage.againAtMs = this.context.nowMs() + damage.pauseMs;
    if (!this.job) this.findSnapshot(this.begin(undefined));
  }

  /**
   * Whether a peer's snapshot helps. To catch up, it must be ahead of this server's log. To repair a damaged file, it must
   * differ from this server's latest snapshot and be at least as new.
   */
  private isUseful({ committed }: Job, round: number, file: FileInfo): boolean {
    if (committed !== undefined) return round > committed;
    const { latest } = this.checkpoints;
    return !latest || (round >= latest.round && file.name !== latest.file.name);
  }

  /**
   * Handles a peer that has no more useful snapshot to offer. If the goal is only to repair a damaged file, a snapshot
   * that is already downloaded is used, even if its sender has since dropped it: a repair does not need the rounds
   * that follow the snapshot.
   */
  private onNoBetterSnapshot(job: Job, peer: number): void {
    const arrived = !this.active && job.missing.size === 0 ? job.snapshot : undefined;
    if (arrived && this.isUseful(job, arrived.round, arrived.file)) this.complete(job, arrived, peer);
    else this.onUseless(job, peer);
  }

  /**
   * Records that a peer's snapshot does not help. Once all peers were asked twice without success, the damaged files
   * that none of them has are declared lost.
   */
  private onUseless(job: Job, peer: number): void {
    this.backOff(job, peer);
    job.useless.add(peer);
    if (job.committed !== undefined || !this.sources.areAllIn([...job.useless])) return;
    const lacking = [...this.damaged].flatMap(([name, { refusedBy }]) => (refusedBy === 'all' ? name : []));
    // Ask all peers a second time, because one pass can miss a snapshot that replaces the damaged file. For example,
    // peer A answers that it has none, then copies one from peer B, and B loses its disk before it is asked.
    if (!job.isSecondPass && lacking.some((name) => !this.context.files.isLost(name))) {
      job.isSecondPass = true;
      return job.useless.clear();
    }
    this.stop();
    for (const name of lacking) this.giveUp(name);
  }

  /**
   * Handles a damaged file that no peer can supply. For a history segment, this first tries to rebuild the segment's
   * directory (its table of contents) locally, and declares the segment lost only if that fails. Erasures skip lost
   * segments. If servers declared a segment lost first and rebuilt it later, each at a different time, their erasures
   * would write different files.
   */
  private giveUp(name: string): void {
    const { history, files } = this.context;
    const segment = history.segments.find((one) => one.name === name);
    if (!segment || files.isLost(name)) return this.onLost(name);
    if (this.rebuilding.has(name)) return;
    this.rebuilding.add(name);
    files.salvage(rebuildDirectory(segment), (isRebuilt) => {
      this.rebuilding.delete(name);
      if (!isRebuilt) return this.onLost(name);
      this.onRepaired(name);
      this.diskEvents.onRepair(`found ${name} damaged, and has rebuilt its directory`);
    });
  }

  /** Marks the file as lost, so that work continues without it. Fetching it is still retried periodically. */
  private onLost(name: string): void {
    const text = `${name} is damaged or missing, and no other server has it: its messages cannot be read; run synod verify`;
    if (!this.context.files.isLost(name) && isSegment({ name })) this.context.log('warn', text);
    this.diskEvents.onLost(name);
    this.context.files.onLost(name);
  }

  private onRepaired(name: string): void {
    this.damaged.delete(name);
    this.context.files.onRepaired(name);
  }

  private findSnapshot(job: Job, peer = this.sources.next(this.context.nowMs(), [])): void {
    // Wait while unused files are being removed, because the peer's snapshot might list one of them.
    if (job.requested || peer === undefined || this.checkpoints.removing) return;
    job.requested = { peer, atMs: this.context.nowMs() };
    this.context.send({ type: 'request', to: peer, message: { type: 'FindSnapshot' } });
  }

  private backOff(job: Job, peer: number): void {
    job.requested = undefined;
    this.sources.backOff(peer, this.context.nowMs(), this.backoffMs);
  }

  private get backoffMs(): number {
    return BACKOFF_TIMEOUTS * this.context.options.limits.paxos.requestTimeoutMs;
  }
}
