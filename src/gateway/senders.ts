/** Who is behind the connections of a port. Anybody can claim an address, so only proxies that the gateway was told of are believed. */
import type { IncomingHttpHeaders } from 'node:http';
import { isIP, type Socket, SocketAddress } from 'node:net';
import { familyOf, inNetworks } from '../lib/networks';
import { addressOf, isLoopback } from './addresses';
import { readProxyHeader } from './proxy-header';

/** How long a connection without a request stays open. Longer than proxies keep theirs: a POST is lost if it crosses our closing. */
export const KEEP_ALIVE_MS = 620_000;
/** For the clients of a proxy that does not name them. As with one on this host, they cannot be told apart. */
const UNNAMED = '127.0.0.1';
/** Of X-Forwarded-For only so many entries are read, from the end. */
const MAX_HOPS = 16;
const isPrivate = inNetworks(['127.0.0.0/8', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '::1', 'fc00::/7']);

export class Senders {
  private readonly isProxy: (address: string) => boolean;
  /** What PROXY headers have said, by `peerOf`. */
  private readonly named = new Map<string, string>();
  private readonly warned = new Set<string>();

  /** @param proxies addresses and ranges */
  constructor(
    private readonly proxies: readonly string[],
    private readonly warn: (text: string) => void,
  ) {
    this.isProxy = inNetworks(proxies);
  }

  /** Calls `accept` when the next byte of a new connection is the client's own. */
  admit(socket: Socket, hasTls: boolean, accept: () => void): void {
    const { remoteAddress } = socket;
    // It is gone already, as after the health check of a proxy.
    if (remoteAddress === undefined) return void socket.destroy();
    if (this.isProxy(remoteAddress)) return this.readHeader(socket, hasTls, accept);
    if (hasTls || this.proxies.length === 0 || isLoopback(addressOf(socket))) return accept();
    this.warnOnce(
      'stranger',
      `refused ${remoteAddress}: without TLS, only proxies get in. If it is one, add it to them`,
    );
    socket.destroy();
  }

  /** Where a client is, for counting its tries. @param headers of its request, if it speaks HTTP */
  addressOf(socket: Socket, { 'x-forwarded-for': forwarded }: IncomingHttpHeaders = {}): string {
    const { remoteAddress = '' } = socket;
    let client = this.named.get(peerOf(socket));
    if (forwarded && !this.isProxy(remoteAddress) && isPrivate(remoteAddress)) this.onUnknownProxy(socket);
    // Each proxy adds whom it got the request from. What stands before the last stranger is his own claim.
    for (const hop of forwarded?.toString().split(',').slice(-MAX_HOPS).reverse() ?? []) {
      const address = hop.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2');
      if (!this.isProxy(client ?? remoteAddress) || !isIP(address)) break;
      client = address;
    }
    if (client === undefined) return this.isProxy(remoteAddress) ? UNNAMED : addressOf(socket);
    const address = client.replace(/%.*/, '');
    return addressOf({ remoteAddress: new SocketAddress({ address, family: familyOf(address) }).address });
  }

  onUnknownProxy({ remoteAddress }: Socket): void {
    const advice = 'if it is yours, name it with --proxy, or in gateway.proxies';
    this.warnOnce('unknown', `${remoteAddress} seems to be a proxy, but is not believed; ${advice}`);
  }

  /** Once for each subject, as strangers can cause it. */
  warnOnce(subject: string, text: string): void {
    if (!this.warned.has(subject)) this.warn(text);
    this.warned.add(subject);
  }

  /** The header may be missing: a proxy for HTTP sends none. */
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
        this.warnOnce('malformed', `${socket.remoteAddress} has sent a PROXY header that cannot be read`);
        return void giveUp();
      }
      clearTimeout(timer);
      if (header !== 'none' && header.client) this.named.set(peer, header.client);
      const rest = header === 'none' ? bytes : bytes.subarray(header.bytes);
      bytes = Buffer.alloc(0);
      socket.off('data', onData).off('end', giveUp).pause().unshift(rest);
      accept();
      // TLS takes the socket over, with what waits in it.
      if (!hasTls) socket.resume();
    };
    socket.on('data', onData).on('end', giveUp);
    socket.once('close', () => {
      clearTimeout(timer);
      this.named.delete(peer);
    });
  }
}

/** Tells a connection from all others. A TLS socket shares it with the TCP socket below it. */
export function peerOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
