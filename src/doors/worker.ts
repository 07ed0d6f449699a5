/** The worker of a door: a `Connection` or a `PageLink` for each client that the front holds, and their steps (front.ts). */
import { Guesses } from './accounts';
import type { FrontEvent, Step } from './front';
import { Connection, type Door } from './irc/connection';
import { Here } from './irc/here';
import { Output } from './output';
import { type PageDoor, PageLink } from './web/page-link';

export type WorkerOptions = Omit<Door, 'since' | 'here' | 'guesses' | 'connections'>;

/** @param onSent the front gets the steps now even if this process dies, or the front is gone */
export type ToFront = (steps: readonly Step[], onSent: () => void) => void;

const TICK_MS = 1000;

export class Worker {
  private readonly door: Door;
  private readonly connections = new Map<number, Connection | PageLink>();
  /** The connections that have a step to send. */
  private readonly changed = new Map<number, Connection | PageLink>();

  constructor(
    options: WorkerOptions,
    private readonly pages: PageDoor,
    private readonly toFront: ToFront,
  ) {
    const { clock, timers } = options.machine;
    this.door = {
      ...options,
      since: clock.wallMs(),
      here: new Here(),
      guesses: new Guesses(options.machine),
      connections: new Set(),
    };
    timers.every(TICK_MS, () => {
      for (const connection of this.connections.values()) if (!connection.isGone) connection.tick();
    });
  }

  get clients(): number {
    return this.connections.size;
  }

  onEvents(events: readonly FrontEvent[]): void {
    for (const event of events) {
      const connection = this.connections.get(event.id);
      if (event.type === 'open') this.open(event);
      else if (event.type === 'line') connection?.onLine(event.line);
      else if (event.type === 'written') connection?.output.onWritten();
      else if (event.type === 'deaf') connection?.output.close();
      else connection?.onClose(event.isClean);
    }
  }

  /** Resolves when the log has the last lines of each client, and how far it got. */
  async onFrontGone(): Promise<void> {
    await Promise.all([...this.door.connections].map((connection) => connection.onFrontGone()));
  }

  private open({ id, address, isPage, state }: Extract<FrontEvent, { type: 'open' }>): void {
    const output = new Output(() => {
      if (this.changed.size === 0) this.door.machine.timers.soon(() => this.sendSteps());
      this.changed.set(id, connection);
    });
    const connection = isPage ? new PageLink(this.pages, address, output) : new Connection(this.door, address, output);
    this.connections.set(id, connection);
    if (state !== '') connection.resume(state);
  }

  private sendSteps(): void {
    const waiting: (() => void)[] = [];
    const steps = Array.from(this.changed, ([id, connection]): Step => {
      const { lines, done, afterSaved } = connection.output.take();
      waiting.push(...afterSaved);
      if (!connection.isGone)
        return { id, lines, done, state: connection.save(), stage: connection.isIn ? 'in' : 'new' };
      this.connections.delete(id);
      return { id, lines, done, state: '', stage: 'gone' };
    });
    this.changed.clear();
    this.toFront(steps, () => {
      for (const act of waiting) act();
    });
  }
}
