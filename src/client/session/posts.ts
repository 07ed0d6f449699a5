/**
 * What a client posts. It sends commands in groups, in the order of their sequence numbers, and repeats them until each has an
 * outcome, which it emits. However often a command is sent, it is in the log only once.
 *
 * If the session ends meanwhile, another one takes over its commands. The log is read up to the end of the old session first:
 * that shows which of them it has.
 */

import { Command, type CommandOf, carriedBy } from '../../chat/commands';
import type { SessionId } from '../../chat/ids';
import { isPostedMessage } from '../../chat/kinds';
import { MAX_STRING_BYTES } from '../../chat/limits';
import { isService, nicksIn } from '../../chat/names';
import { isLongerThan, utf8Length } from '../../chat/text';
import type { Random } from '../../lib/prng';
import { TokenBucket } from '../../lib/rate';
import { fromRow, SchemaError, toRow } from '../../lib/schema';
import type { AckRun, WireEvent, WireRun } from '../../protocol/wire/client';
import { countedFrames } from '../../protocol/wire/frames';
import type { EffectQueue } from './effects';
import { type AckEvent, NO_ORIGIN, NOT_POSTED, type Origin, UNCONFIRMED } from './events';
import { type ClientLimits, MAX_NAME_UNITS, MAX_REMEMBERED_POSTS, MAX_SAVED_BYTES, MAX_SAVED_COMMANDS } from './limits';
import { Outstanding, type OutstandingCommand, type SavedCommands } from './outstanding';
import { Retry } from './retry';

/** What the error `unconfirmed` says. */
export const MAYBE_POSTED = 'not confirmed: it may have been posted or not';
const FOR_OTHER_LOG = 'it was written for another log of this cluster';
/** About how many UTF-16 units of a command an error quotes. */
const MAX_QUOTED_UNITS = 80;
/** What a command takes on the wire besides its text. */
const COMMAND_OVERHEAD_BYTES = 16;
/** What a `once` or an `advance` takes besides the commands that it carries. */
const CARRIER_BYTES = 96;
/** What a group takes besides its commands. */
const GROUP_OVERHEAD_BYTES = 128;
/** The share of the balancer's limit that commands get. The rest is for questions and pings. */
const COMMANDS_SHARE = 0.9;
/** Their size is not that of their names and texts, and their description bounds it. */
const WITH_LISTS: readonly Command['type'][] = ['subscribe', 'add-call', 'pushed'];
const DELETING: readonly Command['type'][] = ['delete', 'delete-room', 'erase-person'];

export type PostCommand = Extract<Command, { readonly type: 'say' | 'direct' }>;
export type Post = OutstandingCommand & { readonly command: PostCommand };

/** What acknowledgements mean for the rest of the session. */
export interface Acknowledged {
  /** The command that ends the session is in the log. */
  readonly closed: boolean;
  /** The highest position of the commands that were acknowledged now; 0 for none. */
  readonly position: number;
  /** Rooms that were joined. */
  readonly joined: readonly string[];
  /** The highest position of those that deleted something; 0 for none. */
  readonly deleted: number;
}

/** How a post got into the log. */
export interface Delivery {
  readonly resends: number;
  /** Milliseconds from the post to its acknowledgement. */
  readonly afterMs: number;
}

export class Posts {
  private readonly outstanding = new Outstanding();
  private readonly again: Retry;
  /** How many frames may be sent; undefined until the balancer has said that they come too fast. */
  private frames: TokenBucket | undefined;
  /** How many frames the last group counts as. The next group waits until these are paid. */
  private owedFrames = 0;
  /** The command that ends the session, once no more are taken. */
  private closing: CommandOf<'close' | 'depart'> | undefined;
  /** Whether the command that ends the session has been queued. */
  hasClosed = false;
  /** The sequence number of the last command that is neither a post nor a read marker. Questions wait for its outcome. */
  private lastChangeSeq = 0;
  private openPosts = 0;
  /** How the latest acknowledged posts got into the log. Each post adds to this, and it is rarely searched. */
  private deliveries: (Delivery & { readonly position: number })[] = [];

  /**
   * @param isSaved whether commands without an outcome are saved for the next process
   * @param submit sends a group. All commands up to `settled` have an outcome
   */
  constructor(
    private readonly limits: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    private readonly isSaved: boolean,
    private readonly submit: (firstSeq: number, settled: number, commands: readonly Command[]) => void,
  ) {
    this.again = new Retry(limits.resendMs, limits.resendMostMs, random);
  }

