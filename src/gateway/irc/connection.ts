/**
 * The connection of one IRC client: the state that its parts share, its timeouts, and how it closes. The parts are `Registration`
 * (logging in), `CommandQueue` (incoming lines), `Delivery` (outgoing chat events) and `Presence` (who is online or away).
 */

import { fold } from '../../chat/values/names';
import type { ChatSession } from '../../client/session/chat-session';
import type { Author } from '../../client/text/names';
import { RecentMessages } from '../../client/text/recent-messages';
import { settledWithin } from '../../lib/machine';
import { removeFrom } from '../../lib/multimap';
import { type Handler, RESTARTING } from '../net/connections';
import type { Output } from '../net/output';
import type { GatewayCache } from './cache';
import { CommandQueue } from './command-queue';
import type { OpenBatch } from './commands/messages';
import { showRoom } from './commands/rooms';
import { Delivery } from './delivery';
import { filterTags, formatMessage, type OutgoingMessage } from './message';
import { Presence } from './presence';
import { Receipts } from './receipts';
import { Registration } from './registration';
import { lineOfJoin, type Recipient, targetOf, timeText } from './relay';
import { Reply } from './reply';
import type { Gateway } from './service';

/** How many recent messages are cached per client, to find the message that a reply quotes or that the user wants to edit. */
const RECENT_MESSAGES = 32;
/** The timeout for registration (NICK and USER). */
const LOGIN_MS = 60_000;
/** A client is pinged after this much silence. Some proxies close a connection that is silent for 50 seconds. */
const SILENCE_MS = 40_000;
/** A client that does not answer a PING within this time is disconnected. */
const PONG_MS = 140_000;
/** The timeout for steps that may be skipped, such as waiting for the confirmation that a session has closed. */
const SHORT_TIMEOUT_MS = 2000;
/**
 * How long a client may leave its output buffer full before it is dropped. The same timeout applies to a command that is still
 * running after its client has disconnected.
 */
const STUCK_MS = 120_000;

/** The token of the PING that a client gets when the gateway shuts down. */
const LAST_PING = 'restart';
const PONG_LINE = /^PONG :?(\w+)$/;

export class Connection implements Handler, Recipient {
  /** After NICK, USER and CAP END, a `new` connection is `registering` until its chat session is open. */
  stage: 'new' | 'registering' | 'registered' | 'gone' = 'new';
  /** Whether the connection is about to close, because of QUIT or a shutdown of the gateway. */
  isLeaving = false;
  readonly capabilities = new Set<string>();
  /** The rooms for which the client has been sent a JOIN, by case-folded name. */
  readonly rooms = new Map<string, string>();
  /** Case-folded names of the rooms joined automatically. The client may still send JOIN for them, and expects a reply. */
  readonly autoJoined = new Set<string>();
  /** The client's JOIN commands in progress, by case-folded room name, each with its reply. */
  readonly joining = new Map<string, { readonly reply: Reply; readonly onJoined: () => void }>();
  /** The secret in this client's upload URL; '' until one is issued. */
  uploadToken = '';
  /**
   * Whether the client is irssi, recognized by the empty JOIN that it sends before registration. A second JOIN for a room makes
   * irssi close the room's window, which would lose the missed messages shown in it.
   */
  isIrssi = false;
  /** The account name with which the user has logged in; '' if they have not. */
  account = '';
  /** The user's numeric ID, under which this connection is listed in `gateway.byPerson`. */
  person = 0;
  /** The chat session; undefined until the client logs in or starts an anonymous session. */
  chat: ChatSession | undefined;
  /** The multiline batch that the client is sending. */
  openBatch: OpenBatch | undefined;
  /** The start of the registration timeout (`LOGIN_MS`). */
  sinceMs: number;
  /** Undefined while connected. Afterwards, the time of the disconnect, or of the last queued command that has finished since. */
  closedMs: number | undefined;

  readonly registration: Registration = new Registration(this);
  readonly commands: CommandQueue = new CommandQueue(this);
  readonly delivery: Delivery = new Delivery(this);
  readonly presence: Presence = new Presence(this);
  readonly receipts: Receipts;
  readonly recent = new RecentMessages(RECENT_MESSAGES);
  /** The `Reply` for output that is not a response to a command. */
  readonly unlabeled: Reply = new Reply(this);

  /** Called with the answer to the PING that `shutdown` sends. */
  private onLastPong = () => {};
  private batches = 0;
  private lastInputMs: number;
  pingedMs: number | undefined;
  private fullSinceMs: number | undefined;

  constructor(
    readonly gateway: Gateway,
    /** The client's address. It is used only for rate limits, and never shown. */
    readonly address: string,
    readonly output: Output,
    readonly needsLogin: boolean,
  ) {
    this.sinceMs = gateway.machine.clock.monotonicMs();
    this.lastInputMs = this.sinceMs;
    this.receipts = new Receipts((...marker) => this.session.markRead(...marker), gateway.random.next());
    gateway.connections.add(this);
  }

