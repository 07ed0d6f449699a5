/** The storage contract: tests that run on every storage implementation. */
import fc from 'fast-check';
import type { Ballot } from '../../../src/paxos/ballot';
import type { DurableWrite, HardState, StoredState } from '../../../src/paxos/effects';
import type { AcceptedValue } from '../../../src/paxos/messages';
import type { KeptFile, Storage } from '../../../src/store/journal/storage';
import { CHUNK_EXTRA_BYTES } from '../../../src/store/journal/storage';

export interface StorageHarness {
  /** A storage that nothing was ever written to. */
  create(): Promise<Storage>;
  /** Reopens the storage after the process that wrote it has exited cleanly or was killed. */
  again(storage: Storage, ending: 'closed' | 'killed'): Promise<Storage>;
}

export function ballot(counter: number, server = 1): Ballot {
  return { counter, server };
}

export function hardState(counter: number, committed = 0): HardState {
  return {
    promised: ballot(counter),
    committed,
    incarnation: 1,
    standing: 'voter',
    vector: [1, counter, 0],
    voteSummary: [],
  };
}

export function value(round: number, text: string, counter = 1): AcceptedValue {
  return { round, ballot: ballot(counter), value: Uint8Array.from(Buffer.from(text)) };
}

/** The contract for the Paxos journal. */
export function journalContract(name: string, harness: StorageHarness): void {
  describe(`${name}: the Paxos journal`, () => {
    test('a new journal is empty', async () => {
      const storage = await harness.create();
      expect(await storage.load()).toBeUndefined();
      await storage.close();
    });

    test('a journal that was opened but never written still counts as new', async () => {
      let storage = await harness.create();
      await storage.load();
      storage = await harness.again(storage, 'closed');
      expect(await storage.load()).toBeUndefined();
      await storage.close();
    });

    test('an empty value that follows another value is read back', async () => {
      let storage = await harness.create();
      await storage.load();
      // An empty ArrayBuffer has a null pointer, which makes Node's CRC-32 reset its running value.
      const empty = { ...value(2, ''), value: new Uint8Array(new ArrayBuffer(0)) };
      await storage.write([{ state: hardState(1), accepted: [value(1, 'one'), empty] }]);
      storage = await harness.again(storage, 'killed');
      expect((await storage.load())?.accepted.map(({ value: { length } }) => length)).toEqual([3, 0]);
      await storage.close();
    });

    test('values come back by ascending round, whatever the order in which they were written', async () => {
      let storage = await harness.create();
      await storage.load();
      const rounds = [300, 2, 70_000, 0, 2 ** 40, 255, 256];
      await storage.write([{ state: hardState(1), accepted: rounds.map((round) => value(round, `value ${round}`)) }]);
      storage = await harness.again(storage, 'killed');
      const found = await storage.load();
      expect(found?.accepted.map(({ round }) => round)).toEqual([...rounds].sort((a, b) => a - b));
      expect(found?.accepted[0]).toEqual(value(0, 'value 0'));
      await storage.close();
    });

    test('the last write of the state or of a round wins, within one batch and across several', async () => {
      let storage = await harness.create();
      await storage.load();
      await storage.write([
        { state: hardState(1), accepted: [value(0, 'first', 1)] },
        { state: hardState(2), accepted: [value(0, 'second', 2), value(1, 'other', 2)] },
      ]);
      await storage.write([{ accepted: [value(1, 'third', 3)] }, { state: hardState(3, 1) }]);
      storage = await harness.again(storage, 'killed');
      expect(await storage.load()).toEqual({
        state: hardState(3, 1),
        first: 0,
        accepted: [value(0, 'second', 2), value(1, 'third', 3)],
      });
      await storage.close();
    });

    test('the largest allowed numbers and a no-op value are read back unchanged', async () => {
      let storage = await harness.create();
      await storage.load();
      const state: HardState = {
        promised: { counter: 2 ** 48 - 1, server: 65_535 },
        committed: Number.MAX_SAFE_INTEGER,
        incarnation: 2 ** 48 - 1,
        standing: 'recovering',
        vector: [2 ** 48 - 1, 0],
        voteSummary: [{ ballot: { counter: 2 ** 48 - 1, server: 1 }, votes: Number.MAX_SAFE_INTEGER }],
      };
      const accepted = [{ round: Number.MAX_SAFE_INTEGER, ballot: state.promised, value: new Uint8Array(0) }];
      await storage.write([{ state, accepted }]);
      storage = await harness.again(storage, 'closed');
      expect(await storage.load()).toEqual({ state, first: 0, accepted });
      await storage.close();
    });

    test('writing a value before any Paxos state throws', async () => {
      const storage = await harness.create();
      await storage.load();
      await expect(storage.write([{ accepted: [value(0, 'lonely')] }])).rejects.toThrow('must include the Paxos state');
      await storage.close();
    });

    test('truncated rounds are gone permanently, and later rounds and the state are kept', async () => {
      let storage = await harness.create();
      await storage.load();
      const rounds = [0, 1, 2, 3, 4, 5].map((round) => value(round, `value ${round}`));
      await storage.write([{ state: hardState(1, 5), accepted: rounds }]);
      await storage.write([{ cut: 3 }, { accepted: [value(6, 'later')] }]);
      storage = await harness.again(storage, 'killed');
      expect(await storage.load()).toEqual({
        state: hardState(1, 5),
        first: 3,
        accepted: [...rounds.slice(3), value(6, 'later')],
      });
      // Installing a peer's snapshot may truncate beyond the last stored round.
      await storage.write([{ state: hardState(2, 100), cut: 100 }]);
      storage = await harness.again(storage, 'closed');
      expect(await storage.load()).toEqual({ state: hardState(2, 100), first: 100, accepted: [] });
      await storage.close();
    });

    test('after any sequence of writes and restarts, the content matches a simple map', async () => {
      await fc.assert(fc.property(fc.array(step, { minLength: 1, maxLength: 10 }), check), { numRuns: 12 });
    });
  });

  async function check(steps: readonly Step[]): Promise<void> {
    const model = new StorageModel();
    let storage = await harness.create();
    await storage.load();
    for (const { writes, ending } of steps) {
      // Start with a write of the Paxos state if there is none yet, because a real server always stores that state before it accepts a
      // value.
      const all = model.state ? writes : [{ state: hardState(0) }, ...writes];
      await storage.write(all);
      for (const write of all) model.apply(write);
      if (!ending) continue;
      storage = await harness.again(storage, ending);
      expect(await storage.load()).toEqual(model.stored);
    }
    storage = await harness.again(storage, 'killed');
    expect(await storage.load()).toEqual(model.stored);
    await storage.close();
  }
}

