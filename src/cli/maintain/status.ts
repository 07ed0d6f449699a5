/** `synod status`: requests the state of all servers and balancers, and prints it with a list of problems. */

import { setTimeout as sleep } from 'node:timers/promises';
import { areOtherLogs, hasLogId } from '../../chat/log-id';
import { formatHealth, table, votes } from '../../client/text/cluster';
import { readPublicKeys } from '../../config/keys/public-keys';
import { ConfigError } from '../../config/problems';
import type { BalancerConfig, ClusterConfig, ServerConfig } from '../../config/schema';
import { EXIT } from '../../lib/exit';
import { balancerName, formatBytes, formatDuration } from '../../lib/format';
import type { Transport } from '../../protocol/transport/transport';
import { type BalancerInfo, decodeToClient, encodeClient } from '../../protocol/wire/frames';
import type { ServerStatus } from '../../protocol/wire/peer';
import { latestOf } from '../../server/peers/member-change';
import { configOf, idsOf, print, type ReportFlags, transportOf } from '../context';
import { usageError } from '../errors';
import { checkDataFolders } from '../folders';
import { type StatusKeys, statusKeys } from '../security';
import { ANSWER_TIMEOUT_MS, requestFrom, requestMembers } from './server-requests';

/** The polling interval of --watch. */
const WATCH_MS = 1000;

export interface StatusFlags extends ReportFlags {
  readonly watch?: boolean;
  /** For monitoring: prints one line, and the exit status says whether everything is well. */
  readonly check?: boolean;
}

/** A server's state. Only the ID is known if it did not answer, or if no request was sent because a key is missing. */
export type ServerReport = ServerStatus | { readonly id: number; readonly state: 'unreachable' | 'not-queried' };

export type BalancerReport =
  | BalancerInfo
  /** The balancer of another cluster answers at the configured address. */
  | { readonly phase: 'other-cluster'; readonly cluster: string }
  | { readonly phase: 'unreachable' }
  | { readonly phase: 'not-queried' };

/** What `--json` prints, one object on each line. */
export interface ClusterReport {
  readonly cluster: string;
  /** The id of the leader that a majority of the members follow; 0: none. */
  readonly leader: number;
  /** The IDs of the voting members according to the log. During a membership change, the configuration lists more servers. */
  readonly members: readonly number[];
  readonly servers: readonly ServerReport[];
  readonly balancers: readonly (BalancerReport & { readonly id: number })[];
  /** The healthiest entry of `balancers`: one that serves clients, or failing that, one that answers. */
  readonly balancer: BalancerReport;
}

/** @returns the exit status: 0 if anything answered; with `check` only if nothing is wrong */
export async function status(flags: StatusFlags): Promise<number> {
  if (flags.check && flags.watch) throw usageError('--check and --watch: use only one of them');
  const config = configOf(flags);
  await checkDataFolders(config);
  const keys = statusKeys(config);
  const transport = transportOf(config, keys.security);
  try {
    do {
      const report = await fetchReport(config, transport, keys);
      const problems = problemsOf(report, config.limits.server.servingLagRounds);
      if (flags.json) print(JSON.stringify({ ...report, problems }));
      else if (flags.check) print(checkLine(report, problems));
      else printReport(report, problems, flags);
      if (!flags.watch) return statusOf(report, flags.check ? problems : []);
      await sleep(WATCH_MS);
    } while (!hasOtherServers(config, flags));
  } finally {
    await transport.close();
  }
  return status(flags);
}

