/** The line-based client (--plain, --json): posts the lines that it reads, and prints events as `formats.ts` formats them. */

import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { type Command, needsConfirmation } from '../../chat/commands';
import { type Level, usualLevel } from '../../chat/levels';
import { fold, isConversation } from '../../chat/names';
import { EXIT } from '../../lib/exit';
import { say } from '../commands/actions';
import { isCommand } from '../commands/input';
import { reviewBefore } from '../commands/people';
import { type DisplayedMessages, withTargetMessage } from '../commands/target-message';
import { Client, type ConnectOptions } from '../session/client';
import { type ClientEvent, type ErrorEvent, idOf, type Origin, SESSION_GONE, UNCONFIRMED } from '../session/events';
import { RecentMessages } from '../text/recent-messages';
import { NOTIFY_PAUSE_MS, notifies } from '../text/relevance';
import { sanitizeLine } from '../text/sanitize';
import type { LineFormat } from './formats';
import { Output, readLines } from './streams';

/** The properties that a stream has if it is a terminal. */
interface MaybeTerminal {
  readonly isTTY?: boolean;
  readonly fd?: number;
}

export interface HeadlessOptions extends Omit<ConnectOptions, 'onEvent' | 'ready' | 'onlyJoined'> {
  readonly room: string;
  /** More rooms to join. */
  readonly otherRooms?: readonly string[];
  /** If true, joins no room and prints all rooms that the account is in. For bots, which cannot join rooms themselves. */
  readonly readsAllRooms?: boolean;
  readonly format: LineFormat;
  readonly input: Readable & MaybeTerminal;
  /** Whether lines that begin with a slash are commands, and not text. */
  readonly commands: boolean;
  readonly output: Writable & MaybeTerminal;
  /** Prints a human-readable error. */
  readonly complain: (line: string) => void;
  /** Notifies the user of a mention or a direct message. */
  readonly notify?: (() => void) | undefined;
  /** Keywords that notify the user like a mention of their nick. */
  readonly highlights?: readonly string[];
  /** Whether to keep running after the input has ended. */
  readonly stay: boolean;
  /** How long to wait for confirmations after the end of the input, milliseconds. */
  readonly timeoutMs: number;
  /** How long to look for a server at the start, milliseconds. */
  readonly connectTimeoutMs: number;
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/** How long to wait for the servers to commit the session's close. */
const CLOSE_MS = 1000;
/** Backpressure: reading the input pauses at this many unconfirmed posts. */
const MANY_POSTS = 8192;
/** How many recent messages are cached, for quoting in replies and for commands that default to the latest message. */
const RECENT_MESSAGES = 1000;

/** Tags the internal query for the rooms' notification levels, so that its result is not printed. */
const LEVELS: Origin = { id: 'levels', line: 0 };

/** A destructive command that the user may have to confirm by entering it again. */
interface TypedDeletion {
  readonly typed: string;
  readonly room: string;
  readonly line: number;
  /** Whether the warning about the command's effect has been printed. */
  readonly hasWarned: boolean;
}

/** @returns the exit status */
export function runHeadless(options: HeadlessOptions): Promise<number> {
  return new Headless(options).run();
}

class Headless {
  private readonly client: Client;
  private readonly output: Output;
  private readonly currentRoom: CurrentRoom;
  private readonly outcome = new Outcome();
  private readonly recent = new RecentMessages(RECENT_MESSAGES);
  /** The user's nick as of the last printed event. */
  private nick: string;
  private hasFoundServer = false;
  private hasFoundBalancer = false;
  private hasJoined = false;
  private hasHintedAtCommands = false;
  private hasShownWaiting = false;
  private deleting: TypedDeletion | undefined;
  /** The notification level of each room, by case-folded room name. */
  private levels: ReadonlyMap<string, Level> = new Map();
  private notifiedAtMs = Number.NEGATIVE_INFINITY;
  /** The timeout for outstanding confirmations after the input has ended. */
  private timeoutTimer: NodeJS.Timeout | undefined;
  /** Whether there is no more input. */
  private leaving = false;
  private closing = false;
  /** An exit status set by a signal, a timeout or an output error. It overrides the session's own status. */
  private forcedStatus: number | undefined;
  private finish: (status: number) => void = () => {};
  private readonly timers: NodeJS.Timeout[] = [];

