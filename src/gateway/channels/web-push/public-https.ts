/** HTTPS requests to user-supplied URLs. They must not reach this host or its network (SSRF), and their cost is bounded. */
import { Resolver } from 'node:dns/promises';
import https from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { inNetworks } from '../../../lib/networks';

/** Addresses that are not globally reachable, from IANA's special-purpose address registries. */
const isSpecial = inNetworks([
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/3',
  '2001::/23',
  '2001:db8::/32',
  '2002::/16',
  '3fff::/20',
]);
/** Global unicast IPv6. All other IPv6 addresses are local, or map to IPv4 addresses. */
const isGlobalIPv6 = inNetworks(['2000::/3']);
const MAX_HEAD_BYTES = 16 * 1024;
/** The maximum number of resolved addresses tried for one host name. */
const MAX_ADDRESSES = 8;

export interface Network {
  /** Resolves a host name to its IP addresses. */
  resolve(name: string, signal: AbortSignal): Promise<readonly string[]>;
  isPublic(address: string): boolean;
  /** The timeout for the whole request, including DNS. */
  readonly timeoutMs: number;
  /** CA certificates to trust instead of the default ones. */
  readonly ca?: string;
}

export const INTERNET: Network = { resolve, isPublic, timeoutMs: 10_000 };

export class NotPublic extends Error {}

/**
 * Sends a POST to a public address. Does not follow redirects, and reads only the response's headers.
 * @returns the HTTP status
 * @throws NotPublic, or a system error with a `code`
 */
export async function postToPublic(
  url: URL,
  headers: Readonly<Record<string, string>>,
  body: Uint8Array,
  network: Network,
): Promise<number> {
  if (url.protocol !== 'https:' || url.username + url.password !== '')
    throw new NotPublic('is not a plain https address');
  const signal = AbortSignal.timeout(network.timeoutMs);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const found = isIP(host) ? [host] : await network.resolve(host, signal);
  const addresses = found.filter(network.isPublic).slice(0, MAX_ADDRESSES);
  if (addresses.length === 0) throw new NotPublic('has no public address');
  // Connect only to the checked addresses. A second lookup could return a private one (DNS rebinding).
  const checked = addresses.map((address) => ({ address, family: isIP(address) }));
  const lookup: LookupFunction = (_, __, done) => done(null, checked);
  const options = {
    agent: false,
    lookup,
    autoSelectFamily: true,
    signal,
    maxHeaderSize: MAX_HEAD_BYTES,
    ca: network.ca,
  };
  return new Promise((resolve, reject) => {
    const request = https.request(url, { ...options, method: 'POST', headers }, (response) => {
      resolve(response.statusCode ?? 0);
      response.destroy();
    });
    request
      .on('error', reject)
      .on('close', () => reject(Object.assign(new Error('no response'), { code: 'ECONNRESET' })));
    request.end(body);
  });
}

function isPublic(address: string): boolean {
  if (isIP(address) === 4) return !isSpecial(address);
  return isIP(address) === 6 && isGlobalIPv6(address) && !isSpecial(address);
}

/** Avoids `dns.lookup`: a slow name would block one of the four pool threads, which password hashing and other lookups need. */
async function resolve(name: string, signal: AbortSignal): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: 2000, tries: 2 });
  signal.addEventListener('abort', () => resolver.cancel());
  const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  const found = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value.slice(0, MAX_ADDRESSES / 2) : []));
  if (found.length === 0 && answers[0].status === 'rejected') throw answers[0].reason;
  return found;
}
