/** How far a person has read is shared by all their windows. */
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { message, OWN, roomEvent, Story, TIME } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;
const rows = (story: Story) =>
  view(story.state, UNICODE_GLYPHS).conversation.map((row) => row.replace(SGR, '').trimEnd());
const QUERY = { type: 'query', query: { type: 'query', what: 'markers', name: '' }, id: 'markers' };
const earlier = (...indexes: readonly number[]) =>
  indexes.map((index) => message({ index, text: `line ${index}`, earlier: true }));
const join = roomEvent({ nick: 'alice', session: OWN, index: 9 });

function coming(): Story {
  const story = new Story().hear({
    type: 'welcome',
    session: OWN,
    server: 1,
    person: 1,
    nick: 'alice',
    position: 0,
    rooms: [],
  });
  story.hear({ type: 'status', state: 'online', server: 1, reason: '' });
  return story;
}

function markers(story: Story, index: number, room = 'lobby'): Story {
  return story.hear({ type: 'markers', markers: [{ room, index }] });
}

test('read markers are fetched when the window comes online, and when it gets the focus', () => {
  const story = coming();
  expect(story.effects()).toContainEqual(QUERY);
  markers(story, 1);
  story.hear({ type: 'status', state: 'waiting', server: 0, reason: '' });
  story.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true });
  expect(story.effects().filter(({ type }) => type === 'query')).toEqual([]);
  story.hear({ type: 'status', state: 'online', server: 2, reason: '' });
  expect(story.effects().filter((effect) => effect.type === 'query' && effect.id === QUERY.id)).toEqual([QUERY]);
  // That has no answer yet.
  story.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true });
  expect(story.effects().filter(({ type }) => type === 'query')).toEqual([]);
  story.hear({ type: 'error', code: 'x', message: 'not now', id: 'markers' });
  story.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true });
  expect(story.effects()).toEqual([QUERY]);
});

test.each(['before', 'behind'])(
  'a new window has the divider where the person stopped reading, also when markers come %s the messages',
  (when) => {
    const story = coming();
    if (when === 'before') markers(story, 7);
    story.hear(...earlier(6, 7, 8, 9), join);
    if (when === 'behind') markers(story, 7);
    expect(rows(story).slice(-5)).toEqual([
      '09:10        bob: line 7',
      ' -- new --',
      '09:10        bob: line 8',
      '09:10        bob: line 9',
      '09:10          -- alice has joined',
    ]);
    expect(story.effects()).toContainEqual({ type: 'read', room: 'lobby', index: 9 });
  },
);

test('a room that is joined later has it, too', () => {
  const story = coming().hear(join);
  markers(story, 2, 'Dev');
  story.hear(...[2, 3].map((index) => message({ room: 'dev', index, text: `line ${index}`, earlier: true })));
  story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 3 }));
  expect(story.current).toBe('dev');
  expect(rows(story)).toContain(' -- new --');
});

test('the servers are told what was read, once the markers are known', () => {
  const story = coming().hear(join, message({ index: 10 }));
  expect(story.effects().filter(({ type }) => type === 'read')).toEqual([]);
  markers(story, 10);
  story.effects();
  story.hear(message({ index: 11 }), message({ index: 12 }), message({ room: '@bob', index: 1 }));
  expect(story.effects().filter(({ type }) => type === 'read')).toEqual([
    { type: 'read', room: 'lobby', index: 11 },
    { type: 'read', room: 'lobby', index: 12 },
  ]);
  story.press('M-2');
  expect(story.effects()).toEqual([{ type: 'read', room: '@bob', index: 1 }]);
  story.press('M-1', 'pageup').hear(...Array.from({ length: 40 }, (_, at) => message({ index: 13 + at })));
  story.effects();
  story.press('pageup').hear(message({ index: 53 }));
  expect(story.effects().filter(({ type }) => type === 'read')).toEqual([]);
});

test('what was read on another machine is not unread here', () => {
  const story = coming().hear(join);
  markers(story, 9);
  story.hear(...[1, 2, 3].map((index) => message({ room: '@bob', index })));
  expect(story.rooms[1]).toMatchObject({ unread: 3, mentions: 3 });
  markers(story, 2, '@bob');
  expect(story.rooms[1]).toMatchObject({ unread: 1, mentions: 1 });
  markers(story, 1, '@bob');
  expect(story.rooms[1]).toMatchObject({ unread: 1 });
  markers(story, 3, '@bob');
  expect(story.rooms[1]).toMatchObject({ unread: 0, mentions: 0 });
});

test('while something is unread, markers are fetched once a minute', () => {
  const story = markers(coming().hear(join), 1).enter('/query bob');
  const tick = (ms: number) => story.happen({ type: 'tick', time: TIME + ms, nextTryMs: undefined }).effects();
  story.effects();
  expect(tick(120_000)).toEqual([]);
  story.hear(message({ index: 10 }));
  expect(tick(120_001)).toContainEqual(QUERY);
  expect(tick(300_000)).not.toContainEqual(QUERY);
  markers(story, 1);
  expect(tick(300_001)).toContainEqual(QUERY);
  markers(story, 1);
  expect(tick(300_002)).not.toContainEqual(QUERY);
  markers(story, 10);
  expect(tick(900_000)).not.toContainEqual(QUERY);
});

describe('going from one window to another', () => {
  const answer = (story: Story) => story.hear({ type: 'markers', markers: [] });
  const queriesAt = (story: Story, seconds: number) => {
    story.effects();
    story.happen({ type: 'tick', time: TIME + 1000 * seconds, nextTryMs: undefined });
    return story.effects().some(({ type }) => type === 'query');
  };

  test('the one that is left says at once how far the person has read, once', () => {
    const story = answer(Story.online()).hear(message({ index: 2 }));
    story.effects();
    const leave = () => story.happen({ type: 'focus', focused: false }).effects();
    expect(leave()).toEqual([{ type: 'post', command: { type: 'read', room: 'lobby', index: 2 }, id: '' }]);
    expect(leave()).toEqual([]);
  });

  test('the other one asks a second time, because its first query may overtake that', () => {
    const story = answer(Story.online())
      .happen({ type: 'focus', focused: false })
      .happen({ type: 'focus', focused: true });
    expect([1, 2, 3, 4].map((second) => queriesAt(answer(story), second))).toEqual([false, false, true, false]);
  });
});

test('what was read before the servers answered is told, also if they have no marker at all', () => {
  const story = Story.online().hear(message({ index: 2 }));
  story.effects();
  expect(story.hear({ type: 'markers', markers: [] }).effects()).toEqual([{ type: 'read', room: 'lobby', index: 2 }]);
});
