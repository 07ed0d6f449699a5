/** The bounds of inboxes and followed threads. */
import type { Command } from '../../src/chat/commands';
import { attentionIn, Inbox, MAX_INBOX } from '../../src/chat/features/inbox';
import { MAX_THREADS_OF_ONE, QUIET_MS, Threads } from '../../src/chat/features/threads';
import { FIRST_LIMITS } from '../../src/chat/limits';
import { COMMAND_BYTES } from '../../src/chat/work-budget';
import { resolveTexts } from '../../src/server/clients/resolve';
import { keyFor } from '../people';
import { ALICE, BOB, id, restored, say, World } from './world';

const EVE = id(0xe);

function post(world: World, session: string, text: string, target?: number) {
  const group = world.group(session, { ...say('lobby', text), target, inRoom: false } as Command);
  const resolved = resolveTexts(world.state, keyFor(session), group);
  return world.apply({ type: 'resolved', group, messages: [], erasedAt: 0, resolved });
}

test('a flood of mentions and threads displaces only itself', () => {
  const world = World.withTwo(FIRST_LIMITS);
  const { state } = world;
  world.open(EVE, 'eve');
  world.join(EVE, 'lobby');
  post(world, ALICE, '@bob');
  post(world, ALICE, '@bob', 1);
  for (let index = 2; index < 2 * MAX_INBOX; index += 1) post(world, EVE, '@bob', index);
  const threads = state.table(Threads).of(state.personNamed('bob')?.number ?? 0);
  const items = state.table(Inbox).rows();
  expect([items[0]?.index, items[1]?.index, threads[0]?.root]).toEqual([1, 2, 1]);
  expect([items.length <= MAX_INBOX, threads.length <= MAX_THREADS_OF_ONE]).toEqual([true, true]);
  expect(restored(state).fullDigest()).toBe(state.fullDigest());
});

test('a long thread displaces no mention', () => {
  const world = World.withTwo(FIRST_LIMITS);
  world.open(EVE, 'eve');
  world.join(EVE, 'lobby');
  for (let at = 0; at < 300; at += 1) post(world, ALICE, '@bob');
  post(world, BOB, 'well', 1);
  for (let at = 0; at < 300; at += 1) post(world, EVE, 'no', 1);
  const { mentions, replyMentions, replies } = attentionIn(world.state, keyFor(BOB), 'lobby');
  expect([mentions - replyMentions, replies]).toEqual([300, 300]);
});

test('a quiet thread leaves the state, unless it has unread replies', () => {
  const world = World.withTwo(FIRST_LIMITS);
  for (const target of [undefined, undefined, 1, 2]) post(world, ALICE, '@bob', target);
  world.does(BOB, { type: 'read-thread', room: 'lobby', root: 1, index: 3 });
  world.sweep(QUIET_MS + 1);
  expect(world.state.table(Threads).rows()).toMatchObject([{ root: 2 }]);
});

test('@channel in a room of 2,000 costs less than one command may', () => {
  const world = World.withTwo(FIRST_LIMITS);
  for (let at = 0; at < 2000; at += 1)
    world.apply(
      world.opening(id(0x1000 + at), `n${at}`),
      world.group(id(0x1000 + at), { type: 'join', room: 'lobby' }),
    );
  const { work } = post(world, ALICE, '@channel');
  expect([work.total < COMMAND_BYTES, work.fanOut.size]).toEqual([true, 0]);
  expect(attentionIn(world.state, keyFor(id(0x1000 + 1999)), 'lobby').mentions).toBe(1);
});
