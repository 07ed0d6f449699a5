/**
 * `synod members`: shows which servers vote, and adds, removes or replaces servers while the cluster runs. The log decides who
 * votes (server/peers/member-change.ts). This command also updates the configuration file, which controls who may connect:
 *
 *   add new servers to the file ─▶ change the membership through the log ─▶ delete removed servers from the file
 */

import { lookup } from 'node:dns/promises';
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { table } from '../../client/text/cluster';
import { makeKeyFor, updateAddresses } from '../../config/keys/generate';
import { serverHolder } from '../../config/keys/holders';
import { publicKeysFile, readPublicKeys } from '../../config/keys/public-keys';
import { writeAtomically } from '../../config/keys/text-file';
import { checkConfig } from '../../config/load';
import { ConfigError } from '../../config/problems';
import { type ClusterConfig, hostOf, isAddress, isLoopbackHost, type ServerConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import type { Transport } from '../../protocol/transport/transport';
import type { MemberReport } from '../../protocol/wire/peer';
import { ChangeOfMembers, latestOf } from '../../server/peers/member-change';
import { configOf, print, type ReportFlags, transportOf } from '../context';
import { usageError } from '../errors';
import { fillHostFolder, folderOf, nameHost, updateHostFolders } from '../run/host-folders';
import { serverKeys } from '../security';
import { requestFrom, requestMembers } from './server-requests';

/** The interval at which the servers are polled during a membership change. */
const POLL_MS = 100;
/** A busy server may miss a request, so it counts as down only after this many unanswered ones. */
const FIRST_POLLS = 3;

export interface MembersFlags extends ReportFlags {
  /** How long to wait for the membership change, in seconds. */
  readonly timeout?: number;
  /** For a cluster that has only loopback addresses: the host name by which new servers will reach this host. */
  readonly thisHost?: string;
}

interface Newcomer {
  readonly host: string;
  readonly server: ServerConfig;
}

/** @param servers the ID of each server to remove, and `ID=HOST:PORT` of each to add @throws ExitError, ConfigError */
export async function members(
  action: 'add' | 'remove' | 'replace' | undefined,
  servers: readonly string[],
  flags: MembersFlags,
): Promise<void> {
  let config = configOf(flags);
  if (action === undefined) return show(config, await firstPoll(config), flags);
  const moved = flags.thisHost === undefined ? undefined : await movedTo(flags.thisHost.toLowerCase(), config);
  const { newcomers, leavers } = parse(action, servers, moved ? checkConfig(config.file, moved.content) : config);
  const change = new ChangeOfMembers(
    newcomers.map(({ server }) => server.id),
    leavers,
  );
  const reports = await firstPoll(config, leavers);
  refuseOlderFile(config, reports);
  const known = [...config.servers.map(({ id }) => id), ...reports.flatMap(({ used }) => used)];
  const unknownId = leavers.find((id) => !known.includes(id));
  const objection = unknownId
    ? `there is no server ${unknownId}; synod members lists the ids`
    : change.objection(reports);
  if (objection !== undefined) throw new ExitError(EXIT.failure, `${config.cluster}: ${objection}`);
  if (moved) config = await move(config, moved.host, moved.content);
  config = await admit(config, newcomers, moved !== undefined);
  const transport = transportOf(config, serverKeys(config).security);
  const done = await execute(change, config, transport, flags).finally(() => transport.close());
  await rewrite(config, (all) => all.filter(({ id }) => !leavers.includes(id)), done);
  print(`The members are ${done.members.join(', ')}.`);
  if (!isOnOneHost(config)) print(`Copy ${config.file} to all hosts once more.`);
  if (leavers.length > 0) print('A removed server stops once it has this configuration. Then delete its data folder.');
}

function parse(action: string, words: readonly string[], config: ClusterConfig) {
  const newcomers = words.filter((word) => word.includes('=')).map((word) => newcomerOf(word, config));
  const leavers = words.filter((word) => !word.includes('=')).map(Number);
  const ids = [...leavers, ...newcomers.map(({ server }) => server.id)];
  const [added, removed] = [newcomers.length, leavers.length];
  const fits = { add: removed === 0, remove: added === 0, replace: added === removed }[action];
  const areIds = ids.every((id, at) => Number.isInteger(id) && id > 0 && id < 2 ** 16 && ids.indexOf(id) === at);
  const addresses = newcomers.flatMap(({ server }) => [server.pub, server.rep]);
  if (fits && areIds && new Set(addresses).size < addresses.length)
    throw usageError(
      `members ${action}: two servers would share a port; each server needs two consecutive ports of its own`,
    );
  if (fits && areIds && ids.length > 0) return { newcomers, leavers };
  const example = { add: '4=node4:7420 5=node5:7422', remove: '4 5', replace: '3 4=node4:7420' }[action];
  throw usageError(`members ${action}: name each server once, like: synod members ${action} ${example}`);
}

function newcomerOf(word: string, config: ClusterConfig): Newcomer {
  const refuse = (why: string) => usageError(`${word}: ${why}`);
  const [, digits, host = '', port] = /^(\d+)=([[A-Za-z0-9].*):(\d+)$/.exec(word) ?? [];
  const [id, pub, rep] = [Number(digits), `tcp://${host}:${port}`, `tcp://${host}:${Number(port) + 1}`];
  if (!isAddress(pub) || !isAddress(rep))
    throw refuse('not ID=HOST:PORT; write it like 4=node4:7420, for a server that uses the ports 7420 and 7421');
  if (isLoopbackHost(host) !== isOnOneHost(config)) {
    const advice = isOnOneHost(config)
      ? 'add --this-host NAME, the name by which the new server reaches this host'
      : 'use the name by which other hosts reach it';
    throw refuse(`loopback addresses like 127.0.0.1 cannot be mixed with other addresses; ${advice}`);
  }
  const conflict = conflictOf({ id, pub, rep }, config);
  if (conflict !== undefined) throw refuse(conflict);
  // The new server's data folder goes next to those of the existing servers.
  const beside = path.dirname(readRawConfig(config).servers[0]?.dataDir ?? '');
  return { host, server: { id, pub, rep, dataDir: path.join(beside, `server-${id}`) } };
}

/** Returns an error message if the new server's ID or ports conflict with the configuration, and undefined otherwise. */
function conflictOf({ id, pub, rep }: Omit<ServerConfig, 'dataDir'>, config: ClusterConfig): string | undefined {
  const { servers, balancers, members = servers.map((server) => server.id) } = config;
  const isShared = (...addresses: readonly string[]) => addresses.includes(pub) || addresses.includes(rep);
  const other = servers.find((one) => (one.id === id ? one.pub !== pub : isShared(one.pub, one.rep)));
  if (other && !members.includes(other.id))
    return `an unfinished change has put server ${other.id} at ${other.pub}; undo that with synod members remove ${other.id}, and run this again`;
  if (other?.id === id)
    return `the member at ${other.pub} has this id; take one that was never used, such as ${Math.max(...servers.map((one) => one.id)) + 1}`;
  if (!other && !balancers.some((one) => isShared(one.clients, one.servers))) return undefined;
  return `${other ? `server ${other.id}` : 'a balancer'} has that port or the next one; choose two free ports`;
}

function isOnOneHost({ servers }: ClusterConfig): boolean {
  return servers.every(({ pub }) => isLoopbackHost(hostOf(pub)));
}

// ---- the servers ----------------------------------------------------------------------------------------------------

/**
 * Asks each server for its view of the membership. Retries all but the servers being removed (`leavers`), which are often down.
 * @throws ExitError if no server answers
 */
async function firstPoll(config: ClusterConfig, leavers: readonly number[] = []): Promise<readonly MemberReport[]> {
  const reports: MemberReport[] = [];
  const transport = transportOf(config, serverKeys(config).security);
  try {
    for (let poll = 0; poll < FIRST_POLLS; poll += 1) {
      const silent = config.servers.map(({ id }) => id).filter((id) => !reports.some((report) => report.id === id));
      const requested = silent.filter((id) => poll === 0 || !leavers.includes(id));
      reports.push(...(await requestMembers(config, requested, transport)));
    }
  } finally {
    await transport.close();
  }
  if (reports.length > 0) return reports;
  throw new ExitError(
    EXIT.unreachable,
    `${config.cluster}: no server answers; start them with synod run, or find the cause with synod doctor`,
  );
}

function show(config: ClusterConfig, reports: readonly MemberReport[], { json }: MembersFlags): void {
  const { members, generation, version, used } = latestOf(reports) as MemberReport;
  const servers = [...new Set([...members, ...config.servers.map(({ id }) => id)])].map((id) => {
    const report = reports.find((one) => one.id === id);
    const role = members.includes(id) ? 'member' : used.includes(id) ? 'removed' : 'newcomer';
    const address = config.servers.find((server) => server.id === id)?.pub;
    return { id, role, address, votes: report?.votes ?? false, speaks: report?.speaks };
  });
  if (json) return print(JSON.stringify({ members, generation, version, servers }));
  print(`cluster ${config.cluster}   protocol version ${version}   changes of members ${generation}\n`);
  const rows = servers.map(({ id, role, address = 'not in the configuration', votes, speaks }) => {
    return [id, role, address, ...(speaks ? [votes ? 'yes' : 'no', speaks] : ['-', 'down'])];
  });
  print(...table(['server', 'role', 'address', 'votes', 'speaks'], rows));
}

/** Polls the servers and drives the membership change to completion, printing each new reason for waiting. */
async function execute(change: ChangeOfMembers, config: ClusterConfig, transport: Transport, flags: MembersFlags) {
  const endMs = performance.now() + 1000 * (flags.timeout ?? Number.POSITIVE_INFINITY);
  let reports: readonly MemberReport[] = [];
  for (let shown = ''; ; await sleep(POLL_MS)) {
    // Servers being removed may be down and would slow each poll, so poll them only while no remaining server is the leader.
    const needsLeavers = !reports.some(({ id, leads }) => leads && !change.remove.includes(id));
    const ids = config.servers.map(({ id }) => id).filter((id) => needsLeavers || !change.remove.includes(id));
    reports = await requestMembers(config, ids, transport);
    refuseOlderFile(config, reports);
    const step = change.next(reports);
    if (step.type === 'done') return step;
    if (step.type === 'refuse') throw new ExitError(EXIT.failure, `${config.cluster}: ${step.reason}`);
    if (step.type === 'propose')
      await requestFrom(config, transport, [step.to], { type: 'MembersRequest', change: step.change }, 'MembersReply');
    const progress = step.type === 'wait' ? step.reasons.join('; ') : 'the change is proposed';
    if (progress !== shown) print(`waiting: ${progress}`);
    shown = progress;
    if (performance.now() < endMs) continue;
    const newcomers = change.add.filter((id) => !latestOf(reports)?.members.includes(id));
    const giveUp = newcomers.length > 0 ? `, or give up with synod members remove ${newcomers.join(' ')}` : '';
    throw new ExitError(
      EXIT.unconfirmed,
      `${config.cluster}: ${progress}; run the same command again to continue${giveUp}`,
    );
  }
}

// ---- the configuration ----------------------------------------------------------------------------------------------

/** Rejects an outdated configuration file, with which this command could reuse a server ID or drop a member. @throws ConfigError */
function refuseOlderFile({ file, servers, generation = 0 }: ClusterConfig, reports: readonly MemberReport[]): void {
  const latest = latestOf(reports);
  if (!latest || latest.generation < generation) return;
  const missing = latest.members.find((id) => !servers.some((server) => server.id === id));
  if (!missing) return;
  throw new ConfigError([
    `${file}: was written before server ${missing} became a member; run this with the newest copy`,
  ]);
}

/** Replaces the configuration's loopback addresses with `host`. Undefined if a server is not on loopback. @throws ExitError */
async function movedTo(host: string, config: ClusterConfig) {
  if (!isAddress(`tcp://${host}:1`) || isLoopbackHost(host))
    throw usageError(`--this-host ${host}: allowed: a name or an IP address that the other hosts know`);
  if (!isOnOneHost(config)) return undefined;
  await requireLocalHost(host);
  const content: unknown = JSON.parse(readFileSync(config.file, 'utf8'), (_, value) =>
    typeof value === 'string' && isAddress(value) && isLoopbackHost(hostOf(value))
      ? value.replace(/\/\/.*:/, `//${host}:`)
      : value,
  );
  return { host, content };
}

/** Checks that `host` can be this host's name. With a mistyped name, the cluster would fail to restart. @throws ExitError */
async function requireLocalHost(host: string): Promise<void> {
  const refuse = (why: string) => usageError(`--this-host ${host}: ${why}`);
  const bare = host.replaceAll(/[[\]]/g, '');
  if (!(await lookup(bare).catch(() => undefined)))
    throw refuse('this host does not know that name; check its spelling, or add it to DNS or /etc/hosts');
  if (isIP(bare) && !Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === bare)))
    throw refuse('no interface of this host has that address; correct it, or use a name if this host is behind NAT');
}

