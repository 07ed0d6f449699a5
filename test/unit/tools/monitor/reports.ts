/** Reports of a cluster on the hosts node1 to node3, each with a server, a balancer and a gateway. */
import path from 'node:path';
import { loadConfig } from '../../../../src/config/load';
import type { ClusterConfig } from '../../../../src/config/schema';
import type { Probe, ServerStatus } from '../../../../src/protocol/wire/peer';
import { type ClusterReport, checksOf } from '../../../../src/tools/monitor/checks';

export const GIB = 1024 ** 3;
export const DAY_MS = 86_400_000;
export const NOW_MS = 1000 * DAY_MS;
export const IDS = [1, 2, 3] as const;
export const CHAT = 'https://chat.example.org/';

const balancerOn = (id: number) => ({ id, clients: `tcp://node${id}:1`, servers: `tcp://node${id}:2` });

export const CONFIG: ClusterConfig = {
  ...loadConfig(path.resolve(__dirname, '../../../../config/cluster-3.json')),
  servers: IDS.map((id) => ({ id, pub: `tcp://node${id}:3`, rep: `tcp://node${id}:4`, dataDir: '' })),
  balancers: [balancerOn(1), balancerOn(2), balancerOn(3)],
  url: CHAT,
  gateway: { host: '127.0.0.1', port: 6667, webPort: 6680, proxies: [] },
};

/** Returns a certificate with a lifetime of 90 days that expires in `days` days. */
export function expiringIn(days: number): Probe['certificate'] {
  return { fromMs: NOW_MS + (days - 90) * DAY_MS, untilMs: NOW_MS + days * DAY_MS };
}

export const NO_ANSWER = { status: 0, error: 'timeout', certificate: undefined };

/** A function that returns the fields to override in a successful probe of a gateway. `from` is the ID of the server that probes. */
export type ChangeProbe = (probe: Probe, from: number) => Partial<Probe> | false;

export function server(id: number, fields: Partial<ServerStatus> = {}, change?: ChangeProbe): ServerStatus {
  const probe = (url: string, isLocal: boolean) => {
    const good = { url, isLocal, status: 200, error: '', certificate: expiringIn(60) };
    return { ...good, ...change?.(good, id) };
  };
  return {
    id,
    pid: id,
    state: id === 1 ? 'leader' : 'follower',
    restored: 1000,
    ballot: '1.1',
    leader: 1,
    committed: 500,
    applied: 500,
    clients: 0,
    uptimeMs: 1,
    logId: 'b',
    position: 9,
    digest: 'd',
    differs: [],
    clockAheadMs: 0,
    files: 0,
    fileBytes: 0,
    fileQuota: GIB,
    backup: { round: 400, ageMs: 3_600_000 },
    balancers: IDS,
    disk: { freeBytes: 50 * GIB, sizeBytes: 100 * GIB },
    probes: [
      ...[...IDS.map((one) => `https://node${one}/`), CHAT].map((url) => probe(url, false)),
      ...[`https://node${id}/`, CHAT].map((url) => probe(url, true)),
    ],
    ...fields,
  };
}

/** Builds the cluster report as a server would collect it. Unlike the CLI, a server has no key with which to query the balancers. */
export function report(fields: Partial<ClusterReport> = {}): ClusterReport {
  const balancer = { phase: 'not-queried' } as const;
  const balancers = IDS.map((id) => ({ id, ...balancer }));
  const servers = IDS.map((id) => server(id));
  return { cluster: 'ours', leader: 1, members: IDS, servers, balancer, balancers, ...fields };
}

export function withAll(fields: Partial<ServerStatus>, change?: ChangeProbe): ClusterReport {
  return report({ servers: IDS.map((id) => server(id, fields, change)) });
}

export function withThird(fields: Partial<ServerStatus>): ClusterReport {
  return report({ servers: [server(1), server(2), server(3, fields)] });
}

export const WITHOUT_GATEWAY_3 = withAll({}, ({ url }) => url === 'https://node3/' && NO_ANSWER);

export const WITHOUT_NODE_3 = report({
  servers: [
    ...WITHOUT_GATEWAY_3.servers.slice(0, 2).map((one) => ({ ...one, balancers: [1, 2] })),
    { id: 3, state: 'unreachable' },
  ],
});

export function checked(found: ClusterReport, config: Partial<ClusterConfig> = {}) {
  return checksOf(found, { ...CONFIG, ...config }, NOW_MS);
}
