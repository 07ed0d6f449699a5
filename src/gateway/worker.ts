/** The worker of a gateway: a handler for each client that the front holds, and their steps (front.ts). */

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
  /** Called every second, but not during `restMs`. */
  tick(): void;
  /** How long `tick` has nothing to do, unless the client says or gets something. Missing: it never rests. */
  readonly restMs?: number;
  /** What the handler in the next worker gets for `resume`. */
  save(): Pick<Step, 'state' | 'progress'>;
  resume(state: string, progress?: Progress): void;
}

/** Serves all clients of one protocol. */
export interface Service {
  /** @param isHandedOver whether an earlier worker has had this client */
  open(address: string, output: Output, isHandedOver: boolean): Handler;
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
  private readonly turns = Array.from({ length: TURNS }, () => new Map<number, Handler>());
  private turn = 0;
  /** undefined while all connections sleep. */
  private stopTicking: Cancel | undefined;
  /** The connections that have no turn, each with the timer that gives it back. */
  private readonly sleeping = new Map<number, Cancel>();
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
      this.wake(event.id);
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

  private open({
    id,
    address,
    protocol,
    state,
    progress,
    isHandedOver = false,
  }: Extract<FrontEvent, { type: 'open' }>): void {
    const output = new Output((canWait) => {
      this.wake(id);
      if (canWait) return;
      if (this.changed.size === 0) this.timers.soon(() => this.sendSteps());
      this.changed.set(id, connection);
    });
    const connection = this.services[protocol].open(address, output, isHandedOver);
    this.connections.set(id, connection);
    this.giveTurn(id, connection);
    if (state !== '') connection.resume(state, progress);
  }

  private giveTurn(id: number, connection: Handler): void {
    this.turns[id % TURNS]?.set(id, connection);
    this.stopTicking ??= this.timers.every(TURN_MS, () => this.tick());
  }

  private wake(id: number): void {
    const cancel = this.sleeping.get(id);
    if (!cancel) return;
    cancel();
    this.sleeping.delete(id);
    this.giveTurn(id, this.connections.get(id) as Handler);
  }

  private tick(): void {
    this.turn = (this.turn + 1) % TURNS;
    const turn = this.turns[this.turn] as Map<number, Handler>;
    for (const [id, connection] of turn) {
      if (connection.isGone) continue;
      connection.tick();
      const { restMs = 0 } = connection;
      if (restMs <= 0 || this.changed.has(id)) continue;
      turn.delete(id);
      this.sleeping.set(
        id,
        this.timers.after(restMs, () => this.wake(id)),
      );
    }
    if (this.connections.size > this.sleeping.size) return;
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
      this.turns[id % TURNS]?.delete(id);
      return { id, lines, done, state: '', stage: 'gone' };
    });
    this.changed.clear();
    this.toFront(steps, () => {
      for (const act of waiting) act();
    });
  }
}
