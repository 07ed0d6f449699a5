/**
 * Validation of user-written text, and compact storage of many texts as bytes. All servers must validate a text identically, so
 * nothing here depends on the locale or the Node version.
 */

import { areUtf8 } from '#utf8';
import { isCount, type Schema, SchemaError } from '../../lib/schema';
import { type ChatLimits, MAX_STRING_BYTES } from './limits';
import type { TextKind } from './refusal-texts';
import { type Refusal, refuse } from './refusals';

/** Control characters other than the line break and the tab. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it looks for
const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/;

/** Fast path: matches printable ASCII, which covers most texts and is faster than searching for control characters. */
const PLAIN = /^[\t\n\x20-\x7e]*$/;

const ENCODER = new TextEncoder();
/** A reusable buffer for measuring UTF-8 lengths. Texts that do not fit are rare. */
const SCRATCH = new Uint8Array(16 * 1024);
/** The most bytes that one UTF-16 unit takes in UTF-8. */
const MAX_UNIT_BYTES = 3;

/** The length of a text in UTF-8 bytes. */
export function utf8Length(text: string): number {
  if (MAX_UNIT_BYTES * text.length > SCRATCH.length) return ENCODER.encode(text).length;
  return ENCODER.encodeInto(text, SCRATCH).written;
}

/** Whether a text exceeds this many UTF-8 bytes. It is encoded only if its UTF-16 length does not decide the matter. */
export function isLongerThan(text: string, bytes: number): boolean {
  return text.length > bytes || (MAX_UNIT_BYTES * text.length > bytes && utf8Length(text) > bytes);
}

/** Returns why a message's text is invalid, or undefined if it is valid. */
export function refuseText(
  text: string,
  limits: Pick<ChatLimits, 'textBytes'>,
  what: TextKind = 'message',
): Refusal | undefined {
  if (text.trim() === '') return refuse('empty-text', what);
  return refuseAnyText(text, limits.textBytes, what);
}

/** Returns why a topic, away text or reason is invalid, or undefined if it is valid. It may be empty. */
export function refuseNote(text: string, limits: ChatLimits): Refusal | undefined {
  return refuseAnyText(text, limits.topicBytes, 'note');
}

function refuseAnyText(text: string, maxBytes: number, what: TextKind): Refusal | undefined {
  if (isLongerThan(text, maxBytes)) return refuse('text-too-long', what, maxBytes);
  if (PLAIN.test(text)) return undefined;
  if (!text.isWellFormed()) return refuse('bad-unicode', what);
  if (CONTROL.test(text)) return refuse('control-characters', what);
  return undefined;
}

/** Truncates a text to at most `bytes` UTF-8 bytes, at a character boundary. */
export function shorten(text: string, bytes: number): string {
  return isLongerThan(text, bytes) ? text.slice(0, ENCODER.encodeInto(text, new Uint8Array(bytes)).read) : text;
}

/** Truncates a text to at most `units` UTF-16 units. A truncated text ends with `…`. */
export function clipped(text: string, units: number): string {
  // Joining makes a copy. A slice would keep all of the text in memory.
  return text.length <= units ? text : [...text.slice(0, units - 1).toWellFormed(), '…'].join('');
}

// ---- Many texts as bytes -------------------------------------------------------------------------------------------

const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const TAB = 0x09;
const LINE_BREAK = 0x0a;
const SPACE = 0x20;
const TILDE = 0x7e;
// These constants let `isPrintable` check four bytes at once.
const HIGHEST = 0x80808080;
const SPACES = 0x20202020;
const ONES = 0x01010101;

/**
 * An immutable list of texts, kept as UTF-8 in one byte array all the way from the client to the disk and to readers. Strings are
 * decoded only on demand. The array may be a view of the network message that the texts arrived in, so holding on to the texts
 * keeps that whole message in memory.
 */
export class Texts {
  /**
   * @param bytes all texts, each valid UTF-8 by itself
   * @param ends the offset after each text, ascending
   */
  constructor(
    readonly bytes: Uint8Array,
    private readonly ends: readonly number[],
  ) {}

  /** Encodes strings as UTF-8. Unpaired surrogates become U+FFFD. */
  static of(texts: readonly string[]): Texts {
    const whole = texts.join('');
    const bytes = ENCODER.encode(whole);
    // Most texts are ASCII: then a UTF-16 unit is one byte.
    if (bytes.length !== whole.length) {
      const parts = texts.map((text) => ENCODER.encode(text));
      return Texts.concat(parts.map((part) => new Texts(part, [part.length])));
    }
    let end = 0;
    return new Texts(
      bytes,
      texts.map((text) => {
        end += text.length;
        return end;
      }),
    );
  }

