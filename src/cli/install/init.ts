/** `synod init`: creates the configuration and the keys of a new cluster, on one host or on several. */

import { existsSync } from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { isIPv6 } from 'node:net';
import path from 'node:path';
import { nickName } from '../../chat/values/names';
import { gatewayKeyOf, gatewaySecretFile, makeGatewaySecret, newGatewaySecret } from '../../config/keys/gateway-secret';
import { makeKeys } from '../../config/keys/generate';
import { CLIENT, keyFileOf } from '../../config/keys/holders';
import { identityFile, resetIdentityIn } from '../../config/keys/identity';
import { createSecretFile, OWNER_ONLY } from '../../config/keys/text-file';
import { defaultLimits } from '../../config/limits';
import { checkConfig, loadConfig } from '../../config/load';
import { showPath } from '../../config/problems';
import {
  A_URL,
  CLUSTER_SIZES,
  clusterSchema,
  hostOf,
  isAddress,
  isBucket,
  isLoopbackHost,
  isWebAppUrl,
  MAX_PORT,
} from '../../config/schema';
import { BY_UMASK, makeFolder } from '../../lib/directories';
import { EXIT, ExitError } from '../../lib/exit';
import { keyText } from '../../lib/signer';
import { userName } from '../../lib/system-errors';
import { type IdentityFlags, nickOf, signerFor } from '../chat/identity';
import { targetOf } from '../chat/target';
import { usageError } from '../common/errors';
import { canBePublic } from '../hosts/caddyfile';
import { tlsPath } from '../hosts/certificates';
import {
  copyFromOps,
  FILE,
  fillHostFolder,
  folderOf,
  HOST_FILES,
  hostsIn,
  KEYS,
  NEEDS_OWN_NAME,
  SCHEMA,
  writeHostFiles,
} from '../hosts/host-folders';
import { permitAll } from '../maintain/keygen';
import { channelSecretsOf, checkBucket, OPTION_OF, type ServiceFlags, servicesOf } from './init-services';
import { hostsSteps, localSteps, oneHostSteps, serviceSteps } from './init-steps';
import { rememberUsers, withoutUser } from './ssh';

export interface InitFlags extends IdentityFlags, ServiceFlags {
  /** The number of servers: 1, 3, 5 or 7. */
  readonly servers?: number;
  /** One host for each server, comma-separated, by names that the other hosts can resolve. By default all run on this host. */
  readonly hosts?: string;
  /** The number of balancers on this host, by default one. With `hosts`, each host gets one balancer. */
  readonly balancers?: number;
  /** The start of the port range. Each process takes two ports: the first balancer, then the servers, then other balancers. */
  readonly basePort: number;
  /** The folder to write to. It is created if necessary. By default it is named after the host of `url`. */
  readonly out?: string;
  readonly storage?: string;
  readonly cluster?: string;
  /** The public key of the first admin. By default that of the user who runs the command. */
  readonly admin?: string;
  /** Whether anybody with the client key file may join without an invitation. */
  readonly open?: boolean;
  /** The public URL of the web app. With it, each host gets a gateway. */
  readonly url?: string;
  /** Where Caddy gets its certificates. By default a public CA, or for a private name its local one. */
  readonly certificates?: string;
  /** The nick of the first admin, who joins through an invitation link. */
  readonly nick?: string;
}

const THIS_HOST = '127.0.0.1';
/** Each balancer and each server has two addresses. */
const PORTS_EACH = 2;
/** With the default base port, the gateway gets its standard IRC and web ports. */
export const DEFAULTS = { basePort: 7400, port: 6667, webPort: 6680 };
/** Matches URLs without characters that are special in a Caddyfile or in a folder name. */
const PLAIN_URL = /^https?:\/\/[a-z\d][a-z\d.-]*(?::\d+)?(?:\/[\w.~-]+)*\/?$/;
/** System account names, which are not used as the default nick of the first admin. */
const SYSTEM_USERS = ['root', 'node', 'synod'];

/**
 * Creates `out/cluster.json`, all keys, and a data folder for each server. For several hosts, creates a folder for each
 * of them instead, with the configuration and the keys that this host needs. Creates nothing if any of it exists
 * already, and leaves nothing that keeps the command from being repeated if it fails.
 * @returns what to tell the user
 * @throws ExitError `usage`: a wrong number of servers, a bad name, or ports above 65535. `failure`: something exists
 * already, or cannot be written. `system`: no permission
 */
