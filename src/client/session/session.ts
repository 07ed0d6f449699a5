/**
 * A client's session: one identity across reconnects, reroutes and restarts of any part of the cluster. It posts commands
 * in order until each has an outcome, and emits what happens in the rooms: in order, once, without a gap. Frames and time
 * go in by method calls, and each call returns what is to be done.
 *
 *   detached ─ attached ─▶ opening ─ welcome ─▶ reading ─ last page ─▶ live
 *      ▲                      ▲                    ▲                    │
 *      └─ silence, unknown ───┴─ attached ─────────┴─ gap ──────────────┘
 *
 * This file decides what happens at which stage. The parts each have one job: `Link` finds a server, `Posts` sends
 * commands, `LogReader` reads the log, `Rooms` makes events of it, `Questions` asks the server.
 */

import { type Command, toGroupCommands } from '../../chat/commands';
import { changesTarget } from '../../chat/kinds';
import { MAX_WATCHED } from '../../chat/limits';
import { EXIT } from '../../lib/exit';
import type { Random } from '../../lib/prng';
import type { RefusalReason } from '../../protocol/transport/security';
import type { LinkState } from '../../protocol/transport/transport';
import { encodeEntry } from '../../protocol/wire/batch';
import type { AckRun, ClientRequest, ServerMessage, WireEvent } from '../../protocol/wire/client';
import type { ToClientFrame } from '../../protocol/wire/frames';
import { Link, type PayloadOrder } from './connection';
import { EffectQueue, type SessionEffect } from './effects';
import { Erasures } from './erasures';
import { isOtherLog, NO_ORIGIN, OTHER_BIRTH, SESSION_GONE, SESSION_SHARED } from './events';
import { GapDetector } from './gaps';
import { Identity, type IdentityOptions } from './identity';
import { type ClientLimits, MAX_NAME_UNITS } from './limits';
import { Mentions } from './mentions';
import { Outages, type Progress } from './outages';
import { acksIn, Posts } from './posts';
import { type AskHistory, type Question, Questions } from './queries';
import { ReadMarkers } from './read-markers';
import { LogReader } from './reader';
import { Retry } from './retry';
import { Rooms, type RoomsOptions } from './rooms';
import { type Outbox, SessionSaver } from './saved-session';
import { search } from './searches';

export interface SessionOptions extends IdentityOptions, RoomsOptions {
  /** The cluster's name; '' for any. */
  readonly cluster: string;
  /** Where the balancers are, for error messages. */
  readonly endpoint?: string;
  readonly nick: string;
  /** Nicks to try in turn when somebody else has the first one. */
  readonly spareNicks?: readonly string[];
  /** What to do about a nick that is in use. It is added to the error. */
  readonly nickAdvice?: string;
  readonly random: Random;
  readonly limits: ClientLimits;
  /** Whether the transport itself notices a dead connection, as a shared link does. Then the session sends no pings. */
  readonly transportHasHeartbeat?: boolean;
  /** If given, the session saves what the next process needs to resume it. Otherwise posts without an outcome are lost. */
  readonly outbox?: Pick<Outbox, 'saved'>;
  /** It opens no session, and only gets files by their ids. */
  readonly withoutSession?: boolean;
  /** It gets the events after this position, and not only those from now on. */
  readonly after?: number | undefined;
  /** For a gateway that sends pushes: it should ask for them again. */
  readonly onPushesDue?: () => void;
}

/** The time between two ticks while the session waits for something. */
const TICK_MS = 100;
/** The least time between two hints that the person is active, and how long one may wait for a server. */
const ACTIVE_PAUSE_MS = 2000;
const ACTIVE_WAIT_MS = 30_000;

type MessageOf<Type extends ServerMessage['type']> = Extract<ServerMessage, { readonly type: Type }>;
type Effects = readonly SessionEffect[];

export class ClientSession {
  private stage: 'detached' | 'opening' | 'reading' | 'ended' = 'detached';
  private nowMs = 0;
  /** The server with which the session was last up to date; 0 if it has none now. */
  private servedBy = 0;
  /** Whether an earlier process began the session and no server has welcomed it since. */
  private isRestored: boolean;
  private readonly spareNicks: string[];
  /** Only the first welcome uses it: it means nothing in another log. */
  private after: number;
  private watched: string | undefined;
  /** When the person last touched this device, unless they have put it away. */
  private activeMs = Number.NEGATIVE_INFINITY;
  /** The latest edition of the news of presence. Somebody who shares several rooms is in the news of each. */
  private news: { readonly first: MessageOf<'presence'>; told?: Set<string> } | undefined;
  /** What the servers said when they refused the usual key of this device; '' if they did not. */
  private ownerOfDevice = '';

