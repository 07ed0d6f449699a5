/** Rooms are made and deleted on purpose, and old messages show who wrote them. */
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { logLine } from '../../../src/client/text/events';
import { message, roomEvent, Story, sidebar } from './window-model';

const wide = () => Story.online({ columns: 140, rows: 24 });
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const bare = (row: string) => row.replace(/\u001b\[[\d;]*m/g, '').trimEnd();
const shown = (story: Story) => view(story.state, UNICODE_GLYPHS).conversation.map(bare).join('\n');

test('/join of an unknown room does not create it, and suggests similar names', () => {
  const story = wide().enter('/join carol');
  expect(story.effects()).toEqual([{ type: 'post', id: '1', command: { type: 'join', room: 'carol', create: false } }]);
  story.hear({ type: 'error', code: 'no-such-room', message: '', id: '1' });
  expect(story.effects()).toMatchObject([{ query: { what: 'similar', args: { room: 'carol' } } }]);
  story.hear({
    type: 'answer',
    what: 'similar',
    args: { room: 'carol' },
    rows: [{ name: '@carol' }, { name: 'carols' }],
  });
  expect(shown(story)).toMatch(/there is no #carol; did you mean \/msg carol or \/join carols\?\n.*\/create carol /);
  expect(story.rooms).toHaveLength(1);
  expect(story.enter('/create carol').effects()).toMatchObject([{ command: { room: 'carol', create: true } }]);
});

test('/delete-room deletes messages only when it is entered again, after the warning', () => {
  const story = wide();
  const confirms = () => story.enter('/delete-room').effects();
  const warn = (id: string) =>
    story.hear({ type: 'error', code: 'deletes-messages', message: 'this would delete', id });
  expect([confirms(), confirms()].flat()).toMatchObject(Array(2).fill({ command: { confirmed: false } }));
  expect(shown(warn('2'))).toContain('this would delete. Nothing was changed: enter /delete-room again to confirm');
  story.enter('/names').effects();
  expect(confirms()).toMatchObject([{ command: { confirmed: false } }]);
  warn('3');
  expect(confirms()).toMatchObject([{ command: { type: 'delete-room', room: 'lobby', confirmed: true } }]);
});

test.each([
  ['/people remove bob', { command: { type: 'remove-person' } }],
  ['/people recover bob', { invitation: { type: 'recover' } }],
])(
  'the command %s first lists the webhooks and bots that it would stop, and runs when entered again',
  (typed, effect) => {
    const story = wide();
    expect(story.enter(typed).effects()).toMatchObject([{ query: { what: 'owned-bots', args: { owner: 'bob' } } }]);
    expect(shown(story)).toContain('enter it again to confirm');
    expect(story.enter(typed).effects()).toMatchObject([effect]);
  },
);

test('a deleted room closes with a notice, and its draft is kept', () => {
  const story = wide().hear(message({ room: 'dev' }));
  story.press('M-2').type('a draft');
  story.hear(roomEvent({ room: 'dev', event: 'room-deleted', position: 2 }));
  expect([story.current, story.rooms.length]).toEqual(['lobby', 1]);
  expect(shown(story)).toMatch(/your draft in #dev is saved.*\n.*bob deleted #dev/);
});

test('an old message has the present nick of its author', () => {
  const chatMessage = message({ nickNow: 'rob', index: 2 });
  expect(shown(wide().hear(chatMessage))).toContain(' rob: hello');
  expect(logLine(chatMessage)).toContain('<rob> hello');
});

test('a new password is on a line of its own', () => {
  const story = wide().hear({ type: 'invited', what: 'add-password', nick: 'alice', code: 'ABCD-EFGH' });
  expect(shown(story)).toMatch(/log in to IRC as alice with this password.*\n.* ABCD-EFGH$/);
});

test.each(['/bot add x', '/webhook add x', '/people invite x guest'])(
  'the command %s needs confirmation only in a private room',
  (typed) => {
    const [story, invitation] = [wide(), [{ invitation: { room: 'lobby' } }]];
    expect(story.enter(typed).effects()).toMatchObject(invitation);
    story.hear(sidebar({ private: true })).effects();
    expect(story.enter(typed).effects()).toEqual([]);
    expect(shown(story)).toContain('Let x into the private room #lobby?');
    expect(story.press('return').effects()).toMatchObject(invitation);
  },
);
