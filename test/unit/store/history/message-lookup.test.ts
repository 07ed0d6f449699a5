/** Tests finding a room's messages by time, position or index, both in memory and in segments. */
import fc from 'fast-check';
import { ALL_MESSAGE_KINDS } from '../../../../src/chat/api/event-kinds';
import type { ChatEvent } from '../../../../src/chat/values/events';
import { firstMessage, positionOf, type RoomSpan } from '../../../../src/store/history/message-lookup';
import { eventsFrom, happenings } from './events';
import { filled, forget } from './store';

const ROOM = 'lobby';

function spanOf(events: readonly ChatEvent[], floorAt: number): RoomSpan {
  const own = events.filter(({ room }) => room === ROOM);
  const floor = own.filter(({ position }) => position <= floorAt).at(-1) ?? { index: 0, position: 0 };
  return { room: ROOM, messages: own.at(-1)?.index ?? 0, floor };
}

const shape = fc.record({
  every: fc.integer({ min: 1, max: 200 }),
  late: fc.nat(3),
  floorAt: fc.oneof(fc.constant(0), fc.nat(300)),
});

test('looking up a message by time, position or index gives the same result as a linear scan', async () => {
  await fc.assert(
    fc.property(happenings, shape, (all, { floorAt, ...filling }) => {
      const events = eventsFrom(all.map((one) => ({ ...one, room: one.room % 2 })));
      const span = spanOf(events, floorAt);
      const { store, history } = filled(events, filling);
      forget(history, store, ROOM, span.floor);
      const messages = events.filter(({ room, kind }) => room === ROOM && ALL_MESSAGE_KINDS.has(kind));
      const kept = messages.filter(({ index }) => index > span.floor.index);
      const first = (isReached: (message: Pick<ChatEvent, 'position' | 'time'>) => boolean) =>
        store.run(firstMessage(span, history, isReached));
      for (const at of [0, 1000, 1010, 1020, 5000]) {
        expect(first(({ time }) => time >= at)).toBe(kept.find(({ time }) => time >= at)?.index ?? span.messages + 1);
      }
      for (const message of kept) {
        expect(store.run(positionOf(span, history, message.index))).toBe(message.position);
        expect(first(({ position }) => position >= message.position)).toBe(message.index);
      }
    }),
    { numRuns: 30 },
  );
});

test("message lookups in a room whose history has completely expired are answered from the room's state, without reading a segment", () => {
  const events = eventsFrom(Array.from({ length: 50 }, () => ({ room: 0, kind: 0, text: 'x' })));
  const span = spanOf(events, 50);
  const { store, history } = filled(events, { every: 10, late: 0 });
  forget(history, store, ROOM, span.floor);
  expect(history.segments).toEqual([]);
  expect(store.run(positionOf(span, history, 50))).toBe(50);
  expect(store.run(positionOf(span, history, 49))).toBeUndefined();
  expect(store.run(firstMessage(span, history, () => true))).toBe(51);
});

test('a lookup among 20,000 messages takes fewer than 15 reads', () => {
  const events = eventsFrom(Array.from({ length: 20_000 }, () => ({ room: 0, kind: 0, text: 'x' })));
  const { store, history } = filled(events, { every: 500, late: 0 });
  const span = spanOf(events, 0);
  const before = store.reads;
  expect(store.run(firstMessage(span, history, ({ position }) => position >= 4321))).toBe(4321);
  expect(store.reads - before).toBeLessThan(15);
  expect(store.run(positionOf(span, history, 4321))).toBe(4321);
});
