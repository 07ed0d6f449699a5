/** One person at several windows: what they do on one device shows in all, and nothing is lost between two windows. */

import type { RoomModel } from '../../../src/client/model/room-model';
import type { ClientEvent, MessageEvent } from '../../../src/client/session/events';
import { openWindow } from '../../../src/client/terminal/update';
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { idOfRoom } from '../rows';
import { ignoring, message, OTHER, OWN, roomEvent, Story, sidebar } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const bare = (row: string) => row.replace(/\u001b\[[\d;]*m/g, '').trimEnd();
const rows = (story: Story) => view(story.state, UNICODE_GLYPHS).conversation.map(bare);
const names = (story: Story) => story.rooms.map(({ name }) => name);
const roomOf = (story: Story, name: string) => story.rooms.find((room) => room.name === name) as RoomModel;
const messages = (room: string, from: number, to: number, fields: Partial<MessageEvent> = {}) =>
  Array.from({ length: to - from + 1 }, (_, at) =>
    message({ room, index: from + at, text: `${from + at}`, ...fields }),
  );
/** The fields of an event that the user caused on another device. */
const elsewhere = { nick: 'alice', session: OTHER };

describe('a new window', () => {
  const markers: ClientEvent = sidebar(
    { room: 'lobby', read: 3, messages: 5 },
    { room: 'dev', read: 2, messages: 5 },
    { room: '@bob', messages: 5 },
  );
  const pages = ['lobby', 'dev', '@bob'].map(
    (room): ClientEvent => ({
      type: 'history',
      room,
      messages: messages(room, 1, 5),
      more: false,
    }),
  );

  test.each([
    ['before', [markers, ...pages]],
    ['after', [...pages.slice(0, 2), markers, ...pages.slice(2)]],
  ])('counts the unread messages of each room if read markers arrive %s the messages', (_, events) => {
    const story = new Story();
    const rooms = ['lobby', 'dev', '@bob'];
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 20, rooms });
    story.hear({ type: 'status', state: 'online', server: 1, reason: '' }, ...events);
    const again = roomEvent({ nick: 'alice', session: OWN, index: 5, position: 20, again: true });
    story.hear(...messages('lobby', 4, 5, { earlier: true }), again);
    expect(story.rooms.map(({ unread }) => unread)).toEqual([0, 3, 5]);
    expect(rows(story).slice(-4)).toEqual([
      '09:10        bob: 3',
      ' -- new --',
      '09:10        bob: 4',
      '09:10        bob: 5',
    ]);
    expect(story.effects()).toContainEqual({ type: 'read', room: 'lobby', index: 5 });
    expect(rows(story.press('M-3')).slice(-6, -4)).toEqual([' -- new --', '09:10        bob: 1']);
  });

  test('shows a room for which /join was typed before the session opened', () => {
    const story = new Story().enter('/join dev');
    story.hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 20,
      rooms: ['lobby', 'dev'],
    });
    const again = { nick: 'alice', session: OWN, again: true } as const;
    story.hear(roomEvent(again), roomEvent({ ...again, room: 'dev' }));
    expect(story.current).toBe('dev');
  });

  test('has the rooms in the order in which they were joined, then the conversations', () => {
    const story = new Story().enter('/query carol');
    story.hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 20,
      rooms: ['dev', 'lobby', '@bob'],
    });
    story.hear(sidebar({ room: '@bob', messages: 1, latest: 9 }));
    expect(names(story)).toEqual(['dev', 'lobby', '@bob', '@carol']);
    expect(story.current).toBe('@carol');
  });

  test('joins several rooms in the given order, so that all windows number them alike, and shows the first', () => {
    const story = new Story();
    const how = { nick: 'alice', room: 'lobby', otherRooms: ['dev'], greeting: [] };
    const { model, effects } = openWindow(how, story.state.size, 0);
    expect(effects).toMatchObject([{ command: { room: 'lobby' } }, { command: { room: 'dev' } }]);
    story.state = model;
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: [] });
    story.hear(...['lobby', 'dev'].map((room) => roomEvent({ room, nick: 'alice', session: OWN })));
    expect([story.current, names(story)]).toEqual(['lobby', ['lobby', 'dev']]);
  });

  test('does not open conversations with ignored people', () => {
    const story = new Story();
    story.hear(ignoring('Troll'));
    story.hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 20,
      rooms: ['@troll', '@bob'],
    });
    story.hear(sidebar({ room: '@troll', messages: 1, unread: 0 }, { room: '@bob', messages: 1 }));
    expect(names(story)).toEqual(['lobby', '@bob']);
  });
});

