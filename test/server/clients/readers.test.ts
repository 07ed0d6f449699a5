/** Whatever a client asks, it gets only messages that it may read and that the room still keeps. */

import type { Command } from '../../../src/chat/commands';
import { eventsOf } from '../../../src/chat/events';
import type { ClientRequest } from '../../../src/protocol/wire/client';
import { searchRequest } from '../../store/search/in-memory';
import { ServerHarness, say } from '../harness';

const [ALICE, BOB] = [1, 2];
const room = 'lobby';
const PRIVATE: Command = { type: 'set-room-option', room, option: 'invite-only', on: true };
const KICK: Command = { type: 'kick', room, who: 'bob', text: '' };
const HISTORY: ClientRequest = { type: 'history', id: 1, room, before: 0, limit: 100 };
const SEARCH: ClientRequest = searchRequest('line', { room });

function withTwo(limits = {}): ServerHarness {
  const server = new ServerHarness(limits);
  server.enter(ALICE, ALICE, 'alice');
  server.enter(BOB, BOB, 'bob');
  return server;
}

function answerTo(server: ServerHarness, request: ClientRequest) {
  server.told.splice(0);
  server.request(BOB, request);
  server.pass(100);
  return server.told.find(({ assignments, message }) => assignments.includes(BOB) && message.type !== 'presence')
    ?.message;
}

function messagesFor(server: ServerHarness, request: ClientRequest): readonly number[] {
  const answer = answerTo(server, request);
  const events = answer && 'runs' in answer && answer.type !== 'acks' ? eventsOf(answer.runs) : [];
  return events.filter(({ kind }) => kind === 'message').map(({ index }) => index);
}

test('whoever has left a private room, even if invited again, learns nothing new about it', () => {
  const server = withTwo();
  server.submit(ALICE, ALICE, 2, [PRIVATE, say('line 1')]);
  server.submit(BOB, BOB, 2, [{ type: 'leave', room, text: '' }]);
  server.submit(ALICE, ALICE, 4, [{ type: 'invite-to-room', room, nick: 'bob' }, say('line 2')]);
  const queries: readonly ClientRequest[] = [
    HISTORY,
    SEARCH,
    { type: 'place', id: 1, room, time: 0, position: 0 },
    { type: 'place', id: 1, room, time: 0, position: 9 },
    ...(['names', 'settings', 'invited'] as const).map((what) => ({ type: 'query', id: 1, what, name: room }) as const),
  ];
  for (const query of queries) expect(answerTo(server, query)).toMatchObject({ type: 'error' });
  expect(answerTo(server, { type: 'query', id: 1, what: 'rooms', name: room })).toMatchObject({ rows: [] });
  expect(messagesFor(server, { type: 'read', after: 0 })).toEqual([1]);
  server.request(ALICE, { type: 'query', id: 1, what: 'invited', name: room });
  expect(server.toldTo(ALICE, 'answer')).toMatchObject([{ rows: [{ name: 'bob' }] }]);
});

test.each([HISTORY, SEARCH])('whoever is kicked while the disk is read gets no answer to $type', async (query) => {
  const server = withTwo({ snapshotBytes: 4000 });
  server.submit(ALICE, ALICE, 2, [PRIVATE]);
  for (let seq = 3; seq < 13; seq += 1) {
    server.submit(ALICE, ALICE, seq, [say('line'.repeat(500))]);
    server.pass(20);
    await server.work();
  }
  expect(answerTo(server, query)).toBeUndefined();
  server.submit(ALICE, ALICE, 13, [KICK]);
  // A search waits for the index, which reads one segment after the other.
  for (let step = 0; step < 20; step += 1) {
    server.pass(20);
    await server.work();
  }
  expect(server.toldTo(BOB, 'error')).toMatchObject([{ code: 'no-such-room' }]);
});

test('messages beyond a limit are gone for every query, also if other rooms had events between them', () => {
  const server = withTwo();
  server.submit(BOB, BOB, 2, [{ type: 'join', room: 'garden' }]);
  for (let index = 1; index <= 100; index += 1) {
    if (index === 99) server.pass(61_000, 100);
    server.submit(ALICE, ALICE, index + 1, [say(`line ${index}`)]);
    server.submit(BOB, BOB, index + 2, [{ type: 'topic', room: 'garden', text: `${index}` }]);
    server.pass(20);
  }
  server.submit(ALICE, ALICE, 102, [{ type: 'retain', room, ageMs: 60_000, confirmed: true }]);
  server.pass(30_000, 100);
  for (const request of [HISTORY, SEARCH, { type: 'read', after: 0 } as const]) {
    expect(messagesFor(server, request)).toEqual(request === SEARCH ? [100, 99] : [99, 100]);
  }
  expect(answerTo(server, HISTORY)).toMatchObject({ more: false });
});

test('a room lists more members than a page has messages', () => {
  const server = withTwo({ pageEvents: 1 });
  const answer = answerTo(server, { type: 'query', id: 1, what: 'names', name: room });
  expect(answer).toMatchObject({ rows: [{ name: 'alice' }, { name: 'bob' }] });
});
