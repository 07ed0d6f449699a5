/** Tests what the user sees: the view as neo-blessed paints it on an in-memory terminal. */

import assert from 'node:assert/strict';
import { notificationSequence, Painter, takesLinks } from '../../../src/terminal/painter';
import { view } from '../../../src/terminal/screen';
import type { Size } from '../../../src/terminal/state/state';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, OWN, roomEvent } from '../client/events';
import { disposeShown, Shown } from './shown';
import { Story } from './window-model';

afterEach(disposeShown);

/** A room with a typical mix of messages and events. */
function evening(size: Size): Story {
  const story = Story.online(size);
  story.hear(
    roomEvent({ nick: 'bob', index: 1, position: 2 }),
    roomEvent({ nick: 'bob', event: 'topic', text: 'the log', index: 1, position: 3 }),
    message({ text: 'hi, 漢字 and 👨 and ❤ and DE and x̂.', index: 2, position: 4 }),
    message({ text: 'waves 👋🏽', action: true, index: 3, position: 5 }),
    message({ nick: 'alice', session: OWN, text: 'two\nlinés', index: 4, position: 6 }),
    message({ room: '@bob', text: 'psst', index: 1, position: 7 }),
  );
  return story.enter('on its way').type('draft 漢');
}

test('at 102 × 24, draws the room list, messages, member list, status line and input', async () => {
  const shown = new Shown(evening({ columns: 102, rows: 24 }));
  expect(await shown.lines()).toEqual([
    ' Rooms ───────────┬ #lobby · the log ──────────────────────────────────────────────┬ Members · 2 ─────',
    ' 1 #lobby         │ -- 1 earlier message: PgUp loads it                            │ alice',
    ' 2 @bob      1 !1 │ -- alice has joined  09:10                                     │ bob',
    '                  │ -- bob has joined  09:10                                       │',
    '                  │ -- bob set the topic: the log  09:10                           │',
    '                  │ bob  09:10                                                     │',
    '                  │   hi, 漢字 and 👨 and ❤ and DE and x̂.                          │',
    '                  │ * bob  09:10                                                   │',
    '                  │   waves 👋                                                     │',
    '                  │ alice  09:10                                                   │',
    '                  │   two                                                          │',
    '                  │   linés                                                        │',
    '                  │ ◦ on its way                                                   │',
    ...Array(9).fill(`${' '.repeat(18)}│${' '.repeat(64)}│`),
    ' alice | #lobby | up to date | 1 not confirmed'.padEnd(84).concat('F4 inbox | F1 help'),
    '> draft 漢',
  ]);
  expect(shown.screen.terminal.buffer.active).toMatchObject({ cursorX: 10, cursorY: 23, type: 'alternate' });
});

test.each([
  [0, 0, 80, 24],
  [0, 24, 80, 24],
  [1, 1, 80, 24],
  [1, 9, 1, 9],
  [1000, 500, 1000, 500],
  [1001, 501, 1000, 500],
])(
  "the window takes the terminal's size up to a maximum, and 80 × 24 if the size is unusable (reported: %i × %i, used: %i × %i)",
  (columns, rows, ...expected) => {
    const { painter, screen } = new Shown(Story.online({ columns, rows }), { columns: 80, rows: 24 });
    const sizes = [painter.size];
    painter.onResize(() => sizes.push(painter.size));
    for (const size of [
      { columns, rows },
      { columns: 40, rows: 12 },
    ]) {
      Object.assign(screen.output, size);
      screen.output.emit('resize');
    }
    const later = { columns: expected[0], rows: expected[1] };
    const last = { columns: 40, rows: 12 };
    expect(sizes).toEqual([{ columns: 80, rows: 24 }, later, last]);
    Object.assign(screen.output, { columns, rows });
    const atOnce = new Painter({ output: screen.output, unicode: true, links: true });
    expect(atOnce.size).toEqual(later);
    atOnce.destroy();
  },
);

