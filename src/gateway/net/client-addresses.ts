/** Determines the client addresses of a port's connections. Forwarded addresses can be forged, so only configured proxies are trusted. */
import type { IncomingHttpHeaders } from 'node:http';
import { isIP, type Socket, SocketAddress } from 'node:net';
import { familyOf, inNetworks } from '../../lib/networks';
import { readProxyHeader } from './proxy-header';

/** How long an idle HTTP connection stays open. It exceeds proxies' timeouts: a POST sent just as the gateway closes would be lost. */
export const KEEP_ALIVE_MS = 620_000;
/** Stands in for the client's address when a proxy does not forward it. All such clients then share one rate limit. */
const UNKNOWN_CLIENT = '127.0.0.1';
/** At most this many X-Forwarded-For entries are read, from the end. */
const MAX_HOPS = 16;
const PRIVATE_NETWORKS = ['127.0.0.0/8', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '::1', 'fc00::/7'];
const isPrivate = inNetworks(PRIVATE_NETWORKS);

export class ClientAddresses {
  private readonly isProxy: (address: string) => boolean;
  /** The client address from each connection's PROXY header. The key identifies the connection (`peerOf`). */
  private readonly proxiedClients = new Map<string, string>();
  private readonly warned = new Set<string>();

  /** @param proxies the addresses and CIDR ranges of trusted proxies */
  constructor(
    private readonly proxies: readonly string[],
    private readonly warn: (text: string) => void,
  ) {
    this.isProxy = inNetworks(proxies);
  }

  /** Calls `accept` once any PROXY header has been consumed. If proxies are configured, refuses other remote hosts without TLS. */
  admit(socket: Socket, hasTls: boolean, accept: () => void): void {
    const { remoteAddress } = socket;
    // The socket is already closed, as after a proxy's health check.
    if (remoteAddress === undefined) return void socket.destroy();
    if (this.isProxy(remoteAddress)) return this.readHeader(socket, hasTls, accept);
    if (hasTls || this.proxies.length === 0 || isLoopback(addressOf(socket))) return accept();
    this.warnOnce(
      'stranger',
      `refused ${remoteAddress}: only configured proxies may connect without TLS. If it is your proxy, add it to --proxy or gateway.proxies`,
    );
    socket.destroy();
  }

  /**
   * The client's address as a rate-limit key.
   * @param headers the request headers, for HTTP
   */
  addressOf(socket: Socket, { 'x-forwarded-for': forwarded }: IncomingHttpHeaders = {}): string {
    const { remoteAddress = '' } = socket;
    let client = this.proxiedClients.get(peerOf(socket));
    if (forwarded && !this.isProxy(remoteAddress) && isPrivate(remoteAddress)) this.onUnknownProxy(socket);
    // Each proxy appends its peer's address. Walk backwards to the first untrusted one, because entries before it can be forged.
    for (const hop of forwarded?.toString().split(',').slice(-MAX_HOPS).reverse() ?? []) {
      const address = hop.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2');
      if (!this.isProxy(client ?? remoteAddress) || !isIP(address)) break;
      client = address;
    }
    if (client === undefined) return this.isProxy(remoteAddress) ? UNKNOWN_CLIENT : addressOf(socket);
    const address = client.replace(/%.*/, '');
    return addressOf({ remoteAddress: new SocketAddress({ address, family: familyOf(address) }).address });
  }

  onUnknownProxy({ remoteAddress }: Socket): void {
    const advice = 'if it is yours, name it with --proxy, SYNOD_PROXIES or gateway.proxies';
    this.warnOnce('unknown', `${remoteAddress} seems to be a proxy, but is not trusted; ${advice}`);
  }

  /** Logs a warning only once per subject, because unauthenticated clients can trigger it. */
  warnOnce(subject: string, text: string): void {
    if (!this.warned.has(subject)) this.warn(text);
    this.warned.add(subject);
  }

  /** Consumes the PROXY protocol header if the connection starts with one. HTTP proxies use X-Forwarded-For instead. */
  private readHeader(socket: Socket, hasTls: boolean, accept: () => void): void {
    const peer = peerOf(socket);
    const giveUp = () => socket.destroy();
    const timer = setTimeout(giveUp, KEEP_ALIVE_MS);
    let bytes = Buffer.alloc(0);
    const onData = (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk]);
      const header = readProxyHeader(bytes);
      if (header === 'incomplete') return;
      if (header === 'malformed') {
        this.warnOnce(
          'malformed',
          `${socket.remoteAddress} has sent a PROXY header that cannot be read; set that proxy to PROXY protocol version 1 or 2`,
        );
        return void giveUp();
      }
      clearTimeout(timer);
      if (header !== 'none' && header.client) this.proxiedClients.set(peer, header.client);
      const rest = header === 'none' ? bytes : bytes.subarray(header.bytes);
      bytes = Buffer.alloc(0);
      socket.off('data', onData).off('end', giveUp).pause().unshift(rest);
      accept();
      // With TLS there is no need to resume: the TLS layer takes over the socket and its buffered data.
      if (!hasTls) socket.resume();
    };
    socket.on('data', onData).on('end', giveUp);
    socket.once('close', () => {
      clearTimeout(timer);
      this.proxiedClients.delete(peer);
    });
  }
}

/** A unique key for a connection. A TLS socket has the same key as its underlying TCP socket. */
export function peerOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

/** The client's address as a rate-limit key. For IPv6 it is the /64 network, because a client can use any address in it. */
export function addressOf({ remoteAddress = '' }: { readonly remoteAddress?: string | undefined }): string {
  const address = remoteAddress.replace(/^::ffff:(?=.*\.)/, '');
  if (!address.includes(':') || address === '::1') return address;
  const [before = [], after = []] = address.split('::').map((part) => part.split(':').filter(Boolean));
  const zeros = Array<string>(8 - before.length - after.length).fill('0');
  return `${[...before, ...zeros, ...after].slice(0, 4).join(':')}::/64`;
}

export function isLoopback(address: string): boolean {
  return /^(?:127(?:\.\d{1,3}){3}|::1|localhost)$/.test(address);
}