  private readonly out = new EffectQueue();
  private readonly identity: Identity;
  private readonly link: Link;
  private readonly openAgain: Retry;
  private readonly posts: Posts;
  private readonly markers: ReadMarkers;
  private readonly reader: LogReader;
  private readonly rooms: Rooms;
  private readonly questions: Questions;
  private readonly gaps: GapDetector;
  private readonly outages: Outages;
  private readonly erasures: Erasures;
  private readonly mentions: Mentions;
  private readonly saver: SessionSaver;

  constructor(private readonly options: SessionOptions) {
    const { cluster, endpoint = '', nick, spareNicks = [], limits, random, outbox } = options;
    const resumed = outbox?.saved;
    const { out } = this;
    const isSaved = outbox !== undefined;
    const request = (asked: ClientRequest) => this.link.request(asked, this.nowMs);
    const askHistory: AskHistory = (page, onEvents) => this.questions.askHistory(page, onEvents);
    const forget = (question: number) => this.questions.forget(question);

    this.spareNicks = [...spareNicks];
    this.after = options.after ?? Number.POSITIVE_INFINITY;
    this.identity = new Identity(nick, options, resumed);
    this.link = new Link(
      cluster,
      endpoint,
      limits,
      random,
      out,
      options.isOnSharedLink || options.transportHasHeartbeat,
    );
    this.openAgain = new Retry(limits.resendMs, limits.resendMostMs, random);
    this.posts = new Posts(limits, random, out, isSaved, (firstSeq, settled, commands) => {
      const { session } = this.identity;
      const group = encodeEntry({ type: 'group', session, firstSeq, settled, commands: toGroupCommands(commands) });
      request({ type: 'submit', group });
    });
    this.markers = new ReadMarkers((room, index) => this.posts.addReadMarker(room, index, this.nowMs));
    this.reader = new LogReader(limits, random, {
      read: (after) => request({ type: 'read', after, ...(this.watched && { watched: this.watched }) }),
      take: (event) => this.onEvent(event),
    });
    this.questions = new Questions(
      limits,
      random,
      out,
      () => this.nowMs,
      (question) => {
        // A server that cannot open a session yet can already say how the servers are.
        const canAsk =
          this.stage === 'reading' ||
          (this.stage === 'opening' && (question.type === 'cluster' || !!options.withoutSession));
        if (canAsk) request(question);
        return canAsk;
      },
      {
        deliveryOf: (position) => this.posts.deliveryOf(position),
        shows: (event) => options.tags === true || (event.kind !== 'tags' && !changesTarget(event.kind)),
      },
    );
    this.rooms = new Rooms(
      options,
      askHistory,
      forget,
      (event) => out.emit(event),
      () => this.identity,
    );
    this.gaps = new GapDetector(askHistory, forget, (event) => out.emit(event));
    this.outages = new Outages(this.gaps, (event) => out.emit(event));
    this.erasures = new Erasures(
      (onServers) => this.questions.askServers(onServers),
      (event) => out.emit(event),
    );
    this.mentions = new Mentions(this.questions, (event) => out.emit(event));
    const { identity, posts, reader, rooms } = this;
    this.saver = new SessionSaver({ identity, posts, reader, rooms }, out, isSaved);
    if (resumed) this.saver.restore(resumed);
    this.isRestored = identity.isWelcome;
  }

  get nick(): string {
    return this.identity.nick;
  }

  /** The number of the person; 0 before the first welcome. */
  get person(): number {
    return this.identity.person;
  }

  /** The log's time, as far as this client has read it. */
  get time(): number {
    return this.rooms.time;
  }

  /** The server that serves this client; 0 for none. */
  get server(): number {
    return this.link.server;
  }

  get ended(): boolean {
    return this.stage === 'ended';
  }

  /** Why the balancer refuses the connection; '' if it does not. */
  get refusal(): string {
    return this.link.refusal;
  }

