/** Tests which servers the balancer accepts or refuses, and when it treats a server as dead. */
import { PADDING, REFUSAL_TEXTS, type RefuseReason } from '../../../src/protocol/wire/frames';
import { type Beat, type FakeClient, type FakeServer, LIMITS, lastOf, World } from './world';

const refusal = (server: FakeServer) => lastOf(server, 'refused')?.reason;
const connected = (world: World) => world.info().connected;

test("the balancer echoes a heartbeat's padding, so that large packets are tested in both directions", () => {
  const world = World.open();
  const server = world.server(1);
  for (const padding of [PADDING, undefined]) {
    world.beat(server, { padding });
    expect(lastOf(server, 'beat')?.padding).toBe(padding);
  }
});

describe('when a server registers, the balancer', () => {
  test.each<[string, number, Partial<Beat>, RefuseReason]>([
    ['an id that is not in the configuration', 4, {}, 'unknown-server'],
    ['another cluster', 1, { cluster: 'other' }, 'other-cluster'],
    ['another version', 1, { version: 99 }, 'other-version'],
  ])('refuses a server that reports %s, and tells it the reason', (_, id, beat, reason) => {
    const world = new World();
    const server = world.startServer(id, beat);
    expect(refusal(server)).toBe(reason);
    expect(connected(world)).toEqual([]);
    expect(world.logs).toEqual([`refused a server that claims to be server ${id}: ${REFUSAL_TEXTS[reason]}`]);
  });

  test('refuses a second server with the ID of a live one, and leaves the live one and its clients undisturbed', () => {
    const world = World.open();
    const holder = world.server(1);
    const clients = world.joinMany(3);
    world.pass(1000);
    const second = world.startServer(1);
    expect(refusal(second)).toBeUndefined(); // The balancer first checks whether the server that holds the ID is still alive.
    world.pass(400);
    expect(refusal(second)).toBe('duplicate-server');
    world.effects.length = 0;
    world.pass(1000);
    expect(world.effects.filter((effect) => effect.type === 'toServer' && effect.peer === second.peer)).toEqual([]);
    expect(refusal(holder)).toBeUndefined();
    expect(clients.map(({ server }) => server)).toEqual([1, 2, 3]);
    expect(holder.assigned).toEqual(new Set([clients[0]?.assignment]));
    expect(second.assigned.size).toBe(0);
  });

  test("refuses a duplicate server even if its heartbeats always come just before the original's", () => {
    const world = World.open();
    const second = world.startServer(1);
    for (let time = 0; time < 8; time += 1) {
      if (second.runs) world.beat(second);
      world.pass(50);
    }
    expect(refusal(second)).toBe('duplicate-server');
  });

  test('accepts a server that was killed and restarted before the balancer noticed its death', () => {
    const world = World.open();
    const clients = world.joinMany(3);
    const killed = world.server(1);
    killed.connected = false;
    killed.runs = false;
    const restarted = world.startServer(1, { serving: false });
    expect(refusal(restarted)).toBeUndefined();
    expect(connected(world)).toEqual([1, 2, 3]);
    expect(clients.map(({ server }) => server)).toEqual([2, 2, 3]);
    world.pass(2000);
    expect(refusal(restarted)).toBeUndefined();
    expect(lastOf(restarted, 'beat')).toBeDefined();
  });

  test("accepts a restarted server even if the killed process's heartbeats are read after its own", () => {
    const world = World.open();
    const killed = world.server(1);
    killed.connected = false;
    killed.runs = false;
    // The balancer reads the last heartbeats of the killed server before it notices that the server is gone.
    const { peer } = killed;
    const told = world.balancer.onServer(
      'new peer',
      { type: 'beat', ...killed.beat, instance: 'f'.repeat(16) },
      new Uint8Array(0),
      0,
    );
    expect(told).toContainEqual(
      expect.objectContaining({ type: 'toServer', peer, frame: expect.objectContaining({ type: 'beat' }) }),
    );
    const late = world.balancer.onServer(peer, { type: 'beat', ...killed.beat }, new Uint8Array(0), 1);
    expect(late).not.toContainEqual(expect.objectContaining({ peer: 'new peer' }));
    const gone = world.balancer.onUndelivered('server', peer, 'gone', 2);
    expect(gone).toContainEqual({
      type: 'toServer',
      peer: 'new peer',
      frame: expect.objectContaining({ type: 'beat' }),
    });
  });

  test('accepts a server whose earlier process hangs, once that process has been silent for the timeout', () => {
    const world = World.open();
    world.server(1).runs = false; // The server is stopped, but its connection stays open.
    world.pass(500);
    const successor = world.startServer(1);
    world.pass(500);
    expect(lastOf(successor, 'beat')).toBeUndefined();
    world.pass(1000);
    expect(refusal(successor)).toBeUndefined();
    expect(lastOf(successor, 'beat')).toBeDefined();
    expect(connected(world)).toEqual([1, 2, 3]);
  });

  test('recognizes a server that reconnects, and lets it keep its clients', () => {
    const world = World.open();
    const [client] = world.joinMany(3);
    const server = world.server(1);
    const before = server.peer;
    server.peer = 'another connection';
    world.beat(server);
    // Late frames from the server's previous connection must be ignored.
    world.perform(
      world.balancer.onServer(before, { type: 'beat', ...server.beat, serving: false }, new Uint8Array(0), 1),
    );
    world.perform(world.balancer.onUndelivered('server', before, 'gone', 1));
    expect(client?.server).toBe(1);
    expect(server.assigned).toEqual(new Set([client?.assignment]));
    world.joinMany(1, 'next');
    expect(server.assigned.size).toBe(2);
  });

  test('logs refusals at most once per second', () => {
    const world = new World();
    for (let index = 0; index < 10; index += 1) world.startServer(9);
    expect(world.logs).toHaveLength(1);
    world.nowMs += 1000;
    world.startServer(9);
    expect(world.logs[1]).toContain('(and 9 more before)');
  });
});

