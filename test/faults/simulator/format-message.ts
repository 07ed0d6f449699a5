/** Formats network messages as readable trace lines. */

import type { Frames } from '../../../src/protocol/transport/transport';
import { unbundled } from '../../../src/protocol/wire/bundles';
import { createClientCodec } from '../../../src/protocol/wire/client';
import { decodeClient, decodeServer, decodeToClient, decodeToServer } from '../../../src/protocol/wire/frames';
import { createPeerCodec } from '../../../src/protocol/wire/peer';
import { NEXT_VERSION } from './config';
import type { Channel } from './network-conditions';

const peers = createPeerCodec('sim', NEXT_VERSION);
const clients = createClientCodec('sim');

export function formatMessage(from: string, to: string, channel: Channel, frames: Frames): string {
  const payload = frames.at(-1) ?? new Uint8Array(0);
  if (channel !== 'client') return payload.length === 0 ? `an empty ${channel}` : json(messageOf(payload));
  const several = unbundled(frames);
  if (several.length > 1) return several.map((one) => formatMessage(from, to, channel, one)).join('; ');
  // Between clients, balancer and servers, the first frame is the routing header. The second is the payload, and may be empty.
  const [route = payload] = frames;
  // Requests go from clients over the balancer to servers.
  const isRequest = to.startsWith('server') || (to.startsWith('balancer') && !from.startsWith('server'));
  const decode = isRequest ? clients.decodeRequest : clients.decodeMessage;
  const said = payload.length === 0 ? '' : json(decode(payload), decode);
  return `${json(routeOf(from, to, route))} ${said}`;
}

function routeOf(from: string, to: string, route: Uint8Array): object | undefined {
  if (from.startsWith('server')) return decodeServer(route);
  if (to.startsWith('server')) return decodeToServer(route);
  return to.startsWith('balancer') ? decodeClient(route) : decodeToClient(route);
}

function messageOf(payload: Uint8Array): object {
  const envelope = peers.decodePeer(payload);
  return 'bad' in envelope ? envelope : envelope.message;
}

/** Formats a message as JSON. Payloads that a gateway relays inside the message are decoded with `decode`. */
function json(message: object | undefined, decode?: (payload: Uint8Array) => object): string {
  return JSON.stringify(message, (key, value) => {
    if (key === 'payload' && decode) return decode(Buffer.from(value));
    if (value instanceof Uint8Array || value?.type === 'Buffer') return `${(value.data ?? value).length} bytes`;
    return value;
  });
}
