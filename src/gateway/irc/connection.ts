/**
 * One IRC client, from its first byte to its last: what it can do, who it is, its commands one after the other, and what it gets to
 * hear. `commands/` has what each command does.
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
import { RecentMessages } from '../../client/text/recent';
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
  isOfTwo,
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
import { isAlikeForAll } from './shared-lines';
import { tagsOf } from './tag-messages';

/** How many posts of a client may be without an outcome. */
const MAX_POSTS = 64;
/** How many lines are remembered for a client, for quotations and corrections. */
const RECENT_MESSAGES = 32;
/** A client has this long to say who it is. */
const LOGIN_MS = 60_000;
/** How long the chat may take to let somebody in before they are told to wait. */
const WAIT_MS = 3000;
const NO_SERVER = 'The chat has no server for you yet; you are let in as soon as there is one';
/** After this silence a client is asked whether it is there. Some proxies close a connection after 50 seconds of it. */
const SILENCE_MS = 40_000;
/** A client that does not answer for so long counts as gone. */
const PONG_MS = 140_000;
/** How long a connection waits for what it can do without, such as the confirmation that somebody has left. */
const BRIEF_MS = 2000;
/** How long a client may read nothing at all, and how long its last lines may wait after it has closed. */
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
  /** The rooms that the client knows to be in, by folded name. */
  readonly rooms = new Map<string, string>();
  /** The folded names of those that it was put into, and has not asked for yet. Programs wait for an answer to their own JOIN. */
  readonly unasked = new Set<string>();
  /** The nicks whose coming and going the client wants to know, by folded nick. */
  readonly monitored = new Map<string, string>();
  /** Those of them whom it knows to be here. */
  readonly online = new Set<string>();
  /** What the client calls itself before it is in. */
  wantedNick = '';
  /** What it calls itself instead, if that is no valid nick. It is told so only if it does not log in. */
  invalidNick = '';
  user = '';
  realName = '';
  /** The secret in the address to which it uploads files; '' until it is told one. */
  uploadToken = '';
  /** What it has sent with PASS to log in, until that is tried. */
  password = '';
  /**
   * Whether the client is irssi, which sends an empty JOIN before it is in. A second JOIN for a room makes irssi close the room's window,
   * and the missed lines in it are gone.
   */
  private isIrssi = false;
  /** Whether the client is still choosing capabilities. */
  isNegotiating = false;
  /** The name with which the person has logged in; '' for none. */
  account = '';
  /** The session of somebody who has logged in, or who is in. */
  chat: ChatSession | undefined;
  /** Joins that the client has asked for, by folded room: the replies go with them. */
  readonly joining = new Map<string, { readonly reply: Reply; readonly onJoined: () => void }>();
  /** Parts of the answer of a client that is logging in; undefined: it is not. */
  saslParts: string[] | undefined;
  /** The text of several lines that the client is sending. */
  openBatch: OpenBatch | undefined;
  /** Changes of the nick, and tags, that this client has posted and that it has not seen in the log yet. */
  private readonly expected = new Set<Expected>();
  /** Lines of a room that wait until the client has got those that it missed. */
  private readonly held = new Map<string, (MessageEvent | RoomEvent)[]>();

  private stage: 'new' | 'entering' | 'in' | 'gone' = 'new';
  /** What is to be done for the client, one thing after the other. */
  private work: Promise<void> = Promise.resolve();
  private jobs = 0;
  /** How many of the lines that wait begin a login. */
  private loginsAhead = 0;
  /** The number of the person with whom the client is in. */
  private person = 0;
  /** When the client has closed, or its last line since then was done. */
  private closedMs: number | undefined;
  /** The credentials with which it is in, or has last tried to get in, without logging in. */
  private anonymous: Credentials | undefined;
  private isLeaving = false;
  /** Called with the answer to the PING that `shutdown` sends. */
  private onLastPong = () => {};
  /** Posts without an outcome. */
  private readonly posts = new Map<Reply, Promise<void>>();
  private readonly repeats = new Repeats();
  readonly recent = new RecentMessages(RECENT_MESSAGES);
  private batches = 0;
  /** From when on the time to say who it is counts. */
  private sinceMs: number;
  private heardMs: number;
  private pingedMs: number | undefined;
  private fullSinceMs: number | undefined;
  private hasMajority = true;
  /** The last away text that the client was told, with the nick. */
  private toldAway = '';
  readonly receipts: Receipts;
  /** For replies that answer no command. */
  readonly unlabeled: Reply = new Reply(this);

  constructor(
    readonly gateway: Gateway,
    /** Where the client connects from. Only for limits: nobody is told. */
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

  /** How lines name the person of this client. */
  get source(): string {
    return this.cache.sourceOf(this.me);
  }

  /** The session of somebody who is in. */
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

  /** Passes on what all in a room get alike. @returns the copy of the event that all share */
  private passOn<Event extends MessageEvent | RoomEvent>(
    event: Event,
    answers: () => readonly OutgoingMessage[],
  ): Event {
    const shared = this.gateway.sharedLines.of(event, this.capabilities, () => this.format(answers()));
    // While a crowd comes, a client is told of many at once.
    const canWait = event.type === 'presence' && this.gateway.turnstile.isCrowded;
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

  /** @param line a character for each byte */
  onLine(line: string): void {
    this.heardMs = this.gateway.machine.clock.monotonicMs();
    const [, token] = (this.isIn && this.jobs === 0 && PONG_LINE.exec(line)) || [];
    if (token !== undefined) {
      // Most lines of a crowd are these, so they bypass the parser and the queue.
      this.onPong([token]);
      return this.output.onLineDone();
    }
    const logins = !this.isIn && LOGIN_LINE.test(line) ? 1 : 0;
    this.loginsAhead += logins;
    this.enqueue(async () => {
      this.loginsAhead -= logins;
      // Whoever does not read gets no more answers.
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
        this.unlabeled.numeric(ERR.UNKNOWNERROR, '*', 'This server has a fault: the command was not carried out');
      }
      if (this.closedMs !== undefined) this.closedMs = this.gateway.machine.clock.monotonicMs();
      this.jobs -= 1;
    });
  }

  private async handle(line: Buffer): Promise<void> {
    const text = line.toString();
    const isUtf8 = Buffer.from(text).equals(line);
    const message = parseMessage(text);
    // Other clients would take these bytes for the end of a line.
    const isBroken = line.includes(0) || line.includes(0x0d);
    const reply = new Reply(this, (this.capabilities.has('labeled-response') && message?.tags.label) || '');
    if (isTooLong(line)) reply.numeric(ERR.INPUTTOOLONG, 'The line is too long');
    else if (isBroken) reply.numeric(ERR.UNKNOWNERROR, '*', 'The line has a NUL or CR in it, and was ignored');
    else if (!message) return;
    // Old programs send the real name in the encoding of their machine. That must not keep them out.
    else if (!isUtf8 && message.command !== 'USER')
      reply.fail(message.command, 'INVALID_UTF8', 'The line is not valid UTF-8, and was ignored');
    else {
      const { command, params, tags } = message;
      const entry = findCommand(command);
      // A browser posts such lines for any web page that asks it to. The page can make the first one too long to get here.
      if (!this.isIn && !entry && (command === 'HOST:' || params.at(-1)?.startsWith('HTTP/')))
        return this.end('this is no web server');
      if (!this.isIn && command === 'JOIN' && params[0] === '') this.isIrssi = true;
      if (!entry) reply.numeric(ERR.UNKNOWNCOMMAND, command, 'Unknown command');
      else if (!this.isIn && !entry.early) reply.numeric(ERR.NOTREGISTERED, 'Say who you are first: NICK and USER');
      else if (params.length < (entry.least ?? 0)) {
        reply.numeric(ERR.NEEDMOREPARAMS, command, 'Not enough parameters');
      } else {
        // Only posts may follow each other before the first has an outcome.
        if (!entry.posts || this.posts.size >= MAX_POSTS) await this.settled();
        if (this.isGone) return;
        await entry.run(this, { params, tags, reply });
      }
    }
    // The reply to a post ends with its outcome, and so does that to the start of a batch.
    if (!this.posts.has(reply) && this.openBatch?.reply !== reply) reply.end();
  }

  /** The person has written or read something by hand. Whatever a client sends by itself does not count. */
  onActive(): void {
    if (this.gateway.pushes.isInUse) this.session.active();
  }

  /** Resolves when all posts have an outcome. */
  private async settled(): Promise<void> {
    await Promise.all(this.posts.values());
  }

  /** Waits for a promise, but at most `BRIEF_MS`. */
  private briefly(promise: Promise<unknown>): Promise<void> {
    return settledWithin(BRIEF_MS, promise, this.gateway.machine);
  }

  /** Notes posts that have no outcome yet, and ends their reply when all have one. */
  onPosted(reply: Reply, outcomes: readonly Promise<void>[]): void {
    const ended = Promise.all(outcomes).then(() => {
      this.posts.delete(reply);
      reply.end();
    });
    this.posts.set(reply, ended);
  }

  /** Posts a command whose event is the answer to it. @param what the kind of that event; `tags` for any TAGMSG */
  async postExpecting(command: Command, reply: Reply, what: string = command.type): Promise<AckEvent | ErrorEvent> {
    const seen = deferred();
    const expected: Expected = { what, reply, onSeen: seen.resolve };
    this.expected.add(expected);
    const outcome = await this.session.post(command);
    if (outcome.type === 'ack') await this.briefly(seen.promise);
    this.expected.delete(expected);
    return outcome;
  }

  /** Takes the reply that an own event belongs to. */
  private takeExpected(happened: RoomEvent): Expected | undefined {
    const { session, room } = happened;
    const event = tagsOf(happened) ? 'tags' : happened.event;
    const isOwn = session === this.session.id || (event === 'nick' && room === '');
    const expected = isOwn ? [...this.expected].find(({ what }) => what === event) : undefined;
    return expected && this.expected.delete(expected) ? expected : undefined;
  }

  // ---- Coming in --------------------------------------------------------------------------------------------------

  /** Lets the client in once it has said everything that is needed. */
  async enterIfReady(): Promise<void> {
    const { gateway, wantedNick, invalidNick, user } = this;
    if (this.stage !== 'new' || this.isNegotiating || (wantedNick || invalidNick) === '' || user === '') return;
    if (this.account === '' && this.password !== '') await logInByPass(this);
    if (this.isGone) return;
    this.password = '';
    if (this.account === '' && invalidNick !== '') return this.onRefused(badNick(invalidNick, gateway.names));
    this.stage = 'entering';
    this.output.touch();
    await gateway.turnstile.pass('new', () => this.enter());
  }

  private async enter(): Promise<void> {
    if (this.isGone) return;
    const { gateway, wantedNick, address } = this;
    // An opening that was sent twice may be refused first and accepted later. Then the nick is this client's own.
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

  /** Puts the client into the rooms and conversations of its person. */
  private async showOwnRooms(opened: WelcomeEvent): Promise<void> {
    const rooms = new Set([...this.session.rooms, ...opened.rooms.filter(isConversation)]);
    const added = [...rooms].filter((room) => !this.rooms.has(fold(room)));
    const channels = added.filter((room) => !isOfTwo(room));
    for (const room of added) this.held.set(room, []);
    if (this.capabilities.has('draft/chathistory')) this.held.clear();
    for (const room of channels) this.enterRoom(room, this.session.time, false);
    for (const room of channels) await showRoom(this, room);
    await this.showMissed();
  }

  /** Sends what the client has missed in the rooms whose events are held, and then those events. */
  private async showMissed(): Promise<void> {
    if (this.held.size > 0) await this.markElsewhere();
    for (const [room, events] of this.held) {
      if (isGroup(room)) await this.enterGroup(room);
      const { events: loggedEvents, more } = await readMissed(this.session, room, this.cache.tagsGot(this.me, room));
      if (more) this.notice(`you missed more in ${targetOf(room)}: synod history shows all of it`);
      // Later lines are among the events, or will come as events.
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

  /** What the person's other clients at this gateway have got is not missed. One of them may be this client, before its link broke. */
  private async markElsewhere(): Promise<void> {
    const marked = Array.from(this.gateway.byPerson.get(this.person) ?? [], (other) => {
      other.receipts.mark();
      return other.chat?.marked;
    });
    await this.briefly(Promise.all(marked));
  }

  /** Opens a session, whose events count while it is that of this client. */
  openSession(credentials: Credentials): ChatSession {
    const { gateway, output } = this;
    const session: ChatSession = new ChatSession((hooks) => gateway.connect(credentials, hooks), {
      onEvent: (event) => session === this.chat && this.onEvent(event),
      // While the client does not read, nothing more is read for it from the cluster.
      ready: () => (output.isFull ? output.drained() : undefined),
    });
    return session;
  }

  /** Resolves when the session is open or refused. Until then the client may have to wait, and is told so. */
  async opening(session: ChatSession): Promise<WelcomeEvent | ErrorEvent> {
    const stopWaiting = this.gateway.machine.timers.after(WAIT_MS, () => this.notice(NO_SERVER));
    const opened = await session.opened;
    stopWaiting();
    return opened;
  }

  /**
   * The person has logged in. Whoever is in as somebody else keeps their rooms, if they may be there.
   * @param confirm tells the client, before it hears of rooms
   */
  async logIn(session: ChatSession, account: string, confirm: () => void): Promise<void> {
    const { chat: before, isIn } = this;
    const rooms = [...this.rooms.values()].filter((room) => !isConversation(room));
    this.wantedNick = this.nick;
    this.receipts.mark();
    this.chat = session;
    this.account = account;
    // A login that was slowed down may have taken most of that time.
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

  /** Tells the servers whom the client monitors. */
  watchMonitored(): void {
    this.session.watch([...this.monitored.values()]);
  }

  /** Lists the connection under its present person, and notes what the client has said about them. */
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
    // The client is about to log in, and is judged after that.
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
   * Tells the client that it is in a room.
   * @param time by the log's clock: bots ignore lines from before it
   * @param isAsked whether the client has asked for it
   */
  enterRoom(room: string, time: number, isAsked: boolean): void {
    this.rooms.set(fold(room), room);
    if (isAsked || this.isIrssi) this.unasked.delete(fold(room));
    else this.unasked.add(fold(room));
    const answer = { tags: { time: timeText(time) }, ...lineOfJoin(this.me, room, this) };
    const asked = this.joining.get(fold(room));
    if (asked) {
      asked.reply.begin();
      asked.reply.send(answer);
      asked.onJoined();
    } else this.write(answer);
  }

  /** Opens the channel of a conversation of three or more, unless the client has it. */
  async enterGroup(room: string): Promise<void> {
    if (this.rooms.has(fold(room))) return;
    this.enterRoom(room, this.session.time, true);
    await showRoom(this, room);
  }

  /** Tells the client that it has left a room. @returns false if it was not there */
  leaveRoom(room: string, why: string): boolean {
    this.unasked.delete(fold(room));
    if (!this.rooms.delete(fold(room))) return false;
    this.write({ source: this.source, command: 'PART', params: [targetOf(room), why] });
    return true;
  }

  // ---- What happens in the chat -----------------------------------------------------------------------------------

  private onEvent(event: ClientEvent): void {
    if (this.passesOn(event)) return;
    if (event.type === 'ended') return this.onSessionEnded();
    // A conversation may begin after the session was opened and before the client is in.
    if (!this.isIn && event.type === 'message' && isConversation(event.room)) this.held.set(event.room, []);
    // Whoever leaves gets later lines when they return.
    if (!this.isIn || (this.isLeaving && event.type === 'message')) return;
    if (event.type === 'message' || event.type === 'presence') {
      const held = this.held.get(event.room);
      if (held) {
        held.push(event);
        return;
      }
    }
    switch (event.type) {
      case 'message':
        // An own message comes this way if it was not posted by PRIVMSG, as that of an invitation.
        return event.session === this.session.id ? this.echo(event, this.unlabeled) : this.tell(event);
      case 'presence':
        return this.onPresence(event);
      case 'typing':
        if (isOfTwo(event.room) || this.rooms.has(fold(event.room))) this.write(lineOfTyping(event, this));
        return;
      case 'answer':
        if (event.what === 'absent') this.notice(...answerLines(event));
        return;
      case 'erased':
        return this.notice(erasedText(event));
      case 'seam':
        return this.notice(outageText(event));
      case 'status':
        if (event.state === 'online' || event.state === 'no-majority')
          this.onMajority(event.state === 'online', event.reason);
        return;
      case 'error':
        return this.notice(event.message);
    }
  }

  /** The short way for most events: somebody else says something in a room, or joins it. @returns false: it is none of these */
  private passesOn(event: ClientEvent): boolean {
    if (event.type !== 'message' && event.type !== 'presence') return false;
    const { room, author } = event;
    if (!this.isIn || this.isLeaving || this.held.size > 0 || room === '' || isConversation(room)) return false;
    if (author === undefined || author === this.session.person) return false;
    if (event.type === 'message') {
      if (!isAlikeForAll(event, this.capabilities)) return false;
      this.onSent(this.passOn(event, () => linesOfMessage(event, this)));
      return true;
    }
    if (event.event !== 'join' || event.nick === this.nick) return false;
    this.cache.onPresence(event);
    this.passOn(event, () => linesOfEvent(event, this));
    const away = this.cache.awayOf(event.nick);
    this.toldAway = '';
    // For the people of other gateways, news follows.
    if (away !== '' && this.gateway.byPerson.has(author)) this.tellAway(event, away);
    return true;
  }

  /** Sends a line of the chat. */
  private tell(message: MessageEvent): void {
    if (isGroup(message.room)) void this.enterGroup(message.room);
    for (const answer of linesOfMessage(message, this)) this.write(answer);
    // Clients ring for their own nick only.
    if (message.author !== this.me.author && !isOfTwo(message.room) && isForAllHere(message.text)) {
      const text = `${this.nick}: ${message.nick} asks for all who are here`;
      this.write({ command: 'NOTICE', params: [targetOf(message.room), text] });
    }
    this.onSent(message);
  }

  /** An own line that this client has posted, as it comes back from the log. @param resends how often it had to be sent again */
  echo(message: MessageEvent, reply: Reply, resends = 0): void {
    if (isGroup(message.room)) void this.enterGroup(message.room);
    const answers = linesOfMessage(message, this, { resends });
    if (this.capabilities.has('echo-message')) reply.only(answers);
    // Whoever writes to themselves gets it, too.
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

  /** Read markers count lines only. So the gateway notes which reactions and edits after the last line a person has got. */
  private onTagsSent(event: RoomEvent): void {
    const [{ cache, me, capabilities }, { room, position }] = [this, event];
    if (capabilities.has('message-tags') || !tagsOf(event))
      this.output.afterWritten(() => cache.onTagsGot(me, room, position));
  }

  private onPresence(event: RoomEvent): void {
    const { event: what, nick, room } = event;
    const isOwn = nick === this.nick || (what === 'nick' && event.text === this.nick);
    if (what === 'join' || room === '') this.cache.onPresence(event);
    if (room === '' && what !== 'nick') return this.onPersonChanged(event);
    if (what === 'nick' && isGroup(room) && !isOwn) {
      const before = conversationName(nicksIn(room).map((one) => (one === event.text ? nick : one)));
      if (fold(before) !== fold(room) && this.leaveRoom(before, `it is now called ${targetOf(room)}`))
        void this.enterGroup(room);
    }
    this.recent.add(event);
    const isNew = this.repeats.isNew(event);
    // Before the nick changes or is forgotten.
    const answers = isNew ? linesOfEvent(event, this) : [];
    this.cache.onPresence(event);
    if (!isNew) return;
    if (what === 'join' && isOwn) {
      // What was said before is not missed.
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
      // After the lines before it, which count once they are written.
      const next = what === 'renamed' ? event.text : undefined;
      this.output.afterWritten(() => this.receipts.onNameFreed(room, next));
    }
    if (what === 'room-deleted' || (isOwn && (what === 'leave' || what === 'kick'))) {
      this.rooms.delete(fold(room));
      this.unasked.delete(fold(room));
    }
  }

  /** IRC has no common word for that. So the client leaves the old name, and joins the new one. */
  private onRenamed({ room, text: name, time }: RoomEvent): void {
    if (fold(room) === fold(name) || !this.leaveRoom(room, `it is now called #${name}`)) return;
    if (this.rooms.has(fold(name))) return;
    this.enterRoom(name, time, false);
    void showRoom(this, name);
  }

  /** The client joins a room, or another device of the person does. */
  private onOwnJoin({ room, time, session }: RoomEvent): void {
    const isAwaited = this.joining.has(fold(room));
    this.enterRoom(room, time, isAwaited || session === this.session.id);
    if (!isAwaited) void showRoom(this, room);
  }

  /** Somebody came, went, or marked themselves away. */
  private onPersonChanged({ event, nick, author, text, before }: RoomEvent): void {
    const who = { nick, author };
    if (before !== undefined) return this.onMonitored(before, who);
    const isMonitored = this.monitored.has(fold(nick));
    const isNear = this.cache.isInOneOf(nick, this.rooms.keys());
    if (event === 'offline') this.tellGone(nick);
    else if (isMonitored && !this.online.has(fold(nick))) return this.tellHere(who);
    if (nick === this.nick || author === undefined) return;
    if (!isNear && !(isMonitored && this.capabilities.has('extended-monitor'))) return;
    // People stay in their rooms when they go, and IRC has no other word for that.
    const away = { online: '', offline: 'offline', away: text }[event as 'online' | 'offline' | 'away'];
    this.tellAway(who, away);
  }

  /** @param text '': they are back */
  private tellAway(who: Who, text: string): void {
    const told = `${who.nick} ${text}`;
    if (!this.capabilities.has('away-notify') || (text !== '' && told === this.toldAway)) return;
    this.toldAway = told;
    this.write({ source: this.cache.sourceOf(who), command: 'AWAY', params: text === '' ? [] : [text] });
  }

  /** Somebody whom the client may monitor has another nick. */
  private onMonitored(before: string, who: Who): void {
    const after = fold(who.nick);
    if (fold(before) === after) return;
    this.tellGone(before);
    if (this.monitored.has(after) && !this.online.has(after)) this.tellHere(who);
  }

  /** Tells the client that somebody whom it monitors is here. */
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
    this.notice(hasMajority ? 'the servers agree again; nothing is lost' : reason);
  }

  // ---- Going ------------------------------------------------------------------------------------------------------

  /** To be called every second or so. */
  tick(): void {
    this.output.flush();
    const now = this.gateway.machine.clock.monotonicMs();
    if (this.closedMs !== undefined && now - this.closedMs > STUCK_MS) return this.lose('closed');
    // While lines of the client wait, it is the gateway that is slow.
    if (this.jobs > 0) this.heardMs = now;
    else if (this.stage === 'new' && now - this.sinceMs > LOGIN_MS) return this.end('you did not say who you are');
    this.fullSinceMs = this.output.isFull ? (this.fullSinceMs ?? now) : undefined;
    if (this.fullSinceMs !== undefined && now - this.fullSinceMs > STUCK_MS) return this.lose('you do not read');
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

  get restMs(): number {
    const isWaiting = this.jobs > 0 || this.closedMs !== undefined || this.fullSinceMs !== undefined;
    if (!this.isIn || isWaiting || !this.receipts.isResting) return 0;
    return Math.floor(this.heardMs + SILENCE_MS - this.gateway.machine.clock.monotonicMs());
  }

  private ping(token: string): void {
    this.output.send(`:${this.server} PING ${token}`);
  }

  /**
   * Whether the client says how far its person has read. Otherwise they count as having read what the client got, and it gets the rest
   * when it returns.
   */
  private get marksItself(): boolean {
    return this.capabilities.has('draft/read-marker');
  }

  /** What the client has sent before is still carried out. @param isClean whether it has read everything */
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
   * The answer to a last PING shows that the client has got all messages before it, and comes after all that it had sent by then.
   * A client that does not answer gets its unconfirmed messages again when it returns.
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

  /** The link is gone. A guest keeps their place if they can return. */
  private lose(reason: string): void {
    const { anonymous, nick, gateway, address } = this;
    const isAnonymous = this.isIn && this.account === '' && anonymous;
    if (!isAnonymous || !gateway.authenticator.onLost({ ...anonymous, nick }, address)) return this.end(reason);
    this.leave(reason);
    void this.endSession((chat) => this.briefly(chat.marked).then(() => chat.drop()));
  }

  /** The client leaves. @param text what a guest says to their rooms */
  async quit(text: string): Promise<void> {
    this.isLeaving = true;
    await this.briefly(this.output.drained());
    this.receipts.settle();
    // A guest's nick is free when the client is told.
    await this.briefly(this.endSession((chat) => chat.close(text)));
    this.end(text || 'bye');
  }

  /** Closes the connection, and the session. */
  end(reason: string): void {
    if (this.isGone) return;
    this.leave(reason);
    void this.endSession((chat) => chat.close(reason));
  }

  /** When its turn has come, tells the log what the client has got, and ends the session. */
  private async endSession(end: (chat: ChatSession) => Promise<void>): Promise<void> {
    const { chat, gateway } = this;
    if (chat) {
      await gateway.turnstile.pass('out', () => {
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
    // Otherwise it was never open, or the client is leaving.
    if (this.isIn && !this.isLeaving) this.end('the session in the chat has ended');
  }
}

function isTooLong(line: Uint8Array): boolean {
  const space = line[0] === 0x40 ? line.indexOf(0x20) + 1 : 0;
  return space > TAG_BYTES || line.length - space > LINE_BYTES - 2;
}
