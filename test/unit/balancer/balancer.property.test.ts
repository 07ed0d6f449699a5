/** Tests the invariants that the balancer must keep for any sequence of events from servers and clients. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { BalancerEffect } from '../../../src/balancer/effects';
import type { PeerKey } from '../../../src/protocol/transport/transport';
import type { Assignment } from '../../../src/protocol/wire/frames';
import { type FakeClient, type FakeServer, NOTHING, World } from './world';

const SERVERS = 3;

/** One random event. `pick` selects the client or server to which the event happens. */
interface Step {
  readonly what: keyof typeof STEPS;
  readonly pick: number;
}

const STEPS = {
  join: (world: World, pick: number) => void world.join(`client ${world.clients.size}`, pick % (SERVERS + 2)),
  hello: onClient((world, client) => world.hello(client, { previous: client.server })),
  bye: onClient((world, client) => {
    world.fromClient(client, { type: 'bye', assignment: client.assignment });
    Object.assign(client, { runs: false, connected: false });
  }),
  killClient: onClient((world, client) => world.killClient(client)),
  stopClient: onClient((_, client) => {
    client.runs = false;
  }),
  goOnClient: (world: World, pick: number) => {
    const client = pickOne(
      clientsOf(world).filter(({ runs, connected }) => connected && !runs),
      pick,
    );
    if (client) resume(world, client);
  },
  send: onClient((world, client) => world.fromClient(client, { type: 'data', assignment: client.assignment })),
  deliver: onServer((world, server) => {
    const to = [...server.assigned].map((assignment) => ({ assignment, number: 1 }));
    world.fromServer(server, { type: 'data', to }, NOTHING);
  }),
  unassign: onServer((world, server, pick) => {
    const assignment = pickOne([...server.assigned], pick);
    if (assignment === undefined) return;
    server.assigned.delete(assignment);
    world.fromServer(server, { type: 'unassign', assignment });
  }),
  /** Starts a server process. If a running process already has the same server ID, the balancer eventually refuses one of the two. */
  startServer: (world: World, pick: number) => void world.startServer((pick % SERVERS) + 1),
  killServer: onServer((world, server) => world.kill(server)),
  stopServer: onServer((_, server) => {
    server.runs = false;
  }),
  goOnServer: (world: World, pick: number) => {
    const server = pickOne(
      world.servers.filter(({ runs, connected }) => connected && !runs),
      pick,
    );
    if (server) world.resumeServer(server);
  },
  reconnectServer: onServer((world, server, pick) => {
    server.peer = `again ${pick} ${world.effects.length}`;
    world.beat(server);
  }),
  leave: onServer((world, server) => {
    world.fromServer(server, { type: 'leaving', differs: false });
    world.kill(server);
  }),
  serves: onServer((world, server) => world.beat(server, { serving: !server.beat.serving })),
  restartBalancer: (world: World) => {
    world.restartBalancer();
    for (const client of clientsOf(world)) if (client.runs) world.hello(client, { previous: client.server });
  },
  passShort: (world: World) => world.pass(300),
  passLong: (world: World) => world.pass(4000),
  pause: (world: World) => {
    world.nowMs += 20_000;
  },
};

function onClient(act: (world: World, client: FakeClient, pick: number) => void) {
  return (world: World, pick: number) => {
    const client = pickOne(
      clientsOf(world).filter(({ runs }) => runs),
      pick,
    );
    if (client) act(world, client, pick);
  };
}

function onServer(act: (world: World, server: FakeServer, pick: number) => void) {
  return (world: World, pick: number) => {
    const server = pickOne(
      world.servers.filter(({ runs }) => runs),
      pick,
    );
    if (server) act(world, server, pick);
  };
}

function pickOne<One>(all: readonly One[], pick: number): One | undefined {
  return all[pick % all.length];
}

function clientsOf(world: World): readonly FakeClient[] {
  return [...world.clients.values()];
}

/** A stopped client continues: it pings, and says hello again if it is told to. */
function resume(world: World, client: FakeClient): void {
  client.runs = true;
  world.ping(client);
}

/** Makes every client that the balancer has answered with `unknown` send a new hello, as a real client would. */
function comeAnew(world: World): void {
  for (const client of clientsOf(world)) {
    if (client.runs && client.told.at(-1)?.type === 'unknown') world.hello(client, { previous: 0 });
  }
}

function run(steps: readonly Step[], check: (world: World) => void = () => {}): World {
  const world = World.open({ servers: SERVERS });
  for (const { what, pick } of steps) {
    STEPS[what](world, pick);
    comeAnew(world);
    check(world);
  }
  return world;
}

