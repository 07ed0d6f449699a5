/** The worker of a door: a handler for each client that the front holds, and their steps (front.ts). */
import type { Timers } from '../lib/machine';
import type { FrontEvent, Protocol, Step } from './front';
import { Output } from './output';

/** Speaks a protocol with one client. */
export interface Handler {
  readonly output: Output;
  /** Whether the client has logged in. */
  readonly isIn: boolean;
  readonly isGone: boolean;
  onLine(line: string): void;
  onClose(isClean: boolean): void;
  /** Called every second. */
  tick(): void;
  /** What the handler in the next worker gets for `resume`. */
  save(): string;
  resume(state: string): void;
}

/** Serves all clients of one protocol. */
export interface Service {
  open(address: string, output: Output): Handler;
  /** Resolves when the log has the last lines of each client, and how far it got. */
  onFrontGone?(): Promise<unknown>;
}

/** @param onSent the front gets the steps now even if this process dies, or the front is gone */
export type ToFront = (steps: readonly Step[], onSent: () => void) => void;

const TICK_MS = 1000;

export class Worker {
  private readonly connections = new Map<number, Handler>();
  /** The connections that have a step to send. */
  private readonly changed = new Map<number, Handler>();

  constructor(
    private readonly services: Readonly<Record<Protocol, Service>>,
    private readonly timers: Timers,
    private readonly toFront: ToFront,
  ) {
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

  async onFrontGone(): Promise<void> {
    await Promise.all(Object.values(this.services).map((service) => service.onFrontGone?.()));
  }

  private open({ id, address, protocol, state }: Extract<FrontEvent, { type: 'open' }>): void {
    const output = new Output(() => {
      if (this.changed.size === 0) this.timers.soon(() => this.sendSteps());
      this.changed.set(id, connection);
    });
    const connection = this.services[protocol].open(address, output);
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
