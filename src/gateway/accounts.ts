/**
 * Passwords. A password is one more device of a person: its key follows from the name, the password and a secret that all gateways of a
 * cluster share (scrypt). So nothing that one could try a chosen password on without the secret is ever in the log.
 */

import { scrypt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { fold } from '../chat/names';
import { isMadePassword } from '../client/session/invitations';
import type { Machine } from '../lib/machine';
import { addTo, removeFrom } from '../lib/multimap';
import { keyOfSeed } from '../lib/secret-keys';
import { KEY_BYTES } from '../lib/signer';
import { remember } from './remember';

/** 16 MB and some tens of milliseconds for each attempt. */
const COST = { N: 2 ** 14, r: 8, p: 1 };
/** The last attempt in each lane. Passwords get half of the cores, so that those who are in do not notice a crowd that logs in. */
const lanes: Promise<unknown>[] = Array.from(
  { length: Math.min(3, Math.ceil(availableParallelism() / 2)) },
  async () => {},
);

/** The secret key of whoever has this name and password. */
export async function keyOfPassword(secret: Uint8Array, name: string, password: string): Promise<string> {
  // One that the chat made needs no name, and so goes on working when its person takes another nick.
  const salt = Buffer.concat([secret, Buffer.from(isMadePassword(password) ? '' : fold(name))]);
  const hash = () =>
    new Promise<Buffer>((resolve, reject) => {
      scrypt(password.normalize('NFC'), salt, KEY_BYTES, COST, (error, key) => (error ? reject(error) : resolve(key)));
    });
  const seed = (lanes.shift() as Promise<unknown>).then(hash);
  lanes.push(seed.catch(() => {}));
  return keyOfSeed(await seed);
}

/** So many wrong passwords are free for one account from one address … */
const FREE_HERE = 5;
/** … and so many for one account from anywhere, and from one address for all accounts. */
const FREE_IN_ALL = 50;
const FIRST_WAIT_MS = 1000;
const MAX_WAIT_MS = 60_000;
/** Without a wrong password for this long, all are forgotten. */
const FORGET_MS = 15 * 60_000;

type Verdict = 'right' | 'wrong' | 'not-tried';

/**
 * Slows down whoever tries passwords, for each account and each address. Who has logged in from an address before is not slowed down there
 * by what others try.
 */
export class Guesses {
  /** By account and address, by account, and by address. */
  private readonly wrong = new Map<string, { readonly count: number; readonly atMs: number }>();
  /** Accounts that have logged in, with the address. */
  private readonly known = new Map<string, true>();
  /** Attempts without an outcome, by the same keys as `wrong`. */
  private readonly running = new Map<string, Set<Promise<unknown>>>();
  /** Addresses with an attempt that waits. A known account has its own place there. */
  private readonly waiting = new Set<string>();

  constructor(private readonly machine: Pick<Machine, 'clock' | 'timers'>) {}

  /**
   * Tries a password when its turn has come.
   * @returns `too-many`: it was not tried, because another one waits. Otherwise thousands could wait side by side
   */
  async attempt(account: string, address: string, check: () => Promise<Verdict>): Promise<Verdict | 'too-many'> {
    const here = `${account} ${address}`;
    const keys = [here, account, `@${address}`];
    const isKnown = this.known.has(here);
    const limited = isKnown ? [here] : keys;
    const left = (key: string) => (key === here ? FREE_HERE : FREE_IN_ALL) - this.countOf(key);
    // No more run at once than may be wrong. So a burst of guesses gains nothing, and a crowd with right passwords gets in.
    const findFull = () => limited.find((key) => left(key) > 0 && (this.running.get(key)?.size ?? 0) >= left(key));
    for (let key = findFull(); key !== undefined; key = findFull())
      await Promise.allSettled(this.running.get(key) ?? []);
    const over = -Math.min(...limited.map(left));
    if (over >= 0) {
      const place = isKnown ? here : address;
      if (this.waiting.has(place)) return 'too-many';
      this.waiting.add(place);
      const ms = Math.min(MAX_WAIT_MS, FIRST_WAIT_MS * 2 ** over);
      await new Promise<void>((resolve) => this.machine.timers.after(ms, resolve));
      this.waiting.delete(place);
    }
    const attempt: Promise<Verdict> = check()
      .then((verdict) => {
        if (verdict === 'right') this.onRight(here);
        if (verdict === 'wrong') for (const key of keys) this.add(key);
        return verdict;
      })
      .finally(() => {
        for (const key of keys) removeFrom(this.running, key, attempt);
      });
    for (const key of keys) addTo(this.running, key, attempt);
    return attempt;
  }

  private onRight(here: string): void {
    this.wrong.delete(here);
    remember(this.known, here, true);
  }

  private add(what: string): void {
    remember(this.wrong, what, { count: this.countOf(what) + 1, atMs: this.machine.clock.monotonicMs() });
  }

  private countOf(what: string): number {
    const known = this.wrong.get(what);
    return known && this.machine.clock.monotonicMs() - known.atMs < FORGET_MS ? known.count : 0;
  }
}