  restore(saved: SavedCommands): void {
    const open = this.outstanding.restore(saved, bytesOf);
    for (const { command, seq } of open) {
      if (isPostCommand(command)) this.openPosts += 1;
      if (isChange(command)) this.lastChangeSeq = seq;
    }
    const posts = open.filter(isPost).map(({ id, command, sends }) => ({ id, command, sent: sends > 0 }));
    if (posts.length > 0) this.out.emit({ type: 'restored', posts });
  }

  save(): SavedCommands {
    return this.outstanding.save();
  }

  /** Changes whenever something has to be saved before the next send. */
  get version(): string {
    const { edits, sentSeq, size } = this.outstanding;
    return `${edits} ${sentSeq} ${size === 0}`;
  }

  /** Another client has used the session, so it may have sent all saved commands. */
  assumeSavedWereSent(): void {
    this.outstanding.assumeSavedWereSent();
  }

  /** How the post at this position got into the log; undefined: another process posted it, or it was long ago. */
  deliveryOf(position: number): Delivery | undefined {
    const found = this.deliveries.findLast((delivery) => delivery.position === position);
    return found && { resends: found.resends, afterMs: found.afterMs };
  }

  /** To be called when the log was replaced: positions of the old one are no longer valid. */
  forgetDeliveries(): void {
    this.deliveries = [];
  }

  /** Commands without an outcome. */
  get size(): number {
    return this.outstanding.size;
  }

  /** Posts without an outcome, including those that were given up. */
  get unconfirmed(): number {
    return this.openPosts;
  }

  /** The sequence number of the last command that is neither a post nor a read marker; 0 for none. */
  get lastChange(): number {
    return this.lastChangeSeq;
  }

  /** The last sequence number that was sent. */
  get sentThrough(): number {
    return this.outstanding.sentSeq;
  }

  /** All commands up to this sequence number have an outcome. */
  get settledThrough(): number {
    return this.outstanding.settledThrough;
  }

  /** The highest sequence number that has an outcome. Some below it may have none. */
  get highestSettled(): number {
    return this.outstanding.highestSettled;
  }

  /** Whether no more commands are taken. */
  get isClosing(): boolean {
    return this.closing !== undefined;
  }

  /** Queues a command, or emits an error if it cannot be sent. */
  add(command: Command, origin: Origin, nowMs: number): void {
    if (this.closing) return this.out.emitError('ended', 'the session is ending; nothing more is posted', origin);
    const refusal = this.refuseMore() ?? refusalOf(command, this.limits.textBytes);
    if (refusal) this.out.emitError(refusal.code, refusal.message, origin);
    else this.take(command, origin, bytesOf(command), nowMs);
  }

  /** Whether commands of an ended session may be in the log. Nothing is sent before `resolve`. */
  get isUncertain(): boolean {
    return this.outstanding.isUncertain;
  }

  /**
   * An event of the log, which may come from a command of an ended session.
   * @returns the command's number in this session, which the next command gets; 0: it is none of these
   */
  onEvent({ session, seq, position, round }: WireEvent, nowMs: number): number {
    const found = this.outstanding.isUncertain && seq > 0 ? this.outstanding.find({ session, seq }) : undefined;
    if (!found) return 0;
    this.onRemoved(found.seq);
    this.onOutcome({ ...found, seq }, position, round, nowMs);
    return found.seq;
  }

  /**
   * The client has read the log up to the end of all earlier sessions. What is not in it can be sent now.
   * @returns the sequence numbers of posts that were sent before
   */
  resolve(): readonly number[] {
    if (!this.isUncertain) return [];
    return this.outstanding
      .resolve()
      .filter(isPost)
      .map(({ seq }) => seq);
  }

  /** Queues a read marker. Emits nothing. @returns false if it cannot be sent now */
  addReadMarker(room: string, index: number, nowMs: number): boolean {
    const command: Command = { type: 'read', room, index };
    if (this.closing || this.refuseMore() || refusalOf(command, this.limits.textBytes)) return false;
    this.take(command, NO_ORIGIN, bytesOf(command), nowMs);
    return true;
  }

  /** Takes back a post that was never sent. @returns its sequence number, which the next command gets; 0: it was sent */
  cancel(id: string): number {
    const cancelled = this.outstanding.cancel(id);
    if (!cancelled) return 0;
    this.openPosts -= 1;
    this.onRemoved(cancelled.seq);
    this.out.emit({ type: 'cancelled', id });
    return cancelled.seq;
  }

