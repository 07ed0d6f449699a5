/** Tests replies, edits and deletions, and checks that a deleted text disappears from a server's responses and from its files. */

import type { AnswerCommand, Command, PlainCommand } from '../../../src/chat/api/commands';
import { queryOf } from '../../../src/chat/api/queries';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { eventsOf } from '../../../src/chat/values/events';
import { EDIT_BYTES, MAX_EDIT_BYTES_OF_ONE, MAX_UNERASED_OF_ONE } from '../../../src/chat/values/limits';
import type { MessageEvent } from '../../../src/client/session/events';
import { eventOf, withLater } from '../../../src/client/session/log-events';
import { executeTask } from '../../../src/store/journal/file-tasks';
import { KINDS } from '../../../src/store/journal/files';
import { personKey } from '../../support/people';
import { searchRequest } from '../store/search/in-memory';
import { LIMITS, ServerHarness, say, UNLIMITED_QUERIES } from './harness';

const ANN = 1;
const BOB = 2;
const SECRET = 'tulip-4711';
const edit = (index: number, text: string, room = 'lobby'): Command => ({ type: 'edit', room, index, text });
const remove = (index: number, room = 'lobby'): Command => ({ type: 'delete', room, index });

/** A server with two members in the lobby: Ann, who is the admin, and Bob. */
class Scene extends ServerHarness {
  private readonly sent = new Map<number, number>();

  constructor(limits = {}) {
    super({ ...UNLIMITED_QUERIES, ...limits }, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(ANN) });
    this.enter(ANN, ANN, 'ann');
    this.enter(BOB, BOB, 'bob');
  }

  does(who: number, ...commands: readonly Command[]): this {
    const before = this.sent.get(who) ?? 1;
    this.submit(who, who, before + 1, commands, before);
    this.sent.set(who, before + commands.length);
    return this;
  }

  refusals(who: number): readonly string[] {
    return this.toldTo(who, 'failed').map(({ message }) => message);
  }

  /** Advances the clock by one second, and completes all pending file tasks. */
  async settle(): Promise<void> {
    for (let turn = 0; turn < 5; turn += 1) {
      this.pass(200, 100);
      await this.work();
    }
  }

  /** Requests the history, a search and a replay of the log, and returns all message texts of the responses as one string. */
  answers(): string {
    const before = this.told.length;
    this.request(ANN, { type: 'history', id: 1, room: 'lobby', before: 0, limit: 50 });
    this.request(ANN, searchRequest('tulip'));
    this.request(ANN, { type: 'read', after: 0 });
    const messages = this.told.slice(before).map(({ message }) => message);
    expect(messages.map(({ type }) => type)).toEqual(['history', 'found', 'page']);
    const runs = messages.flatMap((one) =>
      one.type === 'history'
        ? [...one.runs, ...one.later]
        : one.type === 'found' || one.type === 'page'
          ? one.runs
          : [],
    );
    return eventsOf(runs)
      .map(({ text }) => text)
      .join(' ');
  }

  async page(): Promise<readonly string[]> {
    this.request(ANN, { type: 'history', id: 1, room: 'lobby', before: 0, limit: 50 });
    await this.work();
    const events = eventsOf(this.toldTo(ANN, 'history').at(-1)?.runs ?? []);
    return events.flatMap(({ kind, text }) => (kind === 'message' ? text : kind === 'deleted' ? '-' : []));
  }

  async inFiles(): Promise<string> {
    const files = (await Promise.all(KINDS.map((kind) => this.storage.list(kind)))).flat();
    const chunks = await Promise.all(files.map(({ name, bytes }) => this.storage.readRange(name, 0, bytes)));
    return Buffer.concat(chunks).toString('latin1');
  }

  get erased(): number {
    return this.core.figures().servers[0]?.erased ?? 0;
  }
}

test('no response contains a deleted message or its edits, before, during or after erasure', async () => {
  const scene = new Scene().does(BOB, say('before'), say(SECRET), say('after'));
  scene.does(BOB, edit(2, `${SECRET} again`));
  expect(scene.answers()).toContain(`${SECRET} again`);
  scene.does(BOB, remove(2));
  expect(scene.answers()).not.toContain(SECRET);
  scene.pass(100);
  expect([scene.files.length, scene.erased, scene.answers().includes(SECRET)]).toEqual([1, 0, false]);
  await scene.settle();
  expect(await scene.page()).toEqual(['before', '-', 'after']);
  expect(await scene.inFiles()).toContain('before');
  expect(await scene.inFiles()).not.toContain(SECRET);
  expect(scene.erased).toBe(scene.core.status().position);
});

