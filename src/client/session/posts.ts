/**
 * Sends a client's commands in groups, in sequence order, and retries each until it has an outcome, which is then emitted.
 * Retries are idempotent: a command is applied only once, however often it is sent.
 *
 * If the session ends first, a new session inherits the pending commands. It reads the log up to the end of the old session
 * before it sends them, to find out which of them were already committed.
 */

import { type Command, type CommandOf, PLACEHOLDER, versionNeededBy } from '../../chat/api/commands';
import { isPostedMessage } from '../../chat/api/event-kinds';
import type { SessionId } from '../../chat/values/ids';
import { DEFAULT_ROOM } from '../../chat/values/names';
import { nameIn, type WhichRoom } from '../../chat/values/room-address';
import { type ClientLimits, MAX_SAVED_BYTES, MAX_SAVED_COMMANDS } from '../../config/client-limits';
import type { Random } from '../../lib/prng';
import { TokenBucket } from '../../lib/rate';
import type { AckRun, WireEvent, WireRun } from '../../protocol/wire/client';
import { countedFrames, OLDEST_VERSION } from '../../protocol/wire/frames';
import type { EffectQueue } from './effects';
import { type AckEvent, NO_ORIGIN, NOT_POSTED, type Origin, type Refusal, UNCONFIRMED } from './events';
import { type EarlierSend, Outstanding, type OutstandingCommand, type SavedCommands } from './outstanding';
import { Retry } from './retry';
import { refusalOf } from './sendable';

/** The message of the error `unconfirmed`. */
export const MAYBE_POSTED = 'not confirmed: the message may or may not have been posted';
export const NOT_UPGRADED = 'this command is not available until all servers are upgraded and running; try again later';
const CLUSTER_REPLACED = 'the cluster has been restored or recreated since you wrote this';
/** About how many UTF-16 units of a command an error quotes. */
const MAX_QUOTED_UNITS = 80;
/** Bytes that a group (a batch of commands) takes on the wire in addition to its commands. */
const GROUP_OVERHEAD_BYTES = 128;
/** The fraction of the balancer's rate limit that commands may use. The rest is reserved for queries and pings. */
const COMMANDS_SHARE = 0.9;
const DELETING: readonly Command['type'][] = ['delete', 'delete-room', 'erase-person'];

export type PostCommand = CommandOf<'say'>;

/** The consequences of a batch of acknowledgements, on which the rest of the session must act. */
export interface Acknowledged {
  /** Whether the command that closes the session was acknowledged. */
  readonly closed: boolean;
  /** The highest position of the commands that were acknowledged now; 0 for none. */
  readonly position: number;
  /** Rooms that were joined. */
  readonly joined: readonly string[];
  /** The highest position of an acknowledged command that deleted something; 0 for none. */
  readonly deleted: number;
}

export class Posts {
  readonly outstanding: Readonly<Outstanding> = new Outstanding();
  private readonly retry: Retry;
  /** The rate limiter for frames; undefined until the balancer has throttled this client. */
  private rateLimiter: TokenBucket | undefined;
  /**
   * The cost of the last batch of commands, in tokens of the rate limiter. It is charged after sending, so the next batch
   * waits until this many tokens are available.
   */
  private owedFrames = 0;
  /** The command that will end the session. Once it is set, no more commands are accepted. */
  closing: CommandOf<'close' | 'depart'> | undefined;
  /** Whether the command that ends the session has been queued. */
  hasClosed = false;
  /** The sequence number of the last command that may change query results, such as a join. Queries wait for its outcome. */
  lastChange = 0;
  /** How many posted messages have no outcome, including those abandoned when the session ended. */
  unconfirmed = 0;

  /**
   * @param isSaved whether commands without an outcome are saved for the next process
   * @param submit sends a batch of commands. `settled` is the sequence number up to which all were confirmed or refused
   */
  constructor(
    private readonly limits: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly isSaved: boolean,
    private readonly submit: (firstSeq: number, settled: number, commands: readonly Command[]) => void,
  ) {
    this.retry = new Retry(limits.resendMs, limits.resendMaxMs, random);
  }

