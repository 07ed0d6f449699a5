/** Creates and removes transport keys: all keys of a new cluster, or the one key of a server, the balancers or the clients. */
import { existsSync, statSync } from 'node:fs';
import { mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BY_UMASK, makeFolder, syncDirectory } from '../../lib/directories';
import { newKeyPair } from '../../protocol/transport/security';
import { ConfigError } from '../problems';
import type { ClusterConfig } from '../schema';
import { BALANCER, CLIENT, HOLDERS, holdersOf, keyFileOf } from './holders';
import { type KeyFile, readKeyFile, writeKeyFile } from './key-file';
import {
  changeLock,
  type PublicKeys,
  publicKeysFile,
  readPublicKeys,
  withoutList,
  writePublicKeys,
} from './public-keys';

/**
 * Creates the keys of a new cluster. The folder is created atomically, so several processes may call this concurrently.
 * @param beforeUse runs if the cluster has no keys yet, before any process can use them
 * @returns false if the cluster already has its keys
 */
export async function makeKeys(config: ClusterConfig, beforeUse?: () => Promise<void>): Promise<boolean> {
  const held = statSync(config.keys, { throwIfNoEntry: false }) ? await readdir(config.keys) : [];
  if (existsSync(publicKeysFile(config))) return false;
  if (held.length > 0) throw new ConfigError([`${config.keys}: has no public.json; ${withoutList(config)}`]);
  const parent = path.dirname(config.keys);
  makeFolder(parent, BY_UMASK);
  const unfinished = await mkdtemp(`${config.keys}.`);
  try {
    const made = { ...config, keys: unfinished };
    const keys = new Map<string, string>();
    for (const holder of holdersOf(config)) await addKey(made, holder, keys);
    await writePublicKeys(made, keys);
    await beforeUse?.();
    await rename(unfinished, config.keys);
    await syncDirectory(parent);
    return true;
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    // Another process created the keys first.
    if (existsSync(publicKeysFile(config))) return false;
    throw error;
  }
}

/**
 * Creates or replaces the key of `holder`, such as `server-2`. Only processes that use the secret key need a restart:
 * the others reload the public key from public.json.
 * @throws ConfigError
 */
export function makeKeyFor(config: ClusterConfig, holder: string): Promise<void> {
  return locked(config, async () => {
    if (!holdersOf(config).includes(holder)) {
      throw new ConfigError([`${holder}: not in ${config.file}, so it cannot get a key; allowed: ${HOLDERS}`]);
    }
    // Tolerate missing keys, except that a client key file cannot be written without the balancer's public key.
    const keys = new Map(readPublicKeys(config, holder === CLIENT ? [BALANCER] : []));
    await addKey(config, holder, keys);
    await writePublicKeys(config, keys);
    if (holder === BALANCER) await updateClientFile(config, keys);
  });
}

/**
 * Removes the key of a server that has left the cluster.
 * @throws ConfigError if there is none, or the cluster needs it
 */
export function removeKeyOf(config: ClusterConfig, holder: string): Promise<void> {
  return locked(config, async () => {
    const known = new Map(readPublicKeys(config, []));
    const needed = holdersOf(config);
    if (needed.includes(holder) || !known.delete(holder)) {
      const others = [...known.keys()].filter((each) => !needed.includes(each));
      const what = `cannot remove ${holder}; only the keys of servers that have left can be removed: ${others.join(', ') || 'there are none'}`;
      throw new ConfigError([`${publicKeysFile(config)}: ${what}`]);
    }
    await writePublicKeys(config, known);
    await rm(keyFileOf(config, holder), { force: true });
  });
}

/** Writes public.json anew from the key files, all of which must be in this folder. @throws ConfigError */
export function restorePublicKeys(config: ClusterConfig): Promise<void> {
  const missing = holdersOf(config).find((holder) => !existsSync(keyFileOf(config, holder)));
  if (missing) {
    const advice = 'run this in the folder that synod init made, or copy public.json from another host';
    throw new ConfigError([`${keyFileOf(config, missing)}: not found; ${advice}`]);
  }
  const entryOf = (holder: string) => [holder, readKeyFile(keyFileOf(config, holder)).publicKey] as const;
  return locked(config, () => writePublicKeys(config, new Map(holdersOf(config).map(entryOf))));
}

/** Runs `change` while holding the lock file of the keys folder. Throws a `ConfigError` if another process holds the lock. */
async function locked(config: ClusterConfig, change: () => Promise<void>): Promise<void> {
  const lock = changeLock(config);
  try {
    await writeFile(lock, String(process.pid), { flag: 'wx' });
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT') readPublicKeys(config, []);
    if (code !== 'EEXIST') throw cause;
    throw new ConfigError([`${lock}: another process is changing the keys; if none is, delete this file`], { cause });
  }
  try {
    await change();
  } finally {
    await rm(lock, { force: true });
  }
}

/** Writes a new key file, and adds its public key to `keys`. For a client key, `keys` must already contain the balancer's key. */
async function addKey(config: ClusterConfig, holder: string, keys: Map<string, string>): Promise<void> {
  const file = { cluster: config.cluster, holder, ...newKeyPair() };
  await writeKeyFile(keyFileOf(config, holder), holder === CLIENT ? { ...file, ...clientFields(config, keys) } : file);
  keys.set(holder, file.publicKey);
}

/** The fields of the clients' key file that say how to reach the cluster. */
function clientFields({ balancers, url }: ClusterConfig, keys: PublicKeys): Pick<KeyFile, 'balancer' | 'url'> {
  const [address = '', ...others] = balancers.map(({ clients }) => clients);
  return { balancer: { address, ...(others.length > 0 && { others }), publicKey: keys.get(BALANCER) ?? '' }, url };
}

/** Updates this host's client key file after the balancer addresses or the web app's URL changed. May throw a `ConfigError`. */
export function updateAddresses(config: ClusterConfig): Promise<void> {
  return locked(config, () => updateClientFile(config, readPublicKeys(config, [BALANCER])));
}

/** Writes the balancers' addresses and public key into the clients' key file, if this host has it. */
async function updateClientFile(config: ClusterConfig, keys: PublicKeys): Promise<void> {
  const file = keyFileOf(config, CLIENT);
  if (existsSync(file)) await writeKeyFile(file, { ...readKeyFile(file), ...clientFields(config, keys) });
}
