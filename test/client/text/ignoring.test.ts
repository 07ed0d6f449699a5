import { isIgnored } from '../../../src/client/text/relevance';

const ignored = ['Troll', 'Ωμέγα', 'Strauß'].map((nick, at) => ({ nick, person: at + 1 }));

test('a person is ignored under any nick, and whoever had their nick before is not', () => {
  expect(isIgnored(ignored, { nick: 'angel', author: 1 })).toBe(true);
  expect(isIgnored(ignored, { nick: 'Troll', author: 9 })).toBe(false);
});

test('without a number the nick counts, in upper or lower case', () => {
  const nicks = ['TROLL', 'ΩΜΈΓΑ', 'strauss', 'trol', 'alice', ''];
  expect(nicks.filter((nick) => isIgnored(ignored, { nick }))).toEqual(nicks.slice(0, 3));
});