/** Writes the configuration with addresses that other hosts can reach. Running processes use them only after a restart. */
async function move({ file }: ClusterConfig, host: string, content: unknown) {
  await nameHost(path.dirname(file), host);
  await writeAtomically(realpathSync(file), content, statSync(file).mode);
  const config = checkConfig(file, content);
  await updateAddresses(config);
  print(`This host is ${host} now. Reload what runs here: systemctl reload synod, or kill -HUP for synod run.`);
  return config;
}

/** Adds the new servers and their keys to the configuration, and prints how to start them. Idempotent. */
async function admit(before: ClusterConfig, newcomers: readonly Newcomer[], wasAlone: boolean) {
  const unknown = newcomers
    .map(({ server }) => server)
    .filter(({ id }) => !before.servers.some((one) => one.id === id));
  const edit: Edit = (all) => [...all, ...unknown];
  // Create the keys first: a server refuses to start if its configuration lists a server without a key.
  const next = checkConfig(before.file, edited(before, edit));
  for (const holder of unknown.map(({ id }) => serverHolder(id))) {
    if (!readPublicKeys(next, []).has(holder)) await makeKeyFor(next, holder);
  }
  const config = await rewrite(before, edit);
  if (newcomers.length === 0) return config;
  if (!isOnOneHost(config) && !wasAlone)
    print(`Copy ${config.file} and ${publicKeysFile(config)} to all hosts. Restart nothing.`);
  for (const { host, server } of newcomers) {
    if (isLoopbackHost(host)) print(`Start: synod server --config ${shellWord(config.file)} --id ${server.id}`);
    else {
      const folder = await fillHostFolder(config, host);
      print(`Copy ${folder} to ${host}, and start there: synod run --config ${shellWord(folderOf(host))}`);
    }
  }
  return config;
}

