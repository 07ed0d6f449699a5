/** Uploads against a scripted server. */
import type { ClientEvent } from '../../../../src/client/session/events';
import { Transfers } from '../../../../src/client/session/transfers';

/** Sends a file of six chunks. @param onChunk gets each index, and returns how many chunks the server has then */
async function outcomeOf(onChunk: (index: number) => number): Promise<ClientEvent> {
  return new Promise((resolve) => {
    const transfers: Transfers = new Transfers({
      post: (_, id) => transfers.take({ type: 'ack', id } as ClientEvent),
      sendQuery: (query, then) => {
        const chunks = query.type === 'chunk' ? onChunk(query.index) : 0;
        then({ type: 'stored', id: 1, chunks, chunkBytes: 1, previewBytes: 0 });
      },
      emit: (event) => event.type !== 'upload' && resolve(event),
      nowMs: () => 0,
      randomBytes: (count) => new Uint8Array(count),
    });
    transfers.upload({ room: 'lobby', name: 'file', bytes: 6, read: async () => Uint8Array.of(1) }, 'own');
  });
}

test('an upload succeeds even if the server rejects chunks that arrive out of order', async () => {
  let [chunks, requested] = [0, 0];
  const outcome = await outcomeOf((index) => {
    requested += 1;
    // The first chunk is dropped once, so the following ones are out of order.
    if (index === chunks + 1 && requested !== 2) chunks += 1;
    return chunks;
  });
  expect([outcome.type, chunks]).toEqual(['ack', 6]);
});

test("an upload fails if the server's count of stored chunks goes down", async () => {
  expect(await outcomeOf((index) => (index < 4 ? index : 1))).toMatchObject({ type: 'error', code: 'no-such-file' });
});

test('after an upload loses a chunk, only the chunks that were in flight are resent', async () => {
  let chunks = 0;
  const sent: number[] = [];
  await outcomeOf((index) => {
    if (sent.push(index) !== 2 && index === chunks + 1) chunks += 1;
    return chunks;
  });
  expect(sent).toEqual([0, 1, 2, 3, 1, 2, 3, 4, 5, 6]);
});

test.each([
  [10, 8],
  [1000, 3],
])(
  'an upload adapts to latency: with acknowledgements after %d ms, it keeps %d chunks in flight',
  async (delayMs, window) => {
    let nowMs = 0;
    const unanswered: (() => void)[] = [];
    const transfers: Transfers = new Transfers({
      post: (_, id) => transfers.take({ type: 'ack', id } as ClientEvent),
      sendQuery: (query, then) => {
        const chunks = query.type === 'chunk' ? query.index : 0;
        unanswered.push(() => then({ type: 'stored', id: 1, chunks, chunkBytes: 1, previewBytes: 0 }));
      },
      emit() {},
      nowMs: () => nowMs,
      randomBytes: (count) => new Uint8Array(count),
    });
    transfers.upload({ room: 'lobby', name: 'file', bytes: 99, read: async () => Uint8Array.of(1) }, 'own');
    for (; nowMs < 5 * delayMs; nowMs += delayMs) {
      for (const answer of unanswered.splice(0)) answer();
      await new Promise(setImmediate);
    }
    expect(unanswered).toHaveLength(window);
  },
);
