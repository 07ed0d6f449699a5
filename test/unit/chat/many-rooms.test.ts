/** Tests that idle rooms use little memory and processing time. */

import { MAX_UNPACKED_ROOMS } from '../../../src/chat/machine';
import { unpackMarks } from '../../../src/chat/state/retention';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { ALICE, BOB, say, World } from './world';

function addRooms(world: World): void {
  for (let at = 0; at < MAX_UNPACKED_ROOMS; at += 1) world.join(at % 2 ? ALICE : BOB, `r${at}`);
}

test('the retention checkpoints of an idle room are packed into a string to save memory, and unpack to the same values', () => {
  const world = World.withTwo(FIRST_LIMITS);
  const marks = () => world.state.roomsByKey.get('lobby')?.marks ?? [];
  world.timeMs += 1;
  world.does(ALICE, say('lobby', 'one'), say('lobby', 'another'));
  const before = marks();
  addRooms(world);
  expect([typeof before, typeof marks()]).toEqual(['object', 'string']);
  world.timeMs += 1;
  world.does(ALICE, say('lobby', 'more'));
  expect(unpackMarks(marks()).slice(0, -1)).toEqual(before);
});

test('the work of processing new events does not include a scan of idle rooms', () => {
  const world = World.withTwo(FIRST_LIMITS);
  addRooms(world);
  const { position, roomsByKey } = world.state;
  const activeAfter = (after: number) => {
    const { rooms, scanned } = world.state.roomsActiveAfter(after);
    return [scanned, ...rooms.map(({ key }) => key)];
  };
  expect(activeAfter(position)).toEqual([roomsByKey.size]);
  world.does(ALICE, say('r1', 'hi'), { type: 'join', room: 'new' });
  expect(activeAfter(position)).toEqual([2, 'r1', 'new']);
  expect(activeAfter(position + 1)).toEqual([2, 'new']);
  expect(activeAfter(position)).toEqual([roomsByKey.size, 'r1', 'new']);
});