/** Ends all faults: resumes stopped clients and servers, starts missing servers, and lets time pass. */
function settle(world: World): void {
  for (const client of clientsOf(world)) if (client.connected && !client.runs) resume(world, client);
  for (const server of world.servers) if (server.connected && !server.runs) world.resumeServer(server);
  for (let id = 1; id <= SERVERS; id += 1) {
    if (!world.servers.some(({ runs, beat }) => runs && beat.server === id)) world.startServer(id);
  }
  for (const server of world.servers) if (server.runs) world.beat(server, { serving: true });
  for (let second = 0; second < 15; second += 1) {
    world.pass(1000);
    comeAnew(world);
  }
}

/** The numbers of all assignments so far. */
function givenNumbers(effects: readonly BalancerEffect[]): readonly number[] {
  return effects.flatMap((effect) =>
    effect.type === 'toServer' && effect.frame.type === 'assign' ? [effect.frame.assignment] : [],
  );
}

/**
 * Checks that each registered server has the assignments that the balancer thinks it has, and that no client has two.
 * @returns the assignment of each client, according to the balancer
 */
function checkServers(world: World): ReadonlyMap<PeerKey, Assignment> {
  const numbers = givenNumbers(world.effects);
  const byPeer = new Map<PeerKey, Assignment>();
  for (const server of world.servers) {
    const held = world.held(server, numbers);
    if (!held) continue;
    for (const [assignment, peer] of held) {
      expect(byPeer.has(peer)).toBe(false);
      byPeer.set(peer, assignment);
    }
    if (server.runs) assert.deepEqual([...server.assigned].sort(), [...held.keys()].sort());
  }
  return byPeer;
}

/**
 * Checks that each assigned client has been told its assignment number, without which it could not accept messages.
 */
function checkClients(world: World): void {
  const byPeer = checkServers(world);
  for (const { runs, peer, assignment } of clientsOf(world)) {
    const given = byPeer.get(peer);
    if (runs && given !== undefined) expect(assignment).toBe(given);
  }
}

const step = fc.constantFrom(...(Object.keys(STEPS) as Step['what'][]), 'join' as const, 'join' as const);
const steps = fc.array(fc.record({ what: step, pick: fc.nat(999) }), { maxLength: 60 });

test('servers, clients and the balancer always agree on who is assigned where', async () => {
  await fc.assert(
    fc.property(steps, (taken) => void run(taken, checkClients)),
    { numRuns: 150 },
  );
});

test('each assignment of a client to a server gets a new number, and the server is told that number before the client is', async () => {
  const check = ({ effects }: World) => {
    const numbers = givenNumbers(effects);
    expect(new Set(numbers).size).toBe(numbers.length);
    effects.forEach((effect, index) => {
      if (effect.type !== 'toServer' || effect.frame.type !== 'assign') return;
      const { assignment } = effect.frame;
      expect(effects[index + 1]).toMatchObject({ type: 'toClient', frame: { type: 'assigned', assignment } });
    });
  };
  await fc.assert(
    fc.property(steps, (taken) => check(run(taken))),
    { numRuns: 150 },
  );
});

test('after any random sequence of connects, crashes and pauses, the balancer serves every live client and has forgotten all other clients', async () => {
  const check = (world: World) => {
    settle(world);
    const living = clientsOf(world).filter(({ runs }) => runs);
    const byPeer = checkServers(world);
    expect(world.info()).toMatchObject({ phase: 'serving', connected: [1, 2, 3], clients: living.length });
    expect(living.map(({ peer }) => byPeer.get(peer))).toEqual(living.map(({ assignment }) => assignment));
    expect(byPeer.size).toBe(living.length);
  };
  await fc.assert(
    fc.property(steps, (taken) => check(run(taken))),
    { numRuns: 150 },
  );
});

test('the balancer is deterministic: the same sequence of events gives the same effects', async () => {
  await fc.assert(
    fc.property(steps, (taken) => expect(run(taken).effects).toEqual(run(taken).effects)),
    { numRuns: 50 },
  );
});

test('if clients only arrive, the numbers of clients on two servers never differ by more than one', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(1, 3, 5, 7), fc.nat(60), (servers, clients) => {
      const world = World.open({ servers });
      world.joinMany(clients);
      const occupancy = world.occupancy();
      expect(Math.max(...occupancy) - Math.min(...occupancy)).toBeLessThanOrEqual(1);
      expect(occupancy.reduce((sum, count) => sum + count)).toBe(clients);
    }),
    { numRuns: 30 },
  );
});
