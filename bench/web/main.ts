/**
 * `npm run bench:web`: measures the web app's download size, its startup time on a slow phone, and its performance during a flood of
 * messages and with a long history.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { synod } from '../../src/cli/common/supervise';
import { readOrMakeIdentity } from '../../src/config/keys/identity';
import { keyText } from '../../src/lib/signer';
import { launchBrowser } from '../../test/support/harness/browser';
import { endWith } from '../../test/support/harness/command';
import { quantile } from '../../test/support/harness/figures';
import { firstLoadBytes, WEB_APP } from '../../test/support/harness/first-load';
import { freePorts } from '../../test/support/harness/ports';
import { BenchCluster } from '../lib/cluster';

const SLOWER = 6;
const STARTS = 5;
const MANY_ROOMS = 256;
const UNREAD_PER_ROOM = 20;
const HISTORY_MESSAGES = 20_000;
const MESSAGES_A_MINUTE = 5000;
/** A script that clicks "Join" at once. It records when the input and the messages first appear, and how long key presses wait. */
const WATCH = `window.seen = { waits: [] };
  new MutationObserver(() => {
    document.querySelector('.ending button')?.click();
    if (!seen.input && document.querySelector('textarea')) seen.input = performance.now();
    if (!seen.messages && document.querySelector('.message')) seen.messages = performance.now();
  }).observe(document, { childList: true, subtree: true });
  addEventListener('keydown', ({ timeStamp }) => seen.waits.push(performance.now() - timeStamp));`;

/** When the input field and the messages first appeared, in milliseconds since navigation began. */
type Start = Readonly<Record<'input' | 'messages', number>>;

const print = (text: string) => process.stdout.write(`${text}\n`);
const rounded = (all: readonly number[], share: number) =>
  quantile(
    all.toSorted((a, b) => a - b),
    share,
  ).toFixed(0);

endWith(run());

async function run(): Promise<void> {
  const all = readdirSync(WEB_APP).filter((name) => name.endsWith('.br'));
  print(`first load: ${firstLoadBytes('br')} bytes with Brotli, ${firstLoadBytes('gzip')} with gzip`);
  print(
    `with all that is loaded later: ${all.reduce((sum, name) => sum + statSync(path.join(WEB_APP, name)).size, 0)} with Brotli`,
  );
  const browser = await launchBrowser();
  const cluster = await BenchCluster.create({ servers: 3, storage: 'disk' });
  const { file } = cluster.config;
  cluster.configure(({ people }) => {
    people.firstAdmin = keyText(readOrMakeIdentity(`${file}.pem`).key);
  });
  await cluster.serve();
  const port = await freePorts(1);
  const flags = ['--config', file, '--identity', `${file}.pem`];
  cluster.start('gateway', ['gateway', '--port', '0', '--web-port', String(port)]);
  try {
    const writer = cluster.client('writer', () => {});
    let messages = 0;
    const post = () =>
      writer.post({
        type: 'say',
        room: 'lobby',
        kind: 'message',
        text: `line ${++messages}.`.padEnd(100, ' and so on'),
      });
    writer.post({ type: 'join', room: 'lobby' });
    while (messages < HISTORY_MESSAGES) post();
    while (writer.state.unconfirmed > 0) await sleep(1000);
    let readers = 0;
    const link = () => {
      const [program, ...args] = synod(['invite', `reader${++readers}`, '--url', `http://127.0.0.1:${port}`, ...flags]);
      return execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
    };
    await measureRooms(browser, link, writer);
    if (process.argv.includes('--rooms')) return;
    for (const slower of [1, SLOWER]) await measureStart(browser, link, slower);
    await measureHistory(browser, link);
    await measureFlood(browser, link, post);
  } finally {
    await cluster.signal('gateway', 'SIGTERM');
    await browser.close();
    await cluster.stop();
  }
}

/** Opens the web app in a browser with an empty cache. */
async function open(browser: Browser, link: () => string, slower: number, viewport = { width: 390, height: 844 }) {
  const address = link();
  const page = await browser.newPage({ viewport });
  const devTools = await page.context().newCDPSession(page);
  await page.addInitScript(WATCH);
  // Wait until the browser's own processes have started.
  await sleep(2000);
  await devTools.send('Emulation.setCPUThrottlingRate', { rate: slower });
  await page.goto(address, { waitUntil: 'commit' });
  await untilMessages(page);
  return { page, devTools };
}

