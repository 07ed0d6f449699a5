/**
 * Makes the pictures of the web app in docs/screens. A scripted team chats on a temporary cluster, and one member's
 * browser is captured. The pictures use the fonts that are installed; the committed ones used Inter and Noto Color
 * Emoji.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { busyDay } from '../test/e2e/busy-day';
import { addPagerService, busyNight } from '../test/e2e/busy-night';
import { launchBrowser } from '../test/support/harness/browser';
import { Cluster } from '../test/support/harness/cluster';
import type { JsonClient } from '../test/support/harness/json-client';
import { freePorts } from '../test/support/harness/ports';
import { closeAll } from '../test/support/harness/programs';

const SIZES = {
  web: { viewport: { width: 1440, height: 900 } },
  phone: { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true, deviceScaleFactor: 2 },
};
type Size = (typeof SIZES)[keyof typeof SIZES];
const MINUTE_MS = 60_000;
/** How long to wait after changing the cluster's clock, until new messages get the changed time. */
const CLOCK_MS = 2000;
const OTHERS = ['ada', 'jonas', 'priya', 'tomas', 'lena'];
/** The room of the busy night whose alerts page Maya. */
const ALERTS_ROOM = 'shop';

/**
 * A step of the conversation: who enters which text in which room (by default #launch), or a number, which sets the
 * clock to that many minutes ago.
 */
type Step = readonly [nick: string, text: string, room?: string] | number;

const BEFORE_PICTURE: readonly Step[] = [
  ['maya', '/topic Version 2 goes out on Thursday'],
  ['ada', 'The checklist is done, but for the slow search. Who has time for it tomorrow?'],
  ['maya', 'I have. I suspect the index.'],
  48,
  ['maya', 'Found it: we sorted **all** results before taking the first page.'],
];
const AFTER_PICTURE: readonly Step[] = [
  ['ada', '/react tada'],
  ['jonas', '/react tada'],
  ['tomas', '/react tada'],
  ['priya', '/react rocket'],
  ['maya', '/react rocket'],
  31,
  ['jonas', 'Then we can drop the cache, too:\n```ts\nconst page = await index.search(words, { limit: 20 });\n```'],
  ['priya', '/react +1'],
  17,
  ['priya', '/reply #5 Staging has run without it for an hour. No alarms.'],
  ['tomas', '/reply #5 That frees 2 GB on each host.'],
  ['tomas', 'Lunch at the noodle place?', 'lobby'],
  ['lena', 'Count me in', 'lobby'],
  ['lena', 'New icons are up for review', 'design'],
  3,
  ['ada', '@maya lovely work. Will you write two lines for the release notes?'],
  ['ada', 'No hurry, tonight is fine.'],
  ['jonas', 'Do you have a minute later?', '@maya'],
];

const CHART = `<svg viewBox="0 0 440 170" width="440" style="display: block; background: #f7f8fc; font: 11px system-ui" fill="#585e70">
  <text x="18" y="26" font-size="13" font-weight="600" fill="#1a1d29">Search, slowest 1 % in ms</text>
  ${[0, 400, 800].map((ms) => `<text x="40" y="${152 - ms / 8}" text-anchor="end">${ms}</text><path d="M48 ${148 - ms / 8}H422" stroke="#dfe2ec"/>`).join('')}
  ${[690, 740, 705, 780, 750, 815, 770, 730, 790, 760, 120, 85, 90, 75, 80, 70, 78]
    .map(
      (ms, at) =>
        `<path d="M${61 + 21.8 * at} 148v-${ms / 8}" stroke-width="15" stroke="${ms > 200 ? '#7f82e8' : '#25a861'}"/>`,
    )
    .join('')}
</svg>`;

export async function shootWebApp(folder: string): Promise<void> {
  const [cluster, browser] = await Promise.all([Cluster.create({ servers: 1 }), launchBrowser()]);
  try {
    await shootInbox(browser, folder);
    await shootOnCall(browser, folder);
    const visit = await livedIn(cluster, browser);
    for (const [name, size] of Object.entries(SIZES)) {
      const page = await visit(size);
      if (name === 'web') await page.locator('.replies').dispatchEvent('click');
      await page.locator('.hljs-keyword').first().waitFor();
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        const file = `${name}-${colorScheme}.webp`;
        writeFileSync(path.join(folder, file), await pictureOf(page));
        process.stdout.write(`docs/screens/${file}\n`);
      }
    }
  } finally {
    await browser.close();
    await cluster.stop();
  }
}

/** Takes the picture of the inbox, as the user Maya sees it after being away for a busy day. */
async function shootInbox(browser: Browser, folder: string): Promise<void> {
  const cluster = await Cluster.create({ servers: 1 });
  try {
    cluster.startAll();
    const port = await freePorts(1);
    await Promise.all([cluster.untilServing(), cluster.startGateway('--web-port', String(port))]);
    const page = await openRoom(browser, port, (await busyDay(cluster)).maya, SIZES.web);
    await page.getByRole('button', { name: 'Inbox' }).dispatchEvent('click');
    for (const part of ['.card', '.new']) await page.locator(part).first().waitFor();
    writeFileSync(path.join(folder, 'web-inbox.webp'), await pictureOf(page));
    await page.close();
  } finally {
    await cluster.stop();
  }
}

