/** The divider before new messages, gaps, and /goto. */

import type { MessageEvent } from '../../../src/client/session/events';
import type { RoomModel } from '../../../src/ui/room-model';
import { message, OWN, roomEvent, sidebar, TIME } from '../client/events';
import { inputRows, rows, Story } from './window-model';

const HEADING = ' bob  09:10';
function messages(from: number, to: number, fields: Partial<MessageEvent> = {}): readonly MessageEvent[] {
  return Array.from({ length: to - from + 1 }, (_, at) => {
    return message({ index: from + at, text: `line ${from + at}`, ...fields });
  });
}

function indexes(story: Story, { entries: all }: RoomModel = story.chat.current): readonly number[] {
  return [...all].flatMap((entry) => (entry.type === 'message' ? [entry.index] : []));
}

/** A window that has joined the lobby and #dev, and shows the lobby. */
function two(): Story {
  const story = Story.online().hear(...messages(2, 4));
  story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 0 })).press('M-1');
  story.effects();
  return story;
}

describe('the divider before new messages', () => {
  test('is placed before the first unread message, and stays there while the room is shown', () => {
    const story = two()
      .press('M-2')
      .hear(...messages(5, 6))
      .press('M-1');
    expect(rows(story).slice(-5)).toEqual(['   line 4', ' -- new --', HEADING, '   line 5', '   line 6']);
    story.hear(message({ index: 7 }));
    expect(rows(story).filter((row) => row === ' -- new --')).toHaveLength(1);
    story.press('M-2', 'M-1');
    expect(rows(story)).not.toContain(' -- new --');
  });

  test("is not shown if nothing is new, or if the only new messages are the user's own", () => {
    const story = two()
      .press('M-2')
      .hear(message({ index: 5, session: OWN, nick: 'alice' }))
      .press('M-1');
    expect(rows(story)).not.toContain(' -- new --');
  });

  test('is before the first message of a conversation that somebody else starts', () => {
    const story = two()
      .hear(message({ room: '@bob', index: 1, text: 'psst' }))
      .press('M-3');
    expect(rows(story).slice(-3)).toEqual([' -- new --', HEADING, '   psst']);
  });

  test('is where Alt-N jumps to; with nothing unread, Alt-N jumps to the end', () => {
    const story = two()
      .press('M-2')
      .hear(...messages(5, 90))
      .press('M-1', 'M-end', 'M-n');
    expect(rows(story).slice(0, 3)).toEqual([' -- new --', HEADING, ' ▸ line 5']);
    story.press('M-2', 'M-1', 'M-n');
    expect([rows(story).at(-1), ...story.notices]).toEqual(['   line 90', 'you have read everything here']);
  });
});

describe('Alt-A', () => {
  test('goes to rooms with mentions, then to rooms with unread messages', () => {
    const story = two();
    story.hear(message({ room: 'dev', index: 1 }), message({ room: '@bob', index: 1 }));
    const visited = [1, 2, 3].map(() => story.press('M-a').current);
    expect(visited).toEqual(['@bob', 'dev', 'dev']);
  });
});

test('after 300 notices were shown in a room, the window still detects missing messages there, and does not call the room empty', () => {
  const story = Story.online().hear(...messages(2, 5));
  for (let at = 0; at < 300; at += 1) story.happen({ type: 'notice', text: `word ${at}`, time: TIME });
  story.hear(...messages(9, 9));
  expect(rows(story)).toContain(' -- loading 3 messages');
  const words = Story.online().hear(...messages(2, 5));
  for (let at = 0; at < 300; at += 1) words.happen({ type: 'notice', text: `word ${at}`, time: TIME });
  words.enter('/goto 1').answer('jump', { type: 'place', room: 'lobby', time: 0, index: 0, position: 0 });
  expect(inputRows(words).join('\n')).not.toContain('#lobby has no messages yet');
});

