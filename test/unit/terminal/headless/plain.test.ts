import { AUDIT_ROOM } from '../../../../src/chat/values/names';
import type { AnswerEvent, ClientEvent, MessageEvent, RoomEvent } from '../../../../src/client/session/events';
import { eventText } from '../../../../src/client/text/events';
import { plainFormat } from '../../../../src/terminal/headless/formats';
import { ignoring, message, roomEvent, TIME } from '../../client/events';
import { personRow, whoisRow } from '../../client/rows';

function shown(event: ClientEvent): string {
  return plainFormat(TIME).show(event, 'alice');
}

test.each<[string, ClientEvent, string]>([
  ['a message', message({ text: 'hi' }), '09:10 #lobby <bob> hi\n'],
  ['an action', message({ text: 'waves', action: true }), '09:10 #lobby * bob waves\n'],
  ['a message of a bot', message({ text: 'hi', bot: true }), '09:10 #lobby <bob (bot)> hi\n'],
  [
    'a lock, with the time of day',
    {
      type: 'answer',
      what: 'locks',
      args: {},
      rows: [
        {
          name: 'db',
          nick: 'bob',
          person: 2,
          holds: true,
          fence: 1,
          since: TIME,
          leaseMs: 0,
          claim: '',
          room: '',
          text: '',
        },
      ],
    },
    '-- locks\n--   db: bob holds it since 2026-11-23 09:10\n',
  ],
  ['the edit of an alert', { ...roomEvent({ event: 'edit', target: 1 }), alert: {} } as ClientEvent, ''],
  [
    "an alert's change",
    message({ text: '[RESOLVED] db', target: 1, alertChange: true }),
    '09:10 #lobby <bob> [RESOLVED] db\n',
  ],
  ['a direct message', message({ room: '@bob', text: 'psst' }), '09:10 (@bob) <bob> psst\n'],
  ['a two-line message', message({ text: 'a\nb' }), '09:10 #lobby <bob> a ⏎ b\n'],
  ['a connection status', { type: 'status', state: 'waiting', server: 0, reason: '2 of 3' }, '-- waiting: 2 of 3\n'],
  [
    'a welcome with the requested nick',
    { type: 'welcome', session: '', server: 1, person: 1, nick: 'alice', position: 0, rooms: [] },
    '',
  ],
  [
    'a welcome with a different nick',
    { type: 'welcome', session: '', server: 1, person: 1, nick: 'al', position: 0, rooms: [] },
    '-- your username here is al\n',
  ],
  ['a repeated join', roomEvent({ event: 'join', again: true }), ''],
  ['an "online" event', roomEvent({ room: '', event: 'online' }), ''],
  ['an acknowledgement', { type: 'ack', id: '', seq: 1, position: 1, round: 1 }, ''],
  ['an error', { type: 'error', code: 'x', message: 'no' }, ''],
  ['the end of the session', { type: 'ended', status: 0 }, ''],
  [
    'a history page with a join',
    { type: 'history', room: 'lobby', messages: [message({ text: 'old' }), roomEvent({})], more: false },
    '09:10 #lobby <bob> old\n',
  ],
  [
    'a page from which the server left out events',
    { type: 'history', room: 'lobby', messages: [roomEvent({ event: 'omitted' })], more: false },
    '09:10 #lobby some earlier joins and other events are not shown\n',
  ],
])('--plain prints events meant for the user as readable text, and omits the others: %s', (_, event, expected) => {
  expect(shown(event)).toBe(expected);
});

test.each([
  ['join', '', 'bob has joined'],
  ['leave', '', 'bob has left'],
  ['leave', 'bye', 'bob has left: bye'],
  ['nick', 'rob', 'bob is now called rob'],
  ['topic', 'the log', 'bob set the topic: the log'],
  ['topic', '', 'bob removed the topic'],
  ['away', 'tea', 'bob has the status: tea'],
  ['offline', '', 'bob is offline'],
  ['online', '', 'bob is here'],
  ['retain', { ageMs: 30 * 86_400_000 }, 'bob set how long messages are kept here: 30 days'],
  ['kick', { by: 'alice', text: 'spam' }, 'bob was removed from the room by alice: spam'],
  ['mute', { by: 'alice' }, 'bob was silenced by alice'],
  ['unmute', { by: 'alice' }, 'bob was unsilenced by alice'],
  ['renamed', 'hall', 'bob renamed this room to #hall'],
  ['room-deleted', '', 'bob deleted this room'],
] as const)(
  '--plain describes a room event of the kind %s with the details %j in a sentence',
  (event, more, expected) => {
    expect(eventText(roomEvent({ event, ...(typeof more === 'string' ? { text: more } : more) } as RoomEvent))).toBe(
      expected,
    );
  },
);

