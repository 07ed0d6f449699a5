/** Manages the connections of sockets: binding, connecting with the right keys, reconnecting, and ZeroMQ's monitor events. */
import type { Dealer, EventType, Publisher, Reply, Request, Router, Socket, Subscriber } from 'zeromq';
import { AddressSearch, addressOf, isName, type Name, partsOf } from './names';
import { INSECURE, type OnRefusal, type RefusalReason, type SocketSecurity } from './security';
import { type ConnectionState, type OnConnectionChange, TransportError } from './transport';

// ---- Binding --------------------------------------------------------------------------------------------------------

/** The delay before retrying a bind, while ZeroMQ has not released the port yet. */
const REBIND_MS = 5;
/** The maximum number of bind retries. After that, another process must have taken the port. */
const MAX_REBINDS = 1000;
/**
 * The error code that a failed bind sometimes has in place of its real one. ZeroMQ reports the failure to the socket's
 * monitor, and doing so can overwrite the code.
 */
const REASON_LOST = 'EAGAIN';

/**
 * A socket's binding to its address.
 *
 * ZeroMQ checks keys only during the handshake, and zeromq.js does not say which key a connection has. So when a key is
 * removed, the port is closed and opened again. That ends all connections, and everybody else reconnects.
 */
export class Binding {
  /** The bound address as ZeroMQ reports it, or undefined while the socket is not bound. */
  private endpoint: string | undefined;

  /** @param address its host must be an IP address, `*` or `localhost` */
  constructor(
    private readonly socket: Publisher | Reply | Router,
    private readonly address: string,
  ) {}

  /** @throws TransportError after closing the socket */
  async bind(tries = MAX_REBINDS): Promise<void> {
    try {
      const local = localAddress(this.address);
      // With IPv6, `*` stands for both families. ZeroMQ falls back to IPv4 on a host without IPv6.
      this.socket.ipv6 = isIpv6(local) || local.startsWith('tcp://*:');
      await this.socket.bind(local);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === REASON_LOST && tries > 0) return this.bind(tries - 1);
      this.socket.close();
      throw addressError(this.address, cause);
    }
    this.onBound();
  }

  /** Rebinds the port, which closes all its connections. @throws if the port cannot be bound again */
  reopen(): void {
    const { socket, endpoint } = this;
    if (endpoint === undefined || socket.closed) return;
    // `disconnect` unbinds synchronously. `unbind` would run on another thread, while this thread may be reading.
    retryInterrupted(() => socket.disconnect(endpoint));
    this.endpoint = undefined;
    this.bindAgain(MAX_REBINDS);
  }

  private bindAgain(tries: number): void {
    if (this.socket.closed) return;
    try {
      this.socket.bindSync(localAddress(this.address));
      this.onBound();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if ((code !== 'EADDRINUSE' && code !== REASON_LOST) || tries === 0) throw error;
      setTimeout(() => this.bindAgain(tries - 1), REBIND_MS);
    }
  }

  private onBound(): void {
    this.endpoint = this.socket.lastEndpoint ?? this.address;
  }
}

// ---- Connecting -----------------------------------------------------------------------------------------------------

/** Socket events after which ZeroMQ may stop reconnecting without saying so. Each one therefore starts our own retry timer. */
const RETRY_NEEDED: readonly EventType[] = [
  'disconnect',
  'handshake:error:auth',
  'handshake:error:protocol',
  'handshake:error:other',
];
const RETRY_UNDER_WAY: readonly EventType[] = ['connect:retry', 'connect:delay', 'connect', 'handshake'];

export interface ConnectionOptions {
  readonly security: SocketSecurity;
  /** The delay before reconnecting after a refused handshake. */
  readonly retryMs: number;
  readonly nameOf: (host: string) => Name;
  /**
   * Called with 'down' if the host name does not resolve. The socket cannot report that itself, because it is only ever
   * given IP addresses.
   */
  readonly onConnectionChange: OnConnectionChange;
}

