import { mkdtempSync, readdirSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Checkup } from '../../../../src/protocol/wire/peer';
import { HostCheck } from '../../../../src/server/reports/tool-requests';
import { diagnose, ELSEWHERE, type Examination, type Host } from '../../../../src/tools/monitor/diagnosis';
import { DiskProbe } from '../../../../src/tools/monitor/disk';
import { fails } from '../../../../src/tools/monitor/findings';
import type { WebProbe } from '../../../../src/tools/monitor/web-probe';
import { until } from '../../../support/harness/until';
import { CONFIG, checked, expiringIn, report, WITHOUT_GATEWAY_3, WITHOUT_NODE_3, withAll } from './reports';

const DISK = { syncUs: 900, error: '', isMemory: false };
const WELL: Checkup = { version: '1.0.0', protocol: 13, keys: 'k', settings: 's', ports: [], disk: DISK };
const PORTS = ['tcp://a:1', 'tcp://a:2'].map((address) => ({
  owner: 'server 1',
  holder: 'server-1',
  address,
  domain: 'servers' as const,
}));

/** Returns the findings of `synod doctor` if server 3 has these properties. */
function found(third: Partial<Host>, all: Partial<Host> = {}): readonly string[] {
  const well = { checkup: WELL, clock: { aheadMs: 0, errorMs: 0 } };
  const servers = [1, 2, 3].map((id) => ({
    name: `server ${id}`,
    isServer: true,
    ...well,
    ...all,
    ...(id === 3 && third),
  }));
  const hosts = [...servers, { name: 'this host', isServer: false, ...well }];
  return diagnose({ hosts, ports: PORTS, checks: [], chatHosts: [], electionTimeoutMs: 400 })
    .filter(({ level }) => level !== 'ok')
    .map(({ level, text }) => `${level}: ${text}`);
}

/** Returns the findings of `synod doctor` for this examination. */
function diagnosed(more: Partial<Examination>): readonly string[] {
  const hosts = [{ name: 'this host', isServer: false, checkup: WELL }];
  return diagnose({ hosts, ports: [], checks: [], chatHosts: [], electionTimeoutMs: 400, ...more })
    .filter(({ level }) => level !== 'ok')
    .map(({ level, text }) => `${level}: ${text}`);
}

test.each<[Partial<WebProbe>, string]>([
  [{ status: 101 }, ''],
  [
    { status: 101, distrust: 'CERT_HAS_EXPIRED' },
    'warning: U answers, and WebSockets get through, but this host does not trust its certificate: CERT_HAS_EXPIRED',
  ],
  [{ status: 200 }, 'problem: U answers, but WebSockets do not get through'],
  [{ status: 502 }, 'problem: U answers with 502'],
  [{ error: 'ENOTFOUND' }, 'warning: this host cannot reach U: ENOTFOUND'],
])('synod doctor says what, if anything, is wrong with the web app for the probe result %j', (webApp, expected) => {
  expect(diagnosed({ webApp: { url: 'U', status: 0, error: '', ...webApp } }).join()).toBe(expected);
});

test('synod doctor shows a gap in the coverage', () => {
  const gaps = [{ author: 7, text: 'monitor reaches nobody', advice: 'mend it', isProblem: true }];
  expect(diagnosed({ checks: checked(report({ gaps })) })).toEqual(['problem: monitor reaches nobody']);
});

const onNode1 = CONFIG.servers.map((one) => (one.id === 2 ? { ...one, rep: 'tcp://node1:9' } : one));
const oneBalancer = report({ balancers: [{ id: 1, phase: 'not-queried' }] });

test.each<[string, Partial<Examination>, readonly string[]]>([
  ['three whole hosts', { checks: checked(report()), chatHosts: ['node1', 'node2'] }, []],
  ['a floating address', { checks: checked(report()), chatHosts: [ELSEWHERE] }, []],
  [
    'a DNS name with one address',
    { checks: checked(report()), chatHosts: ['node2'] },
    ["node2: it is the only working host that the chat's name leads to"],
  ],
  [
    'a DNS name whose other address has no working gateway',
    { checks: checked(WITHOUT_GATEWAY_3), chatHosts: ['node2', 'node3'] },
    ["node2: it is the only working host that the chat's name leads to"],
  ],
  [
    'two servers on one host',
    { checks: checked(report(), { servers: onNode1 }) },
    ['node1: 1 of 3 servers would be left'],
  ],
  [
    'one balancer',
    { checks: checked(oneBalancer, { balancers: [CONFIG.balancers[0]] }) },
    ['node1: it has the only working balancer; it has the only working gateway'],
  ],
  [
    'a dead host',
    { checks: checked(WITHOUT_NODE_3) },
    ['node1: 1 of 3 servers would be left', 'node2: 1 of 3 servers would be left'],
  ],
])('synod doctor lists any single points of failure in a setup with %s', (_, examination, expected) => {
  const named = diagnosed(examination).filter((text) => text.startsWith('warning: losing '));
  expect(named.map((text) => text.replace(/warning: losing | would stop the chat/g, ''))).toEqual(expected);
});

