/** The transport on ZeroMQ: options, opening and closing of sockets. `sockets.ts` has the queues and receive loops. */
import { Context, Dealer, Publisher, Reply, Request, Router, type Socket, Subscriber } from 'zeromq';
import { settledWithin } from '../../lib/machine';
import { getOrInsert } from '../../lib/multimap';
import { type Random, randomInt } from '../../lib/prng';
import {
  Binding,
  Connection,
  connectionEvents,
  disconnectEvents,
  type OnEvent,
  readMonitor,
  refusalEvents,
} from './connection';
import type { TransportLimits } from './limits';
import { type LookUp, lookUp } from './lookup';
import { Name, type OnName } from './names';
import { INSECURE, type OnRefusal, type SocketSecurity, startZapHandler } from './security';
import {
  leftUntil,
  type OnDrop,
  Outbox,
  receiveAll,
  SizeGuard,
  serveRequests,
  serveRouter,
  ZeroMqRequester,
} from './sockets';
import type {
  Closable,
  Intake,
  Liveness,
  OnConnectionChange,
  OnFrames,
  OnRequest,
  RouterHandlers,
  Transport,
} from './transport';

/** The listen backlog. It is large because all clients reconnect at once when a balancer restarts. */
const BACKLOG = 4096;
/** How long to wait for ZeroMQ to release a closed socket. It usually takes one millisecond. */
const RELEASE_MS = 1000;
/** The largest frame that a PUB socket accepts. Subscribers send only one-byte subscriptions, but their handshake is larger. */
const SUBSCRIPTION_BYTES = 4096;
/** The delay before reconnecting after a refused handshake, as a multiple of `limits.reconnectMaxMs`. */
const REFUSED_BACKOFF_FACTOR = 2;

export interface ZeroMqOptions {
  readonly limits: TransportLimits;
  /** The source of reconnect jitter, so that processes do not all reconnect at once. */
  readonly random: Random;
  readonly security: SocketSecurity;
  /** Maps an advertised address to the address to listen on, where the two differ. */
  readonly listening?: ReadonlyMap<string, string>;
  /** Called for each dropped message. */
  readonly onDrop?: OnDrop;
  /** Called for each refused connection. */
  readonly onRefusal?: OnRefusal;
  /** Called when the resolution state of a host name changes. */
  readonly onName?: OnName;
  /** Resolves host names. Defaults to the system resolver. */
  readonly lookUp?: LookUp;
}

export function createZeroMqTransport(options: ZeroMqOptions): Transport {
  return new ZeroMqTransport(options);
}

/** An open socket, and what is needed to close it. */
interface OpenSocket {
  readonly socket: Socket & { linger: number };
  /** The send queue that wraps the socket, or the socket itself if it has none. */
  readonly wrapper: Closable & { flushed?(timeoutMs: number): Promise<void> };
  /** Resolves when ZeroMQ has released the socket, after sending everything. */
  readonly ended: Promise<void>;
  /** Undefined for a bound socket. */
  readonly connection?: Connection;
}

class ZeroMqTransport implements Transport {
  private readonly common;
  private readonly sending;
  private readonly receiving;
  private readonly connecting;
  private readonly open = new Set<OpenSocket>();
  private readonly bindings = new Map<string, Binding>();
  private readonly names = new Map<string, Name>();
  private readonly context: Context;
  private zap: Promise<Closable> | undefined;

