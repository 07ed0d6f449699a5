/** The page's own msgpack against msgpackr. */
import fc from 'fast-check';
import { fromRow, toRow } from '../../src/lib/schema';
import { Packr, Unpackr } from '../../src/page/instead/msgpackr';
import { ServerMessage } from '../../src/wire/client';
import { pack, unpack } from '../../src/wire/msgpack';
import { messages } from '../wire/arbitraries';

const length = fc.constantFrom(0, 15, 16, 31, 32, 255, 256, 65_535, 65_536);
const leaf = fc.oneof(
  fc.boolean(),
  fc.maxSafeNat(),
  fc.constantFrom(127, 128, 2 ** 31, 2 ** 32),
  length,
  fc.string({ unit: 'binary' }),
  length.map((count) => 'x'.repeat(count)),
  length.map((count) => Buffer.alloc(count, 7)),
  length.map((count) => new Array(count).fill(1)),
);

test('each reads what the other writes', () => {
  const property = fc.property(fc.array(leaf, { maxLength: 4 }), (row) => {
    const bytes = pack(row);
    expect(bytes.equals(pack(new Unpackr().unpack(bytes) as unknown[]))).toBe(true);
    expect(bytes.equals(unpack(Buffer.from(new Packr().pack(row)), pack) as Buffer)).toBe(true);
  });
  fc.assert(property);
});

test('the page reads every message of a server', () => {
  const property = fc.property(messages, (message) => {
    const bytes = pack(toRow(ServerMessage, message));
    expect(
      pack(toRow(ServerMessage, fromRow(ServerMessage, new Unpackr().unpack(bytes), 'message'))).equals(bytes),
    ).toBe(true);
  });
  fc.assert(property);
});
