/** What a door remembers about people. */
import { Here } from '../../src/irc/here';
import { presence } from '../client/window/window-model';

test('somebody from elsewhere has an account only while they are known not to be a guest', () => {
  const here = new Here();
  const accounts = (...nicks: string[]) => nicks.map((nick) => here.profileOf(nick).account);
  here.onPresence(presence({ event: 'join', nick: 'ann', text: '' }));
  here.onPresence(presence({ event: 'join', nick: 'gus', text: 'guest' }));
  expect(accounts('ann', 'gus', 'stranger')).toEqual(['ann', '', '']);
  here.onPresence(presence({ event: 'nick', nick: 'ann', text: 'anna' }));
  expect(accounts('ann', 'anna')).toEqual(['', 'anna']);
  here.onPresence(presence({ event: 'quit', nick: 'anna' }));
  expect(accounts('anna')).toEqual(['']);
});

test('only the latest times of read markers are kept', () => {
  const here = new Here();
  const read = { index: 1, time: 'noon' };
  for (let at = 0; at <= 32; at += 1) here.setReadTime('ann', `room${at}`, read);
  expect([here.readTimeOf('ann', 'room0'), here.readTimeOf('Ann', 'Room1')]).toEqual([undefined, read]);
  for (let at = 0; at < 2000; at += 1) here.setReadTime(`guest${at}`, 'lobby', read);
  expect(here.readTimeOf('ann', 'room1')).toBeUndefined();
});
