/** Tests the limits on the size of inboxes and on followed threads. */

import type { Command } from '../../../src/chat/api/commands';
import { attentionIn, Inbox, MAX_INBOX, Settled, setRecipients } from '../../../src/chat/features/notifications/inbox';
import {
  MAX_THREADS_OF_ONE,
  QUIET_MS,
  ThreadReaders,
  Threads,
  threadsOf,
} from '../../../src/chat/features/notifications/threads';
import { COMMAND_BYTES } from '../../../src/chat/rules/work-budget';
import { ReplacedText } from '../../../src/chat/state/erasure';
import type { Person } from '../../../src/chat/state/people';
import type { TableDeclaration } from '../../../src/chat/state/table';
import { asPerson } from '../../../src/chat/values/actor';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { fromRow, toRow } from '../../../src/lib/schema';
import { encodeEntry } from '../../../src/protocol/wire/batch';
import { pack, unpack } from '../../../src/protocol/wire/msgpack';
import { entriesOf, resolveTexts } from '../../../src/server/clients/resolve';
import { keyFor } from '../../support/people';
import { fullDigest } from './full-digest';
import { ALICE, BOB, id, restored, say, World } from './world';

const EVE = id(0xe);

function post(world: World, session: string, text: string, target?: number) {
  const group = world.group(session, { ...say('lobby', text), target, inRoom: false } as Command);
  const resolved = resolveTexts(world.state, asPerson(keyFor(session)), group);
  return world.apply({ type: 'resolved', group, messages: [], erasedAt: 0, resolved });
}

test("one sender's flood of mentions and threads does not evict inbox items from other senders", () => {
  const world = World.withTwo(FIRST_LIMITS);
  const { state } = world;
  world.open(EVE, 'eve');
  world.join(EVE, 'lobby');
  post(world, ALICE, '@bob');
  post(world, ALICE, '@bob', 1);
  for (let index = 2; index < 2 * MAX_INBOX; index += 1) post(world, EVE, '@bob', index);
  const threads = threadsOf(state, state.personNamed('bob')?.number ?? 0);
  const items = state.table(Inbox).rows();
  expect([items[0]?.index, items[1]?.index, threads[0]?.root]).toEqual([1, 2, 1]);
  expect([items.length <= MAX_INBOX, threads.length <= MAX_THREADS_OF_ONE]).toEqual([true, true]);
  expect(fullDigest(restored(state))).toBe(fullDigest(state));
});

test('inbox and thread updates create new row objects instead of mutating the old ones', () => {
  const item = { room: 'lobby', index: 1, position: 1, author: 1, root: 0, addressed: [] };
  const flags = { isOfBot: false, hasMentions: true, threadOnly: false };
  const steps: ((world: World, both: number[]) => unknown)[] = [
    (world) => [undefined, 1, 1, 1].map((target) => post(world, ALICE, '@bob', target)),
    ({ state }, both) => setRecipients(state, { ...item, ...flags, to: both, late: both }),
    (world) => world.does(BOB, { type: 'read', room: 'lobby', index: 1 }),
    (world) => world.does(BOB, { type: 'read-thread', room: 'lobby', root: 1, index: 2 }),
    ({ state }) => state.trigger('messageDeleted', { room: 'lobby', index: 3 }),
    (world) => world.does(BOB, { type: 'leave', room: 'lobby', text: '' }),
  ];
  const world = World.withTwo(FIRST_LIMITS);
  const both = Array.from(world.state.people.values(), ({ number }) => number);
  const rows = () => [Inbox, Threads, ThreadReaders].map((one: TableDeclaration) => world.state.table(one).rows());
  const changes = steps.map((step) => {
    const before = rows();
    step(world, both);
    return rows()
      .map((list) => list.some((row) => !before.flat().includes(row)))
      .map(Number)
      .join('');
  });
  expect(changes).toEqual(['111', '100', '100', '011', '010', '100']);
  expect(rows()).toMatchObject([
    [{ to: [both[0]], late: [both[0]] }],
    [{ replies: [{ index: 4 }] }],
    [{ person: both[0] }],
  ]);
});

test('hundreds of replies in a thread evict no mention from the inbox', () => {
  const world = World.withTwo(FIRST_LIMITS);
  world.open(EVE, 'eve');
  world.join(EVE, 'lobby');
  for (let at = 0; at < 300; at += 1) post(world, ALICE, '@bob');
  post(world, BOB, 'well', 1);
  for (let at = 0; at < 300; at += 1) post(world, EVE, 'no', 1);
  const { mentions, replies } = attentionIn(world.state, world.state.people.get(keyFor(BOB)) as Person, 'lobby');
  // Bob's reply has marked the first of the 300 mentions as handled.
  expect([mentions.length, replies]).toEqual([299, 300]);
});

test('an inactive thread is dropped from the state, unless it has unread replies', () => {
  const world = World.withTwo(FIRST_LIMITS);
  for (const target of [undefined, undefined, 1, 2]) post(world, ALICE, '@bob', target);
  world.does(BOB, { type: 'read-thread', room: 'lobby', root: 1, index: 3 });
  world.sweep(QUIET_MS + 1);
  expect(world.state.table(Threads).rows()).toMatchObject([{ root: 2 }]);
});

