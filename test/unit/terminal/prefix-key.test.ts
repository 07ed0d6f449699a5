import { keyOf } from '../../../src/terminal/key-sequences';
import { view } from '../../../src/terminal/screen';
import type { Key } from '../../../src/terminal/state/keys';
import { KEYS } from '../../../src/terminal/view/help';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, TIME } from '../client/events';
import { inputRows, Story } from './window-model';

const CTRL_X = '\u0018';
const SEQUENCES: Readonly<Record<string, string>> = {
  ...{ Enter: '\r', Home: '\u001b[H', End: '\u001b[F', '1…9': '1' },
  ...{ F1: '\u001bOP', F2: '\u001bOQ', F3: '\u001bOR', F4: '\u001bOS' },
};

/** For each Alt or function key in the help: its bytes, and the bytes of the keys that can be used instead. */
const SHORTCUTS = Object.values(KEYS)
  .flat()
  .flatMap(([keys]) => keys.match(/Alt-[^ ,]+|F\d+/g) ?? [])
  .map((name): [string, string, string[]] => {
    if (name.startsWith('F')) return [name, SEQUENCES[name] ?? '', [CTRL_X, name.slice(1)]];
    const bytes = SEQUENCES[name.slice(4)] ?? name.slice(4).toLowerCase();
    // Alt-1 to Alt-9 switch rooms and have no Ctrl-X form. Their replacement is Ctrl-K, the quick switcher, followed by the room's name.
    return [name, `\u001b${bytes}`, bytes === '1' ? [...'\u000blobby\r'] : [CTRL_X, bytes]];
  });

function rooms(): Story {
  const story = Story.online().hear(...Array.from({ length: 40 }, (_, at) => message({ index: 2 + at })));
  return story.hear(message({ room: '@bob', index: 1 }), message({ room: '@carol', index: 1 }));
}

const SCENES = [
  rooms,
  () => rooms().press('C-n'),
  () => rooms().press('C-up'),
  () => rooms().press('C-up', 'return'),
  () => rooms().type('one two three').press('C-w', 'C-_', 'C-left'),
];

function outcome(story: Story, sequences: readonly string[]): unknown {
  for (const sequence of sequences) story.happen({ type: 'key', key: keyOf(sequence) as Key, time: TIME });
  // Ctrl-K opens the quick switcher, which sends a `directory` query. Alt-number sends none, so that query is left out of the comparison.
  const effects = story.effects().filter((effect) => !JSON.stringify(effect).includes('directory'));
  return [view(story.state, UNICODE_GLYPHS), effects];
}

test.each(SHORTCUTS)('the action of %s is also available without Alt and function keys', (name, bytes, replacement) => {
  // Leave out the scenes with a draft, where Ctrl-K would cut text.
  for (const scene of name === 'Alt-1…9' ? SCENES.slice(0, 2) : SCENES)
    expect(outcome(scene(), replacement)).toEqual(outcome(scene(), [bytes]));
});

test.each([
  ['Ctrl-N', '\u000e', '\u001b[B'],
  ['Ctrl-P', '\u0010', '\u001b[A'],
])('%s, which zellij intercepts, can be replaced by Ctrl-X and an arrow key', (_, bytes, arrow) => {
  expect(outcome(rooms(), [CTRL_X, arrow])).toEqual(outcome(rooms(), [bytes]));
});

test('the prefix key Ctrl-X shows which keys may follow, and Esc then cancels only the prefix', () => {
  const story = rooms().press('C-up', 'C-x');
  expect(inputRows(story)[0]).toContain('acts as with Alt');
  expect(inputRows(story.press('escape').type('a'))).toEqual(['> a']);
  expect(story.chat.current.highlighted).toBeDefined();
});
