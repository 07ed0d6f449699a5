import fc from 'fast-check';
import { FIRST_LIMITS } from '../../../src/chat/limits';
import { ChatMachine } from '../../../src/chat/machine';
import { openRepaired, openStored } from '../../../src/store/data-folder/load';
import { checkSnapshot, type Snapshot, snapshotChunks } from '../../../src/store/data-folder/snapshot-file';
import { type SnapshotPart, writeParts } from '../../../src/store/data-folder/snapshot-parts';
import { finish } from '../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../src/store/journal/server-storage';
import { batchesOf, logs } from '../../chat/snapshot-log';
import { id, say, World } from '../../chat/world';

function newStore(partBytes: number) {
  const disk = new MemoryDisk();
  const storage = memoryStorage(disk);
  const write = async (chat: ChatMachine, earlier: readonly SnapshotPart[] = [], copy = 0) => {
    const walk = chat.beginSnapshot();
    const parts = await finish(writeParts(walk.image, { partBytes, copy, earlier }), storage);
    const head = { round: 1, position: chat.position, size: 0, segments: [] };
    const file = await storage.keep('snapshots', 1, snapshotChunks(head, walk, parts));
    expect(await finish(checkSnapshot(file, parts), storage)).toBeUndefined();
    return { file, parts, written: parts.filter(({ isReused }) => !isReused) };
  };
  return { disk, storage, write };
}

function crowd(people: number) {
  const world = new World(FIRST_LIMITS);
  const sessions = Array.from({ length: people }, (_, at) => {
    const [session, room] = [id(at + 1), `room${at}`];
    world.open(session, `person${at}`);
    world.does(session, { type: 'join', room }, say(room, 'hello'), { type: 'read', room, index: 1 });
    return session;
  });
  return { world, sessions };
}

// A table that changed a row in place would fail here: its part would be reused with the old content.
test('reusing parts gives the same files as writing all of them, also after a restart', async () => {
  const property = fc.asyncProperty(logs, fc.constantFrom(1, 400), async (log, partBytes) => {
    const { storage, write } = newStore(partBytes);
    let chat = new ChatMachine();
    let earlier: readonly SnapshotPart[] = [];
    for (const [round, batch] of batchesOf(log).entries()) {
      chat.apply(round, batch);
      const { file, parts } = await write(chat, earlier);
      earlier = parts;
      if (round % 4 === 0) expect((await write(chat)).file).toEqual(file);
      if (round % 12 > 0) continue;
      const opened = (await openStored(storage, file, true)) as Snapshot;
      expect(opened.chat.fullDigest()).toBe(chat.fullDigest());
      ({ chat, parts: earlier } = opened);
    }
  });
  await fc.assert(property, { numRuns: 4 });
});

test('a snapshot writes only the parts that changed, and none after a restart', async () => {
  const { world, sessions } = crowd(300);
  const { storage, write } = newStore(2000);
  const first = await write(world.state);
  expect(first.parts.length).toBeGreaterThan(80);
  world.does(sessions[10] as string, say('room10', 'again'), { type: 'read', room: 'room10', index: 2 });
  world.does(sessions[20] as string, { type: 'close' });
  const { file, written } = await write(world.state, first.parts);
  expect(written.length).toBeLessThan(10);
  const { chat, parts } = (await openStored(storage, file)) as Snapshot;
  expect((await write(chat, parts)).written).toEqual([]);
});

test('a damaged or missing part makes its snapshot unusable, and the next snapshot writes it again', async () => {
  const { state } = crowd(3).world;
  const { disk, storage, write } = newStore(1);
  const { file, parts } = await write(state);
  const [one = '', other = ''] = parts.map(({ name }) => name);
  await (await disk.open(one, false)).write(8, [Buffer.from('damage')]);
  await disk.remove(other);
  expect(await openStored(storage, file)).toEqual({ bad: `${one} is missing or damaged` });
  expect((await write(state, parts)).written.map(({ name }) => name)).toEqual([one, other]);
  expect(await openStored(storage, file)).toHaveProperty('chat');
});

test.each([0, 1])('a lost part of copy %d is replaced with its other copy', async (copy) => {
  const { state } = crowd(3).world;
  const { disk, storage, write } = newStore(1);
  await write(state, [], 1 - copy);
  const { file, parts } = await write(state, [], copy);
  await disk.remove(parts[1]?.name ?? '');
  expect(await openRepaired(storage, file)).toHaveProperty('chat');
  expect(await openStored(storage, file)).toHaveProperty('chat');
});