  /** Commands without an outcome. */
  get unconfirmed(): number {
    return this.posts.size;
  }

  /** Posts without an outcome, including those that were given up. */
  get unconfirmedMessages(): number {
    return this.posts.unconfirmed;
  }

  /** Questions without an answer, including those for the earlier lines of a joined room. */
  get unanswered(): number {
    return this.questions.size;
  }

  /**
   * Milliseconds until the next attempt to find the balancer, to open the session or to send posts again. undefined if none is
   * planned, or if the balancer will say when there is a server.
   */
  nextTryMs(nowMs: number): number | undefined {
    if (this.stage === 'opening') return this.openAgain.leftMs(nowMs);
    return this.stage === 'reading' ? this.posts.nextTryMs(nowMs) : this.link.nextTryMs(nowMs);
  }

  /** How long after the last call the next `tick` is due, milliseconds; it may be never. */
  get tickMs(): number {
    const { stage, reader, posts, questions, erasures, markers } = this;
    const isResting = reader.isResting && posts.size + questions.size === 0 && erasures.isResting && markers.isResting;
    return stage === 'reading' && isResting ? Math.max(TICK_MS, this.link.restMs(this.nowMs)) : TICK_MS;
  }

  /** How far the log was read. */
  get position(): number {
    return this.reader.position;
  }

  get roomNames(): readonly string[] {
    return this.rooms.names;
  }

  // ---- Calls of the owner -----------------------------------------------------------------------------------------

  start(nowMs: number): Effects {
    this.nowMs = nowMs;
    this.link.start(nowMs);
    return this.out.take();
  }

  /**
   * Takes a command, which the next `flush` sends. The outcome comes as an `ack` or an `error` event.
   * @param id comes back in that event; '' for none
   * @param line the line of the input, which comes back in an error; 0 for none
   */
  post(command: Command, id: string, nowMs: number, line = 0): Effects {
    this.nowMs = nowMs;
    this.rooms.onCommand(command);
    this.posts.add(command, { id, line }, nowMs);
    return this.out.take();
  }

  /** Takes back a post that was never sent. Emits `cancelled`, or an error if it was sent. */
  cancel(id: string, nowMs: number): Effects {
    this.nowMs = nowMs;
    const seq = this.posts.cancel(id);
    if (seq > 0) this.questions.onRemoved(seq);
    else this.out.emitError('was-sent', 'it was sent already');
    return this.finishStep();
  }

  /** Notes that the person has read a room up to this index. A later `tick` tells the servers. */
  markRead(room: string, index: number): void {
    this.markers.mark(room, index);
  }

  /** From now on the session is told when these people come and go, even if they share no room with it. */
  watch(nicks: readonly string[], nowMs: number): Effects {
    this.nowMs = nowMs;
    this.watched = nicks
      .filter((nick) => nick.length <= MAX_NAME_UNITS && nick.isWellFormed())
      .slice(0, MAX_WATCHED)
      .join();
    if (this.stage === 'reading') this.reader.catchUp(nowMs);
    return this.out.take();
  }

  /** Says that the person writes in a room, or has stopped. Without a server, nobody hears it. */
  typing(room: string, on: boolean, nowMs: number): Effects {
    this.nowMs = nowMs;
    const isName = room.length <= MAX_NAME_UNITS && room.isWellFormed();
    if (this.stage === 'reading' && isName) this.link.request({ type: 'typing', room, on }, nowMs);
    return this.out.take();
  }

  /** Says that the person has touched this device, or has put it away. While they are active, their pushes wait. */
  active(on: boolean, nowMs: number): Effects {
    this.nowMs = nowMs;
    if (on && nowMs - this.activeMs < ACTIVE_PAUSE_MS) return [];
    this.activeMs = on ? nowMs : Number.NEGATIVE_INFINITY;
    if (this.stage !== 'reading') return [];
    // What they have read last must be known before their pushes are sent.
    if (!on) this.sendPosts();
    this.link.request({ type: 'active', on }, nowMs);
    return this.finishStep();
  }

  /** Sends the commands taken since the last call, in one group. */
  flush(nowMs: number): Effects {
    this.nowMs = nowMs;
    if (this.stage === 'reading') this.sendPosts();
    return this.finishStep();
  }