  constructor(private readonly options: HeadlessOptions) {
    const { room, nick, output, readsAllRooms } = options;
    this.currentRoom = new CurrentRoom(room);
    this.nick = nick;
    this.output = new Output(output, (error) => this.onNoOutput(error));
    const onEvent = (event: ClientEvent) => this.onEvent(event);
    this.client = new Client({ ...options, onlyJoined: !readsAllRooms, onEvent, ready: () => this.output.drained });
  }

  async run(): Promise<number> {
    const ended = new Promise<number>((resolve) => {
      this.finish = resolve;
    });
    const { input, room, otherRooms = [], readsAllRooms, connectTimeoutMs } = this.options;
    const listeners = SIGNALS.map((signal) => [signal, () => this.onSignal(signal)] as const);
    for (const [signal, listener] of listeners) process.once(signal, listener);
    this.after(connectTimeoutMs, () => this.onUnreachable());
    for (const name of readsAllRooms ? [] : [...otherRooms, room]) this.client.post({ type: 'join', room: name });
    readLines(input, {
      onLine: (line, number) => this.onLine(line, number),
      onBadLine: (code, message, line) => this.refuse(code, message, { id: '', line }),
      onEnd: () => this.onInputEnd(),
    });
    const status = await ended;
    for (const [signal, listener] of listeners) process.removeListener(signal, listener);
    for (const timer of this.timers) clearTimeout(timer);
    input.pause();
    this.client.dispose();
    await this.output.end();
    return status;
  }

  private onLine(text: string, line: number): void {
    if (this.leaving || text.trim() === '') return;
    const { action, id } = this.read(text, line);
    const origin = { id, line };
    const review = this.options.input.isTTY && this.deleting?.typed !== text ? reviewBefore(action) : undefined;
    if (review) {
      this.deleting = { typed: text, room: this.currentRoom.room, line, hasWarned: true };
      this.complain(review.advice);
      return this.client.sendQuery(review.query, origin);
    }
    if (action.type === 'invite') this.deleting = undefined;
    switch (action.type) {
      case 'command':
        // Joining a room that the person is in causes no event, so nothing else would confirm the switch.
        if (action.command.type === 'join' && this.options.input.isTTY)
          this.output.write(this.options.format.switched(action.command.room));
        return this.post(this.withConfirmation(action.command, text, line), origin);
      case 'switch':
        this.currentRoom.switchTo(action.room);
        return this.output.write(this.options.format.switched(action.room));
      case 'query':
        return this.client.sendQuery(action.query, origin);
      case 'help':
        return this.output.write(this.options.format.help(action.about));
      case 'window':
        return this.output.write(this.options.format.windowCommand?.(action.command, this.client.nick) ?? '');
      case 'invite':
        return this.client.invite(action.invitation, origin);
      case 'quit':
        return this.leave();
      case 'retry': // The parsers of --plain and --json never return these actions.
      case 'cancel':
        return;
      case 'problem':
        return this.refuse('bad-input', action.message, origin);
    }
  }

  private read(text: string, line: number): ReturnType<LineFormat['parse']> {
    const { format, commands } = this.options;
    const { room } = this.currentRoom;
    if (commands || !text.startsWith('/')) {
      const { action, id } = format.parse(text, room);
      return { id, action: withTargetMessage(action, commands ? text : '', this.messagesIn) };
    }
    if (!this.hasHintedAtCommands && isCommand(text)) {
      this.hasHintedAtCommands = true;
      this.complain(`line ${line} was posted as text; to run such lines as commands, use --commands`);
    }
    return { action: say(room, text, 'message'), id: '' };
  }

  private readonly messagesIn = (room: string): DisplayedMessages => ({
    picked: undefined,
    isPosting: this.client.unconfirmedMessages > 0,
    last: () => this.recent.last(room)?.index,
    lastOwn: () => this.recent.last(room, this.client.person),
  });

