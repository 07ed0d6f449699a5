/** Passwords: the same key from every door, and no quick way to try many. */
import { Guesses, keyOfPassword, signerOfKey } from '../../src/irc/accounts';
import { keyText } from '../../src/lib/signer';

const SECRET = Buffer.alloc(32, 1);

test('a key follows from name, password and secret alone', async () => {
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

/** What somebody has to wait, in ms. */
function guessing() {
  const waits: number[] = [];
  const machine = { nowMs: 0 };
  const after = (ms: number, act: () => void) => {
    waits.push(ms);
    act();
    return () => {};
  };
  const clock = { monotonicMs: () => machine.nowMs, wallMs: () => 0 };
  const guesses = new Guesses({ clock, timers: { after, every: after, soon: (act) => act() } });
  return { guesses, machine, taken: () => waits.splice(0) };
}

test('after a few wrong passwords each further one waits longer', async () => {
  const { guesses, machine, taken } = guessing();
  // All at the same time: none gets ahead of the count, and only one waits.
  const allowed = await Promise.all(Array.from({ length: 100 }, () => guesses.wait('alice', 'here')));
  expect(taken()).toEqual([1000]);
  expect(allowed.filter(Boolean)).toHaveLength(6);
  for (let times = 0; times < 2; times += 1) await guesses.wait('alice', 'here');
  expect(taken()).toEqual([2000, 4000]);
  await guesses.wait('alice', 'there');
  await guesses.wait('bob', 'here');
  expect(taken()).toEqual([]);
  for (let times = 0; times < 8; times += 1) await guesses.wait('alice', 'here');
  expect(Math.max(...taken())).toBe(60_000);
  machine.nowMs += 15 * 60_000;
  await guesses.wait('alice', 'here');
  expect(taken()).toEqual([]);
});

test('many wrong passwords slow down everybody new, but nobody who has logged in there before', async () => {
  const { guesses, taken } = guessing();
  for (let times = 0; times < 50; times += 1) {
    await guesses.wait('sue', 'home');
    guesses.onRight('sue', 'home');
  }
  for (let number = 0; number < 50; number += 1) {
    await guesses.wait('sue', `address ${number}`);
    guesses.onWrong('sue', `address ${number}`);
    await guesses.wait(`account ${number}`, 'home');
    guesses.onWrong(`account ${number}`, 'home');
  }
  expect(taken()).toEqual([]);
  await guesses.wait('sue', 'elsewhere');
  await guesses.wait('max', 'home');
  expect(taken()).toEqual([1000, 1000]);
  await guesses.wait('sue', 'home');
  expect(taken()).toEqual([]);
});
