import { FIRST_JOIN } from '../../../src/client/model/effects';
import { MAX_ENTRIES, MAX_ENTRIES_SCROLLED } from '../../../src/client/model/messages';
import { newRoom } from '../../../src/client/model/room';
import type { RoomModel } from '../../../src/client/model/room-model';
import type { Presence } from '../../../src/client/session/events';
import { editorOf } from '../../../src/client/terminal/state';
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { personRow } from '../rows';
import { members, message, OTHER, OWN, roomEvent, Story, sidebar, TIME } from './window-model';

function room(story: Story, name = story.current): RoomModel {
  return story.rooms.find((each) => each.name === name) ?? newRoom('missing', 0);
}

function names(story: Story): readonly string[] {
  return story.rooms.map(({ name }) => name);
}

function nicks(story: Story): readonly string[] {
  return room(story).people.map(({ nick }) => nick);
}

/** The window's notices, oldest first. */
function notices(story: Story): readonly string[] {
  return [...room(story).entries].flatMap((entry) => (entry.type === 'notice' ? [entry.text] : []));
}

function typed(story: Story): string {
  const { before, after } = editorOf(story.state);
  return `${before.join('')}|${after.join('')}`;
}

function ack(id: string, seq: number) {
  return { type: 'ack', id, seq, position: seq, round: seq } as const;
}

test('the window first joins its room', () => {
  const story = new Story();
  expect(story.effects()).toEqual([{ type: 'post', command: { type: 'join', room: 'lobby' }, id: FIRST_JOIN }]);
  expect(story.chat).toMatchObject({ nick: 'alice', current: { name: 'lobby' }, connection: { state: 'connecting' } });
});

test('after a join, the window fetches the members and the topic without printing them', () => {
  const story = new Story().hear({
    type: 'welcome',
    session: OWN,
    server: 1,
    person: 1,
    nick: 'alice',
    position: 0,
    rooms: [],
  });
  story.effects();
  story.hear(roomEvent({ nick: 'alice', session: OWN }));
  expect(story.effects()).toEqual([{ type: 'query', query: { type: 'sidebar', room: 'lobby', watch: true }, id: '' }]);
  story.hear(sidebar({ topic: 'the log' }));
  expect(room(story).topic).toBe('the log');
  const rows = ['bob', 'alice'].map((name) => personRow(name));
  story.hear(members(rows));
  expect(nicks(story)).toEqual(['bob', 'alice']);
  expect(notices(story)).toEqual([]);
});

describe('a /retain that deletes messages', () => {
  const refusal = (id: string) =>
    ({ type: 'error', code: 'deletes-messages', message: 'this would delete 3 of the 9 messages', id }) as const;
  const requested = (story: Story) =>
    story.effects().flatMap((effect) => {
      return effect.type === 'post' && effect.command.type === 'retain'
        ? [[effect.command.room, effect.command.confirmed]]
        : [];
    });

  test('says how many, and deletes them when it is entered again', () => {
    const story = Story.online().enter('/retain 1d').hear(refusal('1'));
    expect(requested(story)).toEqual([['lobby', false]]);
    expect(notices(story)).toEqual([
      'this would delete 3 of the 9 messages. Nothing was changed: enter /retain 1d again to confirm',
    ]);
    expect(requested(story.enter('/retain 1d'))).toEqual([['lobby', true]]);
    // A confirmation is valid only once.
    expect(requested(story.enter('/retain 1d'))).toEqual([['lobby', false]]);
  });

  test('is not confirmed by a repeat with another limit, in another room, or after other input', () => {
    const again = '/retain 1d';
    expect(requested(Story.online().enter(again).enter(again))).toEqual(Array(2).fill(['lobby', false]));
    const told = () => {
      const story = Story.online().hear(roomEvent({ nick: 'alice', session: OWN, room: 'dev', index: 2 }));
      story.press('M-1').enter(again).hear(refusal('1')).effects();
      return story;
    };
    expect(requested(told().enter('/retain 2d'))).toEqual([['lobby', false]]);
    expect(requested(told().enter('hi').enter(again))).toEqual([['lobby', false]]);
    expect(requested(told().press('M-2').enter(again))).toEqual([['dev', false]]);
  });
});

