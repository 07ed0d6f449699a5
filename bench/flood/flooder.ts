/**
 * A malicious client with a valid key, in its own process: `flooder.ts KIND CONFIG`. It connects normally, sends
 * `ready` to its parent, and starts flooding at any reply. It counts the frames that it tries to send.
 */
import { randomBytes } from 'node:crypto';
import { toGroupCommands } from '../../src/chat/api/commands';
import { clientSecurity } from '../../src/cli/common/security';
import { Client } from '../../src/client/session/client';
import { loadConfig } from '../../src/config/load';
import { thisMachine } from '../../src/lib/machine';
import { seededRandom } from '../../src/lib/prng';
import type { Dealer, Frames, Transport } from '../../src/protocol/transport/transport';
import { createZeroMqTransport } from '../../src/protocol/transport/zeromq';
import { encodeEntry } from '../../src/protocol/wire/batch';
import { createClientCodec } from '../../src/protocol/wire/client';
import { decodeToClient, encodeClient, PROTOCOL_VERSION } from '../../src/protocol/wire/frames';
import { newSigner } from '../lib/signer';
import { FLOODS, type FloodKind } from './floods';

/** Messages posted beforehand, so that there are history pages to read. */
const SAID = { messages: 150, bytes: 3500 };
/** How many queries the flooder keeps in flight when it floods the cluster with reads. */
const PIPELINED = 32;
/** `AHEAD` is the most unacknowledged posts that the flooder sends. `GROUP` is the number of posts in each frame. */
const AHEAD = 1500;
const GROUP = 8;
/** The pause after the socket's send queue was full. */
const FULL_MS = 2;
const NOTHING = new Uint8Array(0);
const ROOM = 'flooded';

const [kind, file] = process.argv.slice(2) as [FloodKind, string];
if (!Object.hasOwn(FLOODS, kind)) throw new Error(`no flood ${kind}`);

const config = loadConfig(file);
const codec = createClientCodec(config.cluster);
const security = clientSecurity(config);
const { transport: limits, client: clientLimits } = config.limits;
const sockets = createZeroMqTransport({
  // In the flood that never reads, keep ZeroMQ's receive buffer minimal. Otherwise it would absorb the unread messages, and the balancer
  // would never see backpressure.
  limits: {
    ...limits,
    receiveHighWaterMark: kind === 'unread' ? 1 : limits.receiveHighWaterMark,
    outboxMessages: 1000,
  },
  random: seededRandom(process.pid),
  security,
  onDrop: () => {
    sent -= 1;
    isFull = true;
  },
});

/** Intercepts the traffic of the client's socket. */
let dealer: Dealer;
let assignment = 0;
let session = '';
let acked = 0;
let flooding = false;
let sent = 0;
/** Whether the socket's send queue is full. */
let isFull = false;

const transport: Transport = {
  ...sockets,
  keyAt: (address) => sockets.keyAt(address),
  connectDealer(address, onMessage, onConnectionChange) {
    dealer = sockets.connectDealer(address, (frames) => heard(frames) ?? onMessage(frames), onConnectionChange);
    return dealer;
  },
};

const client = new Client({
  endpoints: config.balancers.map(({ clients }) => clients),
  cluster: config.cluster,
  nick: `flooder-${process.pid}`,
  // Use a new key, because the benchmark's own test accounts are exempt from the rate limits.
  signer: newSigner(),
  device: 'test',
  history: 0,
  limits: clientLimits,
  transport,
  machine: thisMachine,
  onEvent: (event) => {
    if (event.type === 'welcome') session = event.session;
    if (event.type === 'ack' && !flooding && client.state.unconfirmed === 0) process.send?.('ready');
  },
});
client.post({ type: 'join', room: ROOM });
for (let index = 0; index < SAID.messages; index += 1) {
  const text = randomBytes(SAID.bytes / 2).toString('hex');
  client.post({ type: 'say', room: ROOM, text, kind: 'message' }, String(index));
}
process.on('message', begin);
// Runs until its parent exits.
process.on('disconnect', () => process.exit(0));

/** Handles a received message. @returns a promise if reading must pause until it resolves */
function heard([route, payload]: Frames): Promise<void> | undefined {
  const frame = route && decodeToClient(route);
  if (frame?.type === 'assigned') assignment = frame.assignment;
  if (!flooding) return undefined;
  if (kind === 'unread') return new Promise(() => {});
  if (kind === 'pages' && frame?.type === 'data') sendQuery();
  if (kind === 'posts' && frame?.type === 'data' && payload) {
    const message = codec.decodeMessage(payload);
    if (!('bad' in message) && message.type === 'acks') {
      for (const { firstSeq, count } of message.runs) acked = Math.max(acked, firstSeq + count - 1);
    }
  }
  return undefined;
}

function begin(): void {
  flooding = true;
  acked = 1 + SAID.messages;
  const act = { nothing: compute, posts: posts(), unread: sendQuery, pages: () => {}, frames, garbage: garbage() }[
    kind
  ];
  if (kind === 'pages') {
    const queryMany = () => {
      for (let requested = 0; requested < PIPELINED; requested += 1) sendQuery();
    };
    queryMany();
    setInterval(queryMany, 1000);
  }
  const turn = () => {
    isFull = false;
    for (let times = 0; times < 100 && !isFull; times += 1) act();
    if (isFull) setTimeout(turn, FULL_MS);
    else setImmediate(turn);
  };
  turn();
  setInterval(() => process.send?.({ sent }), 250);
}

function send(frame: Uint8Array, payload: Uint8Array = NOTHING): void {
  sent += 1;
  dealer.send([frame, payload]);
}

function sendQuery(): void {
  send(encodeClient({ type: 'data', assignment }), codec.encodeRequest({ type: 'read', after: 0 }));
}

/**
 * Returns a function that sends the next valid posts, without waiting for acknowledgements. Once `AHEAD` posts are unacknowledged, it
 * starts again after the last acknowledged post.
 */
function posts(): () => void {
  let seq = acked + 1;
  return () => {
    if (seq <= acked || seq > acked + AHEAD) seq = acked + 1;
    const commands = Array.from({ length: GROUP }, () => {
      return { type: 'say', room: ROOM, text: 'flood '.repeat(10), kind: 'message' } as const;
    });
    const group = encodeEntry({
      type: 'group',
      session,
      firstSeq: seq,
      settled: acked,
      commands: toGroupCommands(commands),
    });
    seq += GROUP;
    send(encodeClient({ type: 'data', assignment }), codec.encodeRequest({ type: 'submit', group }));
  };
}

function frames(): void {
  const hello = { type: 'hello', version: PROTOCOL_VERSION, cluster: config.cluster, previous: 0 } as const;
  send(encodeClient({ type: 'ping', assignment, token: 0 }));
  send(encodeClient(hello));
  send(encodeClient({ type: 'info-request' }));
  send(randomBytes(8));
}

function compute(): void {
  for (const end = performance.now() + 0.1; performance.now() < end;);
}

/** Sends random bytes, in frames of the largest size that the port accepts. */
function garbage(): () => void {
  const payload = randomBytes(config.limits.clientIntake.frameBytes);
  return () => send(encodeClient({ type: 'data', assignment }), payload);
}
