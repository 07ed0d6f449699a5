/** Display names in the window, with the real lookup of profiles. */

import { stripVTControlCharacters } from 'node:util';
import type { QueryCall } from '../../../src/chat/api/queries';
import type { Profile } from '../../../src/chat/features/profiles/profiles';
import { eventOf } from '../../../src/client/session/log-events';
import { DrawnPeople, MAX_PEOPLE } from '../../../src/client/session/profiles';
import { foundParts, logLine } from '../../../src/client/text/events';
import { nameOf, withMentionNames } from '../../../src/client/text/names';
import { sanitize } from '../../../src/client/text/sanitize';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { members, message, roomEvent, sidebar } from '../client/events';
import { personRow, whoisRow } from '../client/rows';
import { message as wireMessage } from '../client/session/script';
import { inputRows, Story } from './window-model';

const UNSET = { title: '', timeZone: '', photo: '', guest: false, admin: false, mayInvite: false };
const BOB: Profile = { ...UNSET, nick: 'bob', person: 2, name: 'Bob Okafor', displayName: 'Bob Okafor' };
const NAMELESS: Profile = { ...UNSET, nick: 'other', person: 9, name: '', displayName: '' };

/** A room with Bob and 2,000 other people, who all come before Bob in the member list. */
function inLargeRoom() {
  const story = Story.online({ columns: 120, rows: 24 });
  const tasks: (() => void)[] = [];
  const server = { bob: BOB, requests: [] as (readonly QueryCall[])[] };
  const answerTo = (query: object) =>
    ({ type: 'answer', rows: /bob|oka|:2}/i.test(JSON.stringify(query)) ? [server.bob] : [NAMELESS] }) as never;
  const isSubscribed = (call: QueryCall) =>
    server.requests.at(-1)?.some(({ args }) => Object(args).nick === Object(call.args).nick);
  const people: DrawnPeople = new DrawnPeople(
    {
      state: { rows: { get: (call) => (isSubscribed(call) ? answerTo(call) : undefined) } },
      subscribe: (_, calls) => server.requests.push(calls) && people.onChange(),
      queryQuietly: (query, then) => then(answerTo(query)),
    },
    { soon: (task) => tasks.push(task) },
    (profiles) => story.happen({ type: 'profiles', profiles }),
  );
  const settle = () => {
    while (tasks.length > 0) tasks.shift()?.();
  };
  people.onChange();
  settle();
  story.hear(members([...Array.from({ length: 2000 }, (_, at) => `a${at}`), 'bob']));
  const screen = () => {
    view(story.state, UNICODE_GLYPHS);
    settle();
    return sanitize(view(story.state, UNICODE_GLYPHS).conversation.join('\n'));
  };
  return { story, people, server, settle, screen };
}

test('display names are fetched once, only for people on screen, and are updated when they change', () => {
  const { story, people, server, screen } = inLargeRoom();
  story.hear(message({ nick: 'bob', author: 2, index: 1, text: '@bob', mentions: [{ person: 2, from: 0, to: 4 }] }));
  story.hear(message({ nick: 'bob', author: undefined, index: 2, text: 'imported' }));
  expect(screen()).toMatch(/Bob Okafor {3}@Bob Okafor.* bob {3}imported/s);
  server.bob = { ...BOB, name: 'Ann', displayName: 'Ann (@bob)', guest: true };
  people.onChange();
  expect(screen()).toContain(' bob (Ann) (guest)   @bob (Ann)');
  expect(server.requests).toHaveLength(1);
  expect(server.requests[0]?.length).toBeLessThan(25);
});

test('at the limit of profile subscriptions, the least recently displayed people are unsubscribed', () => {
  const { story, server, settle } = inLargeRoom();
  for (const first of [1000, 2000]) {
    for (let at = 0; at < MAX_PEOPLE - 1; at += 1) story.chat.profiles?.of(first + at);
    settle();
  }
  expect(server.requests[1]?.slice(MAX_PEOPLE - 2)).toMatchObject([
    { args: { nick: 1998 + MAX_PEOPLE } },
    { args: { nick: 1000 } },
  ]);
});

test('if more people are on screen than profiles can be subscribed to, every profile is still loaded, without endless requests', () => {
  const { story, server, settle } = inLargeRoom();
  const draw = () => Array.from({ length: MAX_PEOPLE + 20 }, (_, at) => story.chat.profiles?.of(1000 + at));
  for (let times = 0; times < 4; times += 1) {
    draw();
    settle();
  }
  expect(draw()).not.toContain(undefined);
  expect(server.requests).toHaveLength(2);
});

test('a display name that two people share is shown with the username, in events for programs and on screen before the profile is loaded', () => {
  const event = eventOf(wireMessage(1, 1, { details: '{"fullName":"Ann","ambiguous":true}', nickNow: 'rob' }));
  expect(event).toMatchObject({ displayName: 'Ann (@rob)' });
  expect(nameOf(undefined, event ?? '')).toBe('rob (Ann)');
});

test('@oka is completed to the username of Bob Okafor', () => {
  const { story, screen } = inLargeRoom();
  story.type('@oka');
  screen();
  expect(story.press('tab').chat.current.draft).toBe('@bob ');
});

