/** Tests what the data export of one person contains, and who may read it. */

import type { Command } from '../../../../src/chat/api/commands';
import { MAX_EXPORTS } from '../../../../src/chat/features/accounts/exports';
import type { Person } from '../../../../src/chat/state/people';
import { type ChatEvent, IMPORT_ROUND, runOf } from '../../../../src/chat/values/events';
import { exportedView } from '../../../../src/server/clients/exports';
import { FileWork } from '../../../../src/server/state/file-work';
import { History } from '../../../../src/store/history/history';
import { code, id, World } from '../../chat/world';
import { say } from '../harness';
import { ANN, BOB, CAT, Scene } from './export-scene';

const OTHER_DEVICE = 4;
const HOUR_MS = 3_600_000;

const textsIn = (copy: Record<string, string>) => copy['messages.txt']?.match(/(?<=^ {2}).*/gm);

afterEach(() => jest.restoreAllMocks());

test.each([
  ['the person', BOB],
  ['an admin, after a removal,', ANN],
])(
  "an export requested by %s contains the person's current messages and files, and none of other people",
  async (_, who) => {
    const scene = new Scene();
    scene.does(CAT, say('hidden: by cat'), say('hidden: to bob', '@bob'));
    scene.does(BOB, { ...say('an answer'), target: 1 } as Command, say('hidden: deleted'), say('hidden: replaced'));
    scene.does(
      BOB,
      { type: 'delete', room: 'lobby', index: 3 },
      { type: 'edit', room: 'lobby', index: 4, text: 'new' },
    );
    scene.does(BOB, say('to cat', '@cat'), { type: 'set-profile', who: '', title: 'Cook' });
    scene.does(BOB, { type: 'set-picture', use: 'photo', file: scene.upload(BOB, '\x89PNG\r\n') });
    scene.does(BOB, { type: 'join', room: 'gone' }, say('hidden: in a deleted room', 'gone'));
    scene.does(ANN, { type: 'join', room: 'gone' }, { type: 'delete-room', room: 'gone', confirmed: true });
    scene.share(BOB, 'staff', 'plan.txt', 'the plan');
    scene.share(CAT, 'staff', 'hidden.txt', 'hidden: a file');
    scene.does(BOB, { type: 'leave', room: 'staff', text: '' });
    scene.does(ANN, { type: 'rename-room', room: 'staff', name: 'hidden-name' });
    if (who === ANN) scene.does(ANN, { type: 'remove-person', who: 'bob', text: '' });
    const copy = await scene.copy(who, scene.grant(who, 'bob'));
    const [, , , photo, plan = ''] = Object.keys(copy);
    expect(Object.entries(copy).slice(3)).toEqual([
      [photo, '\x89PNG\r\n'],
      [expect.stringMatching(/^files.\d+-plan.txt$/), 'the plan'],
    ]);
    expect(copy['messages.txt']?.split(/\n\n2023-11-1\d \d\d:\d\d /)).toEqual([
      expect.stringMatching(/^Username: bob\nTitle: Cook\n/),
      'in #lobby, message 2, reply to 1\n  an answer',
      'in #lobby, message 4, edited\n  new',
      `in #staff, message 1, with ${plan}\n  plan.txt`,
      'to @cat, message 2\n  to cat\n',
    ]);
    expect(JSON.stringify(copy)).not.toContain('hidden');
  },
);

test("an export omits the notices that the server has posted in the person's name", async () => {
  const scene = new Scene();
  scene.does(BOB, { type: 'add-bot', nick: 'helper', room: 'lobby', renew: false, code: code('helper') });
  scene.does(ANN, { type: 'remove-person', who: 'bob', text: '' }, { ...say('own'), kind: 'notice' } as Command);
  expect(scene.history(ANN, 'lobby')).toContainEqual(expect.stringMatching(/^ann: The bot helper has stopped/));
  expect(textsIn(await scene.copy(ANN, scene.grant(ANN, 'ann')))).toEqual(['own']);
});

