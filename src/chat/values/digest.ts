/**
 * 64-bit digests, with which servers check that their states are equal. They are fast, and give the same result on
 * every machine. They are not cryptographic: they detect faults, but an attacker could construct two inputs with the
 * same digest.
 */

import { getOrInsert } from '../../lib/multimap';
import { type Schema, toRow } from '../../lib/schema';
import { dataViewOf } from './text';

/** Hashes stay below this bound, so that the sum of two is still exact in a floating-point number. */
const HASH_RANGE = 2 ** 52;
/**
 * The hash of a list or map with more items than this is cached. That is safe, because the state never mutates them in
 * place.
 */
const MAX_UNCACHED_ITEMS = 16;

/** Two independent 32-bit hashes (FNV-1a with different offsets and multipliers) over numbers, texts and bytes. */
export class Digest {
  private a = 0x811c9dc5 | 0;
  private b = 0x9e3779b9 | 0;

  /** The first of the two hashes, unsigned. */
  get firstWord(): number {
    return this.a >>> 0;
  }

  /** Adds the lower 32 bits of an integer. */
  word(word: number): this {
    this.a = nextA(this.a, word);
    this.b = nextB(this.b, word);
    return this;
  }

  number(value: number): this {
    this.word(value >>> 0);
    this.word(Math.floor(value / 4294967296) >>> 0);
    return this;
  }

  text(value: string): this {
    this.word(value.length);
    // Two UTF-16 units at a time: most of the input is text.
    const even = value.length & ~1;
    for (let index = 0; index < even; index += 2) {
      this.word(value.charCodeAt(index) | (value.charCodeAt(index + 1) << 16));
    }
    if (even < value.length) this.word(value.charCodeAt(even));
    return this;
  }

  bytes(value: Uint8Array): this {
    const view = dataViewOf(value);
    const end = value.length;
    this.word(end);
    // Four bytes at a time and in local variables, for speed: most of the input is message text.
    let a = this.a | 0;
    let b = this.b | 0;
    let at = 0;
    for (; at + 4 <= end; at += 4) {
      const word = view.getInt32(at, true);
      a = nextA(a, word);
      b = nextB(b, word);
    }
    this.a = a;
    this.b = b;
    for (; at < end; at += 1) this.word(view.getUint8(at));
    return this;
  }

  /** Adds the values of a row (lib/schema.ts). */
  row(values: readonly unknown[]): this {
    for (const value of values) {
      if (typeof value === 'number') this.number(value);
      else if (typeof value === 'string') this.text(value);
      else if (typeof value === 'boolean') this.word(value ? 1 : 0);
      else if (value instanceof Uint8Array) this.bytes(value);
      else this.word((value as readonly unknown[]).length).row(value as readonly unknown[]);
    }
    return this;
  }

  /**
   * Returns the digest as an integer below `HASH_RANGE`. The bits are mixed once more, or similar inputs could cancel
   * out in a sum.
   */
  integer(): number {
    const low = nextB(nextB(this.b, this.a), 0);
    const high = nextB(nextB(this.a, low), 0);
    return (high >>> 12) * 2 ** 32 + (low >>> 0);
  }

  /** 16 hexadecimal digits. */
  hex(): string {
    return hex(this.a) + hex(this.b);
  }
}

/** Adds a hash to a sum of hashes, modulo `HASH_RANGE`. Pass the negated hash to remove it from the sum. */
export function addHashes(sum: number, hash: number): number {
  return (sum + (hash < 0 ? hash + HASH_RANGE : hash)) % HASH_RANGE;
}

/** Returns a function that hashes all fields of a value. Values with the same encoding have the same hash. */
export function hasherOf(schema: Schema<unknown>, seed: string): (value: unknown) => number {
  const add = adderOf(schema);
  const first = new Digest().text(seed).firstWord;
  return (value) => add(new Digest().word(first), value).integer();
}

function adderOf(schema: Schema<unknown>): (digest: Digest, value: unknown) => Digest {
  const { holds, digested = (value) => toRow(schema, value) } = schema;
  if (holds.kind === 'count') return (digest, value) => digest.number(value as number);
  if (holds.kind === 'text' || holds.kind === 'one of') return (digest, value) => digest.text(value as string);
  if (holds.kind === 'flag') return (digest, value) => digest.word(Number(value));
  if (holds.kind === 'record') {
    const fields = Object.entries(holds.fields).map(([name, field]) => ({ name, add: adderOf(field) }));
    return (digest, value) => {
      for (const { name, add } of fields) add(digest, (value as Record<string, unknown>)[name]);
      return digest;
    };
  }
  const cache = new WeakMap<object, number>();
  const hash = (value: unknown) => new Digest().row(digested(value)).integer();
  return (digest, value) => {
    const items = Array.isArray(value) ? value.length : value instanceof Map ? value.size : 0;
    if (value === undefined || (holds.kind === 'list' && items === 0)) return digest.word(0);
    if (items <= MAX_UNCACHED_ITEMS) return digest.number(hash(value));
    return digest.number(getOrInsert(cache, value as object, hash));
  };
}

function nextA(a: number, word: number): number {
  return Math.imul(a ^ word, 0x01000193);
}

function nextB(b: number, word: number): number {
  const mixed = Math.imul(b ^ word, 0x85ebca6b);
  return mixed ^ (mixed >>> 13);
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0');
}