  restore(saved: SavedCommands): void {
    this.outstanding.restore(saved);
    const { pending } = this.outstanding;
    for (const { command, seq } of pending) this.onAdded(command, seq);
    const posts = pending.flatMap(({ id, command, sends }) =>
      command.type === 'say' ? { id, command, sent: sends > 0 } : [],
    );
    if (posts.length > 0) this.out.emit({ type: 'restored', posts });
  }

  /** Queues a command, or emits an error if it cannot be sent. */
  add(command: Command, origin: Origin, nowMs: number): void {
    if (this.closing)
      return this.out.emitError('ended', 'the session is closing, so nothing more can be posted', origin);
    const refusal = this.refuseIfFull() ?? refusalOf(command, this.limits.textBytes);
    if (refusal) this.out.emitError(refusal.code, refusal.message, origin);
    else this.enqueue(command, origin, nowMs);
  }

  /**
   * Checks whether a log event comes from a pending command that an ended session had sent, and if so settles the command.
   * @returns the removed command's sequence number (later commands are renumbered); 0 if there is no match
   */
  onEvent({ session, seq, position, round }: WireEvent, nowMs: number): number {
    const found =
      this.outstanding.isUncertain && seq > 0 ? this.outstanding.removeEarlier({ session, seq }) : undefined;
    if (!found) return 0;
    // The ended session's earlier alert reports were applied too, even if they caused no event in the log. Do not resend
    // them, because they could undo the effect of the later command that was just found.
    for (const open of this.outstanding.pending)
      if (open.command.type === 'alert' && open.before?.session === session && open.before.seq < seq)
        open.mayBeHidden = true;
    this.onRemoved(found.seq);
    this.onOutcome({ ...found, seq }, position, round, nowMs);
    return found.seq;
  }

  /**
   * Called when the user is no longer in a room. Marks the pending commands for that room, because a replay of the log
   * may omit their events, so that their outcome cannot be learned from it.
   * @param isLost returns true for a room that the user is no longer in
   */
  onRoomLost(isLost: (room: WhichRoom) => boolean): void {
    for (const open of this.outstanding.pending) {
      const { command, sends } = open;
      if (sends > 0 && command.type !== 'join' && 'room' in command && isLost(command.room)) open.mayBeHidden = true;
    }
  }

  /**
   * Reports the error `unconfirmed` for each command of an ended session whose event the replay of the log may have
   * omitted. Resending such a command could post it twice, or report a posted message as refused.
   * @param onRemoved receives each removed command's sequence number (later commands are renumbered)
   * @returns how many of the commands are posts
   */
  giveUpHidden(onRemoved: (seq: number) => void): number {
    const hidden = this.outstanding.pending.filter(({ before, mayBeHidden }) => before && mayBeHidden);
    for (const { before, seq } of hidden) {
      this.outstanding.removeEarlier(before as EarlierSend);
      this.onRemoved(seq);
      onRemoved(seq);
    }
    const posts = this.emitLost(hidden, MAYBE_POSTED);
    this.unconfirmed -= posts;
    return posts;
  }

  /**
   * Lets sending resume once the log has been read past the end of all earlier sessions. The commands that were not found
   * in the log by then were never committed, and can safely be resent.
   * @returns the sequence numbers of the posts that will now be resent
   */
  resolve(): readonly number[] {
    if (!this.outstanding.isUncertain) return [];
    return postSeqsOf(this.outstanding.resolve());
  }

  /** Queues a read marker. Emits nothing. @returns false if it cannot be sent now */
  addReadMarker(room: WhichRoom, index: number, nowMs: number): boolean {
    const command: Command = { type: 'read', room, index };
    if (this.closing || this.refuseIfFull() || refusalOf(command, this.limits.textBytes)) return false;
    this.enqueue(command, NO_ORIGIN, nowMs);
    return true;
  }

  /** Cancels an unsent post and renumbers the later commands. @returns the post's sequence number; 0 if it was already sent */
  cancel(id: string): number {
    const cancelled = this.outstanding.cancel(id);
    if (!cancelled) return 0;
    this.unconfirmed -= 1;
    this.onRemoved(cancelled.seq);
    this.out.emit({ type: 'cancelled', id });
    return cancelled.seq;
  }

