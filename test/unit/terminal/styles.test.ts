/** Tests the information that colours and styles convey, and that it survives on terminals without them. */
import type { MessageEvent } from '../../../src/client/session/events';
import { MAX_HIGHLIGHTED } from '../../../src/client/text/code';
import { codeParts } from '../../../src/client/text/syntax';
import type { ThemeName } from '../../../src/config/preferences';
import { Highlighter } from '../../../src/terminal/highlighter';
import { multiplexerOf, type PainterOptions } from '../../../src/terminal/painter';
import { view } from '../../../src/terminal/screen';
import { PALETTES, SGR, themeOf, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { changeCurrent } from '../../../src/ui/rooms';
import { message } from '../client/events';
import { disposeShown, Shown } from './shown';
import { bare, rows, Story } from './window-model';

afterEach(disposeShown);

function hearing(text: string, more: Partial<MessageEvent> = {}, theme: ThemeName = 'auto'): Story {
  const story = Story.online({ columns: 120, rows: 24 }).happen({ type: 'background', isLight: false });
  story.change({ preferences: { ...story.chat.preferences, theme } });
  return story.hear(message({ text, index: 2, ...more }));
}

const styled = (story: Story) => view(story.state, UNICODE_GLYPHS).conversation.join('\n');
const painted = (story: Story, options: Partial<PainterOptions> = {}) =>
  new Shown(story, undefined, true, undefined, options);
const fenced = (language: string, code: string) => `\`\`\`${language}\n${code}\n\`\`\``;

/** The cell in which a word of ASCII letters begins. */
async function cellOf(shown: Shown, word: string) {
  const lines = await shown.lines();
  const row = lines.findIndex((line) => line.includes(word));
  return shown.screen.terminal.buffer.active.getLine(row)?.getCell(lines[row]?.indexOf(word) ?? 0);
}

test.each([
  ['auto', undefined, 'auto'],
  ['auto', true, 'light'],
  ['auto', false, 'dark'],
  ['16', true, '16-light'],
  ['dark', true, 'dark'],
] as const)(
  'with the theme %s, and %s as the answer whether the background is light, the window uses %s',
  (theme, isLight, used) => {
    const story = Story.online();
    story.change({ preferences: { ...story.chat.preferences, theme } });
    if (isLight !== undefined) story.happen({ type: 'background', isLight });
    expect(themeOf(story.state)).toBe(used);
  },
);

describe('without any style', () => {
  test('strikethrough text keeps its tildes, also in the quotation above a reply', () => {
    const story = hearing('on ~~next **Friday**~~ Monday');
    const shown = rows(story.hear(message({ text: 'ok', index: 3, target: 2 }))).join('\n');
    expect(shown).toMatch(/ on ~~next Friday~~ Monday\n.*┌ bob: on ~~next Friday~~ Monday/s);
  });

  test('a muted room has a symbol in the room list', () => {
    const story = hearing('hi').hear(message({ room: 'dev', index: 1 }));
    story.change(changeCurrent(story.chat, (room) => ({ ...room, level: 'muted' })));
    expect(view(story.state, UNICODE_GLYPHS).rooms.map(bare).join()).toContain('#lobby ⊘');
  });
});

test('italics are underlined in GNU screen, which would otherwise show them in reverse video', async () => {
  const cell = await cellOf(painted(hearing('*really*'), { multiplexer: 'screen' }), 'really');
  expect([cell?.isItalic(), cell?.isUnderline()].map(Boolean)).toEqual([false, true]);
});

test.each([
  [{ TERM: 'xterm-256color' }, undefined],
  [{ TERM: 'screen.xterm-256color' }, 'screen'],
  [{ TERM: 'tmux-256color' }, 'other'],
  [{ TERM: 'xterm-256color', ZELLIJ: '0' }, 'other'],
])(
  'GNU screen and other terminal multiplexers are detected from the environment variables (environment: %j, detected: %s)',
  (environment, expected) => {
    expect(multiplexerOf(environment)).toBe(expected);
  },
);

test.each([
  ['dark', 75],
  ['none', -1],
] as const)(
  'a link is underlined in the theme %s, also without hyperlinks, and its label is not',
  async (theme, colour) => {
    const shown = painted(hearing('[label](https://example.org) after', {}, theme), { links: false });
    const link = await cellOf(shown, 'example');
    const label = await cellOf(shown, 'label');
    const after = await cellOf(shown, 'after');
    expect([link, label, after].map((cell) => Boolean(cell?.isUnderline()))).toEqual([true, false, false]);
    expect(link?.getFgColor()).toBe(colour);
  },
);

describe.each(['dark', '16', 'none'] as const)('in the theme %s', (theme) => {
  const text = '@alice @carol @here @ops';
  const loud = async (notifies: MessageEvent['notifies'], isNamed: boolean) => {
    const { person } = Story.online().chat;
    const mentions = [
      { person: isNamed ? person : 98, from: 0, to: 6 },
      { person: 99, from: 7, to: 13 },
      { person: 0, from: 14, to: 19 },
    ];
    const shown = painted(hearing(text, { mentions, groups: [{ group: 7, from: 20, to: 24 }], notifies }, theme));
    const words: string[] = [];
    for (const word of text.split(' ')) if ((await cellOf(shown, word))?.isInverse()) words.push(word);
    return words;
  };

  test('only a mention that is addressed to the user is shown in reverse video', async () => {
    expect(await loud('mention', true)).toEqual(['@alice']);
    expect(await loud('mention', false)).toEqual(['@ops']);
    expect(await loud('everyone', false)).toEqual(['@here']);
    expect(await loud('keyword', false)).toEqual([]);
  });
});

describe('composite emoji', () => {
  const EMOJI = ['👨‍👩‍👧', '👍🏽', '1️⃣', '🇩🇪', '❤️', '🏳️‍🌈', '👍', '䷀', 'x'];
  /** The columns of the bars between the panes, and of the letter after the emoji. */
  const columns = async (shown: Shown) => {
    shown.paint();
    const all = await shown.screen.allCells();
    return all.map((cells) => cells.flatMap((cell, at) => (/^[│Z]/.test(cell) ? [at] : [])));
  };

  test.each([1, 2])(
    'borders stay in place in a terminal that gives each part of an emoji up to %i cells',
    async (most) => {
      const shown = painted(hearing('Z'.repeat(20)));
      const { unicode } = shown.screen.terminal;
      const wcwidth = (code: number) =>
        (/[\u200d\u20e3]|\ufe0f/u.test(String.fromCodePoint(code))
          ? 0
          : /\p{Emoji_Presentation}(?<!\p{RI})|䷀/u.test(String.fromCodePoint(code))
            ? most
            : 1) as 0 | 1 | 2;
      unicode.register({ version: 'odd', wcwidth, charProperties: (code) => wcwidth(code) << 1 || 3 });
      unicode.activeVersion = 'odd';
      // All emoji are drawn in turn on one screen, each followed by a Z in a different column. Only changed cells are redrawn, so a wrong
      // emoji width would leave an earlier Z behind.
      shown.paint();
      for (const [at, emoji] of EMOJI.filter((one) => one !== '👍').entries()) {
        shown.story = hearing(`${emoji}${emoji}${'x'.repeat(at)}Z`);
        expect(await columns(shown)).toEqual(await columns(painted(shown.story)));
      }
    },
  );

  test('keep all their code points in messages and in the input, and Persian text keeps its zero-width non-joiner', async () => {
    for (const text of [...EMOJI, 'می\u200cروم']) {
      const lines = await painted(hearing(`a${text}`).happen({ type: 'paste', text: `b${text}` })).lines();
      expect(lines.join('\n')).toContain(`a${text}`);
      expect(lines.at(-1)).toBe(`> b${text}`);
    }
  });

  test('are not joined into one glyph behind a multiplexer, or if the terminal does not answer the query for emoji support, as with mosh', async () => {
    const text = '👨‍👩‍👧 👍🏽 ❤️ 🇩🇪';
    const unanswered = Story.online().hear(message({ text, index: 2 }));
    for (const shown of [painted(hearing(text), { multiplexer: 'other' }), painted(unanswered)])
      expect((await shown.lines()).join()).toContain('👨👩👧 👍   ❤  🇩🇪');
  });
});

describe('in a terminal that reorders right-to-left text,', () => {
  const NAME = 'مریم';
  const TEXT = 'سلام';
  const rowWith = async (story: Story) => (await painted(story).lines()).find((line) => line.includes(TEXT));

  test('a left-to-right blank keeps a name, its message and the member list from swapping places', async () => {
    expect(await rowWith(hearing(TEXT, { fullName: NAME }))).toMatch(new RegExp(`${NAME}\u2800 +${TEXT} +\u2800│`));
  });

  test('rows without right-to-left text use only ordinary spaces', async () => {
    expect((await painted(hearing('hello')).lines()).join()).not.toContain('\u2800');
  });
});

describe('code blocks', () => {
  const { green, red, purple, gray } = PALETTES.dark;
  const highlighted = (text: string, theme?: ThemeName) => {
    const story = hearing(text, {}, theme);
    story.state = { ...story.state, code: { version: 1, partsOf: codeParts } };
    return story;
  };

  test('highlighting changes only colours, which continue over line breaks and wrapped rows', () => {
    const text = fenced('js', `const a = "<&'>";\n/* one\n${'long '.repeat(30)}end */`);
    expect(rows(highlighted(text))).toEqual(rows(hearing(text)));
    const shown = styled(highlighted(text));
    expect(shown).toContain(`${purple}const${SGR.reset}`);
    expect(shown.split('\n').at(-1)).toContain(gray);
  });

  test.each(['diff', ''])('a diff in a block of the language "%s" is red and green', (language) => {
    const shown = styled(highlighted(fenced(language, '@@ -1 +1 @@\n-old\n+new')));
    expect(shown).toContain(`${red}-old`);
    expect(shown).toContain(`${green}+new`);
  });

  /** A real highlighter, and a function that waits until it has processed its next code block. */
  function highlighter(limitMs: number) {
    let done = () => {};
    const code = new Highlighter(() => done(), limitMs);
    return { code, turn: () => new Promise<void>((resolve) => (done = resolve)) };
  }

  test('a long block is drawn plain at first, and highlighted once the highlighter has processed it', async () => {
    const { code, turn } = highlighter(60_000);
    const story = hearing(fenced('js', `const a = '${'x'.repeat(300)}';`));
    story.state = { ...story.state, code };
    expect(styled(story)).not.toContain(`${purple}const`);
    await turn();
    expect(styled(story)).toContain(`${purple}const`);
  });

  test('a block that takes too long to highlight stays plain, and is not tried again', async () => {
    const { code, turn } = highlighter(1);
    const hostile = 'a '.repeat(2500);
    code.partsOf(hostile, 'csharp');
    await turn();
    expect(code.partsOf(hostile, 'csharp')).toBeUndefined();
    expect(code).toHaveProperty('isBusy', false);
  });

  test.each([
    [MAX_HIGHLIGHTED, true],
    [MAX_HIGHLIGHTED + 1, false],
  ])(
    'a block is passed to the highlighter only if it is within the size limit (%i characters, highlighted: %s)',
    async (length, isBusy) => {
      const { code, turn } = highlighter(60_000);
      code.partsOf(' '.repeat(length), 'diff');
      expect(code).toHaveProperty('isBusy', isBusy);
      if (isBusy) await turn();
    },
  );
});
