/**
 * Ends leases that were not renewed (ADR 45). The leader times them on its own monotonic clock, from when it first sees a renewal.
 * Their holder counts from before it sent that renewal, so it gives up first, whatever happens to anybody's time of day.
 */
import { type Claim, Locks } from '../chat/features/locks';
import { encodeEntry } from '../protocol/wire/batch';
import type { ServerParts } from './parts';

const LOOK_MS = 100;
/** The most ends that are proposed at a time. The others wait for the next look. */
const MAX_AT_ONCE = 256;

export class Leases {
  /** When the end of each is proposed. A renewal makes a new claim object. So does any other change, which only makes a lease longer. */
  private readonly dueMs = new WeakMap<Claim, number>();
  private lookDueMs = 0;

  constructor(private readonly parts: ServerParts) {}

  tick(nowMs: number): void {
    const { chat, view, propose, options } = this.parts;
    const locks = chat.table(Locks).byName;
    if (locks.size === 0 || nowMs < this.lookDueMs || view().role !== 'leader') return;
    this.lookDueMs = nowMs + LOOK_MS;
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
