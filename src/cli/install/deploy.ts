/**
 * `synod deploy`: gives each host its folder, installs what it lacks (ops/install.sh), and restarts the hosts one at a time.
 * It checks all hosts before it changes any, and can be run again after any failure. It succeeds only if they all serve,
 * and back up if they should.
 */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { readMailPassword } from '../../config/keys/gateway-secret';
import { updateAddresses } from '../../config/keys/generate';
import { readPublicKeys } from '../../config/keys/public-keys';
import { readRecovery, recoveryFileOf } from '../../config/keys/recovery-file';
import { type ClusterConfig, hostOf, isBucket } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import { logOf } from '../../lib/log';
import { systemClock } from '../../lib/machine';
import { ROOT } from '../../lib/version';
import { PERMIT } from '../../store/journal/folder';
import { type PointFlags, readOptionsOf, withSource } from '../common/backup-source';
import { type ConfigFlags, configOf, print } from '../common/context';
import { usageError } from '../common/errors';
import { forgetMemberChanges } from '../data/backup';
import { sitesOf } from '../hosts/caddyfile';
import { checkOwnCertificate, OWN_FILES, tlsPath } from '../hosts/certificates';
import {
  FILE,
  fillHostFolder,
  HOME,
  hostFolderOf,
  hostsIn,
  KEYS,
  keyFilesOf,
  THIS_HOST_FILE,
} from '../hosts/host-folders';
import { bare, UNKNOWN_NAME } from '../hosts/host-names';
import { issueLocalRoot, localRootOf, ROOT_FILES, ROOT_NAME, rootKeyHashOf } from '../hosts/local-ca';
import { recoverSetup, recoveryOf, warnOfOtherCredentials } from '../hosts/recovery';
import { inviteFirstAdmin } from '../run/first-admin';
import { checkPorts, NODE, serverProblemOf, untilServing, untilSolved, usesCaddy } from './probes';
import { BUILD_FILES, releaseFiles } from './release';
import { rememberUsers, Shell, shellsOf, withoutUser } from './ssh';

export interface DeployFlags extends ConfigFlags, PointFlags {
  /** Whether to install this version also on hosts that have the package. */
  readonly upgrade?: boolean;
  /** The folder or recovery file of a backup that replaces the cluster's data. */
  readonly restore?: string;
  readonly fenceAbove?: number;
  /** How long to wait for a host to serve, in seconds. */
  readonly timeout?: number;
}

/** The folder in which files arrive. Only root can enter it. */
const STAGE = '/var/lib/synod-incoming';
const SYNOD = '/usr/local/bin/synod';
const PACKAGE = '/usr/local/lib/node_modules/synod';
/** Where a new package waits until all hosts have passed their checks. */
const NEXT_PACKAGE = `${PACKAGE}.next`;
const CADDY_CA = '/var/lib/caddy/.local/share/caddy/pki/authorities/local';
const IS_CADDY_MASKED = '[ -L /etc/systemd/system/caddy.service ]';
/** As `engines` in package.json. */
export const NODE_VERSIONS = /^v(20\.(19|[2-9][0-9])|22\.(1[2-9]|[2-9][0-9])|2[3-9]|[3-9][0-9])\./;
/** The exit status with which a host reports its first failed requirement; later ones count up from it. */
const UNMET = 100;
/** Prints something different on each machine, and in each container. */
const IDENTIFY = 'cat /proc/sys/kernel/random/boot_id; readlink /proc/self/ns/net';

/** @param logins the hosts to deploy to, as `[USER@]HOST`; all if there are none @throws ExitError, ConfigError */
export async function deploy(logins: readonly string[], flags: DeployFlags): Promise<void> {
  const { restore } = flags;
  if (restore === undefined && flags.at !== undefined) throw usageError('--at: needs --restore');
  if (restore !== undefined) await recoverSetup(restore, flags);
  const config = configOf(flags);
  refuseServiceFolder(config);
  warnOfOtherCredentials(await recoveryOf(config));
  const all = hostsIn(config);
  const hosts = logins.length > 0 ? [...new Set(logins.map((login) => withoutUser(login).toLowerCase()))] : all;
  const unknown = hosts.find((host) => !all.includes(host));
  if (unknown) throw usageError(`${unknown}: no host of ${config.file}; allowed: ${all.join(', ')}`);
  // A password file that is missing, or that others can read, would otherwise fail on every host.
  readMailPassword(config);
  const missing = hosts.flatMap((host) => keyFilesOf(config, host)).find((file) => !existsSync(file));
  if (missing) throw usageError(`${missing}: not found; use the folder that synod init made, which has all keys`);
  rememberUsers(config.file, logins);
  await checkHosts(config, hosts, flags);
  if (restore === undefined) await deployTo(config, hosts, flags);
  else await deployRestored(config, hosts, restore, flags);
  await untilServing(config, shellsOf(config, hosts), flags.timeout);
  if (config.backup) for (const shell of shellsOf(config, hosts)) backUp(shell);
  if (localRootOf(config)) print(`Browsers must trust ${tlsPath(config, ROOT_FILES[0])}, the root of the local CA.`);
  if (config.firstNick !== undefined && !(await inviteFirstAdmin(config, config.firstNick, false, logOf('synod'))))
    throw new ExitError(
      EXIT.unreachable,
      "the hosts serve, but this machine must reach the servers' ports; see synod doctor",
    );
}

