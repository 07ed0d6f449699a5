/** The budgets that stop an abusive member must never delay an honest one. This test uses the default limits and a simulated clock. */

import type { Command } from '../../../src/chat/api/commands';
import { type QueryCall, queryOf } from '../../../src/chat/api/queries';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { DAY_MS } from '../../../src/chat/values/limits';
import type { ClientRequest } from '../../../src/protocol/wire/client';
import { INBOX_QUERIES } from '../../../src/ui/inbox';
import { personKey } from '../../support/people';
import { alert } from '../../unit/chat/monitor';
import { code } from '../../unit/chat/world';
import { LIMITS, ServerHarness, say, WALL_START_MS } from '../../unit/server/harness';
import { searchRequest } from '../../unit/store/search/in-memory';
import type { CoreInternals } from '../simulator/checks';

const ANN = 1;
const BOB = 2;
const MONITOR = 3;
const ROOMS = Array.from({ length: 200 }, (_, at) => `room-${at}`);
const GROUPS = ['database', 'network', 'website'];
const PAGE = 50;
/** Ann does something new this often, which is faster than anybody reads. */
const ACTION_MS = 300;
/** After a large read, the server lets other work run until its next tick. That pause is not a wait for Ann's budget. */
const TICK_MS = 10;

const times = <Item>(length: number, make: (at: number) => Item) => Array.from({ length }, (_, at) => make(at));
const reply = (room: string, text: string): Command => ({ type: 'say', kind: 'message', room, text, target: 1 });
const history = (room: string, before = 0) => ({ type: 'history', room, before, limit: PAGE });
const thread = (room: string) => ({ type: 'thread', room, index: 1, before: 0, after: 0, limit: PAGE });
const subscribe = (...calls: QueryCall[]) => ({
  type: 'sync',
  subscriptions: calls.map((call) => ({ call, digest: 0 })),
});

class Scene extends ServerHarness {
  private readonly sent = new Map([
    [ANN, 1],
    [BOB, 1],
  ]);
  private requests = 0;

  constructor(otherLimits = {}) {
    const { postsPerSecond, postBurst } = LIMITS.server;
    // Small segments put the older part of the history into files.
    const limits = { postsPerSecond, postBurst, snapshotBytes: 256 * 1024, ...otherLimits };
    super(limits, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(ANN) });
    this.enter(ANN, ANN, 'ann');
    this.enter(BOB, BOB, 'bob');
  }

  /** Sends commands, and waits until they are applied. @returns how long that took, in milliseconds */
  async post(who: number, ...commands: Command[]): Promise<number> {
    const last = this.sent.get(who) ?? 0;
    const end = last + commands.length;
    this.sent.set(who, end);
    this.told.length = 0;
    this.submit(who, who, last + 1, commands, last);
    return this.waitFor(who, () => this.acked(who, who).some(({ firstSeq, count }) => firstSeq + count > end));
  }

  /** Sends a request of Ann, and waits for its response. @returns how long that took, in milliseconds */
  async ask(request: object): Promise<number> {
    this.requests += 1;
    const id = this.requests;
    this.told.length = 0;
    this.request(ANN, { ...request, id } as ClientRequest);
    return this.waitFor(ANN, () => this.told.some(({ message }) => 'id' in message && message.id === id));
  }

  /** The disk and the search index take no time here, so the clock advances only while a budget delays the work. */
  private async waitFor(who: number, isDone: () => boolean): Promise<number> {
    const startMs = this.nowMs;
    for (;;) {
      await this.work();
      expect([...this.toldTo(who, 'failed'), ...this.toldTo(who, 'error')]).toEqual([]);
      if (isDone()) return this.nowMs - startMs;
      this.pass(10);
    }
  }
}

/** Creates a chat in which the messages of every room and thread are scattered among those of the others. */
async function oldChat(): Promise<Scene> {
  const scene = new Scene();
  const rooms = [...ROOMS, 'quiet', 'dead', 'threads', 'alerts'];
  for (const who of [ANN, BOB])
    for (const half of [rooms.slice(0, 100), rooms.slice(100)])
      await scene.post(who, ...half.map((room): Command => ({ type: 'join', room })));
  await scene.post(ANN, say('a tulip', 'threads'), ...times(PAGE, () => say('long ago', 'dead')));
  for (let lap = 0; lap < PAGE; lap += 1) {
    await scene.post(BOB, reply('threads', 'an answer for @ann'), say('still here', 'quiet'));
    await scene.post(BOB, ...ROOMS.filter((_, at) => (at + lap) % 5 === 0).map((room) => say('some news', room)));
    await scene.post(BOB, ...times(120, () => say('the deploy has finished, and all checks are green')));
  }
  await addPaging(scene);
  // Let the budgets recover, and the search index catch up.
  for (let second = 0; second < 10; second += 1) {
    scene.pass(1000);
    await scene.work();
  }
  return scene;
}

