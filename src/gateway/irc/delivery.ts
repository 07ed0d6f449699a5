/** Sends the events of a chat session to one IRC client: first the messages that the client missed, and then live events. */

import type { Command } from '../../chat/api/commands';
import { MAX_WELCOME_CONVERSATIONS } from '../../chat/values/limits';
import { conversationName, fold, isConversation, isGroup, nicksIn } from '../../chat/values/names';
import type { ClientEvent, MessageEvent, RoomEvent, WelcomeEvent } from '../../client/session/events';
import { answerLines, outageText } from '../../client/text/events';
import { isIgnored, subjectOf } from '../../client/text/relevance';
import { linesOfMissed } from './commands/history';
import { showRoom } from './commands/rooms';
import type { Connection } from './connection';
import { isAboutMessage, type LoggedEvent, readMissed } from './history';
import { isTwoPersonConversation, lineOfTyping, linesOfEvent, linesOfMessage, Repeats, targetOf } from './relay';
import type { Reply } from './reply';
import { isSameForAllClients } from './shared-lines';
import { tagsOf } from './tag-messages';

const AVAILABLE_AGAIN = 'the chat is available again; no messages were lost';

export class Delivery {
  /** Commands, such as NICK or TAGMSG, that are waiting for their chat event. The event is sent as the command's reply. */
  private readonly expected = new Set<{ readonly kind: string; readonly reply: Reply; readonly onSeen: () => void }>();
  /** Live events, by room, that are held back until the client has been sent the messages that it missed. */
  private readonly held = new Map<string, LoggedEvent[]>();
  private readonly repeats = new Repeats();
  private isAvailable = true;

  constructor(private readonly connection: Connection) {}

  /** Joins the client to its user's rooms and conversations, and replays missed messages. */
  async restoreRooms(opened: WelcomeEvent): Promise<void> {
    const { connection } = this;
    const unread = opened.rooms.filter(isConversation);
    const rooms = new Set([...connection.session.state.roomNames, ...unread]);
    const added = [...rooms].filter((room) => !connection.rooms.has(fold(room)));
    const channels = added.filter((room) => !isTwoPersonConversation(room));
    for (const room of added) this.held.set(room, []);
    if (connection.capabilities.has('draft/chathistory')) this.held.clear();
    for (const room of channels) connection.enterRoom(room, connection.session.state.time, false);
    for (const room of channels) await showRoom(connection, room);
    if (this.held.size > 0) await this.flushReadMarkers();
    const markers = this.held.size > 0 ? await connection.session.query('markers', { orDelivered: true }) : [];
    // Joining a room sets a read marker, so without a marker every message is unread.
    for (const [room, events] of this.held)
      await this.replay(room, markers?.find((marker) => marker.room === room)?.index ?? 0, events);
    if (unread.length >= MAX_WELCOME_CONVERSATIONS && !connection.capabilities.has('draft/chathistory'))
      connection.notice(`these were your newest ${unread.length} unread conversations; reconnect for any others`);
  }

  /** Writes the read markers of all the user's connections to this gateway, so that messages they received are not replayed. */
  private async flushReadMarkers(): Promise<void> {
    const marked = Array.from(this.connection.gateway.byPerson.get(this.connection.person) ?? [], (other) => {
      other.receipts.mark();
      return other.chat?.marked;
    });
    await this.connection.waitBriefly(Promise.all(marked));
  }

  /** Sends the messages that the client missed in a room, and then the live events that were held back meanwhile. */
  private async replay(room: string, read: number, held: readonly LoggedEvent[]): Promise<void> {
    const { connection } = this;
    const { session, cache, me } = connection;
    if (isGroup(room)) await connection.openChannel(room);
    const { events, more } = await readMissed(session, room, read, cache.lastChange(me, room));
    if (more) connection.notice(`you missed more in ${targetOf(room)}: run synod history to read the earlier messages`);
    // Stop the replay before this log position. The remaining messages are buffered in `held`, or will arrive as live events.
    const end = held[0]?.position ?? session.state.position + 1;
    const missed = events.filter((event) => event.position < end && !this.isHidden(event));
    for (const line of linesOfMissed(connection, room, missed)) connection.write(line);
    const messages = missed.filter((event) => event.type === 'message');
    // Send only one highlight notice per reason (mention, reply, keyword). One is enough for the client to flag the room.
    const latestByReason = new Map(messages.map((message) => [message.notifies, message]));
    for (const message of latestByReason.values()) this.highlight(message);
    for (const message of messages) this.onSent(message);
    const change = missed.findLast(isAboutMessage);
    if (change) this.onChangeSent(change);
    this.held.delete(room);
    for (const event of held) this.onEvent(event);
  }

  /**
   * Posts a command, and sends the resulting chat event as the reply to the IRC command.
   * @param kind the kind of event to wait for; `tags` matches any event that is sent as a TAGMSG
   */
  async postExpecting(command: Command, reply: Reply, kind: string = command.type) {
    const seen = Promise.withResolvers<void>();
    const expected = { kind, reply, onSeen: seen.resolve };
    this.expected.add(expected);
    const outcome = await this.connection.session.post(command);
    if (outcome.type === 'ack') await this.connection.waitBriefly(seen.promise);
    this.expected.delete(expected);
    return outcome;
  }

