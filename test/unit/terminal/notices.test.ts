/** Tests the notices above the input, and the command results that open as selectable lists. */

import type { ClientEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { needsTick } from '../../../src/terminal/update';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { opening } from '../../../src/ui/update';
import { members, message, TIME } from '../client/events';
import { personRow } from '../client/rows';
import { outage } from './stories';
import { bare, inputRows, rows, Story } from './window-model';

const ERROR = { type: 'error', code: 'x', message: 'refused' } as const;
const MISSING = { type: 'discontinuity', room: 'lobby', after: 1, before: 4, missing: 2 } as const;
const TOKEN = 't'.repeat(200);
const SECRET = { type: 'invited', what: 'add-token', nick: 'alice', code: '', token: TOKEN } as ClientEvent;
const LINES = Array.from({ length: 45 }, (_, at) => `line ${at}.`);
const tell = (story: Story, text: string) => story.happen({ type: 'notice', text, time: TIME });
const kinds = (story: Story) => story.chat.notices.map(({ kind }) => kind);

function wait(story: Story, from = TIME): Story {
  for (let at = 0; at < 20 && needsTick(story.state); at += 1) story.happen({ type: 'tick', time: from + 1000 * at });
  return story;
}

describe('a notice', () => {
  test('appears once above the input, and leaves the conversation unchanged', () => {
    const story = Story.online().hear(ERROR, ERROR);
    expect(inputRows(story)).toEqual(['!! refused', '   Esc dismisses', '>']);
    expect(rows(story.hear(outage({}), SECRET))).toEqual(rows(Story.online()));
  });

  test.each<[string, (story: Story) => Story]>([
    ['Esc', (story) => story.press('escape')],
    ['entering the next line', (story) => story.enter('hi')],
    ['a room switch', (story) => story.press('M-2')],
    ['a timeout', wait],
  ])('is dismissed by %s, unless it shows a secret', (_, act) => {
    const story = act(Story.online().hear(message({ room: '@bob' }), SECRET, outage({})));
    expect([kinds(story), needsTick(story.state)]).toEqual([['secret'], false]);
    expect(kinds(story.press('escape'))).toEqual([]);
  });

  test.each<[string, (story: Story) => Story, (story: Story) => unknown]>([
    ['closes a thread', (story) => story.press('M-o'), ({ chat }) => chat.thread],
    ['deselects a message', (story) => story.press('C-up'), ({ room }) => room.highlighted],
    ['hides the warning about missing messages', (story) => story.hear(MISSING), ({ chat }) => chat.discontinuity],
  ])('that shows a secret stays on screen if the user presses Esc for another purpose (Esc %s)', (_, open, opened) => {
    const story = open(Story.online().hear(message({}))).hear(SECRET);
    expect(opened(story)).toBeDefined();
    expect([opened(story.press('escape')), kinds(story)]).toEqual([undefined, ['secret']]);
    expect(kinds(story.press('escape'))).toEqual([]);
  });

  test('that is part of the startup greeting disappears after a timeout, even if the greeting has several notices', () => {
    const { notices } = opening({ nick: 'alice', room: 'lobby', greeting: ['a', 'b'] }, TIME).model;
    const story = Story.online().change({ notices });
    expect(story.notices).toEqual(['a', 'b']);
    expect(wait(story).notices).toEqual([]);
  });

  test('has no timeout if it is an error, reports lost messages, or has several lines', () => {
    const story = Story.online().hear(ERROR, outage({ lost: 1 }), outage({}));
    expect(kinds(wait(tell(story, 'a\nb')))).toEqual(['error', 'warning', 'info']);
  });

  test('stays while the window is unfocused, idle or covered by the help', () => {
    const told = () => tell(Story.online(), 'hint');
    const unfocused = told().happen({ type: 'focus', focused: false });
    for (const story of [wait(unfocused), wait(told(), TIME + 60_000), wait(told().press('f1'))])
      expect(story.notices).toEqual(['hint']);
  });

  test.each([
    ['a room', undefined],
    ['a thread', 'M-o'],
  ])(
    'does not time out while %s is scrolled up, because the pane would change its height while the user pages through it',
    (_, key) => {
      const story = Story.online({ columns: 80, rows: 10 }).hear(message({ text: LINES.join('\n') }));
      if (key) story.press(key);
      const page = rows(tell(story, 'hint').press('pageup'));
      expect([rows(wait(story)), story.notices]).toEqual([page, ['hint']]);
      expect(wait(story.press('pagedown', 'pagedown')).notices).toEqual([]);
    },
  );

  test('that is an error stays if the user sends a message at once, but not if they send one later', () => {
    expect(kinds(Story.online().hear(ERROR).enter('hi'))).toEqual(['error']);
    expect(
      kinds(
        Story.online()
          .hearAt(TIME - 5000, ERROR)
          .enter('hi'),
      ),
    ).toEqual([]);
  });

  test('that asks for a confirmation has no timeout, and Esc declines it', () => {
    const story = wait(Story.online().hear(members(LINES)).enter('@channel hi'));
    expect(story.notices.join()).toContain('Press Enter again');
    expect(story.press('escape', 'return').room.echoes).toEqual([]);
  });

  test('that is long can be read to its end with PgDn, and a new error scrolls into view', () => {
    const story = tell(Story.online(), LINES.join('\n'));
    expect(inputRows(story).at(-2)).toBe('   1-10 of 45: PgUp, PgDn | Esc dismisses');
    const seen = [inputRows(story), ...[1, 2, 3, 4].map(() => inputRows(story.press('pagedown')))].join();
    expect(LINES.filter((line) => !seen.includes(line))).toEqual([]);
    expect(inputRows(story.press('pageup').hear(ERROR))).toContain('!! refused');
  });

  test('that shows a token is not pushed out by many other notices, and the copy view (F3) shows the token unwrapped in its last row', () => {
    const story = Story.online().hear(SECRET);
    for (let at = 0; at < 60; at += 1) tell(story, `hint ${at}`);
    expect(story.notices).toHaveLength(51);
    expect(view(story.press('f3').state, UNICODE_GLYPHS).bare?.map(bare).at(-1)).toBe(TOKEN);
  });

  test('about a refused message can be dismissed, because the message stays marked and Up recalls it', () => {
    const story = Story.online()
      .enter('hello')
      .hear({ ...ERROR, id: '1' });
    expect(rows(story.press('escape', 'up')).join()).toMatch(/✗ hello.*not posted: refused/);
    expect(inputRows(story)).toEqual(['> hello']);
  });
});

describe('a command result that opens as a list', () => {
  const room = (name: string, topic: string) => ({ name, topic, members: 2, private: false });
  const ROOMS = { type: 'answer', what: 'rooms', args: {}, rows: [room('lobby', ''), room('dev', 'Builds')] } as const;

  test('of rooms is filtered by typing, and Enter shows a room without joining it', () => {
    const story = Story.online().hear(ROOMS).type('build');
    expect(rows(story).slice(1)).toEqual(['> #dev                 2 members · not joined · Builds']);
    expect(story.press('return').effects()).toMatchObject([{ purpose: { type: 'preview', room: 'dev' } }]);
  });

  test('of members opens a direct message with the member that the user selects', () => {
    const people = [personRow('alice'), personRow('bob')];
    const story = Story.online().hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows: people });
    expect(story.press('down', 'return').current).toBe('@bob');
  });

  test('closes when a command is typed', () => {
    expect(Story.online().hear(ROOMS).enter('/join dev').effects()).toMatchObject([{ command: { type: 'join' } }]);
  });

  test('is shown as a notice instead if it arrives while the user is typing', () => {
    const story = Story.online().type('hel').hear(ROOMS).type('lo');
    expect([story.room.draft, story.notices.join()]).toEqual(['hello', expect.stringContaining('dev (2): Builds')]);
  });
});
