/** Tests the encoding of bundles, which pack several small messages into one. */
import fc from 'fast-check';
import { bundled, type Message, unbundled } from '../../../../src/protocol/wire/bundles';
import { encodeToServer } from '../../../../src/protocol/wire/frames';

const bytes = fc.uint8Array().map((some) => Buffer.from(some));

test('a bundle of small messages round-trips through encoding, and is not unpacked if a byte is missing or added', async () => {
  const property = fc.property(fc.array(fc.tuple(bytes, bytes), { minLength: 2 }), (messages) => {
    const [[header, body]] = bundled(messages) as [Message];
    expect(unbundled([header, body])).toEqual(messages);
    for (const wrong of [body.subarray(0, -1), Buffer.concat([body, Buffer.of(0)])])
      expect(unbundled([header, wrong])).toEqual([[header, wrong]]);
  });
  await fc.assert(property);
});

test('messages keep their order when some are packed into bundles and others are too large for a bundle', async () => {
  const property = fc.property(fc.array(fc.constantFrom(0, 100, 9000, 20_000)), (sizes) => {
    const route = (assignment: number) => Buffer.from(encodeToServer({ type: 'data', assignment }));
    const messages = sizes.map((size, at) => [route(at), Buffer.alloc(size, at)] as const);
    const shown = (all: readonly (readonly Uint8Array[])[]) =>
      all.map((frames) => Buffer.concat(frames).toString('hex'));
    expect(shown(bundled(messages).flatMap(unbundled))).toEqual(shown(messages));
  });
  await fc.assert(property);
});
