/** Tests read markers, which all of a user's windows share. */

import { idOf } from '../../../src/client/session/events';
import { linkTo } from '../../../src/client/text/history-location';
import { message, OWN, roomEvent, sidebar } from '../client/events';
import { inputRows, rows, Story } from './window-model';

const earlier = (...indexes: readonly number[]) =>
  indexes.map((index) => message({ index, text: `line ${index}`, earlier: true }));
const join = roomEvent({ nick: 'alice', session: OWN, index: 9 });

function coming(rooms: readonly string[] = []): Story {
  const story = new Story().hear({
    type: 'welcome',
    session: OWN,
    server: 1,
    person: 1,
    nick: 'alice',
    position: 0,
    rooms,
  });
  story.hear({ type: 'status', state: 'online', server: 1, reason: '' });
  return story;
}

function markers(story: Story, index: number, room = 'lobby'): Story {
  return story.hear(sidebar({ room, read: index }));
}

test.each(['before', 'after'])(
  'a new window puts the divider before new messages at the read marker, if the marker arrives %s the messages',
  (when) => {
    const story = coming(['lobby']);
    if (when === 'before') markers(story, 7);
    story.hear(...earlier(6, 7, 8, 9), join);
    if (when === 'after') markers(story, 7);
    expect(rows(story).slice(-6)).toEqual([
      '   line 7',
      ' -- new --',
      ' bob  09:10',
      '   line 8',
      '   line 9',
      ' -- alice has joined  09:10',
    ]);
    expect(story.effects()).toContainEqual({ type: 'read', room: 'lobby', index: 9 });
  },
);

describe('a room with 300 unread messages', () => {
  const all = Array.from({ length: 400 }, (_, at) => message({ index: at + 1, text: `line ${at + 1}` }));
  const shown = (story: Story) =>
    rows(story)
      .flatMap((row) => / line (\d+)$/.exec(row)?.[1] ?? [])
      .map(Number);
  const posted = (story: Story) =>
    story.effects().flatMap((effect) => (effect.type === 'post' ? [effect.command] : []));

  /** Answers all queries for the history of the lobby. */
  function served(story: Story): Story {
    for (const effect of story.effects()) {
      if (effect.type !== 'query' || effect.query.type !== 'history' || effect.query.room !== 'lobby') continue;
      const older = all.slice(0, (effect.query.before || 401) - 1);
      const messages = older.slice(-effect.query.limit);
      served(
        story.hear({
          type: 'history',
          room: 'lobby',
          messages,
          more: older.length > messages.length,
          ...idOf({ ...effect, line: 0 }),
        }),
      );
    }
    return story;
  }
  const counts = sidebar({ read: 100, messages: 400 }, { room: 'dev', messages: 9, ranges: [7, 10], replies: 1 });
  const opened = () => served(coming(['lobby', 'dev']).hear(counts));

  test('opens at the first unread message, and is marked read page by page without a gap', () => {
    const story = opened();
    expect([rows(story)[0], shown(story)[0], story.room.highlighted]).toEqual([' -- new --', 101, undefined]);
    for (let read = 100; read < 400; served(story.press('pagedown'))) {
      expect(shown(story)).toContain(read + 1);
      read = shown(story).at(-1) ?? 0;
      expect(story.room).toMatchObject({ readThrough: read, unread: 400 - read });
    }
  });

  test('stays unread when the user jumps near its end and posts, and is marked read by /latest', () => {
    const story = opened();
    const { unread } = story.room;
    story
      .enter('/goto #399')
      .enter('on it')
      .hear(message({ index: 401 }));
    expect(story.room).toMatchObject({ unread: unread + 1, scrolled: undefined });
    expect(story.enter('/latest').room).toMatchObject({ unread: 0, readThrough: 401 });
  });

  test.each(['on this device', 'on another device'])(
    'that the user has marked as unread %s stays unread until the user leaves the room and returns',
    (where) => {
      const story = opened()
        .enter('/latest')
        .hear(sidebar({ read: 400 }));
      if (where === 'on this device')
        expect(posted(story.enter('/unread #398'))).toEqual([
          { type: 'read', room: 'lobby', index: 400 },
          { type: 'mark-unread', room: 'lobby', index: 398 },
        ]);
      story.hear(sidebar({ read: 397, messages: 400 }), message({ index: 401 }));
      expect([story.rooms[0]?.unread, story.press('M-2', 'M-1').rooms[0]?.unread]).toEqual([4, 0]);
    },
  );

  test('also loads its latest messages if it is first opened through a link', () => {
    const story = new Story().enter('/query bob');
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: ['lobby'] });
    story
      .hear({ type: 'status', state: 'online', server: 1, reason: '' }, counts)
      .enter(`/goto ${linkTo('lobby', 200)}`);
    served(story.answer('jump', { type: 'place', room: 'lobby', time: 0, index: 200 }));
    expect([shown(story)[0], story.room.unread]).toEqual([200, 300]);
    expect(shown(story.enter('/latest')).at(-1)).toBe(400);
  });

  test('is marked read by /readall, as are rooms that were never shown and their threads', () => {
    expect(posted(opened().enter('/readall'))).toEqual([
      { type: 'read', room: 'lobby', index: 400 },
      { type: 'read', room: 'dev', index: 9 },
      { type: 'read-thread', room: 'dev', root: 0, index: 9 },
    ]);
  });

  test('shows the first unread message if all 300 arrive during a reconnect', () => {
    const status = { type: 'status', server: 1, reason: '' } as const;
    const story = Story.online().hear(...all.slice(1, 100), { ...status, state: 'rerouted' });
    story.hear(...all.slice(100), { ...status, state: 'online' });
    expect(shown(story)[0]).toBe(101);
  });
});

test('when the shown room is deleted, a notice says so, and the next room stays unread', () => {
  const story = Story.online()
    .hear(message({ room: 'dev' }))
    .press('M-2');
  story.hear(...Array.from({ length: 60 }, (_, at) => message({ index: at + 2 })));
  story.hear(roomEvent({ room: 'dev', event: 'room-deleted', position: 99 }));
  expect(inputRows(story).join()).toContain('bob deleted #dev');
  expect(story.rooms[0]?.unread).toBe(60);
});