  /** Asks the server. The answer comes as an event with the id of `origin`, or as an error. */
  ask(question: Question, nowMs: number, origin = NO_ORIGIN): Effects {
    this.nowMs = nowMs;
    // Read markers may be on their way, such as the last ones of the window before this one.
    const markers = question.type === 'query' && question.what === 'markers' ? this.posts.sentThrough : 0;
    const asking = { after: Math.max(this.posts.lastChange, markers), origin };
    if (question.type === 'search') search(this.questions, this.out, question, asking);
    else if (question.type === 'thread') this.questions.thread(question, asking);
    else if (question.type === 'inbox') this.mentions.inbox(this.nick, asking);
    else this.questions.ask(question, asking);
    return this.out.take();
  }

  /** @see Questions.askQuietly */
  askQuietly(nowMs: number, ...asked: Parameters<Questions['askQuietly']>): Effects {
    this.nowMs = nowMs;
    this.questions.askQuietly(...asked);
    return this.out.take();
  }

  /**
   * To be called after `tickMs`.
   * @param listening false while nothing is read from the socket: then silence does not mean that the balancer is gone
   */
  tick(nowMs: number, listening = true): Effects {
    this.nowMs = nowMs;
    if (this.ended) return [];
    if (!listening) this.link.onHeard(nowMs);
    if (this.link.tick(nowMs)) this.onDisconnected();
    if (this.stage === 'opening' && this.openAgain.due(nowMs)) this.link.request({ type: 'greet' }, nowMs);
    if (this.stage !== 'detached') this.questions.tick();
    if (this.stage === 'reading') {
      this.reader.tick(nowMs);
      this.posts.tick(nowMs);
      this.erasures.tick(nowMs);
      if (this.markers.tick(nowMs)) this.sendPosts();
    }
    return this.finishStep();
  }

  /**
   * Ends the session after all commands that were posted before. The person stays in their rooms, unless they are a guest.
   * @param text what a guest says to their rooms
   */
  close(nowMs: number, text = ''): Effects {
    this.nowMs = nowMs;
    if (this.posts.isClosing || this.ended) return [];
    this.markers.postAll();
    this.posts.close(this.options.guest ? { type: 'depart', text } : { type: 'close' });
    return this.flush(nowMs);
  }

  /** Ends the session at once, with an error for each post without an outcome. */
  giveUp(nowMs: number): Effects {
    this.nowMs = nowMs;
    if (!this.ended) this.end(EXIT.unconfirmed);
    return this.out.take();
  }

  private finishStep(): Effects {
    this.saver.saveIfDue(this.nowMs);
    return this.out.take();
  }

  private sendPosts(): void {
    this.posts.closeIfSettled();
    this.posts.flush(this.nowMs);
  }

  // ---- The connection ---------------------------------------------------------------------------------------------

  /** @param message the payload of a `data` frame */
  onFrame(received: ToClientFrame, message: ServerMessage | undefined, nowMs: number): Effects {
    this.nowMs = nowMs;
    if (this.ended) return [];
    const frame = this.link.onFrame(received, nowMs);
    switch (frame?.type) {
      case 'attached':
        if (this.link.onAttached(frame)) {
          this.onServerLost();
          this.news = undefined;
          this.outages.onAttached(frame.reason, frame.unservedMs, this.link.lastPayloadMs);
          this.open();
        }
        break;
      case 'wait':
        this.link.onWait(frame);
        this.onDetached();
        break;
      case 'unknown':
        if (this.link.onUnknown(nowMs)) this.onDetached();
        break;
      case 'refused':
        this.fail('refused', frame.reason);
        break;
      case 'throttled':
        this.onThrottled(frame.framesPerSec);
        break;
      case 'data':
        if (message && this.link.isOf(frame.attachment)) {
          const order = this.link.onPayload(frame.number, nowMs);
          if (order === 'gap') this.reader.onMissed(nowMs);
          this.onMessage(message, order);
        }
        break;
    }
    return this.finishStep();
  }

  /**
   * The socket's connection to the balancer has opened or closed, so the session need not wait for a timeout.
   * @param refused why the balancer refused it
   */
  onSocket(state: LinkState, nowMs: number, refused?: RefusalReason): Effects {
    this.nowMs = nowMs;
    if (!this.ended && this.link.onSocket(state, nowMs, refused)) this.onDisconnected();
    return this.out.take();
  }

