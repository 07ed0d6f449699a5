/**
 * To open a session, a client proves that it owns its key by signing a challenge that is valid only on its current connection
 * (assignment). When many clients log in at once, the server spreads the signature checks over time.
 */
import type { ServerMessage } from '../../../../src/protocol/wire/client';
import { openRequest, salt, sessionId } from '../../../support/people';
import { groupOf, LIMITS, ServerHarness, say } from '../harness';

const codes = (server: ServerHarness, assignment: number) =>
  server.toldTo(assignment, 'refused').map(({ session, code }) => `${session} ${code}`);
const welcomes = (server: ServerHarness, assignments: readonly number[]) =>
  assignments.filter((assignment) => server.toldTo(assignment, 'welcome').length > 0).length;

function assigned(...assignments: readonly number[]): ServerHarness {
  const server = new ServerHarness();
  for (const assignment of assignments) server.assign(assignment);
  return server;
}

test('a session belongs to its key, and cannot be opened with another key or without a signature', () => {
  const server = assigned(7, 8);
  server.open(7, 1, 'alice');
  server.pass(10);
  const nonce = server.nonce(8);
  const mallory = openRequest(2, nonce, { nick: 'alice', logId: server.core.logId, resume: true });
  // The attacker knows the victim's public key, salt and session ID, but can only sign with a different key.
  server.request(8, { ...mallory, key: openRequest(1, nonce, { nick: '' }).key, salt: salt(1) });
  server.request(8, { ...openRequest(1, nonce, { nick: 'alice' }), signature: new Uint8Array(64) });
  expect(codes(server, 8)).toEqual([`${sessionId(1)} bad-proof`, `${sessionId(1)} bad-proof`]);
  // Presenting the attacker's own key does not help, because the session ID is derived from the key.
  server.request(8, { ...mallory, salt: salt(1) });
  expect(codes(server, 8)[2]).toBe(`${sessionId(2, 1)} bad-proof`);
  expect(server.toldTo(8, 'welcome')).toEqual([]);
  server.submit(7, 1, 1, [{ type: 'join', room: 'lobby' }]);
  expect(server.toldTo(7, 'acks')).toHaveLength(1);
});

test('a login signature made for one connection is not valid on another', () => {
  const nonces = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
  const server = new ServerHarness({}, () => nonces.shift() ?? new Uint8Array(32));
  server.assign(7);
  server.assign(8);
  const open = openRequest(1, server.nonce(7), { nick: 'alice' });
  server.nonce(8);
  server.request(8, open);
  expect(codes(server, 8)).toEqual([`${sessionId(1)} bad-proof`]);
  server.request(7, open);
  server.pass(10);
  expect(server.toldTo(7, 'welcome')).toHaveLength(1);
});

test("opening a session fails before a challenge was requested, and a connection's challenge does not change", () => {
  let made = 0;
  const server = new ServerHarness({}, (count) => {
    made += 1;
    return new Uint8Array(count).fill(made);
  });
  server.assign(7);
  server.request(7, openRequest(1, new Uint8Array(32), { nick: 'alice' }));
  server.pass(10);
  expect(codes(server, 7)).toEqual([`${sessionId(1)} bad-proof`]);
  expect(server.nonce(7)).toEqual(server.nonce(7));
});

test('a burst of logins is verified gradually, one per connection, in order of arrival', () => {
  const many = Array.from({ length: 150 }, (_, at) => at + 1);
  const server = assigned(...many);
  const requests = many.map((number) => openRequest(number, server.nonce(number), { nick: `n${number}` }));
  for (const [at, request] of requests.entries()) server.request(many[at] as number, request);
  // The first client repeats its request many times. This must not delay the other clients.
  for (let again = 0; again < 20; again += 1) server.request(1, requests[0] as (typeof requests)[0]);
  const atOnce = welcomes(server, many);
  expect(atOnce).toBeLessThan(many.length / 2);
  server.pass(10);
  expect(welcomes(server, many)).toBe(atOnce + (10 * LIMITS.server.opensPerSecond) / 1000);
  server.pass(100);
  expect(welcomes(server, many)).toBe(many.length);
});

test('while logins are queued, a request from a client that is still waiting causes no error, and a client that has disconnected is skipped', () => {
  const many = Array.from({ length: 100 }, (_, at) => at + 1);
  const server = assigned(...many);
  for (const number of many) {
    server.request(number, openRequest(number, server.nonce(number), { nick: `n${number}` }));
  }
  server.request(100, { type: 'read', after: 0 });
  server.gone(99);
  server.pass(200);
  const told = (type: ServerMessage['type'], assignment: number) => server.toldTo(assignment, type).length;
  expect([told('error', 100), told('welcome', 100), told('welcome', 99)]).toEqual([0, 1, 0]);
  expect(server.core.status().clients).toBe(99);
});

/** Sends a combined login request, which opens a session for client 1, reads events, joins the lobby and posts a message. */
function login(server: ServerHarness, signer = 1, after?: number): void {
  server.request(7, { type: 'prelogin' });
  server.request(7, { type: 'greet' });
  const [{ nonce } = { nonce: Buffer.of() }] = server.toldTo(7, 'login-challenge');
  const open = {
    ...openRequest(1, nonce, { nick: 'alice' }),
    signature: openRequest(signer, nonce, { nick: '' }).signature,
  };
  server.request(7, {
    type: 'login',
    open,
    after,
    groups: [groupOf(1, 1, [{ type: 'join', room: 'lobby' }, say('hello')])],
  });
  server.pass(50);
}

test('a combined login request is answered with one challenge, a welcome, one page of events and the results of its commands', () => {
  const server = assigned(7);
  login(server);
  const counts = (['login-challenge', 'challenge', 'welcome'] as const).map((type) => server.toldTo(7, type).length);
  expect([counts, server.toldTo(7, 'page')]).toMatchObject([[1, 0, 1], [{ live: true }]]);
  expect(server.acked(7, 1).reduce((sum, { count }) => sum + count, 0)).toBeGreaterThanOrEqual(2);
});

test('if a combined login request is refused, its commands and its request for events are discarded, even if the client opens a session afterwards', () => {
  const server = assigned(7);
  login(server, 2);
  server.open(7, 1, 'alice');
  server.pass(50);
  expect([codes(server, 7), welcomes(server, [7])]).toEqual([[`${sessionId(1)} bad-proof`], 1]);
  expect([server.toldTo(7, 'page'), server.acked(7, 1)]).toEqual([[], []]);
});

test('the events that are sent with a login include nothing from a private room that the person is not in', () => {
  const server = assigned(7, 8);
  server.open(8, 2, 'bob');
  server.pass(50);
  const secret = { type: 'say', room: 'private', text: 'a secret', kind: 'message' } as const;
  server.submit(8, 2, 1, [
    { type: 'join', room: 'private' },
    { type: 'set-room-option', room: 'private', option: 'invite-only', on: true },
    secret,
  ]);
  login(server, 1, 0);
  const rooms = server.toldTo(7, 'page').flatMap(({ runs }) => runs.map(({ room }) => room));
  expect([server.acked(8, 2).length > 0, welcomes(server, [7]), rooms.includes('private')]).toEqual([true, 1, false]);
});
