/** What a server asks of its index, and what it gets back (ADR 40). All of it can be sent to another thread. */
import type { StoredErasure } from '../../chat/erasure';
import type { Query } from '../../chat/search-query';

/** How far an index is. */
export interface Progress {
  /** The birth id of the log that it is of; '' for none. */
  readonly birth: string;
  /** It has all events up to this position, which is in this epoch. */
  readonly position: number;
  readonly epoch: string;
  /** The round of the last erasure that it has done. */
  readonly erased: number;
}

export const NO_PROGRESS: Progress = { birth: '', position: 0, epoch: '', erased: 0 };

/** The last lines below a position. */
export interface Find extends Omit<Query, 'room' | 'onlyJoined'> {
  readonly type: 'find';
  /** Their keys. */
  readonly rooms: readonly string[];
  /** The number of the person who has the nick `from`; 0: nobody has. */
  readonly author: number;
  readonly before: number;
  readonly limit: number;
}

export type IndexTask =
  /** Only asks for the progress. */
  | { readonly type: 'look' }
  /** Checks the next part of the file for damage. */
  | { readonly type: 'check' }
  /** Deletes the index, and begins an empty one. */
  | { readonly type: 'clear'; readonly progress: Progress }
  /** Takes the events up to a position from these blocks (store/history/block.ts), without what the erasures have. */
  | {
      readonly type: 'add';
      readonly blocks: Uint8Array;
      readonly position: number;
      readonly epoch: string;
      readonly erasures: readonly StoredErasure[];
    }
  | { readonly type: 'erase'; readonly erasure: StoredErasure; readonly round: number }
  | Find;

export interface Place {
  readonly position: number;
  /** Its key. */
  readonly room: string;
  readonly messageIndex: number;
}

export interface IndexResult {
  readonly progress: Progress;
  /** Whether all of the file was checked since it was opened. */
  readonly isChecked: boolean;
  /** For `find`: the places, newest first. Those below `before` were not searched; 0: all were. */
  readonly found?: { readonly places: readonly Place[]; readonly before: number };
  /** Why the task failed. The index is empty then. */
  readonly failure?: string;
}

export interface SearchIndex {
  /** Tasks are done in their order. Never rejects. */
  run(task: IndexTask): Promise<IndexResult>;
  close(): Promise<void>;
}
