/** Tests how profiles are stored in the state, and how they are sent to clients. */

import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { formatQueryResult } from '../../../src/chat/api/queries';
import { resolveMentions } from '../../../src/chat/features/notifications/named-mentions';
import { Profiles, profileRow, updateProfile } from '../../../src/chat/features/profiles/profiles';
import { refuseNick } from '../../../src/chat/rules/nicks';
import { freeUsername } from '../../../src/chat/rules/usernames';
import type { Person } from '../../../src/chat/state/people';
import type { ChatState } from '../../../src/chat/state/state';
import { asPerson } from '../../../src/chat/values/actor';
import { eventsOf } from '../../../src/chat/values/events';
import { ANYTHING, parseQuery } from '../../../src/chat/values/search-query';
import { eventOf } from '../../../src/client/session/log-events';
import { keyFor } from '../../support/people';
import { ServerHarness, say } from '../server/harness';
import { searchRequest } from '../store/search/in-memory';
import { runQuery } from './queries';
import { ALICE, audited, BOB, code, id, restored, sweepDue, verdicts, World } from './world';

const set = (fields: object): Command => ({ type: 'set-profile', who: '', ...fields });
const rowOf = (state: ChatState, nick: string) => profileRow(state, state.personNamed(nick) as Person);

test.each([
  ...['Bob', "Bob O'Kafor, Jr.", '山田 太郎', 'محمد علي', 'प्रिया शर्मा', 'Nguyễn Văn An', 'Ольга', '김민수'].map(
    (name) => [name, name],
  ),
  [' Bob\n\u202eOka\u200bfor\u001b ', 'Bob Okafor'],
  ['\u3164', ''],
  ...['ann lee', 'Аnn Lее', 'Ann Lée', 'AnnLee.', 'Ann Le\u200de', '𝐀nn Lee', 'Ꭺnn Lee', 'A1ice', '\u200d'].map(
    (name) => [name, `${name} (@bob)`],
  ),
])('if another person is named Ann Lee, the display name %j of the user bob is shown as %j', (name, shown) => {
  const world = World.withTwo();
  world.does(ALICE, set({ name: 'Ann Lee' }));
  expect(world.does(BOB, set({ name })).events).toEqual([]);
  expect([world.state, restored(world.state)].map((state) => rowOf(state, 'bob').displayName)).toEqual([shown, shown]);
});

test("a display name gets the username appended while another person's name or username looks like it, and loses it again afterwards", () => {
  const world = World.withTwo();
  world.does(ALICE, set({ name: 'Ann Lee' }));
  const steps: Command[] = [
    set({ name: 'ann lee' }),
    set({ name: '' }),
    { type: 'nick', nick: 'ann_lee' },
    { type: 'nick', nick: 'bob' },
  ];
  for (const [at, command] of steps.entries()) {
    world.does(BOB, command);
    expect(rowOf(world.state, 'alice').displayName).toBe(at % 2 ? 'Ann Lee' : 'Ann Lee (@alice)');
  }
});

test.each([
  [{ name: 'x'.repeat(81) }, 'text-too-long'],
  [{ name: 'Ann (＠alice)' }, 'bad-text'],
  [{ timeZone: 'no zone' }, 'bad-text'],
  [{ who: 'alice' }, 'missing-role'],
  [{ who: 'nobody' }, 'missing-role'],
])('a profile update with the fields %j is refused, and changes nothing', (fields, code) => {
  const world = World.withTwo();
  expect(verdicts(world.does(BOB, set({ title: 'Boss', ...fields })))).toEqual([code]);
  expect(world.state.table(Profiles).rows()).toEqual([]);
});

test("an admin's edit of a profile is audited without the new values, and changing quiet hours keeps the profile's time zone", () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, set({ who: 'bob', name: 'Bob Okafor', timeZone: 'Africa/Lagos' }));
  expect(audited(world).at(-1)).toMatch(/changed the profile of bob$/);
  const quiet = (from: string, to: string): Command => ({ type: 'quiet-hours', from, to, timeZone: '' });
  world.does(BOB, quiet('22:00', '07:00'), set({ timeZone: '' }), quiet('', ''));
  expect(rowOf(world.state, 'bob')).toMatchObject({ name: 'Bob Okafor', timeZone: 'Africa/Lagos' });
});