describe.each<[string, Command, (text: string) => Command]>([
  ['an edit', say(SECRET), (text) => edit(1, text)],
  ['a new topic', { type: 'topic', room: 'lobby', text: SECRET }, (text) => ({ type: 'topic', room: 'lobby', text })],
])('replacing a stored text with %s', (_, first, replace) => {
  test('removes the earlier texts from all responses at once', () => {
    const scene = new Scene().does(ANN, first, say('other')).does(ANN, replace(`${SECRET} again`), replace('harmless'));
    expect(scene.answers()).not.toContain(SECRET);
    expect(scene.answers()).toContain('harmless');
  });

  test('erases the earlier texts from older segments', async () => {
    const scene = new Scene({ snapshotBytes: 2000 });
    for (const commands of [[first], [replace(`${SECRET} 2`)], [replace(`${SECRET} 3`), replace('harmless')]])
      await scene.does(ANN, ...commands, say('x'.repeat(2000))).settle();
    scene.pass(2 * LIMITS.server.erasePauseMs, 1000);
    await scene.settle();
    expect(await scene.inFiles()).not.toContain(SECRET);
    expect(await scene.inFiles()).toContain('harmless');
  });

  test('triggers at most one disk erasure per two `erasePauseMs` intervals, even if the text is replaced many times in a row', async () => {
    const scene = new Scene().does(ANN, first);
    for (let turn = 0; turn < 7; turn += 1) {
      scene.does(ANN, replace(`text ${turn}`)).pass(LIMITS.server.erasePauseMs / 2, 1000);
      await scene.work();
    }
    expect(scene.effects.filter((one) => one.type === 'files' && one.task.call === 'erase')).toHaveLength(2);
  });
});

test('an edited message that is replayed to a client has the mentions of its latest edit, both before and after its old text is erased', async () => {
  const scene = new Scene().does(BOB, say('hello')).does(BOB, edit(1, 'hello @ann'));
  for (let turn = 0; turn < 2; turn += 1) {
    scene.request(ANN, { type: 'read', after: 0 });
    await scene.settle();
    const run = scene
      .toldTo(ANN, 'page')
      .at(-1)
      ?.runs.find(({ kind }) => kind === 'message');
    expect(JSON.parse(run?.details ?? '{}')).toMatchObject({
      edited: true,
      mentions: [{ from: 6, to: 10 }],
      notifies: 'mention',
    });
  }
});

test('a member with the maximum amount of edits that await erasure from disk can still shorten or delete messages, and other members can still edit', async () => {
  const scene = new Scene().does(BOB, ...Array.from({ length: 65 }, () => say('x'))).does(ANN, say('x'));
  const long = 'y'.repeat(MAX_EDIT_BYTES_OF_ONE / 64 - EDIT_BYTES);
  for (let index = 1; index <= 65; index += 1) scene.does(BOB, edit(index, long));
  scene.does(BOB, edit(1, 'short'), remove(65)).does(ANN, edit(66, long));
  expect([scene.refusals(BOB), scene.refusals(ANN)]).toEqual([
    ['too many messages were just edited; try again in a minute'],
    [],
  ]);
});

test('a disk read that began before an erasure does not return the erased text', async () => {
  const scene = new Scene({ snapshotBytes: 2000 }).does(BOB, say(SECRET), say('x'.repeat(2000)));
  await scene.settle();
  scene.does(BOB, remove(1));
  await scene.work();
  scene.request(ANN, { type: 'history', id: 1, room: 'lobby', before: 2, limit: 1 });
  // The disk read finishes before the erasure, but its result arrives afterwards.
  const [{ id, task }] = scene.files.splice(0) as [Scene['files'][number]];
  const result = await executeTask(task, scene.storage);
  await scene.settle();
  scene.perform(scene.core.onFiles(id, result));
  await scene.work();
  expect(eventsOf(scene.toldTo(ANN, 'history')[0]?.runs ?? []).at(-1)).toMatchObject({ kind: 'deleted', text: '' });
});