  constructor(private readonly options: ZeroMqOptions) {
    const { limits, random, security } = options;
    this.context = new Context({ maxSockets: limits.maxSockets });
    this.common = {
      context: this.context,
      linger: 0,
      heartbeatInterval: limits.zmtpHeartbeatMs,
      heartbeatTimeout: limits.zmtpTimeoutMs,
      heartbeatTimeToLive: limits.zmtpTimeoutMs,
      handshakeInterval: limits.handshakeMs,
      tcpMaxRetransmitTimeout: limits.unreadMs,
      maxMessageSize: limits.maxMessageBytes,
    };
    this.sending = { sendTimeout: 0, sendHighWaterMark: limits.sendHighWaterMark };
    this.receiving = { receiveHighWaterMark: limits.receiveHighWaterMark };
    const pauseMs = limits.reconnectMs + randomInt(random, 0, limits.reconnectMs + 1);
    this.connecting = {
      reconnectInterval: pauseMs,
      reconnectMaxInterval: Math.max(pauseMs, limits.reconnectMaxMs - randomInt(random, 0, limits.reconnectMaxMs >> 1)),
      connectTimeout: limits.zmtpTimeoutMs,
    };
    if (security !== INSECURE) {
      security.onChange((revoked) => {
        for (const { connection } of this.open) connection?.rekey();
        for (const [address, binding] of this.bindings) {
          if (revoked.includes(security.binding(address).domain)) binding.reopen();
        }
      });
    }
  }

  async bindPublisher(address: string) {
    const socket = new Publisher({
      ...(await this.bindOptions(address)),
      ...this.sending,
      maxMessageSize: SUBSCRIPTION_BYTES,
    });
    const guard = this.guard(address);
    await this.bind(address, socket);
    return {
      publish(payload: Uint8Array) {
        // With `sendTimeout: 0` sending is finished when the call returns, so two calls never overlap.
        if (!socket.closed && guard.maySend([payload])) void socket.send(payload as Buffer);
      },
      close: () => socket.close(),
    };
  }

  connectSubscriber(
    address: string,
    onMessage: (payload: Uint8Array) => void,
    onConnectionChange: OnConnectionChange,
  ): Closable {
    const socket = new Subscriber({ ...this.connectingToServer(), ...this.receiving });
    socket.subscribe();
    const guard = this.guard(address);
    this.connect(address, socket, onConnectionChange);
    void receiveAll(socket, (frames) => {
      if (guard.mayReceive(frames, 1)) onMessage(frames[0] as Uint8Array);
    });
    return socket;
  }

  async bindReplier(address: string, onRequest: OnRequest): Promise<Closable> {
    const socket = new Reply({ ...(await this.bindOptions(address)), ...this.sending, ...this.receiving });
    await this.bind(address, socket);
    void serveRequests(socket, this.guard(address), onRequest);
    return socket;
  }

  connectRequester(address: string): ZeroMqRequester {
    const { peerRequests } = this.options.limits;
    const socket = new Request({
      ...this.connectingToServer(),
      ...this.receiving,
      relaxed: true,
      correlate: true,
      immediate: true,
      sendHighWaterMark: peerRequests,
    });
    this.connect(address, socket, () => {});
    return new ZeroMqRequester(socket, this.guard(address), peerRequests);
  }

  async bindRouter(address: string, handlers: RouterHandlers, intake?: Intake) {
    const socket = new Router({
      ...(await this.bindOptions(address)),
      ...this.sending,
      ...this.receiving,
      ...(intake && this.intakeOptions(intake)),
      mandatory: true,
      handover: false,
    });
    const onEvent = disconnectEvents(socket, () => handlers.onDisconnect());
    await this.bind(address, socket, onEvent);
    return serveRouter(socket, this.guard(address), handlers);
  }

  connectDealer(
    address: string,
    onMessage: OnFrames,
    onConnectionChange: OnConnectionChange,
    liveness?: Liveness,
  ): Outbox {
    const byTcp = liveness === 'tcp' && {
      ...this.keepalive(),
      tcpMaxRetransmitTimeout: this.options.limits.zmtpTimeoutMs,
    };
    const socket = new Dealer({ ...this.common, ...this.connecting, ...this.sending, ...this.receiving, ...byTcp });
    const guard = this.guard(address);
    const outbox = new Outbox(socket, this.options.limits, guard);
    this.connect(address, socket, onConnectionChange, outbox);
    void receiveAll(socket, (frames) => (guard.mayReceive(frames) ? onMessage(frames) : undefined));
    return outbox;
  }

  keyAt(address: string): string {
    const { security } = this.options;
    return security === INSECURE ? '' : security.connecting(address).theirs;
  }

  async close(lingerMs = 0): Promise<void> {
    const deadlineMs = performance.now() + lingerMs;
    await Promise.all([...this.open].map((open) => this.closeOne(open, deadlineMs)));
    (await this.zap)?.close();
  }