/**
 * Manages a connecting socket, using the current keys and the current address of the host name. Unlike ZeroMQ, it reconnects
 * after a refused handshake, because the refusal may be temporary: another process may have had the address, or the list of keys
 * may have changed since.
 */
export class Connection {
  /** The CURVE public key that the remote peer must present. */
  private theirs = '';
  /** The address given to ZeroMQ, or undefined until the host name is resolved. */
  private endpoint: string | undefined;
  /** Resolves the host name. Undefined if the host is already an IP address. */
  private readonly search: AddressSearch | undefined;
  private isUp = false;
  private retry: NodeJS.Timeout | undefined;

  constructor(
    private readonly socket: Subscriber | Request | Dealer,
    private readonly address: string,
    private readonly options: ConnectionOptions,
  ) {
    const parts = partsOf(address);
    if (!parts || !isName(parts.host)) return;
    this.search = new AddressSearch(options.nameOf(parts.host), parts.port, {
      onAddress: (endpoint) => this.connectTo(endpoint),
      onLookupFailed: (failure) => socket.closed || options.onConnectionChange('down', failure),
    });
  }

  /** @throws TransportError after closing the socket */
  connect(): void {
    if (this.search) this.search.start();
    else this.connectTo(this.address);
  }

  /** The owner must pass every event of the socket's monitor to this handler. */
  readonly onEvent: OnEvent = (type) => {
    if (this.socket.closed) return;
    if (RETRY_NEEDED.includes(type))
      this.retry ??= setTimeout(() => this.connectTo(this.endpoint), this.options.retryMs);
    else if (RETRY_UNDER_WAY.includes(type)) this.cancelRetry();
    if (type === 'handshake') {
      this.isUp = true;
      this.search?.stop();
    } else if (RETRY_NEEDED.includes(type) || CONNECTION_LOST.includes(type)) {
      if (!this.isUp && RETRY_NEEDED.includes(type)) this.search?.onHandshakeFailed();
      this.isUp = false;
      this.search?.start();
    }
  };

  /** Reconnects if the public key expected of the other end has changed. */
  rekey(): void {
    const { security } = this.options;
    if (security === INSECURE || this.socket.closed) return;
    if (security.connecting(this.address).theirs !== this.theirs) this.connectTo(this.endpoint);
  }

  close(): void {
    this.cancelRetry();
    this.search?.stop();
  }

  private cancelRetry(): void {
    clearTimeout(this.retry);
    this.retry = undefined;
  }

  /** Closes the previous connection, if any, and connects to `endpoint` with the current keys. */
  private connectTo(endpoint: string | undefined): void {
    const { socket, options, endpoint: previous } = this;
    this.cancelRetry();
    if (socket.closed || endpoint === undefined) return;
    if (previous !== undefined) retryInterrupted(() => socket.disconnect(previous));
    this.endpoint = endpoint;
    if (options.security !== INSECURE) {
      const { own, theirs } = options.security.connecting(this.address);
      socket.curvePublicKey = own.publicKey;
      socket.curveSecretKey = own.secretKey;
      socket.curveServerKey = theirs;
      this.theirs = theirs;
    }
    socket.ipv6 = isIpv6(endpoint);
    try {
      retryInterrupted(() => socket.connect(endpoint));
    } catch (cause) {
      socket.close();
      throw addressError(this.address, cause);
    }
  }
}

/**
 * Repeats a call until no signal interrupts it. zeromq.js does that itself for sending, receiving and binding, but its
 * other calls fail with EINTR.
 */
function retryInterrupted<Result>(call: () => Result): Result {
  for (;;) {
    try {
      return call();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINTR') throw error;
    }
  }
}

// ---- Addresses ------------------------------------------------------------------------------------------------------

/** Converts an address so that ZeroMQ need not resolve it. @throws Error for a host name other than `localhost` */
function localAddress(address: string): string {
  const parts = partsOf(address);
  if (!parts || parts.host === '*' || !isName(parts.host)) return address;
  if (parts.host === 'localhost') return addressOf({ ...parts, host: '127.0.0.1' });
  throw new Error(`cannot listen on the host name ${parts.host}; use an IP address, * or localhost`);
}

