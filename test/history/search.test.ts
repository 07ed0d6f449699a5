import fc from 'fast-check';
import type { ChatEvent } from '../../src/chat/events';
import type { History } from '../../src/history/history';
import { type Found, searchRoom } from '../../src/history/search';
import { eventsFrom, happenings } from './events';
import { filled, type Store } from './store';

const NEEDLE = 'a';

function isFound({ room, kind, text, position, index }: ChatEvent, before: number, floor: number): boolean {
  const isLine = kind === 'message' || kind === 'action';
  return room === 'lobby' && isLine && text.toLowerCase().includes(NEEDLE) && index < before && position > floor;
}

/** Asks until all of the room has been searched. */
function searchAll(history: History, store: Store, asked: { before: number; limit: number; floor: number }): Found[] {
  const answers: Found[] = [];
  for (let before = asked.before; before > 0; before = answers.at(-1)?.before ?? 0) {
    const found = store.run(searchRoom(history, { ...asked, room: 'lobby', text: NEEDLE.toUpperCase(), before }));
    expect(found.before).toBeLessThan(before);
    expect(found.events.length).toBeLessThanOrEqual(asked.limit);
    answers.push(found);
  }
  return answers;
}

test('a search finds what is there, once, from the last line to the first, wherever it lies', () => {
  const filling = fc.record({
    every: fc.integer({ min: 1, max: 200 }),
    late: fc.nat(3),
  });
  const asked = fc.record({
    before: fc.oneof(fc.constant(Number.POSITIVE_INFINITY), fc.integer({ min: 1, max: 200 })),
    limit: fc.integer({ min: 1, max: 20 }),
    floor: fc.oneof(fc.constant(0), fc.nat(300)),
    floorLine: fc.oneof(fc.constant(0), fc.nat(40)),
  });
  fc.assert(
    fc.property(happenings, filling, asked, (all, shape, query) => {
      const events = eventsFrom(all.map((one) => ({ ...one, room: one.room % 2 })));
      const { history, store } = filled(events, shape);
      const found = searchAll(history, store, query).flatMap(({ events: some }) => some.toReversed());
      const kept = events.filter(({ index }) => index > query.floorLine);
      expect(found).toEqual(kept.filter((event) => isFound(event, query.before, query.floor)).toReversed());
    }),
    { numRuns: 50 },
  );
});

test.each([30_000, 30_001])('one answer looks at a bounded part of a large room, with a boundary at %d', (every) => {
  const events = eventsFrom(
    Array.from({ length: 30_000 }, (_, at) => ({ room: 0, kind: 0, text: at === 5 ? 'needle in A haystack' : 'x' })),
  );
  const { history, store } = filled(events, { every, late: 0 });
  const answers: Found[] = [];
  for (let before = Number.POSITIVE_INFINITY; before > 0; before = answers.at(-1)?.before ?? 0) {
    answers.push(store.run(searchRoom(history, { room: 'lobby', text: 'Needle in a', before, limit: 1, floor: 0 })));
  }
  expect(answers.flatMap((answer) => answer.events).map(({ index }) => index)).toEqual([6]);
  expect(answers.length).toBeGreaterThan(2);
  expect(answers.length).toBeLessThan(10);
});