test('the export of an imported message hides the current name of a private room that the author has left', () => {
  const world = new World();
  world.open(id(ANN), 'ann');
  world.open(id(BOB), 'bob');
  for (const who of [ANN, BOB]) world.does(id(who), { type: 'join', room: 'staff' });
  world.does(id(ANN), { type: 'set-room-option', room: 'staff', option: 'invite-only', on: true });
  const imported = runOf({ ...(world.say(id(BOB), 'staff', 'old').events[0] as ChatEvent), round: IMPORT_ROUND });
  const name = () => exportedView(imported, world.state.personNamed('bob') as Person, world.state).room;
  expect(name()).toBe('staff');
  world.does(id(BOB), { type: 'leave', room: 'staff', text: '' });
  expect(name()).toMatch(/^private-room-\d+$/);
});

test('an export in small pages over many rooms contains each message once, and none that was posted after the export began', async () => {
  const scene = new Scene({ pageEvents: 50, pageBytes: 20_000 });
  const written = Array.from({ length: 300 }, (_, at) => `line ${at}`);
  for (const text of written) scene.does(BOB, say(text));
  for (let room = 0; room < 70; room += 1) scene.does(ANN, { type: 'join', room: `empty${room}` });
  scene.does(BOB, say('last', '@cat'));
  const grant = scene.grant(ANN, 'bob');
  scene.does(BOB, say('later'), say('later', '@cat'));
  expect(textsIn(await scene.copy(ANN, grant))).toEqual([...written, 'last']);
});

test('the paging of an export does not reveal the number or size of rooms that the person is not in', async () => {
  const pagesWith = async (rooms: number, messages: number) => {
    const scene = new Scene();
    scene.does(BOB, say('first'), { type: 'join', room: 'early' });
    scene.does(CAT, { type: 'join', room: 'hidden' }, { type: 'join', room: 'late' });
    for (let room = 0; room < rooms; room += 1) scene.does(CAT, { type: 'join', room: `hidden${room}` });
    for (let at = 0; at < messages; at += 1) scene.does(CAT, say('x'.repeat(16_000), 'hidden'));
    scene.does(BOB, { type: 'join', room: 'late' }, say('last', 'late'));
    expect(textsIn(await scene.copy(BOB, scene.grant(BOB, 'bob')))).toEqual(['first', 'last']);
    // In the activity, a cursor's index is the position of the person's own last event, which they know anyway.
    return scene.server
      .toldTo(BOB, 'export')
      .map(({ runs, next }) => [runs.length, runs.length > 0 ? next : next?.room]);
  };
  expect(await pagesWith(70, 250)).toEqual(await pagesWith(0, 0));
});

test('an export whose history scan is slow returns empty pages with an unchanged cursor, and continues the scan when the request is repeated', () => {
  const scene = new Scene();
  for (let room = 0; room < 4; room += 1)
    for (let at = 0; at < 70; at += 1)
      scene.does([ANN, CAT][room % 2] as number, { type: 'join', room: `r${room}-${at}` });
  scene.does(BOB, say('last', '@cat'));
  const request = { type: 'export', grant: scene.grant(BOB, 'bob'), from: { room: 0, index: 0 } } as const;
  const { server } = scene;
  const read = FileWork.prototype.read;
  jest.spyOn(FileWork.prototype, 'read').mockImplementation(function (this: FileWork, ...given) {
    server.nowMs += 6000;
    return read.apply(this, given);
  });
  for (const id of [1, 2, 1, 3]) server.request(BOB, { ...request, id });
  expect(server.toldTo(BOB, 'export').map(({ id, runs, next }) => [id, runs.length, next?.index])).toEqual([
    [1, 0, 0],
    [2, 0, 0],
    [3, 1, 2],
  ]);
});

test.each([
  [BOB, MAX_EXPORTS.member],
  [ANN, MAX_EXPORTS.admin],
])(
  'a member and an admin can each start only a limited number of data exports in four hours (account %i, limit: %i)',
  (who, max) => {
    const scene = new Scene();
    for (let at = 0; at < max; at += 1) scene.grant(who, 'bob');
    expect(scene.tries(who, { type: 'export-person', who: 'bob' })).toBeDefined();
    scene.server.nowMs += 4 * HOUR_MS;
    scene.server.pass(10);
    expect(scene.tries(who, { type: 'export-person', who: 'bob' })).toBeUndefined();
  },
);