describe("the user's activity on another device", () => {
  test('does not count as unread, and does not confirm a pending post with the same text', () => {
    const story = Story.online().hear(message({ room: 'dev', text: 'alice: hi', ...elsewhere }));
    expect(roomOf(story, 'dev')).toMatchObject({ unread: 0, mentions: 0 });
    story.enter('same').hear(message({ text: 'same', index: 2, ...elsewhere }));
    expect(roomOf(story, 'lobby').echoes).toHaveLength(1);
  });

  test('opens and closes rooms, but does not bring them to the front', () => {
    const story = Story.online().hear(roomEvent({ room: 'dev', ...elsewhere }));
    expect(names(story)).toEqual(['lobby', 'dev']);
    expect(story.current).toBe('lobby');
    expect(rows(story).at(-1)).toBe('09:10 -- you joined #dev: /join dev shows it');
    story.hear(roomEvent({ room: 'dev', event: 'leave', index: 1, position: 2, ...elsewhere }));
    expect(names(story)).toEqual(['lobby']);
  });

  test('changes the nick here too, even if the event arrives only in a direct conversation', () => {
    const nick = { event: 'nick', text: 'alicia', ...elsewhere } as const;
    expect(Story.online().hear(roomEvent(nick)).chat.nick).toBe('alicia');
    const story = Story.online().hear(roomEvent({ room: '@bob', ...nick }));
    expect(story.chat.nick).toBe('alicia');
    expect(names(story)).toEqual(['lobby']);
  });
});

describe('a direct conversation', () => {
  const renamed = roomEvent({
    room: '@rob',
    roomId: idOfRoom('@bob'),
    nick: 'bob',
    event: 'nick',
    text: 'rob',
    index: 2,
    position: 3,
  });

  test('keeps its list position, messages and draft when the partner changes nick', () => {
    const story = Story.online().hear(...messages('@bob', 1, 2), message({ room: '@carol' }));
    story
      .press('M-2')
      .type('a draft')
      .hear(renamed, message({ room: '@rob', roomId: idOfRoom('@bob'), nick: 'rob', index: 3, position: 4 }));
    expect(names(story)).toEqual(['lobby', '@rob', '@carol']);
    expect(story.current).toBe('@rob');
    const said = [
      '09:10        bob: 1',
      '09:10        bob: 2',
      '09:10          -- bob is now called rob',
      '09:10        rob: hello',
    ];
    expect(rows(story).slice(-4)).toEqual(said);
    expect(story.press('return').effects()).toContainEqual(
      expect.objectContaining({ command: { type: 'direct', nick: 'rob', text: 'a draft', kind: 'message' } }),
    );
  });

  test('shows in its title whether the partner is away or offline', () => {
    const story = Story.online()
      .hear(roomEvent({ index: 1 }), message({ room: '@bob' }))
      .press('M-2');
    const title = () => bare(view(story.state, UNICODE_GLYPHS).title);
    expect(title()).toBe(' @bob');
    for (const event of ['away', 'offline'] as const) {
      story.hear(roomEvent({ event, room: '', text: event }));
      expect(title()).toBe(` @bob · ${event}`);
    }
  });

  test('keeps both drafts if it was opened under the new nick before the nick change arrived', () => {
    const story = Story.online().hear(...messages('@bob', 1, 2));
    story.press('M-2').type('one').press('M-1').enter('/query rob').type('two').hear(renamed);
    expect([story.current, names(story)]).toEqual(['@rob', ['lobby', '@rob']]);
    expect(roomOf(story, '@rob').draft).toBe('one\ntwo');
  });

  test.each(['/join lobby', '/close'])(
    "counts unread messages afresh when a new anonymous user reuses the partner's nick (left with %s)",
    (typed) => {
      const story = Story.online().hear(sidebar({ room: '@gus', read: 2 }), ...messages('@gus', 1, 2));
      story
        .press('M-2')
        .enter(typed)
        .hear(message({ room: '@gus', roomId: 7, index: 1, position: 9 }));
      expect(roomOf(story, '@gus')).toMatchObject({ unread: 1, mentions: 1 });
      expect(story.press('M-2').effects()).toContainEqual({ type: 'read', room: '@gus', index: 1 });
    },
  );

  test('gives up its name when a post is refused because the nick has a new owner', () => {
    const story = Story.online().hear(message({ room: '@gus', roomId: 7 }));
    story.press('M-2').enter('secret').hear({ type: 'error', code: 'nick-reassigned', message: '', id: '1' });
    expect(story.enter('/msg gus').rooms.slice(1)).toMatchObject([
      { name: '@gus#7', id: 7, failed: [{ text: 'secret' }] },
      { name: '@gus', id: 0, failed: [] },
    ]);
  });

  test('stays one conversation if messages under the new nick arrived before the nick change', () => {
    const story = Story.online().hear(
      ...messages('@bob', 1, 1),
      message({ room: '@rob', roomId: idOfRoom('@bob'), index: 2, position: 2 }),
      renamed,
    );
    expect(names(story)).toEqual(['lobby', '@rob']);
    expect(roomOf(story, '@rob').unread).toBe(2);
    expect([...roomOf(story, '@rob').entries].map(({ type }) => type)).toEqual(['message', 'message', 'room-event']);
  });
});

