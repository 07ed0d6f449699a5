import { isIgnored } from '../../../src/client/text/relevance';

test('upper and lower case do not matter', () => {
  const ignored = ['Troll', 'Ωμέγα', 'Strauß'];
  for (const nick of ['troll', 'TROLL', 'ΩΜΈΓΑ', 'STRAUSS'])
    expect([nick, isIgnored(ignored, nick)]).toEqual([nick, true]);
  for (const nick of ['trol', 'alice', '']) expect([nick, isIgnored(ignored, nick)]).toEqual([nick, false]);
  expect(isIgnored([], 'troll')).toBe(false);
});

test('the nicks are folded once, and not for each message', () => {
  let looks = 0;
  const ignored = new Proxy(['troll', 'Ωμέγα'], {
    get(nicks, key, receiver) {
      if (key === '0' || key === '1') looks += 1;
      return Reflect.get(nicks, key, receiver);
    },
  });
  for (let index = 0; index < 100; index += 1) isIgnored(ignored, `bob${index}`);
  expect(looks).toBe(2);
});

test('a changed list counts at once', () => {
  expect(isIgnored(['bob'], 'bob')).toBe(true);
  expect(isIgnored(['zoe'], 'bob')).toBe(false);
});
