import type { RoomEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, roomEvent } from '../client/events';
import { Story } from './window-model';

const screen = (story: Story) =>
  view(story.state, UNICODE_GLYPHS)
    .conversation.join('\n')
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the window's own styles
    .replace(/\u001b\[[\d;]*m/g, '');
const sent = (story: Story) => story.effects().flatMap((effect) => (effect.type === 'post' ? [effect.command] : []));
const about = (event: string, target: number) => roomEvent({ event, position: 100, index: 3, target } as RoomEvent);
const second = message({ index: 2, text: 'the plan' });
const third = message({ index: 3, text: 'other' });

test('the pin key pins or unpins the selected message; without a selection, /pin pins the last message', () => {
  const story = Story.online().hear(second, third).press('C-up', 'C-up', 'M-p').enter('').hear(about('pin', 2));
  expect(screen(story)).toMatch(/the plan *\n.*pinned/);
  story.press('C-up', 'C-up', 'M-p').enter('').enter('/pin').hear(about('unpin', 2));
  expect(screen(story)).not.toContain('pinned');
  expect(sent(story)).toEqual([
    { type: 'pin', room: 'lobby', index: 2 },
    { type: 'unpin', room: 'lobby', index: 2 },
    { type: 'pin', room: 'lobby', index: 3 },
  ]);
});

test('/pins lists the pinned messages, and deleting one removes its text and its pin badge', () => {
  const story = Story.online().hear(second, third, about('pin', 2)).enter('/pins');
  expect(story.subscribed).toContainEqual({ type: 'query', what: 'pins', args: { room: second.roomId } });
  story.hear({ type: 'answer', what: 'pins', args: { room: 'lobby' }, rows: [{ index: 2 }], isNews: true });
  expect(screen(story)).toMatch(/#lobby bob: the plan *\n *1 pinned message/);
  expect(screen(story.hear(about('delete', 2)))).not.toContain('the plan');
  expect(screen(story.press('escape'))).not.toMatch(/the plan|^ +pinned/m);
  expect(story.subscribed.map(({ what }) => what)).not.toContain('pins');
});

test('/pins refuses a room that the user is not in', () => {
  expect(Story.online().enter('/pins ops').notices.join()).toContain('you are not in ops');
});