  /** Ends the session after all other commands have an outcome. */
  close(command: CommandOf<'close' | 'depart'>): void {
    this.closing = command;
  }

  /** Ends a closing session if all commands have an outcome. */
  closeIfSettled(): void {
    if (!this.closing || this.hasClosed || this.size > 0) return;
    this.outstanding.add(this.closing, NO_ORIGIN, 0, undefined);
    this.hasClosed = true;
  }

  /** Sends as many commands as the window allows. */
  flush(nowMs: number): void {
    if (this.isUncertain) return;
    if (!this.outstanding.awaiting) this.again.arm(nowMs);
    this.sendNext(nowMs);
  }

  /** Sends everything without an outcome to a new server. @returns the sequence numbers of posts that were sent before */
  flushAll(nowMs: number): readonly number[] {
    const posts = this.outstanding.openSent.filter(isPost).map(({ seq }) => seq);
    this.outstanding.sendAgain();
    this.flush(nowMs);
    return posts;
  }

  /** The balancer has dropped frames. Sends everything again, and stays below its limit from now on. */
  slowDown(framesPerSec: number, nowMs: number): void {
    const perSecond = Math.max(1, COMMANDS_SHARE * framesPerSec);
    this.frames = new TokenBucket(perSecond, perSecond / 2, nowMs);
    // This leaves a debt of half a second, in which the balancer drops what is still on its way.
    this.frames.take(perSecond, nowMs);
    this.owedFrames = 1;
    this.outstanding.sendAgain();
  }

  /** Milliseconds until commands are sent again; undefined if no sent command waits for an outcome. */
  nextTryMs(nowMs: number): number | undefined {
    return this.outstanding.awaiting ? this.again.leftMs(nowMs) : undefined;
  }

  /**
   * Sends what had to wait. Sends everything again if the oldest command waits too long: if it was lost, the servers refuse all
   * commands after it.
   */
  tick(nowMs: number): void {
    if (this.outstanding.awaiting && this.again.due(nowMs)) {
      this.outstanding.sendAgain();
      this.sendNext(nowMs);
    } else if (this.owedFrames > 0) this.flush(nowMs);
  }

  onAcks(runs: readonly AckRun[], nowMs: number): Acknowledged {
    let closed = false;
    let [position, deleted] = [0, 0];
    const joined: string[] = [];
    for (const { firstSeq, count, firstPosition, round } of runs) {
      for (const settled of this.outstanding.settle(firstSeq, count)) {
        const { seq, command } = settled;
        const at = firstPosition + seq - firstSeq;
        if (command.type === 'close' || command.type === 'depart') closed = true;
        if (command.type === 'join') joined.push(command.room);
        if (DELETING.includes(command.type)) deleted = Math.max(deleted, at);
        position = Math.max(position, at);
        this.onOutcome(settled, at, round, nowMs);
        this.again.arm(nowMs);
      }
    }
    return { closed, position, joined, deleted };
  }

  /** A command is in the log. */
  private onOutcome(settled: OutstandingCommand, position: number, round: number, nowMs: number): void {
    const { id, seq, command, sends, postedMs } = settled;
    if (isPostCommand(command)) {
      this.openPosts -= 1;
      this.remember(position, settled, nowMs);
    } else if (id === '' || isSilent(settled)) return;
    const ack: AckEvent =
      postedMs === undefined
        ? { type: 'ack', id, seq, position, round }
        : { type: 'ack', id, seq, position, round, afterMs: Math.round(nowMs - postedMs) };
    this.out.emit(sends > 1 ? { ...ack, resends: sends - 1 } : ack);
  }

  onFailed(seq: number, code: string, message: string, nowMs: number): void {
    for (const refused of this.outstanding.settle(seq, 1)) {
      if (isPostCommand(refused.command)) this.openPosts -= 1;
      if (!isSilent(refused)) this.out.emitError(code, message, refused);
      this.again.arm(nowMs);
    }
  }

  /**
   * The session has ended. The next one sends its commands, unless they turn out to be in the log.
   * @param session the one that ended
   * @param rooms to join again first
   */
  restart(session: SessionId, rooms: readonly string[]): void {
    const again = joinsOf(rooms).map((command) => ({ command, bytes: bytesOf(command) }));
    const open = this.outstanding.restart(session, again);
    this.lastChangeSeq = open.findLast(({ command }) => isChange(command))?.seq ?? 0;
  }

