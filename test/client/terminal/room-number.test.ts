/** Alt-J: going to a room by its number. */
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { OWN, roomEvent, Story } from './window-model';

const ROOMS = 12;

/** In the lobby and eleven more rooms, of which the lobby is shown. */
function many(): Story {
  const story = Story.online();
  for (let at = 2; at <= ROOMS; at += 1)
    story.hear(roomEvent({ room: `r${at}`, nick: 'alice', session: OWN, index: 0 }));
  return story.press('M-1');
}

const inputOf = ({ state }: Story) => view(state, UNICODE_GLYPHS).input.join('\n');

test('Alt-J and two digits show that room, and type nothing', () => {
  const story = many().press('M-j');
  expect(inputOf(story)).toContain('room number: __ |');
  story.press('1');
  expect(inputOf(story)).toContain('room number: 1_ |');
  story.press('2');
  expect(story.current).toBe('r12');
  expect(inputOf(story)).toBe('> ');
});

test('Alt-J, one digit and Enter show that room', () => {
  const story = many().press('M-j', '3', 'enter');
  expect(story.current).toBe('r3');
  expect(story.effects().filter(({ type }) => type === 'post')).toEqual([]);
});

test('a number without a room is reported', () => {
  const story = many().press('M-j', '9', '9');
  expect(story.current).toBe('lobby');
  expect(story.chat.current.entries.at(-1)).toMatchObject({ type: 'notice', text: 'there is no room number 99' });
});

test('Esc cancels, and any other key does what it always does', () => {
  const story = many().type('half').press('M-j', '1', 'escape');
  expect(inputOf(story)).toBe('> half');
  story.press('M-j', '1').type('x');
  expect(inputOf(story)).toBe('> halfx');
  expect(story.press('M-j', 'M-2').current).toBe('r2');
});
