import fc from 'fast-check';
import { type Batch, GroupCommand, toGroupCommands } from '../../../src/chat/api/commands';
import { ChatMachine } from '../../../src/chat/machine';
import { hasAccess, missedRanges } from '../../../src/chat/rules/visibility';
import { type Chunk, type SnapshotWalk, TABLES } from '../../../src/chat/snapshot';
import { eventsOf } from '../../../src/chat/values/events';
import { toRow } from '../../../src/lib/schema';
import { pack, unpack } from '../../../src/protocol/wire/msgpack';
import { fullDigest, sumOfRowHashes } from './full-digest';
import { brokenPromises } from './promises';
import { wasIn } from './queries';
import { batchesOf, command, everything, logs, lookedUp, told } from './snapshot-log';
import { fromChunks } from './world';

/** Returns a snapshot chunk as it would be after being written and read back. */
function stored(chunk: Chunk): unknown {
  const back = unpack(pack(chunk), (row) => ({ row }));
  return 'row' in back ? back.row : expect(back).toBeUndefined();
}

function applied(batches: readonly Batch[]): ChatMachine {
  const state = new ChatMachine();
  for (const [round, batch] of batches.entries()) state.apply(round, batch);
  return state;
}

function* walked(walk: SnapshotWalk, items = 3): Generator<unknown> {
  for (let chunk = walk.next(items); chunk !== undefined; chunk = walk.next(items)) yield stored(chunk);
}

const cutAt = fc.double({ min: 0, max: 1, noNaN: true });

test('the random logs contain every kind of command', async () => {
  const drawn = toGroupCommands(await fc.sample(command, { numRuns: 12_000, seed: 1 })).map(({ type }) => type);
  expect(new Set(drawn)).toEqual(new Set(GroupCommand.members.map(({ type }) => type)));
});

test('a state that is restored from a snapshot after each round stays equal to one that is never restored', async () => {
  await fc.assert(
    fc.property(logs, (log) => {
      const live = new ChatMachine();
      let restored = new ChatMachine();
      for (const [round, batch] of batchesOf(log).entries()) {
        for (const state of [live, restored]) state.apply(round, batch);
        expect(restored.digest()).toBe(live.digest());
        restored = fromChunks(walked(restored.beginSnapshot(), 100));
        expect(JSON.stringify(lookedUp(restored))).toBe(JSON.stringify(lookedUp(live)));
        expect(brokenPromises(live)).toEqual([]);
      }
      expect(fullDigest(restored)).toBe(fullDigest(live));
    }),
    { numRuns: 15 },
  );
});

test('a snapshot written while commands are applied contains the state at its start, and a restore from it continues like the original', async () => {
  await fc.assert(
    fc.property(
      logs,
      cutAt,
      fc.iterator(fc.integer({ min: 0, max: 3 }), { minLength: Infinity }),
      (log, where, sizes) => {
        const batches = batchesOf(log);
        const cut = 1 + Math.floor(where * (batches.length - 1));
        const then = applied(batches.slice(0, cut));
        const state = applied(batches.slice(0, cut));
        const walk = state.beginSnapshot();
        const chunks: unknown[] = [];
        const rest = [...batches.entries()].slice(cut).map(([round, batch]) => {
          const result = told(state.apply(round, batch));
          const items = sizes.next().value as number;
          const chunk = items === 0 ? undefined : walk.next(items);
          if (chunk !== undefined) chunks.push(stored(chunk));
          return result;
        });
        chunks.push(...walked(walk, 1));

        const restored = fromChunks(chunks);
        expect(everything(restored)).toEqual(everything(then));
        expect(restored.digest()).toBe(then.digest());
        expect(fullDigest(restored)).toBe(fullDigest(then));
        expect([...batches.entries()].slice(cut).map(([round, batch]) => told(restored.apply(round, batch)))).toEqual(
          rest,
        );
        expect(everything(restored)).toEqual(everything(state));
        expect(restored.digest()).toBe(state.digest());
        expect(fullDigest(restored)).toBe(fullDigest(state));
      },
    ),
    { numRuns: 25 },
  );
});