describe('a pending post', () => {
  const post = { type: 'post', command: { type: 'say', room: 'lobby', text: 'hi', kind: 'message' }, id: '1' };

  test('is shown at once, then confirmed, then replaced by its message', () => {
    const story = Story.online().enter('hi');
    expect(story.effects()).toEqual([post]);
    const echo = { id: '1', nick: 'alice', text: 'hi', state: 'queued', position: 0 };
    expect(room(story).echoes).toEqual([echo]);
    story.hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(room(story).echoes).toEqual([{ ...echo, state: 'sent' }]);
    story.hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(room(story).echoes).toEqual([{ ...echo, state: 'sent' }]);
    story.hear(ack('1', 7));
    expect(room(story).echoes).toEqual([{ ...echo, state: 'committed', position: 7 }]);
    story.hear(message({ session: OWN, nick: 'alice', text: 'hi', seq: 7, index: 2, position: 7 }));
    expect(room(story).echoes).toEqual([]);
  });

  test('is replaced by its message also when that comes before the acknowledgement', () => {
    const story = Story.online()
      .enter('hi')
      .hear(message({ session: OWN, text: 'hi', seq: 7, index: 2 }), ack('1', 7));
    expect(room(story).echoes).toEqual([]);
    expect([...room(story).entries].filter(({ type }) => type === 'message')).toHaveLength(1);
  });

  test('is not confused with another pending post that has the same text', () => {
    const story = Story.online().enter('hi').enter('hi').hear(ack('2', 8));
    story.hear(message({ session: OWN, text: 'hi', seq: 8, index: 2, position: 8 }));
    expect(room(story).echoes).toMatchObject([{ id: '1', position: 0 }]);
  });

  test('stays pending when a later post is delivered first', () => {
    const story = Story.online().enter('hi').enter('there');
    story.hear(message({ session: OWN, text: 'there', seq: 7, index: 2 }));
    expect(room(story).echoes).toMatchObject([{ id: '1', text: 'hi' }]);
  });

  test('is not replaced by the same text of somebody else', () => {
    const story = Story.online()
      .enter('hi')
      .hear(message({ text: 'hi', index: 2 }));
    expect(room(story).echoes).toHaveLength(1);
  });

  test('is shown as failed, with the reason, when it is refused', () => {
    const story = Story.online().enter('hi').enter('there');
    story.hear({ type: 'error', code: 'text-too-long', message: 'too long', id: '1' });
    expect(room(story).echoes).toMatchObject([{ id: '2' }]);
    const failed = {
      type: 'failed',
      nick: 'alice',
      text: 'hi',
      reason: 'not posted: too long',
      time: TIME,
    };
    expect(room(story).entries.at(-1)).toEqual(failed);
  });

  test('is not called "not posted" when its outcome is unknown', () => {
    const story = Story.online().enter('mine');
    story.hear({ type: 'error', code: 'unconfirmed', id: '1', message: 'not confirmed: it may have been said or not' });
    expect(room(story).entries.at(-1)).toMatchObject({ reason: 'not confirmed: it may have been said or not' });
  });

  test('is replaced by its message also when that comes with fetched messages', () => {
    const story = Story.online().enter('mine').enter('more').hear(ack('1', 5));
    const chatMessage = message({ index: 5, position: 5, text: 'mine', nick: 'alice', session: 'old' });
    story.hear({ type: 'history', room: 'lobby', more: true, messages: [chatMessage] });
    expect(room(story).echoes).toMatchObject([{ id: '2' }]);
  });

  test('with /msg is shown in the conversation, and the person stays in their room', () => {
    const story = Story.online()
      .hear(message({ room: '@Bob', index: 1 }))
      .enter('/msg BOB psst');
    expect(names(story)).toEqual(['lobby', '@Bob']);
    expect(story.current).toBe('lobby');
    expect(notices(story)).toEqual(['your message goes to BOB: /msg BOB opens the direct message']);
    story.hear(message({ room: '@Bob', session: OWN, text: 'psst', index: 2 }));
    expect(room(story, '@Bob').echoes).toEqual([]);
    story.enter('/msg bob again').hear({ type: 'error', code: 'x', message: 'nobody is called bob', id: '2' });
    expect(notices(story).at(-1)).toBe('in @Bob, not posted: nobody is called bob: again');
  });
});