  /** Closes a socket after flushing our send queue and then ZeroMQ's. Messages still unsent at the deadline are dropped. */
  private async closeOne({ socket, wrapper, ended }: OpenSocket, deadlineMs: number): Promise<void> {
    await wrapper.flushed?.(leftUntil(deadlineMs));
    if (!socket.closed) socket.linger = leftUntil(deadlineMs);
    wrapper.close();
    await settledWithin(leftUntil(deadlineMs) + RELEASE_MS, ended);
  }

  /** Registers a socket and reads its monitor. Call this before binding or connecting, so that no event is missed. */
  private register(address: string, parts: Omit<OpenSocket, 'ended'>, onEvent: OnEvent): void {
    const { socket, connection } = parts;
    const onRefusal = refusalEvents(socket, address, connection === undefined, this.options.onRefusal ?? (() => {}));
    const ended = readMonitor(socket, (type, code) => {
      onEvent(type, code);
      connection?.onEvent(type);
      onRefusal(type, code);
    }).then(() => {
      this.open.delete(open);
      connection?.close();
    });
    const open = { ...parts, ended };
    this.open.add(open);
  }

  /** @throws TransportError */
  private connect(
    address: string,
    socket: Subscriber | Request | Dealer,
    onConnectionChange: OnConnectionChange,
    wrapper: OpenSocket['wrapper'] = socket,
  ): void {
    const { limits, security, onName = () => {} } = this.options;
    const connection = new Connection(socket, address, {
      security,
      retryMs: REFUSED_BACKOFF_FACTOR * limits.reconnectMaxMs,
      nameOf: (host) => getOrInsert(this.names, host, () => new Name(host, this.options.lookUp ?? lookUp, onName)),
      onConnectionChange,
    });
    this.register(address, { socket, wrapper, connection }, connectionEvents(socket, onConnectionChange));
    connection.connect();
  }

  /** @throws TransportError */
  private async bind(address: string, socket: Publisher | Reply | Router, onEvent: OnEvent = () => {}): Promise<void> {
    this.register(address, { socket, wrapper: socket }, onEvent);
    const binding = new Binding(socket, this.options.listening?.get(address) ?? address);
    await binding.bind();
    this.bindings.set(address, binding);
  }

  /** The options for a bound socket. Starts the ZAP handler first, so that even the first connection is authenticated. */
  private async bindOptions(address: string) {
    const { security } = this.options;
    const plain = { ...this.common, backlog: BACKLOG };
    if (security === INSECURE) return plain;
    this.zap ??= startZapHandler(this.context, security);
    await this.zap;
    const { own, domain } = security.binding(address);
    return {
      ...plain,
      curveServer: true,
      curvePublicKey: own.publicKey,
      curveSecretKey: own.secretKey,
      zapDomain: domain,
      zapEnforceDomain: true,
    };
  }

  /**
   * Options for a port that untrusted peers can reach. Dead peers are detected by TCP keepalive, because ZMTP heartbeats rely on
   * the peer to cooperate.
   */
  private intakeOptions({ messages, frameBytes }: Intake) {
    return { receiveHighWaterMark: messages, maxMessageSize: frameBytes, ...this.keepalive() };
  }

  /** Socket options that replace ZMTP heartbeats with TCP keepalive. */
  private keepalive() {
    const everySeconds = Math.ceil(this.options.limits.zmtpTimeoutMs / 1000);
    return {
      heartbeatInterval: 0,
      tcpKeepalive: 1,
      tcpKeepaliveIdle: everySeconds,
      tcpKeepaliveInterval: everySeconds,
    };
  }

  /** Options for connecting to a server. Reconnects are quick, because the cluster may need a restarted server for a quorum. */
  private connectingToServer() {
    return { ...this.common, ...this.connecting, reconnectMaxInterval: 2 * this.connecting.reconnectInterval };
  }

  private guard(address: string): SizeGuard {
    return new SizeGuard(address, this.options.limits.maxMessageBytes, this.options.onDrop ?? (() => {}));
  }
}
