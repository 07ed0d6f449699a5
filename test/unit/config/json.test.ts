/** `parseJson` accepts the same texts as `JSON.parse`, except for repeated keys. */
import fc from 'fast-check';
import { parseJson } from '../../../src/config/json';

function parses(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

test("the configuration's JSON parser accepts any valid JSON", async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), fc.constantFrom(undefined, 1, '\t'), (value, indent) => {
      const text = JSON.stringify(value, null, indent);
      expect(parseJson('file', text)).toEqual({ value: JSON.parse(text) });
    }),
  );
});

test('JSON with one changed, missing or extra character is refused if and only if JSON.parse refuses it', async () => {
  const change = fc.record({
    value: fc.jsonValue({ maxDepth: 3 }),
    at: fc.nat(),
    lost: fc.nat(2),
    put: fc.constantFrom(...'{}[],:"0-1e.\\u \ntfn\u0001', ''),
  });
  await fc.assert(
    fc.property(change, ({ value, at, lost, put }) => {
      const whole = JSON.stringify(value);
      const from = at % (whole.length + 1);
      const text = whole.slice(0, from) + put + whole.slice(from + lost);
      const parsed = parseJson('file', text);
      if ('value' in parsed) expect(parsed.value).toEqual(JSON.parse(text));
      else if (!parsed.problem.endsWith('appears twice')) expect(parses(text)).toBe(false);
    }),
    { numRuns: 1000 },
  );
});
