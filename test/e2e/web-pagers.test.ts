/** Setting up a pager in the web app, the terminal and the API, with a real ntfy server. */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { ChatWindow } from '../support/harness/chat-window';
import { NTFY_TOKEN, type NtfyEvent, Pushover, startNtfy } from '../support/harness/pager-services';
import { closedLater } from '../support/harness/programs';
import { until } from '../support/harness/until';
import { cluster, enter, inspect, invite, openSettings, PHONE, ports, press, say, sees, testPage } from './browser';

let ntfy: Awaited<ReturnType<typeof startNtfy>>;
let pushover: Pushover;

async function pushoverCodeOf(nick: string): Promise<string> {
  const find = () => pushover.messages.find(({ fields }) => fields.title?.startsWith(`Test page for ${nick}`));
  await until(`the test page of ${nick}`, () => find() !== undefined);
  return find()?.fields.title?.split('code ')[1] as string;
}

async function configure(): Promise<void> {
  ntfy = await startNtfy();
  pushover = await new Pushover().start();
  cluster.configure((written) =>
    Object.assign(written, { pagers: { ntfy: { url: ntfy.url }, pushover: { url: pushover.url } } }),
  );
  for (const [file, secret] of Object.entries({ 'ntfy.token': NTFY_TOKEN, 'pushover.token': Pushover.TOKEN }))
    writeFileSync(path.join(path.dirname(cluster.config), 'keys', file), secret, { mode: 0o600 });
}

/** Waits for the page with this title. @returns the URL of its Acknowledge button */
async function linkOf(events: readonly NtfyEvent[], title: RegExp): Promise<string> {
  const find = () => events.find((event) => title.test(event.title ?? ''));
  await until(`a page with the title ${title}`, () => find() !== undefined);
  return find()?.actions?.[0]?.url as string;
}

/** A script that presses the Acknowledge button of a pushed page. It opens no tab, so only the page's link can acknowledge. */
const pressAcknowledge = (pagePath: string) => `registration
  .showNotification('Urgent', { data: { tag: 'page', pagePath: '${pagePath}' } })
  .then(() => registration.getNotifications())
  .then(([notification]) => {
    clients.openWindow = NotificationEvent.prototype.waitUntil = () => {};
    dispatchEvent(new NotificationEvent('notificationclick', { notification, action: 'acknowledge' }));
  })`;

