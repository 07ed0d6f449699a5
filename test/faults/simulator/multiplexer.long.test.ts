/**
 * Tests a gateway's multiplexer, which carries many clients' sessions over one connection to a balancer. Such a session is called hosted. A
 * gateway "moves" when it is assigned to another server. The cluster is simulated, and time is virtual.
 */
import fc from 'fast-check';
import type { Command, Entry } from '../../../src/chat/api/commands';
import { ChatSession } from '../../../src/client/session/chat-session';
import type { Client, ConnectOptions } from '../../../src/client/session/client';
import type { ClientEvent } from '../../../src/client/session/events';
import { defaultLimits, type Limits } from '../../../src/config/limits';
import { Upstream } from '../../../src/gateway/multiplexer/upstream';
import type { Frames } from '../../../src/protocol/transport/transport';
import { type DecodedBatch, decodeBatch } from '../../../src/protocol/wire/batch';
import { createClientCodec, type ServerMessage } from '../../../src/protocol/wire/client';
import { decodeToClient, encodeClient, NO_PAYLOAD, OLDEST_VERSION } from '../../../src/protocol/wire/frames';
import { MAX_REQUEST_BYTES, MAX_SENT_BYTES } from '../../../src/protocol/wire/limits';
import { person } from '../../support/people';
import type { BalancerSlot, ServerSlot } from './cluster';
import { VirtualGateway } from './gateways';
import { planOf } from './plan';
import { PushRun } from './push-run';

class Scene extends PushRun {
  readonly gateway: VirtualGateway;
  /** The "too large" warnings that any process has logged. */
  readonly warnings: string[] = [];
  /** The largest payload that the gateway has sent to a balancer. */
  largestFrameBytes = 0;
  private people = 0;

  constructor(limits: Limits = defaultLimits()) {
    super(1, { ...planOf(1, { servers: 3, kinds: [] }), balancers: 1 }, limits);
    this.cluster.conditions.fastReconnectUntilMs = Number.POSITIVE_INFINITY;
    this.trace.line = (_atMs, _host, text) => void (text.includes('too large') && this.warnings.push(text));
    this.gateway = new VirtualGateway(this.cluster, 'gateway');
    const { codec } = this.upstream;
    const { encodeRequest } = codec;
    codec.encodeRequest = (request) => {
      const payload = encodeRequest(request);
      this.largestFrameBytes = Math.max(this.largestFrameBytes, payload.length);
      return payload;
    };
  }

  /** Opens a multiplexer channel on which a test can send arbitrary bytes, without a session or a real client's validation. */
  channel() {
    const { cluster } = this.cluster.config;
    const heard: ServerMessage[] = [];
    let assignment = 0;
    const onFrames = ([route, payload]: Frames) => {
      const frame = decodeToClient(route as Uint8Array);
      if (frame?.type === 'assigned') assignment = frame.assignment;
      if (frame?.type === 'data') heard.push(this.upstream.codec.decodeMessage(payload as Uint8Array) as ServerMessage);
      return undefined;
    };
    const { send } = this.gateway.multiplexer.open(onFrames, () => {});
    send([encodeClient({ type: 'hello', version: OLDEST_VERSION, cluster, previous: 0 }), NO_PAYLOAD]);
    return { heard, send: (payload: Uint8Array) => send([encodeClient({ type: 'data', assignment }), payload]) };
  }

  get upstream() {
    return this.gateway.multiplexer.upstream;
  }

  /** Creates a client that runs inside the gateway's process and uses its multiplexer, as the clients of IRC users do. */
  hosted(nick: string, options: Partial<ConnectOptions> = {}, { process, multiplexer } = this.gateway) {
    const events: ClientEvent[] = [];
    let client!: Client;
    this.people += 1;
    const session = new ChatSession(
      (hooks) => {
        client = this.client(process, this.people, { nick, sharedConnection: multiplexer, ...hooks, ...options });
        return client;
      },
      { onEvent: (event) => events.push(event) },
    );
    const texts = () => events.flatMap((event) => (event.type === 'message' ? event.text : []));
    const presence = () =>
      events.flatMap((one) => (one.type === 'room-event' && one.room === '' ? `${one.nick} ${one.event}` : []));
    return { session, client, events, texts, presence };
  }

