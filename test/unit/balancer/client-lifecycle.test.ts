/** Tests how the balancer notices that a client has left, and what it does with clients that do not read their sockets. */
import { FIRST_RETRY_MS, LAST_RETRY_MS, PROBES_PER_TICK, RETRIES_PER_TICK } from '../../../src/config/balancer-limits';
import { type FakeClient, LIMITS, lastOf, World } from './world';

const BYTES = Uint8Array.of(1, 2, 3);

/** Returns the types of the frames that a client has received. */
const types = ({ told }: FakeClient) => told.map(({ type }) => type);

describe('the balancer, when a client leaves,', () => {
  test("ends the client's assignment to its server as soon as the client sends a goodbye message", () => {
    const world = World.open();
    const client = world.join('alice');
    world.fromClient(client, { type: 'bye', assignment: client.assignment });
    expect(world.server(1).assigned.size).toBe(0);
    expect(world.info().clients).toBe(0);
  });

  test('drops the client after a silence timeout, and treats it as unknown if it returns', () => {
    const world = World.open();
    const client = world.join('alice');
    client.runs = false;
    world.pass(LIMITS.clientDeadAfterMs);
    expect(world.info().clients).toBe(1);
    world.pass(200);
    expect(world.info().clients).toBe(0);
    expect(world.server(1).assigned.size).toBe(0);
    client.runs = true;
    world.ping(client);
    expect(client.told.at(-1)).toEqual({ type: 'unknown' });
  });

  test('notices the closed connection at the next tick', () => {
    const world = World.open();
    const [killed, ...others] = world.joinMany(9) as [FakeClient, ...FakeClient[]];
    world.killClient(killed);
    expect(world.info().clients).toBe(9);
    world.tick();
    expect(world.info().clients).toBe(8);
    expect(world.server(killed.server).assigned.size).toBe(2);
    // A disconnect event does not say which client left. The balancer finds out by sending each client a `pong`, so the others get
    // just that.
    expect(others.every((client) => types(client).join() === 'assigned,pong')).toBe(true);
    world.effects.length = 0;
    world.tick();
    expect(world.effects).toEqual([]);
  });

  test('sends probes to only a limited number of clients per tick to find out whose connection has closed, and probes each client only once', () => {
    const count = 2 * PROBES_PER_TICK + 5;
    const world = World.open({ limits: { clients: count } });
    const clients = world.joinMany(count);
    const probed = () => world.effects.flatMap((effect) => (effect.type === 'toClient' ? [effect.peer] : []));
    world.killClient(clients.at(-1) as FakeClient);
    const seen: string[] = [];
    for (const expected of [PROBES_PER_TICK, PROBES_PER_TICK, 5, 0]) {
      world.effects.length = 0;
      world.tick();
      expect(probed()).toHaveLength(expected);
      seen.push(...probed());
    }
    expect(new Set(seen).size).toBe(count);
    expect(world.info().clients).toBe(count - 1);
    // The connections are probed again when another client leaves.
    world.killClient(clients[0] as FakeClient);
    world.tick();
    expect(world.info().clients).toBe(count - 2);
  });

  test("probes the client's connection once to see whether it has closed, even if the client has already sent a goodbye message", () => {
    const world = World.open();
    const [first, second, third] = world.joinMany(3) as [FakeClient, FakeClient, FakeClient];
    world.killClient(first);
    second.connected = false;
    for (const client of [first, second]) world.fromClient(client, { type: 'bye', assignment: 0 });
    for (const expected of [[first.peer, second.peer, third.peer], []]) {
      world.effects.length = 0;
      world.tick();
      expect(world.effects.map((effect) => effect.type === 'toClient' && effect.peer)).toEqual(expected);
    }
  });

  test('detects the closed connection within a few ticks, however many other clients connect and disconnect meanwhile', () => {
    const count = 3 * PROBES_PER_TICK;
    const world = World.open({ limits: { clients: 2 * count } });
    const clients = world.joinMany(count);
    world.killClient(clients.at(-1) as FakeClient);
    for (let tick = 0; tick < 3; tick += 1) {
      const visitor = world.join(`visitor ${tick}`);
      world.killClient(visitor);
      world.tick();
    }
    expect(
      world.balancer.onClient((clients.at(-1) as FakeClient).peer, { type: 'ping', assignment: 1, token: 0 }, BYTES, 0),
    ).toEqual([expect.objectContaining({ frame: { type: 'unknown' } })]);
  });

  test("ends the assignment only if the client's own server asks for that, and then requires a new hello from the client", () => {
    const world = World.open();
    const client = world.join('alice');
    const { assignment } = client;
    world.fromServer(world.server(2), { type: 'unassign', assignment }); // Ignored: the client is on server 1.
    expect(client.assignment).toBe(assignment);
    world.effects.length = 0;
    world.fromServer(world.server(1), { type: 'unassign', assignment });
    expect(world.effects).toEqual([{ type: 'toClient', peer: client.peer, frame: { type: 'unknown' } }]);
    world.hello(client);
    expect(client.assignment).not.toBe(0);
    expect(world.info().clients).toBe(1);
  });

  test('answers `unknown` to a ping that names a server assignment which has ended', () => {
    const world = World.open();
    const client = world.join('alice');
    const { assignment } = client;
    world.ping(client);
    expect(client.told.at(-1)).toEqual({ type: 'pong', token: client.token });
    world.hello(client);
    world.fromClient(client, { type: 'ping', assignment, token: 0 });
    expect(client.told.at(-1)).toEqual({ type: 'unknown' });
  });
});