test('/devices lists devices, adds and removes them', () => {
  const requested = (typed: string) => Story.online().enter(typed).effects();
  expect(requested('/devices')).toMatchObject([{ query: { type: 'query', what: 'devices' } }]);
  expect(requested('/devices add')).toEqual([{ type: 'invite', invitation: { type: 'invite' } }]);
  expect(requested('/devices remove old laptop')).toMatchObject([
    { command: { type: 'remove-device', device: 'old laptop' } },
  ]);
  for (const typed of ['/devices remove', '/devices add laptop', '/devices laptop']) {
    expect(rows(Story.online().enter(typed)).slice(-2)).toEqual([
      '09:10 !! /devices takes add, recovery, password, token, or',
      '       ┊ remove NAME',
    ]);
  }
  const [since, lastUse] = [23, 24].map((day) => new Date(2026, 10, day).getTime()) as [number, number];
  const devices = [{ name: 'laptop', key: 'abcdefghijklmnop', current: false, online: false, since, lastUse }];
  const story = Story.online({ columns: 120, rows: 24 }).hear({
    type: 'answer',
    what: 'devices',
    args: {},
    rows: devices,
  });
  expect(rows(story).slice(-2)).toEqual([
    '09:10 -- your devices',
    '           laptop: last used 2026-11-24, added 2026-11-23',
  ]);
  const waiting = Story.online({ columns: 120, rows: 24 }).hear({
    type: 'status',
    state: 'waiting',
    server: 0,
    reason: '',
  });
  expect(rows(waiting.enter('/devices add')).at(-1)).toBe('09:10 -- /devices will run when you are reconnected');
});

describe('a window that was not told which room to open', () => {
  const opened = () => {
    const story = new Story();
    story.effects();
    const { model, effects } = openWindow(
      { nick: 'alice', room: 'lobby', isDefaultRoom: true, greeting: [] },
      story.state.size,
      0,
    );
    expect(effects).toEqual([]);
    story.state = model;
    return story;
  };
  const welcome = (rooms: readonly string[]) =>
    ({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 20, rooms }) as const;
  const joins = (story: Story) =>
    story
      .effects()
      .flatMap((effect) => (effect.type === 'post' && effect.command.type === 'join' ? [effect.command.room] : []));

  test('shows the first room that the person is in, and joins none', () => {
    const story = opened().hear(welcome(['dev', 'ops']));
    expect([story.current, story.rooms.map(({ name }) => name), joins(story)]).toEqual(['dev', ['dev', 'ops'], []]);
  });

  test('joins the default room, once, if the user is in no room', () => {
    const story = opened().hear(welcome([]), welcome([]));
    expect([story.current, joins(story)]).toEqual(['lobby', ['lobby']]);
  });

  test('joins the default room if the user posts before it is connected', () => {
    const story = opened();
    story.enter('hello');
    expect(rows(story).join()).not.toContain('hello waits');
    story.hear(welcome(['dev']));
    expect([story.current, joins(story)]).toEqual(['lobby', ['lobby']]);
  });
});

test('an empty query result is printed as "none"', () => {
  const story = Story.online().hear({ type: 'answer', what: 'invited', args: { room: 'lobby' }, rows: [] });
  expect(rows(story).at(-1)).toBe('09:10 -- invited into #lobby: none');
});
