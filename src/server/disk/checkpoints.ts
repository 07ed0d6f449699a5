/**
 * Takes checkpoints: at certain rounds, writes everything since the last checkpoint to files, and truncates the log:
 *
 *   1. a segment of the history: all events since then (store/history/segment.ts)
 *   2. after an `erase` entry, segments are rewritten without the deleted content (store/history/erasing.ts)
 *   3. a snapshot: the chat state and the list of all segments (snapshot-file.ts). Only the parts of the state that
 *      changed are written (snapshot-parts.ts). It counts only after it was read back
 *
 * The log alone determines when a checkpoint is due and what its files contain, so all servers write identical files. One is due
 * whenever the total size of all rounds passes a multiple of `snapshotBytes`. A round's size is that of its value, or more if it
 * caused much work. Snapshots store the total, so counting resumes after a restart. A checkpoint is also due at each erasure. Its
 * segment is then not full, and is merged with those of later checkpoints.
 *
 * Files are written in small steps while the server keeps serving. Two snapshots are kept, so that a peer that is slightly behind
 * can still fetch the rounds it lacks. No snapshot from before the last erasure is kept.
 *
 * A segment is removed only if its replacement is on this disk and matches the hash in its name.
 */

import type { SnapshotWalk } from '../../chat/snapshot';
import { Erasure, type LastErasure, NEVER_ERASED } from '../../chat/state/erasure';
import { checkSnapshot, type Snapshot, snapshotChunks } from '../../store/data-folder/snapshot-file';
import { copiesOf, PART_COPIES, writeParts } from '../../store/data-folder/snapshot-parts';
import { rewrite, startOfMerge } from '../../store/history/erasing';
import type { History } from '../../store/history/history';
import { type Events, type SegmentInfo, writeSegment } from '../../store/history/segment';
import { call, type Work } from '../../store/journal/file-tasks';
import { type KeptFile, numberOf } from '../../store/journal/storage';
import type { ServerContext } from '../state/context';

const KEPT_SNAPSHOTS = 2;
/** How many snapshots in a row may be skipped when checkpoints come due faster than they can be written. */
const MAX_SKIPPED = 4;
/**
 * While a damaged file blocks the writing of checkpoints, only this many of the newest queued checkpoints keep their
 * copy of the chat state in memory. The snapshots of the others are skipped.
 */
const MAX_DUE = 8;
/**
 * A checkpoint is due once the rounds add up to a certain size. For that sum, each byte that a round delivers to
 * clients counts as this fraction of a byte, because events are smaller on disk than on the wire.
 */
const WORK_SHARE = 1 / 2;

/** Delay before trying again to remove files that may still have deleted text. */
const CLEANUP_RETRY_MS = 2000;

/** A checkpoint that is due, with everything needed to write its files. */
interface Checkpoint {
  /** The checkpoint covers all rounds below this one. */
  readonly round: number;
  readonly position: number;
  readonly size: number;
  /** Iterates over the state for the snapshot; undefined if this checkpoint's snapshot is skipped. */
  walk: SnapshotWalk | undefined;
  /** The events since the previous checkpoint; undefined if there are none, or once they are written. */
  events: Events | undefined;
  /** Whether the checkpoint is due because the log has grown enough, and not only because of an erasure or a request. */
  readonly isFull: boolean;
  /** The event position of the previous checkpoint that was due to the log's size. */
  readonly since: number;
  /** The erasure that this checkpoint must carry out, if any. */
  readonly erasure: Erasure | undefined;
  readonly lastErasure: LastErasure;
}

interface Kept extends Pick<Snapshot, 'round' | 'file' | 'parts' | 'segments'> {
  readonly lastErasure: LastErasure;
  /** Whether all content deleted before `lastErasure` has been removed from the history segments that this snapshot lists. */
  readonly isErased: boolean;
}

function keptOf({ round, file, parts, segments, chat, owed }: Snapshot): Kept {
  return { round, file, parts, segments, lastErasure: chat.lastErasure, isErased: owed.length === 0 };
}

