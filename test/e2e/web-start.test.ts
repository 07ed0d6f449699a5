/** How the web app starts from its cache, and how many round trips it then needs (ADR 76). */
import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { Page } from 'playwright-core';
import { WebSocket, WebSocketServer } from 'ws';
import type { JsonClient } from '../support/harness/json-client';
import { freePorts } from '../support/harness/ports';
import { closedLater } from '../support/harness/programs';
import { until } from '../support/harness/until';
import { cluster, enter, invite, ports, say, sees, sharedCluster, shown, untilSaved } from './browser';
import { Gate } from './gate';

/** The round trips for TCP, TLS and the upgrade to a WebSocket. */
const CONNECTING = 3;
const OUTBOXES = `Object.keys(localStorage).filter((key) => key.startsWith('outbox'))`;

let ann: JsonClient;
let people = 0;
const testPage = sharedCluster({}, async () => {
  ann = cluster.client('ann');
  await ann.joined();
});

const framesOf = (line: unknown) =>
  String(line)
    .split(' ')
    .map((part) => Buffer.from(part, 'base64'));

/** Returns a handler that forwards requests to the gateway, and passes the returned page through `change`. */
function forward(change = (page: string) => page): RequestListener {
  return async ({ url }, response) => {
    const answer = await fetch(`http://127.0.0.1:${ports.web}${url}`);
    const body = url === '/' ? change(await answer.text()) : Buffer.from(await answer.arrayBuffer());
    response.writeHead(answer.status, { 'content-type': answer.headers.get('content-type') ?? '' }).end(body);
  };
}

/**
 * Sets up a user who has used the web app before and has closed the tab. The test controls the proxy in front of the gateway.
 * @param unsent the text of a last message that never reached the gateway. If it is given, the web app resumes its old session on the next
 * start
 */
async function returningUser(unsent?: string) {
  const proxy = { onRequest: forward(), gate: new Gate() };
  proxy.gate.open();
  const server = createServer((request, response) => proxy.onRequest(request, response));
  const sockets = new WebSocketServer({ server }).on('connection', (near, { url }) => {
    // A client that waits long for an answer opens a second connection. Ignore that connection, because on a slow machine the client would
    // switch to it, which would add round trips to the count.
    if (!url?.endsWith('first=hello')) return void near.on('error', () => {});
    const { gate } = proxy;
    const far = new WebSocket(`ws://127.0.0.1:${ports.web}${url}`, 'synod').on('error', () => {});
    near.on('message', (line) => gate.onSent(framesOf(line), () => far.send(String(line))));
    far.on('message', (line) => {
      gate.onReceived(framesOf(line));
      // When the test replaces `proxy.gate`, sockets opened earlier stop receiving. This simulates connections that died while the device
      // slept.
      if (gate === proxy.gate) near.send(String(line));
    });
    near.on('error', () => {}).on('close', () => far.terminate());
  });
  const url = `http://127.0.0.1:${await freePorts(1)}/`;
  await once(server.listen(Number(new URL(url).port), '127.0.0.1'), 'listening');
  closedLater({
    close: () => {
      for (const socket of sockets.clients) socket.terminate();
      server.close().closeAllConnections();
    },
  });
  people += 1;
  const page = await enter(await invite(`bob${people}`, '--url', url));
  await post(`saved ${people}`);
  await sees(page, `saved ${people}`);
  await until('a worker', () => page.evaluate('!!navigator.serviceWorker.controller'));
  await untilSaved(page, `saved ${people}`);
  let outboxes = {};
  if (unsent) {
    proxy.gate.close();
    await say(page, unsent);
    await sees(page, unsent);
    outboxes = await page.evaluate(`Object.fromEntries(${OUTBOXES}.map((key) => [key, localStorage[key]]))`);
    // The web app will have this message twice: in its offline copy, and replayed by the resumed session.
    await post(`after ${unsent}`);
    await sees(page, `after ${unsent}`);
  }
  await page.goto(`${url}version`);
  // A closing tab may or may not save its session once more, depending on whether a read marker is in flight. To make the test
  // deterministic, reset the saved outboxes in localStorage.
  await page.evaluate(`for (const key of ${OUTBOXES}) delete localStorage[key]`);
  await page.evaluate(`void Object.assign(localStorage, ${JSON.stringify(outboxes)})`);
  await page.goto('about:blank');
  return { page, proxy, start: (link = '') => page.goto(url + link, { waitUntil: 'commit' }) };
}

async function post(text: string): Promise<void> {
  ann.post(text, text);
  await ann.until((event) => event.text === text, text);
}

/** Posts more than a screen has room for. */
async function postMany(text: string): Promise<void> {
  for (let at = 1; at <= 20; at += 1) await post(`${text} ${at}\nsecond line\nthird line`);
}

const draftIn = (page: Page) => page.inputValue('.room textarea');

