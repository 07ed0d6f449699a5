/** The client's transport in a browser: a WebSocket to the gateway (gateway/http/web-connection.ts) that reconnects with backoff. */

import { randomBytes } from '#crypto';
import type { DeviceKey } from '../client/session/identity';
import type { ClientLimits } from '../config/client-limits';
import { type Machine, systemClock, systemTimers } from '../lib/machine';
import type { ClientTransport, Dealer, Frames, OnConnectionChange } from '../protocol/transport/transport';
import type { GatewayGreeting } from '../protocol/wire/greeting';
import type { GatewayCheck } from './gateway-check';
import { Heartbeat } from './heartbeat';

export type Greeting = GatewayGreeting<ClientLimits>;

const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 4000;
/** Events that trigger a check of the connection, because the device may have slept or changed networks. */
const WAKE_EVENTS = ['focus', 'visibilitychange'];

export class GatewaySocket implements ClientTransport {
  readonly machine: Machine = {
    clock: systemClock,
    pid: 0,
    randomBytes,
    timers: { ...systemTimers, soon: (act) => queueMicrotask(act) },
  };
  /** The URL fragment from which invitation links are built. The gateway sends it only to clients that are logged in. */
  baseLink = '#';
  private socket: WebSocket | undefined;
  private greeting: Greeting | undefined;
  private hasOpened = false;
  private pauseMs = FIRST_PAUSE_MS;
  private readonly heartbeat = new Heartbeat(
    systemTimers,
    () => this.socket?.send('ping'),
    () => this.onTimeout(),
  );
  private cancelReconnect = () => {};
  private onMessage: (frames: Frames) => unknown = () => {};
  private onConnectionChange: OnConnectionChange = () => {};

  constructor(
    private readonly check?: GatewayCheck,
    private readonly onGreeting?: (greeting: Greeting) => void,
  ) {
    this.connect();
    addEventListener('online', this.connect);
    for (const type of WAKE_EVENTS) addEventListener(type, this.onActivity);
  }

  keyAt(): string {
    return this.greeting?.balancerKey ?? '';
  }

  /** Connects a client to this socket. Only one client is supported: a second call replaces the callbacks. */
  connectDealer(_: string, onMessage: (frames: Frames) => unknown, onConnectionChange: OnConnectionChange): Dealer {
    this.onMessage = onMessage;
    this.onConnectionChange = onConnectionChange;
    queueMicrotask(() => onConnectionChange(this.greeting ? 'up' : 'down'));
    return {
      send: (frames) => {
        if (this.greeting) this.socket?.send(frames.map(toBase64).join(' '));
        this.onActivity();
      },
      close: () => this.close(),
    };
  }

  close(): void {
    removeEventListener('online', this.connect);
    for (const type of WAKE_EVENTS) removeEventListener(type, this.onActivity);
    this.onConnectionChange = () => {};
    this.disconnect();
  }

  private readonly connect = () => {
    this.disconnect();
    const socket = new WebSocket(new URL('.', location.href).href.replace('http', 'ws'), 'synod');
    this.socket = socket;
    this.hasOpened = false;
    socket.onopen = () => {
      this.hasOpened = true;
      this.check?.onOpened();
    };
    socket.onmessage = ({ data }) => this.onLine(data);
    socket.onclose = () => {
      if (!this.hasOpened) void this.check?.onFailed();
      this.disconnect();
      this.cancelReconnect = systemTimers.after(this.pauseMs * (0.5 + Math.random()), this.connect);
      this.pauseMs = Math.min(2 * this.pauseMs, LONGEST_PAUSE_MS);
    };
    this.heartbeat.expectAnswer();
  };

  private readonly onActivity = () => this.greeting && this.heartbeat.onActivity();

  private disconnect(): void {
    const { socket, greeting } = this;
    this.heartbeat.stop();
    this.cancelReconnect();
    if (socket) socket.onopen = socket.onmessage = socket.onclose = null;
    socket?.close();
    this.greeting = undefined;
    if (greeting) this.onConnectionChange('down');
  }

  private onLine(line: string): void {
    this.heartbeat.onReceived(this.greeting?.heartbeatMs ?? 0);
    if (line === 'ping') return this.socket?.send('pong');
    if (line === 'pong') return;
    if (line.startsWith('#')) {
      this.baseLink = line;
      return;
    }
    if (!line.startsWith('{')) return void this.onMessage(line.split(' ').map(fromBase64));
    const greeting: Greeting = JSON.parse(line);
    // The gateway sends its greeting again when it switches to another load balancer. Report that as a reconnection.
    if (this.greeting) this.onConnectionChange('down');
    this.greeting = greeting;
    this.pauseMs = FIRST_PAUSE_MS;
    this.onConnectionChange('up');
    this.onGreeting?.(greeting);
  }

  private onTimeout(): void {
    if (!this.hasOpened) void this.check?.onFailed();
    this.connect();
  }
}

/** The options that all clients in this browser share. */
export function clientOptions({ cluster, limits }: Greeting, transport: GatewaySocket, signer: DeviceKey) {
  return {
    endpoints: [location.host],
    cluster,
    nick: '',
    signer,
    device: deviceName(),
    baseLink: () => `${new URL('.', location.href)}${transport.baseLink}`,
    limits,
    transport,
    transportHasHeartbeat: true,
    machine: transport.machine,
  };
}

/** A name such as `Firefox on Android`. Order matters: Edge's user agent contains "Chrome", and Chrome's contains "Safari". */
export function deviceName(): string {
  const first = (names: readonly string[]) => names.find((name) => navigator.userAgent.includes(name));
  const browser = first(['Edg', 'Firefox', 'FxiOS', 'CriOS', 'Chrome', 'Safari']) ?? 'browser';
  const system = first(['Android', 'iPhone', 'iPad', 'Mac', 'Windows', 'Linux']);
  return `${{ Edg: 'Edge', FxiOS: 'Firefox', CriOS: 'Chrome' }[browser] ?? browser}${system ? ` on ${system}` : ''}`;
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