export class Checkpoints {
  /** The snapshots in the store, the oldest first. */
  private kept: readonly Kept[];
  /** The queue of checkpoints to write. The first is in progress. */
  private due: readonly Checkpoint[] = [];
  private skipped = 0;
  /** The total size of all rounds applied since the first one. */
  private size: number;
  /** The event position of the last checkpoint that was due to the log's size. */
  private since: number;
  /** The round of the last checkpoint that rewrote segments. */
  private rewrittenAt = 0;
  /** How many checkpoints are being written, including any that a peer's snapshot made obsolete but that are still running. */
  private writing = 0;
  private isCleaningUp = false;
  private cleanupAtMs = 0;
  /** The latest erasure of deleted text for which all older snapshots, which still contained that text, have been removed. */
  cleanedUp = NEVER_ERASED;
  /**
   * Whether deleted text may still be on disk after unused files were last removed. That happens if a history segment
   * is damaged, or if repairing it brought the text back.
   */
  hasUnerased = false;
  /** The round of the last checkpoint, whether it is written yet or not. */
  round: number;
  /**
   * Whether unused files are being removed right now. A restore from a peer's snapshot waits meanwhile, because that
   * snapshot might list one of those files.
   */
  removing = false;

  /**
   * @param keepsAll returns true while unused files must not be removed, because a restore or repair may still need
   * them
   */
  constructor(
    private readonly context: ServerContext,
    latest: Snapshot | undefined,
    private readonly keepsAll: () => boolean,
  ) {
    this.kept = latest ? [keptOf(latest)] : [];
    this.size = latest?.size ?? 0;
    this.round = latest?.round ?? 0;
    this.since = latest?.since ?? 0;
  }

  get latest(): Kept | undefined {
    return this.kept.at(-1);
  }

  /**
   * Whether so many checkpoints wait to be written that uploads must pause. The threshold is half that of
   * `isFarBehind`, which holds back posts, so that pausing uploads usually spares the posts.
   */
  get isBehind(): boolean {
    return this.areTooMany(2 * this.due.filter(({ isFull }) => isFull).length);
  }

  /** Whether checkpoints lag so far behind the log that this server must hold back its clients' posts (backpressure). */
  get isFarBehind(): boolean {
    return this.due.length > KEPT_SNAPSHOTS && this.areTooMany(this.due.filter(({ isFull }) => isFull).length);
  }

  /** Whether the unwritten history has reached twice the threshold of `isFarBehind`. This server then accepts no more rounds. */
  get isOverloaded(): boolean {
    return this.isFarBehind && this.areTooMany(this.due.filter(({ events, isFull }) => events && isFull).length / 2);
  }

  /**
   * Whether a checkpoint that erases deleted text is queued or being written. Returns false while a damaged file
   * blocks the checkpoints, because that may last for days.
   */
  get isErasing(): boolean {
    return this.due.some(({ erasure }) => erasure) && !this.context.files.isBackgroundBlocked;
  }

  /** Looks up a snapshot, part or segment by file name; undefined if it is no longer in use. */
  find(name: string): KeptFile | undefined {
    return [...this.filesInUse(), ...this.usedSegments()].find((file) => file.name === name);
  }

  /** The files that this server needs: the kept snapshots, their parts, and the segments of the current history. */
  filesInUse(): readonly KeptFile[] {
    return [...this.kept.flatMap(({ file, parts }) => [file, ...parts]), ...this.context.history.segments];
  }

  /**
   * Call after each applied round. Starts a checkpoint if the log has grown enough, or if the round erases deleted text.
   * @param work the cost of applying and delivering the round, in bytes (chat/rules/work-budget.ts)
   * @param isRequested whether the round has a `checkpoint` entry
   */
  onApplied(round: number, bytes: number, work: number, erasure?: Erasure, isRequested = false): void {
    const { snapshotBytes, snapshotRounds } = this.context.options.limits.server;
    const before = this.size;
    // Each round has a minimum size, so that a snapshot is taken after `snapshotRounds` even if they are empty.
    this.size += Math.max(bytes, Math.ceil(WORK_SHARE * work)) + Math.ceil(snapshotBytes / snapshotRounds);
    const isFull = Math.floor(before / snapshotBytes) < Math.floor(this.size / snapshotBytes);
    if (!isFull && !erasure && !isRequested) return;
    const { chat, history } = this.context;
    const { position } = chat;
    const walk = chat.beginSnapshot();
    this.round = round + 1;
    const checkpoint = {
      round: this.round,
      position,
      size: this.size,
      walk,
      events: history.takeSegment(),
      isFull,
      since: this.since,
      erasure,
      lastErasure: chat.lastErasure,
    };
    if (isFull) this.since = position;
    this.due = [...this.due, checkpoint];
    if (this.due.length === 1) this.write(checkpoint);
    if (this.due.length > MAX_DUE) this.saveMemory();
    if (!this.isOverloaded) return;
    this.context.log('warn', 'the disk is too slow: pausing new rounds until more of the history is written');
  }

