import type { FileToSend } from '../../../src/client/session/transfers';

// An import would bring the browser's types into the check of the tests, which has none.
const { inBlocks } = require('../../../src/web/core/files');

test.each([65_536, 60_000])(
  'a file of 3 MB in chunks of %d bytes takes three reads, also when it is sent again',
  async (size) => {
    const file = Buffer.from(Uint32Array.from({ length: 750_000 }, (_, at) => at).buffer);
    const readFile = jest.fn(async (offset: number, length: number) => file.subarray(offset, offset + length));
    const read: FileToSend['read'] = inBlocks(readFile);
    for (const reads of [3, 6]) {
      const chunks: Uint8Array[] = [];
      for (let at = 0; at < file.length; at += size) chunks.push(await read(at, Math.min(size, file.length - at)));
      expect([Buffer.concat(chunks).equals(file), readFile.mock.calls.length]).toEqual([true, reads]);
    }
  },
);
