/** Tests what the server core sends to its clients, and when. The tests drive the clock, the disk and the requests by hand. */

import { eventsOf } from '../../../src/chat/values/events';
import { openRequest, salt, sessionId } from '../../support/people';
import { LIMITS, ServerHarness, say } from './harness';

test("the server's welcome message has everything that a client needs to resume its session", () => {
  const server = new ServerHarness();
  server.assign(7);
  server.open(7, 1, 'alice');
  const [welcome] = server.toldTo(7, 'welcome');
  expect(welcome).toMatchObject({ session: sessionId(1), server: 1, nick: 'alice', lastSeq: 0, rooms: [] });
  expect(welcome?.logId).toBe(server.core.logId);
  expect(server.core.logId).toMatch(/^[0-9a-f]{16}$/);
});

test('a client whose session was refused can neither read nor post', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(7, 1, 2, [say('among friends')]);
  server.assign(8);
  server.open(8, 2, 'alice');
  expect(server.toldTo(8, 'refused')).toMatchObject([{ code: 'nick-in-use' }]);
  const { position } = server.core.status();
  server.request(8, { type: 'history', id: 1, room: 'lobby', before: 0, limit: 10 });
  server.submit(8, 2, 1, [{ type: 'join', room: 'lobby' }]);
  server.pass(100);
  expect(server.toldTo(8, 'history')).toEqual([]);
  expect(server.toldTo(8, 'error').map(({ code }) => code)).toEqual(['not-open', 'not-open']);
  expect(server.core.status().position).toBe(position);
  server.open(8, 2, 'bob');
  expect(server.toldTo(8, 'welcome')).toMatchObject([{ nick: 'bob' }]);
});

test('a client receives a message that was committed in the same round that opened its session', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.assign(8);
  // While two log rounds are in flight, the server batches all further commands into a single round.
  server.diskWorks = false;
  server.submit(7, 1, 2, [say('one')]);
  server.submit(7, 1, 3, [say('two')]);
  server.open(8, 2, 'bob');
  server.submit(7, 1, 4, [{ type: 'say', room: '@bob', text: 'welcome', kind: 'message' }]);
  server.diskWorks = true;
  server.sync();
  server.pass(10);
  const [welcome] = server.toldTo(8, 'welcome');
  const acks = server.acked(7, 1).filter(({ firstSeq }) => firstSeq === 4);
  expect(acks).toHaveLength(1);
  server.request(8, { type: 'read', after: welcome?.position ?? 0 });
  server.pass(10);
  expect(server.toldTo(8, 'page').flatMap(({ runs }) => eventsOf(runs).map(({ text }) => text))).toEqual(['welcome']);
});

test('nothing is confirmed or delivered before it is durable', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.diskWorks = false;
  server.submit(7, 1, 2, [say('hello')]);
  server.pass(100);
  expect(server.acked(7, 1)).toHaveLength(1); // This confirms the join.
  expect(
    server
      .toldTo(7, 'deliver')
      .flatMap(({ runs }) => eventsOf(runs))
      .map(({ kind }) => kind),
  ).toEqual(['join']);
  server.sync();
  expect(server.acked(7, 1).slice(1)).toEqual([{ firstSeq: 2, count: 1, firstPosition: 2, round: expect.any(Number) }]);
  expect(
    server
      .toldTo(7, 'deliver')
      .flatMap(({ runs }) => eventsOf(runs))
      .map(({ text }) => text),
  ).toEqual(['', 'hello']);
});

test("a group of posts is sent to the room's members in one message, which also serves as the acknowledgement to the author", () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.enter(8, 2, 'bob');
  server.told.length = 0;
  server.submit(7, 1, 2, [say('one'), say('two'), say('three')]);
  expect(server.acked(7, 1)).toEqual([{ firstSeq: 2, count: 3, firstPosition: 3, round: expect.any(Number) }]);
  expect(server.toldTo(7, 'acks')).toEqual([]);
  const deliveries = server.told.filter(({ message }) => message.type === 'deliver');
  expect(deliveries.map(({ assignments }) => assignments)).toEqual([[7, 8]]);
});

test('a client that is still catching up is told the outcomes of its commands', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.assign(9);
  server.open(9, 1, 'alice', { position: 1, resume: true });
  server.submit(9, 1, 2, [say('one'), say('')]);
  expect(server.toldTo(9, 'deliver')).toEqual([]);
  expect(server.toldTo(9, 'acks')).toMatchObject([{ runs: [{ firstSeq: 2, count: 1, firstPosition: 2 }] }]);
  expect(server.toldTo(9, 'failed')).toMatchObject([{ seq: 3, code: 'bad-text' }]);
});