describe('at the balancer, a client that stops reading its socket', () => {
  const stall = (world: World, client: FakeClient) => {
    client.runs = false;
    world.fromServer(
      world.server(client.server),
      { type: 'data', to: [{ assignment: client.assignment, number: 1 }] },
      BYTES,
    );
  };
  const attempts = (world: World, { peer }: FakeClient) =>
    world.effects.filter((effect) => effect.type === 'toClient' && effect.peer === peer).length;

  test('loses its server assignment, and nothing more is queued for it', () => {
    const world = World.open();
    const client = world.join('alice');
    const { assignment } = client;
    stall(world, client);
    expect(world.server(1).assigned.size).toBe(0);
    world.effects.length = 0;
    world.fromServer(world.server(1), { type: 'data', to: [{ assignment, number: 2 }] }, BYTES);
    world.ping(client);
    expect(world.effects.map(({ type }) => type)).toEqual(['toServer']); // The server is told again that the client is gone.
    expect(world.info().clients).toBe(1);
  });

  test('gets a new assignment to the same server once the balancer can write to its socket again', () => {
    const world = World.open();
    world.join('somebody');
    const client = world.join('alice');
    const { assignment } = client;
    stall(world, client);
    world.join('in its place');
    world.pass(FIRST_RETRY_MS);
    client.runs = true;
    world.pass(1000);
    expect(client.told.at(-1)?.type).toBe('pong');
    expect(lastOf(client, 'assigned')).toMatchObject({ server: 2, reason: 'lagged' });
    expect(client.assignment).not.toBe(assignment);
    expect(world.server(2).assigned.has(client.assignment)).toBe(true);
  });

  test('is assigned to another server if its own server has died', () => {
    const world = World.open();
    const client = world.join('alice');
    stall(world, client);
    world.killServer(1);
    client.runs = true;
    world.pass(1000);
    expect(lastOf(client, 'assigned')).toMatchObject({ server: 2, reason: 'lagged' });
    // The client was reassigned because it had stopped reading ("lagged"). Its next reassignment must report a new reason, not that one.
    world.killServer(2);
    expect(lastOf(client, 'assigned')).toMatchObject({ server: 3, reason: 'lost' });
  });

  test('is assigned to another server if its own server cannot serve', () => {
    const world = World.open();
    const client = world.join('alice');
    stall(world, client);
    world.beat(world.server(1), { serving: false });
    client.runs = true;
    world.pass(1000);
    expect(client.server).toBe(2);
  });

  test('is not sent back to its original server by preference once it has been moved to another server', () => {
    const world = World.open();
    const client = world.join('alice');
    stall(world, client);
    client.runs = true;
    world.pass(1000);
    expect(client.server).toBe(1);
    world.hello(client);
    expect(client.told.at(-1)).toMatchObject({ type: 'assigned', server: 1, reason: 'new' });
    world.killServer(1);
    expect(client.server).toBe(2);
    world.startServer(1);
    world.joinMany(4);
    world.killServer(2);
    expect(world.occupancy()).toEqual([3, 0, 2]);
    expect(client.server).toBe(3);
  });

  test('is offered a new assignment only rarely, even while it is waiting for a server', () => {
    const world = new World({ limits: { clientDeadAfterMs: 10 ** 9 } });
    const client = world.join('alice');
    client.runs = false;
    world.startServer(1); // The balancer tries to assign the client, but cannot write to it.
    world.effects.length = 0;
    world.startServer(2);
    expect(attempts(world, client)).toBe(0);
    for (let second = 0; second < 60; second += 1) {
      world.pass(1000);
      world.ping(client); // The client keeps pinging, although it reads nothing.
    }
    expect(attempts(world, client)).toBeLessThan(20);
  });

  test('is offered a new assignment with exponential backoff until it reads again', () => {
    const world = World.open({ limits: { clientDeadAfterMs: 10 ** 9 } });
    const client = world.join('alice');
    stall(world, client);
    // Every message in flight is reported as undelivered, but together they count as one failure.
    for (let time = 0; time < 9; time += 1) {
      world.perform(world.balancer.onUndelivered('client', client.peer, 'full', world.nowMs));
    }
    const triedWithin = (ms: number) => {
      world.effects.length = 0;
      world.pass(ms);
      return attempts(world, client);
    };
    // Retries come after 100, 300, 700, 1500, 3100 and 6300 ms, and from then on every 6.4 s.
    expect(triedWithin(1000)).toBe(3);
    expect(triedWithin(6000)).toBe(3);
    expect(triedWithin(10 * LAST_RETRY_MS)).toBe(10);
    client.runs = true;
    world.pass(LAST_RETRY_MS);
    expect(lastOf(client, 'assigned')?.reason).toBe('lagged');
    world.pass(1000); // The client pings with its new assignment, which proves that it reads and resets the backoff.
    stall(world, client);
    expect(triedWithin(1000)).toBe(3);
  });

  test('is offered a new assignment in turn with other such clients, of which the balancer tries a limited number per tick', () => {
    const count = 2 * RETRIES_PER_TICK + 1;
    const world = World.open({ limits: { clients: count } });
    const clients = world.joinMany(count);
    for (const client of clients) stall(world, client);
    const tried: number[] = [];
    world.nowMs += 50;
    for (let tick = 0; tick < 4; tick += 1) {
      world.nowMs += 50;
      world.effects.length = 0;
      world.tick();
      tried.push(clients.filter((client) => attempts(world, client) > 0).length);
    }
    expect(tried).toEqual([RETRIES_PER_TICK, RETRIES_PER_TICK, 1, 0]);
  });

  test('is forgotten when it leaves', () => {
    const world = World.open();
    const client = world.join('alice');
    stall(world, client);
    world.killClient(client);
    world.pass(FIRST_RETRY_MS);
    expect(world.info().clients).toBe(0);
    world.effects.length = 0;
    world.pass(2 * LAST_RETRY_MS);
    expect(attempts(world, client)).toBe(0);
  });

  test('is offered a new assignment at once if it sends a hello message', () => {
    const world = World.open();
    const client = world.join('alice');
    stall(world, client);
    client.runs = true;
    world.hello(client);
    expect(client.told.at(-1)).toMatchObject({ type: 'assigned', server: 1, reason: 'lagged' });
    const { assignment } = client;
    world.pass(1000);
    expect(client.assignment).toBe(assignment);
  });

  test('is not offered a new assignment after it has sent a goodbye message', () => {
    const world = World.open();
    const client = world.join('alice');
    stall(world, client);
    world.fromClient(client, { type: 'bye', assignment: 0 });
    world.effects.length = 0;
    world.pass(2 * LAST_RETRY_MS);
    expect(world.effects.filter(({ type }) => type === 'toClient')).toEqual([]);
    expect(world.server(1).assigned.size).toBe(0);
  });
});
