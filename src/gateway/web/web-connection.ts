/**
 * The WebSocket connection of the web app (src/web), or of a terminal client that cannot reach a balancer. Both speak the cluster's own
 * protocol (docs/reference/protocol.md), so the gateway only relays their frames and answers their status probes. These clients have not
 * proved that they hold the cluster's client key, so the gateway marks their logins as relayed. The servers accept a relayed login only
 * from a registered or invited device.
 */

import { balancerKeyOf, connectBalancers } from '../../client/session/balancers';
import type { ClientLimits } from '../../config/client-limits';
import { baseUrlOf } from '../../lib/format';
import { memoizeLast } from '../../lib/memoize';
import { TokenBucket } from '../../lib/rate';
import { keyText } from '../../lib/signer';
import type { Dealer, Frames } from '../../protocol/transport/transport';
import { type ClientCodec, createClientCodec } from '../../protocol/wire/client';
import {
  type ClientFrame,
  decodeClient,
  decodeToClient,
  encodeClient,
  encodeToClient,
  OLDEST_VERSION,
  PROTOCOL_VERSION,
  refuseHello,
  type ToClientFrame,
} from '../../protocol/wire/frames';
import type { GatewayGreeting } from '../../protocol/wire/greeting';
import type { Handler, OpenHandler } from '../net/connections';
import type { Output } from '../net/output';
import type { ClusterConnection, ClusterView } from '../sessions/cluster-connection';
import { LoginThrottle } from '../sessions/login-throttle';

/** The state shared by all web app connections. */
export interface WebGateway extends ClusterConnection {
  readonly view: ClusterView;
  readonly throttle: LoginThrottle;
  readonly codec: ClientCodec;
}

/** The web app is disconnected after this long without a session, without sending, or without reading. It reconnects by itself. */
const IDLE_TIMEOUT_MS = 60_000;
/** The gateway pings the web app after this many seconds without input from it. */
const HEARTBEAT_TICKS = 15;
/** The web app is disconnected if it does not answer a ping within this many seconds. */
const PONG_TICKS = 20;
const HELLOS_PER_SECOND = 1;
const HELLO_BURST = 8;
const EMPTY = new Uint8Array(0);
/** Caches the last encoding, because the same payload is usually sent to many clients in a row. */
const payloadText = memoizeLast(toBase64);

export function webService(connection: ClusterConnection, view: ClusterView): OpenHandler {
  const throttle = new LoginThrottle();
  const codec = createClientCodec(connection.cluster);
  const gateway = { ...connection, view, throttle, codec };
  return (address, output, _, first) => new WebConnection(gateway, address, output, first);
}

export class WebConnection implements Handler {
  isAdmitted = false;
  isGone = false;
  private readonly dealer: Dealer;
  /** The device's public key, from its first `open` request. */
  private key = '';
  private isOpening = false;
  /** How many times the client has resent its unanswered login, at the cost of its rate limit. A new code or passkey is not a resend. */
  private retries = 0;
  /** The client's login request (`open`), if the login rate limit has delayed it. */
  private throttled: { readonly line: string; readonly dequeue: () => void } | undefined;
  /** Whether the web app was last told that this gateway has no server. `problemTicks` counts the ticks for which it has had none. */
  private isWaiting = false;
  private problemTicks = 0;
  /** Whether the client's next `hello` has been answered in advance, because the WebSocket's URL had `?first=hello`. */
  private isHelloAnswered = false;
  private silentTicks = 0;
  private lastActiveMs: number;
  private readonly hellos: TokenBucket;

  constructor(
    private readonly gateway: WebGateway,
    private readonly address: string,
    readonly output: Output,
    private readonly first?: string,
  ) {
    this.lastActiveMs = gateway.machine.clock.monotonicMs();
    this.hellos = new TokenBucket(HELLOS_PER_SECOND, HELLO_BURST, this.lastActiveMs);
    this.dealer = connectBalancers(
      gateway,
      (frames) => this.toWebApp(frames),
      () => this.greet(),
    );
  }

