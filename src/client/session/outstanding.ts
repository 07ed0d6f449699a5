/**
 * A session's pending commands (neither confirmed nor refused yet), in sequence order. Some are in flight, and the others are
 * queued because the send window is full.
 */

import type { Command } from '../../chat/api/commands';
import type { SessionId } from '../../chat/values/ids';
import type { ClientLimits } from '../../config/client-limits';
import { NO_ORIGIN, type Origin } from './events';
import type { SavedSession } from './saved-session';
import { bytesOf } from './sendable';

export interface OutstandingCommand {
  /** The command's sequence number within the session, from 1. */
  seq: number;
  /** The id that the caller gave the command; '' for none. */
  readonly id: string;
  /** The input line number that the command came from, from 1; 0 for none. */
  readonly line: number;
  readonly command: Command;
  /** The approximate size of the command on the wire. */
  readonly bytes: number;
  /** The running total of `bytes`, up to and including this command. */
  bytesThrough: number;
  /** When the command was posted; undefined if an earlier process posted it. */
  readonly postedMs: number | undefined;
  /** How many times the command has been sent. */
  sends: number;
  /** Set if the command needs a newer protocol version than the cluster runs. A placeholder is then sent in its place. */
  isTooNew?: true;
  /**
   * Set if the command's event may be missing when the log is replayed, for example because the user lost access to its
   * room after sending it.
   */
  mayBeHidden?: true;
  /** Set if a session that has since ended sent the command, which may therefore be in the log already. */
  readonly before: EarlierSend | undefined;
}

/** The session ID and sequence number under which an ended session sent a command. */
export interface EarlierSend {
  readonly session: SessionId;
  readonly seq: number;
}

/** The saved form of the pending commands, from which the next process resumes. */
export type SavedCommands = Pick<SavedSession, 'settled' | 'sent' | 'done' | 'commands' | 'earlier'>;

/**
 * Finished commands are removed from the list in bulk, because removal copies the list: once there are more than this many, or
 * none is pending. An idle session must keep none, because those of a storm of alerts take megabytes.
 */
const COMPACT_AFTER = 1024;

export class Outstanding {
  /** The commands, with consecutive sequence numbers. */
  private commands: OutstandingCommand[] = [];
  /** The index of the oldest pending command. Those before it are settled and await compaction. */
  private first = 0;
  /** Sequence numbers of commands that were confirmed or refused while an older command is still pending. */
  private readonly settled = new Set<number>();
  private lastSeq = 0;
  private bytesThrough = 0;
  /** All commands up to this sequence number were sent to the current server. */
  private sentThrough = 0;
  /** All commands up to this sequence number were sent at least once. */
  everSent = 0;
  /** Increases whenever commands are added, removed or renumbered. */
  private editCount = 0;
  private uncertain = 0;

  /** A fingerprint that changes whenever the commands have to be saved before the next send. */
  get version(): string {
    return `${this.editCount} ${this.everSent} ${this.size === 0}`;
  }

  /** The approximate size of all pending commands, in bytes. */
  get bytes(): number {
    const oldest = this.commands[this.first];
    return oldest ? this.bytesThrough - oldest.bytesThrough + oldest.bytes : 0;
  }

  get size(): number {
    return this.commands.length - this.first - this.settled.size;
  }

  /** Whether a command was sent to the current server and is still unanswered. */
  get awaiting(): boolean {
    return this.size > 0 && this.firstSeq <= this.sentThrough;
  }

  /** All commands up to this sequence number have been confirmed or refused. */
  get settledThrough(): number {
    return this.firstSeq - 1;
  }

  /** The highest sequence number that was confirmed or refused. Lower ones may still be pending. */
  get highestSettled(): number {
    return Math.max(this.settledThrough, ...this.settled);
  }

  /** The commands that have no outcome yet, in order. */
  get pending(): readonly OutstandingCommand[] {
    return this.commands.slice(this.first).filter(({ seq }) => !this.settled.has(seq));
  }

  /** The pending commands that were sent at least once. */
  get inFlight(): readonly OutstandingCommand[] {
    return this.pending.filter(({ seq }) => seq <= this.everSent);
  }

  /** Queues a command, and returns its sequence number. */
  add(command: Command, { id, line }: Origin, postedMs?: number): number {
    const bytes = bytesOf(command);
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

  /**
   * Whether it is still unknown if a previous session committed some of the pending commands. Nothing is sent until
   * that is known, to avoid duplicates.
   */
  get isUncertain(): boolean {
    return this.uncertain > 0;
  }

  /** Removes and returns a command that an earlier session sent, so that it is not resent. Returns undefined if it is not pending. */
  removeEarlier({ session, seq }: EarlierSend): OutstandingCommand | undefined {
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
   */
  restart(session: SessionId, again: readonly Command[]): void {
    this.editCount += 1;
    const { everSent, pending } = this;
    this.clear();
    for (const command of again) this.add(command, NO_ORIGIN);
    for (const { seq, before, ...each } of pending) {
      this.lastSeq += 1;
      this.bytesThrough += each.bytes;
      const earlier = seq <= everSent ? { session, seq } : before;
      if (earlier) this.uncertain += 1;
      this.commands.push({ ...each, seq: this.lastSeq, bytesThrough: this.bytesThrough, before: earlier });
    }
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
    // The commands after the removed one were not sent either, so their sequence numbers may change.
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

  restore({ settled, sent, done, commands, earlier }: SavedCommands): void {
    this.lastSeq = settled;
    for (const command of commands) this.add(command, NO_ORIGIN);
    const earlierSends = new Map(earlier.map(({ at, session, seq }) => [at, { session, seq }]));
    this.commands = this.commands.map((each) => {
      const before = earlierSends.get(each.seq);
      return { ...each, id: `restored ${each.seq}`, sends: each.seq <= sent || before ? 1 : 0, before };
    });
    this.uncertain = earlier.length;
    this.sentThrough = settled;
    this.everSent = sent;
    for (const seq of done) this.settled.add(seq);
  }

  /** Treats all restored commands as sent, because another client has used the session and may have sent them. */
  assumeSavedWereSent(): void {
    for (const { seq, postedMs } of this.commands)
      if (postedMs === undefined) this.everSent = Math.max(this.everSent, seq);
  }

  /** Marks a range of consecutive commands as confirmed or refused. @returns those that were pending until now */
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
    const isEmpty = this.first === this.commands.length;
    if (isEmpty || (this.first > COMPACT_AFTER && this.first > this.commands.length / 2)) {
      this.commands = this.commands.slice(this.first);
      this.first = 0;
    }
    return fresh;
  }

  /** Rewinds the send position, so that `next` resends everything from the oldest pending command. */
  sendAgain(): void {
    this.sentThrough = Math.min(this.sentThrough, this.firstSeq - 1);
  }

  /** Takes the next batch of commands to send. It is empty when the send window is full or nothing is left. */
  next({ window, windowBytes, groupCommands, groupBytes }: ClientLimits): readonly OutstandingCommand[] {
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
    const { everSent, pending } = this;
    this.commands = [];
    this.first = 0;
    this.settled.clear();
    this.lastSeq = 0;
    this.bytesThrough = 0;
    this.uncertain = 0;
    this.sentThrough = 0;
    this.everSent = 0;
    const wasSent = ({ seq, before }: OutstandingCommand) => seq <= everSent || before !== undefined;
    return { sent: pending.filter(wasSent), neverSent: pending.filter((each) => !wasSent(each)) };
  }

  /** The sequence number of the oldest pending command. */
  private get firstSeq(): number {
    return this.commands[this.first]?.seq ?? this.lastSeq + 1;
  }
}
