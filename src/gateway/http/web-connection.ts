/**
 * The connection of a page (src/web). The page is a whole client, so the gateway only passes on its messages. But the gateway lends it a key of
 * the cluster, and so lets in only devices that the chat knows or has invited. docs/PROTOCOL.md has the lines.
 */

import { balancerKeyOf, connectBalancers } from '../../client/session/balancers';
import type { ClientLimits } from '../../client/session/limits';
import { TokenBucket } from '../../lib/rate';
import { rememberingLast } from '../../lib/remembering';
import { keyText } from '../../lib/signer';
import type { Dealer, Frames } from '../../protocol/transport/transport';
import { createClientCodec } from '../../protocol/wire/client';
import { decodeClient, decodeToClient, encodeClient, encodeToClient } from '../../protocol/wire/frames';
import type { ClusterConnection } from '../cluster-connection';
import type { Handler, OpenHandler } from '../connections';
import { LoginThrottle } from '../login-throttle';
import type { Output } from '../output';

/** What a page needs to know to be a client. */
export interface Greeting {
  readonly cluster: string;
  readonly balancerKey: string;
  readonly limits: ClientLimits;
  /** The gateway sends `ping` when it has received nothing for so many milliseconds. */
  readonly heartbeatMs: number;
}

/** What the connections of all pages share. */
export interface WebGateway extends ClusterConnection {
  /** A larger frame would close the link that other clients use, too. */
  readonly frameBytes: number;
  readonly throttle: LoginThrottle;
}

/** A page is closed if it has no session, says nothing or reads nothing for this long. It comes back by itself. */
const PATIENCE_MS = 60_000;
/** A page that has been silent for so many ticks, of a second each, is pinged. After so many more it counts as gone. */
const HEARTBEAT_TICKS = 15;
const PONG_TICKS = 20;
const HELLOS_PER_SECOND = 1;
const HELLOS_AT_ONCE = 8;
/** What a bundle adds to a payload (protocol/wire/bundles.ts), and some more. */
const BUNDLING_BYTES = 64;
const NOTHING = new Uint8Array(0);
const PONG = `${toBase64(encodeToClient({ type: 'pong', token: 0 }))} `;
const UNKNOWN = `${toBase64(encodeToClient({ type: 'unknown' }))} `;
/** Pages get the same payload, one after the other. */
const payloadText = rememberingLast(toBase64);

export function webService(connection: ClusterConnection, frameBytes: number): OpenHandler {
  const gateway = { ...connection, frameBytes: frameBytes - BUNDLING_BYTES, throttle: new LoginThrottle() };
  return (address, output) => new WebConnection(gateway, address, output);
}

export class WebConnection implements Handler {
  isAdmitted = false;
  isGone = false;
  private readonly dealer: Dealer;
  private codec = createClientCodec('');
  /** 0: it has none now; undefined: it has had none with this balancer. */
  private assignment: number | undefined;
  /** The device's key, once it has named one. */
  private key = '';
  private isOpening = false;
  /** The line with an `open` that has to wait for its turn. */
  private held: string | undefined;
  private isConnected = false;
  /** It has said hello in this second, and has no answer yet. */
  private hasSentHello = false;
  private silentTicks = 0;
  private heardMs: number;
  private readonly hellos: TokenBucket;

  constructor(
    private readonly gateway: WebGateway,
    private readonly address: string,
    readonly output: Output,
  ) {
    const { endpoints, cluster, limits, machine } = gateway;
    this.heardMs = machine.clock.monotonicMs();
    this.hellos = new TokenBucket(HELLOS_PER_SECOND, HELLOS_AT_ONCE, this.heardMs);
    this.dealer = connectBalancers(
      gateway,
      (frames) => this.toWebApp(frames),
      (state) => {
        const greeting: Greeting = {
          cluster,
          balancerKey: balancerKeyOf(gateway),
          limits,
          heartbeatMs: 1000 * HEARTBEAT_TICKS,
        };
        this.isConnected = state === 'up';
        this.hasSentHello = false;
        if (state === 'up') output.send(JSON.stringify(greeting));
        else if (endpoints.length > 1) this.onBalancerLost();
        else if (this.assignment !== undefined) this.onClose();
      },
    );
  }

  onLine(line: string): void {
    this.output.onLineDone();
    this.silentTicks = 0;
    if (this.isAdmitted && !this.output.isFull) this.heardMs = this.gateway.machine.clock.monotonicMs();
    if (line === 'ping') this.sendUnlessFull('pong');
    else if (line !== 'pong') this.take(line);
  }

  /** The page stays connected, shows that it is reconnecting, and is greeted again when the gateway has another balancer. */
  private onBalancerLost(): void {
    this.assignment = undefined;
    this.output.send(UNKNOWN);
  }

