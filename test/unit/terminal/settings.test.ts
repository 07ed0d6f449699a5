/** Settings, ignored people, and notifications. */

import { DEFAULT_PREFERENCES, type Preferences } from '../../../src/config/preferences';
import { view } from '../../../src/terminal/screen';
import { colourOf, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { ignoring, message, roomEvent, TIME } from '../client/events';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;

function preferring(preferences: Partial<Preferences>): Story {
  const story = Story.online();
  story.change({ preferences: { ...DEFAULT_PREFERENCES, ...preferences } });
  return story;
}

function ignoringBob(): Story {
  const story = Story.online();
  story.change({ settings: { ...story.chat.settings, ignored: [{ person: 2, nick: 'BOB' }] } });
  return story;
}

function conversation(story: Story): readonly string[] {
  return view(story.state, UNICODE_GLYPHS).conversation.map((row) => row.replace(SGR, ''));
}

function lastNotice(story: Story): string | undefined {
  return story.notices.at(-1);
}

/** The notifications among the window's effects. */
function notifications(story: Story): readonly string[] {
  return story
    .effects()
    .flatMap((effect) => (effect.type === 'notify' ? [`${effect.how} ${effect.title}: ${effect.text}`] : []));
}

describe('/set', () => {
  test('takes effect once the settings file is written, or reports why it cannot', () => {
    const result = { ...DEFAULT_PREFERENCES, timestamps: 'off' as const };
    const story = Story.online().happen({ type: 'preference-set', key: 'timestamps', result, time: TIME });
    expect(lastNotice(story)).toBe('timestamps: off');
    expect(conversation(story)).toContain('                -- alice has joined');
    story.happen({ type: 'preference-set', key: 'theme', result: { problem: 'theme: found "x"' }, time: TIME });
    expect(lastNotice(story)).toBe('theme: found "x"');
    expect(story.chat.preferences).toBe(result);
  });
});

test('with joins=off, the joins and leaves of others are hidden', () => {
  const said = (story: Story) => {
    story.hear(
      roomEvent({ index: 1, position: 2 }),
      message({ index: 2, position: 3 }),
      roomEvent({ event: 'topic', text: 'tea', index: 2, position: 4 }),
      roomEvent({ event: 'leave', index: 2, position: 5 }),
    );
    return conversation(story).slice(1);
  };
  const [alice, joined, ...rest] = said(preferring({ joins: 'on' }));
  expect([alice, joined, rest.at(-1)]).toEqual([
    ' -- alice has joined  09:10',
    ' -- bob has joined  09:10',
    ' -- bob has left  09:10',
  ]);
  expect(said(preferring({ joins: 'off' }))).toEqual([alice, ...rest.slice(0, -1)]);
});

test.each([
  ['time', ' bob  09:10'],
  ['seconds', ' bob  09:10:00'],
  ['position', ' bob  2'],
  ['off', ' bob'],
] as const)('with timestamps=%s, the heading in a narrow pane is "%s"', (timestamps, heading) => {
  const story = Story.online({ columns: 24, rows: 12 }).prefer({ timestamps });
  story.hear(message({ text: 'one two three four five six', index: 2 })).enter('said');
  expect(conversation(story).slice(-5)).toEqual([heading, '   one two three four', '   five six', ' alice', ' ◦ said']);
});

test('with timestamps=position, each message shows its right-aligned log position', () => {
  const story = Story.online({ columns: 84, rows: 12 }).prefer({ timestamps: 'position' });
  story.hear(message({ index: 2, position: 9999 }), message({ index: 3, position: 123_456, text: 'a\nb' }));
  expect(conversation(story.enter('on its way')).slice(1)).toEqual([
    '      1             -- alice has joined',
    '   9999          bob   hello',
    ' 123456          bob   a',
    '                       b',
    '               alice ◦ on its way',
  ]);
});

describe('themes', () => {
  test('a nick always has the same colour in a theme, and none in the theme without colours', () => {
    for (const theme of ['dark', 'light', '16', 'none'] as const) {
      const story = preferring({ theme })
        .resize(110, 24)
        .hear(message({ index: 2 }), roomEvent({ nick: 'Bob', index: 3 }));
      const { conversation: rows, people, coloured } = view(story.state, UNICODE_GLYPHS);
      const colour = colourOf('bob', theme, ['alice', 'Bob']);
      expect(rows.some((row) => row.includes(`${colour}bob`))).toBe(true);
      expect(people.some((row) => row.startsWith(` ${colour}Bob`))).toBe(true);
      expect(coloured).toBe(theme !== 'none');
      expect(colour === '').toBe(theme === 'none');
    }
    expect(colourOf('bob', 'dark')).not.toBe(colourOf('bob', 'light'));
  });
});

describe('/ignore', () => {
  test('messages of ignored people are neither shown nor counted, and cause no notification', () => {
    const story = ignoringBob();
    story.effects();
    story.hear(
      message({ text: 'alice: spam', index: 2 }),
      roomEvent({ event: 'topic', text: 'spam', index: 2 }),
      message({ nick: 'carla', text: 'hello', index: 3 }),
      message({ room: '@bob', text: 'psst', index: 1 }),
    );
    expect(conversation(story).slice(1)).toEqual([' -- alice has joined  09:10', ' carla  09:10', '   hello']);
    expect(story.rooms.map(({ name, unread, mentions }) => [name, unread, mentions])).toEqual([['lobby', 0, 0]]);
    expect(notifications(story)).toEqual([]);
    story.hear(ignoring());
    expect(conversation(story).join('\n')).toMatch(/ bob .*\n ! alice: spam/);
  });

  test('scrolling skips ignored messages', () => {
    const story = ignoringBob();
    for (let index = 2; index < 200; index += 1)
      story.hear(message({ nick: index % 2 === 0 ? 'bob' : 'carla', text: `line ${index}.`, index }));
    expect(conversation(story)).toHaveLength(21);
    const lastAbove = conversation(story)[1];
    expect(conversation(story.press('pageup'))[19]).toBe(lastAbove);
  });
});

test('/clear shows the end of the room, without a divider before the next message', () => {
  const messages = Array.from({ length: 60 }, (_, at) => message({ text: `line ${at}`, index: at + 2 }));
  const story = Story.online()
    .hear(...messages.slice(0, 50))
    .press('pageup');
  story.hear(...messages.slice(50)).enter('/clear');
  expect(story.rooms[0]).toMatchObject({ scrolled: undefined, unread: 0, divider: undefined });
  expect(conversation(story.hear(message({ text: 'next', index: 62 }))).join('\n')).not.toMatch(/new --/);
});

test('/clear empties the pane except for posts that failed, and PgUp loads the cleared messages again', () => {
  const story = Story.online()
    .hear(message({ text: 'old', index: 2 }))
    .enter('mine');
  story.hear({ type: 'error', code: 'x', message: 'no', id: '1' });
  story.enter('/clear');
  expect(conversation(story).join('\n')).not.toMatch(/old|joined/);
  expect(conversation(story).join('\n')).toMatch(/✗ mine\n.*not posted: no/);
  story.effects();
  story.press('pageup');
  expect(story.effects()).toMatchObject([{ type: 'query', query: { type: 'history', room: 'lobby', before: 0 } }]);
  story.hear({ type: 'history', room: 'lobby', messages: [message({ text: 'old', index: 2 })], more: false });
  expect(conversation(story).join('\n')).toMatch(/ bob .*\n {3}old/);
});

describe("the title of the terminal's window", () => {
  const title = (story: Story) => view(story.state, UNICODE_GLYPHS).windowTitle;

  test('shows the current room, and the number of rooms with mentions', () => {
    const story = Story.online();
    expect(title(story)).toBe('#lobby - synod');
    story.hear(message({ room: '@bob', index: 1 }), message({ room: 'dev', text: '@alice', index: 1 }));
    expect(title(story)).toBe('(2) #lobby - synod');
    expect(title(story.press('M-3'))).toBe('(1) @bob - synod');
  });

  test('counts mentions in the current room too while the terminal has no focus', () => {
    const story = Story.online().happen({ type: 'focus', focused: false });
    expect(title(story.hear(message({ text: '@alice!', index: 2 })))).toBe('(1) #lobby - synod');
    expect(title(story.happen({ type: 'focus', focused: true }))).toBe('#lobby - synod');
  });

  test('is short and cannot control the terminal', () => {
    const story = Story.online().hear(message({ room: `@\u001b]0;x\u0007${'y'.repeat(200)}`, index: 1 }));
    expect(title(story.press('M-2'))).toMatch(/^@y+… - synod$/);
    expect(title(story).length).toBeLessThan(80);
  });
});

test('a local file error, such as a full disk, is shown as a notice', () => {
  const story = Story.online().happen({ type: 'notice', text: 'error: the disk is full', time: TIME });
  expect(lastNotice(story)).toBe('error: the disk is full');
});
