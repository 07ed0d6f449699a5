/**
 * A first-in, first-out queue of the commands that wait to be proposed or forwarded, with a limit on its memory use.
 */

/**
 * The approximate memory overhead of a queued command. Counting it keeps very many tiny commands from exceeding the
 * limit.
 */
const COMMAND_OVERHEAD_BYTES = 64;

export class Backlog {
  private commands: Uint8Array[] = [];
  private head = 0;
  private waitingBytes = 0;

  constructor(private readonly maxBytes: number) {}

  get bytes(): number {
    return this.waitingBytes;
  }

  /** The command that `take` will return. */
  get first(): Uint8Array | undefined {
    return this.commands[this.head];
  }

  /** Adds all of the commands, or none. @returns whether there was room */
  add(commands: readonly Uint8Array[]): boolean {
    let bytes = 0;
    for (const command of commands) bytes += command.length;
    const count = this.commands.length - this.head + commands.length;
    if (this.waitingBytes + bytes + count * COMMAND_OVERHEAD_BYTES > this.maxBytes) return false;
    for (const command of commands) this.commands.push(command);
    this.waitingBytes += bytes;
    return true;
  }

  /** Removes the first command. There must be one. */
  take(): Uint8Array {
    const command = this.first as Uint8Array;
    this.head += 1;
    this.waitingBytes -= command.length;
    this.releaseTaken();
    return command;
  }

  clear(): void {
    this.commands = [];
    this.head = 0;
    this.waitingBytes = 0;
  }

  /** Frees the slots of taken commands once they are half of the array, so that `take` costs amortized constant time. */
  private releaseTaken(): void {
    if (this.head * 2 < this.commands.length) return;
    this.commands = this.commands.slice(this.head);
    this.head = 0;
  }
}

/**
 * Builds a batch from the backlogs round-robin, so that a long backlog does not hold up the others.
 * @param maxBytes the maximum size of a batch. A single larger command is a batch of its own
 */
export function takeBatch(backlogs: Iterable<Backlog>, maxBytes: number): readonly Uint8Array[] {
  const batch: Uint8Array[] = [];
  let waiting = [...backlogs].filter(({ first }) => first);
  for (let bytes = 0; waiting.length > 0; waiting = waiting.filter(({ first }) => first)) {
    for (const backlog of waiting) {
      bytes += backlog.first?.length ?? 0;
      if (batch.length > 0 && bytes > maxBytes) return batch;
      batch.push(backlog.take());
    }
  }
  return batch;
}
