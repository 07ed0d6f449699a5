/**
 * Keeps the search index up to date with the history (ADR 40). The index is given one task at a time:
 *
 *   index is of another log, or missed an erasure ─▶ clear     an erasure is due ─▶ erase
 *   the history has newer events ─▶ add                        otherwise ─▶ check, until all is checked
 *
 * Messages are indexed at most every few seconds, and not during a flood of posts. Indexing also waits while only a few
 * messages are new, so that the index thread of a quiet chat can exit. A search triggers indexing at once.
 */

import { SEARCHED } from '../../chat/api/event-kinds';
import type { Applied } from '../../chat/state/applied';
import type { StoredErasure } from '../../chat/state/erasure';
import { isOfFile } from '../../chat/values/attachments';
import { hasLogId } from '../../chat/values/log-id';
import { type Block, blocksOfRuns, encodeBlocks, runsOf } from '../../store/history/block';
import { readBlocks } from '../../store/history/damage';
import { Events, type SegmentInfo } from '../../store/history/segment';
import { isIndex } from '../../store/history/target-index';
import type { Work } from '../../store/journal/file-tasks';
import type { Find, IndexResult, IndexTask, Progress } from '../../store/search/tasks';
import type { ServerContext } from '../state/context';

/**
 * The number of events in one indexing task, unless `endOfStep` extends the task. It is small because a search has to
 * wait for the running task.
 */
const STEP_EVENTS = 4096;
/**
 * A history block with at most this many bytes per message consists almost entirely of messages. It is passed to the
 * search index as it is, without filtering out the events that are not searchable.
 */
const DENSE_BYTES = 512;
/** The pause after the index has caught up, or has failed. Milliseconds. */
const PAUSE_MS = 5000;
/** Indexing is postponed while fewer events than this are waiting, unless there is a search. */
const FEW_EVENTS = 256;
/** Above this many events per second, indexing pauses to leave the CPU to the posts. */
const FLOOD_EVENTS = 5000;
/** How long a search waits for the index to catch up, depending on whether the index is far behind or nearly current. */
const INDEX_TIMEOUT_MS = { far: 2000, near: 20_000 };
/** How many erasures of deleted text may wait to be applied to the search index. With more, the index is rebuilt instead. */
const MAX_ERASURES = 16;
/** While the index is catching up, its progress is logged this often. */
const REPORT_MS = 10_000;

interface Waiting {
  readonly position: number;
  readonly sinceMs: number;
  readonly start: () => void;
}

export class Indexer {
  /** The index's progress; undefined until its first report. */
  progress: Progress | undefined;
  private isChecked = false;
  private isBusy = false;
  private isReading = false;
  private addAtMs: number;
  private failedUntilMs = 0;
  /**
   * When the progress of building the index is next logged, and whether any progress has been logged yet. Just after
   * the server starts, the first report is logged without delay.
   */
  private report: { readonly atMs: number; readonly isShown: boolean } | undefined = { atMs: 0, isShown: false };
  private lastFailure = '';
  private second = { untilMs: 0, position: Number.POSITIVE_INFINITY, isFlood: false };
  /** The erasures that the index may not have applied yet. `after` is the round of the preceding erasure. */
  private erasures: { readonly after: number; readonly round: number; readonly erasure: StoredErasure }[] = [];
  /** The searchable blocks of the segment that is being indexed. */
  private segment: { readonly name: string; readonly blocks: readonly Block[] } | undefined;
  private waiting: readonly Waiting[] = [];
  private readonly running = new Map<number, (result: IndexResult) => void>();
  private lastTask = 0;

  constructor(
    private readonly context: ServerContext,
    private readonly isServing: () => boolean,
  ) {
    this.addAtMs = this.context.nowMs() + PAUSE_MS;
  }

  /** Whether the index has applied the erasure at this round, and so contains nothing deleted before it. */
  hasErased(round: number): boolean {
    return round === 0 || (this.progress?.logId === this.context.chat.logId && this.progress.erased >= round);
  }

  /** Queues the round's erasure, if any, for the index. @param after the round of the previous erasure */
  onApplied({ round, erasure }: Applied, after: number): void {
    if (erasure)
      this.erasures = [...this.erasures, { after, round: round + 1, erasure: erasure.stored }].slice(-MAX_ERASURES);
  }