  /** Discards all local checkpoints, because the server's state was replaced by a peer's snapshot. */
  continueFrom(snapshot: Snapshot): void {
    this.kept = [keptOf(snapshot)];
    this.due = [];
    this.size = snapshot.size;
    this.round = snapshot.round;
    this.since = snapshot.since;
  }

  /** Uses a peer's snapshot and its segments in place of the local checkpoints that were due up to that round. */
  adopt(snapshot: Snapshot): void {
    if (snapshot.round < Math.max(this.latest?.round ?? 0, this.rewrittenAt)) return;
    const [first] = this.due;
    this.due = this.due.filter(({ round }) => round > snapshot.round);
    const owed = [...snapshot.owed.map((one) => new Erasure(one)), ...this.due.flatMap(({ erasure }) => erasure ?? [])];
    this.context.history.adopt(snapshot.segments, snapshot.position, owed);
    this.kept = [keptOf(snapshot)];
    const [next] = this.due;
    if (next && next !== first) this.write(next);
  }

  /** Removes files from before the last erasure if no checkpoint has done so, as after a restart or a restore from a peer. */
  cleanUp(nowMs: number): void {
    const isNew = this.cleanedUp.round !== (this.latest?.lastErasure.round ?? 0);
    const isDue = isNew || (this.hasUnerased && nowMs >= this.cleanupAtMs);
    if (!isDue || this.writing > 0 || this.isCleaningUp || !this.mayRemove) return;
    this.cleanupAtMs = nowMs + CLEANUP_RETRY_MS;
    this.isCleaningUp = true;
    this.context.files.run(
      () => this.removeUnused(),
      () => {
        this.isCleaningUp = false;
        if (this.due[0]) this.write(this.due[0]);
      },
    );
  }

  /**
   * Whether unused files may be removed. They must be kept during a restore or repair, and while this server is
   * missing committed rounds. A server that has lost snapshots or rounds may still have later history segments, which
   * look unused but could be the only intact copies in the cluster.
   */
  private get mayRemove(): boolean {
    return !this.keepsAll() && !this.context.view().hasGaps;
  }

  /**
   * Whether this many unwritten checkpoints are enough to slow down new writes. Returns false while a damaged file
   * blocks the checkpoints, because the chat must not be held up for the days that a repair may take.
   */
  private areTooMany(checkpoints: number): boolean {
    const { files, options } = this.context;
    const { snapshotBytes, waitingBytes } = options.limits.server;
    return checkpoints > KEPT_SNAPSHOTS && checkpoints * snapshotBytes >= waitingBytes && !files.isBackgroundBlocked;
  }

  /** Frees memory while a damaged file blocks a checkpoint: skips older queued snapshots, and writes queued events to disk. */
  private saveMemory(): void {
    for (const checkpoint of this.due.slice(1, -MAX_DUE)) checkpoint.walk = undefined;
    this.context.files.restartBackground();
  }

  private write(checkpoint: Checkpoint): void {
    const { history, files } = this.context;
    // The cleanup in progress would remove the new files. `cleanUp` calls this again when it finishes.
    if (this.isCleaningUp) return;
    this.writing += 1;
    files.run(
      () => this.filesOf(checkpoint, history),
      () => {
        this.writing -= 1;
        // This checkpoint is obsolete if the server has switched to a peer's snapshot while it was being written.
        if (this.due[0] !== checkpoint) return;
        this.due = this.due.slice(1);
        const [next] = this.due;
        if (next) this.write(next);
      },
    );
  }

  private *filesOf(checkpoint: Checkpoint, history: History): Work<void> {
    const { round, position, since } = checkpoint;
    // If a file is damaged, this work starts again from the beginning. Meanwhile the server may have continued from a
    // peer's snapshot.
    for (const one of this.due[0] === checkpoint ? this.due : []) {
      if (!one.events) continue;
      const segment = yield* writeSegment(one.events);
      if (this.due[0] !== checkpoint) return;
      history.onKept(segment);
      one.events = undefined;
    }
    if (this.due[0] !== checkpoint) return;
    const later = this.due.slice(1).map(({ erasure }) => erasure);
    const owed = history.owed.filter((erasure) => !later.includes(erasure));
    const start = checkpoint.isFull ? since : startOfMerge(history, since, position);
    const rewritten = yield* rewrite(history, owed, start, position);
    if (this.due[0] !== checkpoint) return;
    history.onRewritten(rewritten);
    if (owed.length + rewritten.replacements.length > 0) this.rewrittenAt = round;
    const { walk } = checkpoint;
    // Skip snapshots while many checkpoints are queued, but always skip two in a row. Consecutive snapshots alternate
    // between two copies of their part files. Skipping only one would make the two kept snapshots share a copy, so that
    // one damaged file could ruin both.
    const shouldSkip = this.due.length > (this.skipped % PART_COPIES === 0 ? KEPT_SNAPSHOTS : 1);
    if (!walk || (shouldSkip && this.skipped < MAX_SKIPPED)) this.skipped += 1;
    else {
      const segments = history.segments.filter(({ through }) => through <= position);
      const undone = owed.filter((erasure) => !rewritten.done.includes(erasure));
      yield* this.snapshotOf(checkpoint, walk, segments, undone);
    }
  }

