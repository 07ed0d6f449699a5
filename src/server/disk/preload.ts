/**
 * Loads the directory (the table of contents) of each history segment in the background after a start or a restore,
 * newest first. Otherwise the first client to read the history would have to wait for all of them, and that work would
 * count against its rate limit.
 */
import type { History } from '../../store/history/history';
import { Segment, type SegmentInfo } from '../../store/history/segment';
import type { Work } from '../../store/journal/file-tasks';
import type { ServerContext } from '../state/context';

export class Preload {
  private history: History | undefined;
  /** The segments of `history` that are not loaded yet. */
  private left: SegmentInfo[] = [];
  private isRunning = false;

  constructor(private readonly context: ServerContext) {}

  tick(): void {
    const { history, files } = this.context;
    if (this.history !== history) {
      this.history = history;
      this.left = [...history.segments];
    }
    if (this.isRunning || this.left.length === 0) return;
    this.isRunning = true;
    // A damaged file ends the loading early. The next tick continues with the remaining files.
    files.runOnce(load(history, this.left), () => {
      this.isRunning = false;
    });
  }
}

function* load(history: History, left: SegmentInfo[]): Work<void> {
  for (let info = left.pop(); info; info = left.pop()) {
    const segment = yield* history.open(info);
    if (segment instanceof Segment) yield* segment.loadTargets();
  }
}
