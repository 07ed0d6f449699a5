/** Tests the repair of damaged history segments: readable messages keep their positions, and lost ones are marked as lost. */
import fc from 'fast-check';
import { type ChatEvent, eventsOf } from '../../../../src/chat/values/events';
import { checkHistory, type RoomMessages } from '../../../../src/store/history/check';
import { readBlocks, rebuildDirectory, withoutDamage } from '../../../../src/store/history/damage';
import { History } from '../../../../src/store/history/history';
import { isMessage, readMissed, readPage, readPageWithLater } from '../../../../src/store/history/reading';
import { type Events, type SegmentInfo, writeSegment } from '../../../../src/store/history/segment';
import { finish, type Work } from '../../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { eventsFrom, happenings, isTurn, runsFrom } from './events';

const EVERYTHING = { before: Number.POSITIVE_INFINITY, limit: 1e6, floor: 0 };
const PAGE = { events: 1e6, bytes: 1e9 };

/** Where bits are flipped: the segment and the offset in it, each in thousandths. */
const flips = fc.array(fc.tuple(fc.nat(999), fc.nat(999)), { minLength: 1, maxLength: 4 });

async function flip(disk: MemoryDisk, segments: readonly SegmentInfo[], segment: number, place: number) {
  const { name, bytes } = segments[Math.floor((segment * segments.length) / 1000)] as SegmentInfo;
  const file = await disk.open(name, false);
  const at = Math.floor((place * bytes) / 1000);
  await file.write(at, [Uint8Array.of((await file.read(at, 1)).readUInt8() ^ 1)]);
}

test('a repair keeps every readable message, and replaces each unreadable one with a `lost` placeholder', async () => {
  await fc.assert(
    fc.property(happenings, fc.integer({ min: 10, max: 300 }), flips, async (all, every, places) => {
      const disk = new MemoryDisk();
      const storage = memoryStorage(disk);
      const run = <Result>(work: Work<Result>) => finish(work, storage);
      const events = eventsFrom(all);
      const history = new History([], 0);
      const keep = async () => {
        const taken = history.takeSegment();
        if (taken) history.onKept(await run(writeSegment(taken)));
      };
      for (const one of runsFrom(events)) {
        history.append([one]);
        if (isTurn(one, every)) await keep();
      }
      await keep();
      const { segments } = history;
      for (const [segment, place] of places) await flip(disk, segments, segment, place);
      const rooms: readonly RoomMessages[] = [...new Set(events.map(({ room }) => room))].map((room) => {
        const { index: messages, position, time } = events.findLast((event) => event.room === room) as ChatEvent;
        const floor = { position: 0, index: 0, time: 0 };
        return { room, messages, lastPosition: position, lastTime: time, floor };
      });
      const found = await run(checkHistory(segments, rooms));
      expect(found.problems).toEqual([]);
      const repaired = await run(withoutDamage(segments, found));
      expect(await run(checkHistory(repaired, rooms))).toMatchObject({ problems: [], holes: [], damaged: [] });
      const after = new History(repaired, events.length);
      for (const { room } of rooms) {
        const own = events.filter((event) => event.room === room);
        const isLost = (index: number) =>
          found.holes.some((hole) => hole.room === room && hole.from <= index && index <= hole.to);
        const page = eventsOf((await run(readPage(after, { room, ...EVERYTHING }))).runs);
        const should = own.filter(isMessage).map(({ index, text }) => [index, isLost(index) ? 'lost' : text]);
        expect(page.filter(isMessage).map(({ kind, index, text }) => [index, kind === 'lost' ? kind : text])).toEqual(
          should,
        );
        const positions = page.map(({ position }) => position);
        expect(positions).toEqual([...new Set(positions)].sort((a, b) => a - b));
        const atPosition = new Map(own.map((event) => [event.position, event]));
        for (const event of page) if (event.kind !== 'lost') expect(event).toEqual(atPosition.get(event.position));
        // A client that catches up gets no placeholders for lost messages.
        const isLeft = (event: ChatEvent) => event.kind !== 'lost';
        const missed = await run(readMissed(after, [{ room, from: 1, to: 1e9 }], 0, PAGE));
        expect(missed.events).toEqual(page.filter(({ position }) => position <= missed.through).filter(isLeft));
      }
    }),
    { numRuns: 25 },
  );
});

