import { readAhead } from '../../../../src/client/session/read-ahead';

const FILE = Buffer.from(Uint32Array.from({ length: 500_000 }, (_, at) => at).buffer);

/** Downloads a range of bytes, and answers the reads in reverse order. `maxBytes` is the maximum size of one answer. */
async function collect(
  from: number,
  to: number,
  maxBytes: number,
  parts: Uint8Array[] = [],
  failsAt = FILE.length + 1e6,
) {
  const read = async (offset: number, length: number) => {
    for (let turn = offset; turn < FILE.length; turn += 100_000) await undefined;
    if (offset >= failsAt) throw new Error('no access');
    return FILE.subarray(offset, offset + Math.min(length, maxBytes));
  };
  for await (const part of readAhead({ read, mayReadAhead: () => true, nowMs: () => 0 }, from, to)) parts.push(part);
  return Buffer.concat(parts);
}

test.each([
  ['whole answers', 0, FILE.length, 262_144],
  ['answers that are shorter than requested', 0, FILE.length, 100_001],
  ['a range inside the file', 262_143, 1_048_577, 262_144],
  ['a range that ends beyond the file', 5, 3_000_000, 262_144],
  ['an empty range', 7, 7, 262_144],
])('a download with %s yields exactly its bytes, in order', async (_, from, to, maxBytes) => {
  expect((await collect(from, to, maxBytes)).equals(FILE.subarray(from, to))).toBe(true);
});

test('if the server refuses a part of a download, the download yields the earlier parts and then ends', async () => {
  const parts: Uint8Array[] = [];
  await expect(collect(0, FILE.length, 262_144, parts, 1_048_576)).rejects.toThrow('no access');
  expect(Buffer.concat(parts).equals(FILE.subarray(0, 1_048_576))).toBe(true);
});