  private greet(): void {
    const { view, cluster, limits, baseLink } = this.gateway;
    const { url } = view.addresses();
    const greeting: GatewayGreeting<ClientLimits> = {
      cluster,
      balancerKey: balancerKeyOf(this.gateway),
      limits,
      // Prefer the URL in the gateway's own configuration. While the URL is being changed, the balancer may still report the old one.
      url: url && baseUrlOf(baseLink?.() ?? url),
      version: PROTOCOL_VERSION,
    };
    this.output.send(JSON.stringify(greeting));
    if (this.first === 'info-request') this.onProbe();
    if (this.first !== 'hello') return;
    this.onHello({ type: 'hello', version: OLDEST_VERSION, cluster, previous: 0 }, true);
    this.isHelloAnswered = true;
  }

  onLine(line: string): void {
    this.output.onLineDone();
    this.silentTicks = 0;
    if (this.isAdmitted && !this.output.isFull) this.lastActiveMs = this.gateway.machine.clock.monotonicMs();
    if (line !== 'pong') this.toCluster(line);
  }

  /** Answers a status probe as a balancer would, but with this gateway's state. All counts are 0, as the client may be unauthenticated. */
  private onProbe(): void {
    const { view, cluster } = this.gateway;
    this.isWaiting = view.problem() !== '';
    const phase = this.isWaiting ? 'waiting' : 'serving';
    const info = { cluster, phase, pid: 0, clients: 0, uptimeMs: 0, connected: [] } as const;
    if (!this.output.isFull) this.output.send(lineOf({ type: 'info', info }));
  }

  private toCluster(line: string): void {
    const [route, payload] = framesOf(line);
    const frame = route && decodeClient(route);
    if (!frame || frame.type === 'bye' || !payload) return this.onClose();
    if (frame.type === 'ping' || frame.type === 'info-request') return this.onProbe();
    // Ignore the request. The addresses are sent after login, because unauthenticated clients must not learn those of the balancers.
    if (frame.type === 'addresses-request') return;
    if (frame.type === 'hello') return this.onHello(frame, payload.length > 0);
    const passed = this.filterRequest(payload, line);
    if (passed) this.dealer.send([encodeClient(frame), passed]);
  }

  /**
   * Handles the client's `hello` frame, which opens a channel.
   * @param hasPrelogin whether the frame carried a request. The gateway sends its own `prelogin` request instead, so that nothing from
   * the client bypasses `filterRequest`
   */
  private onHello(hello: Extract<ClientFrame, { readonly type: 'hello' }>, hasPrelogin: boolean): void {
    const { cluster, codec, machine } = this.gateway;
    const isAnswered = this.isHelloAnswered;
    this.isHelloAnswered = false;
    if (isAnswered && !refuseHello(hello, cluster, 0, 1)) return;
    // Rate-limit `hello`, because each one opens a new channel, for which the server allows further login attempts.
    if (!this.hellos.take(1, machine.clock.monotonicMs())) return this.onClose();
    this.takeThrottled();
    this.dealer.send([encodeClient(hello), hasPrelogin ? codec.encodeRequest({ type: 'prelogin' }) : EMPTY]);
  }

  /** Filters a request from the web app. @returns the payload to forward to the server; undefined: drop it */
  private filterRequest(payload: Uint8Array, line: string): Uint8Array | undefined {
    const sent = this.gateway.codec.decodeRequest(payload);
    if ('bad' in sent) return undefined;
    const request = sent.type === 'login' ? sent.open : sent;
    // Drop `greet` while the client's login is throttled, because a second challenge would make it log in twice.
    if (request.type === 'greet') return this.throttled ? undefined : payload;
    if (request.type !== 'open') return this.isAdmitted ? payload : undefined;
    const { throttle, machine } = this.gateway;
    this.key ||= keyText(request.key);
    if (this.key !== keyText(request.key)) return undefined;
    // A known device skips the rate limit only without a code or passkey. Otherwise a member could guess others' codes without limit.
    const exempt = !request.passkey && request.code === '' ? this.key : '';
    this.takeThrottled();
    if (!throttle.mayTry(exempt, this.address, machine.clock.monotonicMs())) {
      this.throttled = { line, dequeue: throttle.enqueue(this.address, () => this.retryThrottled()) };
      return undefined;
    }
    if (!this.isOpening) this.retries = 0;
    else if (exempt && !throttle.knows(exempt)) this.retries += 1;
    this.isOpening = true;
    const open = { ...request, anonymous: false, isRelayed: true };
    return this.gateway.codec.encodeRequest(sent.type === 'login' ? { ...sent, open } : open);
  }