  async does(session: ChatSession, ...commands: readonly Command[]): Promise<void> {
    const outcomes = await this.settled(Promise.all(commands.map((command) => session.post(command))));
    expect(outcomes?.filter(({ type }) => type !== 'ack')).toEqual([]);
  }

  pass(ms: number): Promise<void> {
    return this.until(() => false, ms);
  }

  /** Runs `act`, and then the cluster for `ms`. @returns the types of the entries that were added to the log meanwhile */
  async entriesOf(act: () => unknown, ms: number): Promise<readonly Entry['type'][]> {
    const { chosen } = this.cluster.checks;
    const from = chosen.length;
    await act();
    await this.pass(ms);
    const values = chosen.slice(from).filter(({ length }) => length > 0);
    return values.flatMap((value) => (decodeBatch(value) as DecodedBatch).entries.map(({ type }) => type));
  }

  killItsServer(): void {
    this.cluster.killServer(this.cluster.servers[this.upstream.server - 1] as ServerSlot);
  }

  /** Drops all messages to the gateway during `act`, and then lets the gateway recover. */
  async whileDeaf(act: () => Promise<void>): Promise<void> {
    this.cluster.conditions.cut('balancer-1', 'gateway', Number.POSITIVE_INFINITY);
    await act();
    await this.pass(500);
    this.cluster.conditions.heal();
    await this.pass(8000);
  }
}

const join = (room: string): Command => ({ type: 'join', room });
const say = (room: string, text: string): Command => ({ type: 'say', room, text, kind: 'message' });
const typesOf = (events: readonly ClientEvent[]) => events.map(({ type }) => type);

/** Sets up two users in the room "dev": Ann connects directly to a balancer, and Bob through the gateway. */
async function annAndBob(limits?: Limits) {
  const scene = new Scene(limits);
  const ann = scene.enter('ann', 1000);
  const bob = scene.hosted('bob');
  for (const session of [ann, bob.session]) await scene.does(session, join('dev'));
  await scene.pass(2000);
  bob.events.length = 0;
  return { scene, ann, bob };
}

test('when a gateway with 500 sessions switches to another server, one log entry moves them all, and no user is reported as offline', async () => {
  const scene = new Scene();
  const crowd = Array.from({ length: 500 }, (_, at) => scene.hosted(`u${at}`));
  await scene.settled(Promise.all(crowd.map(({ session }, at) => session.post(join(`room${at % 50}`)))));
  await scene.pass(2000);
  const balancer = scene.cluster.balancers[0] as BalancerSlot;
  const restartBalancer = () => {
    scene.cluster.killBalancer(balancer);
    scene.cluster.startBalancer(balancer);
  };
  for (const fault of [restartBalancer, () => scene.killItsServer()]) {
    for (const { events } of crowd) events.length = 0;
    expect(await scene.entriesOf(fault, 45_000)).toEqual(['open']);
    const seen = crowd.flatMap(({ events }) => typesOf(events)).filter((type) => type !== 'status');
    expect(seen).toEqual(Array(500).fill('outage'));
  }
});

test('a post sent while the gateway changes servers is committed once, and the outage notice names both servers', async () => {
  const { scene, bob } = await annAndBob();
  const from = scene.upstream.server;
  scene.killItsServer();
  void bob.session.post(say('dev', 'still here'));
  await scene.pass(2500);
  expect(bob.texts()).toEqual(['still here']);
  const outage = { reason: 'lost', from, to: scene.upstream.server, lost: 0, resent: 1, doubled: 0 };
  expect(bob.events.filter(({ type }) => type === 'outage')).toMatchObject([outage]);
});

test('after a gateway was suspended, the outage notice includes the suspended time', async () => {
  const { scene, bob } = await annAndBob();
  scene.gateway.process.pause(15_000);
  await scene.pass(17_000);
  expect(bob.events.find((event) => event.type === 'outage')?.afterMs).toBeGreaterThanOrEqual(14_000);
});

test('after a short outage of the gateway, its sessions stay open, and each gets only the missed events that it may read, without deleted texts', async () => {
  const { scene, ann, bob } = await annAndBob();
  const cy = scene.hosted('cy');
  await scene.does(cy.session, join('dev'));
  await scene.whileDeaf(async () => {
    await scene.does(ann, say('dev', 'regretted'), say('dev', 'for both'), say('@cy', 'for cy'));
    await scene.does(
      ann,
      { type: 'delete', room: 'dev', index: 1 },
      { type: 'kick', room: 'dev', who: 'cy', text: '' },
    );
    await scene.does(ann, say('dev', 'for bob'));
  });
  expect(bob.texts()).toEqual(['', 'for both', 'for bob']);
  expect(cy.texts()).toEqual(['', 'for both', 'for cy']);
  expect(typesOf(bob.events)).not.toContain('welcome');
});