  static concat(all: readonly Texts[]): Texts {
    const bytes = new Uint8Array(all.reduce((sum, texts) => sum + texts.bytes.length, 0));
    const ends: number[] = [];
    let at = 0;
    for (const texts of all) {
      bytes.set(texts.bytes, at);
      for (const end of texts.ends) ends.push(at + end);
      at += texts.bytes.length;
    }
    return new Texts(bytes, ends);
  }

  get count(): number {
    return this.ends.length;
  }

  /** The length of one text in bytes. */
  lengthOf(index: number): number {
    return (this.ends[index] as number) - this.startOf(index);
  }

  at(index: number): string {
    return DECODER.decode(this.bytes.subarray(this.startOf(index), this.ends[index]));
  }

  /** Decodes all texts, which is faster than calling `at` for each. */
  toStrings(): readonly string[] {
    const { bytes, ends } = this;
    const whole = DECODER.decode(bytes);
    if (ends.length === 1) return [whole];
    // Most texts are ASCII: then a byte is one UTF-16 unit.
    if (whole.length !== bytes.length) return ends.map((_, index) => this.at(index));
    let start = 0;
    return ends.map((end) => {
      const text = whole.slice(start, end);
      start = end;
      return text;
    });
  }

  /** The texts from one index up to another. Copies, because a view would keep the bytes of all texts in memory. */
  slice(from: number, to: number): Texts {
    if (from === 0 && to === this.count) return this;
    const start = this.startOf(from);
    const bytes = new Uint8Array(this.bytes.subarray(start, this.ends[to - 1]));
    return new Texts(
      bytes,
      this.ends.slice(from, to).map((end) => end - start),
    );
  }

  /**
   * Whether each text is printable ASCII with tabs and line breaks, not blank, and at most this long. `refuseText`
   * accepts all such texts; others have to be checked one by one.
   */
  arePlain(maxBytes: number): boolean {
    for (let index = 0; index < this.count; index += 1) {
      if (this.lengthOf(index) > maxBytes || this.isBlank(index)) return false;
    }
    return isPrintable(this.bytes);
  }

  private isBlank(index: number): boolean {
    const end = this.ends[index] as number;
    for (let at = this.startOf(index); at < end; at += 1) if ((this.bytes[at] as number) > SPACE) return false;
    return true;
  }

  private startOf(index: number): number {
    return index === 0 ? 0 : (this.ends[index - 1] as number);
  }
}

/**
 * The schema of `Texts`: two values in a row, the byte length of each text and the concatenated UTF-8. It is hand-written for
 * speed, because every post passes through it.
 * @param max the maximum number of texts
 */
export function textsTo(max: number): Schema<Texts> {
  return {
    holds: { kind: 'custom', name: 'texts' },
    width: 2,
    write: (texts, row) => {
      const lengths: number[] = [];
      for (let index = 0; index < texts.count; index += 1) lengths.push(texts.lengthOf(index));
      row.push(lengths, texts.bytes);
    },
    read: (row, at, name) => {
      const lengths = row[at];
      const bytes = row[at + 1];
      if (!Array.isArray(lengths) || lengths.length === 0 || lengths.length > max) {
        throw new SchemaError(`${name}: expected a list of 1 to ${max} texts`);
      }
      if (!(bytes instanceof Uint8Array)) throw new SchemaError(`${name}: expected the texts as a byte array`);
      const ends: number[] = [];
      let end = 0;
      for (const length of lengths) {
        if (!isCount(length) || length > MAX_STRING_BYTES)
          throw new SchemaError(`${name}: a text has an invalid length`);
        end += length;
        ends.push(end);
      }
      if (end !== bytes.length) throw new SchemaError(`${name}: the texts have ${bytes.length} bytes, expected ${end}`);
      if (!areUtf8(bytes, ends)) throw new SchemaError(`${name}: a text is not UTF-8`);
      return new Texts(bytes, ends);
    },
  };
}

/** A `DataView` of the same memory, for reading several bytes at once. */
export function dataViewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/**
 * Whether all bytes are printable ASCII, tabs or line breaks. Tests four bytes at once: a byte outside 0x20–0x7e sets a top bit
 * in the result, and only then are the four checked individually.
 */
function isPrintable(bytes: Uint8Array): boolean {
  const { length } = bytes;
  const view = dataViewOf(bytes);
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    const four = view.getInt32(at, true);
    if (((four | (four - SPACES) | (four + ONES)) & HIGHEST) === 0) continue;
    for (let one = at; one < at + 4; one += 1) if (!isPrintableByte(bytes[one] as number)) return false;
  }
  for (; at < length; at += 1) if (!isPrintableByte(bytes[at] as number)) return false;
  return true;
}

function isPrintableByte(byte: number): boolean {
  return (byte >= SPACE && byte <= TILDE) || byte === TAB || byte === LINE_BREAK;
}

/** Appends `: reason` to a text, unless the reason is empty. */
export function withReason(what: string, reason: string): string {
  return reason === '' ? what : `${what}: ${reason}`;
}
