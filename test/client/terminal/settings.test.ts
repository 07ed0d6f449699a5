/** Settings, ignored people, and notifications. */

import { foundItems } from '../../../src/client/model/search';
import { colourOf, UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { localTimeZone } from '../../../src/client/text/dates';
import { NOTIFY_PAUSE_MS } from '../../../src/client/text/relevance';
import { DEFAULT_PREFERENCES, type Preferences } from '../../../src/config/preferences';
import { ignoring, message, OWN, roomEvent, Story, settingsNews, TIME } from './window-model';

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
  const { entries } = story.chat.current;
  return [...entries].flatMap((entry) => (entry.type === 'notice' ? [entry.text] : [])).at(-1);
}

/** The notifications among the window's effects. */
function notifications(story: Story): readonly string[] {
  return story
    .effects()
    .flatMap((effect) => (effect.type === 'notify' ? [`${effect.how} ${effect.title}: ${effect.text}`] : []));
}

describe('/set', () => {
  test('lists all settings, or shows one', () => {
    expect(lastNotice(Story.online().enter('/set'))).toBe(
      'your settings\n  theme: dark\n  timestamps: time\n  panes: on\n  joins: on\n  mouse: off\n  notify: bell',
    );
    expect(lastNotice(Story.online().enter('/set notify'))).toBe('notify: bell');
    expect(lastNotice(Story.online().enter('/theme'))).toBe('theme: dark');
  });

  test.each([
    ['/set timestamps seconds', { type: 'set-preference', key: 'timestamps', text: 'seconds' }],
    ['/set colour', { type: 'set-preference', key: 'colour', text: '' }],
    ['/theme light', { type: 'set-preference', key: 'theme', text: 'light' }],
  ])('requests a change of the preferences file for the input %s', (line, effect) => {
    expect(Story.online().enter(line).effects()).toEqual([effect]);
  });

  test('takes effect once the file is written, or says what is wrong', () => {
    const result = { ...DEFAULT_PREFERENCES, timestamps: 'off' as const };
    const story = Story.online().happen({ type: 'preference-set', key: 'timestamps', result, time: TIME });
    expect(lastNotice(story)).toBe('timestamps: off');
    expect(conversation(story)).toContain('         -- alice has joined');
    story.happen({ type: 'preference-set', key: 'theme', result: { problem: 'theme: found "x"' }, time: TIME });
    expect(lastNotice(story)).toBe('error: theme: found "x"');
    expect(story.chat.preferences).toBe(result);
  });
});

test('with joins=off, join and leave events are hidden', () => {
  const said = (story: Story) => {
    story.hear(
      roomEvent({ index: 1, position: 2 }),
      message({ index: 2, position: 3 }),
      roomEvent({ event: 'topic', text: 'tea', index: 2, position: 4 }),
      roomEvent({ event: 'leave', index: 2, position: 5 }),
    );
    return conversation(story).slice(1);
  };
  const [alice, joined, ...rest] = said(preferring({}));
  expect([alice, joined, rest.at(-1)]).toEqual([
    '09:10          -- alice has joined',
    '09:10          -- bob has joined',
    '09:10          -- bob has left',
  ]);
  expect(said(preferring({ joins: 'off' }))).toEqual(rest.slice(0, -1));
});

test.each([{ pausedUntil: TIME + 1 }, { quietHours: { from: '09:10', to: '09:11' }, timeZone: localTimeZone() }])(
  'the notification pause %j silences the bell until it ends, but mentions are still counted',
  (pause) => {
    const story = Story.online().hear(settingsNews(pause), message({ room: '@bob', index: 1, position: 5 }));
    expect(notifications(story)).toEqual([]);
    expect(story.rooms[1]).toMatchObject({ unread: 1, mentions: 1 });
    story.happen({ type: 'client', event: message({ room: '@bob', index: 2, position: 6 }), time: TIME + 60_000 });
    expect(notifications(story)).toHaveLength(1);
  },
);

test.each([
  ['/ignore @bob', { type: 'ignore', nick: 'bob', on: true }],
  ['/unignore bob', { type: 'ignore', nick: 'bob', on: false }],
  ['/keyword c++ off', { type: 'keyword', text: 'c++', on: false }],
  ['/keyword two words', undefined],
  ['/favourite', { type: 'favourite', room: 'lobby', on: true }],
  ['/pause', { type: 'pause', minutes: 60 }],
  ['/pause 2d', { type: 'pause', minutes: 2880 }],
  ['/pause off', { type: 'pause', minutes: 0 }],
  ['/pause 91d', undefined],
  ['/pause soon', undefined],
  ['/quiet-hours 22:00-7:00', { type: 'quiet-hours', from: '22:00', to: '07:00', timeZone: localTimeZone() }],
])('typing %s sends the settings command %j', (line, command) => {
  expect(
    Story.online()
      .enter(line)
      .effects()
      .find((effect) => effect.type === 'post')?.command,
  ).toEqual(command);
});

