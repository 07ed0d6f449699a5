/** Builds the folder that is copied to each host of a cluster: the configuration, that host's keys and name, and its startup files. */

import { existsSync, readFileSync } from 'node:fs';
import { copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { channelSecretFiles } from '../../config/keys/channel-secrets';
import { gatewaySecretFile } from '../../config/keys/gateway-secret';
import { BALANCER, CLIENT, keyFileOf, serverHolder } from '../../config/keys/holders';
import { publicKeysFile } from '../../config/keys/public-keys';
import { recoveryFileOf } from '../../config/keys/recovery-file';
import { textOf } from '../../config/keys/text-file';
import { type ClusterConfig, hostOf, isBucket, isLoopbackHost, type Processes } from '../../config/schema';
import { BY_UMASK, makeFolder } from '../../lib/directories';
import { ROOT } from '../../lib/version';
import { caddyfileOf } from './caddyfile';

/** The path at which a host's folder is installed for the systemd service. */
export const HOME = '/var/lib/synod';
export const FILE = 'cluster.json';
/** The JSON Schema of cluster.json, for editors. The release has it in `ops`, and a copy is kept beside cluster.json. */
export const SCHEMA = 'cluster.schema.json';
export const KEYS = 'keys';
/** The file that contains this host's name, spelled as in the configured addresses. */
export const THIS_HOST_FILE = 'this-host';
/** The files for Caddy, systemd and Docker Compose. */
export const HOST_FILES = ['Caddyfile', 'synod.service', 'compose.yaml', '.env'];
export const NEEDS_OWN_NAME = "that is the chat's DNS name, which all hosts share; give this host a name of its own";

/** The names of the hosts that have a server or a balancer, in lower case. */
export function hostsIn({ servers, balancers }: Processes): readonly string[] {
  return [...new Set([...servers.map(({ pub }) => hostOf(pub)), ...balancers.map((one) => hostOf(one.servers))])];
}

/** The name of a host's folder. It has no colons, because scp would take the part before a colon for a host name. */
export function folderOf(host: string): string {
  return host.toLowerCase().replaceAll(/[[\]]/g, '').replaceAll(':', '-');
}

export function nameHost(folder: string, host: string): Promise<void> {
  return writeFile(path.join(folder, THIS_HOST_FILE), `${host}\n`);
}

/** @returns a predicate for whether the process with a given address should run on this host */
export function belongsHere(config: ClusterConfig): (address: string) => boolean {
  const file = path.join(path.dirname(config.file), THIS_HOST_FILE);
  const name = existsSync(file) && textOf(file, "put this host's name into it").trim().toLowerCase();
  return (address) => (name === false ? isLoopbackHost(hostOf(address)) : hostOf(address) === name);
}

/** The path of a host's folder: the configuration's folder if that host runs from it, and otherwise a subfolder. */
export function hostFolderOf(config: ClusterConfig, host: string): string {
  const top = path.dirname(config.file);
  const inner = path.join(top, folderOf(host));
  return belongsHere(config)(`tcp://${host}`) && !existsSync(inner) ? top : inner;
}

/** The key files that a host needs: those of its processes, the client's, the recovery file, the gateway's secrets, and the public keys. */
export function keyFilesOf(config: ClusterConfig, host: string): readonly string[] {
  const servers = config.servers.filter(({ pub }) => hostOf(pub) === host).map(({ id }) => serverHolder(id));
  const hasBalancer = config.balancers.some((one) => hostOf(one.servers) === host);
  const secrets = [...servers, ...(hasBalancer ? [BALANCER] : []), CLIENT].map((one) => keyFileOf(config, one));
  const recovery = isBucket(config.backup?.to) ? [recoveryFileOf(config)] : [];
  return [...secrets, ...recovery, gatewaySecretFile(config), ...channelSecretFiles(config), publicKeysFile(config)];
}

/** Creates or refreshes the folder of a host from the configuration and the keys. @returns the folder */
export async function fillHostFolder(config: ClusterConfig, host: string): Promise<string> {
  const folder = hostFolderOf(config, host);
  if (folder !== path.dirname(config.file)) {
    makeFolder(path.join(folder, KEYS), BY_UMASK);
    await nameHost(folder, host);
    await copyFile(config.file, path.join(folder, FILE));
    for (const file of keyFilesOf(config, host).filter((one) => existsSync(one)))
      await copyFile(file, path.join(folder, KEYS, path.basename(file)));
  }
  await writeHostFiles(config, host, folder);
  return folder;
}

/** Copies a file from the release's folder `ops` into a folder, and replaces any earlier copy. */
export function copyFromOps(name: string, folder: string): Promise<void> {
  // With sudo, copyFile would give the file to the package's owner, and the folder's owner could not write it again.
  return writeFile(path.join(folder, name), readFileSync(path.join(ROOT, 'ops', name)));
}

/**
 * Writes the files for Caddy, systemd, editors and Compose. Those for Compose are written only once, because operators
 * edit them.
 */
export async function writeHostFiles(config: ClusterConfig, host: string, folder: string): Promise<void> {
  const at = (name: string) => path.join(folder, name);
  const caddyfile = caddyfileOf(config, host);
  if (caddyfile) await writeFile(at('Caddyfile'), caddyfile);
  await copyFromOps('synod.service', folder);
  for (const one of new Set([folder, path.dirname(config.file)])) await copyFromOps(SCHEMA, one);
  if (existsSync(at('compose.yaml'))) return;
  await copyFile(path.join(ROOT, 'ops/compose-host.yaml'), at('compose.yaml'));
  const profiles = caddyfile ? 'COMPOSE_PROFILES=caddy\n' : '';
  await writeFile(at('.env'), `OWNER=${process.getuid?.()}:${process.getgid?.()}\n${profiles}`);
}

/** Refreshes the existing per-host folders, so that a host reinstalled from its folder does not get outdated members or keys. */
export async function updateHostFolders(config: ClusterConfig): Promise<void> {
  for (const host of hostsIn(config)) {
    const marker = path.join(hostFolderOf(config, host), THIS_HOST_FILE);
    if (existsSync(marker)) await fillHostFolder(config, host);
  }
}