export async function init(flags: InitFlags): Promise<string> {
  const { url, nick } = flags;
  if (url !== undefined && !isWebAppUrl(url)) throw usageError(`--url ${url}: allowed: ${A_URL.error}`);
  const isHere = flags.hosts === undefined;
  if (nick !== undefined && !url) throw usageError(`--nick ${nick}: this option needs --url`);
  if (flags.certificates !== undefined && !url?.startsWith('https:'))
    throw usageError(`--certificates ${flags.certificates}: this option needs --url with https`);
  const hosts = hostsOf(flags);
  const out = flags.out ?? (url && folderOf(hostOf(url)));
  if (out === undefined) throw usageError('--out: name the folder for the new cluster');
  const balancers = balancersOf(flags, hosts.length);
  const ports = `${flags.basePort} to ${lastPortOf(flags, hosts.length + balancers)}`;
  // On one host, init usually runs as root or in a container, so this user does not become the admin. The admin is invited later.
  const isInvited = url !== undefined && (isHere || nick !== undefined);
  const admin = flags.admin ?? (isInvited && flags.identity === undefined ? undefined : keyText(signerFor(flags).key));
  const secret = newGatewaySecret();
  const people = {
    ...(admin !== undefined && { firstAdmin: admin }),
    ...(isInvited && { firstNick: firstNickOf(nick) }),
    gatewayKey: gatewayKeyOf(secret),
  };
  const config = { $schema: `./${SCHEMA}`, ...configurationOf(flags, hosts, balancers, people) };
  const file = path.join(out, FILE);
  const folders = isHere ? config.servers.map(({ dataDir }) => dataDir) : hosts.map(folderOf);
  const files = [FILE, SCHEMA, ...(isHere && url ? HOST_FILES : [])];
  await refuseExisting(out, files, [KEYS, ...folders]);
  const written = checkConfig(file, config);
  const secrets = channelSecretsOf(written);
  if (flags.backup && isBucket(flags.backup)) await checkBucket(written, flags.backup);
  let isOurs = false;
  try {
    for (const folder of folders) makeFolder(path.join(out, folder), BY_UMASK);
    // The URLs of the watchdog and the pagers may contain secrets.
    const mode = config.watchdog || config.pagers ? OWNER_ONLY : undefined;
    await writeFile(file, `${JSON.stringify(config, null, 2)}\n`, { flag: 'wx', mode });
    isOurs = true;
    await copyFromOps(SCHEMA, out);
    rememberUsers(file, flags.hosts?.split(',').map((word) => word.trim()) ?? []);
    if (written.certificates === 'own') makeFolder(tlsPath(written), BY_UMASK);
    await makeKeys(written);
    if (admin)
      resetIdentityIn(targetOf({ config: file, key: keyFileOf(written, CLIENT) }), flags.identity ?? identityFile());
    makeGatewaySecret(gatewaySecretFile(written), secret);
    for (const [name, text] of secrets) createSecretFile(name, `${text}\n`);
    if (written.backup) await (await import('../hosts/recovery')).recoveryOf(written);
    if (isHere) await permitAll(written);
    if (isHere && url) await writeHostFiles(written, THIS_HOST, out);
    for (const host of isHere ? [] : hostsIn(written)) {
      const copy = loadConfig(path.join(await fillHostFolder(written, host), FILE));
      await permitAll({ ...copy, servers: copy.servers.filter(({ pub }) => hostOf(pub) === host) });
    }
  } catch (cause) {
    // If another init has created the configuration meanwhile, the files are not this one's to remove.
    const made = isOurs ? [...files, KEYS, ...folders] : [];
    await Promise.allSettled(made.map((name) => rm(path.join(out, name), { recursive: true })));
    throw cause instanceof ExitError ? cause : cannotWrite(file, cause);
  }
  if (isHere && url) return [...oneHostSteps(written, url), ...serviceSteps(written)].join('\n');
  const where = isHere ? ' on this host' : `, a server on each of ${hosts.join(', ')}`;
  const who = flags.open ? 'Everybody with keys/client.key gets in' : 'Only people who are invited get in';
  return [
    `${file}: a new cluster of ${hosts.length}${where}, ports ${ports}`,
    admin ? `${who}. Its first admin has the public key ${admin}.` : `${who}.`,
    ...(isHere ? localSteps : hostsSteps)(written),
    ...serviceSteps(written),
  ].join('\n');
}

