/** Tests that no kind of request returns messages that the client may not read, or that are past the room's retention. */

import type { Command } from '../../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { eventsOf } from '../../../../src/chat/values/events';
import type { ClientRequest } from '../../../../src/protocol/wire/client';
import { personKey } from '../../../support/people';
import { searchRequest } from '../../store/search/in-memory';
import { ServerHarness, say } from '../harness';

const ALICE = 1;
const BOB = 2;
const room = 'lobby';
const PRIVATE: Command = { type: 'set-room-option', room, option: 'invite-only', on: true };
const KICK: Command = { type: 'kick', room, who: 'bob', text: '' };
const RENAME: Command = { type: 'rename-room', room, name: 'hall' };
const REPLAY: ClientRequest = { type: 'read', after: 0 };
const THREAD: ClientRequest = { type: 'thread', id: 1, room, index: 1, before: 0, after: 0, limit: 100 };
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

test('a person who left a private room learns nothing new about it, even if invited again', () => {
  const server = withTwo();
  server.submit(ALICE, ALICE, 2, [PRIVATE, say('line 1')]);
  server.submit(BOB, BOB, 2, [{ type: 'leave', room, text: '' }]);
  server.submit(ALICE, ALICE, 4, [{ type: 'invite-to-room', room, nick: 'bob' }, say('line 2')]);
  const queries: readonly ClientRequest[] = [
    HISTORY,
    SEARCH,
    { type: 'place', id: 1, room, time: 0, position: 0 },
    { type: 'place', id: 1, room, time: 0, position: 9 },
    ...(['names', 'settings', 'invited'] as const).map(
      (what) => ({ type: 'query', id: 1, what, args: { room } }) as const,
    ),
  ];
  for (const query of queries) expect(answerTo(server, query)).toMatchObject({ type: 'error' });
  expect(answerTo(server, { type: 'query', id: 1, what: 'rooms', args: { room } })).toMatchObject({ rows: [] });
  expect(messagesFor(server, { type: 'read', after: 0 })).toEqual([]);
  server.request(ALICE, { type: 'query', id: 1, what: 'invited', args: { room } });
  expect(server.toldTo(ALICE, 'answer')).toMatchObject([{ rows: [{ name: 'bob' }] }]);
});

test.each<[string, number, Command]>([
  ['kick', ALICE, { type: 'kick', room, who: 'rob', text: 'bye' }],
  ['leave', BOB, { type: 'leave', room, text: 'bye' }],
])(
  "after a %s from a private room, the former member's event replay has only their own join, nick change and departure, and the room's renames",
  (kind, sender, command) => {
    const server = withTwo();
    server.enter(3, 3, 'carol');
    server.submit(BOB, BOB, 2, [say('line 1'), say('line 2'), { type: 'nick', nick: 'rob' }]);
    server.submit(ALICE, ALICE, 2, [PRIVATE, { ...KICK, who: 'carol' } as Command, RENAME]);
    server.submit(sender, sender, 5, [command]);
    server.request(BOB, REPLAY);
    const events = eventsOf(server.toldTo(BOB, 'page').at(-1)?.runs ?? []);
    expect(events.map((one) => `${one.kind} ${one.room} ${one.text}`)).toEqual([
      'join lobby ',
      'nick lobby rob',
      'renamed lobby hall',
      `${kind} hall bye`,
    ]);
  },
);

test('a member who has left a public room still gets its messages in a replay', () => {
  const server = withTwo();
  server.submit(ALICE, ALICE, 2, [say('line 1'), KICK, say('line 2')]);
  expect(messagesFor(server, REPLAY)).toEqual([1]);
});

/** The member Bob sends the query. While the server is reading the disk to answer it, Alice submits the given commands. */
async function duringRead(query: ClientRequest, commands: readonly Command[]): Promise<ServerHarness> {
  const server = withTwo({ snapshotBytes: 4000 });
  server.submit(ALICE, ALICE, 2, [PRIVATE]);
  for (let seq = 3; seq < 13; seq += 1) {
    server.submit(ALICE, ALICE, seq, [say('line'.repeat(500))]);
    server.pass(20);
    await server.work();
  }
  expect(answerTo(server, query)).toBeUndefined();
  server.submit(ALICE, ALICE, 13, commands);
  // Take many steps, because a search must wait for the index, which reads one segment at a time.
  for (let step = 0; step < 20; step += 1) {
    server.pass(20);
    await server.work();
  }
  return server;
}

