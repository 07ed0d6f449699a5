/** Tests a balancer that runs alongside other balancers, and changes to the set of servers. */
import { LIMITS, lastOf, World } from './world';

describe('one of several balancers', () => {
  test("includes the other balancers' clients in a server's load, and counts its own only once", () => {
    const world = World.open({ hasSiblings: true });
    world.beat(world.server(1), { clients: 4 });
    world.joinMany(8);
    expect(world.occupancy()).toEqual([0, 4, 4]);
    for (const id of [1, 2, 3]) world.beat(world.server(id), { clients: 4 });
    world.joinMany(3, 'later');
    expect(world.occupancy()).toEqual([1, 5, 5]);
  });

  test('tells its clients when its servers have been unable to serve for longer than an election takes', () => {
    const world = World.open({ hasSiblings: true });
    const client = world.join('anna');
    for (const id of [1, 2, 3]) world.beat(world.server(id), { serving: false });
    world.pass(LIMITS.deadAfterMs);
    expect(lastOf(client, 'info')).toBeUndefined();
    world.pass(1000);
    expect([lastOf(client, 'info')?.info.phase, client.server]).toEqual(['waiting', 1]);
  });

  test('keeps answering status requests from a client without a server assignment, as long as that client reads the answers', () => {
    const world = World.open({ hasSiblings: true });
    const client = world.join('anna');
    world.fromClient(client, { type: 'bye', assignment: 0 });
    for (let time = 0; time < 1000; time += 1) world.fromClient(client, { type: 'info-request' });
    expect(client.told.filter(({ type }) => type === 'info')).toHaveLength(1000);
    expect([world.balancer.figures(0).clients, world.balancer.peerCount]).toEqual([0, 1]);
  });
});

describe("a gateway that prefers its own host's servers", () => {
  test('is assigned to one of those servers regardless of load, while a terminal client gets the least loaded server', () => {
    const world = World.open({ hasSiblings: true });
    world.beat(world.server(2), { clients: 100 });
    world.beat(world.server(3), { clients: 50 });
    const clients = [world.join('a', 1, [2]), world.join('b', 0, [2, 3]), world.join('terminal')];
    expect(clients.map(({ server }) => server)).toEqual([2, 3, 1]);
  });

  test('cannot be told apart from other clients that name a preferred server, but a flood of those moves no connected client, and later clients go to the other servers', () => {
    const world = World.open({ hasSiblings: true });
    const earlier = world.joinMany(3).map((client) => [client, client.server] as const);
    for (let count = 0; count < 20; count += 1) world.join(`mallory ${count}`, 0, [2]);
    world.joinMany(10, 'later');
    expect(world.occupancy()).toEqual([6, 21, 6]);
    for (const [client, server] of earlier) expect(client.server).toBe(server);
  });

  test('gets another server while the server on its host cannot serve, and is not moved back by the balancer', () => {
    const world = World.open({ hasSiblings: true });
    world.beat(world.server(2), { serving: false });
    const gateway = world.join('gateway', 0, [2]);
    world.beat(world.server(2), { serving: true });
    world.pass(10_000);
    world.hello(gateway);
    expect(gateway.server).toBe(1);
  });

  test('is told how long the server on its host has been able to serve without interruption', () => {
    const world = World.open({ hasSiblings: true });
    const gateway = world.join('gateway');
    const servingMs = (...servers: number[]) => {
      world.fromClient(gateway, { type: 'prefer', servers });
      return lastOf(gateway, 'preferred')?.servingMs;
    };
    world.pass(5000);
    world.beat(world.server(2), { serving: false });
    expect(servingMs(2)).toBe(0);
    world.beat(world.server(2), { serving: true });
    world.pass(1000);
    expect([servingMs(2), servingMs(1, 2), servingMs(), servingMs(4)]).toEqual([1000, 6000, 6000, 0]);
  });
});

describe('when the servers change', () => {
  test('a new server may register, and a removed one loses its clients and is refused', () => {
    const world = World.open();
    const clients = world.joinMany(6);
    expect(lastOf(world.startServer(4), 'refused')?.reason).toBe('unknown-server');
    world.perform(world.balancer.setServers([4, 2, 3], world.nowMs));
    expect(clients.map(({ server }) => server).sort()).toEqual([2, 2, 2, 3, 3, 3]);
    world.startServer(4);
    world.beat(world.server(1));
    expect(lastOf(world.server(1), 'refused')?.reason).toBe('unknown-server');
    expect([world.info().connected, world.join('new').server]).toEqual([[2, 3, 4], 4]);
  });

  test('a process that was waiting to take over the ID of a running server is not registered once that ID is removed from the cluster', () => {
    const world = World.open();
    world.startServer(1);
    world.perform(world.balancer.setServers([2, 3], world.nowMs));
    expect(world.held(world.server(1), [])).toBeUndefined();
  });

  test('a restarted balancer assigns clients once any server can serve, even if most are not connected', () => {
    const world = new World({ servers: 5 });
    for (const id of [1, 2]) world.startServer(id, { serving: false });
    const client = world.join('anna');
    world.pass(2 * LIMITS.deadAfterMs);
    expect(client.server).toBe(0);
    world.beat(world.server(2), { serving: true });
    expect(client.server).toBe(2);
  });
});