  /**
   * Goes on in another log, or beside another client that uses the old session. Whether the log has what was sent will never be
   * known. Commands that were not sent are kept.
   * @param sameCluster false: what an earlier process saved was meant for another cluster, and is not posted
   * @param rooms to join again first
   * @returns how many posts have an unknown outcome
   */
  restartUnknowing(sameCluster: boolean, rooms: readonly string[]): number {
    const { sent, neverSent } = this.outstanding.clear();
    this.openPosts = 0;
    this.lastChangeSeq = 0;
    // Joining a room twice does no harm.
    const isJoin = ({ command }: OutstandingCommand) => command.type === 'join';
    const unknown = this.emitLost(
      sent.filter((open) => !isJoin(open)),
      MAYBE_POSTED,
    );
    for (const command of joinsOf(rooms)) this.take(command, NO_ORIGIN, bytesOf(command), undefined);
    for (const open of [...sent.filter(isJoin), ...neverSent]) {
      if (isSilent(open)) continue; // `ReadMarkers` sends its markers again itself.
      const isMeant = sameCluster || open.postedMs !== undefined || isJoin(open);
      if (isMeant && open.command.type !== 'read') this.take(open.command, open, open.bytes, open.postedMs);
      else this.out.emitError(NOT_POSTED, isPost(open) ? FOR_OTHER_LOG : notDone(open.command), open);
    }
    return unknown;
  }

  /** Gives up all commands without an outcome, because the session ends. @returns how many of them are posts */
  giveUp(): number {
    const { sent, neverSent } = this.outstanding.clear();
    this.closing ??= { type: 'close' };
    return this.emitLost(sent, MAYBE_POSTED) + this.emitLost(neverSent, 'not sent');
  }

  /** The commands after this one have lower numbers now. */
  private onRemoved(seq: number): void {
    if (this.lastChangeSeq >= seq) this.lastChangeSeq -= 1;
  }

  private remember(position: number, { sends, postedMs }: OutstandingCommand, nowMs: number): void {
    if (postedMs === undefined) return; // An earlier process posted it, and may have sent it more than once.
    if (this.deliveries.length >= 2 * MAX_REMEMBERED_POSTS) this.deliveries.splice(0, MAX_REMEMBERED_POSTS);
    this.deliveries.push({ position, resends: sends - 1, afterMs: Math.round(nowMs - postedMs) });
  }

  private refuseMore(): { readonly code: string; readonly message: string } | undefined {
    const { size, bytes } = this.outstanding;
    const most = this.isSaved ? Math.min(this.limits.queue, MAX_SAVED_COMMANDS) : this.limits.queue;
    if (size >= most) return { code: 'queue-full', message: `more than ${most} posts wait to be confirmed` };
    if (!this.isSaved || bytes < MAX_SAVED_BYTES) return undefined;
    return { code: 'queue-full', message: `more than ${MAX_SAVED_BYTES} bytes wait to be confirmed` };
  }

  private take(command: Command, origin: Origin, bytes: number, postedMs: number | undefined): void {
    const seq = this.outstanding.add(command, origin, bytes, postedMs);
    if (isPostCommand(command)) this.openPosts += 1;
    if (isChange(command)) this.lastChangeSeq = seq;
  }