/** Waits until the page shows messages. Polls rarely, because each poll takes CPU time from the page being measured. */
async function untilMessages(page: Page): Promise<void> {
  do await sleep(2000);
  while (!(await page.evaluate('seen.messages')));
}

async function measureStart(browser: Browser, link: () => string, slower: number): Promise<void> {
  const visits = { first: [] as Start[], next: [] as Start[] };
  while (visits.first.length < STARTS) {
    const { page } = await open(browser, link, slower);
    visits.first.push(await page.evaluate('seen'));
    await page.reload({ waitUntil: 'commit' });
    await untilMessages(page);
    visits.next.push(await page.evaluate('seen'));
    await page.close();
  }
  for (const [visit, starts] of Object.entries(visits)) {
    const after = (what: keyof Start) =>
      `after ${rounded(
        starts.map((start) => start[what]),
        0.5,
      )} ms`;
    print(`${visit} visit, CPU slowed ${slower} times: one can write ${after('input')}, and read ${after('messages')}`);
  }
}

/**
 * Compares the web app's startup time for a user in few rooms and for a user in many. The two are measured alternately, so that a busy
 * machine slows both equally.
 */
async function measureRooms(browser: Browser, link: () => string, writer: ReturnType<BenchCluster['client']>) {
  const rooms = Array.from({ length: MANY_ROOMS - 1 }, (_, at) => `room${at}`);
  const written = async () => {
    while (writer.state.unconfirmed > 0) await sleep(100);
  };
  for (const room of rooms) writer.post({ type: 'join', room, create: true });
  await written();
  const readers = [];
  for (const count of [3, MANY_ROOMS]) {
    const { page } = await open(browser, link, 1, { width: 1440, height: 900 });
    await page.evaluate(`for (const room of ${JSON.stringify(rooms.slice(0, count - 1))}) {
      const input = Object.assign(document.querySelector('textarea'), { value: '/join ' + room });
      input.dispatchEvent(new Event('input'));
      input.form.requestSubmit();
    }`);
    await page
      .locator('nav li')
      .nth(count - 1)
      .waitFor();
    await page.click('nav li:has-text("lobby")');
    readers.push({ count, page, url: page.url(), times: [] as number[] });
    await page.goto('about:blank');
  }
  for (const room of rooms)
    for (let at = 0; at < UNREAD_PER_ROOM; at += 1) writer.post({ type: 'say', room, kind: 'message', text: 'news' });
  await written();
  for (let start = 0; start < 2 * STARTS; start += 1) {
    for (const { count, page, url, times } of readers) {
      await page.goto(url, { waitUntil: 'commit' });
      await untilMessages(page);
      times.push(await page.evaluate('seen.messages'));
      await page
        .locator('nav li .count')
        .nth(count - 2)
        .waitFor();
      await page.goto('about:blank');
    }
  }
  for (const { count, page, times } of readers) {
    print(`in ${count} rooms: one can read after ${rounded(times, 0.5)} ms (${times.map(Math.round).join(', ')})`);
    await page.close();
  }
}

async function measureHistory(browser: Browser, link: () => string): Promise<void> {
  const { page, devTools } = await open(browser, link, 1, { width: 1440, height: 900 });
  const scrollUp = `{ const pane = document.querySelector('.messages'); pane.scrollTop = 0; pane.textContent.includes('line 1.') }`;
  while (!(await page.evaluate(scrollUp))) await sleep(20);
  await devTools.send('HeapProfiler.collectGarbage');
  const { usedSize, embedderHeapUsedSize } = await devTools.send('Runtime.getHeapUsage');
  print(
    `scrolled back ${HISTORY_MESSAGES} messages: ${((usedSize + embedderHeapUsedSize) / 1e6).toFixed(0)} MB for scripts and the document`,
  );
  await page.close();
}

async function measureFlood(browser: Browser, link: () => string, post: () => void): Promise<void> {
  const { page } = await open(browser, link, SLOWER);
  const flood = setInterval(post, 60_000 / MESSAGES_A_MINUTE);
  const typed = 'the quick brown fox '.repeat(10);
  await page.keyboard.type(typed, { delay: 80 });
  clearInterval(flood);
  const result = (await page.inputValue('textarea')) === typed ? 'none was dropped' : 'SOME WERE DROPPED';
  const waits = await page.evaluate<number[]>('seen.waits');
  print(
    `${MESSAGES_A_MINUTE} messages a minute, CPU slowed ${SLOWER} times: of ${typed.length} keys ${result}; they wait p50 ${rounded(waits, 0.5)} ms, p99 ${rounded(waits, 0.99)} ms`,
  );
}
