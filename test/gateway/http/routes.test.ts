/** What the web server answers, on a real port and with the built page. */

import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { Hono } from 'hono';
import { createRoutes } from '../../../src/gateway/http/routes';
import { listenForWeb } from '../../../src/gateway/http/server';
import { ircOverWebSocket } from '../../../src/gateway/irc/sockets';
import type { Listener } from '../../../src/gateway/listen';

const built = (name: string) => readFileSync(path.join(__dirname, '../../../dist/page', name));
const unexpected = () => {
  throw new Error('not expected');
};
const GUARDED = {
  'content-security-policy': expect.stringContaining("default-src 'none'"),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-cache',
};
let listener: Listener;

beforeAll(async () => {
  listener = await listenForWeb(
    { host: '127.0.0.1', port: 0 },
    unexpected,
    unexpected,
    ircOverWebSocket(false),
    () => undefined,
  );
});
afterAll(() => listener.close());

/** HTTP/1.0 by hand, because clients tidy up addresses and add headers. */
async function ask(request: string, ...sent: readonly string[]) {
  const socket = connect(listener.port, '127.0.0.1');
  socket.write([`${request} HTTP/1.0`, ...sent, '', ''].join('\r\n'));
  const answer = await buffer(socket);
  const end = answer.indexOf('\r\n\r\n');
  const [first = '', ...lines] = answer.subarray(0, end).toString().split('\r\n');
  const headers = Object.fromEntries(
    lines.map((line) => line.split(': ')).map(([name, text]) => [name?.toLowerCase(), text]),
  );
  return { status: Number(first.split(' ')[1]), headers, body: answer.subarray(end + 4) };
}

test.each([
  ['/main.js', 'main.js', 'text/javascript'],
  ['/service-worker.js', 'service-worker.js', 'text/javascript'],
  ['/style.css', 'style.css', 'text/css'],
  ['/icon.svg', 'icon.svg', 'image/svg+xml'],
  ['/manifest.json', 'manifest.json', 'application/manifest+json'],
])('%s is %s', async (address, name, type) => {
  const { status, headers, body } = await ask(`GET ${address}`);
  expect({ status, ...headers }).toMatchObject({ status: 200, ...GUARDED, 'content-type': `${type}; charset=utf-8` });
  expect(body.equals(built(name))).toBe(true);
});

test.each(['/', '/?from=mail'])('%s is the page, which knows its version', async (address) => {
  const [{ status, headers, body }, version] = [await ask(`GET ${address}`), await ask('GET /version')];
  expect({ status, ...headers }).toMatchObject({ status: 200, ...GUARDED, 'content-type': 'text/html; charset=utf-8' });
  expect(String(version.body)).toMatch(/^[\w-]{43}$/);
  expect(String(body)).toBe(String(built('index.html')).replace('version=""', `version="${version.body}"`));
});

test('the picture for the home screen comes as it is', async () => {
  const { headers, body } = await ask('GET /icon.png', 'accept-encoding: br');
  expect([headers['content-type'], body.equals(built('icon.png'))]).toEqual(['image/png', true]);
});

test.each([
  ['gzip, deflate, br', 'br', brotliDecompressSync],
  ['gzip', 'gzip', gunzipSync],
])('whoever accepts %s gets %s', async (accepted, encoding, unpack) => {
  const { headers, body } = await ask('GET /main.js', `accept-encoding: ${accepted}`);
  expect(headers).toMatchObject({ 'content-encoding': encoding, vary: 'accept-encoding' });
  expect(unpack(body).equals(built('main.js'))).toBe(true);
});

test('a file that the browser has is not sent again', async () => {
  const head = await ask('HEAD /main.js', 'host: [::1]:6680');
  expect([head.status, head.body.length]).toEqual([200, 0]);
  const again = await ask('GET /main.js', `if-none-match: ${head.headers.etag}`);
  expect(again).toMatchObject({ status: 304, headers: GUARDED, body: { length: 0 } });
  expect((await ask('GET /style.css', `if-none-match: ${head.headers.etag}`)).status).toBe(200);
});

test.each(['GET /missing.js', 'GET /main.js.br', 'GET /../bin.js', 'GET /..%2fmain.js', 'GET /page/main.js', 'POST /'])(
  '%s finds nothing',
  async (request) => {
    expect(await ask(request)).toMatchObject({ status: 404, headers: GUARDED });
  },
);

test('a host that is no name is refused', async () => {
  expect(await ask('GET /', 'host: two words')).toMatchObject({ status: 400, headers: GUARDED });
});

test('a further route has the common headers unless it sets its own, and only the log tells why it failed', async () => {
  const warnings: string[] = [];
  const routes = createRoutes(new Hono(), (text) => warnings.push(text))
    .get('/own', (context) => context.text('', 200, { 'content-security-policy': 'sandbox' }))
    .get('/broken', unexpected);
  const own = await routes.request('/own');
  expect(Object.fromEntries(own.headers)).toMatchObject({ ...GUARDED, 'content-security-policy': 'sandbox' });
  const broken = await routes.request('/broken');
  expect([broken.status, await broken.text()]).toEqual([500, 'This gateway has a fault.\n']);
  expect(warnings).toEqual([expect.stringContaining('not expected')]);
});