/** Runs with the service's user and variables, because this machine may have rights that the host lacks. @throws ExitError */
function backUp(shell: Shell): void {
  print(`${shell.host}: backing up`);
  const asService =
    'systemd-run --quiet --pipe --collect --uid synod -p UMask=0077 -p EnvironmentFile=-/etc/default/synod';
  const { status, errors } = shell.attempt(`${asService} ${SYNOD} backup --config ${HOME}`);
  if (status !== 0) throw shell.failure(`serves, but cannot back up: ${errors.replace(/^synod: /, '')}`);
}

function deployRestored(config: ClusterConfig, hosts: readonly string[], source: string, flags: DeployFlags) {
  refusePartialRestore(config, hosts);
  return withSource(source, readOptionsOf(flags), async (backup) => {
    await backup.load();
    // A point of a continuous backup is in a temporary folder by now, which has no others to choose from.
    const at = backup.folder === source ? flags.at : undefined;
    await deployTo(await forgetMemberChanges(config), hosts, { ...flags, restore: backup.folder, at });
  });
}

/** Hosts that are left out must be a stopped minority, or they could go on with the old log. @throws ExitError */
function refusePartialRestore(config: ClusterConfig, hosts: readonly string[]): void {
  const others = hostsIn(config).filter((host) => !hosts.includes(host));
  if (others.length >= hosts.length)
    throw usageError('--restore: needs a majority of the hosts; name none to restore all');
  const running = shellsOf(config, others).find(isRunning);
  if (running) throw usageError(`--restore: ${running.host} still runs; name it too, or stop it`);
}

/** Changes nothing that is in use. @throws ExitError with the first reason why `deployTo` would fail or do harm */
export async function checkHosts(config: ClusterConfig, hosts: readonly string[], flags: DeployFlags = {}) {
  refuseServiceFolder(config);
  // src/bin.js runs the source when the build is out of date.
  if (__filename.endsWith('.ts')) throw new ExitError(EXIT.failure, `${ROOT}: has changed; run npm run build`);
  backupFolderOf(config);
  const files = releaseFiles(ROOT);
  if (config.certificates === 'own') checkOwnCertificate(config, servedNames(config, hosts));
  const shells = shellsOf(config, hosts);
  const machines = new Map<string, string>();
  for (const shell of shells) {
    const needs = requirementsOf(config, shell.host, hosts, flags);
    const tests = needs.map(([test], at) => `{ ${test}; } >/dev/null 2>&1 || exit ${UNMET + at}`);
    const { status, output, errors } = shell.attempt([...tests, IDENTIFY].join('\n'));
    const noLogin = `cannot log in as ${shell.user}${shell.user === 'root' ? '' : ' with sudo'} (${errors.split('\n').at(-1)}); check its DNS record and your ssh key, or name it as USER@${shell.host}. If it is dead, name the others`;
    if (status !== 0) throw shell.failure(needs[Number(status) - UNMET]?.[1] ?? noLogin);
    if (machines.has(output))
      throw shell.failure(`is the same machine as ${machines.get(output)}; correct its DNS record`);
    machines.set(output, shell.host);
  }
  const others = hostsIn(config).filter((host) => !hosts.includes(host));
  await checkPorts(config, [...shells, ...shellsOf(config, others).filter(isRunning)]);
  for (const shell of shells) stagePackage(shell, files, flags);
}

/** The names and IP addresses for which these hosts need certificates. */
function servedNames(config: ClusterConfig, hosts: readonly string[]): readonly string[] {
  const sites = hosts.flatMap((host) => sitesOf(config, host)?.all ?? []);
  return [...new Set(sites.map((site) => bare(hostOf(site))))];
}