  get server(): string {
    return this.gateway.name;
  }

  get cache(): GatewayCache {
    return this.gateway.cache;
  }

  get isRegistered(): boolean {
    return this.stage === 'registered';
  }

  get isAdmitted(): boolean {
    return this.isRegistered || this.stage === 'registering';
  }

  get isGone(): boolean {
    return this.stage === 'gone';
  }

  get nick(): string {
    return this.isRegistered ? (this.chat?.nick ?? '') : this.registration.nick;
  }

  get me(): Author {
    return { nick: this.nick, author: this.chat?.person || this.person };
  }

  /** The IRC source prefix of this client's user: `nick!user@host`. */
  get source(): string {
    return this.cache.sourceOf(this.me);
  }

  /** The chat session. Use it only after registration. */
  get session(): ChatSession {
    return this.chat as ChatSession;
  }

  newBatch(): string {
    this.batches += 1;
    return `b${this.batches.toString(36)}`;
  }

  write(...messages: readonly OutgoingMessage[]): void {
    for (const line of this.format(messages)) this.output.send(line);
  }

  /** Formats messages as IRC lines, without the tags that the client has not negotiated. */
  format(messages: readonly OutgoingMessage[]): readonly string[] {
    return messages.flatMap((message) => {
      if (message.command === 'TAGMSG' && !this.capabilities.has('message-tags')) return [];
      const tags = filterTags(message.tags ?? {}, (name) => this.understands(name));
      return formatMessage({ source: this.server, ...message, tags });
    });
  }

  /** Whether another connection may send this client a line that needs `capability`. Such lines are dropped if its buffer is full. */
  accepts(capability: string): boolean {
    return this.isRegistered && !this.output.isFull && this.capabilities.has(capability);
  }

  private understands(tag: string): boolean {
    const needed = { time: 'server-time', account: 'account-tag', label: 'labeled-response', batch: 'batch' }[tag];
    return this.capabilities.has(needed ?? 'message-tags');
  }

  /** Sends a NOTICE for each text. */
  notice(...texts: readonly string[]): void {
    for (const text of texts) this.write({ command: 'NOTICE', params: [this.nick || '*', text] });
  }

  onLine(line: string): void {
    this.lastInputMs = this.gateway.machine.clock.monotonicMs();
    const [, token] = (this.isRegistered && this.commands.length === 0 && PONG_LINE.exec(line)) || [];
    if (token === undefined) return this.commands.add(line);
    // With many clients, most incoming lines are PONGs, so they bypass the parser and the queue.
    this.onPong([token]);
    this.output.onLineDone();
  }

  /**
   * Handles the client's answer to a PING.
   * @param tokens the parameters of a PONG
   */
  onPong(tokens: readonly string[]): void {
    this.receipts.onPong(tokens);
    if (tokens.includes(LAST_PING)) this.onLastPong();
  }

  /** Reports that the user has written or read something. Automatic traffic from the client does not count as activity. */
  onActive(): void {
    if (this.gateway.pushes.isInUse) this.session.active();
  }

  /** Waits for a promise, but at most `SHORT_TIMEOUT_MS`. */
  waitBriefly(promise: Promise<unknown>): Promise<void> {
    return settledWithin(SHORT_TIMEOUT_MS, promise, this.gateway.machine);
  }

  /**
   * Sends the client a JOIN for a room.
   * @param time the servers' time and not the gateway's, because bots ignore messages that are older than their JOIN
   * @param isRequested whether the client requested the join
   */
  enterRoom(room: string, time: number, isRequested: boolean): void {
    this.rooms.set(fold(room), room);
    if (isRequested || this.isIrssi) this.autoJoined.delete(fold(room));
    else this.autoJoined.add(fold(room));
    const { reply = this.unlabeled, onJoined } = this.joining.get(fold(room)) ?? {};
    reply.begin();
    reply.send({
      tags: { time: timeText(time) },
      ...lineOfJoin({ ...this.me, fullName: this.presence.ownName }, room, this),
    });
    onJoined?.();
  }

  /** Sends the JOIN, topic and member list of a room or group conversation, unless the client is in its channel already. */
  async openChannel(room: string, time = this.session.state.time): Promise<void> {
    if (this.rooms.has(fold(room))) return;
    this.enterRoom(room, time, false);
    await showRoom(this, room);
  }

  /** Sends the client a PART for a room. @returns false if the client was not in the room */
  leaveRoom(room: string, why: string): boolean {
    this.autoJoined.delete(fold(room));
    if (!this.rooms.delete(fold(room))) return false;
    this.write({ source: this.source, command: 'PART', params: [targetOf(room), why] });
    return true;
  }

  // ---- Timeouts and closing ---------------------------------------------------------------------------------------