async function addPaging(scene: Scene): Promise<void> {
  const timing = { days: 1, start: new Date(WALL_START_MS + DAY_MS).toISOString().slice(0, 16), timeZone: 'UTC' };
  for (const group of GROUPS) await scene.post(ANN, { type: 'set-schedule', group, nicks: ['ann', 'bob'], ...timing });
  await scene.post(
    ANN,
    { type: 'add-webhook', nick: 'monitor', room: 'alerts', renew: false, code: code('monitor') },
    { type: 'set-alert-group', nick: 'monitor', group: 'database', severity: 'critical' },
  );
  scene.assign(MONITOR);
  scene.open(MONITOR, MONITOR, '', { code: 'monitor' });
  for (let at = 0; at < 30; at += 1)
    await scene.post(MONITOR, { ...alert({ key: `disk ${at}`, severity: 'critical' }), room: 'alerts' });
}

/** Each action is a list of requests and commands, which Ann's client sends one right after the other. */
const DAY: Readonly<Record<string, readonly (object | Command[])[]>> = {
  'starting the app': [
    { type: 'sidebar', from: 0, watch: true },
    subscribe(queryOf('alert-rooms'), queryOf('own-settings'), queryOf('names', { room: 'lobby', capped: true })),
    history('lobby'),
  ],
  'a thread, and then the inbox': [thread('threads'), queryOf('notifications'), ...INBOX_QUERIES],
  'answering in the thread': [
    [reply('threads', 'thanks, @bob')],
    [{ type: 'react', room: 'threads', index: 2, emoji: '👍', on: true }],
  ],
  'a quiet room, and then a dead one': [history('quiet'), history('dead')],
  'skipping through rooms': ROOMS.slice(0, 10).flatMap((room) => [history(room), [{ type: 'read', room, index: 1 }]]),
  'scrolling back': times(5, (page) => history('lobby', 5000 - PAGE * page)),
  'jumping to a date': [
    { type: 'place', room: 'lobby', time: WALL_START_MS + 20_000, position: 0 },
    history('lobby', 1500),
  ],
  'typing a search': ['tul', 'tulip', 'news', 'deploy'].map((text) => searchRequest(text, { limit: 20 })),
  'posting a long text': [[say(`@bob ${'a line of a log file\n'.repeat(150)}`)], [say('and that is all')]],
  'the On call screen': [
    subscribe(queryOf('open-alerts'), queryOf('on-call'), queryOf('alert-rooms')),
    ...GROUPS.map((group) => queryOf('shifts', { group })),
    queryOf('coverage'),
    queryOf('timeline', { room: 'alerts', index: 1 }),
    history('alerts'),
  ],
  'marking many rooms as read': [ROOMS.slice(100, 125).map((room) => ({ type: 'read', room, index: 5 }))],
};

test('a busy but honest person never waits for a budget in an old chat', async () => {
  const scene = await oldChat();
  const waits: string[] = [];
  for (let hour = 0; hour < 3; hour += 1) {
    for (const [action, steps] of Object.entries(DAY)) {
      let ms = 0;
      for (const step of steps) ms += await (Array.isArray(step) ? scene.post(ANN, ...step) : scene.ask(step));
      if (ms > TICK_MS) waits.push(`${action}: ${ms} ms`);
      scene.pass(ACTION_MS);
    }
  }
  expect(waits).toEqual([]);
}, 60_000);

test.each([
  ['waits for the search thread', { waitMs: 240, ms: 1 }, false],
  ['keeps the search thread busy', { waitMs: 240, ms: 240 }, true],
])('a search that %s is charged only for its own work', async (_, { waitMs, ms }, isNextDelayed) => {
  const scene = new Scene({ answerBytesAtOnce: 1024 * 1024 });
  const run = scene.index.run.bind(scene.index);
  jest.spyOn(scene.index, 'run').mockImplementation((task) => {
    const result = run(task);
    if (!result.found) return result;
    scene.nowMs += waitMs;
    return { ...result, found: { ...result.found, ms } };
  });
  await scene.ask(searchRequest('tulip'));
  expect((await scene.ask(history('lobby'))) > 0).toBe(isNextDelayed);
});

test('a reply is charged for the messages that are decoded to find the one it answers, also if no file is read', async () => {
  const scene = new Scene();
  await scene.post(ANN, { type: 'join', room: 'short' }, { type: 'join', room: 'large' }, say('hi', 'short'));
  await scene.post(ANN, ...times(100, () => say('hi', 'large')));
  const { checks } = (scene.core as unknown as CoreInternals).context;
  const charge = jest.spyOn(
    checks as unknown as { charge(reader: object, queue: object, bytes: number): void },
    'charge',
  );
  const costOfReply = async (room: string) => {
    charge.mockClear();
    await scene.post(ANN, reply(room, 'hello'));
    return charge.mock.calls.reduce((sum, [, , bytes]) => sum + bytes, 0);
  };
  expect(await costOfReply('large')).toBeGreaterThan(await costOfReply('short'));
});
