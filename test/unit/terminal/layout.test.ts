/** Tests the width of message text, the room list, and the headings that name the author of a group of consecutive messages. */

import fc from 'fast-check';
import { view } from '../../../src/terminal/screen';
import { cellsOf } from '../../../src/terminal/state/cells';
import { paneOf } from '../../../src/terminal/view/layout';
import { firstVisible } from '../../../src/terminal/view/room-view';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import type { Scrolled } from '../../../src/ui/room-model';
import { ignoring, message, OWN, roomEvent, TIME } from '../client/events';
import { bare, rows, Story } from './window-model';

const shown = (story: Story) => view(story.state, UNICODE_GLYPHS);
const at = (columns: number, height = 24) => Story.online({ columns, rows: height });
const said = (index: number, fields = {}) => message({ index, text: `line ${index}`, ...fields });
/** Collapses the spaces in each row, so that a heading reads the same whether it is above the text or beside it. */
const words = (lines: readonly string[]) => lines.map((row) => row.trim().replace(/ +/g, ' '));

test.each([8, 9])(
  "in a window of %i rows, message text is visible in the top two rows, even if the author's name has to be repeated there",
  (height) => {
    const story = at(70, height).hear(
      ...Array.from({ length: 20 }, (_, n) => said(2 + n, { nick: `n${n}`, author: 9 + n })),
    );
    expect(words(rows(story)).slice(0, 2).join(' ')).toContain('line');
  },
);

test.each([8, 9, 10, 11])(
  'in a scrolled window of %i rows, firstVisible() returns the index of the topmost message on screen',
  (height) => {
    const story = at(70, height).hear(
      ...Array.from({ length: 40 }, (_, n) => said(2 + n, { nick: `n${n >> 1}`, author: 9 + (n >> 1) })),
    );
    for (let step = 0; step < 4; step += 1) {
      const { current } = story.press('pageup').state.chat;
      const first = firstVisible(current, current.scrolled as Scrolled, paneOf(story.state));
      expect(/line (\d+)/.exec(rows(story).join('\n'))?.[1]).toBe(String(first));
    }
  },
);

test('in a window of at least 64 columns, a 60-character line of text or code is not wrapped, whichever side panes are open', async () => {
  const line = `${'x'.repeat(30)} ${'y'.repeat(29)}`;
  const situation = fc.record({
    columns: fc.integer({ min: 64, max: 220 }),
    timestamps: fc.constantFrom('off', 'time', 'seconds', 'position'),
    nick: fc.constantFrom('bob', 'a-very-long-nick-of-somebody'),
    hasOtherRoom: fc.boolean(),
    hasThread: fc.boolean(),
    hasClusterPane: fc.boolean(),
  });
  const crowded = {
    timestamps: 'time',
    nick: 'bob',
    hasOtherRoom: true,
    hasThread: true,
    hasClusterPane: true,
  } as const;
  await fc.assert(
    fc.property(situation, ({ columns, timestamps, nick, hasOtherRoom, hasThread, hasClusterPane }) => {
      const story = at(columns).prefer({ timestamps });
      story.hear(said(2, { nick, text: `${line}\n\`\`\`\n${line}\n\`\`\`\n${'z'.repeat(300)}` }));
      if (hasOtherRoom) story.hear(message({ room: '@bob' }));
      if (hasThread) story.enter('/thread #2');
      if (hasClusterPane) story.press('f2');
      const { layout, conversation, thread } = shown(story);
      const panes = [[conversation, layout.conversation] as const, [thread, layout.thread] as const];
      for (const [pane, width] of panes.filter(([, width]) => width > 0)) {
        const lines = pane.map(bare);
        expect(lines.filter((row) => row.endsWith(line))).toHaveLength(2);
        expect(lines.filter((row) => /^\S/.test(row) || cellsOf(row) >= width)).toEqual([]);
      }
    }),
    {
      numRuns: 150,
      examples: [80, 128, 129, 145].map((columns): [typeof crowded & { columns: number }] => [{ ...crowded, columns }]),
    },
  );
});

