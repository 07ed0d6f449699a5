/** Tests password logins: every gateway derives the same key from a password, and guessing passwords is throttled. */
import { scryptSync } from 'node:crypto';
import { FailedLogins, keyOfPassword } from '../../../src/gateway/sessions/accounts';
import { keyOfSeed, signerOfKey } from '../../../src/lib/secret-keys';
import { keyText } from '../../../src/lib/signer';

const SECRET = Buffer.alloc(32, 1);

test("an account's key is derived only from its name, its password and the gateway's secret", async () => {
  const keyOf = async (secret: Uint8Array, name: string, password: string) =>
    keyText(signerOfKey(await keyOfPassword(secret, name, password)).key);
  const key = await keyOf(SECRET, 'alice', 'sesame');
  expect(await keyOf(SECRET, 'Alice', 'sesame')).toBe(key);
  const others = [
    keyOf(SECRET, 'alice', 'Sesame'),
    keyOf(SECRET, 'bob', 'sesame'),
    keyOf(Buffer.alloc(32), 'alice', 'sesame'),
  ];
  for (const other of await Promise.all(others)) expect(other).not.toBe(key);
});

test("the login key for a generated password depends on the gateway's secret but not on the username, and is derived without waiting for slow password hashes", async () => {
  const password = 'AAAA-BBBB-CCCC-DDDD-EEEE-FFFF-GGGG';
  const slow = keyOfPassword(SECRET, 'alice', 'sesame');
  const key = await Promise.race([slow, keyOfPassword(SECRET, 'alice', password)]);
  expect(await keyOfPassword(SECRET, 'bob', password)).toBe(key);
  expect(await keyOfPassword(Buffer.alloc(32), 'alice', password)).not.toBe(key);
});

/** Records the delay of each login attempt, in ms. */
function guessing() {
  const waits: number[] = [];
  const machine = { nowMs: 0 };
  const after = (ms: number, act: () => void) => {
    waits.push(ms);
    setImmediate(act);
    return () => {};
  };
  const clock = { monotonicMs: () => machine.nowMs, wallMs: () => 0 };
  const failedLogins = new FailedLogins({ clock, timers: { after, every: after, soon: (act) => act() } });
  const attempt = (account: string, address: string, verdict: 'right' | 'wrong' = 'wrong') =>
    failedLogins.attempt(account, address, () => new Promise((resolve) => setImmediate(resolve, verdict)));
  return { attempt, machine, taken: () => waits.splice(0) };
}

test('after a few wrong passwords, each further login attempt is delayed longer', async () => {
  const { attempt, machine, taken } = guessing();
  // Of 100 simultaneous guesses, only the few free attempts and one delayed attempt are checked. The others are rejected unchecked.
  const verdicts = await Promise.all(Array.from({ length: 100 }, () => attempt('alice', 'here')));
  expect(taken()).toEqual([1000]);
  expect(verdicts.filter((verdict) => verdict === 'wrong')).toHaveLength(6);
  for (let times = 0; times < 2; times += 1) await attempt('alice', 'here');
  expect(taken()).toEqual([2000, 4000]);
  await attempt('alice', 'there');
  await attempt('bob', 'here');
  expect(taken()).toEqual([]);
  for (let times = 0; times < 8; times += 1) await attempt('alice', 'here');
  expect(Math.max(...taken())).toBe(60_000);
  machine.nowMs += 15 * 60_000;
  await attempt('alice', 'here');
  expect(taken()).toEqual([]);
});

test.each([
  ['wrong', 51, [1000]],
  ['right', 300, []],
] as const)(
  'only failed logins are throttled: of 300 simultaneous logins with %s passwords, %i are checked',
  async (verdict, tried, waits) => {
    const { attempt, taken } = guessing();
    const verdicts = await Promise.all(Array.from({ length: 300 }, (_, at) => attempt(`name${at}`, 'proxy', verdict)));
    expect(verdicts.filter((each) => each === verdict)).toHaveLength(tried);
    expect(taken()).toEqual(waits);
  },
);

test('many wrong passwords delay new logins, but not a login from an address where that account has logged in before', async () => {
  const { attempt, taken } = guessing();
  for (let times = 0; times < 50; times += 1) await attempt('sue', 'home', 'right');
  for (let number = 0; number < 50; number += 1) {
    await attempt('sue', `address ${number}`);
    await attempt(`account ${number}`, 'home');
  }
  expect(taken()).toEqual([]);
  await attempt('sue', 'elsewhere');
  await attempt('max', 'home');
  expect(taken()).toEqual([1000, 1000]);
  await attempt('sue', 'home');
  expect(taken()).toEqual([]);
});

test('a password that version 0.3.0 generated still yields the same key', async () => {
  const password = 'AAAA-BBBB-CCCC-DDDD-EEEE-FFFF';
  expect(await keyOfPassword(SECRET, 'bob', password)).toBe(keyOfSeed(scryptSync(password, SECRET, 32)));
});