test('an error that is unrelated to any post is shown in the current room', () => {
  const story = Story.online().enter('/topic x').hear({ type: 'error', code: 'x', message: 'no', id: '1' });
  story.hear({ type: 'error', code: 'x', message: 'neither' });
  expect(notices(story)).toEqual(['error: no', 'error: neither']);
});

describe('a message from another user', () => {
  function elsewhere(fields: Parameters<typeof message>[0]): RoomModel {
    const story = Story.online().hear(message({ room: 'dev', index: 1, ...fields }));
    return room(story, 'dev');
  }

  test('is unread in a room that is not shown', () => {
    expect(elsewhere({})).toMatchObject({ unread: 1, mentions: 0 });
    expect(room(Story.online().hear(message({ index: 2 })))).toMatchObject({ unread: 0 });
  });

  test.each(['alice: hi', 'hi @Alice!', '@alice', 'is it @alice?'])(
    'counts as a mention of alice if its text is "%s"',
    (text) => {
      expect(elsewhere({ text }).mentions).toBe(1);
    },
  );

  test.each(['malice', 'alice_2', 'alices', 'al ice', ''])(
    'does not count as a mention of alice if its text is "%s"',
    (text) => {
      expect(elsewhere({ text }).mentions).toBe(0);
    },
  );

  test('is not unread if it is from before the join, nor are own messages', () => {
    expect(elsewhere({ earlier: true, text: '@alice' })).toMatchObject({ unread: 0, mentions: 0 });
    expect(elsewhere({ session: OWN })).toMatchObject({ unread: 0 });
  });

  test('is read once its room is shown', () => {
    const story = Story.online().hear(message({ room: '@bob', index: 1 }));
    expect(room(story, '@bob')).toMatchObject({ unread: 1, mentions: 1 });
    expect(room(story.press('M-2'), '@bob')).toMatchObject({ unread: 0, mentions: 0 });
  });
});

