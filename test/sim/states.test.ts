import fc from 'fast-check';
import { ChatMachine } from '../../src/chat/machine';
import { LISTS } from '../../src/chat/snapshot';
import { toRow } from '../../src/lib/schema';
import { batchesOf, logs } from '../chat/snapshot-log';
import { restored } from '../chat/world';
import { firstDifference, imageOf } from './states';

test('two states differ in a list exactly if that list is encoded differently', () => {
  const property = fc.property(logs, (log) => {
    const state = new ChatMachine();
    for (const [round, batch] of batchesOf(log).entries()) {
      const before = imageOf(restored(state));
      expect(firstDifference(before, imageOf(state))).toBeUndefined();
      state.apply(round, batch);
      const after = imageOf(state);
      expect(firstDifference(before, after)).toBe('head');
      for (const { name, row } of LISTS) {
        const [a, b] = [before, after].map(({ lists }) => JSON.stringify(lists[name]?.map((one) => toRow(row, one))));
        const mixed = { head: before.head, lists: { ...before.lists, [name]: after.lists[name] ?? [] } };
        expect(firstDifference(before, mixed)).toBe(a === b ? undefined : name);
      }
    }
  });
  fc.assert(property, { numRuns: 3 });
});
