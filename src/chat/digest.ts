/**
 * Digests for comparing states, and the digest of a room's lines. They have 64 bits, are fast, and equal on every
 * machine. They are not cryptographic: they find faults, but somebody could construct two histories with the same
 * digest.
 */

import { converted, countTo, record } from '../lib/schema';
import { originOf } from './birth';
import type { ChatEvent } from './events';
import { dataViewOf, type Texts } from './text';

/** The state of a digest, from which another can continue. Both are signed 32-bit numbers. */
export interface DigestState {
  readonly a: number;
  readonly b: number;
}

const FIRST: DigestState = { a: 0x811c9dc5 | 0, b: 0x9e3779b9 | 0 };

/** Two independent 32-bit hashes (FNV-1a with different offsets and multipliers) over numbers, texts and bytes. */
export class Digest {
  private a: number;
  private b: number;

  /** @param from the state of another digest, to continue it */
  constructor(from = FIRST) {
    this.a = from.a;
    this.b = from.b;
  }

  state(): DigestState {
    return { a: this.a | 0, b: this.b | 0 };
  }

  /** The lower 32 bits of a whole number. */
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
    return this.range(dataViewOf(value), 0, value.length);
  }

  /** Adds the bytes at `from` up to, not including, `end`. */
  range(value: DataView, from: number, end: number): this {
    this.word(end - from);
    // Four bytes at a time, and in local variables: most of the input is lines.
    let a = this.a | 0;
    let b = this.b | 0;
    let at = from;
    for (; at + 4 <= end; at += 4) {
      const word = value.getInt32(at, true);
      a = nextA(a, word);
      b = nextB(b, word);
    }
    this.a = a;
    this.b = b;
    for (; at < end; at += 1) this.word(value.getUint8(at));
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

// ---- The digest of a room's lines ---------------------------------------------------------------------------------

/**
 * A hash chain over the lines of a room: whoever has the same digest has the same lines. It starts from the room's key and the
 * log's birth id. It does not depend on the reader, nor on how lines were grouped into runs. Messages and snapshots have it as
 * two unsigned numbers.
 */
export const RoomDigest = converted(
  record({ a: countTo(2 ** 32 - 1), b: countTo(2 ** 32 - 1) }),
  ({ a, b }): DigestState => ({ a: a | 0, b: b | 0 }),
  ({ a, b }) => ({ a: a >>> 0, b: b >>> 0 }),
);
export type RoomDigest = DigestState;

/** The fields of an EventRun that go into the digest. */
export interface LineRun extends Pick<ChatEvent, 'kind' | 'index' | 'position' | 'time' | 'nick'> {
  readonly texts: Texts;
}

const HEX = /^[0-9a-f]{16}$/;

/** The digest of a room without lines. */
export function emptyRoomDigest(room: string, birth: string): RoomDigest {
  return new Digest().text(room).text(originOf(birth)).state();
}

/** The digest after the first `count` lines of a run. */
export function digestAfter(
  before: RoomDigest,
  { kind, index, position, time, nick, texts }: LineRun,
  count = texts.count,
): RoomDigest {
  // The fields that all lines of a run share are hashed once; each line then adds only the two resulting words.
  const { a, b } = new Digest().text(kind).text(nick).number(time).state();
  const digest = new Digest(before);
  const bytes = dataViewOf(texts.bytes);
  let start = 0;
  for (let offset = 0; offset < count; offset += 1) {
    const end = start + texts.lengthOf(offset);
    digest
      .word(a)
      .word(b)
      .number(index + offset)
      .number(position + offset)
      .range(bytes, start, end);
    start = end;
  }
  return digest.state();
}

/** 16 hexadecimal digits. */
export function formatDigest(state: RoomDigest): string {
  return new Digest(state).hex();
}

/** @returns undefined if the text is not 16 hexadecimal digits */
export function parseDigest(text: string): RoomDigest | undefined {
  if (!HEX.test(text)) return undefined;
  return { a: Number.parseInt(text.slice(0, 8), 16) | 0, b: Number.parseInt(text.slice(8), 16) | 0 };
}

export function isSameDigest(one: RoomDigest, other: RoomDigest): boolean {
  return one.a === other.a && one.b === other.b;
}
