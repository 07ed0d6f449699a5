import path from 'node:path';
import { requestCoverage, requestHealth } from '../../../../src/cli/common/server-requests';
import { fetchReport, showReport } from '../../../../src/cli/maintain/status';
import { loadConfig } from '../../../../src/config/load';
import type { Dealer, Frames, Requester, Transport } from '../../../../src/protocol/transport/transport';
import { type BalancerInfo, encodeToClient } from '../../../../src/protocol/wire/frames';
import { createPeerCodec, type PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { checked, report as reportOf, server, withAll, withThird } from '../../tools/monitor/reports';

const ofTwo = loadConfig(path.resolve(__dirname, '../../../../config/cluster-3.json'));
const config = { ...ofTwo, balancers: [ofTwo.balancers[0]] as const };
const INFO: BalancerInfo = {
  cluster: config.cluster,
  pid: 7,
  phase: 'serving',
  clients: 2,
  uptimeMs: 61_000,
  connected: [1, 3],
};

/** Creates a transport on which only a balancer answers, and no server. */
function answering(info: BalancerInfo): Transport {
  const connectDealer = (_: string, onFrames: (frames: Frames) => void): Dealer => ({
    send: () => onFrames([encodeToClient({ type: 'info', info }), new Uint8Array(0)]),
    close: () => {},
  });
  const connectRequester = (): Requester => ({ sendRequest: async () => undefined, close: () => {} });
  return { connectDealer, connectRequester } as unknown as Transport;
}

test("synod status shows the balancer's state, clients, servers, uptime and process ID", async () => {
  const report = await fetchReport(config, answering(INFO));
  expect(report.balancer).toEqual({ id: 1, ...INFO });
  expect(showReport(report)[1]).toBe('balancer serving   clients 2   servers 1 3   up 61 s   pid 7');
});

test('synod status lists several balancers with their IDs', async () => {
  const lines = showReport(await fetchReport(ofTwo, answering(INFO)));
  expect(lines.slice(1, 3).map((line) => line.split('   ')[0])).toEqual(['balancer 1 serving', 'balancer 2 serving']);
});

test('synod status reports a balancer that belongs to another cluster', async () => {
  const report = await fetchReport(config, answering({ ...INFO, cluster: 'theirs' }));
  expect(report.balancer).toEqual({ id: 1, phase: 'other-cluster', cluster: 'theirs' });
  expect(showReport(report)[1]).toMatch(/^balancer belongs to another cluster, theirs;/);
});

test('a server that cannot reach its own address reports its status from memory', async () => {
  const { servers } = await fetchReport(config, answering(INFO), { servers: true, balancer: false }, server(2));
  expect(servers.map(({ state }) => state)).toEqual(['unreachable', 'follower', 'unreachable']);
});

test('an empty server is shown as recovering if it is a member of a cluster that has data, and otherwise as new', () => {
  const empty = { state: 'new', committed: 0, logId: '' } as const;
  const wiped = withThird(empty);
  const shown = [wiped, withAll(empty), reportOf({ ...wiped, members: [1, 2] })].map((report) => [
    showReport(report).at(-1)?.trim().split(/ +/)[1],
    checked(report).find(({ name }) => name === 'server 3')?.text,
  ]);
  expect(shown).toEqual([
    ['recovering', expect.stringContaining('has no data and is asking the others')],
    ['new', expect.stringContaining('waits for the other servers')],
    ['new', expect.stringContaining('is not a member')],
  ]);
});

/** A transport to servers of a protocol version, which give `reply` to all requests except that for their version. */
function serversOf(reply: PeerEnvelope['message']) {
  const codec = createPeerCodec(config.cluster);
  const asked: string[] = [];
  const sendRequest: Requester['sendRequest'] = async (payload) => {
    const request = codec.decodePeer(payload) as PeerEnvelope;
    asked.push(request.message.type);
    return codec.encodePeer({
      ...request,
      from: 1,
      message: reply,
    });
  };
  return { asked, transport: { connectRequester: () => ({ sendRequest, close: () => {} }) } as unknown as Transport };
}

test('the first server is asked for the gaps in the coverage, with one request', async () => {
  const coverage = { gaps: [], channels: [], watchdogFailures: [] };
  const { transport, asked } = serversOf({ type: 'CoverageReply', ...coverage });
  expect([await requestCoverage(config, [1, 2, 3], transport), asked]).toEqual([coverage, ['CoverageRequest']]);
});

test("a server's health has the figures of its backups", async () => {
  const backup = { subject: 'bucket', problem: '', isOnDataDisk: false, succeededAt: 1, bytes: 7 };
  const { transport, asked } = serversOf({ type: 'FullHealthReply', incidents: [], backups: [backup] });
  const [health] = await requestHealth(config, [1], transport, backup);
  expect([health?.backups, asked]).toEqual([[backup], ['FullHealthRequest']]);
});
