/**
 * Expires lock leases that were not renewed (ADR 45). The leader times a lease on its monotonic clock, from when it
 * first sees the renewal. The holder starts its own timer before it sends the renewal. So the holder always considers
 * its lease expired before the leader does, whatever the wall clocks show.
 */

import { type Claim, Locks } from '../../chat/features/programs/locks';
import { encodeEntry } from '../../protocol/wire/batch';
import type { ServerContext } from '../state/context';

const POLL_MS = 100;
/** The maximum number of expirations proposed per scan. The rest wait for the next scan. */
const MAX_AT_ONCE = 256;

export class Leases {
  /**
   * When each claim on a lock expires. A renewal replaces the `Claim` object, so the renewed claim has no entry here
   * and gets a new deadline.
   */
  private readonly dueMs = new WeakMap<Claim, number>();
  private pollDueMs = 0;

  constructor(private readonly context: ServerContext) {}

  tick(nowMs: number): void {
    const { chat, view, propose, options } = this.context;
    const locks = chat.table(Locks).byKey;
    if (locks.size === 0 || nowMs < this.pollDueMs || view().role !== 'leader') return;
    this.pollDueMs = nowMs + POLL_MS;
    const entries: Uint8Array[] = [];
    for (const { name: lock, claims } of locks.values()) {
      for (const claim of claims.filter(({ leaseMs }) => leaseMs > 0)) {
        const dueMs = this.dueMs.get(claim) ?? nowMs + claim.leaseMs;
        const isOver = nowMs >= dueMs && entries.length < MAX_AT_ONCE;
        this.dueMs.set(claim, isOver ? nowMs + options.limits.server.retryMs : dueMs);
        if (isOver)
          entries.push(
            encodeEntry({ type: 'expire', lock, person: claim.person, claim: claim.id, round: claim.round }),
          );
      }
    }
    propose(entries);
  }
}