test('a person who exports their own data gets a notice about it, even with only one device', () => {
  const scene = new Scene();
  scene.grant(BOB, 'bob');
  expect(scene.history(BOB, '@bob')).toEqual([expect.stringMatching(/^_synod: You have exported your/)]);
});

test('an export by an admin is recorded in the audit room, and the exported person gets a notice from the system account', () => {
  const scene = new Scene();
  scene.grant(ANN, 'bob');
  expect(scene.history(ANN, '!audit')).toContain('ann: exported the messages, files and other data of bob');
  expect(scene.history(BOB, '@bob')).toEqual([expect.stringMatching(/^_synod: The admin ann has exported your/)]);
});

test.each<[string, (scene: Scene) => unknown]>([
  ['four hours have passed', (scene) => Object.assign(scene.server, { nowMs: scene.server.nowMs + 4 * HOUR_MS })],
  ['the admin has become a member', (scene) => scene.does(ANN, { type: 'role', who: 'cat', role: 'member' })],
  ['the admin has exported somebody else', (scene) => scene.grant(CAT, 'ann')],
])('the messages and files of an export can no longer be read once %s', async (_, change) => {
  const scene = new Scene();
  const file = scene.share(BOB, '@ann', 'a', 'private');
  scene.does(ANN, { type: 'role', who: 'cat', role: 'admin' });
  expect(() => scene.download(CAT, file)).toThrow('no such file');
  const grant = scene.grant(CAT, 'bob');
  expect(scene.download(CAT, file)).toHaveLength(7);
  change(scene);
  scene.server.pass(10);
  await expect(scene.copy(CAT, grant)).rejects.toThrow('this export has expired');
  expect(() => scene.download(CAT, file)).toThrow('no such file');
});

test("permission for an export works only on the device that requested it, and does not cover later uploads, unposted files or other people's files", async () => {
  const scene = new Scene();
  const files = [scene.upload(BOB, 'unposted'), scene.share(CAT, '@bob', 'a', 'of cat')];
  const grant = scene.grant(ANN, 'bob');
  for (const file of [...files, scene.share(BOB, '@cat', 'a', 'later')])
    expect(() => scene.download(ANN, file)).toThrow('no such file');
  scene.does(ANN, { type: 'invite', code: code('phone') });
  scene.open(OTHER_DEVICE, 'ann', { code: 'phone' });
  for (const who of [CAT, OTHER_DEVICE]) await expect(scene.copy(who, grant)).rejects.toThrow('has expired');
});

test('a chat-only token cannot start an export', () => {
  const scene = new Scene();
  const own = { type: 'export-person', who: 'bob' } as const;
  scene.does(BOB, { type: 'add-token', name: '', code: code('token') });
  scene.open(OTHER_DEVICE, 'bob', { code: 'token' });
  expect(scene.tries(OTHER_DEVICE, own)).toBe('not-allowed');
});

test('an export skips a missing file or message, and reports that it is incomplete', async () => {
  const scene = new Scene();
  scene.share(BOB, 'lobby', 'a.txt', 'content');
  const grant = scene.grant(BOB, 'bob');
  const deleting = (name: string) =>
    name.startsWith('files/') && scene.does(BOB, { type: 'delete', room: 'lobby', index: 1 });
  expect(Object.entries(await scene.copy(BOB, grant, deleting)).slice(3)).toEqual([
    [expect.stringMatching(/a\.txt$/), ''],
    ['why', expect.stringContaining('INCOMPLETE.txt')],
    ['INCOMPLETE.txt', expect.stringContaining('a.txt: there is no such file')],
  ]);
  jest.spyOn(History.prototype, 'sourcesWith').mockReturnValue([]);
  expect(await scene.copy(BOB, grant)).toEqual({
    'messages.txt': expect.stringContaining('INCOMPLETE'),
    'activity.txt': '',
    'account.txt': expect.any(String),
    why: expect.stringContaining('a damaged disk'),
  });
});
