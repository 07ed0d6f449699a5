/** Tab completion: the candidates, and how one is chosen. */

import { editorOf } from '../../../src/client/terminal/state';
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { emojiNamed, withEmoji } from '../../../src/client/text/emoji';
import { message, OWN, roomEvent, Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;

function typed(story: Story): string {
  const { before, after } = editorOf(story.state);
  return `${before.join('')}|${after.join('')}`;
}

function candidates(story: Story): readonly string[] {
  return (story.chat.menu?.candidates ?? []).map(({ text }) => text);
}

/** In the lobby with three others, and in another room. */
function among(): Story {
  const story = Story.online();
  for (const [at, nick] of ['bob', 'Bobby', 'carla'].entries()) story.hear(roomEvent({ nick, index: 2 + at }));
  return story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 })).press('M-1');
}

function tab(text: string): Story {
  return among().type(text).press('tab');
}

test.each([
  ['car', 'carla: |'],
  ['CAR', 'carla: |'],
  ['hi car', 'hi carla |'],
  ['b', 'bob: |'],
  ['bobb', 'Bobby: |'],
  ['/top', '/topic |'],
  ['/msg car', '/msg carla |'],
  ['/join d', '/join dev |'],
  ['/j d', '/j dev |'],
  ['/w car', '/w carla |'],
  ['/set mou', '/set mouse |'],
  ['/theme li', '/theme light |'],
  ['/set theme da', '/set theme dark |'],
  ['/set timestamps se', '/set timestamps seconds |'],
  ['/set notify b', '/set notify bell |'],
  ['/set nick b', '/set nick b|'],
  ['/goto ye', '/goto yesterday |'],
  ['see (@car', 'see (@carla |'],
  ['(car', '(carla |'],
  ["don't", "don't|"],
  ['/help retai', '/help retain |'],
  ['/topic ', '/topic |'],
  ['/leave @b', '/leave @bob |'],
  ['see #d', 'see #dev |'],
  [':smile:', '😄 |'],
  ['so :tada', 'so 🎉 |'],
  ['x /to', 'x /to|'],
  ['al', 'al|'],
  ['zzz', 'zzz|'],
  [':', ':|'],
  ['', '|'],
])('Tab on "%s" gives "%s"', (text, expected) => {
  expect(typed(tab(text))).toBe(expected);
});

test('people who spoke last come first, silent ones last', () => {
  const story = among()
    .hear(message({ nick: 'Bobby', index: 6 }), message({ nick: 'carla', index: 7 }))
    .type('b')
    .press('tab');
  expect(candidates(story)).toEqual(['Bobby', 'bob']);
  story.hear(message({ nick: 'bob', index: 8 })).press('escape', 'tab');
  expect(candidates(story)).toEqual(['bob', 'Bobby']);
});

test.each([
  ['/set theme ', ['dark', 'light', '16', 'none']],
  ['/msg ', ['bob', 'Bobby', 'carla']],
  ['/ignore ', ['bob', 'Bobby', 'carla']],
  ['/leave ', ['lobby', 'dev']],
  ['/goto ', ['unread', 'today', 'yesterday', 'synod://']],
  ['hi ', []],
  ['/since ', []],
  ['/set nick ', []],
])('Tab after the command %j offers every valid argument', (text, expected) => {
  expect(candidates(tab(text))).toEqual(expected);
});

test('Tab and Shift-Tab cycle through the candidates', () => {
  const story = tab('b');
  expect(typed(story.press('tab'))).toBe('Bobby: |');
  expect(typed(story.press('tab'))).toBe('bob: |');
  story.happen({ type: 'key', key: { name: 'tab', shift: true, sequence: '\u001b[Z' }, time: 0 });
  expect(typed(story)).toBe('Bobby: |');
});

test('Esc restores the draft, any other key accepts the candidate', () => {
  const story = tab('b').press('tab', 'escape');
  expect(typed(story)).toBe('b|');
  expect(story.chat.menu).toBeUndefined();
  story.press('tab').type('hi');
  expect(typed(story)).toBe('bob: hi|');
  expect(story.chat.menu).toBeUndefined();
  expect(tab('b').press('return').effects().at(-1)).toMatchObject({ command: { text: 'bob: ' } });
});

describe('in Tab completion, rooms that are not open', () => {
  const ROOMS = { type: 'query', what: 'room-directory', args: { text: 'o' } } as const;
  const rows = ['lobby', 'dev', 'ops', 'ops-2', 'old'].map((name) => ({
    name,
    topic: '',
    members: 1,
    private: false,
    archived: name === 'old',
  }));

  test('are fetched, and offered together with the open ones', () => {
    const story = among().effects() && among().type('/join o').press('tab');
    expect(story.effects().at(-1)).toEqual({ type: 'query', query: ROOMS, id: 'rooms to complete' });
    story.hear({ type: 'answer', what: 'room-directory', args: { text: 'o' }, rows, id: 'rooms to complete' });
    expect(candidates(story)).toEqual(['ops', 'ops-2']);
    expect(typed(story.press('tab'))).toBe('/join ops-2 |');
    expect(story.effects()).toEqual([]);
  });

  test('are not completed from the results for a longer prefix', () => {
    const story = among();
    story.hear({
      type: 'answer',
      what: 'room-directory',
      args: { text: 'ops-' },
      rows: rows.slice(3, 4),
      id: 'rooms to complete',
    });
    expect(typed(story.type('/join o').press('tab'))).toBe('/join o|');
  });

  test('do not change the input if their list arrives after the user has typed on or chosen a room', () => {
    const answer = {
      type: 'answer',
      what: 'room-directory',
      args: { text: 'o' },
      rows,
      id: 'rooms to complete',
    } as const;
    const chosen = among()
      .hear(roomEvent({ room: 'den', nick: 'alice', session: OWN, index: 1 }))
      .press('M-1');
    chosen.type('/join d').press('tab', 'tab');
    expect(typed(chosen)).toBe('/join den |');
    expect(typed(chosen.hear(answer))).toBe('/join den |');
    const none = among().type('/join o').press('tab').type('p').hear(answer).type('era');
    expect(typed(none)).toBe('/join opera|');
    const story = among().type('/join o').press('tab').type('ther');
    story.hear(answer);
    expect(typed(story)).toBe('/join other|');
    expect([...(story.rooms[0]?.entries ?? [])].filter(({ type }) => type === 'notice')).toEqual([]);
  });
});

