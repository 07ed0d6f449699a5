/** Tests which snapshot a starting server loads from its data folder. */

import { loadStored } from '../../../../src/store/data-folder/load';
import { snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { History } from '../../../../src/store/history/history';
import { writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { BALLOT, played, roundsOf, STATE } from '../../server/rounds';
import { storageOn } from '../../server/storage';

const rounds = roundsOf(10);

/**
 * Creates a store with some rounds and snapshots.
 * @param committed how many rounds the log records as committed
 */
async function storeWith(snapshots: readonly number[], { first = 0, committed = rounds.length } = {}) {
  const disk = new MemoryDisk();
  const storage = await storageOn(disk);
  await storage.load();
  const accepted = rounds.slice(first, committed).map((value, at) => ({ round: first + at, ballot: BALLOT, value }));
  await storage.write([{ state: { ...STATE, committed }, accepted, cut: first }]);
  for (const round of snapshots) {
    const { chat, runs } = played(rounds.slice(0, round));
    const history = new History([], 0);
    history.append(runs);
    const events = history.takeSegment();
    const segments = events ? [(await finish(writeSegment(events), storage)).info] : [];
    const head = { round, position: chat.position, size: 0, segments };
    await storage.keep('snapshots', round, snapshotChunks(head, chat.beginSnapshot()));
  }
  await storage.close();
  return { disk, load: async () => loadStored(await storageOn(disk)) };
}

async function remove(disk: MemoryDisk, folder: 'history' | 'snapshots', at: number): Promise<void> {
  const name = (await disk.list(folder))[at];
  await disk.remove(`${folder}/${name}`);
}

test('the latest snapshot is loaded', async () => {
  const { load } = await storeWith([5, 8]);
  expect((await load()).snapshot).toMatchObject({ round: 8, position: 6 });
});

test('the previous snapshot is loaded if the latest one is missing', async () => {
  const { disk, load } = await storeWith([5, 8]);
  await remove(disk, 'snapshots', 1);
  expect((await load()).snapshot?.round).toBe(5);
});

test("a server's own snapshot is loaded despite a missing segment, which is reported for fetching", async () => {
  const { disk, load } = await storeWith([5], { first: 5 });
  const [name] = await disk.list('history');
  await remove(disk, 'history', 0);
  const { snapshot, missing } = await load();
  expect(snapshot?.round).toBe(5);
  expect(missing).toEqual([expect.objectContaining({ name: `history/${name}` })]);
});

test('a snapshot fetched from a peer is not loaded until all its segments have arrived', async () => {
  const { disk, load } = await storeWith([8], { committed: 3 });
  expect((await load()).snapshot?.round).toBe(8);
  await remove(disk, 'history', 0);
  expect((await load()).snapshot).toBeUndefined();
});

test('an older, complete snapshot is preferred to a newer one that lacks segments', async () => {
  const { disk, load } = await storeWith([5], { first: 5 });
  const [own] = await disk.list('history');
  const storage = await storageOn(disk);
  const { chat } = played(rounds.slice(0, 8));
  const segments = [
    { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 1, after: 0, through: chat.position },
  ];
  const head = { round: 8, position: chat.position, size: 0, segments };
  await storage.keep('snapshots', 8, snapshotChunks(head, chat.beginSnapshot()));
  expect(await load()).toMatchObject({ snapshot: { round: 5 }, missing: [] });
  await disk.remove(`history/${own}`);
  // Now both snapshots lack a segment. The older one is still preferred, because the newer one lacks more events.
  expect(await load()).toMatchObject({ snapshot: { round: 5 }, missing: [{ name: `history/${own}` }] });
});

test('if an erasure has left only one snapshot, that snapshot is loaded even if it lacks a history segment and is ahead of the log', async () => {
  const { disk, load } = await storeWith([8], { first: 5, committed: 6 });
  await remove(disk, 'history', 0);
  expect(await load()).toMatchObject({ snapshot: { round: 8 }, missing: [expect.anything()] });
});

test('a snapshot that lacks segments is ignored if the log still has all rounds', async () => {
  const { disk, load } = await storeWith([5]);
  await remove(disk, 'history', 0);
  expect(await load()).toMatchObject({ snapshot: undefined, missing: [] });
});

test('if no usable snapshot covers the truncated part of the log, the truncated rounds are reported as a gap', async () => {
  const { load } = await storeWith([3], { first: 5 });
  expect(await load()).toMatchObject({
    log: { first: 0 },
    snapshot: undefined,
    gap: expect.stringContaining('the log begins at round 5, and no snapshot from there on can be used'),
  });
});