test('a resent command is acknowledged with its original result, and is posted only once', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(7, 1, 2, [say('once')]);
  const { committed } = server.core.status();
  server.submit(7, 1, 2, [say('once')]);
  // The server answers from its stored outcomes, without a new round.
  expect(server.core.status().committed).toBe(committed);
  const acks = server.acked(7, 1).filter(({ firstSeq }) => firstSeq === 2);
  expect(acks).toHaveLength(2);
  expect(acks[1]).toEqual(acks[0]);
  expect(
    server
      .toldTo(7, 'deliver')
      .flatMap(({ runs }) => eventsOf(runs))
      .filter(({ text }) => text === 'once'),
  ).toHaveLength(1);
});

test('the server does not keep proposing a resent command whose result the client has already confirmed', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(7, 1, 2, [say('one')]);
  server.submit(7, 1, 3, [say('two')], 2);
  server.told.length = 0;
  server.submit(7, 1, 2, [say('one')]);
  const { committed } = server.core.status();
  server.pass(2.5 * LIMITS.server.retryMs);
  expect(server.toldTo(7, 'acks')).toEqual([]);
  expect(server.core.status().committed).toBe(committed);
});

test('the server refuses commands that name a session other than the one that is open on the connection', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(7, 2, 1, [say('forged')]);
  expect(server.toldTo(7, 'error').map(({ code }) => code)).toEqual(['bad-session']);
  expect(server.core.status().position).toBe(1);
});

test('a resumed client gets no live events until it has caught up, and misses none afterwards', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.enter(8, 2, 'bob');
  server.gone(8);
  server.submit(7, 1, 2, [say('while bob was away')]);
  server.assign(9);
  server.open(9, 2, 'bob', { position: 2, resume: true });
  server.submit(7, 1, 3, [say('before bob reads')]);
  expect(server.toldTo(9, 'deliver')).toEqual([]);
  server.request(9, { type: 'read', after: 2 });
  const [page] = server.toldTo(9, 'page');
  expect(eventsOf(page?.runs ?? []).map(({ text }) => text)).toEqual(['while bob was away', 'before bob reads']);
  expect(page?.live).toBe(true);
  server.submit(7, 1, 4, [say('and now')]);
  expect(
    server
      .toldTo(9, 'deliver')
      .flatMap(({ runs }) => eventsOf(runs))
      .map(({ text }) => text),
  ).toEqual(['and now']);
});

test('a client that has caught up keeps getting live events after a late or duplicate request for old events', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  for (let seq = 2; seq <= LIMITS.server.pageEvents + 2; seq += 1) server.submit(7, 1, seq, [say(`line ${seq}`)]);
  server.request(7, { type: 'read', after: 0 });
  expect(server.toldTo(7, 'page').at(-1)?.live).toBe(false);
  const { length } = server.toldTo(7, 'deliver');
  server.submit(7, 1, LIMITS.server.pageEvents + 3, [say('and now')]);
  expect(server.toldTo(7, 'deliver')).toHaveLength(length + 1);
});

test('a client that has caught up keeps getting live events after a duplicate request to open its session', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.open(7, 1, 'alice');
  const { length } = server.toldTo(7, 'deliver');
  server.submit(7, 1, 2, [say('and now')]);
  expect(server.toldTo(7, 'deliver')).toHaveLength(length + 1);
});

test('a client that resumes its session with an event position from a different cluster log is refused with a specific error code', () => {
  const server = new ServerHarness();
  server.assign(7);
  const resumed = { nick: 'alice', position: 9, logId: '00'.repeat(8), resume: true };
  server.request(7, openRequest(1, server.nonce(7), resumed));
  expect(server.toldTo(7, 'refused').map(({ code }) => code)).toEqual(['other-log']);
});

test('a request that cannot be decoded gets an answer, and changes nothing', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  const before = server.core.status();
  server.request(7, { bad: 'truncated' });
  expect(server.toldTo(7, 'error')).toEqual([expect.objectContaining({ code: 'bad-request', message: 'truncated' })]);
  expect(server.core.status().digest).toBe(before.digest);
});

test('a session that is reopened on a second connection is detached from the first', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.assign(8);
  server.open(8, 1, 'alice', { position: 1, resume: true });
  expect(server.effects).toContainEqual({ type: 'toBalancer', frame: { type: 'unassign', assignment: 7 } });
  expect(server.toldTo(8, 'welcome')).toHaveLength(1);
});

