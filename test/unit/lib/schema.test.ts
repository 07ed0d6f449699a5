import {
  count,
  flag,
  fromJson,
  fromRow,
  nameOrId,
  oneOf,
  optional,
  textTo,
  withDefault,
} from '../../../src/lib/schema';

const FIELDS = {
  name: textTo(3),
  size: optional(count),
  on: withDefault(flag, true),
  mode: optional(oneOf(['a', 'b'])),
};

test('schema validation accepts JSON that omits optional or defaulted fields, or has extra fields', () => {
  expect(fromJson(FIELDS, { name: 'x', other: 1 })).toStrictEqual({ name: 'x', on: true });
  const all = { name: 'x', size: 0, on: false, mode: 'b' };
  expect(fromJson(FIELDS, all)).toStrictEqual(all);
});

test.each([
  [{}, 'name is missing'],
  [{ name: 1 }, 'name has to be a text'],
  [{ name: 'long' }, 'name: not a text of at most 3 characters'],
  [{ name: '', size: -1 }, 'size has to be a whole number, 0 or more'],
  [{ name: '', on: null }, 'on has to be true or false'],
  [{ name: '', mode: 0 }, 'mode has to be one of a, b'],
])('schema validation refuses the invalid object %j with a reason', (object, message) => {
  expect(() => fromJson(FIELDS, object)).toThrow(message);
});

test('a `nameOrId` field accepts a numeric ID in a binary row, but only a name in JSON', () => {
  expect([fromRow(nameOrId, ['17'], 'room'), fromRow(nameOrId, [17], 'room')]).toEqual(['17', 17]);
  expect(() => fromRow(nameOrId, [-1], 'room')).toThrow('room: neither a name nor an ID');
  expect(() => fromJson({ room: nameOrId }, { room: 17 })).toThrow('room has to be a text');
});
