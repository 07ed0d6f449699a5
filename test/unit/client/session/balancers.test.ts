/** Tests when a client fails over to another balancer, and when it stays with its current one. */
import { type Balancers, connectBalancers } from '../../../../src/client/session/balancers';
import { thisMachine } from '../../../../src/lib/machine';
import type { Frames, OnConnectionChange, OnFrames } from '../../../../src/protocol/transport/transport';
import {
  type Addresses,
  type BalancerInfo,
  decodeClient,
  encodeClient,
  encodeToClient,
  type ToClientFrame,
} from '../../../../src/protocol/wire/frames';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const pass = (ms: number) => jest.advanceTimersByTime(ms);

class Socket {
  readonly sent: unknown[] = [];
  isClosed = false;

  constructor(
    readonly endpoint: string,
    private readonly onFrames: OnFrames,
    readonly setConnection: OnConnectionChange,
  ) {}

  send([route]: Frames): void {
    this.sent.push(route && decodeClient(route)?.type);
  }

  close(): void {
    this.isClosed = true;
  }

  says(frame: ToClientFrame): void {
    void this.onFrames([encodeToClient(frame), new Uint8Array(0)]);
  }

  is(phase: BalancerInfo['phase'], cluster = 'test'): void {
    this.says({ type: 'info', info: { cluster, pid: 1, phase, clients: 0, uptimeMs: 0, connected: [] } });
  }
}

/** Creates a client that knows two balancers and has sent its `hello`. */
function starting(onFrames: () => Promise<void> | undefined = () => undefined, more: Partial<Balancers> = {}) {
  const sockets: Socket[] = [];
  const told: string[] = [];
  const connectDealer = (endpoint: string, onMessage: OnFrames, onConnectionChange: OnConnectionChange) => {
    const socket = new Socket(endpoint, onMessage, onConnectionChange);
    sockets.push(socket);
    return socket;
  };
  const balancers = {
    endpoints: ['a', 'b'],
    cluster: 'test',
    transport: { connectDealer, keyAt: () => '' },
    machine: thisMachine,
    ...more,
  };
  const dealer = connectBalancers(balancers, onFrames, (state, refused) => told.push(refused ?? state));
  dealer.send([encodeClient({ type: 'hello', version: 1, cluster: 'test', previous: 0 })]);
  const post = (bytes = 0) => dealer.send([encodeClient({ type: 'data', assignment: 1 }), new Uint8Array(bytes)]);
  const reachOther = () => {
    const other = sockets.at(-1) as Socket;
    other.setConnection('up');
    return other;
  };
  return { dealer, sockets, first: sockets[0] as Socket, told, post, reachOther };
}

function assigned(...args: Parameters<typeof starting>) {
  const client = starting(...args);
  client.first.setConnection('up');
  client.first.says({ type: 'assigned', assignment: 1, server: 1, reason: 'new', unservedMs: 0, cluster: 'test' });
  client.told.length = 0;
  return client;
}

test('if the preferred balancer is down, the client uses the other one and reports no outage', () => {
  const { first, told, reachOther } = starting();
  pass(250);
  const other = reachOther();
  other.is('starting');
  expect([first.sent, other.sent, told]).toEqual([[], ['info-request', 'hello'], ['up']]);
});

test('the client switches balancers at once when its connection closes, and queues nothing on the old one', () => {
  const { first, told, post, reachOther } = assigned();
  first.setConnection('down');
  post();
  const other = reachOther();
  other.is('serving');
  post();
  expect([first.sent, first.isClosed, other.sent, told]).toEqual([
    ['hello'],
    true,
    ['info-request', 'data'],
    ['down', 'up'],
  ]);
});

test('the client fails over from an unresponsive balancer after 1 s, and from the next unresponsive balancer after 2 s', () => {
  const { sockets, first, told, post, reachOther } = assigned();
  post();
  pass(1000);
  reachOther().is('serving');
  expect([first.isClosed, told]).toEqual([true, ['down', 'up']]);
  post();
  pass(1750);
  expect(sockets).toHaveLength(2);
  pass(250);
  expect(sockets).toHaveLength(3);
});

test('a slow server does not make the client switch balancers', () => {
  const { sockets, first, post } = assigned();
  post();
  pass(500);
  expect(first.sent.at(-1)).toBe('info-request');
  first.is('serving');
  pass(5000);
  expect(sockets).toHaveLength(1);
});

test('the client does not switch balancers while it has paused reading', () => {
  const { sockets, post } = assigned(() => new Promise(() => {}));
  post();
  pass(5000);
  expect(sockets).toHaveLength(1);
});

test('the client stays with an unresponsive balancer if that balancer answers again before the alternative one does', () => {
  const { first, told, post, reachOther } = assigned();
  post();
  pass(1000);
  const other = reachOther();
  first.says({ type: 'pong', token: 1 });
  other.is('serving');
  expect([other.isClosed, told]).toEqual([true, []]);
});

