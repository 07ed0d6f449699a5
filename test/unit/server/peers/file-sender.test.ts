/** Tests how a server sends file chunks to its peers, and how it throttles such transfers. */

import type { FileChunk } from '../../../../src/protocol/wire/peer';
import type { ServerEffect } from '../../../../src/server/state/context';
import { executeTask } from '../../../../src/store/journal/file-tasks';
import { LIMITS, ServerHarness, say } from '../harness';

const TRANSFER_CHUNK_BYTES = 3000;
const { restoreCreditMs, restorePauseMs, restorePauseEvents } = LIMITS.server;

/** Creates a server with a history file that is large enough to be sent in several chunks. */
async function setUp(limits: { readonly restoreShare?: number } = {}) {
  const server = new ServerHarness({ transferChunkBytes: TRANSFER_CHUNK_BYTES, snapshotBytes: 20_000, ...limits });
  server.enter(7, 1, 'alice');
  let seq = 2;
  const post = (messages: number, text = 'x'.repeat(200)) => {
    for (let index = 0; index < messages; index += 1) {
      server.submit(7, 1, seq, [say(`${seq} ${text}`)]);
      seq += 1;
    }
    server.pass(1000);
  };
  post(150);
  await server.work();
  const [file] = await server.storage.list('history');
  if (!file) throw new Error('there is no file');
  const sendRequest = (requestId: number, offset = 0) =>
    server.core.onPeer(2, server.core.logId, { type: 'FetchChunk', name: file.name, offset }, requestId);
  /**
   * Runs the file tasks for a reply, and returns the reply.
   * @param readMs how long each disk read takes
   */
  const answered = async (effects: readonly ServerEffect[], readMs = 0): Promise<FileChunk> => {
    let [effect] = effects;
    while (effect?.type === 'files') {
      const result = await executeTask(effect.task, server.storage);
      server.nowMs += readMs;
      [effect] = server.core.onFiles(effect.id, result);
    }
    if (effect?.type === 'reply' && effect.message.type === 'FileChunk') return effect.message;
    throw new Error('no chunk came');
  };
  return { server, file, post, sendRequest, answered };
}

test('a chunk request that arrives while another chunk is being read is answered at once with a retry delay', async () => {
  const { server, sendRequest, answered } = await setUp();
  const reading = sendRequest(1);
  expect(reading).toMatchObject([{ type: 'files' }]);
  const early = sendRequest(2);
  expect(early).toMatchObject([{ type: 'reply', requestId: 2 }]);
  const { bytes, waitMs } = await answered(early);
  expect(bytes).toHaveLength(0);
  expect(waitMs).toBeGreaterThan(0);
  expect((await answered(reading)).bytes.length).toBeGreaterThan(0);
  server.pass(restorePauseMs);
  expect(sendRequest(3)).toMatchObject([{ type: 'files' }]);
});

test("sending files to peers takes at most the configured share of a server's time", async () => {
  const readMs = 10;
  const restoreShare = 0.5;
  const { server, sendRequest, answered } = await setUp({ restoreShare });
  const beganMs = server.nowMs;
  let chunks = 0;
  for (let requested = 1; requested <= 200; requested += 1) {
    const { bytes } = await answered(sendRequest(requested), readMs);
    if (bytes.length > 0) chunks += 1;
    server.nowMs += 1;
  }
  const passedMs = server.nowMs - beganMs;
  expect(readMs * chunks).toBeLessThanOrEqual(restoreShare * (passedMs + restoreCreditMs) + 3 * readMs);
  expect(readMs * chunks).toBeGreaterThan((restoreShare * passedMs) / 2);
});

test('a file transfer to a peer is throttled while people are posting, but runs at full speed again if the rate of posts is very high', async () => {
  const { server, post, sendRequest, answered } = await setUp();
  const given = async () => {
    const { bytes, waitMs } = await answered(sendRequest(1));
    server.pass(1000);
    return [bytes.length, waitMs];
  };
  // Ignore the first reply, which is throttled because of the messages that the setup has posted.
  await given();
  expect(await given()).toEqual([TRANSFER_CHUNK_BYTES, 0]);
  post(1);
  expect(await given()).toEqual([TRANSFER_CHUNK_BYTES / 2, restorePauseMs]);
  post(restorePauseEvents + 1, '');
  expect(await given()).toEqual([TRANSFER_CHUNK_BYTES, 0]);
});

test('a peer is not told to wait when it requests an unknown file, or an offset past the end', async () => {
  const { post, file, sendRequest, answered, server } = await setUp();
  const other = { type: 'FetchChunk', name: file.name.replace(/.$/, (digit) => (digit === '0' ? '1' : '0')) } as const;
  const unknown = server.core.onPeer(2, server.core.logId, { ...other, offset: 0 }, 1);
  expect(await answered(unknown)).toMatchObject({ bytes: new Uint8Array(0), waitMs: 0 });
  post(1);
  const { bytes, waitMs } = await answered(sendRequest(1, file.bytes));
  expect([bytes.length, waitMs]).toEqual([0, 0]);
});

test('if a file turns out to be truncated while it is sent to a peer, the server still sends its original length, and reports the file as damaged', async () => {
  const { server, file, sendRequest } = await setUp();
  const whole = await server.storage.readRange(file.name, 0, file.bytes);
  await server.disk.remove(file.name);
  await (await server.disk.open(file.name, true)).write(0, [whole.subarray(0, 1000)]);
  const [reading] = sendRequest(1);
  if (reading?.type !== 'files') throw new Error('it reads nothing');
  const effects = server.core.onFiles(reading.id, await executeTask(reading.task, server.storage));
  expect(effects).toMatchObject([
    { type: 'files' },
    { type: 'reply', message: { bytes: { length: TRANSFER_CHUNK_BYTES / 2 } } },
  ]);
  server.perform(effects);
  await server.work();
  expect(server.effects).toContainEqual(
    expect.objectContaining({ text: expect.stringContaining(`${file.name} is damaged`) }),
  );
});
