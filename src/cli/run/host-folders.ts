/** The per-host folder that is copied to each host of a cluster. It holds the configuration, that host's keys, and its name. */
import { existsSync, readFileSync } from 'node:fs';
import { copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gatewaySecretFile } from '../../config/keys/gateway-secret';
import { CLIENT, keyFileOf, partsOf } from '../../config/keys/holders';
import { publicKeysFile } from '../../config/keys/public-keys';
import { type ClusterConfig, hostOf, isLoopbackHost } from '../../config/schema';
import { BY_UMASK, makeFolder } from '../../lib/directories';

export const FILE = 'cluster.json';
export const KEYS = 'keys';
/** The file that contains this host's name, spelled as in the configured addresses. */
export const THIS_HOST_FILE = 'this-host';

/** The name of a host's folder. Without colons, because scp takes what is before a colon for a host. */
export function folderOf(host: string): string {
  return host.toLowerCase().replaceAll(/[[\]]/g, '').replaceAll(':', '-');
}

export function nameHost(folder: string, host: string): Promise<void> {
  return writeFile(path.join(folder, THIS_HOST_FILE), `${host}\n`);
}

/** @returns a predicate for whether the process with a given address should run on this host */
export function belongsHere(config: ClusterConfig): (address: string) => boolean {
  const file = path.join(path.dirname(config.file), THIS_HOST_FILE);
  const name = existsSync(file) && readFileSync(file, 'utf8').trim().toLowerCase();
  return (address) => (name === false ? isLoopbackHost(hostOf(address)) : hostOf(address) === name);
}

/**
 * Copies what a host needs: the configuration, the keys of its processes, a client's key for `synod status`, and the secret for a gateway.
 * @returns the folder
 */
export async function fillHostFolder(
  config: ClusterConfig,
  host: string,
  processes: readonly string[],
): Promise<string> {
  const folder = path.join(path.dirname(config.file), folderOf(host));
  const secrets = [...[...processes, CLIENT].map((holder) => keyFileOf(config, holder)), gatewaySecretFile(config)];
  makeFolder(path.join(folder, KEYS), BY_UMASK);
  await nameHost(folder, host);
  await copyFile(config.file, path.join(folder, FILE));
  for (const file of [publicKeysFile(config), ...secrets.filter((one) => existsSync(one))]) {
    await copyFile(file, path.join(folder, KEYS, path.basename(file)));
  }
  return folder;
}

/** Refreshes the existing per-host folders, so that a host reinstalled from its folder does not get outdated members or keys. */
export async function updateHostFolders(config: ClusterConfig): Promise<void> {
  for (const host of config.servers.map(({ pub }) => hostOf(pub))) {
    const folder = path.join(path.dirname(config.file), folderOf(host));
    const held = partsOf(config).filter((part) => existsSync(keyFileOf({ keys: path.join(folder, KEYS) }, part)));
    if (existsSync(path.join(folder, FILE))) await fillHostFolder(config, host, held);
  }
}
