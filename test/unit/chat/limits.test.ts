/** The limits in the log apply on every server, whatever its configuration says. */

import { toGroupCommands } from '../../../src/chat/api/commands';
import { ChatMachine } from '../../../src/chat/machine';
import type { Chunk } from '../../../src/chat/snapshot';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { fullDigest } from './full-digest';
import { ALICE, fromChunks, LIMITS, say, verdicts, World } from './world';

function restored(state: ChatMachine): ChatMachine {
  const walk = state.beginSnapshot();
  const chunks: Chunk[] = [];
  for (let chunk = walk.next(9); chunk !== undefined; chunk = walk.next(9)) chunks.push(chunk);
  return fromChunks(chunks);
}

test('a new log has the default limits until a log entry sets other limits, which apply from the following entry on', () => {
  expect(new ChatMachine().limits).toEqual(FIRST_LIMITS);
  const world = World.withTwo();
  const long = say('lobby', 'x'.repeat(LIMITS.textBytes));
  const shorter = { ...LIMITS, textBytes: LIMITS.textBytes - 1 };
  const both = world.apply(
    { type: 'group', session: ALICE, firstSeq: 2, settled: 0, commands: toGroupCommands([long]) },
    { type: 'limits', limits: shorter },
    { type: 'group', session: ALICE, firstSeq: 3, settled: 0, commands: toGroupCommands([long]) },
  );
  expect(verdicts(both)).toEqual(['ok', 'text-too-long']);
});

test('a log entry that sets limits is ignored until the log has been initialized with an ID', () => {
  const state = new ChatMachine();
  state.apply(0, { time: 1, monotonicTime: 1, entries: [{ type: 'limits', limits: LIMITS }] });
  expect(state.limits).toEqual(FIRST_LIMITS);
});

test('the limits survive a snapshot', () => {
  const world = World.withTwo({ textBytes: 77 });
  const again = restored(world.state);
  expect(again.limits).toEqual({ ...LIMITS, textBytes: 77 });
  expect(fullDigest(again)).toBe(fullDigest(world.state));
});

test('states with different limits have different digests', () => {
  const one = World.withTwo();
  const other = World.withTwo();
  one.apply({ type: 'limits', limits: { ...LIMITS, rooms: LIMITS.rooms + 1 } });
  other.apply({ type: 'limits', limits: LIMITS });
  expect(one.state.digest()).not.toBe(other.state.digest());
  expect(fullDigest(one.state)).not.toBe(fullDigest(other.state));
});
