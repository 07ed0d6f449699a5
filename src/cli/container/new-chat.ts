/** What a new chat in containers begins with: its configuration, its keys, and the permit to found it (ADR 75). */

import { existsSync, readFileSync } from 'node:fs';
import {
  gatewayKeyOf,
  gatewaySecretFile,
  makeGatewaySecret,
  readGatewaySecret,
} from '../../config/keys/gateway-secret';
import { makeKeys } from '../../config/keys/generate';
import { readRecovery, recoveryFileOf } from '../../config/keys/recovery-file';
import { ConfigError, showProblem } from '../../config/problems';
import { type ClusterConfig, hostOf } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { A_NETWORK, isNetwork } from '../../lib/networks';
import { isFree, permitFounding } from '../../store/journal/server-storage';
import { hasPoints } from '../common/backup-source';
import { saveConfig } from '../common/context';
import { belongsHere, folderOf } from '../hosts/host-folders';
import { configurationOf, DEFAULTS } from '../install/init';

/** @param list addresses and ranges, separated by commas @param source its name, for the error @throws ConfigError */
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

/** Creates the keys that are missing, and writes that of the gateways into the configuration. May be repeated after a crash. */
export async function addKeys(config: ClusterConfig): Promise<void> {
  await makeKeys(config);
  const secretFile = gatewaySecretFile(config);
  makeGatewaySecret(secretFile);
  const written = JSON.parse(readFileSync(config.file, 'utf8'));
  const gatewayKey = gatewayKeyOf(readGatewaySecret(secretFile));
  await saveConfig(config.file, { ...written, people: { ...written.people, gatewayKey } });
}

/** An empty volume may be a lost one, so a new chat is refused if its backup exists already. @throws ExitError */
export async function refuseSecondChat({ backup, keys }: ClusterConfig): Promise<void> {
  if (!backup) return;
  const { to } = backup;
  const file = recoveryFileOf({ keys });
  if (!(await hasPoints({ file, to, settings: existsSync(file) ? readRecovery(file).settings : {} }))) return;
  const advice = 'mount its volume, or restore it as docs/how-to/containers.md says. A new chat needs another place';
  throw new ExitError(EXIT.data, `${to}: has the backup of a chat, so no second one is founded; ${advice}`);
}

/** Lets the server of this container or pod begin a chat. Nothing else grants them that. @throws ExitError, StorageError */
export async function grantPermit(config: ClusterConfig): Promise<void> {
  const server = config.servers.find(({ pub }) => belongsHere(config)(pub));
  if (!server) throw new ExitError(EXIT.config, `${config.file}: no server of it runs here; run this command in a pod`);
  if (!(await isFree(server.dataDir)))
    throw new ExitError(EXIT.failure, `${server.dataDir}: has data already, so it founds no chat; see synod status`);
  await permitFounding(server.dataDir);
}
