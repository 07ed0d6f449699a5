/** The transport on ZeroMQ: options, opening and closing of sockets. `sockets.ts` has what each kind of socket does. */
import { Context, Dealer, Publisher, Reply, Request, Router, type Socket, Subscriber } from 'zeromq';
import { settledWithin } from '../../lib/machine';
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
import { INSECURE, type OnRefusal, type SocketSecurity, ZapHandler } from './security';
import type { OnFrames } from './sockets';
import {
  type OnDrop,
  type OnRequest,
  SizeGuard,
  ZeroMqDealer,
  ZeroMqPublisher,
  ZeroMqReplier,
  ZeroMqRequester,
  ZeroMqRouter,
  ZeroMqSubscriber,
} from './sockets';
import type { Closable, Intake, Liveness, OnConnectionChange, RouterHandlers, Transport } from './transport';

/** The listen backlog. It is large because all clients reconnect at once when a balancer restarts. */
const BACKLOG = 4096;
/** How long to wait for ZeroMQ to release a closed socket. It usually takes one millisecond. */
const RELEASE_MS = 1000;
/** The largest frame that a publisher accepts, bytes. Our subscriptions have one byte, but a handshake needs more. */
const SUBSCRIPTION_BYTES = 4096;
/** The delay before reconnecting after a refused handshake, as a multiple of `limits.reconnectMaxMs`. */
const REFUSED_PAUSES = 2;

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
interface Open {
  readonly socket: Socket & { linger: number };
  readonly wrapper: Closable & { flushed?(timeoutMs: number): Promise<void> };
  /** Resolves when ZeroMQ has released the socket, after sending everything. */
  readonly ended: Promise<void>;
  /** Undefined for a bound socket. */
  readonly connection: Connection | undefined;
}

class ZeroMqTransport implements Transport {
  private readonly all;
  private readonly sending;
  private readonly receiving;
  private readonly connecting;
  private readonly open = new Set<Open>();
  private readonly bindings = new Map<string, Binding>();
  private readonly names = new Map<string, Name>();
  private readonly context: Context;
  private zap: Promise<ZapHandler> | undefined;

