/**
 * Reports this server's disk events to the admins (ADR 72). A disk event is a loss of data, a disk that was reverted to
 * an older state, or a repair. Each event is described in a sentence, saved in the data folder so that it survives a
 * restart, and proposed repeatedly until it is in the replicated log.
 */

import type { Entry, Open } from '../../chat/api/commands';
import { DiskEvents, openDiskEvents, REPAIR_SHOWN_MS } from '../../chat/features/alerts/disk-events';
import type { Applied } from '../../chat/state/applied';
import { Digest } from '../../chat/values/digest';
import {
  type DiskEvent,
  diskEventsIn,
  encodeDiskEvent,
  formatSpan,
  isAboutLastCopy,
} from '../../chat/values/disk-events';
import { REPAIR_EPOCH } from '../../chat/values/epochs';
import type { HardState } from '../../paxos/effects';
import { encodeEntry } from '../../protocol/wire/batch';
import { checkSegments, lostMessagesOf, summaryOfLost } from '../../store/data-folder/examine';
import type { StoredServer } from '../../store/data-folder/load';
import { openSnapshot } from '../../store/data-folder/snapshot-file';
import { isSegment } from '../../store/history/copying';
import { call, unlessDamaged } from '../../store/journal/file-tasks';
import type { ServerContext } from '../state/context';
import type { Checkpoints } from './checkpoints';

/** If committed rounds are still missing this many milliseconds after the start, the server logs advice for the operator. */
const GAP_MS = 10_000;
/**
 * The ID prefix of the disk event which reports that the disks of all servers were reverted to an older state. The
 * servers notice this only when a client connects that has seen more events than the log has.
 */
const REVERT_OF_ALL = 'revert of all ';