test('a plain message is written without escape sequences inside it', async () => {
  const shown = new Shown(
    Story.online({ columns: 80, rows: 8 }).hear(message({ index: 2, text: 'can you read this' })),
  );
  const written: string[] = [];
  shown.screen.output.write = (chunk: string | Uint8Array) => written.push(String(chunk)) > 0;
  shown.paint();
  expect(written.join('')).toContain('can you read this');
});

test('strikethrough text is written between one pair of escape sequences', () => {
  const shown = new Shown(
    Story.online({ columns: 80, rows: 8 }).hear(message({ index: 2, text: 'on ~~next Monday~~ Friday' })),
  );
  const written: string[] = [];
  shown.screen.output.write = (chunk: string | Uint8Array) => written.push(String(chunk)) > 0;
  shown.paint();
  expect(written.join('')).toContain('\u001b[9mnext Monday\u001b[29m');
});

describe('links', () => {
  const LINK = `https://example.org/${'Ä漢b/'.repeat(20)}`;
  const ADDRESS = LINK.replace(/[^!-~]/g, encodeURIComponent);

  /** The text of each link that the window writes, by its address. */
  function painted(shown: Shown): Record<string, string> {
    const write = jest.spyOn(shown.screen.output, 'write');
    shown.paint();
    const written = write.mock.calls.map(([chunk]) => String(chunk)).join('');
    write.mockRestore();
    const texts: Record<string, string> = {};
    for (const part of written.split('\u001b]8;id=synod;').slice(1)) {
      const [address = '', text = '', end] = part.replace('\u001b\\', '\u001b').split('\u001b');
      expect(end).toBe(']8;;');
      texts[address] = (texts[address] ?? '') + text;
    }
    return texts;
  }

  test('every row of a wrapped link opens the whole URL', async () => {
    const story = Story.online({ columns: 80, rows: 12 }).hear(message({ index: 2, text: `see ${LINK}, please` }));
    const shown = new Shown(story);
    expect(painted(shown)).toEqual({ [ADDRESS]: LINK });
    expect((await shown.screen.lines()).join('')).toContain(', please');
    expect(painted(shown)).toEqual({});
  });

  test('a cell is redrawn when its link target changes, even if its character does not', () => {
    const shown = new Shown(Story.online({ columns: 80, rows: 12 }));
    const say = (text: string) => {
      shown.story = Story.online({ columns: 80, rows: 12 }).hear(message({ index: 2, text }));
      return painted(shown);
    };
    say('https://example.org/one');
    expect(say('https://example.org/two')).toEqual({ 'https://example.org/two': 'https://example.org/two' });
    expect(say('https://example.org/two')).toEqual({});
    expect(say('https ://example.org/two')).toEqual({});
  });

  test.each([
    [{ TERM: 'xterm-256color' }, true],
    [{ TERM: 'xterm-kitty', COLORTERM: 'truecolor' }, true],
    [{ TERM: 'xterm-256color', VTE_VERSION: '7200' }, true],
    [{ TERM: 'xterm-256color', VTE_VERSION: '5000' }, false],
    [{ TERM: 'xterm-256color', COLORTERM: 'gnome-terminal' }, false],
    [{ TERM: 'xterm' }, false],
    [{ TERM: 'linux' }, false],
    [{}, false],
    [{ TERM: 'screen.xterm-256color', STY: '1.pts' }, false],
    [{ TERM: 'screen-256color' }, false],
    [{ TERM: 'screen-256color', TMUX: '/tmp/tmux' }, true],
    [{ TERM: 'eterm-color' }, false],
  ])('are clickable only in terminals that support it (environment: %j, clickable: %s)', (environment, expected) => {
    expect(takesLinks(environment)).toBe(expected);
  });
});

