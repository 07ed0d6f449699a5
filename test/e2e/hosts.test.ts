/** Tests that clients move to another host when theirs stops responding. Several addresses of one cluster stand in for the hosts. */

import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Page } from 'playwright-core';
import { synod } from '../support/harness/cluster';
import { until } from '../support/harness/until';
import { cluster, enter, invite, network, ports, say, sees, testPage } from './browser';
import { offences } from './offences';

const PICTURE = '.room figure img';
const ICON = path.join(__dirname, '../../src/web/static/icon.png');
let own: Awaited<ReturnType<typeof network>>;
let other: typeof own;

const hasWorker = (page: Page) => until('a worker', () => page.evaluate('!!navigator.serviceWorker.controller'));

async function configure(): Promise<void> {
  [own, other] = [await network(), await network()];
  cluster.configure((config) => {
    config.url = own.url;
    for (const balancer of config.balancers ?? []) balancer.url = balancer.id === 1 ? own.url : other.url;
  });
}

testPage(
  "when a browser's host stops responding, open and new tabs continue at another host, and files load",
  async () => {
    const ann = cluster.client('ann');
    await ann.joined();
    const writer = await enter(await invite('bob', '--url', own.url));
    const reader = await enter(await invite('carol', '--url', own.url));
    for (const page of [writer, reader]) await hasWorker(page);

    own.set('silent');
    await say(writer, 'from an open tab');
    await sees(reader, 'from an open tab', '.message');
    const opened = await writer.context().newPage();
    await opened.goto(own.url);
    await opened.locator('header .members').waitFor();
    await opened.locator('[type=file]').setInputFiles(ICON);
    await opened.getByRole('img', { name: 'Preview' }).waitFor();
    await say(opened, 'from a new tab');
    await reader.locator(PICTURE).waitFor();
    await reader.evaluate(`document.querySelector('${PICTURE}').decode()`);
    await reader.click(PICTURE);
    const [download] = await Promise.all([reader.waitForEvent('download'), reader.getByLabel('Download').click()]);
    expect(readFileSync(await download.path()).equals(readFileSync(ICON))).toBe(true);
    expect(ann.transcript().map(({ text }) => text)).toEqual(['from an open tab', 'from a new tab']);
  },
  { balancers: 2, configure },
);

testPage(
  'a tab that was opened before a host was added can fail over to that host',
  async () => {
    await cluster.client('ann').joined();
    const page = await enter(await invite('bob', '--url', own.url));
    await hasWorker(page);
    cluster.configure(({ balancer }) => Object.assign(balancer ?? {}, { url: other.url }));
    await cluster.signal('balancer', 'SIGTERM');
    cluster.startBalancer(1);
    await cluster.restartGateway('SIGTERM', () => cluster.untilServing());
    await until('the tab knows the host', () => page.evaluate(`localStorage.gateways.includes('${other.url}')`));

    own.set('silent');
    await say(page, 'from an old tab');
    await sees(page, 'from an old tab', '.message');
    expect(offences.splice(0).filter((text) => !text.includes('connect-src'))).toEqual([]);
  },
  { configure },
);

testPage(
  "a terminal that cannot reach a balancer connects through the chat's URL and learns the balancers' addresses; /readyz reports each host's health",
  async () => {
    await cluster.client('ann').joined();
    const key = JSON.parse(readFileSync(path.join(cluster.folder, 'keys/client.key'), 'utf8'));
    const file = path.join(cluster.folder, 'outdated.key');
    const balancer = { address: 'tcp://127.0.0.1:1', publicKey: key.balancer.publicKey };
    writeFileSync(file, JSON.stringify({ ...key, balancer, url: own.url }), { mode: 0o600 });
    const env = { ...process.env, XDG_STATE_HOME: path.join(cluster.folder, 'state') };
    const post = (nick: string) => synod(['post', '--key', file, '--nick', nick, 'hello'], '', env);
    expect(await post('ann')).toMatchObject({ status: 0 });

    for (const host of [own, other]) host.set('silent');
    expect(await post('ann')).toMatchObject({ status: 0 });

    const readiness = async () => (await fetch(`http://127.0.0.1:${ports.web}/readyz`)).status;
    expect(await readiness()).toBe(200);
    await cluster.signal('server 1', 'SIGKILL');
    await until('the gateway is not ready', async () => (await readiness()) === 503);
  },
  { balancers: 2, configure },
);
