/** The search and files in the window. */

import type { FoundEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { SGR, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, TIME } from '../client/events';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: the window's own styles and links
const bare = (row: string) => row.replace(/\u001b\[[\d;]*m|\u001b\]8;[^\u001b]*\u001b\\/g, '').trimEnd();
const styled = (story: Story) => view(story.state, UNICODE_GLYPHS).conversation;
const rows = (story: Story) => styled(story).map(bare).filter(Boolean);
const queries = (story: Story) => story.effects().flatMap((effect) => (effect.type === 'query' ? [effect.query] : []));

function found(positions: readonly number[], more: Partial<FoundEvent> = {}): FoundEvent {
  const text = `${'far before '.repeat(20)}green tea`;
  const messages = positions.map((position) => ({
    ...message({ room: 'dev', position, text, time: TIME - 9e7 }),
    matches: [[226, 229] as const],
  }));
  return { type: 'found', room: '', text: 'tea', before: 0, messages, ...more };
}

function searching(): Story {
  const story = Story.online().hear(message({ room: 'dev', index: 1, position: 9 }));
  story.effects();
  return story.enter('/search tea');
}

test('search results show room, date and highlighted match; Enter jumps to one, and /search returns to the list', () => {
  const story = searching();
  expect(queries(story)).toEqual([{ type: 'search', room: '', text: 'tea', before: 0, limit: 20 }]);
  story.answer('search', found([50, 30])).press('down');
  expect(rows(story).slice(1)).toEqual([
    '  2026-11-22 #dev bob: …far before green tea',
    '> 2026-11-22 #dev bob: …far before green tea',
    '  2 results for tea',
  ]);
  expect(styled(story)[1]).toContain(`${SGR.reverse}tea`);
  expect(queries(story.press('return'))).toMatchObject([{ type: 'place', room: 'dev', position: 30 }]);
  expect(rows(story.enter('/search'))[2]).toMatch(/^>/);
  story.happen({ type: 'mouse', mouse: { type: 'click', row: 2, column: 30 }, time: TIME });
  expect(queries(story)).toMatchObject([{ type: 'place', position: 50 }]);
});

test('reaching the last result fetches older ones, and results of an earlier search are ignored', () => {
  const story = searching().answer('search', found([50, 30], { before: 30 }));
  story.effects();
  expect(queries(story.press('down', 'down'))).toMatchObject([{ before: 30 }]);
  story.answer('search', found([20]));
  expect(story.chat.search?.messages).toHaveLength(3);
  expect(rows(story.enter('/search milk').answer('search', found([1]), 0)).slice(1)).toEqual(['  searching']);
});

test('the search view says if the index is incomplete, and shows the error for an invalid search', () => {
  expect(rows(searching().answer('search', found([], { indexed: 40 })))[1]).toContain('the index is only 40 % built');
  const failed = searching().answer('search', {
    type: 'error',
    code: 'bad-text',
    message: 'the filter has: must be has:file or has:link',
  });
  expect(failed.notices.at(-1)).toContain('the filter has: must be has:file or has:link');
});

test('an attachment shows its name and size in one row; /save and /open default to the latest one', () => {
  const file = { id: 'f'.repeat(32), name: '__init__.py', bytes: 2048, type: '', url: 'https://a.example/files/f/x' };
  const story = Story.online().hear(message({ index: 2, text: file.name, file }), message({ index: 3, text: 'later' }));
  expect(
    rows(story)
      .slice(-2, -1)
      .map((row) => row.trim()),
  ).toEqual(['__init__.py 2 KB, /save or /open']);
  story.effects();
  expect(story.enter('/save ~/my files').enter('/open').effects()).toEqual([
    { type: 'save', file, path: '~/my files' },
    { type: 'open-link', address: file.url },
  ]);
  expect(story.enter('/save #3').notices.at(-1)).toContain('no file to save; select a message that has one');
});

test('an upload shows its progress, and /cancel stops it', () => {
  const step = { type: 'upload', id: 'upload 1', file: '', name: 'a.png', sent: 1024, bytes: 4096 } as const;
  const story = Story.online().hear(step);
  const status = () => bare(view(story.state, UNICODE_GLYPHS).status);
  expect(status()).toContain('sending 25 % of 4 KB: a.png (/cancel)');
  story.effects();
  expect(story.enter('/cancel').effects()).toEqual([{ type: 'cancel', id: 'upload 1' }]);
  story.hear({ ...step, isOver: true });
  expect(status()).not.toContain('sending');
});