  /** Refuses further commands, and closes the session once the pending ones are answered. */
  close(command: CommandOf<'close' | 'depart'>): void {
    this.closing = command;
  }

  /** Queues the command that closes the session, if a close was requested and no other command is pending. */
  closeIfSettled(): void {
    if (!this.closing || this.hasClosed || this.outstanding.size > 0) return;
    this.outstanding.add(this.closing, NO_ORIGIN);
    this.hasClosed = true;
  }

  /** Sends as many commands as the window allows. */
  flush(nowMs: number): void {
    if (this.outstanding.isUncertain) return;
    if (!this.outstanding.awaiting) this.retry.arm(nowMs);
    this.sendNext(nowMs);
  }

  /** Resends all pending commands to a new server. @returns the sequence numbers of the posts that had been sent before */
  flushAll(nowMs: number): readonly number[] {
    const posts = postSeqsOf(this.outstanding.inFlight);
    this.outstanding.sendAgain();
    this.flush(nowMs);
    return posts;
  }

  /** Called when the balancer has throttled this client. Resends all pending commands, and stays below the limit from now on. */
  slowDown(framesPerSec: number, nowMs: number): void {
    const perSecond = Math.max(1, COMMANDS_SHARE * framesPerSec);
    this.rateLimiter = new TokenBucket(perSecond, perSecond / 2, nowMs);
    // Put the token bucket in debt to pause sending for half a second, while the balancer drops the frames still in flight.
    this.rateLimiter.take(perSecond, nowMs);
    this.owedFrames = 1;
    this.outstanding.sendAgain();
  }

  /**
   * Sends commands that the rate limiter held back. If the oldest command times out, resends all pending ones, because the
   * servers refuse every command that follows a lost one.
   */
  tick(nowMs: number): void {
    if (this.outstanding.awaiting && this.retry.due(nowMs)) {
      this.outstanding.sendAgain();
      this.sendNext(nowMs);
    } else if (this.owedFrames > 0) this.flush(nowMs);
  }

  onAcks(runs: readonly AckRun[], nowMs: number): Acknowledged {
    let closed = false;
    let position = 0;
    let deleted = 0;
    const joined: string[] = [];
    for (const { firstSeq, count, firstPosition, round } of runs) {
      for (const settled of this.settle(firstSeq, count, nowMs)) {
        const { seq, command } = settled;
        const at = firstPosition + seq - firstSeq;
        if (command.type === 'close' || command.type === 'depart') closed = true;
        if (command.type === 'join') joined.push(command.room);
        if (DELETING.includes(command.type)) deleted = Math.max(deleted, at);
        position = Math.max(position, at);
        this.onOutcome(settled, at, round, nowMs);
      }
    }
    return { closed, position, joined, deleted };
  }

  /**
   * Marks commands as answered. Only an answer to the oldest pending command restarts the resend timer; otherwise
   * answers to later commands would keep postponing its resend.
   */
  private settle(firstSeq: number, count: number, nowMs: number): readonly OutstandingCommand[] {
    const { settledThrough } = this.outstanding;
    const settled = this.outstanding.settle(firstSeq, count);
    if (this.outstanding.settledThrough > settledThrough) this.retry.arm(nowMs);
    return settled;
  }

  /** Handles a command that was committed to the log, and emits its `ack` if one is wanted. */
  private onOutcome(settled: OutstandingCommand, position: number, round: number, nowMs: number): void {
    const { id, seq, sends, postedMs } = settled;
    if (isPost(settled)) this.unconfirmed -= 1;
    else if (id === '' || isSilent(settled)) return;
    const ack: AckEvent =
      postedMs === undefined
        ? { type: 'ack', id, seq, position, round }
        : { type: 'ack', id, seq, position, round, afterMs: Math.round(nowMs - postedMs) };
    this.out.emit(sends > 1 ? { ...ack, resends: sends - 1 } : ack);
  }