/** Whether the configuration file now lists a different set of servers, and their public keys are on this host. */
function hasOtherServers(config: ClusterConfig, flags: StatusFlags): boolean {
  try {
    const now = configOf(flags);
    readPublicKeys(now);
    return idsOf(now) !== idsOf(config);
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/** Requests the status of all servers and balancers in parallel. @param who which of the two groups to contact */
export async function fetchReport(
  config: ClusterConfig,
  transport: Transport,
  who: Pick<StatusKeys, 'servers' | 'balancer'> = { servers: true, balancer: true },
): Promise<ClusterReport> {
  const ofBalancer = async ({ id, clients }: BalancerConfig) => {
    if (!who.balancer) return { id, phase: 'not-queried' } as const;
    return { id, ...(await requestBalancerStatus(config, clients, transport)) };
  };
  const ofServer = async ({ id }: ServerConfig): Promise<ServerReport> => {
    if (!who.servers) return { id, state: 'not-queried' };
    const [reply] = await requestFrom(config, transport, [id], { type: 'StatusRequest' }, 'StatusReply');
    return reply?.status ?? { id, state: 'unreachable' };
  };
  const [balancers, servers] = await Promise.all([
    Promise.all(config.balancers.map(ofBalancer)),
    Promise.all(config.servers.map(ofServer)),
  ]);
  const best = balancers.find(({ phase }) => phase === 'serving') ?? balancers.find((one) => 'pid' in one);
  const balancer = best ?? (balancers[0] as BalancerReport);
  const members = await membersOf(config, servers, transport);
  return { cluster: config.cluster, leader: leaderOf(servers, members), members, servers, balancers, balancer };
}

/** The IDs of the voting servers. The servers are asked only if the membership has ever changed. */
async function membersOf(config: ClusterConfig, servers: readonly ServerReport[], transport: Transport) {
  const answered = servers.filter((server) => 'pid' in server);
  const mayDiffer = config.generation !== undefined || answered.some(({ ballot }) => ballot.includes(':'));
  const latest = latestOf(await requestMembers(config, mayDiffer ? answered.map(({ id }) => id) : [], transport));
  return latest && latest.generation >= (config.generation ?? 0) ? latest.members : servers.map(({ id }) => id);
}

/** The IDs of the members that currently vote. A server whose log ID differs from that of most servers does not count. */
export function votersOf({ servers, members }: ClusterReport): readonly number[] {
  const voting = ofCommonLog(servers).filter(votes);
  return members.filter((id) => voting.some((server) => server.id === id));
}

/** The servers that answered, except those whose log ID is not the most common one: they hold an unrelated history. */
function ofCommonLog(servers: readonly ServerReport[]): readonly ServerStatus[] {
  const answered = servers.filter((server) => 'pid' in server);
  const having = (logId: string) => answered.filter((server) => server.logId === logId).length;
  const [common = ''] = answered
    .map(({ logId }) => logId)
    .filter(hasLogId)
    .sort((a, b) => having(b) - having(a));
  return answered.filter(({ logId }) => !areOtherLogs(logId, common));
}

function requestBalancerStatus(config: ClusterConfig, address: string, transport: Transport): Promise<BalancerReport> {
  return new Promise((resolve) => {
    const dealer = transport.connectDealer(
      address,
      ([route]) => {
        const frame = route && decodeToClient(route);
        if (frame?.type !== 'info') return;
        const { cluster } = frame.info;
        done(cluster === config.cluster ? frame.info : { phase: 'other-cluster', cluster });
      },
      () => {},
    );
    const timer = setTimeout(() => done({ phase: 'unreachable' }), ANSWER_TIMEOUT_MS);
    const done = (info: BalancerReport) => {
      clearTimeout(timer);
      dealer.close();
      resolve(info);
    };
    dealer.send([encodeClient({ type: 'info-request' }), new Uint8Array(0)]);
  });
}

/** The leader that more than half of the members follow; 0: none. */
function leaderOf(servers: readonly ServerReport[], members: readonly number[]): number {
  const followed = servers.flatMap((server) => ('leader' in server && server.leader !== 0 ? [server.leader] : []));
  return followed.find((leader) => followed.filter((id) => id === leader).length > members.length / 2) ?? 0;
}

function statusOf({ balancer, servers }: ClusterReport, problems: readonly string[]): number {
  if (!('pid' in balancer) && !servers.some((server) => 'pid' in server)) return EXIT.unreachable;
  return problems.length === 0 ? EXIT.ok : EXIT.failure;
}

function printReport(report: ClusterReport, problems: readonly string[], { watch }: StatusFlags): void {
  const clearScreen = watch && process.stdout.isTTY ? '\u001b[H\u001b[J' : '';
  print(clearScreen + showReport(report).join('\n'));
  if (problems.length > 0) print('', ...problems);
}

/** One line in the form that Nagios and similar tools show. */
export function checkLine({ cluster, servers, leader }: ClusterReport, problems: readonly string[]): string {
  if (problems.length > 0) return `SYNOD PROBLEM - ${cluster}: ${problems.join('; ')}`;
  const all = servers.length === 1 ? 'the only server is up' : `all ${servers.length} servers are up and in step`;
  return `SYNOD OK - ${cluster}: ${all}, server ${leader} leads`;
}

/** Formats the report for a terminal: a summary, the balancers, and a table of the servers. */
export function showReport(report: ClusterReport): string[] {
  const { balancers } = report;
  const isRequested = report.servers.every(({ state }) => state !== 'not-queried');
  const health = isRequested
    ? formatHealth(votersOf(report).length, report.members.length, report.leader)
    : 'the servers were not queried, because no server key is on this host';
  const head = `cluster ${report.cluster}   leader ${report.leader === 0 ? 'none' : report.leader}   ${health}`;
  const max = Math.max(0, ...report.servers.map((server) => ('committed' in server ? server.committed : 0)));
  const newest = report.servers.filter((server) => 'pid' in server).find(({ committed }) => committed === max);
  const rows = report.servers.map((server) =>
    'pid' in server
      ? [
          server.id,
          server.state === 'restoring' ? `restoring ${Math.floor(server.restored / 10)} %` : server.state,
          server.ballot,
          server.committed,
          max - server.committed,
          server.clients,
          formatDuration(server.uptimeMs),
          server.pid,
        ]
      : [server.id, server.state, '-', '-', '-', '-', '-', '-'],
  );
  return [
    head,
    ...balancers.map((one) => `balancer ${balancers.length === 1 ? '' : `${one.id} `}${showBalancer(one)}`),
    ...(newest && newest.files > 0
      ? [`files ${newest.files}   ${formatBytes(newest.fileBytes)} of ${formatBytes(newest.fileQuota)}`]
      : []),
    '',
    ...table(['server', 'state', 'ballot', 'committed', 'lag', 'clients', 'up', 'pid'], rows),
  ];
}

function showBalancer(balancer: BalancerReport): string {
  if (balancer.phase === 'unreachable') return 'unreachable';
  if (balancer.phase === 'not-queried') return 'not queried, because no client key is on this host';
  if (balancer.phase === 'other-cluster') {
    return `belongs to another cluster, ${balancer.cluster}; check the configuration`;
  }
  const { phase, clients, connected, uptimeMs, pid } = balancer;
  const servers = connected.join(' ') || 'none';
  return `${phase}   clients ${clients}   servers ${servers}   up ${formatDuration(uptimeMs)}   pid ${pid}`;
}

// ---- problems -------------------------------------------------------------------------------------------------------

/** What is wrong with a server in each state; '' if nothing is. */
const PROBLEM_OF_STATE: Readonly<Record<ServerReport['state'], string>> = {
  unreachable: 'does not answer',
  'not-queried': 'was not queried, because no server key is on this host',
  new: 'waits for the other servers',
  starting: 'is starting',
  outdated: 'has an old copy of its data and is asking the others',
  recovering: 'lost its data and is asking the others',
  restoring: 'is getting its data from the others',
  'catching-up': 'is catching up and has no clients meanwhile',
  candidate: 'has no leader',
  follower: '',
  leader: '',
};

/**
 * Everything that is wrong with a cluster, for operators.
 * @param lagRounds how many committed rounds a server may be behind
 * @returns a sentence for each problem
 */
export function problemsOf(
  { leader, members, servers, balancers }: ClusterReport,
  lagRounds: number,
): readonly string[] {
  const answered = servers.filter((server) => 'pid' in server);
  const [newestServer] = ofCommonLog(servers).toSorted((a, b) => b.committed - a.committed);
  const ofServers = servers.flatMap((server) => {
    const isMember = members.includes(server.id);
    const text = [
      isMember ? '' : 'is not a member: finish the change with synod members, or remove it',
      isMember || server.state !== 'new' ? PROBLEM_OF_STATE[server.state] : '',
      ...('pid' in server && newestServer ? differences(server, newestServer, leader, lagRounds) : []),
    ];
    return text.filter((each) => each !== '').map((each) => `server ${server.id} ${each}`);
  });
  const noLeader = leader === 0 && answered.length > 0 ? ['no leader has a majority'] : [];
  const ofBalancers = balancers.flatMap((one) =>
    problemsOfBalancer(balancerName(one.id, balancers.length), one, servers),
  );
  const unknown = members
    .filter((id) => !servers.some((server) => server.id === id))
    .map((id) => `server ${id} is a member, but not in this configuration: get the newest copy`);
  return [...unknown, ...noLeader, ...ofServers, ...ofBalancers];
}

/** Lists a server's problems relative to the most up-to-date server. Each check that passes yields ''. */
function differences(
  server: ServerStatus,
  newestServer: ServerStatus,
  leader: number,
  lagRounds: number,
): readonly string[] {
  if (areOtherLogs(server.logId, newestServer.logId)) return [`has another log than server ${newestServer.id}`];
  const lag = newestServer.committed - server.committed;
  const { clockAheadMs } = server;
  const clock = `${formatDuration(Math.abs(clockAheadMs))} ${clockAheadMs > 0 ? 'ahead of' : 'behind'} the others`;
  return [
    server.differs.length > 0 ? `has a different history than server ${server.differs.join(' and server ')}` : '',
    clockAheadMs === 0 ? '' : `has a clock that is ${clock}: correct it`,
    lag > lagRounds ? `is ${lag} rounds behind` : '',
    leader !== 0 && server.leader !== 0 && server.leader !== leader ? `follows server ${server.leader}` : '',
  ];
}

function problemsOfBalancer(name: string, balancer: BalancerReport, servers: readonly ServerReport[]): string[] {
  switch (balancer.phase) {
    case 'unreachable':
      return [`${name} does not answer`];
    case 'not-queried':
      return [`${name} was not queried, because no client key is on this host`];
    case 'other-cluster':
      return [`${name} of another cluster answers: ${balancer.cluster}`];
    default: {
      const missing = servers.filter(({ id }) => !balancer.connected.includes(id));
      const phase = balancer.phase === 'serving' ? [] : [`${name} is ${balancer.phase}`];
      return [...phase, ...missing.map(({ id }) => `${name} has no connection to server ${id}`)];
    }
  }
}