test.each([HISTORY, THREAD, SEARCH])(
  'a person who is kicked while their $type query reads the disk gets `no-such-room`',
  async (query) => {
    const server = await duringRead(query, [KICK]);
    expect(server.toldTo(BOB, 'error')).toMatchObject([{ code: 'no-such-room' }]);
  },
);

test.each([HISTORY, THREAD, SEARCH, REPLAY])(
  'a person who is kicked from a private room during their $type request gets no messages, even if a public room then takes over its name',
  async (query) => {
    const server = await duringRead(query, [KICK, RENAME, { type: 'join', room, create: true }]);
    const answers = (['history', 'thread', 'found', 'page'] as const).flatMap((type) => server.toldTo(BOB, type));
    expect(answers.length + server.toldTo(BOB, 'error').length).toBe(1);
    expect(answers.flatMap(({ runs }) => runs.map(({ kind }) => kind))).not.toContain('message');
  },
);

test("if a member leaves a guest's room and then changes their username, the guest can search only by the old name, and can still unignore them", () => {
  const server = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(ALICE) });
  for (const [at, nick] of ['alice', 'bob', 'carol'].entries()) server.enter(at + 1, at + 1, nick);
  server.submit(ALICE, ALICE, 2, [{ type: 'make-guest', who: 'bob', until: 0 }]);
  server.submit(BOB, BOB, 2, [{ type: 'ignore', nick: 'carol', on: true }]);
  server.submit(3, 3, 2, [say('line 1'), { type: 'leave', room, text: '' }, { type: 'nick', nick: 'dora' }]);
  expect(['carol', 'dora'].map((from) => messagesFor(server, searchRequest('line', { from })))).toEqual([[1], []]);
  const settings = () => answerTo(server, { type: 'query', id: 1, what: 'own-settings', args: {} });
  const nick = /"nick":"(_\d+)"/.exec(JSON.stringify(settings()))?.[1] ?? '';
  server.submit(BOB, BOB, 3, [{ type: 'ignore', nick, on: false }]);
  expect(settings()).toMatchObject({ rows: [{ ignored: [] }] });
});

test.each<[string, Command]>([
  ['rude', { type: 'kick', room, who: 'carol', text: 'rude' }],
  ['spam', { type: 'mute', who: 'carol', on: true, text: 'spam' }],
  ['removed', { type: 'remove-person', who: 'carol', text: '' }],
])(
  'the moderation reason "%s" in a room\'s history is visible to members, but hidden from a guest who is added later',
  (reason, command) => {
    const server = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(ALICE) });
    for (const [at, nick] of ['alice', 'bob', 'carol'].entries()) server.enter(at + 1, at + 1, nick);
    server.submit(BOB, BOB, 2, [{ type: 'leave', room, text: 'bye' }]);
    server.submit(3, 3, 2, [{ type: 'add-webhook', nick: 'pager', room, renew: false, code: 'a'.repeat(32) }]);
    server.submit(ALICE, ALICE, 2, [command, say('line 1')]);
    const history = () => {
      const answer = answerTo(server, HISTORY);
      return (answer?.type === 'history' ? eventsOf(answer.runs) : []).map(({ text }) => text).join();
    };
    expect(history()).toContain(reason);
    server.submit(ALICE, ALICE, 4, [
      { type: 'make-guest', who: 'bob', until: 0 },
      { type: 'add-to-room', room, nick: 'bob' },
    ]);
    expect(history()).toMatch(/^,+bye,+(The webhook pager has stopped working\.,+)?line 1,*$/);
    expect(answerTo(server, searchRequest(reason))).toMatchObject({ runs: [] });
    server.submit(ALICE, ALICE, 6, [{ type: 'mute', who: 'bob', on: true, text: 'their own reason' }]);
    expect(history()).toContain('their own reason');
  },
);

test("no query returns messages past the retention limit, even if interleaved with other rooms' events", () => {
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

test("a room's member list is not cut to the page size for messages", () => {
  const server = withTwo({ pageEvents: 1 });
  const answer = answerTo(server, { type: 'query', id: 1, what: 'names', args: { room } });
  expect(answer).toMatchObject({ rows: [{ name: 'alice' }, { name: 'bob' }] });
});
