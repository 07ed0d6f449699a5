/** Tests the gateway's cache of information about users. */

import { GatewayCache, hostOf } from '../../../../src/gateway/irc/cache';
import { roomEvent } from '../../client/events';

test('a user on another gateway gets an IRC account name only while the cache knows that the user is not anonymous', () => {
  const cache = new GatewayCache();
  const accountOf = (nick: string, author: number) => cache.profileOf({ nick, author }).account;
  cache.onRoomEvent(roomEvent({ event: 'join', nick: 'ann', author: 1, text: '' }));
  cache.onRoomEvent(roomEvent({ event: 'join', nick: 'gus', author: 2, anonymous: true }));
  expect([accountOf('ann', 1), accountOf('gus', 2), accountOf('stranger', 3)]).toEqual(['ann', '', '']);
  // Author 4 is an anonymous user who once had the nick `ann`. The gateway must not attribute the account that now has that nick to them.
  expect([accountOf('ann', 4), accountOf('anna', 1)]).toEqual(['', 'anna']);
  cache.onRoomEvent(roomEvent({ event: 'quit', nick: 'anna', author: 1 }));
  expect(accountOf('anna', 5)).toBe('');
});

test('imported authors without an account get distinct host names', () => {
  const [ann, same, bob] = ['ann', 'ANN', 'bob'].map((nick) => hostOf({ nick }));
  expect([ann === same, ann === bob]).toEqual([true, false]);
});

test('the cache of read marker times is bounded, and drops the oldest entries', () => {
  const cache = new GatewayCache();
  const read = { index: 1, time: 'noon' };
  for (let at = 0; at <= 32; at += 1) cache.setReadTime(1, `room${at}`, read);
  expect([cache.readTimeOf(1, 'room0'), cache.readTimeOf(1, 'Room1')]).toEqual([undefined, read]);
  for (let at = 0; at < 2000; at += 1) cache.setReadTime(2 + at, 'lobby', read);
  expect(cache.readTimeOf(1, 'room1')).toBeUndefined();
});