/** The contract for immutable files. */
export function filesContract(name: string, harness: StorageHarness): void {
  describe(`${name}: immutable files`, () => {
    const text = (...words: readonly string[]) => words.map((word) => Buffer.from(word));
    const offsetOf = (at: number, chunks: readonly Uint8Array[]) =>
      chunks.slice(0, at).reduce((sum, chunk) => sum + chunk.length + CHUNK_EXTRA_BYTES, 0);
    let storage: Storage;
    beforeEach(async () => {
      storage = await harness.create();
      await storage.load();
    });
    afterEach(() => storage.close());

    /** Transfers a file in small chunks as a peer does, optionally in reverse order. */
    async function send(file: KeptFile, bytes: Uint8Array, to: Storage, isReversed = false): Promise<boolean> {
      const chunks = Array.from({ length: Math.ceil(bytes.length / 7) }, (_, index) => 7 * index);
      if (isReversed) chunks.reverse();
      for (const at of chunks) await to.receive(file.name, at, bytes.subarray(at, at + 7));
      return to.complete(file);
    }

    test('a stored file can be read chunk by chunk, and from its end', async () => {
      const chunks = text('one', '', 'a longer one', 'x'.repeat(100_000), 'last');
      const file = await storage.keep('history', 17, chunks);
      expect(file.name).toMatch(/^history\/000000000000017-[0-9a-f]{32}$/);
      for (const [at, chunk] of chunks.entries()) {
        expect(await storage.read(file.name, offsetOf(at, chunks), [chunk.length])).toEqual([chunk]);
        const rest = chunks.slice(at);
        const lengths = rest.map(({ length }) => length);
        expect(await storage.read(file.name, offsetOf(at, chunks), lengths)).toEqual(rest);
      }
      expect(await storage.readLast(file.name)).toEqual(chunks.at(-1));
      expect(await storage.list('history')).toEqual([file]);
      expect(await storage.list('snapshots')).toEqual([]);
    });

    test('equal content gets the same name, and may be stored twice', async () => {
      const one = text('a', 'bc');
      const same = text('a', 'bc');
      const other = text('ab', 'c');
      const file = await storage.keep('snapshots', 1, one);
      expect(await storage.keep('snapshots', 1, same)).toEqual(file);
      expect((await storage.keep('snapshots', 1, other)).name).not.toBe(file.name);
      expect(await storage.list('snapshots')).toHaveLength(2);
    });

    test('files are listed in order, and `removeOthers` deletes those that it is not given', async () => {
      const files: KeptFile[] = [];
      for (const start of [30, 7, 1000]) files.push(await storage.keep('history', start, text(`from ${start}`)));
      const [a, b, c] = files as [KeptFile, KeptFile, KeptFile];
      await storage.removeOthers('snapshots', new Set());
      expect(await storage.list('history')).toEqual([b, a, c]);
      await storage.removeOthers('history', new Set([a.name, c.name]));
      expect(await storage.list('history')).toEqual([a, c]);
      await expect(storage.readLast(b.name)).rejects.toMatchObject({ code: 'damaged-file', file: b.name });
      expect(await storage.readLast(a.name)).toEqual(Buffer.from('from 30'));
    });

    test('a file received in chunks is accepted only once it is complete and undamaged', async () => {
      const from = await harness.create();
      const file = await from.keep('history', 5, text('words', 'and more words'));
      const bytes = Buffer.concat([
        await from.readRange(file.name, 0, 10),
        await from.readRange(file.name, 10, 10_000),
      ]);
      expect(bytes).toHaveLength(file.bytes);
      expect(await storage.complete(file)).toBe(false);
      const damaged = Buffer.from(bytes);
      damaged.writeUInt8(damaged.readUInt8(9) ^ 1, 9);
      for (const isReversed of [true, false]) {
        expect(await send(file, damaged, storage, isReversed)).toBe(false);
        expect(await send(file, bytes.subarray(1), storage, isReversed)).toBe(false);
        expect(await storage.list('history')).toEqual([]);
        expect(await send(file, bytes, storage, isReversed)).toBe(true);
        await storage.removeOthers('history', new Set());
      }
      await storage.receive(file.name, 0, bytes);
      await storage.receive(file.name, 7, damaged.subarray(7, 14));
      expect(await storage.complete(file)).toBe(false);
      expect(await send(file, bytes, storage)).toBe(true);
      expect(await storage.complete(file)).toBe(true);
      expect(await storage.readLast(file.name)).toEqual(Buffer.from('and more words'));
      await from.close();
    });

    test('two concurrent `complete` calls for one file both succeed', async () => {
      const from = await harness.create();
      const file = await from.keep('history', 5, text('words'));
      await storage.receive(file.name, 0, await from.readRange(file.name, 0, 100));
      expect(await Promise.all([storage.complete(file), storage.complete(file)])).toEqual([true, true]);
      await from.close();
    });

    test('`removeOthers` keeps the received chunks of a file only if the file is still wanted', async () => {
      const from = await harness.create();
      const file = await from.keep('history', 5, text('words'));
      const bytes = await from.readRange(file.name, 0, 100);
      await storage.receive(file.name, 0, bytes.subarray(0, 5));
      await storage.removeOthers('history', new Set([file.name]));
      await storage.receive(file.name, 5, bytes.subarray(5));
      expect(await storage.complete(file)).toBe(true);
      await storage.receive(file.name, 0, bytes);
      await storage.removeOthers('history', new Set());
      expect(await storage.complete(file)).toBe(false);
      await from.close();
    });

    test('a malformed file name or a path traversal is refused', async () => {
      for (const name of ['history/../owner.json', '/etc/passwd', 'history/17', 'journal/000001', '']) {
        for (const call of [() => storage.readRange(name, 0, 9), () => storage.receive(name, 0, Buffer.from('x'))]) {
          await expect(call()).rejects.toMatchObject({ code: 'damaged-file' });
        }
      }
    });

    test('a read that does not match the written chunks is reported as damage', async () => {
      const chunks = text('one', 'two');
      const file = await storage.keep('history', 0, chunks);
      for (const [offset, ...lengths] of [
        [0, 3, 2],
        [0, 2],
        [0, 4],
        [1, 3],
        [14, 3],
        [100, 3],
      ] as const) {
        const read = storage.read(file.name, offset, lengths);
        await expect(read).rejects.toMatchObject({ code: 'damaged-file', file: file.name });
      }
      expect(await storage.read(file.name, offsetOf(1, chunks), [3])).toEqual([chunks[1]]);
    });

    test('many files can be read concurrently', async () => {
      const files: KeptFile[] = [];
      for (let start = 0; start < 50; start += 1) files.push(await storage.keep('history', start, text(`${start}`)));
      expect(await storage.list('history')).toEqual(files);
      const read = files.flatMap((file) => [storage.readLast(file.name), storage.readLast(file.name)]);
      expect((await Promise.all(read)).map(String)).toEqual(files.flatMap((_, at) => [`${at}`, `${at}`]));
    });
  });
}

