/** Pages from real clusters to a real ntfy server, a stand-in for Pushover, and a receiver of the signed webhook. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Webhook } from 'standardwebhooks';
import { URGENT_REPEAT_MS } from '../../src/chat/values/limits';
import { PAGER_SERVICES, type PagerService } from '../../src/chat/values/pager-services';
import type { InvitedEvent } from '../../src/client/session/events';
import { loadConfig } from '../../src/config/load';
import { Cluster, type ClusterSettings, synod } from '../support/harness/cluster';
import { NTFY_TOKEN, type NtfyEvent, Pushover, Receiver, startNtfy } from '../support/harness/pager-services';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater, startProgram, testWith } from '../support/harness/programs';
import { openSession } from '../support/harness/session';
import { until } from '../support/harness/until';
import { personKey } from '../support/people';

const HOSTS = [1, 2, 3];
const WEBHOOK_SECRET = `whsec_${Buffer.from('the secret of the webhook').toString('base64')}`;
const SECRETS = { ntfy: NTFY_TOKEN, pushover: Pushover.TOKEN, webhook: WEBHOOK_SECRET };

afterEach(closeAll);

function writeSecret(cluster: Cluster, service: keyof typeof SECRETS): void {
  const file = path.join(loadConfig(cluster.config).keys, PAGER_SERVICES[service].secretFile);
  writeFileSync(file, `${SECRETS[service]}\n`, { mode: 0o600 });
}

/** Creates a cluster with these services. Ann is its admin, and the one who is paged. */
async function createChat(settings: ClusterSettings, services: { [Name in keyof typeof SECRETS]?: { url: string } }) {
  const cluster = await Cluster.create(settings);
  closedLater({ close: () => cluster.stop() });
  const ports = await freePorts(2 * HOSTS.length);
  const originOf = (host: number) => `http://127.0.0.1:${ports + host - 1}`;
  const pagers = Object.fromEntries(Object.entries(services).map(([name, { url }]) => [name, { url }]));
  cluster.configure((config) =>
    Object.assign(config, { pagers, people: { ...config.people, firstAdmin: personKey(1) } }),
  );
  for (const name of Object.keys(services)) writeSecret(cluster, name as keyof typeof SECRETS);
  const { session: ann } = closedLater(openSession(cluster.config, 1, { nick: 'ann' }));
  const statuses = async () => ((await ann.query('pagers', {})) ?? []).map(({ status }) => status);

  /** The gateway that is started first sends all channels, because its offers are the oldest. */
  async function startGateway(host: number): Promise<void> {
    // With a URL of its own for host 1, a page's link shows whether that host has sent it.
    cluster.configure((config) => Object.assign(config, { url: originOf(Math.min(host, 2)) }));
    const { balancers } = loadConfig(cluster.config);
    const { clients } = balancers[host - 1] ?? balancers[0];
    const own = ['--web-port', String(ports + host - 1), '--port', String(ports + host + 2), '--connect', clients];
    cluster.start(`gateway ${host}`, ['gateway', ...own]);
    await cluster.untilLogged(`gateway ${host}`, /gateway is ready/);
    await until('the services are offered', async () => (await statuses()).length === Object.keys(services).length);
  }

  async function setPager(service: PagerService, address: string): Promise<void> {
    expect(await ann.post({ type: 'set-pager', service, address })).toMatchObject({ type: 'ack' });
  }

  async function enterCodeOf(title = ''): Promise<void> {
    expect(await ann.post({ type: 'confirm-pager', code: title.split('code')[1] ?? '' })).toMatchObject({
      type: 'ack',
    });
  }

  /** Sends the request of a notification's button to one host, as the phone does once the chat's name leads there. */
  async function press(url: string | undefined, host: number): Promise<void> {
    const there = originOf(host) + new URL(url ?? '').pathname;
    await until('the link acknowledges', async () => (await fetch(there, { method: 'POST' })).ok);
  }

  /** Adds a webhook that pages Ann. @returns its secret */
  async function addWebhook(): Promise<string> {
    await until('the pagers are confirmed', async () => (await statuses()).every((one) => one === 'ready'));
    await ann.post({ type: 'join', room: 'lobby' });
    const added = await ann.invite({ type: 'add-webhook', nick: 'alerts', room: 'lobby', renew: false });
    for (const command of [
      { type: 'set-group', group: 'oncall', nicks: ['ann'] },
      { type: 'set-alert-group', nick: 'alerts', group: 'oncall', severity: 'critical' },
    ] as const)
      expect(await ann.post(command)).toMatchObject({ type: 'ack' });
    return path.basename((added as InvitedEvent).link ?? '');
  }

  return { cluster, ann, originOf, startGateway, setPager, enterCodeOf, press, addWebhook };
}

