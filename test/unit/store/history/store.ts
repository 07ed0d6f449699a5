/** An in-memory store of immutable files, which runs file work synchronously. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Erasure, type Floor, type StoredErasure } from '../../../../src/chat/state/erasure';
import type { ChatEvent } from '../../../../src/chat/values/events';
import { rewrite } from '../../../../src/store/history/erasing';
import { History } from '../../../../src/store/history/history';
import { writeSegment } from '../../../../src/store/history/segment';
import type { FileTask, Work } from '../../../../src/store/journal/file-tasks';
import { CHUNK_EXTRA_BYTES } from '../../../../src/store/journal/storage';
import { isTurn, runsFrom } from './events';

export class Store {
  readonly files = new Map<string, readonly Uint8Array[]>();
  reads = 0;
  bytesRead = 0;

  run<Result>(work: Work<Result>): Result {
    let step = work.next();
    while (!step.done) step = work.next(this.executeTask(step.value));
    return step.value;
  }

  private executeTask(task: FileTask): unknown {
    switch (task.call) {
      case 'read': {
        this.reads += 1;
        const [name, start, lengths] = task.args;
        let offset = start;
        return lengths.map((length) => {
          const chunk = this.chunkAt(name, offset);
          assert.equal(chunk.length, length);
          this.bytesRead += length;
          offset += CHUNK_EXTRA_BYTES + length;
          return chunk;
        });
      }
      case 'readLast':
        this.reads += 1;
        return this.files.get(task.args[0])?.at(-1);
      case 'hasItsHash':
        return task.args[0].endsWith(hashOf(this.files.get(task.args[0]) ?? []));
      case 'keep': {
        const [, start, content] = task.args;
        const chunks = Array.from(content, (chunk) => new Uint8Array(chunk));
        const name = `history/${String(start).padStart(15, '0')}-${hashOf(chunks)}`;
        this.files.set(name, chunks);
        return { name, bytes: chunks.reduce((sum, { length }) => sum + CHUNK_EXTRA_BYTES + length, 0) };
      }
      default:
        throw new Error(`not needed here: ${task.call}`);
    }
  }

  private chunkAt(name: string, offset: number): Uint8Array {
    let start = 0;
    for (const chunk of this.files.get(name) ?? []) {
      if (start === offset) return chunk;
      start += CHUNK_EXTRA_BYTES + chunk.length;
    }
    throw new Error(`${name} has no chunk at ${offset}`);
  }
}

function hashOf(chunks: readonly Uint8Array[]): string {
  return createHash('sha256').update(Buffer.concat(chunks)).digest('hex').slice(0, 32);
}

export interface Filling {
  /** The number of events between segment boundaries. */
  readonly every: number;
  /** Delays the storing of each segment by this many segment boundaries, to simulate a slow disk. */
  readonly late: number;
}

/** Creates a history that contains these events, and the store that holds its segments. */
export function filled(events: readonly ChatEvent[], { every, late }: Filling, store = new Store()) {
  const history = new History([], 0);
  const waiting: (() => void)[] = [];
  for (const run of runsFrom(events)) {
    history.append([run]);
    if (!isTurn(run, every)) continue;
    const taken = history.takeSegment();
    if (taken) waiting.push(() => history.onKept(store.run(writeSegment(taken))));
    if (waiting.length > late) waiting.shift()?.();
  }
  return { history, store };
}

/** Erases as a server does when it applies an `erase` entry. */
export function erase(history: History, store: Store, what: Partial<StoredErasure>, since = history.position): void {
  history.onApplied({
    runs: [],
    erasure: new Erasure({ messages: [], floors: [], authors: [], files: [], hasCopies: false, ...what }),
  });
  const through = history.segments.at(-1)?.through ?? 0;
  history.onRewritten(store.run(rewrite(history, history.owed, since, through)));
}

/** Applies retention, which erases all events of the room up to the given floor. */
export function forget(history: History, store: Store, room: string, to: Floor): void {
  erase(history, store, { floors: [{ room, from: { position: 0, index: 0 }, to }] });
}