/** A minimal reference model of a storage's content. */
export class StorageModel {
  state: HardState | undefined;
  private first: number;
  private values: readonly AcceptedValue[];

  constructor(stored?: StoredState) {
    this.state = stored?.state;
    this.first = stored?.first ?? 0;
    this.values = stored?.accepted ?? [];
  }

  apply({ state, accepted = [], cut = 0 }: DurableWrite): void {
    this.state = state ?? this.state;
    this.first = Math.max(this.first, cut);
    for (const value of accepted) {
      this.values = [...this.values.filter(({ round }) => round !== value.round), value];
    }
  }

  get stored(): StoredState | undefined {
    const accepted = this.values.filter(({ round }) => round >= this.first).sort((a, b) => a.round - b.round);
    return this.state && { state: this.state, first: this.first, accepted };
  }
}

interface Step {
  readonly writes: readonly DurableWrite[];
  readonly ending: 'closed' | 'killed' | undefined;
}

const anyValue: fc.Arbitrary<AcceptedValue> = fc.record({
  round: fc.oneof(fc.nat(12), fc.nat(100_000)),
  ballot: fc.record({ counter: fc.nat(1000), server: fc.integer({ min: 1, max: 7 }) }),
  value: fc.uint8Array({ maxLength: 200 }),
});
const anyState = fc.nat(1000).map((counter) => hardState(counter));
const anyWrite: fc.Arbitrary<DurableWrite> = fc.oneof(
  fc.record({ state: anyState }),
  fc.record({ accepted: fc.array(anyValue, { minLength: 1, maxLength: 6 }) }),
  fc.record({ state: anyState, accepted: fc.array(anyValue, { maxLength: 6 }) }),
  fc.record({ cut: fc.nat(200_000) }),
  fc.record({ accepted: fc.array(anyValue, { maxLength: 3 }), cut: fc.nat(12) }),
);
const step: fc.Arbitrary<Step> = fc.record({
  writes: fc.array(anyWrite, { minLength: 1, maxLength: 4 }),
  ending: fc.oneof(
    { weight: 3, arbitrary: fc.constant(undefined) },
    fc.constantFrom('closed' as const, 'killed' as const),
  ),
});
