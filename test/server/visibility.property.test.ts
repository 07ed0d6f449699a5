/**
 * Nobody reads what they may not. Random commands change rooms, people and bots. After each, a new secret is posted in every room,
 * and every device that ever got in tries every request and every query. A small model says which secrets it may find.
 *
 * The requests come from the protocol's description and the queries from those of the features, so a new one is covered by itself.
 * Threads, the inbox, event streams, consumers and IRC are made of these requests.
 */
import fc from 'fast-check';
import { OPEN_TO_ALL } from '../../src/chat/access';
import { idOfSecret } from '../../src/chat/attachments';
import type { Command } from '../../src/chat/commands';
import { QUERIES } from '../../src/chat/queries';
import type { Schema } from '../../src/lib/schema';
import { ClientRequest, type ServerMessage } from '../../src/protocol/wire/client';
import { subscribing, VAPID } from '../chat/subscribing';
import { code } from '../chat/world';
import { personKey } from '../people';
import { ServerHarness, say, UNLIMITED_QUERIES } from './harness';

/** Ann is an admin, stays in all rooms, and posts the secrets. Mal has invited Ivy. */
const PEOPLE = ['ann', 'bea', 'mal', 'ivy'] as const;
const BOTS = ['helper', 'robot', 'alerts'] as const;
const GATEWAY = 99;
const SECRET = /secret\d+x/g;

interface Room {
  name: string;
  isPrivate: boolean;
  readonly members: Set<string>;
  /** The bots that were ever added. */
  readonly bots: Set<string>;
  /** Its messages, topics, files and names. */
  readonly secrets: Set<string>;
  file: string;
}

/** Who may read what. It learns only from commands that were carried out, and never looks at the server's state. */
class Model {
  readonly rooms: Room[] = [];
  readonly admins = new Set(['ann']);
  readonly guests = new Set<string>();
  readonly owners = new Map<string, string>();
  /** The rooms that a recovery gives back to somebody who was removed. */
  readonly removed = new Map<string, { room: Room; wasPrivate: boolean }[]>();
  /** What each person has been allowed to read at some time. */
  readonly known = new Map<string, Set<string>>(PEOPLE.map((nick) => [nick, new Set()]));

  mayRead(nick: string, room: Room): boolean {
    const owner = this.owners.get(nick);
    if (owner === undefined)
      return !this.removed.has(nick) && ((!room.isPrivate && !this.guests.has(nick)) || room.members.has(nick));
    return nick !== 'alerts' && room.bots.has(nick) && (this.admins.has(owner) || this.mayRead(owner, room));
  }

  /** Whoever owns a bot learns what it reads. */
  mayKnow(nick: string, secret: string): boolean {
    const owner = this.owners.get(nick) ?? nick;
    return this.known.get(owner)?.has(secret) === true;
  }

  /** An admin may know everything, as they may join any room. */
  learn(): void {
    for (const [nick, known] of this.known) {
      for (const room of this.rooms) {
        if (this.admins.has(nick) || this.mayRead(nick, room)) for (const secret of room.secrets) known.add(secret);
      }
    }
  }

  remove(nick: string): void {
    if (this.removed.has(nick)) return;
    const rooms = this.rooms.filter(({ members }) => members.delete(nick));
    this.removed.set(
      nick,
      rooms.map((room) => ({ room, wasPrivate: room.isPrivate })),
    );
    this.admins.delete(nick);
  }

  recover(nick: string): void {
    for (const { room, wasPrivate } of this.removed.get(nick) ?? [])
      if (wasPrivate || !room.isPrivate) room.members.add(nick);
    this.removed.delete(nick);
  }
}

/** A session. Its number is that of its key and of its assignment. */
interface Device {
  readonly number: number;
  readonly nick: string;
  sent: number;
}

interface Step {
  readonly act: keyof typeof ACTS;
  readonly person: (typeof PEOPLE)[number];
  readonly bot: (typeof BOTS)[number];
  readonly room: number;
  readonly on: boolean;
}
type Act = (scene: Scene, step: Omit<Step, 'room'>, room: Room) => unknown;

