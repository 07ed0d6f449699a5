/** Tests how a server answers queries about the state of all servers. */
import { ServerHarness, say } from './harness';
import { VirtualCluster } from './virtual';

/** Creates a single server on which Alice has posted one message. */
function saidToOne(): ServerHarness {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.submit(7, 1, 2, [say('hello')]);
  return server;
}

describe('a single server', () => {
  test('reports a balancer as up only while it answers heartbeats', () => {
    const server = saidToOne();
    const balancers = () => {
      server.request(7, { type: 'cluster', id: 1 });
      return server.toldTo(7, 'cluster').at(-1)?.balancers;
    };
    server.core.onBalancer({ type: 'beat', instance: 'one' });
    expect(balancers()).toMatchObject([{ isUp: true, isOwn: true }]);
    server.pass(3000);
    expect(balancers()).toMatchObject([{ isUp: false }]);
  });

  test('lets a client without a session query only the cluster status, and rate-limits those queries', () => {
    const server = saidToOne();
    server.assign(8);
    server.request(8, { type: 'query', id: 5, what: 'rooms', args: {} });
    expect(server.toldTo(8, 'error').map(({ id, code }) => [id, code])).toEqual([[5, 'not-open']]);
    for (let id = 1; id <= 1000; id += 1) server.request(8, { type: 'cluster', id });
    const answered = server.toldTo(8, 'cluster');
    expect(answered[0]).toMatchObject({ id: 1, server: 1, servers: [{ id: 1, state: 'leader' }] });
    expect(answered.length).toBeLessThan(1000);
    expect(server.toldTo(8, 'error').map(({ code }) => code)).toContain('too-many-queries');
  });
});

describe('three servers', () => {
  test('any server reports the state of all servers, including those that have stopped responding', async () => {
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
    // The connections to the killed servers close, so the survivor knows at once that those servers and their clients are gone.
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

  test('a wiped server is reported as recovering while there is no leader to send it heartbeats', async () => {
    const cluster = await VirtualCluster.start({ limits: {} });
    await cluster.enter(1, 1);
    for (const id of [2, 3]) cluster.kill(id);
    await cluster.pass(3000);
    cluster.wipe(2);
    await cluster.startServer(2);
    await cluster.pass(3000);
    const { servers } = await cluster.sendQuery(1, 1, { type: 'cluster', id: 6 }, 'cluster');
    expect(servers[1]?.state).toBe('recovering');
  });

  test('a wiped server is reported as recovering until it can vote again', async () => {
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

  test('a restarted server is not reported as healthy while it has connected but sent nothing yet', async () => {
    let muted = 0;
    const cluster = await VirtualCluster.start({ limits: {}, loses: (from) => from === muted });
    const [requested, other] = cluster.ids.filter((id) => id !== cluster.leader()) as [number, number];
    await cluster.enter(requested, 1);
    cluster.kill(other);
    cluster.wipe(other);
    await cluster.pass(200);
    muted = other;
    await cluster.startServer(other);
    await cluster.pass(50);
    const { servers } = await cluster.sendQuery(requested, 1, { type: 'cluster', id: 6 }, 'cluster');
    expect(servers.find(({ id }) => id === other)?.state).toBe('recovering');
  });

  test('a server that has just started does not report a peer as healthy before it has heard from it', async () => {
    let muted = 0;
    const cluster = await VirtualCluster.start({ limits: {}, loses: (from) => from === muted });
    const [requested, other] = cluster.ids.filter((id) => id !== cluster.leader()) as [number, number];
    cluster.kill(requested);
    muted = other;
    await cluster.startServer(requested);
    await cluster.pass(50);
    cluster.assign(requested, 1);
    const { servers } = await cluster.sendQuery(requested, 1, { type: 'cluster', id: 6 }, 'cluster');
    expect(servers.find(({ id }) => id === other)?.state).toBe('recovering');
  });
});
