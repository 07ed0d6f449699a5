/**
 * The multiplexed connection between a gateway and a balancer (ADR 41). Each client of the gateway has a *channel* on it. A
 * *bundle* is one message with everything the channels send in one turn of the event loop. A shared payload is included once.
 *
 *   header   kind u8 · connection u32 · number u32
 *   body     parcels, each: length of the payload u32 · channels u32 · (channel u32 · length u32 · routing frame)… · payload
 *
 * Numbers are big-endian. An empty routing frame closes its channel. A bundle without parcels is a heartbeat.
 *
 * Between a server and a balancer, a bundle just batches ordinary messages, and all its numbers are 0.
 */
import { readU32, writeU32 } from './bytes';

/** A payload, and the gateway's clients (channels) that send or receive it, each with its own routing header (frames.ts). */
export interface Parcel {
  readonly routes: readonly { readonly channel: number; readonly route: Uint8Array }[];
  readonly payload: Uint8Array;
}

export interface Bundle {
  /** The connection's generation, which the gateway increments each time it starts the connection over. */
  readonly connectionId: number;
  /** A sequence number per direction, from 1, modulo 2³². An out-of-sequence bundle closes the connection. */
  readonly number: number;
  readonly parcels: readonly Parcel[];
}

/** The first byte of a bundle (a batch of messages). No single message starts with it, so a receiver can tell them apart. */
const KIND = 32;
const HEADER_BYTES = 9;
const PARCEL_BYTES = 8;
const ROUTE_BYTES = 8;
const BUNDLED_BYTES = 16 * 1024;

export function nextNumber(number: number): number {
  return (number + 1) >>> 0;
}

/** The encoded size of a parcel in a bundle. */
export function bytesOf({ routes, payload }: Parcel): number {
  return routes.reduce((bytes, { route }) => bytes + ROUTE_BYTES + route.length, PARCEL_BYTES + payload.length);
}

/** Splits parcels, in order, into groups within the given size in bytes. A larger parcel gets a group of its own. */
export function inGroups(parcels: readonly Parcel[], maxBytes: number): readonly (readonly Parcel[])[] {
  let [group, bytes]: [Parcel[], number] = [[], 0];
  const groups = [group];
  for (const parcel of parcels) {
    const more = bytesOf(parcel);
    if (bytes > 0 && bytes + more > maxBytes) {
      [group, bytes] = [[], 0];
      groups.push(group);
    }
    group.push(parcel);
    bytes += more;
  }
  return groups;
}

export function encodeBundle({ connectionId, number, parcels }: Bundle): readonly [Uint8Array, Uint8Array] {
  const header = new Uint8Array(HEADER_BYTES);
  header[0] = KIND;
  writeU32(header, 1, connectionId);
  writeU32(header, 5, number);
  const body = Buffer.allocUnsafe(parcels.reduce((bytes, parcel) => bytes + bytesOf(parcel), 0));
  let at = 0;
  for (const { routes, payload } of parcels) {
    at = body.writeUInt32BE(routes.length, body.writeUInt32BE(payload.length, at));
    for (const { channel, route } of routes) {
      at = body.writeUInt32BE(route.length, body.writeUInt32BE(channel, at));
      body.set(route, at);
      at += route.length;
    }
    body.set(payload, at);
    at += payload.length;
  }
  return [header, body];
}

/** Routes and payloads are views of the body. @returns undefined unless the frames are exactly one valid bundle */
export function decodeBundle(frames: readonly Uint8Array[]): Bundle | undefined {
  const [header, body] = frames;
  if (frames.length !== 2 || !body || header?.length !== HEADER_BYTES || header[0] !== KIND) return undefined;
  const parcels: Parcel[] = [];
  for (let at = 0; at < body.length; ) {
    if (at + PARCEL_BYTES > body.length) return undefined;
    const [length, count] = [readU32(body, at), readU32(body, at + 4)];
    const routes: Parcel['routes'][number][] = [];
    for (at += PARCEL_BYTES; routes.length < count; ) {
      if (at + ROUTE_BYTES > body.length) return undefined;
      const end = at + ROUTE_BYTES + readU32(body, at + 4);
      routes.push({ channel: readU32(body, at), route: body.subarray(at + ROUTE_BYTES, end) });
      at = end;
    }
    if (at + length > body.length) return undefined;
    parcels.push({ routes, payload: body.subarray(at, at + length) });
    at += length;
  }
  return { connectionId: readU32(header, 1), number: readU32(header, 5), parcels };
}

/** A routing frame and its payload. */
export type Message = readonly [route: Uint8Array, payload: Uint8Array];

/** Batches small messages into bundles. A large message stays alone, because copying it costs more than sending it. */
export function bundled(messages: readonly Message[]): readonly Message[] {
  if (messages.length < 2) return messages;
  const all = messages.map(([route, payload]) => ({ routes: [{ channel: 0, route }], payload }));
  return inGroups(all, BUNDLED_BYTES).flatMap((parcels) =>
    parcels.length > 1 ? [encodeBundle({ connectionId: 0, number: 0, parcels })] : messagesOf(parcels),
  );
}

/** The messages in these frames, whether they are a bundle or not. */
export function unbundled(frames: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const bundle = decodeBundle(frames);
  return bundle ? messagesOf(bundle.parcels) : [frames];
}

function messagesOf(parcels: readonly Parcel[]): readonly Message[] {
  return parcels.flatMap(({ routes, payload }) => routes.map(({ route }) => [route, payload] as const));
}
