/**
 * Runs the clients of two people under random faults: lost frames, lost commands, moves to another server, sessions that end, and balancer
 * restarts. Whatever happens, each post must be in the log once and be acknowledged, and no client may miss a message.
 */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { SessionEffect } from '../../../../src/client/session/effects';
import type { AckEvent, ClientEvent, ErrorEvent, MessageEvent, RoomEvent } from '../../../../src/client/session/events';
import { ClientSession } from '../../../../src/client/session/session';
import { type Random, randomInt, seededRandom } from '../../../../src/lib/prng';
import { person, personKey, salt } from '../../../support/people';
import { ModelCluster } from './model';
import { LIMITS } from './script';

const CODE = 'ABCD-EFGH';
const ROOMS = ['lobby', 'attic'];
/**
 * Alice has two interactive clients on one device, and a client with the option `onlyJoined` on another. Bob has one interactive client.
 */
const CLIENTS = [
  { nick: 'alice', device: 0, rooms: ['lobby'] },
  { nick: 'alice', device: 0, rooms: ROOMS },
  { nick: 'alice', device: 1, rooms: ['lobby'], code: CODE, onlyJoined: true },
  { nick: 'bob', device: 2, rooms: ROOMS },
];
const STEPS = 600;
/** How long a simulation waits for the cluster to become idle. This is far longer than the slowest retry takes. */
const QUIET_MS = 600_000;

interface World {
  readonly cluster: ModelCluster;
  readonly clients: readonly TestClient[];
  /** How many events the log kept when it was rolled back. */
  readonly copied: number;
}

class TestClient {
  readonly events: ClientEvent[] = [];
  readonly posted: string[] = [];
  private readonly session: ClientSession;
  readonly nick: string;
  readonly rooms: readonly string[];
  readonly onlyJoined: boolean;
  /** The client's rooms at the time of the rollback. */
  readonly enteredBefore = new Set<string>();

  constructor(
    readonly number: number,
    private readonly cluster: ModelCluster,
    random: Random,
  ) {
    const { device, ...options } = CLIENTS[number] as (typeof CLIENTS)[number];
    this.nick = options.nick;
    this.rooms = options.rooms;
    this.onlyJoined = options.onlyJoined === true;
    let salts = 0;
    const newSalt = () => {
      salts += 1;
      return salt(salts * CLIENTS.length + number);
    };
    this.session = new ClientSession({
      ...options,
      cluster: '',
      signer: person(device),
      device: `device ${device}`,
      newSalt,
      balancerKey: () => '',
      random,
      limits: { ...LIMITS, queue: 10_000 },
      history: number, // The number of earlier messages to request. It varies between clients, so that one of them requests none.
    });
    this.perform(this.session.onSocket('up', 0));
    this.perform(this.session.start(0));
    for (const room of this.rooms) this.perform(this.session.post({ type: 'join', room }, '', 0));
  }

  noteRooms(): void {
    for (const { nick, room, event } of this.eventsOf<RoomEvent>('room-event'))
      if (event === 'join' && nick === this.nick) this.enteredBefore.add(room);
  }

  get isDone(): boolean {
    return this.session.unconfirmed === 0 && this.session.unanswered === 0;
  }

  post(random: Random, now: number): void {
    for (let count = randomInt(random, 1, 4); count > 0; count -= 1) {
      const room = this.rooms[randomInt(random, 0, this.rooms.length)] as string;
      const id = `${this.number}/${this.posted.length + 1}`;
      this.posted.push(id);
      this.perform(this.session.post({ type: 'say', room, text: id, kind: 'message' }, id, now));
    }
    this.perform(this.session.flush(now));
  }

  hear(now: number): void {
    const heard = this.cluster.next(this.number);
    if (heard) this.perform(this.session.onFrame(heard.frame, heard.message, now));
  }

  tick(now: number): void {
    this.perform(this.session.tick(now));
  }

  socket(state: 'up' | 'down', now: number): void {
    this.perform(this.session.onSocket(state, now));
  }

  eventsOf<Event extends ClientEvent>(type: Event['type']): readonly Event[] {
    return this.events.filter((event): event is Event => event.type === type);
  }