test('the quick switcher finds a person by display name', () => {
  const { story, screen } = inLargeRoom();
  story.press('C-k').type('Okafor');
  expect(screen()).toContain('@bob Bob Okafor');
});

test('/whois shows the name, the title and the guest mark', () => {
  const { story } = inLargeRoom();
  const rows = [whoisRow('bob', { profile: { ...BOB, title: 'Auditor', guest: true } })];
  story.enter('/whois bob').hear({ type: 'answer', what: 'whois', args: { nick: 'bob' }, rows });
  expect(inputRows(story).join()).toMatch(/profile: Bob Okafor · Auditor.*guest: yes/s);
});

test('/names shows the name, the title and the guest mark', () => {
  const { story, screen } = inLargeRoom();
  const args = { room: 'lobby' };
  story.enter('/names').hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows: [personRow('bob')] });
  const queries = story
    .effects()
    .flatMap((effect) => (effect.type === 'query' && Object(effect.query).what === 'profiles' ? effect : []));
  expect(queries).toMatchObject([{ query: { args } }]);
  const rows = [{ ...BOB, title: 'Auditor', guest: true }];
  story.hear({ type: 'answer', what: 'profiles', args, rows, id: queries[0]?.id } as never);
  expect(screen()).toMatch(/> bob +guest · Bob Okafor · Auditor/);
});

test("an old message shows its author's current nick", () => {
  const chatMessage = message({ nickNow: 'rob', index: 2 });
  expect(
    stripVTControlCharacters(view(Story.online().hear(chatMessage).state, UNICODE_GLYPHS).conversation.join()),
  ).toContain(' rob  09:10,   hello');
  expect(logLine(chatMessage)).toContain('<rob> hello');
});

test.each([
  ['Zoë Martin', '(@zo', '(@bob '],
  ['Zoë Martin', 'hi @Zoe M', 'hi @bob '],
  ['Søren Yıldız', '@yil', '@bob '],
  ['山田 太郎', '明日は＠山田太', '明日は@bob '],
  ['bobby', '@Bob Ok', '@bob '],
  ['bobby', '@bob ok', '@bob ok'],
  ['bobby', 'me@oka', 'me@oka'],
])(
  'Tab completes a partly typed @mention of a display name to the username (display name: %s, input: %j, result: %j)',
  (name, typed, completed) => {
    const { story, server, screen } = inLargeRoom();
    server.bob = { ...BOB, name, realName: 'Bob Okafor' };
    story.hear(message({ nick: 'bob', author: 2, index: 1 })).type(typed);
    screen();
    expect(story.press('tab').chat.current.draft).toBe(completed);
  },
);

test('quotations, events and search results show a person under the same name as their messages do', () => {
  const { story, screen } = inLargeRoom();
  const first = message({ index: 1, text: 'ask @bob today', mentions: [{ person: 2, from: 4, to: 8 }] });
  story.hear(first, roomEvent({ event: 'topic', nick: 'bob', author: 2, text: 'plans', index: 1, position: 90 }));
  story.hear(message({ index: 2, position: 91, target: 1 }));
  expect(screen()).toMatch(/Bob Okafor set the topic.*Bob Okafor: ask @Bob Okafor today/s);
  const found = withMentionNames(story.chat.profiles, {
    ...first,
    matches: [
      [5, 8],
      [9, 14],
    ],
  });
  expect(foundParts(found)).toEqual(['ask ', '@Bob Okafor', ' ', 'today', '']);
});

test.each([
  [{ status: 'Ill' }, " Bob Okafor's status: Ill"],
  [
    { status: 'Off', statusUntil: +new Date(2027, 0, 12) - 1 },
    " Bob Okafor's status: Off (until Monday, 11 January 2027)",
  ],
  [{ guest: true }, ' Bob Okafor is a guest.'],
  [{ removed: true }, ' Bob Okafor is no longer in this chat.'],
])('a direct conversation with a person whose profile has %j shows a note above the input', (fields, note) => {
  const { story, server, screen } = inLargeRoom();
  server.bob = { ...BOB, ...fields };
  story.enter('/msg bob');
  screen();
  expect(view(story.state, UNICODE_GLYPHS).input).toEqual([note, '> ']);
});

test('a direct conversation stays open under its name, and shows the failed post, if the other person was removed', () => {
  const { story, server, screen } = inLargeRoom();
  server.bob = { ...BOB, removed: true };
  story
    .hear(message({ room: '@bob' }))
    .enter('/msg bob')
    .enter('hello');
  screen();
  story.hear({ type: 'error', code: 'conversation-ended', message: 'gone', id: String(story.chat.posts) });
  expect(story.chat.current).toMatchObject({ name: '@bob', failed: [{ text: 'hello', author: 1 }] });
});

test("a note above the input names the room's guests, or says that the room is archived", () => {
  const story = Story.online().hear(members([personRow('bob'), personRow('gus', { guest: true })]));
  const note = () => view(story.state, UNICODE_GLYPHS).input[0];
  expect(note()).toBe(' A guest can read this room: gus');
  story.hear(sidebar({ room: 'lobby', archived: true }));
  expect(note()).toContain('archived');
});
