/** Preferences, shared settings and notifications. */

import { localTimeZone } from '../../../src/client/text/dates';
import { NOTIFY_PAUSE_MS } from '../../../src/client/text/relevance';
import { DEFAULT_PREFERENCES, type Preferences } from '../../../src/config/preferences';
import { isHidden } from '../../../src/ui/messages';
import { changeCurrent } from '../../../src/ui/rooms';
import { foundItems } from '../../../src/ui/search';
import { ignoring, message, OWN, roomEvent, settingsNews, TIME } from '../client/events';
import { TestClient } from './driver';

function preferring(preferences: Partial<Preferences>): TestClient {
  const client = TestClient.online();
  client.change({ preferences: { ...DEFAULT_PREFERENCES, ...preferences } });
  return client;
}

function ignoringBob(): TestClient {
  const client = TestClient.online();
  client.change({ settings: { ...client.chat.settings, ignored: [{ person: 2, nick: 'BOB' }] } });
  return client;
}

/** The notifications among the client's effects. */
function notifications(client: TestClient): readonly string[] {
  return client
    .effects()
    .flatMap((effect) => (effect.type === 'notify' ? [`${effect.how} ${effect.title}: ${effect.text}`] : []));
}

describe('/set', () => {
  test('lists all settings, or shows one', () => {
    expect(TestClient.online().enter('/set').notices.at(-1)).toBe(
      'your settings\n  theme: auto\n  timestamps: time\n  panes: on\n  joins: off\n  mouse: on\n  notify: bell',
    );
    expect(TestClient.online().enter('/set notify').notices.at(-1)).toBe('notify: bell');
    expect(TestClient.online().enter('/theme').notices.at(-1)).toBe('theme: auto');
  });

  test.each([
    ['/set timestamps seconds', { type: 'set-preference', key: 'timestamps', text: 'seconds' }],
    ['/set colour', { type: 'set-preference', key: 'colour', text: '' }],
    ['/theme light', { type: 'set-preference', key: 'theme', text: 'light' }],
  ])('requests a change of the preferences file for the input %s', (line, effect) => {
    expect(TestClient.online().enter(line).effects()).toEqual([effect]);
  });
});

test.each([{ pausedUntil: TIME + 1 }, { quietHours: { from: '09:10', to: '09:11' }, timeZone: localTimeZone() }])(
  'the notification pause %j silences the bell until it ends, but mentions are still counted',
  (pause) => {
    const client = TestClient.online().hear(settingsNews(pause), message({ room: '@bob', index: 1, position: 5 }));
    expect(notifications(client)).toEqual([]);
    expect(client.rooms[1]).toMatchObject({ unread: 1, mentions: 1 });
    client.hearAt(TIME + 60_000, message({ room: '@bob', index: 2, position: 6 }));
    expect(notifications(client)).toHaveLength(1);
  },
);

test.each([
  ['/ignore @bob', { type: 'ignore', nick: 'bob', on: true }],
  ['/unignore bob', { type: 'ignore', nick: 'bob', on: false }],
  ['/keyword c++ off', { type: 'keyword', text: 'c++', on: false }],
  ['/keyword two words', undefined],
  ['/favourite', { type: 'favourite', room: 'lobby', on: true }],
  ['/pause', { type: 'pause', minutes: 60 }],
  ['/pause 2d', { type: 'pause', minutes: 2880 }],
  ['/pause off', { type: 'pause', minutes: 0 }],
  ['/pause 91d', undefined],
  ['/pause soon', undefined],
  ['/quiet-hours 22:00-7:00', { type: 'quiet-hours', from: '22:00', to: '07:00', timeZone: localTimeZone() }],
])(
  'a slash command for a shared setting is sent to the server only if its argument is valid (typed: %s, sent: %j)',
  (line, command) => {
    expect(
      TestClient.online()
        .enter(line)
        .effects()
        .find((effect) => effect.type === 'post')?.command,
    ).toEqual(command);
  },
);

test('a settings change shows a notice, but loading the settings at startup does not', () => {
  expect(new TestClient().hear(ignoring('bob')).notices.at(-1)).toBeUndefined();
  expect(TestClient.online().hear(ignoring('bob')).notices.at(-1)).toBe('ignored: bob');
});

