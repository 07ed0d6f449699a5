/** The checks of one host for `synod doctor`. They run on the host of the command, and on each server on request. */
import { createHash } from 'node:crypto';
import { type Port, portsOf } from '../../config/keys/holders';
import { readPublicKeys } from '../../config/keys/public-keys';
import type { ClusterConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { settledWithin } from '../../lib/machine';
import { VERSION } from '../../lib/version';
import { answered, lookUp } from '../../protocol/transport/lookup';
import { firstToAccept, type HostAndPort, isName, partsOf, troubleOf } from '../../protocol/transport/names';
import type { RefusalReason } from '../../protocol/transport/security';
import type { OnConnectionChange, Transport } from '../../protocol/transport/transport';
import { PROTOCOL_VERSION } from '../../protocol/wire/frames';
import type { Checkup, Reach } from '../../protocol/wire/peer';
import type { DiskProbe } from './disk';

/** The timeout for the lookup of a name, for a TCP connection, and again for its handshake. */
const CONNECT_MS = 2500;

const REACH_OF_REFUSAL: Readonly<Record<RefusalReason, Reach>> = {
  key: 'not-admitted',
  'other key': 'other-key',
  'broken off': 'other-key',
  mechanism: 'no-handshake',
  'unknown name': 'unknown-name',
  'slow name': 'slow-name',
};

/** The ports to which a server connects. */
export function portsUsedBy(id: number, config: ClusterConfig): readonly Port[] {
  return portsOf(config).filter(({ owner, domain }) => domain === 'servers' && owner !== `server ${id}`);
}

/**
 * Collects this host's version, digests of keys and settings, port reachability and disk health. Never rejects.
 * @param ports the ports to try. The transport needs keys for them
 * @param disk the probe of a server's data disk, if it has one
 */
export async function checkHost(
  config: ClusterConfig,
  transport: Transport,
  ports: readonly Port[],
  disk?: DiskProbe,
): Promise<Checkup> {
  const trying = ports.map(async (port) => ({ address: port.address, reach: await tryPort(port, transport) }));
  return {
    version: VERSION,
    protocol: PROTOCOL_VERSION,
    keys: keysDigest(config),
    settings: digestOf([portsOf(config), config.access, config.limits]),
    ports: await Promise.all(trying),
    disk: await disk?.check(),
  };
}

/** Tests a port. Tries DNS and plain TCP before the handshake, because ZeroMQ does not report why it cannot connect. */
async function tryPort(port: Port, transport: Transport): Promise<Reach> {
  const { host, port: number } = partsOf(port.address) as HostAndPort;
  const { answer, slow } = isName(host) ? lookUp(host) : answered({ addresses: [host] });
  // The process that looks up names reports a slow lookup itself, but on a busy host that process may be what is slow.
  const found = await Promise.race([answer, slow, settledWithin(CONNECT_MS, answer)]);
  if (!found) return 'slow-name';
  if ('error' in found) return REACH_OF_REFUSAL[troubleOf(found.error)];
  const reached = await firstToAccept(found.addresses, number, AbortSignal.timeout(CONNECT_MS));
  if ('host' in reached) return tryHandshake(port, transport);
  return reached.errors.includes('ECONNREFUSED') ? 'closed' : 'silent';
}

function tryHandshake({ address, publishes }: Port, transport: Transport): Promise<Reach> {
  return new Promise((resolve) => {
    const onConnectionChange: OnConnectionChange = (state, refused) => {
      if (state === 'up' || refused) done(refused ? REACH_OF_REFUSAL[refused] : 'open');
    };
    const socket = transport[publishes ? 'connectSubscriber' : 'connectDealer'](address, () => {}, onConnectionChange);
    const timer = setTimeout(() => done('no-handshake'), CONNECT_MS);
    const done = (reach: Reach) => {
      clearTimeout(timer);
      socket.close();
      resolve(reach);
    };
  });
}

function keysDigest(config: ClusterConfig): string {
  return attempt(() => digestOf([...readPublicKeys(config, [])].sort())) ?? '';
}

function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
}