test('names among the candidates cannot control the terminal', () => {
  const story = Story.online().hear(
    roomEvent({ nick: 'bo\u202eb\u001b[31m', index: 2 }),
    roomEvent({ nick: 'bod', index: 3 }),
  );
  story.type('bo').press('tab');
  const rows = view(story.state, UNICODE_GLYPHS)
    .conversation.slice(-2)
    .map((row) => row.replace(SGR, ''));
  expect(rows.map((row) => row.trimEnd())).toEqual([' bob', ' bod']);
});

test('completion keeps the text after the cursor', () => {
  const story = among().type('x car there').press('M-b', 'left', 'tab');
  expect(typed(story)).toBe('x carla| there');
});

describe('the candidates', () => {
  const conversation = (story: Story) =>
    view(story.state, UNICODE_GLYPHS).conversation.map((row) => row.replace(SGR, ''));

  test('are above the input with their usage, and the chosen one stands out', () => {
    const story = tab('/ret');
    expect(conversation(story)).toHaveLength(view(story.state, UNICODE_GLYPHS).layout.height);
    const [first, second] = conversation(story).slice(-candidates(story).length);
    expect(first).toMatch(/^ \/retain {2}30d\|forever/);
    expect(second).toMatch(/^ \/re\w+ {2}\S/);
    const reversed = view(story.press('tab').state, UNICODE_GLYPHS).conversation.filter((row) =>
      row.includes('\u001b[7m'),
    );
    expect(reversed).toEqual([expect.stringContaining(second?.trimEnd() ?? '')]);
    expect(conversation(story)[1]).toMatch(/alice has joined/);
  });

  test('scroll when there are many, and fit into any window', () => {
    for (const [columns, rows] of [
      [80, 24],
      [20, 5],
    ] as const) {
      const story = Story.online({ columns, rows }).type(':he').press('tab');
      const all = story.chat.menu?.candidates ?? [];
      expect(all.length).toBeGreaterThan(20);
      for (const { note } of all) {
        const { conversation: shown, layout } = view(story.state, UNICODE_GLYPHS);
        expect(shown.length).toBeLessThanOrEqual(layout.height);
        expect(shown.find((row) => row.includes('\u001b[7m'))).toContain(note.slice(0, 10));
        story.press('tab');
      }
    }
  });
});

test('the completion menu stays full on its last page, and arrows show where there is more', () => {
  const story = Story.online().type(':he').press('tab');
  const all = candidates(story).length;
  const shown = () =>
    view(story.state, UNICODE_GLYPHS)
      .conversation.map((row) => row.replace(SGR, ''))
      .filter((row) => /:[\w-]+:$/.test(row.trimEnd()));
  expect(shown()).toHaveLength(8);
  expect(
    shown()
      .map((row) => row[0])
      .join(''),
  ).toBe('       ↓');
  story.press('tab', 'tab', 'tab', 'tab', 'tab', 'tab');
  expect(
    shown()
      .map((row) => row[0])
      .join(''),
  ).toBe('↑      ↓');
  for (let at = 7; at < all; at += 1) story.press('tab');
  expect(shown()).toHaveLength(8);
  expect(
    shown()
      .map((row) => row[0])
      .join(''),
  ).toBe('↑       ');
  expect(shown().at(-1)).toContain(story.chat.menu?.candidates.at(-1)?.note);
});

describe('an emoji shortcode', () => {
  test.each([
    ['well :smile:', 'well 😄'],
    [':+1::skin-tone-3::tada:', '👍🏼🎉'],
    [':thinking: :thinking_face: :flag-de:', '🤔 🤔 🇩🇪'],
    ['std::thread::id', 'std::thread::id'],
    ['(:heart:)', '(❤️)'],
    ['at 10:30:45', 'at 10:30:45'],
    ['http://a:x:b', 'http://a:x:b'],
    [':no_such_thing:', ':no_such_thing:'],
  ])('"%s" is converted to "%s"', (text, expected) => {
    expect(withEmoji(text)).toBe(expected);
  });

  test('is posted as the emoji', () => {
    expect(Story.online().enter('hi :wave:').effects()).toMatchObject([{ command: { text: 'hi 👋' } }]);
    expect(Story.online().enter('/me :wave:').effects()).toMatchObject([{ command: { text: '👋' } }]);
  });

  test('is found by the start of its name first', () => {
    const [first] = emojiNamed('smile', 5);
    expect(first?.name).toBe('smile');
    expect(emojiNamed('mile', 100).map(({ name }) => name)).toContain('smile');
  });
});