test('successive snapshots reuse unchanged table rows, and no row is mutated in place or outdated in a snapshot', async () => {
  const rowsOf = (state: ChatMachine) => state.tables.map((table) => table.rows());
  const encoded = (lists: ReturnType<typeof rowsOf>) =>
    JSON.stringify(TABLES.map((declared, at) => lists[at]?.map((row) => toRow(declared.row, row))));
  await fc.assert(
    fc.property(logs, (log) => {
      const state = new ChatMachine();
      const batches = batchesOf(log);
      for (const [round, batch] of batches.entries()) {
        const rows = rowsOf(state);
        const before = encoded(rows);
        state.apply(round, batch);
        expect(encoded(rows)).toBe(before);
      }
      const rows = rowsOf(state);
      expect(encoded(rows)).toBe(encoded(rowsOf(applied(batches))));
      expect(state.rowHashes).toBe(sumOfRowHashes(state.image()));
      const restored = new ChatMachine();
      for (const [at, table] of restored.tables.entries()) table.restore(rows[at] ?? []);
      const known = new Set(rows.flat());
      expect(
        [state, restored]
          .flatMap(rowsOf)
          .flat()
          .filter((row) => !known.has(row)),
      ).toEqual([]);
    }),
    { numRuns: 15 },
  );
});

test('several snapshots that are written concurrently affect neither each other nor the state', async () => {
  await fc.assert(
    fc.property(logs, cutAt, cutAt, (log, one, other) => {
      const batches = batchesOf(log);
      const cuts = [one, other].map((where) => 1 + Math.floor(where * (batches.length - 1)));
      const state = new ChatMachine();
      const walks = new Map<number, SnapshotWalk>();
      for (const [round, batch] of batches.entries()) {
        if (cuts.includes(round)) walks.set(round, state.beginSnapshot());
        state.apply(round, batch);
      }
      for (const [cut, walk] of walks) {
        const restored = fromChunks(walked(walk));
        expect(everything(restored)).toEqual(everything(applied(batches.slice(0, cut))));
      }
      expect(everything(state)).toEqual(everything(applied(batches)));
    }),
    { numRuns: 15 },
  );
});

test('two servers whose states differ after a log round have different digests for that round', async () => {
  await fc.assert(
    fc.property(logs, cutAt, (log, where) => {
      const batches = batchesOf(log);
      const at = Math.floor(where * batches.length);
      const one = new ChatMachine();
      const other = new ChatMachine();
      for (const [round, batch] of batches.entries()) {
        one.apply(round, batch);
        other.apply(round, round === at ? { ...batch, entries: batch.entries.slice(1) } : batch);
        const { chain: _, ...first } = everything(one);
        const { chain: __, ...second } = everything(other);
        if (JSON.stringify(first) === JSON.stringify(second)) continue;
        expect(one.digest()).not.toBe(other.digest());
        expect(fullDigest(one)).not.toBe(fullDigest(other));
      }
    }),
    { numRuns: 25 },
  );
});

test('the events that a person has missed are exactly the retained events of the rooms that the person was in when each event happened', async () => {
  await fc.assert(
    fc.property(logs, fc.nat(60), (log, after) => {
      const state = new ChatMachine();
      const batches = batchesOf(log);
      const events = batches.flatMap((batch, round) => eventsOf(state.apply(round, batch).runs));
      for (const who of state.people.keys()) {
        const places = missedRanges(state, who, after);
        const read = events.filter(({ room, position }) =>
          places.some(
            (place) => place.room === room && position > after && position >= place.from && position <= place.to,
          ),
        );
        // A room that has neither members nor messages is deleted together with its events, so the expected events leave out such rooms.
        const missed = events.filter(
          ({ room, position }) =>
            position > after &&
            state.roomsByKey.has(room) &&
            !state.isWebhook(who) &&
            (hasAccess(state, who) || !state.people.has(who)) &&
            wasIn(state, who, room, position),
        );
        expect(read).toEqual(missed);
        for (const place of places) {
          const last = events.findLast(({ room }) => room === place.room)?.position;
          expect(state.roomsByKey.get(place.room)?.lastPosition).toBe(last);
          expect(last).toBeGreaterThan(after);
        }
      }
    }),
    { numRuns: 25 },
  );
});
