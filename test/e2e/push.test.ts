/** Real, encrypted pushes: from a real cluster to Chromium with the web app closed, and to an IRC client. */
import type { ServerResponse } from 'node:http';
import path from 'node:path';
import { Cluster, synod } from '../support/harness/cluster';
import { IrcClient } from '../support/harness/irc-client';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater, testWith } from '../support/harness/programs';
import { until } from '../support/harness/until';
import { certificate, HOST, Phone, type Posted, pushService } from '../unit/gateway/channels/push-service';
import { expectNoOffences } from './offences';
import { pushChromium } from './push-chromium';

afterEach(closeAll);
afterEach(expectNoOffences);

/**
 * A script for the service worker that records which notifications alert the user and which are shown silently. It also keeps them on
 * screen, because on a busy machine Chromium could close them before another gateway has taken over.
 */
const LISTEN = `
  self.notified = []; self.silent = [];
  const show = registration.showNotification.bind(registration);
  registration.showNotification = (title, how) => show(title, { ...how, requireInteraction: true })
    .then(() => (how.silent ? silent : notified).push(title + ': ' + how.body));
`;
const ON_SCREEN = 'registration.getNotifications().then((all) => all.map(({ body }) => body))';
const CLICK = `registration.getNotifications().then((all) =>
  dispatchEvent(new NotificationEvent('notificationclick', { notification: all.find(({ data }) => data) })))`;