test('a client that disappears goes offline after a while, unless it comes back in time', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.enter(8, 2, 'bob');
  server.gone(8);
  server.pass(2000);
  server.assign(9);
  server.open(9, 2, 'bob', { position: 2, resume: true });
  server.pass(10_000);
  const gone = { before: 'bob', nick: 'bob', person: expect.any(Number), online: false, away: '' };
  const told = () => server.toldTo(7, 'presence').flatMap(({ people }) => people);
  expect(told()).not.toContainEqual(gone);
  server.gone(9);
  server.pass(10_000);
  expect(told()).toContainEqual(gone);
});

test('a jump of the wall clock on a single server neither expires any messages nor marks anybody as offline', () => {
  const server = new ServerHarness();
  const retain = {
    type: 'retain',
    room: 'lobby',
    ageMs: 30 * 86_400_000,
    confirmed: true,
  } as const;
  server.enter(7, 1, 'alice');
  server.enter(8, 2, 'bob');
  server.submit(7, 1, 2, [retain, say('bring the keys')]);
  const messages = () => {
    server.request(7, { type: 'history', id: 1, room: 'lobby', before: 0, limit: 50 });
    const [last] = server.toldTo(7, 'history').slice(-1);
    return eventsOf(last?.runs ?? []).filter(({ kind }) => kind === 'message').length;
  };
  server.aheadMs = 60 * 86_400_000;
  server.pass(4_000_000, 1000);
  expect(messages()).toBe(1);
  const told = server.toldTo(7, 'presence').flatMap(({ people }) => people);
  expect(told.filter(({ online }) => !online)).toEqual([]);
});

test('a request from a client that is not assigned to this server makes the server ask the balancer to unassign it', () => {
  const server = new ServerHarness();
  server.request(99, { type: 'read', after: 0 });
  expect(server.effects).toContainEqual({ type: 'toBalancer', frame: { type: 'unassign', assignment: 99 } });
});

describe('events that are no longer in memory', () => {
  /** Alice and Bob have posted many messages in the lobby, and the server has only a few of them in memory. */
  async function longAgo(): Promise<ServerHarness> {
    const server = new ServerHarness({ snapshotBytes: 1000, pageEvents: 20 });
    server.enter(7, 1, 'alice');
    server.enter(8, 2, 'bob');
    for (let seq = 2; seq <= 101; seq += 1) server.submit(7, 1, seq, [say(`line ${seq - 1}`)]);
    server.pass(1000);
    await server.work();
    server.told.length = 0;
    return server;
  }

  test('are read from disk page by page, until the client has caught up with the live events', async () => {
    const server = await longAgo();
    server.assign(9);
    server.open(9, 2, 'bob', { position: 2, resume: true });
    const seen: string[] = [];
    for (let after = 2, live = false; !live;) {
      server.request(9, { type: 'read', after });
      await server.work();
      const page = server.toldTo(9, 'page').at(-1);
      expect(page?.after).toBe(after);
      expect(eventsOf(page?.runs ?? []).length).toBeLessThanOrEqual(20);
      seen.push(...eventsOf(page?.runs ?? []).map(({ text }) => text));
      after = page?.through ?? 0;
      live = page?.live ?? true;
    }
    expect(seen).toEqual(Array.from({ length: 100 }, (_, at) => `line ${at + 1}`));
    server.submit(7, 1, 102, [say('now')]);
    expect(server.toldTo(9, 'deliver').flatMap(({ runs }) => eventsOf(runs).map(({ text }) => text))).toEqual(['now']);
  });

  test("are returned when a client pages back through a room's history", async () => {
    const server = await longAgo();
    server.request(8, { type: 'history', id: 5, room: 'lobby', before: 11, limit: 3 });
    expect(server.toldTo(8, 'history')).toEqual([]);
    await server.work();
    const [page] = server.toldTo(8, 'history');
    expect(page).toMatchObject({ id: 5, room: 'lobby', more: true });
    expect(eventsOf(page?.runs ?? []).map(({ text }) => text)).toEqual(['line 8', 'line 9', 'line 10']);
  });

  test('are not sent to a client that has left in the meantime', async () => {
    const server = await longAgo();
    server.request(8, { type: 'history', id: 5, room: 'lobby', before: 11, limit: 3 });
    server.request(8, { type: 'read', after: 0 });
    server.gone(8);
    await server.work();
    expect(server.toldTo(8, 'history')).toEqual([]);
    expect(server.toldTo(8, 'page')).toEqual([]);
  });
});

