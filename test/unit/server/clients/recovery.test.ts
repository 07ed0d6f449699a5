/** Tests that recovering from a failure causes no false presence changes, and that retried requests are not processed twice. */

import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { encodeEntry } from '../../../../src/protocol/wire/batch';
import { Openings } from '../../../../src/server/clients/session-opening';
import type { ServerContext } from '../../../../src/server/state/context';
import { personKey, salt, sessionId } from '../../../support/people';
import { VAPID } from '../../chat/subscribing';
import { LIMITS, ServerHarness } from '../harness';

const OBSERVER = 99;

/** Connects an observer and `count` people to the lobby. Person n uses assignment number n. */
function withPeople(count: number) {
  const server = new ServerHarness();
  const people = Array.from({ length: count }, (_, at) => at + 1);
  for (const one of [OBSERVER, ...people]) server.enter(one, one, `u${one}`);
  server.pass(1000);
  server.told.length = 0;
  const resume = (one: number) => {
    server.assign(100 + one);
    server.open(100 + one, one, `u${one}`, { resume: true });
  };
  const shownOffline = () =>
    server
      .toldTo(OBSERVER, 'presence')
      .flatMap(({ people: changed }) => changed.flatMap(({ nick, online }) => (online ? [] : nick)));
  return { server, people, resume, shownOffline };
}

test('a person who disconnects is shown offline within 3 s, but a person whose gateway has failed is shown offline only if they do not reconnect in time', () => {
  const { server, resume, shownOffline } = withPeople(3);
  server.gone(1);
  server.gone(2, false);
  server.gone(3, false);
  server.pass(3000);
  expect(shownOffline()).toEqual(['u1']);
  server.pass(15_000, 100);
  resume(2);
  server.pass(30_000, 100);
  expect(shownOffline()).toEqual(['u1', 'u3']);
});

test('after a balancer restarts, the server writes nothing to the log while it waits for the clients to reconnect', () => {
  const { server } = withPeople(3);
  const { committed } = server.core.status();
  for (const instance of ['first', 'second']) server.perform(server.core.onBalancer({ type: 'beat', instance }));
  server.pass(15_000, 100);
  expect(server.core.status().committed).toBe(committed);
});

test('after many clients disconnect at once, the missing people are still shown online while others keep reconnecting, for at most two minutes', () => {
  const { server, people, resume, shownOffline } = withPeople(16);
  for (const one of people) server.gone(one, false);
  for (const one of people.slice(0, 15)) {
    if (one <= 12) expect(shownOffline()).toEqual([]);
    resume(one);
    server.pass(9000, 100);
  }
  expect(shownOffline()).toContain('u16');
});

test('a second gateway can take over the push notifications 3 s after the first has failed', () => {
  const server = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, gatewayKey: personKey(9) });
  const takesOver = (gateway: number) => {
    server.assign(gateway);
    server.open(gateway, 9, '', { visit: 'reading', salt: salt(gateway) });
    const commands = [{ type: 'send-pushes', vapid: VAPID, position: 0 }] as const;
    const group = encodeEntry({ type: 'group', session: sessionId(9, gateway), firstSeq: 1, settled: 0, commands });
    server.request(gateway, { type: 'submit', group });
    return server.toldTo(gateway, 'acks').length > 0;
  };
  expect([takesOver(1), takesOver(2)]).toEqual([true, false]);
  server.gone(1, false);
  server.pass(3000);
  expect(takesOver(3)).toBe(true);
});

test('a client that repeats its login while its `open` request is waiting to be committed gets no second login challenge', () => {
  const server = new ServerHarness();
  server.diskWorks = false;
  server.assign(1);
  server.open(1, 1, 'ann');
  server.request(1, { type: 'greet' });
  server.diskWorks = true;
  server.sync();
  expect([server.toldTo(1, 'challenge').length, server.toldTo(1, 'welcome').length]).toEqual([1, 1]);
});

test('a request to open a session that is not committed is proposed again with exponential backoff, and immediately after a leader change', () => {
  const client = { opening: { bytes: new Uint8Array(1), proposedAtMs: 0, retries: 0 } };
  const seconds: number[] = [];
  let nowMs = 0;
  const openings = new Openings({
    nowMs: () => nowMs,
    clients: { all: () => [client] },
    propose: (entries: unknown[]) => entries.length > 0 && seconds.push(nowMs / 1000),
  } as unknown as ServerContext);
  for (; nowMs <= 22_000; nowMs += 1000) openings.proposeOlderThan(nowMs === 20_000 ? 0 : 2000);
  expect(seconds).toEqual([2, 6, 14, 20, 22]);
});

test('a query that a client repeats while it is still queued is answered once, and keeps its place in the queue', () => {
  const server = new ServerHarness({ answerBytesPerTick: 1 });
  server.enter(1, 1, 'ann');
  const ids = [1, 2, ...Array(2 * LIMITS.server.queriesOfClient).fill(1)];
  for (const id of ids) server.request(1, { type: 'query', id, what: 'people', args: {} });
  server.pass(1000);
  expect(server.toldTo(1, 'answer').map(({ id }) => id)).toEqual([1, 2]);
  expect(server.toldTo(1, 'error')).toEqual([]);
});

test('when a client resends a group of commands, the committed ones are acknowledged even while the last one is still waiting to be committed', () => {
  const { server } = withPeople(1);
  const away = { type: 'away', text: 'lunch' } as const;
  server.submit(1, 1, 2, [away]);
  server.pass(100);
  server.told.length = 0;
  server.inOneRound(
    () => server.submit(1, 1, 3, [away]),
    () => server.submit(1, 1, 2, [away, away]),
  );
  expect(server.acked(1, 1).map(({ firstSeq }) => firstSeq)).toEqual([2, 3]);
});
