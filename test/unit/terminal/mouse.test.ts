import type { Mouse } from '../../../src/terminal/state/keys';
import { message, roomEvent, TIME } from '../client/events';
import { Story } from './window-model';

const LINK = `https://example.org/${'x'.repeat(80)}`;

function point(story: Story, type: Mouse['type'], row = 0, column = 0): Story {
  return story.happen({ type: 'mouse', mouse: { type, row, column }, time: TIME });
}

/** A window with a wrapped link in rows 5 and 6, below the word "see" in row 4. The message pane begins in column 16. */
function linked(): Story {
  const story = Story.online({ columns: 80, rows: 12 }).hear(
    message({ index: 2, text: `see ${LINK}` }),
    message({ room: '@bob' }),
  );
  story.effects();
  return story;
}

test.each([
  [5, 16 + 3, true],
  [6, 16 + 3, true],
  [5, 16 + 2, false],
  [6, 16 + 62, false],
  [4, 16 + 3, false],
  [0, 0, false],
  [11, 30, false],
])("a click opens a link only if it hits the link's text (row %i, column %i, opens: %s)", (row, column, opens) => {
  const effects = point(linked(), 'click', row, column).effects();
  expect(effects).toEqual(opens ? [{ type: 'open-link', address: LINK }] : []);
});

test('a click on a room shows it', () => {
  const story = linked();
  expect(point(story, 'click', 2, 3).current).toBe('@bob');
  expect(point(story, 'click', 3, 3).current).toBe('@bob');
  expect(point(story, 'click', 1, 14).current).toBe('lobby');
});

test('the wheel scrolls the messages, or the help while that is open', () => {
  const story = linked().hear(
    ...Array.from({ length: 40 }, (_, at) => message({ index: 3 + at })),
    roomEvent({ index: 42, position: 43 }),
  );
  expect(point(story, 'wheel-up').rooms[0]?.scrolled).toMatchObject({ below: 3 });
  expect(point(story, 'wheel-down').rooms[0]?.scrolled).toBeUndefined();
  expect(point(story.press('f1'), 'wheel-down').state.overlay).toMatchObject({ top: 3 });
  expect(point(story, 'wheel-up').state.overlay).toMatchObject({ top: 0 });
});

test('dragging shows a hint on how to select text', () => {
  expect(point(linked(), 'drag').chat.notices.at(-1)).toMatchObject({
    text: expect.stringContaining('Shift'),
  });
});
