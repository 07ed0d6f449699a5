import fc from 'fast-check';
import { ChatMachine } from '../../../../src/chat/machine';
import { People } from '../../../../src/chat/state/people';
import { Table } from '../../../../src/chat/state/table';
import { FIRST_LIMITS } from '../../../../src/chat/values/limits';
import { examine } from '../../../../src/store/data-folder/examine';
import { openRepaired, openStored } from '../../../../src/store/data-folder/load';
import { planRepair } from '../../../../src/store/data-folder/repair';
import { checkSnapshot, type Snapshot, snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { type SnapshotPart, writeParts } from '../../../../src/store/data-folder/snapshot-parts';
import { finish } from '../../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { withBackup } from '../../../../src/tools/backup/folder';
import { copyStopped } from '../../../../src/tools/backup/from-data-folder';
import { keyFor } from '../../../support/people';
import { fullDigest } from '../../chat/full-digest';
import { batchesOf, logs } from '../../chat/snapshot-log';
import { id, say, World } from '../../chat/world';
import { STATE } from '../../server/rounds';
import { newFolder } from '../../tools/backup/folders';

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
    const session = id(at + 1);
    const room = `room${at}`;
    world.open(session, `person${at}`);
    world.does(session, { type: 'join', room }, say(room, 'hello'), { type: 'read', room, index: 1 });
    return session;
  });
  return { world, sessions };
}