/** Each sends commands, and tells the model about those that are carried out. */
const ACTS = {
  join: (s, { person }, room) => s.does(person, { type: 'join', room: room.name }) && room.members.add(person),
  leave: (s, { person }, room) =>
    s.does(person, { type: 'leave', room: room.name, text: '' }) && room.members.delete(person),
  kick: (s, { person }, room) =>
    s.does('ann', { type: 'kick', room: room.name, who: person, text: '' }) && room.members.delete(person),
  invite: (s, { person }, room) =>
    s.does('ann', { type: 'invite-to-room', room: room.name, nick: person }) &&
    (s.model.guests.has(person) ? room.members.add(person) : s.model.known.get(person)?.add(room.name)),
  add: (s, { person }, room) =>
    s.does('ann', { type: 'add-to-room', room: room.name, nick: person }) && room.members.add(person),
  makeGuest: (s, { person }) =>
    s.does('ann', { type: 'make-guest', who: person, until: 0 }) && s.model.guests.add(person),
  privacy: (s, { on }, room) =>
    s.does('ann', { type: 'set-room-option', room: room.name, option: 'invite-only', on }) &&
    Object.assign(room, { isPrivate: on }),
  rename: (s, _, room) => {
    const name = s.newSecret(room);
    return s.does('ann', { type: 'rename-room', room: room.name, name }) && Object.assign(room, { name });
  },
  role: (s, { person, on }) =>
    s.does('ann', { type: 'role', who: person, role: on ? 'admin' : 'member' }) && [
      s.model.admins[on ? 'add' : 'delete'](person),
      s.model.guests.delete(person),
    ],
  recover: (s, { person }) =>
    s.letsIn('ann', person, (code) => ({ type: 'recover', nick: person, code })) && s.model.recover(person),
  remove: (s, { person }) => s.does('ann', { type: 'remove-person', who: person, text: '' }) && s.model.remove(person),
  removeWithInvitees: (s, { person }) => {
    if (!s.does('ann', { type: 'remove-with-invitees', who: person, text: '', confirmed: true })) return;
    if (person === 'mal' && !s.model.admins.has('ivy')) s.model.remove('ivy');
    s.model.remove(person);
  },
  addBot: (s, { bot }, room) => s.giveToken(s.model.owners.get(bot) as string, bot, room),
  renew: (s, { bot }) => s.giveToken(s.model.owners.get(bot) as string, bot),
  renewOther: (s, { person, bot }) => s.giveToken(person, bot),
  takeOver: (s, { person, bot }) =>
    s.does(person, { type: 'take-over-bot', nick: bot }) && s.model.owners.set(bot, person),
  addToRoom: (s, { person, bot }, room) =>
    s.does(person, { type: 'invite-to-room', room: room.name, nick: bot }) && room.bots.add(bot),
  removeBot: (s, { person, bot }) => s.does(person, { type: 'remove-bot', nick: bot }),
  push: (s) => s.checkPushes(),
} satisfies Record<string, Act>;

class Scene {
  readonly model = new Model();
  private readonly server = new ServerHarness({ ...UNLIMITED_QUERIES, queriesOfClient: 1000 }, undefined, {
    ...OPEN_TO_ALL,
    firstAdmin: personKey(1),
    gatewayKey: personKey(GATEWAY),
  });
  private readonly devices: Device[] = [];
  private readonly gateway: Device = { number: GATEWAY, nick: '', sent: 0 };
  private made = 0;