  private sendUnlessFull(line: string): void {
    if (!this.output.isFull) this.output.send(line);
  }

  private take(line: string): void {
    const [route, payload] = line.split(' ', 2).map((part) => Buffer.from(part, 'base64'));
    const frame = route && decodeClient(route);
    if (
      !frame ||
      frame.type === 'info-request' ||
      frame.type === 'bye' ||
      !payload ||
      payload.length > this.gateway.frameBytes
    )
      return this.onClose();
    // What has no attachment is limited for the whole link.
    if (frame.type === 'hello' && !this.hellos.take(1, this.gateway.machine.clock.monotonicMs())) return this.onClose();
    if (frame.type === 'hello' && this.hasSentHello) return;
    this.hasSentHello ||= frame.type === 'hello';
    if (frame.type === 'ping') return this.onPing(frame.assignment);
    const passed =
      frame.type === 'data' ? frame.assignment === (this.assignment || -1) && this.allowed(payload, line) : NOTHING;
    if (passed) this.dealer.send([encodeClient(frame), passed]);
  }

  /** Only a page of 0.2.0 that is still open pings the balancer. The gateway's link has one heartbeat for all, so it answers itself. */
  private onPing(assignment: number): void {
    if (this.isConnected) this.sendUnlessFull(assignment === (this.assignment ?? 0) ? PONG : UNKNOWN);
  }

  /** The request as the server gets it; undefined: not at all. */
  private allowed(payload: Uint8Array, line: string): Uint8Array | undefined {
    const request = this.codec.decodeRequest(payload);
    if ('bad' in request) return undefined;
    if (request.type !== 'open') return this.isAdmitted || request.type === 'greet' ? payload : undefined;
    const { throttle, machine } = this.gateway;
    this.key ||= keyText(request.key);
    if (this.key !== keyText(request.key)) return undefined;
    this.held = throttle.mayTry(this.key, this.address, machine.clock.monotonicMs()) ? undefined : line;
    if (this.held) return undefined;
    this.isOpening = true;
    // Without a nick, nobody becomes a new person.
    return this.codec.encodeRequest({ ...request, nick: '', named: false, anonymous: false, visit: undefined });
  }

  private toWebApp(frames: Frames): Promise<void> | undefined {
    const [route, payload] = frames;
    const frame = route && decodeToClient(route);
    if (!frame || !payload || (frame.type === 'data' && frame.assignment !== this.assignment)) return undefined;
    if (frame.type !== 'data') this.hasSentHello = false;
    if (frame.type === 'assigned') {
      this.assignment = frame.assignment;
      this.codec = createClientCodec(frame.cluster);
    } else if (frame.type === 'wait' || frame.type === 'unknown') this.assignment &&= 0;
    else if (frame.type === 'data' && this.isOpening) this.onAnswer(payload);
    this.output.send(`${toBase64(route)} ${payloadText(payload)}`);
    if (frame.type === 'refused') this.onClose();
    return this.output.isFull ? this.output.drained() : undefined;
  }

  private onAnswer(payload: Uint8Array): void {
    const message = this.codec.decodeMessage(payload);
    if ('bad' in message || (message.type !== 'welcome' && message.type !== 'refused')) return;
    this.isOpening = false;
    this.isAdmitted = message.type === 'welcome';
    // For links to new devices. It has the clients' key, which is not for strangers.
    const wayIn = this.isAdmitted && this.gateway.wayIn?.();
    if (wayIn) this.output.send(wayIn.slice(wayIn.indexOf('#')));
    // Anybody can name the key of somebody else.
    if (message.type === 'welcome' || message.code !== 'bad-proof')
      this.gateway.throttle.onOutcome(this.key, this.address, this.isAdmitted);
  }

  /** The gateway starts the heartbeat, because browsers slow down the timers of hidden pages. */
  tick(): void {
    const { held } = this;
    this.held = undefined;
    if (held) this.take(held);
    this.silentTicks += 1;
    this.hasSentHello = false;
    const isSilent = this.isAdmitted && this.silentTicks > HEARTBEAT_TICKS + PONG_TICKS;
    if (isSilent || this.gateway.machine.clock.monotonicMs() - this.heardMs > PATIENCE_MS) this.onClose();
    else if (this.silentTicks === HEARTBEAT_TICKS) this.output.send('ping');
  }

  /** The web app reconnects, and resumes its session by itself. */
  async shutdown(): Promise<void> {
    this.onClose();
  }

  onClose(): void {
    this.isGone = true;
    this.dealer.close();
    this.output.close();
  }
}

function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}
