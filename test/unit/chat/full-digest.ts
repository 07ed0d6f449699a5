import type { ChatMachine } from '../../../src/chat/machine';
import { type ChatImage, SnapshotWalk, TABLES } from '../../../src/chat/snapshot';
import { addHashes, Digest, hasherOf } from '../../../src/chat/values/digest';

/** A digest of everything that a snapshot of the state would hold. */
export function fullDigest(machine: ChatMachine): string {
  const walk = new SnapshotWalk(machine.image());
  const digest = new Digest();
  for (let chunk = walk.next(1); chunk; chunk = walk.next(1)) digest.row(chunk);
  return digest.hex();
}

const HASHERS = TABLES.map(({ name, row }) => ({ name, hash: hasherOf(row, name) }));

/**
 * Recomputes from scratch the sum of row hashes that the state maintains incrementally. The recomputed sum differs from the maintained one
 * if code has changed a row without going through its table.
 */
export function sumOfRowHashes({ lists }: ChatImage): number {
  return HASHERS.flatMap(({ name, hash }) => lists[name]?.map(hash) ?? []).reduce(addHashes, 0);
}