describe("a room's members", () => {
  test('are shown as offline or away until they are back, without a message', () => {
    const story = Story.online().hear(roomEvent({ nick: 'bob', index: 2 }));
    const { entries } = room(story);
    const bob = (event: Presence, nick = 'bob') => {
      story.hear(roomEvent({ nick, event, room: '', text: 'x', index: 0 }));
      expect(nicks(story)).toEqual(['alice', 'bob']);
      return room(story).people[1];
    };
    expect(bob('away')).toEqual({ nick: 'bob', away: true, offline: false, moderator: false, bot: false });
    expect(bob('offline')).toMatchObject({ offline: true });
    expect(bob('online', 'zoe')).toMatchObject({ offline: true });
    expect(bob('online')).toEqual({ nick: 'bob', away: false, offline: false, moderator: false, bot: false });
    expect(room(story).entries).toBe(entries);
    const rows = ['', 'tea', 'offline'].map((text) =>
      personRow(`n${text}`, text === 'offline' ? { online: false } : { away: text }),
    );
    story.hear(members(rows));
    expect(room(story).people).toEqual([
      { nick: 'n', away: false, offline: false, moderator: false, bot: false },
      { nick: 'ntea', away: true, offline: false, moderator: false, bot: false },
      { nick: 'noffline', away: false, offline: true, moderator: false, bot: false },
    ]);
  });

  test('have an @ while they are moderators of the room', () => {
    const story = Story.online({ columns: 120, rows: 24 });
    const rows = [personRow('bob', { moderator: true })];
    story.hear(members(rows));
    const shown = () => view(story.state, UNICODE_GLYPHS).people.join();
    expect(shown()).toContain('@bob');
    expect(
      notices(story.enter('/names').hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows })).at(-1),
    ).toContain('@bob');
    story.hear(members(['bob']));
    expect(shown()).not.toContain('@bob');
    story.hear(members(rows));
    expect(shown()).toContain('@bob');
  });

  test('are hidden from somebody who was kicked out until they join again', () => {
    const story = Story.online().hear(roomEvent({ nick: 'bob', index: 1 }));
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'kick', by: 'op', index: 1 }));
    expect(nicks(story)).toEqual([]);
    story.effects();
    story.hear(roomEvent({ nick: 'alice', session: OWN, index: 1, position: 9 }));
    expect(story.subscribed).toMatchObject([{}, {}, { what: 'names', args: { room: 'lobby' } }]);
    expect(story.effects()).toMatchObject([{}, { query: { type: 'history' } }]);
  });

  test('are not requested on reconnect if the user was kicked from the room', () => {
    const story = Story.online().hear(roomEvent({ nick: 'alice', session: OWN, event: 'kick', by: 'op', position: 2 }));
    const status = { type: 'status', server: 2, reason: '' } as const;
    story.hear({ ...status, state: 'waiting' }, { ...status, state: 'online' });
    expect(JSON.stringify([story.effects(), story.subscribed])).not.toContain('lobby');
  });

  test('are told if the server gives them a different nick at login', () => {
    const story = new Story().hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice-2',
      position: 0,
      rooms: [],
    });
    expect(story.chat.nick).toBe('alice-2');
    expect(notices(story)).toEqual(['your username here is alice-2']);
  });

  test('see their own /nick take effect only once the server confirms it', () => {
    const story = Story.online().enter('/nick alicia');
    expect(story.chat.nick).toBe('alice');
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'nick', text: 'alicia', index: 2 }));
    expect(story.chat.nick).toBe('alicia');
  });

  test('are listed by /names, even for a room that is not open, without opening it', () => {
    const rows = [personRow('zoe', { away: 'away' })];
    const story = Story.online()
      .enter('/names')
      .hear({ type: 'answer', what: 'names', args: { room: 'lobby' }, rows });
    expect(notices(story)).toEqual(['in #lobby\n  zoe: away']);
    story.hear(members(rows));
    expect(notices(story)).toHaveLength(1);
    story.enter('/names dev').hear({ type: 'answer', what: 'names', args: { room: 'dev' }, rows });
    expect(names(story)).toEqual(['lobby']);
    expect(notices(story)).toHaveLength(2);
  });
});

