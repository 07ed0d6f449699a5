import assert from 'node:assert/strict';
import fc from 'fast-check';
import { type View, view } from '../../../src/terminal/screen';
import { cellsOf } from '../../../src/terminal/state/cells';
import type { WindowState } from '../../../src/terminal/state/state';
import { openWindow, update } from '../../../src/terminal/update';
import { layoutOf } from '../../../src/terminal/view/layout';
import { ASCII_GLYPHS, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { newRoom } from '../../../src/ui/room';
import { NO_ROOM } from '../../../src/ui/rooms';
import { message, OWN, roomEvent, TIME } from '../client/events';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;

/** White on red. */
const RED = '\u001b[1;37;41m';

function bare(text: string): string {
  return text.replace(SGR, '');
}

function shownOf(model: WindowState): View {
  return view(model, UNICODE_GLYPHS);
}

const withTwoRooms = (columns: number) => Story.online({ columns, rows: 24 }).hear(message({ room: '@bob' }));

test.each([
  [120, { rooms: 18, people: 18, conversation: 82 }],
  [102, { rooms: 18, people: 18, conversation: 64 }],
  [101, { rooms: 18, people: 0, conversation: 82 }],
  [80, { rooms: 15, people: 0, conversation: 64 }],
  [79, { rooms: 0, people: 0, conversation: 79 }],
  [20, { rooms: 0, people: 0, conversation: 20 }],
])('at %i columns, only the side panes that fit are shown', (columns, widths) => {
  expect(layoutOf(withTwoRooms(columns).state)).toEqual({
    ...widths,
    thread: 0,
    banner: 0,
    cluster: 0,
    height: 21,
  });
});

test.each([
  ['on', { rooms: 18, people: 18, conversation: 72 }],
  ['rooms', { rooms: 18, people: 0, conversation: 91 }],
  ['off', { rooms: 0, people: 0, conversation: 110 }],
] as const)('the setting panes=%s decides which side panes are shown', (panes, widths) => {
  const story = withTwoRooms(110);
  expect(layoutOf(story.change({ preferences: { ...story.chat.preferences, panes } }).state)).toMatchObject(widths);
});

test('the member list is hidden in a one-to-one conversation, and when no room is open', () => {
  const story = withTwoRooms(110);
  expect(layoutOf(story.enter('/query bob').state)).toMatchObject({ people: 0, conversation: 91 });
  expect(layoutOf(story.press('M-1').state)).toMatchObject({ people: 18, conversation: 72 });
  expect(layoutOf(story.change({ current: newRoom(NO_ROOM, 0) }).state)).toMatchObject({ people: 0, conversation: 91 });
});

test('at any window size, the content of each pane fits into it', async () => {
  const text = fc.oneof(fc.string({ unit: 'grapheme', maxLength: 200 }), fc.string({ unit: 'binary', maxLength: 40 }));
  const step = fc.oneof(
    text.map((said) => ({ what: 'say', said })),
    text.map((said) => ({ what: 'type', said })),
    text.map((said) => ({ what: 'topic', said })),
    text.map((said) => ({ what: 'status', said })),
    fc
      .constantFrom('pageup', 'pagedown', 'return', 'tab', 'C-c', 'left', 'home', 'escape', 'up', 'M-return')
      .map((said) => ({ what: 'key', said })),
    fc.tuple(fc.integer({ min: 1, max: 200 }), fc.integer({ min: 1, max: 60 })).map(([columns, rows]) => ({
      what: 'resize',
      said: `${columns} ${rows}`,
    })),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const story = Story.online();
      let index = 1;
      for (const { what, said } of steps) {
        index += 1;
        if (what === 'say') story.hear(message({ nick: said.slice(0, 20), text: said, index }));
        else if (what === 'type') story.happen({ type: 'paste', text: said, time: TIME });
        else if (what === 'topic') story.hear(roomEvent({ event: 'topic', text: said, index }));
        else if (what === 'status') story.hear({ type: 'status', state: 'waiting', server: 0, reason: said });
        else if (what === 'key') story.press(said);
        else story.resize(Number(said.split(' ')[0]), Number(said.split(' ')[1]));
        const { columns } = story.state.size;
        const shown = shownOf(story.state);
        const { layout } = shown;
        const rows: [string, number][] = [
          [shown.title, columns],
          [shown.status, columns],
          ...shown.input.map((row): [string, number] => [row, Math.max(6, columns)]),
          ...shown.banner.map((row): [string, number] => [row, columns]),
          ...shown.rooms.map((row): [string, number] => [row, layout.rooms]),
          ...shown.people.map((row): [string, number] => [row, layout.people]),
          ...shown.conversation.map((row): [string, number] => [row, layout.conversation]),
        ];
        for (const [row, width] of rows) {
          expect(cellsOf(bare(row))).toBeLessThanOrEqual(width);
          // biome-ignore lint/suspicious/noControlCharactersInRegex: nothing of the kind may be left
          assert.doesNotMatch(bare(row), /[\u0000-\u001f\u007f-\u009f]/);
        }
        for (const pane of [shown.rooms, shown.people, shown.conversation])
          expect(pane.length).toBeLessThanOrEqual(layout.height);
        const { rows: high } = story.state.size;
        expect(shown.input.length).toBeLessThanOrEqual(1 + Math.max(1, Math.min(8, high / 3)));
        const others = shown.banner.length + shown.input.length + 2;
        expect(layout.height).toBe(Math.max(1, high - others));
        expect(shown.cursor.row).toBeLessThan(shown.input.length);
        expect(shown.cursor.column).toBeGreaterThanOrEqual(2);
        expect(shown.cursor.column).toBeLessThan(Math.max(8, columns));
      }
    }),
    { numRuns: 40 },
  );
});

