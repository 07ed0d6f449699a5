/** The encoding of bundles. */
import fc from 'fast-check';
import { bundled, decodeBundle, encodeBundle, unbundled } from '../../../src/protocol/wire/bundles';
import { encodeToServer } from '../../../src/protocol/wire/frames';

const u32 = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const bytes = fc.uint8Array().map((some) => Buffer.from(some));
const parcel = fc.record({ routes: fc.array(fc.record({ channel: u32, route: bytes })), payload: bytes });
const bundle = fc.record({ connectionId: u32, number: u32, parcels: fc.array(parcel) });

test('a bundle of messages round-trips through encoding, and is refused if its last byte is missing', () => {
  const property = fc.property(bundle, (written) => {
    const [header, body] = encodeBundle(written);
    expect(decodeBundle([header, body])).toEqual(written);
    if (body.length > 0) expect(decodeBundle([header, body.subarray(0, -1)])).toBeUndefined();
  });
  fc.assert(property);
});

test('an arbitrary bundle body is either refused or re-encodes to the same bytes', () => {
  const [header] = encodeBundle({ connectionId: 1, number: 1, parcels: [] });
  const property = fc.property(fc.array(fc.constantFrom(0, 0, 0, 0, 0, 1, 8, 255), { maxLength: 40 }), (numbers) => {
    const read = decodeBundle([header, Buffer.from(numbers)]);
    if (read) expect([...encodeBundle(read)[1]]).toEqual(numbers);
  });
  fc.assert(property);
});

test('messages keep their order, whether they are bundled or too large for that', () => {
  const property = fc.property(fc.array(fc.constantFrom(0, 100, 9000, 20_000)), (sizes) => {
    const route = (assignment: number) => Buffer.from(encodeToServer({ type: 'data', assignment }));
    const messages = sizes.map((size, at) => [route(at), Buffer.alloc(size, at)] as const);
    const shown = (all: readonly (readonly Uint8Array[])[]) =>
      all.map((frames) => Buffer.concat(frames).toString('hex'));
    expect(shown(bundled(messages).flatMap(unbundled))).toEqual(shown(messages));
  });
  fc.assert(property);
});
