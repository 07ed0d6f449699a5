/** Checks that each queue of a server stays within its bound. */
import { invariant } from '../../../src/lib/assert';
import type { CoreInternals, Watched } from './checks';
import { Violation } from './trace';

interface Bound {
  readonly what: string;
  readonly value: number;
  readonly max: number;
}

/** Throws a Violation if one of the server's queues exceeds its limit. @returns how many queues were checked */
export function checkBounds({ id, core, shell }: Watched): number {
  const { context } = core as unknown as CoreInternals;
  const { limits } = context.options;
  const { pendingBytesOfAll, waitingBytes, readings } = limits.server;
  const pending = context.pending as unknown as { readonly bytesOfAll: number };
  const files = context.files as unknown as { readonly readings: number; readonly queue: readonly unknown[] };
  const bounds: readonly Bound[] = [
    { what: 'bytes of commands that wait', value: pending.bytesOfAll, max: pendingBytesOfAll },
    // A server that has detected a stuck disk is about to exit, so its backlog is ignored.
    {
      what: 'bytes that wait for the disk',
      value: shell.commit.failed ? 0 : shell.commit.bytes,
      max: waitingBytes,
    },
    { what: 'readings', value: files.readings + files.queue.length, max: readings },
  ];
  for (const { what, value, max } of bounds) {
    // The values come from private fields through unchecked casts. If such a field is renamed, fail instead of comparing undefined.
    invariant(Number.isFinite(value), `there are no ${what} to look at`);
    if (value > max) throw new Violation('bounded', `server ${id} has ${value} ${what}, at most ${max}`);
  }
  return bounds.length;
}