  /** Commands can wait here. If there are none, the owner asks too many questions. */
  private onThrottled(framesPerSec: number): void {
    if (this.posts.size > 0) this.posts.slowDown(framesPerSec, this.nowMs);
    else this.out.emitError('too-fast', `more than ${framesPerSec} frames a second: some of them were dropped`);
  }

  /** The balancer is gone. */
  private onDisconnected(): void {
    this.onServerLost(this.link.goneSinceMs(this.nowMs));
    this.onDetached();
  }

  private onDetached(): void {
    this.onServerLost();
    this.stage = 'detached';
    this.reader.pause();
  }

  /** @param balancerGoneMs when the balancer went away; undefined: it is there, and will say why the server is gone */
  private onServerLost(balancerGoneMs?: number): void {
    this.outages.onLost(this.servedBy, this.progress, this.nowMs, balancerGoneMs);
    this.servedBy = 0;
  }

  private get progress(): Progress {
    const { sentThrough, settledThrough } = this.posts;
    return { sentThrough, settledThrough, lookedUp: this.gaps.unexplained };
  }

  // ---- Opening the session ----------------------------------------------------------------------------------------

  private open(): void {
    this.stage = 'opening';
    this.reader.pause();
    if (!this.options.withoutSession) {
      this.openAgain.arm(this.nowMs);
      this.link.request({ type: 'greet' }, this.nowMs);
    }
    this.questions.askAll();
  }

  private onChallenge({ nonce }: MessageOf<'challenge'>): void {
    if (this.stage !== 'opening') return; // The greeting was sent twice.
    const { position, epoch } = this.reader;
    const seen = { position, epoch, settled: this.posts.highestSettled };
    this.link.request(this.identity.open(nonce, this.link.clusterName, seen), this.nowMs);
  }

  private onWelcome(welcome: MessageOf<'welcome'>): void {
    if (this.stage !== 'opening') return; // The open was sent twice.
    const { session, server, position, time, lastSeq, rooms } = welcome;
    if (lastSeq > this.posts.sentThrough) {
      return this.replaceSession(SESSION_SHARED, 'this session was used by another client as well');
    }
    const readsOn = this.identity.onWelcome(welcome);
    this.identity.person = welcome.person;
    if (!readsOn) this.reader.restart(Math.min(position, this.after));
    this.after = Number.POSITIVE_INFINITY;
    const { nick } = this.identity;
    this.link.onMajority(true, '');
    this.stage = 'reading';
    this.openAgain.disarm();
    this.out.emit({
      type: 'welcome',
      session,
      server,
      nick,
      person: welcome.person,
      position,
      rooms: rooms.map(({ name }) => name),
    });
    this.isRestored = false;
    this.rooms.onWelcome(rooms, this.reader.position, time);
    this.outages.onSentAgain(this.posts.flushAll(this.nowMs));
    this.questions.askAll();
    this.reader.catchUp(this.nowMs);
    if (this.nowMs - this.activeMs < ACTIVE_WAIT_MS) this.link.request({ type: 'active', on: true }, this.nowMs);
  }

  private onRefused(code: string, message: string): void {
    const isGone = SESSION_GONE.includes(code);
    if (isGone && this.posts.hasClosed) return this.end(EXIT.ok);
    if (code === 'nick-in-use') return this.onNickInUse(code, message);
    if (code === 'other-person' && this.identity.useOtherKey()) {
      this.ownerOfDevice = message;
      return this.open();
    }
    if (code === 'not-invited' && this.ownerOfDevice !== '') {
      return this.fail(
        code,
        `${this.ownerOfDevice}; ask for that nick, or get an invitation for ${this.identity.nick}`,
      );
    }
    if ((code === 'device-removed' || code === 'removed') && this.identity.useCode()) return this.open();
    // The server, or this client, does not know the balancer's new key yet. The session is opened again later.
    if (code === 'bad-proof') return this.link.emitRefused(message);
    if (!isGone) return this.fail(code, message);
    // Only once: if the refusal arrives a second time, the session was replaced already and has no welcome yet.
    const { isWelcome, birth } = this.identity;
    if (isWelcome || (isOtherLog(code) && birth !== '')) this.replaceSession(code, message);
  }