  /**
   * During a rolling upgrade, sends placeholders for commands that the cluster does not support yet, so that they do not block
   * later ones (ADR 26). Such a command cannot just be dropped: another server may have proposed it, so it may still commit.
   * @param code of a server's error: `upgrading`, or `bad-request` from an old server, which cannot decode such a command
   * @returns whether any command in flight needs a newer protocol version, which would explain the error
   */
  replaceTooNew(code: string, nowMs: number): boolean {
    if (code !== 'upgrading' && code !== 'bad-request') return false;
    const tooNew = this.outstanding.inFlight.filter(
      ({ command }) => versionNeededBy({ commands: [command] }) > OLDEST_VERSION,
    );
    if (tooNew.some(({ isTooNew }) => !isTooNew)) {
      for (const pending of tooNew) pending.isTooNew = true;
      this.outstanding.sendAgain();
      this.flush(nowMs);
    }
    return tooNew.length > 0;
  }

  onFailed(seq: number, code: string, message: string, nowMs: number): void {
    for (const refused of this.settle(seq, 1, nowMs)) {
      if (isPost(refused)) this.unconfirmed -= 1;
      const wasPlaceholder = refused.isTooNew && code === 'not-allowed';
      if (isSilent(refused)) continue;
      if (wasPlaceholder) this.out.emitError('upgrading', NOT_UPGRADED, refused);
      else this.out.emitError(code, message, refused);
    }
  }

  /**
   * Moves the pending commands of an ended session to the next one, which sends those that it does not find in the log.
   * @param session the session that ended
   * @param rooms the rooms to rejoin first
   */
  restart(session: SessionId, rooms: readonly string[]): void {
    this.outstanding.restart(
      session,
      rooms.map((room) => ({ type: 'join', room })),
    );
    this.lastChange = this.outstanding.pending.findLast(({ command }) => isChange(command))?.seq ?? 0;
  }

  /**
   * Starts a new session when the outcome of sent commands can never be determined, because the log was replaced or
   * another client uses the old session. Unsent commands are kept. Their room IDs are safe to keep, because even a
   * restored log never reuses an ID for another room.
   * @param sameCluster false if the commands restored from an earlier process were meant for another cluster; they are then dropped
   * @param rooms the rooms to rejoin first
   * @returns how many posts have an unknown outcome
   */
  restartDroppingSent(sameCluster: boolean, rooms: readonly string[]): number {
    const { sent, neverSent } = this.outstanding.clear();
    this.unconfirmed = 0;
    this.lastChange = 0;
    // Joins are idempotent, so they are resent instead of being reported as lost.
    const isJoin = ({ command }: OutstandingCommand) => command.type === 'join';
    const lost = sent.filter((open) => !isJoin(open));
    const unknown = this.emitLost(lost, MAYBE_POSTED);
    // Rejoin without creating. A room that the new log lacks may have been private, and a join would recreate it as
    // public.
    for (const room of rooms)
      this.enqueue({ type: 'join', room, ...(room !== DEFAULT_ROOM && { create: false }) }, NO_ORIGIN, undefined);
    for (const open of [...sent.filter(isJoin), ...neverSent]) {
      if (isSilent(open)) continue; // `ReadMarkers` sends its markers again itself.
      const isIntended = sameCluster || open.postedMs !== undefined || isJoin(open);
      if (isIntended && open.command.type !== 'read') this.enqueue(open.command, open, open.postedMs);
      else this.out.emitError(NOT_POSTED, isPost(open) ? CLUSTER_REPLACED : formatDropped(open.command), open);
    }
    return unknown;
  }

  /** Gives up all pending commands, because the session ends. @returns how many of them are posts */
  giveUp(): number {
    const { sent, neverSent } = this.outstanding.clear();
    this.closing ??= { type: 'close' };
    return this.emitLost(sent, MAYBE_POSTED) + this.emitLost(neverSent, 'not sent');
  }

  /** Adjusts `lastChange` after the command with this sequence number was removed and the later ones were renumbered. */
  private onRemoved(seq: number): void {
    if (this.lastChange >= seq) this.lastChange -= 1;
  }

  private refuseIfFull(): Refusal | undefined {
    const { size, bytes } = this.outstanding;
    const max = this.isSaved ? Math.min(this.limits.queue, MAX_SAVED_COMMANDS) : this.limits.queue;
    if (size >= max) return queueFull(`${max} messages`);
    return this.isSaved && bytes >= MAX_SAVED_BYTES ? queueFull(`${MAX_SAVED_BYTES} bytes of messages`) : undefined;
  }

