/**
 * Shared setup for the web app's tests: a real browser, and a real cluster with a gateway. With PICTURES=FOLDER, the tests save
 * screenshots.
 */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { CHROMIUM, findProgram, launchBrowser } from '../support/harness/browser';
import { Cluster, type ClusterSettings, synod } from '../support/harness/cluster';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater, testWith } from '../support/harness/programs';
import { until } from '../support/harness/until';
import { expectNoOffences, offences, watchForErrors } from './offences';

export const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };
export const LAPTOP = { viewport: { width: 1440, height: 900 } };
const AXE = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');
const LATENCY_MS = Number(process.env.LATENCY_MS ?? 0);
const SLOW_SOCKETS = readFileSync(path.join(__dirname, 'slow-sockets.js'), 'utf8');
/** Chromium without its user interface, which needs less than half the CPU time. */
const HEADLESS_SHELL = findProgram('chromium-headless-shell');

/** The cluster and ports of the running test. */
export let cluster: Cluster;
export let ports: { readonly irc: number; readonly web: number };
let browser: Browser;
let sharedBrowser: Browser;
let isShared = false;

beforeAll(async () => {
  if (!CHROMIUM) return;
  execFileSync(process.execPath, [path.join(__dirname, '../../scripts/build.js')], { env: {} });
  sharedBrowser = await launchBrowser(HEADLESS_SHELL ?? CHROMIUM);
}, 120_000);
afterAll(() => sharedBrowser?.close());

afterEach(async () => {
  await closeAll();
  if (!isShared) await cluster.stop();
  expectNoOffences();
});

interface Settings extends ClusterSettings {
  readonly programs?: readonly ('irssi' | 'ntfy')[];
  /** Set this to use the full Chromium, because the headless shell cannot show notifications. */
  readonly showsNotifications?: boolean;
  /** Runs before the servers start. It is given the port at which the gateway will serve the web app. */
  readonly configure?: (webPort: number) => Promise<void>;
  /** Runs before the gateway starts. */
  readonly prepare?: () => void;
}

/** Declares a browser test that gets its own cluster and gateway. */
export function testPage(name: string, story: () => Promise<void>, settings: Settings = {}): void {
  const { programs = [] } = settings;
  testWith(['chromium', ...programs], name, async () => {
    browser = settings.showsNotifications ? closedLater(await launchBrowser()) : sharedBrowser;
    await startCluster(settings);
    await story();
  });
}

/** Like `testPage`, for a file or a `describe` block whose tests all use one cluster. `onStarted` runs once, before the first test. */
export function sharedCluster(settings: Settings, onStarted: () => Promise<void>) {
  isShared = true;
  // Start in a hook, which has a timeout of its own, so that a long setup does not use up the time of the first test.
  beforeAll(async () => {
    if (!CHROMIUM) return;
    browser = sharedBrowser;
    await startCluster(settings);
    await onStarted();
  });
  afterAll(() => cluster?.stop());
  return (name: string, story: () => Promise<void>) => testWith(['chromium'], name, story);
}

async function startCluster(settings: Settings): Promise<void> {
  cluster = await Cluster.create({ servers: 1, ...settings });
  cluster.configure(({ limits }) => Object.assign(limits, { textBytes: 65_536 }));
  const web = await freePorts(1);
  await settings.configure?.(web);
  cluster.startAll();
  settings.prepare?.();
  const [irc] = await Promise.all([cluster.startGateway('--web-port', String(web)), cluster.untilServing()]);
  ports = { web, irc };
}

export async function invite(nick: string, ...flags: string[]): Promise<string> {
  const url = `http://127.0.0.1:${ports.web}`;
  const { stdout, stderr, status } = await synod(['invite', nick, '--config', cluster.config, '--url', url, ...flags]);
  if (status !== 0) throw new Error(stderr);
  return stdout.trim();
}

/** Opens a link in a new browser. */
export async function visit(link: string, options: BrowserContextOptions = LAPTOP): Promise<Page> {
  const context = closedLater(await browser.newContext({ reducedMotion: 'reduce', ...options }));
  watchForErrors(context);
  context.on(
    'request',
    (request) => /^http:\/\/(127\.0\.0\.1|localhost):/.test(request.url()) || offences.push(request.url()),
  );
  if (LATENCY_MS > 0) await context.addInitScript(`{ const LATENCY_MS = ${LATENCY_MS}; ${SLOW_SOCKETS} }`);
  const page = await context.newPage();
  await page.goto(link);
  return page;
}

/** Presses the button with this name, in the dialog if one is open. */
export async function press(where: Page | Locator, name: string | RegExp): Promise<void> {
  const button = where.getByRole('button', { name, exact: true });
  const isReachable = 'dialog *, body:not(:has(dialog)) *';
  await button.and(button.page().locator(isReachable)).click();
}

export async function join(page: Page): Promise<Page> {
  await press(page, 'Join');
  return page;
}

export async function enter(link: string, options?: BrowserContextOptions): Promise<Page> {
  const page = await join(await visit(link, options));
  await page.locator('header .members').waitFor();
  return page;
}

const isPhone = (page: Page) => page.viewportSize()?.width === PHONE.viewport.width;

