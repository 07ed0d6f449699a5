import { view } from '../../../src/terminal/screen';
import { editorOf } from '../../../src/terminal/state/state';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { MAX_ENTRIES, MAX_ENTRIES_SCROLLED } from '../../../src/ui/messages';
import { newRoom } from '../../../src/ui/room';
import type { RoomModel } from '../../../src/ui/room-model';
import { members, message, OWN, roomEvent, TIME } from '../client/events';
import { personRow } from '../client/rows';
import { bare, Story } from './window-model';

function room(story: Story, name = story.current): RoomModel {
  return story.rooms.find((each) => each.name === name) ?? newRoom('missing', 0);
}

function typed(story: Story): string {
  const { before, after } = editorOf(story.state);
  return `${before.join('')}|${after.join('')}`;
}

describe("a room's members", () => {
  test('are marked while they are moderators of the room', () => {
    const story = Story.online({ columns: 120, rows: 24 });
    const rows = [personRow('bob', { moderator: true })];
    story.hear(members(rows));
    const shown = () => view(story.state, UNICODE_GLYPHS).people.map(bare).join();
    expect(shown()).toContain(' bob (mod)');
    story.enter('/names').hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows });
    expect(view(story.state, UNICODE_GLYPHS).conversation.join()).toMatch(/> bob +moderator/);
    story.press('escape');
    story.hear(members(['bob']));
    expect(shown()).not.toContain(' bob (mod)');
    story.hear(members(rows));
    expect(shown()).toContain(' bob (mod)');
  });
});

describe('in the room list,', () => {
  function two(): Story {
    return Story.online()
      .enter('/join dev')
      .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }));
  }

  test('Ctrl-N, Ctrl-P, Alt-number and Alt-arrows switch between rooms', () => {
    const story = two();
    expect(story.press('C-n').current).toBe('lobby');
    expect(story.press('C-n').current).toBe('dev');
    expect(story.press('C-p').current).toBe('lobby');
    expect(story.press('M-2').current).toBe('dev');
    expect(story.press('M-9').current).toBe('dev');
    expect(story.press('M-up').current).toBe('lobby');
    expect(story.press('M-down').current).toBe('dev');
  });

  test('Alt-/ toggles between the current and the previous room', () => {
    const story = two().enter('/query bob');
    expect(story.press('M-/').current).toBe('dev');
    expect(story.press('M-/').current).toBe('@bob');
    story.press('M-/').enter('/msg @bob').enter('/leave');
    expect(story.press('M-/').current).toBe('dev');
  });
});

describe('earlier messages', () => {
  test('are inserted without duplicates and without moving a scrolled view', () => {
    const said = (index: number) => message({ index, position: index, text: `said ${index}`, earlier: true });
    const types = (story: Story) =>
      [...room(story).entries].map((entry) => (entry.type === 'message' ? entry.text : entry.type));
    const story = new Story().enter('/theme').hear(said(2), said(3), said(3));
    expect(types(story)).toEqual(['said 2', 'said 3']);
    story
      .hear(roomEvent({ nick: 'alice', session: OWN, index: 3, position: 4 }))
      .enter('/theme')
      .hear(said(3));
    expect(types(story)).toEqual(['said 2', 'said 3', 'room-event']);
    for (const isFirst of [true, false]) {
      const scrolled = new Story({ columns: 40, rows: 8 });
      if (isFirst) scrolled.hear(said(2));
      for (let at = 0; at < 20; at += 1) scrolled.hear(said(10 + at));
      if (!isFirst) scrolled.hear(roomEvent({ nick: 'alice', session: OWN, index: 2, position: 3 }));
      const rows = () => view(scrolled.state, UNICODE_GLYPHS).conversation.slice(0, -1);
      const before = scrolled.press('pageup', 'pageup') && rows();
      scrolled.hear(said(4));
      expect(rows()).toEqual(before);
    }
  });
});

