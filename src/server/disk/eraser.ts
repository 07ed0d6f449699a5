/**
 * Makes sure that deleted text is erased from the disk, and tracks each server's progress (ADR 37).
 *
 *   leader         proposes `erase`, at most once in `erasePauseMs`
 *   each server    checkpoint: rewrites segments, takes a snapshot, removes older files (checkpoints.ts)
 *                  truncates the log there, rewrites the journal, deletes files that were set aside (`Storage.erase`)
 *                  erases the text from the search index (search/indexer.ts)
 *                  reports its progress to the others with its next digest
 */

import { type LastErasure, NEVER_ERASED } from '../../chat/state/erasure';
import { encodeEntry } from '../../protocol/wire/batch';
import type { StoredServer } from '../../store/data-folder/load';
import { call } from '../../store/journal/file-tasks';
import type { Indexer } from '../search/indexer';
import type { ServerContext } from '../state/context';
import type { Checkpoints } from './checkpoints';
import type { DiskEventReports } from './disk-event-reports';

export class Eraser {
  /** The latest erasure of deleted content that this server has completed on its disk. */
  private finished = NEVER_ERASED;
  /** For each server, the position up to which it is known to have erased all deleted content. */
  readonly positions = new Map<number, number>();
  /**
   * Whether the marker file `erased` says that the latest erasure (`finished`) is complete. If it does, a restarted
   * server does not repeat the removal of old files.
   */
  private isMarkedComplete = false;
  private isFinishing = false;
  /**
   * Whether the last erasure of deleted text left the quarantine folder in place, because a damaged file in it may be
   * the only remaining copy of lost data. The erasure is repeated once an admin has acknowledged the report of that
   * loss.
   */
  private hasSpared = false;
  private proposeAtMs = 0;
  /**
   * When an erasure of deleted text will truncate the log even though a lagging peer still needs those rounds;
   * undefined if no erasure is waiting for a peer.
   */
  private cutAtMs: number | undefined;

  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Checkpoints,
    private readonly indexer: Indexer,
    private readonly diskEvents: DiskEventReports,
    { snapshot, erased }: StoredServer,
  ) {
    const last = snapshot?.chat.lastErasure;
    if (!last || erased !== markOf(last) || snapshot.owed.length > 0) return;
    checkpoints.cleanedUp = this.finished = last;
    this.isMarkedComplete = true;
  }

  tick(nowMs: number): void {
    const { context, checkpoints, finished } = this;
    this.maybePropose(nowMs);
    checkpoints.cleanUp(nowMs);
    const isDue = checkpoints.cleanedUp.round > finished.round || (this.hasSpared && !this.diskEvents.hasLastCopy);
    if (isDue) this.maybeFinish(checkpoints.cleanedUp, nowMs);
    const { latest, hasUnerased } = checkpoints;
    if (hasUnerased && this.isMarkedComplete && !this.isFinishing) this.withdrawMarker();
    const isErased = latest?.isErased && !hasUnerased && !this.hasSpared && latest.lastErasure.round === finished.round;
    if (isErased && this.indexer.hasErased(finished.round)) this.positions.set(context.options.id, finished.position);
  }

  /** On the leader, proposes to erase deleted text from disk. Waits for the previous erasure, so that they cannot pile up. */
  private maybePropose(nowMs: number): void {
    const { chat, logClock, options, view, propose } = this.context;
    const { erasePauseMs, retryMs } = options.limits.server;
    if (chat.unerased.isEmpty || nowMs < this.proposeAtMs || this.checkpoints.isErasing) return;
    // Each erasure costs a snapshot, and edits are far more common than deletions. So if only edits have left old text
    // behind, wait twice as long to collect more of them.
    const isOfEdits = !chat.unerased.hasDeletions && chat.unerased.hasReplaced;
    const pauseMs = isOfEdits ? 2 * erasePauseMs : erasePauseMs;
    const isEarly = chat.lastErasure.round > 0 && logClock.now.monotonicTime < chat.lastErasure.monotonicTime + pauseMs;
    if (isEarly || view().role !== 'leader') return;
    this.proposeAtMs = nowMs + retryMs;
    propose([encodeEntry({ type: 'erase' })]);
  }

  /** Truncates the log and finishes the erasure. First waits briefly for lagging peers, which would otherwise need a snapshot. */
  private maybeFinish(erasure: LastErasure, nowMs: number): void {
    const { options, files, view, cut } = this.context;
    if (this.isFinishing) return;
    const { committed, peers } = view();
    this.cutAtMs ??= nowMs + options.limits.server.retryMs;
    const isNeeded = peers.some((peer) => peer.connected && peer.committed < erasure.round);
    if (committed < erasure.round || (isNeeded && nowMs < this.cutAtMs)) return;
    cut(erasure.round);
    this.isFinishing = true;
    const { hasLastCopy } = this.diskEvents;
    // An incomplete erasure stores a different marker, so that the server resumes it after a restart.
    const isComplete = !this.checkpoints.hasUnerased && !hasLastCopy;
    const mark = isComplete ? markOf(erasure) : `in part: ${markOf(erasure)}`;
    files.run(
      () => call('erase', erasure.round, mark, hasLastCopy),
      (isDone) => {
        this.isFinishing = false;
        if (!isDone) return;
        this.finished = erasure;
        this.isMarkedComplete = isComplete;
        this.hasSpared = hasLastCopy;
        this.cutAtMs = undefined;
      },
    );
  }

  /**
   * Deletes the marker of the finished erasure, so that the next start cleans up again. This is needed when files
   * fetched from a peer have brought deleted text back.
   */
  private withdrawMarker(): void {
    this.isMarkedComplete = false;
    this.isFinishing = true;
    this.context.files.runOnce(call('writeNote', 'erased'), () => {
      this.isFinishing = false;
    });
  }
}

/**
 * The content of the marker file that records a finished erasure. It includes a timestamp, because another log could
 * have an erasure at the same round.
 */
function markOf({ round, monotonicTime }: LastErasure): string {
  return `${round} ${monotonicTime}\n`;
}