test('each invalid edit, deletion or reply is refused with a specific message', async () => {
  const scene = new Scene().does(ANN, say('of ann')).does(BOB, say('of bob'), say('more'));
  scene.does(
    BOB,
    edit(1, 'forged'),
    remove(1),
    edit(9, 'x'),
    remove(0),
    edit(2, ' '),
    remove(2),
    edit(2, 'late'),
    remove(2),
  );
  scene.does(ANN, edit(3, 'forged'), remove(3));
  await scene.settle();
  scene.does(
    BOB,
    edit(3, 'later'),
    { ...say('to a deleted message'), target: 2 } as Command,
    { ...say('x'), target: 9 } as Command,
  );
  await scene.settle();
  expect([...scene.refusals(BOB), ...scene.refusals(ANN)]).toEqual([
    'you can only edit your own messages, and message 1 is not yours',
    "only moderators of #lobby (ann) may delete other people's messages",
    'lobby has 3 messages so far; there is no message 9',
    'give the number of the message, which is 1 or higher',
    'the message is empty',
    'message 2 of lobby was deleted',
    'message 2 of lobby was deleted',
    'message 3 of lobby was deleted',
    'lobby has 4 messages so far; there is no message 9',
    'you can only edit your own messages, and message 3 is not yours',
  ]);
  expect(await scene.page()).toEqual(['of ann', '-', '-', 'to a deleted message']);
});

test("a client's commands keep their order while one of them waits for its target message to be read from disk", async () => {
  const scene = new Scene({ snapshotBytes: 2000 }).does(BOB, say('old'), say('x'.repeat(2000)));
  await scene.settle();
  scene.does(BOB, edit(1, 'first')).does(BOB, say('between')).does(BOB, edit(1, 'second'));
  await scene.settle();
  const delivered = scene.toldTo(ANN, 'deliver').flatMap(({ runs }) => eventsOf(runs));
  expect(delivered.slice(-3).map(({ text }) => text)).toEqual(['first', 'between', 'second']);
});

test('an admin cannot delete the notice that tells a member that the admin has recovered their account', () => {
  const scene = new Scene()
    .does(ANN, { type: 'recover', nick: 'bob', code: 'a'.repeat(32) })
    .does(ANN, remove(1, '@bob'));
  expect(scene.refusals(ANN)).toEqual(['you can only delete your own messages, and message 1 is not yours']);
});

test('deleted texts are erased from disk at most once per `erasePauseMs`, and the erasures leave no small history segments behind', async () => {
  const scene = new Scene();
  for (let index = 1; index <= 12; index += 1) {
    scene
      .does(BOB, say(`${SECRET} ${index}`))
      .does(BOB, remove(index))
      .does(ANN, { type: 'topic', room: 'lobby', text: 'x' });
    scene.pass(LIMITS.server.erasePauseMs / 4, 1000);
    await scene.work();
  }
  scene.pass(LIMITS.server.erasePauseMs, 1000);
  await scene.settle();
  const erasures = scene.effects.filter((one) => one.type === 'files' && one.task.call === 'erase');
  expect(erasures).toHaveLength(4);
  expect([(await scene.storage.list('history')).length, (await scene.storage.list('snapshots')).length]).toEqual([
    1, 1,
  ]);
  expect(await scene.inFiles()).not.toContain(SECRET);
});

test('a member with the maximum number of deletions that await erasure from disk does not block deletions by other members', async () => {
  const scene = new Scene();
  for (let from = 1; from <= MAX_UNERASED_OF_ONE + 1; from += 128) {
    const indexes = Array.from({ length: 128 }, (_, at) => from + at);
    scene.does(BOB, ...indexes.map(() => say('x'))).does(BOB, ...indexes.map((index) => remove(index)));
  }
  scene.does(ANN, remove(MAX_UNERASED_OF_ONE + 1));
  expect([scene.refusals(BOB).length, scene.refusals(BOB)[0], scene.refusals(ANN)]).toEqual([
    128,
    'too many deleted messages are still being erased; try again in a minute',
    [],
  ]);
});

test.each<[string, Command]>([
  ['a retention limit', { type: 'retain', room: 'lobby', ageMs: 1, confirmed: true }],
  ['deleting the room', { type: 'delete-room', room: 'lobby', confirmed: true }],
  ['erasing its author', { type: 'erase-person', who: 'bob', confirmed: true }],
])('a text and its edits are erased after %s', async (_, command) => {
  const scene = new Scene({ snapshotBytes: 2000 }).does(BOB, say(SECRET)).does(ANN, say('x'.repeat(2000)));
  scene.does(BOB, edit(1, `${SECRET} again`)).does(ANN, say('y'.repeat(2000)));
  await scene.settle();
  expect(await scene.inFiles()).toContain(`${SECRET} again`);
  scene.does(ANN, command).pass(3 * LIMITS.server.touchMs, 1000);
  await scene.settle();
  expect(await scene.inFiles()).not.toContain(SECRET);
});