  private *snapshotOf(
    checkpoint: Checkpoint,
    walk: SnapshotWalk,
    segments: readonly SegmentInfo[],
    undone: readonly Erasure[],
  ): Work<void> {
    const { round, position, size, isFull, lastErasure } = checkpoint;
    const since = isFull ? position : checkpoint.since;
    const head = { round, position, size, segments, since, owed: undone.map(({ stored }) => stored) };
    // The iterator over the state can be consumed only once. If a damaged file restarts this work, the snapshot is skipped.
    checkpoint.walk = undefined;
    const { snapshotBytes, snapshotPartBytes: partBytes } = this.context.options.limits.server;
    // Each part of a snapshot can be stored in two copies, and consecutive snapshots alternate between them. One
    // damaged file then cannot ruin both of the snapshots that are kept.
    const copy = Math.floor(size / snapshotBytes) % PART_COPIES;
    const earlier = this.latest?.parts ?? [];
    const parts = yield* writeParts(walk.image, { partBytes, copy, earlier });
    if (this.due[0] !== checkpoint) return;
    const file = yield* call('keep', 'snapshots', round, snapshotChunks(head, walk, parts));
    if (this.due[0] !== checkpoint) return;
    const problem = yield* checkSnapshot(file, parts);
    if (this.due[0] !== checkpoint) return;
    if (problem) {
      const text = `the new snapshot ${file.name} cannot be read back (${problem.bad}): the log is not truncated, and will keep growing; please report this bug`;
      this.context.log('error', text);
      return yield* this.removeUnused();
    }
    this.skipped = 0;
    const kept = { round, file, parts, segments, lastErasure, isErased: undone.length === 0 };
    const isAlike = (one: Kept) => one.round >= lastErasure.round && one.isErased === kept.isErased;
    this.kept = [...this.kept.filter(isAlike), kept].slice(-KEPT_SNAPSHOTS);
    yield* this.removeUnused();
    const [oldest] = this.kept;
    if (this.kept.length === KEPT_SNAPSHOTS && oldest) this.context.cut(oldest.round);
  }

  private *removeUnused(): Work<void> {
    if (!this.mayRemove) return;
    const { latest, writing } = this;
    this.removing = true;
    yield* call('removeOthers', 'snapshots', new Set(this.kept.map((one) => one.file.name)));
    yield* call('removeOthers', 'parts', new Set(this.kept.flatMap(({ parts }) => parts.flatMap(copiesOf))));
    const unreplaced = yield* this.unreplacedSegments();
    yield* call('removeOthers', 'history', new Set([...this.usedSegments().map(({ name }) => name), ...unreplaced]));
    this.removing = false;
    if (!latest || writing > 1) return;
    this.cleanedUp = latest.lastErasure;
    this.hasUnerased = !latest.isErased || unreplaced.length > 0;
  }

  /**
   * Finds the old history files that must be kept because their rewritten replacement is missing or damaged, and starts
   * repairing those replacements.
   */
  private *unreplacedSegments(): Work<readonly string[]> {
    const { history, files } = this.context;
    const stored = yield* call('names', 'history');
    const used = new Set(this.usedSegments().map(({ name }) => name));
    const unused = stored.filter((name) => !used.has(name));
    const unreplaced: string[] = [];
    for (const { name, after, through } of history.segments) {
      const replaced = unused.filter((file) => numberOf(file) >= after && numberOf(file) < through);
      if (replaced.length === 0 || (yield* call('hasItsHash', name))) continue;
      unreplaced.push(...replaced);
      files.onDamaged(name);
    }
    return unreplaced;
  }

  /** The segments in use, including those that only the older snapshot lists: running reads and peers may still need them. */
  private usedSegments(): readonly SegmentInfo[] {
    return [...this.kept.flatMap(({ segments }) => segments), ...this.context.history.segments];
  }
}
