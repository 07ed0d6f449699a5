/**
 * Passwords. A password is one more device of a person: its key follows from the name, the password and a secret that all doors of a
 * cluster share (scrypt). So no password, and nothing that one could try passwords on without the secret, is ever in the log.
 */
import { createPrivateKey, createPublicKey, scrypt, sign } from 'node:crypto';
import { fold } from '../chat/names';
import type { Machine } from '../lib/machine';
import { KEY_BYTES, keyText, type Signer, signerOf } from '../lib/signer';

/** 16 MB and some tens of milliseconds for each attempt. */
const COST = { N: 2 ** 14, r: 8, p: 1 };
/** An Ed25519 private key in PKCS#8 is its seed behind these bytes (RFC 8410). */
const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex');

/** The secret key of whoever has this name and password. */
export async function keyOfPassword(secret: Uint8Array, name: string, password: string): Promise<string> {
  const salt = Buffer.concat([secret, Buffer.from(fold(name))]);
  const seed = await new Promise<Buffer>((resolve, reject) => {
    scrypt(password.normalize('NFC'), salt, KEY_BYTES, COST, (error, key) => (error ? reject(error) : resolve(key)));
  });
  return keyOfSeed(seed);
}

/** A secret key as text: its seed and its public key in base64url, with a dot between them. */
export function keyOfSeed(seed: Uint8Array): string {
  const secret = createPrivateKey({ key: Buffer.concat([PKCS8_HEAD, seed]), format: 'der', type: 'pkcs8' });
  return `${keyText(seed)}.${keyText(signerOf(secret, createPublicKey(secret)).key)}`;
}

/** Ten times as fast as from the seed alone. A new worker needs thousands at once. */
export function signerOfKey(key: string): Signer {
  const [d = '', x = ''] = key.split('.');
  const secret = createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x }, format: 'jwk' });
  return { key: Buffer.from(x, 'base64url'), sign: (bytes) => sign(null, bytes, secret) };
}

/** So many wrong passwords are free for one account from one address … */
const FREE_HERE = 5;
/** … and so many for one account from anywhere, and from one address for all accounts. */
const FREE_IN_ALL = 50;
const FIRST_WAIT_MS = 1000;
const MOST_WAIT_MS = 60_000;
/** Without a wrong password for this long, all are forgotten. */
const FORGET_MS = 15 * 60_000;
const MAX_REMEMBERED = 100_000;

/**
 * Slows down whoever tries passwords, for each account and each address. Who has logged in from an address before is not slowed down there
 * by what others try.
 */
export class Guesses {
  /** By account and address, by account, and by address. */
  private readonly wrong = new Map<string, { readonly count: number; readonly atMs: number }>();
  /** Accounts that have logged in, with the address. */
  private readonly known = new Set<string>();
  /** Addresses with an attempt that waits. A known account has its own place there. */
  private readonly waiting = new Set<string>();

  constructor(private readonly machine: Pick<Machine, 'clock' | 'timers'>) {}

  /**
   * Resolves when the next attempt may be made. Here it counts as wrong until `onRight`, so that nobody tries many at once.
   * @returns false: it may not be made, because another one waits. Otherwise thousands could wait side by side
   */
  async wait(account: string, address: string): Promise<boolean> {
    const here = `${account} ${address}`;
    const others = this.known.has(here) ? [] : [account, `@${address}`];
    const ms = Math.max(this.waitMs(here, FREE_HERE), ...others.map((one) => this.waitMs(one, FREE_IN_ALL)));
    const place = this.known.has(here) ? here : address;
    if (ms > 0 && this.waiting.has(place)) return false;
    this.add(here);
    if (ms === 0) return true;
    this.waiting.add(place);
    await new Promise<void>((resolve) => this.machine.timers.after(ms, resolve));
    this.waiting.delete(place);
    return true;
  }

  onWrong(account: string, address: string): void {
    this.add(account);
    this.add(`@${address}`);
  }

  onRight(account: string, address: string): void {
    const here = `${account} ${address}`;
    this.wrong.delete(here);
    this.known.add(here);
    const [oldest] = this.known;
    if (this.known.size > MAX_REMEMBERED) this.known.delete(oldest as string);
  }

  private add(what: string): void {
    const count = this.countOf(what) + 1;
    this.wrong.delete(what);
    this.wrong.set(what, { count, atMs: this.machine.clock.monotonicMs() });
    const [oldest] = this.wrong.keys();
    if (this.wrong.size > MAX_REMEMBERED) this.wrong.delete(oldest as string);
  }

  private countOf(what: string): number {
    const known = this.wrong.get(what);
    return known && this.machine.clock.monotonicMs() - known.atMs < FORGET_MS ? known.count : 0;
  }

  private waitMs(what: string, free: number): number {
    const over = this.countOf(what) - free;
    return over < 0 ? 0 : Math.min(MOST_WAIT_MS, FIRST_WAIT_MS * 2 ** over);
  }
}
