/** Tests when a session reports a stall: the balancer answers pings, but the cluster confirms nothing. */
import { Script } from './script';

const stallsOf = (script: Script) => script.look().filter(({ type }) => type === 'stall').length;

test('an unconfirmed post is reported as a stall, even if the session keeps reopening', () => {
  const script = new Script().online().post('hello');
  for (let times = 0; times < 3; times += 1) script.pass(1800).online();
  expect(stallsOf(script)).toBe(1);
});

test('a session that cannot open or catch up reports a stall', () => {
  expect(stallsOf(new Script().assigned(1).pass(5500))).toBe(1);
  expect(stallsOf(new Script().assigned(1).welcome().pass(5500))).toBe(1);
});

test('an idle session, slow confirmations and a rate limit are not reported as stalls', () => {
  const script = new Script().online().pass(10_000).post('a', 'b', 'c');
  script.pass(3000).acks(1, 1, 1).pass(3000).says({ type: 'slowed', perSecond: 1 }).pass(3000);
  expect(stallsOf(script)).toBe(0);
});
