/**
 * A server is killed, loses power or gets disk errors at any call. Acknowledged writes must survive, and a write in
 * progress must be applied completely or not at all.
 */

import { type Random, randomInt, seededRandom } from '../../../../src/lib/prng';
import type { DurableWrite, StoredState } from '../../../../src/paxos/effects';
import { openDisk } from '../../../../src/store/journal/server-storage';
import { setAside } from '../../../../src/store/journal/set-aside';
import type { KeptFile, Storage } from '../../../../src/store/journal/storage';
import { hardState, StorageModel, value } from '../../../support/contract/storage';
import { seeds } from '../../../support/seeds';
import { type CallRunner, diskOf, VirtualFiles } from '../../../support/virtual-files';
import { IDENTITY } from './identity';

const RUNS = 100;
const LIVES = 5;
type Ending = 'killed' | 'failed' | 'power loss';

/** One server's disk and its expected content, across restarts. */
class Server {
  private readonly files = new VirtualFiles();
  private stored: StoredState | undefined;
  private readonly kept: KeptFile[] = [];
  private round = 0;

  constructor(private readonly random: Random) {}

  async live(ending: Ending, calls = randomInt(this.random, 0, 60)): Promise<void> {
    const storage = await this.start(this.dyingAfter(calls, ending));
    if (storage) await this.work(storage);
    if (ending === 'power loss') this.files.losePower(this.random);
  }

  /** Checks that nothing durable is missing. The state that is found becomes the expected one. */
  async check(): Promise<void> {
    const storage = await openOn(this.files, async (call) => call.run());
    this.expectEither(await storage.load());
    this.files.losePower(this.random);
    for (const file of this.kept)
      expect(String(await storage.readLast(file.name))).toBe(`file ${file.name.slice(8, 23)}`);
  }

  private unfinished: StoredState | undefined;

  private async start(run: CallRunner): Promise<Storage | undefined> {
    try {
      const storage = await openOn(this.files, run);
      this.expectEither(await storage.load());
      return storage;
    } catch (error) {
      return this.ended(error);
    }
  }

  private async work(storage: Storage): Promise<void> {
    try {
      for (;;) {
        const writes = this.anyWrites();
        const model = new StorageModel(this.stored);
        for (const write of writes) model.apply(write);
        this.unfinished = model.stored;
        await storage.write(writes);
        this.stored = this.unfinished;
        if (this.random.next() < 0.1) await storage.erase(0, String(this.round));
        if (this.random.next() < 0.1) {
          const text = `file ${String(this.round).padStart(15, '0')}`;
          this.kept.push(await storage.keep('history', this.round, [Buffer.from(text.repeat(50)), Buffer.from(text)]));
        }
      }
    } catch (error) {
      this.ended(error);
    }
  }

  private anyWrites(): readonly DurableWrite[] {
    return Array.from({ length: randomInt(this.random, 1, 4) }, () => {
      this.round += 1;
      const again = randomInt(this.random, Math.max(0, this.round - 5), this.round + 1);
      const text = `${this.round} `.repeat(randomInt(this.random, 0, 400));
      const cut = this.random.next() < 0.2 ? { cut: this.round - randomInt(this.random, 0, 20) } : {};
      return { state: hardState(this.round), accepted: [value(again, text)], ...((cut.cut ?? -1) > 0 ? cut : {}) };
    });
  }

  private expectEither(found: StoredState | undefined): void {
    if (shown(found) !== shown(this.unfinished)) expect(shown(found)).toBe(shown(this.stored));
    this.stored = found;
    this.unfinished = found;
  }

  /** Returns a runner for disk calls that interrupts call number `calls`, and fails all later calls. */
  private dyingAfter(calls: number, ending: Ending): CallRunner {
    let left = calls;
    return async (call) => {
      left -= 1;
      if (left > 0) return call.run();
      if (left === 0) call.breakOff(this.random, ending === 'failed' ? 'failed' : 'killed');
      throw new Ended(ending);
    };
  }

  private ended(error: unknown): undefined {
    for (let cause = error; cause instanceof Error; cause = cause.cause) if (cause instanceof Ended) return undefined;
    throw error;
  }
}