testPage(
  'the web app shows cached messages without the network, and new ones after five round trips at startup or four after sleep',
  async () => {
    const { page, proxy, start } = await returningUser();
    await post('newest');
    proxy.onRequest = () => {};
    proxy.gate = new Gate();
    await start();
    await sees(page, 'saved 1', '.past');
    await proxy.gate.pass('login');
    await proxy.gate.holds('history');
    await until('the page', () => proxy.gate.count('page') > 0);
    await sees(page, 'saved 1', '.past');
    await proxy.gate.pass('history');
    await sees(page, 'newest', '.message');
    expect([
      CONNECTING + proxy.gate.flights,
      ...['assigned', 'page', 'history'].map((type) => proxy.gate.count(type)),
    ]).toEqual([5, 1, 1, 1]);
    expect(await page.locator('.past').count()).toBe(0);

    for (const [text, wake] of [
      ['the device reports its network', `dispatchEvent(new Event('online'))`],
      ['only the clock shows the sleep', '{ const { now } = Date; Date.now = () => now() + 60_000; }'],
    ] as const) {
      proxy.gate.open();
      proxy.gate = new Gate();
      await post(text);
      await page.evaluate(wake);
      await proxy.gate.pass('login');
      await sees(page, text, '.message');
      expect([text, CONNECTING + proxy.gate.flights, proxy.gate.count('page')]).toEqual([text, 4, 1]);
    }
  },
);

testPage(
  "cached messages stay on screen until the server's history arrives, even if a resumed session replays messages before that",
  async () => {
    const { page, proxy, start } = await returningUser('unsent');
    await post('missed');
    proxy.gate = new Gate();
    await start();
    proxy.gate.open({ except: 'history' });
    await proxy.gate.holds('history');
    await sees(page, 'missed', '.message');
    const texts = (await shown(page, '.room .text')).split('\n');
    const fromSaved = texts.slice(texts.indexOf(`saved ${people}`)).filter((text) => text !== 'unsent');
    expect(fromSaved).toEqual([`saved ${people}`, 'after unsent', 'missed']);
    proxy.gate.open();
    await page.locator('.past').first().waitFor({ state: 'detached' });
    await ann.until((event) => event.text === 'unsent', 'the unsent message');
  },
);

testPage(
  "cached messages are taken off the screen without waiting for the server's history if one of them is deleted",
  async () => {
    const { page, proxy, start } = await returningUser();
    const saved = await ann.until((event) => event.text === `saved ${people}`, 'the saved message');
    proxy.gate = new Gate();
    proxy.gate.open({ except: 'history' });
    await start();
    await proxy.gate.holds('history');
    await sees(page, `saved ${people}`, '.past');
    await ann.command(`/delete ${saved.index}`);
    await page.locator('.past').first().waitFor({ state: 'detached' });
  },
);

for (const { situation, unsent, live } of [
  { situation: 'in a new session' },
  { situation: 'in a resumed session', unsent: 'written last' },
  { situation: 'if one more arrives before the history', live: 'just in time' },
])
  testPage(
    `missed messages stay unread if the user scrolls in the cached messages before the history arrives, ${situation}`,
    async () => {
      await postMany(`read ${situation}`);
      const { page, proxy, start } = await returningUser(unsent);
      await postMany(`missed ${situation}`);
      proxy.gate = new Gate();
      await start();
      await sees(page, `saved ${people}`, '.past');
      await until('the scrolling', async () => {
        await page.evaluate("document.querySelector('.room .messages').scrollTop = 0");
        return page.locator('.to-end').isVisible();
      });
      proxy.gate.open({ except: 'history' });
      await sees(page, /\d+ unread/, '.to-end');
      if (live) {
        await post(live);
        await sees(page, live, '[role=log]');
      }
      proxy.gate.open();
      await page.locator('.past').first().waitFor({ state: 'detached' });
      await sees(page, /First unread|\d+ unread/, '.room .conversation');
    },
  );

testPage(
  "after starting from its cache, the web app switches by itself to a new version or a proxy's login page, and keeps the draft",
  async () => {
    const { page, proxy, start } = await returningUser();
    /** Starts the web app, and types a draft before the network answers. */
    const startBehind = async (listener: RequestListener, typed: string) => {
      const waiting: (() => void)[] = [];
      proxy.onRequest = (request, response) => void waiting.push(() => listener(request, response));
      await start();
      await page.fill('.room textarea', typed);
      proxy.onRequest = listener;
      for (const answer of waiting) answer();
    };
    await startBehind(
      (_, response) => response.writeHead(401, { 'content-type': 'text/html' }).end('<h1>Company login</h1>'),
      'half',
    );
    await sees(page, 'Company login', 'body');

    proxy.onRequest = forward();
    await start();
    await until('the first draft', async () => (await draftIn(page)) === 'half');
    await page.goto('about:blank');
    await startBehind(
      forward((html) => html.replace('data-version="', '$&next')),
      'half a thought',
    );
    await page.locator('html[data-version^=next] header .members').waitFor();
    expect(await draftIn(page)).toBe('half a thought');
  },
);

testPage(
  'when an invitation link opens the cached web app behind a proxy that requires a login, the login page appears even if it loads slowly',
  async () => {
    const { page, proxy, start } = await returningUser();
    const askToLogIn = (response: ServerResponse) =>
      response.writeHead(401, { 'content-type': 'text/html' }).end('<h1>Company login</h1>');
    const waiting: ServerResponse[] = [];
    proxy.onRequest = (_, response) => void waiting.push(response);
    await start('#join=secret&nick=carol');
    await sees(page, 'Join', 'button');
    // Answer after 3.3 s, which is longer than the service worker waits for the network on a reload.
    proxy.onRequest = (_, response) => void setTimeout(askToLogIn, 3300, response);
    for (const response of waiting) askToLogIn(response);
    await sees(page, 'Company login', 'body');
  },
);