test('after a request with commands is lost, resending the commands posts them in their original order', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  const { committed } = server.core.status();
  server.submit(7, 1, 3, [say('second')]);
  server.pass(5000);
  expect(server.core.status().committed).toBeLessThan(committed + 5);
  server.submit(7, 1, 2, [say('first'), say('second')]);
  server.pass(100);
  const lines = server.toldTo(7, 'deliver').flatMap(({ runs }) => eventsOf(runs).map(({ text }) => text));
  expect(lines).toEqual(['', 'first', 'second']);
});

test('a client that reopens its session on another connection is counted once', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  for (let assignment = 8; assignment < 18; assignment += 1) {
    server.assign(assignment);
    server.open(assignment, 1, 'alice', { resume: true });
  }
  expect(server.core.status().clients).toBe(1);
});

test('a page of events never exceeds the size limit of a wire message', () => {
  const server = new ServerHarness({ pageBytes: 4000 });
  server.enter(7, 1, 'alice');
  for (let seq = 2; seq <= 21; seq += 1) server.submit(7, 1, seq, [say(`${seq} ${'x'.repeat(1000)}`)]);
  server.assign(8);
  server.open(8, 1, 'alice', { position: 1, resume: true });
  const seen: string[] = [];
  for (let after = 1, live = false; !live;) {
    server.request(8, { type: 'read', after });
    const page = server.toldTo(8, 'page').at(-1);
    expect(eventsOf(page?.runs ?? []).length).toBeLessThanOrEqual(2);
    seen.push(...eventsOf(page?.runs ?? []).map(({ text }) => text.split(' ')[0] ?? ''));
    after = page?.through ?? 0;
    live = page?.live ?? true;
  }
  expect(seen).toEqual(Array.from({ length: 20 }, (_, at) => `${at + 2}`));
  server.request(8, { type: 'history', id: 1, room: 'lobby', before: 10, limit: 50 });
  const [last] = server.toldTo(8, 'history');
  expect([last?.more, eventsOf(last?.runs ?? []).map(({ index }) => index)]).toEqual([true, [8, 9]]);
});

test('a client that posts too fast is told that it is throttled, and all its messages are eventually posted', () => {
  const server = new ServerHarness({ postsPerSecond: 100, postBurst: 20 });
  server.enter(7, 1, 'alice');
  for (let seq = 2; seq <= 41; seq += 1) server.submit(7, 1, seq, [say(`line ${seq}`)]);
  expect(server.toldTo(7, 'slowed')[0]).toEqual({ type: 'slowed', perSecond: 100 });
  const acked = () => server.acked(7, 1).map(({ firstSeq }) => firstSeq);
  expect(acked()).toEqual(Array.from({ length: 20 }, (_, at) => at + 1));
  server.pass(100);
  expect(acked().length).toBeLessThanOrEqual(31);
  server.pass(200);
  expect(acked()).toEqual(Array.from({ length: 41 }, (_, at) => at + 1));
  expect(server.toldTo(7, 'error')).toEqual([]);
});

test('one connection may open only a limited number of sessions in a row', () => {
  const server = new ServerHarness();
  server.assign(7);
  const nonce = server.nonce(7);
  server.diskWorks = false;
  for (let salted = 1; salted <= 5; salted += 1)
    server.request(7, openRequest(1, nonce, { nick: 'a', salt: salt(salted) }));
  server.diskWorks = true;
  server.sync();
  server.pass(10);
  expect(server.toldTo(7, 'welcome').map(({ session }) => session)).toEqual([sessionId(1, 1)]);
  for (let salted = 6; salted <= 100; salted += 1) {
    server.request(7, openRequest(1, nonce, { nick: 'a', salt: salt(salted) }));
    server.pass(10);
  }
  const { length } = server.toldTo(7, 'welcome');
  expect(length).toBeGreaterThan(1);
  expect(length).toBeLessThanOrEqual(12);
});

test('a batch with more commands than a client may send at once is refused', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(
    7,
    1,
    2,
    Array.from({ length: 129 }, () => say('x')),
  );
  expect(server.toldTo(7, 'error')).toMatchObject([
    { code: 'bad-request', message: 'one request can have at most 128 commands' },
  ]);
});

