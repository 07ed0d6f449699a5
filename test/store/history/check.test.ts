import { checkHistory, type RoomLines } from '../../../src/store/history/check';
import { History } from '../../../src/store/history/history';
import { type Events, writeSegment } from '../../../src/store/history/segment';
import { MemoryDisk } from '../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../src/store/journal/server-storage';
import { finish } from '../../../src/store/journal/work';
import { eventsFrom, runsFrom } from './events';
import { filled, forget } from './store';

const LINES = 200;
const events = eventsFrom(Array.from({ length: LINES }, () => ({ room: 0, kind: 0, text: 'x'.repeat(2000) })));
const floor = { position: 0, index: 0, time: 0 };
const room: RoomLines = { room: 'lobby', lines: LINES, lastPosition: LINES, lastTime: 0, floor };

/** What is wrong with what is left, once retention let go of what is up to the floor. */
function check(floor: number, { missing = -1, lines = room } = {}) {
  const { history, store } = filled(events, { every: 50, late: 0 });
  forget(history, store, 'lobby', { position: floor, index: floor });
  const segments = history.segments.filter((_, at) => at !== missing);
  return store.run(checkHistory(segments, [{ ...lines, floor: { position: floor, index: floor, time: 0 } }]));
}

const problemsOf = (...of: Parameters<typeof check>) => {
  const { holes, problems } = check(...of);
  return [...holes.map(({ from, to }) => `lines ${from} to ${to} are missing`), ...problems];
};

test.each([0, 1, LINES / 2, LINES])('a history of which what is up to position %d was let go is whole', (floor) => {
  expect(problemsOf(floor)).toEqual([]);
});

test('so it is when something else than a line came last', () => {
  expect(problemsOf(LINES, { lines: { ...room, lastPosition: LINES - 1 } })).toEqual([]);
});

test('of what retention keeps nothing may be missing', () => {
  expect(problemsOf(1, { missing: 2 })).toEqual(['lines 106 to 154 are missing']);
  expect(problemsOf(0, { missing: 0 })).toEqual(['lines 1 to 56 are missing']);
  expect(problemsOf(1, { missing: 3 })).toEqual([`lines 155 to ${LINES} are missing`]);
  expect(problemsOf(LINES - 1, { missing: 0 })).toEqual([`lines ${LINES} to ${LINES} are missing`]);
});

test('a line that is another than it was is seen by the hash of its segment, though all checksums are right', async () => {
  const disk = new MemoryDisk();
  const storage = memoryStorage(disk);
  const segmentOf = async (all: typeof events) => {
    const history = new History([], 0);
    history.append(runsFrom(all));
    return (await finish(writeSegment(history.takeSegment() as Events), storage)).info;
  };
  const right = await segmentOf(events);
  expect(await finish(checkHistory([right], [room]), storage)).toMatchObject({ problems: [] });
  const wrong = await segmentOf(events.map((one) => (one.index === 150 ? { ...one, text: 'y'.repeat(2000) } : one)));
  await disk.rename(wrong.name, right.name);
  expect(await finish(checkHistory([right], [room]), storage)).toMatchObject({
    damaged: [],
    problems: [`${right.name} does not have the hash in its name`],
  });
});
