/**
 * Checks that a server never sends an account a text or a name that the account may not read at that moment.
 *
 * Every text, and every name that can be hidden, is a unique marker called a secret. Random commands change rooms, people and bots.
 * After each command, the test writes new secrets, and every device that has ever signed in sends every request and every query.
 * The test searches everything that the server sends for secrets, and a small model decides which secrets each account may see.
 *
 * Requests, queries and commands are generated from their schemas, so new ones are covered automatically. Gateways are covered too,
 * because they build event streams, consumers, IRC and Slack's API from these same requests, in the session of each reader.
 */

import fc from 'fast-check';
import { type Command, GroupCommand } from '../../../src/chat/api/commands';
import { QUERIES, queryOf } from '../../../src/chat/api/queries';
import { MAX_FORMER_NAMES } from '../../../src/chat/state/rooms';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { idOfSecret } from '../../../src/chat/values/attachments';
import type { Schema } from '../../../src/lib/schema';
import { ClientRequest, type ServerMessage } from '../../../src/protocol/wire/client';
import { personKey } from '../../support/people';
import { alert } from '../chat/monitor';
import { queriesWith } from '../chat/queries';
import { subscribing, VAPID } from '../chat/subscribing';
import { code } from '../chat/world';
import { valuesOf } from '../lib/values';
import { offer, pollFor, reportOf } from '../on-call/outbox';
import { ServerHarness, say, UNLIMITED_QUERIES } from './harness';

/** The people who read. Ann is an admin, stays in all rooms, and posts the secrets. The member Mal has invited the member Ivy. */
const PEOPLE = ['ann', 'bea', 'mal', 'ivy'] as const;
const BOTS = ['helper', 'robot', 'alerts'] as const;
/**
 * Members who write secrets but never read. `neighbour` is in the first room, `leaver` has left both rooms, and `absentee` is offline.
 */
const WRITERS = ['neighbour', 'leaver', 'absentee'];
const GATEWAY = 99;
const SECRET = /secret\d+x/g;

interface Room {
  name: string;
  isPrivate: boolean;
  isDeleted: boolean;
  readonly members: Set<string>;
  /** All bots that have ever been added to this room. */
  readonly bots: Set<string>;
  readonly names: Set<string>;
  /** The ID of the latest file, and the latest text of the first message. */
  file: string;
  edited: string;
}

/** Decides whether an account may currently see a secret. */
type Rule = (nick: string) => boolean;

/** An independent model of who may read what. It is updated only from accepted commands, and never reads the server's state. */
class Model {
  readonly rooms: Room[] = [];
  /** The two initial rooms. They stay in this list even after they are deleted. */
  readonly firstRooms: Room[] = [];
  readonly admins = new Set(['ann']);
  readonly guests = new Set<string>();
  readonly owners = new Map<string, string>();
  /** For each removed person, the rooms that an account recovery would restore. */
  readonly removed = new Map<string, { room: Room; wasPrivate: boolean }[]>();
  readonly rules = new Map<string, Rule>();
  /** For each person, the room names that the person has been allowed to see at some time. */
  readonly known = new Map<string, Set<string>>(PEOPLE.map((nick) => [nick, new Set()]));

  mayRead(nick: string, room: Room): boolean {
    if (room.isDeleted) return false;
    const owner = this.owners.get(nick);
    if (owner === undefined)
      return !this.removed.has(nick) && ((!room.isPrivate && !this.guests.has(nick)) || room.members.has(nick));
    return nick !== 'alerts' && room.bots.has(nick) && (this.admins.has(owner) || this.mayRead(owner, room));
  }

  newSecret(rule: Rule): string {
    const secret = `secret${this.rules.size}x`;
    this.rules.set(secret, rule);
    return secret;
  }

  newText(room: Room): string {
    return this.newSecret((nick) => this.mayRead(nick, room));
  }

  /** Creates a secret room name. Admins may always see it, because the audit room shows the names of all rooms. */
  newName(room: Room): string {
    const name = this.newSecret((nick) => this.admins.has(nick) || this.mayRead(nick, room));
    room.names.add(name);
    return name;
  }

