/** Tests which frames the gateway relays between a browser and the cluster. */

import { defaultLimits } from '../../../../src/config/limits';
import { Output } from '../../../../src/gateway/net/output';
import { LoginThrottle } from '../../../../src/gateway/sessions/login-throttle';
import { WebConnection } from '../../../../src/gateway/web/web-connection';
import { thisMachine } from '../../../../src/lib/machine';
import { keyText } from '../../../../src/lib/signer';
import type { Frames, OnConnectionChange, OnFrames } from '../../../../src/protocol/transport/transport';
import { type ClientRequest, createClientCodec, type ServerMessage } from '../../../../src/protocol/wire/client';
import {
  type ClientFrame,
  decodeToClient,
  encodeClient,
  encodeToClient,
  OLDEST_VERSION,
  PROTOCOL_VERSION,
} from '../../../../src/protocol/wire/frames';
import { toBinaryMessage } from '../../../../src/protocol/wire/greeting';

const codec = createClientCodec('test');
const OPEN: ClientRequest = {
  type: 'open',
  key: Buffer.alloc(32),
  salt: Buffer.alloc(16),
  signature: Buffer.alloc(64),
  device: '',
  code: '',
  nick: 'new',
  named: true,
  anonymous: true,
  visit: 'passer-by',
  position: 0,
  epoch: '',
  settled: 0,
  logId: '',
  resume: false,
};

/** Creates a browser's connection to the gateway, which the cluster has given the assignment number 7. */
function assigned(first?: string) {
  const passed: Frames[] = [];
  const time = { ms: 0 };
  const close = jest.fn();
  let receive: OnFrames = () => {};
  let onConnectionChange: OnConnectionChange = () => {};
  const open = (onMessage: OnFrames, onState: OnConnectionChange) => {
    onConnectionChange = onState;
    receive = onMessage;
    return { send: (frames: Frames) => passed.push(frames), close };
  };
  const clock = { monotonicMs: () => time.ms, wallMs: () => 0 };
  const view = { addresses: () => ({ balancers: ['tcp://inside:7400'], gateways: [] }), problem: () => '' };
  const gateway = {
    sharedConnection: { open },
    transport: { connectDealer: () => open(receive, onConnectionChange), keyAt: () => '' },
    endpoints: [''],
    view,
    cluster: 'test',
    limits: defaultLimits().client,
    baseLink: () => 'https://chat.example.org/#cluster=test/key=KEY',
    machine: { ...thisMachine, clock },
    throttle: new LoginThrottle(),
    codec,
  };
  const connection = new WebConnection(gateway, '192.0.2.1', new Output(() => {}), first);
  receive([
    encodeToClient({ type: 'assigned', assignment: 7, server: 1, reason: 'new', unservedMs: 0, cluster: 'test' }),
    Buffer.alloc(0),
  ]);
  connection.output.take();
  const send = (payload: Buffer) =>
    connection.onLine(
      `${Buffer.from(encodeClient({ type: 'data', assignment: 7 })).toString('base64')} ${payload.toString('base64')}`,
    );
  return {
    connection,
    close,
    view,
    time,
    throttle: gateway.throttle,
    receive,
    onConnectionChange,
    send,
    requests: () => passed.map(([, payload]) => codec.decodeRequest(payload as Uint8Array)),
  };
}

test('an unauthenticated browser can only ask to open a session, and the gateway marks that request as relayed and as not anonymous', () => {
  const { send, requests } = assigned();
  for (const request of [{ type: 'cluster', id: 1 } as const, OPEN]) send(codec.encodeRequest(request));
  expect(requests()).toMatchObject([{ type: 'open', anonymous: false, isRelayed: true }]);
});

