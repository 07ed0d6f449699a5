/**
 * `npm run test:upgrade`: the previous release runs a team's chat, which is then upgraded as docs/how-to/upgrade.md says.
 * It is a separate command because it builds that release from the Git history, which an archive or a shallow clone lacks.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Readable } from 'node:stream';
import { ROOT } from '../../src/lib/version';
import { FORMAT } from '../../src/store/journal/folder';
import { freePorts } from '../harness/ports';
import { until } from '../protocol/transport/until';
import { Cluster, synod } from './cluster';
import { BIN } from './constants';
import { IrcClient } from './irc-client';
import type { ClientEvent, JsonClient } from './json-client';
import { checkTranscripts, Load } from './load';

const COMMIT = readFileSync(path.join(ROOT, '.ci/previous-release'), 'utf8').trim();
const PICTURE = path.join(ROOT, 'src/web/static/icon.png');
const checkout = mkdtempSync(path.join(tmpdir(), 'synod-release-'));
const OLD_BIN = path.join(checkout, 'src/bin.js');

let cluster: Cluster;
let ircPort: number;
let webPort: number;
const webUrl = () => `http://127.0.0.1:${webPort}`;

beforeAll(() => {
  execFileSync('git', ['archive', '--output', path.join(checkout, 'release.tar'), COMMIT], { cwd: ROOT });
  execFileSync('tar', ['-xf', 'release.tar'], { cwd: checkout });
  // This checkout has all packages of the release, and installing them again would take longer than the tests.
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(checkout, 'node_modules'));
  execFileSync(process.execPath, ['scripts/build.js'], { cwd: checkout, env: { ...process.env, npm_command: 'run' } });
});
beforeEach(async () => {
  ircPort = await freePorts(2);
  webPort = ircPort + 1;
});
afterEach(() => cluster.stop());
afterAll(() => rmSync(checkout, { recursive: true, force: true }));

/** Runs a command of the version that is installed now. */
async function run(...words: string[]): Promise<string> {
  const { stdout, stderr, status } = await synod([...words, '--config', cluster.config], '', process.env, cluster.bin);
  if (status !== 0) throw new Error(`${words[0]}: ${stderr}`);
  return stdout;
}

const backUp = () => run('backup', path.join(cluster.folder, 'backup'));
const codeIn = (text: unknown) => /join=(\w+)/.exec(String(text))?.[1] ?? '';

async function command(client: JsonClient, text: string, room = 'lobby') {
  const answer = await client.command(text, room);
  if (answer.type === 'error') throw new Error(`${text}: ${JSON.stringify(answer)}`);
  return answer;
}

async function signIn(nick: string, ...flags: string[]): Promise<JsonClient> {
  const client = cluster.client(nick, ...flags);
  await client.online();
  await command(client, '/me is here');
  return client;
}

/** Fills the old version with data, and with a credential of each kind. */
async function createTeam(ann: JsonClient) {
  const invite = async (nick: string) => codeIn((await command(ann, `/people invite ${nick}`)).link);
  const bob = await signIn('bob', '--join', await invite('bob'));
  await command(ann, '/create plans');
  for (const text of ['/private on', '/invite bob', '/me plans a launch', '/me types a secret', '/delete #2'])
    await command(ann, text, 'plans');
  for (const text of ['/join plans', '/reply #1 when?', '/react tada #1', '/msg ann between us'])
    await command(bob, text, 'plans');
  const token = await ann.add('bot', 'deployer', 'plans');
  const webhook = String((await command(ann, '/hook add alerts', 'plans')).link);
  const { code: password } = await command(bob, '/devices password');
  await api(token, 'upload?room=plans&name=icon.png', readFileSync(PICTURE));
  return { bob, token, webhook, password, invitation: await invite('carol') };
}

