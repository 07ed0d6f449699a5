/**
 * Reaches the cluster through a gateway (gateway/web/web-connection.ts), for browsers and for terminals that reach no balancer.
 * Each dealer is a WebSocket that reconnects with backoff. Detecting silence and choosing a gateway is left to balancers.ts.
 */

import type { ClientLimits } from '../../config/client-limits';
import { attempt } from '../../lib/attempt';
import { backoff } from '../../lib/backoff';
import { type Cancel, freshRandom, type Machine } from '../../lib/machine';
import type { Dealer, DialledGateway, OnConnectionChange, OnFrames } from '../../protocol/transport/transport';
import { decodeClient, PROTOCOL_VERSION } from '../../protocol/wire/frames';
import { type FirstFrame, type GatewayGreeting, toBinaryMessage } from '../../protocol/wire/greeting';

export type Greeting = GatewayGreeting<ClientLimits>;

const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 4000;
/**
 * A connection attempt fails if the gateway sends no greeting in this time. The operating system would wait for minutes
 * if the host is gone.
 */
const CONNECT_MS = 10_000;
/**
 * Payloads of at least this size are sent as binary messages instead of base64. Smaller ones fit in one packet either
 * way.
 */
const BINARY_BYTES = 1024;

/** The part of the WebSocket API that browsers and the package `ws` share. */
export interface TextSocket {
  addEventListener(type: 'message', listener: (event: { readonly data: unknown }) => void): void;
  addEventListener(type: 'close' | 'error', listener: () => void): void;
  send(message: string | Uint8Array<ArrayBuffer>): void;
  close(): void;
  pause?(): void;
  resume?(): void;
}

export interface GatewayOptions {
  readonly machine: Machine;
  /** The key that the cluster's balancers must have. Without it, the client takes the key from the greeting. */
  readonly balancerKey?: string;
  /**
   * A socket that has been silent for this long is replaced at the next send. Do not set it for a client that may pause
   * reading, whose socket would then seem silent.
   */
  readonly deadAfterMs?: number;
  /** Opens a WebSocket. `url` begins with `ws:` or `wss:`. */
  openSocket(url: string, protocol: string): TextSocket;
  onGreeting?(greeting: Greeting, url: string): void;
  /** Receives the fragment from which invitation links are built. The gateway sends it only after a login. */
  onBaseLink?(fragment: string): void;
  /** Called when a connection attempt fails before the gateway has sent its greeting. */
  onFailed?(): void;
}

export class GatewayDealer implements Dealer {
  /** Whether the gateway has sent its greeting on the current socket. */
  isUp = false;
  private socket: TextSocket | undefined;
  private greeting: Greeting | undefined;
  /**
   * Frames that the gateway has sent before the client's first request, to save a round trip. They are buffered until the
   * client has sent its first frame. After that, this field is undefined.
   */
  private held: (readonly Uint8Array[])[] | undefined;
  /**
   * When the gateway last sent something. Uses the wall clock, because the monotonic clock may stop while the device
   * sleeps.
   */
  private heardMs = 0;
  private pauseMs = FIRST_PAUSE_MS;
  private cancelTimer: Cancel = () => {};
  private onFrames: OnFrames = () => {};
  private onConnectionChange: OnConnectionChange = () => {};

  /**
   * Connects at once.
   * @param url the gateway's public address
   * @param first what the client will send first, if that is known
   */
  constructor(
    readonly url: string,
    private readonly options: GatewayOptions,
    private first?: FirstFrame,
  ) {
    this.connect();
  }

  /** Sets the callbacks. No frame is delivered before the client has sent one. */
  listen(onFrames: OnFrames, onConnectionChange: OnConnectionChange): this {
    this.onFrames = onFrames;
    this.onConnectionChange = onConnectionChange;
    const { isUp } = this;
    this.options.machine.timers.soon(() => isUp && this.isUp && this.onConnectionChange('up'));
    return this;
  }

  send(frames: readonly Uint8Array[]): void {
    if (!this.isUp) return;
    const { socket, held } = this;
    const { machine, deadAfterMs = Number.POSITIVE_INFINITY } = this.options;
    if (machine.clock.wallMs() - this.heardMs > deadAfterMs)
      return void machine.timers.soon(() => socket === this.socket && this.connect());
    const [route, payload] = frames;
    const isBinary = route && payload && payload.length >= BINARY_BYTES;
    socket?.send(isBinary ? toBinaryMessage(route, payload) : frames.map(toBase64).join(' '));
    // A `hello` frame shows that the client now uses this dealer as its connection, and not just to probe the gateway. So
    // on a reconnect, tell the gateway to expect `hello` as the first frame.
    if (this.first !== 'hello' && route && decodeClient(route)?.type === 'hello') this.first = 'hello';
    if (held) machine.timers.soon(() => this.release(held));
  }

