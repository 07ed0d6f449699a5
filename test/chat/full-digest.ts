import type { ChatMachine } from '../../src/chat/machine';
import { Digest } from '../../src/chat/state/digest';
import { SnapshotWalk } from '../../src/chat/state/snapshot';

/** A digest of everything that a snapshot of the state would hold. */
export function fullDigest(machine: ChatMachine): string {
  const walk = new SnapshotWalk(machine.image());
  const digest = new Digest();
  for (let chunk = walk.next(1); chunk; chunk = walk.next(1)) digest.row(chunk);
  return digest.hex();
}
