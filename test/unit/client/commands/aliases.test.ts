import { helpLines, parseInput } from '../../../../src/client/commands/input';

test.each([
  ['/j dev', '/join dev'],
  ['/part', '/leave'],
  ['/close', '/leave'],
  ['/q bob', '/query bob'],
  ['/W bob', '/whois bob'],
  ['/list', '/rooms'],
  ['/who', '/names'],
  ['/exit', '/quit'],
  ['/lastlog two words', '/search two words'],
])('the alias %s is parsed like the command %s', (short, long) => {
  expect(parseInput(short, 'lobby', 'window')).toEqual(parseInput(long, 'lobby', 'window'));
});

test('the help for a command lists its aliases, and can be looked up by alias', () => {
  const help = ['/leave [ROOM]', '  leave this room, or another one; also /part, /close'];
  expect(helpLines('leave', 'window')).toEqual(help);
  expect(helpLines('part', 'window')).toEqual(help);
  expect(helpLines('', 'plain')).toContainEqual(expect.stringMatching(/^\/join ROOM +join .*; also \/j$/));
});

test.each(['/constructor', '/toString x'])('%s is rejected as an unknown command', (typed) => {
  expect(parseInput(typed, 'lobby', 'window')).toMatchObject({ type: 'problem' });
});