describe.each([80, 160])('at %i columns', (columns) => {
  const headings = (story: Story) => rows(story).filter((row) => /\bbob\b/.test(row) && !row.includes('--')).length;

  test('consecutive messages of one author share a heading, even with hidden events between them', () => {
    const story = at(columns).hear(
      ignoring('eve'),
      said(2),
      said(3, { nick: 'eve' }),
      said(4, { time: TIME + 60_000 }),
    );
    expect(headings(story)).toBe(1);
    expect(
      rows(story)
        .join()
        .match(/09:1\d/g),
    ).toHaveLength(2);
  });

  test.each([
    ['another author', [said(3, { nick: 'carol' }), said(4)]],
    ['another person with the same name', [said(3, { author: 77 })]],
    ['the same author under another name', [said(3, { fullName: 'bob two' })]],
    ['a notice', [said(3, { notice: true })]],
    ['a bot', [said(3, { bot: true })]],
    ['a pause', [said(3, { time: TIME + 5 * 60_000 })]],
    ['an event', [roomEvent({ event: 'topic', text: 'x', index: 2, position: 3 }), said(3, { position: 4 })]],
    ['an action', [said(3, { action: true })]],
    ['a gap', [said(5000)]],
  ])('a new author heading starts after %s', (_, events) => {
    expect(headings(at(columns).hear(said(2), ...events))).toBe(2);
  });

  test('consecutive posts under one author heading each show their own delivery status', () => {
    const story = at(columns).hear(said(2), said(3, { text: '@alice?' }), said(4, { nick: 'alice', session: OWN }));
    story
      .enter('sent')
      .enter('queued')
      .hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(words(rows(story))).toEqual(expect.arrayContaining(['! @alice?', '… sent', '◦ queued']));
  });

  test('the top row names the author, even if their heading has scrolled out of view', () => {
    const texts = ['one', 'one\ntwo\nthree', '```\none\ntwo\n```'];
    const story = at(columns, 9).hear(...Array.from({ length: 30 }, (_, n) => said(2 + n, { text: texts[n % 3] })));
    for (let step = 0; step < 12; step += 1) {
      expect(headings(story)).toBe(1);
      expect(rows(story)[0]).toContain('bob');
      story.press('pageup');
    }
  });

  test("/goto shows the target message together with its author's name", () => {
    const story = at(columns).hear(...Array.from({ length: 60 }, (_, n) => said(2 + n)));
    const top = words(rows(story.enter('/goto #20'))).join(' ');
    expect(top).toMatch(/^(↑bob 09:10|09:10 bob) ▸ line 20 /);
  });

  test('without colours, message text is indented further than headings, events and alerts', () => {
    const forged = [' bob  09:10', ' 09:10    bob   hi', ' -- new --', '✗ FIRING', '↑bob'];
    const story = at(columns).prefer({ theme: 'none' });
    story.hear(said(2, { nick: 'eve', text: `START\n${forged.join('\n')}`, fullName: '-- bob has left' }));
    const lines = rows(story).slice(2);
    const first = lines.findIndex((row) => row.includes('START'));
    const indent = ' '.repeat(lines[first]?.indexOf('START') ?? 0);
    expect(lines[0]).toMatch(/ eve {2}/);
    expect(lines.slice(first + 1).map((row) => indent.length >= 3 && row.startsWith(indent))).toEqual(
      forged.map(() => true),
    );
  });
});

test('the list of rooms is hidden while there is one room, and appears with a direct message', () => {
  const story = at(80);
  expect(shown(story).layout.rooms).toBe(0);
  expect(shown(story).status).toContain('Ctrl-K');
  const { layout, rooms } = shown(story.hear(message({ room: '@bob' })));
  expect([layout.rooms, ...words(rooms.map(bare))]).toEqual([15, '1 #lobby', '2 @bob 1 !1']);
});
