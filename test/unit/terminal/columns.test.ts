/** The name column, the member list and the row of a file. */

import { sanitize } from '../../../src/client/text/sanitize';
import { view } from '../../../src/terminal/screen';
import { cellsOf } from '../../../src/terminal/state/cells';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { members, message } from '../client/events';
import { personRow } from '../client/rows';
import { bare, rows, Story } from './window-model';

test.each([
  [56, / Maximiliane von Hohenzollern .* 山田太郎 .* continuous-integration \(bot\) /],
  [160, / max .* 山田太郎 .* continuous-integration \(bot\),/],
])("at %i columns, all message texts are aligned, and no author's name or bot mark is cut off", (columns, names) => {
  const authors = [
    { nick: 'bob' },
    { nick: 'max', fullName: 'Maximiliane von Hohenzollern' },
    { nick: 'taro', fullName: '山田太郎' },
    { nick: 'continuous-integration', bot: true },
  ];
  const story = Story.online({ columns, rows: 24 });
  story.hear(...authors.map((author, at) => message({ ...author, index: 2 + at, text: 'TEXT' })));
  const starts = rows(story)
    .filter((row) => row.endsWith('TEXT'))
    .map(cellsOf);
  expect(starts).toEqual(authors.map(() => starts[0]));
  expect(rows(story).join()).toMatch(names);
});

test('the member list shows the full names of offline people and bots, and says how many more do not fit', () => {
  const offline = ['ci', 'sixteen-letters1', 'x', 'y'].map((name) =>
    personRow(name, { online: false, bot: name === 'ci' }),
  );
  const story = Story.online({ columns: 120, rows: 8 }).hear(members([personRow('zoe'), ...offline]));
  const shown = view(story.state, UNICODE_GLYPHS).people.map(bare);
  expect(shown).toEqual([' zoe', ' -- offline', ' ci (bot)', ' sixteen-letters1', ' and 2 more']);
});

const URL = `https://a.example/files/${'f'.repeat(32)}/x`;
const file = { id: 'f'.repeat(32), name: 'long name '.repeat(9), bytes: 2048, type: '', url: `${URL}?ticket` };

test.each([
  ['its name', file.name, 1],
  ['its link', URL, 1],
  ['a caption', 'look', 2],
])(
  'a file whose message text is %s is shown as one clickable row, and the copy view (F3) shows its URL',
  (_, text, count) => {
    const story = Story.online().hear(message({ index: 2, text, file }));
    const shown = rows(story).slice(3);
    expect(shown).toHaveLength(count);
    expect(shown.at(-1)).toContain(`;${file.url}\u001b`);
    expect(sanitize(shown.at(-1) ?? '')).toMatch(/^ {3}long name.{61}… 2 KB$/);
    expect(view(story.press('f3').state, UNICODE_GLYPHS).bare?.at(-1)).toContain(file.url);
  },
);
