/**
 * Gets files from peers that this server lacks. There are two cases:
 *
 * - It lost its memory, or is so far behind that its peers no longer have the rounds that it misses. Then it continues
 *   from a peer's snapshot:
 *
 *     behind ─▶ latest snapshot ─▶ all volumes in its list ─▶ latest snapshot ─▶ … until a peer still has the rounds
 *                                                                                after it ─▶ continue from there
 * - One of its own files is damaged. It gets that file again while it serves. If the peers have written it again without
 *   deleted lines, and no longer have the old one, this server takes their latest snapshot in the same way, for its list.
 *
 * Files that are here already are not fetched again: their names prove that they are right.
 */
import { areOfOneLog } from '../../chat/log-id';
import type { FileInfo, FilePiece, LatestSnapshot } from '../../protocol/wire/peer';
import { openSnapshot, type Snapshot } from '../../store/data-folder/snapshot-file';
import type { Checkpoints } from '../disk/checkpoints';
import type { ServerParts } from '../parts';
import { Fetching, Sources } from './fetching';

/** A peer without a newer snapshot is asked again after this many question timeouts. */
const REST_TIMEOUTS = 6;

interface Job {
  /** The number of rounds committed here when the job began; undefined: no rounds are missing, only a volume is. */
  readonly committed: number | undefined;
  /** Peers whose latest snapshot does not help. */
  readonly useless: Set<number>;
  /** The peer that was asked for its latest snapshot, and when; undefined: nobody. */
  asked: { readonly peer: number; readonly atMs: number } | undefined;
  /** The snapshot whose files are being fetched, and the peer that named it. */
  file: FileInfo | undefined;
  namedBy: number;
  snapshot: Snapshot | undefined;
  /** The names of the volumes that are not here yet. */
  readonly missing: Set<string>;
}

/** A damaged file that is being fetched again. */
interface Damage {
  readonly file: FileInfo;
  /** When to ask the peers again, on the monotonic clock; undefined: they are being asked. */
  againAtMs: number | undefined;
  /** The peers that said that they do not have it. */
  refusedBy: 'nobody' | 'some' | 'all';
}

export class Restoring {
  private job: Job | undefined;
  readonly sources: Sources;
  private readonly fetching: Fetching;
  /** By the names of the files. */
  private readonly damaged = new Map<string, Damage>();
  /** The files that the job has got so far, by name. */
  private readonly fetched = new Map<string, FileInfo>();

  constructor(
    private readonly parts: ServerParts,
    private readonly checkpoints: Checkpoints,
  ) {
    const { id, servers } = parts.options;
    this.sources = new Sources(servers.filter((peer) => peer !== id));
    this.fetching = new Fetching(
      parts,
      this.sources,
      (file) => this.onFetched(file),
      (file, isCertain) => this.onGone(file, isCertain),
    );
  }

  /** Whether this server lacks so much that it continues from a peer's snapshot. */
  get active(): boolean {
    return this.job?.committed !== undefined;
  }

  /** How much has arrived, 0 to 1000; undefined if nothing is being restored. */
  get permille(): number | undefined {
    if (this.job?.committed === undefined) return undefined;
    return this.job.snapshot ? Math.floor(1000 * this.fetching.share) : 0;
  }

  /** A file that this server has got and does not use yet. Its sender's copy may have been damaged since. */
  find(name: string): FileInfo | undefined {
    return this.fetched.get(name);
  }

  /** Starts a job. This peer said that it no longer has the rounds that are missing here. */
  start(peer: number): void {
    // A server without an incarnation may not write yet.
    if (this.active || this.parts.view().standing === 'new') return;
    this.parts.send({ type: 'log', level: 'info', text: `too far behind: asks server ${peer} for a snapshot` });
    this.findSnapshot(this.begin(this.parts.view().committed), peer);
  }

