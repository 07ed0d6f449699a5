/** Registers an IRC client: collects what it sends with NICK, USER and PASS, checks its password, and opens its chat session. */

import { badNick, fold, isConversation, nickName } from '../../chat/values/names';
import { explain } from '../../chat/values/refusals';
import { ChatSession } from '../../client/session/chat-session';
import type { ErrorEvent, Refusal, WelcomeEvent } from '../../client/session/events';
import { addTo, removeFrom } from '../../lib/multimap';
import type { Credentials } from '../sessions/authenticator';
import { hostOf } from './cache';
import { HOW_TO_LOG_IN } from './commands/handler';
import { showWelcome } from './commands/server-info';
import type { Connection } from './connection';
import { ERR, RPL } from './numerics';
import type { Reply } from './reply';

/** If opening a session takes longer than this, the client gets a notice to wait. */
const WAIT_MS = 3000;
const NO_SERVER = 'No chat server is available yet; you will be connected as soon as one is';
const WRONG_PASSWORD = 'The name or the password is wrong';
const TOO_MANY_TRIES = 'Too many tries to log in from your address; try again in a minute';

export class Registration {
  /** The nick that the client requested, if it is valid. */
  nick = '';
  /** The requested nick, if it is invalid. The error is deferred, because a login would replace the nick with the account's. */
  invalidNick = '';
  user = '';
  realName = '';
  /** The argument of PASS, kept until the login is attempted. */
  password = '';
  /** Whether capability negotiation (CAP) is still in progress. */
  isNegotiating = false;
  /** The part of the SASL response received so far; undefined outside a SASL exchange. */
  saslResponse: string | undefined;
  /** The credentials of the client's anonymous session, or of its last attempt to open one. */
  anonymous: Credentials | undefined;

  constructor(private readonly connection: Connection) {}

  /** Completes registration once the client has sent NICK and USER, and has ended capability negotiation. */
  async maybeComplete(): Promise<void> {
    const { connection, nick, invalidNick, user } = this;
    const { names, limiter } = connection.gateway;
    if (connection.stage !== 'new' || this.isNegotiating || (nick || invalidNick) === '' || user === '') return;
    if (connection.account === '' && this.password !== '') await this.logInByPass();
    if (connection.isGone) return;
    this.password = '';
    if (connection.account === '' && invalidNick !== '') return this.onRefused(explain(badNick(invalidNick, names)));
    if (connection.account === '' && connection.needsLogin)
      return this.onRefused({ code: 'no-anonymous-users', message: 'a client on another website cannot be anonymous' });
    connection.stage = 'registering';
    connection.output.touch();
    await limiter.pass('new', () => this.complete());
  }

  private async complete(): Promise<void> {
    const { connection, nick } = this;
    if (connection.isGone) return;
    // Keep the same key when the client retries a nick, because the earlier attempt may have registered the nick to that key.
    if (!connection.chat && this.anonymous?.nick !== nick)
      this.anonymous = connection.gateway.authenticator.anonymous(nick, connection.address);
    connection.chat ??= this.openSession(this.anonymous as Credentials);
    const opened = await this.untilOpened(connection.chat);
    if (connection.isGone) return;
    if (opened.type === 'error') return this.onRefused(opened);
    this.becomeRegistered();
    showWelcome(connection);
    await Promise.all([connection.presence.watchNames(), connection.delivery.restoreRooms(opened)]);
  }

  private becomeRegistered(): void {
    const { connection, user, realName } = this;
    const { gateway, cache, account } = connection;
    connection.stage = 'registered';
    connection.receipts.marksPeriodically = account !== '';
    removeFrom(gateway.byPerson, connection.person, connection);
    connection.person = connection.me.author ?? 0;
    addTo(gateway.byPerson, connection.person, connection);
    cache.setProfile(connection.me, { user, realName, account, isInvisible: false, isBot: false });
  }

  private onRefused({ code, message }: Refusal): void {
    const { connection } = this;
    connection.chat = undefined;
    connection.stage = 'new';
    // Do not report the refused session if the client has already sent login commands: registration is retried after them.
    if (connection.commands.queuedLogins > 0) return;
    const nick = this.nick || this.invalidNick;
    this.nick = this.invalidNick = '';
    const withAdvice = connection.account === '' ? `${message}; ${HOW_TO_LOG_IN}` : message;
    if (code === 'nick-in-use') return connection.unlabeled.numeric(ERR.NICKNAMEINUSE, nick, withAdvice);
    if (code === 'bad-nick') return connection.unlabeled.numeric(ERR.ERRONEUSNICKNAME, nick, message);
    connection.unlabeled.numeric(ERR.YOUREBANNEDCREEP, withAdvice);
    connection.end(message);
  }

