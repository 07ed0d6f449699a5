/**
 * The commands of a session that have no outcome yet, in the order of their sequence numbers: those that were sent, and those
 * that wait because too many others have no outcome.
 */
import type { Command } from '../../chat/commands';
import type { SessionId } from '../../chat/ids';
import { NO_ORIGIN, type Origin } from './events';
import type { SavedSession } from './saved-session';

export interface OutstandingCommand {
  /** Its sequence number: counts the session's commands from 1. */
  seq: number;
  /** The id that the caller gave the command; '' for none. */
  readonly id: string;
  /** The line of the input that the command came from, from 1; 0 for none. */
  readonly line: number;
  readonly command: Command;
  /** The approximate size of the command on the wire, and the sum of the sizes of all commands up to this one. */
  readonly bytes: number;
  bytesThrough: number;
  /** When the command was posted; undefined: by an earlier process. */
  readonly postedMs: number | undefined;
  /** How often it was sent. */
  sends: number;
  /** Where it may be in the log already: in a session that has ended; undefined: it is not. */
  readonly before: EarlierPlace | undefined;
}

/** The number that a command had in a session that has ended. */
export interface EarlierPlace {
  readonly session: SessionId;
  readonly seq: number;
}

/** The commands without an outcome, as the next process needs them. */
export type SavedCommands = Pick<SavedSession, 'settled' | 'sent' | 'done' | 'commands' | 'earlier'>;

/** How much may be sent at once. */
export interface GroupBounds {
  /** How many commands may be sent, counted from the oldest without an outcome. */
  readonly window: number;
  /** How many bytes these commands may have. The oldest command may always be sent. */
  readonly windowBytes: number;
  readonly groupCommands: number;
  /** The most bytes in a group. A single command may be larger. */
  readonly groupBytes: number;
}

/** Commands with an outcome are removed when there are this many and they are more than half of the list: removing is slow. */
const COMPACT_AFTER = 1024;

export class Outstanding {
  /** Their sequence numbers have no gaps. */
  private commands: OutstandingCommand[] = [];
  /** The index of the oldest command without an outcome. The commands before it are not removed yet. */
  private first = 0;
  /** Sequence numbers with an outcome that come after the oldest command without one. */
  private readonly settled = new Set<number>();
  private lastSeq = 0;
  private bytesThrough = 0;
  /** All commands up to this sequence number were sent to the present server. */
  private sentThrough = 0;
  /** All commands up to this sequence number were sent at least once. */
  private everSent = 0;
  private editCount = 0;
  private uncertain = 0;

  /** Counts how often a command was added or taken back. */
  get edits(): number {
    return this.editCount;
  }

  /** The approximate size of all commands without an outcome, in bytes. */
  get bytes(): number {
    const oldest = this.commands[this.first];
    return oldest ? this.bytesThrough - oldest.bytesThrough + oldest.bytes : 0;
  }

  get size(): number {
    return this.commands.length - this.first - this.settled.size;
  }

  /** Whether a command was sent and has no outcome. */
  get awaiting(): boolean {
    return this.size > 0 && this.firstSeq <= this.sentThrough;
  }

  /** All commands up to this sequence number have an outcome. */
  get settledThrough(): number {
    return this.firstSeq - 1;
  }

  /** The highest sequence number that has an outcome. Some below it may have none. */
  get highestSettled(): number {
    return Math.max(this.settledThrough, ...this.settled);
  }

  /** All commands up to this sequence number were sent at least once. */
  get sentSeq(): number {
    return this.everSent;
  }

  /** Commands that were sent and have no outcome. */
  get openSent(): readonly OutstandingCommand[] {
    const sent = this.commands.slice(this.first, this.first + Math.max(0, this.everSent - this.settledThrough));
    return sent.filter(({ seq }) => !this.settled.has(seq));
  }

  /** @returns the command's sequence number */
  add(command: Command, { id, line }: Origin, bytes: number, postedMs: number | undefined): number {
    this.editCount += 1;
    this.lastSeq += 1;
    this.bytesThrough += bytes;
    const { lastSeq: seq, bytesThrough } = this;
    this.commands.push({ seq, id, line, command, bytes, bytesThrough, postedMs, sends: 0, before: undefined });
    return seq;
  }

  /** Takes back a command that was never sent. @returns the command; undefined if there is none with this id */
  cancel(id: string): OutstandingCommand | undefined {
    return this.remove((each) => each.seq > this.everSent && each.id === id && !each.before);
  }

  /** Whether commands may be in the log with the number of an earlier session. Nothing is sent until that is known. */
  get isUncertain(): boolean {
    return this.uncertain > 0;
  }

  /** A command of an earlier session is in the log. @returns the command; undefined if none here has that place */
  find({ session, seq }: EarlierPlace): OutstandingCommand | undefined {
    const found = this.remove(({ before }) => before?.seq === seq && before.session === session);
    if (found) this.uncertain -= 1;
    return found;
  }

  /**
   * All of the log was read up to the end of the earlier session. What was not found there is not in it.
   * @returns the commands that were sent in the earlier session
   */
  resolve(): readonly OutstandingCommand[] {
    const sent = this.commands.filter(({ before }) => before !== undefined);
    this.editCount += 1;
    this.uncertain = 0;
    this.commands = this.commands.map((each) => ({ ...each, before: undefined }));
    return sent;
  }

