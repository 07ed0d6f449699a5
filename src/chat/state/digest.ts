/**
 * Digests for comparing servers. They have 64 bits, are fast, and equal on every machine. They are not cryptographic: they find
 * faults, but somebody could construct two inputs with the same digest.
 */

import { dataViewOf } from '../messages/text';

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
    const [view, end] = [dataViewOf(value), value.length];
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

  /** 16 hexadecimal digits. */
  hex(): string {
    return hex(this.a) + hex(this.b);
  }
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