  /**
   * Runs a search once the index has caught up with the history, or after a timeout.
   * @param make builds the search task; it is called only when the search starts
   */
  find(make: () => Find, then: (result: IndexResult) => void): void {
    const { position } = this.context.history;
    const start = () => this.run(make(), then);
    this.waiting = [...this.waiting, { position, sinceMs: this.context.nowMs(), start }];
    this.tick();
  }

  /** Whether an index with this progress was built from a prefix of this server's log. */
  isOfThisLog({ logId, position, epoch, erased }: Progress): boolean {
    const { chat } = this.context;
    const isAhead = position > chat.position || erased > chat.lastErasure.round;
    return logId === chat.logId && !isAhead && (position === 0 || chat.epochs.at(position) === epoch);
  }

  /** Handles the result of the search index operation that an `index` effect requested. */
  onResult(id: number, result: IndexResult): void {
    const { progress, isChecked, failure } = result;
    const then = this.running.get(id);
    this.running.delete(id);
    this.progress = progress;
    // Remember that the index file was verified, because a restarted index thread forgets it. Verify again after a failure.
    this.isChecked = failure === undefined && (this.isChecked || isChecked);
    if (failure !== undefined) this.onFailure(failure);
    then?.(result);
    this.tick();
  }

  tick(): void {
    const nowMs = this.context.nowMs();
    const { position } = this.context.history;
    if (nowMs >= this.second.untilMs)
      this.second = { untilMs: nowMs + 1000, position, isFlood: position - this.second.position > FLOOD_EVENTS };
    if (this.waiting.length > 0) this.release(nowMs);
    const task = this.isBusy || nowMs < this.failedUntilMs ? undefined : this.next(nowMs);
    if (!task) return;
    this.isBusy = true;
    this.run(task, () => {
      this.isBusy = false;
      if (task.type === 'add' && this.progress?.position === task.position) this.maybeReport(task.hasMore);
    });
  }

  private maybeReport(hasMore: boolean): void {
    const { context, progress } = this;
    const nowMs = context.nowMs();
    this.report ??= { atMs: nowMs + REPORT_MS, isShown: false };
    if (hasMore ? nowMs >= this.report.atMs : this.report.isShown) {
      const percent = hasMore ? Math.floor((100 * (progress?.position ?? 0)) / context.history.position) : 100;
      context.log('info', `building the search index: ${percent} %`);
      this.report = { atMs: nowMs + REPORT_MS, isShown: true };
    }
    if (!hasMore) this.report = undefined;
  }

  private release(nowMs: number): void {
    const { progress, waiting } = this;
    const reached = progress && this.isOfThisLog(progress) ? progress.position : -1;
    // If the index is nearly up to date, let the search wait longer for it to catch up, because on a busy machine even
    // the one remaining indexing task can take seconds.
    const isNear = (position: number) =>
      nowMs >= this.failedUntilMs && (!progress || position - reached <= STEP_EVENTS);
    const isDue = ({ position, sinceMs }: Waiting) =>
      position <= reached || nowMs >= sinceMs + (isNear(position) ? INDEX_TIMEOUT_MS.near : INDEX_TIMEOUT_MS.far);
    this.waiting = waiting.filter((one) => !isDue(one));
    for (const { start } of waiting.filter(isDue)) start();
  }

  private next(nowMs: number): IndexTask | undefined {
    const { progress, context } = this;
    const { logId, lastErasure, position } = context.chat;
    if (!hasLogId(logId)) return undefined;
    const isDue = this.waiting.length > 0 || (nowMs >= this.addAtMs && !this.second.isFlood);
    const hasWork = this.waiting.length > 0 || position - (progress?.position ?? 0) >= FEW_EVENTS;
    if (!progress) return (isDue && hasWork) || lastErasure.round > 0 ? { type: 'look' } : undefined;
    const clear = () =>
      ({ type: 'clear', progress: { logId, position: 0, epoch: '', erased: lastErasure.round } }) as const;
    if (progress.logId !== logId) return clear();
    if (progress.erased < lastErasure.round) {
      this.erasures = this.erasures.filter(({ round }) => round > progress.erased);
      const [first] = this.erasures;
      return first?.after === progress.erased ? { type: 'erase', erasure: first.erasure, round: first.round } : clear();
    }
    this.erasures = [];
    // Clear a mismatched index only once this server has caught up: just after a restart, a valid index may be ahead of the log.
    if (!this.isOfThisLog(progress)) return this.isServing() && isDue ? clear() : undefined;
    if (!isDue) return undefined;
    if (progress.position < position && hasWork) return this.nextMessages(progress.position, nowMs);
    return this.isChecked ? undefined : { type: 'check' };
  }

