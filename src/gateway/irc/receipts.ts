/**
 * Tracks which messages a client has received, so that the rest can be replayed when it reconnects. A PONG confirms all messages
 * sent before its PING. Read markers are written to the log when the client leaves, and otherwise only periodically.
 *
 * A PING goes out with a message if possible: closing with an unread PING resets the connection, and leaves delivery unknown.
 */

/** Delay between a message and the PING that confirms it. After half of the delay, the PING is sent along with the next message. */
const PING_MS = 5000;
/** On a busy gateway the PING delay grows to this much per connected client, which caps the rate at 500 PINGs a second. */
const PING_MS_FOR_EACH = 4;
/** The PING delay for a client that fetches missed messages itself (CHATHISTORY). Its PONG only moves the read marker. */
const PING_FETCHER_MS = 60_000;
/** Delay between a PONG and writing the read marker. */
const MARK_MS = 60_000;
/** On a busy gateway the read marker delay grows to this much per connected client: about 40 clients write markers each second. */
const MARK_MS_FOR_EACH = 30;

/** The index of the last message, by room. */
type Indexes = Map<string, number>;

export class Receipts {
  /** Messages that the client has confirmed, but that are not yet marked as read in the log. */
  private readonly got: Indexes = new Map();
  private gotSinceMs: number | undefined;
  /** Messages written to the socket that the client has not confirmed yet. */
  private readonly written: Indexes = new Map();
  private sinceMs: number | undefined;
  /** The token of a PING to send along with the next message. `tick` sets it. */
  private due: string | undefined;
  private requested: { readonly token: string; readonly indexes: Indexes } | undefined;

  /**
   * @param onGot called to mark a room as read up to this index
   * @param jitter from 0 to 1, so that clients that received the same message do not all act at once
   */
  constructor(
    private readonly onGot: (room: string, index: number) => void,
    private readonly jitter = 0,
  ) {}

  /** Whether `tick` has nothing to do. */
  get isIdle(): boolean {
    return this.got.size + this.written.size === 0;
  }

  /** Call this for each message sent. @returns the token of a PING to send after it, if one is due */
  onSent(): string | undefined {
    return this.due && this.requestReceipt(this.due);
  }

  onWritten(room: string, index: number): void {
    raise(this.written, room, index);
  }

  /** Moves or drops a room's receipts, because another room may reuse its name. @param next the new name; undefined if deleted */
  onNameFreed(room: string, next?: string): void {
    for (const indexes of [this.got, this.written, this.requested?.indexes]) {
      const index = indexes?.get(room);
      indexes?.delete(room);
      if (indexes && next !== undefined && index !== undefined) raise(indexes, next, index);
    }
  }

  /** To be called every second or so. @returns the token of a PING to send now */
  tick(nowMs: number, newToken: () => string, fetchesItself = false, clients = 1): string | undefined {
    if (this.got.size > 0) this.gotSinceMs ??= nowMs;
    if (nowMs - (this.gotSinceMs ?? nowMs) >= Math.max(MARK_MS, MARK_MS_FOR_EACH * clients) * (1 - this.jitter / 2))
      this.mark();
    if (this.requested || this.written.size === 0) return undefined;
    this.sinceMs ??= nowMs;
    const pingMs = fetchesItself ? PING_FETCHER_MS : Math.max(PING_MS, PING_MS_FOR_EACH * clients);
    const waited = (nowMs - this.sinceMs) / (pingMs * (1 + this.jitter / 2));
    if (waited >= 1) return this.requestReceipt(newToken());
    if (waited >= 1 / 2) this.due = newToken();
    return undefined;
  }

  private requestReceipt(token: string): string {
    this.sinceMs = undefined;
    this.due = undefined;
    this.requested = { token, indexes: new Map(this.written) };
    return token;
  }

  onPong(tokens: readonly string[]): void {
    if (this.requested && tokens.includes(this.requested.token)) this.confirm(this.requested.indexes);
  }

  /** Treats all messages written to the socket as confirmed. */
  settle(): void {
    this.confirm(this.written);
  }

  /** Writes read markers for the confirmed messages to the log. */
  mark(): void {
    this.gotSinceMs = undefined;
    for (const [room, index] of this.got) this.onGot(room, index);
    this.got.clear();
  }

  private confirm(indexes: Indexes): void {
    this.requested = undefined;
    for (const [room, index] of indexes) {
      if (this.written.get(room) === index) this.written.delete(room);
      raise(this.got, room, index);
    }
  }
}

function raise(indexes: Indexes, room: string, index: number): void {
  indexes.set(room, Math.max(index, indexes.get(room) ?? 0));
}
