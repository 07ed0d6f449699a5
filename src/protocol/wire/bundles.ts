/**
 * A *bundle* batches small messages between a server and a balancer. Its first frame is the byte `KIND`. The second has the routing
 * frame and the payload of each message, each preceded by its length in four big-endian bytes.
 */
import { inBatches } from '../../lib/batches';
import { readU32 } from './bytes';

/** No routing frame starts with this byte. */
const KIND = 32;
const LENGTH_BYTES = 4;
const BUNDLE_BYTES = 16 * 1024;

/** A routing frame and its payload. */
export type Message = readonly [route: Uint8Array, payload: Uint8Array];

/** Batches small messages into bundles. A large message stays alone, because copying it costs more than sending it. */
export function bundled(messages: readonly Message[]): readonly Message[] {
  if (messages.length < 2) return messages;
  return inBatches(messages, BUNDLE_BYTES, bytesOf).flatMap((batch) => (batch.length > 1 ? [bundleOf(batch)] : batch));
}

function bytesOf([route, payload]: Message): number {
  return 2 * LENGTH_BYTES + route.length + payload.length;
}

function bundleOf(messages: readonly Message[]): Message {
  const body = Buffer.allocUnsafe(messages.reduce((bytes, message) => bytes + bytesOf(message), 0));
  let at = 0;
  for (const frame of messages.flat()) {
    body.set(frame, body.writeUInt32BE(frame.length, at));
    at += LENGTH_BYTES + frame.length;
  }
  return [Uint8Array.of(KIND), body];
}

/**
 * Splits a bundle into its messages, without copying. If the frames are not a valid bundle, they are returned unchanged
 * as a single message.
 */
export function unbundled(frames: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const [header, body] = frames;
  if (frames.length !== 2 || !body || header?.length !== 1 || header[0] !== KIND) return [frames];
  const parts: Uint8Array[] = [];
  let at = 0;
  while (at + LENGTH_BYTES <= body.length) {
    const start = at + LENGTH_BYTES;
    at = start + readU32(body, at);
    parts.push(body.subarray(start, at));
  }
  return at === body.length && parts.length % 2 === 0 ? inBatches(parts, 2, () => 1) : [frames];
}
