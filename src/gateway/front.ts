/**
 * The *front* of a gateway holds the connections of its clients, and knows nothing of the chat. The *worker*, another process, does everything
 * else. So a worker may be killed or updated, and the next one goes on with the same connections.
 *
 *   client ── lines ──▶ front ── line ──▶ worker ──▶ cluster
 *          ◀─ lines ──        ◀─ step ──
 *
 * A step has the lines for a client, how many of its lines are done, and the state after both. The front takes a step whole or not at all.
 * Most steps only pass on what others have said. They have no state, only the progress since the last one.
 * The next worker gets the last state and the lines that are not done. (Output commit: Strom and Yemini, 1985.)
 */
import type { Timers } from '../lib/machine';

/** What the lines of a client are: IRC, those of our own page, or one HTTP request. */
export type Protocol = 'irc' | 'page' | 'http';

/** The connection to a client, whatever carries its lines: TCP, TLS or a WebSocket. */
export interface ClientSocket {
  /** Where the client connects from. Only for limits: nobody is told. */
  readonly address: string;
  readonly protocol: Protocol;
  /** Makes the line that tells the client why the front closes the connection, if the protocol has one. */
  readonly farewell?: ((reason: string) => string) | undefined;
  /** @param lines without their ends @param onWritten the system has taken them; never called if the connection breaks first */
  send(lines: readonly string[], onWritten?: () => void): void;
  /** Stops reading from the client, and reads on. */
  pause(): void;
  resume(): void;
  /** A client that is in, or waits for its turn, does not have to make room for new connections. */
  setAdmitted(isAdmitted: boolean): void;
  /** Closes after everything is sent. */
  close(): void;
  /** The front holds nothing of this client any more. That may be long after it has closed. */
  onDone?(): void;
}

/** What a client's socket reports. */
export interface SocketHandlers {
  /** @param line without its end; undefined: it was too long and is not kept */
  onLine(line: Uint8Array | undefined): void;
  /** Nothing reaches the client any more. Lines that it has sent before may still follow. */
  onDeaf(): void;
  /** @param isClean whether the client closed the connection, after reading all that was sent */
  onClose(isClean: boolean): void;
}

/** What the front tells the worker about the connection with this id. */
export type FrontEvent = { readonly id: number } /** `isHandedOver`: an earlier worker has had it. */ & (
  | ({
      readonly type: 'open';
      readonly address: string;
      readonly protocol: Protocol;
      readonly isHandedOver?: boolean;
    } & Saved)
  /** A character for each byte; '': the line was too long. */
  | { readonly type: 'line'; readonly line: string }
  /** The system has taken the lines of one more step. */
  | { readonly type: 'written' }
  /** It will take no more. */
  | { readonly type: 'deaf' }
  | { readonly type: 'close'; readonly isClean: boolean }
);

/** What has changed since the last state. */
export type Progress = readonly (string | number)[];

/** Only workers can read it. A new connection has the state ''. */
interface Saved {
  readonly state: string;
  readonly progress?: Progress | undefined;
}

/** What the worker did for a connection in one turn of its event loop. */
export interface Step {
  readonly id: number;
  readonly lines: readonly string[];
  /** How many more lines of the client are done. */
  readonly done: number;
  /** Missing: it is the same as before. */
  readonly state?: string | undefined;
  readonly progress?: Progress | undefined;
  readonly stage: 'new' | 'admitted' | 'gone';
}

/** With so many lines that are not done, or after one so long, nothing more is read from a client … */
const MANY_LINES = 64;
const LONG_LINE = 8192;
/** … until this long after half of them are done. So a flood takes little time from others. */
const FLOOD_PAUSE_MS = 20;
/** The most connections, those included that have closed while their last lines wait. */
export const MAX_CONNECTIONS = 20_000;
/** If so many workers in a row fail while the same line waits, this line may be the cause. */
const MOST_WORKERS = 5;

interface Held {
  readonly socket: ClientSocket;
  readonly lines: string[];
  state: string;
  progress: Progress | undefined;
  isPaused: boolean;
  isDeaf: boolean;
  isHandedOver: boolean;
  lostWorkers: number;
  closed: FrontEvent | undefined;
}

type ToWorker = (events: readonly FrontEvent[]) => void;