test('a change of the settings is announced, but not those that the person already had', () => {
  expect(lastNotice(new Story().hear(ignoring('bob')))).toBeUndefined();
  expect(lastNotice(Story.online().hear(ignoring('bob')))).toBe('ignored: bob');
});

test('with each kind of timestamp, wrapped rows stay aligned with their text', () => {
  const story = Story.online({ columns: 40, rows: 12 }).hear(
    message({ text: 'one two three four five six', index: 2 }),
  );
  story.enter('said');
  expect(conversation(story).slice(2)).toEqual(['09:10   bob: one two three four five six', '      ◦ alice: said']);
  expect(conversation(story.prefer({ timestamps: 'seconds' })).slice(2)).toEqual([
    '09:10:00   bob: one two three four five',
    '           ┊ six',
    '         ◦ alice: said',
  ]);
  const positions = ['   2   bob: one two three four five six', '     ◦ alice: said'];
  expect(conversation(story.prefer({ timestamps: 'position' })).slice(2)).toEqual(positions);
  expect(conversation(story.prefer({ timestamps: 'off' })).slice(2)).toEqual([
    '  bob: one two three four five six',
    '◦ alice: said',
  ]);
});

test('with timestamps=position, messages show right-aligned log positions, and local notices show none', () => {
  const story = Story.online({ columns: 60, rows: 12 }).prefer({ timestamps: 'position' });
  story.hear(message({ index: 2, position: 9999 }), message({ index: 3, position: 123_456, text: 'a\nb' }));
  story.enter('/theme');
  expect(conversation(story).slice(1)).toEqual([
    '     1          -- alice has joined',
    '  9999        bob: hello',
    '123456        bob: a',
    '                 ┊ b',
    '       -- theme: dark',
  ]);
  story.type('on its way').press('return');
  expect(conversation(story).find((row) => row.includes('on its way'))).toBe('          ◦ alice: on its way');
});

describe('themes', () => {
  test('a nick always has the same colour in a theme, and none in the theme without colours', () => {
    for (const theme of ['dark', 'light', '16', 'none'] as const) {
      const story = preferring({ theme })
        .resize(100, 24)
        .hear(message({ index: 2 }), roomEvent({ nick: 'Bob', index: 3 }));
      const { conversation: rows, people, coloured } = view(story.state, UNICODE_GLYPHS);
      const colour = colourOf('bob', theme, ['alice', 'Bob']);
      expect(rows.some((row) => row.includes(`${colour}bob`))).toBe(true);
      expect(people.some((row) => row.startsWith(`${colour}Bob`))).toBe(true);
      expect(coloured).toBe(theme !== 'none');
      expect(colour === '').toBe(theme === 'none');
    }
    expect(colourOf('bob', 'dark')).not.toBe(colourOf('bob', 'light'));
  });
});