describe('rooms', () => {
  function two(): Story {
    return Story.online()
      .enter('/join dev')
      .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }));
  }

  test('a room is shown once the log confirms the join', () => {
    const story = Story.online().enter('/join dev');
    expect(story.current).toBe('lobby');
    expect(two().current).toBe('dev');
  });

  test('a room that is open already is shown at once', () => {
    expect(two().enter('/join LOBBY').current).toBe('lobby');
  });

  test('a room that is joined again after a lost session is not brought to the front', () => {
    const story = two()
      .press('M-1')
      .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 9 }));
    expect(story.current).toBe('lobby');
  });

  test('a room gets its name as the log spells it', () => {
    const story = new Story();
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: [] });
    story.hear(roomEvent({ room: 'Lobby', nick: 'alice', session: OWN }));
    expect(names(story)).toEqual(['Lobby']);
    expect(story.current).toBe('Lobby');
  });

  test('leaving a room closes it and shows the one before it', () => {
    const story = two().hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, event: 'leave', index: 2 }));
    expect(names(story)).toEqual(['lobby']);
    expect(story.current).toBe('lobby');
  });

  test('without a room the window says what to do, and shows the next one that is joined', () => {
    const story = Story.online();
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 2 }));
    expect(story.current).toBe('');
    story.effects();
    story.enter('hello');
    expect(story.effects()).toEqual([]);
    expect(notices(story)).toEqual(['join a room first: /join NAME']);
    story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }));
    expect(names(story)).toEqual(['dev']);
    expect(story.current).toBe('dev');
  });

  test('a conversation with an unconfirmed post cannot be closed', () => {
    const story = Story.online().enter('/query bob').enter('my confession').enter('/leave');
    expect(names(story)).toContain('@bob');
    expect(notices(story).at(-1)).toContain('your last message to bob is still being sent');
    story.hear({ type: 'error', code: 'not-found', id: '1', message: 'nobody is called bob' });
    expect(names(story.enter('/leave'))).toEqual(['lobby']);
  });

  test('closing a conversation sends nothing', () => {
    const story = Story.online().enter('/msg @bob');
    expect(story.current).toBe('@bob');
    story.effects();
    story.enter('/leave');
    expect(story.effects()).toEqual([]);
    expect(names(story)).toEqual(['lobby']);
  });

  test('a room from which somebody removed the person can be closed', () => {
    const story = two().enter('/leave');
    expect(names(story)).toEqual(['lobby', 'dev']);
    const effect = story.effects().findLast(({ type }) => type === 'post');
    const id = effect?.type === 'post' ? effect.id : '';
    story.hear({ type: 'error', code: 'not-in-room', id, message: 'you are not in dev; /join it first' });
    expect(names(story)).toEqual(['lobby']);
  });

  test('/msg with a text opens the conversation in the background, and says so', () => {
    const story = two().enter('/msg bob psst');
    expect(names(story)).toEqual(['lobby', 'dev', '@bob']);
    expect(notices(story).at(-1)).toBe('your message goes to bob: /msg bob opens the direct message');
  });

  test('keys switch between rooms', () => {
    const story = two();
    expect(story.press('C-n').current).toBe('lobby');
    expect(story.press('C-n').current).toBe('dev');
    expect(story.press('C-p').current).toBe('lobby');
    expect(story.press('M-2').current).toBe('dev');
    expect(story.press('M-9').current).toBe('dev');
    expect(story.press('M-up').current).toBe('lobby');
    expect(story.press('M-down').current).toBe('dev');
  });

  test('Alt-/ returns to the room before, and back', () => {
    const story = two().enter('/query bob');
    expect(story.press('M-/').current).toBe('dev');
    expect(story.press('M-/').current).toBe('@bob');
    story.press('M-/').enter('/msg @bob').enter('/leave');
    expect(story.press('M-/').current).toBe('dev');
  });
});

