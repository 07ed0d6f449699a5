/** Tests that an urgent message arrives even if the host that should send it fails. Uses real processes, Chromium and a mail server. */
import path from 'node:path';
import type { InvitedEvent } from '../../src/client/session/events';
import { loadConfig } from '../../src/config/load';
import { Cluster } from '../support/harness/cluster';
import { MailSink } from '../support/harness/mail-sink';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater, testWith } from '../support/harness/programs';
import { openSession } from '../support/harness/session';
import { until } from '../support/harness/until';
import { personKey } from '../support/people';
import { certificate, pushService } from '../unit/gateway/channels/push-service';
import { expectNoOffences } from './offences';
import { pushChromium } from './push-chromium';

afterEach(closeAll);
afterEach(expectNoOffences);

const LISTEN = `
  self.shown = [];
  const show = registration.showNotification.bind(registration);
  registration.showNotification = (title, how) => show(title, how).then(() => shown.push(how.body));
`;

testWith(['chromium', 'openssl'], 'an urgent message arrives although its sending host freezes or dies', async () => {
  const pem = certificate();
  // The mail server has no TLS, because the test redirects all of the gateways' TLS connections to the fake push service.
  const sink = closedLater(await MailSink.start({ withoutTls: true }));
  const cluster = await Cluster.create({ closed: true, balancers: 2 });
  closedLater({ close: () => cluster.stop() });
  const ports = await freePorts(4);
  const origin = `http://127.0.0.1:${ports}`;
  cluster.configure(({ people }) => Object.assign(people, { firstAdmin: personKey(1) }));
  cluster.configure((config) => Object.assign(config, { url: origin, mail: sink.config }));
  cluster.startAll();
  const { context, push } = await pushChromium(path.join(cluster.folder, 'profile'), pem);
  const { env } = closedLater(
    await pushService(pem, async ({ body }, answer) => {
      if (sink.refusal) answer.writeHead(503).end();
      else await push(body).then(() => answer.writeHead(201).end());
    }),
  );
  const startGateway = async (host: number) => {
    const { clients = '' } = loadConfig(cluster.config).balancers[host - 1] ?? {};
    const own = ['--port', String(ports + 1 + host), '--web-port', String(ports - 1 + host), '--connect', clients];
    cluster.environments.set(`gateway ${host}`, env);
    cluster.start(`gateway ${host}`, ['gateway', ...own]);
    await cluster.untilLogged(`gateway ${host}`, /gateway is ready/);
  };
  /**
   * Finds the processes that the test treats as one host: a gateway, its balancer, and the server that has the gateway's sessions. That
   * server is recognised by its number of clients, so call this while only one gateway is connected.
   */
  const partsOf = async (host: number) => {
    const { servers, leader } = await cluster.until(({ servers }) => servers.some(({ clients }) => clients > 1), 'it');
    const [{ id = 0 } = {}] = servers.filter(({ clients }) => clients > 1).sort((a, b) => b.clients - a.clients);
    return { names: [`gateway ${host}`, `server ${id}`, cluster.nameOf('balancer', host)], leads: id === leader };
  };
  await cluster.until(({ balancers }) => balancers.every(({ phase }) => phase === 'serving'), 'both balancers serve');

  // This gateway gets its sessions on the leader, because a balancer assigns its first client there.
  await startGateway(1);
  await cluster.untilLogged('gateway 1', /sends the pushes/);
  const first = await partsOf(1);
  const { session: ann } = closedLater(openSession(cluster.config, 1, { nick: 'ann' }));
  await Promise.all([ann.post({ type: 'join', room: 'lobby' }), startGateway(2)]);

  // One recipient is paged by mail, and the other by push.
  const linkFor = async (nick: string) =>
    ((await ann.invite({ type: 'invite-person', nick })) as InvitedEvent).link ?? '';
  const carol = cluster.client('carol', await linkFor('carol'));
  await carol.joined();
  await sink.confirm(carol, 'carol@example.org');
  await context.grantPermissions(['notifications'], { origin });
  const page = await context.newPage();
  await page.goto(await linkFor('bob'));
  await page.getByRole('button', { name: 'Join', exact: true }).click();
  await carol.until(({ event, nick }) => event === 'join' && nick === 'bob', 'Bob');
  await page.fill('textarea', '/set notify desktop');
  await page.press('textarea', 'Enter');
  await until('the web app has subscribed', () => page.evaluate<boolean>('localStorage.push !== undefined'));
  const worker = context.serviceWorkers()[0] ?? (await context.waitForEvent('serviceworker'));
  await worker.evaluate(LISTEN);
  await Promise.all([page.close(), carol.end()]);

  const pageDuring = async ({ names, leads }: typeof first, signal: NodeJS.Signals, successor: string) => {
    const text = `wake up after ${signal}`;
    cluster.logs.delete(successor);
    // The mail and push services refuse for now, so that the host cannot deliver the message just before it fails.
    sink.refusal = 451;
    expect(await ann.post({ type: 'say', room: '@bob,carol', text, kind: 'urgent' })).toMatchObject({ type: 'ack' });
    const startMs = performance.now();
    await Promise.all(names.map((name) => cluster.signal(name, signal)));
    sink.refusal = 0;
    const delayOf = (what: string, hasArrived: () => boolean | Promise<boolean>) =>
      until(what, hasArrived).then(() => `${what} after ${Math.round(performance.now() - startMs)} ms`);
    const delays = await Promise.all([
      delayOf('push', async () => (await worker.evaluate<string[]>('shown')).some((body) => body?.includes(text))),
      delayOf('mail', () => sink.mails.some((mail) => mail.text.includes(text))),
    ]);
    await cluster.untilLogged(successor, /sends the pushes/);
    process.stderr.write(`${signal} to the sending host, a ${leads ? 'leader' : 'follower'}: ${delays.join(', ')}\n`);
  };

  // A frozen process keeps its sockets open, so only timeouts can reveal the failure.
  await pageDuring(first, 'SIGSTOP', 'gateway 2');
  const second = await partsOf(2);
  for (const name of first.names) await cluster.signal(name, 'SIGCONT');
  await cluster.untilEqual();
  await pageDuring(second, 'SIGKILL', 'gateway 1');
});
