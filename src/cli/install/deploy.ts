/**
 * `synod deploy`: gives each host its folder, installs what it lacks (ops/install.sh), and restarts the hosts one at a time.
 * It checks all hosts before it changes any, and can be run again after any failure.
 */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { updateAddresses } from '../../config/keys/generate';
import { readPublicKeys } from '../../config/keys/public-keys';
import { type ClusterConfig, hostOf } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import { logOf } from '../../lib/log';
import { systemClock } from '../../lib/machine';
import { ROOT } from '../../lib/version';
import { PERMIT } from '../../store/journal/folder';
import { withBackup } from '../../tools/backup/folder';
import { type ConfigFlags, configOf, print } from '../common/context';
import { usageError } from '../common/errors';
import { forgetMemberChanges } from '../data/backup';
import { caddyfileOf } from '../hosts/caddyfile';
import { FILE, fillHostFolder, HOME, hostsIn, KEYS, keyFilesOf, THIS_HOST_FILE } from '../hosts/host-folders';
import { bare, UNKNOWN_NAME } from '../hosts/host-names';
import { inviteFirstAdmin } from '../run/first-admin';
import { Shell } from './ssh';

export interface DeployFlags extends ConfigFlags {
  /** Whether to install this version also on hosts that have the package. */
  readonly upgrade?: boolean;
  /** The folder of a backup that replaces the cluster's data. */
  readonly restore?: string;
  readonly fenceAbove?: number;
}

/** The folder in which files arrive. Only root can enter it. */
const STAGE = '/var/lib/synod-incoming';
const SYNOD = '/usr/local/bin/synod';
const PACKAGE = '/usr/local/lib/node_modules/synod';
/** This file identifies a build, because it names the other files by their hashes. Checkouts between releases share a version. */
const MAIN = 'dist/program/main.js';
const PACKAGE_FILES = ['package.json', 'dist/program', 'dist/web', 'src/bin.js', 'docs', 'ops'];
/** The exit status with which a host reports its first failed requirement; later ones count up from it. */
const UNMET = 100;
/** Prints something different on each machine, and in each container. */
const IDENTIFY = 'cat /proc/sys/kernel/random/boot_id; readlink /proc/self/ns/net';

/** @param names the hosts to deploy to; all if there are none @throws ExitError, ConfigError */
export async function deploy(names: readonly string[], flags: DeployFlags): Promise<void> {
  const config = configOf(flags);
  const all = hostsIn(config);
  const hosts = names.length > 0 ? [...new Set(names.map((name) => name.toLowerCase()))] : all;
  const unknown = hosts.find((host) => !all.includes(host));
  if (unknown) throw usageError(`${unknown}: no host of ${config.file}; allowed: ${all.join(', ')}`);
  const missing = hosts.flatMap((host) => keyFilesOf(config, host)).find((file) => !existsSync(file));
  if (missing) throw usageError(`${missing}: not found; use the folder that synod init made, which has all keys`);
  checkHosts(config, hosts, flags);
  if (flags.restore !== undefined) refusePartialRestore(all, hosts);
  if (flags.restore !== undefined) await withBackup(flags.restore, 'read', (backup) => backup.load());
  await deployTo(flags.restore === undefined ? config : await forgetMemberChanges(config), hosts, flags);
  if (config.firstNick !== undefined) await inviteFirstAdmin(config, config.firstNick, false, logOf('synod'));
}

/** Hosts that are left out must be a stopped minority, or they could go on with the old log. @throws ExitError */
function refusePartialRestore(all: readonly string[], hosts: readonly string[]): void {
  const others = all.filter((host) => !hosts.includes(host));
  if (others.length >= hosts.length)
    throw usageError('--restore: needs a majority of the hosts; name none to restore all');
  const running = others.find((host) => new Shell(host).attempt('systemctl is-active synod').status === 0);
  if (running) throw usageError(`--restore: ${running} still runs; name it too, or stop it`);
}