test('if a gateway has missed too many events to get them replayed, its sessions stay open and each fetches its own missed events', async () => {
  const limits = defaultLimits();
  const { scene, ann, bob } = await annAndBob({ ...limits, server: { ...limits.server, pageEvents: 2 } });
  const texts = Array.from({ length: 80 }, (_, at) => `line ${at}`);
  await scene.whileDeaf(() => scene.does(ann, ...texts.map((text) => say('dev', text))));
  expect(typesOf(bob.events)).not.toContain('welcome');
  expect([bob.texts(), bob.presence()]).toEqual([texts, []]);
});

test("when a gateway switches servers, it does not take over another gateway's session that has the same channel number", async () => {
  const scene = new Scene();
  const bob = scene.hosted('bob');
  const cy = scene.hosted('cy', {}, new VirtualGateway(scene.cluster, 'other'));
  await scene.does(cy.session, join('other'));
  await scene.pass(2000);
  bob.events.length = 0;
  scene.killItsServer();
  await scene.pass(3000);
  expect(typesOf(bob.events).filter((type) => type !== 'status')).toEqual(['outage']);
});

test('a client behind a gateway is told that the log was rolled back, even if it never posts', async () => {
  const { scene, ann, bob } = await annAndBob();
  const rollBack = scene.cluster.copyAll();
  await scene.does(ann, say('dev', 'lost'));
  await scene.pass(100);
  rollBack?.();
  await scene.pass(15_000);
  expect(bob.session.problem.code).toBe('log-rolled-back');
});

test("subscriptions report changes made during and after the gateway's move to another server", async () => {
  const { scene, ann, bob } = await annAndBob();
  const names = { what: 'names', args: { room: 'dev' } } as const;
  bob.client.subscribe('test', [names]);
  bob.session.watch(['cy']);
  await scene.pass(100);
  await scene.whileDeaf(() => scene.does(ann, { type: 'away', text: 'lunch' }));
  expect(bob.session.state.rows.get(names)?.rows).toMatchObject([{ away: 'lunch' }, { name: 'bob' }]);
  scene.enter('cy', 1001);
  await scene.pass(1000);
  expect(bob.presence()).toEqual(['ann away', 'cy online']);
});

test("after its gateway changed servers, a session still gets a setting changed on the user's other device", async () => {
  const { scene, bob } = await annAndBob();
  scene.killItsServer();
  await scene.pass(3000);
  await scene.does(scene.enter('bob', 1), { type: 'ignore', nick: 'ann', on: true });
  await scene.pass(100);
  expect(bob.session.settings.ignored).toHaveLength(1);
});

test.each([
  ['normally', () => {}],
  ['while the gateway moves', (scene: Scene) => scene.killItsServer()],
  [
    'while a request is lost',
    ({ cluster }: Scene) => cluster.conditions.cut('gateway', 'balancer-1', cluster.nowMs + 5),
  ],
])('a client that disconnects %s is shown as offline within seconds', async (_, fault) => {
  const { scene, bob } = await annAndBob();
  const cy = scene.hosted('cy');
  await scene.does(cy.session, join('dev'));
  await scene.pass(1000);
  fault(scene);
  cy.session.drop();
  await scene.pass(4500);
  expect(bob.presence()).toEqual(['cy offline']);
});

test("a gateway's clients count towards its server's load, so terminals are assigned to the other servers", async () => {
  const scene = new Scene();
  await scene.settled(Promise.all([1, 2, 3, 4].map((at) => scene.hosted(`u${at}`).session.opened)));
  await scene.pass(1500);
  const terminals = [1, 2, 3, 4, 5, 6].map((at) => scene.enter(`t${at}`, 1000 + at));
  await scene.settled(Promise.all(terminals.map(({ opened }) => opened)));
  expect(terminals.map(({ state }) => state.server)).not.toContain(scene.upstream.server);
});

