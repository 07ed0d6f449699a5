/** What the web app shows without a network. */

import { say } from '../../../src/client/commands/actions';
import type { ClientEvent } from '../../../src/client/session/events';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import { changeCurrent, roomsOf } from '../../../src/ui/rooms';
import { run } from '../../../src/ui/run-command';
import { opening } from '../../../src/ui/update';
import { offlineCopyOf, withOfflineCopy, withoutOfflineCopy } from '../../../src/web/core/offline-copy';
import { message, OWN, roomEvent, sidebar, TIME } from '../client/events';
import { TestClient } from '../ui/driver';

const fresh = () => opening({ nick: '', room: 'dev', isDefaultRoom: true, greeting: [] }, TIME).model;
const welcome = (rooms: readonly string[]) =>
  ({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms }) as const;
const hear = (model: ChatModel, events: readonly ClientEvent[]) =>
  events.reduce((next, event) => onEvent(next, event).model, model);
const shown = (model: ChatModel) =>
  roomsOf(model).map(({ name, entries }) => [
    name,
    ...[...entries].flatMap((entry) => (entry.type === 'past' ? entry.text : [])),
  ]);
const kept = (model: ChatModel, keptMs = Number.POSITIVE_INFINITY) =>
  JSON.parse(JSON.stringify(offlineCopyOf(model, () => keptMs)));

test('cached rooms and messages are restored in order, and the messages are dropped once online', () => {
  const before = hear(fresh(), [
    welcome(['lobby', 'dev', '@bob']),
    message({ room: 'lobby', index: 1, position: 1, text: 'one' }),
    message({ room: 'lobby', index: 2, position: 2, text: '', deleted: true }),
    message({ room: '@bob', index: 1, position: 3, text: 'two' }),
  ]);
  const offline = withOfflineCopy(fresh(), kept(before));
  expect([offline.nick, offline.current.name]).toEqual(['alice', 'dev']);
  expect(shown(offline)).toEqual([['lobby', 'one'], ['dev'], ['@bob', 'two']]);
  const online = withoutOfflineCopy(offline, () => true);
  expect(shown(hear(online, [welcome(['dev'])]))).toEqual([['dev'], ['@bob']]);
});

test('the web app does not rejoin its last open room at startup, which would recreate a deleted room', () => {
  const offline = withOfflineCopy(fresh(), kept(hear(fresh(), [welcome(['lobby', 'dev'])])));
  expect(run(offline, say('dev', 'late', 'message')).effects).toMatchObject([{ command: { text: 'late' } }]);
  expect(onEvent(offline, welcome([])).effects).toEqual([]);
  expect(shown(hear(offline, [welcome(['lobby'])]))).toEqual([['lobby']]);
});

test('a room is not cached after a kick, because later deletions there would be missed', () => {
  const own = { room: 'dev', nick: 'alice', session: OWN };
  const kicked = hear(fresh(), [
    welcome(['dev']),
    message({ room: 'dev', index: 1, position: 1, text: 'one' }),
    roomEvent({ ...own, event: 'kick', by: 'op', position: 2 }),
  ]);
  const back = hear(kicked, [roomEvent({ ...own, position: 3 })]);
  expect([kicked, back].map((model) => kept(model).rooms.length)).toEqual([0, 1]);
});

test("the offline cache keeps a room's last 30 messages, and stays small even if messages are long", () => {
  const rooms = Array.from({ length: 20 }, (_, at) => `room${at}`);
  const messages = (room: string, text: (index: number) => string) =>
    Array.from({ length: 40 }, (_, at) => message({ room, index: at + 1, position: at + 1, text: text(at + 1) }));
  const long = rooms.flatMap((room) => messages(room, () => 'x'.repeat(9000)));
  const seen = kept(hear(fresh(), [welcome(['dev', ...rooms]), ...messages('dev', String), ...long]));
  expect(shown(withOfflineCopy(fresh(), seen))[0]).toEqual([
    'dev',
    ...Array.from({ length: 30 }, (_, at) => `${at + 11}`),
  ]);
  expect(JSON.stringify(seen).length).toBeLessThan(400_000);
});

test.each([
  [Number.POSITIVE_INFINITY, ['old', 'new', 'ahead']],
  [5000, ['new', 'ahead']],
  [0, []],
])(
  "the offline cache leaves out messages that are older than their room's retention limit (limit: %d ms, cached: %j)",
  (keptMs, texts) => {
    const ages = { old: 9000, new: 1000, ahead: -1000 };
    const messages = Object.entries(ages).map(([text, ageMs], at) =>
      message({ room: 'dev', index: at + 1, position: at + 1, text, time: TIME - ageMs }),
    );
    const seen = kept(hear(fresh(), [welcome(['dev']), ...messages]), keptMs);
    expect(shown(withOfflineCopy(fresh(), seen))).toEqual([['dev', ...texts]]);
  },
);

test('messages that the user has missed stay unread when the offline-cached messages that are on screen expire', () => {
  jest.useFakeTimers({ now: TIME });
  const saved = kept(hear(fresh(), [welcome(['lobby']), message({ room: 'lobby', time: TIME, text: 'saved' })]), 1000);
  const stored = { 'last seen 3': JSON.stringify(saved) };
  Object.assign(globalThis, { addEventListener: () => {}, localStorage: stored });
  // Uses `requireActual`, because an import would need the browser's types, which the tests are not compiled with.
  const { OfflineCopyStore } = jest.requireActual('../../../src/web/core/offline-copy-store');
  const client = TestClient.online().hear(sidebar({ read: 1 }));
  const store = new OfflineCopyStore({
    get model() {
      return client.chat;
    },
    set model(model) {
      client.chat = model;
    },
    act: client.act.bind(client),
    redraw: () => {},
  });
  store.show();
  client.act((model) =>
    changeCurrent(model, (room) => ({ ...room, scrolled: { below: room.entries.length - 1, hidden: 0 } })),
  );
  client.hear(message({ index: 2, position: 5 }), message({ index: 3, position: 6 }));
  expect([shown(client.chat), client.room.unread]).toEqual([[['lobby', 'saved']], 2]);
  jest.advanceTimersByTime(60_000);
  jest.useRealTimers();
  expect([shown(client.chat), client.room.unread]).toEqual([[['lobby']], 2]);
});