/** Changes nothing. @throws ExitError with the first reason why `deployTo` would fail or do harm */
export function checkHosts(config: ClusterConfig, hosts: readonly string[], flags: DeployFlags = {}): void {
  // The service can write there, so it could plant a link or a unit that root would then follow or install.
  if (`${realpathSync(config.file)}/`.startsWith(`${HOME}/`))
    throw usageError(
      `${HOME}: belongs to the service; use the folder that synod init made, or copy ${FILE} and ${KEYS} to one`,
    );
  const machines = new Map<string, string>();
  for (const host of hosts) {
    const refuse = (why: string) => new ExitError(EXIT.failure, `${host}: ${why}`);
    const needs = requirementsOf(config, host, hosts, flags);
    const tests = needs.map(([test], at) => `{ ${test}; } >/dev/null 2>&1 || exit ${UNMET + at}`);
    const { status, output, errors } = new Shell(host).attempt([...tests, IDENTIFY].join('\n'));
    const noLogin = `cannot log in as root (${errors.split('\n').at(-1)}); check its DNS record and your ssh key. If it is dead, name the others`;
    if (status !== 0) throw refuse(needs[Number(status) - UNMET]?.[1] ?? noLogin);
    if (machines.has(output)) throw refuse(`is the same machine as ${machines.get(output)}; correct its DNS record`);
    machines.set(output, host);
  }
}

/** Because of NAT, DNS cannot tell whether `--this-host` names this machine, but a login can. @throws ExitError */
export function refuseOtherMachine(host: string): void {
  const there = new Shell(host).attempt(IDENTIFY);
  if (there.status === 0 && there.output !== new Shell('localhost').attempt(IDENTIFY).output)
    throw usageError(`--this-host ${host}: is another machine; correct the name or its DNS record`);
}

/** A shell test that a host must pass, and what to say if it does not. */
type Requirement = readonly [test: string, advice: string];

function requirementsOf(config: ClusterConfig, host: string, hosts: readonly string[], flags: DeployFlags) {
  const hasCaddyfile = caddyfileOf(config, host) !== undefined;
  const names = hasCaddyfile && config.url ? [...hosts, hostOf(config.url)] : hosts;
  // Keys are replaced one at a time, so a host of this cluster knows at least one of them.
  const anyKey = [...readPublicKeys(config, []).values()].map((key) => `-e ${shellWord(key)}`).join(' ');
  const moveAway = `correct the name or its DNS record, or stop synod there and move ${HOME} away`;
  const named = `${HOME}/${THIS_HOST_FILE}`;
  const build = createHash('sha256')
    .update(readFileSync(path.join(ROOT, MAIN)))
    .digest('hex');
  const generation = `"$(grep -soP '"generation": *\\K\\d+' ${HOME}/${FILE} || echo 0)"`;
  const all: readonly (Requirement | false)[] = [
    ['[ "$(id -u)" = 0 ]', 'only root can install; run this as root'],
    ['[ -d /run/systemd/system ]', 'does not run systemd; start synod run there in another way'],
    [
      'PATH=/usr/local/bin:/usr/bin:/bin; node --version && npm --version',
      'has no Node; install Node 24 and npm in /usr or /usr/local',
    ],
    hasCaddyfile && [
      'command -v caddy || command -v apt-get || [ -L /etc/systemd/system/caddy.service ]',
      'has no Caddy; install it',
    ],
    ...names.map((name) => [`getent ahosts ${bare(name)}`, `does not know the name ${name}; ${UNKNOWN_NAME}`] as const),
    [`[ ! -e ${HOME}/${FILE} ] || grep -F ${anyKey} ${HOME}/${KEYS}/public.json`, `has another cluster; ${moveAway}`],
    [`[ ! -e ${named} ] || grep -ixF ${shellWord(host)} ${named}`, `has the folder of another host; ${moveAway}`],
    !flags.restore && [
      `[ ${generation} -le ${config.generation ?? 0} ]`,
      `has a newer ${FILE}; use the newest copy. If a restore left this host out, stop synod there and move ${HOME} away`,
    ],
    !flags.upgrade && [
      `[ ! -e ${SYNOD} ] || sha256sum ${PACKAGE}/${MAIN} | grep ${build}`,
      'has another version of Synod; use that one here, or run synod deploy --upgrade',
    ],
  ];
  return all.filter((one) => one !== false);
}

