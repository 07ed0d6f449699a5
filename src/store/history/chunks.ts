/** Reads the chunks of uploaded files, which are stored as events in the history. */
import { keyOfFile } from '../../chat/attachments';
import type { Work } from '../journal/work';
import type { History } from './history';
import { messageAt } from './reading';

/** @param file the file's number @param index 1-based @returns undefined if the chunk was erased or lost to disk damage */
export function* readFileChunk(history: History, file: number, index: number): Work<Uint8Array | undefined> {
  const run = yield* messageAt(history, keyOfFile(file), index);
  return run?.kind === 'chunk' ? run.texts.bytes : undefined;
}