describe('the input', () => {
  test('takes as many rows as it needs, and scrolls when it has reached its maximum height', () => {
    const story = Story.online({ columns: 20, rows: 24 }).type('abcdefghijklmnopqrstuvwxyz');
    expect(shownOf(story.state)).toMatchObject({
      input: ['> abcdefghijklmnopq', '  rstuvwxyz'],
      cursor: { row: 1, column: 11 },
      layout: { height: 20 },
    });
    expect(shownOf(story.press('home').state).cursor).toEqual({ row: 0, column: 2 });
    expect(shownOf(story.press('end').type('34567890').state).cursor).toEqual({ row: 1, column: 19 });
  });

  test("has at most eight rows and a third of the window's height, and always shows the cursor's row", () => {
    const story = Story.online({ columns: 80, rows: 40 }).happen({ type: 'paste', time: TIME, text: 'a\nb\nc' });
    story
      .happen({ type: 'paste', time: TIME, text: '\nd\ne\nf' })
      .happen({ type: 'paste', time: TIME, text: '\ng\nh\ni' });
    const ends = shownOf(story.state);
    expect(ends).toMatchObject({ cursor: { row: 7, column: 3 }, layout: { height: 30 } });
    expect(ends.input).toEqual(['↑ b', '  c', '  d', '  e', '  f', '  g', '  h', '  i']);
    expect(shownOf(story.resize(80, 9).state).input).toEqual(['↑ g', '  h', '  i']);
    expect(shownOf(story.press('up', 'up', 'up').state)).toMatchObject({
      input: ['↑ d', '  e', '↓ f'],
      cursor: { row: 2, column: 3 },
    });
    expect(shownOf(story.resize(20, 5).state).input).toEqual(['↕ f']);
    expect(view(story.state, ASCII_GLYPHS).input).toEqual([': f']);
  });

  test('wraps by cells, not by characters', () => {
    const story = Story.online().type('漢字é👍').press('left');
    expect(shownOf(story.state)).toMatchObject({ input: ['> 漢字é👍'], cursor: { row: 0, column: 7 } });
    const narrow = Story.online({ columns: 10, rows: 24 }).type('漢字漢字漢');
    expect(shownOf(narrow.state)).toMatchObject({ input: ['> 漢字漢', '  字漢'], cursor: { row: 1, column: 6 } });
  });

  test('shows line breaks, and a dot for characters that do not print', () => {
    const story = Story.online().happen({ type: 'paste', time: TIME, text: 'a\r\nb\u200b\tc' });
    expect(shownOf(story.state).input).toEqual(['> a', '  b·    c']);
  });
});