  onEvent(event: ClientEvent): void {
    const { connection } = this;
    if (this.isHidden(event)) return;
    if (!connection.isRegistered) {
      // A direct message cannot be sent before IRC registration completes. Remember its conversation, to replay it afterwards.
      if (event.type === 'message' && isConversation(event.room)) this.held.set(event.room, []);
      return;
    }
    // A client that is leaving gets no more messages. They are replayed when it reconnects.
    if (connection.isLeaving && (event.type === 'message' || event.type === 'ended')) return;
    switch (event.type) {
      case 'message':
      case 'room-event':
        if (this.tryFastPath(event)) return;
        if (this.held.has(event.room)) return void this.held.get(event.room)?.push(event);
        return event.type === 'message' ? this.onMessage(event) : this.onRoomEvent(event);
      case 'typing':
        if (isTwoPersonConversation(event.room) || connection.rooms.has(fold(event.room)))
          connection.write(lineOfTyping(event, connection));
        return;
      case 'answer':
        if (event.what === 'profiles') for (const row of event.rows) connection.presence.onProfile(row, event.outside);
        if (event.what === 'absent' || event.what === 'unreachable') connection.notice(...answerLines(event));
        return;
      case 'outage':
        void connection.presence.refreshMonitored();
        return connection.notice(outageText(event));
      case 'status':
        if (event.state !== (this.isAvailable ? 'no-majority' : 'online')) return;
        this.isAvailable = event.state === 'online';
        return connection.notice(this.isAvailable ? AVAILABLE_AGAIN : event.reason);
      case 'error':
        return connection.notice(event.message);
      case 'ended':
        return connection.end('your chat session has ended');
    }
  }

  /** Whether to hide an event because the user ignores its author. Joins and nick changes stay visible, to keep member lists right. */
  private isHidden(event: ClientEvent): boolean {
    const ignored = this.connection.chat?.settings.ignored;
    if (!ignored?.length) return false;
    const isWritten =
      event.type === 'message' ||
      event.type === 'typing' ||
      (event.type === 'room-event' && ['edit', 'reaction', 'tags'].includes(event.event));
    return isWritten && isIgnored(ignored, event);
  }

  /** Sends another user's message or join as cached lines that all clients share. @returns false if the event needs its own formatting */
  private tryFastPath(event: LoggedEvent): boolean {
    const { connection } = this;
    const { gateway, capabilities, output } = connection;
    const { room, author } = event;
    if (connection.isLeaving || this.held.size > 0 || room === '' || isConversation(room)) return false;
    if (author === undefined || author === connection.session.person) return false;
    if (event.type === 'message') {
      if (!isSameForAllClients(event, capabilities)) return false;
      const shared = gateway.sharedLines.of(event, connection, linesOfMessage);
      for (const line of shared.lines) output.send(line);
      this.onSent(shared.event);
      return true;
    }
    if (event.event !== 'join') return false;
    gateway.cache.onRoomEvent(event);
    const { lines } = gateway.sharedLines.of(event, connection, linesOfEvent);
    // During a mass reconnect, let joins stay buffered, so that many are sent in one write.
    for (const line of lines) output.send(line, gateway.limiter.isCrowded);
    connection.presence.onJoin(event);
    return true;
  }

  private onMessage(message: MessageEvent): void {
    const { connection } = this;
    const { room } = message;
    // The client's own message arrives here only if it was not posted with PRIVMSG, such as the message for an INVITE.
    if (message.session === connection.session.id) return this.echo(message, connection.unlabeled);
    if (isGroup(room)) void connection.openChannel(room);
    connection.write(...linesOfMessage(message, connection));
    this.highlight(message);
    this.onSent(message);
  }

  /** IRC clients highlight only lines that contain the user's nick. For a notifying message without it, sends a notice with the nick. */
  private highlight(message: MessageEvent): void {
    const { connection } = this;
    const { room, nick, text, notifies, everyone, mentions, groups = [], urgent, urgency } = message;
    // An urgent message that is still unacknowledged needs no highlight here, because a separate notice pages the user.
    const isPaged = urgent && (urgency?.state ?? 'waiting') === 'waiting';
    const isHighlighted = isPaged || mentions?.some(({ person }) => person === connection.person);
    const names = [...new Set(groups.map(({ from, to }) => text.slice(from, to)))].join(', ');
    const reasons = {
      mention: names && !isHighlighted ? `mentioned ${names}` : '',
      everyone: `mentioned @${everyone}`,
      reply: 'replied in a thread that you follow',
      keyword: 'used one of your keywords',
    };
    const reason = notifies && reasons[notifies];
    if (reason && !isTwoPersonConversation(room))
      connection.write({ command: 'NOTICE', params: [targetOf(room), `${connection.nick}: ${nick} ${reason}`] });
  }

