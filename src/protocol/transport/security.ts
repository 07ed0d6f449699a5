/**
 * Keys, and who may connect to whom. Every socket uses CURVE (https://rfc.zeromq.org/spec/26) with the key of its
 * process. A bound port accepts only keys that are listed for it. A connecting socket accepts only the key that it
 * expects at the address.
 */
import { type Context, curveKeyPair, Reply } from 'zeromq';
import { z85 } from '../../lib/z85';
import { receiveAll } from './sockets';

/** A CURVE key pair, both in Z85. */
export interface KeyPair {
  readonly publicKey: string;
  readonly secretKey: string;
}

/** The groups of keys that a bound port can admit. ZAP (ZeroMQ's authentication protocol) calls them domains. */
export const DOMAINS = ['servers', 'clients'] as const;
export type Domain = (typeof DOMAINS)[number];

/** The keys of one process. Sockets call these methods for each new connection, so the results may change over time. */
export interface Security {
  /** The key pair and the domain for a port bound at this address. */
  binding(address: string): { readonly own: KeyPair; readonly domain: Domain };
  /** For a socket that connects to this address: its own key pair, and the public key that the other end must have. */
  connecting(address: string): { readonly own: KeyPair; readonly theirs: string };
  /** Whether this key may connect to the ports of a domain. */
  admits(domain: string, publicKey: string): boolean;
  /** Calls `act` whenever the keys may have changed, with the domains from which a key was removed. */
  onChange(act: (revoked: readonly Domain[]) => void): void;
}

/** Used instead of keys: no encryption, and anybody may connect. Only tests use it. */
export const INSECURE = 'insecure';

export type SocketSecurity = Security | typeof INSECURE;

export const newKeyPair: () => KeyPair = curveKeyPair;

/** Why a host name has no address: the name does not exist, or its lookup is slow or times out. */
export type LookupFailure = 'unknown name' | 'slow name';

/**
 * Why a connection was refused, or could not even be tried:
 * - `key`: the bound side does not accept the key of the connecting side
 * - `other key`: the connecting side expected another key
 * - `mechanism`: only one side uses CURVE, or the other side does not speak ZMTP at all
 * - `broken off`: the other end closed the connection during the handshake; a bound side does that in the first two
 *   cases
 */
export type RefusalReason = 'key' | 'other key' | 'mechanism' | 'broken off' | LookupFailure;

/** A connection that one side refused. */
export interface Refusal {
  /** The address of the socket. */
  readonly address: string;
  /** Whether the socket is bound to the address, or connects to it. */
  readonly bound: boolean;
  readonly why: RefusalReason;
}

export type OnRefusal = (refusal: Refusal) => void;

// ---- ZAP ------------------------------------------------------------------------------------------------------------

const ZAP_ADDRESS = 'inproc://zeromq.zap.01';
const ZAP_VERSION = '1.0';
const CURVE_KEY_BYTES = 32;

/**
 * Decides whether a key may connect. ZeroMQ sends a ZAP request (https://rfc.zeromq.org/spec/27) to a fixed in-process address
 * for each CURVE handshake on a bound socket. Start the handler before binding any socket: without its reply, nobody can connect.
 */
export async function startZapHandler(context: Context, security: Security): Promise<Reply> {
  // Without `sendTimeout: 0`, ZeroMQ may defer a reply, which then fails if the socket is closed meanwhile.
  const socket = new Reply({ context, linger: 0, sendTimeout: 0 });
  await socket.bind(ZAP_ADDRESS);
  void receiveAll(socket, ([version, request, domain, , , mechanism, key]) => {
    const isCurve = text(version) === ZAP_VERSION && text(mechanism) === 'CURVE' && key?.length === CURVE_KEY_BYTES;
    const admitted = isCurve && security.admits(text(domain), z85(key));
    const status = admitted ? ['200', 'OK'] : ['400', 'not admitted'];
    return socket.send([ZAP_VERSION, request as Buffer, ...status, '', '']);
  });
  return socket;
}

function text(frame: Uint8Array | undefined): string {
  return Buffer.from(frame ?? []).toString('latin1');
}
