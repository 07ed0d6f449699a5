/**
 * Creates what a new cluster in containers needs: its configuration, its keys, and the permit to bootstrap it (ADR 75).
 */

import { existsSync } from 'node:fs';
import {
  gatewayKeyOf,
  gatewaySecretFile,
  makeGatewaySecret,
  readGatewaySecret,
} from '../../config/keys/gateway-secret';
import { makeKeys } from '../../config/keys/generate';
import { readRecovery, recoveryFileOf } from '../../config/keys/recovery-file';
import { readConfigText } from '../../config/load';
import { ConfigError, showProblem } from '../../config/problems';
import { type ClusterConfig, hostOf } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { A_NETWORK, isNetwork } from '../../lib/networks';
import { isFree, permitBootstrap } from '../../store/journal/server-storage';
import { hasRestorePoints } from '../common/backup-source';
import { saveConfig } from '../common/context';
import { belongsHere, folderOf } from '../hosts/host-folders';
import { configurationOf, DEFAULTS } from '../install/init';

/**
 * Parses a comma-separated list of addresses and ranges.
 * @param source the flag or variable, for errors
 * @throws ConfigError
 */
export function proxiesIn(list: string | undefined, source: string): readonly string[] | undefined {
  const proxies = list?.split(',').map((one) => one.trim());
  const wrong = proxies?.find((one) => !isNetwork(one));
  if (wrong !== undefined) throw new ConfigError([showProblem(source, wrong, A_NETWORK)]);
  return proxies;
}

/** The content of cluster.json. */
export function containerConfiguration(url: string, hosts: readonly string[], proxies: readonly string[] = []) {
  const { basePort, port, webPort } = DEFAULTS;
  const cluster = folderOf(hostOf(url)).slice(0, 64);
  return {
    ...configurationOf({ basePort, cluster }, hosts, hosts.length, {}),
    url,
    gateway: { host: '::', port, webPort, proxies },
    people: { firstNick: 'admin' },
  };
}

/**
 * Creates any missing keys, and writes the gateways' public key into the configuration. Safe to repeat after a crash.
 */
export async function addKeys(config: ClusterConfig): Promise<void> {
  await makeKeys(config);
  const secretFile = gatewaySecretFile(config);
  makeGatewaySecret(secretFile);
  const written = JSON.parse(readConfigText(config.file));
  const gatewayKey = gatewayKeyOf(readGatewaySecret(secretFile));
  await saveConfig(config.file, { ...written, people: { ...written.people, gatewayKey } });
}

/**
 * Refuses to bootstrap if a backup already exists, because the volume is then probably empty by accident.
 * @throws ExitError
 */
export async function refuseSecondChat({ backup, keys }: ClusterConfig): Promise<void> {
  if (!backup) return;
  const { to } = backup;
  const file = recoveryFileOf({ keys });
  if (!(await hasRestorePoints({ file, to, settings: existsSync(file) ? readRecovery(file).settings : {} }))) return;
  const advice = 'mount its volume, restore it (see docs/how-to/containers.md), or back the new cluster up elsewhere';
  throw new ExitError(EXIT.data, `cannot bootstrap a new cluster: ${to} has the backup of an existing one; ${advice}`);
}

/**
 * Permits the server of this container or pod to bootstrap a cluster. Nothing else grants that permit in a container.
 * @throws ExitError, StorageError
 */
export async function grantPermit(config: ClusterConfig): Promise<void> {
  const server = config.servers.find(({ pub }) => belongsHere(config)(pub));
  if (!server) throw new ExitError(EXIT.config, `${config.file}: lists no server for this host; run this in a pod`);
  if (!(await isFree(server.dataDir)))
    throw new ExitError(
      EXIT.failure,
      `cannot bootstrap a new cluster: ${server.dataDir} already has data; see synod status`,
    );
  await permitBootstrap(server.dataDir);
}
