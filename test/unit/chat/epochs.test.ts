/** Clients that reconnect to a log that was rolled back to an older copy and has the same log ID. */

import type { ChatMachine } from '../../../src/chat/machine';
import { ALICE, BOB, fromChunks, say, World } from './world';

/** Returns the log position and epoch that a client remembers after it has seen the whole log. */
function seenIn({ state }: World) {
  const { position, epochs, sessions } = state;
  return { position, epoch: epochs.at(position), settled: sessions.get(ALICE)?.lastSeq ?? 0 };
}

/** Simulates a restart of all servers with this state, which may be an older copy, and reopens Bob's session on them. */
function restarted(world: World, state: ChatMachine): World {
  const next = Object.assign(new World(), { state, round: world.round, timeMs: world.timeMs });
  next.open(BOB, 'bob', { resume: true, assignment: 'process2-1' });
  return next;
}

function copyOf({ state }: World): ChatMachine {
  const chunks: unknown[] = [];
  const walk = state.beginSnapshot();
  for (let chunk = walk.next(99); chunk !== undefined; chunk = walk.next(99)) chunks.push(chunk);
  return fromChunks(chunks);
}

const comeBack = (world: World, seen: ReturnType<typeof seenIn>) =>
  world.open(ALICE, 'alice', { resume: true, assignment: 'process2-2', ...seen });

test('a client resumes its session after all servers have restarted', () => {
  const world = World.withTwo();
  const seen = seenIn(world);
  const next = restarted(world, world.state);
  next.does(BOB, say('lobby', 'one'));
  expect(comeBack(next, seen).opened[0]?.refusal).toBeUndefined();
});

test.each([
  ["ends before the client's position", 0],
  ["has since grown past the client's position", 9],
])('a rollback to a log that %s ends the session with `log-rolled-back`', (_, messages) => {
  const world = World.withTwo();
  const copy = copyOf(world);
  for (const text of ['one', 'two', 'three']) world.does(BOB, say('lobby', text));
  const seen = seenIn(world);
  const next = restarted(world, copy);
  for (let index = 0; index < messages; index += 1) next.say(BOB, 'lobby', 'after it');
  const refused = comeBack(next, seen);
  expect(refused.opened[0]?.refusal?.code).toBe('log-rolled-back');
  expect(refused.closed.map(({ session, refusal }) => [session, refusal.code])).toEqual([[ALICE, 'log-rolled-back']]);
  expect(next.state.sessions.get(ALICE)).toBeUndefined();
});

test('a rollback that loses only commands without events, such as read markers, also ends the session', () => {
  const world = World.withTwo();
  const copy = copyOf(world);
  world.does(ALICE, { type: 'read', room: 'lobby', index: 0 });
  const seen = seenIn(world);
  expect(seen.position).toBe(copy.position);
  expect(comeBack(restarted(world, copy), seen).opened[0]?.refusal?.code).toBe('log-rolled-back');
});

test('a client resumes after a rollback if it saw none of the lost events', () => {
  const world = World.withTwo();
  const copy = copyOf(world);
  const seen = seenIn(world);
  world.does(BOB, say('lobby', 'one'));
  expect(comeBack(restarted(world, copy), seen).opened[0]?.refusal).toBeUndefined();
});

test('a client can resume its session if the log epoch that it last saw is unknown or no longer stored', () => {
  const world = World.withTwo();
  const seen = seenIn(world);
  for (let start = 0; start < 300; start += 1)
    world.open(BOB, 'bob', { resume: true, assignment: `${start}`.padEnd(9) });
  expect(world.state.epochs.list).toHaveLength(256);
  for (const epoch of ['', seen.epoch]) expect(comeBack(world, { ...seen, epoch }).opened[0]?.refusal).toBeUndefined();
});

test("a resume request with a wrong log position does not end the session if it comes with another device's key", () => {
  const world = World.withTwo();
  const refused = world.open(ALICE, 'alice', { resume: true, key: 'k'.repeat(43), position: 999 });
  expect(refused.opened[0]?.refusal?.code).toBe('log-rolled-back');
  expect(world.state.sessions.get(ALICE)).toBeDefined();
});