describe('at the balancer, the death of a server', () => {
  const sixOn = (world: World) => {
    const clients = world.joinMany(6);
    expect(world.occupancy()).toEqual([2, 2, 2]);
    return clients;
  };

  test.each([[[1]], [[1, 3]]])(
    'spreads its clients evenly although the servers %j have just lost it as their leader',
    (ids) => {
      const world = World.open();
      sixOn(world);
      world.pass(100);
      for (const id of ids) world.beat(world.server(id), { serving: false });
      world.killServer(2);
      for (const id of ids) world.beat(world.server(id), { serving: true });
      expect(world.occupancy()).toEqual([3, 0, 3]);
    },
  );

  test('gives none of its clients to a server that has repeated that it cannot serve', () => {
    const world = World.open();
    sixOn(world);
    for (const _ of [1, 2]) world.beat(world.server(1), { serving: false });
    world.killServer(2);
    expect(world.occupancy()).toEqual([2, 0, 4]);
  });

  test('moves its clients at once if its connection closes', () => {
    const world = World.open();
    const clients = sixOn(world);
    world.killServer(2);
    expect(world.occupancy()).toEqual([3, 0, 3]);
    expect(clients.map((client) => lastOf(client, 'assigned')?.reason)).toEqual([
      'new',
      'lost',
      'new',
      'new',
      'lost',
      'new',
    ]);
    expect(world.logs).toContain('server 2 closed its connection');
  });

  test('is detected at the next tick if the socket still looked open at the disconnect event', () => {
    const world = World.open();
    sixOn(world);
    world.perform(world.balancer.onDisconnect('server'));
    Object.assign(world.server(2), { runs: false, connected: false });
    expect(world.occupancy()).toEqual([2, 2, 2]);
    world.tick();
    expect(world.occupancy()).toEqual([3, 0, 3]);
    world.effects.length = 0;
    world.tick();
    expect(world.effects).toEqual([]);
  });

  test("is detected by a silence timeout, and the server's clients are told how long the server was silent", () => {
    const world = World.open();
    const clients = sixOn(world);
    world.pass(1000);
    world.server(2).runs = false;
    world.pass(LIMITS.deadAfterMs);
    expect(world.occupancy()).toEqual([2, 2, 2]);
    world.pass(300);
    expect(world.occupancy()).toEqual([3, 0, 3]);
    const { reason, unservedMs = 0 } = lastOf(clients[1] as FakeClient, 'assigned') ?? {};
    expect(reason).toBe('lost');
    expect(unservedMs).toBe(LIMITS.deadAfterMs + 100);
    expect(connected(world)).toEqual([1, 3]);
  });

  test.each([
    [false, 'left'],
    [true, 'differed'],
  ])(
    'moves its clients at once if the server announces its exit (its data has diverged: %s), and the clients are told the reason "%s"',
    (differs, reason) => {
      const world = World.open();
      const clients = sixOn(world);
      world.fromServer(world.server(2), { type: 'leaving', differs });
      expect(world.occupancy()).toEqual([3, 0, 3]);
      expect(lastOf(clients[1] as FakeClient, 'assigned')).toMatchObject({ reason, unservedMs: 0 });
    },
  );

  test('spreads its clients evenly over the others', () => {
    const world = World.open({ servers: 5 });
    world.joinMany(40);
    world.killServer(1);
    expect(world.occupancy()).toEqual([0, 10, 10, 10, 10]);
  });

  test('leaves the load uneven until the server restarts and is assigned all new clients', () => {
    const world = World.open();
    world.joinMany(30);
    expect(world.occupancy()).toEqual([10, 10, 10]);
    world.killServer(2);
    expect(world.occupancy()).toEqual([15, 0, 15]);
    world.startServer(2);
    const fresh = world.joinMany(10, 'new');
    expect(fresh.every(({ server }) => server === 2)).toBe(true);
    expect(world.occupancy()).toEqual([15, 10, 15]);
  });

  test('leaves its clients waiting until another server can serve', () => {
    const world = World.open();
    world.beat(world.server(2), { serving: false });
    world.beat(world.server(3), { serving: false });
    const client = world.join('alice');
    expect(client.server).toBe(1);
    world.killServer(1);
    expect(client.told.at(-1)).toEqual({ type: 'wait', reason: 'no-server', connected: 2, needed: 2 });
    expect(client.told.filter(({ type }) => type === 'wait')).toHaveLength(1);
    world.beat(world.server(3), { serving: true });
    expect(client.told.at(-1)).toMatchObject({ type: 'assigned', server: 3, reason: 'lost' });
  });

  test('is assumed if the server hangs, and its clients stay on other servers when it resumes', () => {
    const world = World.open();
    sixOn(world);
    const hung = world.server(2);
    hung.runs = false;
    world.pass(2000);
    expect(world.occupancy()).toEqual([3, 0, 3]);
    expect(hung.assigned.size).toBe(2);
    world.resumeServer(hung);
    expect(connected(world)).toEqual([1, 2, 3]);
    expect(hung.assigned.size).toBe(0);
    // A client that is assigned to the resumed server from now on stays there.
    const fresh = world.join('fresh');
    world.pass(1000);
    expect(hung.assigned).toEqual(new Set([fresh.assignment]));
  });

  test("is not assumed merely because the balancer's own process was paused", () => {
    const world = World.open();
    const clients = sixOn(world);
    world.nowMs += 60_000;
    world.tick();
    expect(world.occupancy()).toEqual([2, 2, 2]);
    world.pass(5000);
    expect(world.occupancy()).toEqual([2, 2, 2]);
    expect(clients.every(({ told }) => told.filter(({ type }) => type === 'assigned').length === 1)).toBe(true);
    // A server that stays silent after the pause counts as dead as usual.
    world.server(2).runs = false;
    world.pass(2000);
    expect(world.occupancy()).toEqual([3, 0, 3]);
  });

  test('is not assumed merely because the send queue to that server is full', () => {
    const world = World.open();
    sixOn(world);
    world.perform(world.balancer.onUndelivered('server', world.server(2).peer, 'full', world.nowMs));
    expect(world.occupancy()).toEqual([2, 2, 2]);
  });
});

