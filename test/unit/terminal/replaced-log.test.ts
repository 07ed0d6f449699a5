/** A cluster that was recreated or restored from a backup while a window was open. */

import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import type { RoomModel } from '../../../src/ui/room-model';
import { message, OWN, roomEvent, TIME } from '../client/events';
import { bare, rows, Story } from './window-model';

const status = (story: Story) => bare(view(story.state, UNICODE_GLYPHS).status);
const messages = (from: number, to: number, fields = {}) =>
  Array.from({ length: to - from + 1 }, (_, at) => message({ index: from + at, text: `line ${from + at}`, ...fields }));
const lobby = (story: Story) => story.rooms[0] as RoomModel;

/** A window that shows #dev, after a log with 500 messages in #lobby was replaced. */
function renewed(code = 'other-log'): Story {
  const story = Story.online().hear(...messages(2, 500));
  story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 0, position: 501 }));
  story.hear({ type: 'discontinuity', room: 'lobby', after: 40, before: 42, missing: 1 });
  return story
    .press('M-2')
    .hear(
      { type: 'error', code, message: 'this is another log; starting a new session' },
      { type: 'welcome', session: 'cc', server: 2, person: 1, nick: 'alice', position: 5, rooms: [] },
      roomEvent({ nick: 'alice', session: 'cc', index: 2, position: 6 }),
    );
}

test.each(['other-log', 'log-rolled-back'])(
  'after the error %s, unread counts from the old log are dropped, and new messages count as unread',
  (code) => {
    const story = renewed(code).hear(message({ index: 3, position: 7, text: 'alice: look' }));
    expect(status(story)).toContain('| up to date');
    expect(lobby(story)).toMatchObject({ unread: 1, mentions: 1 });
    expect(story.chat.discontinuity).toBeUndefined();
  },
);

test("after the cluster's log is replaced, old messages stay on screen directly above the new ones", () => {
  const story = renewed().press('M-1');
  const history = messages(1, 2, { nick: 'carol' }).map((message) => ({
    ...message,
    position: message.index + 2,
    time: TIME + 1000,
  }));
  story.hear({ type: 'history', room: 'lobby', more: false, messages: history });
  const said = [...lobby(story).entries].map((entry) => ('text' in entry ? entry.text : ''));
  expect(said.indexOf('line 500')).toBeGreaterThan(0);
  const own = [...lobby(story).entries].findIndex((entry) => entry.type === 'room-event');
  expect(said.slice(own - 2, own)).toEqual(['line 1', 'line 2']);
  expect(rows(story).filter((row) => row.includes('not loaded'))).toEqual([]);
});
