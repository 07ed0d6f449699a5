/** Tests that the data copied for the search index grows only with the number of messages, and not with the number of rooms. */
import type { Command } from '../../../src/chat/api/commands';
import { blocksIn, runsOf } from '../../../src/store/history/block';
import { searchRequest } from '../store/search/in-memory';
import { ServerHarness, say } from './harness';

const ROOMS = Array.from({ length: 128 }, (_, at) => `r${at}`);
const IN_EACH_ROOM = ROOMS.map((room) => say('hello', room));

/** Submits the command groups, and triggers indexing with a search. @returns how many events were passed to the index */
async function copiedAfter(groups: readonly (readonly Command[])[]): Promise<number> {
  const server = new ServerHarness({ snapshotBytes: 1e9, snapshotRounds: 1e9 });
  server.enter(1, 1, 'ann');
  let seq = 2;
  for (const group of [ROOMS.map((room) => ({ type: 'join', room }) as const), ...groups, [say('the last message')]]) {
    server.submit(1, 1, seq, group, seq - 1);
    seq += group.length;
  }
  server.request(1, searchRequest('last'));
  await server.work();
  expect(server.toldTo(1, 'found')).toMatchObject([{ indexed: 100, runs: [{ index: 1 }] }]);
  const tasks = server.effects.flatMap((effect) => (effect.type === 'index' ? [effect.task] : []));
  return tasks.flatMap((task) => (task.type === 'add' ? blocksIn(task.blocks).flatMap(runsOf) : [])).length;
}

test('search indexing skips nick change events without copying them in memory', async () => {
  const changes = Array.from({ length: 50 }, (_, at) => [{ type: 'nick', nick: `ann${at % 2}` } as const]);
  expect(await copiedAfter([...changes, IN_EACH_ROOM])).toBeLessThan(2 * ROOMS.length);
});

test('search indexing does not repeatedly copy the same messages in memory when the messages of many rooms are interleaved', async () => {
  const groups = Array.from({ length: 100 }, () => IN_EACH_ROOM);
  expect(await copiedAfter(groups)).toBeLessThan(2 * groups.flat().length);
});

test.each([0, 4000])(
  'a server logs the progress of building the search index, more often if it is slow (%d ms per step)',
  async (stepMs) => {
    const server = new ServerHarness({ snapshotBytes: 1500 });
    const run = server.index.run.bind(server.index);
    jest.spyOn(server.index, 'run').mockImplementation((task) => {
      if (task.type === 'add') server.nowMs += stepMs;
      return run(task);
    });
    server.enter(1, 1, 'ann');
    for (let seq = 2; seq < 1000; seq += 100) {
      server.submit(1, 1, seq, new Array(100).fill(say('hello to everybody in this room')), seq - 1);
      server.pass(20);
      await server.work();
    }
    for (let turn = 0; turn < 20; turn += 1) {
      server.pass(500, 500);
      await server.work();
    }
    const log = server.effects.flatMap((effect) => (effect.type === 'log' ? [effect.text] : []));
    expect(log.join()).toMatch(/search index: \d\d %.*search index: 100 %/);
    expect(log.filter((text) => text.includes('search index: ')).length > 2).toBe(stepMs > 0);
  },
);
