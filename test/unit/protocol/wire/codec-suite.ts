/** The tests that every payload codec must pass, whatever it encodes. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { nameOrId } from '../../../../src/lib/schema';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import type { Bad } from '../../../../src/protocol/wire/msgpack';
import { corrupted, mutated, packed, prefixes, samples, unpacked } from './hostile';

export interface CodecUnderTest<Value extends object> {
  readonly values: fc.Arbitrary<Value>;
  kindOf(value: Value): string;
  encode(value: Value): Uint8Array;
  decode(bytes: Uint8Array): Value | Bad;
}

export function describeCodec<Value extends object>(name: string, codec: CodecUnderTest<Value>): void {
  const { values, encode, decode } = codec;
  const isBad = (bytes: Uint8Array) => 'bad' in decode(bytes);

  describe(name, () => {
    let examples: readonly Value[];
    beforeAll(async () => {
      examples = await ofEachKind(codec);
    });

    test('every value round-trips through encoding', async () => {
      await fc.assert(
        fc.property(values, (value) => expect(decode(encode(value))).toEqual(value)),
        { numRuns: 300 },
      );
    });

    test('truncated input and trailing bytes are refused', () => {
      for (const value of examples) {
        const bytes = encode(value);
        const taken = [...prefixes(bytes)].filter((part) => !isBad(part)).map((part) => part.length);
        expect({ value, taken }).toEqual({ value, taken: [] });
        for (const more of [0x00, 0xc0, 0xc1]) assert.equal(isBad(Uint8Array.from([...bytes, more])), true);
      }
    });

    test('a wrong type or an invalid number is refused in every field', () => {
      for (const value of examples) {
        const types = nameOrIdTypes(() => decode(encode(value)));
        const taken = [...corrupted(encode(value))]
          .filter(({ bytes }) => !isBad(bytes) && nameOrIdTypes(() => decode(bytes)) === types)
          .map(({ what }) => what);
        expect({ value, taken }).toEqual({ value, taken: [] });
      }
    });

    test('an extra or a missing field is refused', () => {
      for (const value of examples) {
        const fields = unpacked(encode(value));
        expect(isBad(packed([...fields, 0]))).toBe(true);
        expect(isBad(packed(fields.slice(0, -1)))).toBe(true);
      }
    });

    test('arbitrary bytes are refused with a short reason, or decode to a value that round-trips', async () => {
      const bytes = fc.oneof(fc.uint8Array({ maxLength: 100 }), mutated(values.map(encode)));
      await fc.assert(
        fc.property(bytes, (some) => {
          const value = decode(some);
          if (!('bad' in value)) expect(decode(encode(value))).toEqual(value);
          else assert.ok(value.bad.length < 200, value.bad);
        }),
        { numRuns: 300 },
      );
    });

    test('a plain Uint8Array decodes like a Buffer', () => {
      for (const value of examples) expect(decode(Uint8Array.from(encode(value)))).toEqual(value);
    });
  });
}

/** Returns the types of the values that are decoded as `nameOrId`. Only those fields accept both a number and a text. */
function nameOrIdTypes(decode: () => unknown): string {
  const read = jest.spyOn(nameOrId, 'read');
  decode();
  const types = read.mock.results.map(({ value }) => typeof value).join();
  read.mockRestore();
  return types;
}

/** The maximum size of an example value in bytes, and the number of examples of each kind. */
const EXAMPLE_BYTES = 300;
const EXAMPLES = 3;

/** Fixed examples of each kind of value, small enough to corrupt at every offset. */
async function ofEachKind<Value extends object>({
  values,
  kindOf,
  encode,
}: CodecUnderTest<Value>): Promise<readonly Value[]> {
  const found = new Map<string, Value[]>();
  for (const value of await samples(values, 1000)) {
    const kind = kindOf(value);
    const some = found.get(kind) ?? [];
    found.set(kind, some);
    if (some.length < EXAMPLES && encode(value).length <= EXAMPLE_BYTES) some.push(value);
  }
  return [...found.values()].flat();
}

/** Tests that a wrong protocol version and a wrong cluster name are refused with different reasons. */
export function describeHead(name: string, bytes: Uint8Array, decode: (bytes: Uint8Array) => object | Bad): void {
  describe(`${name}: the header check`, () => {
    const withField = (index: number, value: unknown) => {
      const fields = unpacked(bytes);
      fields[index] = value;
      return decode(packed(fields));
    };

    test('refuses another protocol version before it reads any other field', () => {
      const bad = `protocol version 1, not 19 to ${PROTOCOL_VERSION}`;
      expect(withField(0, 1)).toEqual({ bad });
      expect(decode(packed([1, 'who', 'knows', [1]]))).toEqual({ bad });
      expect(withField(0, 'x'.repeat(5000))).toEqual({ bad: 'no version' });
      expect(decode(packed([]))).toEqual({ bad: 'no version' });
    });

    test("refuses another cluster's name", () => {
      expect(withField(1, 'elsewhere')).toEqual({ bad: 'of another cluster' });
    });

    test('refuses a payload that is not an array', () => {
      expect(decode(Uint8Array.from([0x01]))).toEqual({ bad: 'not an array' });
    });
  });
}
