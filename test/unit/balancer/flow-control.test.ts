/**
 * Tests that the balancer limits the bytes queued for a client that does not read, whatever that client sends. A client proves
 * that it reads by echoing the tokens in `check` frames, and a client that does so never notices the limit.
 */

import { type Account, FlowControl } from '../../../src/balancer/flow-control';
import { MAX_CHECKS, MESSAGE_BYTES } from '../../../src/config/balancer-limits';
import { type FakeClient, LIMITS, lastOf, World } from './world';

const PAGE = new Uint8Array(5000);
const ROOM = LIMITS.clientQueueBytes + PAGE.length + MESSAGE_BYTES;

/** Makes the client's server send it `count` pages of data, stopping if the client loses its assignment. */
function sendPages(world: World, client: FakeClient, count: number): void {
  for (let page = 1; page <= count; page += 1) {
    const [assignment] = world.servers.flatMap(({ assigned }) => [...assigned].filter((one) => one === of(client)));
    if (assignment === undefined) return;
    const server = world.servers.find(({ assigned }) => assigned.has(assignment));
    if (server) world.fromServer(server, { type: 'data', to: [{ assignment, number: page }] }, PAGE);
  }
}

/** Returns the client's latest assignment, even if the client has not read the frame that announces it. */
function of(client: FakeClient): number {
  const unread = client.unread?.findLast((frame) => frame.type === 'assigned');
  return unread?.type === 'assigned' ? unread.assignment : client.assignment;
}

function silent(world: World, name: string): FakeClient {
  const client = world.join(name);
  client.unread = [];
  return client;
}

const waiting = ({ unread = [], unreadBytes }: FakeClient) => unreadBytes + unread.length * MESSAGE_BYTES;
const assignedTo = (world: World) => world.servers.reduce((sum, { assigned }) => sum + assigned.size, 0);

describe('at the balancer, a client that never reads its socket', () => {
  test('is sent a limited number of bytes, and then loses its assignment', () => {
    const world = World.open();
    const client = silent(world, 'alice');
    sendPages(world, client, 1000);
    expect(client.unreadBytes).toBeGreaterThan(LIMITS.clientQueueBytes / 2);
    expect(client.unreadBytes).toBeLessThanOrEqual(ROOM);
    expect(assignedTo(world)).toBe(0);
    expect(world.info().clients).toBe(1);
  });

  test('gets no new assignment to a server, whatever it sends', () => {
    const world = World.open();
    const client = silent(world, 'alice');
    sendPages(world, client, 1000);
    for (let round = 0; round < 50; round += 1) {
      world.pass(1000); // The client pings meanwhile.
      world.hello(client);
      world.fromClient(client, { type: 'ping', assignment: of(client), token: 0 });
      if (round % 3 === 0) world.fromClient(client, { type: 'bye', assignment: of(client) });
      world.hello(client, { previous: 1 });
      world.fromClient(client, { type: 'info-request' });
      world.fromClient(client, { type: 'data', assignment: of(client) });
      world.hello(client, { cluster: 'another' });
      sendPages(world, client, 100);
      expect(assignedTo(world)).toBe(0);
    }
    expect(client.unreadBytes).toBeLessThanOrEqual(ROOM);
    expect(waiting(client)).toBeLessThanOrEqual(ROOM + 100 * MESSAGE_BYTES);
  });

  test('cannot guess the flow-control token that proves that it has read', () => {
    const world = World.open();
    const client = silent(world, 'alice');
    sendPages(world, client, 1000);
    const first = client.unread?.find((frame) => frame.type === 'check');
    const token = first?.type === 'check' ? first.token : 0;
    expect(token).toBeGreaterThan(0);
    for (const guess of [0, 1, 2 ** 53 - 1, token - 1, token + 1000]) {
      world.fromClient(client, { type: 'ping', assignment: 0, token: guess });
    }
    expect(assignedTo(world)).toBe(0);
    // The correct token of one client is useless to another client.
    const other = silent(world, 'bob');
    sendPages(world, other, 1000);
    world.fromClient(other, { type: 'ping', assignment: 0, token });
    expect(assignedTo(world)).toBe(0);
    expect(waiting(other)).toBeLessThanOrEqual(ROOM + 20 * MESSAGE_BYTES);
  });

  test('gets a new assignment once it has read everything', () => {
    const world = World.open();
    const client = silent(world, 'alice');
    const before = client.assignment;
    sendPages(world, client, 1000);
    world.pass(20_000);
    expect(assignedTo(world)).toBe(0);
    world.readAll(client);
    expect(lastOf(client, 'assigned')).toMatchObject({ server: 1, reason: 'lagged' });
    expect(client.assignment).not.toBe(before);
    sendPages(world, client, 1000);
    expect(assignedTo(world)).toBe(1);
  });

  test('gets no new assignment after reading only part of its queue', () => {
    const world = World.open();
    const client = silent(world, 'alice');
    sendPages(world, client, 1000);
    const checks = (client.unread ?? []).flatMap((frame) => (frame.type === 'check' ? [frame.token] : []));
    for (const token of checks.slice(0, -3)) world.fromClient(client, { type: 'ping', assignment: 0, token });
    expect(assignedTo(world)).toBe(0);
    world.fromClient(client, { type: 'ping', assignment: 0, token: checks.at(-1) ?? 0 });
    expect(assignedTo(world)).toBe(1);
  });

  test('is asked again to confirm its reads if the first request was lost', () => {
    const world = World.open();
    const client = silent(world, 'alice');
    sendPages(world, client, 1000);
    client.unread = [];
    world.pass(10_000);
    expect(client.unread.some(({ type }) => type === 'check')).toBe(true);
    world.readAll(client);
    expect(client.assignment).not.toBe(0);
    expect(assignedTo(world)).toBe(1);
  });

  test('is forgotten when its connection closes, with everything that was queued for it', () => {
    const world = World.open({ limits: { allQueuesBytes: 2 * LIMITS.clientQueueBytes } });
    for (let client = 0; client < 20; client += 1) {
      const gone = silent(world, `client ${client}`);
      sendPages(world, gone, 1000);
      expect(gone.unreadBytes).toBeGreaterThan(LIMITS.clientQueueBytes / 2);
      world.killClient(gone);
      world.tick();
    }
    // The bytes that were queued for the closed clients must no longer count toward the limit for all clients, so new clients get
    // their data.
    const alone = silent(world, 'alone');
    for (let other = 0; other < 5; other += 1) sendPages(world, silent(world, `other ${other}`), 1);
    sendPages(world, alone, 16);
    expect(alone.unreadBytes).toBe(16 * PAGE.length);
    expect(assignedTo(world)).toBe(6);
  });
});

