/**
 * `npm run hostile`: attacks on the ports of a running cluster, with no key, a client's key or a server's key.
 * Oversized input exceeds its limit by one byte, level or frame. It must be refused without affecting other clients.
 */

import { connect } from 'node:net';
import * as zmq from 'zeromq';
import { toGroupCommands } from '../../src/chat/api/commands';
import { CLIENT, keyFileOf } from '../../src/config/keys/holders';
import { readKeyFile } from '../../src/config/keys/key-file';
import { readPublicKeys } from '../../src/config/keys/public-keys';
import { loadConfig } from '../../src/config/load';
import type { ClusterConfig } from '../../src/config/schema';
import { readMonitor } from '../../src/protocol/transport/connection';
import { MAX_FRAMES, receiveAll } from '../../src/protocol/transport/sockets';
import { encodeEntry } from '../../src/protocol/wire/batch';
import { unbundled } from '../../src/protocol/wire/bundles';
import { createClientCodec } from '../../src/protocol/wire/client';
import {
  decodeToClient,
  decodeToServer,
  encodeClient,
  encodeServer,
  PROTOCOL_VERSION,
  type ToClientFrame,
  type ToServerFrame,
} from '../../src/protocol/wire/frames';
import { MAX_DEPTH } from '../../src/protocol/wire/limits';
import { createPeerCodec, type PeerEnvelope } from '../../src/protocol/wire/peer';
import { Cluster, type StatusReport } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';
import { until } from '../support/harness/until';
import { greeting } from '../unit/protocol/transport/zmtp';

jest.setTimeout(120_000);

const NOTHING = Buffer.alloc(0);
/**
 * Assignment numbers for the attacker to forge. The balancer gives each client such a number when it assigns the client to a server. The
 * numbers here belong to other clients, or to nobody.
 */
const ASSIGNMENTS = [0, 1, 2, 99, 65_535];

let cluster: Cluster;
let config: ClusterConfig;
/** A well-behaved client. */
let client: JsonClient;
let before: StatusReport;
const strangers: zmq.Socket[] = [];

beforeAll(async () => {
  cluster = await Cluster.create();
  cluster.startAll();
  await cluster.untilServing();
  config = loadConfig(cluster.config);
  client = cluster.client('still');
  await client.joined();
});
afterAll(() => cluster.stop());

beforeEach(async () => {
  before = await cluster.untilEqual();
});
/**
 * After each attack, posts one message as a well-behaved client. Checks that this post is the only new entry in the log, and that the
 * processes, the leader and the ballot are unchanged.
 */
afterEach(async () => {
  for (const socket of strangers.splice(0)) socket.close();
  client.post(`post-${client.posted.length}`, 'still here');
  await client.allAcked();
  const after = await cluster.untilEqual();
  const stateOf = ({ balancer, leader, servers }: StatusReport) => ({
    leader,
    pids: [balancer, ...servers].map(({ pid }) => pid),
    ballots: servers.map(({ ballot }) => ballot),
  });
  expect(stateOf(after)).toEqual(stateOf(before));
  expect(after.servers[0]?.position).toBe((before.servers[0]?.position ?? 0) + 1);
});

/** Returns the options for a socket that authenticates with the key of `holder`, and expects the other end to have the key of `at`. */
function keysOf(holder: string, at: string) {
  const { publicKey, secretKey } = readKeyFile(keyFileOf(config, holder));
  const theirs = readPublicKeys(config).get(at) ?? null;
  return { linger: 0, curvePublicKey: publicKey, curveSecretKey: secretKey, curveServerKey: theirs };
}

/** A raw DEALER socket that connects to one of the balancer's ports, and records the frames that it receives. */
class Stranger<Heard extends { readonly type: string }> {
  readonly heard: Heard[] = [];
  readonly payloads: Buffer[] = [];
  isOut = false;
  private readonly socket: zmq.Dealer;

  constructor(holder: string, address: string, decode: (bytes: Uint8Array) => Heard | undefined) {
    this.socket = new zmq.Dealer({ ...keysOf(holder, 'balancer'), reconnectInterval: 60_000 });
    strangers.push(this.socket);
    void readMonitor(this.socket, (type) => {
      this.isOut ||= type === 'disconnect';
    });
    this.socket.connect(address);
    void this.listen(decode);
  }

  async say(...messages: readonly (readonly Uint8Array[])[]): Promise<void> {
    for (const message of messages) await this.socket.send(message as Buffer[]);
  }