describe('many queries of one client', () => {
  const history = (id: number) => ({ type: 'history', id, room: 'lobby', before: 0, limit: 100 }) as const;

  test('are answered in order up to a limit, and the rest are refused with their request IDs', () => {
    const server = new ServerHarness({ queriesOfClient: 3, answerBytesAtOnce: 40_000, answerBytesPerSec: 40_000 });
    server.enter(7, 1, 'alice');
    server.enter(8, 2, 'bob');
    server.pass(2000);
    for (let id = 1; id <= 12; id += 1) server.request(7, history(id));
    server.request(8, history(1));
    // The first three queries were answered, the next three are queued, and the rest were refused.
    expect(server.toldTo(7, 'history').map(({ id }) => id)).toEqual([1, 2, 3]);
    expect(server.toldTo(7, 'error')).toMatchObject(
      [7, 8, 9, 10, 11, 12].map((id) => ({
        id,
        code: 'too-many-queries',
        message: expect.stringMatching(/^too many queries at once; try again in a moment$/),
      })),
    );
    expect(server.toldTo(8, 'history').map(({ id }) => id)).toEqual([1]);
    server.pass(3000);
    expect(server.toldTo(7, 'history').map(({ id }) => id)).toEqual([1, 2, 3, 4, 5, 6]);
  });

  test("are dropped from the queue when the client's assignment ends", () => {
    const server = new ServerHarness({ answerBytesAtOnce: 20_000, answerBytesPerSec: 10_000 });
    server.enter(7, 1, 'alice');
    server.pass(5000);
    for (let id = 1; id <= 8; id += 1) server.request(7, history(id));
    server.gone(7);
    const before = server.toldTo(7, 'history').length;
    server.pass(60_000);
    expect(server.toldTo(7, 'history')).toHaveLength(before);
  });
});

describe('a server with a budget of one query per tick', () => {
  const HISTORY = { type: 'history', room: 'lobby', before: 0, limit: 1 } as const;

  function withQueries(count: number) {
    const server = new ServerHarness({ answerBytesPerTick: 1, queriesOfClient: 1000 });
    server.enter(7, 1, 'alice');
    server.pass(2000);
    for (let id = 1; id <= count; id += 1) server.request(7, { ...HISTORY, id });
    return server;
  }

  test('does not switch to its slow idle timer until all queries are answered', () => {
    const server = withQueries(400);
    server.pass(3000);
    expect([server.toldTo(7, 'history').length, server.core.isIdle]).toEqual([301, false]);
    server.pass(3000);
    expect([server.toldTo(7, 'history').length, server.core.isIdle]).toEqual([400, true]);
  });

  test('does not delay a status query', () => {
    const server = withQueries(2);
    server.assign(8);
    server.request(8, { type: 'cluster', id: 1 });
    expect(server.toldTo(8, 'cluster')).toHaveLength(1);
  });

  test('does not spend the budget on status queries, which need no login', () => {
    const server = withQueries(0);
    server.assign(8);
    server.request(8, { type: 'cluster', id: 1 });
    server.request(7, { ...HISTORY, id: 1 });
    expect(server.toldTo(7, 'history')).toHaveLength(1);
  });

  test('does not delay a command that needs to look up a message', () => {
    const server = withQueries(2);
    server.submit(7, 1, 2, [{ type: 'delete', room: 'lobby', index: 1 }], 1);
    expect(server.toldTo(7, 'failed')).toHaveLength(1);
  });
});

test('a server reports itself as not serving while it gets no heartbeats from the balancer, and as serving once they resume', () => {
  const server = new ServerHarness();
  const hear = () => server.core.onBalancer({ type: 'beat', instance: 'b' });
  const says = () => {
    const beats = server.effects.flatMap((effect) => {
      return effect.type === 'toBalancer' && effect.frame.type === 'beat' ? [effect.frame.serving] : [];
    });
    return beats.at(-1);
  };
  for (let time = 0; time < 20; time += 1) {
    hear();
    server.pass(LIMITS.server.beatMs);
    expect(says()).toBe(true);
  }
  server.pass(10 * LIMITS.server.beatMs);
  expect(says()).toBe(false);
  hear();
  server.pass(10);
  expect(says()).toBe(true);
});

test('a message with a different log ID from a server that is not a cluster member is logged, and has no other effect', () => {
  const { core } = new ServerHarness();
  const effects = [4, 5].flatMap((id) => core.onPeer(id, '00'.repeat(8), { type: 'RequestValue', from: 0 }));
  expect(effects.map(({ type }) => type)).toEqual(['log', 'log']);
});
