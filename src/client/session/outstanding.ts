/**
 * A session's pending commands (those with no outcome yet), in sequence order. Some are in flight, and the others are queued
 * because the send window is full.
 */
import type { Command } from '../../chat/commands';
import type { SessionId } from '../../chat/ids';
import { NO_ORIGIN, type Origin } from './events';
import type { SavedSession } from './saved-session';

export interface OutstandingCommand {
  /** The command's sequence number within the session, from 1. */
  seq: number;
  /** The id that the caller gave the command; '' for none. */
  readonly id: string;
  /** The input line number that the command came from, from 1; 0 for none. */
  readonly line: number;
  readonly command: Command;
  /** The approximate size of the command on the wire, and the sum of the sizes of all commands up to this one. */
  readonly bytes: number;
  bytesThrough: number;
  /** When the command was posted; undefined if an earlier process posted it. */
  readonly postedMs: number | undefined;
  /** How many times the command has been sent. */
  sends: number;
  /** Set if a server rejected the command as too new. A placeholder is then sent under its sequence number. */
  isTooNew?: true;
  /** Set if a session that has since ended sent the command, which may therefore be in the log already. */
  readonly before: EarlierPlace | undefined;
}

/** The session ID and sequence number under which an ended session sent a command. */
export interface EarlierPlace {
  readonly session: SessionId;
  readonly seq: number;
}

/** The saved form of the pending commands, from which the next process resumes. */
export type SavedCommands = Pick<SavedSession, 'settled' | 'sent' | 'done' | 'commands' | 'earlier'>;

/** How much may be sent at once. */
export interface GroupBounds {
  /** The send window: how many commands may be in flight, counted from the oldest pending one. */
  readonly window: number;
  /** Max bytes in the send window. The oldest command may always be sent. */
  readonly windowBytes: number;
  readonly groupCommands: number;
  /** Max bytes in a group. A group with a single command may be larger. */
  readonly groupBytes: number;
}

/** Compaction is slow, so settled commands are only removed once there are this many and they fill over half of the list. */
const COMPACT_AFTER = 1024;

export class Outstanding {
  /** The commands, with consecutive sequence numbers. */
  private commands: OutstandingCommand[] = [];
  /** The index of the oldest pending command. Those before it are settled and await compaction. */
  private first = 0;
  /** Sequence numbers that were settled out of order, after the oldest pending command. */
  private readonly settled = new Set<number>();
  private lastSeq = 0;
  private bytesThrough = 0;
  /** All commands up to this sequence number were sent to the current server. */
  private sentThrough = 0;
  /** All commands up to this sequence number were sent at least once. */
  private everSent = 0;
  private editCount = 0;
  private uncertain = 0;

  /** A counter that increases whenever commands are added, removed or renumbered. */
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

  /** The commands in flight: sent at least once, with no outcome yet. */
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

  /** Removes a command that was never sent. @returns the command; undefined if no unsent command has this ID */
  cancel(id: string): OutstandingCommand | undefined {
    return this.remove((each) => each.seq > this.everSent && each.id === id && !each.before);
  }

  /** Whether an earlier session may already have committed some of the commands. Nothing is sent until that is resolved. */
  get isUncertain(): boolean {
    return this.uncertain > 0;
  }

  /** Removes a command that an earlier session turns out to have committed. @returns it; undefined if it is not pending here */
  find({ session, seq }: EarlierPlace): OutstandingCommand | undefined {
    const found = this.remove(({ before }) => before?.seq === seq && before.session === session);
    if (found) this.uncertain -= 1;
    return found;
  }

  /**
   * Called once the log has been read past the end of the earlier session: commands not found by then were never committed.
   * @returns the remaining commands that the earlier session had sent
   */
  resolve(): readonly OutstandingCommand[] {
    const sent = this.commands.filter(({ before }) => before !== undefined);
    this.editCount += 1;
    this.uncertain = 0;
    this.commands = this.commands.map((each) => ({ ...each, before: undefined }));
    return sent;
  }

  /**
   * Renumbers the pending commands of an ended session as the first commands of the next session.
   * @param again commands to insert before them
   * @returns all commands of the new session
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
  private remove(matches: (command: OutstandingCommand) => boolean): OutstandingCommand | undefined {
    const at = this.commands.findIndex(matches);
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

  /** Marks a range of consecutive commands as settled. @returns those that were pending until now */
  settle(firstSeq: number, count: number): readonly OutstandingCommand[] {
    const fresh: OutstandingCommand[] = [];
    const { first, firstSeq: start } = this;
    const end = Math.min(firstSeq + count - 1, this.everSent);
    for (let seq = Math.max(firstSeq, start); seq <= end; seq += 1) {
      if (this.settled.has(seq)) continue;
      fresh.push(this.commands[first + seq - start] as OutstandingCommand);
      // Fast path: commands nearly always settle in order.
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
