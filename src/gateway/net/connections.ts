/**
 * The long-lived connections of a gateway: IRC clients and browsers. Each has a socket, which carries lines, and a handler, which
 * speaks the protocol. This module passes lines between the two, applies backpressure, and runs the handlers' timers.
 */
import type { Cancel, Timers } from '../../lib/machine';
import { Output } from './output';

/** A connection's protocol: IRC, or that of the web app. */
export type Protocol = 'irc' | 'web';

/** The connection to a client, whatever carries its lines: TCP, TLS or a WebSocket. */
export interface ClientSocket {
  /** Where the client connects from. It is used for rate limits, and shown to nobody. */
  readonly address: string;
  readonly protocol: Protocol;
  /** Set if the client must log in even in a chat that allows anonymous users. */
  readonly needsLogin?: boolean;
  /** The `first` parameter of a WebSocket's URL, which names the frame that the client will send first (protocol/wire/greeting.ts). */
  readonly first?: string | undefined;
  /**
   * @param lines the lines to send, without line endings
   * @param onWritten called once the kernel has accepted the lines. It is not called if the connection breaks first
   */
  send(lines: readonly string[], onWritten?: () => void): void;
  /** Stops reading from the client until `resume` is called. */
  pause(): void;
  resume(): void;
  /** An admitted connection is never closed to make room for new ones. Set once the client has logged in, or its login is pending. */
  setAdmitted(isAdmitted: boolean): void;
  /** Closes after everything is sent. */
  close(): void;
}

/** What a client's socket reports. */
export interface SocketHandlers {
  /**
   * Called for each line that the client sends.
   * @param line the line without its ending, decoded as Latin-1 (one character per byte)
   */
  onLine(line: string): void;
  /** Called when the client can no longer be written to. Lines that it sent earlier may still arrive. */
  onWriteFailed(): void;
  /**
   * Called when the connection has closed.
   * @param isClean whether the client closed the connection, after reading all that was sent
   */
  onClose(isClean: boolean): void;
}

/** Speaks a protocol with one client. */
export interface Handler {
  readonly output: Output;
  /** @see ClientSocket.setAdmitted */
  readonly isAdmitted: boolean;
  readonly isGone: boolean;
  /**
   * Handles a line from the client.
   * @param line decoded as Latin-1 (one character per byte). The handler calls `output.onLineDone` once per line
   */
  onLine(line: string): void;
  onClose(isClean: boolean): void;
  /** Runs the handler's periodic work. Called every second, unless the handler has asked for a longer pause with `idleMs`. */
  tick(): void;
  /** How long `tick` can be skipped, unless the client sends or receives something. If absent, ticks are never skipped. */
  readonly idleMs?: number;
  /** Finishes the client's pending commands and tells it to reconnect. Resolves when it can resume at any gateway without loss. */
  shutdown(): Promise<void>;
}

/** Makes the handler for a new client. */
export type OpenHandler = (address: string, output: Output, needsLogin?: boolean, first?: string) => Handler;

/** The maximum number of connections, including closed ones whose last lines are still being processed. */
export const MAX_CONNECTIONS = 20_000;
/** Sockets truncate IRC lines to this length. It exceeds IRC's limit with tags (4,608 bytes), so a truncated line is rejected. */
export const IRC_LINE_BYTES = 4624;
/** Reading from a client pauses when this many of its lines are waiting to be processed. */
const MAX_PENDING_LINES = 64;
/** Reading from a client pauses after a single line of at least this size, to bound the memory of unprocessed input. */
const LONG_LINE_BYTES = 8192;
/** The delay before reading resumes from a client that was paused for sending too fast, so that it cannot starve others. */
const FLOOD_PAUSE_MS = 20;
/** Ticks are spread over this many slots per second, so that the connections do not all act at the same moment. */
const SLOTS = 20;

const IGNORED: SocketHandlers = { onLine: () => {}, onWriteFailed: () => {}, onClose: () => {} };

interface Entry {
  readonly socket: ClientSocket;
  readonly handler: Handler;
  readonly slot: Set<Entry>;
  pendingLines: number;
  isPaused: boolean;
  isClosed: boolean;
  wasAdmitted: boolean;
  /** Cancels the timer that resumes the ticks of an idle connection. Undefined while the connection is ticking. */
  cancelIdleTimer: Cancel | undefined;
}

export class Connections {
  private readonly entries = new Set<Entry>();
  private readonly slots = Array.from({ length: SLOTS }, () => new Set<Entry>());
  private accepted = 0;
  private ticks = 0;
  /** Stops the tick timer. Undefined while all connections are idle. */
  private stopTicking: Cancel | undefined;
  /** The connections to flush at the end of this turn of the event loop. */
  private readonly dirty = new Set<Entry>();
  private isClosing = false;

