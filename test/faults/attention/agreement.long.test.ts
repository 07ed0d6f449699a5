/**
 * Tests unread counts, the inbox and pushes. Three people chat at random on a simulated cluster, and one of them is "the reader". The
 * servers, the reader's open clients and the pushes that the reader gets must all agree with the reference model in model.ts.
 */

import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import type { ChatSession } from '../../../src/client/session/chat-session';
import { listsOf } from '../../../src/client/session/inbox';
import { noEffects } from '../../../src/ui/effects';
import { inboxCount } from '../../../src/ui/inbox';
import { scrollToEnd } from '../../../src/ui/messages';
import { flushReadMarkers, jumpToLatest, markEverythingRead } from '../../../src/ui/read-markers';
import { changeCurrent, findRoom, showRoom } from '../../../src/ui/rooms';
import { inThread, openThread } from '../../../src/ui/thread';
import { subscribing } from '../../unit/chat/subscribing';
import { planOf } from '../simulator/plan';
import { PushRun } from '../simulator/push-run';
import { Device, IDLE_ROOM } from './device';
import { type Content, type Message, ModelRoom, READER } from './model';

const FIRST_KEY = 9300;
/** The person who shares a direct conversation with the reader, and who creates the rooms. */
const PARTNER = 1;

/** Sample message texts for each kind of content. "NICK" is replaced by the nick of the person under test. */
const TEXTS: Record<Content, readonly string[]> = {
  plain: ['hello'],
  decoy: ['it NICK rain', '`@NICK`', '> @NICK', 'https://example.org/@NICK', 'ops@NICK.org', 'deployment'],
  mention: ['hi @NICK', 'NICK: hi', '**@NICK**', '请@NICK看'],
  keyword: ['Deploy now'],
  channel: ['@channel', 'hey @everyone'],
};

const WEIGHTS = {
  post: 8,
  reply: 10,
  edit: 4,
  delete: 2,
  rename: 1,
  nick: 1,
  level: 2,
  ignore: 1,
  follow: 2,
  read: 1,
  'read-thread': 1,
  'mark-unread': 3,
  settle: 2,
  react: 2,
  later: 2,
  'view-room': 1,
  'view-thread': 1,
  'read-all': 1,
  failover: 1,
  'fresh-device': 1,
};

