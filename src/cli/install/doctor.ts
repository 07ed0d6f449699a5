/** `synod doctor`: has every server run checks on its host, compares the results, and prints problems with advice. */
import { setTimeout as sleep } from 'node:timers/promises';
import { portsOf } from '../../config/keys/holders';
import { webAppAddress } from '../../config/keys/invitation-link';
import { type ClusterConfig, hostOf, type ServerConfig } from '../../config/schema';
import { EXIT } from '../../lib/exit';
import { freshRandom, systemClock } from '../../lib/machine';
import type { Transport } from '../../protocol/transport/transport';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { checksOf, gatewaysOf } from '../../tools/monitor/checks';
import { checkHost } from '../../tools/monitor/checkup';
import { diagnose, ELSEWHERE, type Host } from '../../tools/monitor/diagnosis';
import { showFindings } from '../../tools/monitor/findings';
import { addressesOf, probeWebApp } from '../../tools/monitor/web-probe';
import { configOf, printResult, type ReportFlags } from '../common/context';
import { serverKeys } from '../common/security';
import { clockOf, type SendRequest, withServer } from '../common/server-requests';
import { fetchFullReport } from '../maintain/status';

/** The interval at which a server is polled for the result of its host checks. */
const POLL_MS = 200;
const POLLS = 60;

/** Runs `synod doctor`. @returns the exit status: 0 if there are no findings, or only warnings */
export async function doctor(flags: ReportFlags): Promise<number> {
  const config = configOf(flags);
  const keys = serverKeys(config);
  const { limits } = config;
  const oidc = config.signIn?.oidc;
  // Do not log refused connections: `synod doctor` lists them in its report instead.
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security: keys.security });
  const ports = portsOf(config);
  const withKey = ports.filter(({ domain }) => domain === 'servers' || keys.balancer);
  const [webApp, chatHosts, signIn, notifications, report, checkup, ...servers] = await Promise.all([
    config.url ? probeWebApp(webAppAddress(config.url)) : undefined,
    chatHostsOf(config),
    oidc && import('./doctor-sign-in').then(({ checkSignIn }) => checkSignIn(config, oidc)),
    import('./doctor-notifications').then(({ checkNotifications }) => checkNotifications(config)),
    fetchFullReport(config, transport, keys),
    checkHost(config, transport, withKey),
    ...config.servers.map((server) => examine(config, server, transport)),
  ]).finally(() => transport.close());
  const findings = diagnose({
    hosts: [...servers, { name: 'this host', isServer: false, checkup, clock: { aheadMs: 0, errorMs: 0 } }],
    ports,
    checks: checksOf(report, config, systemClock.wallMs()),
    chatHosts,
    electionTimeoutMs: limits.paxos.electionTimeoutMs,
    webApp,
    signIn,
    notifications,
  });
  printResult(flags, findings, showFindings(findings));
  if (!servers.some(({ clock }) => clock)) return EXIT.unreachable;
  return findings.some(({ level }) => level === 'problem') ? EXIT.failure : EXIT.ok;
}

/** For each IP address that the chat's DNS name resolves to, finds the host with that address. */
export async function chatHostsOf(config: ClusterConfig): Promise<readonly string[]> {
  if (!config.url) return [];
  // Ignore a URL that several gateways share: it belongs to a load balancer, and identifies no host.
  const own = gatewaysOf(config).filter(({ url }, _, all) => all.filter((one) => one.url === url).length === 1);
  const names = [...config.balancers.map(({ clients }) => ({ host: hostOf(clients), url: clients })), ...own];
  const [ofChat = [], ...ofHosts] = await Promise.all(
    [config.url, ...names.map(({ url }) => url)].map((url) => addressesOf(hostOf(url))),
  );
  return ofChat.map((address) => names.find((_, at) => ofHosts[at]?.includes(address))?.host ?? ELSEWHERE);
}

function examine(config: ClusterConfig, server: ServerConfig, transport: Transport): Promise<Host> {
  return withServer(config, server, transport, async (sendRequest): Promise<Host> => {
    const host = { name: `server ${server.id}`, isServer: true };
    const clock = await clockOf(sendRequest);
    if (!clock) return { ...host, checkup: 'silent' };
    const checkup = await checkupOf(sendRequest);
    const reply = checkup === 'silent' ? undefined : (await sendRequest({ type: 'RoundTripsRequest' }))?.message;
    return { ...host, clock, checkup, roundTrips: reply?.type === 'RoundTripsReply' ? reply.roundTrips : [] };
  });
}

async function checkupOf(sendRequest: SendRequest): Promise<Host['checkup']> {
  for (let poll = 0; poll < POLLS; poll += 1) {
    const answer = await sendRequest({ type: 'CheckupRequest', begin: poll === 0 });
    if (!answer) break;
    if (answer.message.type === 'CheckupReply' && answer.message.checkup) return answer.message.checkup;
    await sleep(POLL_MS);
  }
  return 'silent';
}