  /** At a terminal, marks a destructive command as confirmed only if the user has seen its warning and entered it again. */
  private withConfirmation(command: Command, typed: string, line: number): Command {
    const before = this.deleting;
    this.deleting = undefined;
    if (!('confirmed' in command) || !this.options.input.isTTY) return command;
    const { room } = this.currentRoom;
    const confirmed = before?.hasWarned === true && before.typed === typed && before.room === room;
    if (!confirmed) this.deleting = { typed, room, line, hasWarned: false };
    return { ...command, confirmed };
  }

  private post(command: Command, { id, line }: Origin): void {
    // Record the join before posting it, because the command may be refused synchronously.
    if (command.type === 'join') this.currentRoom.join(command.room, line);
    this.client.post(command, id, line);
    if (this.client.unconfirmed >= MANY_POSTS) this.options.input.pause();
  }

  private refuse(code: string, message: string, origin: Origin): void {
    const { line } = origin;
    this.onError({ type: 'error', code, message, ...idOf(origin), ...(line !== 0 && { line }) });
  }

  private onEvent(event: ClientEvent): void {
    this.noteState(event);
    if (event.type === 'welcome' && this.options.notify)
      this.client.sendQuery({ type: 'query', what: 'levels', name: '' }, LEVELS);
    if (event.type === 'answer' && event.what === 'levels') {
      this.levels = new Map(event.rows.map(({ room, level }) => [fold(room), level]));
      if (event.id === LEVELS.id) return this.maybeClose();
    }
    // Only at a terminal: a script must not mark its user's direct messages as read.
    if (this.options.output.isTTY) this.showToReader(event);
    if (event.type === 'ended') return this.onEnded(event.status);
    // The wait starts again with each confirmation.
    if (event.type === 'ack') this.timeoutTimer?.refresh();
    if (event.type === 'error') this.onError(event);
    else this.print(event);
    if (this.client.unconfirmed === 0) this.currentRoom.onSettled();
    this.maybeReadOn();
    this.maybeClose();
  }

  /** For a human reader: fetches recent direct messages at the first login, and marks printed direct messages as read. */
  private showToReader(event: ClientEvent): void {
    if (event.type === 'welcome' && !this.hasShownWaiting) {
      this.hasShownWaiting = true;
      const limit = this.options.history;
      for (const room of limit > 0 ? event.rooms.filter(isConversation) : []) {
        this.client.sendQuery({ type: 'history', room, before: 0, limit });
      }
    }
    const messages = event.type === 'history' ? event.messages : event.type === 'message' ? [event] : [];
    const last = messages.findLast(({ type, room }) => type === 'message' && isConversation(room));
    if (last) this.client.markRead(last.room, last.index);
  }

  private noteState(event: ClientEvent): void {
    if (event.type === 'room-event' && event.event === 'renamed') this.currentRoom.onRenamed(event.room, event.text);
    if (event.type === 'room-event' && event.event === 'join' && event.nick === this.client.nick) this.hasJoined = true;
    if (event.type !== 'status' || event.state === 'connecting') return;
    this.hasFoundBalancer = true;
    if (event.server !== 0 || (event.connected ?? 0) > 0) this.hasFoundServer = true;
  }

  private onError(error: ErrorEvent): void {
    const { deleting } = this;
    if (needsConfirmation(error.code) && deleting && deleting.line === error.line) {
      this.deleting = { ...deleting, hasWarned: true };
      const message = `${error.message}. Nothing was changed: enter it again to confirm`;
      return this.options.format.errorsAreEvents ? this.print({ ...error, message }) : this.complain(message);
    }
    this.outcome.onError(error);
    this.currentRoom.onRefused(error.line ?? 0);
    if (this.options.format.errorsAreEvents) this.print(error);
    // Unconfirmed posts are not reported one by one, but as a count at exit.
    else if (error.code !== UNCONFIRMED) this.complain(complaintOf(error));
  }

  private onEnded(status: number): void {
    this.finishWith(status === EXIT.ok ? this.outcome.status : status);
  }