type Edit = (servers: readonly ServerConfig[]) => readonly ServerConfig[];
type Agreed = Pick<MemberReport, 'generation' | 'members'>;

/** Reads the configuration file as it is on disk, without applying defaults. */
function readRawConfig({ file }: ClusterConfig): Pick<ClusterConfig, 'servers'> & Partial<Agreed> {
  return JSON.parse(readFileSync(file, 'utf8'));
}

/** Returns the configuration with `edit` applied to its servers. Records the `agreed` membership unless the file's is newer. */
function edited(config: ClusterConfig, edit: Edit, agreed?: Agreed): unknown {
  const { founders } = config;
  const now = readRawConfig(config);
  const before = 'founders' in now ? now : { generation: 0, members: founders };
  const { generation, members } = agreed && agreed.generation >= (before.generation ?? 0) ? agreed : before;
  return { ...now, servers: edit(now.servers), founders, generation, members };
}

/** Validates the edited configuration, then writes it and its copies in the per-host folders. @throws ConfigError, ExitError */
async function rewrite(config: ClusterConfig, edit: Edit, agreed?: Agreed): Promise<ClusterConfig> {
  const { file } = config;
  const content = edited(config, edit, agreed);
  const next = checkConfig(file, content);
  await writeAtomically(realpathSync(file), content, statSync(file).mode);
  await updateHostFolders(next);
  return next;
}