test('clients are told when their gateway has been without a server for long, and when it has one again', async () => {
  const { scene, bob } = await annAndBob();
  const balancer = scene.cluster.balancers[0] as BalancerSlot;
  const status = () => [scene.upstream.problem, bob.events.findLast((event) => event.type === 'status')?.state];
  scene.cluster.killBalancer(balancer);
  await scene.pass(3000);
  expect(status()).toEqual(['no balancer', 'no-majority']);
  scene.cluster.startBalancer(balancer);
  await scene.pass(3000);
  expect(status()).toEqual(['', 'online']);
});

test('one stalled client makes the gateway report a connection problem only if no other client has received anything recently', async () => {
  const { scene, ann } = await annAndBob();
  const problemAfterStall = () => scene.upstream.onStall() ?? scene.upstream.problem;
  await scene.pass(4000);
  expect(problemAfterStall()).toBe('nothing is confirmed');
  await scene.does(ann, say('dev', 'hello'));
  await scene.pass(100);
  expect(problemAfterStall()).toBe('');
});

test('an anonymous user whose gateway is cut off for 55 s keeps their account, and gets the missed messages', async () => {
  const { scene, ann } = await annAndBob();
  const cy = scene.hosted('cy', { visit: 'passer-by' });
  await scene.does(cy.session, join('dev'));
  const { person } = cy.session;
  scene.gateway.process.pause(55_000);
  await scene.pass(54_000);
  await scene.does(ann, say('dev', 'late'));
  await scene.pass(8000);
  expect([cy.session.person, cy.texts()]).toEqual([person, ['late']]);
});

test('a gateway can attach to a server whose read queue is full', async () => {
  const limits = defaultLimits();
  const scene = new Scene({ ...limits, server: { ...limits.server, readings: 0 } });
  expect(await scene.settled(scene.hosted('bob').session.opened)).toMatchObject({ type: 'welcome' });
});

describe('access', () => {
  test("a gateway with the wrong key, even a member's key, can open no session and is told that its key is refused", async () => {
    const { scene } = await annAndBob();
    for (const key of [1000, 1001]) {
      const other = new VirtualGateway(scene.cluster, `other-${key}`, person(key));
      const { session } = scene.hosted('eve', {}, other);
      expect(await scene.settled(other.multiplexer.upstream.keyRefused.promise.then(() => session.id))).toBe('');
    }
  });

  test("a session through a gateway is not opened if the client cannot sign with its device's key", async () => {
    const { scene } = await annAndBob();
    const { session } = scene.hosted('ann', { signer: { key: person(1000).key, sign: person(7).sign } });
    await scene.pass(5000);
    expect(session.id).toBe('');
  });
});

describe('limits', () => {
  test("a client that stops reading does not delay the gateway's other clients, and later catches up from the history", async () => {
    const { scene, ann, bob } = await annAndBob();
    let stuck: Promise<void> | undefined;
    let readOn: () => void = () => {};
    const slow = scene.hosted('slow', { ready: () => stuck });
    await scene.does(slow.session, join('dev'));
    stuck = new Promise((resolve) => {
      readOn = resolve;
    });
    for (let count = 0; count < 100; count += 1) await scene.does(ann, say('dev', `${count}`.padEnd(15_000, '.')));
    await scene.pass(100);
    expect([slow.texts().length < 2, bob.texts().length]).toEqual([true, 100]);
    stuck = undefined;
    readOn();
    await new Promise(setImmediate);
    expect(slow.texts().length).toBeLessThan(2);
    await scene.pass(3000);
    expect(slow.texts()).toEqual(bob.texts());
  });

  test('queries from a client that does not read are held back, but its posts still reach the server', async () => {
    const { scene, ann, bob } = await annAndBob();
    let stuck: Promise<void> | undefined;
    let readOn: () => void = () => {};
    const slow = scene.hosted('slow', { ready: () => stuck });
    await scene.does(slow.session, join('dev'));
    for (const letter of 'abcdefgh') await scene.does(ann, say('dev', letter.repeat(60_000)));
    stuck = new Promise((resolve) => {
      readOn = resolve;
    });
    const pages = Array.from({ length: 8 }, () =>
      slow.session.sendQuery({ type: 'history', room: 'dev', before: 0, limit: 8 }),
    );
    await scene.pass(10_000);
    const send = jest.spyOn(scene.upstream, 'send');
    await scene.pass(60_000);
    expect(send).not.toHaveBeenCalled();
    void slow.session.post(say('dev', 'unread'));
    await scene.pass(1000);
    expect(bob.texts().at(-1)).toBe('unread');
    stuck = undefined;
    readOn();
    expect(typesOf((await scene.settled(Promise.all(pages))) ?? [])).toEqual(Array(8).fill('history'));
  });

  test("a client that sends too fast is throttled, and the gateway's other clients are not", async () => {
    const { scene, bob } = await annAndBob();
    const greedy = scene.hosted('greedy');
    await scene.does(greedy.session, join('other'));
    for (let count = 0; count <= defaultLimits().balancer.framesAtOnce; count += 1) greedy.session.typing('x', true);
    await scene.does(bob.session, say('dev', 'calm'));
    expect(greedy.session.problem.code).toBe('too-fast');
    expect(typesOf(bob.events)).toEqual(['sent', 'message']);
  });

  test('a gateway refuses more clients than limits.clients', async () => {
    const limits = defaultLimits();
    const scene = new Scene({ ...limits, balancer: { ...limits.balancer, clients: 2 } });
    const opened = await scene.settled(Promise.all(['a', 'b', 'c'].map((nick) => scene.hosted(nick).session.opened)));
    expect(typesOf(opened ?? [])).toEqual(['welcome', 'welcome', 'error']);
  });
});