  private takeThrottled(): string | undefined {
    const { throttled } = this;
    this.throttled = undefined;
    throttled?.dequeue();
    return throttled?.line;
  }

  private retryThrottled(): void {
    const line = this.takeThrottled();
    if (line) this.toCluster(line);
  }

  private toWebApp(frames: Frames): Promise<void> | undefined {
    const [route, payload] = frames;
    const frame = route && decodeToClient(route);
    if (!frame || !payload) return undefined;
    if (frame.type === 'data' && this.isOpening) this.onOpenResponse(payload);
    if (frame.type === 'moved' && this.isWaiting) this.onProbe();
    this.output.send(`${toBase64(route)} ${payloadText(payload)}`);
    if (frame.type === 'refused') this.onClose();
    return this.output.isFull ? this.output.drained() : undefined;
  }

  private onOpenResponse(payload: Uint8Array): void {
    const message = this.gateway.codec.decodeMessage(payload);
    if ('bad' in message || (message.type !== 'welcome' && message.type !== 'refused')) return;
    this.isOpening = false;
    this.isAdmitted = message.type === 'welcome';
    if (this.isAdmitted) this.takeThrottled();
    // The web app builds invitation links from this fragment. It contains the cluster's client key, so send it only after login.
    const baseLink = this.isAdmitted && this.gateway.baseLink?.();
    if (baseLink) this.output.send(baseLink.slice(baseLink.indexOf('#')));
    if (this.isAdmitted) this.output.send(lineOf({ type: 'addresses', addresses: this.gateway.view.addresses() }));
    // A failed login ends a device's exemption from the login rate limit. Do not count an invalid signature (`bad-proof`),
    // because anybody who knows the device's public key can send one.
    if (message.type === 'welcome' || message.code !== 'bad-proof')
      this.gateway.throttle.onOutcome(this.key, this.address, this.isAdmitted, 1 + this.retries);
  }

  /** The gateway initiates the heartbeat, because browsers throttle the timers of hidden tabs. */
  tick(): void {
    this.retryThrottled();
    this.silentTicks += 1;
    this.problemTicks = this.gateway.view.problem() === '' ? 0 : this.problemTicks + 1;
    // Report a lasting outage without being asked. An idle web app sends no status probes, but must still fail over to another gateway.
    if (this.problemTicks > 1 || this.isWaiting) this.onProbe();
    const isSilent = this.isAdmitted && this.silentTicks > HEARTBEAT_TICKS + PONG_TICKS;
    if (isSilent || this.gateway.machine.clock.monotonicMs() - this.lastActiveMs > IDLE_TIMEOUT_MS) this.onClose();
    else if (this.silentTicks === HEARTBEAT_TICKS) this.output.send('ping');
  }

  /** Leaves the chat session open, because the web app resumes it after reconnecting. Closing it would show the user as having left. */
  async shutdown(): Promise<void> {
    this.isGone = true;
    this.output.close();
  }

  onClose(): void {
    if (this.isGone) return;
    this.isGone = true;
    this.takeThrottled();
    this.dealer.close();
    this.output.close();
  }
}

/**
 * Decodes the frames in a WebSocket message from the web app.
 * @param line two frames in base64, or the bytes of `toBinaryMessage`
 */
function framesOf(line: string): Buffer[] {
  if (!line.startsWith('\0')) return line.split(' ', 2).map((part) => Buffer.from(part, 'base64'));
  const end = 2 + line.charCodeAt(1);
  return [line.slice(2, end), line.slice(end)].map((part) => Buffer.from(part, 'latin1'));
}

function lineOf(frame: ToClientFrame): string {
  return `${toBase64(encodeToClient(frame))} `;
}

function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}
