/**
 * Tracks which messages a client has received, so that the rest can be replayed when it reconnects. A PONG confirms all messages
 * sent before its PING. The progress is saved as read markers in the replicated log, periodically and when the client leaves. An IRC client
 * may run unattended, so messages are marked only as delivered. They count as read once the user has written in the same room.
 *
 * A PING is sent together with a message if possible. A client that closes before reading a lone PING causes a TCP reset, after
 * which the gateway cannot tell what the client has read.
 */

import type { WhichRoom } from '../../chat/values/room-address';

/**
 * The delay between sending a message and sending the PING whose PONG confirms its delivery. If another message is sent in the
 * second half of this delay, the PING is sent early, together with that message.
 */
const PING_MS = 5000;
/** The PING delay is at least this value times the number of clients, which limits the gateway to 500 PINGs a second. */
const PING_PER_CLIENT_MS = 4;
/** The PING delay for clients with CHATHISTORY. They fetch missed messages themselves, so confirmation is not urgent. */
const PING_FETCHER_MS = 60_000;
/** How long after a client confirms messages (with a PONG) they are marked in the log. The delay batches the writes. */
const MARK_MS = 60_000;
/** The delay before writing read markers is at least this value times the number of clients, to limit writes to the log. */
const MARK_PER_CLIENT_MS = 30;

/** The index of the last message, by the room's ID. */
type Indexes = Map<WhichRoom, number>;

export class Receipts {
  /** Whether read markers are saved periodically. False for anonymous users, who exist only as long as this gateway runs. */
  marksPeriodically = true;
  /** Messages that the client has confirmed, but that are not yet marked in the log. */
  private readonly confirmed: Indexes = new Map();
  private confirmedSinceMs: number | undefined;
  /** Messages written to the socket that the client has not confirmed yet. */
  private readonly written: Indexes = new Map();
  /** The user's own last message in each room, until a read marker is written for it. */
  private readonly own: Indexes = new Map();
  private sinceMs: number | undefined;
  /** The token of a PING to send along with the next message. `tick` sets it. */
  private due: string | undefined;
  private pendingPing: { readonly token: string; readonly indexes: Indexes } | undefined;

  /**
   * @param markRead called to mark a room as read, or only as delivered, up to this index
   * @param jitter from 0 to 1, so that clients that received the same message do not all act at once
   */
  constructor(
    private readonly markRead: (room: WhichRoom, index: number, onlyDelivered?: true) => void,
    private readonly jitter = 0,
  ) {}

  /** Whether `tick` has nothing to do. */
  get isIdle(): boolean {
    return this.written.size === 0 && (this.confirmed.size === 0 || !this.marksPeriodically);
  }

  /** Call this for each message sent. @returns the token of a PING to send after it, if one is due */
  onSent(): string | undefined {
    return this.due && this.requestReceipt(this.due);
  }

  /** Treats the messages from before a join as delivered, so that they are not replayed as missed. */
  onJoined(room: WhichRoom, index: number): void {
    if (this.marksPeriodically) this.markRead(room, index, true);
    else raise(this.confirmed, room, index);
  }

  onUserWrote(room: WhichRoom, index: number): void {
    raise(this.own, room, index);
  }

  onWritten(room: WhichRoom, index: number): void {
    raise(this.written, room, index);
  }

  /** To be called every second or so. @returns the token of a PING to send now */
  tick(nowMs: number, newToken: () => string, fetchesHistory = false, clients = 1): string | undefined {
    if (this.confirmed.size > 0 && this.marksPeriodically) this.confirmedSinceMs ??= nowMs;
    const markMs = Math.max(MARK_MS, MARK_PER_CLIENT_MS * clients) * (1 - this.jitter / 2);
    if (nowMs - (this.confirmedSinceMs ?? nowMs) >= markMs) this.mark();
    if (this.pendingPing || this.written.size === 0) return undefined;
    this.sinceMs ??= nowMs;
    const pingMs = fetchesHistory ? PING_FETCHER_MS : Math.max(PING_MS, PING_PER_CLIENT_MS * clients);
    const waited = (nowMs - this.sinceMs) / (pingMs * (1 + this.jitter / 2));
    if (waited >= 1) return this.requestReceipt(newToken());
    if (waited >= 1 / 2) this.due = newToken();
    return undefined;
  }

  private requestReceipt(token: string): string {
    this.sinceMs = undefined;
    this.due = undefined;
    this.pendingPing = { token, indexes: new Map(this.written) };
    return token;
  }

  onPong(tokens: readonly string[]): void {
    if (this.pendingPing && tokens.includes(this.pendingPing.token)) this.confirm(this.pendingPing.indexes);
  }

  /** Treats all messages written to the socket as confirmed. */
  settle(): void {
    this.confirm(this.written);
  }

  /** Writes read markers for the confirmed messages to the log. */
  mark(): void {
    this.confirmedSinceMs = undefined;
    for (const [room, index] of this.confirmed) {
      const own = this.own.get(room) ?? 0;
      if (own > 0) this.markRead(room, Math.min(own, index));
      if (own < index) this.markRead(room, index, true);
      if (own <= index) this.own.delete(room);
    }
    this.confirmed.clear();
  }

  private confirm(indexes: Indexes): void {
    this.pendingPing = undefined;
    for (const [room, index] of indexes) {
      if (this.written.get(room) === index) this.written.delete(room);
      raise(this.confirmed, room, index);
    }
  }
}

function raise(indexes: Indexes, room: WhichRoom, index: number): void {
  indexes.set(room, Math.max(index, indexes.get(room) ?? 0));
}