test('the client leaves a balancer that has no server only for a balancer that has a server and belongs to the same cluster', () => {
  const { first, told, reachOther } = assigned();
  first.says({ type: 'wait', reason: 'no-majority', connected: 0, needed: 2 });
  pass(250);
  const other = reachOther();
  other.is('waiting');
  other.is('serving', 'theirs');
  other.says({ type: 'check', token: 5 });
  pass(1000);
  expect([other.sent, told]).toEqual([['info-request', 'ping', 'info-request'], []]);
  other.is('serving');
  expect(told).toEqual(['down', 'up']);
});

test('a refused key is reported even while the preferred balancer is down', () => {
  const { dealer, sockets, told } = starting();
  pass(250);
  sockets[1]?.setConnection('down', 'key');
  dealer.close();
  expect([told, sockets.map(({ isClosed }) => isClosed), jest.getTimerCount()]).toEqual([['key'], [true, true], 0]);
});

test('the timeout for an unresponsive balancer returns to 1 s after 10 s without a failover', () => {
  const { sockets, post, reachOther } = assigned();
  post();
  pass(1000);
  reachOther().is('serving');
  pass(10_000);
  post();
  pass(1000);
  expect(sockets).toHaveLength(3);
});

test('a slow network causes no failover: large frames and slow probes extend the timeout', () => {
  const { sockets, told, post, reachOther } = assigned();
  post(64 * 1024);
  pass(2750);
  expect(sockets).toHaveLength(1);
  sockets[0]?.is('serving');
  post();
  pass(2500);
  reachOther().is('serving');
  expect([told, sockets[1]?.isClosed]).toEqual([[], true]);
});

test('if requests stall although the balancer answers pings, the client fails over only if the other balancer has a server', () => {
  const { dealer, first, told, reachOther } = assigned();
  const stallThenHear = (phase: BalancerInfo['phase']) => {
    dealer.onStall?.();
    pass(250);
    first.says({ type: 'pong', token: 1 });
    const other = reachOther();
    other.is(phase);
    pass(5000);
    return other.isClosed;
  };
  expect([stallThenHear('waiting'), told]).toEqual([true, []]);
  expect([stallThenHear('serving'), told]).toEqual([false, ['down', 'up']]);
});

test('the client fetches the list of balancer addresses only from a balancer that has a server, and uses the list at the next failover', () => {
  let known: readonly string[] = ['a'];
  const addressBook = { all: () => known, learn: (addresses: Addresses) => (known = addresses.balancers) };
  const { sockets, first } = starting(undefined, { endpoints: ['a'], addressBook });
  first.setConnection('up');
  first.is('waiting');
  expect(first.sent).toEqual(['hello']);
  first.is('serving');
  first.says({ type: 'addresses', addresses: { balancers: ['a', 'c'], gateways: [] } });
  first.setConnection('down');
  expect([first.sent, sockets[1]?.endpoint]).toEqual([['hello', 'addresses-request'], 'c']);
});

test("the chat's URL is tried only while no balancer can be reached", () => {
  const where = { endpoints: ['a'], addressBook: { all: () => ['a', 'https://chat/'] } };
  const waiting = starting(undefined, where);
  waiting.first.setConnection('up');
  waiting.first.is('waiting');
  const blocked = starting(undefined, where);
  pass(1000);
  blocked.reachOther().is('serving');
  expect([waiting.sockets.length, blocked.sockets[1]?.sent]).toEqual([1, ['info-request', 'hello']]);
});

test('if its only gateway is silent, the client opens a second connection, and keeps the first until the second answers', () => {
  const where = { endpoints: ['https://chat/'], addressBook: { all: () => ['https://chat/'] } };
  const { dealer, first, reachOther } = assigned(undefined, where);
  dealer.probe?.();
  pass(3500);
  const second = reachOther();
  expect([second === first, first.isClosed]).toEqual([false, false]);
  second.is('serving');
  expect(first.isClosed).toBe(true);
});

test('a silent gateway is reported as down, and as up when it answers after all', () => {
  const where = { endpoints: ['https://chat/'], addressBook: { all: () => ['https://chat/'] } };
  const { first, told, post } = assigned(undefined, where);
  post();
  pass(10_000);
  expect(told).toEqual(['down']);
  first.is('serving');
  expect(told).toEqual(['down', 'up']);
});

test('the client keeps reconnecting to a load-balanced URL until it reaches a gateway that has a server', () => {
  const where = { endpoints: ['https://chat/'], addressBook: { all: () => ['https://chat/'] } };
  const { sockets, first, told, reachOther } = assigned(undefined, where);
  first.is('waiting');
  for (const phase of ['waiting', 'serving'] as const) {
    pass(4000);
    reachOther().is(phase);
  }
  expect([sockets.map(({ isClosed }) => isClosed), told]).toEqual([
    [true, true, false],
    ['down', 'up'],
  ]);
});