function refuseServiceFolder(config: ClusterConfig): void {
  // The service can write there, so it could plant a link or a unit that root would then follow or install.
  if (`${realpathSync(config.file)}/`.startsWith(`${HOME}/`))
    throw usageError(
      `${HOME}: belongs to the service; use the folder that synod init made, or copy ${FILE} and ${KEYS} to one`,
    );
}

/** The folder of the continuous backup, if it has one. @throws ExitError if the unit's sandbox would hide it */
function backupFolderOf({ backup, file }: ClusterConfig): string | undefined {
  if (!backup || isBucket(backup.to)) return undefined;
  const hidden = ['/home', '/root', '/run', '/tmp', '/var/tmp', HOME, path.resolve(file, '..')];
  if (/^[\w./-]+$/.test(backup.to) && !hidden.some((one) => `${backup.to}/`.startsWith(`${one}/`))) return backup.to;
  const advice =
    'set backup.to to a plain absolute path outside data, home and temporary folders, like /mnt/backup/synod';
  throw usageError(`${backup.to}: the service cannot write there; ${advice}`);
}

/** Sends the package if the host needs it. Only loading its native libraries shows whether they suit the host. */
function stagePackage(shell: Shell, files: readonly string[], { upgrade }: DeployFlags): void {
  const isInstalled = shell.attempt(`rm -rf ${NEXT_PACKAGE}; [ -e ${SYNOD} ]`).status === 0;
  if (isInstalled && !upgrade) return;
  print(`${shell.host}: copying the package`);
  shell.run(`umask 022; mkdir -p ${NEXT_PACKAGE}`);
  shell.send(ROOT, files, NEXT_PACKAGE);
  const load = `cd ${NEXT_PACKAGE}; ${NODE} -r zeromq -r fs-native-extensions -e 0`;
  if (shell.attempt(`${load} || { rm -r ${NEXT_PACKAGE}; exit 1; }`).status !== 0)
    throw shell.failure('cannot load the native libraries; use a host with x64 or arm64, and glibc 2.25 or later');
}

/** Because of NAT, DNS cannot tell whether `--this-host` names this machine, but a login can. @throws ExitError */
export function refuseOtherMachine(config: ClusterConfig, host: string): void {
  const there = new Shell(config, host).attempt(IDENTIFY);
  if (there.status === 0 && there.output !== new Shell(config, 'localhost').attempt(IDENTIFY).output)
    throw usageError(`--this-host ${host}: is another machine; correct the name or its DNS record`);
}

/** A shell test that a host must pass, and what to say if it does not. */
type Requirement = readonly [test: string, advice: string];

