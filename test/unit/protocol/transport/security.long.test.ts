/** Tests that only listed keys are accepted, on every kind of socket and by both ends of a connection. */
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from 'node:net';
import * as zmq from 'zeromq';
import { readMonitor } from '../../../../src/protocol/transport/connection';
import { INSECURE, newKeyPair, type Refusal, type SocketSecurity } from '../../../../src/protocol/transport/security';
import type { Frames, Transport } from '../../../../src/protocol/transport/transport';
import { bytes, freeAddress, PATIENCE_MS, text, until } from '../../../support/harness/until';
import { type Port, TestSecurity } from './keys';
import { createTestTransport } from './limits';
import { greeting } from './zmtp';

const ignore = () => {};

const opened: Transport[] = [];
const foreign: zmq.Socket[] = [];
const refusals: Refusal[] = [];
let address: string;
let port: Port;
let member: TestSecurity;

const create = (security: SocketSecurity) => {
  const transport = createTestTransport({}, ignore, security, (refusal) => refusals.push(refusal));
  opened.push(transport);
  return transport;
};

beforeEach(async () => {
  address = await freeAddress();
  port = { pair: newKeyPair(), domain: 'servers', admitted: new Set() };
  member = new TestSecurity(() => port);
  port.admitted.add(member.publicKey);
  refusals.length = 0;
});

afterEach(async () => {
  for (const socket of foreign.splice(0)) socket.close();
  await Promise.all(opened.splice(0).map((transport) => transport.close()));
});

/** For each socket type, binds a socket that sends "news" to its peers. Each returns a function that stops the sending. */
const PORTS = {
  PUB: async (binder: Transport) => {
    const publisher = await binder.bindPublisher(address);
    const publishing = setInterval(() => publisher.publish(bytes('news')), 2);
    return () => clearInterval(publishing);
  },
  REP: async (binder: Transport) => {
    await binder.bindReplier(address, (_, answer) => answer(bytes('news')));
    return ignore;
  },
  ROUTER: async (binder: Transport) => {
    const router = await binder.bindRouter(address, {
      onMessage: (peer) => router.send(peer, [bytes('news')]),
      onUndelivered: ignore,
      onDisconnect: ignore,
    });
    return ignore;
  },
};
type Kind = keyof typeof PORTS;
const KINDS = Object.keys(PORTS) as Kind[];

/**
 * Connects with the matching socket type, and records what it receives.
 * @returns a function that sends another request if the socket is a requester, and otherwise does nothing
 */
function connect(kind: Kind, transport: Transport, heard: string[]): () => void {
  if (kind === 'PUB') transport.connectSubscriber(address, (payload) => void heard.push(text(payload)), ignore);
  else if (kind === 'ROUTER') {
    const onMessage = (frames: Frames) => void heard.push(text(frames[0]));
    const dealer = transport.connectDealer(address, onMessage, (state) => {
      if (state === 'up') dealer.send([bytes('hello')]);
    });
  } else {
    const requester = transport.connectRequester(address);
    const sendRequest = () =>
      void requester.sendRequest(bytes('hello'), PATIENCE_MS).then((answer) => answer && heard.push(text(answer)));
    sendRequest();
    return sendRequest;
  }
  return ignore;
}