  /** Creates a secret username, display name, title or away text. `invitee` was added to the second room, but has not signed in. */
  newFactAbout(who: 'neighbour' | 'leaver' | 'absentee' | 'invitee'): string {
    const [first, second] = this.firstRooms as [Room, Room];
    const rules: Record<typeof who, Rule> = {
      neighbour: (nick) => !this.guests.has(nick) || this.mayRead(nick, first),
      leaver: (nick) => !this.guests.has(nick),
      absentee: (nick) => !this.guests.has(nick) && !this.owners.has(nick),
      invitee: (nick) => this.admins.has(nick) || this.mayRead(nick, second),
    };
    return this.newSecret((nick) => nick !== 'alerts' && !this.removed.has(nick) && rules[who](nick));
  }

  /** Returns whether an account was ever allowed to see this room name. A bot and its owner share their knowledge. */
  mayKnow(nick: string, secret: string): boolean {
    const owner = this.owners.get(nick) ?? nick;
    return this.known.get(owner)?.has(secret) === true;
  }

  /** Records the room names that each person may see now. An admin may see all of them, because an admin can join any room. */
  learn(): void {
    for (const [nick, known] of this.known) {
      for (const room of this.rooms) {
        if (this.admins.has(nick) || this.mayRead(nick, room)) for (const secret of room.names) known.add(secret);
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

/** A signed-in device. Its number identifies both its key and its assignment. */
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

/** Each action sends commands, and updates the model for those that are accepted. */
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
    const name = s.model.newName(room);
    return s.does('ann', { type: 'rename-room', room: room.name, name }) && Object.assign(room, { name });
  },
  recreate: (s, _, room) => {
    s.must('ann', { type: 'delete-room', room: room.name, confirmed: true });
    room.isDeleted = true;
    const next = s.createRoom(room.name, ['ann'], true);
    next.names.add(room.name);
    s.model.rules.set(room.name, (nick) => s.model.admins.has(nick) || s.model.mayRead(nick, next));
    s.model.rooms[s.model.rooms.indexOf(room)] = next;
  },
  role: (s, { person, on }) =>
    s.does('ann', { type: 'role', who: person, role: on ? 'admin' : 'member' }) && [
      s.model.admins[on ? 'add' : 'delete'](person),
      s.model.guests.delete(person),
    ],
  recover: (s, { person }) =>
    s.letsIn('ann', person, (code) => ({ type: 'recover', nick: person, code })) && s.model.recover(person),
  remove: (s, { person }) => s.does('ann', { type: 'remove-person', who: person, text: '' }) && s.model.remove(person),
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
  private numbers: readonly number[] = [];
  private readonly gateway: Device = { number: GATEWAY, nick: '', sent: 0 };
  /** For each error message, the secrets in the refused command. The error message is allowed to repeat those. */
  private readonly refused = new WeakMap<ServerMessage, readonly string[]>();
  private readonly nicks: Record<'leaver' | 'absentee' | 'invitee', string>;

  /** Creates two public rooms that contain all people and bots, except that the member Mal has left the first room. */
  constructor() {
    const { model, server } = this;
    server.assign(GATEWAY);
    server.open(GATEWAY, GATEWAY, '', { visit: 'reading' });
    this.sends(this.gateway, { type: 'send-pushes', vapid: VAPID, position: 0 });
    this.sends(this.gateway, offer('mail'));
    for (const nick of ['ann', 'bea', 'mal', ...WRITERS]) this.open(nick, '');
    this.letsIn('ann', 'ivy', (code) => ({ type: 'invite-person', nick: 'ivy', code }));
    const first = this.createRoom('first', [...PEOPLE, 'leaver', 'neighbour']);
    const second = this.createRoom('second', [...PEOPLE, 'leaver']);
    model.rooms.push(first, second);
    model.firstRooms.push(first, second);
    const leaver = model.newFactAbout('leaver');
    const absentee = model.newFactAbout('absentee');
    const invitee = model.newFactAbout('invitee');
    this.nicks = { leaver, absentee, invitee };
    this.must('ivy', { type: 'ignore', nick: 'leaver', on: true });
    for (const { name } of model.rooms) this.must('leaver', { type: 'leave', room: name, text: '' });
    this.must('leaver', { type: 'nick', nick: leaver });
    this.must('absentee', { type: 'nick', nick: absentee }, { type: 'close' });
    this.must(
      'ann',
      { type: 'invite-person', nick: invitee, code: code(invitee) },
      { type: 'add-to-room', room: second.name, nick: invitee },
    );
    for (const bot of BOTS) {
      const owner = bot === 'robot' ? 'bea' : 'mal';
      this.giveToken(owner, bot, first);
      if (this.does(owner, { type: 'invite-to-room', room: second.name, nick: bot })) second.bots.add(bot);
    }
    server.request(1, { ...queryOf('directory'), id: 1 });
    this.numbers = server
      .toldTo(1, 'answer')
      .flatMap((one) => (one.what === 'directory' ? one.rows.map(({ person }) => person) : []));
    ACTS.leave(this, { act: 'leave', person: 'mal', bot: 'helper', on: true }, first);
    this.checkUpdates();
  }

  /** Creates a room in which each member has posted a reply, requested a lock, and changed their room settings. */
  createRoom(name: string, members: readonly string[], isPrivate = false): Room {
    const lists = { members: new Set(members), bots: new Set<string>(), names: new Set<string>() };
    const room: Room = { name, isPrivate, isDeleted: false, ...lists, file: '', edited: '' };
    this.must(
      'ann',
      { type: 'join', room: name, create: true },
      { type: 'set-room-option', room: name, option: 'invite-only', on: isPrivate },
      say(this.model.newText(room), name),
      { type: 'pin', room: name, index: 1 },
    );
    for (const nick of members) {
      const text = this.model.newText(room);
      this.must(
        nick,
        { type: 'join', room: name },
        { type: 'say', room: name, text: `needle ${text}`, kind: 'message', target: 1 },
        { type: 'read', room: name, index: 1 },
        { type: 'level', room: name, level: 'all' },
        { type: 'favourite', room: name, on: true },
      );
      const lock = `lock-${this.model.rules.size}`;
      if (nick !== 'leaver')
        this.must(nick, { type: 'lock', name: lock, room: name, text, claim: '', leaseMs: 0, wait: true });
    }
    return room;
  }

  must(nick: string, ...commands: readonly Command[]): void {
    for (const command of commands)
      if (!this.does(nick, command)) throw new Error(`${command.type} was refused to ${nick}`);
  }

  /** Sends a command from the account's newest device. @returns whether the command was accepted */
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

  /**
   * Issues a token for a bot.
   * @param room the first room of a new or re-added bot. If it is omitted, the bot's token is renewed.
   */
  giveToken(owner: string, nick: string, room?: Room): void {
    const type = nick === 'alerts' ? 'add-webhook' : 'add-bot';
    if (!this.letsIn(owner, nick, (code) => ({ type, nick, room: room?.name ?? '', renew: !room, code }))) return;
    this.model.owners.set(nick, owner);
    room?.bots.add(nick);
  }

  /** Performs one step, writes new secrets, and checks the live updates that the server sends. */
  async take({ room, ...step }: Step): Promise<void> {
    const { model } = this;
    for (const device of this.devices) if (!WRITERS.includes(device.nick)) this.subscribe(device);
    this.check(this.server.told.splice(0));
    await ACTS[step.act](this, step, model.rooms[room] as Room);
    model.learn();
    for (const one of model.rooms) this.postSecrets(one);
    for (const who of ['neighbour', 'leaver'] as const) {
      const text = model.newFactAbout(who);
      this.must(who, { type: 'set-profile', who: '', name: text, title: text }, { type: 'away', text });
    }
    for (const who of ['absentee', 'invitee'] as const)
      this.must('ann', { type: 'set-profile', who: this.nicks[who], name: model.newFactAbout(who) });
    this.checkUpdates();
  }

  /** Sends every request from every device of these accounts. */
  async checkAnswers(nicks: readonly string[]): Promise<void> {
    const { server } = this;
    const requests = this.requests();
    for (const device of this.devices.filter(({ nick }) => nicks.includes(nick))) {
      // A device without a session gets the same error for every query, so it sends only the other requests.
      for (const request of this.hasSession(device) ? requests : requests.filter(({ type }) => type !== 'query')) {
        server.request(device.number, request);
        if (server.files.length > 0) await server.work();
        const told = server.told.splice(0);
        this.check(told, request);
        this.checkIsGiven(device, request, told);
      }
    }
    this.checkUpdates();
  }

  /** Sends every command that names a room, from an account that may not read the room. */
  async checkRefusals(nick: string, room: string): Promise<void> {
    for (const schema of GroupCommand.members.filter(({ type }) => type !== 'messages')) {
      const [sample] = await fc.sample(valuesOf(schema), { seed: 1, numRuns: 1 });
      if (!sample || !('room' in sample)) continue;
      const valid = { room, who: 'ann', nick: 'ann', name: 'name', text: 'text', index: 1, create: false };
      this.does(nick, { ...sample, ...valid } as unknown as Command);
      this.check(this.server.told.splice(0));
    }
  }

  /**
   * Subscribes a device to each room's member list, each account's profile, and some queries about the device's own account. The server
   * computes member lists and profiles once for all subscribers, so they could leak from one subscriber to another.
   */
  private subscribe({ number }: Device): void {
    const calls = [
      ...(['own-settings', 'levels', 'threads', 'rooms'] as const).map((what) => queryOf(what)),
      ...this.model.rooms.map(({ name: room }) => queryOf('names', { room })),
      ...this.numbers.map((nick) => queryOf('profile', { nick })),
    ];
    this.server.request(number, { type: 'sync', id: 1, subscriptions: calls.map((call) => ({ call, digest: 0 })) });
  }

  /** Waits for the batched presence, profile and typing updates, and checks them for leaked secrets. */
  private checkUpdates(): void {
    this.server.pass(600, 100);
    this.check(this.server.told.splice(0));
    this.server.effects.length = 0;
  }

  /** Acts as the gateway, and checks all push notifications and mails for leaked secrets. */
  async checkPushes(): Promise<void> {
    const { server, model, gateway } = this;
    for (let isDone = false; !isDone;) {
      server.request(GATEWAY, pollFor('web-push', 'mail'));
      await server.work();
      const { notifications = [], due = [] } = server.toldTo(GATEWAY, 'outbox').at(-1) ?? {};
      for (const notification of notifications) this.sends(gateway, { type: 'add-notification', ...notification });
      for (const one of due) {
        const { nick, messages, ended } = one;
        expect(secretsIn(messages).filter((secret) => !model.rules.get(secret)?.(nick))).toEqual([]);
        expect(secretsIn(ended).filter((secret) => !model.mayKnow(nick, secret))).toEqual([]);
        this.sends(gateway, reportOf(one));
      }
      isDone = notifications.length + due.length === 0;
    }
  }

  private postSecrets(room: Room): void {
    const { model } = this;
    const content = model.newText(room);
    const secret = code(content);
    room.file = idOfSecret(secret);
    this.does('ann', { type: 'upload', secret, room: room.name, bytes: content.length, previewBytes: 0 });
    this.server.request(1, { type: 'chunk', id: 1, file: room.file, index: 1, bytes: Buffer.from(content) });
    this.server.pass(10);
    room.edited = model.newText(room);
    this.must(
      'ann',
      { type: 'share', room: room.name, file: room.file, name: model.newText(room), text: '' },
      say(`@bea @mal @ivy needle ${model.newText(room)}`, room.name),
      { type: 'say', kind: 'urgent', room: room.name, text: `@bea @mal @ivy ${model.newText(room)}` },
      { ...alert({ key: model.newText(room), label: model.newText(room) }), room: room.name },
      { type: 'topic', room: room.name, text: model.newText(room) },
      { type: 'edit', room: room.name, index: 1, text: room.edited },
    );
    this.server.request(1, { type: 'typing', room: room.name, on: true });
  }

  /** Every request that a client can send in a session, about every room, and every query about every room and account. */
  private requests(): readonly ClientRequest[] {
    const { rooms } = this.model;
    const described = ClientRequest.members.filter(
      ({ type }) => !/^(greet|prelogin|open|login|submit|query|chunk|sync)$/.test(type),
    );
    const { leaver } = this.nicks;
    const given = { text: 'needle', index: 1, limit: 20, length: 100, watch: true, watched: ['neighbour', leaver] };
    const others = [...rooms, { name: '', file: idOfSecret(code('none')) }].flatMap(({ name: room, file }) =>
      described.map((one) => ({
        ...plainValueOf(one, { ...given, room, file }),
        type: one.type,
      })),
    );
    const names = ['', ...rooms.flatMap(({ name }) => [name, `#${name}`]), 'secret', 'neighbour', leaver];
    const queries = [...QUERIES.keys()].flatMap((what) => names.flatMap((name) => queriesWith(what, name)));
    const distinct = new Map([...others, ...queries].map((one) => [JSON.stringify(one), one]));
    return [...distinct.values()] as ClientRequest[];
  }

  private check(told: ServerHarness['told'], request?: ClientRequest): void {
    const { model, devices } = this;
    const roomNames = model.rooms.map(({ name }) => name);
    for (const { assignments, message } of told) {
      // An error message may repeat a name that the client itself has sent.
      const repeated = message.type === 'error' ? secretsIn(request) : (this.refused.get(message) ?? []);
      const given = message.type === 'sync' ? message.updates.map(({ added }) => added) : message;
      const secrets = secretsIn(given).filter((secret) => !repeated.includes(secret));
      for (const device of secrets.length > 0 ? devices.filter(({ number }) => assignments.includes(number)) : []) {
        const { nick } = device;
        const mayFind = (secret: string) => {
          // A webhook is told the name of its room.
          if (message.type === 'welcome' && nick === 'alerts') return roomNames.includes(secret);
          // The event that removes a person from a room may contain a room name that the person already knew.
          const isKnownName = (message.type === 'deliver' || message.type === 'page') && model.mayKnow(nick, secret);
          return this.isCurrent(device) && (isKnownName || model.rules.get(secret)?.(nick));
        };
        const leaked = secrets.filter((secret) => !mayFind(secret));
        if (leaked.length > 0)
          throw new Error(`${nick} has read ${leaked} in ${'what' in message ? message.what : message.type}`);
      }
    }
  }

  /** Checks that the server withholds nothing: people get the history of each room they may read, and a replay of their own rooms. */
  private checkIsGiven(device: Device, request: ClientRequest, told: ServerHarness['told']): void {
    const { nick } = device;
    if (this.model.owners.has(nick) || !this.isCurrent(device)) return;
    for (const room of this.model.rooms.filter((one) => this.model.mayRead(nick, one))) {
      const isDue =
        request.type === 'read' ? room.members.has(nick) : request.type === 'history' && request.room === room.name;
      if (isDue) expect(secretsIn(told)).toContain(room.edited);
    }
  }

  private isCurrent(device: Device): boolean {
    return device === this.devices.findLast(({ nick }) => nick === device.nick);
  }

  private hasSession({ number }: Device): boolean {
    this.server.request(number, { type: 'history', id: 1, room: '', before: 0, limit: 1 });
    return !this.server.toldTo(number, 'error').some(({ code }) => code === 'not-open');
  }

  private open(nick: string, secret: string): void {
    const { server, devices } = this;
    const device = { number: devices.length + 1, nick, sent: 0 };
    // Checks for leaks in what the server has sent so far, while the devices that received it are still the account's current ones.
    this.check(server.told.splice(0));
    devices.push(device);
    server.assign(device.number);
    server.open(device.number, device.number, nick, { code: secret });
    server.pass(20);
    if (WRITERS.includes(nick)) return;
    server.request(device.number, { type: 'read', after: server.core.status().position });
    this.subscribe(device);
    this.sends(device, subscribing(nick));
    if (this.sends(device, { type: 'set-mailbox', email: 'somebody@example.org' })) {
      server.request(GATEWAY, pollFor('mail'));
      const letter = server.toldTo(GATEWAY, 'outbox').at(-1)?.due.at(-1);
      this.sends(this.gateway, { type: 'mail-code', id: letter?.id ?? 0, hash: code('mailed') });
      this.sends(device, { type: 'confirm-mailbox', code: 'mailed' });
    }
    // For an account with an event consumer, the server remembers which rooms the account has left, so that it can replay their events.
    // That is one more way in which data could leak, so each account gets a consumer.
    this.sends(device, { type: 'add-consumer', name: 'main' });
  }

  private sends(device: Device, command: Command): boolean {
    const { server } = this;
    const from = server.told.length;
    device.sent += 1;
    server.submit(device.number, device.number, device.sent, [command], device.sent - 1);
    server.pass(20);
    const isRefusal = ({ type }: ServerMessage) => type === 'failed' || type === 'error';
    const refusal = server.told
      .slice(from)
      .find(({ assignments, message }) => assignments.includes(device.number) && isRefusal(message));
    if (refusal) this.refused.set(refusal.message, secretsIn(command));
    return !refusal;
  }
}

/** Builds a record in which the given fields are set, and all other fields have their empty values. */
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

/** These actions revoke or renew tokens. They are chosen more often, because a leak needs several of them in the right order. */
const FREQUENT = (['privacy', 'recover', 'renew'] as const).flatMap((act) => new Array<Step['act']>(5).fill(act));
const step: fc.Arbitrary<Step> = fc.record({
  act: fc.noBias(fc.constantFrom(...(Object.keys(ACTS) as Step['act'][]), ...FREQUENT)),
  person: fc.noBias(fc.constantFrom('mal', 'mal', 'bea', 'ivy')),
  bot: fc.noBias(fc.constantFrom('helper', ...BOTS)),
  room: fc.noBias(fc.constantFrom(0, 0, 1)),
  on: fc.noBias(fc.constantFrom(true, true, false)),
});

test('after any sequence of changes to rooms, people and bots, every kind of request gives each account only what it may read', async () => {
  const property = fc.property(fc.noBias(fc.array(step, { maxLength: 24, size: 'max' })), async (steps) => {
    const scene = new Scene();
    for (const one of steps) {
      await scene.take(one);
      await scene.checkAnswers(['bea', 'mal', 'ivy', ...BOTS]);
    }
    await scene.checkPushes();
  });
  await fc.assert(property, { numRuns: 5 });
});

test.each<[string, Step['person'] | Step['bot'], Step['act'][]]>([
  ['a member who was kicked from a private room', 'ivy', ['privacy', 'kick']],
  ['a member who left a room that then became private', 'ivy', ['leave', 'privacy']],
  ['a member who left a public room and then became a guest', 'ivy', ['leave', 'makeGuest']],
  ['a guest who was kicked from a public room', 'ivy', ['makeGuest', 'kick', 'join']],
  ['a member of a deleted room whose name was reused', 'ivy', ['recreate']],
  ['a member who was recovered after their room became private', 'ivy', ['remove', 'privacy', 'recover']],
  [
    'a kicked member whose room was renamed many times',
    'ivy',
    ['privacy', 'kick', ...new Array(MAX_FORMER_NAMES + 1).fill('rename')],
  ],
  ['a bot whose owner lost access', 'helper', ['push', 'privacy']],
  ['a bot that got a new token after its owner lost access', 'helper', ['recover', 'privacy', 'rename', 'renew']],
])("a private room's texts, later names and hidden people are not revealed to %s", async (_, nick, acts) => {
  const scene = new Scene();
  const person = nick === 'ivy' ? nick : 'mal';
  for (const act of [...acts, 'rename'] as const) await scene.take({ act, person, bot: 'helper', room: 0, on: true });
  expect(scene.model.rooms.map((room) => scene.model.mayRead(nick, room))).toEqual([false, true]);
  await scene.checkAnswers([nick]);
  await scene.checkPushes();
  await scene.checkRefusals(nick, 'first');
});