  /** Finishes with `status`. Prints the reason for a failure, unless each error was already printed on standard error. */
  private finishWith(status: number): void {
    if (this.forcedStatus !== undefined) return this.finish(this.forcedStatus);
    const isKnown = status === EXIT.failure && !this.options.format.errorsAreEvents;
    if (status !== EXIT.ok && !isKnown) this.complain(this.outcome.reason(status));
    this.finish(status);
  }

  private onInputEnd(): void {
    if (this.hasLostTerminal()) this.onSignal('SIGHUP');
    else if (!this.options.stay) this.leave();
  }

  /** Handles the end of the input: exits once all commands are confirmed and all queries answered, or at the timeout. */
  private leave(): void {
    if (this.leaving) return;
    this.leaving = true;
    this.timeoutTimer = this.after(this.options.timeoutMs, () => this.onUnconfirmed());
    this.maybeClose();
  }

  private maybeReadOn(): void {
    const { input } = this.options;
    if (input.isPaused() && this.client.unconfirmed < MANY_POSTS / 2) input.resume();
  }

  private maybeClose(): void {
    if (!this.leaving || this.closing || this.client.unconfirmed > 0 || this.client.unanswered > 0) return;
    this.closing = true;
    this.client.close();
    // Everything is confirmed, so it does not matter much whether the end of the session reaches the log.
    this.after(CLOSE_MS, () => this.finishWith(this.outcome.status));
  }

  private onUnreachable(): void {
    if (this.hasFoundServer || this.client.server !== 0) return;
    const { endpoints, connectTimeoutMs } = this.options;
    const endpoint = endpoints.join(' or ');
    const silence = this.hasFoundBalancer
      ? `the balancer at ${endpoint} found no available server`
      : `nothing answers at ${endpoint}`;
    const why = this.client.refusal || `${silence} in ${connectTimeoutMs / 1000} s`;
    this.endWith(EXIT.unreachable, 'unreachable', `no server reachable: ${why}`);
  }

  private onUnconfirmed(): void {
    const open = this.formatOutstanding();
    if (this.closing || open === '') return this.finishWith(this.outcome.status);
    this.endWith(EXIT.unconfirmed, UNCONFIRMED, `${open} in ${this.options.timeoutMs / 1000} s`);
  }

  /** Describes the unconfirmed commands or unanswered queries for an error message; '' if there are none. */
  private formatOutstanding(): string {
    const { unconfirmedMessages: posts, unconfirmed: commands, unanswered: queries } = this.client;
    if (posts > 0) return `${counted(posts, 'post')} not confirmed`;
    if (commands > 0)
      return this.hasJoined ? `${counted(commands, 'command')} not confirmed` : `could not join #${this.options.room}`;
    return queries > 0 ? `${queries} ${queries === 1 ? 'query' : 'queries'} not answered` : '';
  }

  private endWith(status: number, code: string, message: string): void {
    this.forcedStatus ??= status;
    if (this.options.format.errorsAreEvents) this.print({ type: 'error', code, message });
    this.complain(message);
    this.client.giveUp();
  }

  /** Closes the session if the cluster answers soon, and gives up otherwise. */
  private onSignal(signal: (typeof SIGNALS)[number]): void {
    const status = 128 + constants.signals[signal];
    this.forcedStatus = status;
    this.leaving = true;
    this.closing = true;
    this.client.close();
    this.after(CLOSE_MS, () => {
      if (this.client.unconfirmedMessages > 0) this.complain(this.formatOutstanding());
      this.client.giveUp();
    });
  }

  /** Whether the terminal is gone. That does not always send SIGHUP, but reading and writing fail. */
  private hasLostTerminal(): boolean {
    const { input, output } = this.options;
    return [input, output].some(({ isTTY, fd }) => isTTY === true && fd !== undefined && !isatty(fd));
  }

  /** On an output error, posts what was already read and exits. EPIPE is not a failure (`synod chat … | head`). */
  private onNoOutput(error: NodeJS.ErrnoException): void {
    if (this.hasLostTerminal()) return this.onSignal('SIGHUP');
    if (error.code !== 'EPIPE') {
      this.forcedStatus ??= EXIT.disk;
      this.complain(`standard output cannot be written: ${error.message}`);
    }
    this.leave();
  }