/** Deploys to hosts that have passed `checkHosts`. @throws ExitError, ConfigError */
export async function deployTo(config: ClusterConfig, hosts: readonly string[], flags: DeployFlags = {}) {
  const { restore, fenceAbove = 0 } = flags;
  await updateAddresses(config);
  const shells = hosts.map((host) => new Shell(host));
  if (restore !== undefined)
    for (const shell of shells) shell.run('if [ -e /etc/systemd/system/synod.service ]; then systemctl stop synod; fi');
  const running = shells.filter((shell) => shell.attempt('systemctl is-active synod').status === 0);
  const stopped = shells.filter((shell) => !running.includes(shell));
  for (const shell of stopped) await install(config, shell, flags);
  if (restore !== undefined) print(shells.map((shell) => restoreAt(shell, restore, fenceAbove))[0] ?? '');
  // A start waits for a majority, so these hosts start together. They come first, so that the others can be spared.
  for (const shell of stopped) shell.run('systemctl start --no-block synod');
  for (const shell of running) {
    await install(config, shell, flags);
    shell.run('systemctl restart synod');
  }
  for (const shell of shells)
    print(`${shell.host}: ${shell.run('systemctl start synod; systemctl show --value -p StatusText synod')}`);
}

/**
 * Starts the new hosts of a membership change, and restarts no other: if it replaces a dead host, a restart would stop the chat.
 * Running servers and balancers find the new servers in their configuration by themselves. @throws ExitError, ConfigError
 */
export async function deployNewcomers(config: ClusterConfig, hosts: readonly string[]): Promise<void> {
  for (const shell of hosts.map((host) => new Shell(host))) {
    await install(config, shell, {});
    shell.run('systemctl start --no-block synod');
  }
}

async function install(config: ClusterConfig, shell: Shell, { upgrade }: DeployFlags): Promise<void> {
  print(`${shell.host}: installing`);
  const folder = await fillHostFolder(config, shell.host);
  const lacks = (file: string) => shell.attempt(`[ -e ${file} ]`).status === 1;
  shell.run(`rm -rf ${STAGE}; mkdir -m 700 ${STAGE}`);
  if (upgrade || lacks(SYNOD)) {
    shell.send(ROOT, PACKAGE_FILES, `${STAGE}/package`);
    shell.run(
      `cd ${STAGE}; umask 022; tar -czf synod.tgz package; npm install --global --prefix /usr/local ./synod.tgz`,
    );
  }
  const keys = keyFilesOf(config, shell.host).map((file) => path.join(KEYS, path.basename(file)));
  // These data folders have the permit to begin a chat, or an import. A host that was installed before has newer data.
  const data = lacks(`${HOME}/${FILE}`) ? config.servers.map(({ dataDir }) => path.basename(dataDir)) : [];
  const files = [FILE, THIS_HOST_FILE, 'Caddyfile', 'synod.service', ...keys, ...data];
  shell.send(
    folder,
    files.filter((name) => existsSync(path.join(folder, name))),
    `${STAGE}/host`,
  );
  const top = path.dirname(config.file);
  const secret = config.signIn && path.relative(top, config.signIn.oidc.clientSecretFile);
  if (secret && !secret.startsWith('..')) shell.send(top, [secret], `${STAGE}/host`);
  shell.run(`cd ${STAGE}/host; sh ${PACKAGE}/ops/install.sh; rm -r ${STAGE}`);
  // If the host is installed again after it was lost, it must not begin the chat a second time.
  for (const sent of data.map((name) => path.join(folder, name)).filter((one) => existsSync(one))) {
    rmSync(path.join(sent, PERMIT), { force: true });
    if (readdirSync(sent).length > 0) renameSync(sent, `${sent}.deployed-${systemClock.wallMs()}`);
  }
}

/** Moves a host's data aside, and restores the backup there. @returns what `synod restore` reports, without its next step */
function restoreAt(shell: Shell, backup: string, fenceAbove: number): string {
  shell.run(`mkdir -pm 700 ${STAGE}`);
  shell.send(backup, ['.'], `${STAGE}/backup`);
  const report = shell.run(`cd ${HOME}; aside=$(mktemp -d before-restore-XXXX)
    for old in server-*; do [ ! -e "$old" ] || mv "$old" "$aside"; done; rmdir --ignore-fail-on-non-empty "$aside"
    ${SYNOD} restore ${STAGE}/backup --fence-above ${fenceAbove} --config ${HOME}; chown -hR synod: .; rm -r ${STAGE}`);
  return report.replace(/\n.*$/, '');
}
