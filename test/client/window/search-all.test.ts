import { message, Story, TIME } from './window-model';

const ID = 'search all tea';

/** In three rooms, and searching for tea. */
function searching(): Story {
  const story = Story.online().hear(
    message({ room: 'dev', index: 1, position: 9 }),
    message({ room: '@bob', index: 1 }),
  );
  story.effects();
  return story.enter('/search -all tea');
}

function lastText(story: Story): string {
  const line = story.rooms[0]?.lines.at(-1);
  return line?.type === 'notice' ? line.text : '';
}

const found = (room: string, ...positions: readonly number[]) =>
  ({
    type: 'found',
    id: ID,
    room,
    text: 'tea',
    before: 0,
    lines: positions.map((position) => message({ room, position, index: position, text: `tea ${position}` })),
  }) as const;

test('asks once for each room, and lists what was found in order', () => {
  const story = searching();
  expect(story.effects()).toEqual(
    ['lobby', 'dev', '@bob'].map((room) => ({
      type: 'ask',
      id: ID,
      question: { type: 'search', room, text: 'tea', before: 0, limit: 20, once: true },
    })),
  );
  story.hear(found('dev', 30, 50), { type: 'error', id: ID, code: 'x', message: 'it is gone' });
  expect(lastText(story)).toBe('');
  story.hear(found('@bob', 40));
  const day = '2026-11-23 09:10';
  expect(lastText(story).split('\n')).toEqual([
    '3 lines in your rooms with tea',
    `  30: ${day} #dev <bob> tea 30`,
    `  40: ${day} (@bob) <bob> tea 40`,
    `  50: ${day} #dev <bob> tea 50`,
  ]);
});

test('/goto finds the room of a position in the list', () => {
  const story = searching().hear(found('lobby'), found('dev', 30), found('@bob'));
  story.effects();
  expect(story.enter('/goto 30').effects()).toContainEqual(
    expect.objectContaining({ question: { type: 'place', room: 'dev', time: 0, position: 30 } }),
  );
  expect(story.enter('/goto 31').effects()).toContainEqual(
    expect.objectContaining({ question: { type: 'place', room: 'lobby', time: 0, position: 31 } }),
  );
});

test('shows the latest lines of many, and ignores answers to an earlier search', () => {
  const story = searching().enter('/search -all milk');
  story.hear(found('lobby', 1), found('dev', 2), found('@bob', 3));
  expect(lastText(story)).toBe('');
  const many = Array.from({ length: 20 }, (_, at) => 100 + at);
  for (const room of ['dev', 'lobby', '@bob']) {
    story.happen({ type: 'client', event: { ...found(room, ...many), id: 'search all milk' }, time: TIME });
  }
  expect(lastText(story)).toMatch(/^20 lines in your rooms with milk, and maybe earlier ones\n/);
});
