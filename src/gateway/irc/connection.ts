/**
 * The connection of one IRC client: its capabilities, its registration and login, its command queue, and the events sent to it.
 * The command handlers are in `commands/`.
 *
 *   new ── NICK, USER, CAP END ──▶ entering ── the chat's session is open ──▶ in ──▶ gone
 */

import type { Command } from '../../chat/commands';
import { isForAllHere } from '../../chat/mentions';
import { badNick, conversationName, fold, isConversation, isGroup, nicksIn } from '../../chat/names';
import { ChatSession } from '../../client/session/chat-session';
import type {
  AckEvent,
  ClientEvent,
  ErrorEvent,
  MessageEvent,
  RoomEvent,
  WelcomeEvent,
} from '../../client/session/events';
import { answerLines, erasedText, outageText } from '../../client/text/events';
import { RecentMessages } from '../../client/text/recent-messages';
import { deferred } from '../../lib/deferred';
import { settledWithin } from '../../lib/machine';
import { addTo, removeFrom } from '../../lib/multimap';
import type { Credentials } from '../authenticator';
import { type Handler, RESTARTING } from '../connections';
import type { Output } from '../output';
import type { GatewayCache, Who } from './cache';
import type { Refusal } from './commands/entry';
import { showWelcome } from './commands/gateway';
import { missedAnswers } from './commands/history';
import { HOW_TO_LOG_IN, logInByPass } from './commands/login';
import { showRoom } from './commands/rooms';
import { findCommand } from './commands/table';
import type { OpenBatch } from './commands/talk';
import { isAboutMessage, readMissed } from './history';
import { filterTags, formatMessage, LINE_BYTES, type OutgoingMessage, parseMessage, TAG_BYTES } from './message';
import { ERR, RPL } from './numerics';
import { Receipts } from './receipts';
import {
  isTwoPersonConversation,
  lineOfJoin,
  lineOfTyping,
  linesOfEvent,
  linesOfMessage,
  type Recipient,
  Repeats,
  targetOf,
  timeText,
} from './relay';
import { Reply } from './reply';
import type { Gateway } from './service';
import { isSameForAllClients } from './shared-lines';
import { tagsOf } from './tag-messages';

/** The maximum number of posts in flight per client. */
const MAX_POSTS = 64;
/** How many recent messages are cached per client, for quotations and corrections. */
const RECENT_MESSAGES = 32;
/** The timeout for registration (NICK and USER). */
const LOGIN_MS = 60_000;
/** If opening a session takes longer than this, the client gets a notice to wait. */
const WAIT_MS = 3000;
const NO_SERVER = 'No chat server is available yet; you will be connected as soon as one is';
/** A client is pinged after this much silence. Some proxies close a connection that is silent for 50 seconds. */
const SILENCE_MS = 40_000;
/** A client that does not answer a PING within this time is disconnected. */
const PONG_MS = 140_000;
/** The timeout for steps that may be skipped, such as waiting for the confirmation that a session has closed. */
const SHORT_TIMEOUT_MS = 2000;
/** The timeout for a client that has stopped reading, and for the queued commands of a client that has disconnected. */
const STUCK_MS = 120_000;

/** The lines with which a login begins. */
const LOGIN_LINE = /^(?:@\S* +)?(?:PASS|CAP +(?:LS|REQ))\b/i;

/** The token of the PING that a client gets when the gateway shuts down. */
const LAST_PING = 'restart';
const PONG_LINE = /^PONG :?(\w+)$/;

interface Expected {
  readonly what: string;
  readonly reply: Reply;
  readonly onSeen: () => void;
}

export class Connection implements Handler, Recipient {
  readonly capabilities = new Set<string>();
  /** The rooms for which the client has been sent a JOIN, by folded name. */
  readonly rooms = new Map<string, string>();
  /** The folded names of rooms that were joined for the client. If it sends its own JOIN for one, it still expects a reply. */
  readonly unrequested = new Set<string>();
  /** The client's MONITOR list, by folded nick. */
  readonly monitored = new Map<string, string>();
  /** The monitored nicks that have been reported to the client as online. */
  readonly online = new Set<string>();
  /** The nick that the client requested during registration. */
  wantedNick = '';
  /** The requested nick, if it is invalid. The error is sent only if the client does not log in. */
  invalidNick = '';
  user = '';
  realName = '';
  /** The secret in this client's upload URL; '' until one is issued. */
  uploadToken = '';
  /** The argument of PASS, kept until the login is attempted. */
  password = '';
  /**
   * Whether the client is irssi, recognized by the empty JOIN that it sends before registration. A second JOIN for a room makes
   * irssi close the room's window, which would lose the missed messages shown in it.
   */
  private isIrssi = false;
  /** Whether capability negotiation (CAP) is still in progress. */
  isNegotiating = false;
  /** The name with which the person has logged in; '' for none. */
  account = '';
  /** The chat session; undefined until the client logs in or starts an anonymous session. */
  chat: ChatSession | undefined;
  /** The client's JOIN commands in progress, by folded room name, each with its reply. */
  readonly joining = new Map<string, { readonly reply: Reply; readonly onJoined: () => void }>();
  /** The parts of the SASL response received so far; undefined outside a SASL exchange. */
  saslParts: string[] | undefined;
  /** The multiline batch that the client is sending. */
  openBatch: OpenBatch | undefined;
  /** This client's commands, such as NICK or TAGMSG, that are waiting for their event from the log to use as the reply. */
  private readonly expected = new Set<Expected>();
  /** Live events, by room, that are held back until the client has been sent the messages that it missed. */
  private readonly held = new Map<string, (MessageEvent | RoomEvent)[]>();

