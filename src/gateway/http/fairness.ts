/** Shares memory and task slots fairly among owners, such as addresses or files, so that a greedy owner harms only itself. */
import { addTo, removeFrom } from '../../lib/multimap';

/** A shared memory limit. When it is exceeded, the owner using the most memory loses its oldest request or response. */
export class FairBudget<Holder> {
  /** The memory used by all requests and responses together. */
  bytes = 0;
  private readonly owners = new Map<string, { bytes: number; readonly holders: Map<Holder, number> }>();

  /** @param evict must free the holder's memory, which the budget has already stopped counting */
  constructor(
    private readonly maxBytes: number,
    private readonly evict: (holder: Holder) => void,
  ) {}

  /** Sets the bytes used by a request or response (`holder`); 0 removes it. Over the limit, `holder` itself may be evicted. */
  set(owner: string, holder: Holder, bytes: number): void {
    const share = this.owners.get(owner) ?? { bytes: 0, holders: new Map<Holder, number>() };
    const change = bytes - (share.holders.get(holder) ?? 0);
    share.bytes += change;
    this.bytes += change;
    if (bytes > 0) share.holders.set(holder, bytes);
    else share.holders.delete(holder);
    if (share.bytes > 0) this.owners.set(owner, share);
    else this.owners.delete(owner);
    while (change > 0 && this.bytes > this.maxBytes) {
      const [largest, { holders }] = [...this.owners].reduce((a, b) => (b[1].bytes > a[1].bytes ? b : a));
      const oldest = holders.keys().next().value as Holder;
      this.set(largest, oldest, 0);
      this.evict(oldest);
    }
  }
}

/** Runs a limited number of tasks at a time, round-robin among groups and among the owners within a group. */
export class FairQueue {
  private readonly groups = new Map<string, Map<string, Set<() => void>>>();

  constructor(private freeSlots: number) {}

  /** Whether a new task would start at once and still leave a slot free for another owner. */
  get hasSpareSlot(): boolean {
    return this.freeSlots > 1;
  }

  /** Queues a task. @returns the task's result, and a function that removes the task from the queue if it has not started yet */
  add<Result>(group: string, owner: string, task: () => Promise<Result>): [Promise<Result>, () => void] {
    const owners = this.groups.get(group) ?? new Map<string, Set<() => void>>();
    const { promise: turn, resolve: start } = Promise.withResolvers<void>();
    const result = turn.then(task);
    const onDone = () => {
      this.freeSlots += 1;
      this.startNext();
    };
    result.then(onDone, onDone);
    addTo(owners, owner, start);
    this.groups.set(group, owners);
    this.startNext();
    const withdraw = () => {
      removeFrom(owners, owner, start);
      if (owners.size === 0 && this.groups.get(group) === owners) this.groups.delete(group);
    };
    return [result, withdraw];
  }

  private startNext(): void {
    if (this.freeSlots === 0 || this.groups.size === 0) return;
    this.freeSlots -= 1;
    rotate(this.groups, (owners) =>
      rotate(owners, (tasks) => {
        const start = tasks.values().next().value as () => void;
        tasks.delete(start);
        start();
      }),
    );
  }
}

/** One step of a round-robin: `take` removes an item from the first queue, which then moves to the end, or is deleted if it is empty. */
function rotate<Queue extends { readonly size: number }>(queues: Map<string, Queue>, take: (from: Queue) => void) {
  const [key, queue] = queues.entries().next().value as [string, Queue];
  take(queue);
  queues.delete(key);
  if (queue.size > 0) queues.set(key, queue);
}
