/** How a server answers queries about how a message was agreed on, and about the state of all servers. */
import type { Agreement } from '../../src/protocol/wire/client';
import { ServerHarness, say } from './harness';
import { VirtualCluster } from './virtual';

function why(position: number, room = 'lobby', index = 0) {
  return { type: 'why', id: 5, room, index, position } as const;
}

/** Alice posted one message on a single server. */
function saidToOne(): ServerHarness {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(7, 1, 2, [say('hello')]);
  return server;
}

describe('a single server', () => {
  test('reports the round and the ballot of a message, with the empty timeline that clients of 0.2.0 require', () => {
    const server = saidToOne();
    const [message] = server.acked(7, 1).filter(({ firstSeq }) => firstSeq === 2);
    server.request(7, why(message?.firstPosition ?? 0));
    const [answer] = server.toldTo(7, 'why');
    expect(answer).toMatchObject({ id: 5, agreement: { position: message?.firstPosition, round: message?.round } });
    expect(answer?.agreement).toMatchObject({ ballot: { counter: 1, server: 1 }, accepted: [], repeats: 0, steps: [] });
  });

  test('reports on the last message if no position is given', () => {
    const server = saidToOne();
    server.submit(7, 1, 3, [{ type: 'topic', room: 'lobby', text: 'no line' }]);
    server.request(7, why(0));
    const [message] = server.acked(7, 1).filter(({ firstSeq }) => firstSeq === 2);
    expect(server.toldTo(7, 'why')).toMatchObject([{ agreement: { position: message?.firstPosition } }]);
  });

  test('finds a message by its index, and says so if there is none', () => {
    const server = saidToOne();
    server.submit(7, 1, 3, [{ type: 'topic', room: 'lobby', text: 'no line' }]);
    server.submit(7, 1, 4, [say('again')]);
    const positions = [2, 4].map((seq) => server.acked(7, 1).find(({ firstSeq }) => firstSeq === seq)?.firstPosition);
    for (const index of [1, 2, 3]) server.request(7, why(0, 'lobby', index));
    expect(server.toldTo(7, 'why').map(({ agreement }) => agreement.position)).toEqual(positions);
    expect(server.toldTo(7, 'error')).toMatchObject([
      { code: 'not-found', message: 'lobby has no message 3, or no longer keeps it' },
    ]);
  });

  test('reports nothing on messages of other rooms, or of rooms that the client may not read', () => {
    const server = saidToOne();
    server.assign(8);
    server.open(8, 2, 'bob');
    server.submit(7, 1, 3, [{ type: 'direct', nick: 'bob', text: 'between us', kind: 'message' }]);
    server.submit(7, 1, 4, [{ type: 'join', room: 'empty' }]);
    const { position } = server.core.status();
    server.assign(9);
    server.open(9, 3, 'eve');
    for (const room of ['lobby', 'empty', '@alice', '@bob', '!audit', 'nowhere'])
      server.request(9, why(position - 1, room));
    server.request(9, why(0, 'empty'));
    server.request(9, why(position + 100));
    expect(server.toldTo(9, 'why')).toEqual([]);
    expect(server.toldTo(9, 'error').map(({ code, message }) => `${code}: ${message}`)).toEqual([
      `not-found: position ${position - 1} is not in lobby`,
      `not-found: position ${position - 1} is not in empty`,
      'no-such-room: there is no room or direct message @alice',
      'no-such-room: there is no room or direct message @bob',
      'no-such-room: there is no room or direct message !audit',
      'no-such-room: there is no room or direct message nowhere',
      'not-found: empty has no messages yet',
      `not-found: position ${position + 100} is not in lobby`,
    ]);
    server.request(8, why(position - 1, '@alice'));
    expect(server.toldTo(8, 'why')).toMatchObject([{ agreement: { position: position - 1 } }]);
  });

  test('tells clients without a session about the servers, a limited number of times, and nothing else', () => {
    const server = saidToOne();
    server.assign(8);
    server.request(8, why(1));
    expect(server.toldTo(8, 'error').map(({ id, code }) => [id, code])).toEqual([[5, 'not-open']]);
    for (let id = 1; id <= 1000; id += 1) server.request(8, { type: 'cluster', id });
    const answered = server.toldTo(8, 'cluster');
    expect(answered[0]).toMatchObject({ id: 1, server: 1, servers: [{ id: 1, state: 'leader' }] });
    expect(answered.length).toBeLessThan(1000);
    expect(server.toldTo(8, 'error').map(({ code }) => code)).toContain('too-many-queries');
  });
});

/** The position of the last message that this client's session posted. */
async function lastMessage(cluster: VirtualCluster, server: number, client: number): Promise<Agreement> {
  const { agreement } = await cluster.sendQuery(server, client, why(0), 'why');
  return agreement;
}

