/**
 * The messages between a gateway and its server (ADR 41). The gateway is one client of the balancer, and multiplexes its own clients
 * over that assignment. Each of them has a *channel*, which carries ordinary payloads (client.ts). A channel begins with its first
 * request, and a gateway process never reuses its number.
 */
import { Name } from '../../chat/values/ids';
import { bytes, count, flag, listOf, type Of, optional, record, typed, union } from '../../lib/schema';

/** The gateway has passed on all events up to `position`, and all changes of presence up to `presenceRound`. */
const Cursor = record({ position: count, presenceRound: count });
export type Cursor = Of<typeof Cursor>;

/**
 * Asks the server to serve the gateway's channels, to resume their sessions, and to replay the events after the cursor. `position` and
 * `epoch` are the latest that the gateway has seen. The server uses them to detect a rollback of the log.
 */
export const AttachRequest = typed('attach', { cursor: optional(Cursor), position: count, epoch: Name });
export type AttachRequest = Of<typeof AttachRequest>;

const FromGateway = union(
  typed('data', { channel: count, payload: bytes }),
  /** The channel's client has left. The gateway repeats this until it gets `unassign`. */
  typed('gone', { channel: count }),
  /** Echoes a mark: the gateway has handled everything that came before it (ADR 110). */
  typed('confirm', { bytes: count }),
);
export type FromGateway = Of<typeof FromGateway>;

/**
 * Carries items from a gateway's channels to its server. A request without items is a heartbeat, which the server
 * answers with its current `Cursor`.
 */
export const RelayRequest = typed('relay', { items: listOf(FromGateway) });

const ToGateway = union(
  typed('data', { channels: listOf(count), payload: bytes }),
  typed('unassign', { channel: count }),
  /** These bytes were part of an upload, and do not count against the channel's rate limit. */
  typed('refund', { channel: count, bytes: count }),
  /**
   * Ends the response to `attach`. Only the listed channels stay open. If `isReplayed` is false, the server did not
   * replay missed events, so each channel's client must fetch them itself.
   */
  typed('attached', { channels: listOf(count), isReplayed: flag }),
);
export type ToGateway = Of<typeof ToGateway>;

/** A `refund` for this channel is a mark, which the gateway echoes. No client has this number. */
export const MARK_CHANNEL = 0;

/**
 * Carries items from a server to a gateway's channels. `epoch` is the log's epoch at the cursor's position. If `more`
 * is true, further messages for the same cursor follow, so the gateway must not save the cursor yet.
 */
export const RelayMessage = typed('relay', { items: listOf(ToGateway), cursor: Cursor, epoch: Name, more: flag });
export type RelayMessage = Of<typeof RelayMessage>;

/**
 * Upper bounds on the encoded size of a relayed item without its payload, and of a channel's number. Counting
 * `ITEM_BYTES` for each item also limits the number of items in a batch.
 */
const ITEM_BYTES = 128;
const CHANNEL_BYTES = 5;

export function bytesOfItem(item: FromGateway | ToGateway): number {
  const channels = 'channels' in item ? item.channels.length : 0;
  return ITEM_BYTES + CHANNEL_BYTES * channels + (item.type === 'data' ? item.payload.length : 0);
}