/** Takes the picture of the On call screen, as Maya sees it when she is paged during a bad night. */
async function shootOnCall(browser: Browser, folder: string): Promise<void> {
  const cluster = await Cluster.create({ servers: 1 });
  try {
    await addPagerService(cluster);
    cluster.fastClock(1, false)(-4 * MINUTE_MS);
    cluster.startAll();
    const port = await freePorts(1);
    await Promise.all([cluster.untilServing(), cluster.startGateway('--web-port', String(port))]);
    const page = await openRoom(browser, port, (await busyNight(cluster, port)).maya, SIZES.web, ALERTS_ROOM);
    await page.getByRole('button', { name: /^On call/ }).dispatchEvent('click');
    await page.locator('.weeks').first().waitFor();
    writeFileSync(path.join(folder, 'web-on-call.webp'), await pictureOf(page));
    await page.close();
  } finally {
    await closeAll();
    await cluster.stop();
  }
}

/** Opens a room on a new device of Maya. */
async function openRoom(browser: Browser, port: number, maya: JsonClient, size: Size, room = 'launch'): Promise<Page> {
  // Create a recovery code first, so that the banner that offers a passkey is not in the picture.
  await maya.command('/devices recovery');
  const { hash } = new URL(String((await maya.command('/devices add')).link));
  // Choose a time zone in which it is now late morning, so that the times in the picture look like a working day.
  const hours = ((new Date().getUTCHours() + 1) % 24) - 12;
  const page = await browser.newPage({ ...size, timezoneId: `Etc/GMT${hours < 0 ? '' : '+'}${hours}` });
  await page.goto(`http://127.0.0.1:${port}/${hash}&room=${room}`);
  const press = (name: string) => page.getByRole('button', { name, exact: true }).dispatchEvent('click');
  await press('Join');
  // A room with firing alerts does not show the banner that offers notifications.
  if (room !== ALERTS_ROOM) await press('Not now');
  await page.locator('.message').first().waitFor();
  return page;
}

/** Takes a screenshot as WebP, which is a third of the size of PNG. The browser converts it, as Playwright cannot. */
async function pictureOf(page: Page): Promise<Buffer> {
  const png = (await page.screenshot()).toString('base64');
  const webp = await page.evaluate<string>(`(async () => {
    const picture = await createImageBitmap(new Blob([Uint8Array.from(atob('${png}'), (one) => one.charCodeAt(0))]));
    const canvas = Object.assign(document.createElement('canvas'), { width: picture.width, height: picture.height });
    canvas.getContext('2d').drawImage(picture, 0, 0);
    return canvas.toDataURL('image/webp', 0.92);
  })()`);
  return Buffer.from(webp.split(',')[1] ?? '', 'base64');
}

/**
 * Starts the cluster and plays the team's conversation. Returns a function that opens #launch in a new browser as Maya.
 */
export async function livedIn(cluster: Cluster, browser: Browser) {
  const setClock = cluster.fastClock(1, false);
  setClock(-18 * 60 * MINUTE_MS);
  cluster.startAll();
  await cluster.untilServing();
  const port = await freePorts(1);
  await cluster.startGateway('--web-port', String(port));
  const team = new Map<string, JsonClient>();
  for (const nick of ['maya', ...OTHERS]) {
    const client = cluster.client(nick);
    team.set(nick, client);
    await client.joined();
    for (const room of ['launch', 'design', 'on-call'])
      await client.command(`/${nick === 'maya' ? 'create' : 'join'} ${room}`);
  }
  const maya = team.get('maya') as JsonClient;
  // Create a recovery code, so that Maya's browser does not show the banner that offers one.
  await maya.command('/devices recovery');
  await maya.command('/private on', 'on-call');
  await maya.command('/msg priya Thanks for the review!');
  const talk = async (steps: readonly Step[]) => {
    for (const step of steps) {
      if (typeof step === 'number') setClock(-step * MINUTE_MS);
      await (typeof step === 'number' ? sleep(CLOCK_MS) : team.get(step[0])?.command(step[1], step[2] ?? 'launch'));
    }
  };
  const visit = (size: Size) => openRoom(browser, port, maya, size);
  await talk(BEFORE_PICTURE);
  const chart = await browser.newPage({ deviceScaleFactor: 2 });
  await chart.setContent(CHART);
  const page = await visit(SIZES.web);
  const buffer = await chart.locator('svg').screenshot();
  await page.setInputFiles('[type=file]', { name: 'search.png', mimeType: 'image/png', buffer });
  await page.click('[type=submit]');
  await page.locator('.picture').waitFor();
  await Promise.all([page.close(), chart.close()]);
  await talk([...AFTER_PICTURE, 0]);
  return visit;
}
