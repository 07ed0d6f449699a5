import { checkHistory, type RoomMessages } from '../../../../src/store/history/check';
import { History } from '../../../../src/store/history/history';
import { type Events, writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { eventsFrom, runsFrom } from './events';
import { filled, forget } from './store';

const MESSAGES = 200;
const events = eventsFrom(Array.from({ length: MESSAGES }, () => ({ room: 0, kind: 0, text: 'x'.repeat(2000) })));
const floor = { position: 0, index: 0, time: 0 };
const room: RoomMessages = { room: 'lobby', messages: MESSAGES, lastPosition: MESSAGES, lastTime: 0, floor };

/** Checks the history after retention has deleted its events up to the position `floor`. */
function check(floor: number, { missing = -1, messages = room } = {}) {
  const { history, store } = filled(events, { every: 50, late: 0 });
  forget(history, store, 'lobby', { position: floor, index: floor });
  const segments = history.segments.filter((_, at) => at !== missing);
  return store.run(checkHistory(segments, [{ ...messages, floor: { position: floor, index: floor, time: 0 } }]));
}

const problemsOf = (...of: Parameters<typeof check>) => {
  const { holes, problems } = check(...of);
  return [...holes.map(({ from, to }) => `messages ${from} to ${to} are missing`), ...problems];
};

test.each([0, 1, MESSAGES / 2, MESSAGES])('a history pruned up to position %d passes the integrity check', (floor) => {
  expect(problemsOf(floor)).toEqual([]);
});

test('a fully pruned history passes the integrity check if its last event was not a message', () => {
  expect(problemsOf(MESSAGES, { messages: { ...room, lastPosition: MESSAGES - 1 } })).toEqual([]);
});

test('missing messages that retention should have kept are reported', () => {
  expect(problemsOf(1, { missing: 2 })).toEqual(['messages 106 to 154 are missing']);
  expect(problemsOf(0, { missing: 0 })).toEqual(['messages 1 to 56 are missing']);
  expect(problemsOf(1, { missing: 3 })).toEqual([`messages 155 to ${MESSAGES} are missing`]);
  expect(problemsOf(MESSAGES - 1, { missing: 0 })).toEqual([`messages ${MESSAGES} to ${MESSAGES} are missing`]);
});

test("an altered message is detected by its segment's hash, although all checksums are valid", async () => {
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
    problems: [`${right.name} does not match the hash in its name`],
  });
});
