/**
 * Keeps the index of the search up with the history (ADR 40). It gives the index one task at a time:
 *
 *   of another log, or has missed an erasure ─▶ clear       an erasure is due ─▶ erase
 *   the history has more ─▶ add                             otherwise ─▶ check, until all is checked
 *
 * Lines are added every few seconds at most: not during a flood of posts, and not while only a few wait, so that the index's thread of
 * a quiet chat can end. A search has them added at once.
 */
import { isOfFile } from '../../chat/attachments';
import type { StoredErasure } from '../../chat/erasure';
import type { Applied } from '../../chat/events';
import { SEARCHED } from '../../chat/kinds';
import { isBorn } from '../../chat/log-id';
import { type Block, blocksOfRuns, encodeBlocks, runsOf } from '../../store/history/block';
import { readBlocks } from '../../store/history/damage';
import { Events, type VolumeInfo } from '../../store/history/segment';
import { isIndex } from '../../store/history/targets';
import type { Work } from '../../store/journal/work';
import type { Find, IndexResult, IndexTask, Progress } from '../../store/search/tasks';
import type { ServerParts } from '../parts';

/** Events in one task, unless `endOfStep` needs more. A search waits for the task before it. */
const STEP_EVENTS = 4096;
/** A block with no more bytes than this for each of its messages goes to the index as it is. */
const DENSE_BYTES = 512;
/** The pause after the index has caught up, or has failed. Milliseconds. */
const PAUSE_MS = 5000;
/** Fewer events than this wait for more, or for a search. */
const FEW_EVENTS = 256;
/** With more events in a second, the processor is left to them. */
const FLOOD_EVENTS = 5000;
/** How long a search waits for an index that is being built, and for one that lacks only the latest lines. Milliseconds. */
const PATIENCE_MS = { far: 2000, near: 20_000 };
/** How many erasures are kept for an index that does not get to them. After that it is built again. */
const MAX_ERASURES = 16;

interface Waiting {
  readonly position: number;
  readonly sinceMs: number;
  readonly ask: () => void;
}

export class Indexer {
  /** undefined until the index has told it. */
  progress: Progress | undefined;
  private isChecked = false;
  private isBusy = false;
  private isReading = false;
  private addAtMs: number;
  private failedUntilMs = 0;
  private lastFailure = '';
  private second = { untilMs: 0, position: Number.POSITIVE_INFINITY, isFlood: false };
  /** Those that the index may not have done. `after`: the round of the one before. */
  private erasures: { readonly after: number; readonly round: number; readonly erasure: StoredErasure }[] = [];
  /** The volume that is being added: only what a search can find. */
  private volume: { readonly name: string; readonly blocks: readonly Block[] } | undefined;
  private waiting: readonly Waiting[] = [];
  private readonly running = new Map<number, (result: IndexResult) => void>();
  private lastTask = 0;

  constructor(
    private readonly parts: ServerParts,
    private readonly isServing: () => boolean,
  ) {
    this.addAtMs = this.nowMs() + PAUSE_MS;
  }

  /** Whether the index has nothing that was deleted before the erasure at this round. */
  hasErased(round: number): boolean {
    return round === 0 || (this.progress?.birth === this.parts.chat.birth && this.progress.erased >= round);
  }

  /** A round was applied. @param after the round of the last erasure before it */
  onApplied({ round, erasure }: Applied, after: number): void {
    if (erasure)
      this.erasures = [...this.erasures, { after, round: round + 1, erasure: erasure.stored }].slice(-MAX_ERASURES);
  }

  /** Searches once the index has all lines so far, or has had its time for that. @param make the task, when its time has come */
  find(make: () => Find, then: (result: IndexResult) => void): void {
    const { position } = this.parts.history;
    const ask = () => this.run(make(), then);
    this.waiting = [...this.waiting, { position, sinceMs: this.nowMs(), ask }];
    this.tick();
  }

  /** Whether an index with this progress is of this log, as far as the log has come here. */
  isOfThisLog({ birth, position, epoch, erased }: Progress): boolean {
    const { chat } = this.parts;
    const isAhead = position > chat.position || erased > chat.lastErasure.round;
    return birth === chat.birth && !isAhead && (position === 0 || chat.epochs.at(position) === epoch);
  }

  /** The result of a task that an `index` effect asked for. */
  onResult(id: number, result: IndexResult): void {
    const { progress, isChecked, failure } = result;
    const then = this.running.get(id);
    this.running.delete(id);
    this.progress = progress;
    // One check of the file is enough, though each new thread reports it as unchecked. After a failure it is checked again.
    this.isChecked = failure === undefined && (this.isChecked || isChecked);
    if (failure !== undefined) this.onFailure(failure);
    then?.(result);
    this.tick();
  }

  tick(): void {
    const nowMs = this.nowMs();
    const { position } = this.parts.history;
    if (nowMs >= this.second.untilMs)
      this.second = { untilMs: nowMs + 1000, position, isFlood: position - this.second.position > FLOOD_EVENTS };
    if (this.waiting.length > 0) this.release(nowMs);
    const task = this.isBusy || nowMs < this.failedUntilMs ? undefined : this.next(nowMs);
    if (!task) return;
    this.isBusy = true;
    this.run(task, () => {
      this.isBusy = false;
    });
  }

