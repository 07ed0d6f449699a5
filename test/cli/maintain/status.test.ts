import path from 'node:path';
import type { ClusterReport } from '../../../src/cli/maintain/status';
import { checkLine, fetchReport, problemsOf, showReport } from '../../../src/cli/maintain/status';
import { loadConfig } from '../../../src/config/load';
import type { Dealer, Frames, Requester, Transport } from '../../../src/protocol/transport/transport';
import { type BalancerInfo, encodeToClient } from '../../../src/protocol/wire/frames';
import type { ServerStatus } from '../../../src/protocol/wire/peer';

const ofTwo = loadConfig(path.resolve(__dirname, '../../../config/cluster-3.json'));
const config = { ...ofTwo, balancers: [ofTwo.balancers[0]] as const };
const INFO: BalancerInfo = {
  cluster: config.cluster,
  pid: 7,
  phase: 'serving',
  clients: 2,
  uptimeMs: 61_000,
  connected: [1, 3],
};

/** Only a balancer answers. */
function answering(info: BalancerInfo): Transport {
  const connectDealer = (_: string, onFrames: (frames: Frames) => void): Dealer => ({
    send: () => onFrames([encodeToClient({ type: 'info', info }), new Uint8Array(0)]),
    close: () => {},
  });
  const connectRequester = (): Requester => ({ sendRequest: async () => undefined, close: () => {} });
  return { connectDealer, connectRequester } as unknown as Transport;
}

test('the balancer of the cluster is shown', async () => {
  const report = await fetchReport(config, answering(INFO));
  expect(report.balancer).toEqual({ id: 1, ...INFO });
  expect(showReport(report)[1]).toBe('balancer serving   clients 2   servers 1 3   up 61 s   pid 7');
});

test('several balancers are shown with their ids', async () => {
  const lines = showReport(await fetchReport(ofTwo, answering(INFO)));
  expect(lines.slice(1, 3).map((line) => line.split('   ')[0])).toEqual(['balancer 1 serving', 'balancer 2 serving']);
});

test('the balancer of another cluster is reported as such', async () => {
  const report = await fetchReport(config, answering({ ...INFO, cluster: 'theirs' }));
  expect(report.balancer).toEqual({ id: 1, phase: 'other-cluster', cluster: 'theirs' });
  expect(showReport(report)[1]).toMatch(/^balancer belongs to another cluster, theirs;/);
});

// ---- problems, one at a time in an otherwise healthy cluster -------------------------------------------------------

const LAG = 100;

function server(id: number, fields: Partial<ServerStatus> = {}): ServerStatus {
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
    fileQuota: 2 ** 30,
    ...fields,
  };
}

function report(fields: Partial<ClusterReport> = {}, third: Partial<ServerStatus> = {}): ClusterReport {
  const { balancer = { cluster: 'ours', pid: 7, phase: 'serving', clients: 0, uptimeMs: 1, connected: [1, 2, 3] } } =
    fields;
  return {
    cluster: 'ours',
    leader: 1,
    members: [1, 2, 3],
    servers: [server(1), server(2), server(3, third)],
    balancer,
    balancers: [{ id: 1, ...balancer }],
    ...fields,
  };
}

const balancer = report().balancer as Extract<ClusterReport['balancer'], { readonly pid: number }>;

test('a healthy cluster has no problems', () => {
  expect(problemsOf(report(), LAG)).toEqual([]);
  // Servers are not asked at exactly the same moment, so a few rounds of difference are normal.
  expect(problemsOf(report({}, { committed: 400, applied: 400 }), LAG)).toEqual([]);
  expect(checkLine(report(), [])).toBe('SYNOD OK - ours: all 3 servers are up and in step, server 1 leads');
});

const PROBLEMS: readonly (readonly [ClusterReport, string])[] = [
  [report({}, { state: 'restoring' }), 'server 3 is getting its data from the others'],
  [report({}, { state: 'recovering' }), 'server 3 lost its data and is asking the others'],
  [report({}, { state: 'catching-up' }), 'server 3 is catching up and has no clients meanwhile'],
  [report({}, { state: 'candidate', leader: 0 }), 'server 3 has no leader'],
  [report({}, { committed: 399, applied: 399 }), 'server 3 is 101 rounds behind'],
  [report({}, { logId: 'c' }), 'server 3 has another log than server 1'],
  [report({}, { differs: [1, 2] }), 'server 3 has a different history than server 1 and server 2'],
  [
    report({}, { clockAheadMs: 60 * 86_400_000 }),
    'server 3 has a clock that is 60 days ahead of the others: correct it',
  ],
  [report({}, { clockAheadMs: -11_000 }), 'server 3 has a clock that is 11 s behind the others: correct it'],
  [report({}, { leader: 2 }), 'server 3 follows server 2'],
  [report({ servers: [server(1), server(2), { id: 3, state: 'unreachable' }] }), 'server 3 does not answer'],
  [
    report({
      balancers: [
        { id: 1, ...balancer },
        { id: 2, phase: 'unreachable' },
      ],
    }),
    'balancer 2 does not answer',
  ],
  [report({ leader: 0 }), 'no leader has a majority'],
  [report({ balancer: { phase: 'unreachable' } }), 'the balancer does not answer'],
  [
    report({ balancer: { phase: 'not-queried' } }),
    'the balancer was not queried, because no client key is on this host',
  ],
  [report({ balancer: { phase: 'other-cluster', cluster: 'x' } }), 'the balancer of another cluster answers: x'],
  [report({ balancer: { ...balancer, phase: 'waiting' } }), 'the balancer is waiting'],
  [report({ balancer: { ...balancer, connected: [1, 3] } }), 'the balancer has no connection to server 2'],
];

test.each(PROBLEMS.map(([found, problem]) => [problem, found] as const))('reports: %s', (problem, found) => {
  expect(problemsOf(found, LAG)).toEqual([problem]);
  expect(checkLine(found, [problem])).toBe(`SYNOD PROBLEM - ours: ${problem}`);
});

test('a configuration that differs from the members of the log is a problem', () => {
  const after = report({ members: [1, 2, 4] }, { state: 'new', leader: 0 });
  expect(problemsOf(after, LAG)).toEqual([
    'server 4 is a member, but not in this configuration: get the newest copy',
    'server 3 is not a member: finish the change with synod members, or remove it',
  ]);
});
