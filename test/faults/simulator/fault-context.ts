/** The context that all kinds of faults share. */
import type { ServerSlot, VirtualCluster } from './cluster';
import type { Fault } from './plan';

export interface FaultContext {
  readonly cluster: VirtualCluster;
  /** Schedules a later step of a fault. The step is skipped if the simulator has ended all faults by then. */
  later(ms: number, act: () => void): void;
  /** The server that a fault hits. */
  victim(fault: Fault): ServerSlot;
}

/** Picks an item by a random number in [0, 1). */
export function pick<Item>(items: readonly Item[], share: number): Item | undefined {
  return items[Math.floor(share * items.length)];
}
