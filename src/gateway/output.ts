/** What goes into the next step of a connection (front.ts), and what waits until the front has a step or has written its lines. */

/** A client with so many characters that it has not read gets nothing more for now. */
const FULL_CHARS = 256 * 1024;

export class Output {
  /** Made when it is needed. One that waited for the next line would grow old, and cost a full garbage collection. */
  private next: NextStep | undefined;
  /** Steps whose lines the front has not written yet, the oldest first. */
  private readonly unwritten: Pick<NextStep, 'chars' | 'afterWritten'>[] = [];
  private chars = 0;
  private isClosed = false;
  private readonly draining: (() => void)[] = [];

  /** @param onChange there is a step to take, now or by the next `flush` */
  constructor(private readonly onChange: (canWait?: boolean) => void) {}

  private get step(): NextStep {
    this.next ??= emptyStep();
    return this.next;
  }

  /** Whether the client reads so slowly that nothing more should be sent to it now. */
  get isFull(): boolean {
    return this.chars > FULL_CHARS;
  }

  /** @param line without its end @param canWait until there is another step, or `flush` is called */
  send(line: string, canWait = false): void {
    if (this.isClosed) return;
    this.step.lines.push(line);
    this.step.chars += line.length;
    this.chars += line.length;
    this.onChange(canWait && !this.isFull);
  }

  /** Asks for a step, though there may be no line in it. */
  touch(): void {
    this.onChange();
  }

  flush(): void {
    if (this.next) this.onChange();
  }

  /** The oldest line of the client is done: the next worker must not carry it out again. @param canWait as for `send` */
  onLineDone(canWait = false): void {
    this.step.done += 1;
    this.onChange(canWait && this.step.done === 1);
  }

  /** Acts once the next worker would get the present state. */
  afterSaved(act: () => void): void {
    this.step.afterSaved.push(act);
    this.onChange();
  }

  /** Acts once the system has taken all lines so far; never, if the connection closes first. */
  afterWritten(act: () => void): void {
    if (this.isClosed) return;
    const last = this.next?.lines.length ? this.next : this.unwritten.at(-1);
    if (last) last.afterWritten.push(act);
    else act();
  }

  /** Resolves when the system has taken all lines, or the connection is closed. */
  async drained(): Promise<void> {
    if (this.chars > 0) await new Promise<void>((resolve) => this.draining.push(resolve));
  }

  take(): NextStep {
    const { step } = this;
    this.next = undefined;
    if (step.lines.length > 0) this.unwritten.push({ chars: step.chars, afterWritten: step.afterWritten });
    return step;
  }

  onWritten(): void {
    const step = this.unwritten.shift();
    if (!step || this.isClosed) return;
    for (const act of step.afterWritten) act();
    this.setChars(this.chars - step.chars);
  }

  /** Later lines go nowhere. */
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

type NextStep = ReturnType<typeof emptyStep>;

function emptyStep() {
  type Acts = (() => void)[];
  return { lines: [] as string[], chars: 0, done: 0, afterSaved: [] as Acts, afterWritten: [] as Acts };
}
