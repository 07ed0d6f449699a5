/** A test helper that sends the backup tool's requests to a server in the test's own process. */

import type { Requester } from '../../../../src/protocol/transport/transport';
import { createPeerCodec, type PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { PATIENCE_MS, until } from '../../../support/harness/until';

const codec = createPeerCodec('test');

/**
 * Sends a request, and repeats a status request for as long as the servers are electing a leader. The backup tool normally waits for an
 * election by itself, but the tests shorten its retry pauses so much that it would give up too early.
 */
export async function requestOutsideElections(requester: Requester, payload: Uint8Array) {
  let bytes: Uint8Array | undefined;
  await until('the server has a leader', async () => {
    bytes = await requester.sendRequest(payload, PATIENCE_MS);
    if (!bytes?.length) return true;
    const { message } = codec.decodePeer(bytes) as PeerEnvelope;
    return message.type !== 'StatusReply' || message.status.leader !== 0;
  });
  return bytes;
}