  /** Two public rooms with everybody and all bots in them. Mal has left the first. */
  constructor() {
    const { model, server } = this;
    server.assign(GATEWAY);
    server.open(GATEWAY, GATEWAY, '', { visit: 'reading' });
    this.sends(this.gateway, { type: 'send-pushes', vapid: VAPID, position: 0 });
    for (const nick of ['ann', 'bea', 'mal']) this.open(nick, '');
    this.letsIn('mal', 'ivy', (code) => ({ type: 'invite-person', nick: 'ivy', code }));
    for (const name of ['first', 'second']) {
      const room: Room = {
        name,
        isPrivate: false,
        members: new Set(PEOPLE),
        bots: new Set(),
        secrets: new Set(),
        file: '',
      };
      model.rooms.push(room);
      for (const nick of PEOPLE) this.does(nick, { type: 'join', room: name });
    }
    const [first, second] = model.rooms as [Room, Room];
    for (const bot of BOTS) {
      const owner = bot === 'robot' ? 'bea' : 'mal';
      this.giveToken(owner, bot, first);
      if (this.does(owner, { type: 'invite-to-room', room: second.name, nick: bot })) second.bots.add(bot);
    }
    ACTS.leave(this, { act: 'leave', person: 'mal', bot: 'helper', on: true }, first);
  }

  /** @returns whether the latest device of this account had the command carried out */
  does(nick: string, command: Command): boolean {
    return this.sends(this.devices.findLast((one) => one.nick === nick) as Device, command);
  }

  /** Sends a command with a new code, and opens a session with that code. */
  letsIn(by: string, nick: string, commandWith: (hash: string) => Command): boolean {
    const secret = `code ${this.devices.length}`;
    if (!this.does(by, commandWith(code(secret)))) return false;
    this.open(nick, secret);
    return true;
  }

  /** @param room in which a bot starts that is new or was removed; without it, the bot is renewed */
  giveToken(owner: string, nick: string, room?: Room): void {
    const type = nick === 'alerts' ? 'add-webhook' : 'add-bot';
    if (!this.letsIn(owner, nick, (code) => ({ type, nick, room: room?.name ?? '', renew: !room, code }))) return;
    this.model.owners.set(nick, owner);
    room?.bots.add(nick);
  }

  newSecret(room: Room): string {
    this.made += 1;
    room.secrets.add(`secret${this.made}x`);
    return `secret${this.made}x`;
  }

  async take({ room, ...step }: Step): Promise<void> {
    const { model, server } = this;
    await ACTS[step.act](this, step, model.rooms[room] as Room);
    model.learn();
    for (const one of model.rooms) this.postSecrets(one);
    model.learn();
    this.check(server.told.splice(0), '');
    const requests = this.requests();
    for (const device of this.devices) {
      const { number } = device;
      // Without a session all queries get the same refusal, so the requests are enough.
      for (const request of this.hasSession(device) ? requests : requests.filter(({ type }) => type !== 'query')) {
        server.request(number, request);
        if (server.files.length > 0) await server.work();
        const told = server.told.splice(0);
        this.check(told, 'name' in request ? request.name : 'room' in request ? request.room : '');
        if (request.type === 'history') this.checkIsGiven(number, request.room, told);
      }
    }
    server.effects.length = 0;
  }

  /** Does what the gateway that sends pushes does. */
  async checkPushes(): Promise<void> {
    const { server, model, gateway } = this;
    for (let isDone = false; !isDone; ) {
      server.request(GATEWAY, { type: 'pushes', id: 1, after: 0, busy: new Uint8Array() });
      await server.work();
      const { notifications = [], pushes = [] } = server.toldTo(GATEWAY, 'pushes').at(-1) ?? {};
      for (const notification of notifications) this.sends(gateway, { type: 'add-notification', ...notification });
      for (const { subscription, nick, message, ended } of pushes) {
        const isOpen = (secret: string) =>
          model.rooms.some((room) => room.secrets.has(secret) && model.mayRead(nick, room));
        expect(secretsIn(message).filter((secret) => !isOpen(secret))).toEqual([]);
        expect(secretsIn(ended).filter((secret) => !model.mayKnow(nick, secret))).toEqual([]);
        const positions = { shown: message[0]?.position ?? 0, ended: ended.map(({ position }) => position) };
        this.sends(gateway, { type: 'pushed', subscription, result: 'done', ...positions });
      }
      isDone = notifications.length + pushes.length === 0;
    }
  }

