/** Tests that no client is lost or moved to another server after the balancer was killed or paused. */
import { type FakeClient, LIMITS, lastOf, World } from './world';

describe('a restarted balancer', () => {
  const restarted = () => {
    const world = World.open();
    const clients = world.joinMany(30);
    world.fromClient(clients[0] as FakeClient, { type: 'bye', assignment: 0 });
    world.pass(1000);
    const before = clients.map(({ server }) => server);
    world.restartBalancer();
    return { world, clients: clients.slice(1), before: before.slice(1) };
  };
  const helloAll = (world: World, clients: readonly FakeClient[]) => {
    for (const client of clients) world.hello(client, { previous: client.server });
  };

  test.each(['before', 'after'])(
    'keeps all clients on their previous servers, if the clients reconnect %s the servers do',
    (order) => {
      const { world, clients, before } = restarted();
      if (order === 'before') helloAll(world, [...clients].reverse());
      // A client that has to wait has no server yet, so the balancer must remember the previous server that its hello named.
      world.pass(300);
      if (order === 'after') helloAll(world, [...clients].reverse());
      expect(clients.map(({ server }) => server)).toEqual(before);
      expect(clients.every((client) => lastOf(client, 'assigned')?.reason === 'balancer-restarted')).toBe(true);
      world.pass(3000);
      for (const id of [1, 2, 3]) {
        const assignments = clients.filter(({ server }) => server === id).map(({ assignment }) => assignment);
        expect(world.server(id).assigned).toEqual(new Set(assignments));
      }
    },
  );

  test('continues after a timeout if only a majority of servers is back, and moves the clients of the dead server to the others', () => {
    const { world, clients, before } = restarted();
    Object.assign(world.server(3), { runs: false, connected: false });
    helloAll(world, clients);
    expect(clients.every(({ server }) => server === 0)).toBe(true);
    world.pass(LIMITS.deadAfterMs + 300);
    clients.forEach((client, index) => {
      const reason = before[index] === 3 ? 'moved' : 'balancer-restarted';
      expect(lastOf(client, 'assigned')?.reason).toBe(reason);
      if (before[index] !== 3) expect(client.server).toBe(before[index]);
    });
    expect(world.occupancy().slice(0, 2).toSorted()).toEqual([14, 15]);
  });

  test('announces its restart to a server before it assigns any client to that server', () => {
    const { world, clients } = restarted();
    const late = world.server(3);
    late.runs = false;
    world.pass(LIMITS.deadAfterMs + 300);
    for (const id of [1, 2]) world.beat(world.server(id), { serving: false });
    helloAll(world, clients);
    late.runs = true;
    world.beat(late);
    expect(late.assigned.size).toBe(29);
  });

  test('assigns clients that lost their connections during a long pause to their previous servers', () => {
    const world = World.open();
    const clients = world.joinMany(6);
    world.pass(LIMITS.clientDeadAfterMs + 1000);
    world.nowMs += 8000;
    const back = clients.toReversed().map((client) => world.join(`${client.name} again`, client.server));
    expect(back.map(({ server }) => server)).toEqual([3, 2, 1, 3, 2, 1]);
  });
});
