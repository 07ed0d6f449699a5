/**
 * Snapshots of the screen in several sizes. Review the file in `__snapshots__` when it changes. To cover a new pane or state, add a
 * scenario ("story") to stories.ts.
 */

import fc from 'fast-check';
import type { Size } from '../../../src/terminal/state/state';
import { message } from '../client/events';
import { disposeShown, Shown } from './shown';
import { outage, STORIES } from './stories';
import { Story } from './window-model';

afterEach(disposeShown);

const SIZES: readonly Size[] = [
  { columns: 80, rows: 24 },
  { columns: 120, rows: 40 },
  { columns: 40, rows: 12 },
  { columns: 20, rows: 5 },
];
/** The number of random resize sequences for each story. */
const RUNS = 2;
/** Plays a story in an online window that has this size from the start. */
function storyOf(name: string, size: Size): Story {
  const story = STORIES[name]?.(Story.online(size)) ?? Story.online(size);
  return story.resize(size.columns, size.rows);
}

/** Draws a frame around the screen, so that its edges show in the snapshot. */
function framed(lines: readonly string[], { columns }: Size): string {
  const edge = `+${'-'.repeat(columns)}+`;
  return ['', edge, ...lines.map((line) => `|${line}`), edge, ''].join('\n');
}

describe.each(SIZES)('$columns x $rows', (size) => {
  test.each(Object.keys(STORIES))('the screen matches its snapshot: %s', async (name) => {
    const shown = new Shown(storyOf(name, size));
    const lines = await shown.lines();
    const { cursorX, cursorY } = shown.screen.terminal.buffer.active;
    expect(`${framed(lines, size)}cursor: ${cursorX}, ${cursorY}\n`).toMatchSnapshot();
  });
});

test.each(Object.keys(STORIES))(
  'after any resizes, the screen equals a fresh one of the final size: %s',
  async (name) => {
    const size = fc.record({ columns: fc.integer({ min: 20, max: 160 }), rows: fc.integer({ min: 5, max: 50 }) });
    await fc.assert(
      fc.property(fc.array(size, { minLength: 1, maxLength: 5 }), async (sizes) => {
        const shown = new Shown(storyOf(name, SIZES[0] as Size));
        await shown.lines();
        for (const { columns, rows } of sizes) await shown.resize(columns, rows);
        const fresh = new Shown(shown.story);
        await fresh.lines();
        expect(await shown.screen.allCells()).toEqual(await fresh.screen.allCells());
        disposeShown();
      }),
      // The fixed example covers a terminal that reports a resize although its size has not changed.
      { numRuns: RUNS + 1, examples: [[[SIZES[0] as Size]]] },
    );
  },
);

/** The style of each character of a text on the screen: colours, bold, reverse, dim. */
async function looksOf(shown: Shown, text: string): Promise<ReadonlySet<string>> {
  const row = (await shown.lines()).findIndex((line) => line.includes(text));
  const cells = (await shown.screen.cells(row)).map((cell) => cell.split(' '));
  const at = cells
    .map(([character]) => character || ' ')
    .join('')
    .indexOf(text);
  return new Set(cells.slice(at, at + text.length).map((cell) => cell.slice(-5).join(' ')));
}

describe('the white-on-red alarm style', () => {
  const LOUD = new Set(['7 1 134217728 0 0']);

  test.each([
    ['the banner for a lost majority', 'no majority', 'Reconnecting'],
    ['the warning about missing messages', 'messages that were not delivered', 'MESSAGES MISSING'],
    ['the summary of an outage that lost a message', 'a server lost, and a message lost with it', 'server 2 failed'],
    ['the warning that a second Ctrl-C quits', 'Ctrl-C pressed once', 'Ctrl-C again leaves'],
  ])('is used for %s', async (_, story, text) => {
    expect(await looksOf(new Shown(storyOf(story, { columns: 100, rows: 24 })), text)).toEqual(LOUD);
  });

  test('is used for a failover that duplicated a message, but not for one that only resent it', async () => {
    const story = Story.online({ columns: 100, rows: 24 }).hear(outage({ resent: 1 }));
    expect(await looksOf(new Shown(story), 'server 2 failed')).not.toEqual(LOUD);
    const doubled = Story.online({ columns: 100, rows: 24 }).hear(outage({ doubled: 1 }), message({ index: 2 }));
    expect(await looksOf(new Shown(doubled), 'server 2 failed')).toEqual(LOUD);
  });
});
