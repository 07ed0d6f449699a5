/**
 * Runs ops/probe.js on the hosts: before a deployment to check their ports, and afterwards to check that they serve
 * clients.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { portsOf } from '../../config/keys/holders';
import { webAppAddress } from '../../config/keys/invitation-link';
import { type ClusterConfig, hostOf, listeningAddresses, portOf } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import { ROOT } from '../../lib/version';
import { print } from '../common/context';
import { forwardsChallenges, httpsPortOf, sitesOf } from '../hosts/caddyfile';
import { bare } from '../hosts/host-names';
import { localRootOf } from '../hosts/local-ca';
import type { Shell } from './ssh';

/** A shell expression for the Node that the systemd unit will use, whatever the ssh user's PATH is. */
export const NODE = '"$(PATH=/usr/local/bin:/usr/bin:/bin; command -v node)"';
const TIMEOUT_SECONDS = 180;
const POLL_MS = 1000;

/** Checks that no other program has a host's ports, and that the hosts reach each other. @throws ExitError */
export async function checkPorts(config: ClusterConfig, shells: readonly Shell[]): Promise<void> {
  const chat = config.url && bare(hostOf(config.url));
  const probes = shells.map((shell, at) =>
    startProbe(shell, { host: bare(shell.host), ports: portsOn(config, shell), chat: at === 0 && chat }),
  );
  try {
    const targets = (await Promise.all(probes.map((probe) => probe.targets()))).flat();
    for (const { input } of probes) input.write(`${JSON.stringify(targets)}\n`);
    await Promise.all(probes.map((probe) => probe.targets()));
  } finally {
    await Promise.all(probes.map((probe) => probe.end()));
  }
}

/** The ports on which a host's services will listen. `outside` is the port to which other hosts connect, if they do. */
function portsOn(config: ClusterConfig, shell: Shell): readonly object[] {
  const own = portsOf(config).filter(({ address }) => hostOf(address) === shell.host);
  const ofCluster = own.map(({ address }) => {
    const local = listeningAddresses(config).get(address) ?? address;
    const host = local.includes('*') ? undefined : bare(hostOf(local));
    return { unit: 'synod', host, port: portOf(local), outside: portOf(address) };
  });
  const gateway = own.some(({ domain }) => domain === 'clients') ? config.gateway : undefined;
  const ofGateway = [gateway?.port, gateway?.webPort, gateway?.tlsPort].filter((port) => port !== undefined);
  const ofCaddy = [
    { unit: 'caddy', port: 80, outside: forwardsChallenges(config) && 80 },
    { unit: 'caddy', port: httpsPortOf(config) },
  ];
  return [
    ...ofCluster,
    ...ofGateway.map((port) => ({ unit: 'synod', host: gateway?.host, port })),
    ...(usesCaddy(config, shell) ? ofCaddy : []),
  ];
}

function startProbe(shell: Shell, task: object) {
  const child = shell.start(probeCommand(task));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ended = new Promise((resolve) => child.on('close', resolve));
  // Ignore write errors. If the script has exited, the next read reports that.
  const input = child.stdin.on('error', () => {});
  const targets = async (): Promise<readonly object[]> => {
    const { done, value } = await lines.next();
    const answer = done ? { problem: 'the check of its ports has failed, as shown above' } : JSON.parse(value);
    if (answer.problem) throw shell.failure(answer.problem);
    return answer.targets ?? [];
  };
  return { input, targets, end: () => input.end() && ended };
}

/** The shell command that runs ops/probe.js. It includes the script's text, because the host may have another version of Synod, or none. */
function probeCommand(task: object): string {
  const script = readFileSync(path.join(ROOT, 'ops/probe.js'), 'utf8');
  return `${NODE} -e ${shellWord(script)} ${shellWord(JSON.stringify(task))}`;
}

/** Whether Caddy is the proxy on this host. An operator who uses another proxy masks Caddy's unit. */
export function usesCaddy(config: ClusterConfig, shell: Shell): boolean {
  return sitesOf(config, shell.host) !== undefined && shell.attempt('systemctl is-enabled caddy').output !== 'masked';
}

function problemOf(shell: Shell, task: object): string | undefined {
  const { status, output, errors } = shell.attempt(probeCommand(task));
  return status === 0 ? JSON.parse(output).problem : `cannot be checked (${errors.split('\n').at(-1)})`;
}

/**
 * Why a host's servers are not ready, or undefined if they are. The gateway is ignored, because it may depend on hosts
 * that have yet to be restarted.
 */
export function serverProblemOf(shell: Shell): string | undefined {
  const problem = problemOf(shell, {});
  return problem?.startsWith('not ready: gateway;') ? undefined : problem;
}

/** Waits until all hosts serve clients, and then prints a line for each. @throws ExitError */
export async function untilServing(config: ClusterConfig, shells: readonly Shell[], seconds?: number): Promise<void> {
  const overHttps = { url: config.url && webAppAddress(config.url), ca: localRootOf(config) };
  await untilSolved(shells, (shell) => problemOf(shell, usesCaddy(config, shell) ? overHttps : {}), seconds);
  for (const { host } of shells) print(`${host}: serving`);
}

/** Polls until no host has a problem. @throws ExitError with a line for each host that still has one */
export async function untilSolved(shells: readonly Shell[], ask: typeof serverProblemOf, seconds = TIMEOUT_SECONDS) {
  for (const endMs = performance.now() + 1000 * seconds; ; await sleep(POLL_MS)) {
    const lines = shells.flatMap((shell) => {
      const problem = ask(shell);
      return problem === undefined ? [] : `${shell.host}: does not serve after ${seconds} s: ${problem}`;
    });
    if (lines.length === 0) return;
    if (performance.now() >= endMs) throw new ExitError(EXIT.unconfirmed, lines.join('\n'));
  }
}