  private postSecrets(room: Room): void {
    const content = this.newSecret(room);
    const secret = code(content);
    room.file = idOfSecret(secret);
    this.does('ann', { type: 'upload', secret, room: room.name, bytes: content.length, previewBytes: 0 });
    this.server.request(1, { type: 'chunk', id: 1, file: room.file, index: 1, bytes: Buffer.from(content) });
    this.server.pass(10);
    const commands: Command[] = [
      { type: 'share', room: room.name, file: room.file, name: this.newSecret(room), text: '' },
      say(`bea mal ivy needle ${this.newSecret(room)}`, room.name),
      { type: 'topic', room: room.name, text: this.newSecret(room) },
      { type: 'pin', room: room.name, index: 1 },
    ];
    for (const command of commands) expect(this.does('ann', command)).toBe(true);
  }

  /** Every request that a client can send in a session, about every room, and every query about every room and account. */
  private requests(): readonly ClientRequest[] {
    const { rooms } = this.model;
    const described = ClientRequest.members.filter(({ type }) => !/^(greet|open|submit|query|chunk)$/.test(type));
    const others = [...rooms, { name: '', file: idOfSecret(code('none')) }].flatMap(({ name: room, file }) =>
      described.map((one) => ({
        ...plainValueOf(one, { room, file, text: 'needle', limit: 4, length: 100 }),
        type: one.type,
      })),
    );
    const names = ['', ...rooms.map(({ name }) => name), 'secret', 'ann', 'mal', 'helper'];
    const queries = [...QUERIES.keys()].flatMap((what) => names.map((name) => ({ type: 'query', id: 1, what, name })));
    const distinct = new Map(others.map((one) => [JSON.stringify(one), one]));
    return [...distinct.values(), ...queries] as ClientRequest[];
  }

  /** What is delivered or replayed may be from when its reader was in the room. Everything else needs the right to read it now. */
  private check(told: ServerHarness['told'], requested: string): void {
    const { model, devices } = this;
    for (const { assignments, message } of told) {
      // A refusal may repeat the name that was asked for.
      const repeated =
        message.type === 'failed' ? model.rooms.map(({ name }) => name) : message.type === 'error' ? [requested] : [];
      const secrets = secretsIn(message).filter((secret) => !repeated.includes(secret));
      for (const device of secrets.length > 0 ? devices.filter(({ number }) => assignments.includes(number)) : []) {
        const { nick } = device;
        const isCurrent = device === devices.findLast((one) => one.nick === nick);
        const isPast = message.type === 'deliver' || message.type === 'page';
        const mayFind = (secret: string, room = model.rooms.find((one) => one.secrets.has(secret)) as Room) => {
          // A webhook is told the name of its room.
          if (message.type === 'welcome' && nick === 'alerts') return secret === room.name;
          return isCurrent && (isPast ? model.mayKnow(nick, secret) : model.mayRead(nick, room));
        };
        const leaked = secrets.filter((secret) => !mayFind(secret));
        if (leaked.length > 0) throw new Error(`${nick} has read ${leaked} in a message of the type ${message.type}`);
      }
    }
  }

  /** The model is not too generous either: people get the history of all rooms that it allows. */
  private checkIsGiven(number: number, name: string, told: ServerHarness['told']): void {
    const { model, devices } = this;
    const room = model.rooms.find((one) => one.name === name);
    const nick = PEOPLE.find((one) => devices.findLast((device) => device.nick === one)?.number === number);
    if (!room || !nick) return;
    const isGiven = told.some(({ message }) => message.type === 'history' && secretsIn(message).length > 0);
    expect([nick, name, isGiven]).toEqual([nick, name, model.mayRead(nick, room)]);
  }

