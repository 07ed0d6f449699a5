/** Loads the keys with which each kind of process authenticates and encrypts its connections. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  gatewayKeyOf,
  gatewaySecretFile,
  readGatewaySecret,
  wrongSecretAdvice,
} from '../../config/keys/gateway-secret';
import { BALANCER, CLIENT, holdersOf, keyFileOf, neededBy, serverHolder } from '../../config/keys/holders';
import { pairOf, readClientKey, readKeyFile, resembles } from '../../config/keys/key-file';
import { Keyring } from '../../config/keys/keyring';
import {
  changeLock,
  keygenCommand,
  type PublicKeys,
  publicKeysFile,
  readPublicKeys,
} from '../../config/keys/public-keys';
import { ConfigError } from '../../config/problems';
import type { ClusterConfig } from '../../config/schema';
import type { Logger } from '../../lib/log';
import type { KeyPair } from '../../protocol/transport/security';
import { DEFAULT_CONFIG } from './context';

/** A logger that discards everything, because clients do not log key changes. */
const SILENT = { info: () => {}, warn: () => {} };
/** How long to wait for another process to finish changing the key files. */
const CHANGE_MS = 3000;
const RETRY_MS = 50;

/**
 * Loads the keys with which a server or balancer authenticates its connections, and reloads the public keys when they change.
 * @param holder `balancer` or `server-N`
 * @throws ConfigError
 */
export async function securityOf(config: ClusterConfig, holder: string, log: Logger): Promise<Keyring> {
  const { known, keys } = await settledKeys(config, holder);
  const keyring = new Keyring(config, known, { servers: keys, clients: keys }, neededBy(config, holder));
  keyring.onChange(() => {
    if (keyring.holderOf(keys.publicKey) === holder) return;
    log.warn(`${wrongKey(config, holder)}, or restart this process if it has a new key`);
  });
  keyring.follow(log);
  return keyring;
}

/**
 * Reads the list of public keys and this process's own key. These are two files, so they may not match while somebody
 * changes the keys. Waits until they do.
 * @throws ConfigError if they do not match after a while
 */
async function settledKeys(config: ClusterConfig, holder: string): Promise<{ known: PublicKeys; keys: KeyPair }> {
  for (let tries = 0; ; tries += 1) {
    const changing = existsSync(changeLock(config));
    const known = readPublicKeys(config, neededBy(config, holder));
    const keys = readKeyPair(config, holder);
    if (known.get(holder) === keys.publicKey) return { known, keys };
    if (tries > 0 && (!changing || tries * RETRY_MS >= CHANGE_MS)) throw new ConfigError([wrongKey(config, holder)]);
    await sleep(RETRY_MS);
  }
}

/**
 * Loads the keys with which a client authenticates its connection to a balancer.
 * @param file the client's key file; by default the one that belongs to the configuration
 * @throws ConfigError
 */
export function clientSecurity(config: ClusterConfig, file = keyFileOf(config, CLIENT)): Keyring {
  requireFirstStart(config);
  const needed = neededBy(config, CLIENT);
  const known = readPublicKeys(config, needed);
  const key = readClientKey(file);
  if (key.cluster !== config.cluster) {
    const found = `found a key for cluster ${key.cluster}, but ${config.file} is for ${config.cluster}`;
    throw new ConfigError([`${file}: ${found}; use a key of that cluster`]);
  }
  // Invitation links take the balancer's key from this file, so none of them would work in a terminal.
  const [own = '', listed = ''] = [key.balancer?.publicKey, known.get(BALANCER)];
  if (own !== listed && resembles(own, listed))
    throw new ConfigError([`${file}: is damaged: see balancer.publicKey; run ${keygenCommand(config)} --addresses`]);
  const keyring = new Keyring(config, known, { clients: pairOf(key) }, needed);
  keyring.follow(SILENT);
  return keyring;
}

/** The cluster of a checkout creates its keys when it first starts, so the usual advice to run `synod keygen` would mislead. */
function requireFirstStart(config: ClusterConfig): void {
  if (path.resolve(config.file) === DEFAULT_CONFIG && !existsSync(publicKeysFile(config)))
    throw new ConfigError(['the cluster has not started yet; run npm start, and wait until it says ready']);
}

/** The keys for `synod status`, and whether they permit requests to the servers and to the balancers. */
export interface StatusKeys {
  readonly security: Keyring;
  readonly servers: boolean;
  readonly balancer: boolean;
}

/**
 * Loads the keys on this host. A server key permits requests to the servers, and the client key to the balancers.
 * @throws ConfigError if there are none
 */
export function statusKeys(config: ClusterConfig): StatusKeys {
  requireFirstStart(config);
  const holders = [...config.servers.map(({ id }) => serverHolder(id)), CLIENT];
  const first = holders.find((holder) => existsSync(keyFileOf(config, holder)));
  const needed = neededBy(config, first ?? CLIENT);
  const known = readPublicKeys(config, needed);
  if (first === undefined) {
    throw new ConfigError([
      `${config.keys}: found no key of a server or a client; copy one of them there from another host`,
    ]);
  }
  const server = first === CLIENT ? undefined : readKeyPair(config, first);
  const client = existsSync(keyFileOf(config, CLIENT)) ? readKeyPair(config, CLIENT) : undefined;
  const keys = { ...(client && { clients: client }), ...(server && { servers: server }) };
  const keyring = new Keyring(config, known, keys, needed);
  keyring.follow(SILENT);
  return { security: keyring, servers: server !== undefined, balancer: client !== undefined };
}

/**
 * Loads this host's keys for a command that must connect to the servers.
 * @throws ConfigError if this host has no server key
 */
export function serverKeys(config: ClusterConfig): StatusKeys {
  const keys = statusKeys(config);
  if (keys.servers) return keys;
  throw new ConfigError([`${config.keys}: found no key of a server; run this command on a server's host`]);
}

export function hasServerKey(config: ClusterConfig): boolean {
  return config.servers.some(({ id }) => existsSync(keyFileOf(config, serverHolder(id))));
}

/** Checks that the key files in this folder are intact and belong together, before they replace those of a host. @throws ConfigError */
export function checkKeyFiles(config: ClusterConfig): void {
  const known = readPublicKeys(config, []);
  for (const holder of holdersOf(config).filter((one) => existsSync(keyFileOf(config, one))))
    if (readKeyPair(config, holder).publicKey !== known.get(holder)) throw new ConfigError([wrongKey(config, holder)]);
  const { gatewayKey } = config.access;
  const secret = readGatewaySecret(gatewaySecretFile(config));
  if (gatewayKey !== undefined && gatewayKey !== gatewayKeyOf(secret))
    throw new ConfigError([`${config.keys}/${wrongSecretAdvice(secret)}`]);
}

function readKeyPair(config: ClusterConfig, holder: string): KeyPair {
  return pairOf(readKeyFile(keyFileOf(config, holder)));
}

function wrongKey(config: ClusterConfig, holder: string): string {
  const file = keyFileOf(config, holder);
  return `${file}: not the key that public.json has for ${holder}; one of the two files is outdated, so copy its current version here`;
}
