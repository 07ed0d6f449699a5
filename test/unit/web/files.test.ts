import type { FileToSend } from '../../../src/client/session/transfers';

// Uses `require`, because an import would need the browser's types, which the tests are not compiled with.
const { inBlocks } = require('../../../src/web/core/files');

test.each([65_536, 60_000])(
  'uploading a 3 MB file in chunks of %d bytes reads the file in three blocks, and so does a second attempt',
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