  private enqueue(command: Command, origin: Origin, postedMs: number | undefined): void {
    this.onAdded(command, this.outstanding.add(command, origin, postedMs));
  }

  private onAdded(command: Command, seq: number): void {
    if (isPost({ command })) this.unconfirmed += 1;
    if (isChange(command)) this.lastChange = seq;
  }

  private sendNext(nowMs: number): void {
    while (this.rateLimiter?.take(this.owedFrames, nowMs) ?? true) {
      this.owedFrames = 0;
      const group = this.outstanding.next(this.limits);
      const [first] = group;
      if (!first) return;
      const bytes = group.reduce((sum, open) => sum + open.bytes, GROUP_OVERHEAD_BYTES);
      this.owedFrames = countedFrames(bytes, this.limits.frameBytes);
      const commands = group.map(({ command, isTooNew }) => (isTooNew ? PLACEHOLDER : command));
      this.submit(first.seq, this.outstanding.settledThrough, commands);
      const posts = group.filter((open) => isPost(open) && open.id !== '').map(({ id }) => ({ id }));
      if (posts.length > 0) this.out.emit({ type: 'sent', posts });
    }
  }

  /** Emits an error for each post, and for each other command with an id. @returns how many of them are posts */
  private emitLost(lost: readonly OutstandingCommand[], message: string): number {
    for (const open of lost) {
      if (isPost(open) || (open.id !== '' && !isSilent(open))) this.out.emitError(UNCONFIRMED, message, open);
    }
    return lost.filter(isPost).length;
  }
}

/** Builds acknowledgements from this session's own messages among the delivered events, as delivery proves the commit. */
export function acksIn(runs: readonly WireRun[], session: SessionId): readonly AckRun[] {
  return runs
    .filter((run) => run.session === session && isPostedMessage(run))
    .map(({ seq, texts, position, round }) => {
      return { firstSeq: seq, count: texts.count, firstPosition: position, round };
    });
}

function postSeqsOf(commands: readonly OutstandingCommand[]): readonly number[] {
  return commands.filter(isPost).map(({ seq }) => seq);
}

/** Replaces the name of a command's room with what `idOf` returns, if the command takes an ID. */
export function withRoomId(command: Command, idOf: (name: string) => WhichRoom): Command {
  if (!('room' in command) || typeof command.room !== 'string') return command;
  // Joins and invitations are also for rooms that the sender is not in, and take only names.
  if (command.type === 'join' || 'code' in command) return command;
  const room = idOf(command.room);
  return {
    ...command,
    room,
    ...(command.type === 'say' && room !== command.room && { roomName: command.room }),
  } as Command;
}

/** Whether a command delivers content, so that the user is always told its outcome. */
export function isPost({ command: { type } }: Pick<OutstandingCommand, 'command'>): boolean {
  return type === 'say' || type === 'post-cards' || type === 'alert';
}

/** Whether a command may change the answers to later queries, so that they must wait for its outcome. */
function isChange(command: Command): boolean {
  return command.type !== 'say' && command.type !== 'read';
}

/** Whether to suppress a command's `ack` or `error` event. True for read markers that no caller in this process waits for. */
function isSilent({ command, id, postedMs }: OutstandingCommand): boolean {
  return (command.type === 'read' || command.type === 'close-conversation') && (id === '' || postedMs === undefined);
}

/** The error text for a dropped command of an earlier process. It quotes the command, which the user can no longer see. */
function formatDropped(command: Command): string {
  const readable = 'room' in command ? { ...command, room: nameIn(command.room, '…') } : command;
  const text = Object.values(readable).join(' ').trimEnd();
  const quoted = text.length > MAX_QUOTED_UNITS ? `${text.slice(0, MAX_QUOTED_UNITS).toWellFormed()}…` : text;
  return `not sent, because ${CLUSTER_REPLACED}: ${quoted}`;
}

function queueFull(limit: string): Refusal {
  return { code: 'queue-full', message: `more than ${limit} are waiting to be sent; try again later` };
}
