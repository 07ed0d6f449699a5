/** Completing usernames, rooms, commands and emoji. */

import { emojiNamed, withEmoji } from '../../../src/client/text/emoji';
import { cancelCompletion, complete } from '../../../src/ui/completion';
import { message, OWN, roomEvent } from '../client/events';
import { TestClient } from './driver';

function typed(client: TestClient): string {
  const { draft, cursor } = client.chat.current;
  return `${draft.slice(0, cursor)}|${draft.slice(cursor)}`;
}

function candidates(client: TestClient): readonly string[] {
  return (client.chat.menu?.candidates ?? []).map(({ text }) => text);
}

/** Creates a client that is in the lobby with three other people, and in one more room. */
function among(): TestClient {
  const client = TestClient.online();
  for (const [at, nick] of ['bob', 'Bobby', 'carla'].entries()) client.hear(roomEvent({ nick, index: 2 + at }));
  return client.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 })).change({ notices: [] });
}

function tab(text: string): TestClient {
  return among().type(text).act(complete);
}

test.each([
  ['car', 'carla: |'],
  ['CAR', 'carla: |'],
  ['hi car', 'hi carla |'],
  ['b', 'bob: |'],
  ['bobb', 'Bobby: |'],
  ['/top', '/topic |'],
  ['/msg car', '/msg carla |'],
  ['/join d', '/join dev |'],
  ['/j d', '/j dev |'],
  ['/w car', '/w carla |'],
  ['/set mou', '/set mouse |'],
  ['/theme li', '/theme light |'],
  ['/set theme da', '/set theme dark |'],
  ['/set timestamps se', '/set timestamps seconds |'],
  ['/set notify b', '/set notify bell |'],
  ['/set nick b', '/set nick b|'],
  ['/goto ye', '/goto yesterday |'],
  ['see (@car', 'see (@carla |'],
  ['(car', '(carla |'],
  ["don't", "don't|"],
  ['/help retai', '/help retain |'],
  ['/topic ', '/topic |'],
  ['/leave @b', '/leave @bob |'],
  ['see #d', 'see #dev |'],
  [':smile:', '😄 |'],
  ['so :tada', 'so 🎉 |'],
  ['x /to', 'x /to|'],
  ['al', 'al|'],
  ['zzz', 'zzz|'],
  [':', ':|'],
  ['', '|'],
])('tab completion turns the input "%s" into "%s" (| is the cursor)', (text, expected) => {
  expect(typed(tab(text))).toBe(expected);
});

test('nick completion offers the people who posted most recently first', () => {
  const client = among()
    .hear(message({ nick: 'Bobby', index: 6 }), message({ nick: 'carla', index: 7 }))
    .type('b')
    .act(complete);
  expect(candidates(client)).toEqual(['Bobby', 'bob']);
  client
    .hear(message({ nick: 'bob', index: 8 }))
    .act(cancelCompletion)
    .act(complete);
  expect(candidates(client)).toEqual(['bob', 'Bobby']);
});

test.each([
  ['/set theme ', ['auto', 'dark', 'light', '16', '16-light', 'none']],
  ['/msg ', ['bob', 'Bobby', 'carla']],
  ['/ignore ', ['bob', 'Bobby', 'carla']],
  ['/leave ', ['lobby', 'dev']],
  ['/goto ', ['unread', 'today', 'yesterday', 'synod://']],
  ['hi ', []],
  ['/since ', []],
  ['/set nick ', []],
])('completion after the command %j offers every valid argument', (text, expected) => {
  expect(candidates(tab(text))).toEqual(expected);
});

describe('in completion, rooms that are not open', () => {
  const ROOMS = { type: 'query', what: 'room-directory', args: { text: 'o' } } as const;
  const rows = ['lobby', 'dev', 'ops', 'ops-2', 'old'].map((name) => ({
    name,
    topic: '',
    members: 1,
    private: false,
    archived: name === 'old',
  }));

  test('are fetched, and offered together with the open ones', () => {
    const client = among().effects() && among().type('/join o').act(complete);
    expect(client.effects().at(-1)).toEqual({ type: 'query', query: ROOMS, id: 'rooms to complete' });
    client.hear({ type: 'answer', what: 'room-directory', args: { text: 'o' }, rows, id: 'rooms to complete' });
    expect(candidates(client)).toEqual(['ops', 'ops-2']);
    expect(typed(client.act(complete))).toBe('/join ops-2 |');
    expect(client.effects()).toEqual([]);
  });

  test('are not taken from search results that were fetched for a longer prefix than the current one', () => {
    const client = among();
    client.hear({
      type: 'answer',
      what: 'room-directory',
      args: { text: 'ops-' },
      rows: rows.slice(3, 4),
      id: 'rooms to complete',
    });
    expect(typed(client.type('/join o').act(complete))).toBe('/join o|');
  });

  test('do not change the input if their list arrives after the user has typed on or chosen a room', () => {
    const answer = {
      type: 'answer',
      what: 'room-directory',
      args: { text: 'o' },
      rows,
      id: 'rooms to complete',
    } as const;
    const chosen = among()
      .hear(roomEvent({ room: 'den', nick: 'alice', session: OWN, index: 1 }))
      .show(1);
    chosen.type('/join d').act(complete).act(complete);
    expect(typed(chosen)).toBe('/join den |');
    expect(typed(chosen.hear(answer))).toBe('/join den |');
    const none = among().type('/join o').act(complete).type('p').hear(answer).type('era');
    expect(typed(none)).toBe('/join opera|');
    const client = among().type('/join o').act(complete).type('ther');
    client.hear(answer);
    expect(typed(client)).toBe('/join other|');
    expect(client.notices).toEqual([]);
  });
});

describe('an emoji shortcode', () => {
  test.each([
    ['well :smile:', 'well 😄'],
    [':+1::skin-tone-3::tada:', '👍🏼🎉'],
    [':thinking: :thinking_face: :flag-de:', '🤔 🤔 🇩🇪'],
    ['std::thread::id', 'std::thread::id'],
    ['(:heart:)', '(❤️)'],
    ['at 10:30:45', 'at 10:30:45'],
    ['http://a:x:b', 'http://a:x:b'],
    [':no_such_thing:', ':no_such_thing:'],
  ])(
    'is replaced by its emoji, whereas unknown names, times and URLs with colons stay unchanged ("%s" gives "%s")',
    (text, expected) => {
      expect(withEmoji(text)).toBe(expected);
    },
  );

  test('is posted as the emoji', () => {
    expect(TestClient.online().enter('hi :wave:').effects()).toMatchObject([{ command: { text: 'hi 👋' } }]);
    expect(TestClient.online().enter('/me :wave:').effects()).toMatchObject([{ command: { text: '👋' } }]);
  });

  test('is suggested first if its name starts with the typed text', () => {
    const [first] = emojiNamed('smile', 5);
    expect(first?.name).toBe('smile');
    expect(emojiNamed('mile', 100).map(({ name }) => name)).toContain('smile');
  });
});