  private onNickInUse(code: string, message: string): void {
    const spare = this.spareNicks.shift();
    if (spare === undefined) return this.fail(code, message + (this.options.nickAdvice ?? ''));
    this.identity.askFor(spare);
    this.open();
  }

  /** Starts a new session, because this one has ended or another client uses it. @param code why */
  private replaceSession(code: string, message: string): void {
    const { identity, posts } = this;
    const sameLog = !isOtherLog(code);
    this.gaps.restart();
    this.outages.onRestart();
    if (sameLog && code !== SESSION_SHARED) posts.restart(identity.session, this.rooms.takeLost(identity.isGuest));
    else {
      if (code === SESSION_SHARED) posts.assumeSavedWereSent();
      const rooms = sameLog ? [] : this.rooms.restart();
      this.outages.onPostsLost(posts.restartUnknowing(code !== OTHER_BIRTH || !this.isRestored, rooms));
      this.out.emitError(code, `${message}; starting a new session`);
      this.markers.restart(sameLog);
    }
    if (!sameLog) {
      this.outages.onOtherLog();
      posts.forgetDeliveries();
      this.erasures.forget();
      this.reader.restart(0);
    }
    this.questions.restart(posts.lastChange);
    identity.replace(sameLog);
    this.isRestored = false;
    this.open();
  }

  private fail(code: string, message: string): void {
    this.out.emitError(code, message);
    this.end(EXIT.failure);
  }

  /** @param status 0 if the session ends as asked; then posts without an outcome change the status */
  private end(status: number): void {
    this.stage = 'ended';
    this.saver.finish(this.nowMs);
    const lost = this.posts.giveUp();
    this.link.bye();
    this.out.emit({ type: 'ended', status: lost > 0 && status === EXIT.ok ? EXIT.unconfirmed : status });
  }

  // ---- Messages of the server -------------------------------------------------------------------------------------

  private onMessage(message: ServerMessage, order: PayloadOrder): void {
    switch (message.type) {
      case 'state':
        return this.onState(message.majority, message.reason);
      case 'challenge':
        return this.onChallenge(message);
      // If an open was sent twice or answered late, the answer may be about an earlier session or nick.
      case 'welcome':
        return message.session === this.identity.session ? this.onWelcome(message) : undefined;
      case 'refused': {
        const isOfNick = message.nick === '' || message.nick === this.identity.nick;
        if (message.session === this.identity.session && isOfNick) this.onRefused(message.code, message.message);
        return;
      }
      case 'cluster':
        return this.questions.onAnswer(message);
    }
    if (this.stage === 'opening' && !this.options.withoutSession) return; // It is about the session before.
    switch (message.type) {
      case 'acks':
        return this.onAcks(message.runs);
      case 'failed':
        return this.onFailed(message);
      case 'deliver':
        this.onAcks(acksIn(message.runs, this.identity.session));
        return this.read(() => this.reader.onDeliver(message, this.nowMs));
      case 'page':
        this.onAcks(acksIn(message.runs, this.identity.session));
        return this.read(() => this.reader.onPage(message, order === 'late', this.nowMs));
      case 'history':
        this.questions.onAnswer(message);
        this.outages.onProgress(this.progress);
        return this.sendPosts();
      case 'found':
      case 'answer':
      case 'place':
      case 'why':
      case 'stored':
      case 'content':
      case 'pushes':
        return this.questions.onAnswer(message);
      case 'pushes-due':
        return this.options.onPushesDue?.();
      case 'error':
        if (message.code === 'not-open') return this.open();
        this.questions.onError(message);
        return this.outages.onProgress(this.progress);
      case 'slowed':
        return this.link.emitSlowed(message.perSecond);
      case 'presence':
        return this.onPresence(message);
      case 'typing': {
        const { room, nick, person: author, on } = message;
        return this.out.emit({ type: 'typing', room, nick, author, on });
      }
      case 'alive':
        return;
    }
  }