describe('a server that cannot serve', () => {
  test('keeps its clients for a grace period, after which they are moved to a server that can serve', () => {
    const world = World.open();
    const clients = world.joinMany(3);
    const idle = world.server(1);
    world.beat(idle, { serving: false });
    world.pass(LIMITS.drainAfterMs);
    expect(clients[0]?.server).toBe(1);
    world.pass(200);
    const why = { reason: 'cannot-serve', unservedMs: LIMITS.drainAfterMs + 100 };
    expect(clients[0]?.told.at(-1)).toMatchObject({ type: 'assigned', server: 2, ...why });
    expect(idle.assigned.size).toBe(0); // The server was told that its clients have moved.
  });

  test('keeps its clients if it can serve again in time', () => {
    const world = World.open();
    const clients = world.joinMany(3);
    for (const serving of [false, true, false]) {
      world.beat(world.server(1), { serving });
      world.pass(1500);
    }
    expect(clients[0]?.server).toBe(1);
  });

  test('keeps its clients after the balancer itself was paused, because the balancer may have missed its recovery', () => {
    const world = World.open();
    const clients = world.joinMany(3);
    world.beat(world.server(1), { serving: false });
    world.pass(1000);
    world.nowMs += 60_000;
    world.tick();
    expect(clients[0]?.server).toBe(1);
  });

  test('keeps its clients as long as no other server can serve', () => {
    const world = World.open();
    const clients = world.joinMany(3);
    for (const id of [1, 2, 3]) world.beat(world.server(id), { serving: false });
    world.pass(10_000);
    expect(clients.map(({ server }) => server)).toEqual([1, 2, 3]);
    world.beat(world.server(2), { serving: true });
    world.pass(200);
    expect(world.occupancy()).toEqual([0, 3, 0]);
  });

  test('gets no new clients', () => {
    const world = World.open();
    world.beat(world.server(1), { serving: false });
    world.joinMany(4);
    expect(world.occupancy()).toEqual([0, 2, 2]);
  });
});

test('frames that cannot be decoded are counted, and logged at most once per second', () => {
  const world = World.open();
  world.logs.length = 0;
  for (let index = 0; index < 5; index += 1) world.fromServer(world.server(1), undefined);
  world.fromClient(world.join('alice'), undefined);
  world.nowMs += 1000;
  world.fromServer(world.server(1), undefined);
  expect(world.logs).toEqual([
    'dropped an undecodable frame from a server',
    'dropped an undecodable frame from a server (and 5 more before)',
  ]);
});

test('an idle balancer runs its timer less often, but still drops a silent server on time', () => {
  const world = World.open({ servers: 1 });
  world.pass(3000);
  expect(world.balancer.tickMs).toBe(600);
  world.beat(world.server(1));
  world.server(1).runs = false;
  world.pass(LIMITS.deadAfterMs + 100);
  expect(connected(world)).toEqual([]);
});
