import { message, OWN, roomEvent, sidebar } from '../client/events';
import { idOfRoom } from '../client/rows';
import { TestClient } from './driver';

function room(client: TestClient, name = client.current) {
  return client.rooms.find((each) => each.name === name);
}
const join = roomEvent({ nick: 'alice', session: OWN, index: 9 });

function coming(rooms: readonly string[] = []): TestClient {
  const client = new TestClient().hear({
    type: 'welcome',
    session: OWN,
    server: 1,
    person: 1,
    device: 'laptop',
    nick: 'alice',
    position: 0,
    rooms,
  });
  client.hear({ type: 'status', state: 'online', server: 1, reason: '' });
  return client;
}

function markers(client: TestClient, index: number, room = 'lobby'): TestClient {
  return client.hear(sidebar({ room, read: index }));
}

test.each([
  ['this device', 'laptop', 0],
  ['another device', 'phone', 1],
])(
  'the security notice about a new credential is unread only on devices that did not create the credential (created by %s)',
  (_, maker, unread) => {
    const client = coming(['lobby']).hear(message({ room: '@alice', index: 1, nick: 'sign-in', knownTo: [maker] }));
    expect(room(client, '@alice')).toMatchObject({ unread });
  },
);

describe('a message from another user', () => {
  function elsewhere(fields: Parameters<typeof message>[0]) {
    const client = TestClient.online().hear(message({ room: 'dev', index: 1, ...fields }));
    return room(client, 'dev');
  }

  test('is unread in a room that is not shown', () => {
    expect(elsewhere({})).toMatchObject({ unread: 1, mentions: 0 });
    expect(room(TestClient.online().hear(message({ index: 2 })))).toMatchObject({ unread: 0 });
  });

  test.each(['alice: hi', 'hi @Alice!', '@alice', 'is it @alice?'])(
    'counts as a mention of alice if its text is "%s"',
    (text) => {
      expect(elsewhere({ text })?.mentions).toBe(1);
    },
  );

  test.each(['malice', 'alice_2', 'alices', 'al ice', ''])(
    'does not count as a mention of alice if its text is "%s"',
    (text) => {
      expect(elsewhere({ text })?.mentions).toBe(0);
    },
  );

  test('is not unread if it is from before the join, nor are own messages', () => {
    expect(elsewhere({ earlier: true, text: '@alice' })).toMatchObject({ unread: 0, mentions: 0 });
    expect(elsewhere({ session: OWN })).toMatchObject({ unread: 0 });
  });

  test('is read once its room is shown', () => {
    const client = TestClient.online().hear(message({ room: '@bob', index: 1 }));
    expect(room(client, '@bob')).toMatchObject({ unread: 1, mentions: 1 });
    expect(room(client.show(2), '@bob')).toMatchObject({ unread: 0, mentions: 0 });
  });
});

test('read markers are sent for visible messages, but only after the stored ones have arrived', () => {
  const client = coming().hear(join, message({ index: 10 }));
  expect(client.effects().filter(({ type }) => type === 'read')).toEqual([]);
  markers(client, 10);
  client.effects();
  client.hear(message({ index: 11 }), message({ index: 12 }), message({ room: '@bob', index: 1 }));
  expect(client.effects().filter(({ type }) => type === 'read')).toEqual([
    { type: 'read', room: 'lobby', index: 11 },
    { type: 'read', room: 'lobby', index: 12 },
  ]);
  client.show(2);
  expect(client.effects()).toEqual([{ type: 'read', room: '@bob', index: 1 }]);
  client
    .show(1)
    .pageUp()
    .hear(...Array.from({ length: 40 }, (_, at) => message({ index: 13 + at })));
  client.effects();
  client.pageUp().hear(message({ index: 53 }));
  expect(client.effects().filter(({ type }) => type === 'read')).toEqual([]);
});

test('the unread count follows a read marker that another device moves forward or back', () => {
  const client = coming().hear(join);
  markers(client, 9);
  client.hear(...[1, 2, 3].map((index) => message({ room: '@bob', index })));
  expect(client.rooms[1]).toMatchObject({ unread: 3, mentions: 3 });
  markers(client, 2, '@bob');
  expect(client.rooms[1]).toMatchObject({ unread: 1, mentions: 1 });
  markers(client, 1, '@bob');
  expect(client.rooms[1]).toMatchObject({ unread: 2 });
  markers(client, 3, '@bob');
  expect(client.rooms[1]).toMatchObject({ unread: 0, mentions: 0 });
});

test('a client that loses focus sends its read marker immediately, once', () => {
  const client = TestClient.online().hear(sidebar({}), message({ index: 2 }));
  client.effects();
  const leave = () => client.focus(false).effects();
  expect(leave()).toEqual([{ type: 'post', command: { type: 'read', room: 'lobby', index: 2 }, id: '' }]);
  expect(leave()).toEqual([]);
});

test('messages that the user read before the sidebar data arrived are reported as read, even if the server has no read marker yet', () => {
  const client = TestClient.online().hear(message({ index: 2 }));
  client.effects();
  expect(client.hear(sidebar({})).effects()).toEqual([{ type: 'read', room: 'lobby', index: 2 }]);
});

test('an unloaded room counts new messages as unread, and refetches the count if an unread one is deleted', () => {
  const client = coming(['lobby', 'dev']).hear(sidebar({ room: 'dev', read: 2, messages: 9, ranges: [3, 5, 8, 10] }));
  const live = [{ index: 9 }, { index: 10 }, { index: 11, session: OWN }, { index: 12, target: 1, threadOnly: true }];
  client.hear(...live.map((fields) => message({ room: 'dev', ...fields }))).effects();
  expect(client.rooms[1]?.unread).toBe(5);
  const afterDeleting = (target: number) => client.hear(roomEvent({ room: 'dev', event: 'delete', target })).effects();
  expect([afterDeleting(2), afterDeleting(3)]).toMatchObject([
    [],
    [{ query: { type: 'sidebar', room: idOfRoom('dev') } }],
  ]);
});

test('a room that is never read tracks a bounded number of unread messages, including the first one', () => {
  const client = coming(['lobby', 'dev']).hear(sidebar({ room: 'dev' }));
  for (let index = 1; index <= 2100; index += 1)
    client.hear(message({ room: 'dev', index, text: '@alice', ...(index % 2 === 0 && { session: OWN }) }));
  expect(client.rooms[1]).toMatchObject({ unread: 999, mentions: 999, capped: true });
  const ranges = client.rooms[1]?.unreadSet.ranges ?? [];
  expect([ranges[0], ranges.length]).toEqual([1, 2000]);
});

test("direct conversations are listed by recency, follow nick changes, and are closed on all of the user's devices", () => {
  const bob = { room: '@bob', roomId: 7, latest: 5, read: 1 };
  const eve = { room: '@eve', latest: 6, read: 1 };
  const client = coming(['lobby']).hear(sidebar(bob, eve));
  const names = () => client.rooms.map(({ name }) => name).join(' ');
  expect(names()).toBe('lobby @eve @bob');
  client.hear(message({ room: '@rob', roomId: 7, index: 2, position: 9 }));
  expect(names()).toBe('lobby @rob @eve');
  client
    .hear(sidebar({ ...eve, closed: true }))
    .show(2)
    .effects();
  expect(client.enter('/leave').effects()).toMatchObject([
    { command: { type: 'close-conversation', room: '@rob', index: 2 } },
  ]);
  expect(names()).toBe('lobby');
});