describe.each(KINDS)('a listening socket of the type %s', (kind) => {
  /**
   * Returns whether a socket with these keys receives anything. To be conclusive, it waits until that socket has been refused,
   * and until a socket with the right keys has received a message.
   */
  async function heardBy(stranger: SocketSecurity, why: Refusal['why']): Promise<boolean> {
    const stop = await PORTS[kind](create(member));
    const heard: string[] = [];
    const overheard: string[] = [];
    connect(kind, create(stranger), overheard);
    await until('the stranger is refused', () => refusals.some((refusal) => refusal.bound && refusal.why === why));
    connect(kind, create(member), heard);
    await until('the member hears', () => heard.length > 0);
    stop();
    return overheard.length > 0;
  }

  it('refuses an unknown key', async () => {
    expect(await heardBy(new TestSecurity(() => port), 'key')).toBe(false);
  });

  it('refuses a known key that is authorized only for another kind of port', async () => {
    const client = new TestSecurity(() => port);
    const admits = member.admits.bind(member);
    // The key is known, but it is a client's, and this port is for servers.
    member.admits = (domain, key) => (key === client.publicKey ? domain === 'clients' : admits(domain, key));
    expect(await heardBy(client, 'key')).toBe(false);
  });

  it('refuses a socket without encryption', async () => {
    expect(await heardBy(INSECURE, 'mechanism')).toBe(false);
  });

  it('refuses a socket that expects the listener to have a different key', async () => {
    const misled = new TestSecurity(() => ({ ...port, pair: newKeyPair() }));
    port.admitted.add(misled.publicKey);
    expect(await heardBy(misled, 'other key')).toBe(false);
  });

  it('accepts a previously refused key once that key has been added to the list of authorized keys', async () => {
    const stop = await PORTS[kind](create(member));
    const late = new TestSecurity(() => port);
    const heard: string[] = [];
    connect(kind, create(late), heard);
    await until('it is refused', () => refusals.some(({ bound, why }) => !bound && why === 'key'));
    expect(heard).toEqual([]);
    port.admitted.add(late.publicKey);
    await until('it is admitted', () => heard.length > 0);
    stop();
  });
});

describe.each(KINDS)('a listening socket of the type %s, whose list of keys has changed,', (kind) => {
  it('ends the connection of a key that was removed, and keeps serving all others', async () => {
    const stop = await PORTS[kind](create(member));
    const leaver = new TestSecurity(() => port);
    port.admitted.add(leaver.publicKey);
    const staying: string[] = [];
    const leaving: string[] = [];
    const coming: string[] = [];
    const requestAgain = connect(kind, create(member), staying);
    const requestInVain = connect(kind, create(leaver), leaving);
    await until('both hear', () => staying.length > 0 && leaving.length > 0);
    port.admitted.delete(leaver.publicKey);
    member.changed(['clients']);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(refusals).toEqual([]);
    staying.splice(0);
    member.changed(['servers']);
    await until('it is refused', () => refusals.some(({ bound, why }) => bound && why === 'key'));
    leaving.splice(0);
    requestAgain();
    requestInVain();
    await until('the other hears again', () => staying.length > 0);
    expect(leaving).toEqual([]);
    // The socket still accepts new connections after many key changes in quick succession.
    for (let times = 0; times < 20; times += 1) member.changed(['servers']);
    connect(kind, create(member), coming);
    await until('one who comes hears', () => coming.length > 0);
    stop();
  });
});

/** Replies of a foreign process that holds the address for a while. */
const ANSWERS: readonly (readonly [string, string | Buffer])[] = [
  ['nothing, and closes', ''],
  ['HTTP', 'HTTP/1.1 400 Bad Request\r\n\r\n'],
  ['an SSH banner', 'SSH-2.0-OpenSSH_9.6\r\n'],
  ['a greeting of another mechanism', greeting('PLAIN')],
];

describe.each(KINDS)('a socket that connects to a %s', (kind) => {
  it.each(ANSWERS)('reconnects after a foreign server at the address has answered %s', async (_, answer) => {
    let answered = 0;
    const stranger = createServer((socket) => {
      socket.on('error', ignore);
      socket.write(answer);
      setTimeout(() => socket.destroy(), 20);
      answered += 1;
    });
    const { port: number } = new URL(address.replace('tcp:', 'http:'));
    await new Promise<void>((resolve) => stranger.listen(Number(number), '127.0.0.1', resolve));
    const heard: string[] = [];
    connect(kind, create(member), heard);
    await until('somebody else has answered', () => answered > 0);
    await new Promise((resolve) => setTimeout(resolve, 50));
    await new Promise((resolve) => stranger.close(resolve));
    const stop = await PORTS[kind](create(member));
    await until('it hears who belongs there', () => heard.length > 0);
    stop();
  });
});

