/** A request to an address that a member has chosen. It must not reach this host or its network, and must cost little. */
import { Resolver } from 'node:dns/promises';
import https from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { inNetworks } from '../../lib/networks';

/** What is not reachable from everywhere, by IANA's lists of special addresses. */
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
/** All else of IPv6 is local, or stands for an address of IPv4. */
const isGlobalIPv6 = inNetworks(['2000::/3']);
const MAX_HEAD_BYTES = 16 * 1024;
/** How many addresses of a name are tried. */
const MAX_ADDRESSES = 8;

export interface Network {
  /** The addresses of a name. */
  resolve(name: string, signal: AbortSignal): Promise<readonly string[]>;
  isPublic(address: string): boolean;
  /** How long all of a request may take. */
  readonly timeoutMs: number;
  /** Whose certificates are believed, if not the usual ones. */
  readonly ca?: string;
}

export const INTERNET: Network = { resolve, isPublic, timeoutMs: 10_000 };

export class NotPublic extends Error {}

/**
 * Follows no redirect, and reads nothing of the answer but its head.
 * @returns its status
 * @throws NotPublic, or an error with the `code` of the system
 */
export async function postToPublic(
  url: URL,
  headers: Readonly<Record<string, string>>,
  body: Uint8Array,
  network: Network,
): Promise<number> {
  if (url.protocol !== 'https:' || url.username + url.password !== '') throw new NotPublic('is no plain https address');
  const signal = AbortSignal.timeout(network.timeoutMs);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const found = isIP(host) ? [host] : await network.resolve(host, signal);
  const addresses = found.filter(network.isPublic).slice(0, MAX_ADDRESSES);
  if (addresses.length === 0) throw new NotPublic('has no public address');
  // The name is not looked up again: it could have another address by then.
  const lookup: LookupFunction = (_, __, done) =>
    done(
      null,
      addresses.map((address) => ({ address, family: isIP(address) })),
    );
  const how = { agent: false, lookup, autoSelectFamily: true, signal, maxHeaderSize: MAX_HEAD_BYTES, ca: network.ca };
  return new Promise((resolve, reject) => {
    const request = https.request(url, { ...how, method: 'POST', headers }, (answer) => {
      resolve(answer.statusCode ?? 0);
      answer.destroy();
    });
    request.on('error', reject).on('close', () => reject(Object.assign(new Error('closed'), { code: 'ECONNRESET' })));
    request.end(body);
  });
}

function isPublic(address: string): boolean {
  if (isIP(address) === 4) return !isSpecial(address);
  return isIP(address) === 6 && isGlobalIPv6(address) && !isSpecial(address);
}

/** Not by the system's lookup: a slow name would hold one of the four threads that passwords and other names need. */
async function resolve(name: string, signal: AbortSignal): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: 2000, tries: 2 });
  signal.addEventListener('abort', () => resolver.cancel());
  const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  const found = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value.slice(0, MAX_ADDRESSES / 2) : []));
  if (found.length === 0 && answers[0].status === 'rejected') throw answers[0].reason;
  return found;
}
