/** Fetching and inserting earlier messages. */

import fc from 'fast-check';
import { appendEntry, insertEntries } from '../../../src/ui/messages';
import { newRoom } from '../../../src/ui/room';
import type { RoomModel } from '../../../src/ui/room-model';
import { message, OWN, roomEvent, TIME } from '../client/events';
import { TestClient } from './driver';

function room(client: TestClient, name = client.current): RoomModel {
  return client.rooms.find((each) => each.name === name) ?? newRoom('missing', 0);
}

function names(client: TestClient): readonly string[] {
  return client.rooms.map(({ name }) => name);
}
const said = (text: string, index = 2) => message({ text, index });

describe('earlier messages', () => {
  /** Creates a client that has loaded the lobby's messages from number 51 on. */
  function late(): TestClient {
    const client = new TestClient();
    client.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms: [] });
    for (let index = 51; index <= 60; index += 1) client.hear(message({ index }));
    client.effects();
    return client;
  }

  const query = { type: 'history', room: 'lobby', before: 51, limit: 100 };
  const requested = { type: 'query', query, id: '', purpose: expect.objectContaining({ type: 'earlier' }) };

  test('are requested only once when the user scrolls up repeatedly', () => {
    const client = late().pageUp().pageUp();
    expect(client.effects()).toEqual([requested]);
  });

  test('are inserted before the others, without duplicates', () => {
    const client = late().pageUp();
    const messages = Array.from({ length: 5 }, (_, at) => message({ index: 47 + at }));
    client.hear({ type: 'history', room: 'lobby', messages, more: true });
    const indexes = [...room(client).entries].flatMap((entry) => (entry.type === 'message' ? [entry.index] : []));
    expect(indexes).toEqual([47, 48, 49, 50, 51, 52, 53, 54, 55, 56, 57, 58, 59, 60]);
    client.effects();
    client.pageUp();
    expect(client.effects()).toEqual([{ ...requested, query: { ...query, before: 47 } }]);
  });

  test('include the message right before a join event, if that join event is the oldest loaded entry', () => {
    const client = new TestClient().hear(roomEvent({ index: 50, position: 90 }), message({ index: 51, position: 91 }));
    client.effects();
    expect(client.pageUp().effects()).toEqual([requested]);
    const messages = [message({ index: 50, position: 80 }), roomEvent({ index: 50, position: 90 })];
    client.hear({ type: 'history', room: 'lobby', messages, more: true });
    const log = [...room(client).entries].flatMap((entry) => ('position' in entry ? [entry.position] : []));
    expect(log).toEqual([80, 90, 91]);
  });

  test('are not fetched when there are none', () => {
    const client = late().pageUp().answer('earlier', { type: 'history', room: 'lobby', messages: [], more: false });
    client.effects();
    client.pageUp();
    expect(client.effects()).toEqual([]);
  });

  test('are fetched again after an error', () => {
    const client = late().pageUp();
    client.answer('earlier', { type: 'error', code: 'too-many-queries', message: 'no' });
    expect(room(client).earlier).toBe('unrequested');
    expect(client.notices).toEqual(['no']);
    client.effects();
    expect(client.pageUp().effects()).toEqual([requested]);
  });

  test('are requested only once for a new conversation, and their absence shows no error', () => {
    const client = TestClient.online().enter('/msg @zed').pageUp();
    expect(client.effects()).toMatchObject([
      { query: { type: 'history', room: '@zed' }, id: '', purpose: expect.objectContaining({ type: 'earlier' }) },
      { query: { what: 'profile', args: { nick: 'zed' } } },
    ]);
    client.answer('earlier', { type: 'error', code: 'no-such-room', message: 'there is none' });
    expect(client.notices).toEqual([]);
    expect(client.pageUp().effects()).toEqual([]);
  });

  test('do not reopen a room that was left meanwhile', () => {
    const client = late().pageUp();
    client.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 61 }));
    client.hear({ type: 'history', room: 'lobby', messages: [message({ index: 50 })], more: true });
    expect(names(client)).toEqual([]);
  });
});

test.each([
  ['the user joined an empty room', roomEvent({ nick: 'alice', session: OWN, index: 0 })],
  ['the first message is already loaded', message({ index: 1 })],
])('scrolling up fetches nothing if %s', (_, first) => {
  const client = new TestClient();
  client.hear(first).effects();
  expect(client.pageUp().effects()).toEqual([]);
});

test('fetched messages are inserted in order, whatever is loaded already', async () => {
  const places = fc.uniqueArray(fc.integer({ min: 2, max: 40 }), { minLength: 1, maxLength: 20 });
  const pages = fc.array(fc.tuple(places, fc.boolean()), { maxLength: 6 });
  await fc.assert(
    fc.property(pages, fc.nat(30), (pages, below) => {
      let room: RoomModel = TestClient.online().chat.current;
      const all = new Set<number>();
      for (const [indexes, noticed] of pages) {
        const page = [...indexes].sort((a, b) => a - b).map((index) => message({ index, position: index }));
        for (const index of indexes) all.add(index);
        const scrolled = { below: Math.min(below, Math.max(0, room.entries.length - 1)), hidden: 0 };
        const lastInSight = room.entries.at(room.entries.length - 1 - scrolled.below);
        room = insertEntries({ ...room, scrolled }, page);
        expect(room.entries.at(room.entries.length - 1 - (room.scrolled?.below ?? 0))).toBe(lastInSight);
        if (noticed) room = appendEntry(room, { type: 'notice', text: 'a word', time: TIME });
      }
      const positions = [...room.entries].flatMap((entry) => (entry.type === 'message' ? [entry.position] : []));
      expect(positions).toEqual([...all].sort((a, b) => a - b));
    }),
  );
});

describe('a message', () => {
  test('of 64 KB counts as several messages toward the limit on messages kept in memory', () => {
    const client = TestClient.online();
    const text = 'x'.repeat(65_536);
    for (let index = 2; index < 300; index += 1) client.hear(said(text, index));
    expect(client.chat.current.entries.length).toBe(125);
  });
});
