import assert from 'node:assert/strict';
import fc from 'fast-check';
import { ChatMachine } from '../../../src/chat/machine';
import { TABLES } from '../../../src/chat/snapshot';
import { type Marks, NO_MARK, packMarks } from '../../../src/chat/state/retention';
import { newRoom } from '../../../src/chat/state/rooms';
import { toRow } from '../../../src/lib/schema';
import { batchesOf, logs } from '../../unit/chat/snapshot-log';
import { restored } from '../../unit/chat/world';
import { firstDifference } from './states';

test("the simulator's state comparison reports a table as different if and only if its encoded rows differ", async () => {
  const property = fc.property(logs, (log) => {
    const state = new ChatMachine();
    for (const [round, batch] of batchesOf(log).entries()) {
      const before = restored(state).image();
      expect(firstDifference(before, state.image())).toBeUndefined();
      state.apply(round, batch);
      const after = state.image();
      expect(firstDifference(before, after)).toBe('head');
      for (const { name, row } of TABLES) {
        const [a, b] = [before, after].map(({ lists }) => JSON.stringify(lists[name]?.map((one) => toRow(row, one))));
        const mixed = { head: before.head, lists: { ...before.lists, [name]: after.lists[name] ?? [] } };
        assert.equal(firstDifference(before, mixed), a === b ? undefined : name);
      }
    }
  });
  await fc.assert(property, { numRuns: 3 });
});

test.each(Object.keys(NO_MARK))(
  "the simulator's state comparison detects a change in the field %s of a room's retention marks, whether they are stored packed or not",
  (field) => {
    const { head, lists } = new ChatMachine().image();
    const withMarks = (marks: Marks) => ({
      head,
      lists: { ...lists, rooms: [{ ...newRoom('lobby', 'lobby', { ...head, newNumber: () => 1 }), marks }] },
    });
    const changed = [{ ...NO_MARK, [field]: 1 }];
    for (const marks of [changed, packMarks(changed)]) {
      expect(firstDifference(withMarks([NO_MARK]), withMarks(marks))).toBe('rooms');
      expect(firstDifference(withMarks(changed), withMarks(marks))).toBeUndefined();
    }
  },
);