test('the gateway takes binary WebSocket messages, filters them like text messages, and closes the connection on a truncated one', () => {
  const { connection, close, requests, onConnectionChange } = assigned();
  onConnectionChange('up');
  expect(JSON.parse(String(connection.output.take().lines[0]))).toMatchObject({
    version: PROTOCOL_VERSION,
  });
  const route = encodeClient({ type: 'data', assignment: 7 });
  for (const request of [{ type: 'cluster', id: 1 } as const, OPEN])
    connection.onLine(Buffer.from(toBinaryMessage(route, codec.encodeRequest(request))).toString('latin1'));
  expect(requests()).toMatchObject([{ type: 'open', anonymous: false, isRelayed: true }]);
  connection.onLine('\0');
  expect(close).toHaveBeenCalled();
});

test("an unauthenticated browser learns the gateway's readiness, but no statistics or balancer addresses", () => {
  const { connection, view, requests } = assigned();
  const answersTo = (frame: ClientFrame) => {
    connection.onLine(`${Buffer.from(encodeClient(frame)).toString('base64')} `);
    return connection.output.take().lines.map((line) => decodeToClient(Buffer.from(line, 'base64')));
  };
  expect(answersTo({ type: 'info-request' })).toMatchObject([{ info: { phase: 'serving', clients: 0 } }]);
  view.problem = () => 'no server';
  expect(answersTo({ type: 'ping', assignment: 7, token: 0 })).toMatchObject([{ info: { phase: 'waiting' } }]);
  expect([answersTo({ type: 'addresses-request' }), requests()]).toEqual([[], []]);
});

test('the cluster is told when a browser leaves, but not when the gateway disconnects it to shut down', async () => {
  const left = assigned();
  const disconnected = assigned();
  await disconnected.connection.shutdown();
  for (const { connection } of [left, disconnected]) connection.onClose();
  expect([left, disconnected].map(({ close }) => close.mock.calls.length)).toEqual([1, 0]);
});

test('a browser that sends nothing is notified when its gateway has a persistent problem, and again when the problem ends', () => {
  const { connection, view } = assigned();
  const told = ['no server', '', 'no server', 'no server', '', ''].map((problem) => {
    view.problem = () => problem;
    connection.tick();
    return connection.output.take().lines.map((line) => decodeToClient(Buffer.from(line, 'base64')));
  });
  expect(told).toMatchObject([[], [], [], [{ info: { phase: 'waiting' } }], [{ info: { phase: 'serving' } }], []]);
});

test('an unauthenticated browser gets 200 login attempts, and is disconnected after a minute', () => {
  const { connection, time, send, requests } = assigned();
  for (let count = 0; count < 201; count += 1) send(codec.encodeRequest(OPEN));
  expect(requests()).toHaveLength(200);
  time.ms = 60_001;
  send(codec.encodeRequest(OPEN));
  connection.tick();
  expect(connection.isGone).toBe(true);
});

test('logins that are refused for a bad signature count against the login rate limit, with or without a sign-in code', () => {
  const forwarded = ['', 'guess'].map((code) => {
    const { send, receive, requests } = assigned();
    const refused = codec.encodeMessage({ type: 'refused', session: '', nick: '', code: 'bad-proof', message: '' });
    for (let number = 1; number <= 300; number += 1) {
      send(codec.encodeRequest({ ...OPEN, code }));
      receive([encodeToClient({ type: 'data', assignment: 7, number }), refused]);
    }
    return requests().length;
  });
  expect(forwarded).toEqual([200, 200]);
});

test("guesses at sign-in codes and passkeys are rate-limited even for a known device, but that device's login with its own key is still forwarded", () => {
  const { throttle, send, requests } = assigned();
  throttle.onOutcome(keyText(OPEN.key), '', true);
  const passkey = { time: 0, clientData: Buffer.of(), signature: Buffer.of(), authenticatorData: Buffer.of(), id: '' };
  for (let count = 0; count < 150; count += 1) {
    send(codec.encodeRequest({ ...OPEN, code: 'guess' }));
    send(codec.encodeRequest({ ...OPEN, passkey }));
  }
  send(codec.encodeRequest(OPEN));
  expect(requests()).toHaveLength(201);
});