  private stage: 'new' | 'entering' | 'in' | 'gone' = 'new';
  /** The tail of this client's job queue. Jobs run one at a time. */
  private work: Promise<void> = Promise.resolve();
  private jobs = 0;
  /** How many queued lines start a login (`LOGIN_LINE`). */
  private loginsAhead = 0;
  /** The person number under which this connection is listed in `byPerson`. */
  private person = 0;
  /** When the client disconnected, or when its latest queued command finished after that. */
  private closedMs: number | undefined;
  /** The credentials of the client's anonymous session, or of its last attempt to open one. */
  private anonymous: Credentials | undefined;
  private isLeaving = false;
  /** Called with the answer to the PING that `shutdown` sends. */
  private onLastPong = () => {};
  /** The posts in flight, by their replies. */
  private readonly posts = new Map<Reply, Promise<void>>();
  private readonly repeats = new Repeats();
  readonly recent = new RecentMessages(RECENT_MESSAGES);
  private batches = 0;
  /** The start of the registration timeout (`LOGIN_MS`). */
  private sinceMs: number;
  private heardMs: number;
  private pingedMs: number | undefined;
  private fullSinceMs: number | undefined;
  private hasMajority = true;
  /** The nick and text of the last AWAY sent to the client, to suppress duplicates. */
  private toldAway = '';
  readonly receipts: Receipts;
  /** The `Reply` for output that is not a response to a command. */
  readonly unlabeled: Reply = new Reply(this);

  constructor(
    readonly gateway: Gateway,
    /** The client's address. It is used only for rate limits, and never shown. */
    readonly address: string,
    readonly output: Output,
  ) {
    this.sinceMs = gateway.machine.clock.monotonicMs();
    this.heardMs = this.sinceMs;
    this.receipts = new Receipts((room, index) => this.session.markRead(room, index), gateway.random.next());
    gateway.connections.add(this);
  }

  get server(): string {
    return this.gateway.name;
  }

  get cache(): GatewayCache {
    return this.gateway.cache;
  }

  get isIn(): boolean {
    return this.stage === 'in';
  }

  get isAdmitted(): boolean {
    return this.isIn || this.stage === 'entering';
  }

  get nick(): string {
    return this.isIn ? (this.chat?.nick ?? '') : this.wantedNick;
  }