const step = fc.record({
  type: fc.constantFrom(
    ...Object.entries(WEIGHTS).flatMap(([type, weight]) => Array<keyof typeof WEIGHTS>(weight).fill(type as never)),
  ),
  by: fc.constantFrom(PARTNER, 2, READER),
  place: fc.constantFrom(0, 0, 0, 1, 2, 2),
  content: fc.constantFrom(...(Object.keys(TEXTS) as Content[])),
  choice: fc.nat(59),
  on: fc.boolean(),
  /** Whether to compare the clients with the model after this step. If not, the next step begins while they are still catching up. */
  compares: fc.boolean(),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

const pick = <Item>(items: readonly Item[], choice: number) => items[choice % items.length] as Item;

class Scenario {
  readonly run = new PushRun(1, planOf(1, { servers: 3, kinds: [] }));
  private readonly nicks = ['will', 'ann', 'bob'];
  private readonly roomNames = ['dev', 'ops'];
  private readonly ignored = new Set<number>();
  private readonly rooms = [false, false, true].map((isDirect) => new ModelRoom(isDirect, this.ignored));
  private readonly sessions: ChatSession[] = this.nicks.map((nick, at) => this.run.enter(nick, FIRST_KEY + at));
  private devices: Device[] = [];
  /** The number of the current step. It is appended to each posted text, so that a push can be traced to the step that caused it. */
  private steps = 0;
  private readonly pushes: number[] = [];

  async start(): Promise<void> {
    this.run.startGateway(0);
    for (const by of [PARTNER, 2, READER])
      for (const room of this.roomNames) await this.send(by, { type: 'join', room });
    while ((await this.run.settled(pick(this.sessions, READER).query('push')))?.length === 0);
    await this.send(READER, subscribing('phone', { form: 'web' }));
    await this.send(READER, { type: 'keyword', text: 'deploy', on: true });
    this.devices = [new Device(this.run, FIRST_KEY, 'terminal'), new Device(this.run, FIRST_KEY, 'web')];
  }

  async perform(step: Step): Promise<void> {
    this.steps += 1;
    const existing = pick(this.rooms, step.place).messages.filter(({ isDeleted }) => !isDeleted);
    await this.change(step);
    if (existing.length > 0) await this.changeMessage(step, pick(existing, step.choice));
    await this.run.until(() => this.pushed().length >= this.pushes.length);
    if (step.compares) await this.compare();
  }

  private async change(step: Step): Promise<void> {
    const { type, by, place, choice, on } = step;
    const model = pick(this.rooms, place);
    const room = this.nameOf(place);
    const device = pick(this.devices, Number(on));
    const exists = !model.isDirect || model.messages.length > 0;
    if (type === 'post') return this.post(step);
    // Notification levels and ignore lists apply when a push is sent. So before changing them, wait for the pushes of earlier messages.
    if (type === 'level' || type === 'ignore') await this.wait(1500);
    if (type === 'rename' && !model.isDirect) {
      this.roomNames[place] = `r${this.steps}x`;
      await this.send(PARTNER, { type: 'rename-room', room, name: this.nameOf(place) });
    } else if (type === 'nick') {
      this.nicks[by] = `n${this.steps}x`;
      await this.send(by, { type, nick: pick(this.nicks, by) });
    } else if (type === 'level' && exists) {
      model.level = pick(['muted', 'mentions', 'all'] as const, choice);
      await this.send(READER, { type, room, level: model.level });
    } else if (type === 'ignore' && by !== READER) {
      if (!this.ignored.delete(by)) this.ignored.add(by);
      await this.send(READER, { type, nick: pick(this.nicks, by), on: this.ignored.has(by) });
    } else if (type === 'view-room') await this.view(device, place);
    // Use "Mark all read" only while nobody is ignored. Clients do not see ignored people's replies, so its effect on them is unspecified.
    else if (type === 'read-all' && this.ignored.size === 0) {
      await this.compare();
      const listed = this.rooms.filter((_, at) => findRoom(device.model, this.nameOf(at)));
      device.act(markEverythingRead);
      for (const one of listed) {
        one.read();
        for (const root of one.threads.keys()) one.readThread(root);
      }
      await this.compare();
    } else if (type === 'fresh-device') {
      device.client.close();
      this.devices[Number(on)] = new Device(this.run, FIRST_KEY, device.kind);
    } else if (type === 'failover') await this.failOver(choice);
  }

  private async changeMessage(step: Step, message: Message): Promise<void> {
    const { type, place, on } = step;
    const model = pick(this.rooms, place);
    const room = this.nameOf(place);
    const { index, author } = message;
    const root = message.root ?? message;
    switch (type) {
      case 'reply':
        return this.post(step, message);
      case 'edit':
        if (model.edit(message, step.content)) this.pushes.push(this.steps);
        return this.send(author, { type, room: this.nameOf(place, author), index, text: this.textOf(step) });
      case 'delete':
        message.isDeleted = true;
        return this.send(author, { type, room: this.nameOf(place, author), index });
      case 'follow':
        model.follow(root, on);
        return this.send(READER, { type, room, index, on });
      case 'read':
        model.read(index);
        return this.send(READER, { type, room, index });
      case 'mark-unread':
        model.markUnread(message);
        return this.send(READER, { type, room, index });
      case 'settle':
        model.handle(message);
        return this.send(READER, { type, room, index });
      case 'react':
        model.settle(message);
        return this.send(READER, { type, room, index, emoji: '👍', on: true });
      case 'later':
        message.isSaved = !message.isSaved;
        if (message.isSaved) model.handle(message);
        return this.send(READER, { type, room, index, at: 0, on: message.isSaved });
      case 'read-thread':
        model.readThread(root, index);
        return this.send(READER, { type, room, root: root.index, index });
      case 'view-thread':
        return this.view(pick(this.devices, Number(on)), place, root);
    }
  }

  private post(step: Step, parent?: Message): Promise<void> {
    const { place, content, choice } = step;
    const model = pick(this.rooms, place);
    const by = model.isDirect && step.by !== READER ? PARTNER : step.by;
    const room = this.nameOf(place, by);
    const inRoom = choice % 5 === 4;
    if (model.post(by, content, parent, inRoom)) this.pushes.push(this.steps);
    const fields = {
      text: this.textOf(step),
      kind: 'message' as const,
      ...(parent && { target: parent.index, inRoom }),
    };
    return this.send(by, { type: 'say', room, ...fields });
  }

  /** The reader goes to the end of a room in a window, perhaps opens a thread there, and leaves again. */
  private async view(device: Device, place: number, root?: Message): Promise<void> {
    const model = pick(this.rooms, place);
    const room = this.nameOf(place);
    await this.compare();
    if (!findRoom(device.model, room)) return;
    device.act((chat) => noEffects(showRoom(chat, room)));
    await this.wait(500);
    device.act(jumpToLatest);
    model.read();
    if (root) {
      device.act((chat) => openThread(chat, room, root.index));
      model.readThread(root, model.messages.findLast((one) => one.root === root)?.index ?? 0);
      await this.wait(500);
      device.act((chat) => inThread(chat, (inside) => noEffects(changeCurrent(inside, scrollToEnd))));
    }
    device.act((chat) => flushReadMarkers(showRoom(chat, IDLE_ROOM)));
    await this.compare();
  }

  /** Checks a reminder for a message that was already read, in a muted room, while the servers fail one after the other. */
  async remindDuringFailovers(): Promise<void> {
    const message = { room: this.nameOf(0), index: 1 };
    await this.send(PARTNER, { type: 'say', kind: 'message', room: message.room, text: 'pay the rent' });
    await this.send(READER, { type: 'read', ...message });
    await this.send(READER, { type: 'level', room: message.room, level: 'muted' });
    await this.send(READER, {
      type: 'later',
      ...message,
      at: pick(this.sessions, READER).state.time + 60_000,
      on: true,
    });
    await this.wait(55_000);
    expect(this.run.pushed).toEqual([]);
    for (const server of [0, 1, 2]) {
      await this.failOver(server);
      await this.wait(40_000);
    }
    expect(this.run.pushed).toEqual(['pay the rent']);
    expect(this.devices.map(({ model }) => inboxCount(model))).toEqual([1, 1]);
  }

  async addAfterMention(): Promise<void> {
    const room = 'deal';
    await this.send(PARTNER, { type: 'join', room });
    for (const text of ['before', '@will look', ...'abcde'])
      await this.send(PARTNER, { type: 'say', kind: 'message', room, text });
    await this.send(PARTNER, { type: 'add-to-room', room, nick: 'will' });
    await this.wait(30_000);
    expect(this.devices.map((device) => device.counts(room))).toEqual(Array(2).fill({ unread: 6, mentions: 1 }));
    expect(this.run.pushed).toEqual(['@ann added you to #deal']);
  }

  /** Restarts the server that was killed last time, and kills the chosen one. */
  private async failOver(choice: number): Promise<void> {
    const { cluster } = this.run;
    for (const slot of cluster.servers) if (!slot.process?.isAlive) cluster.startServer(slot);
    await this.run.until(() => cluster.running.length === cluster.servers.length);
    cluster.killServer(pick(cluster.servers, choice));
  }

  async compare(): Promise<void> {
    const { run, rooms, devices } = this;
    const reader = pick(this.sessions, READER);
    const expected = rooms.map((room) => room.expected());
    const counts = devices.map(() => expected.map(({ unread, mentions }) => ({ unread, mentions })));
    const shown = () => devices.map((device) => rooms.map((_, at) => device.counts(this.nameOf(at))));
    const isIdle = ({ model, client }: Device) => model.connection.state === 'online' && client.state.unconfirmed === 0;
    for (let tries = 0; tries < 50 && !(devices.every(isIdle) && isDeepStrictEqual(shown(), counts)); tries += 1)
      await this.wait(200);
    // Wait for responses that are still in flight, so that one which would overwrite a correct count with a stale one is noticed.
    await this.wait(300);
    const sidebar = await run.settled(reader.sendQuery({ type: 'sidebar', room: '' }));
    const inbox = await run.settled(reader.sendQuery({ type: 'inbox' }));
    if (sidebar?.type !== 'sidebar' || inbox?.type !== 'inbox') throw new Error(JSON.stringify([sidebar, inbox]));
    const lists = listsOf(inbox);
    const server = rooms.map((_, at) => {
      const isHere = ({ room }: { room: string }) => room === this.nameOf(at);
      const { unread = 0, mentions = 0 } = sidebar.rows.find((row) => isHere(row) && row.level !== 'muted') ?? {};
      const threads = Object.fromEntries(lists.threads.filter(isHere).map((one) => [one.root?.index, one.unread]));
      return {
        unread,
        mentions,
        threads,
        later: lists.later.filter(isHere).map(({ index }) => index),
        inbox: lists.messages.filter((one) => isHere(one) && one.unread).map(({ index }) => index),
      };
    });
    expect({ server, windows: shown(), pushes: this.pushed() }).toEqual({
      server: expected,
      windows: counts,
      pushes: this.pushes,
    });
  }

  private pushed(): readonly number[] {
    // Skip pushes without a text, which only dismiss an earlier notification.
    return [...new Set(this.run.pushed.filter(Boolean).map((text) => Number(text.split(' ').at(-1))))];
  }

  private textOf({ content, choice }: Step): string {
    return `${pick(TEXTS[content], choice).replace('NICK', pick(this.nicks, READER))} ${this.steps}`;
  }

  private nameOf(place: number, viewer = READER): string {
    return this.roomNames[place] ?? `@${this.nicks[viewer === READER ? PARTNER : READER]}`;
  }

  private async send(by: number, command: Command): Promise<void> {
    const outcome = await this.run.settled(pick(this.sessions, by).post(command));
    if (outcome?.type !== 'ack') throw new Error(JSON.stringify([command, outcome]));
  }

  private wait(ms: number): Promise<void> {
    return this.run.until(() => false, ms);
  }
}

async function withScenario(act: (scenario: Scenario) => Promise<void>): Promise<void> {
  const scenario = new Scenario();
  try {
    await scenario.start();
    await act(scenario);
  } finally {
    for (const index of scenario.run.cluster.indexes.values()) index.close();
  }
}

function check(steps: readonly Step[]): Promise<void> {
  return withScenario(async (scenario) => {
    for (const one of steps) await scenario.perform(one);
    await scenario.compare();
  });
}

test('a person who is added to a room after being mentioned there is notified, and sees the room as unread from that mention on', () =>
  withScenario((scenario) => scenario.addAfterMention()));

test('a reminder fires once and not early, although each server fails in turn', () =>
  withScenario((scenario) => scenario.remindDuringFailovers()));

test('unread counts, inbox and pushes match a reference model, also after a failover and on a new device', () =>
  fc.assert(fc.property(fc.array(fc.noShrink(step), { maxLength: 50, size: 'max' }), check), { numRuns: 10 }));

const FAULTS: Record<string, readonly Partial<Step>[]> = {
  'viewing a short thread in the web app reads it': [
    { content: 'channel' },
    { type: 'reply', content: 'mention' },
    { type: 'view-thread', on: true },
  ],
  'an edit that adds @channel does not notify twice': [{ content: 'mention' }, { type: 'edit', content: 'channel' }],
  'an edit that adds @channel reaches those who had read the message': [
    {},
    { type: 'read' },
    { type: 'edit', content: 'channel' },
  ],
  '"Mark unread" never marks earlier messages as read': [{}, {}, { type: 'mark-unread', choice: 1 }],
  '@channel reaches an unfollowed thread of a direct conversation': [
    { place: 2 },
    { place: 2, type: 'follow' },
    { place: 2, type: 'reply', content: 'channel' },
  ],
};

test.each(Object.entries(FAULTS))(
  'unread counts, inbox and pushes match the reference model in a fixed regression scenario (%s)',
  (_, steps) =>
    check(
      steps.map((one) => ({
        type: 'post',
        by: PARTNER,
        place: 0,
        content: 'plain',
        choice: 0,
        on: false,
        compares: true,
        ...one,
      })),
    ),
);
