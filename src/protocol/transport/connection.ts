/**
 * The connections of sockets: binding, connecting with the right keys, connecting again, and what ZeroMQ reports about
 * them.
 */
import type { Dealer, EventType, Publisher, Reply, Request, Router, Socket, Subscriber } from 'zeromq';
import { AddressSearch, addressOf, isName, type Name, partsOf } from './names';
import { INSECURE, type OnRefusal, type RefusalReason, type SocketSecurity } from './security';
import { type ConnectionState, type OnConnectionChange, TransportError } from './transport';

// ---- Binding --------------------------------------------------------------------------------------------------------

/** If ZeroMQ has not released the port yet, binding is tried again after this long, milliseconds … */
const REBIND_MS = 5;
/** … and this often. After that somebody else must have the port. */
const MAX_REBINDS = 1000;

/**
 * A socket's binding to its address.
 *
 * ZeroMQ checks keys only during the handshake, and zeromq.js does not say which key a connection has. So when a key is
 * removed, the port is closed and opened again. That ends all connections, and everybody else reconnects.
 */
export class Binding {
  /** The address as ZeroMQ names it; undefined while it is not bound. */
  private endpoint: string | undefined;

  /** @param address with an IP address, `*` or `localhost` */
  constructor(
    private readonly socket: Publisher | Reply | Router,
    private readonly address: string,
  ) {}

  /** @throws TransportError after closing the socket */
  async bind(): Promise<void> {
    try {
      const local = localAddress(this.address);
      // With IPv6, `*` stands for both families. ZeroMQ falls back to IPv4 on a host without IPv6.
      this.socket.ipv6 = isIpv6(local) || local.startsWith('tcp://*:');
      await this.socket.bind(local);
    } catch (cause) {
      this.socket.close();
      throw addressError(this.address, cause);
    }
    this.onBound();
  }

  /** Ends all connections. @throws if the port cannot be bound again */
  reopen(): void {
    if (this.endpoint === undefined || this.socket.closed) return;
    // This does the same as `unbind`, but at once. `unbind` works on another thread, while this thread may be reading.
    this.socket.disconnect(this.endpoint);
    this.endpoint = undefined;
    this.bindAgain(MAX_REBINDS);
  }

  private bindAgain(tries: number): void {
    if (this.socket.closed) return;
    try {
      this.socket.bindSync(localAddress(this.address));
      this.onBound();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE' || tries === 0) throw error;
      setTimeout(() => this.bindAgain(tries - 1), REBIND_MS);
    }
  }

  private onBound(): void {
    this.endpoint = this.socket.lastEndpoint ?? this.address;
  }
}

// ---- Connecting -----------------------------------------------------------------------------------------------------

/** After each of these events ZeroMQ either reports that it tries again, or it has given up. */
const LOST: readonly EventType[] = [
  'disconnect',
  'handshake:error:auth',
  'handshake:error:protocol',
  'handshake:error:other',
];
const TRIES_AGAIN: readonly EventType[] = ['connect:retry', 'connect:delay', 'connect', 'handshake'];

export interface ConnectionOptions {
  readonly security: SocketSecurity;
  /** How long to wait after a refusal. */
  readonly retryMs: number;
  readonly nameOf: (host: string) => Name;
  /** Is told if the host's name has no address. */
  readonly onConnectionChange: OnConnectionChange;
}

/**
 * The connection of a socket that connects. It uses the current keys and the current address of a name. It connects again
 * after a refusal, which ZeroMQ does not do. The refusal may have been temporary: another process had the address, or the
 * list of keys has changed since.
 */