test("an inviter can set an invitee's name only until the invitee has joined", () => {
  const world = World.withTwo();
  const name = set({ who: 'maria', name: 'Maria Lopez' });
  world.does(BOB, { type: 'invite-person', nick: 'maria', code: code('x') }, name);
  expect(rowOf(world.state, 'maria').name).toBe('Maria Lopez');
  expect(verdicts(world.does(ALICE, name))).toEqual(['missing-role']);
  world.open(id(3), '', { code: code('x') });
  expect(verdicts(world.does(BOB, name))).toEqual(['missing-role']);
});

test('an available username can be derived from any text', async () => {
  const { state } = World.withTwo();
  const names = ['María López', 'BOB', '山田 太郎', 'NickServ', '🙂'];
  expect(names.map((name) => freeUsername(state, name))).toEqual([
    'maría-lópez',
    'bob-2',
    '山田-太郎',
    'nickserv-2',
    'unnamed',
  ]);
  await fc.assert(
    fc.property(
      fc.string({ unit: 'grapheme', maxLength: 60, size: 'max' }),
      (name) => !refuseNick(state, freeUsername(state, name), ''),
    ),
  );
});

test('a display name is sent with messages, is searchable, and its changes reach profile subscribers', async () => {
  const server = new ServerHarness();
  for (const [at, nick] of ['ann', 'bob'].entries()) server.enter(at + 1, at + 1, nick);
  server.pass(1000);
  server.request(1, { type: 'query', id: 1, what: 'profiles', args: { nicks: ['nobody'] } });
  server.submit(1, 1, 2, [say('other')]);
  server.submit(2, 2, 2, [set({ name: 'Bob Okáfor' }), say('hi')]);
  server.pass(1000);
  for (const what of ['find-profiles', 'directory'] as const)
    server.request(1, { type: 'query', id: 2, what, args: { text: 'OKAF bob' } });
  const bob = { nick: 'bob', displayName: 'Bob Okáfor' };
  expect(server.toldTo(1, 'answer').map(({ rows }) => rows)).toMatchObject([[], [bob], [{ name: 'bob' }]]);
  expect(server.toldTo(1, 'presence').at(-1)?.people).toMatchObject([{ profile: bob }]);
  await server.work();
  server.request(1, searchRequest('', { from: 'okafor' }));
  await server.work();
  for (const type of ['deliver', 'found'] as const)
    expect(eventsOf(server.toldTo(1, type).at(-1)?.runs ?? []).map(eventOf)).toMatchObject([bob]);
});

test('a display name that imitates another one by hiding its end behind blanks is shown with the username appended', () => {
  const world = World.withTwo();
  world.does(ALICE, set({ name: 'Ann Lee' }));
  world.does(BOB, set({ name: `Ann Lee${' \u200c'.repeat(30)}x` }));
  expect(rowOf(world.state, 'bob').displayName).toMatch(/\(@bob\)$/);
});

test('a new invitee who is in no room is not announced to profile subscribers', () => {
  const server = new ServerHarness();
  for (const [at, nick] of ['ann', 'bob'].entries()) server.enter(at + 1, at + 1, nick);
  server.request(2, { type: 'query', id: 1, what: 'profiles', args: {} });
  const invite = { type: 'invite-person', nick: 'maria', code: code('x') } as const;
  server.submit(1, 1, 2, [invite, set({ who: 'maria', name: 'Maria Lopez' }), set({ name: 'Ann Lee' })]);
  server.pass(1000);
  const sent = JSON.stringify(server.toldTo(2, 'presence'));
  expect(['Ann Lee', 'Maria Lopez'].filter((name) => sent.includes(name))).toEqual(['Ann Lee']);
});

