/** Measures the web app in Chromium: the time from a user's action until its result is on screen, on the browser's own clock. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { figure } from '../../test/support/harness/figures';
import { startChromium } from '../hosts/browsers';
import { submit, type Terminal } from '../hosts/clients';
import { CHAT_URL, until } from '../hosts/install';
import type { Figures, Row } from './rows';
import { slowestDuring } from './timing';

const OLD_MESSAGES = 120;
const POSTS = 5;
const FILE_BYTES = 10_000_000;
/** Long enough for the web app to save its copy of the messages. */
const SAVE_MS = 5000;
/** Lets the machine finish one step before the next is timed. */
const PAUSE_MS = 1000;
/** The interval between the posts of each user during a file transfer. */
const POST_EVERY_MS = 1000;
const MESSAGE = '.room article.message';

/** A script that runs before the page's own. It defines `shown`, which waits for a text and returns the time since loading began. */
const WATCH = `
  window.shown = (selector, text) => new Promise((resolve) => {
    const look = () => {
      if (![...document.querySelectorAll(selector)].some((one) => one.textContent.includes(text))) return;
      resolve(performance.now());
      observer.disconnect();
    };
    const observer = new MutationObserver(look);
    observer.observe(document, { childList: true, subtree: true, characterData: true, attributes: true });
    look();
  });
  window.firstShown = Promise.all([shown('.room article', 'an old message'), shown('${MESSAGE}', 'the newest message')]);
  window.sockets = [];
  window.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args);
      sockets.push(this);
      this.addEventListener('message', (event) => this.isDead && event.stopImmediatePropagation());
    }
    send(data) {
      if (!this.isDead) super.send(data);
    }
  };`;

export async function measureWebApp(bystander: Terminal, wants: (...rows: Row[]) => boolean): Promise<Figures> {
  let lastId = 0;
  /** Posts a message as a second user, who is not using the measured browser. @returns how long the confirmation took */
  const say = async (text: string) => {
    const id = ++lastId;
    const sentMs = Date.now();
    bystander.send(id, text);
    return (await until("the bystander's post", () => bystander.doneMs.get(id))) - sentMs;
  };
  await Promise.all(Array.from({ length: OLD_MESSAGES }, (_, at) => say(`an old message, number ${at}`)));

  let page = await open(await bystander.invite('bob'));
  await page.click('.ending button');
  await page.evaluate(`shown('${MESSAGE}', 'an old message').then(() => navigator.serviceWorker.ready).then(() => {})`);
  const figures: Figures = {};
  if (wants('start', 'saved')) {
    await sleep(SAVE_MS);
    await page.context().close();
    await say('the newest message');
    page = await open(CHAT_URL);
    [figures.saved, figures.start] = await page.evaluate<[number, number]>('firstShown');
  }
  await sleep(PAUSE_MS);
  const post = (text = `post ${++lastId}.`) => timeUntilShown(page, submit(text), MESSAGE, text);
  if (wants('post')) {
    const times: number[] = [];
    while (times.length < POSTS) times.push(await post());
    figures.post = figure(times).median;
  }
  if (wants('wake')) {
    // Simulate sleep: the connections die without the browser noticing. On waking, the device reports that it is online.
    await page.evaluate('for (const socket of sockets) socket.isDead = true');
    await say('written during the sleep');
    figures.wake = await timeUntilShown(page, `dispatchEvent(new Event('online'))`, MESSAGE, 'during the sleep');
  }
  if (wants('upload', 'download', 'others', 'own')) Object.assign(figures, await measureFiles(page, say, post));
  await page.context().close();
  return figures;
}

/** Starts a new browser, so that no connection is open yet. */
async function open(url: string): Promise<Page> {
  const page = await startChromium(path.resolve('homes', 'browser'));
  await page.addInitScript(WATCH);
  await sleep(PAUSE_MS);
  await page.goto(url, { waitUntil: 'commit' });
  return page;
}

function timeUntilShown(page: Page, action: string, selector: string, text: string): Promise<number> {
  return page.evaluate(`(async (startMs) => {
    ${action};
    return (await shown('${selector}', '${text}')) - startMs;
  })(performance.now())`);
}

async function measureFiles(page: Page, say: (text: string) => Promise<number>, post: () => Promise<number>) {
  const file = { name: 'large.bin', mimeType: 'application/octet-stream', buffer: randomBytes(FILE_BYTES) };
  await page.setInputFiles('.room [type=file]', file);
  await sleep(PAUSE_MS);
  const upload = timeUntilShown(page, submit(''), `${MESSAGE} .file`, file.name);
  const download = upload.then(() =>
    page.evaluate<number>(`(async (startMs) => {
      const { size } = await (await fetch(document.querySelector('a.file').href)).blob();
      if (size !== ${FILE_BYTES}) throw new Error('the download has ' + size + ' bytes');
      return performance.now() - startMs;
    })(performance.now())`),
  );
  const [own, others] = await Promise.all([
    slowestDuring(upload, POST_EVERY_MS, post),
    slowestDuring(download, POST_EVERY_MS, () => say('meanwhile')),
  ]);
  return { upload: await upload, download: await download, own, others };
}
