import type { DurableWrite, Effect } from '../../../../src/paxos/effects';
import { GroupCommit } from '../../../../src/server/disk/group-commit';
import type { StorageError } from '../../../../src/store/journal/storage';

const MIB = 1024 * 1024;

/** A disk whose writes finish when the test says so. */
class HeldStorage {
  readonly writes: (readonly DurableWrite[])[] = [];
  private release: () => void = () => {};

  write(writes: readonly DurableWrite[]): Promise<void> {
    this.writes.push(writes);
    return new Promise((resolve) => {
      this.release = resolve;
    });
  }

  async finish(): Promise<void> {
    this.release();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function put(bytes: number): DurableWrite {
  return { accepted: [{ round: 1, ballot: { counter: 1, server: 1 }, value: new Uint8Array(bytes) }] };
}

/** An effect that the test can identify by its number. */
function numbered(round: number): Effect {
  return { type: 'behind', peer: 1, first: round };
}

function setUp(): { storage: HeldStorage; commit: GroupCommit; durable: number[]; failures: StorageError[] } {
  const storage = new HeldStorage();
  const durable: number[] = [];
  const failures: StorageError[] = [];
  const commit = new GroupCommit(
    storage,
    { waitingBytes: 64 * MIB },
    (then) => {
      for (const one of then) if (one.type === 'behind') durable.push(one.first);
    },
    (error) => failures.push(error as StorageError),
  );
  return { storage, commit, durable, failures };
}

test('disk writes that arrive during another write are batched into one, in order', async () => {
  const { storage, commit, durable } = setUp();
  for (let at = 1; at <= 4; at += 1) commit.add(put(at), [numbered(at)]);
  expect(storage.writes.map((writes) => writes.length)).toEqual([1]);
  expect(durable).toEqual([]);
  await storage.finish();
  expect(durable).toEqual([1]);
  expect(storage.writes.map((writes) => writes.length)).toEqual([1, 3]);
  await storage.finish();
  expect(durable).toEqual([1, 2, 3, 4]);
});

test('if the disk hangs, the server stops before its queued writes fill the memory, and sends nothing more', async () => {
  const { storage, commit, durable, failures } = setUp();
  const value = put(16 * MIB);
  for (let at = 1; at <= 40 && failures.length === 0; at += 1) commit.add(value, [numbered(at)]);
  expect(failures.map(({ code }) => code)).toEqual(['failed']);
  expect(failures[0]?.message).toMatch(/the disk is stuck: 80 MiB/);
  await storage.finish();
  commit.add(value, [numbered(99)]);
  await storage.finish();
  expect(durable).toEqual([]);
  expect(storage.writes).toHaveLength(1);
  expect(failures).toHaveLength(1);
});

test('a write counts toward the backlog limit until it is durable', async () => {
  const { storage, commit, durable, failures } = setUp();
  commit.add(put(40 * MIB), [numbered(1)]);
  commit.add(put(20 * MIB), [numbered(2)]);
  await storage.finish();
  // The first write has completed, so the backlog has room for another one.
  commit.add(put(40 * MIB), [numbered(3)]);
  expect(failures).toEqual([]);
  await storage.finish();
  await storage.finish();
  expect(durable).toEqual([1, 2, 3]);
  commit.add(put(64 * MIB), []);
  expect(failures).toEqual([]);
  commit.add(put(MIB), []);
  expect(failures.map(({ code }) => code)).toEqual(['failed']);
});
