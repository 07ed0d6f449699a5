/** Tests how much work an incoming message causes in the UI model, and how a message is replaced. */

import { fold } from '../../../src/chat/values/names';
import type { ClientEvent, MessageEvent } from '../../../src/client/session/events';
import { andThen, type Updated } from '../../../src/ui/effects';
import { findMessage, replaceMessage } from '../../../src/ui/messages';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import { findRoom } from '../../../src/ui/rooms';
import { afterChange, opening } from '../../../src/ui/update';
import { message, OWN, roomEvent, sidebar, TIME } from '../client/events';
import { TestClient } from './driver';

jest.mock('../../../src/chat/values/names', () => {
  const names = jest.requireActual('../../../src/chat/values/names');
  return { ...names, fold: jest.fn(names.fold) };
});

afterEach(() => jest.restoreAllMocks());

function hear(model: ChatModel, event: ClientEvent): Updated {
  return andThen(onEvent(model, event), (next) => afterChange(model, next, () => undefined, event));
}

/** Creates a model with fifty rooms and one conversation, which shows the lobby. */
function online(): ChatModel {
  const rooms = ['Lobby', 'Dev', ...Array.from({ length: 48 }, (_, at) => `room-${at}`), '@Bob'];
  const events: readonly ClientEvent[] = [
    { type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 0, rooms },
    { type: 'status', state: 'online', server: 1, reason: '' },
    sidebar(...rooms.map((room) => ({ room }))),
    ...rooms.map((room) => message({ room, index: 1 })),
  ];
  const { model } = opening({ nick: 'alice', room: 'lobby', greeting: [] }, TIME);
  return events.reduce((next, event) => hear(next, event).model, model);
}

describe('an incoming message costs the UI model only two lookups by ID and one room update', () => {
  test.each([
    ['in the room that is shown', message({ room: 'Lobby', index: 2 }), ['read']],
    ['in another room', message({ room: 'Dev', index: 2 }), []],
    ['with a mention', message({ room: 'Dev', index: 2, text: 'hi @alice' }), []],
    ['after a gap', message({ room: 'Dev', index: 9 }), ['query']],
    ['in a direct conversation', message({ room: '@Bob', index: 2 }), []],
    ['as a join event', roomEvent({ room: 'Dev', index: 1, position: 2, nick: 'carol' }), []],
  ])('when it arrives %s', (_, message, wanted) => {
    const before = online();
    const key = findRoom(before, message.room)?.key ?? -1;
    jest.mocked(fold).mockClear();
    const [get, set, values] = (['get', 'set', 'values'] as const).map((name) => jest.spyOn(Map.prototype, name));
    const { model, effects } = hear(before, message);
    const counts = {
      folded: jest.mocked(fold).mock.calls.length,
      found: get?.mock.results.filter(({ value }) => value?.key === key).length,
      // Counts only the `Map.set` calls for the room with the new message. Copying the map of rooms also calls `set`, with the
      // room's old state.
      stored: set?.mock.calls.filter(([, room]) => room?.key === key && room.entries.length === 2).length,
      listed: values?.mock.calls.length,
    };
    jest.restoreAllMocks();
    expect(counts).toEqual({ folded: 0, found: 2, stored: 1, listed: 0 });
    expect(findRoom(model, key)?.entries.at(-1)).toBe(message);
    expect(effects.map(({ type }) => type)).toEqual(wanted);
  });
});

describe('a message', () => {
  const edit = (message: MessageEvent) => ({ ...message, text: 'edited' });

  test('is found by its index, even among join events and gaps', () => {
    const joined = hear(online(), roomEvent({ room: 'Lobby', index: 1, position: 2 })).model;
    const { entries } = hear(joined, message({ room: 'Lobby', index: 5 })).model.current;
    expect([0, 1, 2, 4, 5, 6].map((index) => findMessage(entries, index))).toEqual([
      undefined,
      0,
      undefined,
      undefined,
      2,
      undefined,
    ]);
  });

  test('is replaced without copying the other messages, so that a view can detect changed messages by object identity', () => {
    const room = hear(online(), message({ room: 'Lobby', index: 2 })).model.current;
    const { entries } = replaceMessage(room, 1, edit);
    expect([entries.at(0), room.entries.at(0)]).toMatchObject([{ text: 'edited' }, { text: 'hello' }]);
    expect(entries.at(1)).toBe(room.entries.at(1));
    expect(replaceMessage(room, 3, edit)).toBe(room);
  });
});

test('a UI that is configured to hide hints gets notices that do not suggest slash commands', () => {
  const absent = { room: 'Lobby', away: '', private: false };
  const rows = [
    { ...absent, name: 'carol', person: 3, why: 'outside' },
    { ...absent, name: 'bob', person: 2, why: 'offline' },
  ] as const;
  const events: readonly ClientEvent[] = [
    roomEvent({ room: 'ops', nick: 'alice', author: 1, event: 'join' }),
    { type: 'answer', what: 'absent', args: { room: 'Lobby', nicks: ['carol', 'bob'] }, rows },
    { type: 'error', code: 'muted', message: 'you are muted' },
  ];
  const model = { ...online(), notices: [], hasButtons: true, hidesHints: true };
  const texts = events.flatMap((event) => hear(model, event).model.notices.map(({ text }) => text));
  expect(texts).toEqual(['you joined #ops', 'bob is offline', 'you are muted']);
});

test('after a join, earlier messages are placed above a live event that arrived before them, and a fetched history page does not duplicate them', () => {
  const messages = [message({ index: 1, position: 5 }), message({ index: 2, position: 6 })];
  const { chat } = new TestClient().hear(
    { type: 'welcome', session: OWN, server: 2, person: 1, nick: 'alice', position: 8, rooms: ['lobby'] },
    roomEvent({ event: 'leave', nick: 'cat', index: 2, position: 9 }),
    ...messages.map((one) => ({ ...one, earlier: true as const })),
    { type: 'history', room: 'lobby', messages, more: false },
  );
  expect([...chat.current.entries].flatMap((one) => ('position' in one ? one.position : []))).toEqual([5, 6, 9]);
});
