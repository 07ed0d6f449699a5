/** Tests keyboard navigation: the thread pane, the quick switcher and the inbox. */

import { type ClientEvent, idOf, type MessageEvent } from '../../../src/client/session/events';
import { fuzzyFilter } from '../../../src/client/text/fuzzy';
import { view } from '../../../src/terminal/screen';
import { cellsOf } from '../../../src/terminal/state/cells';
import { needsTick } from '../../../src/terminal/update';
import { CODES } from '../../../src/terminal/view/links';
import { PALETTES, UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { inboxEvent, message, OWN, sidebar, TIME } from '../client/events';
import { personRow } from '../client/rows';
import { Story } from './window-model';

const ROOT = message({ index: 2, text: 'which **day**?' });
const reply = (index: number, fields: Partial<MessageEvent> = {}) =>
  message({ index, target: 2, threadOnly: true, text: `reply ${index}`, ...fields });
const shown = (story: Story) => view(story.state, UNICODE_GLYPHS);
const bare = (row: string) => row.replace(new RegExp(CODES, 'g'), '');
const text = (story: Story, pane: 'conversation' | 'thread' | 'input' = 'conversation') =>
  shown(story)[pane].map(bare).join('\n');
const posted = (story: Story) => story.effects().flatMap((effect) => (effect.type === 'post' ? effect.command : []));

/** The user follows the thread, whose replies from 3 to `last` are unread. */
function following(last = 3): ClientEvent {
  const rows = [{ room: 'lobby', root: 2, read: 2, unread: last - 2, muted: false }];
  return { type: 'answer', what: 'threads', args: {}, rows, isNews: true };
}

/** Answers the queries for the thread's replies. */
function serve(story: Story, last = 3): Story {
  const messages = [ROOT, ...Array.from({ length: last - 2 }, (_, at) => reply(at + 3))];
  const answers = story.effects().flatMap((effect): ClientEvent[] => {
    if (effect.type !== 'query') return [];
    const { query } = effect;
    const origin = idOf({ ...effect, line: 0 });
    if (query.type === 'thread')
      return [{ type: 'thread', ...origin, room: 'lobby', root: 2, messages, more: false, moreAfter: false }];
    return [];
  });
  return answers.length > 0 ? serve(story.hear(...answers), last) : story;
}

const inThread = (columns = 80, last = 3) =>
  serve(Story.online({ columns, rows: 24 }).hear(ROOT, following(last)).press('C-up', 'return'), last);

test.each([
  ['a room', () => Story.online().hear({ ...ROOT, position: 42 }), 'synod://lobby/42'],
  ['a thread', () => inThread(), 'synod://lobby/3'],
  [
    'a direct message',
    () =>
      Story.online()
        .hear(message({ room: '@bob', index: 1, position: 7 }))
        .press('M-2'),
    'synod://alice+bob/7',
  ],
])('the action "Copy link" copies and prints the link of the selected message in %s', (_, open, link) => {
  const story = open().press('C-up', 'C-k').type('link').press('return');
  expect(story.effects()).toContainEqual({ type: 'copy', text: link });
  expect(text(story, 'input')).toContain(link);
});

test('the action "Quote" adds the link of the selected message to the draft of that message\'s thread', () => {
  const story = inThread().press('C-up', 'C-k').type('quote').press('return');
  expect([story.chat.thread?.draft, story.chat.current.draft]).toEqual(['synod://lobby/3 ', '']);
});

test('the action "Forward" asks for a room, and adds the message\'s link to that room\'s draft without posting it', () => {
  const story = Story.online().hear(message({ room: '@bob', index: 1, position: 7 }), { ...ROOT, position: 42 });
  story.press('C-up', 'C-k').type('forward').press('return').type('bob').press('return');
  expect([story.current, story.room.draft]).toEqual(['@bob', 'synod://lobby/42 ']);
  expect(posted(story).filter(({ type }) => type === 'say')).toEqual([]);
});

test('a message that links to another message shows a preview of the linked one, which is two rows high both while loading and afterwards', () => {
  const story = Story.online().hear(message({ index: 2, position: 50, text: 'synod://alice+bob/7' }));
  expect(text(story)).toMatch(/bob\/7\n +▎ Loading the linked message…\n +▎ $/);
  const linked = message({ room: '@bob', position: 7, text: `**a**\u001b[2J\n${'long '.repeat(30)}` });
  story.answer('link', { type: 'place', room: '@bob', time: 0, index: 1, position: 7 });
  story.answer('link', { type: 'history', room: '@bob', messages: [linked], more: false });
  expect(text(story)).toMatch(/bob\/7\n +▎ bob · @bob · 09:10 · only its members see this\n +▎ a long .*…$/);
  expect(needsTick(story.state)).toBe(true);
});

describe('a thread', () => {
  test('shows new replies, and is drawn beside its room in a wide window but replaces it in a narrow one', () => {
    const story = inThread(129).hear(reply(4), message({ index: 5, text: 'lunch' }));
    expect(text(story, 'thread')).toMatch(/which day.*reply 3.*reply 4$/s);
    expect(text(story)).toMatch(/└ .*lunch$/s);
    expect(text(story)).not.toContain('reply 4');
    for (const columns of [20, 60, 128]) {
      expect(text(story.resize(columns, 24))).toMatch(/4$/);
      const { conversation, input, title } = shown(story);
      for (const row of [...conversation, ...input, title]) expect(cellsOf(bare(row))).toBeLessThanOrEqual(columns);
    }
  });

  test('posts typed text as a reply, and after Alt-S also sends the next reply to the room', () => {
    const [first, second] = posted(inThread().press('M-s').enter('Friday').enter('or Monday'));
    expect(first).toMatchObject({ type: 'say', target: 2, inRoom: true });
    expect(second).toEqual({ type: 'say', room: 'lobby', kind: 'message', text: 'or Monday', target: 2 });
  });

  test('that fits the screen is marked read without scrolling, and has a title without Markdown syntax', () => {
    const story = inThread(80, 15);
    expect(story.chat.thread).toMatchObject({ readThrough: 15, scrolled: undefined });
    expect(shown(story).title).toContain('bob: which day?');
  });

  test('has its own draft', () => {
    const story = inThread().type('half').press('escape').type('other');
    expect(text(story, 'input')).toBe('> other');
    expect(text(serve(story.press('M-o')), 'input')).toMatch(/> half$/);
  });

  test('opens at the first unread reply, and is marked read only as far as it is visible', () => {
    const story = inThread(80, 60);
    expect(text(story)).toMatch(/^ -- new --\n bob .*\n.*reply 3\n[\s\S]*reply 19\n more below/);
    expect(story.chat.thread?.readThrough).toBe(19);
  });

  test('messages hidden behind the help or a thread stay unread until Esc uncovers them', () => {
    const story = inThread()
      .hear(message({ index: 3 }))
      .press('f1')
      .hear(reply(4));
    expect(story).toMatchObject({ room: { unread: 1 }, chat: { thread: { readThrough: 3 } } });
    expect(story.press('escape')).toMatchObject({ room: { unread: 1 }, chat: { thread: { readThrough: 4 } } });
    expect(story.press('escape')).toMatchObject({ room: { unread: 0 }, chat: { thread: undefined } });
  });

  test('sends a read marker that was delayed by throttling at the next timer tick', () => {
    const story = inThread().hear(reply(4));
    expect(needsTick(story.state)).toBe(true);
    story.happen({ type: 'tick', time: TIME + 1000 });
    expect(posted(story)).toMatchObject([{ type: 'read-thread', index: 4 }]);
    expect(needsTick(story.state)).toBe(false);
  });

  test('that is opened from the inbox loads the members and messages of its room', () => {
    const story = Story.online().hear({
      type: 'welcome',
      session: OWN,
      server: 2,
      person: 1,
      nick: 'alice',
      position: 0,
      rooms: ['lobby', 'dev'],
    });
    const threads = [{ room: 'dev', root: ROOT, unread: 1 }];
    story.hear(sidebar({ room: 'dev', read: 2 }), inboxEvent({ threads })).effects();
    expect(story.press('return').effects()).toMatchObject([
      { query: { type: 'thread' } },
      { query: { type: 'history' } },
    ]);
  });

  test("that replaces its room in a narrow window still shows that room's notices", () => {
    expect(text(inThread().happen({ type: 'notice', text: 'no such file', time: TIME }), 'input')).toContain(
      'no such file',
    );
  });

  test('with unread replies is marked in the room, and Alt-A opens it', () => {
    const story = serve(Story.online().hear(ROOT, reply(3), following(), sidebar({ read: 3, replies: 1 })));
    expect(text(story)).toContain('└ 1 reply, 1 new · 09:10 · bob');
    expect(story.press('M-a').chat.thread?.root).toBe(2);
  });
});

describe('the quick switcher', () => {
  test('ranks matches in this order: whole names, prefixes, words and initials, substrings, scattered letters', () => {
    const ranked = ['#dev', '@Dévi', '#web-dev', '#do-e-vent', '#udev', '#delivery'];
    const names = ['#ved', '#delivery', '#udev', '#web-dev', '#do-e-vent', '@Dévi', '#dev'];
    expect(fuzzyFilter(names, 'dev', String)).toEqual(ranked);
  });

  test('finds a person who is not loaded yet, and keeps the draft', () => {
    const story = Story.online().type('draft').press('M-k').type('dmt');
    const rows = [{ ...personRow('dmitri'), admin: false, state: 'active' } as const];
    story.hear({ type: 'answer', what: 'directory', args: {}, rows, id: 'switcher' });
    expect(story.effects()).toHaveLength(2);
    story.hear({ type: 'answer', what: 'room-directory', args: {}, rows: [], id: 'switcher' });
    expect(story.effects()[0]).toMatchObject({ query: { what: 'directory', args: { text: 'dmt' } } });
    expect(story.press('return').current).toBe('@dmitri');
    expect(story.press('C-k', 'return').chat.current).toMatchObject({ name: 'lobby', draft: 'draft' });
  });

  test('runs an action if the typed text matches a word of its name, but not on a fuzzy match', () => {
    expect(posted(Story.online().press('C-k').enter('pause'))).toEqual([{ type: 'pause', minutes: 60 }]);
    expect(posted(Story.online().press('C-k').enter('pse'))).toEqual([]);
  });
});

test('the inbox lists a thread once, and Enter advances to the next unread item without sending the draft', () => {
  const mentions = [3, 4].map((index) => message({ index, text: `@alice ${index}` }));
  const replies = [5, 6].map((index) => reply(index, { notifies: 'reply' }));
  const messages = [...mentions, ...replies].map((one) => ({ ...one, unread: true as const }));
  const inbox = inboxEvent({ messages });
  const story = Story.online()
    .happen({ type: 'focus', focused: false })
    .hear(ROOT, ...mentions)
    .type('draft');
  expect(text(story.hear(inboxEvent({ messages, threads: [{ room: 'lobby', root: ROOT, unread: 2 }] })))).not.toContain(
    'reply ',
  );
  expect(text(story.hear(inbox)).match(/reply \d/g)).toEqual(['reply 6']);
  story.effects();
  expect(posted(story.press('return'))).toEqual([{ type: 'settle', room: 'lobby', index: 6 }]);
  story.hear(inboxEvent({ messages: [...messages.slice(0, 2), ...replies] }));
  expect(text(story)).toMatch(/^> new .*@alice 4$/m);
});

test('a mention is highlighted only if it notifies a user', () => {
  const story = Story.online().hear(
    message({ index: 2, text: '@carol @nobody', mentions: [{ person: 3, from: 0, to: 6 }] }),
  );
  expect(shown(story).conversation.at(-1)).toContain(`${PALETTES.auto.yellow}@carol\u001b[0m @nobody`);
});

test('a reply that the user marks as unread stays unread while its thread is open, and after it is closed', () => {
  const commands = posted(inThread().enter('/unread #3').hear(reply(4)).press('escape'));
  expect(commands.at(-1)).toEqual({ type: 'mark-unread', room: 'lobby', index: 3 });
});

test('after a minute without input, the window rings the bell for new messages, and marks none as read until a key is pressed', () => {
  const story = Story.online();
  const time = story.chat.time + 60_000;
  const types = () => story.effects().map(({ type }) => type);
  story.effects();
  story.hearAt(time, { ...ROOT, notifies: 'mention' });
  expect([types().includes('notify'), story.chat.current.unreadSet.mentions]).toEqual([true, [2]]);
  story.happen({ type: 'paste', text: 'back', time });
  expect(story.chat.current.readThrough).toBe(2);
});

describe('a message that is saved for later', () => {
  const row = { room: 'lobby', index: 2, at: 5 };
  const reminders = (due: boolean): ClientEvent => ({
    type: 'answer',
    what: 'reminders',
    args: {},
    rows: [{ ...row, due }],
    isNews: true,
  });

  test('gets the reminder time that was typed, and an invalid time is refused', () => {
    const story = Story.online().hear(ROOT);
    expect(posted(story.enter('/later 2h')).at(-1)).toEqual({
      type: 'later',
      ...row,
      at: story.chat.time + 7_200_000,
      on: true,
    });
    expect([posted(story.enter('/later soon')), text(story, 'input')]).toEqual([
      [],
      expect.stringContaining('a future time'),
    ]);
  });

  test('rings the bell when its reminder becomes due, but not in a window that is opened afterwards', () => {
    const queries = (story: Story) =>
      story.effects().flatMap((one) => (one.type === 'query' && one.purpose?.type === 'due' ? one : []));
    expect(queries(Story.online().hear(reminders(true)))).toEqual([]);
    const story = Story.online().hear(reminders(false), reminders(true), reminders(true));
    for (const query of queries(story))
      story.hear({ type: 'history', room: 'lobby', messages: [ROOT], more: false, ...idOf({ ...query, line: 0 }) });
    expect(story.effects().filter(({ type }) => type === 'notify')).toMatchObject([
      { title: 'Reminder: bob in #lobby', text: 'which day?' },
    ]);
  });

  test('stays in the inbox when the user opens it, and is removed from the inbox by the Delete key', () => {
    const later = [{ ...ROOT, unread: true, remindAt: 0 }] as const;
    const inbox = inboxEvent({ later });
    const story = Story.online().hear(ROOT, inbox);
    story.effects();
    expect(posted(story.press('return').hear(inbox).press('delete'))).toEqual([
      { type: 'later', ...row, at: 0, on: false },
    ]);
  });
});
