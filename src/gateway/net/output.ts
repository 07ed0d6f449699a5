/** The output buffer of a connection. Lines are gathered, and written together at the end of a turn of the event loop. */

/** Above this many unsent characters, the buffer counts as full and backpressure applies. */
const FULL_CHARS = 256 * 1024;

export class Output {
  /** The lines for the next socket write. Allocated on demand, because short-lived objects are cheaper to garbage-collect. */
  private next: Batch | undefined;
  /** The batches passed to the socket that the kernel has not accepted yet, oldest first. */
  private readonly unwritten: Pick<Batch, 'chars' | 'afterWritten'>[] = [];
  private chars = 0;
  private isClosed = false;
  private readonly draining: (() => void)[] = [];

  /** @param onChange called when there is output for the socket. `canWait`: the output is not urgent, and may stay buffered */
  constructor(private readonly onChange: (canWait?: boolean) => void) {}

  private get batch(): Batch {
    this.next ??= emptyBatch();
    return this.next;
  }

  /** Whether the client reads so slowly that nothing more should be sent to it now. */
  get isFull(): boolean {
    return this.chars > FULL_CHARS;
  }

  /**
   * Buffers a line for the client.
   * @param line the line, without its ending
   * @param canWait whether it may stay buffered until the next line or `flush`
   */
  send(line: string, canWait = false): void {
    if (this.isClosed) return;
    this.batch.lines.push(line);
    this.batch.chars += line.length;
    this.chars += line.length;
    this.onChange(canWait && !this.isFull);
  }

  /** Schedules a flush even without output, so that a change in the handler's state, such as `isAdmitted`, is noticed. */
  touch(): void {
    this.onChange();
  }

  flush(): void {
    if (this.next) this.onChange();
  }

  /** Reports that one incoming line has been processed, so that more input can be read. */
  onLineDone(): void {
    this.batch.done += 1;
    this.onChange();
  }

  /** Calls `act` once the kernel has accepted all lines sent so far; never, if the connection closes first. */
  afterWritten(act: () => void): void {
    if (this.isClosed) return;
    const last = this.next?.lines.length ? this.next : this.unwritten.at(-1);
    if (last) last.afterWritten.push(act);
    else act();
  }

  /** Resolves when the kernel has accepted all lines, or the connection is closed. */
  async drained(): Promise<void> {
    if (this.chars > 0) await new Promise<void>((resolve) => this.draining.push(resolve));
  }

  take(): Batch {
    const { batch } = this;
    this.next = undefined;
    if (batch.lines.length > 0) this.unwritten.push({ chars: batch.chars, afterWritten: batch.afterWritten });
    return batch;
  }

  onWritten(): void {
    const batch = this.unwritten.shift();
    if (!batch || this.isClosed) return;
    for (const act of batch.afterWritten) act();
    this.setChars(this.chars - batch.chars);
  }

  /** Closes the buffer. Lines sent after this are discarded. */
  close(): void {
    this.isClosed = true;
    this.setChars(0);
    this.onChange();
  }

  private setChars(chars: number): void {
    this.chars = chars;
    if (chars === 0 && this.draining.length > 0) for (const resolve of this.draining.splice(0)) resolve();
  }
}

type Batch = ReturnType<typeof emptyBatch>;

function emptyBatch() {
  return { lines: [] as string[], chars: 0, done: 0, afterWritten: [] as (() => void)[] };
}
