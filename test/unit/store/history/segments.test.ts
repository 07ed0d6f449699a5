/** Tests that history segments are identical on every server despite restarts, and that pruning deletes no retained event. */
import fc from 'fast-check';
import type { Floor } from '../../../../src/chat/state/erasure';
import { type ChatEvent, runOf } from '../../../../src/chat/values/events';
import { blocksIn, runsOf } from '../../../../src/store/history/block';
import { HistoryError } from '../../../../src/store/history/bytes';
import { checkHistory } from '../../../../src/store/history/check';
import { History } from '../../../../src/store/history/history';
import { lastMessages, readMissed, readPage } from '../../../../src/store/history/reading';
import { hashOf, openSegment, Segment, writeSegment } from '../../../../src/store/history/segment';
import { eventsFrom, eventsIn, happenings, ROOMS, runsFrom } from './events';
import { erase, filled, Store } from './store';

type Floors = ReadonlyMap<string, Floor>;

/** Returns each room's retention floor, which is its last event at or before the position given for that room. */
function floorsAt(events: readonly ChatEvent[], positions: readonly number[]): Floors {
  const floors = new Map<string, Floor>();
  for (const { room, position, index } of events) {
    if (position <= (positions[ROOMS.indexOf(room)] ?? 0)) floors.set(room, { position, index });
  }
  return floors;
}

/** Prunes the history up to the new floors, as a server does after it has stored a segment. */
function prune(history: History, store: Store, floors: Floors, before: Floors): void {
  const moved = Array.from(floors, ([room, to]) => ({ room, from: before.get(room) ?? { position: 0, index: 0 }, to }));
  erase(history, store, { floors: moved });
}

const plan = fc.record({
  happenings,
  every: fc.integer({ min: 5, max: 200 }),
  /** For each room, how many of the latest positions its retention keeps. */
  kept: fc.array(fc.oneof(fc.constant(10_000), fc.nat(100)), { minLength: ROOMS.length, maxLength: ROOMS.length }),
  restart: fc.nat(20),
});

test('a restart does not change which segments are written, and all retained events stay readable', async () => {
  await fc.assert(
    fc.property(plan, ({ happenings: all, every, kept, restart }) => {
      const events = eventsFrom(all);
      const store = new Store();
      const one = new History([], 0);
      let other = new History([], 0);
      let floors: Floors = new Map();
      for (let after = 0, boundary = 0; after < events.length; after += every, boundary += 1) {
        const runs = runsFrom(events.slice(after, after + every));
        const before = floors;
        floors = floorsAt(
          events,
          kept.map((count) => after + every - count),
        );
        if (boundary === restart) other = new History(other.segments, after);
        for (const history of [one, other]) {
          history.append(runs);
          const taken = history.takeSegment();
          if (taken) history.onKept(store.run(writeSegment(taken)));
          prune(history, store, floors, before);
        }
        expect(other.segments).toEqual(one.segments);
      }
      const rooms = ROOMS.filter((room) => events.some((event) => event.room === room)).map((room) => {
        const own = events.filter((event) => event.room === room);
        const { index: messages, position: lastPosition } = own.at(-1) as ChatEvent;
        const floor = floors.get(room) ?? { position: 0, index: 0 };
        const query = { room, before: Number.POSITIVE_INFINITY, limit: 1000, floor: floor.position };
        expect(eventsIn(store.run(readPage(one, query)))).toEqual(eventsIn(lastMessages(own.map(runOf), query)));
        const missed = store.run(
          readMissed(one, [{ room, from: floor.position + 1, to: 1e9 }], 0, { events: 1e9, bytes: 1e9 }),
        );
        const reached = own.filter(({ position }) => position > floor.position && position <= missed.through);
        expect(missed.events).toEqual(reached);
        const times = { lastTime: 0, floor: { ...floor, time: 0 } };
        return { room, messages, lastPosition, ...times };
      });
      expect(store.run(checkHistory(one.segments, rooms)).problems).toEqual([]);
    }),
    { numRuns: 40 },
  );
});

