import { GatewayDealer, type TextSocket } from '../../../../src/client/session/gateway-dealer';
import { thisMachine } from '../../../../src/lib/machine';
import { encodeClient, PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';

const HELLO = [encodeClient({ type: 'hello', version: 19, cluster: '', previous: 0 })];

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** Creates a gateway connection that expects the balancer key `KEY`. `receive` delivers a line to its newest socket. */
function dialled() {
  const listeners: ((event: { data: string }) => void)[] = [];
  const told: string[] = [];
  const addEventListener = (type: string, listener: () => void) => type === 'message' && listeners.push(listener);
  const send = jest.fn();
  const urls: string[] = [];
  const delivered: unknown[] = [];
  const openSocket = (url: string) => urls.push(url) && { addEventListener, send, close() {} };
  const dealer = new GatewayDealer('https://chat/', {
    machine: thisMachine,
    openSocket: openSocket as unknown as () => TextSocket,
    balancerKey: 'KEY',
    deadAfterMs: 40_000,
  });
  dealer.listen(
    ([route]) => void delivered.push(route?.[0]),
    (state, refused) => told.push(refused ?? state),
  );
  return { dealer, listeners, urls, delivered, told, send, receive: (data: string) => listeners.at(-1)?.({ data }) };
}

test('a gateway that reports an unexpected balancer key causes an error, and is tried again later', () => {
  const { told, receive } = dialled();
  receive('{"balancerKey":"OTHER"}');
  jest.advanceTimersByTime(1000);
  receive('{"balancerKey":"KEY"}');
  expect(told).toEqual(['other key', 'up']);
});

test('the gateway connection is reopened after a missing greeting or a malformed line, but not after close()', () => {
  const { dealer, listeners, receive } = dialled();
  jest.advanceTimersByTime(11_000);
  receive('{');
  jest.advanceTimersByTime(1000);
  dealer.close();
  jest.advanceTimersByTime(60_000);
  expect(listeners).toHaveLength(3);
});

test("frames that arrive with the gateway's greeting are held back until the client has sent its first frame", () => {
  const { dealer, delivered, receive } = dialled();
  for (const line of ['{"balancerKey":"KEY"}', 'AQ== ', 'Ag== ']) receive(line);
  jest.advanceTimersByTime(100);
  expect(delivered).toEqual([]);
  dealer.send(HELLO);
  receive('Aw== ');
  jest.advanceTimersByTime(100);
  expect(delivered).toEqual([1, 2, 3]);
});

test("a new socket's URL has `first=hello` only if the client has sent a hello on an earlier socket", () => {
  const { dealer, urls, receive } = dialled();
  for (const frames of [[encodeClient({ type: 'info-request' })], HELLO]) {
    receive('{"balancerKey":"KEY"}');
    dealer.send(frames);
    dealer.connect();
  }
  expect(urls).toEqual(['wss://chat/', 'wss://chat/', 'wss://chat/?first=hello']);
});

test("a socket that was silent for longer than the gateway's timeout is replaced when it is next used", () => {
  const { dealer, urls, receive } = dialled();
  receive('{"balancerKey":"KEY"}');
  const sockets = [39_000, 2000].map((ms) => {
    jest.advanceTimersByTime(ms);
    dealer.send(HELLO);
    jest.advanceTimersByTime(10);
    return urls.length;
  });
  expect(sockets).toEqual([1, 2]);
});

test('a large payload is sent as bytes, and a small one as base64', () => {
  const { dealer, send, receive } = dialled();
  receive('{"balancerKey":"KEY"}');
  for (const bytes of [60_000, 600]) dealer.send([Uint8Array.of(1, 2, 3), new Uint8Array(bytes)]);
  expect(send.mock.calls.map(([message]) => [typeof message, message.length])).toEqual([
    ['object', 60_005],
    ['string', 805],
  ]);
});

test.each([
  [undefined, true],
  [PROTOCOL_VERSION, false],
])(
  'a gateway counts as outdated only if its greeting lacks a current protocol version (version: %s, outdated: %s)',
  (version, isOld) => {
    const { dealer, receive } = dialled();
    receive(JSON.stringify({ balancerKey: 'KEY', takesBinary: true, version }));
    expect(dealer.isOldGateway()).toBe(isOld);
  },
);