test('a browser whose login was refused can neither send queries nor try another key', () => {
  const { send, receive, requests } = assigned();
  send(codec.encodeRequest(OPEN));
  receive([
    encodeToClient({ type: 'data', assignment: 7, number: 1 }),
    codec.encodeMessage({ type: 'refused', session: '', nick: '', code: 'bad-code', message: '' }),
  ]);
  send(codec.encodeRequest({ type: 'cluster', id: 1 }));
  send(codec.encodeRequest({ ...OPEN, key: Buffer.alloc(32, 1) }));
  expect(requests()).toHaveLength(1);
});

test("the cluster's client key is sent to a browser only after it has logged in", () => {
  const linesAfter = (message: ServerMessage) => {
    const { connection, send, receive } = assigned();
    send(codec.encodeRequest(OPEN));
    receive([encodeToClient({ type: 'data', assignment: 7, number: 1 }), codec.encodeMessage(message)]);
    return connection.output.take().lines.filter((line) => line.includes('#'));
  };
  const who = { session: '0'.repeat(16), nick: 'bob' };
  const log = { position: 0, logId: '', time: 0, lastSeq: 0, rooms: [] };
  expect(linesAfter({ type: 'alive' })).toEqual([]);
  expect(linesAfter({ type: 'refused', ...who, code: 'bad-code', message: '' })).toEqual([]);
  expect(linesAfter({ type: 'welcome', ...who, ...log, server: 1, payer: 0, person: 1 })).toEqual([
    '#cluster=test/key=KEY',
  ]);
});

const lineOf = (frame: ClientFrame) => `${Buffer.from(encodeClient(frame)).toString('base64')} `;

test('a browser that keeps repeating its hello message is disconnected', () => {
  const { connection } = assigned();
  const gone = Array.from({ length: 9 }, () => {
    connection.onLine(lineOf({ type: 'hello', version: 1, cluster: '', previous: 0 }));
    return connection.isGone;
  });
  expect(gone.indexOf(true)).toBe(8);
});

test('a silent browser is pinged after 15 s, and closed if it does not answer within 20 s', () => {
  const { connection } = assigned();
  connection.isAdmitted = true;
  const linesIn = (seconds: number) => {
    for (let tick = 0; tick < seconds; tick += 1) connection.tick();
    return connection.output.take().lines;
  };
  expect([linesIn(14), linesIn(1)]).toEqual([[], ['ping']]);
  connection.onLine('pong');
  expect([linesIn(35), connection.isGone]).toEqual([['ping'], false]);
  connection.tick();
  expect(connection.isGone).toBe(true);
});

test("successful logins do not count against an address's rate limit", () => {
  const throttle = new LoginThrottle();
  const mayAll = Array.from({ length: 201 }, (_, number) => {
    const may = throttle.mayTry(`key ${number}`, 'office', 0);
    throttle.onOutcome(`key ${number}`, 'office', true);
    return may;
  });
  expect(mayAll).not.toContain(false);
});

test('a throttled login is forwarded later, without the browser resending it', () => {
  const { connection, time, send, requests } = assigned();
  for (let count = 0; count < 201; count += 1) send(codec.encodeRequest(OPEN));
  time.ms = 1000;
  for (let count = 0; count < 2; count += 1) connection.tick();
  expect(requests()).toHaveLength(201);
});

/** Creates a browser whose address has `count` unanswered logins from other browsers, which use up its rate limit. */
function withOthersWaiting(count: number) {
  const browser = assigned();
  for (let other = 0; other < count; other += 1) browser.throttle.mayTry(`key ${other}`, '192.0.2.1', 0);
  return browser;
}

test('a throttled login is forwarded once, as soon as another login from the same address succeeds', () => {
  const { throttle, send, requests } = withOthersWaiting(200);
  for (const request of [OPEN, { type: 'greet' } as const]) send(codec.encodeRequest(request));
  throttle.onOutcome('key 0', '192.0.2.1', false);
  expect(requests()).toEqual([]);
  for (const key of ['key 1', 'key 2']) throttle.onOutcome(key, '192.0.2.1', true);
  expect(requests()).toMatchObject([{ type: 'open' }]);
});