describe('three servers', () => {
  test('a follower and the leader name the same round and ballot', async () => {
    const cluster = await VirtualCluster.start({ limits: {} });
    const leader = cluster.leader();
    const follower = cluster.ids.find((id) => id !== leader) ?? 0;
    await cluster.enter(follower, 1);
    await cluster.enter(leader, 2);
    await cluster.say(follower, 1, 2, 1);
    await cluster.until('equal', () => cluster.equal());
    const seen = await lastMessage(cluster, follower, 1);
    expect(seen).toMatchObject({ server: follower, servers: 3, ballot: { server: leader } });
    const led = await lastMessage(cluster, leader, 2);
    expect(led).toMatchObject({ server: leader, position: seen.position, round: seen.round, ballot: seen.ballot });
  });

  test('after an election, messages before and after it have the right leader', async () => {
    const cluster = await VirtualCluster.start({ limits: {} });
    const first = cluster.leader();
    const requested = cluster.ids.find((id) => id !== first) ?? 0;
    await cluster.enter(requested, 1);
    await cluster.say(requested, 1, 2, 1);
    const before = await lastMessage(cluster, requested, 1);
    cluster.kill(first);
    await cluster.until('another leader', () => ![0, first].includes(cluster.leader()));
    await cluster.say(requested, 1, 3, 1);
    await cluster.until('the line', () => cluster.core(requested).status().position > before.position);
    const after = await lastMessage(cluster, requested, 1);
    const again = await cluster.sendQuery(requested, 1, why(before.position), 'why');
    expect(again.agreement).toMatchObject({ ballot: { server: first } });
    expect(after.ballot.server).toBe(cluster.leader());
    expect(after.ballot.counter).toBeGreaterThan(before.ballot.counter);
  });

  test('a server that was restarted since then gives the same answer', async () => {
    const cluster = await VirtualCluster.start({ limits: {} });
    const leader = cluster.leader();
    const server = cluster.ids.find((id) => id !== leader) ?? 0;
    await cluster.enter(server, 1);
    await cluster.say(server, 1, 2, 1);
    await cluster.pass(2000);
    const before = await lastMessage(cluster, server, 1);
    cluster.kill(server);
    await cluster.startServer(server);
    await cluster.pass(2000);
    await cluster.enter(server, 2);
    const { agreement } = await cluster.sendQuery(server, 2, why(before.position), 'why');
    expect(agreement).toEqual(before);
  });

  test('every server knows the state of all, including the silent ones', async () => {
    const cluster = await VirtualCluster.start({ limits: {} });
    const leader = cluster.leader();
    const [requested, other] = cluster.ids.filter((id) => id !== leader) as [number, number];
    await cluster.enter(requested, 1);
    await cluster.enter(leader, 2);
    const { servers, ballot, server } = await cluster.sendQuery(requested, 1, { type: 'cluster', id: 6 }, 'cluster');
    expect([server, ballot.server]).toEqual([requested, leader]);
    expect(servers.map(({ id }) => id)).toEqual([1, 2, 3]);
    const of = (id: number) => servers.find((one) => one.id === id);
    expect(of(leader)).toMatchObject({ state: 'leader', clients: 1, lag: 0 });
    expect(of(requested)).toMatchObject({ state: 'follower', clients: 1, lag: 0, silentMs: 0 });
    expect(of(other)).toMatchObject({ state: 'follower', clients: 0 });
    cluster.kill(leader);
    cluster.kill(other);
    // Their connections closed, so everybody knows at once that they and their clients are gone.
    await cluster.pass(200);
    const soon = await cluster.sendQuery(requested, 1, { type: 'cluster', id: 8 }, 'cluster');
    for (const { id, state, clients } of soon.servers)
      expect([state === 'silent', clients]).toEqual(id === requested ? [false, 1] : [true, 0]);
    await cluster.pass(5000);
    // A new client is told why it gets no session, and may still ask about the cluster.
    cluster.assign(requested, 3);
    expect(cluster.told.at(-1)).toMatchObject({ server: requested, message: { type: 'state', majority: false } });
    const alone = await cluster.sendQuery(requested, 3, { type: 'cluster', id: 7 }, 'cluster');
    expect(alone.ballot).toEqual({ counter: 0, server: 0 });
    expect(alone.servers.map(({ state }) => state).sort()).toEqual([
      expect.stringMatching(/^(candidate|catching-up)$/),
      'silent',
      'silent',
    ]);
    for (const { id, silentMs } of alone.servers) if (id !== requested) expect(silentMs).toBeGreaterThanOrEqual(4900);
  });

  test('a server that lost its memory does not count until it votes again', async () => {
    let forgetful = 0;
    const loses = (_from: number, to: number, { type }: { readonly type: string }) =>
      to === forgetful && type === 'RecoverReply';
    const cluster = await VirtualCluster.start({ limits: {}, loses });
    const [requested, other] = cluster.ids.filter((id) => id !== cluster.leader()) as [number, number];
    await cluster.enter(requested, 1);
    const stateOfOther = async () => {
      const { servers } = await cluster.sendQuery(requested, 1, { type: 'cluster', id: 6 }, 'cluster');
      return servers.find(({ id }) => id === other)?.state;
    };
    forgetful = other;
    cluster.kill(other);
    cluster.wipe(other);
    await cluster.startServer(other);
    await cluster.pass(3000);
    expect(await stateOfOther()).toBe('recovering');
    forgetful = 0;
    await cluster.pass(3000);
    expect(await stateOfOther()).toBe('follower');
  });
});