  /**
   * The session has ended. Its commands without an outcome become the first ones of the next session.
   * @param again come before them
   * @returns all these commands
   */
  restart(
    session: SessionId,
    again: readonly Pick<OutstandingCommand, 'command' | 'bytes'>[],
  ): readonly OutstandingCommand[] {
    this.editCount += 1;
    const { everSent } = this;
    const open = this.commands.slice(this.first).filter(({ seq }) => !this.settled.has(seq));
    this.clear();
    for (const { command, bytes } of again) this.add(command, NO_ORIGIN, bytes, undefined);
    for (const { seq, before, ...each } of open) {
      this.lastSeq += 1;
      this.bytesThrough += each.bytes;
      const place = seq <= everSent ? { session, seq } : before;
      if (place) this.uncertain += 1;
      this.commands.push({ ...each, seq: this.lastSeq, bytesThrough: this.bytesThrough, before: place });
    }
    return this.commands;
  }

  /** Removes a command that was not sent in this session. */
  private remove(isMeant: (command: OutstandingCommand) => boolean): OutstandingCommand | undefined {
    const at = this.commands.findIndex(isMeant);
    const removed = this.commands[at];
    if (!removed) return undefined;
    this.editCount += 1;
    this.lastSeq -= 1;
    this.bytesThrough -= removed.bytes;
    this.commands.splice(at, 1);
    // The commands after it were not sent either, so their sequence numbers may change.
    for (let next = at; next < this.commands.length; next += 1) {
      const each = this.commands[next] as OutstandingCommand;
      each.seq -= 1;
      each.bytesThrough -= removed.bytes;
    }
    return removed;
  }

  save(): SavedCommands {
    const open = this.commands.slice(this.first);
    const earlier = open.flatMap(({ seq: at, before }) => (before ? [{ at, ...before }] : []));
    const commands = open.map(({ command }) => command);
    return { settled: this.settledThrough, sent: this.everSent, done: [...this.settled], commands, earlier };
  }

  /** @returns the commands without an outcome */
  restore({ settled, sent, done, commands, earlier }: SavedCommands, bytesOf: (command: Command) => number) {
    this.lastSeq = settled;
    for (const command of commands) this.add(command, NO_ORIGIN, bytesOf(command), undefined);
    const places = new Map(earlier.map(({ at, session, seq }) => [at, { session, seq }]));
    this.commands = this.commands.map((each) => {
      const before = places.get(each.seq);
      return { ...each, id: `restored ${each.seq}`, sends: each.seq <= sent || before ? 1 : 0, before };
    });
    this.uncertain = earlier.length;
    this.sentThrough = settled;
    this.everSent = sent;
    for (const seq of done) this.settled.add(seq);
    return this.commands.filter(({ seq }) => !this.settled.has(seq));
  }

  assumeSavedWereSent(): void {
    for (const { seq, postedMs } of this.commands)
      if (postedMs === undefined) this.everSent = Math.max(this.everSent, seq);
  }

  /** Notes that these consecutive commands have an outcome. @returns those that had none before */
  settle(firstSeq: number, count: number): readonly OutstandingCommand[] {
    const fresh: OutstandingCommand[] = [];
    const { first, firstSeq: start } = this;
    const end = Math.min(firstSeq + count - 1, this.everSent);
    for (let seq = Math.max(firstSeq, start); seq <= end; seq += 1) {
      if (this.settled.has(seq)) continue;
      fresh.push(this.commands[first + seq - start] as OutstandingCommand);
      // Nearly always it is the oldest one.
      if (seq === this.firstSeq) this.first += 1;
      else this.settled.add(seq);
    }
    while (this.settled.delete(this.firstSeq)) this.first += 1;
    if (this.first > COMPACT_AFTER && this.first > this.commands.length / 2) {
      this.commands = this.commands.slice(this.first);
      this.first = 0;
    }
    return fresh;
  }

  /** Makes `next` start again at the oldest command without an outcome. */
  sendAgain(): void {
    this.sentThrough = Math.min(this.sentThrough, this.firstSeq - 1);
  }

  /** Takes the next group to send. It is empty when the window is full or nothing is left. */
  next({ window, windowBytes, groupCommands, groupBytes }: GroupBounds): readonly OutstandingCommand[] {
    const from = Math.max(this.sentThrough + 1, this.firstSeq);
    const end = Math.min(this.lastSeq, this.firstSeq + window - 1, from + groupCommands - 1);
    const oldest = this.commands[this.first];
    const max = oldest ? oldest.bytesThrough - oldest.bytes + windowBytes : 0;
    const group: OutstandingCommand[] = [];
    let bytes = 0;
    for (let seq = from; seq <= end; seq += 1) {
      const command = this.commands[this.first + seq - this.firstSeq] as OutstandingCommand;
      bytes += command.bytes;
      if (group.length > 0 && bytes > groupBytes) break;
      if (command !== oldest && command.bytesThrough > max) break;
      command.sends += 1;
      group.push(command);
      this.sentThrough = seq;
    }
    this.everSent = Math.max(this.everSent, this.sentThrough);
    return group;
  }

  /** Removes everything. The next command is the first one of another session. */
  clear(): { readonly sent: readonly OutstandingCommand[]; readonly neverSent: readonly OutstandingCommand[] } {
    const open = this.commands.slice(this.first).filter(({ seq }) => !this.settled.has(seq));
    const { everSent } = this;
    this.commands = [];
    this.first = 0;
    this.settled.clear();
    this.lastSeq = 0;
    this.bytesThrough = 0;
    this.uncertain = 0;
    this.sentThrough = 0;
    this.everSent = 0;
    const wasSent = ({ seq, before }: OutstandingCommand) => seq <= everSent || before !== undefined;
    return { sent: open.filter(wasSent), neverSent: open.filter((each) => !wasSent(each)) };
  }

  /** The oldest sequence number without an outcome. */
  private get firstSeq(): number {
    return this.commands[this.first]?.seq ?? this.lastSeq + 1;
  }
}