// This test fails if a table mutates a row in place, because the table's snapshot part would be reused with its old content.
test('an incremental snapshot gives the same files as a full one, also after a restart', async () => {
  const property = fc.property(logs, fc.constantFrom(1, 400), async (log, partBytes) => {
    const { storage, write } = newStore(partBytes);
    let chat = new ChatMachine();
    let earlier: readonly SnapshotPart[] = [];
    for (const [round, batch] of batchesOf(log).entries()) {
      chat.apply(round, batch);
      const { file, parts } = await write(chat, earlier);
      earlier = parts;
      if (round % 4 === 0) expect((await write(chat)).file).toEqual(file);
      if (round % 12 > 0) continue;
      const opened = (await openStored(storage, file, 'verify')) as Snapshot;
      expect(fullDigest(opened.chat)).toBe(fullDigest(chat));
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
  expect((await write(world.state)).file).toEqual(file);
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

test.each([0, 1])(
  'each snapshot part is stored twice, and a part that is missing from one copy (number %d) is repaired from the other copy',
  async (copy) => {
    const { state } = crowd(3).world;
    const { disk, storage, write } = newStore(1);
    await write(state, [], 1 - copy);
    const { file, parts } = await write(state, [], copy);
    await disk.remove(parts[1]?.name ?? '');
    expect(await openRepaired(storage, file)).toHaveProperty('chat');
    expect(await openStored(storage, file)).toHaveProperty('chat');
  },
);

test('a snapshot part is written again instead of being reused if its rows were reordered while it was loaded', async () => {
  const { storage, write } = newStore(1);
  const { file } = await write(crowd(3).world.state);
  const { restore } = Table.prototype;
  const reordering = jest.spyOn(Table.prototype, 'restore').mockImplementation(function (this: Table, rows) {
    restore.call(this, rows.toReversed());
  });
  const { chat, parts } = (await openStored(storage, file)) as Snapshot;
  reordering.mockRestore();
  expect((await write(chat, parts)).file).toEqual((await write(chat)).file);
});

test('a snapshot with a dangling reference fails verification, but still loads at startup', async () => {
  const { state } = crowd(1).world;
  state.editPerson(keyFor(id(1))).rooms = new Map([['nowhere', 1]]);
  const { storage, write } = newStore(1);
  const { file } = await write(state);
  expect(await openStored(storage, file)).toHaveProperty('chat');
  expect(await openStored(storage, file, 'verify')).toEqual({
    bad: 'the snapshot says that person0 is in nowhere, which does not exist',
  });
});

/** Creates a stopped server whose log begins at its only snapshot, as after an erasure. Both copies of each part exist. */
async function stopped() {
  const world = new World();
  world.open(id(1), 'alice');
  const { disk, storage, write } = newStore(1);
  await write(world.state, [], 1);
  const { file, parts } = await write(world.state);
  await storage.removeOthers('snapshots', new Set([file.name]));
  const log = { state: { ...STATE, committed: 1 }, first: 1, accepted: [] };
  jest.spyOn(storage, 'load').mockResolvedValue(log);
  return { id: 1, dataDir: 'data', storage, log, disk, world, part: parts[0]?.name ?? '' };
}

test("a backup of a stopped server takes a lost snapshot part from its second copy, and does not change the server's data folder", async () => {
  const server = await stopped();
  await server.disk.remove(server.part);
  expect(
    await withBackup(newFolder(), 'write', (backup) => copyStopped(backup, server, async () => false)),
  ).toMatchObject({ snapshot: { round: 1 } });
  expect(await server.storage.names('parts')).not.toContain(server.part);
});

test('planning a repair hashes each snapshot part only once', async () => {
  const { storage, part } = await stopped();
  const hashing = jest.spyOn(storage, 'hasItsHash');
  expect(await planRepair(storage, { type: 'sweep' })).toBeUndefined();
  expect(hashing.mock.calls.filter(([name]) => name === part)).toHaveLength(1);
});

test("a snapshot part that holds another part's content is detected and repaired, despite a valid checksum", async () => {
  const { disk, storage, world, part } = await stopped();
  world.state.table(People).update(keyFor(id(1)), { nick: 'alike' });
  const [other] = await finish(
    writeParts(world.state.beginSnapshot().image, { partBytes: 1, copy: 0, earlier: [] }),
    storage,
  );
  await disk.rename(other?.name ?? '', part);
  expect((await examine(storage)).problems[0]).toContain(`${part} is missing or damaged`);
  expect(await planRepair(storage, { type: 'sweep' })).toMatchObject({ lost: [] });
  expect((await examine(storage)).problems).toEqual([]);
  expect(await planRepair(storage, { type: 'sweep' })).toBeUndefined();
});

test('an obsolete snapshot without its parts, left by an abandoned transfer, is not reported as damage', async () => {
  const { storage } = await stopped();
  const { state } = crowd(1).world;
  const { parts } = await newStore(1).write(state);
  const head = { round: 0, position: state.position, size: 0, segments: [] };
  await storage.keep('snapshots', 0, snapshotChunks(head, state.beginSnapshot(), parts));
  expect((await examine(storage)).problems).toEqual([]);
});

test.each(['parts', 'segments'])(
  'a snapshot that is ahead of the log and lacks its %s is reported as an unfinished transfer from a peer, not as damage',
  async (kind) => {
    const { storage, log } = await stopped();
    const { state } = crowd(1).world;
    const parts = kind === 'parts' ? (await newStore(1).write(state)).parts : [];
    const segment = { name: `history/0-${'0'.repeat(32)}`, bytes: 100, after: 0, through: state.position };
    const head = { round: 2, position: state.position, size: 0, segments: kind === 'segments' ? [segment] : [] };
    const { name } = await storage.keep('snapshots', 2, snapshotChunks(head, state.beginSnapshot(), parts));
    const summary = expect.stringContaining(`the transfer of ${name} is unfinished`);
    expect(await examine(storage)).toMatchObject({ problems: [], lost: [], summary });

    // Once the log reaches the snapshot's round, the server may have written the snapshot itself, so missing files are damage.
    const accepted = [{ round: 1, ballot: STATE.promised, value: new Uint8Array() }];
    jest.spyOn(storage, 'load').mockResolvedValue({ ...log, accepted });
    expect((await examine(storage)).problems[0]).toContain('is missing or damaged');
  },
);
