/**
 * Finds out which lines a client has got, so that it gets the others when it returns. The answer to a PING shows that it has got all lines
 * before the PING. The log is told when the client leaves, and otherwise only now and then.
 *
 * A PING goes with a line where it can. A client that closes with an unread PING resets its connection, and then nobody knows what it has read.
 */

/** So long after a line the client is asked. From half of this time on, the question goes with the next line. */
const ASK_MS = 5000;
/** At a crowded gateway it is later: so long for each of its clients. That is 500 questions a second at most. */
const ASK_MS_FOR_EACH = 4;
/** The same for a client that fetches what it missed: its answer only moves the read marker. */
const ASK_FETCHER_MS = 60_000;
/** Delay between a PONG and writing the read marker. */
const MARK_MS = 60_000;
/** The same at a crowded gateway, for each of its clients. That is about 40 of them a second. */
const MARK_MS_FOR_EACH = 30;

/** The index of the last line in each room. */
type Indexes = Map<string, number>;

export class Receipts {
  /** Lines that the client has confirmed, and that the log does not have as read. */
  private readonly got: Indexes = new Map();
  private gotSinceMs: number | undefined;
  /** Those that the system has taken, and that it has not confirmed. */
  private readonly written: Indexes = new Map();
  private sinceMs: number | undefined;
  /** The PING that waits for a line to go with, as of the last tick. */
  private due: string | undefined;
  private asked: { readonly token: string; readonly indexes: Indexes } | undefined;

  /**
   * @param onGot the client has got the lines of a room up to this index
   * @param lot from 0 to 1. It varies the times, so that those who got the same line do not all act at once
   */
  constructor(
    private readonly onGot: (room: string, index: number) => void,
    private readonly lot = 0,
  ) {}

  /** Whether `tick` has nothing to do. */
  get isResting(): boolean {
    return this.got.size + this.written.size === 0;
  }

  /** To be called for each message that is sent. @returns the token of a PING to send behind it */
  onSent(): string | undefined {
    return this.due && this.ask(this.due);
  }

  onWritten(room: string, index: number): void {
    raise(this.written, room, index);
  }

  /** Another room may get this name. @param next what the room is called now; undefined: it was deleted */
  onNameFreed(room: string, next?: string): void {
    for (const indexes of [this.got, this.written, this.asked?.indexes]) {
      const index = indexes?.get(room);
      indexes?.delete(room);
      if (indexes && next !== undefined && index !== undefined) raise(indexes, next, index);
    }
  }

  /** To be called every second or so. @returns the token of a PING to send now */
  tick(nowMs: number, newToken: () => string, fetchesItself = false, clients = 1): string | undefined {
    if (this.got.size > 0) this.gotSinceMs ??= nowMs;
    if (nowMs - (this.gotSinceMs ?? nowMs) >= Math.max(MARK_MS, MARK_MS_FOR_EACH * clients) * (1 - this.lot / 2))
      this.mark();
    if (this.asked || this.written.size === 0) return undefined;
    this.sinceMs ??= nowMs;
    const askMs = fetchesItself ? ASK_FETCHER_MS : Math.max(ASK_MS, ASK_MS_FOR_EACH * clients);
    const waited = (nowMs - this.sinceMs) / (askMs * (1 + this.lot / 2));
    if (waited >= 1) return this.ask(newToken());
    if (waited >= 1 / 2) this.due = newToken();
    return undefined;
  }

  private ask(token: string): string {
    this.sinceMs = undefined;
    this.due = undefined;
    this.asked = { token, indexes: new Map(this.written) };
    return token;
  }

  onPong(tokens: readonly string[]): void {
    if (this.asked && tokens.includes(this.asked.token)) this.confirm(this.asked.indexes);
  }

  /** The client has got all that the system has taken. */
  settle(): void {
    this.confirm(this.written);
  }

  /** Tells the log what the client has confirmed. */
  mark(): void {
    this.gotSinceMs = undefined;
    for (const [room, index] of this.got) this.onGot(room, index);
    this.got.clear();
  }

  private confirm(indexes: Indexes): void {
    this.asked = undefined;
    for (const [room, index] of indexes) {
      if (this.written.get(room) === index) this.written.delete(room);
      raise(this.got, room, index);
    }
  }
}

function raise(indexes: Indexes, room: string, index: number): void {
  indexes.set(room, Math.max(index, indexes.get(room) ?? 0));
}