async function api(token: string, operation: string, body?: Buffer) {
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(`${webUrl()}/api/${operation}`, { headers, ...(body && { method: 'POST', body }) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${operation}: ${text}`);
  return JSON.parse(text);
}

async function expectUpgraded({ token, webhook, password, invitation }: Awaited<ReturnType<typeof createTeam>>) {
  const formatOf = (id: number) => JSON.parse(readFileSync(`${cluster.dataDir(id)}/owner.json`, 'utf8')).format;
  await cluster.until(() => cluster.serverIds.every((id) => formatOf(id) === FORMAT), 'the new format');

  expect(await (await fetch(webhook, { method: 'POST', body: 'disk is full' })).text()).toBe('ok');
  const page = await api(token, 'history?room=plans');
  const messages = page.messages.filter(({ type }: ClientEvent) => type === 'message');
  expect(messages).toMatchObject([
    { nick: 'ann', text: 'plans a launch', reactions: [{ emoji: '🎉' }] },
    { text: '', deleted: true },
    { nick: 'bob', text: 'when?' },
    { nick: 'deployer', file: { name: 'icon.png' } },
    { nick: 'alerts', text: 'disk is full' },
  ]);
  const file = await fetch(messages[3].file.url, { headers: { authorization: `Bearer ${token}` } });
  expect(Buffer.from(await file.arrayBuffer()).equals(readFileSync(PICTURE))).toBe(true);
  expect((await new IrcClient('bob', [`PASS bob:${password}`]).enter(ircPort)).lines[0]).toMatch(/ 900 /);

  const [ann, carol] = await Promise.all([signIn('ann'), signIn('carol', '--join', invitation)]);
  expect((await carol.command('/join plans')).type).toBe('error');
  await command(ann, '/pin #1');
  const found = async () => JSON.stringify(await command(ann, '/search between'));
  await until('the search finds a direct message', async () => (await found()).includes('between us'));
  await backUp();
  await cluster.untilEqual();
  expect([...cluster.logs.values()].join()).not.toMatch(/different history|damaged/);
}

test('three hosts are upgraded one after the other, while old terminals keep posting', async () => {
  cluster = await Cluster.create({ bin: OLD_BIN, closed: true, balancers: 2 });
  cluster.configure((config) => {
    config.url = webUrl();
    config.limits.snapshotBytes = 65_536;
  });
  const ports = ['--port', String(ircPort), '--web-port', String(webPort)];
  cluster.startAll();
  cluster.start('gateway', ['door', '--shared', ...ports]);
  await cluster.untilLogged('gateway', /worker \d+ is ready/);
  await cluster.untilServing();
  const ann = await signIn('ann');
  const team = await createTeam(ann);
  // The check of the transcripts takes every acknowledgement for that of a post in the lobby.
  for (const { acked } of [ann, team.bob]) acked.length = 0;
  const load = new Load([ann, team.bob]);
  await load.acks(500);
  await backUp();

  cluster.bin = BIN;
  const hosts: Record<string, string[]>[] = [
    { 'server 1': ['server', '--id', '1'], balancer: ['balancer', '--id', '1'], gateway: ['gateway', ...ports] },
    { 'server 2': ['server', '--id', '2'], 'balancer 2': ['balancer', '--id', '2'] },
    { 'server 3': ['server', '--id', '3'] },
  ];
  for (const units of hosts) {
    await Promise.all(Object.keys(units).map((name) => cluster.signal(name, 'SIGTERM')));
    for (const [name, words] of Object.entries(units)) cluster.start(name, words);
    await until('status --check', async () => (await synod(['status', '--check', '-c', cluster.config])).status === 0);
    await load.acks(200);
  }
  await load.stop();
  checkTranscripts(load.clients);
  await cluster.untilLogged('gateway', /gateway is ready/);
  await expectUpgraded(team);
});

test('one host is upgraded by a restart, and gets what an old terminal posted meanwhile', async () => {
  const initFlags = ['--url', webUrl(), '--nick', 'ann'];
  cluster = await Cluster.create({ bin: OLD_BIN, closed: true, servers: 1, initFlags });
  cluster.configure(({ door }) => Object.assign(door as object, { port: ircPort }));
  const [link] = await once(cluster.start('old', ['run'], 'pipe').stdout as Readable, 'data');
  const ann = await signIn('ann', '--join', codeIn(link));
  const team = await createTeam(ann);
  await backUp();

  await cluster.signal('old', 'SIGTERM');
  ann.post('meanwhile', 'meanwhile');
  cluster.bin = BIN;
  cluster.start('new', ['run']);
  await cluster.untilLogged('new', /ready at/);
  await team.bob.sees(['meanwhile']);
  await expectUpgraded(team);
  await cluster.signal('new', 'SIGTERM');
  await run('verify');
});