describe('a gap in the loaded messages', () => {
  test('is fetched as soon as it appears, and filled in place', () => {
    const story = Story.online().hear(...messages(2, 4), message({ index: 10, text: 'line 10' }));
    expect(story.effects()).toEqual([
      {
        type: 'query',
        query: { type: 'history', room: 'lobby', before: 10, limit: 5 },
        id: '',
        purpose: expect.objectContaining({ type: 'gap' }),
      },
    ]);
    expect(rows(story).slice(-3)).toEqual([' -- loading 5 messages', HEADING, '   line 10']);
    story.answer('gap', { type: 'history', room: 'lobby', messages: messages(5, 9), more: true });
    expect(indexes(story)).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(story.effects()).toEqual([]);
  });

  test('that could not be loaded shows its size, and Enter loads it', () => {
    const story = Story.online().hear(...messages(2, 4), message({ index: 10, text: 'line 10' }));
    story.answer('gap', { type: 'error', code: 'x', message: 'not now' });
    story.effects();
    expect(rows(story)).toContain(' -- 5 messages not loaded: Enter loads them');
    expect(story.press('return').effects()).toMatchObject([{ query: { before: 10, limit: 5 } }]);
    story.answer('gap', { type: 'history', room: 'lobby', messages: messages(8, 9), more: true });
    expect(story.effects()).toMatchObject([{ query: { before: 8, limit: 3 } }]);
  });

  test('of one message is described in the singular', () => {
    const story = Story.online().hear(...messages(2, 4), message({ index: 6 }));
    expect(rows(story)).toContain(' -- loading 1 message');
    story.answer('gap', { type: 'error', code: 'x', message: 'not now' });
    expect(rows(story)).toContain(' -- 1 message not loaded: Enter loads it');
  });

  test('that is very large is not fetched until the user asks for it', () => {
    const story = Story.online().hear(...messages(2, 4), message({ index: 5000 }));
    expect(story.effects()).toEqual([]);
    expect(rows(story)).toContain(' -- 4995 messages not loaded: Enter loads them');
    expect(story.press('return').effects()).toMatchObject([{ query: { before: 5000, limit: 500 } }]);
  });

  test('whose messages were deleted is labelled as deleted, and is not fetched again', () => {
    const story = Story.online().hear(...messages(2, 4), message({ index: 10 }));
    story.answer('gap', { type: 'history', room: 'lobby', messages: messages(9, 9), more: false });
    story.effects();
    expect(rows(story)).toContain(' -- 4 messages were deleted');
    expect(story.press('return').effects()).toEqual([]);
  });

  test('that is filled above the visible messages does not move them', () => {
    const story = Story.online().hear(...messages(2, 60), ...messages(70, 90));
    story.press('pageup');
    const before = rows(story).slice(0, -1);
    story.answer('gap', { type: 'history', room: 'lobby', messages: messages(61, 69), more: true });
    expect(rows(story).slice(-3, -1)).toEqual(before.slice(-2));
    expect(indexes(story)).toEqual(messages(2, 90).map(({ index }) => index));
  });

  test('that is filled below the visible messages does not move them', () => {
    const story = Story.online().hear(...messages(2, 60), ...messages(70, 90));
    story.press('pageup', 'pageup', 'pageup');
    const before = rows(story).slice(0, -1);
    story.answer('gap', { type: 'history', room: 'lobby', messages: messages(61, 69), more: true });
    expect(rows(story).slice(0, -1)).toEqual(before);
  });
});

