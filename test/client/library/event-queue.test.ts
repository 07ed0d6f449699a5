/** The events that wait for a program. */
import type { ChatEvent } from '../../../src/client/library';
import { EventQueue, MAX_UNREAD_BYTES } from '../../../src/client/library/event-queue';

test('long texts fill a queue before many events do', async () => {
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