export class Front {
  private readonly held = new Map<number, Held>();
  private lastId = 0;
  private worker: ToWorker | undefined;
  private events: FrontEvent[] = [];

  constructor(private readonly timers: Timers) {}

  get connections(): number {
    return this.held.size;
  }

  onClient(socket: ClientSocket): SocketHandlers {
    this.lastId += 1;
    const id = this.lastId;
    const held: Held = {
      socket,
      lines: [],
      state: '',
      progress: undefined,
      isPaused: false,
      isDeaf: false,
      isHandedOver: false,
      lostWorkers: 0,
      closed: undefined,
    };
    if (this.held.size < MAX_CONNECTIONS) this.held.set(id, held);
    else dismiss(socket, 'this gateway is full');
    this.tell({ type: 'open', id, address: socket.address, protocol: socket.protocol, state: '' });
    return {
      onLine: (bytes) => {
        const line = Buffer.from(bytes ?? []).toString('latin1');
        this.tell({ type: 'line', id, line });
        if (held.lines.push(line) < MANY_LINES && line.length < LONG_LINE) return;
        held.isPaused = true;
        socket.pause();
      },
      onDeaf: () => {
        held.isDeaf = true;
        this.tell({ type: 'deaf', id });
      },
      onClose: (isClean) => {
        held.closed = { type: 'close', id, isClean };
        this.tell(held.closed);
      },
    };
  }

  /** A worker is ready. The one before it must be gone. */
  onWorker(worker: ToWorker): void {
    this.worker = worker;
    for (const [id, { socket, state, progress, lines, isDeaf, isHandedOver, closed }] of this.held) {
      this.tell({
        type: 'open',
        id,
        address: socket.address,
        protocol: socket.protocol,
        state,
        progress,
        isHandedOver,
      });
      if (isDeaf) this.tell({ type: 'deaf', id });
      for (const line of lines) this.tell({ type: 'line', id, line });
      if (closed) this.tell(closed);
    }
  }

  /** The worker has ended, and all its steps have come. */
  onWorkerGone(how: 'replaced' | 'failed'): void {
    this.worker = undefined;
    this.events = [];
    for (const [id, held] of this.held) {
      held.isHandedOver = true;
      if (how === 'failed' && held.lines.length > 0) held.lostWorkers += 1;
      if (held.lostWorkers < MOST_WORKERS) continue;
      this.held.delete(id);
      dismiss(held.socket, 'this gateway has a fault, and your last lines were not carried out');
    }
  }

  onSteps(steps: readonly Step[]): void {
    for (const step of steps) {
      const held = this.held.get(step.id);
      if (held) this.onStep(held, step);
    }
  }

  /** Tells all clients that the gateway closes. */
  close(): void {
    for (const { socket } of this.held.values()) dismiss(socket, 'this gateway closes; connect again in a moment');
    this.held.clear();
    this.flush();
  }

  private onStep(held: Held, { id, lines, done, state, progress, stage }: Step): void {
    const { socket } = held;
    const { worker } = this;
    held.state = state ?? held.state;
    held.progress = progress;
    held.lines.splice(0, done);
    if (done > 0) held.lostWorkers = 0;
    if (lines.length > 0 && !held.closed) {
      socket.send(lines, () => worker === this.worker && this.tell({ type: 'written', id }));
    }
    if (stage !== 'gone' && state !== undefined) socket.setAdmitted(stage === 'admitted');
    if (stage === 'gone') {
      this.held.delete(id);
      if (!held.closed) socket.close();
      socket.onDone?.();
    } else if (held.isPaused && held.lines.length <= MANY_LINES / 2) {
      held.isPaused = false;
      this.timers.after(FLOOD_PAUSE_MS, () => socket.resume());
    }
  }

  private tell(event: FrontEvent): void {
    if (!this.worker || !this.held.has(event.id)) return;
    if (this.events.push(event) === 1) this.timers.soon(() => this.flush());
  }

  private flush(): void {
    if (this.events.length > 0) this.worker?.(this.events.splice(0));
  }
}

function dismiss(socket: ClientSocket, reason: string): void {
  if (socket.farewell) socket.send([socket.farewell(reason)]);
  socket.close();
  socket.onDone?.();
}
