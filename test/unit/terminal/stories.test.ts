/**
 * Jest snapshots of the terminal window's colours and styles. Below each screen row, the snapshot has a row of marks (see `MARKS`) that
 * give the style of each cell. The snapshots of screens.long.test.ts cover the text without colours.
 */

import { disposeShown, Shown } from './shown';
import { STORIES } from './stories';
import { Story } from './window-model';

afterEach(disposeShown);

const SIZES = { '80 x 24': [80, 24], '40 x 12': [40, 12], '20 x 5': [20, 5] } as const;
const [USUAL, SMALL, TINY] = ['80 x 24', '40 x 12', '20 x 5'] as const;

/** Maps a cell's style to its mark. A pattern matches "foreground background bold reverse dim", as @xterm/headless reports those values. */
const MARKS: readonly (readonly [pattern: RegExp, mark: string])[] = [
  [/^-1 -1 0 0 0$/, ' '],
  [/^7 1 \d{2,} 0 0$/, '#'], // white on red
  [/^1 -1 \d{2,} 0 0$/, 'R'], // bold red
  [/^252 237 0 0 0$/, '_'], // the status line
  [/^1 -1 0 0 0$/, 'r'], // red
  [/^-1 -1 \d{2,} 0 0$/, 'b'], // bold
  [/^-1 -1 0 \d{2,} 0$/, '='], // in reverse
  [/^-1 -1 0 0 \d{2,}$/, 'd'], // dim
  [/^\d{2,3} -1 0 0 0$/, 'n'], // nick colour
  [/^\d{2,3} -1 \d{2,} 0 0$/, 'N'], // nick colour, bold
  [/^\d{2,3} -1 0 0 \d{2,}$/, 'm'], // nick colour, dim
];

function markOf(cell: string): string {
  const looks = cell.split(' ').slice(-5).join(' ');
  const [, mark] = MARKS.find(([pattern]) => pattern.test(looks)) ?? [];
  if (mark === undefined) throw new Error(`nothing should look like ${looks}: ${cell}`);
  return mark;
}

/** The rows of a screen, each with its marks below it when there are any. */
async function looksOf(story: Story): Promise<string> {
  const shown = new Shown(story);
  const lines = await shown.lines();
  const cells = await shown.screen.allCells();
  const rows = lines.flatMap((line, row) => {
    const marks = (cells[row] ?? []).map(markOf).join('').trimEnd();
    return marks === '' ? [`|${line}`] : [`|${line}`, ` ${marks}`];
  });
  return ['', ...rows, ''].join('\n');
}

function storyOf(name: string, size: keyof typeof SIZES): Story {
  const [columns, rows] = SIZES[size];
  const play = STORIES[name];
  if (!play) throw new Error(`there is no story "${name}"`);
  return play(Story.online({ columns, rows }));
}

const LOOKED_AT = [
  ['a server lost', USUAL],
  ['a server lost, and a message lost with it', USUAL],
  ['a server lost, and a message lost with it', SMALL],
  ['no majority', USUAL],
  ['no majority', SMALL],
  ['no majority', TINY],
  ['the server pane with one server down', SMALL],
  ['the server pane without a majority', SMALL],
  ['completion suggestions', SMALL],
  ['a gap in the loaded messages', SMALL],
  ['new messages', SMALL],
  ['command output while scrolled back', SMALL],
  ['after /goto', SMALL],
  ['posts queued, sent and failed', USUAL],
  ['Ctrl-C pressed once', TINY],
] as const;

test.each(LOOKED_AT)('colours and styles match the snapshot: %s, %s', async (name, size) => {
  expect(await looksOf(storyOf(name, size))).toMatchSnapshot();
});