  /**
   * Handles this client's own message once it is committed.
   * @param resends how often the message had to be resent
   */
  echo(message: MessageEvent, reply: Reply, resends = 0): void {
    const { connection } = this;
    if (isGroup(message.room)) void connection.openChannel(message.room);
    const lines = linesOfMessage(message, connection, { resends });
    if (connection.capabilities.has('echo-message')) reply.only(lines);
    // A direct message to oneself is also delivered as an incoming message.
    if (this.isToSelf(message)) connection.write(...lines);
    // A NOTICE does not show that the user has read the room, because clients send notices automatically.
    if (!message.notice) connection.receipts.onUserWrote(message.roomId ?? message.room, message.index);
    this.onSent(message);
  }

  private isToSelf({ room }: LoggedEvent): boolean {
    return isConversation(room) && fold(room.slice(1)) === fold(this.connection.nick);
  }

  private onSent(message: MessageEvent): void {
    const { recent, receipts, output, isLeaving } = this.connection;
    recent.add(message);
    // Do not mark the room as read while the connection is closing. Other users' messages are no longer delivered then, and they
    // must stay unread to be replayed when the client reconnects.
    if (this.setsOwnReadMarkers || isLeaving) return;
    const token = receipts.onSent();
    output.afterWritten(() => receipts.onWritten(message.roomId ?? message.room, message.index));
    if (token !== undefined) this.connection.ping(token);
  }

  /** Whether the client sends MARKREAD. If not, the gateway marks delivered messages as read, so that they are not replayed. */
  private get setsOwnReadMarkers(): boolean {
    return this.connection.capabilities.has('draft/read-marker');
  }

  /** Records that a reaction, edit or deletion was delivered, so that it is not replayed. Read markers cover only messages. */
  private onChangeSent(event: RoomEvent): void {
    const { cache, me, capabilities, output } = this.connection;
    if (capabilities.has('message-tags') || !tagsOf(event))
      output.afterWritten(() => cache.setLastChange(me, event.room, event.position));
  }

  private onRoomEvent(event: RoomEvent): void {
    const { connection } = this;
    const { presence } = connection;
    const { event: kind, nick, room, text } = event;
    const isAboutMe = subjectOf(event) === connection.person;
    connection.cache.onRoomEvent(event);
    if (room === '' && kind !== 'nick') return presence.onChange(event);
    // The channel of a group conversation is named after its other members, so a nick change renames it.
    if (kind === 'nick' && isGroup(room) && !isAboutMe)
      this.renameChannel(conversationName(nicksIn(room).map((one) => (one === text ? nick : one))), room, event.time);
    connection.recent.add(event);
    if (!this.repeats.isNew(event)) return;
    if (kind === 'join' && isAboutMe) return this.onOwnJoin(event);
    this.sendRoomEvent(event);
    if (isAboutMessage(event)) this.onChangeSent(event);
    if (kind === 'nick') presence.onNickChange(nick, { nick: text, author: event.author });
    if (kind === 'quit') presence.reportOffline(nick);
    if (kind === 'renamed') this.renameChannel(room, text, event.time);
    if (kind === 'room-deleted' || (isAboutMe && (kind === 'leave' || kind === 'kick'))) {
      connection.rooms.delete(fold(room));
      connection.autoJoined.delete(fold(room));
    }
  }

  /** Sends a room event. If this client's command caused the event, it is sent as the reply to that command. */
  private sendRoomEvent(event: RoomEvent): void {
    const { connection } = this;
    const lines = linesOfEvent(event, connection);
    const kind = tagsOf(event) ? 'tags' : event.event;
    const isFromClient = event.session === connection.session.id || (kind === 'nick' && event.room === '');
    const expected = isFromClient && [...this.expected].find((one) => one.kind === kind);
    if (!expected) return connection.write(...lines);
    this.expected.delete(expected);
    if (kind !== 'tags' || connection.capabilities.has('echo-message'))
      for (const line of lines) expected.reply.send(line);
    if (kind === 'tags' && this.isToSelf(event)) connection.write(...lines);
    expected.onSeen();
  }

  /** IRC has no widely supported command to rename a channel, so the client parts the old name and joins the new one. */
  private renameChannel(from: string, to: string, time: number): void {
    const { connection } = this;
    if (fold(from) === fold(to) || !connection.leaveRoom(from, `it is now called ${targetOf(to)}`)) return;
    void connection.openChannel(to, time);
  }

  /** Handles a join by this user, whether from this client or from another device. */
  private onOwnJoin({ room, roomId, index, time, session }: RoomEvent): void {
    const { connection } = this;
    if (!this.setsOwnReadMarkers && index > 0) connection.receipts.onJoined(roomId ?? room, index);
    if (connection.rooms.has(fold(room))) return;
    const isAwaited = connection.joining.has(fold(room));
    connection.enterRoom(room, time, isAwaited || session === connection.session.id);
    if (!isAwaited) void showRoom(connection, room);
  }
}