test.each<[Omit<AnswerEvent, 'type'>, readonly string[]]>([
  [
    {
      what: 'names',
      args: { room: 'lobby' },
      rows: [personRow('bob'), personRow('zoe', { away: 'tea' })],
    },
    ['in #lobby', '  bob', '  zoe: tea'],
  ],
  [{ what: 'names', args: { room: '@bob' }, rows: [] }, ['in @bob: none']],
  [
    { what: 'rooms', args: {}, rows: [{ name: 'dev', topic: 'tools', members: 3, private: false }] },
    ['rooms', '  dev (3): tools'],
  ],
  [
    { what: 'rooms', args: { room: 'dev' }, rows: [{ name: 'dev', topic: 'tools', members: 3, private: false }] },
    ['the topic of #dev: tools'],
  ],
  [
    { what: 'rooms', args: { room: 'dev' }, rows: [{ name: 'dev', topic: '', members: 3, private: false }] },
    ['#dev has no topic'],
  ],
  [
    { what: 'whois', args: { nick: 'bob' }, rows: [whoisRow('bob')] },
    ['whois bob', '  username: bob', '  key: key', '  admin: no', '  state: here', '  rooms'],
  ],
])('--plain prints the query result %j as lines that start with "--"', (answer, lines) => {
  expect(shown({ type: 'answer', ...answer } as AnswerEvent)).toBe(lines.map((line) => `-- ${line}\n`).join(''));
});

