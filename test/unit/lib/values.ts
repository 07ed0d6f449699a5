/** Generates random values for any schema of src/lib/schema.ts, including the extreme values that the schema allows. */
import fc from 'fast-check';
import { Texts } from '../../../src/chat/values/text';
import type { Of, Schema } from '../../../src/lib/schema';

/** Generates texts, including those that encoders tend to get wrong. */
const texts = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ unit: 'grapheme', minLength: 100, maxLength: 300 }),
  fc.constantFrom('', '\ufeffa mark before it', '\ufffd', 'é', '🙂', '\u0000', 'long '.repeat(60)),
);
const bytes = fc.oneof(
  fc.uint8Array(),
  fc.uint8Array({ minLength: 250, maxLength: 300 }),
  fc.constant(new Uint8Array(0)),
);
/** The maximum length of a generated list. Short lists are enough to test an encoding. */
const MAX_ITEMS = 9;

/** Generators for schemas with hand-written encodings, by name. */
const CUSTOM: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  texts: fc.array(texts, { minLength: 1, maxLength: 20 }).map((all) => Texts.of(all)),
};

export function valuesOf<Described extends Schema<unknown>>(schema: Described): fc.Arbitrary<Of<Described>> {
  return arbitraryOf(schema) as fc.Arbitrary<Of<Described>>;
}

/** Caches the generators, because many schemas share parts, and building a generator for a pattern is slow. */
const built = new Map<Schema<unknown>, fc.Arbitrary<unknown>>();

function arbitraryOf(schema: Schema<unknown>): fc.Arbitrary<unknown> {
  const arbitrary = built.get(schema) ?? build(schema);
  built.set(schema, arbitrary);
  return arbitrary;
}

function build(schema: Schema<unknown>): fc.Arbitrary<unknown> {
  const { holds } = schema;
  switch (holds.kind) {
    case 'count':
      return countsFrom(holds.min, holds.max);
    case 'text': {
      const { pattern, max, orId } = holds;
      if (orId) return fc.oneof(texts, fc.maxSafeNat());
      if (pattern) return fc.stringMatching(pattern);
      return max === undefined ? texts : texts.map((text) => text.slice(0, max).toWellFormed());
    }
    case 'flag':
      return fc.boolean();
    case 'bytes':
      return holds.length === undefined ? bytes : fc.uint8Array({ minLength: holds.length, maxLength: holds.length });
    case 'one of':
      return fc.constantFrom(...holds.names);
    case 'list':
      return fc.array(arbitraryOf(holds.item), { maxLength: Math.min(holds.max, MAX_ITEMS) });
    case 'record': {
      const always = 'type' in schema ? { type: fc.constant(schema.type) } : {};
      const fields = Object.entries(holds.fields).map(([name, field]) => [name, arbitraryOf(field)] as const);
      return fc.record({ ...always, ...Object.fromEntries(fields) });
    }
    case 'union':
      return fc.oneof(...holds.members.map(arbitraryOf));
    case 'converted':
      return arbitraryOf(holds.inner).map(holds.from);
    case 'checked':
      return arbitraryOf(holds.inner).filter(holds.passes);
    case 'custom':
      return CUSTOM[holds.name] ?? fc.constant(undefined);
  }
}

/** Generates small counts and large counts with equal probability, and also the bounds themselves. */
function countsFrom(min: number, max: number): fc.Arbitrary<number> {
  const small = Math.min(max, min + 200);
  return fc.oneof(
    fc.integer({ min, max: small }),
    fc.maxSafeNat().map((number) => min + (number % (max - min + 1))),
    fc.constantFrom(min, max),
  );
}
