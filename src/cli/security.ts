/** Which keys a command uses for its connections. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CLIENT, keyFileOf, neededBy, serverHolder } from '../config/keys/holders';
import { pairOf, readClientKey, readKeyFile } from '../config/keys/key-file';
import { Keyring } from '../config/keys/keyring';
import { keysAreChanging, type PublicKeys, readPublicKeys } from '../config/keys/public-keys';
import { ConfigError } from '../config/problems';
import { type ClusterConfig, endpointsOf, listeningAddresses } from '../config/schema';
import type { Logger } from '../lib/log';
import { INSECURE, type KeyPair, type SocketSecurity } from '../protocol/transport/security';
import { type ConfigFlags, tell } from './context';
import { usageError } from './errors';

/** Matches loopback IP addresses only, not names, because a name may resolve to any host. */
const LOOPBACK = /^tcp:\/\/(?:127(?:\.(?:\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])){3}|\[::1\]):\d+$/;
/** A logger that discards everything, because clients do not log key changes. */
const SILENT = { info: () => {}, warn: () => {} };
/** How long to wait for another process to finish changing the key files. */
const CHANGE_MS = 3000;
const RETRY_MS = 50;
/** The warning for --insecure, shown both on standard error and in the chat window. */
export const INSECURE_WARNING = 'INSECURE: nothing is encrypted, and nobody has to prove who they are (--insecure)';

/**
 * Loads the keys with which a server or balancer authenticates its connections, and reloads the public keys when they change.
 * @param holder `balancer` or `server-N`
 * @throws ConfigError, ExitError
 */
export async function securityOf(
  config: ClusterConfig,
  holder: string,
  { insecure }: ConfigFlags,
  log: Logger,
): Promise<SocketSecurity> {
  if (insecure) return insecureOn(config, log.warn);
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
    const changing = keysAreChanging(config);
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
 * @throws ConfigError, ExitError
 */
export function clientSecurity(
  config: ClusterConfig,
  file: string | undefined,
  { insecure }: ConfigFlags,
  warn = tell,
): SocketSecurity {
  if (insecure) return insecureOn(config, warn);
  const needed = neededBy(config, CLIENT);
  const known = readPublicKeys(config, needed);
  const path = file ?? keyFileOf(config, CLIENT);
  const key = readClientKey(path);
  if (key.cluster !== config.cluster) {
    const found = `found a key for cluster ${key.cluster}, but ${config.file} is for ${config.cluster}`;
    throw new ConfigError([`${path}: ${found}; use a key of that cluster`]);
  }
  const keyring = new Keyring(config, known, { clients: pairOf(key) }, needed);
  keyring.follow(SILENT);
  return keyring;
}

/** The keys for `synod status`, and whether they permit requests to the servers and to the balancers. */
export interface StatusKeys {
  readonly security: SocketSecurity;
  readonly servers: boolean;
  readonly balancer: boolean;
}

/**
 * Loads the keys on this host. A server key permits requests to the servers, and the client key to the balancers.
 * @throws ConfigError if there are none
 */
export function statusKeys(config: ClusterConfig, { insecure }: ConfigFlags, warn = tell): StatusKeys {
  if (insecure) return { security: insecureOn(config, warn), servers: true, balancer: true };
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

/** Like `statusKeys`, for a command that must reach the servers. @throws ConfigError if this host has no server key */
export function serverKeys(config: ClusterConfig, flags: ConfigFlags): StatusKeys {
  const keys = statusKeys(config, flags);
  if (keys.servers) return keys;
  throw new ConfigError([`${config.keys}: found no key of a server; run this command on a server's host`]);
}

export function hasServerKey(config: ClusterConfig): boolean {
  return config.servers.some(({ id }) => existsSync(keyFileOf(config, serverHolder(id))));
}

function readKeyPair(config: ClusterConfig, holder: string): KeyPair {
  return pairOf(readKeyFile(keyFileOf(config, holder)));
}

function wrongKey(config: ClusterConfig, holder: string): string {
  const file = keyFileOf(config, holder);
  return `${file}: not the key that public.json has for ${holder}; one of the two files is outdated, so copy its current version here`;
}

/** Permits --insecure, with a warning. @throws ExitError unless all configured addresses are loopback addresses */
export function insecureOn(config: ClusterConfig, warn: (text: string) => void): typeof INSECURE {
  const addresses = [...endpointsOf(config), ...addressesForServers(config)];
  return insecureAt([...addresses, ...listeningAddresses(config).values()], warn);
}

/** The addresses to which only servers connect. */
export function addressesForServers({ balancers, servers }: ClusterConfig): readonly string[] {
  return [...balancers.map((balancer) => balancer.servers), ...servers.flatMap(({ pub, rep }) => [pub, rep])];
}

/** @throws ExitError if one of the addresses does not belong to the loopback interface */
export function insecureAt(addresses: readonly string[], warn: (text: string) => void): typeof INSECURE {
  const open = addresses.find((address) => !LOOPBACK.test(address));
  if (open !== undefined) {
    throw usageError(`--insecure: only allowed if all addresses are 127.0.0.1 or [::1], found ${open}`);
  }
  warn(INSECURE_WARNING);
  return INSECURE;
}
