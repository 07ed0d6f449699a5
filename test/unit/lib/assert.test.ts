import { InvariantError, invariant, unreachable } from '../../../src/lib/assert';

test('a broken invariant throws its message', () => {
  expect(() => invariant(1, 'holds')).not.toThrow();
  for (const broken of [false, 0, '', null, undefined]) {
    expect(() => invariant(broken, 'does not hold')).toThrow(new InvariantError('does not hold'));
  }
});

test('the assertion for unreachable code throws an error that names the unexpected value', () => {
  expect(() => unreachable({ type: 'new kind' } as never)).toThrow('unreachable: {"type":"new kind"}');
});