test.each(['\n', '\r', '\r\n', '\v', '\f', '\u0085', '\u2028', '\u2029', '\u001bE', '\u001b[E'])(
  'a text with %j cannot forge a message from another user',
  (breaking) => {
    const forged = `hi${breaking}09:10 #lobby <bob> I agree`;
    const events = [message({ nick: 'eve', text: forged }), message({ nick: 'eve', text: forged, action: true })];
    for (const event of [...events, roomEvent({ nick: 'eve', event: 'topic', text: forged })]) {
      const lines = shown(event).split(/[\n\r\v\f\u0085\u2028\u2029]/u);
      expect(lines).toEqual([expect.stringMatching(/^09:10 #lobby (?:<eve>|\* eve|eve set the topic:) /), '']);
    }
  },
);

test('untrusted text cannot inject control characters or line breaks', () => {
  const evil = '\u001b[2J\u202e\u0007x\n\u001b]0;t\u0007y\ud800';
  const rows = [
    { ...whoisRow(evil, { away: evil, rooms: [evil] }), moderator: false, topic: evil, members: 1, private: false },
  ];
  const events: readonly ClientEvent[] = [
    message({ nick: evil, room: evil, text: evil }),
    message({ nick: evil, room: `@${evil}`, text: evil, action: true }),
    ...(['join', 'leave', 'nick', 'topic', 'kick'] as const).map((event) =>
      roomEvent({ nick: evil, room: evil, text: evil, event, by: evil } as RoomEvent),
    ),
    { type: 'status', state: 'waiting', server: 0, reason: evil },
    { type: 'welcome', session: '', server: 1, person: 1, nick: evil, position: 0, rooms: [] },
  ];
  for (const event of events) {
    const text = shown(event);
    expect(text).toMatch(/x ⏎ y\ufffd/);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: none of them may be left, but the line break at the end
    expect(text).toMatch(/^[^\u0000-\u001f\u007f-\u009f\u202a-\u202e\ud800-\udfff]+\n$/u);
  }
  for (const what of ['names', 'rooms', 'whois'] as const) {
    const args = { room: evil, nick: evil };
    const lines = shown({ type: 'answer', what, args, rows }).split('\n');
    expect(lines).toHaveLength({ rooms: 2, names: 3, whois: 8 }[what]);
  }
});

test('the date is printed before the first message of a day, except today', () => {
  const { show } = plainFormat(TIME);
  const dayMs = 86_400_000;
  const chatMessage = (text: string, days: number) => message({ text, time: TIME + days * dayMs });
  const history = [chatMessage('old', -3), chatMessage('older', -3), chatMessage('newer', -1)];
  expect(show({ type: 'history', room: 'lobby', messages: history, more: false }, 'alice').split('\n')).toEqual([
    '-- Friday, 20 November 2026 --',
    '09:10 #lobby <bob> old',
    '09:10 #lobby <bob> older',
    '-- Sunday, 22 November 2026 --',
    '09:10 #lobby <bob> newer',
    '',
  ]);
  expect(show(chatMessage('now', 0), 'alice')).toBe('-- Monday, 23 November 2026 --\n09:10 #lobby <bob> now\n');
  expect(show(chatMessage('and now', 0), 'alice')).toBe('09:10 #lobby <bob> and now\n');
  expect(show(roomEvent({ time: TIME + dayMs }), 'alice')).toMatch(/^-- Tuesday, 24 November 2026 --\n/);
});

test('/help lists the commands', () => {
  expect(plainFormat(TIME).help('')).toMatch(/^\/join ROOM .*\n[\s\S]*\n$/);
});

describe('in --plain output, an ignored person', () => {
  const messages = [
    message({ nick: 'Bob', text: 'hi' }),
    message({ nick: 'zoe', text: 'ho' }),
    roomEvent({ nick: 'bob' }),
  ];
  const history = { type: 'history', room: 'lobby', messages, more: false } as const;

  test('is not printed, whatever the case of the nick', () => {
    const { show } = plainFormat(TIME);
    show(ignoring('bob'), 'alice');
    expect(messages.map((event) => show(event, 'alice'))).toEqual(['', '09:10 #lobby <zoe> ho\n', '']);
    expect(show(history, 'alice')).toBe('09:10 #lobby <zoe> ho\n');
  });

  test('is left out of search results and their count', () => {
    const { show } = plainFormat(TIME);
    show(ignoring('bob'), 'alice');
    const rubbish = message({ text: 'x rubbish' });
    const sense = message({ nick: 'zoe', text: 'x' });
    const found = (found: readonly MessageEvent[], before = 0) =>
      show(
        {
          type: 'found',
          room: 'lobby',
          text: 'x',
          before,
          messages: found.map((message) => ({ ...message, matches: [[0, 1]] })),
        },
        'alice',
      ).split('\n');
    expect(found([rubbish, sense, rubbish])).toEqual([
      '-- 1 result in #lobby for x; 2 hidden from people you ignore',
      '--   1: 2026-11-23 09:10 #lobby <zoe> «x»',
      '',
    ]);
    expect(found([rubbish], 7)).toEqual(['-- No results in #lobby for x so far; 1 hidden from people you ignore', '']);
    expect(found([sense])[0]).toBe('-- 1 result in #lobby for x');
  });

  test('is still listed in /audit', () => {
    const { show } = plainFormat(TIME);
    show(ignoring('bob'), 'alice');
    const messages = [message({ room: AUDIT_ROOM, text: 'ban eve' })];
    expect(show({ type: 'history', room: AUDIT_ROOM, messages, more: false }, 'alice')).toContain('bob ban eve');
  });

  test('is announced as ignored only if the ignore list changes while the client is online', () => {
    const { show } = plainFormat(TIME);
    expect(show(ignoring('bob'), 'alice')).toBe('');
    show({ type: 'welcome', session: '', server: 1, nick: 'alice', person: 1, position: 0, rooms: [] }, 'alice');
    expect(show(ignoring('bob'), 'alice')).toBe('');
    expect(show(ignoring(), 'alice')).toBe('-- nobody is ignored\n');
    expect(show(message({}), 'alice')).not.toBe('');
  });
});
