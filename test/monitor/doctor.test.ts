import { mkdtempSync, readdirSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { diagnose, type Host } from '../../src/monitor/diagnosis';
import { DiskProbe } from '../../src/monitor/disk';
import type { WebProbe } from '../../src/monitor/web-probe';
import type { Checkup } from '../../src/protocol/wire/peer';
import { ToolRequests } from '../../src/server/reports/tool-requests';
import { until } from '../protocol/transport/until';
import { ServerHarness } from '../server/harness';

const GIB = 1024 ** 3;
const DISK = { syncUs: 900, error: '', freeBytes: 50 * GIB, sizeBytes: 100 * GIB, isMemory: false };
const WELL: Checkup = { version: '1.0.0', protocol: 13, keys: 'k', settings: 's', ports: [], disk: DISK };
const PORTS = ['tcp://a:1', 'tcp://a:2'].map((address) => ({
  owner: 'server 1',
  holder: 'server-1',
  address,
  domain: 'servers' as const,
}));

/** What is not well if server 3 is like this. */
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
  return diagnose({ hosts, ports: PORTS, problems: [], electionTimeoutMs: 400 })
    .filter(({ level }) => level !== 'ok')
    .map(({ level, text }) => `${level}: ${text}`);
}

const DAY_MS = 86_400_000;

test.each<[WebProbe, string]>([
  [{ status: 101, certificate: { fromMs: -60 * DAY_MS, untilMs: 30 * DAY_MS } }, ''],
  // Caddy's own certificates last twelve hours, and are renewed after eight.
  [{ status: 101, certificate: { fromMs: -DAY_MS / 3, untilMs: DAY_MS / 6 } }, ''],
  [
    { status: 101, certificate: { fromMs: -80 * DAY_MS, untilMs: 10 * DAY_MS } },
    'warning: the certificate of U expires in 10 days',
  ],
  [
    { status: 101, certificate: { fromMs: -80 * DAY_MS, untilMs: -3 * DAY_MS } },
    'problem: the certificate of U expired 3 days ago',
  ],
  [{ status: 200 }, 'problem: U answers, but WebSockets do not get through'],
  [{ status: 502 }, 'problem: U answers with 502'],
  [{ status: 'ENOTFOUND' }, 'warning: this host cannot reach U: ENOTFOUND'],
])('a visit of the web app: %j', (webApp, expected) => {
  const hosts = [{ name: 'this host', isServer: false, checkup: WELL }];
  const findings = diagnose({
    hosts,
    ports: [],
    problems: [],
    electionTimeoutMs: 400,
    gateway: { nowMs: 0, webApp: { url: 'U', ...webApp } },
  });
  expect(findings.flatMap(({ level, text }) => (level === 'ok' ? [] : `${level}: ${text}`)).join()).toBe(expected);
});

test('hosts that are well get no advice', () => expect(found({})).toEqual([]));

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
  ['warning: server 3: only 5.0 of 100.0 GiB', { disk: { ...DISK, freeBytes: 5 * GIB } }],
  ['problem: server 3: only 0.5 of 100.0 GiB', { disk: { ...DISK, freeBytes: GIB / 2 } }],
  ['problem: server 3 cannot write to its data folder (EROFS)', { disk: { ...DISK, error: 'EROFS' } }],
  ['warning: server 3 has its data in memory', { disk: { ...DISK, isMemory: true } }],
])('%s', (text, checkup) => {
  expect(found({ checkup: { ...WELL, ...checkup } })).toEqual([expect.stringContaining(text)]);
});

test('a server that was not checked never passes as well', () => {
  expect(found({ checkup: 'silent' })).toEqual(['problem: server 3 could not be checked']);
});

test('the clock that differs from most is wrong, and a slow answer is no wrong clock', () => {
  const clock = { aheadMs: -5000, errorMs: 1 };
  expect(found({ clock })).toEqual(['problem: server 3 is 5 s behind the others']);
  expect(found({}, { clock })).toEqual(['warning: this host is 5 s ahead of the others']);
  expect(found({ clock: { aheadMs: 1500, errorMs: 700 } })).toEqual([]);
});

test('a server does one checkup at a time, answers meanwhile, and never passes an old one off as new', async () => {
  const { core } = new ServerHarness();
  const check = jest.fn(async () => WELL);
  const tools = new ToolRequests(check);
  const sendRequest = (begin: boolean) => tools.answer({ type: 'CheckupRequest', begin }, core);
  const notYet = { type: 'CheckupReply' };
  expect([sendRequest(true), sendRequest(true), sendRequest(false)]).toEqual([notYet, notYet, notYet]);
  expect(check).toHaveBeenCalledTimes(1);
  await new Promise(setImmediate);
  expect([sendRequest(false), sendRequest(true)]).toEqual([{ ...notYet, checkup: WELL }, notYet]);
});

test('the test of a disk leaves nothing behind, and says why it failed', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-disk-'));
  const probe = new DiskProbe(folder);
  expect(await probe.check()).toMatchObject({ error: '' });
  await until('the folder is empty', () => readdirSync(folder).length === 0);
  rmdirSync(folder);
  expect(await new DiskProbe(folder).check()).toMatchObject({ error: 'ENOENT' });
});