describe('earlier messages', () => {
  /** The lobby from message 51 on. */
  function late(): Story {
    const story = new Story();
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: [] });
    for (let index = 51; index <= 60; index += 1) story.hear(message({ index }));
    story.effects();
    return story;
  }

  const query = { type: 'history', room: 'lobby', before: 51, limit: 100 };
  const requested = { type: 'query', query, id: '', purpose: expect.objectContaining({ type: 'earlier' }) };

  test('are fetched once, before they are visible', () => {
    const story = late().press('pageup', 'pageup');
    expect(story.effects()).toEqual([requested]);
  });

  test('are inserted above notices, without duplicates and without moving a scrolled view', () => {
    const said = (index: number) => message({ index, position: index, text: `said ${index}`, earlier: true });
    const types = (story: Story) =>
      [...room(story).entries].map((entry) => (entry.type === 'message' ? entry.text : entry.type));
    const story = new Story().enter('/theme').hear(said(2), said(3), said(3));
    expect(types(story)).toEqual(['said 2', 'said 3', 'notice']);
    story
      .hear(roomEvent({ nick: 'alice', session: OWN, index: 3, position: 4 }))
      .enter('/theme')
      .hear(said(3));
    expect(types(story)).toEqual(['said 2', 'said 3', 'notice', 'room-event', 'notice']);
    for (const isFirst of [true, false]) {
      const scrolled = new Story({ columns: 40, rows: 8 });
      if (isFirst) scrolled.hear(said(2));
      for (let at = 0; at < 20; at += 1) scrolled.hear({ type: 'error', code: 'x', message: `word ${at}`, id: '' });
      if (!isFirst) scrolled.hear(roomEvent({ nick: 'alice', session: OWN, index: 2, position: 3 }));
      const rows = () => view(scrolled.state, UNICODE_GLYPHS).conversation.slice(0, -1);
      const before = scrolled.press('pageup', 'pageup') && rows();
      scrolled.hear(said(4));
      expect(rows()).toEqual(before);
    }
  });

  test('are inserted before the others, without duplicates', () => {
    const story = late().press('pageup');
    const messages = Array.from({ length: 5 }, (_, at) => message({ index: 47 + at }));
    story.hear({ type: 'history', room: 'lobby', messages, more: true });
    const indexes = [...room(story).entries].flatMap((entry) => (entry.type === 'message' ? [entry.index] : []));
    expect(indexes).toEqual([47, 48, 49, 50, 51, 52, 53, 54, 55, 56, 57, 58, 59, 60]);
    story.effects();
    story.press('pageup');
    expect(story.effects()).toEqual([{ ...requested, query: { ...query, before: 47 } }]);
  });

  test('include the message right before the oldest loaded join event', () => {
    const story = new Story().hear(roomEvent({ index: 50, position: 90 }), message({ index: 51, position: 91 }));
    story.effects();
    expect(story.press('pageup').effects()).toEqual([requested]);
    const messages = [message({ index: 50, position: 80 }), roomEvent({ index: 50, position: 90 })];
    story.hear({ type: 'history', room: 'lobby', messages, more: true });
    const log = [...room(story).entries].flatMap((entry) => ('position' in entry ? [entry.position] : []));
    expect(log).toEqual([80, 90, 91]);
  });

  test('are not fetched when there are none', () => {
    const story = late()
      .press('pageup')
      .answer('earlier', { type: 'history', room: 'lobby', messages: [], more: false });
    story.effects();
    story.press('pageup');
    expect(story.effects()).toEqual([]);
  });

  test('are fetched again after an error', () => {
    const story = late().press('pageup');
    story.answer('earlier', { type: 'error', code: 'too-many-queries', message: 'no' });
    expect(room(story).earlier).toBe('unrequested');
    expect(notices(story)).toEqual(['error: no']);
    story.effects();
    expect(story.press('pageup').effects()).toEqual([requested]);
  });

  test('are requested only once for a new conversation, and their absence shows no error', () => {
    const story = Story.online().enter('/msg @zed').press('pageup');
    expect(story.effects()).toMatchObject([
      { query: { type: 'history', room: '@zed' }, id: '', purpose: expect.objectContaining({ type: 'earlier' }) },
    ]);
    story.answer('earlier', { type: 'error', code: 'no-such-room', message: 'there is none' });
    expect(notices(story)).toEqual([]);
    expect(story.press('pageup').effects()).toEqual([]);
  });

  test('do not reopen a room that was left meanwhile', () => {
    const story = late().press('pageup');
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 61 }));
    story.hear({ type: 'history', room: 'lobby', messages: [message({ index: 50 })], more: true });
    expect(names(story)).toEqual([]);
  });
});

test.each([
  ['the user joined an empty room', roomEvent({ nick: 'alice', session: OWN, index: 0 })],
  ['the first message is already loaded', message({ index: 1 })],
])('PgUp fetches nothing if %s', (_, first) => {
  const story = new Story();
  story.hear(first).effects();
  expect(story.press('pageup').effects()).toEqual([]);
});

test('the number of kept messages is limited, also while somebody reads far above', () => {
  const story = Story.online();
  for (let index = 2; index <= MAX_ENTRIES + 10; index += 1) story.hear(message({ index }));
  expect(room(story).entries).toHaveLength(MAX_ENTRIES);
  expect(room(story).earlier).toBe('maybe');
  story.press('pageup');
  story.hear(message({ index: MAX_ENTRIES + 11 }));
  expect(room(story).entries).toHaveLength(MAX_ENTRIES + 1);
  const messages = Array.from({ length: 2 * MAX_ENTRIES_SCROLLED }, (_, at) =>
    message({ index: at - 2 * MAX_ENTRIES_SCROLLED }),
  );
  story.hear({ type: 'history', room: 'lobby', messages, more: true });
  expect(room(story).entries).toHaveLength(MAX_ENTRIES_SCROLLED);
  story.press('pagedown', 'pagedown');
  expect(room(story)).toMatchObject({ scrolled: undefined, earlier: 'maybe' });
  expect(room(story).entries).toHaveLength(MAX_ENTRIES);
});