it('an unencrypted socket always learns that it was refused for its security mechanism, in whichever way the listener closes the connection', async () => {
  await PORTS.ROUTER(create(member));
  const reasons: (string | undefined)[] = [];
  const stranger = create(INSECURE);
  for (let n = 0; n < 20; n += 1) stranger.connectDealer(address, ignore, (_, refused) => reasons.push(refused));
  await until('all are told', () => reasons.length >= 20);
  expect(new Set(reasons)).toEqual(new Set(['mechanism']));
});

describe('a connection whose data is damaged on the way', () => {
  it.each([
    ['a frame of one byte is added', (socket: Socket) => void socket.write(Buffer.of(0, 1, 7))],
    ['the connection is cut', (socket: Socket) => void socket.destroy()],
  ])('is reported as down, is reopened, and is then reported as up (damage: %s)', async (_, damage) => {
    await PORTS.ROUTER(create(member));
    const { port: number } = new URL(address.replace('tcp:', 'http:'));
    const towards: Socket[] = [];
    const proxy = createServer((client) => {
      const server = connectTcp(Number(number), '127.0.0.1');
      for (const socket of [client, server]) socket.on('error', ignore);
      client.pipe(server).pipe(client);
      towards.push(client);
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    const states: string[] = [];
    const heard: string[] = [];
    const there = `tcp://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const onMessage = (frames: Frames) => void heard.push(text(frames[0]));
    const dealer = create(member).connectDealer(there, onMessage, (state, refused) => {
      states.push(refused ?? state);
      if (state === 'up') dealer.send([bytes('hello')]);
    });
    await until('it is up', () => heard.length === 1);
    for (const socket of towards.splice(0)) damage(socket);
    await until('it is up again', () => heard.length === 2);
    expect(states).toEqual(['up', 'down', 'up']);
    for (const socket of towards) socket.destroy();
    proxy.close();
  });
});

/** For each socket type, creates a foreign socket that will listen at the address of the real peer. */
const IMPOSTORS = {
  PUB: (options: object) => new zmq.Publisher({ linger: 0, sendTimeout: 0, ...options }),
  REP: (options: object) => new zmq.Reply({ linger: 0, ...options }),
  ROUTER: (options: object) => new zmq.Router({ linger: 0, ...options }),
};

describe.each(KINDS)('a socket that connects to a %s', (kind) => {
  it.each([
    ['has another key', true],
    ['uses no encryption', false],
  ])('does not talk to an impostor that %s', async (_, curve) => {
    const { secretKey, publicKey } = newKeyPair();
    const keys = curve ? { curveServer: true, curveSecretKey: secretKey, curvePublicKey: publicKey } : {};
    const impostor = IMPOSTORS[kind](keys);
    foreign.push(impostor);
    const events: string[] = [];
    void readMonitor(impostor, (type) => events.push(type));
    await impostor.bind(address);
    const heard: string[] = [];
    connect(kind, create(member), heard);
    if (impostor instanceof zmq.Publisher) void impostor.send('lies').catch(ignore);
    await until('the connection is broken off', () => refusals.some(({ bound }) => !bound));
    expect(events).not.toContain('handshake');
    expect(heard).toEqual([]);
  });

  it("refuses the peer's new key until the socket is told that the key has changed, and then reconnects", async () => {
    const first = create(member);
    const stopFirst = await PORTS[kind](first);
    const watcher = new TestSecurity(() => port);
    port.admitted.add(watcher.publicKey);
    const heard: string[] = [];
    const transport = create(watcher);
    const requestAgain = connect(kind, transport, heard);
    await until('it hears', () => heard.length > 0);
    stopFirst();
    await first.close();
    port.pair = newKeyPair();
    const stop = await PORTS[kind](create(new TestSecurity(() => port)));
    port.admitted.add(member.publicKey);
    await until('the old key is refused', () => refusals.some(({ why }) => why === 'other key'));
    heard.length = 0;
    watcher.changed();
    requestAgain();
    await until('it hears again', () => heard.length > 0);
    stop();
  });
});