testWith(
  ['alertmanager', 'ntfy'],
  "Alertmanager's alert rings through ntfy, and after the sending host has died, the button ends the repetitions at another host",
  async () => {
    const ntfy = await startNtfy();
    const events = await ntfy.subscribe('ann');
    const { cluster, originOf, ...chat } = await createChat({ balancers: HOSTS.length }, { ntfy });
    const clocks = HOSTS.map((host) => cluster.fastClock(host));
    const skipRepetitions = (count: number) => {
      for (const setAhead of clocks) setAhead(count * URGENT_REPEAT_MS);
    };
    cluster.startAll();
    await cluster.untilServing();
    await chat.startGateway(1);
    await Promise.all([2, 3].map(chat.startGateway));
    const ringsFor = (title: string) => events.filter((one) => one.title?.includes(title));
    const buttonOf = (event?: NtfyEvent) => event?.actions?.find(({ action }) => action === 'http')?.url;
    await chat.setPager('ntfy', 'ann');
    await until('the test page', () => ringsFor('Test').length > 0);
    await chat.enterCodeOf(ringsFor('Test')[0]?.title);
    const secret = await chat.addWebhook();

    const config = path.join(cluster.folder, 'alertmanager.yml');
    const example = readFileSync(path.join(__dirname, '../../examples/alertmanager.yml'), 'utf8')
      .replace(/https:\/\/([abc])\.example\.org/g, (_, name) => originOf('abc'.indexOf(name) + 1))
      .replaceAll('ALERTS_SECRET', secret)
      .replace(/(group_wait|group_interval): \w+/g, '$1: 1s');
    writeFileSync(config, example);
    const address = `127.0.0.1:${await freePorts(1)}`;
    const flags = [`--config.file=${config}`, `--storage.path=${cluster.folder}/alerts`, '--cluster.listen-address='];
    startProgram('alertmanager', [...flags, `--web.listen-address=${address}`]);
    const annotations = { runbook_url: 'https://wiki.example.org/disk' };
    const body = JSON.stringify([{ labels: { alertname: 'DiskFull', severity: 'critical' }, annotations }]);
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    const report = () => fetch(`http://${address}/api/v2/alerts`, request).catch(() => {});
    await until('Alertmanager takes the alert', async () => (await report())?.ok === true);

    await until('the page', () => ringsFor('DiskFull').length > 0);
    const [page] = ringsFor('DiskFull');
    expect(page).toMatchObject({ priority: 5, message: expect.stringContaining('You are in @oncall') });
    expect(page?.actions).toContainEqual(expect.objectContaining({ action: 'view', url: annotations.runbook_url }));
    expect(buttonOf(page)).toContain(originOf(1));
    // A failover may send one repetition twice, under the same ID.
    const steps = () => [...new Set(ringsFor('DiskFull').map((one) => one.sequence_id))];
    skipRepetitions(1);
    await until('a repetition', () => steps().length === 2);

    const host = ['gateway 1', 'server 1', cluster.nameOf('balancer', 1)];
    await Promise.all(host.map((name) => cluster.signal(name, 'SIGKILL')));
    await chat.press(buttonOf(page), 2);
    const isCleared = ({ event, sequence_id }: NtfyEvent) => event === 'message_clear' && sequence_id === steps()[1];
    await until('the notification is cleared', () => events.some(isCleared));

    // A page goes before a later test, so no repetition is due once this test has arrived.
    skipRepetitions(3);
    await until(
      'the cluster serves',
      async () => (await chat.ann.post({ type: 'join', room: 'lobby' })).type === 'ack',
    );
    await chat.setPager('ntfy', 'later');
    const later = await ntfy.subscribe('later');
    await until('the later test page', () => later.length > 0);
    expect(steps()).toHaveLength(2);
    expect(await chat.ann.query('alert-cards', { room: 'lobby' })).toMatchObject([{ calling: false }]);
  },
);

