/** Parses HAProxy's PROXY protocol header, versions 1 and 2, in which a proxy passes on the client's address. */
import { isIP } from 'node:net';

export type ProxyHeader =
  /** `none`: the data does not start with a PROXY header. */
  | 'none'
  | 'incomplete'
  | 'malformed'
  /** `bytes` is the header's length. `client` is undefined for the proxy's own connections, such as health checks. */
  | { readonly bytes: number; readonly client: string | undefined };

const TEXT_START = Buffer.from('PROXY ');
const MAX_TEXT_BYTES = 107;
const TEXT = /^PROXY (?:UNKNOWN.*|TCP([46]) (\S+) \S+ \d{1,5} \d{1,5})$/;

const BINARY_START = Buffer.from('0d0a0d0a000d0a515549540a', 'hex');
/** The fixed part of a version 2 header: signature, version and command, address family, and the length of the rest. */
const HEAD_BYTES = 16;
/** The largest version 2 PROXY header accepted. The format allows 64 KiB, but real proxies send far less. */
const MAX_BINARY_BYTES = 4096;
const LOCAL = 0x20;
const PROXY = 0x21;
/** The size of an address, by family code (1: IPv4, 2: IPv6). */
const ADDRESS_BYTES: Readonly<Record<number, number>> = { 1: 4, 2: 16 };

/**
 * Parses the PROXY header at the start of a connection.
 * @param bytes everything received on the connection so far
 */
export function readProxyHeader(bytes: Buffer): ProxyHeader {
  const mayBegin = (start: Buffer) => bytes.subarray(0, start.length).equals(start.subarray(0, bytes.length));
  if (mayBegin(TEXT_START)) return readText(bytes);
  return mayBegin(BINARY_START) ? readBinary(bytes) : 'none';
}

function readText(bytes: Buffer): ProxyHeader {
  const end = bytes.subarray(0, MAX_TEXT_BYTES).indexOf('\r\n');
  if (end < 0) return bytes.length < MAX_TEXT_BYTES ? 'incomplete' : 'malformed';
  const [line, family, client] = TEXT.exec(bytes.toString('latin1', 0, end)) ?? [];
  if (line === undefined || (client !== undefined && isIP(client) !== Number(family))) return 'malformed';
  return { bytes: end + 2, client };
}

function readBinary(bytes: Buffer): ProxyHeader {
  if (bytes.length < HEAD_BYTES) return 'incomplete';
  const command = bytes.readUInt8(12);
  const size = command === PROXY ? ADDRESS_BYTES[bytes.readUInt8(13) >> 4] : undefined;
  const length = HEAD_BYTES + bytes.readUInt16BE(14);
  // The header must be long enough for two addresses and two ports.
  const min = HEAD_BYTES + (size === undefined ? 0 : 2 * size + 4);
  if ((command !== LOCAL && command !== PROXY) || length < min || length > MAX_BINARY_BYTES) return 'malformed';
  if (bytes.length < length) return 'incomplete';
  if (size === undefined) return { bytes: length, client: undefined };
  const address = bytes.subarray(HEAD_BYTES, HEAD_BYTES + size);
  return {
    bytes: length,
    client: size === 4 ? address.join('.') : address.toString('hex').replace(/.{4}(?=.)/g, '$&:'),
  };
}