function requirementsOf(config: ClusterConfig, host: string, hosts: readonly string[], flags: DeployFlags) {
  const hasCaddyfile = sitesOf(config, host) !== undefined;
  const names = hasCaddyfile && config.url ? [...hosts, hostOf(config.url)] : hosts;
  // Keys are replaced one at a time, so a host of this cluster knows at least one of them.
  const anyKey = [...readPublicKeys(config, []).values()].map((key) => `-e ${shellWord(key)}`).join(' ');
  const moveAway = `correct the name or its DNS record, or stop synod there and move ${HOME} away`;
  const named = `${HOME}/${THIS_HOST_FILE}`;
  const build = createHash('sha256')
    .update(Buffer.concat(BUILD_FILES.map((file) => readFileSync(path.join(ROOT, file)))))
    .digest('hex');
  const hostRecovery = recoveryFileOf({ keys: `${HOME}/${KEYS}` });
  const identity = isBucket(config.backup?.to) ? readRecovery(recoveryFileOf(config)).identity : undefined;
  const recovery = identity && createHash('sha256').update(`${identity}\n`).digest('hex');
  const generation = `"$(grep -soP '"generation": *\\K\\d+' ${HOME}/${FILE} || echo 0)"`;
  const unsent = dataFoldersFor(config, host).find((folder) => readdirSync(folder).some((name) => name !== PERMIT));
  const all: readonly (Requirement | false)[] = [
    ['[ -d /run/systemd/system ]', 'does not run systemd; start synod run there in another way'],
    [
      `${NODE} --version | grep -E '${NODE_VERSIONS.source}'`,
      'has no Node, or an old one; install Node 24 in /usr or /usr/local',
    ],
    ['command -v ss', 'has no ss; install iproute2'],
    hasCaddyfile && [
      `command -v caddy || ${IS_CADDY_MASKED} || { apt-get update; apt-get install -s caddy cron; }`,
      'has no Caddy, and apt cannot get it; install it',
    ],
    ...(hasCaddyfile && config.certificates === 'local' ? localCaRequirementsOf(config) : []),
    ...names.map((name) => [`getent ahosts ${bare(name)}`, `does not know the name ${name}; ${UNKNOWN_NAME}`] as const),
    [`[ ! -e ${HOME}/${FILE} ] || grep -F ${anyKey} ${HOME}/${KEYS}/public.json`, `has another cluster; ${moveAway}`],
    recovery !== undefined && [
      `[ ! -e ${hostRecovery} ] || grep -o '^AGE-SECRET-KEY-[0-9A-Z]*' ${hostRecovery} | sha256sum | grep ${recovery}`,
      `has another ${hostRecovery}, which its backup needs; copy it to ${recoveryFileOf(config)}, or move it away`,
    ],
    [`[ ! -e ${named} ] || grep -ixF ${shellWord(host)} ${named}`, `has the folder of another host; ${moveAway}`],
    unsent !== undefined && [
      `[ ! -e ${HOME}/${FILE} ]`,
      `is installed already, and would not get the data in ${unsent}; move that folder away. To replace the chat with a new import, use synod import --out, and deploy --restore`,
    ],
    !flags.restore && [
      `[ ${generation} -le ${config.generation ?? 0} ]`,
      `has a newer ${FILE}; use the newest copy. If a restore left this host out, stop synod there and move ${HOME} away`,
    ],
    !flags.upgrade && [
      `[ ! -e ${SYNOD} ] || (cd ${PACKAGE} && cat ${BUILD_FILES.join(' ')}) | sha256sum | grep ${build}`,
      'has another version of Synod; use that one here, or run synod deploy --upgrade',
    ],
  ];
  return all.filter((one) => one !== false);
}

/** Caddy keeps the certificates that it has issued, so they must stay valid under the root that the host gets. */
function localCaRequirementsOf(config: ClusterConfig): readonly Requirement[] {
  const [certificate, key] = ROOT_FILES;
  const hasNone = `${IS_CADDY_MASKED} || [ ! -e ${CADDY_CA}/${key} ]`;
  return [
    [
      `${hasNone} || grep -v ^- ${CADDY_CA}/${certificate} | base64 -d | grep -a '${ROOT_NAME}'`,
      `its Caddy has a local CA of its own; if no other site needs that, delete ${CADDY_CA} and Caddy's certificates there`,
    ],
    [
      `${hasNone} || sha256sum ${CADDY_CA}/${key} | grep ${rootKeyHashOf(config)}`,
      `has a local CA whose key is not here; copy ${CADDY_CA}/${key} to ${tlsPath(config, key)}, or delete that CA and Caddy's certificates there`,
    ],
  ];
}

/** Deploys to hosts that have passed `checkHosts`. @throws ExitError, ConfigError */
export async function deployTo(config: ClusterConfig, hosts: readonly string[], flags: DeployFlags = {}) {
  const { restore } = flags;
  await updateAddresses(config);
  const shells = shellsOf(config, hosts);
  updateLocalRoot(config, shells);
  if (restore !== undefined)
    for (const shell of shells) shell.run('if [ -e /etc/systemd/system/synod.service ]; then systemctl stop synod; fi');
  const running = shells.filter(isRunning);
  const stopped = shells.filter((shell) => !running.includes(shell));
  for (const shell of stopped) await install(config, shell);
  if (restore !== undefined) print(shells.map((shell) => restoreAt(shell, restore, flags))[0] ?? '');
  // A start waits for a majority, so these hosts start together. They come first, so that the others can be spared.
  for (const shell of stopped) shell.run('systemctl start --no-block synod');
  const working = running.filter((shell) => serverProblemOf(shell) === undefined);
  for (const shell of [...running.filter((one) => !working.includes(one)), ...working]) {
    await install(config, shell);
    shell.run('systemctl restart synod');
    // systemd does not wait for a slow server, and the next restart would cost the majority.
    if (working.includes(shell)) await untilSolved([shell], serverProblemOf, flags.timeout);
  }
}

/**
 * Starts the new hosts of a membership change, and restarts no other: if it replaces a dead host, a restart would stop the chat.
 * Running servers and balancers find the new servers in their configuration by themselves. @throws ExitError, ConfigError
 */