testWith(
  ['chromium', 'openssl'],
  'a push shows one notification while the web app is closed, even if the sending gateway is killed',
  async () => {
    const pem = certificate();
    const cluster = await Cluster.create({ closed: true });
    closedLater({ close: () => cluster.stop() });
    cluster.startAll();
    const { context, push } = await pushChromium(path.join(cluster.folder, 'profile'), pem);
    const phone = new Phone();
    const onPhone: string[] = [];
    const bodies: Buffer[] = [];
    let respond = (answer: ServerResponse): unknown => answer.writeHead(201).end();
    const onPush = async ({ path: to, body }: Posted, answer: ServerResponse) => {
      if (to === '/phone') return onPhone.push(phone.decrypt(body)) && answer.writeHead(201).end();
      bodies.push(body);
      await push(body);
      return respond(answer);
    };
    const { env } = closedLater(await pushService(pem, onPush));
    const web = await freePorts(3);
    const startGateway = async (name: string, ...flags: readonly string[]) => {
      cluster.environments.set(name, env);
      cluster.start(name, ['gateway', ...flags]);
      await cluster.untilLogged(name, /gateway is ready/);
    };
    const { leader } = await cluster.untilServing();

    // The first gateway sends the pushes, and the second one serves the recipient's browser.
    await startGateway('first gateway', '--port', String(web + 1));
    await cluster.untilLogged('first gateway', /sends the pushes/);
    await startGateway('second gateway', '--port', String(web + 2), '--web-port', String(web));
    const ann = cluster.client('ann');
    await ann.joined();
    const origin = `http://127.0.0.1:${web}`;
    const { stdout: link } = await synod(['invite', 'bob', '--config', cluster.config, '--url', origin]);
    await context.grantPermissions(['notifications'], { origin });
    let page = await context.newPage();
    const enter = async (text: string) => {
      await page.fill('textarea', text);
      await page.press('textarea', 'Enter');
    };
    await page.goto(link.trim());
    await page.getByRole('button', { name: 'Join', exact: true }).click();
    await ann.until((event) => event.type === 'room-event' && event.nick === 'bob' && event.event === 'join', 'Bob');
    // Create the password before subscribing, or the security notice about it would be pushed too.
    await enter('/devices password --full');
    const password = /(?:[2-9A-Z]{4}-){6}[2-9A-Z]{4}/;
    const [secret = ''] = password.exec(await page.getByText(password).first().innerText()) ?? [];
    await page.keyboard.press('Escape');
    // The composer is inert until the dialog has closed, and `fill` does not wait for that.
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
    await enter('/set notify desktop');
    await until('the web app has subscribed', () => page.evaluate<boolean>('localStorage.push !== undefined'));
    const worker = context.serviceWorkers()[0] ?? (await context.waitForEvent('serviceworker'));
    await worker.evaluate(LISTEN);
    const has = (what: string, wanted: readonly string[]) =>
      until(`${what} is ${wanted}`, async () => String(await worker.evaluate(what)) === String(wanted));
    const comesSilently = (what: string) =>
      until(`${what} comes silently`, async () => (await worker.evaluate<string[]>('silent')).includes(what));
    await page.close();

    const login = ['CAP REQ :sasl soju.im/webpush draft/read-marker', 'AUTHENTICATE PLAIN'];
    const irc = closedLater(new IrcClient('bob', [...login, `AUTHENTICATE ${btoa(`\0bob\0${secret}`)}`, 'CAP END']));
    await irc.enter(web + 2);
    await irc.until(/ 005 .* VAPID=B[\w-]{86} /);
    const keys = `p256dh=${phone.keys.p256dh};auth=${phone.keys.auth}`;
    const answers = await irc.does(
      `WEBPUSH REGISTER http://${HOST}/phone ${keys}`,
      `WEBPUSH REGISTER https://${HOST}/phone ${keys}`,
    );
    expect(answers.filter((line) => line.includes('WEBPUSH'))).toEqual([
      expect.stringContaining(' FAIL WEBPUSH INVALID_PARAMS REGISTER http://'),
      expect.stringMatching(/^:\S+ WEBPUSH REGISTER https:\S+$/),
    ]);

    // The push service delivers the push, but the gateway is killed before it gets the response. The leader is killed too.
    respond = () => {};
    ann.post('1', 'bob: are you there?');
    const first = 'ann in #lobby: bob: are you there?';
    const second = 'ann in #lobby: and now, @bob?';
    await has('notified', [first]);
    respond = (answer) => answer.writeHead(201).end();
    await Promise.all([cluster.signal('first gateway', 'SIGKILL'), cluster.signal(`server ${leader}`, 'SIGKILL')]);
    ann.post('2', 'not for him');
    ann.post('3', 'and now, @bob?');
    await has('notified', [first, second]);
    await comesSilently(first);
    expect(await worker.evaluate(ON_SCREEN)).toHaveLength(2);
    expect(cluster.logs.get('second gateway')).toContain('sends the pushes');
    await until('the IRC client has the message', () =>
      onPhone.some((line) => / PRIVMSG #lobby :and now, @bob\?$/.test(line)),
    );

    // Bob reads the first message on another device.
    const [, time] = /time=(\S+)/.exec(onPhone[0] ?? '') ?? [];
    irc.send(`MARKREAD #lobby timestamp=${time}`);
    await comesSilently(second);
    await has(ON_SCREEN, ['and now, @bob?']);
    await until('the IRC client is told', () =>
      onPhone.some((line) => line.endsWith(` MARKREAD #lobby timestamp=${time}`)),
    );
    expect(await irc.does(`WEBPUSH UNREGISTER https://${HOST}/phone`)).toContainEqual(
      expect.stringContaining('UNREGISTER'),
    );

    // The remaining notification must link to its message, and must close once the user has read that message.
    const place = await worker.evaluate('registration.getNotifications().then(([{ data }]) => data.link)');
    expect(place).toBe(`synod://lobby/${ann.transcript().at(-1)?.position}`);
    page = await context.newPage();
    await page.goto(`${origin}/#${place}`);
    await page.getByText('and now, @bob?').first().waitFor();
    await has(ON_SCREEN, []);

    // A late duplicate of a push does not bring back a notification that was closed.
    await push(bodies[0] as Buffer);
    await comesSilently('Nothing new: undefined');

    // While the web app is open, it shows the notification itself. When the user then leaves the app, a push for the same message follows,
    // and must not alert the user a second time.
    ann.write(JSON.stringify({ type: 'post', room: '@bob', text: 'psst' }));
    await has('notified', [first, second, 'ann: psst']);
    await has(ON_SCREEN, ['psst']);
    await page.evaluate(`dispatchEvent(new Event('pagehide'))`);
    await comesSilently('ann: psst');
    expect(await worker.evaluate('notified')).toHaveLength(3);
    await worker.evaluate(CLICK);
    await page.getByText('psst', { exact: true }).first().waitFor();

    // Signing a browser out closes its notifications at once, because it will get no further push that could close them.
    await worker.evaluate(`registration.showNotification('', { body: 'unread', data: { room: 'dev', index: 1 } })`);
    await has(ON_SCREEN, ['unread']);
    await enter('/devices unused Chrome on Linux');
    await has(ON_SCREEN, []);
  },
);
