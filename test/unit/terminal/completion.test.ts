/** Tab completion: the candidates, and how one is chosen. */

import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { OWN, roomEvent } from '../client/events';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;

function typed(story: Story): string {
  const { draft, cursor } = story.chat.current;
  return `${draft.slice(0, cursor)}|${draft.slice(cursor)}`;
}

function candidates(story: Story): readonly string[] {
  return (story.chat.menu?.candidates ?? []).map(({ text }) => text);
}

/** A window in the lobby with three other people. The user is also in a second room. */
function among(): Story {
  const story = Story.online();
  for (const [at, nick] of ['bob', 'Bobby', 'carla'].entries()) story.hear(roomEvent({ nick, index: 2 + at }));
  return story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 })).press('M-1');
}

function tab(text: string): Story {
  return among().type(text).press('tab');
}

test('Tab and Shift-Tab cycle through the completion suggestions', () => {
  const story = tab('b');
  expect(typed(story.press('tab'))).toBe('Bobby: |');
  expect(typed(story.press('tab'))).toBe('bob: |');
  story.happen({ type: 'key', key: { name: 'tab', shift: true, sequence: '\u001b[Z' }, time: 0 });
  expect(typed(story)).toBe('Bobby: |');
});

test('during tab completion, Esc restores the draft, and any other key accepts the suggestion', () => {
  const story = tab('b').press('tab', 'escape');
  expect(typed(story)).toBe('b|');
  expect(story.chat.menu).toBeUndefined();
  story.press('tab').type('hi');
  expect(typed(story)).toBe('bob: hi|');
  expect(story.chat.menu).toBeUndefined();
  expect(tab('b').press('return').effects().at(-1)).toMatchObject({ command: { text: 'bob: ' } });
});

test('escape sequences in a suggested name do not reach the terminal', () => {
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

describe('completion suggestions', () => {
  const conversation = (story: Story) =>
    view(story.state, UNICODE_GLYPHS).conversation.map((row) => row.replace(SGR, ''));

  test('appear above the input with their usage, and the selected one is highlighted', () => {
    const story = tab('/ret');
    expect(conversation(story)).toHaveLength(view(story.state, UNICODE_GLYPHS).layout.height);
    const [first, second] = conversation(story).slice(-candidates(story).length);
    expect(first).toMatch(/^ \/retain {2}\[all\] 30d\|forever/);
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

test('the completion menu fills all its rows even on its last page, and arrows show in which direction there are more suggestions', () => {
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
