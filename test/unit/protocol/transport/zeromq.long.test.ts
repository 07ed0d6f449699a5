/** Tests behaviour that is specific to ZeroMQ: high-water marks, size limits, misbehaving peers, and closing. */
import { connect, createServer, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import * as zmq from 'zeromq';
import { connectBalancers } from '../../../../src/client/session/balancers';
import { thisMachine } from '../../../../src/lib/machine';
import { seededRandom } from '../../../../src/lib/prng';
import { readMonitor } from '../../../../src/protocol/transport/connection';
import type { TransportLimits } from '../../../../src/protocol/transport/limits';
import { INSECURE } from '../../../../src/protocol/transport/security';
import type { Drop } from '../../../../src/protocol/transport/sockets';
import { receiveAll } from '../../../../src/protocol/transport/sockets';
import type { ConnectionState, PeerKey, RouterHandlers, Transport } from '../../../../src/protocol/transport/transport';
import { createZeroMqTransport } from '../../../../src/protocol/transport/zeromq';
import { bytes, freeAddress, PATIENCE_MS, text, until } from '../../../support/harness/until';
import { createTestTransport, TEST_LIMITS } from './limits';
import { greeting, READY } from './zmtp';

const ignore = () => {};

describe('the ZeroMQ transport', () => {
  const opened: Transport[] = [];
  const foreign: zmq.Socket[] = [];
  const drops: Drop[] = [];
  let address: string;

  const create = (limits: Partial<TransportLimits> = {}) => {
    const transport = createTestTransport(limits, (drop) => drops.push(drop));
    opened.push(transport);
    return transport;
  };

  /** Sets up a plain ZeroMQ socket that bypasses the transport, so that it can misbehave. */
  const raw = <Socket extends zmq.Socket>(socket: Socket): Socket => {
    foreign.push(socket);
    return socket;
  };

  const recordingRouter = async (transport: Transport, handlers: Partial<RouterHandlers> = {}) => {
    const heard: { peer: PeerKey; frames: string[] }[] = [];
    const router = await transport.bindRouter(address, {
      onMessage: (peer, frames) => void heard.push({ peer, frames: frames.map(text) }),
      onUndelivered: ignore,
      onDisconnect: ignore,
      ...handlers,
    });
    return { router, heard };
  };

  beforeEach(async () => {
    address = await freeAddress();
    drops.length = 0;
  });

  afterEach(async () => {
    for (const socket of foreign.splice(0)) socket.close();
    await Promise.all(opened.splice(0).map((transport) => transport.close()));
  });

  it('can listen on a different address from the one that its peers connect to', async () => {
    const listening = new Map([['tcp://203.0.113.7:7101', address]]);
    const transport = createZeroMqTransport({
      limits: TEST_LIMITS,
      random: seededRandom(1),
      security: INSECURE,
      listening,
    });
    opened.push(transport);
    await transport.bindReplier('tcp://203.0.113.7:7101', (request, answer) => answer(request));
    const answer = await create().connectRequester(address).sendRequest(bytes('here'), PATIENCE_MS);
    expect(text(answer as Uint8Array)).toBe('here');
  });

  const hasIpv6 = Object.values(networkInterfaces()).some((each) => each?.some((one) => one.address === '::1'));
  (hasIpv6 ? it : it.skip)('works over IPv6 addresses', async () => {
    address = address.replace('127.0.0.1', '[::1]');
    const { heard } = await recordingRouter(create());
    create()
      .connectDealer(address, ignore, ignore)
      .send([bytes('hello')]);
    await until('it is heard', () => heard.length === 1);
    const pub = (await freeAddress()).replace('127.0.0.1', '[::1]');
    const rep = (await freeAddress()).replace('127.0.0.1', '[::1]');
    const publisher = await create().bindPublisher(pub);
    const published: string[] = [];
    create().connectSubscriber(pub, (payload) => void published.push(text(payload)), ignore);
    await create().bindReplier(rep, (request, answer) => answer(request));
    expect(text(await create().connectRequester(rep).sendRequest(bytes('who?'), PATIENCE_MS))).toBe('who?');
    const publishing = setInterval(() => publisher.publish(bytes('news')), 10);
    await until('it is published', () => published.length > 0);
    clearInterval(publishing);
  });

  it("reports a router's peer that does not read its socket, and keeps serving the other peers", async () => {
    const undelivered: [PeerKey, string][] = [];
    const { router, heard } = await recordingRouter(create({ sendHighWaterMark: 5 }), {
      onUndelivered: (peer, _, reason) => undelivered.push([peer, reason]),
    });
    const deaf = raw(new zmq.Dealer({ linger: 0, receiveHighWaterMark: 1, receiveBufferSize: 4096 }));
    deaf.connect(address);
    await deaf.send('hello');
    const got: string[] = [];
    create()
      .connectDealer(address, (frames) => void got.push(text(frames[0])), ignore)
      .send([bytes('hello')]);
    await until('both are known', () => heard.length === 2);
    const hasWriteFailed = (await routingIdOf(deaf, router, heard)) as PeerKey;
    const other = heard.find(({ peer }) => peer !== hasWriteFailed)?.peer as PeerKey;
    const payload = Buffer.alloc(90_000);
    const filling = setInterval(() => router.send(hasWriteFailed, [payload]), 1);
    await until('its connection is full', () => undelivered.length > 3);
    clearInterval(filling);
    router.send(other, [bytes('still served')]);
    await until('the other is served', () => got.includes('still served'));
    expect(new Set(undelivered.map(String))).toEqual(new Set([`${hasWriteFailed},full`]));
  });

  it('closes the connection of a peer that reads nothing for too long, and no other connection', async () => {
    const gone: string[] = [];
    let disconnected = 0;
    const { router, heard } = await recordingRouter(create({ unreadMs: 1500, zmtpHeartbeatMs: 600_000 }), {
      onUndelivered: (peer, _, reason) => gone.push(`${peer} ${reason}`),
      onDisconnect: () => {
        disconnected += 1;
      },
    });
    const deaf = raw(
      new zmq.Dealer({ linger: 0, receiveHighWaterMark: 1, receiveBufferSize: 4096, reconnectInterval: PATIENCE_MS }),
    );
    deaf.connect(address);
    await deaf.send('hello');
    const got: string[] = [];
    create()
      .connectDealer(address, (frames) => void got.push(text(frames[0])), ignore)
      .send([bytes('hello')]);
    await until('both are known', () => heard.length === 2);
    const hasWriteFailed = (await routingIdOf(deaf, router, heard)) as PeerKey;
    const other = heard.find(({ peer }) => peer !== hasWriteFailed)?.peer as PeerKey;
    for (let message = 0; message < 100; message += 1) router.send(hasWriteFailed, [Buffer.alloc(90_000)]);
    await until('its connection is closed', () => disconnected > 0);
    const requesting = setInterval(() => router.send(hasWriteFailed, [bytes('still there?')]), 20);
    await until('it is gone', () => gone.length > 0);
    clearInterval(requesting);
    expect(gone[0]).toBe(`${hasWriteFailed} gone`);
    router.send(other, [bytes('still served')]);
    await until('the other is served', () => got.includes('still served'));
    expect(disconnected).toBe(1);
  });

  it('sends ZMTP heartbeats to servers, but not to clients', async () => {
    const handlers = { onMessage: ignore, onUndelivered: ignore, onDisconnect: ignore };
    const ports = [address, await freeAddress()] as const;
    const transport = create({ zmtpHeartbeatMs: 5 });
    await transport.bindRouter(ports[0], handlers);
    await transport.bindRouter(ports[1], handlers, { messages: 5, frameBytes: 1000 });
    const [servers = [], clients = []] = ports.map((port) => {
      const heard: string[] = [];
      const { hostname, port: number } = new URL(port.replace('tcp:', 'http:'));
      connect({ host: hostname, port: Number(number) }, function (this: Socket) {
        this.write(greeting('NULL'));
        this.write(READY);
      }).on('data', (chunk) => void heard.push(chunk.toString('latin1')));
      return heard;
    });
    const pings = (heard: readonly string[]) => heard.join('').split('PING').length - 1;
    await until('both are let in', () => [servers, clients].every((heard) => heard.join('').includes('READY')));
    await until('servers are asked', () => pings(servers) >= 20);
    expect(pings(clients)).toBe(0);
  });

  it("sends ZMTP heartbeats on a request socket, but not on a client's connection to its only balancer", async () => {
    const heard = new Map<Socket, string>();
    const peer = createServer((socket) => {
      socket.write(Buffer.concat([greeting('NULL'), Buffer.from(READY.toString().replace('DEALER', 'ROUTER'))]));
      socket.on('error', ignore).on('data', (chunk) => heard.set(socket, `${heard.get(socket) ?? ''}${chunk}`));
    });
    peer.listen(Number(new URL(address).port), '127.0.0.1').unref();
    const from = (type: string) => [...heard.values()].filter((all) => all.includes(type)).join();
    const transport = create({ zmtpHeartbeatMs: 5 });
    const balancers = {
      endpoints: [address],
      cluster: '',
      transport,
      machine: thisMachine,
    };
    connectBalancers(balancers, () => undefined, ignore).send([bytes('hello')]);
    await until('the client is let in', () => from('DEALER').includes('hello'));
    transport.connectRequester(address);
    await until('the requester asks', () => from('REQ').split('PING').length > 20);
    peer.close();
    expect(from('DEALER')).not.toContain('PING');
  });

  it('closes a connection whose peer never sends anything, and keeps a connection whose peer has sent something', async () => {
    const { router, heard } = await recordingRouter(create({ handshakeMs: 500 }));
    const states: ConnectionState[] = [];
    const got: string[] = [];
    create()
      .connectDealer(
        address,
        (frames) => void got.push(text(frames[0])),
        (state) => states.push(state),
      )
      .send([bytes('hello')]);
    await until('one is known', () => heard.length === 1);
    const { hostname, port } = new URL(address.replace('tcp:', 'http:'));
    let closed = 0;
    for (let silent = 0; silent < 50; silent += 1) {
      connect({ host: hostname, port: Number(port) })
        .on('close', () => {
          closed += 1;
        })
        .resume();
    }
    await until('all are closed', () => closed === 50);
    router.send(heard[0]?.peer as PeerKey, [bytes('still served')]);
    await until('it is served', () => got.length > 0);
    expect(states).toEqual(['up']);
  });

  it('publishes at full speed, even if a subscriber does not read', async () => {
    const publisher = await create({ sendHighWaterMark: 50 }).bindPublisher(address);
    const deaf = raw(new zmq.Subscriber({ linger: 0, receiveHighWaterMark: 1, receiveBufferSize: 4096 }));
    deaf.subscribe();
    deaf.connect(address);
    const got: string[] = [];
    create().connectSubscriber(address, (payload) => got.push(text(payload.subarray(0, 8))), ignore);
    const repeating = setInterval(() => publisher.publish(bytes('hello?')), 2);
    await Promise.all([until('one listens', () => got.length > 0), deaf.receive()]);
    clearInterval(repeating);
    const payload = Buffer.alloc(10_000, 'x');
    for (let n = 0; n < 100; n += 1) {
      for (let each = 0; each < 20; each += 1) publisher.publish(payload);
      await new Promise(setImmediate);
    }
    publisher.publish(bytes('the end.'));
    const repeatingEnd = setInterval(() => publisher.publish(bytes('the end.')), 5);
    await until('the other hears on', () => got.includes('the end.'));
    clearInterval(repeatingEnd);
  });

  it('drops a message that is too large to send, and keeps the connection', async () => {
    const states: string[] = [];
    const { router, heard } = await recordingRouter(create());
    const got: string[] = [];
    const dealer = create().connectDealer(
      address,
      (frames) => void got.push(text(frames[0])),
      (state) => states.push(state),
    );
    const tooLarge = Buffer.alloc(TEST_LIMITS.maxMessageBytes - 2);
    dealer.send([bytes('one'), tooLarge]);
    dealer.send([bytes('ok'), tooLarge]);
    await until('the next arrived', () => heard.length > 0);
    expect(heard[0]?.frames[0]).toBe('ok');
    router.send(heard[0]?.peer as PeerKey, [bytes('one'), tooLarge]);
    router.send(heard[0]?.peer as PeerKey, [bytes('ok')]);
    await until('the next arrived', () => got.length > 0);
    expect(got).toEqual(['ok']);
    expect(states).toEqual(['up']);
    const drop = { address, direction: 'sent', reason: 'too-large', bytes: TEST_LIMITS.maxMessageBytes + 1 };
    expect(drops).toEqual([drop, drop]);
  });

  it('sends neither oversized requests nor oversized replies', async () => {
    await create().bindReplier(address, (_, answer) => answer(Buffer.alloc(TEST_LIMITS.maxMessageBytes + 1)));
    const requester = create().connectRequester(address);
    expect(await requester.sendRequest(Buffer.alloc(TEST_LIMITS.maxMessageBytes + 1), PATIENCE_MS)).toBeUndefined();
    expect(await requester.sendRequest(bytes('?'), PATIENCE_MS)).toHaveLength(0);
    expect(drops.map(({ reason }) => reason)).toEqual(['too-large', 'too-large']);
  });

  it('drops a message with too many frames from a misbehaving peer', async () => {
    const { heard } = await recordingRouter(create());
    const dealer = raw(new zmq.Dealer({ linger: 0 }));
    dealer.connect(address);
    await dealer.send(Array.from({ length: 9 }, () => 'x'));
    await dealer.send(Array.from({ length: 3 }, () => Buffer.alloc(TEST_LIMITS.maxMessageBytes / 2)));
    await dealer.send(['good', 'one']);
    await until('the good one arrived', () => heard.length > 0);
    expect(heard.map(({ frames }) => frames)).toEqual([['good', 'one']]);
    expect(drops.map(({ direction, reason }) => `${direction} ${reason}`)).toEqual([
      'received malformed',
      'received too-large',
    ]);
  });

  it('drops a message with too many frames from a misbehaving router socket', async () => {
    const router = raw(new zmq.Router({ linger: 0 }));
    await router.bind(address);
    const got: string[][] = [];
    create()
      .connectDealer(address, (frames) => void got.push(frames.map(text)), ignore)
      .send([bytes('hello')]);
    const [peer] = await router.receive();
    await router.send([peer as Buffer, ...Array.from({ length: 9 }, () => 'x')]);
    await router.send([peer as Buffer, 'good', 'one']);
    await until('the good one arrived', () => got.length > 0);
    expect(got).toEqual([['good', 'one']]);
  });

  it('closes the connection of a peer that sends a frame over the size limit, and no other connection', async () => {
    const { router, heard } = await recordingRouter(create());
    const states: string[] = [];
    const got: string[] = [];
    const good = create().connectDealer(
      address,
      (frames) => void got.push(text(frames[0])),
      (state) => states.push(state),
    );
    good.send([bytes('hello')]);
    await until('known', () => heard.length === 1);
    const bad = raw(new zmq.Dealer({ linger: 0, reconnectInterval: 60_000 }));
    let disconnected = false;
    void readMonitor(bad, (type) => {
      disconnected ||= type === 'disconnect';
    });
    bad.connect(address);
    await bad.send(Buffer.alloc(TEST_LIMITS.maxMessageBytes + 1));
    await until('it is thrown out', () => disconnected);
    router.send(heard[0]?.peer as PeerKey, [bytes('still here')]);
    await until('the other is served', () => got.length === 1);
    expect(states).toEqual(['up']);
  });

  it('disconnects a subscriber with an oversized subscription, and keeps serving others', async () => {
    const publisher = await create().bindPublisher(address);
    const got: string[] = [];
    create().connectSubscriber(address, (payload) => void got.push(text(payload)), ignore);
    const foreign = raw(new zmq.Subscriber({ linger: 0, reconnectInterval: PATIENCE_MS }));
    let disconnected = false;
    void readMonitor(foreign, (type) => {
      disconnected ||= type === 'disconnect';
    });
    foreign.connect(address);
    foreign.subscribe(Buffer.alloc(4096));
    await until('it is thrown out', () => disconnected);
    const publishing = setInterval(() => publisher.publish(bytes('news')), 2);
    await until('the other hears', () => got.length > 0);
    clearInterval(publishing);
  });

  it('limits the size of frames for each port', async () => {
    const intake = { messages: 10, frameBytes: 1000 };
    const heard: string[] = [];
    await create().bindRouter(
      address,
      { onMessage: (_, frames) => void heard.push(text(frames[0])), onUndelivered: ignore, onDisconnect: ignore },
      intake,
    );
    const states: string[] = [];
    const dealer = create().connectDealer(address, ignore, (state) => states.push(state));
    dealer.send([bytes('x'.repeat(1000))]);
    await until('the largest is heard', () => heard.length === 1);
    dealer.send([bytes('x'.repeat(1001))]);
    await until('a larger one ends the connection', () => states.includes('down'));
    await until('which is made again', () => states.length === 3);
    dealer.send([bytes('still here')]);
    await until('it is heard', () => heard.includes('still here'));
    expect(heard).toHaveLength(2);
  });

  it('keeps answering after requests without an envelope or with several frames', async () => {
    const requests: string[] = [];
    await create().bindReplier(address, (request, answer) => {
      requests.push(text(request));
      answer(bytes('!'));
    });
    const dealer = raw(new zmq.Dealer({ linger: 0 }));
    dealer.connect(address);
    await dealer.send('no envelope');
    await dealer.send(['', 'two', 'frames']);
    expect((await dealer.receive()).map(String)).toEqual(['', '']);
    const requester = create().connectRequester(address);
    for (let n = 0; n < 3; n += 1) expect(text(await requester.sendRequest(bytes(`${n}`), PATIENCE_MS))).toBe('!');
    expect(requests).toEqual(['0', '1', '2']);
  });

  it('refuses a request at once if too many are waiting', async () => {
    const answers: (() => void)[] = [];
    await create().bindReplier(address, (request, answer) => answers.push(() => answer(request)));
    const requester = create({ peerRequests: 3 }).connectRequester(address);
    const requested = Array.from({ length: 6 }, (_, n) => requester.sendRequest(bytes(`${n}`), PATIENCE_MS));
    // One request is in flight and three are queued, so the last two are refused.
    expect(await Promise.all(requested.slice(4))).toEqual([undefined, undefined]);
    const answering = setInterval(() => answers.shift()?.(), 1);
    expect((await Promise.all(requested.slice(0, 4))).map(text)).toEqual(['0', '1', '2', '3']);
    clearInterval(answering);
    expect(drops.map(({ reason }) => reason)).toEqual(['backlog', 'backlog']);
  });

  it('does not send a request that has been queued for too long', async () => {
    const requests: string[] = [];
    const silent = raw(new zmq.Router({ linger: 0 }));
    await silent.bind(address);
    const requester = create().connectRequester(address);
    // One exchange comes first, so that no request times out while the connection is being made.
    const connected = requester.sendRequest(bytes('hello'), PATIENCE_MS);
    await silent.send(await silent.receive());
    await connected;
    void receiveAll(silent, (frames) => void requests.push(text(frames.at(-1))));
    // All requests are issued at once. The queued ones have short timeouts, and expire while the first is still in flight.
    const requested = Array.from({ length: 10 }, (_, n) => requester.sendRequest(bytes(`${n}`), n === 0 ? 500 : 1));
    expect(await Promise.all(requested)).toEqual(requested.map(() => undefined));
    const last = requester.sendRequest(bytes('last'), PATIENCE_MS);
    await until('the last is asked', () => requests.includes('last'));
    requester.close();
    expect(await last).toBeUndefined();
    expect(requests).toEqual(['0', 'last']);
  });

  it('flushes its queued messages on close, if it is given enough time', async () => {
    // Heartbeats are disabled, because one that reaches the closing socket would reset the connection and lose the queued messages.
    const withoutHeartbeats = { zmtpHeartbeatMs: 0 };
    const { heard } = await recordingRouter(create({ ...withoutHeartbeats, receiveHighWaterMark: 10 }));
    const leaving = create(withoutHeartbeats);
    const dealer = leaving.connectDealer(address, ignore, ignore);
    // Send more than the socket accepts at once, so that messages are still queued when it is closed.
    const load = Buffer.alloc(2000);
    for (let n = 0; n < 3000; n += 1) dealer.send([bytes(String(n)), load]);
    await leaving.close(PATIENCE_MS);
    await until('all arrived', () => heard.length === 3000);
    expect(heard.at(-1)?.frames[0]).toBe('2999');
  });

  it('closes within its time limit even if queued messages have no peer to go to', async () => {
    const leaving = create({ sendHighWaterMark: 10 });
    const dealer = leaving.connectDealer(address, ignore, ignore);
    for (let n = 0; n < 1000; n += 1) dealer.send([bytes('to nobody')]);
    const request = leaving.connectRequester(address).sendRequest(bytes('anyone?'), PATIENCE_MS);
    await leaving.close(100);
    expect(await request).toBeUndefined();
  });

  it('reconnects all kinds of sockets when a peer comes back', async () => {
    const states: string[] = [];
    const first = create();
    await recordingRouter(first);
    const dealer = create().connectDealer(address, ignore, (state) => states.push(state));
    for (let restart = 0; restart < 5; restart += 1) {
      await until('up', () => states.length === 2 * restart + 1);
      await opened.find((transport) => transport === (restart === 0 ? first : opened.at(-1)))?.close();
      await until('down', () => states.length === 2 * restart + 2);
      const { heard } = await recordingRouter(create());
      await until('it is heard again', () => {
        dealer.send([bytes('again')]);
        return heard.length > 0;
      });
    }
    await until('up', () => states.length === 11);
    expect(states).toEqual(Array.from({ length: 11 }, (_, n) => (n % 2 === 0 ? 'up' : 'down')));
  });
});

/** Finds the routing ID of a plain dealer socket, by sending a number to each peer and reading which number arrives at the dealer. */
async function routingIdOf(
  dealer: zmq.Dealer,
  router: { send(peer: PeerKey, frames: readonly Uint8Array[]): void },
  heard: readonly { readonly peer: PeerKey }[],
): Promise<PeerKey | undefined> {
  for (const [index, { peer }] of heard.entries()) router.send(peer, [bytes(String(index))]);
  const [index] = await dealer.receive();
  return heard[Number(String(index))]?.peer;
}