describe('quitting', () => {
  test('Ctrl-C warns and keeps the draft, and quits the second time', () => {
    const story = Story.online().type('draft').press('C-c');
    expect(story.effects()).toEqual([]);
    expect(typed(story)).toBe('draft|');
    expect(story.state.quitWarned).toBe(true);
    expect(story.type('!').state.quitWarned).toBe(false);
    story.press('C-c', 'C-c');
    expect(story.effects()).toEqual([{ type: 'close' }]);
    expect(story.press('C-c').effects()).toEqual([{ type: 'quit' }]);
  });

  test('/quit closes the session once, without leaving any room', () => {
    const story = Story.online().enter('/quit').enter('/quit');
    expect(story.effects()).toEqual([{ type: 'close' }]);
    expect(names(story)).toEqual(['lobby']);
  });

  test('Ctrl-D quits only on an empty line', () => {
    const story = Story.online().type('ab').press('home', 'C-d');
    expect(typed(story)).toBe('|b');
    expect(story.effects()).toEqual([]);
    expect(story.press('C-d', 'C-d').effects()).toEqual([{ type: 'close' }]);
  });
});

test('each room has its own draft and history', () => {
  const story = Story.online()
    .enter('said in the lobby')
    .type('a draft')
    .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }))
    .press('M-2');
  expect(typed(story)).toBe('|');
  story.enter('said in dev').press('up');
  expect(typed(story)).toBe('said in dev|');
  expect(typed(story.press('M-1'))).toBe('a draft|');
  expect(typed(story.press('up'))).toBe('said in the lobby|');
  expect(typed(story.press('down'))).toBe('a draft|');
  expect(typed(story.press('M-2'))).toBe('said in dev|');
});

describe('other keys', () => {
  test.each([
    ['C-z', { type: 'suspend' }],
    ['C-l', { type: 'repaint' }],
  ])('%s triggers its terminal action (suspend or repaint)', (key, effect) => {
    expect(Story.online().press(key).effects()).toEqual([effect]);
  });

  test('Alt-Enter makes a line break, Enter sends both lines', () => {
    const story = Story.online().type('one').press('M-return').enter('two');
    expect(story.effects()).toMatchObject([{ command: { text: 'one\ntwo' } }]);
    expect(typed(story)).toBe('|');
  });

  test('Enter on a blank line posts nothing', () => {
    expect(Story.online().enter('  ').effects()).toEqual([]);
  });

  test('a wrong command is explained, and is in the history', () => {
    const story = Story.online().enter('/jion dev');
    expect(notices(story)).toEqual([
      'there is no command /jion; /help lists the commands; to post it as text, begin with //',
    ]);
    expect(typed(story.press('up'))).toBe('/jion dev|');
  });
});

test('a paste is one undo step, without colours and control characters', () => {
  const story = Story.online().happen({ type: 'paste', time: TIME, text: '\u001b[31mone\r\n\ttwo\u0007\rthree' });
  expect(typed(story)).toBe('one\n\ttwo\nthree|');
  expect(story.effects()).toEqual([]);
});

test('a message of another session with the same nick is not taken for an own post', () => {
  const story = Story.online().hear(roomEvent({ nick: 'bob', session: OTHER, event: 'leave', index: 2 }));
  expect(names(story)).toEqual(['lobby']);
});

describe('the topic', () => {
  const answer = (topic: string) =>
    ({
      type: 'answer',
      what: 'rooms',
      args: { room: 'lobby' },
      rows: [{ name: 'lobby', topic, members: 2, private: false }],
    }) as const;
  const lastWords = (story: Story) => [...room(story).entries].at(-1);

  test('is printed on request, with who set it and when, if that message is loaded', () => {
    const story = Story.online().hear(roomEvent({ event: 'topic', text: 'The log', index: 2 }), answer('The log'));
    expect(lastWords(story)).toMatchObject({
      type: 'notice',
      text: 'the topic of #lobby: The log, set by bob on 2026-11-23 at 09:10',
    });
    expect(lastWords(Story.online().hear(answer('')))).toMatchObject({ text: '#lobby has no topic' });
  });
});
