/** Tests which server the balancer assigns to a client, and what the client is told while it waits. */
import { LOWEST_ANNOUNCED_VERSION, PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { type FakeClient, LIMITS, lastOf, World } from './world';

/** Returns the types of the frames that a client has received. */
const types = ({ told }: FakeClient) => told.map(({ type }) => type);
const waits = ({ told }: FakeClient) =>
  told.flatMap((frame) => (frame.type === 'wait' ? [`${frame.reason} ${frame.connected} of ${frame.needed}`] : []));

describe("the balancer's assignment of a client to a server", () => {
  test('spreads thirty clients evenly over three servers', () => {
    const world = World.open();
    world.joinMany(30);
    expect(world.occupancy()).toEqual([10, 10, 10]);
  });

  test('goes to the server with the fewest clients, and to the lowest server ID in a tie', () => {
    const world = World.open();
    const [first, second, third, fourth] = world.joinMany(4);
    expect([first, second, third, fourth].map((client) => client?.server)).toEqual([1, 2, 3, 1]);
    world.fromClient(third as FakeClient, { type: 'bye', assignment: third?.assignment ?? 0 });
    expect(world.join('fifth').server).toBe(3);
  });

  test('goes to the leader if no other server has fewer clients', () => {
    const world = World.open();
    world.beat(world.server(2), { leads: true });
    expect(world.joinMany(5).map(({ server }) => server)).toEqual([2, 1, 3, 2, 1]);
  });

  test('is announced to the server before the client, with the same number', () => {
    const world = World.open();
    world.effects.length = 0;
    const { peer, assignment } = world.join('alice');
    const fresh = { reason: 'new', unservedMs: 0, cluster: 'test' };
    expect(world.effects).toEqual([
      { type: 'toServer', peer: world.server(1).peer, frame: { type: 'assign', assignment } },
      { type: 'toClient', peer, frame: { type: 'assigned', assignment, server: 1, ...fresh } },
    ]);
  });

  test('ends when the client closes its socket, and the server is told that the client has left (`hasLeft`)', () => {
    const world = World.open();
    const { assignment, peer } = world.join('alice');
    world.perform(world.balancer.onUndelivered('client', peer, 'gone', world.nowMs));
    expect(lastOf(world.server(1), 'gone')).toEqual({ type: 'gone', assignment, hasLeft: true });
  });

  test('is replaced by a new one if the client says hello again', () => {
    const world = World.open();
    const client = world.join('alice');
    const { assignment } = client;
    world.hello(client);
    expect(client.assignment).not.toBe(assignment);
    expect(lastOf(world.server(1), 'gone')).toEqual({ type: 'gone', assignment, hasLeft: false });
    expect(world.server(1).assigned).toEqual(new Set([client.assignment]));
    expect(world.info().clients).toBe(1);
  });

  test('stays on the same server after a repeated hello, even if that server has more clients', () => {
    const world = World.open();
    const [first, second, third, fourth] = world.joinMany(4) as [FakeClient, FakeClient, FakeClient, FakeClient];
    for (const client of [second, third]) world.fromClient(client, { type: 'bye', assignment: 0 });
    world.hello(fourth, { previous: 1 });
    expect(fourth.told.at(-1)).toMatchObject({ type: 'assigned', server: 1 });
    expect(first.server).toBe(1);
  });

  test("ignores the client's previous server once the balancer's startup period is over", () => {
    const world = World.open();
    world.pass(LIMITS.clientDeadAfterMs);
    for (let index = 0; index < 9; index += 1) world.join(`c${index}`, 2);
    expect(world.occupancy()).toEqual([3, 3, 3]);
  });

  test('has a number that no earlier balancer process used', () => {
    const world = World.open();
    const first = world.join('alice').assignment;
    world.restartBalancer();
    world.pass(500);
    expect(Math.abs(world.join('bob').assignment - first)).toBeGreaterThan(1000);
  });
});

describe("a client's hello to the balancer", () => {
  test.each([
    [
      'from another protocol version',
      { version: 99 },
      `this cluster speaks protocol version ${LOWEST_ANNOUNCED_VERSION} to ${PROTOCOL_VERSION}, not 99; reload the web app, or update synod`,
    ],
    ['from a client of 0.5.0', { version: 19 }, expect.stringContaining('not 19; reload the web app, or update synod')],
    ['for another cluster', { cluster: 'other' }, 'this is cluster test, not other'],
  ])('is refused with a reason if it is %s', (_, fields, reason) => {
    const world = World.open();
    const client = world.join('alice');
    world.hello(client, fields);
    expect(client.told.at(-1)).toEqual({ type: 'refused', reason });
  });

  test('is refused while the balancer has its maximum number of clients, until one of them leaves', () => {
    const world = World.open({ limits: { clients: 2 } });
    const [first] = world.joinMany(2);
    const third = world.join('third');
    expect(third.told).toEqual([{ type: 'refused', reason: 'the cluster is full: 2 clients' }]);
    world.hello(first as FakeClient);
    expect(first?.told.at(-1)?.type).toBe('assigned');
    world.fromClient(first as FakeClient, { type: 'bye', assignment: 0 });
    world.hello(third);
    expect(third.told.at(-1)?.type).toBe('assigned');
  });

  test('is accepted if it names no cluster', () => {
    const world = World.open();
    const client = world.join('alice');
    world.hello(client, { cluster: '' });
    expect(lastOf(client, 'assigned')?.cluster).toBe('test');
  });
});

describe('while a cluster is starting,', () => {
  test('a client is told how many servers are connected, at once and whenever that changes', () => {
    const world = new World();
    const client = world.join('alice');
    world.startServer(1);
    world.startServer(2);
    world.pass(500);
    world.killServer(2);
    world.pass(500);
    expect(waits(client)).toEqual(['starting 0 of 3', 'starting 1 of 3', 'starting 2 of 3', 'starting 1 of 3']);
    world.startServer(2);
    world.startServer(3);
    expect(client.told.at(-1)).toMatchObject({ type: 'assigned', server: 1, reason: 'new' });
  });

  test('a new cluster waits until all servers can serve', () => {
    const world = new World();
    const client = world.join('alice');
    for (const id of [1, 2, 3]) world.startServer(id, { serving: false, established: false, majority: false });
    world.pass(60_000);
    expect(waits(client).at(-1)).toBe('starting 3 of 3');
    expect(world.info()).toMatchObject({ phase: 'starting', connected: [1, 2, 3] });
    world.beat(world.server(1), { serving: true });
    world.beat(world.server(2), { serving: true });
    expect(client.server).toBe(0);
    const opened = () => world.effects.filter(({ type }) => type === 'opened');
    expect(opened()).toHaveLength(0);
    world.beat(world.server(3), { serving: true });
    expect(client.server).toBe(1);
    expect(world.info()).toMatchObject({ phase: 'serving', clients: 1, pid: 7, uptimeMs: 60_000 });
    world.pass(500);
    expect(opened()).toHaveLength(1);
  });

  test('a new cluster that was slow to start waits for all servers, instead of giving all clients to the first one that is ready', () => {
    const world = new World();
    const client = world.join('alice');
    for (const id of [1, 2, 3]) world.startServer(id, { serving: false, established: false });
    world.pass(60_000);
    for (const id of [1, 2, 3]) world.beat(world.server(id), { serving: true, established: true, leads: id === 3 });
    expect(client.server).toBe(3);
  });

  test('clients keep waiting if only two of three new servers are up', () => {
    const world = new World();
    const client = world.join('alice');
    world.startServer(1, { established: false });
    world.startServer(2, { established: false });
    world.pass(60_000);
    expect(client.server).toBe(0);
  });

  test('clients are assigned soon after a majority is up, if the cluster has served before', () => {
    const world = new World();
    const client = world.join('alice');
    world.startServer(1);
    world.startServer(3);
    world.pass(LIMITS.deadAfterMs - 300);
    expect(waits(client).at(-1)).toBe('starting 2 of 3');
    world.pass(600);
    expect(client.server).toBe(1);
  });

  test('the clients of a new cluster wait, and are spread evenly when it starts', () => {
    const world = new World();
    world.joinMany(30);
    for (const id of [1, 2, 3]) world.startServer(id);
    expect(world.occupancy()).toEqual([10, 10, 10]);
  });
});

describe('while no server can serve', () => {
  test('a client is told whether a majority is missing', () => {
    const world = World.open();
    for (const id of [1, 2, 3]) world.beat(world.server(id), { serving: false });
    const client = world.join('alice');
    for (const id of [1, 2, 3]) world.beat(world.server(id), { majority: false });
    world.killServer(1);
    world.killServer(2);
    // Server 3 still claims to see a majority. The balancer must not believe that, because the other two servers have disconnected.
    world.beat(world.server(3), { majority: true });
    expect(waits(client)).toEqual([
      'no-server 3 of 2',
      'no-majority 3 of 2',
      'no-majority 2 of 2',
      'no-majority 1 of 2',
    ]);
    expect(world.info().phase).toBe('waiting');
  });

  test('pings are answered, and clients are not forgotten', () => {
    const world = new World();
    const client = world.join('alice');
    world.pass(3 * LIMITS.clientDeadAfterMs);
    expect(types(client)).not.toContain('unknown');
    expect(client.told.at(-1)?.type).toBe('pong');
  });
});