test('@channel in a room of 2,000 stays within the work budget of one command', () => {
  const world = World.withTwo(FIRST_LIMITS);
  for (let at = 0; at < 2000; at += 1)
    world.apply(
      world.opening(id(0x1000 + at), `n${at}`),
      world.group(id(0x1000 + at), { type: 'join', room: 'lobby' }),
    );
  const { work } = post(world, ALICE, '@channel');
  expect([work.total < COMMAND_BYTES, work.fanOut.size]).toEqual([true, 0]);
  expect(
    attentionIn(world.state, world.state.people.get(keyFor(id(0x1000 + 1999))) as Person, 'lobby').mentions.length,
  ).toBe(1);
});

test('a snapshot can store an edit that notifies thousands of people', () => {
  const details = JSON.stringify({ notified: { added: Array(5000).fill(1_800_000_000_000) } });
  const edit = { room: 'lobby', index: 1, position: 1, latest: 2, by: 1, text: '@here', details };
  const read = unpack(pack(toRow(ReplacedText, edit)), (row) => fromRow(ReplacedText, row, 'edit'), {
    bytes: 1e6,
    values: 100,
  });
  expect(read).toEqual(edit);
});

test('when a group of commands is split into log entries, a long room name is not stored again for each message', () => {
  const world = World.withTwo(FIRST_LIMITS);
  const group = world.group(ALICE, ...Array(128).fill(say('x'.repeat(60_000), '@bob '.repeat(40))));
  const entries = entriesOf({
    group,
    plans: [],
    messages: [],
    erasedAt: 0,
    resolved: resolveTexts(world.state, asPerson(keyFor(ALICE)), group),
  });
  expect(entries.map((entry) => encodeEntry(entry).length < 80_000)).toEqual([true, true, true, true]);
});

test('deleting a message does not scan the replies of other threads', () => {
  const { state } = World.withTwo(FIRST_LIMITS);
  const look = jest.fn((at: number) => 2 + 2 * at);
  const replies = Array.from({ length: 1000 }, (_, at) => ({
    author: 1,
    get index() {
      return look(at);
    },
  }));
  state.table(Threads).restore([{ room: 'lobby', root: 1, time: 0, replies }]);
  state.trigger('messageDeleted', { room: 'lobby', index: 501 });
  expect(look.mock.calls.length).toBeLessThan(20);
});

test('no unread thread replies are tracked for a bot that never reads them', () => {
  const world = World.withTwo(FIRST_LIMITS);
  world.state.updatePerson(world.state.editPerson(keyFor(BOB)), { role: 'bot' });
  for (const target of [undefined, 1, 1]) post(world, ALICE, '@bob', target);
  expect(world.state.table(Threads).rows()).toMatchObject([{ replies: [] }]);
});

test("a sender cannot detect another person's notification keyword from how the server splits a batch of messages", () => {
  const world = World.withTwo(FIRST_LIMITS);
  world.does(BOB, { type: 'keyword', text: 'merger', on: true });
  const resolvedOf = (word: string) => {
    const group = world.group(ALICE, say('lobby', word), say('lobby', 'text'));
    const resolved = resolveTexts(world.state, asPerson(keyFor(ALICE)), group);
    return resolved.map(({ seq }) => seq - group.firstSeq);
  };
  expect(resolvedOf('lunch')).toEqual(resolvedOf('merger'));
});

test('a message that mentions 70 people counts once for each, even after one of them leaves the room', () => {
  const world = World.withTwo(FIRST_LIMITS);
  const sessions = Array.from({ length: 70 }, (_, at) => id(0x1000 + at));
  for (const [at, session] of sessions.entries())
    world.apply(world.opening(session, `n${at}`), world.group(session, { type: 'join', room: 'lobby' }));
  const mentions = () =>
    sessions.map(
      (session) => attentionIn(world.state, world.state.people.get(keyFor(session)) as Person, 'lobby').mentions.length,
    );
  post(world, ALICE, `@channel ${sessions.map((_, at) => `@n${at}`).join(' ')}`);
  world.does(id(0x1000), { type: 'leave', room: 'lobby', text: '' });
  expect(mentions()).toEqual([0, ...Array(69).fill(1)]);
  world.state.trigger('messageDeleted', { room: 'lobby', index: 1 });
  expect(mentions()).toEqual(Array(70).fill(0));
});

test("a reply marks the mentions in its thread as handled in log order, even if the inbox's index lists them in another order", () => {
  const world = World.withTwo(FIRST_LIMITS);
  post(world, ALICE, 'plan');
  for (const text of ['@bob one', '@bob two']) post(world, ALICE, text, 1);
  const inbox = world.state.table(Inbox);
  // Changing the row's recipients and changing them back moves the older mention to the end of Bob's inbox index. A server that has
  // restarted since would have the index in log order, so the result must not depend on the order of the index.
  for (const row of inbox.rows().slice(0, 1)) {
    inbox.put({ ...row, to: [98, ...row.to, 99] });
    inbox.put(row);
  }
  post(world, BOB, 'done', 1);
  expect(world.state.table(Settled).rows()).toMatchObject([{ index: 2 }, { index: 3 }]);
});