describe('/ignore', () => {
  test('a search leaves out ignored people', () => {
    const story = ignoringBob();
    const messages = [message({ text: 'spam', index: 2 }), message({ nick: 'carla', text: 'no spam', index: 3 })];
    const found = messages.map((message) => ({ ...message, matches: [] }));
    story.enter('/search spam').answer('search', { type: 'found', room: '', text: 'spam', before: 0, messages: found });
    expect(foundItems(story.chat)).toMatchObject([{ nick: 'carla' }]);
  });

  test('messages of ignored people are neither shown nor counted, and cause no notification', () => {
    const story = ignoringBob();
    story.effects();
    story.hear(
      message({ text: 'alice: spam', index: 2 }),
      roomEvent({ event: 'topic', text: 'spam', index: 2 }),
      message({ nick: 'carla', text: 'hello', index: 3 }),
      message({ room: '@bob', text: 'psst', index: 1 }),
    );
    expect(conversation(story).slice(1)).toEqual(['09:10          -- alice has joined', '09:10      carla: hello']);
    expect(story.rooms.map(({ name, unread, mentions }) => [name, unread, mentions])).toEqual([['lobby', 0, 0]]);
    expect(notifications(story)).toEqual([]);
    story.hear(ignoring());
    expect(conversation(story).join('\n')).toMatch(/bob: alice: spam/);
  });

  test('unread counts change with the list of ignored people', () => {
    const story = Story.online().hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 0, position: 2 }));
    story
      .press('M-2')
      .hear(message({ index: 2, position: 5, text: '@alice!' }), message({ index: 3, position: 6, nick: 'zoe' }));
    const prefer = (nicks: readonly string[]) => story.hear(ignoring(...nicks)).rooms[0];
    expect(prefer(['bob'])).toMatchObject({ unread: 1, mentions: 0 });
    expect(prefer([])).toMatchObject({ unread: 2, mentions: 1 });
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

test('/clear keeps failed posts only, and PgUp loads the other messages again', () => {
  const story = Story.online()
    .hear(message({ text: 'old', index: 2 }))
    .enter('mine');
  story.hear({ type: 'error', code: 'x', message: 'no', id: '1' });
  story.enter('/clear');
  expect(conversation(story).join('\n')).not.toMatch(/old|joined/);
  expect(conversation(story).join('\n')).toMatch(/alice: mine\n.*not posted: no/);
  story.effects();
  story.press('pageup');
  expect(story.effects()).toMatchObject([{ type: 'query', query: { type: 'history', room: 'lobby', before: 0 } }]);
  story.hear({ type: 'history', room: 'lobby', messages: [message({ text: 'old', index: 2 })], more: false });
  expect(conversation(story).join('\n')).toMatch(/bob: old/);
});

describe('a notification', () => {
  test('comes for a mention that the person does not see', () => {
    const story = Story.online().hear(message({ text: 'alice: here', index: 2 }));
    expect(notifications(story)).toEqual([]);
    story.happen({ type: 'focus', focused: false }).hear(message({ text: 'alice: there', index: 3 }));
    expect(notifications(story)).toEqual(['bell synod #lobby: bob: alice: there']);
  });

  test('comes for mentions in other rooms and for private messages, not for other, own or old messages', () => {
    const story = preferring({ notify: 'desktop' });
    story.effects();
    const hear = (fields: Parameters<typeof message>[0], time: number) =>
      story.happen({ type: 'client', event: message(fields), time });
    hear({ room: 'dev', text: 'nobody', index: 1 }, TIME + NOTIFY_PAUSE_MS);
    hear({ room: 'dev', text: '@alice', session: OWN, index: 2 }, TIME + 2 * NOTIFY_PAUSE_MS);
    hear({ room: 'dev', text: '@alice', earlier: true, index: 3 }, TIME + 3 * NOTIFY_PAUSE_MS);
    expect(notifications(story)).toEqual([]);
    hear({ room: 'dev', text: '@Alice?', index: 4 }, TIME + 4 * NOTIFY_PAUSE_MS);
    hear({ room: '@bob', text: 'psst\u001b]0;x\u0007\n!', index: 1 }, TIME + 5 * NOTIFY_PAUSE_MS);
    expect(notifications(story)).toEqual(['desktop synod #dev: bob: @Alice?', 'desktop synod: bob: psst ⏎ !']);
  });

  test("still comes after the machine's clock was set back", () => {
    const story = Story.online().happen({ type: 'focus', focused: false });
    const hear = (index: number, time: number) =>
      story.happen({ type: 'client', event: message({ text: '@alice?', index }), time });
    hear(2, TIME + 24 * 3600 * 1000);
    expect(notifications(story)).toHaveLength(1);
    hear(3, TIME);
    expect(notifications(story)).toHaveLength(1);
  });

  test('comes once for a flood of messages, is short, and can be switched off', () => {
    const flood = Array.from({ length: 50 }, (_, at) => message({ room: '@bob', text: 'x'.repeat(5000), index: at }));
    const [notification, ...more] = notifications(Story.online().hear(...flood));
    expect(more).toEqual([]);
    expect(notification).toBe(`bell synod: bob: ${'x'.repeat(115)}`);
    expect(notifications(preferring({ notify: 'off' }).hear(...flood))).toEqual([]);
  });
});

describe("the title of the terminal's window", () => {
  const title = (story: Story) => view(story.state, UNICODE_GLYPHS).windowTitle;

  test('shows the room, and in how many rooms there are mentions', () => {
    const story = Story.online();
    expect(title(story)).toBe('#lobby - synod');
    story.hear(message({ room: '@bob', index: 1 }), message({ room: 'dev', text: '@alice', index: 1 }));
    expect(title(story)).toBe('(2) #lobby - synod');
    expect(title(story.press('M-3'))).toBe('(1) @bob - synod');
  });

  test('counts mentions in this room while the terminal has no focus', () => {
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

test('errors of files are shown in the window', () => {
  const story = Story.online().happen({ type: 'notice', text: 'error: the disk is full', time: TIME });
  expect(lastNotice(story)).toBe('error: the disk is full');
});