  tick(): void {
    this.output.flush();
    const now = this.gateway.machine.clock.monotonicMs();
    if (this.closedMs !== undefined && now - this.closedMs > STUCK_MS) return this.onLost('closed');
    // A client with queued commands is waiting for the gateway, so do not count this time towards its ping timeout.
    if (this.commands.length > 0) this.lastInputMs = now;
    else if (this.stage === 'new' && now - this.sinceMs > LOGIN_MS) return this.end('registration timed out');
    this.fullSinceMs = this.output.isFull ? (this.fullSinceMs ?? now) : undefined;
    if (this.fullSinceMs !== undefined && now - this.fullSinceMs > STUCK_MS)
      return this.onLost('your client stopped reading (SendQ exceeded)');
    if (!this.isRegistered) return;
    if (now - this.lastInputMs < SILENCE_MS) this.pingedMs = undefined;
    else if (this.pingedMs === undefined) {
      this.pingedMs = now;
      this.ping(this.server);
    } else if (now - this.pingedMs > PONG_MS) return this.onLost('ping timeout');
    const newToken = () => this.gateway.machine.clock.wallMs().toString(36);
    const fetchesHistory = this.capabilities.has('draft/chathistory');
    const token = this.receipts.tick(now, newToken, fetchesHistory, this.gateway.connections.size);
    if (token !== undefined) this.ping(token);
  }

  get idleMs(): number {
    const isWaiting = this.commands.length > 0 || this.closedMs !== undefined || this.fullSinceMs !== undefined;
    if (!this.isRegistered || isWaiting || !this.receipts.isIdle) return 0;
    return Math.floor(this.lastInputMs + SILENCE_MS - this.gateway.machine.clock.monotonicMs());
  }

  ping(token: string): void {
    this.output.send(`:${this.server} PING ${token}`);
  }

  /**
   * Handles a disconnect. Commands already received are still executed.
   * @param isClean whether the client read all output
   */
  onClose(isClean: boolean): void {
    this.closedMs = this.gateway.machine.clock.monotonicMs();
    this.output.close();
    if (isClean) this.receipts.settle();
    this.commands.enqueue(async () => {
      await this.commands.postsSettled();
      this.onLost('connection closed');
    });
  }

  /**
   * Sends a last PING before closing. Its PONG confirms all messages sent before the PING, and arrives after all of the client's
   * earlier commands. A client that does not answer gets its unconfirmed messages again when it reconnects.
   */
  async shutdown(): Promise<void> {
    if (this.isRegistered && !this.isLeaving && this.closedMs === undefined) {
      this.isLeaving = true;
      const pong = Promise.withResolvers<void>();
      this.onLastPong = pong.resolve;
      this.ping(LAST_PING);
      await this.waitBriefly(pong.promise.then(() => this.receipts.settle()));
    }
    await this.waitBriefly(this.commands.drained());
    if (this.commands.hasUnfinished)
      this.notice('your last messages were not confirmed; check whether they have arrived');
    if (!this.isGone) this.disconnect(RESTARTING);
    // Do not close the session here: a logged-in user will reconnect, and `Upstream.stop` ends all anonymous sessions in one log entry.
    if (this.account !== '') await this.endSession((chat) => chat.marked);
  }

  /** Handles a lost connection. An anonymous user's session is left open if they can reconnect to it. */
  private onLost(reason: string): void {
    const { nick, gateway, address } = this;
    const { anonymous } = this.registration;
    const isAnonymous = this.isRegistered && this.account === '' && anonymous;
    if (!isAnonymous || !gateway.authenticator.onLost({ ...anonymous, nick }, address)) return this.end(reason);
    this.disconnect(reason);
    this.receipts.mark();
    void this.endSession((chat) => this.waitBriefly(chat.marked).then(() => chat.drop()));
  }

  /**
   * Handles QUIT.
   * @param text the quit message, shown in the rooms of an anonymous user
   */
  async quit(text: string): Promise<void> {
    this.isLeaving = true;
    await this.waitBriefly(this.output.drained());
    this.receipts.settle();
    // Close the session first, so that an anonymous user's nick is free by the time the client sees the disconnect.
    await this.waitBriefly(this.endSession((chat) => chat.close(text)));
    this.end(text || 'bye');
  }

  /** Closes the connection, and the session. */
  end(reason: string): void {
    if (this.isGone) return;
    this.disconnect(reason);
    void this.endSession((chat) => chat.close(reason));
  }

  /** Waits for a slot of the concurrency limiter, then writes the client's read markers and ends the session. */
  private async endSession(end: (chat: ChatSession) => Promise<void>): Promise<void> {
    const { chat, gateway } = this;
    if (chat) {
      await gateway.limiter.pass('out', () => {
        // Skip the read markers of an anonymous user, because closing their session deletes them anyway.
        if (this.account !== '') this.receipts.mark();
        return end(chat);
      });
    }
    removeFrom(gateway.byPerson, this.person, this);
  }

  private disconnect(reason: string): void {
    this.write({ command: 'ERROR', params: [`Closing link: ${reason}`] });
    this.stage = 'gone';
    this.output.close();
    this.gateway.connections.delete(this);
  }
}