  private release(nowMs: number): void {
    const { progress, waiting } = this;
    const reached = progress && this.isOfThisLog(progress) ? progress.position : -1;
    // On a busy machine even one task takes seconds.
    const isNear = (position: number) =>
      nowMs >= this.failedUntilMs && (!progress || position - reached <= STEP_EVENTS);
    const isDue = ({ position, sinceMs }: Waiting) =>
      position <= reached || nowMs >= sinceMs + (isNear(position) ? PATIENCE_MS.near : PATIENCE_MS.far);
    this.waiting = waiting.filter((one) => !isDue(one));
    for (const { ask } of waiting.filter(isDue)) ask();
  }

  private next(nowMs: number): IndexTask | undefined {
    const { progress, parts } = this;
    const { birth, lastErasure, position } = parts.chat;
    if (!isBorn(birth)) return undefined;
    const isDue = this.waiting.length > 0 || (nowMs >= this.addAtMs && !this.second.isFlood);
    const hasWork = this.waiting.length > 0 || position - (progress?.position ?? 0) >= FEW_EVENTS;
    if (!progress) return (isDue && hasWork) || lastErasure.round > 0 ? { type: 'look' } : undefined;
    const clear = () =>
      ({ type: 'clear', progress: { birth, position: 0, epoch: '', erased: lastErasure.round } }) as const;
    if (progress.birth !== birth) return clear();
    if (progress.erased < lastErasure.round) {
      this.erasures = this.erasures.filter(({ round }) => round > progress.erased);
      const [first] = this.erasures;
      return first?.after === progress.erased ? { type: 'erase', erasure: first.erasure, round: first.round } : clear();
    }
    this.erasures = [];
    // After a start the index may be ahead, until the server has heard again which rounds are committed.
    if (!this.isOfThisLog(progress)) return this.isServing() && isDue ? clear() : undefined;
    if (!isDue) return undefined;
    if (progress.position < position && hasWork) return this.nextMessages(progress.position, nowMs);
    return this.isChecked ? undefined : { type: 'check' };
  }

  /** @returns undefined: they have to be read first */
  private nextMessages(after: number, nowMs: number): IndexTask | undefined {
    const { history, chat } = this.parts;
    const source = history.sources.find(({ through }) => through > after) as VolumeInfo | Events;
    const all = source instanceof Events ? source.searchedAfter(after).filter(isOfRoom) : this.blocksOf(source);
    if (!all) return undefined;
    const left = all.filter(({ last }) => last > after);
    const position = Math.min(source.through, endOfStep(left, Math.max(after, source.after)));
    const blocks = encodeBlocks(left.filter((block) => block.position <= position).flatMap(searchedPartOf));
    if (position === source.through) this.volume = undefined;
    if (position === history.position && this.isChecked) this.addAtMs = nowMs + PAUSE_MS;
    const erasures = history.owed.map(({ stored }) => stored);
    return { type: 'add', blocks, position, epoch: chat.epochs.at(position), erasures };
  }

  /** A volume that is written again gets another name. So these blocks have nothing that is erased and no longer owed. */
  private blocksOf(info: VolumeInfo): readonly Block[] | undefined {
    if (this.volume?.name === info.name) return this.volume.blocks;
    if (this.isReading) return undefined;
    const onRead = (blocks: readonly Block[] = []) => {
      this.isReading = false;
      this.volume = { name: info.name, blocks };
    };
    // The volume may be gone by the time that a damaged one is read again.
    const reading = () => readRooms(this.parts.history.volumes.filter(({ name }) => name === info.name));
    this.isReading = true;
    if (!this.parts.files.read(reading, onRead, onRead)) this.isReading = false;
    return undefined;
  }

  /** The first failure may be damage, and then the new index works. So only one that comes again is followed by a pause. */
  private onFailure(failure: string): void {
    if (failure === this.lastFailure) this.failedUntilMs = this.nowMs() + PAUSE_MS;
    else this.parts.send({ type: 'log', level: 'warn', text: `builds the index of the search again: ${failure}` });
    this.lastFailure = failure;
  }

  private run(task: IndexTask, then: (result: IndexResult) => void): void {
    this.lastTask += 1;
    this.running.set(this.lastTask, then);
    this.parts.send({ type: 'index', id: this.lastTask, task });
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }
}

/**
 * The last position of the next task. A task carries whole blocks, and if events alternate between many rooms, each block spans
 * many steps. So the task is extended until it completes half of those blocks by size, and few of them are sent twice.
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

/** Leaves out events that no search finds, such as nick changes. Most blocks are dense with messages, and are not even decoded. */
function searchedPartOf(block: Block): readonly Block[] {
  if (block.bytes <= DENSE_BYTES * (block.messages - block.messagesBefore)) return [block];
  const runs = runsOf(block);
  const searched = runs.filter(({ kind }) => SEARCHED.has(kind));
  return searched.length === runs.length ? [block] : blocksOfRuns(searched);
}

function isOfRoom({ room }: Block): boolean {
  return !isIndex(room) && !isOfFile(room);
}

function* readRooms(volumes: readonly VolumeInfo[]): Work<readonly Block[]> {
  const blocks: Block[] = [];
  for (const info of volumes)
    yield* readBlocks(info, (block) => isOfRoom(block) && blocks.push(...searchedPartOf(block)));
  return blocks;
}
