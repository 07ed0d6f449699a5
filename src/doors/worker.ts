/** The worker of a door: a handler for each client that the front holds, and their steps (front.ts). */

import type { Cancel, Timers } from '../lib/machine';
import type { FrontEvent, Progress, Protocol, Step } from './front';
import { Output } from './output';

/** Speaks a protocol with one client. */
export interface Handler {
  readonly output: Output;
  /** Whether the client is in, or waits for nothing but the chat. */
  readonly isAdmitted: boolean;
  readonly isGone: boolean;
  onLine(line: string): void;
  onClose(isClean: boolean): void;
  /** Called every second. */
  tick(): void;
  /** What the handler in the next worker gets for `resume`. */
  save(): Pick<Step, 'state' | 'progress'>;
  resume(state: string, progress?: Progress): void;
}

/** Serves all clients of one protocol. */
export interface Service {
  open(address: string, output: Output): Handler;
  /** Resolves when the log has the last lines of each client, and how far it got. */
  onFrontGone?(): Promise<unknown>;
}

/** @param onSent the front gets the steps now even if this process dies, or the front is gone */
export type ToFront = (steps: readonly Step[], onSent: () => void) => void;

/** Each connection has one of so many turns in a second, so that not all act at the same moment. */
const TURNS = 20;
const TURN_MS = 1000 / TURNS;

export class Worker {
  private readonly connections = new Map<number, Handler>();
  private readonly turns = Array.from({ length: TURNS }, () => new Set<Handler>());
  private turn = 0;
  /** undefined while there is no connection. */
  private stopTicking: Cancel | undefined;
  /** The connections that have a step to send. */
  private readonly changed = new Map<number, Handler>();

  constructor(
    private readonly services: Readonly<Record<Protocol, Service>>,
    private readonly timers: Timers,
    private readonly toFront: ToFront,
  ) {}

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

  private open({ id, address, protocol, state, progress }: Extract<FrontEvent, { type: 'open' }>): void {
    const output = new Output(() => {
      if (this.changed.size === 0) this.timers.soon(() => this.sendSteps());
      this.changed.set(id, connection);
    });
    const connection = this.services[protocol].open(address, output);
    this.connections.set(id, connection);
    this.turns[id % TURNS]?.add(connection);
    this.stopTicking ??= this.timers.every(TURN_MS, () => this.tick());
    if (state !== '') connection.resume(state, progress);
  }

  private tick(): void {
    this.turn = (this.turn + 1) % TURNS;
    for (const connection of this.turns[this.turn] ?? []) if (!connection.isGone) connection.tick();
    if (this.connections.size > 0) return;
    this.stopTicking?.();
    this.stopTicking = undefined;
  }

  private sendSteps(): void {
    const waiting: (() => void)[] = [];
    const steps = Array.from(this.changed, ([id, connection]): Step => {
      const { lines, done, afterSaved } = connection.output.take();
      waiting.push(...afterSaved);
      if (!connection.isGone)
        return { id, lines, done, ...connection.save(), stage: connection.isAdmitted ? 'admitted' : 'new' };
      this.connections.delete(id);
      this.turns[id % TURNS]?.delete(connection);
      return { id, lines, done, state: '', stage: 'gone' };
    });
    this.changed.clear();
    this.toFront(steps, () => {
      for (const act of waiting) act();
    });
  }
}
