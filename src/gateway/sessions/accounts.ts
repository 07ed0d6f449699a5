/**
 * Password logins. A password counts as one of a person's devices. Its key is derived from the password and a secret shared by the
 * cluster's gateways, so the log alone does not allow offline password guessing.
 */

import { createHmac, scrypt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { fold } from '../../chat/values/names';
import { isMadePassword } from '../../client/session/invitations';
import { backoff } from '../../lib/backoff';
import { setBounded } from '../../lib/bounded-map';
import { type Machine, pause } from '../../lib/machine';
import { addTo, removeFrom } from '../../lib/multimap';
import { keyOfSeed } from '../../lib/secret-keys';
import { KEY_BYTES } from '../../lib/signer';

/** The scrypt parameters: 16 MB and some tens of milliseconds per attempt. */
const COST = { N: 2 ** 14, r: 8, p: 1 };
/** The length of the passwords that 0.3.0 generated. */
const OLD_PASSWORD_CHARS = 29;
/** Promise chains that each run one password hash at a time. One per two cores (at most 3), so logins cannot use all CPUs. */
const hashQueues: Promise<unknown>[] = Array.from(
  { length: Math.min(3, Math.ceil(availableParallelism() / 2)) },
  async () => {},
);

/** Derives the secret key for a name and password. */
export async function keyOfPassword(secret: Uint8Array, name: string, password: string): Promise<string> {
  // A generated password has 140 random bits, and needs no slow hash. Its key omits the name, so it survives a nick change.
  const isMade = isMadePassword(password);
  if (isMade && password.length > OLD_PASSWORD_CHARS)
    return keyOfSeed(createHmac('sha256', secret).update(`password ${password}`).digest());
  // Hash user-chosen passwords with scrypt. Do the same for passwords that version 0.3.0 generated, so that their keys do not change.
  const salt = Buffer.concat([secret, Buffer.from(isMade ? '' : fold(name))]);
  const hash = () =>
    new Promise<Buffer>((resolve, reject) => {
      scrypt(password.normalize('NFC'), salt, KEY_BYTES, COST, (error, key) => (error ? reject(error) : resolve(key)));
    });
  const seed = (hashQueues.shift() as Promise<unknown>).then(hash);
  hashQueues.push(seed.catch(() => {}));
  return keyOfSeed(await seed);
}

/** Wrong passwords allowed without a delay, for one account from one address. */
const FREE_FAILURES_PER_PAIR = 5;
/** Wrong passwords allowed without a delay, per account from all addresses, and per address for all accounts. */
const FREE_FAILURES_IN_TOTAL = 50;
const FIRST_WAIT_MS = 1000;
const MAX_WAIT_MS = 60_000;
/** A failure count resets after this long without a wrong password. */
const FORGET_MS = 15 * 60_000;

type Verdict = 'right' | 'wrong' | 'not-tried';

/**
 * Throttles password guessing with exponential backoff, per account and per address. Once a user has logged in from an address,
 * only failures for that same account and address delay them there, so an attacker elsewhere cannot lock them out.
 */
export class FailedLogins {
  /** Failure counts, keyed by account and address, by account, and by address. */
  private readonly failures = new Map<string, { readonly count: number; readonly atMs: number }>();
  /** The account and address pairs that have logged in successfully. */
  private readonly known = new Map<string, true>();
  /** Attempts in progress, by the same keys as `failures`. */
  private readonly running = new Map<string, Set<Promise<unknown>>>();
  /**
   * The clients that have a login attempt waiting out its backoff delay. A client is identified by its IP address, plus the
   * account name if that account has logged in from the address before.
   */
  private readonly waiting = new Set<string>();

  constructor(private readonly machine: Pick<Machine, 'clock' | 'timers'>) {}

  /**
   * Runs the password check, after any backoff delay.
   * @returns `too-many`, without checking, if another attempt is already waiting: parallel waits would defeat the backoff
   */
  async attempt(account: string, address: string, check: () => Promise<Verdict>): Promise<Verdict | 'too-many'> {
    const pair = `${account} ${address}`;
    const keys = [pair, account, `@${address}`];
    const isKnown = this.known.has(pair);
    const limited = isKnown ? [pair] : keys;
    const left = (key: string) => (key === pair ? FREE_FAILURES_PER_PAIR : FREE_FAILURES_IN_TOTAL) - this.countOf(key);
    // Limit concurrent attempts to the number of failures left before backoff starts, so parallel guesses cannot bypass it.
    const findFull = () => limited.find((key) => left(key) > 0 && (this.running.get(key)?.size ?? 0) >= left(key));
    for (let key = findFull(); key !== undefined; key = findFull())
      await Promise.allSettled(this.running.get(key) ?? []);
    const over = -Math.min(...limited.map(left));
    if (over >= 0) {
      const waiter = isKnown ? pair : address;
      if (this.waiting.has(waiter)) return 'too-many';
      this.waiting.add(waiter);
      await pause(this.machine, backoff(FIRST_WAIT_MS, MAX_WAIT_MS, over));
      this.waiting.delete(waiter);
    }
    const attempt: Promise<Verdict> = check()
      .then((verdict) => {
        if (verdict === 'right') this.onSuccess(pair);
        if (verdict === 'wrong') for (const key of keys) this.add(key);
        return verdict;
      })
      .finally(() => {
        for (const key of keys) removeFrom(this.running, key, attempt);
      });
    for (const key of keys) addTo(this.running, key, attempt);
    return attempt;
  }

  private onSuccess(pair: string): void {
    this.failures.delete(pair);
    setBounded(this.known, pair, true);
  }

  private add(key: string): void {
    setBounded(this.failures, key, { count: this.countOf(key) + 1, atMs: this.machine.clock.monotonicMs() });
  }

  private countOf(key: string): number {
    const known = this.failures.get(key);
    return known && this.machine.clock.monotonicMs() - known.atMs < FORGET_MS ? known.count : 0;
  }
}
