import { NO_ORIGIN } from '../../../../src/client/session/events';
import { Outstanding } from '../../../../src/client/session/outstanding';

test('a session keeps none of its commands in memory once all are confirmed, and numbers the next one after them', () => {
  const outstanding = new Outstanding();
  const add = (text: string) => outstanding.add({ type: 'say', room: 'lobby', text, kind: 'message' }, NO_ORIGIN);
  for (const text of ['one', 'two']) add(text);
  outstanding.everSent = 2;
  for (const seq of [2, 1]) outstanding.settle(seq, 1);
  expect(outstanding).toHaveProperty('commands', []);
  expect([outstanding.settledThrough, add('three')]).toEqual([2, 3]);
});
