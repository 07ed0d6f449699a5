/** Whom a message names. */
import { concerns } from '../../../src/client/text/relevance';
import { message } from '../terminal/window-model';

test.each([
  ['bob: hi', 'bob', true],
  ['BOB!', 'bob', true],
  ['hi bob.', 'bob', true],
  ['so...bob?', 'bob', true],
  ['(bob)', 'bob', true],
  ['bobby: hi', 'bob', false],
  ['bobby and bob', 'bob', true],
  ['bob-2: hi', 'bob', false],
  ['bob.smith: hi', 'bob', false],
  ['ask j.bob', 'bob', false],
  ['john.doe: are you there?', 'john.doe', true],
  ['ask john.doe.', 'john.doe', true],
  ['ask john', 'john.doe', false],
  ['Ame\u0301lie: hi', 'Am\u00e9lie', true],
  ['Ame\u0301lies hat', 'Am\u00e9lie', false],
  ['नमस्ते', 'नमस', false],
])('%j names %s: %s', (text, nick, expected) => {
  expect(concerns(message({ text }), { nick, highlights: [] })).toBe(expected);
});

test.each([
  ['the Deploy failed', true],
  ['redeployed', false],
  ['C++ or what?', true],
])('%j has a highlight: %s', (text, expected) => {
  expect(concerns(message({ text }), { nick: 'bob', highlights: ['deploy', 'c++'] })).toBe(expected);
});

test('a direct message concerns its receiver', () => {
  expect(concerns(message({ room: '@bob', text: 'psst' }), { nick: 'alice', highlights: [] })).toBe(true);
});