  /** The task that indexes the next events after position `after`; undefined while their segment is still being read. */
  private nextMessages(after: number, nowMs: number): IndexTask | undefined {
    const { history, chat } = this.context;
    const source = history.sources.find(({ through }) => through > after) as SegmentInfo | Events;
    const all = source instanceof Events ? source.searchedAfter(after).filter(isOfRoom) : this.blocksOf(source);
    if (!all) return undefined;
    const left = all.filter(({ last }) => last > after);
    const position = Math.min(source.through, endOfStep(left, Math.max(after, source.after)));
    const blocks = encodeBlocks(left.filter((block) => block.position <= position).flatMap(searchedPartOf));
    if (position === source.through) this.segment = undefined;
    if (position === history.position && this.isChecked) this.addAtMs = nowMs + PAUSE_MS;
    const erasures = history.owed.map(({ stored }) => stored);
    const hasMore = history.position - position >= FEW_EVENTS;
    return { type: 'add', blocks, after, hasMore, position, epoch: chat.epochs.at(position), erasures };
  }

  /**
   * Returns the searchable blocks of a history segment; undefined while they are being loaded. They are cached by file
   * name, which is safe because a rewritten segment gets a new name.
   */
  private blocksOf(info: SegmentInfo): readonly Block[] | undefined {
    if (this.segment?.name === info.name) return this.segment.blocks;
    if (this.isReading) return undefined;
    const onRead = (blocks: readonly Block[] = []) => {
      this.isReading = false;
      this.segment = { name: info.name, blocks };
    };
    // Look the segment up on each attempt: it may have been replaced by the time a read of a damaged file is retried.
    const reading = () => readRooms(this.context.history.segments.filter(({ name }) => name === info.name));
    this.isReading = true;
    if (!this.context.files.read(reading, onRead, () => onRead())) this.isReading = false;
    return undefined;
  }

  /**
   * Handles a failure of the search index. Indexing pauses only if the same failure repeats, because a first failure
   * may be due to a damaged index file, and rebuilding the index fixes that.
   */
  private onFailure(failure: string): void {
    if (failure === this.lastFailure) this.failedUntilMs = this.context.nowMs() + PAUSE_MS;
    else this.context.log('warn', `rebuilding the search index: ${failure}`);
    this.lastFailure = failure;
    this.report = { atMs: 0, isShown: true };
  }

  private run(task: IndexTask, then: (result: IndexResult) => void): void {
    this.lastTask += 1;
    this.running.set(this.lastTask, then);
    this.context.send({ type: 'index', id: this.lastTask, task });
  }
}

/**
 * Returns the event position at which the next indexing task ends. A history block that extends past that position has
 * to be sent to the index again with the following task. To limit such repeats, the task grows beyond `STEP_EVENTS`
 * until at least half of its blocks, measured in bytes, end within it.
 */
function endOfStep(blocks: readonly Block[], after: number): number {
  const end = after + STEP_EVENTS;
  const begun = blocks.filter(({ position }) => position <= end).sort((a, b) => a.last - b.last);
  let half = begun.reduce((sum, { bytes }) => sum + bytes, 0) / 2;
  for (const { bytes, last } of begun) {
    half -= bytes;
    if (half <= 0) return Math.max(end, last);
  }
  return end;
}

/** Strips unsearchable events, such as nick changes, from a block. A block of mostly messages is kept whole, to save decoding. */
function searchedPartOf(block: Block): readonly Block[] {
  if (block.bytes <= DENSE_BYTES * (block.messages - block.messagesBefore)) return [block];
  const runs = runsOf(block);
  const searched = runs.filter(({ kind }) => SEARCHED.has(kind));
  return searched.length === runs.length ? [block] : blocksOfRuns(searched);
}

function isOfRoom({ room }: Block): boolean {
  return !isIndex(room) && !isOfFile(room);
}

function* readRooms(segments: readonly SegmentInfo[]): Work<readonly Block[]> {
  const blocks: Block[] = [];
  for (const info of segments)
    yield* readBlocks(info, (block) => isOfRoom(block) && blocks.push(...searchedPartOf(block)));
  return blocks;
}