  private perform(effects: readonly SessionEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'event') this.events.push(effect.event);
      else if (effect.type === 'send') this.cluster.send(this.number, effect);
    }
  }
}

/** Injects random faults, then runs until the cluster is idle. */
function run(seed: number, losses: number, { expires = false, isRolledBack = false } = {}): World {
  const random = seededRandom(seed);
  const cluster = new ModelCluster(CLIENTS.length, random);
  cluster.invite(personKey(0), 'alice', CODE);
  const clients = CLIENTS.map((_, number) => new TestClient(number, cluster, random));
  let now = 0;
  cluster.losses = losses;
  // Chooses the step at which the cluster is backed up, and the later step at which it is rolled back to that backup. The restored log
  // may grow past a client's old position before that client reconnects.
  const [copied, rollbackStep] = isRolledBack
    ? [randomInt(random, 0, STEPS / 2), randomInt(random, STEPS / 2, STEPS)]
    : [];
  let copy = cluster.copy();
  for (let step = 0; step < STEPS; step += 1) {
    if (step === copied) copy = cluster.copy();
    if (step === rollbackStep) {
      cluster.rollBack(copy);
      for (const each of clients) each.noteRooms();
    }
    const number = randomInt(random, 0, CLIENTS.length);
    const client = clients[number] as TestClient;
    now += randomInt(random, 0, 100);
    const dice = randomInt(random, 0, 1000);
    if (dice < 300) cluster.arrive(number);
    else if (dice < 600) client.hear(now);
    else if (dice < 800) cluster.commit();
    else if (dice < 900) client.post(random, now);
    else if (dice < 970) for (const each of clients) each.tick(now);
    else if (dice < 980) cluster.assign(number);
    else if (dice < 984) cluster.wait(number);
    else if (dice < 988) client.socket('down', now);
    else if (dice < 994) client.socket('up', now);
    else if (dice < 997) cluster.restartBalancer();
    else if (expires) cluster.expire(number);
  }
  cluster.losses = 0;
  for (const client of clients) client.socket('up', now);
  const end = now + QUIET_MS;
  for (; now < end && !(cluster.quiet && clients.every(({ isDone }) => isDone)); now += 100)
    settle(cluster, clients, now);
  // Runs for another minute: if the very last event was lost, a client notices that only after a timeout, as no later event reveals it.
  for (const rest = now + 60_000; now < rest; now += 100) settle(cluster, clients, now);
  return { cluster, clients, copied: copy.runs };
}

function settle(cluster: ModelCluster, clients: readonly TestClient[], now: number): void {
  clients.forEach((client, number) => {
    client.tick(now);
    for (let frames = 0; frames < 20; frames += 1) {
      cluster.arrive(number);
      cluster.commit();
      client.hear(now);
    }
  });
  cluster.serveAll();
  cluster.beat();
}

/** Checks that the client got each message once and in log order, and each room's messages without a gap from its join on. */
function checkTranscript(client: TestClient, { events, chat }: ModelCluster): void {
  const said = new Map(events.map((event) => [event.position, event]));
  let last = 0;
  const indexes = new Map<string, number>();
  for (const event of client.events) {
    if (event.type === 'room-event' && event.event === 'join' && event.nick === client.nick) {
      expect([event.room, event.index]).toEqual([event.room, indexes.get(event.room) ?? event.index]);
      indexes.set(event.room, event.index);
    }
    // The notice about a new device is a direct message, and this check covers only rooms.
    if (event.type !== 'message' || event.room === `@${client.nick}`) continue;
    const { room, index, position, text } = event;
    assert.deepEqual([room, index], [room, 1 + (indexes.get(room) ?? index - 1)]);
    indexes.set(room, index);
    if (!event.earlier) {
      assert.ok(position > last, `position ${position} came after ${last}`);
      last = position;
    }
    const original = said.get(position);
    assert.deepEqual([text, room, index], [original?.text, original?.room, original?.index]);
  }
  expect([...indexes]).toEqual(Array.from(indexes.keys(), (room) => [room, chat.roomsByKey.get(room)?.messages]));
  // A client without `onlyJoined` also shows the rooms that the person's other clients have joined.
  const rooms = [...indexes.keys()].filter((room) => client.onlyJoined || client.rooms.includes(room));
  expect(rooms.sort()).toEqual(client.rooms.toSorted());
}