export class DiskEventReports {
  /**
   * The disk events that are not in the log yet. An event which says that a quarantined file may be the last copy of
   * lost data stays here longer, until an admin acknowledges it. Erasures spare the file while the event is listed
   * here. The log alone would not protect it, because after a restart an erasure may resume before the event is
   * replayed.
   */
  private pending: readonly DiskEvent[];
  /** The current content of the file `incidents`, which preserves `pending` across a restart. */
  private note: string;
  private dueMs = 0;
  /**
   * The names of the history segments of which no server has an intact copy. `survey` says whether the messages that
   * were lost with them still have to be counted.
   */
  private readonly lost = new Set<string>();
  private survey: 'done' | 'due' | 'running' = 'done';
  private surveyedAtMs = 0;
  /** Whether a snapshot or one of its parts is damaged, and no server has a copy. */
  private wantsCheckpoint = false;
  /** The position and log time of the last event when this process started, and the wall-clock time of that start. */
  private start = { position: 0, time: 0, wallMs: 0 };
  /** Describes the committed rounds that were missing from the disk at the start; undefined once they have been fetched. */
  private gap: { readonly text: string; warnAtMs: number } | undefined;
  private incarnation: number;

  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Checkpoints,
    { incidents, gap, log }: StoredServer,
  ) {
    this.pending = diskEventsIn(incidents);
    this.note = incidents ?? '';
    this.incarnation = log?.state.incarnation ?? 0;
    if (gap) this.gap = { text: gap, warnAtMs: context.nowMs() + GAP_MS };
  }

  /** Records where the log ended at the start. Call this once the stored rounds have been applied. */
  onStarted(): void {
    const { chat, options, log } = this.context;
    this.start = { position: chat.position, time: chat.time, wallMs: options.clock.wallMs() };
    if (this.gap) log('warn', `${this.gap.text}: fetching what is missing from the other servers`);
  }

  /** The disk events that no admin has acknowledged, including those that are not in the log yet. */
  get open(): readonly DiskEvent[] {
    const { chat, logClock } = this.context;
    return [...openDiskEvents(chat, logClock.now.monotonicTime), ...this.unlogged()];
  }

  /**
   * Whether this server's quarantine folder, where damaged files are set aside, may hold the only remaining copy of
   * data that the cluster has lost. An erasure of deleted text must then leave that folder alone.
   */
  get hasLastCopy(): boolean {
    return this.pending.some(isAboutLastCopy);
  }

  /**
   * Logs and counts a repair. Only a server's first repair of each day is reported to the admins.
   * @param what the description of the repair, which follows the words "server N"
   */
  onRepair(what: string): void {
    const { options, counters, log } = this.context;
    const day = Math.floor(options.clock.wallMs() / REPAIR_SHOWN_MS);
    const text = `server ${options.id} ${what}`;
    counters.repairs += 1;
    log('warn', text);
    this.add({ id: `repair ${options.id} ${day}`, kind: 'repair', text });
  }

  /** Call when no server can supply a damaged file. */
  onLost(name: string): void {
    if (isSegment({ name })) {
      // The damage to a file can spread, so count its lost messages again once per cycle of the scrubber (scrubber.ts).
      const isStale =
        this.context.nowMs() - this.surveyedAtMs >= (this.context.options.scrubMs ?? Number.POSITIVE_INFINITY);
      if (!this.lost.has(name) || isStale) this.survey = 'due';
      this.lost.add(name);
      return;
    }
    this.wantsCheckpoint = true;
    this.onRepair(`found ${name} damaged, and replaces it with a new snapshot`);
  }

  /** Reports a revert if a client has seen more events than the log has, which proves that all servers were rolled back. */
  onApplied(entries: readonly Entry[], { opened }: Applied): void {
    const { options } = this.context;
    for (const { assignment, refusal } of opened) {
      if (refusal?.code !== 'log-rolled-back' || !assignment.startsWith(options.instance)) continue;
      const open = entries.find((entry) => entry.type === 'open' && entry.assignment === assignment);
      if (open?.type === 'open') this.onSeenMore(open);
    }
  }

  private onSeenMore({ key, position }: Open): void {
    const { chat } = this.context;
    const device = chat.credentialWithKey(key);
    const epochs = chat.epochs.list.filter(({ from }) => from <= position).slice(-2);
    const epoch = epochs.at(-1);
    // Ignore unusable devices, and rollbacks caused by `synod verify --repair`, which has already reported what it
    // lost.
    if (!device || !chat.isUsable(device) || !epoch || epochs.some(({ id }) => id.startsWith(REPAIR_EPOCH))) return;
    // After a revert, clients that saw the old log keep reconnecting for weeks, and must not each cause a report. Once
    // an admin has acknowledged a revert, report another only if the events that the client has seen conflict with a
    // part of the log (an epoch) that began after this process started.
    const isSinceStart = epoch.from > this.start.position;
    const known = isSinceStart ? this.open : [...chat.table(DiskEvents).rows(), ...this.pending];
    if (known.some(({ id }) => id.startsWith(REVERT_OF_ALL))) return;
    const seen = `a device of ${chat.nickOf(device.owner)} has seen ${position - epoch.from + 1} later messages and other events`;
    const span = isSinceStart ? formatSpan(this.start.time, this.start.wallMs) : 'after that copy was made';
    const undone = 'Removals of people, devices and tokens in that time are undone, and so is making a room private';
    const text = `the chat was rolled back to an older copy of its data: ${seen}. What was written ${span} is lost. ${undone}: repeat them`;
    this.report({ id: `${REVERT_OF_ALL}${epoch.id}`, kind: 'revert', text });
  }

  tick(nowMs: number): void {
    const { chat, options, files, propose } = this.context;
    if (nowMs < this.dueMs) return;
    this.dueMs = nowMs + options.limits.server.retryMs;
    this.watchGap(nowMs);
    if (this.survey === 'due') this.surveyLoss();
    const logged = chat.table(DiskEvents);
    this.pending = this.pending.filter((one) =>
      isAboutLastCopy(one) ? !logged.get(one.id)?.isAcknowledged : !logged.has(one.id),
    );
    const note = this.pending.map(encodeDiskEvent).join('');
    if (note !== this.note) files.runOnce(call('writeNote', 'incidents', note || undefined), () => {});
    this.note = note;
    const entries: Entry[] = this.unlogged().map((diskEvent) => ({ type: 'incident', ...diskEvent }));
    // The checkpoint is proposed only once. If the proposal is lost, the scrubber finds the damaged snapshot again.
    if (this.wantsCheckpoint) entries.push({ type: 'checkpoint' });
    this.wantsCheckpoint = false;
    propose(entries.map(encodeEntry));
  }

  /**
   * Reports a wiped or reverted disk. Call this with each new Paxos state: the incarnation number changes when the
   * peers remember more about this server than its own disk does.
   */
  onState({ standing, incarnation }: HardState): void {
    const { options } = this.context;
    if (incarnation === this.incarnation || options.scrubMs === undefined) return;
    this.incarnation = incarnation;
    // The text is in the past tense, because it is still shown after the server has recovered.
    if (standing === 'recovering' && incarnation > 0)
      this.onRepair('lost its data, and began to fetch them from the others');
    if (standing !== 'outdated') return;
    const text = `the disk of server ${options.id} was reverted to an older state. The server gets what it lacks from the others`;
    this.report({ id: `revert of ${options.id} ${incarnation}`, kind: 'revert', text });
  }

  private watchGap(nowMs: number): void {
    const { gap, context } = this;
    if (gap && !context.view().hasGaps) {
      this.gap = undefined;
      this.onRepair(`has fetched from the others what its disk had lost: ${gap.text}`);
    } else if (gap && nowMs >= gap.warnAtMs && context.state() !== 'restoring') {
      gap.warnAtMs = Number.POSITIVE_INFINITY;
      const advice =
        'start all the other servers. If no server has that round of the log, continue with synod backup --without-majority (docs/how-to/recover.md)';
      context.log(
        'error',
        `this server cannot vote until another one sends round ${context.view().committed}: ${advice}`,
      );
    }
  }

  /** Reads the whole history to count the messages that cannot be read, and reports the loss. */
  private surveyLoss(): void {
    this.survey = 'running';
    this.surveyedAtMs = this.context.nowMs();
    const { checkpoints } = this;
    const survey = function* () {
      const snapshot = checkpoints.latest && (yield* unlessDamaged(openSnapshot(checkpoints.latest.file)));
      if (!snapshot || 'bad' in snapshot) return undefined;
      const check = yield* checkSegments(snapshot);
      const names = check.damaged.map(({ name }) => name);
      return { names, salvageable: check.salvageable, lost: summaryOfLost(lostMessagesOf(snapshot, check)) };
    };
    this.context.files.run(survey, (found) => {
      if (this.survey === 'running') this.survey = 'done';
      const { files, history } = this.context;
      const isLost = (name: string) => files.isLost(name) || found?.names.includes(name);
      const names = history.segments.map(({ name }) => name).filter(isLost);
      if (names.length === 0) return;
      const what = names.every((name) => found?.names.includes(name)) ? found?.lost : 'some of the latest messages';
      const where = names.length === 1 ? `${names[0]} is` : `${names.length} files of the history are`;
      const text = `${where} damaged or missing, and no server has a good copy. What cannot be read: ${what}`;
      this.report({ id: `loss ${new Digest().row([...names, found?.salvageable ?? 0]).hex()}`, kind: 'loss', text });
    });
  }

  private report(diskEvent: DiskEvent): void {
    if (this.add(diskEvent)) this.context.log('error', diskEvent.text);
  }

  /** Queues a disk event for the log, unless it is queued or logged already. @returns whether it was new */
  private add(diskEvent: DiskEvent): boolean {
    const isKnown =
      this.pending.some(({ id }) => id === diskEvent.id) || this.context.chat.table(DiskEvents).has(diskEvent.id);
    if (!isKnown) {
      this.pending = [...this.pending, diskEvent];
      this.dueMs = 0;
    }
    return !isKnown;
  }

  private unlogged(): readonly DiskEvent[] {
    return this.pending.filter(({ id }) => !this.context.chat.table(DiskEvents).has(id));
  }
}