export class Connection {
  /** The public key that the other end should have. */
  private theirs = '';
  /** What ZeroMQ connects to; undefined until a name has an address. */
  private endpoint: string | undefined;
  /** Undefined for an IP address. */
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
      onTrouble: (trouble) => socket.closed || options.onConnectionChange('down', trouble),
    });
  }

  /** @throws TransportError after closing the socket */
  connect(): void {
    if (this.search) this.search.start();
    else this.connectTo(this.address);
  }

  /** Must get all events of the socket's monitor. */
  readonly onEvent: OnEvent = (type) => {
    if (this.socket.closed) return;
    if (LOST.includes(type)) this.retry ??= setTimeout(() => this.connectTo(this.endpoint), this.options.retryMs);
    else if (TRIES_AGAIN.includes(type)) this.cancelRetry();
    if (type === 'handshake') {
      this.isUp = true;
      this.search?.stop();
    } else if (LOST.includes(type) || CONNECTION_LOST.includes(type)) {
      if (!this.isUp && LOST.includes(type)) this.search?.onHandshakeFailed();
      this.isUp = false;
      this.search?.start();
    }
  };

  /** Connects again if the other end should have another key now. */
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

  /** Ends the connection that there was. */
  private connectTo(endpoint: string | undefined): void {
    const { socket, options } = this;
    this.cancelRetry();
    if (socket.closed || endpoint === undefined) return;
    if (this.endpoint !== undefined) socket.disconnect(this.endpoint);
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
      socket.connect(endpoint);
    } catch (cause) {
      socket.close();
      throw addressError(this.address, cause);
    }
  }
}

// ---- Addresses ------------------------------------------------------------------------------------------------------

/** The address in a form that ZeroMQ need not look up. @throws Error if there is none */
function localAddress(address: string): string {
  const parts = partsOf(address);
  if (!parts || parts.host === '*' || !isName(parts.host)) return address;
  if (parts.host === 'localhost') return addressOf({ ...parts, host: '127.0.0.1' });
  throw new Error(`${parts.host} is not an IP address`);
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

/** Gets each event of the monitor, with the code of its error if it has one. */
export type OnEvent = (type: EventType, code?: string) => void;

/** Events after which the connection is gone. `connect:delay` also comes when ZeroMQ was told to disconnect. */
const CONNECTION_LOST: readonly EventType[] = ['disconnect', 'connect:delay'];

/**
 * Reads events until ZeroMQ has released the socket. That happens after it has sent everything.
 *
 * This does not use the event emitter of zeromq.js. It belongs to the first module that loaded the addon, and in a test
 * runner that may be a test file that has ended.
 */
export async function readMonitor(socket: Socket, onEvent: OnEvent): Promise<void> {
  const monitor = socket.events;
  while (!monitor.closed) {
    const event = await monitor.receive();
    onEvent(event.type, 'error' in event ? (event.error as NodeJS.ErrnoException).code : undefined);
  }
}

/**
 * Calls `onConnectionChange` when the one connection of a socket opens or closes, and when it is refused. Other failed attempts
 * change nothing.
 */
export function connectionEvents(socket: Socket, onConnectionChange: OnConnectionChange): OnEvent {
  let known: ConnectionState = 'down';
  return (type, code) => {
    if (socket.closed) return;
    const refused = refusalOf(type, code, socket);
    // A connection that was accepted before cannot be refused. Its data was damaged on the way.
    if (refused && known === 'down') return onConnectionChange('down', refused);
    const state = type === 'handshake' ? 'up' : refused || CONNECTION_LOST.includes(type) ? 'down' : known;
    if (state === known) return;
    known = state;
    onConnectionChange(state);
  };
}

/** Calls `onDisconnect` once for all connections of a bound socket that close in the same turn of the event loop. */
export function disconnectEvents(socket: Socket, onDisconnect: () => void): OnEvent {
  let told = false;
  return (type) => {
    if (told || type !== 'disconnect') return;
    told = true;
    setImmediate(() => {
      told = false;
      if (!socket.closed) onDisconnect();
    });
  };
}

/** Calls `onRefusal` when a handshake fails because one side does not accept the other. */
export function refusalEvents(socket: Socket, address: string, bound: boolean, onRefusal: OnRefusal): OnEvent {
  return (type, code) => {
    // Anybody may open and close connections to a bound port.
    if (socket.closed || (bound && type === 'handshake:error:other')) return;
    const why = refusalOf(type, code, socket);
    if (why) onRefusal({ address, bound, why });
  };
}

function refusalOf(type: EventType, code: string | undefined, socket: Socket): RefusalReason | undefined {
  if (type === 'handshake:error:auth') return 'key';
  // We may or may not have read the other end's greeting before it closed. If this socket has no key, the key cannot be
  // the reason.
  if (type === 'handshake:error:other') return socket.securityMechanism === 'curve' ? 'broken off' : 'mechanism';
  if (type !== 'handshake:error:protocol') return undefined;
  return code === 'ERR_ZMTP_CRYPTOGRAPHIC' ? 'other key' : 'mechanism';
}