  private hasSession({ number }: Device): boolean {
    this.server.request(number, { type: 'history', id: 1, room: '', before: 0, limit: 1 });
    return !this.server.toldTo(number, 'error').some(({ code }) => code === 'not-open');
  }

  private open(nick: string, secret: string): void {
    const { server, devices } = this;
    const device = { number: devices.length + 1, nick, sent: 0 };
    // What earlier devices have got so far is judged while they are still current.
    this.check(server.told.splice(0), '');
    devices.push(device);
    server.assign(device.number);
    server.open(device.number, device.number, nick, { code: secret });
    server.pass(20);
    server.request(device.number, { type: 'read', after: server.core.status().position });
    this.sends(device, subscribing(nick));
    // A consumer keeps an account's past memberships, so that it can replay them.
    this.sends(device, { type: 'add-consumer', name: 'main' });
  }

  private sends(device: Device, command: Command): boolean {
    const { server } = this;
    const from = server.told.length;
    device.sent += 1;
    server.submit(device.number, device.number, device.sent, [command], device.sent - 1);
    server.pass(20);
    const isRefusal = ({ type }: ServerMessage) => type === 'failed' || type === 'error';
    return !server.told
      .slice(from)
      .some(({ assignments, message }) => assignments.includes(device.number) && isRefusal(message));
  }
}

/** The emptiest value of a record, except for the fields that are given. */
function plainValueOf({ holds }: Schema<unknown>, given: Readonly<Record<string, unknown>>): object {
  const EMPTY: Readonly<Record<string, unknown>> = {
    count: 0,
    text: '',
    flag: false,
    bytes: new Uint8Array(),
    list: [],
  };
  if (holds.kind !== 'record') throw new Error(`a request is a ${holds.kind}`);
  return Object.fromEntries(
    Object.entries(holds.fields).map(([name, one]) => [name, given[name] ?? EMPTY[one.holds.kind]]),
  );
}

function secretsIn(value: unknown, found: string[] = []): readonly string[] {
  if (typeof value === 'string') found.push(...(value.match(SECRET) ?? []));
  else if (ArrayBuffer.isView(value)) secretsIn(Buffer.from(value as Uint8Array).toString(), found);
  else if (typeof value === 'object' && value !== null) for (const one of Object.values(value)) secretsIn(one, found);
  return found;
}

/** What ends and renews tokens comes more often, as leaks need several such steps in the right order. */
const FREQUENT = (['privacy', 'recover', 'renew'] as const).flatMap((act) => new Array<Step['act']>(5).fill(act));
const step: fc.Arbitrary<Step> = fc.record({
  act: fc.noBias(fc.constantFrom(...(Object.keys(ACTS) as Step['act'][]), ...FREQUENT)),
  person: fc.noBias(fc.constantFrom('mal', 'mal', 'bea', 'ivy')),
  bot: fc.noBias(fc.constantFrom('helper', ...BOTS)),
  room: fc.noBias(fc.constantFrom(0, 0, 1)),
  on: fc.noBias(fc.constantFrom(true, true, false)),
});

test('whatever happens to rooms, people and bots, every read path gives each account only what it may read', async () => {
  const property = fc.asyncProperty(fc.noBias(fc.array(step, { maxLength: 24, size: 'max' })), async (steps) => {
    const scene = new Scene();
    for (const one of steps) await scene.take(one);
    await scene.checkPushes();
  });
  await fc.assert(property, { numRuns: 5 });
});

test('a guest reads a public room only while they are in it', async () => {
  const scene = new Scene();
  for (const act of ['makeGuest', 'kick', 'join', 'push', 'add'] as const)
    await scene.take({ act, person: 'ivy', bot: 'helper', room: 0, on: true });
  expect([...scene.model.guests]).toEqual(['ivy']);
});

test('a bot whose token had ended does not replay what was said after its room became private', async () => {
  const scene = new Scene();
  for (const act of ['recover', 'privacy', 'renew'] as const)
    await scene.take({ act, person: 'mal', bot: 'helper', room: 0, on: true });
});
