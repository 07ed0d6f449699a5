/**
 * Tests which messages a server accepts from its peers and the balancer. Each response carries the number of its request, so that
 * late responses can be ignored.
 */

import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { defaultLimits } from '../../../../src/config/limits';
import type { ClusterConfig } from '../../../../src/config/schema';
import { createLogger } from '../../../../src/lib/log';
import { thisMachine } from '../../../../src/lib/machine';
import { seededRandom } from '../../../../src/lib/prng';
import { encodeToServer, OLDEST_VERSION, PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { createPeerCodec, type PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { type RunningServer, runServer } from '../../../../src/server/process';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { PATIENCE_MS, until } from '../../../support/harness/until';
import { MemoryNetwork } from '../../protocol/transport/memory';
import { memoryIndex } from '../../store/search/in-memory';

const LIMITS = defaultLimits();
const codec = createPeerCodec('test');
const config: ClusterConfig = {
  file: 'test',
  cluster: 'test',
  servers: [1, 2, 3].map((id) => ({ id, pub: `tcp://p:${id}`, rep: `tcp://r:${id}`, dataDir: '' })),
  founders: [1, 2, 3],
  balancers: [{ id: 1, clients: 'tcp://b:1', servers: 'tcp://b:2' }],
  storage: 'memory',
  maxBackupAgeHours: 0,
  scrubHours: 24,
  pagers: [],
  keys: '',
  access: OPEN_TO_ALL,
  limits: { ...LIMITS, paxos: { ...LIMITS.paxos, requestTimeoutMs: 50 } },
};

let server: RunningServer | undefined;
// Fake time advances by 5 ms per turn of the event loop, so a stalled test machine cannot make a request time out.
beforeEach(() => jest.useFakeTimers({ advanceTimers: 5, doNotFake: ['setImmediate', 'nextTick'] }));
afterEach(async () => {
  await server?.close();
  jest.useRealTimers();
});

/**
 * Starts server 1 with two fake peers that answer its requests.
 * @param as maps a peer's ID to the sender ID that the peer claims in its responses
 * @param limits the limits of server 1
 * @returns the request numbers that server 1 has used, and its log lines
 */
async function withPeers(answerTo: (number: number) => number, as = (id: number) => id, limits = config.limits) {
  const network = new MemoryNetwork();
  const numbers: number[] = [];
  const logged: string[] = [];
  for (const id of [2, 3]) {
    await network.transport().bindReplier(`tcp://r:${id}`, (payload, answer) => {
      const { requestId } = codec.decodePeer(payload) as PeerEnvelope;
      numbers.push(requestId);
      const message = { type: 'NotLeader', serial: 0, leader: { counter: 0, server: 0 } } as const;
      answer(
        codec.encodePeer({ from: as(id), logId: '', requestId: answerTo(requestId), wallMs: Date.now(), message }),
      );
    });
  }
  const log = createLogger('test', 'warn', (line) => logged.push(line));
  const storage = memoryStorage();
  const transport = network.transport();
  const random = seededRandom(1);
  const configured = { ...config, limits };
  server = await runServer({
    config: configured,
    id: 1,
    storage,
    index: memoryIndex(),
    transport,
    machine: thisMachine,
    random,
    log,
  });
  await until('it has asked', () => numbers.length >= 6);
  return { numbers, logged };
}

test('each request to a peer has a unique number, and a response with that number is accepted', async () => {
  // A timed-out request would be repeated with the same number, so this test uses the longer default timeout.
  const { numbers, logged } = await withPeers((number) => number, undefined, LIMITS);
  expect(numbers.every((number) => number > 0)).toBe(true);
  expect(new Set(numbers).size).toBe(numbers.length);
  expect(logged).toEqual([]);
});

test("a peer's response with the wrong request number is dropped", async () => {
  const { logged } = await withPeers((number) => number - 1);
  expect(logged[0]).toMatch(/dropped a message from REP of server \d: it answers another request/);
});

test('a server logs the peers that it has not reached ten seconds after its start, with their addresses', async () => {
  const network = new MemoryNetwork();
  await network.transport().bindPublisher('tcp://p:2');
  const logged: string[] = [];
  const late: (() => void)[] = [];
  const after = (ms: number, act: () => void) => {
    if (ms !== 10_000) return thisMachine.timers.after(ms, act);
    late.push(act);
    return () => {};
  };
  const machine = { ...thisMachine, timers: { ...thisMachine.timers, after } };
  const storage = memoryStorage();
  const transport = network.transport();
  const random = seededRandom(1);
  const log = createLogger('test', 'warn', (line) => logged.push(line));
  server = await runServer({ config, id: 1, storage, index: memoryIndex(), transport, machine, random, log });
  // The network in memory connects within a few turns of the event loop.
  for (let turn = 0; turn < 20; turn += 1) await new Promise(setImmediate);
  for (const act of late) act();
  expect(logged).toEqual([
    expect.stringMatching(/cannot reach the balancer at tcp:\/\/b:2, server 3 at tcp:\/\/p:3: is it running, and does/),
  ]);
});

test.each([
  [
    'assumes a different cluster size',
    PROTOCOL_VERSION,
    /dropped a message from server 2: its configuration has 5 servers, but ours has 3: make/,
  ],
  [
    'is older than the previous release',
    OLDEST_VERSION - 1,
    /server 2: it supports only protocol version \d+; upgrade it too/,
  ],
])('a vote from a server that %s is dropped and logged', async (_, version, line) => {
  const network = new MemoryNetwork();
  const publisher = await network.transport().bindPublisher('tcp://p:2');
  const logged: string[] = [];
  const storage = memoryStorage();
  const transport = network.transport();
  const random = seededRandom(1);
  const log = createLogger('test', 'warn', (line) => logged.push(line));
  server = await runServer({
    config,
    id: 1,
    storage,
    index: memoryIndex(),
    transport,
    machine: thisMachine,
    random,
    log,
  });
  const vote = (members: number) => {
    const ballot = { counter: 1, server: 2 };
    const vector = new Array<number>(members).fill(1);
    const message = { type: 'Accepted', ballot, rounds: [], vector, votes: 0 } as const;
    publisher.publish(codec.encodePeer({ from: 2, logId: '', requestId: version, wallMs: 0, message }));
  };
  // Publish repeatedly, because a message that is published before the server has subscribed is lost.
  await until('it is logged', () => {
    if (logged.length === 0) for (const members of [3, 5]) vote(members);
    return logged.length > 0;
  });
  expect(logged).toEqual([expect.stringMatching(line)]);
});

test("a peer's response that claims to come from another server is dropped", async () => {
  const { logged } = await withPeers(
    (number) => number,
    (id) => 5 - id,
  );
  expect(logged[0]).toMatch(/dropped a message from REP of server \d: it claims to be server \d/);
});

/** Starts server 1 without peers. @returns its log lines, and a transport on which the test can act as a peer or a balancer */
async function alone() {
  const network = new MemoryNetwork();
  const logged: string[] = [];
  const log = createLogger('test', 'warn', (line) => logged.push(line));
  const storage = memoryStorage();
  const transport = network.transport();
  const random = seededRandom(1);
  server = await runServer({
    config,
    id: 1,
    storage,
    index: memoryIndex(),
    transport,
    machine: thisMachine,
    random,
    log,
  });
  return { logged, others: network.transport() };
}

test('a response carries the number of its request, and a request from an unknown server gets none', async () => {
  const { logged, others } = await alone();
  const requester = others.connectRequester('tcp://r:1');
  const sendRequest = (from: number, requestId: number) => {
    // Use a PreVote, because the requests that `synod backup` sends are also accepted from senders that are not peers.
    const message = { type: 'PreVote', ballot: { counter: 1, server: from }, committed: 0 } as const;
    return requester.sendRequest(codec.encodePeer({ from, logId: '', requestId, wallMs: 0, message }), PATIENCE_MS);
  };
  for (const number of [7, 9_000_000]) {
    expect(codec.decodePeer((await sendRequest(2, number)) as Uint8Array)).toMatchObject({
      from: 1,
      requestId: number,
    });
  }
  expect(logged).toEqual([]);
  for (const from of [0, 1, 4]) expect(await sendRequest(from, 7)).toHaveLength(0);
  expect(logged).toEqual([expect.stringMatching(/dropped a message from a request: server 0 is not a peer/)]);
  requester.close();
});

test('a message that a server publishes in the name of another one is dropped', async () => {
  const { logged, others } = await alone();
  const publisher = await others.bindPublisher('tcp://p:2');
  const message = { type: 'RequestValue', from: 0 } as const;
  await until('it is told', () => {
    publisher.publish(codec.encodePeer({ from: 3, logId: '', requestId: 0, wallMs: 0, message }));
    return logged.length > 0;
  });
  expect(logged[0]).toMatch(/dropped a message from PUB of server 2: it claims to be server 3/);
});

test.each([
  ['of an unknown kind', [Buffer.of(99), Buffer.alloc(0)]],
  ['of three frames', [encodeToServer({ type: 'assign', assignment: 7 }), Buffer.alloc(0), Buffer.alloc(0)]],
])('a message from the balancer %s is dropped', async (_, frames) => {
  const { logged, others } = await alone();
  const balancer = await others.bindRouter('tcp://b:2', {
    onMessage: (peer) => balancer.send(peer, frames),
    onUndelivered: () => {},
    onDisconnect: () => {},
  });
  await until('it is told', () => logged.length > 0);
  expect(logged[0]).toMatch(/dropped a message from the balancer: it cannot be decoded/);
});
