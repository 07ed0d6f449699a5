/** `synod keygen`: creates the keys of a cluster, all at once or one by one, or removes one. */

import { makeKeyFor, makeKeys, removeKeyOf, restorePublicKeys, updateAddresses } from '../../config/keys/generate';
import { BALANCER, CLIENT, keyFileOf, partsOf, roleOf } from '../../config/keys/holders';
import { keygenCommand, publicKeysFile, readPublicKeys } from '../../config/keys/public-keys';
import { type ClusterConfig, isBucket } from '../../config/schema';
import { type ConfigFlags, configOf } from '../common/context';
import { otherMembers } from '../common/folders';
import { updateHostFolders } from '../hosts/host-folders';

export interface KeygenFlags extends ConfigFlags {
  /** Whose key to generate: `balancer`, `server-N`, `client` or `recovery`. If omitted, all keys are generated, unless they exist. */
  readonly for?: string;
  /** A server that has left, whose key is to be removed. */
  readonly remove?: string;
  /** Only write the balancers' addresses into the clients' key files. */
  readonly addresses?: boolean;
  /** Only write public.json anew. */
  readonly public?: boolean;
}

/**
 * @returns what to tell the user
 * @throws ConfigError, ExitError
 */
export async function keygen(flags: KeygenFlags): Promise<string> {
  const config = configOf(flags);
  const summary = await change(config, flags);
  if (config.backup) await (await import('../hosts/recovery')).recoveryOf(config);
  if (flags.for || flags.remove || flags.addresses || flags.public || config.backup) await updateHostFolders(config);
  const isRevoking = flags.remove !== undefined || flags.for === CLIENT || flags.for === BALANCER;
  return isRevoking && isBucket(config.backup?.to) ? `${summary}\n${REPLACE_RECOVERY_KEY}` : summary;
}

async function change(config: ClusterConfig, flags: KeygenFlags): Promise<string> {
  const { for: holder, remove, addresses } = flags;
  if (flags.public) {
    await restorePublicKeys(config);
    return `wrote ${publicKeysFile(config)} from the key files\n${COPY_PUBLIC_KEYS}`;
  }
  if (addresses) {
    await updateAddresses(config);
    return `${keyFileOf(config, CLIENT)} now has the current addresses; terminals on other hosts need a copy, or a new link`;
  }
  if (remove !== undefined) {
    await removeKeyOf(config, remove);
    return `removed the key of ${remove}; the other servers reconnect within a second\n${COPY_PUBLIC_KEYS}`;
  }
  if (holder === undefined) {
    if (await makeKeys(config, () => permitAll(config)))
      return `created the keys of ${config.cluster} in ${config.keys}`;
    readPublicKeys(config, []);
    return `${config.cluster} already has its keys, in ${config.keys}`;
  }
  if (holder === 'recovery') return (await import('../hosts/recovery')).replaceRecoveryKey(config);
  await makeKeyFor(config, holder);
  const known = readPublicKeys(config, []);
  const without = partsOf(config).filter((part) => !known.has(part));
  const problem = roleOf(holder) === 'server' ? await otherMembers(config) : undefined;
  return [
    `created ${keyFileOf(config, holder)}`,
    ...(problem === undefined ? nextSteps(config, holder) : [`The server cannot start yet: ${problem}`]),
    ...without.map((part) => `${part} has no key yet: ${keygenCommand(config)} --for ${part}`),
  ].join('\n');
}

/**
 * Permits every server's data folder to bootstrap a cluster. Called when the first keys are created, because only then
 * is the cluster known to be new.
 * @throws StorageError
 */
export async function permitAll({ storage, servers }: ClusterConfig): Promise<void> {
  const { permitBootstrap } = await import('../../store/journal/server-storage');
  for (const { dataDir } of storage === 'disk' ? servers : []) await permitBootstrap(dataDir);
}

const COPY_PUBLIC_KEYS =
  'Copy public.json to the other hosts of the cluster, if there are any. Running processes read it by themselves.';
const REPLACE_RECOVERY_KEY =
  'The backup holds the shared keys. To lock out a host that has left, run synod keygen --for recovery before you deploy.';
const NEW_KEY_FILE = 'Gateways and terminals need the new client.key, or a new link. Then restart the gateways.';

function nextSteps(config: ClusterConfig, holder: string): readonly string[] {
  if (holder === CLIENT) return [COPY_PUBLIC_KEYS, NEW_KEY_FILE];
  const shared =
    roleOf(holder) === 'balancer' && config.balancers.length > 1 ? ' with this file on each host that has one' : '';
  return [
    COPY_PUBLIC_KEYS,
    `Then restart ${holder}${shared}, because the others refuse its old key.`,
    ...(roleOf(holder) === 'balancer' ? [NEW_KEY_FILE] : []),
  ];
}