test('each letter is drawn in its own cell, with its combining marks', async () => {
  const text = 'ก็ สวัสดีครับ नमस्ते за́мок שָׁלוֹם ẹ́ end';
  const shown = new Shown(Story.online({ columns: 120, rows: 8 }).hear(message({ index: 2, text })));
  const lines = await shown.lines();
  expect(lines.join('\n').normalize('NFC')).toContain(`bob   ${text.normalize('NFC')}`);
});

test('at 121 × 40, names and times are beside the text', async () => {
  const lines = await new Shown(evening({ columns: 121, rows: 40 })).lines();
  expect(lines.slice(0, 8)).toEqual([
    ' Rooms ───────────┬ #lobby · the log ─────────────────────────────────────────────────────────────────┬ Members · 2 ─────',
    ' 1 #lobby         │ -- 1 earlier message: PgUp loads it                                               │ alice',
    ' 2 @bob      1 !1 │ 09:10             -- alice has joined                                             │ bob',
    '                  │ 09:10             -- bob has joined                                               │',
    '                  │ 09:10             -- bob set the topic: the log                                   │',
    '                  │ 09:10          bob   hi, 漢字 and 👨 and ❤ and DE and x̂.                          │',
    '                  │ 09:10        * bob   waves 👋                                                     │',
    '                  │ 09:10        alice   two                                                          │',
  ]);
  expect(lines.slice(38)).toEqual([
    ' alice | #lobby | up to date | 1 not confirmed'.padEnd(103).concat('F4 inbox | F1 help'),
    '> draft 漢',
  ]);
});

test('at 40 × 12, the side panes are hidden', async () => {
  expect(await new Shown(evening({ columns: 40, rows: 12 })).lines()).toEqual([
    ' #lobby · the log '.padEnd(40, '─'),
    ' -- bob set the topic: the log  09:10',
    ' bob  09:10',
    '   hi, 漢字 and 👨 and ❤ and DE and x̂.',
    ' * bob  09:10',
    '   waves 👋',
    ' alice  09:10',
    '   two',
    '   linés',
    ' ◦ on its way',
    ' alice | #lobby [2!] | 1 not confirmed',
    '> draft 漢',
  ]);
});

test('at 20 × 5, the title, last message, status line and input still fit', async () => {
  expect(await new Shown(evening({ columns: 20, rows: 5 })).lines()).toEqual([
    ' #lobby · the log ──',
    '↑alice  09:10',
    ' ◦ on its way',
    ' alice | #lobby [2!…',
    '> draft 漢',
  ]);
});

test('without colours, the red warning banner is drawn in reverse video', async () => {
  const story = evening({ columns: 80, rows: 24 });
  story.hear({ type: 'status', state: 'waiting', server: 0, reason: 'x' });
  const coloured = new Shown(story);
  await coloured.lines();
  const plain = new Shown(story, story.state.size, false);
  expect(await plain.lines()).toEqual(await coloured.lines());
  const cells = (shown: Shown) => Promise.all(Array.from({ length: 24 }, (_, row) => shown.screen.cells(row)));
  const colourless = /. -1 -1 \d+ \d+ \d+$/;
  expect((await cells(coloured)).flat().every((cell) => colourless.test(cell))).toBe(false);
  for (const cell of (await cells(plain)).flat()) assert.match(cell, colourless);
  expect((await plain.screen.cells(1))[1]).toMatch(/^R -1 -1 [1-9]\d* [1-9]/);
  // Row 3 of the room list is a room with a mention. Its `@` marker is normally bold red, and must be plain bold without colours.
  expect((await plain.screen.cells(3))[3]).toMatch(/^@ -1 -1 [1-9]\d* 0 0$/);
});

