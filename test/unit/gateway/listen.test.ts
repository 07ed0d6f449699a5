/** Tests the gateway's listening sockets with real clients. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { devNull } from 'node:os';
import { setImmediate as nextTurn } from 'node:timers/promises';
import WebSocket from 'ws';
import { gateway } from '../../../src/cli/run/gateway';
import { listenForWeb } from '../../../src/gateway/http/server';
import { listenForIrc } from '../../../src/gateway/irc/sockets';
import { addressOf } from '../../../src/gateway/net/client-addresses';
import type { ClientSocket } from '../../../src/gateway/net/connections';
import type { Listener } from '../../../src/gateway/net/listen';
import { GatewayTls } from '../../../src/gateway/net/tls';
import { EXIT } from '../../../src/lib/exit';
import { until } from '../../support/harness/until';

const PLACE = { host: '127.0.0.1', port: 0 };
const SILENT = { onLine: () => {}, onWriteFailed: () => {}, onClose: () => {} };
const warn = (text: string) => {
  throw new Error(text);
};
let listener: Listener | undefined;

afterEach(async () => {
  await listener?.close();
});

/** Opens a WebSocket from the given origin. @returns 'let in', or the HTTP status if the gateway refuses the connection */
async function visit(port: number, origin: string): Promise<'let in' | number | undefined> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}`, 'text.ircv3.net', { origin });
  const result = await new Promise<'let in' | number | undefined>((resolve) => {
    socket.on('error', () => {});
    socket.on('open', () => resolve('let in'));
    socket.on('unexpected-response', (_, { statusCode }) => resolve(statusCode));
  });
  socket.terminate();
  return result;
}

test.each([
  ['https://example.org', true],
  ['http://localhost.example.org', true],
  ['null', true],
  ['http://localhost:8080', false],
  ['http://[::1]', false],
  ['', false],
])(
  'IRC over WebSocket requires a login only from remote websites (origin "%s", login required: %s)',
  async (origin, needsLogin) => {
    const onClient = jest.fn(() => SILENT);
    listener = await listenForWeb(PLACE, onClient, warn, () => new Response());
    expect(await visit(listener.port, origin)).toBe('let in');
    expect(onClient).toHaveBeenCalledWith(expect.objectContaining({ needsLogin }));
  },
);

test('a gateway can shut down even if a client does not read its socket', async () => {
  let hasSent = false;
  listener = await listenForIrc(
    PLACE,
    (socket) => {
      socket.send(Array.from({ length: 20_000 }, () => 'x'.repeat(500)));
      hasSent = true;
      return SILENT;
    },
    warn,
  );
  const client = connect(listener.port, PLACE.host).pause();
  await new Promise((resolve) => client.once('connect', resolve));
  await until('the buffers of the system are being filled', () => hasSent);
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] });
  const closed = listener.close();
  jest.runAllTimers();
  jest.useRealTimers();
  await closed;
  listener = undefined;
  client.destroy();
});

test('listening for WebSockets on a port that is in use rejects with EADDRINUSE', async () => {
  listener = await listenForIrc(PLACE, () => SILENT, warn);
  await expect(
    listenForWeb(
      { ...PLACE, port: listener.port },
      () => SILENT,
      warn,
      () => new Response(),
    ),
  ).rejects.toMatchObject({ code: 'EADDRINUSE' });
});

test('pausing a socket takes effect at the next line, and loses no line', async () => {
  const lines: string[] = [];
  let resume = () => {};
  listener = await listenForIrc(
    PLACE,
    (socket) => {
      resume = socket.resume;
      return { ...SILENT, onLine: (line) => lines.push(line) === 1 && socket.pause() };
    },
    warn,
  );
  const client = connect(listener.port, PLACE.host).end('one\r\ntwo\r\nthree\r\nhalf');
  const closed = once(client, 'close');
  await until('a line', () => lines.length > 0);
  expect(lines).toEqual(['one']);
  resume();
  await closed;
  expect(lines).toEqual(['one', 'two', 'three']);
});

test('all lines of a client that sends and closes without reading are still processed, although writes to it fail', async () => {
  const sent = Array.from({ length: 800 }, (_, at) => `${at}`.padEnd(100, '.'));
  const lines: string[] = [];
  const ends: string[] = [];
  let held: ClientSocket | undefined;
  listener = await listenForIrc(
    PLACE,
    (socket) => {
      held = socket;
      return {
        onLine: (line) => lines.push(line) === 1 && socket.pause(),
        onWriteFailed: () => ends.push('deaf'),
        onClose: (isClean) => ends.push(`${lines.length} lines, clean: ${isClean}`),
      };
    },
    warn,
  );
  const client = connect(listener.port, PLACE.host);
  client.write(`${sent.join('\r\n')}\r\n`, () => client.destroy());
  await until('a line', () => lines.length > 0 && client.closed);
  await until('a write fails', () => {
    held?.send(['unread']);
    return ends.length > 0;
  });
  held?.resume();
  await until('it is closed', () => ends.at(-1) !== 'deaf');
  expect(ends).toEqual(['deaf', '800 lines, clean: false']);
  expect(lines).toEqual(sent);
});

test.each([__filename, `${__filename}.missing`, devNull])(
  'an invalid, missing or empty TLS certificate gives an error that names the file (case %#)',
  async (cert) => {
    await expect(async () => new GatewayTls({ cert, key: 'key.pem' }, warn)).rejects.toMatchObject({
      status: EXIT.config,
      message: expect.stringContaining(`${cert}: cannot be used`),
    });
  },
);

test.each([
  [{ webPort: 6667 }, 'this port is already used for IRC'],
  [{ proxy: 'caddy' }, 'an IP address or a range'],
  [{ proxy: '10.0.0.0/33' }, 'an IP address or a range'],
  [{ host: '::' }, 'passwords would travel unencrypted'],
  [{ host: '::', tlsPort: 6697, tlsCert: 'c', tlsKey: 'k' }, 'passwords would travel unencrypted'],
  [{ tlsPort: 6697 }, '--tls-cert'],
])('the gateway refuses to start with the flags %j', async (flags, expected) => {
  const message = expect.stringContaining(expected);
  await expect(gateway({ ...PLACE, port: 6667, ...flags })).rejects.toMatchObject({ status: EXIT.usage, message });
});

test.each([
  ['192.0.2.7', '192.0.2.7'],
  ['::ffff:192.0.2.7', '192.0.2.7'],
  ['::1', '::1'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2::/64'],
  ['2001:db8::7', '2001:db8:0:0::/64'],
  ['2001::2:3:4:5:6', '2001:0:0:2::/64'],
])(
  'login attempts are rate-limited per IPv4 address and per IPv6 /64 subnet (address: %s, counted as: %s)',
  (remoteAddress, origin) => {
    expect(addressOf({ remoteAddress })).toBe(origin);
  },
);

test('connections that arrive together are started in one turn of the event loop', async () => {
  const begun: number[] = [];
  let turn = 0;
  // Freeze the clock, so that a slow machine does not end the listener's wait for further connections early.
  const clock = jest.spyOn(performance, 'now').mockReturnValue(0);
  listener = await listenForIrc(
    PLACE,
    () => {
      begun.push(turn);
      setImmediate(() => (turn += 1));
      return SILENT;
    },
    warn,
  );
  const { port } = listener;
  const clients = Array.from({ length: 20 }, () => connect(port, PLACE.host));
  await until('all have begun', () => begun.length === clients.length);
  clock.mockRestore();
  for (const client of clients) client.destroy();
  expect(new Set(begun).size).toBe(1);
});

test('a connection that is reset while others are being accepted does not leak', async () => {
  let open = 0;
  const clock = jest.spyOn(performance, 'now').mockReturnValue(0);
  listener = await listenForIrc(
    PLACE,
    () => {
      open += 1;
      return { ...SILENT, onClose: () => (open -= 1) };
    },
    warn,
  );
  const { port } = listener;
  const clients = Array.from({ length: 50 }, () => connect(port, PLACE.host));
  await once(clients[0] as Socket, 'connect');
  // Reset one connection, as a proxy's health check does, while the others are still being accepted.
  await nextTurn();
  await nextTurn();
  clients[0]?.resetAndDestroy();
  await until('the others have begun', () => open >= 49);
  clock.mockRestore();
  for (const client of clients) client.destroy();
  await until('all have ended', () => open === 0);
});