  /** Waits for the first frame of this type. */
  async hears<Type extends Heard['type']>(type: Type): Promise<Extract<Heard, { readonly type: Type }>> {
    const found = () => this.heard.find((frame) => frame.type === type);
    await until(`it hears ${type}`, () => found() !== undefined);
    return found() as Extract<Heard, { readonly type: Type }>;
  }

  private async listen(decode: (bytes: Uint8Array) => Heard | undefined): Promise<void> {
    await receiveAll(this.socket, (all) => {
      for (const [route, payload] of unbundled(all)) {
        const frame = decode(route as Buffer);
        if (frame) this.heard.push(frame);
        if (payload && payload.length > 0) this.payloads.push(Buffer.from(payload));
      }
    });
  }
}

test('without a key: every port closes connections that send nothing, or another protocol', async () => {
  const {
    balancers: [balancer],
    servers,
  } = config;
  const ports = [balancer.clients, balancer.servers, ...servers.flatMap(({ pub, rep }) => [pub, rep])];
  const texts = [NOTHING, greeting('CURVE').subarray(0, 10), greeting('NULL'), Buffer.from('GET / HTTP/1.1\r\n\r\n')];
  let closed = 0;
  for (const address of ports) {
    const { hostname, port } = new URL(address.replace('tcp:', 'http:'));
    for (const text of texts) {
      const socket = connect({ host: hostname, port: Number(port) }, () => socket.write(text));
      socket
        .on('error', () => {})
        .on('close', () => {
          closed += 1;
        });
      socket.resume();
    }
  }
  await until('all are closed', () => closed === ports.length * texts.length);
});

describe("with a client's key", () => {
  const hello = (fields = {}) => [
    encodeClient({ type: 'hello', version: PROTOCOL_VERSION, cluster: config.cluster, previous: 0, ...fields }),
    NOTHING,
  ];
  const come = () => new Stranger<ToClientFrame>(CLIENT, config.balancers[0].clients, decodeToClient);
  const submit = () => {
    const say = { type: 'say', room: 'lobby', text: 'forged', kind: 'message' } as const;
    const session = '0123456789abcdef';
    const group = encodeEntry({ type: 'group', session, firstSeq: 1, settled: 0, commands: toGroupCommands([say]) });
    return createClientCodec(config.cluster).encodeRequest({ type: 'submit', group });
  };

  test('a malformed payload is refused each time', async () => {
    const stranger = come();
    await stranger.say(hello());
    const { assignment } = await stranger.hears('assigned');
    const valid = submit();
    const payloads = [
      NOTHING,
      valid.subarray(0, -1),
      Buffer.concat([valid, Buffer.of(0xc0)]),
      Buffer.concat([Buffer.alloc(MAX_DEPTH + 1, 0x91), Buffer.of(0xc0)]),
      Buffer.of(0x92, 0xc0),
      Buffer.of(0x91, 0xd4, 0, 0),
      Buffer.of(0x91, 0x81, 0xa1, 0x61, 0xc0),
      Buffer.of(0x91, 0xa1, 0xff),
      createClientCodec('another').encodeRequest({ type: 'read', after: 0 }),
    ];
    const { decodeMessage } = createClientCodec(config.cluster);
    const refusals = () =>
      stranger.payloads.map(decodeMessage).filter((said) => 'code' in said && said.code === 'bad-request');
    await stranger.say(...payloads.map((payload) => [encodeClient({ type: 'data', assignment }), payload]));
    await until('each is answered', () => refusals().length === payloads.length);
  });

  test('posts for an unopened session, and frames that impersonate other clients, are ignored', async () => {
    const stranger = come();
    await stranger.say(hello());
    const own = (await stranger.hears('assigned')).assignment;
    for (const more of [0, ...ASSIGNMENTS.map((assignment) => assignment + 1)]) {
      const assignment = own + more;
      await stranger.say([encodeClient({ type: 'data', assignment }), submit()]);
      if (more > 0) await stranger.say([encodeClient({ type: 'bye', assignment }), NOTHING]);
    }
    await stranger.say([encodeClient({ type: 'info-request' }), NOTHING]);
    await stranger.hears('info');
  });

  test.each([
    ['version', { version: PROTOCOL_VERSION + 1 }],
    ['cluster', { cluster: 'another' }],
  ])('a hello frame with the wrong %s is refused', async (_, fields) => {
    const stranger = come();
    await stranger.say(hello(fields));
    await stranger.hears('refused');
  });

  test('a message with malformed frames is dropped, and an oversized frame closes the connection', async () => {
    const stranger = come();
    for (const count of [1, 3, MAX_FRAMES + 1]) await stranger.say(Array(count).fill(hello()[0]));
    for (let kind = 0; kind < 256; kind += 1) await stranger.say([Buffer.of(kind), NOTHING]);
    await stranger.say([encodeClient({ type: 'info-request' }), NOTHING]);
    await stranger.hears('info');
    expect(stranger.heard.map(({ type }) => type)).not.toContain('assigned');
    const [route] = hello() as [Uint8Array, Uint8Array];
    await stranger.say([route, Buffer.alloc(config.limits.clientIntake.frameBytes + 1)]);
    await until('it is out', () => stranger.isOut);
  });

  test('frames beyond the rate limit are dropped, and the client is told', async () => {
    const stranger = come();
    await stranger.say(hello());
    const { assignment } = await stranger.hears('assigned');
    // The rate limit counts a ping with this payload as 16 frames, so even a slow machine sends enough to exceed the limit.
    const payload = Buffer.alloc(15 * config.limits.balancer.frameBytes);
    const ping = [encodeClient({ type: 'ping', assignment, token: 0 }), payload];
    let isOver = false;
    const told = stranger.hears('throttled').finally(() => {
      isOver = true;
    });
    while (!isOver) await stranger.say(...Array(100).fill(ping));
    await told;
  });
});