describe('at the balancer, many clients that never read their sockets', () => {
  test('queue at most twice the global byte limit, and do not displace a client that reads', () => {
    const world = World.open();
    const all = Array.from({ length: 40 }, (_, index) => silent(world, `silent ${index}`));
    for (const client of all) sendPages(world, client, 1000);
    const sum = all.reduce((bytes, client) => bytes + waiting(client), 0);
    expect(sum).toBeGreaterThan(LIMITS.allQueuesBytes / 2);
    expect(sum).toBeLessThanOrEqual(2 * LIMITS.allQueuesBytes);
    const reader = world.join('reader');
    const { assignment } = reader;
    sendPages(world, reader, 1000);
    expect(reader.assignment).toBe(assignment);
    expect(assignedTo(world)).toBe(1);
  });

  test('do not cause a client with a short queue to lose its assignment', () => {
    const world = World.open();
    const modest = silent(world, 'modest');
    sendPages(world, modest, 1);
    const greedy = Array.from({ length: 12 }, (_, index) => silent(world, `greedy ${index}`));
    for (const client of greedy) sendPages(world, client, 1000);
    sendPages(world, modest, 1);
    expect(modest.unreadBytes).toBe(2 * PAGE.length);
    expect(assignedTo(world)).toBe(1);
  });
});

describe('at the balancer, a client that keeps reading its socket', () => {
  test('keeps its server, however much data it is sent', () => {
    const world = World.open();
    const client = world.join('alice');
    const { assignment } = client;
    for (let round = 0; round < 20; round += 1) {
      sendPages(world, client, 500);
      world.pass(300);
    }
    expect(client.assignment).toBe(assignment);
    expect(client.told.filter(({ type }) => type === 'check').length).toBeGreaterThan(100);
  });

  test('keeps its server even if its unread data reaches half of the limit', () => {
    const { flow, account } = opened();
    const requested: { readonly token: number; readonly at: number }[] = [];
    for (let sent = 0; sent < 100; sent += 1) {
      if (flow.onSent(account, 1000)) requested.push({ token: flow.check(account), at: account.sent });
      while ((requested[0]?.at ?? Number.POSITIVE_INFINITY) <= account.sent - LIMITS.clientQueueBytes / 2) {
        flow.onToken(account, requested.shift()?.token ?? 0);
      }
      expect(flow.isFull(account)).toBe(false);
    }
  });

  test('may get one message of any size if nothing else is queued', () => {
    const { flow, account } = opened();
    flow.onSent(account, 10 * LIMITS.clientQueueBytes);
    expect(flow.isFull(account)).toBe(true);
    flow.onToken(account, flow.check(account));
    expect(flow.isFull(account)).toBe(false);
  });
});

describe('flow-control tokens', () => {
  test('are each valid only once, and confirm that the client has read everything that was sent before the token', () => {
    const { flow, account } = opened();
    const tokens = [1, 2, 3].map(() => {
      flow.onSent(account, 1000);
      return flow.check(account);
    });
    expect(flow.onToken(account, tokens[1] as number)).toBe(true);
    expect(account.read).toBe(2 * (1000 + MESSAGE_BYTES));
    for (const token of tokens.slice(0, 2)) expect(flow.onToken(account, token)).toBe(false);
    expect(flow.onToken(account, tokens[2] as number)).toBe(true);
    expect(account.read).toBe(account.sent);
  });

  test('are stored by the balancer only up to a limit', () => {
    const { flow, account } = opened();
    const tokens = Array.from({ length: 3 * MAX_CHECKS }, () => {
      flow.onSent(account, 10);
      return flow.check(account);
    });
    expect(new Set(tokens).size).toBe(MAX_CHECKS);
    expect(flow.onToken(account, tokens.at(-1) as number)).toBe(true);
    expect(account.checks).toEqual([]);
    expect(account.read).toBe(MAX_CHECKS * (10 + MESSAGE_BYTES));
  });
});

function opened(): { flow: FlowControl; account: Account } {
  let tokens = 0;
  const flow = new FlowControl(LIMITS, () => {
    tokens += 1;
    return tokens;
  });
  return { flow, account: flow.of('alice') };
}
