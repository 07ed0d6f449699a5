/** The help that covers the conversation. */
import { COMMANDS } from '../../../src/client/commands/table';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { inputRows, Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;

function conversation(story: Story): readonly string[] {
  return view(story.state, UNICODE_GLYPHS).conversation.map((row) => row.replace(SGR, ''));
}

/** Collects all rows of the overlay by scrolling through it. */
function everyRow(story: Story): ReadonlySet<string> {
  const rows = new Set<string>();
  for (let shown = conversation(story), before: readonly string[] = []; shown.join() !== before.join();) {
    for (const row of shown.slice(1)) rows.add(row);
    before = shown;
    shown = conversation(story.press('pagedown'));
  }
  return rows;
}

test.each(['f1', 'help'])(
  'the help screen, opened with %s, lists all commands and keys on its second page (F1), at any window size',
  (how) => {
    for (const [columns, rows] of [
      [80, 24],
      [120, 40],
      [40, 12],
      [20, 5],
    ] as const) {
      const story = Story.online({ columns, rows });
      if (how === 'f1') story.press('f1');
      else story.enter('/help');
      story.press('f1');
      expect(conversation(story).length).toBe(rows - 3);
      expect(conversation(story)[0]).toMatch(/^ Help/);
      const text = [...everyRow(story)].join(' ').replace(/\s+/g, ' ');
      for (const { name, admins } of COMMANDS) if (!admins) expect(text).toContain(`/${name}`);
      expect(text).toContain('Ctrl-C twice');
    }
  },
);

test.each(['escape', 'f1'])('the key %s closes the help screen, and types nothing', (key) => {
  const story = Story.online().type('draft').press('f1', 'f1', 'down', key);
  expect(story.state.overlay).toBeUndefined();
  expect(view(story.state, UNICODE_GLYPHS).input).toEqual(['> draft']);
  expect(conversation(story)[1]).toMatch(/alice has joined/);
});

test('the user can type while the help is open; posting, or a key that opens another view, closes it', () => {
  const story = Story.online().press('f1').type('quick j').press('C-w');
  expect(story.state.overlay).toBeDefined();
  expect(view(story.state, UNICODE_GLYPHS).input).toEqual(['> quick ']);
  story.effects();
  expect(story.press('return').effects()).toMatchObject([{ command: { text: 'quick ' } }]);
  expect(story.state.overlay).toBeUndefined();
  expect(story.press('f1', 'M-1').state.overlay).toBeUndefined();
  expect(story.press('f1', 'C-l').state.overlay).toBeDefined();
});

test('candidates of a completion are shown over the help', () => {
  const story = Story.online().press('f1').type('/re').press('tab');
  expect(story.state.overlay?.type).toBe('help');
  expect(conversation(story).at(-1)).toMatch(/^ \/re\w+ {2}/);
});

test('the help has two screens, with the 15 most common tasks on the first', () => {
  const story = Story.online({ columns: 80, rows: 24 }).press('f1');
  const rows = conversation(story).slice(1);
  const isTask = (row: string) => /\S {2,}\S/.test(row);
  expect(rows.filter(isTask)).toHaveLength(15);
  expect(rows.filter((row) => row !== '' && !isTask(row))).toEqual(['Write', 'Read', 'Get around']);
  const second = conversation(story.press('pagedown'));
  expect(second).toContain('More');
  expect(second[0]).toContain('F1 again: all commands and keys');
  expect(conversation(story.press('pagedown'))).toEqual(second);
});

test('the help scrolls, but not beyond its end', () => {
  const story = Story.online().press('f1', 'f1', 'pageup');
  expect(conversation(story)[0]).toMatch(/ Help 1-20 of \d+: Esc closes/);
  const [, first, second] = conversation(story);
  expect(conversation(story.press('down'))[1]).toBe(second);
  expect(conversation(story.press('end', 'down')).at(-1)).toMatch(/Ctrl-D on an empty line$/);
  expect(conversation(story.press('home'))[1]).toBe(first);
  story.press('end').resize(80, 300);
  expect(conversation(story)[1]).toBe(first);
});

test('the keys to quit, redraw and suspend work while the help is open', () => {
  const story = Story.online().press('f1', 'C-l', 'C-z', 'C-c', 'C-c');
  expect(story.effects()).toEqual([{ type: 'repaint' }, { type: 'suspend' }, { type: 'close' }]);
});

test('in a narrow window, the help screen puts each explanation below its command or key', () => {
  const narrow = Story.online({ columns: 20, rows: 24 }).press('f1');
  expect(conversation(narrow).slice(1, 4)).toEqual(['Write', 'Enter, Alt-Enter', '  send; insert a']);
  const wide = conversation(Story.online({ columns: 80, rows: 300 }).press('f1', 'f1'));
  const at = wide.findIndex((row) => row.startsWith('/create'));
  const next = wide.findIndex((row) => row.startsWith('/leave'));
  expect(wide.slice(at, next)).toEqual([
    expect.stringMatching(/^\/create ROOM +create a room/),
    expect.stringMatching(/^ {38}enter \/private on$/),
  ]);
});

test('/help admins lists the commands for admins', () => {
  const story = Story.online().enter('/help admins');
  expect(conversation(story)[0]).toMatch(/^ Help for admins/);
  expect([...everyRow(story)].join('\n')).toMatch(/\/people remove USERNAME/);
});

test('help on one command is printed in the room', () => {
  const story = Story.online().enter('/help msg');
  expect(story.state.overlay).toBeUndefined();
  expect(inputRows(story).join('\n')).toMatch(/\/msg USERNAME\[,USERNAME…] \[TEXT]\n +write to one person/);
});
