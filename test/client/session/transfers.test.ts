/** An upload, against a server that a test speaks for. */
import type { ClientEvent } from '../../../src/client/session/events';
import { Transfers } from '../../../src/client/session/transfers';

/** Sends a file of six pieces. @param onPiece gets each index, and returns how many pieces the server has then */
async function outcomeOf(onPiece: (index: number) => number): Promise<ClientEvent> {
  return new Promise((resolve) => {
    const transfers: Transfers = new Transfers({
      post: (_, id) => transfers.take({ type: 'ack', id } as ClientEvent),
      sendQuery: (query, then) => {
        const pieces = query.type === 'piece' ? onPiece(query.index) : 0;
        then({ type: 'stored', id: 1, pieces, pieceBytes: 1, previewBytes: 0 });
      },
      emit: (event) => event.type !== 'upload' && resolve(event),
      randomBytes: (count) => new Uint8Array(count),
    });
    transfers.upload({ room: 'lobby', name: 'file', bytes: 6, read: async () => Uint8Array.of(1) }, 'own');
  });
}

test('answers to pieces that overtook an earlier one do not end the upload', async () => {
  let [pieces, requested] = [0, 0];
  const outcome = await outcomeOf((index) => {
    requested += 1;
    // The first piece is not taken at first, so the next ones are not taken.
    if (index === pieces + 1 && requested !== 2) pieces += 1;
    return pieces;
  });
  expect([outcome.type, pieces]).toEqual(['ack', 6]);
});

test('an upload ends if the servers have fewer pieces than they had', async () => {
  expect(await outcomeOf((index) => (index < 4 ? index : 1))).toMatchObject({ type: 'error', code: 'no-such-file' });
});