describe('flow control', () => {
  afterEach(() => jest.restoreAllMocks());

  /** Sets up a room whose last page of history fills the window, and four readers behind the gateway. */
  async function readers() {
    const limits = defaultLimits();
    const { scene, ann, bob } = await annAndBob({ ...limits, server: { ...limits.server, relayBytesPerMs: 0 } });
    for (const letter of 'abcd') await scene.does(ann, say('dev', letter.repeat(60_000)));
    const sessions = [1, 2, 3, 4].map((at) => scene.hosted(`reader${at}`).session);
    for (const session of sessions) await scene.does(session, join('dev'));
    await scene.pass(1000);
    const answers: string[] = [];
    const read = (session: ChatSession) =>
      void session
        .sendQuery({ type: 'history', room: 'dev', before: 0, limit: 4 })
        .then(({ type }) => answers.push(type));
    return { scene, bob, answers, readAll: () => sessions.forEach(read) };
  }

  /** Drops the gateway's confirmations until the returned spy is restored. */
  function dropConfirmations() {
    const { send } = Upstream.prototype;
    return jest.spyOn(Upstream.prototype, 'send').mockImplementation(function (this: Upstream, item) {
      if (item.type !== 'confirm') send.call(this, item);
    });
  }

  test('while a page of history is unconfirmed, further pages wait, and posts and small queries do not', async () => {
    const { scene, bob, answers, readAll } = await readers();
    dropConfirmations();
    readAll();
    await scene.pass(500);
    await scene.does(bob.session, say('dev', 'in between'));
    expect(await scene.settled(bob.session.query('whois', { nick: 'ann' }))).toHaveLength(1);
    expect(answers).toEqual(['history']);
  });

  test('after confirmations were lost, the next heartbeat opens the window', async () => {
    const { scene, answers, readAll } = await readers();
    const dropping = dropConfirmations();
    readAll();
    await scene.pass(500);
    dropping.mockRestore();
    await scene.pass(defaultLimits().client.pingMs + 200);
    expect(answers).toEqual(Array(4).fill('history'));
  });

  test.each([
    ['its server dies', (scene: Scene) => scene.killItsServer()],
    ['batches to it are lost', (scene: Scene) => scene.whileDeaf(() => scene.pass(2000))],
  ])('the readers who wait for the window of a gateway are served after %s', async (_, fault) => {
    const { scene, answers, readAll } = await readers();
    const dropping = dropConfirmations();
    readAll();
    await scene.pass(500);
    const faulty = fault(scene);
    dropping.mockRestore();
    await faulty;
    await scene.pass(5000);
    expect(answers).toEqual(Array(4).fill('history'));
  });

  test('a gateway that has confirmed no mark yet is not waited for', async () => {
    dropConfirmations();
    const { scene, answers, readAll } = await readers();
    readAll();
    await scene.pass(500);
    expect(answers).toEqual(Array(4).fill('history'));
  });
});