describe("with a server's key", () => {
  const beat = (server: number, fields = {}) => {
    const state = {
      instance: 'feedfacefeedface',
      serving: true,
      leads: false,
      majority: true,
      established: true,
      clients: 0,
    };
    const whose = { version: PROTOCOL_VERSION, cluster: config.cluster, server };
    return [encodeServer({ type: 'beat', ...whose, ...state, ...fields }), NOTHING];
  };
  const come = () => new Stranger<ToServerFrame>('server-1', config.balancers[0].servers, decodeToServer);

  test.each([
    ['with the ID of a running server', 2, {}, 'duplicate-server'],
    ['with an unknown server ID', 99, {}, 'unknown-server'],
    ['of another cluster', 1, { cluster: 'another' }, 'other-cluster'],
    ['of another version', 1, { version: PROTOCOL_VERSION + 1 }, 'other-version'],
  ])('a heartbeat %s is refused', async (_, server, fields, reason) => {
    const stranger = come();
    await stranger.say(beat(server, fields));
    expect(await stranger.hears('refused')).toEqual({ type: 'refused', reason });
  });

  test('a server that has not registered cannot send to clients', async () => {
    const stranger = come();
    const state = { type: 'state', majority: false, reason: 'forged' } as const;
    const to = ASSIGNMENTS.map((assignment) => ({ assignment, number: 1 }));
    await stranger.say([encodeServer({ type: 'data', to }), createClientCodec(config.cluster).encodeMessage(state)]);
    for (const assignment of ASSIGNMENTS) await stranger.say([encodeServer({ type: 'unassign', assignment }), NOTHING]);
    await stranger.say([encodeServer({ type: 'leaving', differs: false }), NOTHING], beat(99));
    await stranger.hears('refused');
    expect(client.events.some(({ reason }) => reason === 'forged')).toBe(false);
  });

  test('requests from an unknown peer, from another cluster, or with an old ballot change nothing', async () => {
    for (const { id, rep } of config.servers) {
      const socket = new zmq.Request({ ...keysOf(`server-${id === 1 ? 2 : 1}`, `server-${id}`) });
      strangers.push(socket);
      socket.connect(rep);
      const peer = id === 1 ? 2 : 1;
      const sendRequest = async (from: number, message: PeerEnvelope['message'], name = config.cluster) => {
        const codec = createPeerCodec(name);
        await socket.send(Buffer.from(codec.encodePeer({ from, logId: '', requestId: 1, wallMs: 0, message })));
        const [answer] = await socket.receive();
        return codec.decodePeer(answer as Buffer);
      };
      // Use the lowest possible ballot, so that these requests cannot depose the current leader.
      const ballot = { counter: 1, server: 1 };
      const prepare = { type: 'Prepare', ballot, from: 0 } as const;
      for (const from of [0, id, 99]) expect(await sendRequest(from, prepare)).toHaveProperty('bad');
      expect(await sendRequest(peer, prepare, 'another')).toHaveProperty('bad');
      await sendRequest(peer, prepare);
      await sendRequest(peer, { type: 'PreVote', ballot, committed: 0 });
    }
  });
});