test('a browser that disconnects while its login is throttled is removed from the queue of waiting logins', () => {
  const { connection, throttle, send, requests } = withOthersWaiting(200);
  send(codec.encodeRequest(OPEN));
  connection.onClose();
  throttle.onOutcome('key 0', '192.0.2.1', true);
  expect(requests()).toEqual([]);
});

test.each([
  ['retries', 3, '', false],
  ['guesses at a code', 1, 'guess', false],
  ['retries that were exempt from the limit', 1, '', true],
])(
  "a successful login refunds its own retries to the address's rate limit, but no guesses or uncounted retries (three %s, refunded: %i)",
  (_, restored, code, wasKnown) => {
    const { throttle, send, receive } = withOthersWaiting(wasKnown ? 200 : 197);
    throttle.onOutcome(keyText(OPEN.key), '', wasKnown);
    for (let count = 0; count < 3; count += 1) send(codec.encodeRequest({ ...OPEN, code }));
    throttle.onOutcome(keyText(OPEN.key), '', false);
    const session = { session: 'a'.repeat(16), nick: 'ann', person: 1, payer: 1, lastSeq: 0, rooms: [] };
    const welcome = { type: 'welcome', ...session, server: 1, position: 0, logId: '', time: 0 } as const;
    receive([encodeToClient({ type: 'data', assignment: 7, number: 1 }), codec.encodeMessage(welcome)]);
    expect([1, 2, 3, 4].filter(() => throttle.mayTry('', '192.0.2.1', 0))).toHaveLength(restored);
  },
);

const HELLO = { type: 'hello', version: OLDEST_VERSION, cluster: 'test', previous: 0 } as const;
const LOGIN = { type: 'login', open: OPEN, groups: [] } as const;

test("if a WebSocket's URL announces a `hello`, the gateway connects it to the cluster in advance, and starts over only if the client sends `hello` twice", () => {
  const { connection, onConnectionChange, requests } = assigned('hello');
  onConnectionChange('up');
  expect(requests()).toEqual([{ type: 'prelogin' }]);
  connection.onLine(lineOf(HELLO));
  expect(requests()).toHaveLength(1);
  connection.onLine(lineOf(HELLO));
  expect(requests()).toHaveLength(2);
});

test('a `hello` that names another cluster is forwarded even after the gateway has connected in advance, so that the cluster can refuse it', () => {
  const { connection, onConnectionChange, requests } = assigned('hello');
  onConnectionChange('up');
  connection.onLine(lineOf({ ...HELLO, cluster: 'other' }));
  expect(requests()).toHaveLength(2);
});

test.each([
  [undefined, 1],
  ['info-request', 2],
])(
  'a WebSocket whose URL announces %s instead of `hello` is not connected to the cluster in advance',
  (first, lines) => {
    const { connection, onConnectionChange, requests } = assigned(first);
    onConnectionChange('up');
    expect([requests(), connection.output.take().lines.length]).toEqual([[], lines]);
  },
);

test('the gateway does not forward a request that a browser attaches to its `hello`, and sends the server only its own `prelogin` request', () => {
  const { connection, requests } = assigned();
  connection.onLine(lineOf(HELLO) + codec.encodeRequest(OPEN).toString('base64'));
  expect(requests()).toEqual([{ type: 'prelogin' }]);
});

test('a `login` request is marked as relayed and is rate-limited, like an `open` request', () => {
  const { send, requests } = assigned();
  for (let count = 0; count < 201; count += 1) send(codec.encodeRequest(LOGIN));
  expect(requests()).toHaveLength(200);
  expect(requests()[0]).toMatchObject({ type: 'login', open: { anonymous: false, isRelayed: true } });
});

test('a login with more than 4 KiB of commands is dropped', () => {
  const { send, requests } = assigned();
  for (const size of [2048, 2049])
    send(codec.encodeRequest({ ...LOGIN, groups: [Buffer.alloc(2048), Buffer.alloc(size)] }));
  expect(requests()).toHaveLength(1);
});