/** Chooses an item from the user's menu at the bottom of the sidebar. */
export async function openSettings(page: Page, name: string): Promise<void> {
  if (isPhone(page)) await press(page, /^Rooms/);
  await press(page, /\sSettings$/);
  await press(page.locator('.menu'), name);
}

/** Returns the link that a dialog shows, and closes all dialogs. */
export async function takeLink(page: Page): Promise<string> {
  const link = await page.getByRole('textbox', { name: 'Link' }).inputValue();
  await press(page, 'Close');
  if (isPhone(page)) await press(page.locator('.drawer'), 'Close');
  await page.locator('dialog').waitFor({ state: 'detached' });
  return link;
}

/** Adds a device in the settings. @returns its sign-in link */
export async function addDevice(page: Page): Promise<string> {
  await openSettings(page, 'Devices');
  await press(page, 'Add a device');
  return takeLink(page);
}

/** Opens the menu of a message: by a long press on a phone, else with the mouse. */
export async function openMenu(message: Locator): Promise<void> {
  const page = message.page();
  if (!isPhone(page)) {
    // The menu button exists only on the message under the mouse. A new message may push that message away from the mouse, so retry.
    await until('the menu', async () => {
      const more = message.getByRole('button', { name: 'More', exact: true });
      await message
        .hover({ timeout: 3000 })
        .then(() => more.click({ timeout: 3000 }))
        .catch(() => {});
      return page.locator('.menu').isVisible();
    });
    return;
  }
  await message.scrollIntoViewIfNeeded();
  const touch = await page.context().newCDPSession(page);
  const { x = 0, y = 0, width = 0, height = 0 } = (await message.boundingBox()) ?? {};
  await touch.send('Input.dispatchTouchEvent', {
    type: 'touchStart',
    touchPoints: [{ x: x + width - 8, y: y + height / 2 }],
  });
  await page.locator('.menu').waitFor();
  await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
}

export async function say(page: Page, text: string, place: '.room' | '.thread' = '.room'): Promise<void> {
  await page.fill(`body:not(:has(dialog)) ${place} textarea`, text);
  await page.click(`${place} [type=submit]`);
}

export const sees = (page: Page, text: string | RegExp, where = '.room .messages') =>
  page.locator(where).getByText(text).first().waitFor();
export const shown = async (page: Page, where = '.room .message .text') =>
  (await page.locator(where).allTextContents()).join('\n');

/**
 * Waits until the web app has saved a text in its offline copy of the messages. This can take a moment, because the app saves messages only
 * after it has learned their retention period.
 */
export function untilSaved(page: Page, text: string): Promise<void> {
  const saveAndRead = `dispatchEvent(new Event('pagehide')), localStorage['last seen 3'] ?? ''`;
  return until('the offline copy', async () => (await page.evaluate<string>(saveAndRead)).includes(text));
}

/** Checks accessibility with axe in both themes, and that nothing is wider than the screen. */
export async function inspect(page: Page, name: string): Promise<void> {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(AXE);
  // The two themes differ only in their colours, so the dark theme is checked only against axe's colour rules.
  for (const [colorScheme, rules] of [
    ['dark', "{ runOnly: ['color-contrast', 'link-in-text-block'] }"],
    ['light', '{}'],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    const { PICTURES } = process.env;
    if (PICTURES) await page.screenshot({ path: path.join(PICTURES, `${name}-${colorScheme}.png`), caret: 'initial' });
    const found = await page.evaluate(
      `axe.run({ ...${rules}, resultTypes: ['violations'] }).then((all) => all.violations.map(({ id, nodes }) => id + nodes[0].html))`,
    );
    expect([name, colorScheme, found]).toEqual([name, colorScheme, []]);
  }
  const tooWide = `[...document.querySelectorAll('html, .app, .bar, .messages, .lists, .cards, dialog > .content')]
    .filter((one) => one.scrollWidth > one.clientWidth + 1).map((one) => one.className || one.tagName)`;
  expect([name, await page.evaluate(tooWide)]).toEqual([name, []]);
  expect(await page.evaluate('innerWidth')).toBe(page.viewportSize()?.width);
}

/**
 * Starts a proxy that simulates a faulty network between browser and gateway. It can silently stop forwarding, as when a laptop sleeps or a
 * phone leaves its Wi-Fi. It can also refuse WebSockets, as some proxies do.
 */
export async function network() {
  const sockets: Socket[] = [];
  let state: 'up' | 'down' | 'silent' | 'no WebSockets' = 'up';
  const server = createServer((near) => {
    sockets.push(near.on('error', () => {}));
    near.once('data', (first) => {
      if (state === 'silent') return;
      if (state === 'down') return void near.destroy();
      if (state === 'no WebSockets' && first.includes('Upgrade: websocket'))
        return void near.end('HTTP/1.1 400 Bad Request\r\n\r\n');
      const far = connect(ports.web, '127.0.0.1');
      sockets.push(far.on('error', () => {}));
      far.write(first);
      near.pipe(far).pipe(near);
    });
  });
  const port = await freePorts(1);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const reset = () => sockets.splice(0).map((socket) => socket.destroy());
  closedLater({ close: () => server.close() && reset() });
  const set = (next: typeof state) => {
    state = next;
    if (state === 'down' || state === 'silent') for (const socket of sockets) socket.unpipe();
  };
  return { url: `http://127.0.0.1:${port}`, set, reset };
}