describe('when the user bob has the display name bobby and the full name Bob Okafor,', () => {
  /** Gives Alice this display name, and returns whom her text mentions and which warnings she gets about people who were missed. */
  function mention(ownName: string, text: string) {
    const world = World.withTwo();
    world.does(BOB, set({ name: 'bobby', realName: 'Bob Okafor' }));
    world.does(ALICE, set({ name: ownName }));
    const state = restored(world.state);
    const args = { room: 'lobby', nicks: text.split('@').slice(1) };
    const { mentions } = resolveMentions(state, asPerson(keyFor(ALICE)), text);
    const rows = runQuery(state, keyFor(ALICE), 'absent', args) ?? [];
    return {
      state,
      found: mentions
        .map(({ person, from, to }) => `${text.slice(from, to)}=${state.personNumbered(person)?.nick}`)
        .join(),
      told: formatQueryResult({ what: 'absent', args, rows }, String).join(),
    };
  }

  test.each([
    ['Maria Lopez', "@bobby, see **@maria lopez**'s plan", '@bobby=bob,@maria lopez=alice'],
    ['', '@Bob Okafor and @bob okafor.', '@Bob Okafor=bob,@bob okafor=bob'],
    ['Bob Smith', '@Bob Smith hi', '@Bob Smith=alice'],
    ["Søren O'Neil Jr.", '@Soren O’Neil Jr. hi', '@Soren O’Neil Jr.=alice'],
    ['山田 太郎', '明日は@山田太郎さん', '@山田太郎=alice'],
    ['🌟 Al', '@🌟 Al!', '@🌟 Al=alice'],
    ['bobby', '@alice (bobby) hi', '@alice (bobby)=alice'],
    ['Joan', '@Jo an idea', ''],
    ['김민수', '@김민수님', '@김민수=alice'],
    ['bob', '@bob hi', '@bob=bob'],
    ['', 'x@bobby `@bobby` @bobby/tool @bobby@host @5pm', ''],
  ])(
    "an @mention resolves to the person whose username or display name it spells (alice's display name: %j, text: %j, mentions: %j)",
    (name, text, found) => {
      expect(mention(name, text).found).toBe(found);
    },
  );

  test.each([
    ['Maria Lopez', '@Maria Lopezz', '', /^@Maria notified nobody/],
    ['Bobby', '@bobby hi', '', /fits several.*write @bob.*write @alice/],
    ['Bob please', '@Bob please sign', '@Bob=bob', /write @alice$/],
    ['Bob Please', '@BOB please sign', '@BOB=bob', /write @alice$/],
    ['Bob I', '@Bob I agree', '@Bob=bob', /write @alice$/],
    ['Bob van Dyke', '@Bob van Dyke hi', '@Bob van Dyke=alice', /bobby was not notified; write @bob/],
    ['bob please', '@bob please sign', '@bob=bob', /fits several.*write @alice$/],
  ])(
    "the sender of an ambiguous or misspelled @mention is told who was not notified (alice's display name: %j, text: %j)",
    (name, text, found, told) => {
      expect(mention(name, text)).toMatchObject({ found, told: expect.stringMatching(told) });
    },
  );

  test('a search finds that user by the full name', () => {
    const { state } = mention('', '');
    expect(runQuery(state, keyFor(ALICE), 'find-profiles', { text: 'okafor' })).toMatchObject([{ name: 'bobby' }]);
    expect(parseQuery('from:"Bob Okafor" plan', ANYTHING)).toMatchObject({ from: 'Bob Okafor', text: ' plan' });
  });
});

test('a status is kept while its person is offline, and is cleared at its end time', () => {
  const world = World.withTwo();
  const status = () => runQuery(restored(world.state), keyFor(ALICE), 'profile', { nick: 'bob' })?.[0]?.status;
  expect(verdicts(world.does(BOB, { type: 'away', text: 'Off', until: 2 ** 52 }))).toEqual(['not-allowed']);
  world.does(BOB, { type: 'away', text: 'Off', until: world.state.time + 120_000 }, { type: 'close' });
  world.sweep(60_000);
  expect(status()).toBe('Off');
  expect([1000, 61_000].map((ms) => sweepDue(world.state, world.state.monotonicTime + ms))).toEqual([false, true]);
  world.sweep(61_000);
  expect(status()).toBeUndefined();
});

test('a recovered person is shown as offline in their rooms until they connect', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' });
  const { changed } = world.does(ALICE, { type: 'recover', nick: 'bob', code: code('x') });
  expect(new Map(changed).has(keyFor(BOB))).toBe(true);
  expect(runQuery(world.state, keyFor(ALICE), 'names', { room: 'lobby' })?.[1]).toMatchObject({ online: false });
});

test.each(['Room Service', 'channel please', ' He\u200bre', 'All, Bob'])(
  'the display name %j is refused because mentioning it would notify the whole room, and is shown with the username if it came from an import',
  (name) => {
    const world = World.withTwo();
    world.does(BOB, set({ name: 'Allé' }), set({ name }), set({ realName: name }));
    expect(rowOf(world.state, 'bob')).toMatchObject({ displayName: 'Allé', realName: undefined });
    updateProfile(world.state, keyFor(BOB), { name });
    world.does(BOB, set({ name, title: 'Cook' }));
    expect(rowOf(world.state, 'bob')).toMatchObject({ displayName: expect.stringContaining('(@bob)'), title: 'Cook' });
    expect(resolveMentions(world.state, asPerson(keyFor(ALICE)), '@channel please').everyone).toBe('channel');
  },
);