test('pruning rewrites a segment without its expired events, and deletes it once all have expired', () => {
  const events = eventsFrom(Array.from({ length: 8000 }, (_, at) => ({ room: at % 2, kind: 0, text: 'x'.repeat(90) })));
  const { history, store } = filled(events, { every: 4000, late: 0 });
  const sizes = () => history.segments.map(({ bytes }) => Math.round(bytes / 50_000));
  expect(sizes()).toEqual([8, 8]);
  let before: Floors = new Map();
  const upTo = (lobby: number, lob: number) => {
    const floors = floorsAt(events, [lobby, lob]);
    prune(history, store, floors, before);
    before = floors;
    return sizes();
  };
  expect(upTo(3000, 0)).toEqual([5, 8]);
  expect(upTo(4000, 1000)).toEqual([3, 8]);
  expect(upTo(4000, 4000)).toEqual([8]);
  expect(upTo(8000, 4000)).toEqual([4]);
  expect(upTo(8000, 8000)).toEqual([]);
});

test('erasing reads about a megabyte of history at a time, so that it keeps up with a busy log', () => {
  const events = eventsFrom(Array.from({ length: 1000 }, () => ({ room: 0, kind: 0, text: 'x'.repeat(4000) })));
  const { history, store } = filled(events, { every: 1000, late: 0 });
  const readsBefore = store.reads;
  prune(history, store, floorsAt(events, [1000]), new Map());
  expect(history.segments).toEqual([]);
  expect(store.reads - readsBefore).toBeLessThan(7);
});

test('two rooms whose names have the same hash are read separately', () => {
  const seen = new Map<number, string>();
  let pair: readonly string[] = [];
  for (let at = 0; pair.length === 0; at += 1) {
    const room = `room${at}`;
    const known = seen.get(hashOf(room));
    if (known !== undefined) pair = [known, room];
    seen.set(hashOf(room), room);
  }
  const [first, second] = pair as [string, string];
  const events = Array.from({ length: 4000 }, (_, at) => {
    const room = at < 1000 || at % 3 === 0 ? second : first;
    return { room, text: `${at} `.padEnd(100, 'x') };
  });
  const messages = new Map<string, number>();
  const all = eventsFrom(events.map(({ text }) => ({ room: 0, kind: 0, text }))).map((event, at) => {
    const { room } = events[at] as { readonly room: string };
    const index = (messages.get(room) ?? 0) + 1;
    messages.set(room, index);
    return { ...event, room, index };
  });
  const { history, store } = filled(all, { every: 1000, late: 0 });
  for (const room of [first, second]) {
    const own = all.filter((event) => event.room === room);
    for (const before of [1, 500, 1200, Number.POSITIVE_INFINITY]) {
      const query = { room, before, limit: 300, floor: 0 };
      expect(eventsIn(store.run(readPage(history, query)))).toEqual(eventsIn(lastMessages(own.map(runOf), query)));
    }
    const seenBy: ChatEvent[] = [];
    for (let through = 0; through < all.length;) {
      const page = store.run(readMissed(history, [{ room, from: 1, to: 1e9 }], through, { events: 100, bytes: 1e9 }));
      expect(page.through).toBeGreaterThan(through);
      seenBy.push(...page.events);
      ({ through } = page);
    }
    expect(seenBy).toEqual(own);
  }
});

test('parsing a corrupted segment throws no error other than HistoryError', async () => {
  const events = eventsFrom(Array.from({ length: 300 }, (_, at) => ({ room: at, kind: at % 5, text: `größer ${at}` })));
  const { history, store } = filled(events, { every: 300, late: 0 });
  const [info] = history.segments;
  const chunks = store.files.get(info?.name as string) as readonly Uint8Array[];
  const change = fc.record({ chunk: fc.nat(chunks.length - 1), at: fc.nat(), byte: fc.nat(255), cut: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), (changes) => {
      const changed = chunks.map((chunk) => new Uint8Array(chunk));
      for (const { chunk, at, byte, cut } of changes) {
        const bytes = changed[chunk] as Uint8Array;
        bytes[at % bytes.length] = byte;
        if (cut) changed[chunk] = bytes.slice(0, at % bytes.length);
      }
      try {
        for (const chunk of changed.slice(0, -1)) for (const block of blocksIn(chunk)) runsOf(block);
        expect(new Segment(info as Segment['info'], changed.at(-1) as Uint8Array).chunks).toBe(chunks.length - 1);
      } catch (error) {
        if (!(error instanceof HistoryError)) throw error;
      }
    }),
    { numRuns: 2000 },
  );
  expect(store.run(openSegment(info as Segment['info'])).chunks).toBe(chunks.length - 1);
});