describe('requests and responses that are too large', () => {
  const joinLink = (...rooms: string[]): Command => ({
    type: 'add-join-link',
    days: 1,
    uses: 1,
    rooms,
    code: '0'.repeat(32),
  });

  test.each([
    ['behind a gateway', (scene: Scene) => scene.hosted('cy').session, [/request of cy,/]],
    ['that is connected directly to a balancer', (scene: Scene) => scene.enter('cy', 1001), []],
  ])(
    'a client %s gets an error for an oversized command or query, and its session continues',
    async (_, enter, logged) => {
      const { scene, bob } = await annAndBob();
      const cy = enter(scene);
      await scene.does(cy, join('dev'));
      const nicks = Array.from({ length: 100 }, () => '語'.repeat(250));
      const refused = [
        cy.post(joinLink('a'.repeat(40_000), 'b'.repeat(40_000))),
        cy.post(joinLink('語'.repeat(13_000), '語'.repeat(13_000))),
        cy.sendQuery({ type: 'query', what: 'profiles', args: { nicks } }),
        cy.sendQuery({
          type: 'search',
          text: 'x',
          room: '',
          before: 0,
          limit: 1,
          filters: { from: 'a'.repeat(80_000) },
        }),
      ];
      expect(await scene.settled(Promise.all(refused))).toMatchObject(refused.map(() => ({ code: 'too-large' })));
      cy.watch(nicks);
      await scene.does(cy, say('dev', 'still here'));
      await scene.pass(10_000);
      expect([bob.texts(), typesOf(bob.events).includes('outage')]).toEqual([['still here'], false]);
      expect(scene.warnings).toEqual(logged.map((line) => expect.stringMatching(line)));
    },
  );

  test('commands that are each small enough, but too large together, are sent in several requests and not refused', async () => {
    const { scene, bob } = await annAndBob();
    const outcomes = Array.from({ length: 20 }, () => bob.session.post(joinLink('a'.repeat(10_000))));
    const codes = (await scene.settled(Promise.all(outcomes)))?.map((one) => one.type === 'error' && one.code);
    expect(codes).toHaveLength(20);
    expect(codes).not.toContain('too-large');
  });

  test('a client that was throttled for sending very long messages is reported as online again once those have been refused', async () => {
    const { scene, bob } = await annAndBob();
    const refused = Array.from({ length: 4 }, () => bob.session.post(say('nowhere', '@ann '.repeat(12_000))));
    await scene.settled(Promise.all(refused));
    const states = bob.events.flatMap((event) => (event.type === 'status' ? event.state : []));
    expect(states).toEqual(['slowed', 'online']);
  });

  test.each([
    ['too long', 'a'.repeat(66_000), 'bad-text'],
    // The encoder replaces half a surrogate pair with U+FFFD, so this command reaches the server, where bob is no admin.
    ['not valid Unicode', '\ud800', 'missing-role'],
  ])(
    'a command whose list of rooms has a name that is %s is refused, and does not block later commands',
    async (_, room, code) => {
      const { scene, bob } = await annAndBob();
      expect(await scene.settled(bob.session.post(joinLink(room)))).toMatchObject({ code });
      await scene.does(bob.session, say('dev', 'next'));
    },
  );

  test('whatever clients send, the gateway forwards no oversized frame to the balancer, and each error names the refused request', async () => {
    const { scene, bob } = await annAndBob();
    const channels = [scene.channel(), scene.channel(), scene.channel()];
    const sizes = fc.oneof(fc.nat(200_000), fc.integer({ min: MAX_SENT_BYTES - 2, max: MAX_SENT_BYTES + 1100 }));
    const sent = fc.array(fc.tuple(fc.constantFrom(...channels), sizes), { maxLength: 12 });
    const { encodeRequest } = createClientCodec(scene.cluster.config.cluster);
    const chunkOf = (id: number, bytes: number) => {
      const chunk = (length: number) =>
        encodeRequest({ type: 'chunk', id, file: '0'.repeat(32), index: 1, bytes: new Uint8Array(length) });
      return chunk(Math.max(0, 2 * bytes - chunk(bytes).length));
    };
    const check = fc.property(sent, async (requests) => {
      const expected = requests.map(([channel, bytes], at) => {
        const payload = chunkOf(at + 1, bytes);
        channel.send(payload);
        if (payload.length <= MAX_SENT_BYTES) return `${at + 1} not-open`;
        return `${payload.length > MAX_REQUEST_BYTES ? 0 : at + 1} too-large`;
      });
      await scene.pass(500);
      const errors = channels.flatMap(({ heard }) => heard.splice(0)).filter((one) => one.type === 'error');
      expect(errors.map(({ id, code }) => `${id} ${code}`).sort()).toEqual(expected.sort());
      expect(scene.largestFrameBytes).toBeLessThan(defaultLimits().clientIntake.frameBytes - 512);
    });
    await fc.assert(check, { seed: 1, numRuns: 40 });
    expect(typesOf(bob.events)).toEqual([]);
    expect(scene.warnings[0]).toMatch(/request of a client that has not signed in,/);
  });

  describe('from a server', () => {
    test('a query fails if its response is too large', async () => {
      const limits = defaultLimits();
      const { scene, ann, bob } = await annAndBob({
        ...limits,
        transport: { ...limits.transport, maxMessageBytes: 40_000 },
      });
      for (const letter of 'abc') await scene.does(ann, say('dev', letter.repeat(20_000)));
      const page = (limit: number) =>
        scene.settled(bob.session.sendQuery({ type: 'history', room: 'dev', before: 0, limit }));
      expect([await page(3), await page(1)]).toMatchObject([{ code: 'too-large' }, { type: 'history' }]);
      expect(scene.warnings[0]).toMatch(/message for bob,.*history/);
    });

    test('a client for which a batch of new events is too large fetches them in pages, and no other client is affected', async () => {
      const limits = defaultLimits();
      const transport = { ...limits.transport, maxMessageBytes: 20_000 };
      const server = { ...limits.server, pageEvents: 1 };
      const { scene, ann, bob } = await annAndBob({ ...limits, transport, server });
      const cy = scene.hosted('cy');
      await scene.does(cy.session, join('other'));
      await scene.pass(1000);
      cy.events.length = 0;
      const texts = [...'abc'].map((letter) => letter.repeat(10_000));
      await scene.does(ann, ...texts.map((text) => say('dev', text)));
      await scene.pass(5000);
      expect([bob.texts(), cy.events]).toEqual([texts, []]);
      expect(scene.warnings[0]).toMatch(/message for bob,.*deliver/);
    });
  });
});

