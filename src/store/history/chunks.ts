/** Reads the bytes of a file from its pieces. */
import { keyOfFile } from '../../chat/attachments';
import type { Work } from '../journal/work';
import type { History } from './history';
import { messageAt } from './reading';

/** @param file its number @param index from 1 @returns undefined: the piece is erased, or was lost with a damaged disk */
export function* readPiece(history: History, file: number, index: number): Work<Uint8Array | undefined> {
  const run = yield* messageAt(history, keyOfFile(file), index);
  return run?.kind === 'piece' ? run.texts.bytes : undefined;
}
