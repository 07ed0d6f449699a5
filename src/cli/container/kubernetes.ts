/**
 * `synod kubernetes` creates the Secret for ops/kubernetes/synod.yaml, and also runs as the pods' init container. Pods never bootstrap
 * a cluster on their own, because empty volumes may mean that the data were lost (ADR 75).
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hasLogId } from '../../chat/values/log-id';
import { serverHolder } from '../../config/keys/holders';
import { createSecretFile } from '../../config/keys/text-file';
import { loadConfig } from '../../config/load';
import { A_URL, type ClusterConfig, hostOf, isWebAppUrl, type ServerConfig } from '../../config/schema';
import { BY_UMASK, makeFolder, replaceFile } from '../../lib/directories';
import { isOfServer, PERMIT } from '../../store/journal/folder';
import { FolderDisk } from '../../store/journal/folder-disk';
import { isFree } from '../../store/journal/server-storage';
import { type ConfigFlags, configOf, tell, transportOf } from '../common/context';
import { usageError } from '../common/errors';
import { serverKeys } from '../common/security';
import { withServer } from '../common/server-requests';
import { FILE, HOME, hostsIn, KEYS, nameHost } from '../hosts/host-folders';
import { refuseWrongHost } from '../hosts/host-names';
import { refuseExisting } from '../install/init';
import { addKeys, containerConfiguration, grantPermit, proxiesIn, refuseSecondChat } from './new-chat';

/** The names that the headless Service gives to the pods, in any namespace. */
const HOSTS = ['synod-0.synod', 'synod-1.synod', 'synod-2.synod'];
const POLL_MS = 1000;

/**
 * Writes the content of the Secret into a folder.
 * @returns what to tell the user
 * @throws ExitError
 */
export async function initPods({ url, out, proxy }: { url: string; out: string; proxy?: string }): Promise<string> {
  if (!isWebAppUrl(url)) throw usageError(`--url ${url}: allowed: ${A_URL.error}`);
  const usual = containerConfiguration(url, HOSTS, proxiesIn(proxy, '--proxy'));
  const content = {
    ...usual,
    // Pods have no public names, so clients always use the chat's URL, and the Service routes them to a working pod.
    balancers: usual.balancers?.map((balancer) => ({ ...balancer, url })),
    servers: usual.servers.map((server) => ({ ...server, dataDir: `data/${server.dataDir}` })),
  };
  const file = path.join(out, FILE);
  await refuseExisting(out, [FILE], [KEYS]);
  makeFolder(out, BY_UMASK);
  writeFileSync(file, JSON.stringify(content), { flag: 'wx' });
  await addKeys(loadConfig(file));
  createSecretFile(path.join(out, KEYS, 'metrics.token'), `${randomBytes(32).toString('hex')}\n`);
  return `${out}: has all keys, so keep it secret, and keep a copy. docs/how-to/containers.md makes the Secret from it`;
}

/** Fills the pod's folder from the Secret, and returns once its server may start. @throws ConfigError, ExitError */
export async function preparePod(flags: ConfigFlags & { secret: string; host: string }): Promise<void> {
  const { secret, host } = flags;
  const folder = flags.config ?? (process.env.SYNOD_CONFIG || HOME);
  const mounted = configOf({ config: secret });
  const isHere = ({ pub }: ServerConfig) => hostOf(pub) === host;
  if (!mounted.servers.some(isHere))
    throw usageError(
      `--host ${host}: the configuration has servers only on ${hostsIn(mounted).join(', ')}; scale the StatefulSet back to its original size`,
    );
  const othersKeys = mounted.servers.filter((one) => !isHere(one)).map(({ id }) => `${serverHolder(id)}.key`);
  await nameHost(folder, host);
  // The kubelet's own entries in a mounted Secret begin with two dots.
  for (const name of readdirSync(secret).filter((one) => !one.startsWith('..') && !othersKeys.includes(one)))
    replaceFile(path.join(folder, name === FILE ? '' : KEYS, name), readFileSync(path.join(secret, name)));

  const config = configOf({ config: folder });
  const server = config.servers.find(isHere) as ServerConfig;
  let told: string | undefined;
  for (;;) {
    const obstacle = await obstacleOf(config, server);
    if (obstacle !== undefined && obstacle !== told) tell(obstacle);
    // If the pod was waiting, sleep once more before exiting. The operator's `kubectl exec` command that has just unblocked the pod
    // may still be running, and would be killed with this container.
    if ((obstacle ?? told) !== undefined) await sleep(POLL_MS);
    if (obstacle === undefined) return;
    told = obstacle;
  }
}

/** Why the server cannot start yet; undefined if it can. */
async function obstacleOf(config: ClusterConfig, { dataDir }: ServerConfig): Promise<string | undefined> {
  if (!(await isFree(dataDir))) return undefined;
  const entries = await new FolderDisk(dataDir).list('');
  if (entries.some(isOfServer)) return `${dataDir}: waiting for synod restore; if that has failed, run it again`;
  if (!entries.includes(PERMIT) && !(await anyPeerHasLog(config)))
    return `${dataDir}: has no data; waiting for another pod with data, for synod restore, or for synod kubernetes found`;
  // Wait for DNS: a server checks its host name at its first start, and a new pod's name resolves only after some
  // seconds.
  return refuseWrongHost(config).then(
    () => undefined,
    (error: Error) => `waiting for DNS: ${error.message}`,
  );
}

async function anyPeerHasLog(config: ClusterConfig): Promise<boolean> {
  const transport = transportOf(config, serverKeys(config).security);
  const ask = (peer: ServerConfig) => withServer(config, peer, transport, (send) => send({ type: 'MembersRequest' }));
  const replies = await Promise.all(config.servers.map(ask)).finally(() => transport.close());
  return replies.some((reply) => reply !== undefined && hasLogId(reply.logId));
}

/**
 * Permits this pod's server to bootstrap a new cluster.
 * @returns the text to print
 * @throws ConfigError, ExitError, StorageError
 */
export async function bootstrapPod(flags: ConfigFlags): Promise<string> {
  const config = configOf(flags);
  await refuseSecondChat(config);
  await grantPermit(config);
  return 'this pod may bootstrap a new cluster, which starts once this command has run in every pod';
}