  /** One of this server's files is damaged or missing. */
  mend(file: FileInfo): void {
    if (this.damaged.has(file.name)) return;
    if (this.sources.count === 0) return this.giveUp(file.name);
    this.damaged.set(file.name, { file, againAtMs: undefined, refusedBy: 'nobody' });
    const text = `${file.name} is damaged or missing: gets it from another server`;
    this.parts.send({ type: 'log', level: 'warn', text });
    this.fetching.add([file]);
  }

  tick(): void {
    const { job } = this;
    this.fetching.tick();
    if (!this.active) this.askAgain();
    if (!job) return;
    // A peer still had what was missing.
    const isOver = this.active ? this.parts.view().committed > (job.committed ?? 0) : this.damaged.size === 0;
    if (isOver) return this.stop();
    const { questionTimeoutMs } = this.parts.options.limits.paxos;
    if (job.asked && job.asked.atMs <= this.nowMs() - 2 * questionTimeoutMs) this.setAside(job, job.asked.peer);
    if (!job.file || (job.snapshot && job.missing.size === 0)) this.findSnapshot(job);
  }

  onLatestSnapshot(from: number, { round, logFrom, file }: LatestSnapshot): void {
    const { job } = this;
    if (!job || job.asked?.peer !== from) return;
    job.asked = undefined;
    if (!file || !this.isNews(job, round, file)) this.onUseless(job, from);
    else if (job.snapshot && (job.file?.name === file.name || logFrom <= job.snapshot.round)) {
      this.complete(job, job.snapshot, from);
    } else {
      job.file = file;
      job.namedBy = from;
      job.snapshot = undefined;
      this.fetching.add([file]);
    }
  }

  onPiece(from: number, piece: FilePiece): void {
    this.fetching.onPiece(from, piece);
  }

  private begin(committed: number | undefined): Job {
    const nothing = { asked: undefined, file: undefined, namedBy: 0, snapshot: undefined };
    if (this.job) this.forgetFiles();
    this.checkpoints.keepsAll = true;
    this.job = { committed, useless: new Set(), ...nothing, missing: new Set() };
    return this.job;
  }

  /** The server continues from the snapshot, or does not need it any more. */
  private stop(): void {
    this.job = undefined;
    this.checkpoints.keepsAll = false;
    this.fetched.clear();
    this.forgetFiles();
  }

  /** Only fetches damaged files from here on. */
  private forgetFiles(): void {
    this.fetching.stop();
    const asked = [...this.damaged.values()].filter(({ againAtMs }) => againAtMs === undefined);
    this.fetching.add(asked.map(({ file }) => file));
  }

  private askAgain(): void {
    for (const damage of this.damaged.values()) {
      if (damage.againAtMs === undefined || damage.againAtMs > this.nowMs()) continue;
      damage.againAtMs = undefined;
      this.fetching.add([damage.file]);
    }
  }

  /** Everything is here. */
  private complete(job: Job, snapshot: Snapshot, from: number): void {
    // The rounds before it will be here soon.
    if (job.committed === undefined && this.parts.view().committed < snapshot.round) return this.setAside(job, from);
    this.stop();
    this.parts.restored(snapshot);
    // Work that waits for a damaged file starts again. If it still needs the file, that is fetched again.
    for (const name of this.damaged.keys()) this.onMended(name);
  }

  private onFetched(file: FileInfo): void {
    if (this.damaged.has(file.name)) this.onMended(file.name);
    const { job } = this;
    if (!job) return;
    this.fetched.set(file.name, file);
    if (job.file?.name === file.name) return this.open(job, file);
    if (job.missing.delete(file.name) && job.missing.size === 0) this.findSnapshot(job);
  }