testPage(
  'a person sets up a pager in each client and sees its state change, and a notification acknowledges a page without a tab',
  async () => {
    const ann = await enter(await invite('ann'), PHONE);
    await openSettings(ann, 'Notifications');
    await ann.getByLabel('Pushover: your user key').fill('x'.repeat(30));
    await inspect(ann, 'pager-offers');
    await press(ann, 'Set up: Pushover');
    await sees(ann, /^Failing: .*not a valid user key/, 'dialog');
    await press(ann, 'Set up: ntfy');
    await sees(ann, 'Waiting for you to confirm', 'dialog');
    const topic = await ann.getByLabel('Your topic', { exact: true }).inputValue();
    expect(topic).toMatch(/^synod-[0-9a-f]{32}$/);
    const subscribe = await ann.getByRole('link', { name: 'Subscribe on this device' }).getAttribute('href');
    expect(subscribe).toBe(`ntfy://${new URL(ntfy.url).host}/${topic}?secure=false`);
    await ann.getByRole('img', { name: 'QR code of the link' }).scrollIntoViewIfNeeded();
    await inspect(ann, 'pager-unconfirmed');
    await press(ann, 'Remove: Pushover');

    // The link is opened in the browser that runs the service worker, which must leave it to the gateway.
    const pages = await ntfy.subscribe(topic);
    const context = ann.context();
    const worker = context.serviceWorkers()[0] ?? (await context.waitForEvent('serviceworker'));
    const linkPage = await context.newPage();
    const testLink = await linkOf(pages, /^Test page for ann/);
    const response = await linkPage.goto(testLink);
    expect([response?.fromServiceWorker(), response?.headers()['cache-control']]).toEqual([false, 'no-store']);
    await inspect(linkPage, 'page-link');
    await press(linkPage, 'Acknowledge');
    await sees(linkPage, 'Acknowledged', 'h1');
    await inspect(linkPage, 'page-link-done');
    await linkPage.goto(testLink.slice(0, -4));
    await inspect(linkPage, 'page-link-invalid');
    await linkPage.close();
    await sees(ann, 'Ready', 'dialog');
    await inspect(ann, 'pager-ready');
    await ann.getByLabel('Pushover: your user key').fill(Pushover.USER);
    await press(ann, 'Set up: Pushover');
    await ann.getByLabel('Pushover: code from the test page').fill(await pushoverCodeOf('ann'));
    await inspect(ann, 'pager-code');
    await press(ann, 'Confirm: Pushover');
    await ann.getByLabel('Pushover: code from the test page').waitFor({ state: 'detached' });

    const bobsLink = await invite('bob');
    const window = new ChatWindow({ config: cluster.config, folder: cluster.folder, nick: 'bob', flags: [bobsLink] });
    closedLater({ close: () => window.dispose() });
    await window.until(/bob has joined/);
    window.say('/pager ntfy');
    await window.until(/ntfy: Waiting for you.*\n.*█/);
    const bobsTopic = await window.until(/(synod-[0-9a-f]{32})/);
    await fetch(await linkOf(await ntfy.subscribe(bobsTopic), /^Test page for bob/), { method: 'POST' });
    await window.until(/ntfy: Ready/);

    const eve = await enter(await invite('eve'));
    await context.grantPermissions(['notifications']);
    await ann.close();
    await say(eve, '/urgent @ann the disk is full');
    await worker.evaluate(pressAcknowledge((await linkOf(pages, /the disk is full/)).split('/').slice(-2).join('/')));
    await sees(eve, /acknowledged by ann/);

    const script = cluster.client('tom', await invite('tom'));
    await script.joined();
    script.write(JSON.stringify({ type: 'set-pager', id: 'pager', service: 'ntfy' }));
    const listed = await script.until(({ type, id }) => type === 'answer' && id === 'pager', 'the list of pagers');
    expect(listed.rows).toContainEqual(
      expect.objectContaining({ subscribeUrl: expect.stringMatching(/synod-\w{32}/) }),
    );

    script.write(JSON.stringify({ type: 'command', text: '/devices token --full' }));
    const { token } = await script.until(({ type }) => type === 'invited', 'a token');
    const callApi = async (command: string, body: object, key?: string) => {
      const headers = { authorization: `Bearer ${token}`, ...(key && { 'idempotency-key': key }) };
      const url = `http://127.0.0.1:${ports.web}/api/${command}`;
      const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
      return (await answer.json()) as { position: number; address: string };
    };
    const setPager = (body: object, key?: string) => callApi('set-pager', body, key);
    const first = await setPager({ service: 'ntfy' }, 'key');
    const { position, address } = first;
    expect(first).toMatchObject({ serverUrl: ntfy.url, subscribeUrl: expect.stringContaining(address) });
    expect(await setPager({ service: 'ntfy' }, 'key')).toMatchObject({ position, address, serverUrl: ntfy.url });
    expect((await setPager({ service: 'ntfy' })).address).not.toBe(address);
    // A late retry still names its own topic, and does not bring back the pager that was replaced.
    expect(await setPager({ service: 'ntfy' }, 'key')).toEqual({ position, address });
    expect(await setPager({ service: 'pushover' })).toMatchObject({ status: 422 });
    expect(await setPager({ service: 'pushover', address: ` ${Pushover.USER}\n` })).toMatchObject({
      service: 'pushover',
      address: Pushover.USER,
      awaitsCode: true,
    });
    expect(await callApi('confirm-pager', { code: await pushoverCodeOf('tom') })).toEqual({
      position: expect.any(Number),
    });
  },
  { closed: true, showsNotifications: true, programs: ['ntfy'], configure },
);