/** Whether the host is an IPv6 address, which is written in brackets. */
function isIpv6(address: string): boolean {
  return address.startsWith('tcp://[');
}

function addressError(address: string, cause: unknown): TransportError {
  const { code } = cause as NodeJS.ErrnoException;
  if (code === 'EADDRINUSE') return new TransportError('address-in-use', address, { cause });
  if (code === 'EACCES' || code === 'EPERM') return new TransportError('not-permitted', address, { cause });
  return new TransportError('bad-address', address, { cause });
}

// ---- Events ---------------------------------------------------------------------------------------------------------

/** Called for each event of a socket's monitor, with its error code if it has one. */
export type OnEvent = (type: EventType, code?: string) => void;

/** Events after which the connection is gone. `connect:delay` also comes when ZeroMQ was told to disconnect. */
const CONNECTION_LOST: readonly EventType[] = ['disconnect', 'connect:delay'];

/**
 * Reads a socket's monitor events until ZeroMQ has released the socket, which happens after everything is sent.
 *
 * This avoids the event emitter of zeromq.js, which belongs to the first module that loaded the addon. In a test runner, that may
 * be a test file that has already ended.
 */
export async function readMonitor(socket: Socket, onEvent: OnEvent): Promise<void> {
  const monitor = retryInterrupted(() => socket.events);
  while (!monitor.closed) {
    const event = await monitor.receive();
    onEvent(event.type, 'error' in event ? (event.error as NodeJS.ErrnoException).code : undefined);
  }
}

/**
 * Returns a monitor handler that reports when a connecting socket's connection opens, closes or is refused. Other failed attempts
 * are not reported.
 */
export function connectionEvents(socket: Socket, onConnectionChange: OnConnectionChange): OnEvent {
  let reported: ConnectionState = 'down';
  return (type, code) => {
    if (socket.closed) return;
    const refused = refusalOf(type, code, socket);
    // On an established connection, a handshake error means corrupted data, so it is not reported as a refusal.
    if (refused && reported === 'down') return onConnectionChange('down', refused);
    const state = type === 'handshake' ? 'up' : refused || CONNECTION_LOST.includes(type) ? 'down' : reported;
    if (state === reported) return;
    reported = state;
    onConnectionChange(state);
  };
}

/** Calls `onDisconnect` once for all connections of a bound socket that close in the same turn of the event loop. */
export function disconnectEvents(socket: Socket, onDisconnect: () => void): OnEvent {
  let isScheduled = false;
  return (type) => {
    if (isScheduled || type !== 'disconnect') return;
    isScheduled = true;
    setImmediate(() => {
      isScheduled = false;
      if (!socket.closed) onDisconnect();
    });
  };
}

/** Calls `onRefusal` when a handshake fails because one side does not accept the other. */
export function refusalEvents(socket: Socket, address: string, bound: boolean, onRefusal: OnRefusal): OnEvent {
  return (type, code) => {
    // Anybody can connect to a bound port and hang up, so an aborted handshake there is not a refusal.
    if (socket.closed || (bound && type === 'handshake:error:other')) return;
    const why = refusalOf(type, code, socket);
    if (why) onRefusal({ address, bound, why });
  };
}

function refusalOf(type: EventType, code: string | undefined, socket: Socket): RefusalReason | undefined {
  if (type === 'handshake:error:auth') return 'key';
  // The peer closed the connection during the handshake. A socket without CURVE encryption has no key that could be rejected, so
  // in that case the peer must require a different security mechanism.
  if (type === 'handshake:error:other') return socket.securityMechanism === 'curve' ? 'broken off' : 'mechanism';
  if (type !== 'handshake:error:protocol') return undefined;
  return code === 'ERR_ZMTP_CRYPTOGRAPHIC' ? 'other key' : 'mechanism';
}