describe('a gateway that stops', () => {
  test.each([
    ['with a single log entry', defaultLimits().chat.roundWork, ['group']],
    ['over several rounds if they are too many for one', 2048, ['group', 'sweep', 'sweep']],
  ])(
    'ends the sessions of its anonymous users, and leaves users with an account online (it does so %s)',
    async (_, roundWork, entries) => {
      const limits = defaultLimits();
      const { scene, ann } = await annAndBob({ ...limits, chat: { ...limits.chat, roundWork } });
      const crowd = Array.from({ length: 50 }, (_, at) => scene.hosted(`u${at}`, { visit: 'passer-by' }));
      await scene.settled(Promise.all(crowd.map(({ session }) => session.post(join('dev')))));
      await scene.pass(5000);
      expect(await scene.entriesOf(() => void scene.upstream.stop(), 5000)).toEqual(entries);
      const members = await scene.settled(ann.query('names', { room: 'dev' }));
      expect(members).toMatchObject(['ann', 'bob'].map((name) => ({ name, online: true })));
    },
  );

  test('ends the sessions of its anonymous users even if it is switching servers at that moment', async () => {
    const { scene, ann } = await annAndBob();
    await scene.does(scene.hosted('cy', { visit: 'passer-by' }).session, join('dev'));
    scene.killItsServer();
    await scene.until(() => scene.upstream.server === 0);
    await scene.settled(scene.upstream.stop().then(() => true));
    await scene.pass(1000);
    expect(await scene.settled(ann.query('names', { room: 'dev' }))).toHaveLength(2);
  });

  test('leaves no stale session that keeps a user online after they have logged in and out at another gateway', async () => {
    const { scene, ann } = await annAndBob();
    await scene.settled(scene.upstream.stop().then(() => true));
    const again = scene.hosted('bob', { signer: person(1) }, new VirtualGateway(scene.cluster, 'next'));
    await scene.settled(again.session.opened);
    await scene.settled(again.session.close().then(() => true));
    await scene.pass(100);
    expect(await scene.settled(ann.query('whois', { nick: 'bob' }))).toMatchObject([{ online: false }]);
  });
});
