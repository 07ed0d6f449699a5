/**
 * Copies immutable files between servers and backups. Several damaged copies of a segment can be combined into an
 * intact one, provided that each chunk is intact in at least one of them.
 */
import { call, finish, unlessDamaged, type Work } from '../journal/file-tasks';
import type { KeptFile, Storage } from '../journal/storage';
import { Segment } from './segment';

const TRANSFER_CHUNK_BYTES = 1024 * 1024;

export function isSegment({ name }: Pick<KeptFile, 'name'>): boolean {
  return name.startsWith('history/');
}

/** Verifies and finishes a received file, like `Storage.complete`. If the file is a damaged segment, its intact chunks are kept. */
export function completeFile(file: KeptFile): Work<boolean> {
  const offsetsIn = (directory: Uint8Array) => new Segment({ ...file, after: 0, through: 0 }, directory).offsets;
  return call('complete', file, isSegment(file) ? offsetsIn : undefined);
}

/**
 * Reads a byte range of a file for a peer or a backup. If the file is truncated, the range is padded with zeros, so
 * that the receiver can still use the intact chunks.
 */
export function* readForCopy({ name, bytes }: KeptFile, offset: number, maxLength: number) {
  const length = Math.max(0, Math.min(maxLength, bytes - offset));
  const range = yield* call('readRange', name, offset, length);
  const isCutOff = range.length < length;
  return { range: isCutOff ? Buffer.concat([range], length) : range, isCutOff };
}

/**
 * Copies a file from one folder to another, unless it is there already.
 * @returns whether the destination now has an intact copy
 * @throws StorageError
 */
export async function copyFile(file: KeptFile, from: Storage, to: Storage): Promise<boolean> {
  if (await finish(completeFile(file), to)) return true;
  for (let offset = 0; offset < file.bytes; offset += TRANSFER_CHUNK_BYTES) {
    const read = await finish(unlessDamaged(readForCopy(file, offset, TRANSFER_CHUNK_BYTES)), from);
    if (!read) break;
    await to.receive(file.name, offset, read.range);
  }
  return finish(completeFile(file), to);
}

/** Copies a segment like `copyFile`, but tries one folder after another, and skips those that cannot be read. */
export async function copyFromAny(file: KeptFile, sources: readonly Storage[], to: Storage): Promise<boolean> {
  for (const from of sources) {
    const names = await from.names('history').catch((): readonly string[] => []);
    if (names.includes(file.name) && (await copyFile(file, from, to))) return true;
  }
  return false;
}