  constructor(private readonly options: ZeroMqOptions) {
    const { limits, random, security } = options;
    this.context = new Context({ maxSockets: limits.maxSockets });
    this.all = {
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

  async bindPublisher(address: string): Promise<ZeroMqPublisher> {
    const socket = new Publisher({
      ...(await this.bindingAt(address)),
      ...this.sending,
      maxMessageSize: SUBSCRIPTION_BYTES,
    });
    const publisher = this.opened(address, socket, new ZeroMqPublisher(socket, this.guard(address)));
    await this.bound(address, socket);
    return publisher;
  }

  connectSubscriber(
    address: string,
    onMessage: (payload: Uint8Array) => void,
    onConnectionChange: OnConnectionChange,
  ): ZeroMqSubscriber {
    const socket = new Subscriber({ ...this.connectingToServer(), ...this.receiving });
    socket.subscribe();
    const wrapper = new ZeroMqSubscriber(socket, this.guard(address));
    const subscriber = this.connected(address, socket, wrapper, onConnectionChange);
    void subscriber.receiveAll(onMessage);
    return subscriber;
  }

  async bindReplier(address: string, onRequest: OnRequest): Promise<ZeroMqReplier> {
    const socket = new Reply({ ...(await this.bindingAt(address)), ...this.sending, ...this.receiving });
    const replier = this.opened(address, socket, new ZeroMqReplier(socket, this.guard(address)));
    await this.bound(address, socket);
    void replier.answerAll(onRequest);
    return replier;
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
    return this.connected(address, socket, new ZeroMqRequester(socket, this.guard(address), peerRequests));
  }

  async bindRouter(address: string, handlers: RouterHandlers, intake?: Intake): Promise<ZeroMqRouter> {
    const socket = new Router({
      ...(await this.bindingAt(address)),
      ...this.sending,
      ...this.receiving,
      ...(intake && this.taking(intake)),
      mandatory: true,
      handover: false,
    });
    const wrapper = new ZeroMqRouter(socket, this.guard(address), handlers);
    const router = this.opened(
      address,
      socket,
      wrapper,
      disconnectEvents(socket, () => handlers.onDisconnect()),
    );
    await this.bound(address, socket);
    void router.receiveAll();
    return router;
  }

  connectDealer(
    address: string,
    onMessage: OnFrames,
    onConnectionChange: OnConnectionChange,
    liveness?: Liveness,
  ): ZeroMqDealer {
    const byTcp = liveness === 'tcp' && {
      ...this.keepalive(),
      tcpMaxRetransmitTimeout: this.options.limits.zmtpTimeoutMs,
    };
    const socket = new Dealer({ ...this.all, ...this.connecting, ...this.sending, ...this.receiving, ...byTcp });
    const wrapper = new ZeroMqDealer(socket, this.guard(address), this.options.limits);
    const dealer = this.connected(address, socket, wrapper, onConnectionChange);
    void dealer.receiveAll(onMessage);
    return dealer;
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

  /** Closes a socket after flushing its outbox and then ZeroMQ's own queue, both until the deadline at most. */
  private async closeOne({ socket, wrapper, ended }: Open, deadlineMs: number): Promise<void> {
    const leftMs = () => Math.max(0, Math.ceil(deadlineMs - performance.now()));
    await wrapper.flushed?.(leftMs());
    if (!socket.closed) socket.linger = leftMs();
    wrapper.close();
    await settledWithin(leftMs() + RELEASE_MS, ended);
  }

  /** Registers a socket and reads its monitor. Call this before binding or connecting, so that no event is missed. */
  private opened<Wrapper extends Open['wrapper']>(
    address: string,
    socket: Open['socket'],
    wrapper: Wrapper,
    onEvent: OnEvent = () => {},
    connection?: Connection,
  ): Wrapper {
    const onRefusal = refusalEvents(socket, address, connection === undefined, this.options.onRefusal ?? (() => {}));
    const ended = readMonitor(socket, (type, code) => {
      onEvent(type, code);
      connection?.onEvent(type);
      onRefusal(type, code);
    }).then(() => {
      this.open.delete(open);
      connection?.close();
    });
    const open = { socket, wrapper, ended, connection };
    this.open.add(open);
    return wrapper;
  }

  /** @throws TransportError */
  private connected<Wrapper extends Open['wrapper']>(
    address: string,
    socket: Subscriber | Request | Dealer,
    wrapper: Wrapper,
    onConnectionChange: OnConnectionChange = () => {},
  ): Wrapper {
    const { limits, security } = this.options;
    const connection = new Connection(socket, address, {
      security,
      retryMs: REFUSED_PAUSES * limits.reconnectMaxMs,
      nameOf: (host) => this.nameOf(host),
      onConnectionChange,
    });
    this.opened(address, socket, wrapper, connectionEvents(socket, onConnectionChange), connection);
    connection.connect();
    return wrapper;
  }

  private nameOf(host: string): Name {
    const name =
      this.names.get(host) ?? new Name(host, this.options.lookUp ?? lookUp, this.options.onName ?? (() => {}));
    this.names.set(host, name);
    return name;
  }

  /** @throws TransportError */
  private async bound(address: string, socket: Publisher | Reply | Router): Promise<void> {
    const binding = new Binding(socket, this.listeningAt(address));
    await binding.bind();
    this.bindings.set(address, binding);
  }

  /** The options for a bound socket. Starts the ZAP handler first, so that even the first connection is authenticated. */
  private async bindingAt(address: string) {
    const { security } = this.options;
    const all = { ...this.all, backlog: BACKLOG };
    if (security === INSECURE) return all;
    this.zap ??= ZapHandler.start(this.context, security);
    await this.zap;
    const { own, domain } = security.binding(address);
    return {
      ...all,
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
  private taking({ messages, frameBytes }: Intake) {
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

  private listeningAt(address: string): string {
    return this.options.listening?.get(address) ?? address;
  }

  /** Keeps the backoff short: few peers connect to a server, and a restarted server may be needed for a majority at once. */
  private connectingToServer() {
    return { ...this.all, ...this.connecting, reconnectMaxInterval: 2 * this.connecting.reconnectInterval };
  }

  private guard(address: string): SizeGuard {
    return new SizeGuard(address, this.options.limits.maxMessageBytes, this.options.onDrop ?? (() => {}));
  }
}