  private open(job: Job, file: FileInfo): void {
    this.parts.files.runOnce(
      () => openSnapshot(file),
      (opened = { bad: 'it is damaged' }) => {
        if (this.job !== job || job.file !== file) return;
        const isOther = !('bad' in opened) && !areOfOneLog(opened.chat, this.parts.chat);
        const snapshot = isOther ? { bad: 'it does not continue the log of this server' } : opened;
        if ('bad' in snapshot) {
          this.parts.send({ type: 'log', level: 'warn', text: `cannot use ${file.name}: ${snapshot.bad}` });
          job.file = undefined;
          // The peer may run another version.
          return this.setAside(job, job.namedBy);
        }
        const refusals = this.active ? [] : snapshot.volumes.map(({ name }) => this.damaged.get(name)?.refusedBy);
        if (refusals.includes('all') || refusals.includes('some')) {
          job.file = undefined;
          // A peer that was silent may have the volume. Then this snapshot helps later, and nothing is given up.
          return refusals.includes('all') ? this.onUseless(job, job.namedBy) : this.setAside(job, job.namedBy);
        }
        job.snapshot = snapshot;
        job.missing.clear();
        for (const { name } of snapshot.volumes) job.missing.add(name);
        this.fetching.add(snapshot.volumes);
        if (job.missing.size === 0) this.findSnapshot(job);
      },
    );
  }

  /** No peer sends this file. Peers remove files when they have newer ones. */
  private onGone(file: FileInfo, isCertain: boolean): void {
    const { job } = this;
    const damage = this.damaged.get(file.name);
    if (damage) this.onRefused(damage, isCertain);
    if (!job || !(job.file?.name === file.name || job.missing.has(file.name))) return;
    this.forgetFiles();
    job.file = undefined;
    job.snapshot = undefined;
    job.missing.clear();
  }

  private onRefused(damage: Damage, isCertain: boolean): void {
    const { name } = damage.file;
    // Without a snapshot nothing is missing: there is another one, and soon the next.
    if (!this.parts.history.volumes.some((volume) => volume.name === name)) return this.onMended(name);
    damage.refusedBy = isCertain ? 'all' : 'some';
    damage.againAtMs = this.nowMs() + this.restMs;
    if (!this.job) this.findSnapshot(this.begin(undefined));
  }

  /** Whether the snapshot is ahead of this server, or, if only a volume is missing, has another list than the one here. */
  private isNews({ committed }: Job, round: number, file: FileInfo): boolean {
    if (committed !== undefined) return round > committed;
    const { latest } = this.checkpoints;
    return !latest || (round >= latest.round && file.name !== latest.file.name);
  }

  /** The peer's latest snapshot does not help. */
  private onUseless(job: Job, peer: number): void {
    this.setAside(job, peer);
    job.useless.add(peer);
    if (job.committed !== undefined || job.useless.size < this.sources.count) return;
    this.stop();
    for (const [name, { refusedBy }] of this.damaged) if (refusedBy === 'all') this.giveUp(name);
  }

  /** Goes on without the file, and asks for it again now and then. */
  private giveUp(name: string): void {
    const text = `${name} is damaged or missing, and no other server has it: its messages cannot be read; run synod verify`;
    if (this.parts.files.onLost(name)) this.parts.send({ type: 'log', level: 'warn', text });
  }

  private onMended(name: string): void {
    this.damaged.delete(name);
    this.parts.files.onMended(name);
  }

  private findSnapshot(job: Job, peer = this.sources.next(this.nowMs(), [])): void {
    // What is being removed might be a file that the snapshot names.
    if (job.asked || peer === undefined || this.checkpoints.removing) return;
    job.asked = { peer, atMs: this.nowMs() };
    this.parts.send({ type: 'ask', to: peer, message: { type: 'FindSnapshot' } });
  }

  /** Does not ask this peer for a while. */
  private setAside(job: Job, peer: number): void {
    job.asked = undefined;
    this.sources.rest(peer, this.nowMs(), this.restMs);
  }

  private get restMs(): number {
    return REST_TIMEOUTS * this.parts.options.limits.paxos.questionTimeoutMs;
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }
}
