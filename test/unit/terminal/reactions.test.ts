import type { RoomEvent } from '../../../src/client/session/events';
import { message, roomEvent } from '../client/events';
import { rows, Story } from './window-model';

const sent = (story: Story) => story.effects().flatMap((effect) => (effect.type === 'post' ? [effect.command] : []));
const reaction = (target: number, emoji: string, more = {}) =>
  roomEvent({ event: 'reaction', position: 100, index: 4, target, emoji, on: true, author: 2, ...more } as RoomEvent);

function withMessages(last = 4): Story {
  const story = Story.online();
  for (let index = 2; index <= last; index += 1) story.hear(message({ index, text: `line ${index}` }));
  return story;
}

test('reactions appear below their message, and a selected message shows who reacted', () => {
  const story = withMessages().hear(
    reaction(3, '👍'),
    reaction(3, '🎉'),
    reaction(3, '👍', { nick: 'alice', author: 1 }),
    reaction(99, 'x'),
  );
  expect(rows(story).slice(-3)).toEqual(['   line 3', '   [👍 2]  🎉 1', '   line 4']);
  expect(rows(story.press('C-up', 'C-up')).slice(-3, -1)).toEqual([' ▸ line 3', '   👍 bob, alice; 🎉 bob']);
  story.press('escape').hear(reaction(3, '🎉', { on: false }));
  expect(rows(story).slice(-3, -1)).toEqual(['   line 3', '   [👍 2]']);
});

test('Alt-R reacts to the selected message, and a later /unreact without a target applies to the last message again', () => {
  const story = withMessages()
    .press('C-up', 'C-up', 'C-up', 'C-down', 'M-r')
    .enter('tada')
    .enter('/unreact +1')
    .enter('/react :ourlogo: #2');
  expect(sent(story)).toEqual([
    { type: 'react', room: 'lobby', index: 3, emoji: '🎉', on: true },
    { type: 'react', room: 'lobby', index: 4, emoji: '👍', on: false },
    { type: 'react', room: 'lobby', index: 2, emoji: ':ourlogo:', on: true },
  ]);
});

test('an unknown emoji name is rejected, and Alt-R does not overwrite the draft', () => {
  const story = withMessages().enter('/react tadda');
  expect([sent(story), story.notices.at(-1)]).toEqual([[], expect.stringContaining('there is no emoji :tadda:')]);
  expect(story.press('M-r').chat.current.draft).toBe('/react tadda');
});

test('the view scrolls up and down to keep the selected message visible', () => {
  const story = withMessages(60);
  const picked = () => rows(story).find((row) => row.includes('▸'));
  for (let index = 60; index > 5; index -= 1) expect([story.press('C-up') && picked()]).toEqual([` ▸ line ${index}`]);
  for (let index = 7; index <= 60; index += 1)
    expect([story.press('C-down') && picked()]).toEqual([` ▸ line ${index}`]);
  expect([story.press('C-down') && picked(), story.chat.current.scrolled]).toEqual([undefined, undefined]);
});

test('Alt-R keeps its target message if a new message arrives meanwhile', () => {
  const story = withMessages()
    .press('M-r')
    .hear(message({ index: 5 }))
    .enter('tada');
  expect(sent(story)).toMatchObject([{ index: 4 }]);
});

test('a reaction is shown in a direct conversation after the other person was renamed, and missed reactions arrive with the history', () => {
  const chatMessage = message({ room: '@bob', index: 1, position: 9, roomId: 7 });
  const story = Story.online()
    .hear(chatMessage, reaction(1, '👍', { room: '@rob', roomId: 7 }))
    .enter('/query rob');
  expect(rows(story).at(-1)).toContain('👍 1');
  const reactions = [{ emoji: '🎉', by: [{ nick: 'bob' }] }];
  expect(
    rows(
      story.hear({
        type: 'history',
        room: '@rob',
        messages: [{ ...chatMessage, room: '@rob', reactions }],
        more: false,
      }),
    ).at(-1),
  ).toContain('🎉 1');
});
