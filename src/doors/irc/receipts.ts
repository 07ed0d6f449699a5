/**
 * Finds out which lines a client has got, so that it gets the others when it returns. The answer to a PING shows that it has got all lines
 * before the PING.
 */

/** So long after a line the client is asked. */
const ASK_MS = 5000;
/** The same for a client that fetches what it missed: its answer only moves the read marker. */
const ASK_FETCHER_MS = 60_000;
/** A client that takes longer to answer may be gone. */
const ANSWER_MS = 2000;

/** The index of the last line in each room. */
type Lines = Map<string, number>;

export class Receipts {
  /** Lines that were sent and are not confirmed. */
  readonly unconfirmed: Lines = new Map();
  /** Those of them that the system has taken. */
  private readonly written: Lines = new Map();
  private sinceMs: number | undefined;
  private asked: { readonly token: string; readonly lines: Lines; readonly atMs: number } | undefined;

  /** @param onGot the client has got the lines of a room up to this index */
  constructor(private readonly onGot: (room: string, index: number) => void) {}

  onSent(room: string, index: number): void {
    raise(this.unconfirmed, room, index);
  }

  onWritten(room: string, index: number): void {
    raise(this.written, room, index);
  }

  /** Another room may get this name. @param next what the room is called now; undefined: it was deleted */
  onNameFreed(room: string, next?: string): void {
    for (const lines of [this.unconfirmed, this.written, this.asked?.lines]) {
      const index = lines?.get(room);
      lines?.delete(room);
      if (lines && next !== undefined && index !== undefined) raise(lines, next, index);
    }
  }

  /** To be called every second or so. @returns the token of a PING to send now */
  tick(nowMs: number, newToken: () => string, fetchesItself = false): string | undefined {
    if (this.asked || this.written.size === 0) return undefined;
    this.sinceMs ??= nowMs;
    if (nowMs - this.sinceMs < (fetchesItself ? ASK_FETCHER_MS : ASK_MS)) return undefined;
    this.sinceMs = undefined;
    this.asked = { token: newToken(), lines: new Map(this.written), atMs: nowMs };
    return this.asked.token;
  }

  onPong(tokens: readonly string[]): void {
    if (this.asked && tokens.includes(this.asked.token)) this.confirm(this.asked.lines);
  }

  /** Whether the client owes an answer, so that its link may have been dead for a while. */
  isOverdue(nowMs: number): boolean {
    return this.asked !== undefined && nowMs - this.asked.atMs > ANSWER_MS;
  }

  /** The client has got all that the system has taken. */
  settle(): void {
    this.confirm(this.written);
  }

  private confirm(lines: Lines): void {
    this.asked = undefined;
    for (const [room, index] of lines) {
      for (const open of [this.unconfirmed, this.written]) if (open.get(room) === index) open.delete(room);
      this.onGot(room, index);
    }
  }
}

function raise(lines: Lines, room: string, index: number): void {
  lines.set(room, Math.max(index, lines.get(room) ?? 0));
}
