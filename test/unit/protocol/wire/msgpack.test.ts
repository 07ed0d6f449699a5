/** msgpackr reads texts with a native add-on, or in JavaScript where that is not installed. Servers of both kinds must agree. */
import fc from 'fast-check';

type Msgpack = typeof import('../../../../src/protocol/wire/msgpack');

function load(hasAddOn: boolean): Msgpack {
  jest.resetModules();
  const env = jest.replaceProperty(process, 'env', { MSGPACKR_NATIVE_ACCELERATION_DISABLED: String(!hasAddOn) });
  const msgpack = require('../../../../src/protocol/wire/msgpack');
  env.restore();
  return msgpack;
}

const start = fc.constantFrom('', '\ufeff', '\ufeff\ufeff', '\ufefe', 'é');
const text = fc
  .tuple(start, fc.string({ unit: 'binary' }), fc.constantFrom(0, 16, 64, 300))
  .map(([first, middle, more]) => first + middle + 'x'.repeat(more));
const leaf = fc.oneof(text, fc.nat());

test.each([true, false])('every string round-trips through MessagePack (native add-on: %s)', async (hasAddOn) => {
  const { pack, unpack } = load(hasAddOn);
  const property = fc.property(fc.array(fc.oneof(leaf, fc.array(leaf))), (row) => {
    expect(unpack(pack(row), (read) => read)).toEqual(row);
  });
  await fc.assert(property, { examples: [[['a', [1, `\ufeff${'x'.repeat(64)}`], 'b']]] });
});
