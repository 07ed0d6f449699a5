/** Tests the responses of the gateway's web server, on a real port and with the built web app. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { listenForWeb } from '../../../../src/gateway/http/server';
import type { Listener } from '../../../../src/gateway/net/listen';
import { HttpService } from '../../../../src/gateway/routes';
import type { ClusterConnection } from '../../../../src/gateway/sessions/cluster-connection';
import { GatewaySession } from '../../../../src/gateway/sessions/gateway-session';
import type { Logger } from '../../../../src/lib/log';
import { thisMachine } from '../../../../src/lib/machine';
import { until } from '../../../support/harness/until';

const built = (name: string) => readFileSync(path.join(__dirname, '../../../../dist/web', name));
const unexpected = () => {
  throw new Error('not expected');
};
const GUARDED = {
  'content-security-policy': expect.stringContaining("default-src 'none'"),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-cache',
};
const LARGE = Buffer.alloc(20 * 1024 * 1024);
const errors: string[] = [];
const closed: string[] = [];
let listener: Listener;

beforeAll(async () => {
  const connection = { machine: thisMachine, limits: { queriesAtOnce: 1 } } as ClusterConnection;
  const log = { error: (text: string) => void errors.push(text) } as Logger;
  const view = { addresses: () => ({ balancers: [], gateways: ['https://b.example.org/chat/'] }), problem: () => '' };
  const service = new HttpService(
    connection,
    {
      view,
      openPageLink: () => undefined,
      sealingKey: Buffer.alloc(32),
      url: '',
      sessionOf: unexpected,
      gatewaySession: new GatewaySession(unexpected),
    },
    log,
  );
  const place = { host: '127.0.0.1', port: 0 };
  listener = await listenForWeb(place, unexpected, unexpected, (request, http) => {
    const who = /large\/(.*)/.exec(request.url)?.[1];
    if (!who) return service.handle(request, http);
    if (who === 'member') http.admit();
    http.outgoing.on('close', () => closed.push(who));
    return new Response(who === 'member' ? LARGE.subarray(0, LARGE.length / 2) : LARGE);
  });
});
afterAll(() => listener.close());

/** Sends a raw HTTP/1.0 request, because HTTP clients would normalize the URL and add headers. */
async function sendRequest(request: string, ...sent: readonly string[]) {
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
])('GET %s serves %s with its content type and the security headers', async (address, name, type) => {
  const { status, headers, body } = await sendRequest(`GET ${address}`);
  expect({ status, ...headers }).toMatchObject({ status: 200, ...GUARDED, 'content-type': `${type}; charset=utf-8` });
  expect(body.equals(built(name))).toBe(true);
});

test.each(['/', '/?from=mail'])('GET %s serves the web app with its version filled in', async (address) => {
  const { status, headers, body } = await sendRequest(`GET ${address}`);
  const version = await sendRequest('GET /version');
  expect({ status, ...headers }).toMatchObject({ status: 200, ...GUARDED, 'content-type': 'text/html; charset=utf-8' });
  expect(String(version.body)).toMatch(/^[\w-]{43}$/);
  expect(String(body)).toBe(String(built('index.html')).replace('version=""', `version="${version.body}"`));
});

test('the home screen icon is served uncompressed', async () => {
  const { headers, body } = await sendRequest('GET /icon.png', 'accept-encoding: br');
  expect([headers['content-type'], body.equals(built('icon.png'))]).toEqual(['image/png', true]);
});

test.each([
  ['gzip, deflate, br', 'br', brotliDecompressSync],
  ['gzip', 'gzip', gunzipSync],
])(
  'a static file is served with the best compression that the client accepts (Accept-Encoding: %s, chosen: %s)',
  async (accepted, encoding, unpack) => {
    const { headers, body } = await sendRequest('GET /main.js', `accept-encoding: ${accepted}`);
    expect(headers).toMatchObject({ 'content-encoding': encoding, vary: 'accept-encoding' });
    expect(unpack(body).equals(built('main.js'))).toBe(true);
  },
);

test('a request with a matching ETag gets 304', async () => {
  const head = await sendRequest('HEAD /main.js', 'host: [::1]:6680');
  expect([head.status, head.body.length]).toEqual([200, 0]);
  const again = await sendRequest('GET /main.js', `if-none-match: ${head.headers.etag}`);
  expect(again).toMatchObject({ status: 304, headers: GUARDED, body: { length: 0 } });
  expect((await sendRequest('GET /style.css', `if-none-match: ${head.headers.etag}`)).status).toBe(200);
});

test.each(['GET /missing.js', 'GET /main.js.br', 'GET /../bin.js', 'GET /..%2fmain.js', 'GET /page/main.js', 'POST /'])(
  'the request %s matches no route and gets 404',
  async (request) => {
    expect(await sendRequest(request)).toMatchObject({ status: 404, headers: GUARDED });
  },
);

test.each([
  ['a URL of a megabyte', `GET /${'x'.repeat(2 ** 20)}`, 431],
  ['an unknown method', 'FETCH /', 400],
])('a request with %s gets an error in the application/problem+json format', async (_, request, status) => {
  expect(await sendRequest(request)).toMatchObject({ status, headers: { 'content-type': 'application/problem+json' } });
});

test('an invalid Host header gets 400', async () => {
  expect(await sendRequest('GET /', 'host: two words')).toMatchObject({ status: 400, headers: GUARDED });
});

test('a handler that throws yields a generic 500 response with the security headers, and the cause appears only in the log', async () => {
  expect(await sendRequest('POST /upload/token')).toMatchObject({
    status: 500,
    headers: { ...GUARDED, 'cache-control': 'no-store' },
    body: Buffer.from('internal error in the gateway; see its log\n'),
  });
  expect(errors).toEqual([expect.stringContaining('not expected')]);
});

test('among clients that do not read their responses, unauthenticated ones are closed first', async () => {
  const sockets = [];
  for (const who of ['member', 'first', 'second']) {
    const socket = connect(listener.port, '127.0.0.1').on('error', () => {});
    sockets.push(socket);
    socket.write(`GET /large/${who} HTTP/1.1\r\nHost: x\r\n\r\n`);
    await once(socket, 'readable');
  }
  await until('one is closed', () => closed.length > 0);
  expect(closed).toEqual(['first']);
  for (const socket of sockets) socket.destroy();
});

test("the Content-Security-Policy allows only WebSocket connections to the cluster's other hosts", async () => {
  const { headers } = await sendRequest('GET /');
  expect(headers['content-security-policy']).toMatch(/'self'; connect-src 'self' wss:\/\/b\.example\.org$/);
});
