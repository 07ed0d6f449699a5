/** Tests what decoding a history block is charged. */
import { runOf } from '../../../../src/chat/values/events';
import { measureSteps } from '../../../../src/lib/steps';
import { blocksOfRuns, runsOf } from '../../../../src/store/history/block';
import { eventsFrom } from './events';

/** The steps of decoding `count` messages of one room, with `gap` events of other rooms after each. */
function stepsOf(count: number, gap: number): number {
  const events = eventsFrom(Array.from({ length: count }, () => ({ room: 0, kind: 0, text: 'hello' })));
  const blocks = blocksOfRuns(events.map((event, at) => runOf({ ...event, position: 1 + at * (gap + 1) })));
  return measureSteps(() => blocks.flatMap(runsOf))[1];
}

test('decoding a block is charged for its own events, and not for the events of other rooms between them', () => {
  expect(stepsOf(50, 20_000)).toBe(stepsOf(50, 0));
  expect(stepsOf(100, 0)).toBe(2 * stepsOf(50, 0));
  expect(stepsOf(50, 0)).toBeGreaterThan(50);
});
