/** Tests how a gateway determines a client's address, with and without proxies. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import fc from 'fast-check';
import { WebSocket } from 'ws';
import { type HttpHandler, listenForWeb } from '../../../src/gateway/http/server';
import { listenForIrc } from '../../../src/gateway/irc/sockets';
import { ClientAddresses } from '../../../src/gateway/net/client-addresses';
import type { Listener, OnClient } from '../../../src/gateway/net/listen';
import { readProxyHeader } from '../../../src/gateway/net/proxy-header';
import { until } from '../../support/harness/until';

const V1 = Buffer.from('PROXY TCP4 198.51.100.7 192.0.2.1 50000 6697\r\n');
const binary = (rest: string) => Buffer.from(`0d0a0d0a000d0a515549540a${rest.replaceAll(' ', '')}`, 'hex');
const V2 = binary('21 11 000c c6336407 c0000201 c350 1a29');
const V6 = '20010db8000100020000000000000003';

describe('the PROXY protocol header', () => {
  test.each([
    ['198.51.100.7', V1],
    ['2001:db8::3', Buffer.from('PROXY TCP6 2001:db8::3 ::1 1 2\r\n')],
    [undefined, Buffer.from('PROXY UNKNOWN\r\n')],
    ['198.51.100.7', V2],
    ['198.51.100.7', binary('21 11 0010 c6336407 c0000201 c350 1a29 04 0001 00')],
    ['2001:0db8:0001:0002:0000:0000:0000:0003', binary(`21 21 0024 ${V6} ${V6} c350 1a29`)],
    [undefined, binary('20 00 0000')],
  ])('yields the client address %s only once all its bytes have arrived (case %#)', (client, header) => {
    for (let end = 1; end < header.length; end += 1)
      expect(readProxyHeader(header.subarray(0, end))).toBe('incomplete');
    expect(readProxyHeader(Buffer.concat([header, Buffer.from('NICK a\r\n')]))).toEqual({
      bytes: header.length,
      client,
    });
  });

  test.each([
    Buffer.from('PROXY TCP4 example.org 192.0.2.1 1 2\r\n'),
    Buffer.from('PROXY TCP4 ::1 ::1 1 2\r\n'),
    Buffer.from(`PROXY ${'x'.repeat(101)}`),
    binary('31 11 000c'),
    binary('21 21 000c'),
    binary('21 11 ffff'),
  ])('is rejected if malformed (case %#)', (header) => expect(readProxyHeader(header)).toBe('malformed'));

  test('can consist of arbitrary bytes without making the parser throw', async () => {
    const start = fc.constantFrom(
      V1.subarray(0, 6),
      V1.subarray(0, 11),
      binary(''),
      binary('21 11 00'),
      binary('21 21 00'),
    );
    await fc.assert(
      fc.property(
        start,
        fc.uint8Array({ maxLength: 300 }),
        (head, rest) => void readProxyHeader(Buffer.concat([head, rest])),
      ),
    );
  });
});

test.each([
  ['203.0.113.5', '198.51.100.7', '203.0.113.5'],
  ['10.1.2.3', '198.51.100.7', '198.51.100.7'],
  ['::ffff:10.1.2.3', 'claimed, 192.0.2.9, 198.51.100.7, 10.9.9.9', '198.51.100.7'],
  ['fd00::1', '198.51.100.7:5000', '198.51.100.7'],
  ['fd00::1', '[2001:0DB8:1:2::3]:443', '2001:db8:1:2::/64'],
  ['10.1.2.3', '::ffff:c633:6407', '198.51.100.7'],
  ['10.1.2.3', 'fe80::1%eth0', 'fe80:0:0:0::/64'],
  ['10.1.2.3', '198.51.100.7, unknown', '127.0.0.1'],
  ['10.1.2.3', undefined, '127.0.0.1'],
])(
  "X-Forwarded-For determines the client's address only if the request comes from a trusted proxy (peer: %s, header: %s, client: %s)",
  (remoteAddress, forwarded, address) => {
    const clientAddresses = new ClientAddresses(['10.0.0.0/8', 'fd00::1'], () => {});
    expect(clientAddresses.addressOf({ remoteAddress } as Socket, { 'x-forwarded-for': forwarded })).toBe(address);
  },
);

test.each([
  ['10.1.2.3', false, 'waits'],
  ['203.0.113.5', false, 'warned, closed'],
  [undefined, false, 'closed'],
  ['203.0.113.5', true, 'accepted'],
  ['::ffff:127.0.0.1', false, 'accepted'],
])(
  'with a trusted proxy configured, a plain-text connection is refused unless it comes from the proxy or loopback (address: %s, TLS: %s, outcome: %s)',
  (remoteAddress, hasTls, wanted) => {
    jest.useFakeTimers();
    const outcome: string[] = [];
    const socket = { remoteAddress, on: () => socket, once: () => socket, destroy: () => outcome.push('closed') };
    const clientAddresses = new ClientAddresses(['10.0.0.0/8'], () => outcome.push('warned'));
    clientAddresses.admit(socket as unknown as Socket, hasTls, () => outcome.push('accepted'));
    jest.useRealTimers();
    expect(outcome.join(', ') || 'waits').toBe(wanted);
  },
);

describe('with real sockets', () => {
  let listener: Listener;
  let seen: string[] = [];
  let warned: string[] = [];
  const onClient: OnClient = ({ address }) => ({
    onLine: (line) => seen.push(`${address} ${line.slice(0, 6)}`),
    onWriteFailed: () => {},
    onClose: () => {},
  });
  const onRequest: HttpHandler = ({ method }, { address }) => {
    seen.push(`${address} ${method}`);
    return new Response('');
  };
  const open = async (kind: 'irc' | 'web', proxies: readonly string[]) => {
    seen = [];
    warned = [];
    const place = { host: '127.0.0.1', port: 0, proxies };
    const warn = (text: string) => void warned.push(text);
    listener = await (kind === 'irc'
      ? listenForIrc(place, onClient, warn)
      : listenForWeb(place, onClient, warn, onRequest));
  };
  const send = (...parts: readonly (string | Buffer)[]) =>
    connect(listener.port, '127.0.0.1')
      .on('error', () => {})
      .resume()
      .end(Buffer.concat(parts.map((part) => Buffer.from(part))));
  const post = (more = '') => `POST /hooks/x HTTP/1.1\r\nHost: a\r\n${more}Content-Length: 0\r\n\r\n`;
  afterEach(() => listener.close());

  test.each([
    ['irc', V1, 'NICK a\r\n', '198.51.100.7 NICK a'],
    ['irc', V2, 'NICK a\r\n', '198.51.100.7 NICK a'],
    ['irc', '', 'PASS a\r\n', '127.0.0.1 PASS a'],
    ['web', V1, post(), '198.51.100.7 POST'],
    // The client has forged this X-Forwarded-For header, so the address in the PROXY header must win.
    ['web', V2, post('X-Forwarded-For: 192.0.2.9\r\n'), '198.51.100.7 POST'],
    ['web', '', post('X-Forwarded-For: 192.0.2.9\r\n'), '192.0.2.9 POST'],
  ] as const)('the %s port takes the client address from a trusted proxy: %#', async (kind, header, rest, wanted) => {
    await open(kind, ['127.0.0.1']);
    send(header, rest);
    await until('it has come', () => seen.length > 0);
    expect([seen, warned]).toEqual([[wanted], []]);
  });

  test.each([
    [[], V1],
    [['127.0.0.1'], 'PROXY nonsense\r\n'],
    [['127.0.0.1'], `${V1}${V1}`],
  ])('an IRC connection with an untrusted or invalid PROXY header is closed (case %#)', async (proxies, first) => {
    await open('irc', proxies);
    await once(send(first, 'NICK a\r\n'), 'close');
    expect(seen).toEqual([]);
  });

  test('each proxy misconfiguration is logged once', async () => {
    await open('web', []);
    const request = 'GET /none HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 192.0.2.9\r\nSec-WebSocket-Key: k\r\n\r\n';
    await once(send(request, request), 'close');
    expect(warned).toEqual([
      expect.stringContaining('is not trusted'),
      expect.stringContaining('does not forward WebSockets'),
    ]);
  });

  test("when a WebSocket is closed for an oversized message, the client's address is logged", async () => {
    await open('web', []);
    const socket = new WebSocket(`ws://127.0.0.1:${listener.port}/`, 'synod');
    await once(socket, 'open');
    socket.send('x'.repeat(100 * 1024));
    await once(socket, 'close');
    expect(warned).toEqual([expect.stringMatching(/127\.0\.0\.1: .* more than 96 KiB/)]);
  });

  test('the keep-alive timeout is longer than that of common proxies', async () => {
    await open('web', []);
    expect((await fetch(`http://127.0.0.1:${listener.port}/none`)).headers.get('keep-alive')).toBe('timeout=620');
  });
});