  private print(event: ClientEvent): void {
    const text = this.options.format.show(event, this.nick, this.recent);
    if (event.type === 'message' || event.type === 'room-event') this.recent.add(event);
    this.nick = this.client.nick;
    if (text === '') return;
    this.output.write(text);
    this.maybeNotify(event);
  }

  private maybeNotify(event: ClientEvent): void {
    const { notify, machine, highlights = [] } = this.options;
    if (!notify || event.type !== 'message' || event.earlier) return;
    const level = this.levels.get(fold(event.room)) ?? usualLevel(event.room);
    const isNotifying =
      event.nick !== this.nick && notifies(event, { nick: this.nick, highlights, onlineAfter: 0 }, level);
    const nowMs = machine.clock.monotonicMs();
    if (!isNotifying || nowMs - this.notifiedAtMs < NOTIFY_PAUSE_MS) return;
    this.notifiedAtMs = nowMs;
    notify();
  }

  private complain(line: string): void {
    this.options.complain(sanitizeLine(line));
  }

  private after(ms: number, then: () => void): NodeJS.Timeout {
    const timer = setTimeout(then, ms);
    this.timers.push(timer);
    return timer;
  }
}

interface PendingJoin {
  /** The number of the input line that requested the join. */
  readonly line: number;
  readonly room: string;
  /** The room to return to if the join is refused. */
  before: string;
}

/**
 * The room for lines that name none. A join counts at once, so that the lines after it in a pipe go to the new room. If the
 * join is refused, later lines go to the previous room.
 */
class CurrentRoom {
  /** Joins without an outcome, in the order of the input. */
  private pending: PendingJoin[] = [];

  constructor(private current: string) {}

  get room(): string {
    return this.current;
  }

  switchTo(room: string): void {
    this.current = room;
  }

  onRenamed(before: string, name: string): void {
    if (fold(this.current) === fold(before)) this.current = name;
  }

  join(room: string, line: number): void {
    this.pending.push({ line, room, before: this.current });
    this.current = room;
  }

  /** Rolls back the join from this input line, if there was one, because it was refused. */
  onRefused(line: number): void {
    const refused = this.pending.find((join) => join.line === line);
    if (!refused) return;
    const { room, before } = refused;
    this.pending = this.pending.filter((join) => join !== refused);
    for (const later of this.pending) if (later.before === room) later.before = before;
    if (this.current === room) this.current = before;
  }

  /** Called when no command is outstanding, so that no join can be refused any more. */
  onSettled(): void {
    this.pending = [];
  }
}

/** Counts errors, for the exit status and the last message. */
class Outcome {
  private refused = 0;
  private unconfirmed = 0;
  private lastRefusal = '';

  onError(error: ErrorEvent): void {
    if (error.code === UNCONFIRMED) this.unconfirmed += 1;
    // Losing the session to a replacement does not count as a refused command.
    else if (!SESSION_GONE.includes(error.code)) {
      this.refused += 1;
      this.lastRefusal = complaintOf(error);
    }
  }

  /** The exit status if the session closes normally. */
  get status(): number {
    if (this.unconfirmed > 0) return EXIT.unconfirmed;
    return this.refused > 0 ? EXIT.failure : EXIT.ok;
  }

  /** The message that explains a failing exit status. */
  reason(status: number): string {
    if (status === EXIT.unconfirmed) return `${counted(this.unconfirmed, 'post')} not confirmed`;
    const more = this.refused > 1 ? ` (and ${this.refused - 1} more before)` : '';
    return this.lastRefusal + more;
  }
}

/** Formats an error, prefixed with the number of the input line that caused it. */
function complaintOf({ line, message }: ErrorEvent): string {
  return line === undefined ? message : `line ${line}: ${message}`;
}

/** `1 post was`, `2 posts were`. */
function counted(many: number, what: string): string {
  return many === 1 ? `1 ${what} was` : `${many} ${what}s were`;
}