  private release(held: (readonly Uint8Array[])[]): void {
    // The client may close the socket or replace it while it handles a frame.
    while (held === this.held && held[0]) this.deliver(held.shift() ?? []);
    if (held === this.held) this.held = undefined;
  }

  gateway(): DialledGateway {
    return { url: this.url, chatUrl: this.greeting?.url && String(this.greeting.url) };
  }

  isOldGateway(): boolean {
    return this.isUp && (this.greeting?.version ?? 0) < PROTOCOL_VERSION;
  }

  close(): void {
    this.onConnectionChange = () => {};
    this.disconnect();
  }

  /** Connects at once. Replaces the current socket, or cuts short the backoff before the next attempt. */
  connect(): void {
    // Open the new socket before closing the old one. Closing makes the client probe the other hosts, and a browser opens
    // only one WebSocket to an address at a time, so the new socket would have to wait for those probes.
    const socket = this.options.openSocket(
      this.url.replace('http', 'ws') + (this.first ? `?first=${this.first}` : ''),
      'synod',
    );
    this.disconnect();
    this.socket = socket;
    this.held = [];
    socket.addEventListener('message', ({ data }) => socket === this.socket && this.onLine(String(data)));
    for (const type of ['close', 'error'] as const)
      socket.addEventListener(type, () => socket === this.socket && this.onClosed());
    this.cancelTimer = this.options.machine.timers.after(CONNECT_MS, () => this.onClosed());
  }

  private onClosed(): void {
    const { machine } = this.options;
    if (!this.isUp) this.options.onFailed?.();
    const pauseMs = this.pauseMs * (0.5 + freshRandom(machine).next());
    this.pauseMs = backoff(this.pauseMs, LONGEST_PAUSE_MS);
    this.disconnect(machine.timers.after(pauseMs, () => this.connect()));
  }

  /**
   * Closes the socket.
   * @param cancelRetry a function that cancels the next connection attempt. It is stored before the client is told of the
   * disconnect, because the client may react by closing this dealer
   */
  private disconnect(cancelRetry: Cancel = () => {}): void {
    const { socket, isUp } = this;
    this.cancelTimer();
    this.cancelTimer = cancelRetry;
    this.socket = undefined;
    this.held = undefined;
    this.isUp = false;
    socket?.close();
    if (isUp) this.onConnectionChange('down');
  }

  private onLine(line: string): void {
    this.heardMs = this.options.machine.clock.wallMs();
    if (line === 'ping') return this.socket?.send('pong');
    if (line.startsWith('#')) return this.options.onBaseLink?.(line);
    const message = parse(line);
    if (message === undefined) this.onClosed();
    else if (!Array.isArray(message)) this.onGreeting(message);
    else if (this.held) this.held.push(message);
    else this.deliver(message);
  }

  private deliver(frames: readonly Uint8Array[]): void {
    const { socket } = this;
    const busy = this.onFrames(frames);
    if (!busy) return;
    socket?.pause?.();
    void busy.then(() => socket?.resume?.());
  }

  private onGreeting(greeting: Greeting): void {
    const { balancerKey = greeting.balancerKey } = this.options;
    if (balancerKey !== greeting.balancerKey) {
      this.onClosed();
      return this.onConnectionChange('down', 'other key');
    }
    // The gateway greets again when it switches to another balancer. Report that as a reconnection.
    if (this.isUp) this.onConnectionChange('down');
    this.cancelTimer();
    this.isUp = true;
    this.greeting = greeting;
    this.pauseMs = FIRST_PAUSE_MS;
    this.options.onGreeting?.(greeting, this.url);
    this.onConnectionChange('up');
  }
}

/**
 * Parses a gateway's greeting or frames.
 * @returns undefined if the line is neither, as when another program has answered
 */
function parse(line: string): Greeting | Uint8Array[] | undefined {
  return attempt(() => (line.startsWith('{') ? JSON.parse(line) : line.split(' ').map(fromBase64)));
}

function toBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

function fromBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}
