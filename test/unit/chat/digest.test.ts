import fc from 'fast-check';
import { ChatMachine } from '../../../src/chat/machine';
import { ChatFacts, TABLES } from '../../../src/chat/snapshot';
import { Table } from '../../../src/chat/state/table';
import { addHashes, Digest, hasherOf } from '../../../src/chat/values/digest';
import { count, record, type Schema, toRow } from '../../../src/lib/schema';
import { valuesOf } from '../lib/values';
import { fullDigest } from './full-digest';
import { ALICE, BOB, World } from './world';

test("the state's digest depends on a message's length, but not on its text", () => {
  const saying = (text: string) => {
    const world = World.withTwo();
    world.say(ALICE, 'lobby', text);
    world.does(ALICE, { type: 'say', room: '@bob', text, kind: 'message' }, { type: 'leave', room: 'lobby', text });
    return [world.state.digest(), fullDigest(world.state)];
  };
  expect(saying('PIN 1234')).toEqual(saying('PIN 5678'));
  expect(saying('PIN 1234')[0]).not.toBe(saying('PIN 12345')[0]);
});

test('bytes that differ in one place or in length have different digests', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary-ascii', minLength: 1, maxLength: 40 }), fc.nat(), (text, place) => {
      const at = place % text.length;
      const changed = text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ 1) + text.slice(at + 1);
      const digests = [text, changed, `${text}\0`, text.slice(0, -1)].map((each) =>
        new Digest().bytes(Buffer.from(each)).hex(),
      );
      expect(new Set(digests).size).toBe(4);
    }),
  );
});

test('the state digest differs between the notification levels "muted" and "all"', () => {
  const digests = (['muted', 'all'] as const).map((level) => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'level', room: 'lobby', level });
    return world.state.digest();
  });
  expect(digests[0]).not.toBe(digests[1]);
});

test("the digest covers a person's profile, keywords and away text, and reveals nothing about them once the person is erased", () => {
  const digestsWith = (secret: string) => {
    const world = World.withTwo().governedBy(ALICE);
    world.does(
      BOB,
      { type: 'set-profile', name: secret, who: '' },
      { type: 'keyword', text: secret, on: true },
      { type: 'away', text: secret },
    );
    const before = world.state.digest();
    world.does(ALICE, { type: 'erase-person', who: 'bob', confirmed: true });
    return { before, after: world.state.digest() };
  };
  const one = digestsWith('tulip');
  const other = digestsWith('daisy');
  expect(one.before).not.toBe(other.before);
  expect(one.after).toBe(other.after);
});

/** For each field of a record, two random values that differ only in that field. */
async function variantsOf<Value>(
  schema: Schema<Value>,
): Promise<(readonly [field: string, first: Value, changed: Value])[]> {
  const [first, ...others] = (await fc.sample(valuesOf(schema), { seed: 1, numRuns: 32 })) as [
    Value,
    Value,
    ...Value[],
  ];
  if (schema.holds.kind !== 'record') return [['the value', first, others[0]]];
  const encoded = (value: Value) => JSON.stringify(toRow(schema, value));
  return Object.keys(schema.holds.fields).map((field) => {
    const variants = others.map((other) => ({ ...first, [field]: other[field as keyof Value] }));
    return [field, first, variants.find((one) => encoded(one) !== encoded(first)) ?? first];
  });
}

test.each(TABLES)(
  'each field of the table $name changes the digest, and a deleted row leaves no trace',
  async (declared) => {
    // The table is created without its `onDelete` hook, which could write to other tables.
    const table = new Table(declared);
    const ignored = (await variantsOf(declared.row)).filter(([, ...rows]) => {
      const [first, changed] = rows.map((row) => {
        const state = new ChatMachine();
        state.table(declared).put(row);
        table.put(row);
        const sum = table.commit(0);
        table.delete(declared.key(row));
        expect(table.commit(sum)).toBe(0);
        return state.digest();
      });
      return first === changed;
    });
    expect(ignored.map(([field]) => field)).toEqual([]);
  },
);

test('each field of the state outside of tables changes the digest', async () => {
  const digestOf = (head: ChatFacts) => new ChatMachine({ head, lists: {} }).digest();
  const ignored = (await variantsOf(ChatFacts)).filter(([, first, changed]) => digestOf(first) === digestOf(changed));
  expect(ignored.map(([field]) => field)).toEqual([]);
});

test('swapping the values of two rows changes the digest', () => {
  const hash = hasherOf(record({ key: count, value: count }), 'table');
  const sums = new Set<number>();
  for (let a = 0; a < 200; a += 1)
    for (let b = 0; b < 200; b += 1) sums.add(addHashes(hash({ key: 1, value: a }), hash({ key: 2, value: b })));
  expect(sums.size).toBe(200 * 200);
});