test("Pushover and the webhook page while ntfy hangs, and an acknowledgement ends each, also in Pushover's app after a failover", async () => {
  const [ntfy, pushover, webhook] = await Promise.all([
    new Receiver().start(),
    new Pushover().start(),
    new Receiver().start(),
  ]);
  ntfy.answer = (response) => response.end('{"stats":{}}');
  const { cluster, ann, originOf, ...chat } = await createChat({ servers: 1 }, { ntfy, pushover, webhook });
  cluster.startAll();
  await chat.startGateway(1);
  await chat.startGateway(2);
  const posted = (type: string) =>
    webhook.requests
      .map(({ body, headers }) => new Webhook(WEBHOOK_SECRET).verify(body, headers as Record<string, string>))
      .map((payload) => payload as { type: string; page: { id: string; title?: string }; acknowledgeUrl?: string })
      .filter((payload) => payload.type === type);
  // The doctor posts with an invalid priority, for which ntfy publishes nothing (pager-programs.test.ts).
  const published = () =>
    ntfy.requests
      .filter(({ method, url }) => method === 'POST' && !url.endsWith('?priority=none'))
      .map(({ body }) => JSON.parse(body));

  const { stdout } = await synod(['doctor', '--config', cluster.config]);
  expect(stdout.match(/the service of pagers\.\w+ answers this host/g)).toHaveLength(3);
  expect([published(), pushover.messages, webhook.requests]).toEqual([[], [], []]);

  await Promise.all([
    chat.setPager('ntfy', 'ann'),
    chat.setPager('pushover', Pushover.USER),
    chat.setPager('webhook', '+4915112345678'),
  ]);
  await until('the test pages', () =>
    [published(), pushover.ringing, posted('test')].every(({ length }) => length > 0),
  );
  pushover.acknowledge();
  await Promise.all([chat.press(published()[0].actions[0].url, 1), chat.press(posted('test')[0]?.acknowledgeUrl, 1)]);
  // A stranger could have pressed those buttons, so they have confirmed nothing.
  expect(await ann.query('pagers', {})).toMatchObject(Array(3).fill({ awaitsCode: true }));
  for (const title of [published()[0].title, pushover.messages[0]?.fields.title, posted('test')[0]?.page.title])
    await chat.enterCodeOf(title);
  const secret = await chat.addWebhook();

  let abandoned = 0;
  ntfy.answer = (response) => response.on('close', () => (abandoned += 1));
  /** Fires an alert, and waits until all services have its page. @returns the webhook's page */
  async function fire(summary: string, host: number) {
    const payload = { summary, severity: 'critical', source: 'db1' };
    const body = JSON.stringify({ routing_key: secret, event_action: 'trigger', dedup_key: summary, payload });
    expect((await fetch(`${originOf(host)}/v2/enqueue`, { method: 'POST', body })).status).toBe(202);
    const pageOf = () => posted('page').find(({ page }) => page.title?.includes(summary));
    await until('the pages', () => pageOf() !== undefined && pushover.ringing.length > 0);
    return pageOf();
  }
  const untilOver = (id?: string) => until('the end', () => posted('over').some(({ page }) => page.id === id));

  const first = await fire('DiskFull', 1);
  await until("ntfy's page", () => published().some(({ title }) => title.includes('DiskFull')));
  // The other channels have sent their pages while ntfy's request was still waiting for its answer.
  expect(abandoned).toBe(0);
  await chat.press(first?.acknowledgeUrl, 2);
  await untilOver(first?.page.id);
  await until('Pushover is cancelled', () => pushover.messages.at(-1)?.state === 'cancelled');

  const second = await fire('NoReplica', 1);
  const { receipt = '?', fields } = pushover.ringing[0] ?? {};
  expect(fields?.url).toContain(originOf(1));
  await until('the receipt is polled', () => pushover.requests.some(({ url }) => url.includes(receipt)));
  await cluster.signal('gateway 1', 'SIGKILL');
  pushover.acknowledge();
  await untilOver(second?.page.id);
  expect(await ann.query('alert-cards', { room: 'lobby' })).toMatchObject([{ calling: false }, { calling: false }]);
  expect([pushover.ringing, pushover.violations]).toEqual([[], []]);
  for (const one of Object.values(SECRETS)) expect(cluster.showLogs()).not.toContain(one);
});

test('a gateway and synod run refuse to start without the secret of a configured service, and the doctor names its file', async () => {
  const cluster = await Cluster.create({ servers: 1 });
  closedLater({ close: () => cluster.stop() });
  const gateway = { port: await freePorts(1) };
  cluster.configure((config) =>
    Object.assign(config, { gateway, pagers: { pushover: { url: 'http://127.0.0.1:1' } } }),
  );
  const run = (command: string) => synod([command, '--config', cluster.config]);
  const line = /pushover\.token: not found; put the secret for pagers\.pushover into it.*\n/;
  const refusal = { status: 78, stderr: expect.stringMatching(new RegExp(`^.*${line.source}$`)) };
  const results = await Promise.all(['gateway', 'run', 'doctor'].map(run));
  expect(results).toMatchObject([refusal, refusal, { stdout: expect.stringMatching(line) }]);
});

test('the doctor recommends a watchdog where a webhook pages, and a gateway then feeds a heartbeat that the doctor leaves alone', async () => {
  const webhook = await new Receiver().start();
  const { cluster, ann, originOf, ...chat } = await createChat({}, { webhook });
  const doctor = async () => (await synod(['doctor', '--config', cluster.config])).stdout;
  cluster.startAll();
  await cluster.untilServing();
  await chat.startGateway(1);
  await chat.setPager('webhook', '+15550100');
  await until('the test page', () => webhook.requests.length > 0);
  await ann.post({ type: 'confirm-pager', code: JSON.parse(webhook.requests[0]?.body ?? '').code });
  await chat.addWebhook();
  expect(await doctor()).toContain('set watchdog.url');

  // The chat's own heartbeat stands in for that of another Synod.
  const added = await ann.invite({ type: 'add-webhook', nick: 'pulse', room: 'lobby', renew: false });
  expect(await ann.post({ type: 'set-heartbeat', nick: 'pulse', seconds: 300 })).toMatchObject({ type: 'ack' });
  const url = `${originOf(1)}/hooks/${path.basename((added as InvitedEvent).link ?? '')}`;
  cluster.configure((config) => Object.assign(config, { watchdog: { url } }));
  const lastBeat = async () => (await ann.query('alert-settings', { nick: 'pulse' }))?.[0]?.lastAt;
  expect(await doctor()).toContain('the watchdog accepts connections');
  expect(await lastBeat()).toBe(0);
  await chat.startGateway(2);
  await until('the heartbeat', async () => ((await lastBeat()) ?? 0) > 0);
});