describe('the status line', () => {
  test('suggests Alt-K instead of Ctrl-K in a draft or an edit, where Ctrl-K would cut text', () => {
    const edit = Story.online()
      .hear(message({ index: 2, nick: 'alice', session: OWN }))
      .press('up');
    for (const story of [Story.online().type('draft'), edit]) {
      expect(shownOf(story.state).status).toContain('Alt-K go to');
      expect(story.press('M-k').state.overlay?.type).toBe('switcher');
    }
  });

  test('shows the nick, the room, "up to date" and the number of unconfirmed posts', () => {
    const story = Story.online().hear(message({ index: 2, position: 42 }));
    expect(bare(shownOf(story.state).status).trimEnd()).toMatch(
      /^ alice \| #lobby \| up to date +Ctrl-K go to \| F1 help$/,
    );
    story.enter('hi');
    expect(bare(shownOf(story.state).status)).toContain('| 1 not confirmed');
  });

  test('is shortened only when it does not fit', () => {
    const whole = ' alice | #lobby | up to date';
    const story = Story.online({ columns: whole.length, rows: 24 });
    expect(bare(shownOf(story.state).status)).toBe(whole);
    story.resize(whole.length - 1, 24);
    expect(bare(shownOf(story.state).status).trimEnd()).toBe(' alice | #lobby     F1 help');
  });

  test('lists the numbers of hidden rooms with unread messages, those with mentions first', () => {
    const story = Story.online({ columns: 40, rows: 12 });
    for (const name of ['dev', 'ops']) story.hear(roomEvent({ room: name, nick: 'alice', session: OWN, index: 0 }));
    story.press('M-1').hear(message({ room: 'dev', index: 1 }), message({ room: 'ops', index: 1, text: '@alice?' }));
    expect(bare(shownOf(story.state).status)).toMatch(/^ alice \| #lobby \[3!,2\] \| /);
    expect(bare(shownOf(story.press('M-2').state).status)).toMatch(/^ alice \| #dev \[3!\] \| /);
    expect(bare(shownOf(story.resize(80, 24).state).status)).toMatch(/^ alice \| #dev \| /);
    for (let at = 0; at < 30; at += 1) story.hear(message({ room: `@n${at}`, index: 1 }));
    expect(bare(shownOf(story.state).status)).toMatch(/^ alice \| #dev \[22!,23!,24!,25!,26!,…\] \| /);
  });

  test('also says "up to date" if the user read all messages in an earlier window', () => {
    const story = new Story();
    const welcome = {
      type: 'welcome',
      session: OWN,
      server: 2,
      person: 1,
      nick: 'alice',
      position: 42,
      rooms: ['lobby'],
    } as const;
    story.hear(welcome, { type: 'status', state: 'online', server: 2, reason: '' });
    expect(bare(shownOf(story.state).status)).toContain('| up to date');
  });

  test('says that the person has set a status', () => {
    const story = Story.online().hear(roomEvent({ room: '', nick: 'alice', event: 'away', text: 'tea' }));
    expect(bare(shownOf(story.state).status)).toContain(' alice (status set) | #lobby');
    story.hear(roomEvent({ room: '', nick: 'alice', event: 'online' }));
    expect(bare(shownOf(story.state).status)).toContain(' alice | #lobby');
  });

  test('shows the connection problem if the window is too short for a banner', () => {
    const story = Story.online({ columns: 60, rows: 7 }).enter('hi');
    story.hear({ type: 'status', state: 'no-majority', server: 0, reason: 'for many reasons '.repeat(9) });
    const { status, banner } = shownOf(story.state);
    expect(banner).toEqual([]);
    expect(bare(status)).toMatch(/^ Reconnecting \(1 not confirmed\)\. Your messages will be/);
    expect(status.startsWith(RED)).toBe(true);
  });
});

describe('the connection banner', () => {
  const bannerOf = (story: Story) => shownOf(story.state).banner.map((row) => bare(row).trimEnd());
  /** The first row of the cluster pane (F2), to which the banner refers. */
  const detailsOf = ({ state }: Story) => {
    const { cluster } = shownOf({ ...state, cluster: { isRequested: false, reports: [] } });
    return bare(cluster[1] ?? '').trim();
  };
  const RECONNECTING = ' Reconnecting. Your messages will be sent. F2 shows details.';

  test('is absent while the connection works', () => {
    expect(bannerOf(Story.online())).toEqual([]);
  });

  test.each([
    ['connecting', RECONNECTING],
    ['waiting', RECONNECTING],
    ['rerouted', RECONNECTING],
    ['no-majority', RECONNECTING],
    ['slowed', ' Sending too fast. Your messages will be sent.'],
  ] as const)('says what is wrong when the connection is %s', (state, expected) => {
    const story = Story.online().hear({ type: 'status', state, server: 0, reason: '2 of 3 servers connected' });
    expect(bannerOf(story)).toEqual([expected]);
    expect(shownOf(story.state).banner[0]?.startsWith(RED)).toBe(true);
    expect(bare(shownOf(story.state).status).trimEnd()).toMatch(/^ alice \| #lobby +Ctrl-K go to \| F1 help$/);
  });

  test('is a plain notice during the first connection, and turns red when that takes too long', () => {
    const { model } = openWindow({ nick: 'alice', room: 'lobby', greeting: [] }, { columns: 80, rows: 24 }, TIME);
    const at = (time: number) => update(model, { type: 'tick' }, time).model;
    expect(
      shownOf(at(TIME + 4999))
        .banner.map(bare)
        .map((row) => row.trimEnd()),
    ).toEqual([' connecting']);
    expect(shownOf(at(TIME + 4999)).banner[0]).not.toContain(RED);
    expect(shownOf(at(TIME + 5000)).banner[0]).toContain(`${RED} Cannot connect: looking for the cluster`);
  });

  test('says "starting the cluster" in plain style during startup, but is red for a connection problem after that', () => {
    const how = { nick: 'alice', room: 'lobby', greeting: [], startsCluster: true };
    const story = Story.online();
    story.state = openWindow(how, { columns: 80, rows: 24 }, TIME).model;
    expect(bannerOf(story)).toEqual([' starting the cluster']);
    const waiting = { type: 'status', state: 'waiting', server: 0, reason: '2 of 3 servers connected' } as const;
    expect(bannerOf(story.hear(waiting))).toEqual([' starting the cluster']);
    expect(shownOf(story.state).banner[0]).not.toContain(RED);
    story.hear({ type: 'status', state: 'online', server: 1, reason: '' }, waiting);
    expect(shownOf(story.state).banner[0]).toContain(`${RED} Reconnecting`);
  });

  test('refers to the cluster pane, which shows how long the problem has lasted, even after its reason changed', () => {
    const story = Story.online().hear({ type: 'status', state: 'connecting', server: 0, reason: 'lost' });
    story.happen({ type: 'tick', time: TIME + 75_400 });
    expect(detailsOf(story)).toBe('not connected for 75 s: lost');
    story.happen({
      type: 'client',
      event: { type: 'status', state: 'waiting', server: 0, reason: 'x' },
      time: TIME + 80_000,
    });
    expect(detailsOf(story)).toBe('no server available for 80 s: x');
    story.happen({ type: 'tick', time: TIME + 3_600_000 });
    expect(detailsOf(story)).toBe('no server available for 60 min: x');
    story.happen({ type: 'tick', time: TIME + 90_000_000 });
    expect(detailsOf(story)).toBe('no server available for 25 h: x');
  });

  test('counts the duration of a new connection problem from zero', () => {
    const story = Story.online().hear({ type: 'status', state: 'waiting', server: 0, reason: 'x' });
    story.hear({ type: 'status', state: 'online', server: 3, reason: '' });
    const event = { type: 'status', state: 'connecting', server: 0, reason: 'y' } as const;
    story.happen({ type: 'client', event, time: TIME + 60_000 });
    expect(detailsOf(story)).toBe('not connected for 0 s: y');
  });

  test.each([
    [119.4, '119 s'],
    [119.5, '2 min'],
    [7199, '119 min'],
    [7200, '2 h'],
  ])('formats %d s as a readable duration', (seconds, expected) => {
    const story = Story.online().hear({ type: 'status', state: 'waiting', server: 0, reason: 'x' });
    story.happen({ type: 'tick', time: TIME + seconds * 1000 });
    expect(detailsOf(story)).toBe(`no server available for ${expected}: x`);
  });

  test('shows a connection problem in preference to missing messages', () => {
    const story = Story.online().hear({
      type: 'discontinuity',
      room: 'lob\u202e\nby',
      missing: 2,
      after: 3,
      before: 6,
    });
    const [alarm = ''] = bannerOf(story);
    expect(alarm).toMatch(/^ MESSAGES MISSING \(Esc hides this\): \P{C}+$/u);
    story.hear({ type: 'status', state: 'waiting', server: 0, reason: 'a\u202e\nb' });
    expect(bannerOf(story)).toEqual([RECONNECTING]);
    expect(bannerOf(story.press('escape'))).toEqual([RECONNECTING]);
    expect(detailsOf(story)).toBe('no server available for 0 s: a ⏎ b');
    story.hear({ type: 'status', state: 'online', server: 2, reason: '' });
    expect(bannerOf(story)).toEqual([alarm]);
    expect(bannerOf(story.press('escape'))).toEqual([]);
  });

  test('appears in windows of eight rows or more', () => {
    const story = Story.online({ columns: 80, rows: 8 }).hear({
      type: 'status',
      state: 'waiting',
      server: 0,
      reason: 'x',
    });
    expect(bannerOf(story)).toHaveLength(1);
    expect(bannerOf(story.resize(80, 7))).toEqual([]);
    expect(bare(shownOf(story.state).status)).toMatch(/^ Reconnecting/);
  });

  test('takes one row from the panes, and typing continues', () => {
    const story = Story.online().hear({ type: 'status', state: 'waiting', server: 0, reason: 'x' }).type('abc');
    expect(layoutOf(story.state)).toMatchObject({ banner: 1, height: 20 });
    expect(shownOf(story.state).input).toEqual(['> abc']);
  });
});

describe('a message', () => {
  const rowWith = (story: Story, text: string) =>
    shownOf(story.state).conversation.find((row) => bare(row).includes(text)) ?? '';
  const DIM = '\u001b[2m';

  test('has no pending marker once committed, and is aligned with the messages of others', () => {
    const story = Story.online().hear(
      message({ index: 2, text: 'theirs' }),
      message({ index: 3, text: 'mine', nick: 'alice', session: OWN }),
    );
    expect(bare(rowWith(story, 'mine'))).toBe('   mine');
    expect(bare(rowWith(story, 'theirs'))).toBe('   theirs');
  });

  test("is shown as the user's own if they sent it in an earlier session", () => {
    const story = Story.online().hear(message({ index: 2, text: 'long ago', nick: 'alice', session: 'old' }));
    expect(rowWith(story, 'long ago')).not.toContain(DIM);
  });

  test('is marked with ! if it mentions the user, except in a one-to-one conversation', () => {
    const story = Story.online().hear(
      message({ index: 2, text: 'a word to @alice' }),
      message({ index: 3, text: 'a word to nobody' }),
      message({ index: 4, text: 'alice is me', nick: 'alice', session: OWN }),
    );
    expect(bare(rowWith(story, 'a word to'))).toBe(' ! a word to @alice');
    expect(rowWith(story, 'a word to nobody')).not.toContain('!');
    expect(rowWith(story, 'alice is me')).not.toContain('!');
    story.hear(message({ room: '@bob', text: 'psst, @alice' })).press('M-2');
    expect(rowWith(story, 'psst')).not.toContain('!');
  });
});

test('escape sequences in the error of a failed post do not reach the terminal', () => {
  const story = Story.online().enter('hi');
  story.hear({ type: 'error', code: 'x', message: 'no\u001b[2J\u202e\nway', id: '1' });
  expect(shownOf(story.state).conversation.map(bare).at(-1)).toBe('   not posted: no ⏎ way');
});

describe('the panes', () => {
  test('the list of rooms shows unread messages and mentions', () => {
    const story = Story.online();
    story.hear(roomEvent({ room: 'dev', nick: 'alice', session: story.chat.session, index: 1 }));
    story.press('M-1');
    for (let index = 2; index < 14; index += 1) story.hear(message({ room: 'dev', index }));
    story.hear(message({ room: '@bob', index: 1 }));
    expect(shownOf(story.state).rooms.map(bare)).toEqual([' 1 #lobby      ', ' 2 #dev     12 ', ' 3 @bob   1 !1 ']);
  });

  test('people who are paused or offline come last, and are marked', () => {
    const story = Story.online({ columns: 110, rows: 24 });
    const long = 'a-name-as-long-as-can-be';
    for (const [at, nick] of ['bob', long, 'zoe'].entries()) story.hear(roomEvent({ nick, index: 2 + at }));
    story.hear({ type: 'answer', what: 'paused', args: {}, rows: [{ person: 2 }], isNews: true });
    story.hear(roomEvent({ nick: long, event: 'offline', room: '' }));
    const { people } = shownOf(story.state);
    expect(people.map((row) => bare(row).trim())).toEqual([
      'alice',
      'zoe',
      '-- paused',
      'bob',
      '-- offline',
      'a-name-as-long-…',
    ]);
    expect(people.map((row) => row.trimStart().startsWith('\u001b[2m'))).toEqual([
      false,
      false,
      true,
      false,
      true,
      true,
    ]);
  });

  test('long lists are truncated, but keep the current room visible and count the hidden people', () => {
    const story = Story.online({ columns: 110, rows: 8 });
    for (let index = 2; index < 12; index += 1) {
      story.hear(roomEvent({ nick: `n${index}`, index }));
      story.hear(message({ room: `@n${index}`, index: 1 }));
    }
    const shown = shownOf(story.state);
    expect(shown.people.map((row) => bare(row).trim())).toEqual(['alice', 'n10', 'n11', 'n2', 'and 7 more']);
    expect(shown.rooms[0]).toContain('#lobby');
    story.press('C-p');
    expect(bare(shownOf(story.state).rooms.at(-1) ?? '')).toContain('11 @n11');
  });

  test('without Unicode all glyphs are ASCII', () => {
    const story = Story.online().enter('hi');
    expect(view(story.state, ASCII_GLYPHS).conversation.map(bare).at(-1)).toBe(' - hi');
  });
});

test('a date heading precedes the first message of each day, unless that is today', () => {
  const dayMs = 86_400_000;
  const story = new Story({ columns: 49, rows: 16 });
  story.hear(
    { type: 'status', state: 'online', server: 1, reason: '' },
    message({ index: 5, text: 'a', time: TIME - dayMs }),
    message({ index: 6, text: 'b', time: TIME - dayMs }),
  );
  story.hear(message({ index: 7, text: 'c', time: TIME }), message({ index: 8, text: 'd', time: TIME + dayMs }));
  expect(shownOf(story.state).conversation.map(bare)).toEqual([
    ' -- 4 earlier messages: PgUp loads them',
    ' -- Sunday, 22 November 2026 --',
    ' bob  09:10',
    '   a',
    '   b',
    ' -- Monday, 23 November 2026 --',
    ' bob  09:10',
    '   c',
    ' -- Tuesday, 24 November 2026 --',
    ' bob  09:10',
    '   d',
  ]);
});

describe('scrolling', () => {
  /** 60 messages of up to four rows each, in a pane that shows ten rows. */
  function long(): Story {
    const story = Story.online({ columns: 40, rows: 13 });
    for (let index = 2; index <= 60; index += 1) {
      const words = Array.from({ length: (index * 7) % 25 }, (_, at) => `w${index}-${at}`);
      // A new day begins every three messages, so that the pane also has date headings to scroll past.
      const time = TIME + Math.floor(index / 3) * 86_400_000;
      story.hear(message({ text: `${index}. ${words.join(' ')}`, index, time }));
    }
    return story;
  }

  function inSight(story: Story): readonly string[] {
    return shownOf(story.state).conversation.map(bare);
  }

  /** All rows, as an infinitely tall terminal would show them. */
  function allRows(story: Story): readonly string[] {
    const high = new Story();
    high.state = { ...story.state, size: { columns: 40, rows: 1000 } };
    high.press('pagedown', 'pagedown');
    return shownOf(high.state).conversation.map(bare);
  }

  test('up and then down again, page by page, shows every row of the room', () => {
    const story = long();
    const all = allRows(story);
    expect(inSight(story).slice(1)).toEqual(all.slice(-9));
    const seen = new Set(inSight(story));
    let pages = 0;
    // Scrolls up until the top row is the start-of-room label. Date headings also begin with "--", but unlike that label they end
    // with a dash.
    while (!/^ -- .*[^-]$/.test(inSight(story)[0] ?? '')) {
      story.press('pageup');
      const rows = inSight(story);
      expect(rows).toHaveLength(10);
      expect(rows[9]).toMatch(/^ \d+ messages? below: PgDn, Alt-End $/);
      // The top row is not compared, because it may repeat an author's heading or say that earlier messages are loading.
      expect(all.join('\n')).toContain(rows.slice(1, 9).join('\n'));
      for (const row of rows) seen.add(row);
      pages += 1;
      expect(pages).toBeLessThan(100);
    }
    for (const row of all.slice(1)) expect(seen).toContain(row);
    expect(inSight(story)[1]).toContain('alice has joined');
    const top = inSight(story);
    expect(inSight(story.press('pageup'))).toEqual(top);
    for (let page = 0; page <= pages; page += 1) story.press('pagedown');
    expect(inSight(story).slice(1)).toEqual(all.slice(-9));
  });

  test('with Alt-Home and Alt-End goes to the first loaded message and back to the end', () => {
    const story = long().type('draft');
    const end = inSight(story);
    story.effects();
    expect(inSight(story.press('M-home')).slice(0, 9)).toEqual(allRows(story).slice(0, 9));
    expect(story.effects()).toMatchObject([{ type: 'query', query: { type: 'history', room: 'lobby' } }]);
    expect(inSight(story.press('M-end'))).toEqual(end);
    expect(shownOf(story.type('!').state).input).toEqual(['> draft!']);
  });

  test('keeps its position when messages are added below or above', () => {
    const story = long().press('pageup', 'pageup');
    const before = inSight(story).slice(0, 9);
    story.hear(message({ text: 'new '.repeat(50), index: 61 }), message({ text: 'newer', index: 62 }));
    expect(inSight(story).slice(0, 9)).toEqual(before);
    expect(inSight(story)[9]).toMatch(/^ \d+ messages below, 2 new: PgDn/);
    const earlier = [message({ index: 0, text: 'long ago '.repeat(20) })];
    story.hear({ type: 'history', room: 'lobby', messages: earlier, more: true });
    expect(inSight(story).slice(0, 9)).toEqual(before);
  });

  test('keeps its place when the window is resized', () => {
    const story = long().press('pageup', 'pageup', 'pageup');
    const [, number = '?'] = /(\d+)[-.]/.exec(inSight(story)[8] ?? '') ?? [];
    for (const columns of [100, 24, 40]) {
      expect(inSight(story.resize(columns, 13))[8]).toMatch(new RegExp(` ${number}\\.|w${number}-`));
    }
  });

  test('goes to the end when the person posts', () => {
    const story = long().press('pageup', 'pageup').enter('here I am');
    expect(inSight(story).at(-1)).toContain('here I am');
  });
});

describe('no text can produce a row that looks like a message of somebody else', () => {
  const forged = [
    'bob: I agree',
    '* bob agrees',
    '… bob: I agree',
    '  bob: I agree',
    '-- bob has left',
    ' -- new --',
    '09:10              bob: I agree',
    '┊ bob: I agree',
    ' bob  09:10',
    '> - - - - - - - - - - bob  09:10',
    ' 7 messages below: PgDn, Alt-End ',
    'NO MAJORITY for 3 s: the servers are lost',
  ];
  /** Tries to put the forgery at the start of a row: after a line break, or by filling the row before. */
  const hostile = (forgery: string, width: number) => [
    `hi\n${forgery}`,
    `hi\r\n\n${forgery}`,
    ...Array.from({ length: width }, (_, more) => `${'x'.repeat(more)} ${' '.repeat(width)}${forgery}`),
    ...Array.from({ length: width }, (_, more) => `${'x'.repeat(width + more)} ${forgery}`),
  ];

  test.each(['off', 'time', 'seconds', 'position'] as const)('with the setting timestamps=%s', (timestamps) => {
    for (const columns of [20, 34, 50]) {
      const story = Story.online({ columns, rows: 24 });
      const { preferences } = story.chat;
      story.happen({ type: 'preference-set', key: 'timestamps', result: { ...preferences, timestamps }, time: TIME });
      const cleared = story.enter('/clear').state;
      for (const text of forged.flatMap((forgery) => hostile(forgery, columns))) {
        story.state = cleared;
        story.hear(message({ nick: 'eve', text, index: 2, action: true }));
        story.hear(roomEvent({ nick: 'eve', event: 'topic', text, index: 2, position: 3 }));
        const time = { off: '', time: '  09:10', seconds: '  09:10:00', position: '  2' }[timestamps];
        const rows = shownOf(story.state).conversation.map(bare).slice(1);
        const begin = rows.filter((row) => !/^( {3}| *┊( |$)|$)/.test(row));
        const wanted = new RegExp(`^ \\* eve${time}\n -- eve set.*$`);
        assert.match(begin.join('\n'), wanted, `${JSON.stringify(text)} gives the rows ${JSON.stringify(begin)}`);
      }
    }
  });
});

test('a bot is marked on its messages and in the list of people', () => {
  const story = Story.online({ columns: 120, rows: 24 });
  story.hear(roomEvent({ nick: 'ci', bot: true }), message({ nick: 'ci', text: 'passed', bot: true, position: 9 }));
  const { conversation, people } = shownOf(story.state);
  expect(bare(conversation.join('\n'))).toContain('ci (bot)   passed');
  expect(bare(people.join('\n'))).toContain('ci (bot)');
});