export async function deployNewcomers(config: ClusterConfig, hosts: readonly string[]): Promise<void> {
  const shells = shellsOf(config, hosts);
  updateLocalRoot(config, shells);
  for (const shell of shells) {
    await install(config, shell);
    shell.run('systemctl start --no-block synod');
  }
}

/** The root permits the names of all hosts, also of those that are not deployed now. */
function updateLocalRoot(config: ClusterConfig, shells: readonly Shell[]): void {
  if (config.certificates === 'local' && shells.some((shell) => usesCaddy(config, shell)))
    issueLocalRoot(config, servedNames(config, hostsIn(config)));
}

async function install(config: ClusterConfig, shell: Shell): Promise<void> {
  print(`${shell.host}: installing`);
  const folder = await fillHostFolder(config, shell.host);
  const lacks = (file: string) => shell.attempt(`[ -e ${file} ]`).status === 1;
  shell.run(`rm -rf ${STAGE}; mkdir -m 700 ${STAGE}`);
  if (!lacks(NEXT_PACKAGE))
    shell.run(`chmod -R u=rwX,go=rX ${NEXT_PACKAGE}; rm -rf ${PACKAGE}; mv ${NEXT_PACKAGE} ${PACKAGE}`);
  const keys = keyFilesOf(config, shell.host).map((file) => path.join(KEYS, path.basename(file)));
  const dataFolders = dataFoldersFor(config, shell.host);
  // A host that was installed before has newer data.
  const data = lacks(`${HOME}/${FILE}`) ? dataFolders.map((one) => path.basename(one)) : [];
  const files = [FILE, THIS_HOST_FILE, 'Caddyfile', 'synod.service', ...keys, ...data];
  shell.send(
    folder,
    files.filter((name) => existsSync(path.join(folder, name))),
    `${STAGE}/host`,
  );
  const top = path.dirname(config.file);
  const secret = config.signIn && path.relative(top, config.signIn.oidc.clientSecretFile);
  if (secret && !secret.startsWith('..')) shell.send(top, [secret], `${STAGE}/host`);
  if (config.certificates === 'own') shell.send(tlsPath(config), OWN_FILES, `${STAGE}/tls`);
  if (localRootOf(config)) shell.send(tlsPath(config), ROOT_FILES, `${STAGE}/tls`);
  try {
    shell.run(`cd ${STAGE}/host; sh ${PACKAGE}/ops/install.sh ${backupFolderOf(config) ?? ''}; rm -r ${STAGE}`);
  } catch (error) {
    // A later step may have failed, such as the installation of Caddy.
    if (shell.attempt(`[ -e ${HOME}/${FILE} ]`).status === 0) dataFolders.forEach(markAsSent);
    throw error;
  }
  dataFolders.forEach(markAsSent);
}

/** If the host is installed again after it was lost, it must not begin the chat a second time. */
function markAsSent(dataFolder: string): void {
  rmSync(path.join(dataFolder, PERMIT), { force: true });
  if (readdirSync(dataFolder).length > 0) renameSync(dataFolder, `${dataFolder}.deployed-${systemClock.wallMs()}`);
}

/** The data folders on this machine that are meant for a host. They have the permit to begin a chat, or an import. */
function dataFoldersFor(config: ClusterConfig, host: string): readonly string[] {
  const folders = config.servers.map(({ dataDir }) => path.join(hostFolderOf(config, host), path.basename(dataDir)));
  return folders.filter((folder) => existsSync(folder));
}

function isRunning(shell: Shell): boolean {
  return shell.attempt('systemctl is-active synod').status === 0;
}

/** Moves a host's data aside, and restores the backup there. @returns what `synod restore` reports, without its next step */
function restoreAt(shell: Shell, backup: string, { fenceAbove = 0, at }: DeployFlags): string {
  const options = `--fence-above ${fenceAbove}${at === undefined ? '' : ` --at ${new Date(at).toISOString()}`}`;
  shell.run(`mkdir -pm 700 ${STAGE}`);
  shell.send(backup, ['.'], `${STAGE}/backup`);
  const report = shell.run(`cd ${HOME}; aside=$(mktemp -d before-restore-XXXX)
    for old in server-*; do [ ! -e "$old" ] || mv "$old" "$aside"; done; rmdir --ignore-fail-on-non-empty "$aside"
    ${SYNOD} restore ${STAGE}/backup ${options} --config ${HOME}; chown -hR synod: .; rm -r ${STAGE}`);
  return report.replace(/\n.*$/, '');
}