test('notices and unconfirmed posts are dim, with colours and without', async () => {
  const story = evening({ columns: 80, rows: 24 });
  for (const colours of [true, false]) {
    const shown = new Shown(story, story.state.size, colours);
    const lines = await shown.lines();
    const isDim = async (text: string) => {
      const row = lines.findIndex((line) => line.includes(text));
      const cell = (await shown.screen.cells(row))[lines[row]?.indexOf(text) ?? -1];
      return !cell?.endsWith(' 0');
    };
    expect(await isDim('alice has joined')).toBe(true);
    expect(await isDim('on its way')).toBe(true);
    expect(await isDim('linés')).toBe(false);
  }
});

test('a lost majority shows a white-on-red banner at the top', async () => {
  const story = evening({ columns: 40, rows: 12 });
  story.hear({ type: 'status', state: 'no-majority', server: 2, reason: '1 of 3 servers answers' });
  const shown = new Shown(story);
  const lines = await shown.lines();
  expect(lines[1]).toBe(' Reconnecting. Your messages will be se…');
  expect(lines[10]).toBe(' alice | #lobby [2!] | 1 not confirmed');
  expect((await shown.screen.cells(1))[1]).toBe('R 7 1 134217728 0 0');
});

test('after any resize, the screen is the same as if the terminal had always had that size', async () => {
  const shown = new Shown(evening({ columns: 80, rows: 24 }));
  await shown.lines();
  const sizes = [
    [20, 5],
    [120, 40],
    [50, 9],
    [49, 30],
    [71, 6],
    [69, 24],
    [33, 7],
    [80, 24],
  ] as const;
  for (const [columns, rows] of sizes) {
    const fresh = await new Shown(evening({ columns, rows })).lines();
    expect({ columns, rows, lines: await shown.resize(columns, rows) }).toEqual({ columns, rows, lines: fresh });
  }
});

test('a wide character that does not fit at the edge is left out, and nothing below moves', async () => {
  const story = Story.online({ columns: 20, rows: 8 }).type('x');
  const shown = new Shown(story);
  const below = (await shown.lines()).slice(1);
  const rows = view(story.state, UNICODE_GLYPHS);
  shown.painter.paint({ ...rows, title: `${'x'.repeat(19)}漢y` });
  expect(await shown.screen.lines()).toEqual(['x'.repeat(19), ...below]);
});

test('the cells of text that is no longer shown are cleared', async () => {
  const shown = new Shown(evening({ columns: 80, rows: 24 }));
  await shown.lines();
  shown.story.press('C-u').press('M-2');
  const lines = await shown.lines();
  const fresh = new Story({ columns: 80, rows: 24 });
  fresh.state = shown.story.state;
  expect(lines).toEqual(await new Shown(fresh).lines());
  expect(lines.slice(0, 5)).toEqual([
    ' Rooms ────────┬ @bob '.padEnd(80, '─'),
    ' 1 #lobby      │ -- no earlier messages',
    ' 2 @bob        │ -- new --',
    '               │ bob  09:10',
    '               │   psst',
  ]);
});

