/** Tests how the terminal window shows urgent messages, pages and paused notifications. */

import type { ClientEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { members, message, roomEvent, TIME } from '../client/events';
import { personRow } from '../client/rows';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own styles
const STYLES = /\u001b\[[\d;]*m/g;
const bare = (row: string) => row.replace(STYLES, '').replace(/ +/g, ' ').trim();
const pane = (story: Story, name: 'conversation' | 'input' | 'people') =>
  view(story.state, UNICODE_GLYPHS)[name].map(bare);
const PAGE = message({ index: 2, text: '@oncall wake up', urgent: true });
const news = (what: string, rows: readonly object[]) =>
  ({ type: 'answer', what, args: {}, rows, isNews: true }) as ClientEvent;

test.each([
  [{ state: 'waiting', called: [5, 6], fallbacks: ['leads'] }, 'waiting for 2 people; escalated to @leads'],
  [{ state: 'acknowledged', byPerson: 3, nick: 'carol' }, 'acknowledged by carol, 09:10'],
  [{ state: 'unanswered' }, 'unanswered'],
  [{ state: 'no-recipient' }, 'paged nobody: it mentions nobody else in this room'],
] as const)('the state %j is worded below its message', (state, words) => {
  const story = Story.online().hear(PAGE, roomEvent({ event: 'urgency', target: 2, index: 2, position: 3, ...state }));
  expect(pane(story.resize(120, 24), 'conversation').at(-1)).toBe(`urgent · ${words}`);
});

test('while the user is paged, an URGENT row is shown whichever pane is open, and Ctrl-O acknowledges the page without changing the draft', () => {
  const story = Story.online().type('half').press('C-o');
  expect(story.effects()).toEqual([]);
  story.hear(news('urgent-messages', [{ room: 'lobby', index: 2, state: 'waiting' }]));
  story
    .answer('escalation', { type: 'history', room: 'lobby', messages: [PAGE], more: false })
    .press('f1')
    .effects();
  expect(pane(story, 'input')).toEqual(['URGENT bob in #lobby: @oncall wake up | Ctrl-O acknowledges', '> half']);
  expect(story.press('C-o').effects()).toMatchObject([{ command: { type: 'acknowledge', room: 'lobby', index: 2 } }]);
  expect(pane(story.hear(news('urgent-messages', [])), 'input')).toEqual(['> half']);
});

test("a thread's draft that mentions somebody in quiet hours shows a warning after the next timer tick", () => {
  const story = Story.online()
    .hear(PAGE)
    .enter('/thread #2')
    .type('@bob hi')
    .happen({ type: 'tick', time: TIME + 1000 });
  const args = { room: 'lobby', nicks: ['bob'], urgent: false };
  story.answer('reach', {
    type: 'answer',
    what: 'unreachable',
    args,
    rows: [{ nick: 'bob', person: 2, why: 'quiet-hours' }],
  });
  expect(pane(story, 'input')).toContain('bob is in quiet hours.');
});

test('the member list groups people with paused notifications separately, but not people with a status', () => {
  const story = Story.online({ columns: 120, rows: 24 });
  story.hear(members([personRow('bob'), personRow('carol', { away: 'On call' })]), news('paused', [{ person: 2 }]));
  expect(pane(story, 'people')).toEqual(['carol', '-- paused', 'bob']);
});
