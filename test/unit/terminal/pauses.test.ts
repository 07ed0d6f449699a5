/** The window yields to the event loop, so that a flood of events cannot block the keyboard. */
import { Pauses } from '../../../src/terminal/window';

test('after handling events for 8 ms, the terminal client yields to the event loop', async () => {
  let nowMs = 1000;
  const pauses = new Pauses(() => nowMs);
  await pauses.next();
  nowMs += 7;
  expect(pauses.next()).toBeUndefined();
  nowMs += 1;
  const waiting = pauses.next();
  expect(waiting).toBeDefined();
  await waiting;
  expect(pauses.next()).toBeUndefined();
});

test('timers run during an endless flood of events', async () => {
  const pauses = new Pauses(() => performance.now());
  let ticks = 0;
  const timer = setInterval(() => {
    ticks += 1;
  }, 1);
  while (ticks < 3) {
    await pauses.next();
    // Behaves like a socket whose next message is already buffered.
    await Promise.resolve();
  }
  clearInterval(timer);
});
