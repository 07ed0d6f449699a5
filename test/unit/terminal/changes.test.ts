/** Replies, edits and deletions in the window. */

import type { MessageEvent, RoomEvent } from '../../../src/client/session/events';
import { openThread } from '../../../src/ui/thread';
import { members, message, OWN, roomEvent } from '../client/events';
import { inputRows, rows, Story } from './window-model';

const sent = (story: Story) => story.effects().flatMap((effect) => (effect.type === 'post' ? [effect.command] : []));
const change = (event: 'edit' | 'delete', target: number, text = '') =>
  roomEvent({ event, position: 100, index: 4, target, text } as RoomEvent);
const own = (index: number, text: string) => message({ index, text, nick: 'alice', author: 1 });

function withMessages(): Story {
  return Story.online().hear(
    message({ index: 2, text: 'a question' }),
    own(3, 'teh secret'),
    message({ index: 4, text: 'other' }),
  );
}

test("when a room's topic is replaced, the old topic's text disappears from the room's messages", () => {
  const topic = (text: string, position: number) => roomEvent({ event: 'topic', text, position, index: 4 });
  const shown = rows(withMessages().hear(topic('first', 100), topic('second', 101))).join();
  expect(shown.match(/set the topic: \w+/g)).toEqual(['set the topic: second']);
});

test('a reply quotes its parent, and the parent shows a reply count', () => {
  const story = withMessages().press('C-up', 'C-up', 'C-up', 'M-q').enter('an answer');
  expect(sent(story)).toMatchObject([{ type: 'say', text: 'an answer', target: 2 }]);
  story.hear(message({ index: 5, text: 'another answer', target: 2 }));
  expect(rows(story)).toEqual(expect.arrayContaining([' └ 1 reply · 09:10 · bob', ' ┌ bob: a question']));
});

test('a message that a reply quotes is fetched once if it is not loaded, and the quotation follows later changes to it', () => {
  const story = Story.online().hear(message({ index: 2000, text: 'an answer', target: 7 }), message({ index: 2001 }));
  const requested = story
    .effects()
    .flatMap((one) => (one.type === 'query' && one.purpose?.type === 'message' ? [one] : []));
  expect(requested).toMatchObject([{ query: { type: 'history', before: 8, limit: 1 } }]);
  story.answer('message', {
    type: 'history',
    room: 'lobby',
    more: true,
    messages: [message({ index: 7, text: 'long ago' })],
  });
  expect(rows(story)).toContain(' ┌ bob: long ago');
  expect(rows(story.hear(change('delete', 7)))).toContain(' ┌ bob: (deleted)');
});

test.each([
  ['Up', (story: Story) => story.press('up').enter('!'), 'teh secret!'],
  ['s/old/new/', (story: Story) => story.enter('s/teh/the $&/'), 'the $& secret'],
  ['/edit', (story: Story) => story.enter('/edit new :tada:'), 'new 🎉'],
])("the input %s edits the user's last message, which is then marked as edited", (_, act, text) => {
  const story = act(withMessages());
  expect(sent(story)).toEqual([{ type: 'edit', room: 'lobby', index: 3, text }]);
  expect(rows(story.hear(change('edit', 3, 'better')))).toContain('   better (edited)');
});

test.each(['/delete', '/edit better', 's/teh/the/'])(
  "%s is refused while the user's last message is still being sent",
  (typed) => {
    const story = withMessages().enter('teh next').enter(typed);
    expect(sent(story).map(({ type }) => type)).toEqual(['say']);
    expect(inputRows(story).join(' ')).toContain('still being sent');
  },
);

test('a deleted message disappears from quotations, search results, threads and the input history', () => {
  const story = Story.online().enter('teh secret');
  const chatMessage: MessageEvent = { ...own(2, 'teh secret'), session: story.chat.session };
  const reply = message({ index: 3, text: 'oh', target: 2 });
  story.hear(chatMessage, reply);
  story
    .enter('/search teh')
    .answer('search', { type: 'found', room: '', text: 'teh', messages: [{ ...chatMessage, matches: [] }], before: 0 });
  story.press('escape');
  expect(sent(story.press('M-x', 'return')).at(-1)).toEqual({ type: 'delete', room: 'lobby', index: 2 });
  story.change(openThread(story.chat, 'lobby', 2).model);
  story.press('f3').hear(change('delete', 2));
  const isCollection = (value: unknown): value is Iterable<unknown> =>
    typeof value === 'object' && value !== null && Symbol.iterator in value;
  expect(JSON.stringify(story.state, (_, value) => (isCollection(value) ? [...value] : value))).not.toContain('secret');
  story.press('escape').hear({ type: 'erased', position: 100, erased: 3, servers: 3 });
  expect(rows(story).join('\n')).not.toMatch(/servers|Message deleted/);
});

test('the selected search result stays selected when one above it is deleted', () => {
  const messages = [4, 3, 2].map((index) => ({ ...message({ index }), matches: [] }));
  const story = withMessages().enter('/search hi');
  story.answer('search', { type: 'found', room: '', text: 'hi', messages, before: 0 }).press('down');
  expect(story.state.overlay).toMatchObject({ at: 1 });
  expect(story.hear(change('delete', 4)).state.overlay).toMatchObject({ at: 0 });
});

test('deleting a message shows the notice "Message deleted"', () => {
  const story = withMessages().hear({ ...change('delete', 2), session: OWN });
  expect(inputRows(story)[0]).toMatch(/-- Message deleted$/);
});

test.each(['lobby', 'other'])("an erased person's messages show as deleted when the event arrives in #%s", (room) => {
  const story = withMessages().hear(
    roomEvent({ event: 'erased', room, person: 1, position: 100, index: 4 } as RoomEvent),
  );
  expect(rows(story).slice(-5)).toEqual(['   a question', ' alice  09:10', '   (deleted)', ' bob  09:10', '   other']);
});

test('a page of history from which the server omitted events shows a notice about them, without replacing a loaded event', () => {
  const at = { position: 100, index: 4 };
  const messages = [message({ index: 4, text: 'other', incomplete: true }), roomEvent({ event: 'omitted', ...at })];
  const shown = (story: Story) => rows(story.hear({ type: 'history', room: 'lobby', messages, more: true })).join();
  expect(shown(withMessages())).toMatch(/other.*some reactions.*some earlier joins/);
  expect(shown(withMessages().hear(roomEvent({ event: 'topic', text: 'plans', ...at })))).toContain('topic: plans');
});

test('a message is redrawn after an edit in a scrolled window, and no other row moves', () => {
  const story = Story.online();
  for (let index = 2; index <= 60; index += 1) story.hear(message({ index, text: `line ${index}.` }));
  story.press('pageup');
  const expected = rows(story).map((row) => row.replace('line 30.', 'new (edited)'));
  expect(expected).not.toEqual(rows(story));
  story.hear(change('edit', 30, 'new'));
  expect(rows(story)).toEqual(expected);
});

test('an open thread shows the prompt to confirm @channel, and the notice that a mention notified nobody', () => {
  const story = withMessages().hear(members(Array.from({ length: 25 }, (_, at) => `n${at}`)));
  story.change(openThread(story.chat, 'lobby', 2).model).enter('@channel and @zed');
  const row = { name: '', person: 0, typed: 'zed', room: 'lobby', why: 'unknown', away: '', private: false } as const;
  story.hear({ type: 'answer', what: 'absent', args: { room: 'lobby', nicks: ['zed'] }, rows: [row] });
  expect(inputRows(story).join()).toMatch(/Notify 24 people.*@zed notified nobody/);
});