test('each post is in the log once, in order and acknowledged, and no client misses a message', async () => {
  await fc.assert(
    fc.property(fc.integer(), fc.constantFrom(0, 5, 30), fc.boolean(), (seed, losses, expires) => {
      const { cluster, clients } = run(seed, losses, { expires });
      const said = cluster.events.filter(({ kind }) => kind === 'message');
      for (const client of clients) {
        expect(client.eventsOf<ErrorEvent>('error')).toEqual([]);
        const own = said.filter(({ text }) => text.startsWith(`${client.number}/`));
        expect(own.map(({ text }) => text)).toEqual(client.posted);
        const acks = client.eventsOf<AckEvent>('ack').toSorted((a, b) => a.position - b.position);
        expect(acks.map(({ id, position, seq }) => [id, position, seq])).toEqual(
          own.map(({ text, position, seq }) => [text, position, seq]),
        );
        checkTranscript(client, cluster);
      }
    }),
    // These seeds reproduce two past bugs. In one, all posts of an ended session were in the log, and later posts were never sent. In
    // the other, a session was opened twice.
    {
      numRuns: 15,
      examples: [
        [-1633623290, 5, true],
        [1429214705, 5, true],
      ],
    },
  );
});

test('after all servers are restored from an older copy, every client sees the messages posted since, and keeps working', async () => {
  await fc.assert(
    fc.property(fc.integer(), fc.constantFrom(0, 5), (seed, losses) => {
      const { cluster, clients, copied } = run(seed, losses, { isRolledBack: true });
      const since = cluster.events.slice(copied).filter(({ kind }) => kind === 'message');
      for (const client of clients) {
        const seen = new Set(client.eventsOf<MessageEvent>('message').map(placeOf));
        const rooms = [...(cluster.chat.people.get(personKey(client.nick === 'alice' ? 0 : 2))?.rooms.keys() ?? [])];
        // A room that the older copy lacks is not created again, because it may have been private.
        const errors = client.eventsOf<ErrorEvent>('error').map(({ message }) => message);
        const isReported = (room: string) => errors.some((text) => text.startsWith(`there is no #${room}`));
        expect(rooms).toEqual(expect.arrayContaining([...client.rooms].filter((room) => !isReported(room))));
        // A client is expected to get a room's messages only if it was in the room before the rollback, or else from its own join on.
        // If it was told that the older copy lacks the room, a later room with that name is another one.
        const isInLog = ({ room, position }: RoomEvent) =>
          cluster.events.some((one) => one.position === position && one.room === room && one.nick === client.nick);
        const own = client.eventsOf<RoomEvent>('room-event').filter((one) => one.nick === client.nick && isInLog(one));
        const isForIt = ({ room, position }: (typeof since)[number]) =>
          (client.enteredBefore.has(room) && !isReported(room)) ||
          own.some((join) => join.room === room && join.position < position);
        expect(since.filter((message) => isForIt(message) && !seen.has(placeOf(message)))).toEqual([]);
        const settled = [...client.eventsOf<AckEvent>('ack'), ...client.eventsOf<ErrorEvent>('error')];
        expect(new Set(settled.flatMap(({ id = '' }) => id || []))).toEqual(new Set(client.posted));
      }
    }),
    // These seeds reproduce past bugs in four situations:
    // - A client knew the outcomes of later posts, but not of earlier ones.
    // - A client sent a read marker from the old log to the restored log.
    // - The rollback happened before a client had read anything.
    // - A server's welcome message named a room whose join event came later.
    // With the last seed, somebody else creates a room with the name of one that the rollback has lost.
    {
      numRuns: 15,
      examples: [
        [1110552297, 5],
        [-3, 0],
        [13, 5],
        [268359774, 5],
        [-1930167231, 0],
        [4, 0],
      ],
    },
  );
});

function placeOf({ position, room, text }: Pick<MessageEvent, 'position' | 'room' | 'text'>): string {
  return `${position} ${room} ${text}`;
}
