/** What the gateway passes on for a page. */

import { defaultLimits } from '../../../src/config/limits';
import { WebLink } from '../../../src/gateway/http/web-connection';
import { LoginThrottle } from '../../../src/gateway/login-throttle';
import { Output } from '../../../src/gateway/output';
import { thisMachine } from '../../../src/lib/machine';
import type { OnFrames } from '../../../src/protocol/transport/sockets';
import type { Frames, OnLink } from '../../../src/protocol/transport/transport';
import { type ClientRequest, createClientCodec, type ServerMessage } from '../../../src/protocol/wire/client';
import { type ClientFrame, decodeToClient, encodeClient, encodeToClient } from '../../../src/protocol/wire/frames';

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
  guest: true,
  visit: 'passer-by',
  position: 0,
  epoch: '',
  settled: 0,
  birth: '',
  resume: false,
};

/** A page with attachment 7. */
function attached() {
  const passed: Frames[] = [];
  const time = { ms: 0 };
  let receive: OnFrames = () => {};
  let onLink: OnLink = () => {};
  const open = (onMessage: OnFrames, onState: OnLink) => {
    onLink = onState;
    receive = onMessage;
    return { send: (frames: Frames) => passed.push(frames), close: () => {} };
  };
  const clock = { monotonicMs: () => time.ms, wallMs: () => 0 };
  const gateway = {
    sharedLink: { open },
    transport: { connectDealer: () => open(receive, onLink), keyAt: () => '' },
    endpoints: [''],
    cluster: 'test',
    limits: defaultLimits().client,
    frameBytes: 200,
    wayIn: () => 'https://chat.example.org/#cluster=test/key=KEY',
    machine: { ...thisMachine, clock },
    throttle: new LoginThrottle(),
  };
  const link = new WebLink(gateway, '192.0.2.1', new Output(() => {}));
  receive([
    encodeToClient({ type: 'attached', attachment: 7, server: 1, reason: 'new', unservedMs: 0, cluster: 'test' }),
    Buffer.alloc(0),
  ]);
  link.output.take();
  const send = (payload: Buffer, attachment = 7) =>
    link.onLine(
      `${Buffer.from(encodeClient({ type: 'data', attachment })).toString('base64')} ${payload.toString('base64')}`,
    );
  return {
    link,
    time,
    receive,
    onLink,
    send,
    requests: () => passed.map(([, payload]) => codec.decodeRequest(payload as Uint8Array)),
  };
}

test('a stranger can only open a session, and not as a new person or guest', () => {
  const { send, requests } = attached();
  for (const request of [{ type: 'cluster', id: 1 } as const, OPEN]) send(codec.encodeRequest(request));
  expect(requests()).toMatchObject([{ type: 'open', nick: '', named: false, guest: false, visit: undefined }]);
});

test('nothing of another attachment passes, in either direction', () => {
  const { link, send, receive, requests } = attached();
  send(codec.encodeRequest(OPEN), 6);
  receive([encodeToClient({ type: 'data', attachment: 6, number: 1 }), codec.encodeMessage({ type: 'alive' })]);
  expect([requests(), link.output.take().lines]).toEqual([[], []]);
});

test('a stranger has a limited number of tries, and a minute', () => {
  const { link, time, send, requests } = attached();
  for (let count = 0; count < 201; count += 1) send(codec.encodeRequest(OPEN));
  expect(requests()).toHaveLength(200);
  time.ms = 60_001;
  send(codec.encodeRequest(OPEN));
  link.tick();
  expect(link.isGone).toBe(true);
});

test('a payload that the balancer would not take ends only this browser', () => {
  const { link, send } = attached();
  send(Buffer.alloc(201));
  expect(link.isGone).toBe(true);
});

test('a browser that was refused can neither ask nor try another key', () => {
  const { send, receive, requests } = attached();
  send(codec.encodeRequest(OPEN));
  receive([
    encodeToClient({ type: 'data', attachment: 7, number: 1 }),
    codec.encodeMessage({ type: 'refused', session: '', nick: '', code: 'bad-code', message: '' }),
  ]);
  send(codec.encodeRequest({ type: 'cluster', id: 1 }));
  send(codec.encodeRequest({ ...OPEN, key: Buffer.alloc(32, 1) }));
  expect(requests()).toHaveLength(1);
});

test("the clients' key goes only to a browser that was welcomed", () => {
  const linesAfter = (message: ServerMessage) => {
    const { link, send, receive } = attached();
    send(codec.encodeRequest(OPEN));
    receive([encodeToClient({ type: 'data', attachment: 7, number: 1 }), codec.encodeMessage(message)]);
    return link.output.take().lines.filter((line) => line.includes('#'));
  };
  const who = { session: '0'.repeat(16), nick: 'bob' };
  const log = { position: 0, birth: '', time: 0, lastSeq: 0, rooms: [] };
  expect(linesAfter({ type: 'alive' })).toEqual([]);
  expect(linesAfter({ type: 'refused', ...who, code: 'bad-code', message: '' })).toEqual([]);
  expect(linesAfter({ type: 'welcome', ...who, ...log, server: 1, person: 1 })).toEqual(['#cluster=test/key=KEY']);
});

const lineOf = (frame: ClientFrame) => `${Buffer.from(encodeClient(frame)).toString('base64')} `;

test('a browser that says hello again and again is closed', () => {
  const { link } = attached();
  const gone = Array.from({ length: 9 }, () => {
    link.onLine(lineOf({ type: 'hello', version: 1, cluster: '', previous: 0 }));
    return link.isGone;
  });
  expect(gone.indexOf(true)).toBe(8);
});

test('the gateway answers pings itself, while it has a balancer', () => {
  const { link, requests, onLink } = attached();
  const answerTo = (attachment: number) => {
    link.output.take();
    link.onLine(lineOf({ type: 'ping', attachment, token: 0 }));
    return link.output.take().lines.map((line) => decodeToClient(Buffer.from(line, 'base64'))?.type);
  };
  expect(answerTo(7)).toEqual([]);
  onLink('up');
  expect([answerTo(7), answerTo(6), requests()]).toEqual([['pong'], ['unknown'], []]);
});

test('a silent browser is pinged after 15 s, and closed if it does not answer within 20 s', () => {
  const { link } = attached();
  link.isAdmitted = true;
  const linesIn = (seconds: number) => {
    for (let tick = 0; tick < seconds; tick += 1) link.tick();
    return link.output.take().lines;
  };
  expect([linesIn(14), linesIn(1)]).toEqual([[], ['ping']]);
  for (const line of ['pong', 'ping']) link.onLine(line);
  expect([linesIn(0), linesIn(35), link.isGone]).toEqual([['pong'], ['ping'], false]);
  link.tick();
  expect(link.isGone).toBe(true);
});

test('tries that succeed do not count against an address', () => {
  const throttle = new LoginThrottle();
  const mayAll = Array.from({ length: 201 }, (_, number) => {
    const may = throttle.mayTry(`key ${number}`, 'office', 0);
    throttle.onOutcome(`key ${number}`, 'office', true);
    return may;
  });
  expect(mayAll).not.toContain(false);
});

test('an opening that had to wait is passed on without being sent again', () => {
  const { link, time, send, requests } = attached();
  for (let count = 0; count < 201; count += 1) send(codec.encodeRequest(OPEN));
  time.ms = 1000;
  for (let count = 0; count < 2; count += 1) link.tick();
  expect(requests()).toHaveLength(201);
});
