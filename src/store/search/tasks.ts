/** The requests from a server to its search index, and their results (ADR 40). All can be posted to another thread. */
import type { StoredErasure } from '../../chat/state/erasure';
import type { ParsedQuery } from '../../chat/values/search-query';

/**
 * The number of characters per full-text (FTS5) table. It is a trade-off: erasing many messages rebuilds a whole table,
 * but more tables slow down every search.
 */
export const PART_SIZE = 16 * 1024 * 1024;

/** How much of the log the search index covers. */
export interface Progress {
  /** The ID of the log that the index was built from, or '' if there is none. */
  readonly logId: string;
  /** The index has all events up to this position. */
  readonly position: number;
  /** Identifies the log's timeline at `position`. A mismatch shows that the log has diverged, as after a restore from backup. */
  readonly epoch: string;
  /** The log round of the latest deletion that has been purged from the index. */
  readonly erased: number;
}

export const NO_PROGRESS: Progress = { logId: '', position: 0, epoch: '', erased: 0 };

/** A search for the latest matching messages below the position `before`. */
export interface Find extends Omit<ParsedQuery, 'room'> {
  readonly type: 'find';
  /** The keys of the rooms to search. */
  readonly rooms: readonly string[];
  /** The ID of the person whose nick is in the query's `from` filter, or 0 if nobody has that nick. */
  readonly author: number;
  /** The numbers of further people whose messages match `from`, because of their display names. */
  readonly named?: readonly number[];
  readonly before: number;
  readonly limit: number;
}

export type IndexTask =
  /** Changes nothing, and just returns the progress. */
  | { readonly type: 'look' }
  /** Takes the next step in checking the index for damage. */
  | { readonly type: 'check' }
  /** Deletes the index and starts an empty one. */
  | { readonly type: 'clear'; readonly progress: Progress }
  /** Indexes the events in `blocks` (store/history/block.ts) up to `position`, except the deleted ones listed in `erasures`. */
  | {
      readonly type: 'add';
      readonly blocks: Uint8Array;
      /**
       * The task is ignored unless the index is at this position. The index may be further back if its thread ended
       * before a commit.
       */
      readonly after: number;
      /** Whether another `add` is about to follow, so that the commit can wait. */
      readonly hasMore: boolean;
      readonly position: number;
      readonly epoch: string;
      readonly erasures: readonly StoredErasure[];
    }
  | { readonly type: 'erase'; readonly erasure: StoredErasure; readonly round: number }
  | Find;

export interface SearchHit {
  readonly position: number;
  /** The room's key. */
  readonly room: string;
  readonly messageIndex: number;
}

/** The matches of a search, newest first. Positions below `before` were not searched; it is 0 if the search is complete. */
export interface Hits {
  readonly places: readonly SearchHit[];
  readonly before: number;
}

export interface IndexResult {
  readonly progress: Progress;
  /** Whether the whole index has been checked for damage since it was opened. */
  readonly isChecked: boolean;
  /** For `find`: the result, and the milliseconds that the search itself took, without any wait for the index. */
  readonly found?: Hits & { readonly ms: number };
  /** The reason why the task failed. The index is empty after a failure. */
  readonly failure?: string;
}

export interface SearchIndex {
  /** Runs tasks in the order of the calls. Never rejects. */
  run(task: IndexTask): Promise<IndexResult>;
  close(): Promise<void>;
}