test('erase-person without confirmation only reports how many messages it would erase, including those of closed sessions', async () => {
  const scene = new Scene().does(ANN, say('stays'));
  scene.does(
    BOB,
    say('one'),
    say('two'),
    { type: 'say', room: '@ann', text: 'three', kind: 'message' },
    { type: 'close' },
  );
  scene.does(ANN, { type: 'erase-person', who: 'bob', confirmed: false });
  expect(scene.refusals(ANN)).toEqual([
    'bob has written 3 messages; this would remove bob, and erase all of them for everybody',
  ]);
  expect(await scene.page()).toEqual(['stays', 'one', 'two']);
  scene.does(ANN, { type: 'erase-person', who: 'bob', confirmed: true });
  expect(await scene.page()).toEqual(['stays', '-', '-']);
});

test('if a late duplicate of a deleted post reaches the log, the server erases the text from disk a second time', async () => {
  const scene = new Scene().does(BOB, say(SECRET)).does(BOB, remove(1));
  await scene.settle();
  scene.forward(BOB, 2, [say(SECRET)]);
  scene.pass(LIMITS.server.erasePauseMs, 1000);
  await scene.settle();
  expect(scene.effects.filter((one) => one.type === 'files' && one.task.call === 'erase')).toHaveLength(2);
});

describe('a deleted text that a bot resends is erased from disk again', () => {
  const once: Command = {
    type: 'once',
    key: 'a'.repeat(32),
    request: 'b'.repeat(32),
    keepMs: 60_000,
    command: say(SECRET) as PlainCommand,
  };
  const advance = (from: number): Command => ({
    type: 'advance',
    consumer: 'main',
    from,
    to: from + 1,
    answers: [say(SECRET) as AnswerCommand],
  });

  test.each([
    ['once', () => once],
    ['advance', advance],
  ])('when the post is wrapped in the command `%s`', async (_, carrier) => {
    const scene = new Scene({ erasePauseMs: 0 }).does(BOB, { type: 'add-consumer', name: 'main' });
    const command = carrier(scene.core.status().position);
    scene.does(ANN, say('before')).does(BOB, command);
    expect(scene.answers()).toContain(SECRET);
    await scene.does(BOB, remove(2)).settle();
    expect(await scene.inFiles()).not.toContain(SECRET);
    scene.pass(LIMITS.server.retryMs, 100);
    const erasures = () => scene.effects.filter((one) => one.type === 'files' && one.task.call === 'erase').length;
    expect(erasures()).toBe(1);
    await scene.does(BOB, command).settle();
    expect([await scene.page(), erasures()]).toEqual([['before', '-'], 2]);
  });
});

test('erasing a person also erases the reason texts of the locks that the person requested', async () => {
  const lock = { type: 'lock', name: 'staging', room: 'lobby', text: SECRET, leaseMs: 60_000, wait: true } as const;
  const scene = new Scene().does(BOB, { ...lock, claim: 'holds' }, { ...lock, claim: 'waits' }).does(ANN, say('after'));
  expect(scene.answers()).toContain(SECRET);
  scene.does(ANN, { type: 'erase-person', who: 'bob', confirmed: true });
  expect(scene.answers()).not.toContain(SECRET);
  await scene.settle();
  expect(await scene.inFiles()).toContain('staging');
  expect(await scene.inFiles()).not.toContain(SECRET);
});

test('erasing a person also erases their profile from the disk', async () => {
  const profile = { type: 'set-profile', who: '', name: SECRET, title: SECRET, timeZone: 'Africa/Lagos' } as const;
  const scene = new Scene({ snapshotBytes: 2000 }).does(BOB, profile, say('hi')).does(ANN, say('x'.repeat(2000)));
  await scene.settle();
  expect(await scene.inFiles()).toContain(SECRET);
  await scene.does(ANN, { type: 'erase-person', who: 'bob', confirmed: true }).settle();
  expect(await scene.inFiles()).not.toMatch(new RegExp(`${SECRET}|Lagos`));
});

