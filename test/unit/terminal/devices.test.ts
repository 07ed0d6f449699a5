/** Tests one user with several windows: what they do on one device shows on all, and nothing is lost between two windows. */

import type { ClientEvent, MessageEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, OWN, roomEvent, sidebar } from '../client/events';
import { idOfRoom } from '../client/rows';
import { bare, inputRows, rows, Story } from './window-model';

const names = (story: Story) => story.rooms.map(({ name }) => name);
const messages = (room: string, from: number, to: number, fields: Partial<MessageEvent> = {}) =>
  Array.from({ length: to - from + 1 }, (_, at) =>
    message({ room, index: from + at, text: `${from + at}`, ...fields }),
  );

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
    expect(rows(story).slice(-5)).toEqual(['   3', ' -- new --', ' bob  09:10', '   4', '   5']);
    expect(story.effects()).toContainEqual({ type: 'read', room: 'lobby', index: 5 });
    expect(rows(story.press('M-3')).slice(-7, -4)).toEqual([' -- new --', ' bob  09:10', '   1']);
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

  test('keeps its place in the room list, its messages and its draft when the other person changes their username', () => {
    const story = Story.online().hear(...messages('@bob', 1, 2), message({ room: '@carol' }));
    story
      .press('M-2')
      .type('a draft')
      .hear(renamed, message({ room: '@rob', roomId: idOfRoom('@bob'), nick: 'rob', index: 3, position: 4 }));
    expect(names(story)).toEqual(['lobby', '@rob', '@carol']);
    expect(story.current).toBe('@rob');
    const said = ['   1', '   2', ' -- bob is now called rob  09:10', ' rob  09:10', '   hello'];
    expect(rows(story).slice(-5)).toEqual(said);
    expect(story.press('return').effects()).toContainEqual(
      expect.objectContaining({ command: { type: 'say', room: '@rob', text: 'a draft', kind: 'message' } }),
    );
  });

  test('shows in its title whether the other person is offline or paused, but not their status text', () => {
    const story = Story.online()
      .hear(roomEvent({ index: 1 }), message({ room: '@bob' }))
      .press('M-2');
    const title = () => /┬( .*) ─/.exec(bare(view(story.state, UNICODE_GLYPHS).title))?.[1];
    expect(title()).toBe(' @bob');
    story.hear(roomEvent({ event: 'away', room: '', text: 'On call' }));
    expect(title()).toBe(' @bob');
    story.hear(roomEvent({ event: 'offline', room: '' }));
    story.hear({ type: 'answer', what: 'paused', args: {}, rows: [{ person: 2 }], isNews: true });
    expect(title()).toBe(' @bob · offline · notifications paused');
  });
});

test('/devices lists devices, adds and removes them', () => {
  const requested = (typed: string) => Story.online().enter(typed).effects();
  expect(requested('/devices')).toMatchObject([{ query: { type: 'query', what: 'devices' } }]);
  expect(requested('/devices recent')).toMatchObject([{ query: { what: 'additions' } }]);
  expect(requested('/devices add')).toEqual([{ type: 'invite', invitation: { type: 'invite' } }]);
  expect(requested('/devices remove old laptop')).toMatchObject([
    { command: { type: 'remove-device', device: 'old laptop' } },
  ]);
  for (const typed of ['/devices remove', '/devices add laptop', '/devices laptop']) {
    expect(inputRows(Story.online().enter(typed))[0]).toMatch(/!! \/devices takes add, recovery/);
  }
  const [since, lastUse] = [23, 24].map((day) => new Date(2026, 10, day).getTime()) as [number, number];
  const devices = [
    {
      name: 'laptop',
      key: 'abcdefghijklmnop',
      current: false,
      online: false,
      since,
      lastUse,
      id: 1,
      kind: 'device',
      scope: 'full',
      suspended: false,
    } as const,
  ];
  const story = Story.online({ columns: 120, rows: 24 }).hear({
    type: 'answer',
    what: 'devices',
    args: {},
    rows: devices,
  });
  expect(rows(story).slice(-3)).toEqual([
    ' Your devices: Up and Down select, Enter opens, Esc closes',
    '> laptop: last used 2026-11-24, added 2026-11-23, ID 1',
    expect.stringMatching(/^ {2}Recently added.*\/devices recent/),
  ]);
  expect(story.press('return').effects()).toEqual([]);
  expect(inputRows(story)).toContain('   /devices remove 1 signs it out');
  const waiting = Story.online({ columns: 120, rows: 24 }).hear({
    type: 'status',
    state: 'waiting',
    server: 0,
    reason: '',
  });
  expect(inputRows(waiting.enter('/devices add'))[0]).toBe('-- /devices will run when you are reconnected');
});