test('corruption in one chunk loses only that chunk, not the others in the same read', async () => {
  const disk = new MemoryDisk();
  const storage = memoryStorage(disk);
  const history = new History([], 0);
  // Each of these messages fills a block and a chunk.
  const events = eventsFrom(Array.from({ length: 100 }, () => ({ room: 0, kind: 0, text: 'x'.repeat(40_000) })));
  history.append(runsFrom(events));
  const { info } = await finish(writeSegment(history.takeSegment() as Events), storage);
  await (await disk.open(info.name, false)).write(100_000, [Buffer.from('y')]);
  const found: number[] = [];
  const isWhole = await finish(
    readBlocks(info, ({ messages }) => found.push(messages)),
    storage,
  );
  expect(isWhole).toBe(false);
  expect(found).toEqual(events.map(({ index }) => index).filter((index) => index !== 3));
});

test('a history segment with a damaged trailer has its table of contents rebuilt, even if the old table happens to decode as event blocks', async () => {
  for (let number = 0; number < 500; number += 1) {
    const disk = new MemoryDisk();
    const storage = memoryStorage(disk);
    const history = new History([], 0);
    const events = eventsFrom([0, 1, 2].map((room) => ({ room, kind: 0, text: 'hello' })));
    history.append(runsFrom(events.map((event) => ({ ...event, room: `${event.room}${number}` }))));
    const { info } = await finish(writeSegment(history.takeSegment() as Events), storage);
    await (await disk.open(info.name, false)).write(info.bytes - 1, [Uint8Array.of(0)]);
    expect({ number, isRebuilt: await finish(rebuildDirectory(info), storage) }).toEqual({ number, isRebuilt: true });
  }
});

test('a message whose edit may be in a damaged file is marked as incomplete', async () => {
  const disk = new MemoryDisk();
  const storage = memoryStorage(disk);
  const history = new History([], 0);
  const events = eventsFrom([0, 0, 0].map((kind) => ({ room: 0, kind, text: 'old' })));
  for (const event of events) {
    history.append(runsFrom([event.index < 3 ? event : { ...event, kind: 'edit', index: 2, target: 1 }]));
    history.onKept(await finish(writeSegment(history.takeSegment() as Events), storage));
  }
  await disk.remove(history.segments[2]?.name ?? '');
  for (const one of [history, new History(history.segments, 3)]) {
    const { later } = await finish(readPageWithLater(one, { room: 'lobby', before: 2, limit: 1, floor: 0 }), storage);
    expect(later).toMatchObject([{ kind: 'incomplete', target: 1 }]);
  }
});

test('after any bit flips in the history, each message either has its latest text and all its reactions, or is marked as incomplete', async () => {
  const MESSAGES = 70;
  const change = fc.record({ kind: fc.constantFrom('edit', 'tags'), target: fc.integer({ min: 1, max: MESSAGES }) });
  const segments = fc.array(fc.array(change, { minLength: 1 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(segments, flips, async (changes, places) => {
      const disk = new MemoryDisk();
      const storage = memoryStorage(disk);
      const history = new History([], 0);
      const keep = async (events: readonly ChatEvent[]) => {
        history.append(runsFrom(events));
        history.onKept(await finish(writeSegment(history.takeSegment() as Events), storage));
      };
      const messages = eventsFrom(Array.from({ length: MESSAGES + 1 }, () => ({ room: 0, kind: 0, text: 'old' })));
      await keep(messages);
      const all: ChatEvent[] = [];
      for (const some of changes) {
        for (const one of some) {
          const position = messages.length + all.length + 1;
          all.push({ ...(messages.at(-1) as ChatEvent), ...one, position, text: `new ${position}` });
        }
        await keep(all.slice(-some.length));
      }
      for (const [segment, place] of places) await flip(disk, history.segments.slice(1), segment, place);
      // The second reader acts as a restarted server: it has no cached table of contents for any segment, so it must read those from
      // disk too.
      for (const reader of [history, new History(history.segments, history.position)]) {
        const query = { room: 'lobby', before: MESSAGES + 1, limit: MESSAGES, floor: 0 };
        const { runs, later } = await finish(readPageWithLater(reader, query), storage);
        const isWrong = ({ index, text }: ChatEvent) => {
          const [made, got] = [all, later].map((events) => events.filter(({ target }) => target === index));
          const latest = all.findLast(({ kind, target }) => kind === 'edit' && target === index)?.text ?? 'old';
          const isWhole = text === latest && got?.length === made?.filter(({ kind }) => kind === 'tags').length;
          return !isWhole && !got?.some(({ kind }) => kind === 'incomplete');
        };
        expect(eventsOf(runs)).toHaveLength(MESSAGES);
        expect(eventsOf(runs).filter(isWrong)).toEqual([]);
      }
    }),
    { numRuns: 30 },
  );
});
