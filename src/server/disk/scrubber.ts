/**
 * Looks for damage before somebody needs the data (ADR 72). Each file in use is read once in a cycle, evenly spread over it, and
 * the position survives a restart. A damaged file is repaired as if a read had found it.
 */
import { call, type Work } from '../../store/journal/file-tasks';
import type { KeptFile } from '../../store/journal/storage';
import type { ServerContext } from '../state/context';
import type { Checkpoints } from './checkpoints';
import type { IncidentReports } from './incident-reports';

/** How often the journal's files and the latest snapshot are looked for. Until a deletion is noticed, a crash would lose them. */
const JOURNAL_MS = 1000;
/** How often in a cycle the whole journal is read. It is small, and has the only copy of the newest messages on this disk. */
const JOURNAL_READS = 24;

export class Scrubber {
  /** When each kind of work is due, on the monotonic clock; infinite while it runs. */
  private fileDueMs = 0;
  private journalDueMs = 0;
  private thoroughDueMs = 0;
  /** The last snapshot that was found missing, so that it is reported once. */
  private missingSnapshot = '';

  /** @param last the name of the file that was read last; '' if there is none */
  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Checkpoints,
    private readonly incidents: IncidentReports,
    private last: string,
  ) {}

  tick(nowMs: number): void {
    const { scrubMs } = this.context.options;
    if (scrubMs === undefined) return;
    if (nowMs >= this.journalDueMs) {
      this.scrubJournal(nowMs, scrubMs);
      this.lookForSnapshot();
    }
    if (nowMs >= this.fileDueMs) this.scrubFile(nowMs, scrubMs);
  }

  private scrubJournal(nowMs: number, cycleMs: number): void {
    const isThorough = nowMs >= this.thoroughDueMs;
    if (isThorough) this.thoroughDueMs = nowMs + cycleMs / JOURNAL_READS;
    this.journalDueMs = Number.POSITIVE_INFINITY;
    this.context.files.runOnce(call('scrubJournal', isThorough), (isRewritten) => {
      this.journalDueMs = this.context.nowMs() + JOURNAL_MS;
      if (isRewritten) this.incidents.onRepair('found its journal damaged or deleted, and has written it anew');
    });
  }

  /** A server cannot start without its snapshot, and can write a new one only while it runs. */
  private lookForSnapshot(): void {
    const name = this.checkpoints.latest?.file.name;
    if (name === undefined || name === this.missingSnapshot) return;
    this.context.files.runOnce(call('names', 'snapshots'), (names) => {
      if (names?.includes(name)) return;
      this.missingSnapshot = name;
      this.context.files.onDamaged(name);
    });
  }

  private scrubFile(nowMs: number, cycleMs: number): void {
    const { files } = this.context;
    const all = this.checkpoints.filesInUse().toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const file = all.find(({ name }) => name > this.last) ?? all[0];
    this.fileDueMs = file ? Number.POSITIVE_INFINITY : nowMs + JOURNAL_MS;
    if (!file) return;
    const share = file.bytes / all.reduce((sum, { bytes }) => sum + bytes, 0);
    files.runOnce(scrub(file), (found) => {
      [this.last, this.fileDueMs] = [file.name, nowMs + share * cycleMs];
      if (found === 'damaged') return files.onDamaged(file.name);
      if (found === 'rewritten') this.incidents.onRepair(`found ${file.name} damaged, and has written it anew`);
      // An operator may have put a lost file back.
      if (files.isLost(file.name)) files.onRepaired(file.name);
    });
  }
}

function* scrub(file: KeptFile): Work<'intact' | 'rewritten' | 'damaged'> {
  const found = yield* call('scrub', file);
  yield* call('writeNote', 'scrubbed', file.name);
  return found;
}
