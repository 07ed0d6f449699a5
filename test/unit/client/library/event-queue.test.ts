/** The queue of events that a user of the library has not read yet. */
import type { ChatEvent } from '../../../../src/client/library';
import { EventQueue, MAX_UNREAD_BYTES } from '../../../../src/client/library/event-queue';

test('a few large events fill the event queue by their size, and reading them frees the capacity', async () => {
  const queue = new EventQueue();
  const event = { text: 'x'.repeat(MAX_UNREAD_BYTES / 64) } as ChatEvent;
  queue.requeue([event]);
  for (let count = 0; count < 64; count += 1) queue.add(event);
  const room = queue.untilCapacity();
  expect([queue.fill > 1, room]).toEqual([true, expect.any(Promise)]);
  while (queue.shift());
  await room;
  expect(queue.fill).toBe(0);
});