describe('/ignore', () => {
  test('a search leaves out ignored people', () => {
    const client = ignoringBob();
    const messages = [message({ text: 'spam', index: 2 }), message({ nick: 'carla', text: 'no spam', index: 3 })];
    const found = messages.map((message) => ({ ...message, matches: [] }));
    client
      .enter('/search spam')
      .answer('search', { type: 'found', room: '', text: 'spam', before: 0, messages: found });
    expect(foundItems(client.chat)).toMatchObject([{ nick: 'carla' }]);
  });

  test('unread counts change with the list of ignored people', () => {
    const client = TestClient.online().hear(
      roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 0, position: 2 }),
    );
    client
      .show(2)
      .hear(message({ index: 2, position: 5, text: '@alice!' }), message({ index: 3, position: 6, nick: 'zoe' }));
    const prefer = (nicks: readonly string[]) => client.hear(ignoring(...nicks)).rooms[0];
    expect(prefer(['bob'])).toMatchObject({ unread: 1, mentions: 0 });
    expect(prefer([])).toMatchObject({ unread: 2, mentions: 1 });
  });
});

describe('a notification', () => {
  test('is shown for a mention that the user cannot see on screen', () => {
    const client = TestClient.online().hear(message({ text: 'alice: here', index: 2 }));
    expect(notifications(client)).toEqual([]);
    client.focus(false).hear(message({ text: 'alice: there', index: 3 }));
    expect(notifications(client)).toEqual(['bell synod #lobby: bob: alice: there']);
  });

  test('is shown for mentions in other rooms and for direct messages, but not for ordinary, own or old messages', () => {
    const client = preferring({ notify: 'desktop' });
    client.effects();
    const hear = (fields: Parameters<typeof message>[0], time: number) => client.hearAt(time, message(fields));
    hear({ room: 'dev', text: 'nobody', index: 1 }, TIME + NOTIFY_PAUSE_MS);
    hear({ room: 'dev', text: '@alice', session: OWN, index: 2 }, TIME + 2 * NOTIFY_PAUSE_MS);
    hear({ room: 'dev', text: '@alice', earlier: true, index: 3 }, TIME + 3 * NOTIFY_PAUSE_MS);
    expect(notifications(client)).toEqual([]);
    hear({ room: 'dev', text: '@Alice?', index: 4 }, TIME + 4 * NOTIFY_PAUSE_MS);
    hear({ room: '@bob', text: 'psst\u001b]0;x\u0007\n!', index: 1 }, TIME + 5 * NOTIFY_PAUSE_MS);
    expect(notifications(client)).toEqual(['desktop synod #dev: bob: @Alice?', 'desktop synod: bob: psst ⏎ !']);
  });

  test("is still shown after the machine's clock was set back", () => {
    const client = TestClient.online().focus(false);
    const hear = (index: number, time: number) => client.hearAt(time, message({ text: '@alice?', index }));
    hear(2, TIME + 24 * 3600 * 1000);
    expect(notifications(client)).toHaveLength(1);
    hear(3, TIME);
    expect(notifications(client)).toHaveLength(1);
  });

  test('is shown once for a flood of messages, is short, and can be switched off', () => {
    const flood = Array.from({ length: 50 }, (_, at) => message({ room: '@bob', text: 'x'.repeat(5000), index: at }));
    const [notification, ...more] = notifications(TestClient.online().hear(...flood));
    expect(more).toEqual([]);
    expect(notification).toBe(`bell synod: bob: ${'x'.repeat(115)}`);
    expect(notifications(preferring({ notify: 'off' }).hear(...flood))).toEqual([]);
  });
});

test("by default joins and leaves are hidden, except the user's own join and joins of a private room", () => {
  const viewer = { ...DEFAULT_PREFERENCES, ignored: [], person: 1 };
  const events = [{ author: 1 }, { author: 2 }, { author: 2, event: 'leave' } as const].map((one) => roomEvent(one));
  expect(events.map((one) => isHidden(one, viewer))).toEqual([false, true, true]);
  expect(events.map((one) => isHidden(one, { ...viewer, isPrivate: true }))).toEqual([false, false, true]);
});

test.each([
  ['/mute', 'all', 'muted'],
  ['/mute', 'muted', 'mentions'],
  ['/mute on', 'muted', 'muted'],
  ['/unmute', 'muted', 'mentions'],
] as const)('%s in a room with the level %s sets the level %s', (typed, level, expected) => {
  const client = TestClient.online();
  client.change(changeCurrent(client.chat, (room) => ({ ...room, level })));
  expect(client.enter(typed).effects().at(-1)).toMatchObject({
    command: { type: 'level', room: 'lobby', level: expected },
  });
});
