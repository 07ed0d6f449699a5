/** The page's connection to its gateway (gateway/http/page-link.ts), as the transport and the machine of a client. It connects again by itself. */

import { randomBytes } from '#crypto';
import type { Greeting } from '../gateway/http/page-link';
import { type Machine, systemClock, systemTimers } from '../lib/machine';
import type { ClientTransport, Dealer, Frames, OnLink } from '../transport/transport';

/** The gateway sends something every second or two. After this silence the network has changed, or the machine has slept. */
const SILENCE_MS = 5000;
const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 4000;

/** What happens to the connection. */
export interface SocketNews {
  onGreeting(greeting: Greeting): void;
  onOpened(): void;
  /** An attempt has ended before the WebSocket was open. */
  onFailed(): void;
}

export class GatewaySocket implements ClientTransport {
  /** Its timers also run whenever the gateway sends a sign of life, as browsers slow down those of hidden pages. */
  readonly machine: Machine = {
    clock: systemClock,
    pid: 0,
    randomBytes,
    timers: {
      after: systemTimers.after,
      soon: (act) => queueMicrotask(act),
      every: (ms, act) => {
        this.onBeat = act;
        return systemTimers.every(ms, act);
      },
    },
  };
  /** What all links have after the address of the page. The gateway tells it to those who are in. */
  wayIn = '#';
  private socket: WebSocket | undefined;
  private greeting: Greeting | undefined;
  private hasOpened = false;
  private pauseMs = FIRST_PAUSE_MS;
  /** It grows while connections fall silent: on a slow network a long message takes a while. */
  private silenceMs = SILENCE_MS;
  private stopTimer = () => {};
  private onBeat = () => {};
  private onMessage: (frames: Frames) => unknown = () => {};
  private onLink: OnLink = () => {};

  constructor(private readonly news?: SocketNews) {
    this.connect();
    addEventListener('online', this.connect);
  }

  keyAt(): string {
    return this.greeting?.balancerKey ?? '';
  }

  /** For one client. */
  connectDealer(_: string, onMessage: (frames: Frames) => unknown, onLink: OnLink): Dealer {
    this.onMessage = onMessage;
    this.onLink = onLink;
    queueMicrotask(() => onLink(this.greeting ? 'up' : 'down'));
    return {
      send: (frames) => this.greeting && this.socket?.send(frames.map(toBase64).join(' ')),
      close: () => this.close(),
    };
  }

  close(): void {
    removeEventListener('online', this.connect);
    this.onLink = () => {};
    this.disconnect();
  }

  private readonly connect = () => {
    this.disconnect();
    const socket = new WebSocket(new URL('.', location.href).href.replace('http', 'ws'), 'synod');
    this.socket = socket;
    this.hasOpened = false;
    socket.onopen = () => {
      this.hasOpened = true;
      this.news?.onOpened();
    };
    socket.onmessage = ({ data }) => this.onLine(data);
    socket.onclose = () => {
      if (!this.hasOpened) this.news?.onFailed();
      this.disconnect();
      this.after(this.pauseMs * (0.5 + Math.random()), this.connect);
      this.pauseMs = Math.min(2 * this.pauseMs, LONGEST_PAUSE_MS);
    };
    this.expectSign();
  };

  private disconnect(): void {
    const { socket, greeting } = this;
    this.stopTimer();
    if (socket) socket.onopen = socket.onmessage = socket.onclose = null;
    socket?.close();
    this.greeting = undefined;
    if (greeting) this.onLink('down');
  }

  private onLine(line: string): void {
    this.expectSign();
    if (line === '') return this.onBeat();
    if (line.startsWith('#')) {
      this.wayIn = line;
      return;
    }
    if (!line.startsWith('{')) return void this.onMessage(line.split(' ').map(fromBase64));
    const greeting: Greeting = JSON.parse(line);
    // The gateway greets again when it has gone to another balancer.
    if (this.greeting) this.onLink('down');
    this.greeting = greeting;
    this.pauseMs = FIRST_PAUSE_MS;
    this.onLink('up');
    this.news?.onGreeting(greeting);
  }

  private expectSign(): void {
    this.after(this.silenceMs, () => {
      if (!this.hasOpened) this.news?.onFailed();
      this.silenceMs = Math.min(this.silenceMs + SILENCE_MS, 4 * SILENCE_MS);
      this.connect();
    });
  }

  private after(ms: number, act: () => void): void {
    this.stopTimer();
    this.stopTimer = systemTimers.after(ms, act);
  }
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
