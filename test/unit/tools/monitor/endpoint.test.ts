import { once } from 'node:events';
import { type RequestOptions, request, type Server } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { openEndpoint } from '../../../../src/tools/monitor/endpoint';
import { gatewayMetrics, STARTING, type Watched } from '../../../../src/tools/monitor/metrics';
import { freePorts } from '../../../support/harness/ports';

const TOKEN = '0123456789abcdef';
const GATEWAY: Watched = {
  ...STARTING,
  metrics: async () => gatewayMetrics(3),
};
let server: Server | undefined;
let port = 0;

async function open(token?: string, watched = GATEWAY): Promise<void> {
  port = await freePorts(1);
  server = await openEndpoint(String(port), token, watched);
}

async function sendRequest(path: string, options: RequestOptions = {}) {
  const [response] = await once(request({ host: '127.0.0.1', port, path, agent: false, ...options }).end(), 'response');
  return { status: response.statusCode, type: response.headers['content-type'], body: await text(response) };
}

afterEach(() => server?.close().closeAllConnections());

test('given only a port, the metrics endpoint listens on 127.0.0.1 and serves OpenMetrics', async () => {
  await open();
  expect(server?.address()).toMatchObject({ address: '127.0.0.1' });
  for (const { type, body } of [await sendRequest('/metrics'), await sendRequest('/metrics?again')]) {
    expect(type).toMatch(/^application\/openmetrics-text/);
    expect(body).toContain('# TYPE synod_gateway_connections gauge\nsynod_gateway_connections 3\n');
    expect(body).toMatch(/\nprocess_cpu_seconds_total \d.*# EOF\n$/s);
    expect(body).not.toContain('_total gauge');
  }
  expect(await sendRequest('/metrics', { headers: { host: '127.0.0.1.example.org' } })).toMatchObject({ status: 403 });
  expect(await sendRequest('/metrics', { method: 'POST' })).toMatchObject({ status: 405 });
  expect(await sendRequest('//')).toMatchObject({ status: 404 });
  await expect(openEndpoint(String(port), undefined, GATEWAY)).rejects.toMatchObject({ status: 71 });
});

test('the metrics endpoint needs the token, but health probes do not', async () => {
  await open(TOKEN);
  for (const authorization of ['', TOKEN, 'Bearer ', `Bearer ${TOKEN}0`, `Bearer ${TOKEN.slice(1)}`]) {
    expect(await sendRequest('/metrics', { headers: { authorization } })).toMatchObject({ status: 401 });
  }
  const headers = { authorization: `Bearer ${TOKEN}`, host: 'node1' };
  expect(await sendRequest('/metrics', { headers })).toMatchObject({ status: 200 });
  expect(await sendRequest('/healthz')).toMatchObject({ status: 200, body: 'starting\n' });
  expect(await sendRequest('/readyz')).toMatchObject({ status: 503, body: 'starting\n' });
});

test.each(['0.0.0.0:9741', '[::]:9741', '0:9741', '127.example.org:9741', ':9741', '0', '65536', 'localhost', ''])(
  'the invalid or public metrics address "%s" is refused without a token',
  (address) => expect(openEndpoint(address, undefined, GATEWAY)).rejects.toMatchObject({ status: 2 }),
);

test('a scrape that fails does not end the process', async () => {
  await open(undefined, { ...GATEWAY, metrics: () => Promise.reject(new Error('too many open files')) });
  expect(await sendRequest('/metrics')).toMatchObject({ status: 500 });
});

test('at the connection limit, idle connections are closed so that a health probe gets through', async () => {
  await open();
  const first = connect(port, '127.0.0.1');
  for (let more = 0; more < 64; more += 1) connect(port, '127.0.0.1');
  await once(first, 'close');
  expect(await sendRequest('/healthz')).toMatchObject({ status: 200 });
});
