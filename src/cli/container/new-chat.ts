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
import { type ClusterConfig, hostOf } from '../../config/schema';
import { PRIVATE_NETWORKS } from '../../gateway/net/client-addresses';
import { EXIT, ExitError } from '../../lib/exit';
import { isFree, permitFounding } from '../../store/journal/server-storage';
import { hasPoints } from '../common/backup-source';
import { saveConfig } from '../common/context';
import { belongsHere, folderOf } from '../hosts/host-folders';
import { configurationOf, DEFAULTS } from '../install/init';

/** The proxy's address is not known in advance, so all private ones are trusted. Some clusters give pods the last range. */
const PROXIES = [...PRIVATE_NETWORKS, '100.64.0.0/10'];

/** The content of cluster.json. */
export function containerConfiguration(url: string, hosts: readonly string[]) {
  const { basePort, port, webPort } = DEFAULTS;
  const cluster = folderOf(hostOf(url)).slice(0, 64);
  return {
    ...configurationOf({ basePort, cluster }, hosts, hosts.length, {}),
    url,
    gateway: { host: '::', port, webPort, proxies: PROXIES },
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
