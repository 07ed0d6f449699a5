/** What was seen at one size of the history, and how it is printed: as rows of a table in Markdown. */

import { tableHead, tableLine } from '../lib/table';

export interface HistoryRow {
  readonly messages: number;
  readonly diskMb: number;
  /** The restart time of a killed server, minus Node's own startup time. */
  readonly startMs: number;
  /** The highest memory of any server, after posting. */
  readonly residentMb: number;
  readonly pageP50Ms: number;
  readonly pageP99Ms: number;
  readonly postsPerSec: number;
  /** The throughput of a cluster without history, for comparison. */
  readonly emptyPostsPerSec: number;
  /** From the start of a wiped server's process until it follows and votes, while nobody posts. */
  readonly restoreMbPerSec: number;
  /** The restore speed while one client posts continuously. */
  readonly loadedMbPerSec: number;
  /** How long that client's posts take usually, … */
  readonly usualP99Ms: number;
  /** … and while the server restores. */
  readonly restoringP99Ms: number;
}

const COLUMNS = [
  'messages',
  'disk MB',
  'start ms',
  'resident MB',
  'page p50 ms',
  'page p99 ms',
  'posts/s',
  'of an empty cluster',
  'restore MB/s',
  'while posting',
  'p99 usually ms',
  'p99 restoring ms',
];

export const HEAD = tableHead(COLUMNS);

export function showRow(row: HistoryRow): string {
  const { messages, emptyPostsPerSec, postsPerSec, ...figures } = row;
  const { diskMb, startMs, residentMb, pageP50Ms, pageP99Ms, ...restoring } = figures;
  const share = `${Math.round((100 * postsPerSec) / emptyPostsPerSec)} %`;
  const shown = [diskMb, startMs, residentMb, pageP50Ms, pageP99Ms, postsPerSec, share, ...Object.values(restoring)];
  return tableLine(COLUMNS, [messages.toLocaleString('en'), ...shown]);
}