describe('the row above the first message', () => {
  const emptyPage = { type: 'history', room: 'dev', messages: [], more: true } as const;

  test('says how many earlier messages there are', () => {
    const story = Story.online()
      .hear(message({ room: 'dev', index: 41 }))
      .press('M-2')
      .answer('earlier', emptyPage);
    expect(rows(story)[0]).toBe(' -- 40 earlier messages: PgUp loads them');
    story.press('pageup');
    expect(rows(story)[0]).toBe(' -- loading earlier messages');
    story.answer('earlier', { type: 'history', room: 'dev', messages: messages(39, 40, { room: 'dev' }), more: false });
    expect(rows(story)[0]).toBe(' -- 38 earlier messages were deleted');
  });

  test('says how many messages were deleted if none is left', () => {
    const story = Story.online().hear(sidebar({ read: 40, floor: 40 }));
    expect(rows(story)[0]).toBe(' -- 40 earlier messages were deleted');
  });

  test('describes one earlier message in the singular', () => {
    const story = Story.online()
      .hear(message({ room: 'dev', index: 2 }))
      .press('M-2')
      .answer('earlier', emptyPage);
    expect(rows(story)[0]).toBe(' -- 1 earlier message: PgUp loads it');
  });

  test('says when there are no earlier messages', () => {
    const story = Story.online()
      .hear(message({ room: 'dev', index: 1 }))
      .press('M-2');
    expect(rows(story)[0]).toBe(' -- no earlier messages');
  });
});

/** The server's answer that the room of a link is now called `name`. */
function linked(room: string, position: number, name = room) {
  const rows = [{ name, topic: '', members: 1, private: false }];
  return {
    type: 'answer',
    what: 'rooms',
    args: { room, position },
    rows,
  } as const;
}

