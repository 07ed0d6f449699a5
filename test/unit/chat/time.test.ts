/** The log has two clocks: the wall clock gives messages their timestamps, and the monotonic clock measures durations. */
import { ALICE, BOB, id, say, told, World } from './world';

const DAY_MS = 24 * 3_600_000;

/** Creates a chat whose lobby has a retention limit of 30 days and one message. */
function settled(): World {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, { type: 'retain', room: 'lobby', ageMs: 30 * DAY_MS, confirmed: true });
  world.say(BOB, 'lobby', 'bring the keys');
  return world;
}

test.each([60, -60])('clocks that jump %d days change only the dates of messages', (days) => {
  const world = settled();
  world.jumpMs = 100 * DAY_MS;
  expect(told(world.sweep(400))).toEqual([]);
  world.jumpMs += days * DAY_MS;
  expect(told(world.sweep(400))).toEqual([]);
  expect(world.state.floorOf('lobby')).toBe(0);
  world.timeMs += 5000;
  const { events } = world.say(BOB, 'lobby', 'later');
  expect(events.map(({ time }) => time)).toEqual([world.timeMs + world.jumpMs]);
  world.does(BOB, { type: 'close' });
  world.sweep(0);
  world.jumpMs = 0;
  world.sweep(0);
  expect(world.open(id(0xc), 'bob').opened[0]?.refusal?.code).toBe('nick-in-use');
});

test('message timestamps are correct again as soon as wrong server clocks are corrected', () => {
  const world = World.withTwo();
  const timeOf = () => world.does(ALICE, say('lobby', 'x')).events[0]?.time;
  world.timeMs = 10_000;
  world.jumpMs = 60 * DAY_MS;
  expect(timeOf()).toBe(60 * DAY_MS + 10_000);
  world.jumpMs = 0;
  expect(timeOf()).toBe(10_000);
  world.timeMs += 500;
  expect(timeOf()).toBe(10_500);
});

test("message timestamps do not go backward when a new leader's clock is slightly behind", () => {
  const world = World.withTwo();
  world.timeMs = 10_000;
  world.say(ALICE, 'lobby', 'one');
  world.jumpMs = -300;
  expect(world.say(ALICE, 'lobby', 'two').events[0]?.time).toBe(10_000);
});