test('the number of messages in memory is limited, even while the user is scrolled far up', () => {
  const story = Story.online();
  for (let index = 2; index <= MAX_ENTRIES + 10; index += 1) story.hear(message({ index }));
  expect(room(story).entries).toHaveLength(MAX_ENTRIES);
  expect(room(story).earlier).toBe('maybe');
  story.press('pageup');
  story.hear(message({ index: MAX_ENTRIES + 11 }));
  expect(room(story).entries).toHaveLength(MAX_ENTRIES + 1);
  const messages = Array.from({ length: 2 * MAX_ENTRIES_SCROLLED }, (_, at) =>
    message({ index: at - 2 * MAX_ENTRIES_SCROLLED }),
  );
  story.hear({ type: 'history', room: 'lobby', messages, more: true });
  expect(room(story).entries).toHaveLength(MAX_ENTRIES_SCROLLED);
  story.press('pagedown', 'pagedown');
  expect(room(story)).toMatchObject({ scrolled: undefined, earlier: 'maybe' });
  expect(room(story).entries).toHaveLength(MAX_ENTRIES);
});

describe('quitting', () => {
  test('Ctrl-C warns and keeps the draft, and quits the second time', () => {
    const story = Story.online().type('draft').press('C-c');
    expect(story.effects()).toEqual([]);
    expect(typed(story)).toBe('draft|');
    expect(story.state.quitWarned).toBe(true);
    expect(story.type('!').state.quitWarned).toBe(false);
    story.press('C-c', 'C-c');
    expect(story.effects()).toEqual([{ type: 'close' }]);
    expect(story.press('C-c').effects()).toEqual([{ type: 'quit' }]);
  });

  test('Ctrl-D quits only on an empty line', () => {
    const story = Story.online().type('ab').press('home', 'C-d');
    expect(typed(story)).toBe('|b');
    expect(story.effects()).toEqual([]);
    expect(story.press('C-d', 'C-d').effects()).toEqual([{ type: 'close' }]);
  });
});

test('each room has its own draft and input history', () => {
  const story = Story.online()
    .enter('said in the lobby')
    .type('a draft')
    .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }))
    .press('M-2');
  expect(typed(story)).toBe('|');
  story.enter('said in dev').type('x').press('up');
  expect(typed(story)).toBe('said in dev|');
  expect(typed(story.press('M-1'))).toBe('a draft|');
  expect(typed(story.press('up'))).toBe('said in the lobby|');
  expect(typed(story.press('down'))).toBe('a draft|');
  expect(typed(story.press('M-2'))).toBe('said in dev|');
});

describe('in the terminal client,', () => {
  test.each([
    ['C-z', { type: 'suspend' }],
    ['C-l', { type: 'repaint' }],
  ])('the key %s produces its effect on the terminal (suspend or repaint)', (key, effect) => {
    expect(Story.online().press(key).effects()).toEqual([effect]);
  });

  test('Alt-Enter makes a line break, Enter sends both lines', () => {
    const story = Story.online().type('one').press('M-return').enter('two');
    expect(story.effects()).toMatchObject([{ command: { text: 'one\ntwo' } }]);
    expect(typed(story)).toBe('|');
  });

  test('Enter on a blank line posts nothing', () => {
    expect(Story.online().enter('  ').effects()).toEqual([]);
  });

  test('an unknown command shows an explanation, and is kept in the input history', () => {
    const story = Story.online().enter('/jion dev');
    expect(story.notices).toEqual([
      'there is no command /jion; /help lists the commands; to post it as text, begin with //',
    ]);
    expect(typed(story.press('up'))).toBe('/jion dev|');
  });
});

test('a paste is one undo step, without colours and control characters', () => {
  const story = Story.online().happen({ type: 'paste', time: TIME, text: '\u001b[31mone\r\n\ttwo\u0007\rthree' });
  expect(typed(story)).toBe('one\n\ttwo\nthree|');
  expect(story.effects()).toEqual([]);
});