test('synod doctor shows every check that fails', () => {
  const checks = checked(
    withAll({ disk: { freeBytes: 1, sizeBytes: 99 }, backup: { round: 1, ageMs: 1e10 }, balancers: [1] }, () => ({
      status: 503,
      certificate: expiringIn(1),
    })),
  );
  const failing = checks.filter(fails).map(({ level, text }) => `${level}: ${text}`);
  expect(failing).toHaveLength(15);
  expect(diagnosed({ checks })).toEqual(expect.arrayContaining(failing));
});

test('synod doctor gives no advice for healthy hosts', () => expect(found({})).toEqual([]));

test.each<[string, Partial<Checkup>]>([
  [
    'problem: server 3 cannot reach server 1 at tcp://a:1 and tcp://a:2: no answer',
    { ports: PORTS.map(({ address }) => ({ address, reach: 'silent' })) },
  ],
  ['problem: public.json differs: one on server 1, server 2 and this host; another on server 3', { keys: 'other' }],
  ['problem: server 3 cannot use its public.json', { keys: '' }],
  ['warning: the configuration differs', { settings: 'other' }],
  ['; 1.1.0 (protocol 13) on server 3', { version: '1.1.0', settings: 'other defaults' }],
  ['warning: server 3: a sync takes 80.0 ms', { disk: { ...DISK, syncUs: 80_000 } }],
  ['problem: server 3: a sync takes 900.0 ms', { disk: { ...DISK, syncUs: 900_000 } }],
  ['problem: server 3 cannot write to its data folder (EROFS)', { disk: { ...DISK, error: 'EROFS' } }],
  ['warning: server 3 has its data in memory', { disk: { ...DISK, isMemory: true } }],
])('synod doctor reports a faulty host with the finding "%s"', (text, checkup) => {
  expect(found({ checkup: { ...WELL, ...checkup } })).toEqual([expect.stringContaining(text)]);
});

test('a server that was not checked is never reported as healthy', () => {
  expect(found({ checkup: 'silent' })).toEqual(['problem: server 3 could not be checked']);
});

test('synod doctor blames the clock that differs from the majority, and does not take latency for clock skew', () => {
  const clock = { aheadMs: -5000, errorMs: 1 };
  expect(found({ clock })).toEqual(['problem: server 3 is 5 s behind the others']);
  expect(found({}, { clock })).toEqual(['warning: this host is 5 s ahead of the others']);
  expect(found({ clock: { aheadMs: 1500, errorMs: 700 } })).toEqual([]);
});

test('synod doctor shows the round trips between servers, and recommends an election timeout that passes its own check', () => {
  const distance = (ms: number, electionTimeoutMs: number) => {
    const trips = [
      [
        { server: 2, ms: 900 },
        { server: 3, ms },
      ],
      [{ server: 1, ms: 2 }],
      [],
    ];
    const hosts = trips.map((roundTrips, at) => ({
      name: `server ${at + 1}`,
      isServer: true,
      checkup: WELL,
      roundTrips,
    }));
    const findings = diagnose({ hosts, ports: [], checks: [], chatHosts: [], electionTimeoutMs });
    return findings.find(({ subject }) => subject === 'distance');
  };
  expect(distance(50, 400)).toMatchObject({
    level: 'ok',
    text: 'round trips: 2 ms between server 1 and server 2, 50 ms between server 1 and server 3',
  });
  expect(distance(51, 400)?.level).toBe('warning');
  expect(distance(151, 400)?.advice).toContain('timeouts.electionTimeoutMs from 400 to 1600');
  expect(distance(170, 1600)?.level).toBe('ok');
});

test('a server runs one host check for synod doctor at a time, replies "not yet" while it runs, and never returns an outdated result', async () => {
  const check = jest.fn(async () => ({ checkup: WELL, roundTrips: [] }));
  const hostCheck = new HostCheck(check);
  const sendRequest = (begin: boolean) => hostCheck.poll(begin);
  const notYet = { type: 'CheckupReply' };
  expect([sendRequest(true), sendRequest(true), sendRequest(false)]).toEqual([notYet, notYet, notYet]);
  expect(check).toHaveBeenCalledTimes(1);
  await new Promise(setImmediate);
  expect([sendRequest(false), sendRequest(true)]).toEqual([{ ...notYet, checkup: WELL }, notYet]);
});

test('the disk check leaves no file behind, and says why it failed', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-disk-'));
  const probe = new DiskProbe(folder);
  expect(await probe.check()).toMatchObject({ error: '' });
  await until('the folder is empty', () => readdirSync(folder).length === 0);
  rmdirSync(folder);
  expect(await new DiskProbe(folder).check()).toMatchObject({ error: 'ENOENT' });
});