describe('the copy view (F3), which shows messages without decoration for copying,', () => {
  const TEXTS = [`https://example.org/${'x'.repeat(100)}`, 'if (a) {\n    b();\n}', `${'漢'.repeat(60)} 👍🏽`];

  /** The text copied by selecting the whole screen. The terminal joins the rows that it wrapped itself. */
  async function selected({ screen }: Shown): Promise<string> {
    await screen.settled();
    const { active } = screen.terminal.buffer;
    const rows = Array.from({ length: screen.terminal.rows }, (_, row) => active.getLine(active.viewportY + row));
    return rows
      .map((row, at) => (at > 0 && !row?.isWrapped ? '\n' : '') + (row?.translateToString(true) ?? ''))
      .join('');
  }

  test('shows the messages so that they are copied as they were written, until F3 is pressed again', async () => {
    const story = Story.online({ columns: 80, rows: 16 });
    story.hear(...TEXTS.map((text, at) => message({ index: 2 + at, text })));
    const shown = new Shown(story);
    const before = await shown.lines();
    story.press('f3');
    shown.paint();
    const copied = `09:10 alice has joined\n${TEXTS.map((text) => `09:10 bob: ${text}`).join('\n')}`;
    expect((await selected(shown)).trimEnd()).toBe(copied);
    // Nothing is redrawn, so that the user's selection survives.
    story.hear(message({ index: 5, text: 'news' }));
    shown.paint();
    expect((await selected(shown)).trimEnd()).toBe(copied);
    await shown.resize(50, 16);
    expect((await selected(shown)).trimEnd()).toBe(copied);
    await shown.resize(80, 16);
    expect(await new Shown(story.press('f3')).lines()).toEqual(await shown.lines());
    expect(before[0]).toBe((await shown.lines())[0]);
    expect((await shown.lines()).join()).toContain('news');
  });

  test('scrolls with PgUp, and typing ends it', async () => {
    const story = Story.online({ columns: 80, rows: 12 });
    story.hear(...Array.from({ length: 60 }, (_, at) => message({ index: 2 + at, text: `line ${2 + at}` })));
    const shown = new Shown(story.press('f3', 'pageup'));
    expect((await shown.lines()).at(-1)).toMatch(/^09:10 bob: line 5\d$/);
    story.press('pagedown');
    expect((await shown.lines()).at(-1)).toBe('09:10 bob: line 61');
    expect((await new Shown(story.type('x')).lines()).at(-1)).toBe('> x');
    story.press('C-u', 'f3', 'C-c');
    expect((await shown.lines()).join()).toContain('Ctrl-C again leaves');
  });
});

test('after another program wrote on the screen, every cell is drawn again', async () => {
  const shown = new Shown(evening({ columns: 80, rows: 24 }));
  const before = await shown.lines();
  shown.screen.output.write('\u001b[10;1Ha word of the kernel');
  expect(await shown.lines()).not.toEqual(before);
  shown.painter.forget();
  expect(await shown.lines()).toEqual(before);
});

test("the terminal's original state is restored on exit", async () => {
  const shown = new Shown(evening({ columns: 80, rows: 24 }), undefined, true, 'prompt$ ');
  await shown.lines();
  expect(shown.screen.terminal.modes.bracketedPasteMode).toBe(true);
  shown.painter.restore();
  await shown.screen.settled();
  expect(shown.screen.terminal.modes.bracketedPasteMode).toBe(false);
  expect(shown.screen.terminal.buffer.active.type).toBe('normal');
  const titles: string[] = [];
  shown.screen.terminal.onTitleChange((title) => titles.push(title));
  shown.story.press('M-2');
  expect((await shown.lines())[0]).toBe('prompt$');
  expect(titles).toEqual([]);
  shown.painter.take();
  await shown.lines();
  expect(titles).toEqual(['@bob - synod']);
  shown.story.press('M-1');
  expect((await shown.lines())[23]).toBe('> draft 漢');
  expect(shown.screen.terminal.modes.bracketedPasteMode).toBe(true);
});

describe('a notification', () => {
  const notification = { type: 'notify', title: 'synod #a;b', text: 'bob: hi;' } as const;

  test.each([
    ['off', {}, ''],
    ['bell', {}, '\u0007'],
    ['desktop', { TERM: 'xterm-256color' }, '\u001b]9;synod #a;b: bob: hi;\u0007\u0007'],
    ['desktop', { TERM: 'rxvt-unicode' }, '\u001b]777;notify;synod #a,b;bob: hi;\u0007\u0007'],
    ['desktop', { VTE_VERSION: '7600' }, '\u001b]777;notify;synod #a,b;bob: hi;\u0007\u0007'],
    ['desktop', { TMUX: '/tmp/x' }, '\u001bPtmux;\u001b\u001b]9;synod #a;b: bob: hi;\u0007\u001b\\\u0007'],
  ] as const)('has the right escape sequence for notify=%s on %j', (how, environment, expected) => {
    expect(notificationSequence({ ...notification, how }, environment)).toBe(expected);
  });
});