/** The host of each server, as it is written in an address. */
function hostsOf({ servers, hosts, url }: InitFlags): readonly string[] {
  if (hosts !== undefined) return checkedHosts(hosts, servers, url);
  if (servers === undefined && url !== undefined) return [THIS_HOST];
  if (servers === undefined) throw usageError('--url, --servers or --hosts: one of them is required');
  if (CLUSTER_SIZES.includes(servers)) return new Array<string>(servers).fill(THIS_HOST);
  throw usageError(`--servers ${servers}: a cluster can have ${CLUSTER_SIZES.join(', ')} servers`);
}

function balancersOf({ balancers, hosts }: InitFlags, servers: number): number {
  if (hosts === undefined) return balancers ?? 1;
  if (balancers === undefined) return servers;
  throw usageError(`--balancers ${balancers}: with --hosts, each host gets one balancer; leave this option out`);
}

function checkedHosts(text: string, servers: number | undefined, url: string | undefined): readonly string[] {
  const refuse = (host: string, why: string) => usageError(`--hosts ${host}: ${why}`);
  const names = text.split(',').map((word) => withoutUser(word.trim()));
  const hosts = names.map((name) => (isIPv6(name) ? `[${name}]` : name));
  const sizes = servers === undefined ? CLUSTER_SIZES : [servers];
  if (!CLUSTER_SIZES.includes(hosts.length) || !sizes.includes(hosts.length)) {
    throw refuse(text, `found ${hosts.length} hosts, allowed: ${sizes.join(', ')}, one for each server`);
  }
  const taken = new Set([FILE, KEYS]);
  for (const host of hosts) {
    if (!/^[[A-Za-z0-9]/.test(host) || !isAddress(`tcp://${host}:1`)) throw refuse(host, 'not a name or an IP address');
    if (taken.has(folderOf(host))) throw refuse(host, `host names must be unique, and must not be ${KEYS} or ${FILE}`);
    taken.add(folderOf(host));
    if (url && hosts.length > 1 && !isLoopbackHost(host) && folderOf(host) === hostOf(url))
      throw refuse(host, NEEDS_OWN_NAME);
  }
  const here = hosts.find(isLoopbackHost);
  if (here !== undefined && !hosts.every(isLoopbackHost)) {
    throw refuse(here, 'the other hosts cannot reach it by that name; use the name or address that they know');
  }
  return hosts;
}

/** The last port that the cluster needs. @throws ExitError if there are not enough ports */
function lastPortOf({ basePort }: InitFlags, processes: number): number {
  const lastPort = basePort + PORTS_EACH * processes - 1;
  if (!Number.isInteger(basePort) || basePort < 1 || lastPort > MAX_PORT) {
    const needed = `the cluster needs ${PORTS_EACH * processes} ports from there on`;
    throw usageError(`--base-port ${basePort}: ${needed}, and the last possible one is ${MAX_PORT}`);
  }
  return lastPort;
}

/** Builds the content of cluster.json. Ports are unique even across hosts, because two names may refer to the same host. */
export function configurationOf(
  { basePort, storage, cluster, open, url, certificates, hosts: named, ...services }: InitFlags,
  hosts: readonly string[],
  count: number,
  people: { readonly firstAdmin?: string },
) {
  const webUrl = named === undefined ? url : undefined;
  const isPrivate = url?.startsWith('https:') && !canBePublic(hostOf(url));
  const address = (host = THIS_HOST, offset = 0) => `tcp://${host}:${basePort + offset}`;
  const balancerAt = (index: number) => {
    const offset = index === 0 ? 0 : PORTS_EACH * (hosts.length + index);
    // Local processes connect over loopback, without DNS. The client port listens on all interfaces, for remote terminal clients.
    const listen = webUrl && !isLoopbackHost(hostOf(webUrl)) && { listen: { clients: address('*', offset) } };
    return { clients: address(hosts[index], offset), servers: address(hosts[index], offset + 1), ...listen };
  };
  const config = {
    cluster: cluster ?? (webUrl ? folderOf(hostOf(webUrl)).slice(0, 64) : `synod-${hosts.length}`),
    ...(count === 1 && { balancer: balancerAt(0) }),
    ...(count !== 1 && { balancers: Array.from({ length: count }, (_, at) => ({ id: at + 1, ...balancerAt(at) })) }),
    storage: storage ?? 'disk',
    keys: KEYS,
    access: open ? 'open' : 'closed',
    ...(url !== undefined && { url }),
    certificates: certificates ?? (isPrivate ? 'local' : undefined),
    ...(url && { gateway: gatewayFor(url, basePort, basePort + PORTS_EACH * (hosts.length + count)) }),
    people,
    ...servicesOf(services),
    servers: hosts.map((host, index) => ({
      id: index + 1,
      pub: address(host, PORTS_EACH * (index + 1)),
      rep: address(host, PORTS_EACH * (index + 1) + 1),
      dataDir: `server-${index + 1}`,
    })),
  };
  // Any invalid value came from a flag with the same name as its configuration key, so report the error against that flag.
  const [issue] = clusterSchema.safeParse(config).error?.issues ?? [];
  if (!issue) return config;
  if (issue.path[0] === 'gateway')
    throw usageError(
      `--base-port ${basePort}: too high, as the gateway's two ports would be above ${MAX_PORT}; choose a lower one`,
    );
  // The value of a service's option is not shown, because it may contain a secret.
  const option = OPTION_OF[showPath(issue.path)];
  if (option) throw usageError(`${option}: is missing or invalid; allowed: ${issue.message}`);
  const key = issue.path[0] === 'people' ? 'admin' : showPath(issue.path);
  const found = key === 'admin' ? people.firstAdmin : Reflect.get(config, key);
  throw usageError(`--${key} ${found}: allowed: ${issue.message}`);
}

/**
 * Builds the gateway's configuration for `url`.
 * @param freePort the first port after those of the cluster
 * @throws ExitError
 */
function gatewayFor(url: string, basePort: number, freePort: number) {
  const { port, webPort } = basePort === DEFAULTS.basePort ? DEFAULTS : { port: freePort, webPort: freePort + 1 };
  const refuse = (why: string) => usageError(`--url ${url}: ${why}`);
  const { href, hostname, port: written, pathname } = new URL(url);
  const hasProxy = url.startsWith('https:');
  const publicPort = Number(written || (hasProxy ? 443 : 80));
  if (!PLAIN_URL.test(href)) throw refuse('allowed: a name, a port and a plain path, like https://example.org/chat');
  if ((publicPort >= basePort && publicPort < freePort) || publicPort === port || (publicPort === webPort && hasProxy))
    throw refuse(`the cluster needs port ${publicPort} itself; take another one, or move the cluster with --base-port`);
  if (hasProxy) return { port, webPort, proxies: ['127.0.0.1'] };
  if (pathname !== '/' || !['localhost', '127.0.0.1'].includes(hostname))
    throw refuse('plain http works only on this host, as in http://localhost:6680; use https for any other address');
  return { port, webPort: publicPort };
}

/** Chooses and validates the first admin's nick. @throws ExitError */
function firstNickOf(wanted: string | undefined): string {
  const { chat } = defaultLimits();
  if (wanted !== undefined) return nickOf(wanted, chat);
  const nick = nickName(process.env.SUDO_USER ?? userName(), chat);
  return nick === undefined || SYSTEM_USERS.includes(nick) ? 'admin' : nick;
}

/** Throws if a file exists or a folder is not empty, so that a new cluster neither overwrites nor inherits an older one's data. */
export async function refuseExisting(out: string, files: readonly string[], folders: readonly string[]): Promise<void> {
  for (const file of files.map((name) => path.join(out, name))) if (existsSync(file)) throw alreadyExists(file);
  for (const name of folders) {
    const folder = path.join(out, name);
    const held = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return [];
      throw cannotWrite(folder, error);
    });
    if (held.length > 0) throw new ExitError(EXIT.failure, `${folder}: not empty; name another folder with --out`);
  }
}

function alreadyExists(file: string): ExitError {
  return new ExitError(EXIT.failure, `${file}: exists already; name another folder with --out`);
}

function cannotWrite(file: string, cause: unknown): ExitError {
  const { code } = cause as NodeJS.ErrnoException;
  if (code === 'EEXIST') return alreadyExists(file);
  const isRefused = code === 'EACCES' || code === 'EPERM' || code === 'EROFS';
  const why = code === 'ENOTDIR' ? 'a part of the path is a file' : `cannot be written (${code})`;
  const status = isRefused ? EXIT.system : EXIT.failure;
  return new ExitError(status, `${file}: ${why}; name another folder with --out`, { cause });
}