  get me(): Who {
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

  // ---- Answers ----------------------------------------------------------------------------------------------------

  /** Sends a line, with the tags that the client understands. */
  write(answer: OutgoingMessage): void {
    if (this.stage !== 'gone') for (const line of this.format([answer])) this.output.send(line);
  }

  private format(answers: readonly OutgoingMessage[]): readonly string[] {
    return answers.flatMap((answer) => {
      if (answer.command === 'TAGMSG' && !this.capabilities.has('message-tags')) return [];
      const tags = filterTags(answer.tags ?? {}, (name) => this.understands(name));
      return formatMessage({ source: this.server, ...answer, tags });
    });
  }

  /** Sends an event that is the same for everybody in a room, using the shared format cache. @returns the shared copy of the event */
  private passOn<Event extends MessageEvent | RoomEvent>(
    event: Event,
    answers: () => readonly OutgoingMessage[],
  ): Event {
    const shared = this.gateway.sharedLines.of(event, this.capabilities, () => this.format(answers()));
    // During a mass reconnect, let joins stay buffered, so that many are sent in one write.
    const canWait = event.type === 'room-event' && this.gateway.limiter.isCrowded;
    for (const line of shared.lines) this.output.send(line, canWait);
    return shared.event;
  }

  private understands(tag: string): boolean {
    const needed = { time: 'server-time', account: 'account-tag', label: 'labeled-response', batch: 'batch' }[tag];
    return this.capabilities.has(needed ?? 'message-tags');
  }

  /** Sends a NOTICE for each text. */
  notice(...texts: readonly string[]): void {
    for (const text of texts) this.write({ command: 'NOTICE', params: [this.nick || '*', text] });
  }

  // ---- What the client sends --------------------------------------------------------------------------------------

  /** @param line decoded as Latin-1 (one character per byte) */
  onLine(line: string): void {
    this.heardMs = this.gateway.machine.clock.monotonicMs();
    const [, token] = (this.isIn && this.jobs === 0 && PONG_LINE.exec(line)) || [];
    if (token !== undefined) {
      // With many clients, most incoming lines are PONGs, so they bypass the parser and the queue.
      this.onPong([token]);
      return this.output.onLineDone();
    }
    const logins = !this.isIn && LOGIN_LINE.test(line) ? 1 : 0;
    this.loginsAhead += logins;
    this.enqueue(async () => {
      this.loginsAhead -= logins;
      // Backpressure: do not run more commands while the client is not reading its replies.
      if (this.output.isFull) await this.output.drained();
      await this.handle(Buffer.from(line, 'latin1')).finally(() => this.output.onLineDone());
    });
  }

  /** @param tokens the parameters of a PONG */
  onPong(tokens: readonly string[]): void {
    this.receipts.onPong(tokens);
    if (tokens.includes(LAST_PING)) this.onLastPong();
  }

  private enqueue(job: () => Promise<void>): void {
    this.jobs += 1;
    this.work = this.work.then(async () => {
      try {
        if (!this.isGone) await job();
      } catch (error) {
        this.gateway.log.error(`a command failed: ${error instanceof Error ? (error.stack ?? error.message) : error}`);
        this.unlabeled.numeric(ERR.UNKNOWNERROR, '*', 'Internal error: the command was not carried out');
      }
      if (this.closedMs !== undefined) this.closedMs = this.gateway.machine.clock.monotonicMs();
      this.jobs -= 1;
    });
  }

  private async handle(line: Buffer): Promise<void> {
    const text = line.toString();
    const isUtf8 = Buffer.from(text).equals(line);
    const message = parseMessage(text);
    // Reject NUL and CR, because other clients would treat them as the end of a line.
    const isBroken = line.includes(0) || line.includes(0x0d);
    const reply = new Reply(this, (this.capabilities.has('labeled-response') && message?.tags.label) || '');
    if (isTooLong(line)) reply.numeric(ERR.INPUTTOOLONG, 'The line is too long');
    else if (isBroken) reply.numeric(ERR.UNKNOWNERROR, '*', 'The line has a NUL or CR in it, and was ignored');
    else if (!message) return;
    // USER need not be UTF-8: old clients send the real name in their local encoding, and must still be able to register.
    else if (!isUtf8 && message.command !== 'USER')
      reply.fail(message.command, 'INVALID_UTF8', 'The line is not valid UTF-8, and was ignored');
    else {
      const { command, params, tags } = message;
      const entry = findCommand(command);
      // Block HTTP requests, which any website can make a browser send. `Host:` catches those with an overlong first line.
      if (!this.isIn && !entry && (command === 'HOST:' || params.at(-1)?.startsWith('HTTP/')))
        return this.end('this port is for IRC, not HTTP');
      if (!this.isIn && command === 'JOIN' && params[0] === '') this.isIrssi = true;
      if (!entry) reply.numeric(ERR.UNKNOWNCOMMAND, command, 'Unknown command');
      else if (!this.isIn && !entry.early)
        reply.numeric(ERR.NOTREGISTERED, 'You have not registered: send NICK and USER first');
      else if (params.length < (entry.min ?? 0)) {
        reply.numeric(ERR.NEEDMOREPARAMS, command, 'Not enough parameters');
      } else {
        // Only posts are pipelined. Any other command waits until all earlier posts have an outcome.
        if (!entry.posts || this.posts.size >= MAX_POSTS) await this.settled();
        if (this.isGone) return;
        await entry.run(this, { params, tags, reply });
      }
    }
    // The reply to a post, or to an opening BATCH, is ended later, when the outcome arrives.
    if (!this.posts.has(reply) && this.openBatch?.reply !== reply) reply.end();
  }

  /** Reports that the user has written or read something. Automatic traffic from the client does not count as activity. */
  onActive(): void {
    if (this.gateway.pushes.isInUse) this.session.active();
  }

  /** Resolves when all posts have an outcome. */
  private async settled(): Promise<void> {
    await Promise.all(this.posts.values());
  }

  /** Waits for a promise, but at most `SHORT_TIMEOUT_MS`. */
  private briefly(promise: Promise<unknown>): Promise<void> {
    return settledWithin(SHORT_TIMEOUT_MS, promise, this.gateway.machine);
  }

  /** Tracks posts in flight, and ends their reply when all have an outcome. */
  onPosted(reply: Reply, outcomes: readonly Promise<void>[]): void {
    const ended = Promise.all(outcomes).then(() => {
      this.posts.delete(reply);
      reply.end();
    });
    this.posts.set(reply, ended);
  }

  /** Posts a command, and sends the resulting event as its reply. @param what the kind of that event; `tags` for any TAGMSG */
  async postExpecting(command: Command, reply: Reply, what: string = command.type): Promise<AckEvent | ErrorEvent> {
    const seen = deferred();
    const expected: Expected = { what, reply, onSeen: seen.resolve };
    this.expected.add(expected);
    const outcome = await this.session.post(command);
    if (outcome.type === 'ack') await this.briefly(seen.promise);
    this.expected.delete(expected);
    return outcome;
  }

  /** Finds and removes the `postExpecting` entry that is waiting for this event, if there is one. */
  private takeExpected(happened: RoomEvent): Expected | undefined {
    const { session, room } = happened;
    const event = tagsOf(happened) ? 'tags' : happened.event;
    const isOwn = session === this.session.id || (event === 'nick' && room === '');
    const expected = isOwn ? [...this.expected].find(({ what }) => what === event) : undefined;
    return expected && this.expected.delete(expected) ? expected : undefined;
  }

  // ---- Coming in --------------------------------------------------------------------------------------------------

  /** Completes registration once the client has sent NICK and USER, and has ended capability negotiation. */
  async enterIfReady(): Promise<void> {
    const { gateway, wantedNick, invalidNick, user } = this;
    if (this.stage !== 'new' || this.isNegotiating || (wantedNick || invalidNick) === '' || user === '') return;
    if (this.account === '' && this.password !== '') await logInByPass(this);
    if (this.isGone) return;
    this.password = '';
    if (this.account === '' && invalidNick !== '') return this.onRefused(badNick(invalidNick, gateway.names));
    this.stage = 'entering';
    this.output.touch();
    await gateway.limiter.pass('new', () => this.enter());
  }

  private async enter(): Promise<void> {
    if (this.isGone) return;
    const { gateway, wantedNick, address } = this;
    // Keep the credentials for the same nick: a resent `open` may be accepted after a refusal, and then they own the nick.
    if (!this.chat && this.anonymous?.nick !== wantedNick)
      this.anonymous = gateway.authenticator.anonymous(wantedNick, address);
    this.chat ??= this.openSession(this.anonymous as Credentials);
    const opened = await this.opening(this.chat);
    // The client may have gone meanwhile.
    if (this.isGone) return;
    if (opened.type === 'error') return this.onRefused(opened);
    this.stage = 'in';
    this.setProfile();
    showWelcome(this);
    await this.showOwnRooms(opened);
  }

  /** Joins the client to its user's rooms and conversations, and replays missed messages. */
  private async showOwnRooms(opened: WelcomeEvent): Promise<void> {
    const rooms = new Set([...this.session.rooms, ...opened.rooms.filter(isConversation)]);
    const added = [...rooms].filter((room) => !this.rooms.has(fold(room)));
    const channels = added.filter((room) => !isTwoPersonConversation(room));
    for (const room of added) this.held.set(room, []);
    if (this.capabilities.has('draft/chathistory')) this.held.clear();
    for (const room of channels) this.enterRoom(room, this.session.time, false);
    for (const room of channels) await showRoom(this, room);
    await this.showMissed();
  }

  /** For each room in `held`, sends the messages that the client missed, and then the held events. */
  private async showMissed(): Promise<void> {
    if (this.held.size > 0) await this.markElsewhere();
    for (const [room, events] of this.held) {
      if (isGroup(room)) await this.enterGroup(room);
      const { events: loggedEvents, more } = await readMissed(this.session, room, this.cache.tagsGot(this.me, room));
      if (more) this.notice(`you missed more in ${targetOf(room)}: synod history shows all of it`);
      // Messages from this position on are among the held events, or will arrive as live events.
      const end = events[0]?.position ?? this.session.position + 1;
      const missed = loggedEvents.filter(({ position }) => position < end);
      for (const answer of missedAnswers(this, room, missed)) this.write(answer);
      for (const event of missed) if (event.type === 'message') this.onSent(event);
      const tags = missed.findLast(isAboutMessage);
      if (tags) this.onTagsSent(tags);
      this.held.delete(room);
      for (const event of events) this.onEvent(event);
    }
  }

  /** Writes the read markers of the user's other connections here, including a broken one, so that their messages are not replayed. */
  private async markElsewhere(): Promise<void> {
    const marked = Array.from(this.gateway.byPerson.get(this.person) ?? [], (other) => {
      other.receipts.mark();
      return other.chat?.marked;
    });
    await this.briefly(Promise.all(marked));
  }

  /** Opens a chat session. Its events are handled only while it is this connection's current session. */
  openSession(credentials: Credentials): ChatSession {
    const { gateway, output } = this;
    const session: ChatSession = new ChatSession((hooks) => gateway.connect(credentials, hooks), {
      onEvent: (event) => session === this.chat && this.onEvent(event),
      // Backpressure: stop reading from the cluster while the client is not reading.
      ready: () => (output.isFull ? output.drained() : undefined),
    });
    return session;
  }

  /** Resolves when the session is open or refused. Sends the client a notice if that takes longer than `WAIT_MS`. */
  async opening(session: ChatSession): Promise<WelcomeEvent | ErrorEvent> {
    const stopWaiting = this.gateway.machine.timers.after(WAIT_MS, () => this.notice(NO_SERVER));
    const opened = await session.opened;
    stopWaiting();
    return opened;
  }

  /**
   * Switches to the session of a successful login. An already registered client rejoins its rooms as the new user, if allowed.
   * @param confirm sends the login confirmation; called before any JOIN is sent
   */
  async logIn(session: ChatSession, account: string, confirm: () => void): Promise<void> {
    const { chat: before, isIn } = this;
    const rooms = [...this.rooms.values()].filter((room) => !isConversation(room));
    this.wantedNick = this.nick;
    this.receipts.mark();
    this.chat = session;
    this.account = account;
    // Restart the registration timeout, because a throttled login may have used up most of it.
    this.sinceMs = this.gateway.machine.clock.monotonicMs();
    if (!before || !isIn) {
      void before?.close();
      return confirm();
    }
    this.stage = 'entering';
    await this.briefly(before.close(`is now ${account}`));
    const opened = await session.opened;
    if (this.isGone) return;
    this.stage = 'in';
    this.setProfile();
    if (this.monitored.size > 0) this.watchMonitored();
    confirm();
    const shown = opened.type === 'welcome' && this.showOwnRooms(opened);
    for (const room of rooms) {
      const outcome = await session.post({ type: 'join', room });
      if (outcome.type === 'error') this.leaveRoom(room, outcome.message);
    }
    await shown;
  }

  /** Sends the client's MONITOR list to the servers. */
  watchMonitored(): void {
    this.session.watch([...this.monitored.values()]);
  }

  /** Indexes the connection under its current person, and caches the user name, real name and account. */
  private setProfile(): void {
    removeFrom(this.gateway.byPerson, this.person, this);
    this.person = this.me.author ?? 0;
    addTo(this.gateway.byPerson, this.person, this);
    const { account, realName, user } = this;
    this.cache.setProfile(this.me, { user, realName, account, isInvisible: false, isBot: false });
  }

  get isGone(): boolean {
    return this.stage === 'gone';
  }

  private onRefused({ code, message }: Refusal): void {
    this.chat = undefined;
    this.stage = 'new';
    // Ignore the refusal if a login is queued, because registration is tried again after that login.
    if (this.loginsAhead > 0) return;
    const nick = this.wantedNick || this.invalidNick;
    this.wantedNick = this.invalidNick = '';
    const advised = this.account === '' ? `${message}; ${HOW_TO_LOG_IN}` : message;
    if (code === 'nick-in-use') return this.unlabeled.numeric(ERR.NICKNAMEINUSE, nick, advised);
    if (code === 'bad-nick') return this.unlabeled.numeric(ERR.ERRONEUSNICKNAME, nick, message);
    this.unlabeled.numeric(ERR.YOUREBANNEDCREEP, advised);
    this.end(message);
  }

  /**
   * Sends the client a JOIN for a room.
   * @param time by the log's clock, because bots ignore messages that are older than their JOIN
   * @param isRequested whether the client requested the join
   */
  enterRoom(room: string, time: number, isRequested: boolean): void {
    this.rooms.set(fold(room), room);
    if (isRequested || this.isIrssi) this.unrequested.delete(fold(room));
    else this.unrequested.add(fold(room));
    const answer = { tags: { time: timeText(time) }, ...lineOfJoin(this.me, room, this) };
    const requested = this.joining.get(fold(room));
    if (requested) {
      requested.reply.begin();
      requested.reply.send(answer);
      requested.onJoined();
    } else this.write(answer);
  }

  /** Joins the client to the channel that represents a group conversation (three or more people), unless it is in it already. */
  async enterGroup(room: string): Promise<void> {
    if (this.rooms.has(fold(room))) return;
    this.enterRoom(room, this.session.time, true);
    await showRoom(this, room);
  }

  /** Sends the client a PART for a room. @returns false if it was not in the room */
  leaveRoom(room: string, why: string): boolean {
    this.unrequested.delete(fold(room));
    if (!this.rooms.delete(fold(room))) return false;
    this.write({ source: this.source, command: 'PART', params: [targetOf(room), why] });
    return true;
  }

  // ---- What happens in the chat -----------------------------------------------------------------------------------

  private onEvent(event: ClientEvent): void {
    if (this.passesOn(event)) return;
    if (event.type === 'ended') return this.onSessionEnded();
    // Note a conversation that starts between opening the session and completing registration, so that it is replayed.
    if (!this.isIn && event.type === 'message' && isConversation(event.room)) this.held.set(event.room, []);
    // A client that is leaving gets no more messages. They are replayed when it reconnects.
    if (!this.isIn || (this.isLeaving && event.type === 'message')) return;
    if (event.type === 'message' || event.type === 'room-event') {
      const held = this.held.get(event.room);
      if (held) {
        held.push(event);
        return;
      }
    }
    switch (event.type) {
      case 'message':
        // The client's own message arrives here only if it was not posted with PRIVMSG, such as the message for an INVITE.
        return event.session === this.session.id ? this.echo(event, this.unlabeled) : this.tell(event);
      case 'room-event':
        return this.onRoomEvent(event);
      case 'typing':
        if (isTwoPersonConversation(event.room) || this.rooms.has(fold(event.room)))
          this.write(lineOfTyping(event, this));
        return;
      case 'answer':
        if (event.what === 'absent') this.notice(...answerLines(event));
        return;
      case 'erased':
        return this.notice(erasedText(event));
      case 'outage':
        return this.notice(outageText(event));
      case 'status':
        if (event.state === 'online' || event.state === 'no-majority')
          this.onMajority(event.state === 'online', event.reason);
        return;
      case 'error':
        return this.notice(event.message);
    }
  }

  /** The fast path for the most common events: another user's message or join in a room. @returns false for any other event */
  private passesOn(event: ClientEvent): boolean {
    if (event.type !== 'message' && event.type !== 'room-event') return false;
    const { room, author } = event;
    if (!this.isIn || this.isLeaving || this.held.size > 0 || room === '' || isConversation(room)) return false;
    if (author === undefined || author === this.session.person) return false;
    if (event.type === 'message') {
      if (!isSameForAllClients(event, this.capabilities)) return false;
      this.onSent(this.passOn(event, () => linesOfMessage(event, this)));
      return true;
    }
    if (event.event !== 'join' || event.nick === this.nick) return false;
    this.cache.onRoomEvent(event);
    this.passOn(event, () => linesOfEvent(event, this));
    const away = this.cache.awayOf(event.nick);
    this.toldAway = '';
    // Send the cached away status only for users of this gateway. For other users, a separate presence event follows.
    if (away !== '' && this.gateway.byPerson.has(author)) this.tellAway(event, away);
    return true;
  }

  /** Sends a chat message to the client. */
  private tell(message: MessageEvent): void {
    if (isGroup(message.room)) void this.enterGroup(message.room);
    for (const answer of linesOfMessage(message, this)) this.write(answer);
    // IRC clients highlight only their own nick, so turn an @here mention into a notice that contains it.
    if (message.author !== this.me.author && !isTwoPersonConversation(message.room) && isForAllHere(message.text)) {
      const text = `${this.nick}: ${message.nick} mentioned @here`;
      this.write({ command: 'NOTICE', params: [targetOf(message.room), text] });
    }
    this.onSent(message);
  }

  /** Handles this client's own message when it comes back from the log. @param resends how often the message had to be resent */
  echo(message: MessageEvent, reply: Reply, resends = 0): void {
    if (isGroup(message.room)) void this.enterGroup(message.room);
    const answers = linesOfMessage(message, this, { resends });
    if (this.capabilities.has('echo-message')) reply.only(answers);
    // A direct message to oneself is also delivered as an incoming message.
    if (isConversation(message.room) && fold(message.room.slice(1)) === fold(this.nick)) {
      for (const answer of answers) this.write(answer);
    }
    this.onSent(message);
  }

  private onSent(message: MessageEvent): void {
    this.recent.add(message);
    this.awaitReceipt(message);
  }

  private awaitReceipt({ room, index }: Pick<MessageEvent, 'room' | 'index'>): void {
    // A client that is leaving no longer gets the messages of others, so its own must not move its read marker past them.
    if (this.marksItself || this.isLeaving) return;
    const token = this.receipts.onSent();
    this.output.afterWritten(() => this.receipts.onWritten(room, index));
    if (token !== undefined) this.ping(token);
  }

  /** Records that a reaction or edit was delivered, so that it is not replayed. Read markers cover only messages. */
  private onTagsSent(event: RoomEvent): void {
    const [{ cache, me, capabilities }, { room, position }] = [this, event];
    if (capabilities.has('message-tags') || !tagsOf(event))
      this.output.afterWritten(() => cache.onTagsGot(me, room, position));
  }

  private onRoomEvent(event: RoomEvent): void {
    const { event: what, nick, room } = event;
    const isOwn = nick === this.nick || (what === 'nick' && event.text === this.nick);
    if (what === 'join' || room === '') this.cache.onRoomEvent(event);
    if (room === '' && what !== 'nick') return this.onPersonChanged(event);
    if (what === 'nick' && isGroup(room) && !isOwn) {
      const before = conversationName(nicksIn(room).map((one) => (one === event.text ? nick : one)));
      if (fold(before) !== fold(room) && this.leaveRoom(before, `it is now called ${targetOf(room)}`))
        void this.enterGroup(room);
    }
    this.recent.add(event);
    const isNew = this.repeats.isNew(event);
    // Format the event first, because the cache update may rename or remove the nick.
    const answers = isNew ? linesOfEvent(event, this) : [];
    this.cache.onRoomEvent(event);
    if (!isNew) return;
    if (what === 'join' && isOwn) {
      // Mark the messages from before the join as read, so that they are not replayed as missed.
      if (!this.marksItself && event.index > 0) this.session.markRead(room, event.index);
      if (!this.rooms.has(fold(room))) this.onOwnJoin(event);
      return;
    }
    const expected = this.takeExpected(event);
    const isEcho = expected?.what === 'tags';
    if (!isEcho || this.capabilities.has('echo-message')) {
      for (const answer of answers) (expected?.reply ?? this.unlabeled).send(answer);
    }
    if (isEcho && fold(room) === fold(`@${this.nick}`)) for (const answer of answers) this.write(answer);
    expected?.onSeen();
    if (isAboutMessage(event)) this.onTagsSent(event);
    if (what === 'nick') this.onMonitored(nick, { nick: event.text, author: event.author });
    if (what === 'quit') this.tellGone(nick);
    if (what === 'renamed') this.onRenamed(event);
    if (what === 'renamed' || what === 'room-deleted') {
      // Wait until earlier messages are written, because only then are their receipts recorded under the old room name.
      const next = what === 'renamed' ? event.text : undefined;
      this.output.afterWritten(() => this.receipts.onNameFreed(room, next));
    }
    if (what === 'room-deleted' || (isOwn && (what === 'leave' || what === 'kick'))) {
      this.rooms.delete(fold(room));
      this.unrequested.delete(fold(room));
    }
  }

  /** IRC has no widely supported command to rename a channel, so the client parts the old name and joins the new one. */
  private onRenamed({ room, text: name, time }: RoomEvent): void {
    if (fold(room) === fold(name) || !this.leaveRoom(room, `it is now called #${name}`)) return;
    if (this.rooms.has(fold(name))) return;
    this.enterRoom(name, time, false);
    void showRoom(this, name);
  }

  /** Handles a join by this user, whether from this client or from another device. */
  private onOwnJoin({ room, time, session }: RoomEvent): void {
    const isAwaited = this.joining.has(fold(room));
    this.enterRoom(room, time, isAwaited || session === this.session.id);
    if (!isAwaited) void showRoom(this, room);
  }

  /** Handles a presence change: a user came online, went offline, set their away status or changed their nick. */
  private onPersonChanged({ event, nick, author, text, before }: RoomEvent): void {
    const who = { nick, author };
    if (before !== undefined) return this.onMonitored(before, who);
    const isMonitored = this.monitored.has(fold(nick));
    const isNear = this.cache.isInOneOf(nick, this.rooms.keys());
    if (event === 'offline') this.tellGone(nick);
    else if (isMonitored && !this.online.has(fold(nick))) return this.tellHere(who);
    if (nick === this.nick || author === undefined) return;
    if (!isNear && !(isMonitored && this.capabilities.has('extended-monitor'))) return;
    // Offline users stay in their rooms. IRC cannot express that, so they are shown as away.
    const away = { online: '', offline: 'offline', away: text }[event as 'online' | 'offline' | 'away'];
    this.tellAway(who, away);
  }

  /** Sends an away-notify message. @param text the away message; '' if the user is back */
  private tellAway(who: Who, text: string): void {
    const told = `${who.nick} ${text}`;
    if (!this.capabilities.has('away-notify') || (text !== '' && told === this.toldAway)) return;
    this.toldAway = told;
    this.write({ source: this.cache.sourceOf(who), command: 'AWAY', params: text === '' ? [] : [text] });
  }

  /** Sends MONITOR updates for a nick change: the old nick is offline, and the new one is online. */
  private onMonitored(before: string, who: Who): void {
    const after = fold(who.nick);
    if (fold(before) === after) return;
    this.tellGone(before);
    if (this.monitored.has(after) && !this.online.has(after)) this.tellHere(who);
  }

  /** Reports a monitored nick as online. */
  tellHere(who: Who, reply = this.unlabeled): void {
    this.online.add(fold(who.nick));
    reply.numeric(RPL.MONONLINE, this.cache.sourceOf(who));
  }

  private tellGone(nick: string): void {
    if (this.online.delete(fold(nick))) this.unlabeled.numeric(RPL.MONOFFLINE, nick);
  }

  private onMajority(hasMajority: boolean, reason: string): void {
    if (hasMajority === this.hasMajority) return;
    this.hasMajority = hasMajority;
    this.notice(hasMajority ? 'the chat is available again; no messages were lost' : reason);
  }

  // ---- Going ------------------------------------------------------------------------------------------------------

  /** To be called every second or so. */
  tick(): void {
    this.output.flush();
    const now = this.gateway.machine.clock.monotonicMs();
    if (this.closedMs !== undefined && now - this.closedMs > STUCK_MS) return this.lose('closed');
    // While the client's commands are queued, the delay is the gateway's, so it does not count as silence.
    if (this.jobs > 0) this.heardMs = now;
    else if (this.stage === 'new' && now - this.sinceMs > LOGIN_MS) return this.end('registration timed out');
    this.fullSinceMs = this.output.isFull ? (this.fullSinceMs ?? now) : undefined;
    if (this.fullSinceMs !== undefined && now - this.fullSinceMs > STUCK_MS)
      return this.lose('your client stopped reading (SendQ exceeded)');
    if (!this.isIn) return;
    if (now - this.heardMs < SILENCE_MS) this.pingedMs = undefined;
    else if (this.pingedMs === undefined) {
      this.pingedMs = now;
      this.ping(this.server);
    } else if (now - this.pingedMs > PONG_MS) return this.lose('ping timeout');
    const newToken = () => this.gateway.machine.clock.wallMs().toString(36);
    const token = this.receipts.tick(
      now,
      newToken,
      this.capabilities.has('draft/chathistory'),
      this.gateway.connections.size,
    );
    if (token !== undefined) this.ping(token);
  }

  get idleMs(): number {
    const isWaiting = this.jobs > 0 || this.closedMs !== undefined || this.fullSinceMs !== undefined;
    if (!this.isIn || isWaiting || !this.receipts.isIdle) return 0;
    return Math.floor(this.heardMs + SILENCE_MS - this.gateway.machine.clock.monotonicMs());
  }

  private ping(token: string): void {
    this.output.send(`:${this.server} PING ${token}`);
  }

  /**
   * Whether the client sets its own read markers (MARKREAD). If not, the gateway marks delivered messages as read, and replays
   * the rest when the client reconnects.
   */
  private get marksItself(): boolean {
    return this.capabilities.has('draft/read-marker');
  }

  /** Handles a disconnect. Commands already received are still executed. @param isClean whether the client read all output */
  onClose(isClean: boolean): void {
    this.closedMs = this.gateway.machine.clock.monotonicMs();
    this.output.close();
    if (isClean) this.receipts.settle();
    this.enqueue(async () => {
      await this.settled();
      this.lose('connection closed');
    });
  }

  /**
   * Sends a last PING before closing. Its PONG confirms all messages sent before the PING, and arrives after all of the client's
   * earlier commands. A client that does not answer gets its unconfirmed messages again when it reconnects.
   */
  async shutdown(): Promise<void> {
    if (this.isIn && !this.isLeaving && this.closedMs === undefined) {
      this.isLeaving = true;
      const pong = deferred();
      this.onLastPong = pong.resolve;
      this.ping(LAST_PING);
      await this.briefly(pong.promise.then(() => this.receipts.settle()));
    }
    await this.briefly(this.work.then(() => this.settled()));
    if (this.posts.size + this.jobs > 0)
      this.notice('your last messages were not confirmed; check whether they have arrived');
    this.end(RESTARTING);
    await this.chat?.ended;
  }

  /** Handles a lost connection. An anonymous user's session is left open if they can reconnect to it. */
  private lose(reason: string): void {
    const { anonymous, nick, gateway, address } = this;
    const isAnonymous = this.isIn && this.account === '' && anonymous;
    if (!isAnonymous || !gateway.authenticator.onLost({ ...anonymous, nick }, address)) return this.end(reason);
    this.leave(reason);
    void this.endSession((chat) => this.briefly(chat.marked).then(() => chat.drop()));
  }

  /** Handles QUIT. @param text the quit message, shown in the rooms of an anonymous user */
  async quit(text: string): Promise<void> {
    this.isLeaving = true;
    await this.briefly(this.output.drained());
    this.receipts.settle();
    // Close the session first, so that an anonymous user's nick is free by the time the client sees the disconnect.
    await this.briefly(this.endSession((chat) => chat.close(text)));
    this.end(text || 'bye');
  }

  /** Closes the connection, and the session. */
  end(reason: string): void {
    if (this.isGone) return;
    this.leave(reason);
    void this.endSession((chat) => chat.close(reason));
  }

  /** Waits for a slot in the turnstile, then writes the client's read markers and ends the session. */
  private async endSession(end: (chat: ChatSession) => Promise<void>): Promise<void> {
    const { chat, gateway } = this;
    if (chat) {
      await gateway.limiter.pass('out', () => {
        this.receipts.mark();
        return end(chat);
      });
    }
    removeFrom(gateway.byPerson, this.person, this);
  }

  private leave(reason: string): void {
    this.write({ command: 'ERROR', params: [`Closing link: ${reason}`] });
    this.stage = 'gone';
    this.output.close();
    this.gateway.connections.delete(this);
  }

  private onSessionEnded(): void {
    // There is nothing to do if the session never opened, or if the client is already leaving.
    if (this.isIn && !this.isLeaving) this.end('the session in the chat has ended');
  }
}

function isTooLong(line: Uint8Array): boolean {
  const space = line[0] === 0x40 ? line.indexOf(0x20) + 1 : 0;
  return space > TAG_BYTES || line.length - space > LINE_BYTES - 2;
}