test('a guest receives profile updates only for people who share a room with the guest', () => {
  const scene = new Scene().does(ANN, { type: 'make-guest', who: 'bob', until: 0 });
  scene.request(BOB, { type: 'query', id: 1, what: 'profiles', args: {} });
  scene.request(BOB, {
    type: 'sync',
    id: 3,
    subscriptions: [{ call: queryOf('profile', { nick: 'ann' }), digest: 0 }],
  });
  scene.does(ANN, { type: 'set-profile', who: '', name: 'Ann Lee' }).pass(1000);
  scene
    .does(ANN, { type: 'leave', room: 'lobby', text: '' }, { type: 'set-profile', who: '', name: SECRET })
    .pass(1000);
  for (const query of [queryOf('profiles', { nicks: ['ann'] }), queryOf('find-profiles', { text: 'ann' })])
    scene.request(BOB, { ...query, id: 2 });
  for (const type of ['presence', 'sync'] as const)
    expect(JSON.stringify(scene.toldTo(BOB, type))).toContain('Ann Lee');
  expect(
    JSON.stringify([scene.toldTo(BOB, 'answer'), scene.toldTo(BOB, 'presence'), scene.toldTo(BOB, 'sync')]),
  ).not.toContain(SECRET);
});

describe('threads', () => {
  const reply = (target: number, text = 'reply'): Command => ({
    type: 'say',
    room: 'lobby',
    kind: 'message',
    text,
    target,
  });

  async function thread(scene: Scene, page = {}) {
    scene.request(ANN, { type: 'thread', id: 1, room: 'lobby', index: 1, before: 0, after: 0, limit: 200, ...page });
    await scene.work();
    const { runs = [], ...answer } = scene.toldTo(ANN, 'thread').at(-1) ?? { more: false, moreAfter: false };
    const events = eventsOf(runs);
    const [root, ...replies] = events
      .filter(({ kind }) => kind === 'message')
      .map((one) => withLater(eventOf(one) as MessageEvent, events));
    return { ...answer, summary: root?.thread, replies, indexes: replies.map(({ index }) => index) };
  }

  test('a long thread by one author is counted and paged completely, from files and from memory', async () => {
    const scene = new Scene({ postBurst: 10_000 }).does(ANN, say('root'), say('deleted, to write a segment'));
    for (let group = 0; group < 7; group += 1) {
      await scene.does(BOB, ...Array.from({ length: 100 }, () => reply(1))).work();
      if (group === 3) await scene.does(ANN, remove(2)).settle();
    }
    const all = Array.from({ length: 700 }, (_, at) => at + 3);
    expect(await thread(scene)).toMatchObject({
      summary: { count: 700 },
      indexes: all.slice(-200),
      more: true,
      moreAfter: false,
    });
    for (const from of [0, 300, 500]) {
      const page = { indexes: all.slice(from, from + 200), more: from > 0, moreAfter: from < 500 };
      expect(await thread(scene, { after: from + 2 })).toMatchObject(page);
      expect(await thread(scene, { before: from + 203, index: 50 })).toMatchObject(page);
    }
  });

  test('a thread keeps its reply count and accepts new replies after its first message is deleted', async () => {
    const scene = new Scene().does(ANN, say('root')).does(BOB, reply(1)).does(ANN, remove(1));
    await scene.settle();
    await scene.does(BOB, reply(1)).work();
    await scene.page();
    const { runs = [], later = [] } = scene.toldTo(ANN, 'history').at(-1) ?? {};
    const root = eventsOf(runs)
      .map(eventOf)
      .find((one) => one?.type === 'message') as MessageEvent;
    expect(withLater(root, eventsOf(later))).toMatchObject({ deleted: true, thread: { count: 2 } });
  });

  test('a deleted reply is removed from the thread and its reply count, and its placeholder is not shown in the room', async () => {
    const scene = new Scene().does(ANN, say('root'), reply(1)).does(ANN, reply(2)).does(BOB, reply(1));
    scene.does(ANN, edit(3, 'better')).does(BOB, remove(4));
    for (const _ of ['hidden', 'erased']) {
      expect(await thread(scene)).toMatchObject({
        summary: { count: 2, nicks: ['ann'] },
        replies: [{ index: 2 }, { text: 'better', root: 1 }],
      });
      await scene.page();
      const events = eventsOf(scene.toldTo(ANN, 'history').at(-1)?.runs ?? []).map(eventOf);
      expect(events).toContainEqual(expect.objectContaining({ index: 4, deleted: true, threadOnly: true }));
      await scene.settle();
    }
  });
});
