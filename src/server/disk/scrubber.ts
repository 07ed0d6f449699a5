/**
 * The scrubber reads all of a server's files in a slow cycle, so that damage is found and repaired while the other
 * servers still have intact copies (ADR 72). The reads are spread evenly over the cycle, and a restarted server
 * continues where it stopped. A damaged file is repaired in the same way as when an ordinary read finds it.
 */
import { call, type Work } from '../../store/journal/file-tasks';
import type { KeptFile } from '../../store/journal/storage';
import type { ServerContext } from '../state/context';
import type { Checkpoints } from './checkpoints';
import type { DiskEventReports } from './disk-event-reports';

/**
 * How often to check that the journal's files and the latest snapshot still exist. The interval is short, because a
 * deleted file can be rewritten from memory only while the server is still running.
 */
const JOURNAL_MS = 1000;
/**
 * How many times the whole journal is read during one scrub of all files. The journal is read more often because it is
 * small, and holds this disk's only copy of the newest messages.
 */
const JOURNAL_READS = 24;

export class Scrubber {
  /** When each of the three checks is due next, on the monotonic clock. The value is infinite while the check runs. */
  private fileDueMs = 0;
  private journalDueMs = 0;
  private thoroughDueMs = 0;
  /** The last snapshot that was found missing, so that it is reported once. */
  private missingSnapshot = '';

  /** @param last the name of the file that was read last; '' if there is none */
  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Checkpoints,
    private readonly diskEvents: DiskEventReports,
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
      if (isRewritten) this.diskEvents.onRepair('found its journal damaged or deleted, and has written it anew');
    });
  }

  /** Checks that the latest snapshot still exists. A server cannot start without it, and can replace it only while running. */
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
      this.last = file.name;
      this.fileDueMs = nowMs + share * cycleMs;
      if (found === 'damaged') return files.onDamaged(file.name);
      if (found === 'rewritten') this.diskEvents.onRepair(`found ${file.name} damaged, and has written it anew`);
      // The file is intact now. If it was marked as lost, an operator has put a good copy back.
      if (files.isLost(file.name)) files.onRepaired(file.name);
    });
  }
}

function* scrub(file: KeptFile): Work<'intact' | 'rewritten' | 'damaged'> {
  const found = yield* call('scrub', file);
  yield* call('writeNote', 'scrubbed', file.name);
  return found;
}
