import assert from 'node:assert/strict';
import fc from 'fast-check';
import { OutcomeList } from '../../../src/chat/state/outcomes';
import type { Outcome } from '../../../src/chat/values/events';
import { refuse } from '../../../src/chat/values/refusals';
import { ALICE } from './world';

function outcome(seq: number, more: Partial<Outcome> = {}): Outcome {
  return { session: ALICE, firstSeq: seq, count: 1, round: seq, firstPosition: 10 * seq, ...more };
}

function seqsOf(list: Iterable<Outcome>): readonly number[] {
  return [...list].flatMap(({ firstSeq, count }) => Array.from({ length: count }, (_, at) => firstSeq + at));
}

test('the results of consecutive accepted commands are stored as one range, whereas a refusal is stored separately', () => {
  const list = new OutcomeList();
  const refusal = refuse('not-in-room', 'lobby');
  for (const seq of [1, 2, 3, 4]) {
    list.add(outcome(seq, { round: 7, firstPosition: 10 + seq, ...(seq === 3 && { refusal }) }));
  }
  expect([...list].map(({ firstSeq, count }) => [firstSeq, count])).toEqual([
    [1, 2],
    [3, 1],
    [4, 1],
  ]);
});

test('dropping part of a range of stored command results keeps the rest', () => {
  const list = new OutcomeList([outcome(1, { count: 5 })]);
  list.drop(3);
  expect(list.of(1, 9)).toEqual([outcome(4, { count: 2, round: 1, firstPosition: 13 })]);
});

test("recording a command's result out of sequence order throws", () => {
  expect(() => new OutcomeList([outcome(1)]).add(outcome(3))).toThrow('in sequence order');
});

const steps = fc.array(fc.oneof(fc.record({ drop: fc.nat(60) }), fc.record({ first: fc.nat(60), count: fc.nat(9) })), {
  maxLength: 60,
  size: 'max',
});

test('OutcomeList behaves like a plain list when outcomes are added and dropped', async () => {
  await fc.assert(
    fc.property(steps, fc.iterator(fc.boolean(), { minLength: Infinity }), (all, newRounds) => {
      const list = new OutcomeList();
      const model = new Map<number, Outcome>();
      let dropped = 0;
      let round = 0;
      let seq = 0;
      for (const step of all) {
        seq += 1;
        if (newRounds.next().value) round += 1;
        const next = outcome(seq, { round, firstPosition: seq });
        list.add(next);
        model.set(seq, next);
        if ('drop' in step) {
          dropped = Math.max(dropped, Math.min(step.drop, seq));
          list.drop(Math.min(step.drop, seq));
        } else {
          const requested = Array.from({ length: step.count }, (_, at) => step.first + at);
          const expected = requested.filter((each) => each > dropped && model.has(each));
          const found = list.of(step.first, step.count);
          assert.deepEqual(seqsOf(found), expected);
          for (const { firstSeq, firstPosition, round: then } of found) {
            expect([firstPosition, then]).toEqual([model.get(firstSeq)?.firstPosition, model.get(firstSeq)?.round]);
          }
        }
        assert.equal(list.size, [...list].length);
        assert.deepEqual(seqsOf(new OutcomeList(list, list.droppedThrough).of(1, 99)), seqsOf(list.of(1, 99)));
      }
    }),
  );
});

test('OutcomeList frees the memory of dropped outcomes', () => {
  const list = new OutcomeList();
  for (let seq = 1; seq <= 100_000; seq += 1) {
    list.add(outcome(seq));
    list.drop(seq - 4096);
  }
  expect(list.size).toBe(4096);
  // Dropped outcomes must be removed from the internal array, and not only hidden.
  expect((list as unknown as { runs: unknown[] }).runs.length).toBeLessThan(1.5 * 4096);
});