/** The stored state as a text, which is fast to compare. */
function shown(stored: StoredState | undefined): string {
  const values = stored?.accepted.map(
    ({ round, ballot, value }) => `${round}: ${ballot.counter} ${Buffer.from(value)}`,
  );
  return JSON.stringify([stored?.state, stored?.first, values], undefined, 1);
}

class Ended extends Error {}

function openOn(files: VirtualFiles, run: CallRunner): Promise<Storage> {
  const random = seededRandom(1);
  const randomBytes = (length: number) => Buffer.from(Array.from({ length }, () => randomInt(random, 0, 256)));
  return openDisk(diskOf(files, run), { identity: IDENTITY, place: 'disk', journalFileBytes: 8000, randomBytes });
}

test.each(['killed', 'failed', 'power loss'] as const)(
  'the journal keeps all acknowledged writes across repeated crashes at random disk calls (kind of crash: %s)',
  async (ending) => {
    for (const seed of seeds(RUNS)) {
      const random = seededRandom(seed);
      const server = new Server(random);
      try {
        for (let life = 0; life < LIVES; life += 1) await server.live(ending);
        await server.check();
        await server.check();
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
    }
  },
);

test('a power loss at any disk call of the first start leaves a usable folder', async () => {
  for (let calls = 1; calls <= 40; calls += 1) {
    for (const seed of seeds(20)) {
      const server = new Server(seededRandom(seed));
      await server.live('power loss', calls);
      await server.check();
    }
  }
});

describe('erasing deleted data from the journal', () => {
  const atOnce: CallRunner = async (call) => call.run();
  const holding = (files: VirtualFiles, text: string) =>
    files.paths().filter((path) => files.get(path).read(0, Infinity).includes(text));

  /** Writes a secret text so that it ends up in recycled journal files, in the current one, and in data that was set aside. */
  async function withSecret(files: VirtualFiles): Promise<Storage> {
    let storage: Storage | undefined;
    for (const life of [1, 2]) {
      if (life > 1) await setAside(diskOf(files), 'disk', false);
      storage = await openOn(files, atOnce);
      await storage.load();
      for (let round = 0; round < 40; round += 1)
        await storage.write([
          { state: hardState(round), accepted: [value(round, round < 38 ? 'secret '.repeat(100) : 'kept')] },
        ]);
    }
    return storage as Storage;
  }

  test('waits for the log truncation, and then leaves no truncated value on disk, even after a power loss', async () => {
    const files = new VirtualFiles();
    const storage = await withSecret(files);
    expect(await storage.erase(38, 'first')).toBe(false);
    await storage.write([{ cut: 38 }]);
    expect(holding(files, 'secret').length).toBeGreaterThan(4);
    expect([await storage.erase(38, 'first'), await storage.readNote('erased')]).toEqual([true, 'first']);
    files.losePower(seededRandom(1), 1);
    expect(holding(files, 'secret')).toEqual([]);
    expect((await (await openOn(files, atOnce)).load())?.accepted.map(({ round }) => round)).toEqual([38, 39]);
  });

  test('is repeated when an uncommitted value is replaced, so that the replaced value leaves the disk', async () => {
    const files = new VirtualFiles();
    const storage = await withSecret(files);
    await storage.write([{ accepted: [value(1000, 'secret of a deposed leader')], cut: 38 }]);
    await storage.erase(38, 'first');
    await storage.write([{ accepted: [value(1000, 'what was chosen')] }]);
    expect(holding(files, 'secret')).toEqual([]);
  });

  test('keeps files that were moved to the `damaged` folder after the erasure if that same erasure runs again, but deletes them in the next erasure', async () => {
    const files = new VirtualFiles();
    const storage = await withSecret(files);
    await storage.erase(0, 'first');
    await setAside(diskOf(files), 'disk', false);
    const next = await openOn(files, atOnce);
    await next.load();
    await next.write([{ state: hardState(0) }]);
    expect([await next.readNote('erased'), await next.erase(0, 'first'), files.paths('damaged').length > 0]).toEqual([
      undefined,
      true,
      true,
    ]);
    await next.erase(0, 'second');
    expect(files.list('')).not.toContain('damaged');
  });
});