  private sendNext(nowMs: number): void {
    while (this.frames?.take(this.owedFrames, nowMs) ?? true) {
      this.owedFrames = 0;
      const group = this.outstanding.next(this.limits);
      const [first] = group;
      if (!first) return;
      const bytes = group.reduce((sum, open) => sum + open.bytes, GROUP_OVERHEAD_BYTES);
      this.owedFrames = countedFrames(bytes, this.limits.frameBytes);
      const commands = group.map(({ command }) => command);
      this.submit(first.seq, this.settledThrough, commands);
      const posts = group
        .filter((open) => isPost(open) && open.id !== '')
        .map(({ id, sends }) => ({ id, again: sends - 1 }));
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

/** The acknowledgements that a session gets by reading its own posts in the log. */
export function acksIn(runs: readonly WireRun[], session: SessionId): readonly AckRun[] {
  return runs
    .filter((run) => run.session === session && isPostedMessage(run))
    .map(({ seq, texts, position, round }) => {
      return { firstSeq: seq, count: texts.count, firstPosition: position, round };
    });
}

function joinsOf(rooms: readonly string[]): readonly Command[] {
  return rooms.map((room) => ({ type: 'join', room }));
}

function isPostCommand(command: Command): command is PostCommand {
  return command.type === 'say' || command.type === 'direct';
}

function isPost(open: OutstandingCommand): open is Post {
  return isPostCommand(open.command);
}

/** Whether questions that are asked later may have another answer because of the command. */
function isChange(command: Command): boolean {
  return !isPostCommand(command) && command.type !== 'read';
}

/** Whether nothing is emitted about a command: the person did not ask for it, and nobody in this process waits for it. */
function isSilent({ command, id, postedMs }: OutstandingCommand): boolean {
  return command.type === 'read' && (id === '' || postedMs === undefined);
}

/** The error for a command of an earlier process. It quotes the command, which is on no screen any more. */
function notDone(command: Command): string {
  const words = Object.values(command).join(' ').trimEnd();
  const quoted = words.length > MAX_QUOTED_UNITS ? `${words.slice(0, MAX_QUOTED_UNITS).toWellFormed()}…` : words;
  return `not done, as ${FOR_OTHER_LOG}: ${quoted}`;
}

/** Why a command cannot be sent; undefined: it can. Whether the chat allows it is up to the servers. */
export function refusalOf(
  command: Command,
  textBytes: number,
): { readonly code: string; readonly message: string } | undefined {
  if (command.type === 'once' || command.type === 'advance') return refusalOfCarrier(command, textBytes);
  if (WITH_LISTS.includes(command.type)) return refuseMalformed(command);
  const name = namesIn(command).find((one) => one.length > MAX_NAME_UNITS || !one.isWellFormed());
  if (name !== undefined) {
    const code = 'room' in command ? 'bad-room' : 'bad-nick';
    return { code, message: `${name.slice(0, 32).toWellFormed()}… is not a valid name` };
  }
  // It may have a password, and the servers keep even those commands in their log that they refuse.
  if (command.type === 'direct' && nicksIn(`@${command.nick}`).some(isService)) return NO_SERVICES;
  for (const text of textsIn(command)) {
    if (isLongerThan(text, textBytes)) {
      const message = `the text has ${utf8Length(text)} bytes, at most ${textBytes} are allowed`;
      return { code: 'text-too-long', message };
    }
    if (!text.isWellFormed()) return { code: 'bad-text', message: 'the text is not valid Unicode' };
  }
  return isPlainMessage(command) ? undefined : refuseMalformed(command);
}

function refusalOfCarrier(command: CommandOf<'once' | 'advance'>, textBytes: number): ReturnType<typeof refusalOf> {
  const carried = carriedBy(command);
  const refusal = carried.map((one) => refusalOf(one, textBytes)).find(Boolean) ?? refuseMalformed(command);
  // They travel in one frame.
  if (refusal || carried.length < 2 || bytesOf(command) <= MAX_STRING_BYTES) return refusal;
  return { code: 'text-too-long', message: `the answers have more than ${MAX_STRING_BYTES} bytes together` };
}

/** A server would refuse all commands that are sent together with one that does not match its description. */
function refuseMalformed(command: Command): { readonly code: string; readonly message: string } | undefined {
  try {
    fromRow(Command, toRow(Command, command), 'command');
    return undefined;
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return { code: 'bad-text', message: error.message };
  }
}

const NO_SERVICES = {
  code: 'no-such-nick',
  message: 'Synod has no services such as NickServ; the message was sent nowhere',
};

function bytesOf(command: Command): number {
  if (WITH_LISTS.includes(command.type)) return utf8Length(JSON.stringify(command));
  if (command.type === 'once' || command.type === 'advance')
    return carriedBy(command).reduce((sum, one) => sum + bytesOf(one), CARRIER_BYTES);
  return [...namesIn(command), ...textsIn(command)].reduce(
    (sum, text) => sum + utf8Length(text),
    COMMAND_OVERHEAD_BYTES,
  );
}

function isPlainMessage(command: Command): command is CommandOf<'say'> {
  return command.type === 'say' && (command.tags ?? command.target) === undefined;
}

/** All strings of a command besides its type and its names. */
function textsIn(command: Command): readonly string[] {
  if (isPlainMessage(command)) return [command.text];
  const others = Object.entries(command).filter(([field]) => !['type', 'room', 'nick', 'who'].includes(field));
  return others.flatMap(([, value]) => (typeof value === 'string' ? [value] : []));
}

function namesIn(command: Command): readonly string[] {
  const names: string[] = [];
  if ('room' in command) names.push(command.room);
  if ('nick' in command) names.push(command.nick);
  if ('who' in command) names.push(command.who);
  return names;
}
