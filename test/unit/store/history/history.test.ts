import fc from 'fast-check';
import { type ChatEvent, runOf } from '../../../../src/chat/values/events';
import { History } from '../../../../src/store/history/history';
import { eventAt, type Interval, lastMessages, readMissed, readPage } from '../../../../src/store/history/reading';
import { type Events, writeSegment } from '../../../../src/store/history/segment';
import { eventsFrom, eventsIn, happenings, ROOMS, runsFrom } from './events';
import { filled, Store } from './store';

const shape = fc.record({
  happenings,
  every: fc.oneof(fc.integer({ min: 1, max: 80 }), fc.integer({ min: 80, max: 1000 })),
  late: fc.nat(3),
});

test('a history page is the same however its messages are split between memory and segment files', async () => {
  const query = fc.record({
    room: fc.nat(ROOMS.length - 1),
    before: fc.oneof(fc.integer({ min: 1, max: 120 }), fc.constantFrom(2 ** 53 - 1, Number.POSITIVE_INFINITY)),
    limit: fc.integer({ min: 1, max: 40 }),
    floor: fc.oneof(fc.constant(0), fc.nat(300)),
  });
  await fc.assert(
    fc.property(shape, query, ({ happenings: all, ...filling }, { room: at, ...requested }) => {
      const events = eventsFrom(all);
      const { history, store } = filled(events, filling);
      const wanted = { room: ROOMS[at] as string, ...requested };
      const ofRoom = events.filter(({ room }) => room === wanted.room);
      expect(eventsIn(store.run(readPage(history, wanted)))).toEqual(eventsIn(lastMessages(ofRoom.map(runOf), wanted)));
    }),
    { numRuns: 50 },
  );
});

test('`lastMessages` returns the requested messages and the events between them, except pruned ones', () => {
  const kinds = [0, 3, 0, 0, 3, 0];
  const events = eventsFrom(kinds.map((kind) => ({ room: 0, kind, text: '' })));
  const positions = (before: number, limit: number, floor = 0) => {
    const page = lastMessages(events.map(runOf), { room: 'lobby', before, limit, floor });
    const { events: found, more } = eventsIn(page);
    return [found.map(({ position }) => position), more];
  };
  expect(positions(Number.POSITIVE_INFINITY, 2)).toEqual([[4, 5, 6], true]);
  expect(positions(4, 2)).toEqual([[3, 4, 5], true]);
  expect(positions(2, 5)).toEqual([[1, 2], false]);
  expect(positions(Number.POSITIVE_INFINITY, 9, 3)).toEqual([[4, 5, 6], false]);
  expect(positions(1, 9)).toEqual([[], false]);
});

test("a session's missed events are paged in order, without duplicates or gaps", async () => {
  const intervals = fc.uniqueArray(
    fc.record({ room: fc.nat(ROOMS.length - 1), from: fc.nat(200), length: fc.nat(300) }),
    { selector: ({ room }) => room, maxLength: ROOMS.length },
  );
  await fc.assert(
    fc.property(
      shape,
      intervals,
      fc.nat(200),
      fc.integer({ min: 1, max: 50 }),
      fc.constantFrom(1, 2000, 1_000_000),
      ({ happenings: all, ...filling }, rooms, after, limit, bytes) => {
        const events = eventsFrom(all);
        const { history, store } = filled(events, filling);
        const wanted: Interval[] = rooms.map(({ room, from, length }) => ({
          room: ROOMS[room] as string,
          from,
          to: from + length,
        }));
        const wants = ({ room, position }: Pick<ChatEvent, 'room' | 'position'>) =>
          wanted.some((one) => one.room === room && position >= one.from && position <= one.to);
        const seen: ChatEvent[] = [];
        let through = Math.min(after, events.length);
        while (through < events.length) {
          const page = store.run(readMissed(history, wanted, through, { events: limit, bytes }));
          expect(page.through).toBeGreaterThan(through);
          expect(page.events.length).toBeLessThanOrEqual(limit);
          seen.push(...page.events);
          through = page.through;
        }
        expect(seen).toEqual(events.filter((event) => event.position > after && wants(event)));
      },
    ),
    { numRuns: 40 },
  );
});

test("`eventAt` finds a room's event by position in memory or segments, and never another room's", async () => {
  const requested = fc.array(fc.nat(), { minLength: 3, maxLength: 8 });
  await fc.assert(
    fc.property(shape, requested, ({ happenings: all, ...filling }, places) => {
      const events = eventsFrom(all);
      const { history, store } = filled(events, filling);
      for (const room of ROOMS) {
        for (const place of places) {
          const position = 1 + (place % (events.length + 1));
          const wanted = events.find((event) => event.position === position && event.room === room);
          expect(store.run(eventAt(history, room, position))).toEqual(wanted);
        }
      }
    }),
    { numRuns: 50 },
  );
});

test('events stay readable while they wait to be written to a segment, and segments can only be stored in order', () => {
  const events = eventsFrom(Array.from({ length: 30 }, (_, at) => ({ room: 0, kind: 0, text: `${at}` })));
  const history = new History([], 0);
  const store = new Store();
  const query = { room: 'lobby', before: 31, limit: 30, floor: 0 };
  const page = () => eventsIn(store.run(readPage(history, query))).events;
  history.append(runsFrom(events.slice(0, 10)));
  const first = history.takeSegment() as Events;
  expect(history.takeSegment()).toBeUndefined();
  history.append(runsFrom(events.slice(10, 20)));
  const second = history.takeSegment() as Events;
  history.append(runsFrom(events.slice(20)));
  expect(page()).toEqual(events);
  const one = store.run(writeSegment(first));
  const other = store.run(writeSegment(second));
  expect(() => history.onKept(other)).toThrow('must be stored in order');
  history.onKept(one);
  expect(page()).toEqual(events);
  history.onKept(other);
  expect(page()).toEqual(events);
  expect(history.segments.map(({ after, through }) => [after, through])).toEqual([
    [0, 10],
    [10, 20],
  ]);
});

test('a page far back in a long history takes at most three reads', () => {
  const events = eventsFrom(Array.from({ length: 20_000 }, () => ({ room: 0, kind: 0, text: 'x' })));
  const { history, store } = filled(events, { every: 500, late: 0 });
  const before = store.reads;
  const page = store.run(readPage(history, { room: 'lobby', before: 5000, limit: 100, floor: 0 }));
  expect(eventsIn(page).events.map(({ index }) => index)).toEqual(Array.from({ length: 100 }, (_, at) => 4900 + at));
  expect(store.reads - before).toBeLessThanOrEqual(3);
});