  constructor(
    private readonly protocols: Readonly<Record<Protocol, OpenHandler>>,
    private readonly timers: Timers,
  ) {}

  get size(): number {
    return this.entries.size;
  }

  accept(socket: ClientSocket): SocketHandlers {
    if (this.isClosing || this.size >= MAX_CONNECTIONS) {
      const reason = this.isClosing ? RESTARTING : 'this gateway is full';
      if (socket.protocol === 'irc') socket.send([`ERROR :Closing link: ${reason}`]);
      socket.close();
      return IGNORED;
    }
    const entry = this.add(socket);
    const { handler } = entry;
    return {
      onLine: (line) => this.onLine(entry, line),
      onWriteFailed: () => handler.output.close(),
      onClose: (isClean) => {
        entry.isClosed = true;
        if (!handler.isGone) handler.onClose(isClean);
      },
    };
  }

  /** Refuses new connections, and shuts down all present ones. */
  async close(): Promise<void> {
    this.isClosing = true;
    await Promise.all(Array.from(this.entries, ({ handler }) => handler.shutdown()));
    this.flush();
  }

  private add(socket: ClientSocket): Entry {
    const output = new Output((canWait) => {
      this.wake(entry);
      if (canWait) return;
      if (this.dirty.size === 0) this.timers.soon(() => this.flush());
      this.dirty.add(entry);
    });
    this.accepted += 1;
    const entry: Entry = {
      socket,
      handler: this.protocols[socket.protocol](socket.address, output, socket.needsLogin, socket.first),
      slot: this.slots[this.accepted % SLOTS] as Set<Entry>,
      pendingLines: 0,
      isPaused: false,
      isClosed: false,
      wasAdmitted: false,
      cancelIdleTimer: undefined,
    };
    this.entries.add(entry);
    this.schedule(entry);
    return entry;
  }

  private onLine(entry: Entry, line: string): void {
    if (entry.handler.isGone) return;
    entry.pendingLines += 1;
    if (entry.pendingLines >= MAX_PENDING_LINES || line.length >= LONG_LINE_BYTES) {
      entry.isPaused = true;
      entry.socket.pause();
    }
    this.wake(entry);
    entry.handler.onLine(line);
  }

  private flush(): void {
    for (const entry of this.dirty) {
      this.dirty.delete(entry);
      const { socket, handler } = entry;
      const { lines, done } = handler.output.take();
      entry.pendingLines -= done;
      if (lines.length > 0 && !entry.isClosed) socket.send(lines, () => handler.output.onWritten());
      if (handler.isGone) this.remove(entry);
      else this.update(entry);
    }
  }

  private update(entry: Entry): void {
    const { socket, handler } = entry;
    if (handler.isAdmitted !== entry.wasAdmitted) socket.setAdmitted(handler.isAdmitted);
    entry.wasAdmitted = handler.isAdmitted;
    if (!entry.isPaused || entry.pendingLines > MAX_PENDING_LINES / 2) return;
    entry.isPaused = false;
    this.timers.after(FLOOD_PAUSE_MS, () => socket.resume());
  }

  private remove(entry: Entry): void {
    if (!this.entries.delete(entry)) return;
    entry.slot.delete(entry);
    if (!entry.isClosed) entry.socket.close();
  }

  private schedule(entry: Entry): void {
    entry.slot.add(entry);
    this.stopTicking ??= this.timers.every(1000 / SLOTS, () => this.tick());
  }

  private wake(entry: Entry): void {
    if (!entry.cancelIdleTimer) return;
    entry.cancelIdleTimer();
    entry.cancelIdleTimer = undefined;
    this.schedule(entry);
  }

  private tick(): void {
    this.ticks += 1;
    const slot = this.slots[this.ticks % SLOTS] as Set<Entry>;
    for (const entry of slot) {
      const { handler } = entry;
      if (handler.isGone) continue;
      handler.tick();
      const { idleMs = 0 } = handler;
      if (idleMs <= 0 || this.dirty.has(entry)) continue;
      slot.delete(entry);
      entry.cancelIdleTimer = this.timers.after(idleMs, () => this.wake(entry));
    }
    if (this.slots.some(({ size }) => size > 0)) return;
    this.stopTicking?.();
    this.stopTicking = undefined;
  }
}

/** What clients are told when the gateway shuts down. */
export const RESTARTING = 'this gateway is restarting; reconnect in a moment';