describe('/goto', () => {
  const place = (story: Story, index: number) =>
    story.answer('jump', { type: 'place', room: 'lobby', time: TIME, index });

  test('shows a message that is loaded', () => {
    const story = Story.online()
      .hear(...messages(2, 90))
      .enter('/goto #30');
    expect(rows(story)[1]).toBe(' ▸ line 30');
    expect(story.effects()).toEqual([]);
  });

  test('highlights a target message that is already visible, until the next post', () => {
    const story = Story.online()
      .hear(...messages(2, 9))
      .enter('/goto #7');
    expect(rows(story)).toContain(' ▸ line 7');
    story.enter('hello');
    expect(rows(story)).toContain('   line 7');
  });

  test('fetches a message that is not loaded with those around it, and shows it between gaps', () => {
    const story = Story.online()
      .hear(...messages(9000, 9060))
      .enter('/goto #300');
    expect(story.effects()).toEqual([
      {
        type: 'query',
        query: { type: 'history', room: 'lobby', before: 360, limit: 100 },
        id: '',
        purpose: expect.objectContaining({ type: 'jump' }),
      },
    ]);
    story.answer('jump', { type: 'history', room: 'lobby', messages: messages(260, 359), more: true });
    expect(rows(story)[1]).toBe(' ▸ line 300');
    for (let page = 0; page < 3; page += 1) story.press('pagedown');
    expect(rows(story)).toContain(' -- 8640 messages not loaded: Enter loads them');
    story.effects();
    expect(story.press('escape', 'return').effects()).toMatchObject([
      { query: { before: 9000, limit: 500 }, id: '', purpose: expect.objectContaining({ type: 'gap' }) },
    ]);
  });

  test('asks the server which message is at a position or a time', () => {
    const story = Story.online()
      .hear(...messages(2, 90))
      .enter('/goto 1042');
    expect(story.effects()).toEqual([
      {
        type: 'query',
        query: { type: 'place', room: 'lobby', time: 0, position: 1042 },
        id: '',
        purpose: expect.objectContaining({ type: 'jump' }),
      },
    ]);
    story.answer('jump', { type: 'place', room: 'lobby', time: 0, index: 40, position: 1040 });
    expect(rows(story)[1]).toBe(' ▸ line 40');
    story.enter('/goto 09:00');
    expect(story.effects()).toMatchObject([{ query: { type: 'place', room: 'lobby' }, purpose: { type: 'jump' } }]);
    expect(rows(place(story, 20))[1]).toBe(' ▸ line 20');
  });

  test('reports a target that is invalid, does not exist or cannot be fetched', () => {
    const story = Story.online().enter('/goto 09:00');
    expect(told(place(story, 0))).toBe('#lobby has no messages since then');
    expect(inputRows(story.enter('/goto nowhere')).join(' ')).toMatch(
      /nowhere is not a message or a time to go to: use a[ ┊]+position/,
    );
    story.enter('/goto #7').answer('jump', { type: 'history', room: 'lobby', messages: [], more: false });
    expect(told(story)).toMatch(/^#lobby has no message #7 yet: the last[ ┊]+one is #1$/);
    story.enter('/goto 5').answer('jump', { type: 'error', code: 'x', message: 'not now' });
    expect(inputRows(story)).toContain('!! not now');
  });

  const found = (index: number, position = index) =>
    ({ type: 'place', room: 'lobby', time: 0, index, position }) as const;
  const told = (story: Story) => story.notices.at(-1) ?? '';

  test('shows the preceding message, with a notice, if the requested log position belongs to no message of this room', () => {
    const story = Story.online().hear(...messages(2, 90));
    story.enter('/goto 99999').answer('jump', found(90));
    expect(told(story)).toBe('position 99999 is not in #lobby: showing the previous message, at position 90');
    story.enter('/goto 30').answer('jump', found(30));
    expect(story.notices).toEqual([]);
    story.enter('/goto 31').answer('jump', found(30));
    expect(rows(story)[1]).toBe(' ▸ line 30');
    expect(inputRows(story)[0]).toMatch(/-- position 31 is not in #lobby/);
  });

  test('goes only to the latest target if several lookups are pending', () => {
    const story = Story.online()
      .hear(...messages(9900, 9950))
      .enter('/goto 5')
      .enter('/goto 1042')
      .answer('jump', found(5), 0);
    expect(told(story)).toBe('');
    story.enter('/goto #70').enter('/goto #5000').answer('jump', found(1040), 1);
    story.answer('jump', { type: 'history', room: 'lobby', more: true, messages: messages(30, 129) }, 2);
    expect(told(story)).toBe('');
    story.answer('jump', { type: 'history', room: 'lobby', more: true, messages: messages(4960, 5059) });
    expect(rows(story)[1]).toBe(' ▸ line 5000');
  });

  test("does not scroll the view a second time if the server's response arrives twice", () => {
    const answer = {
      type: 'history',
      room: 'lobby',
      more: true,
      messages: messages(30, 129),
    } as const;
    const story = Story.online()
      .hear(...messages(9900, 9950))
      .enter('/goto #70')
      .enter('/goto #70')
      .answer('jump', answer)
      .press('M-end');
    const end = rows(story);
    expect(rows(story.answer('jump', answer))).toEqual(end);
  });

  test('shows the oldest message that is left when the wanted one was deleted', () => {
    const story = Story.online()
      .hear(...messages(9000, 9060))
      .enter('/goto #5');
    story.answer('jump', { type: 'history', room: 'lobby', messages: messages(40, 64), more: false });
    expect(rows(story).slice(0, 3)).toEqual([' -- 38 messages were deleted', HEADING, ' ▸ line 40']);
    expect(inputRows(story).join('\n')).toMatch(/-- message #5 of #lobby was deleted: the oldest/);
  });

  test("looks up and shows the oldest remaining message if the target's whole page was deleted", () => {
    const story = Story.online()
      .hear(...messages(9000, 9060))
      .enter('/goto #5');
    story.effects();
    story.answer('jump', { type: 'history', room: 'lobby', messages: [], more: false });
    expect(story.effects()).toEqual([
      {
        type: 'query',
        query: { type: 'place', room: 'lobby', time: 0, position: 0 },
        id: '',
        purpose: expect.objectContaining({ type: 'jump' }),
      },
    ]);
    story.answer('jump', { type: 'place', room: 'lobby', time: 0, index: 1793 });
    story.answer('jump', { type: 'history', room: 'lobby', messages: messages(1793, 1850), more: false });
    expect(rows(story)[2]).toBe(' ▸ line 1793');
    expect(inputRows(story).join(' ')).toMatch(
      /message #5 of #lobby was deleted: the[ ┊]+oldest[ ┊]+one[ ┊]+left[ ┊]+is[ ┊]+#1793/,
    );
  });

  test('shows the room of a link without joining it', () => {
    const story = Story.online();
    story.enter('/goto synod://old/7').effects();
    expect(story.answer('jump', linked('old', 7, 'dev')).effects()).toMatchObject([
      {
        type: 'query',
        query: { type: 'place', room: 'dev', time: 0, position: 7 },
        id: '',
        purpose: expect.objectContaining({ type: 'jump' }),
      },
      { query: { type: 'history', room: 'dev', before: 0 } },
    ]);
    story.answer('earlier', { type: 'history', room: 'dev', messages: messages(4, 60, { room: 'dev' }), more: true });
    story.answer('jump', { type: 'place', room: 'dev', time: 0, index: 5, position: 7 });
    expect(story.current).toBe('dev');
    expect(rows(story)[1]).toBe(' ▸ line 5');
  });

  test('/since jumps to the divider before new messages', () => {
    const story = two()
      .press('M-2')
      .hear(...messages(5, 90))
      .press('M-1', 'M-end')
      .enter('/since');
    expect(rows(story).slice(0, 3)).toEqual([' -- new --', HEADING, ' ▸ line 5']);
  });
});

test('a user who switches rooms while /goto is pending stays in the new room', () => {
  const story = two()
    .hear(...messages(9000, 9060))
    .enter('/goto #300')
    .press('M-2')
    .type('secr');
  story.answer('jump', { type: 'history', room: 'lobby', messages: messages(260, 359), more: true });
  expect(story.current).toBe('dev');
  expect(story.notices.at(-1)).toMatch(/#lobby has jumped to the message that[ ┊]+you asked for$/);
  // Switching rooms dismisses the notice, so the message pane has one more row.
  expect(rows(story.press('M-1'))[2]).toBe(' ▸ line 300');
});

test('when a room holds the maximum number of loaded messages, a newly fetched page of history is not the part that gets dropped', () => {
  const story = Story.online()
    .hear(...messages(90_000, 90_060))
    .press('pageup', 'pageup');
  story.hear(...messages(90_061, 110_000));
  story.answer('earlier', { type: 'history', room: 'lobby', messages: messages(89_900, 89_999), more: true });
  expect(indexes(story)).toContain(89_900);
  expect(indexes(story)).not.toContain(109_999);
  expect(indexes(story).at(-1)).toBe(110_000);
  expect(rows(story).at(-1)).toBe(' 19978 messages below, 19940 new: PgDn, Alt-End');
  story.enter('hi');
  expect(rows(story).join('\n')).toMatch(/-- \d+ messages not loaded: Enter loads them/);
});

describe('direct conversations', () => {
  test('fetch their history once, when they are first shown while online', () => {
    const query = { type: 'history', room: '@bob', before: 0, limit: 100 } as const;
    const requested = { type: 'query', query, id: '', purpose: expect.objectContaining({ type: 'earlier' }) };
    const story = Story.online().enter('/query bob');
    expect(story.effects()).toContainEqual(requested);
    story.answer('earlier', { type: 'history', room: '@bob', messages: messages(1, 3, { room: '@bob' }), more: false });
    expect(story.press('M-1', 'M-2').effects()).not.toContainEqual(requested);
    expect(rows(story).at(-1)).toBe('   line 3');
    const away = Story.online().hear({ type: 'status', state: 'waiting', server: 0, reason: '' }).enter('/query bob');
    expect(away.effects()).not.toContainEqual(requested);
    expect(away.hear({ type: 'status', state: 'online', server: 1, reason: '' }).effects()).toContainEqual(requested);
  });
});