  private onAcks(runs: readonly AckRun[]): void {
    if (runs.length === 0) return;
    const { closed, position, joined, deleted } = this.posts.onAcks(runs, this.nowMs);
    if (closed) return this.end(EXIT.ok);
    if (deleted > 0) this.erasures.onDeleted(deleted, this.nowMs);
    this.rooms.onJoined(joined, position);
    if (this.reader.live) this.rooms.enter();
    this.questions.onSettled(this.posts.settledThrough);
    this.outages.onProgress(this.progress);
    this.reader.onAcknowledged(position, this.nowMs);
    // Posts may have been slowed down. Now none is waiting.
    if (this.posts.size === 0 && this.reader.live) this.link.emitOnline();
    this.sendPosts();
  }

  private onFailed({ seq, code, message }: MessageOf<'failed'>): void {
    if (code === 'session-gone') return this.onRefused(code, message);
    this.posts.onFailed(seq, code, message, this.nowMs);
    this.questions.onSettled(this.posts.settledThrough);
    this.outages.onProgress(this.progress);
    this.sendPosts();
  }

  private read(read: () => void): void {
    const wasLive = this.reader.live;
    read();
    if (!wasLive && this.reader.live) this.onLive();
  }

  /** The client has read everything that it missed. */
  private onLive(): void {
    this.servedBy = this.link.server;
    const before = this.identity.onLive();
    if (before !== undefined) this.emitNick(before, this.reader.position);
    this.rooms.enter();
    this.outages.onSentAgain(this.posts.resolve());
    this.sendPosts();
    this.outages.onLive(this.servedBy, this.progress, this.nowMs);
    this.link.emitOnline();
  }

  /** The next event of the log. */
  private onEvent(event: WireEvent): void {
    const { identity } = this;
    // Each room of the person has the event. After the first one they have the new nick already.
    const isRenamed = event.kind === 'nick' && event.text === identity.nick;
    // Whoever is in no room hears only later that their nick has changed. What they did since then tells it, too.
    const isElsewhere = event.session === identity.session && event.nick !== identity.nick && !isRenamed;
    if (isElsewhere) this.onNewNick(event.nick, event.position);
    const isOwn = event.nick === identity.nick || isRenamed;
    if (isOwn && event.kind === 'nick') identity.onNick(event.text, event.position);
    const found = this.posts.onEvent(event, this.nowMs);
    if (found > 0) this.questions.onRemoved(found);
    this.gaps.onEvent(event, isOwn, event.session === identity.session);
    this.rooms.onEvent(event, isOwn);
    if (event.session === identity.session && event.kind === 'message') this.mentions.onOwnMessage(event, this.nowMs);
    if (event.kind === 'renamed') this.markers.onNameFreed(event.room, event.text);
    if (event.kind === 'room-deleted') this.markers.onNameFreed(event.room);
  }

  /** Somebody came, went, or marked themselves away. */
  private onPresence(news: MessageOf<'presence'>): void {
    const { position, people } = news;
    // Most editions have one message for a session, and need no set.
    if (this.news?.first.edition !== news.edition) this.news = { first: news };
    else this.news.told ??= new Set(this.news.first.people.map(({ before }) => before));
    const { told } = this.news;
    for (const { before, nick, person, online, away: text } of people) {
      if (told?.has(before)) continue;
      told?.add(before);
      // Whoever is in no room learns only here that their nick has changed.
      if (before === this.identity.nick && nick !== before) this.onNewNick(nick, position);
      const event = !online ? 'offline' : text === '' ? 'online' : 'away';
      const renamed = before !== nick && { before };
      this.out.emit({
        type: 'presence',
        position,
        nick,
        author: person || undefined,
        event,
        text,
        ...this.nowhere,
        ...renamed,
      });
    }
  }

  private onNewNick(nick: string, position: number): void {
    const before = this.identity.nick;
    this.identity.onNick(nick, position);
    this.emitNick(before, position);
  }

  /** The person has another nick, and no event of a room told it. */
  private emitNick(before: string, position: number): void {
    const { nick, person } = this.identity;
    const author = person || undefined;
    this.out.emit({ type: 'presence', position, nick: before, author, event: 'nick', text: nick, ...this.nowhere });
  }

  /** The fields of an event that is in no room. */
  private get nowhere() {
    return { room: '', time: this.rooms.time, session: '', index: 0 };
  }

  private onState(hasMajority: boolean, reason: string): void {
    this.link.onMajority(hasMajority, reason);
    if (this.reader.live) this.link.emitOnline();
  }
}