  /** Logs in with the argument of PASS, `name:password` or just a password. On failure the client is disconnected, not made anonymous. */
  private async logInByPass(): Promise<void> {
    const { connection, password: argument } = this;
    const reply = connection.unlabeled;
    const nick = this.nick || this.user;
    const [, name = nick, password = argument] = /^([^:]+):(.+)$/s.exec(argument) ?? [];
    let error = await this.logIn(name, password, reply);
    // The colon may be part of the password, so retry with the whole argument.
    if (error === WRONG_PASSWORD && fold(name) !== fold(nick)) error = await this.logIn(nick, argument, reply);
    if (!error) return;
    reply.numeric(ERR.PASSWDMISMATCH, error);
    connection.end(error === TOO_MANY_TRIES ? 'too many tries to log in' : 'wrong password');
  }

  /**
   * Checks a password, and switches the connection to that account.
   * @param onSuccess called after RPL_LOGGEDIN, and before any JOIN is sent
   * @returns an error message for the client; undefined on success
   */
  async logIn(name: string, password: string, reply: Reply, onSuccess?: () => void): Promise<string | undefined> {
    const { connection } = this;
    const { names, failedLogins, authenticator } = connection.gateway;
    // Reject invalid names early, so that a client cannot fill the per-name table of failed logins with arbitrary strings.
    if (nickName(name, names) === undefined) return WRONG_PASSWORD;
    let session: ChatSession | undefined;
    const verdict = await failedLogins.attempt(fold(name), connection.address, async () => {
      if (connection.isGone) return 'not-tried';
      const credentials = await authenticator.login(name, password);
      session = this.openSession(credentials);
      if ((await this.untilOpened(session)).type !== 'welcome') return 'wrong';
      // A token or generated password is valid whatever `name` the client sent. Check that `name` is the nick of the account that
      // was opened, so that the client cannot appear under another user's account name.
      if (credentials.code === undefined || fold(name) === fold(session.nick)) return 'right';
      void session.close();
      return 'wrong';
    });
    // It is safe to reveal that the account is suspended or unconfirmed: the servers say so only if the password was right.
    if (session && ['suspended', 'account-unconfirmed'].includes(session.problem.code)) return session.problem.message;
    if (verdict !== 'right' || !session) return verdict === 'too-many' ? TOO_MANY_TRIES : WRONG_PASSWORD;
    if (connection.isGone) return void session.close();
    await this.switchSession(session, name, () => {
      const source = `${connection.nick || '*'}!${this.user || '*'}@${hostOf(connection.me)}`;
      reply.numeric(RPL.LOGGEDIN, source, name, `You are now logged in as ${name}`);
      onSuccess?.();
    });
    return undefined;
  }

  /** Switches to the session of a successful login. An already registered client rejoins its rooms, where the account is allowed. */
  private async switchSession(session: ChatSession, account: string, confirmLogin: () => void): Promise<void> {
    const { connection } = this;
    const { chat: previous, isRegistered, presence } = connection;
    const rooms = [...connection.rooms.values()].filter((room) => !isConversation(room));
    this.nick = connection.nick;
    connection.receipts.mark();
    connection.chat = session;
    connection.account = account;
    // Restart the registration timeout, because a throttled login may have used up most of it.
    connection.sinceMs = connection.gateway.machine.clock.monotonicMs();
    if (!previous || !isRegistered) {
      void previous?.close();
      return confirmLogin();
    }
    connection.stage = 'registering';
    await connection.waitBriefly(previous.close(`is now ${account}`));
    const opened = await session.opened;
    if (connection.isGone) return;
    this.becomeRegistered();
    if (presence.monitored.size > 0) presence.subscribe();
    confirmLogin();
    const restored = opened.type === 'welcome' && connection.delivery.restoreRooms(opened);
    for (const room of rooms) {
      const outcome = await session.post({ type: 'join', room });
      if (outcome.type === 'error') connection.leaveRoom(room, outcome.message);
    }
    await Promise.all([restored, presence.watchNames()]);
  }

  /** Opens a chat session. Its events are handled only while it is the connection's current session. */
  private openSession(credentials: Credentials): ChatSession {
    const { gateway, output, delivery } = this.connection;
    const session: ChatSession = new ChatSession((hooks) => gateway.connect(credentials, hooks), {
      onEvent: (event) => session === this.connection.chat && delivery.onEvent(event),
      // Backpressure: stop reading from the cluster while the client is not reading.
      ready: () => (output.isFull ? output.drained() : undefined),
    });
    return session;
  }

  /** Resolves when the session is open or refused. Sends the client a notice if that takes longer than `WAIT_MS`. */
  private untilOpened(session: ChatSession): Promise<WelcomeEvent | ErrorEvent> {
    const cancelNotice = this.connection.gateway.machine.timers.after(WAIT_MS, () => this.connection.notice(NO_SERVER));
    return session.opened.finally(cancelNotice);
  }
}
