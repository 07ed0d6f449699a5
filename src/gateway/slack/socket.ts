/**
 * One connection of Slack's Socket Mode (ADR 59). A bot's progress is stored in a consumer, a named cursor in the event log. The connection
 * sends the events after that cursor, and advances it as the bot acknowledges them.
 *
 * A bot may have several connections, at different gateways, but only one sends events. A connection takes that role by adding a "marker",
 * a second consumer with a unique name, to the bot's list of consumers. The connection with the latest marker sends, and the others wait.
 */

import { MAX_CONSUMERS } from '../../chat/state/people';
import { type ClientEvent, isOtherLog } from '../../client/session/events';
import { setBounded } from '../../lib/bounded-map';
import { hexOf } from '../../lib/format';
import { fail } from '../http/error';
import { orThrow, statusOf } from '../http/responses';
import type { WebSocket } from '../net/websockets';
import { envelopeOf, type LoggedEvent, slackEventsOf } from './events';
import { CONSUMER, envelopeId, positionOfEnvelope, type RoomRow, userId } from './ids';
import type { Lookup } from './lookup';
import { userObject } from './objects';

/** The interval of pings, and the least time that a bot gets to acknowledge an event. Slack allows the same. */
export const PING_MS = 3000;
/** A connection is closed after this many pings without a pong or an acknowledgement. */
export const SILENT_PINGS = 20;
/** A standby connection takes over sending if an event is pending and the bot's cursor has not advanced for this many pings. */
export const STALLED_PINGS = 5;
/** Reading from the cluster pauses while this many events wait to be sent. */
const MAX_QUEUED = 64;
/** After sending this many characters, the gateway waits until the bot has read them. */
const WINDOW_CHARS = 64 * 1024;
const WINDOW_PING = 'read';
/** The delay before a lookup for an event is repeated. */
const RETRY_MS = 50;
/** While a bot has this many API calls in progress, each event is delayed. Otherwise it could start on its whole backlog at once. */
const BUSY_CALLS = 32;
export const BUSY_PAUSE_MS = 500;
/** A bot gets a person's details before their first event. A connection remembers this for this many people, and repeats it for others. */
const MAX_INTRODUCED = 1000;
const MARKER = `${CONSUMER}-socket.`;
/** Captures the ID in an acknowledgement. It is not parsed as JSON, because a bot could then use CPU time that no budget covers. */
const ENVELOPE_ID = /"envelope_id"\s*:\s*"?(\d+)/;
/** A connection that cannot be served stays open for this long, because some clients reconnect without a pause. */
export const REFUSAL_MS = 900;

/** Checks that the bot may add the two consumers that a connection needs (see the head of this file). @throws HttpError */
export async function checkConsumers(lookup: Lookup): Promise<void> {
  const others = (await lookup.rows('consumers'))?.filter(({ name }) => name !== CONSUMER && !name.startsWith(MARKER));
  if (others && others.length + 2 > MAX_CONSUMERS)
    fail('too_many_consumers', `Socket Mode needs two of the bot's ${MAX_CONSUMERS} consumers; remove others`);
}

export class SlackSocket {
  private readonly marker: string;
  private readonly queue: LoggedEvent[] = [];
  /** The people whom this connection has announced to the bot: their nicks, by user ID. */
  private readonly introduced = new Map<number, string>();
  private arrived = Promise.withResolvers<void>();
  private drained = Promise.withResolvers<void>();
  /** The log position up to which events have been sent, now and at the time of the last ping. */
  private sent = 0;
  private positionAtLastPing = 0;
  /** The position up to which the bot has received events, and the last known position of the consumer. */
  private received = 0;
  private saved = 0;
  private unreadChars = 0;
  private wasRead = Promise.withResolvers<void>();
  private isSaving = false;
  private pings = 0;
  /** The number of pings that had been sent when the bot last acknowledged an event, and when it last responded in any way. */
  private lastAckPing = -1;
  private lastHeardPing = 0;

  constructor(
    private readonly socket: WebSocket,
    private readonly lookup: Lookup,
    private readonly caller = lookup.caller,
  ) {
    this.marker = MARKER + hexOf(caller.connection.machine.randomBytes(8));
  }

  /** Runs until the socket is closed. @throws HttpError if the ticket was used before, or the bot loses access */
  async run(ticketId: string): Promise<void> {
    const { socket, caller } = this;
    socket.on('message', (data) => this.onAck(Number(ENVELOPE_ID.exec(String(data))?.[1])));
    socket.on('pong', (data) => this.onPong(String(data)));
    socket.on('close', () => this.arrived.resolve()).on('close', () => this.wasRead.resolve());
    // The ticket is the idempotency key, so the servers refuse its second use.
    const add = { type: 'add-consumer', name: CONSUMER } as const;
    orThrow(await caller.post(add, caller.hashOf('ticket', ticketId), () => caller.hashOf(this.marker)));
    if (!this.isOpen) return;
    await this.takeOver();
    const reader = caller.openSession({
      after: (await this.consumers()).position,
      onEvent: (event) => this.onEvent(event),
      ready: () => (this.queue.length >= MAX_QUEUED && this.isOpen ? this.drained.promise : undefined),
    });
    const stopPings = caller.connection.machine.timers.every(PING_MS, () => this.ping());
    try {
      await this.send({ type: 'hello', connection_info: { app_id: userId(this.lookup.self, 'A') } });
      while (this.isOpen) {
        this.arrived = Promise.withResolvers<void>();
        await (this.queue.length > 0 ? this.sendQueued() : this.arrived.promise);
      }
    } finally {
      stopPings();
      this.drained.resolve();
      void reader.close();
      // Save twice, because the first attempt fails if an earlier save is still in flight.
      await this.save().then(() => this.save());
      await caller.session.post({ type: 'remove-consumer', name: this.marker });
    }
  }

  private get isOpen(): boolean {
    return this.socket.readyState === this.socket.OPEN;
  }

  private onEvent(event: ClientEvent): void {
    if (event.type === 'ended' || (event.type === 'error' && isOtherLog(event.code))) {
      // The log may have been replaced, which makes the positions meaningless, so never save one again.
      this.saved = Infinity;
      if (event.type === 'ended') void this.lookup.pause(REFUSAL_MS).then(() => this.socket.close());
      else this.socket.close();
    }
    const isLogged = event.type === 'message' || (event.type === 'room-event' && event.room !== '' && !event.again);
    if (!isLogged || !this.isOpen) return;
    this.queue.push(event);
    this.arrived.resolve();
  }

  private async sendQueued(): Promise<void> {
    const events = this.queue.splice(0, MAX_QUEUED);
    if (this.queue.length < MAX_QUEUED) {
      this.drained.resolve();
      this.drained = Promise.withResolvers<void>();
    }
    const last = events.at(-1) as LoggedEvent;
    // Lookups use another session, whose server may lag. Wait until that server has applied the last event, so that `waitForTurn`
    // sees every connection that had taken over sending by then.
    await this.roomOf(last);
    const position = await this.waitForTurn(last.position);
    const rooms = new Map<number | undefined, RoomRow | undefined>();
    for (const event of events.filter((one) => one.position > position)) {
      if (!rooms.has(event.roomId) || event.type === 'room-event') rooms.set(event.roomId, await this.roomOf(event));
      const room = rooms.get(event.roomId);
      const all = room ? await this.retry(() => this.translate(event, room)) : [];
      if (all.length > 0 && this.caller.requestCount >= BUSY_CALLS) await this.lookup.pause(BUSY_PAUSE_MS);
      if (!this.isOpen) return;
      this.sent = event.position;
      const idOf = (at: number) => envelopeId(event.position, all.length - 1 - at);
      await this.send(...all.map((one, at) => envelopeOf(idOf(at), one, event.time, this.lookup.self)));
    }
  }

  /**
   * Converts an event. A person's first event is preceded by a `user_change` with their details, because some bots list the users only
   * at startup. `team_join` is not used for this, because bots answer it with a greeting.
   */
  private async translate(event: LoggedEvent, room: RoomRow): Promise<readonly object[]> {
    const all = await slackEventsOf(event, room, this.lookup);
    const { author: person = 0, nick } = event;
    if (all.length === 0 || this.introduced.get(person) === nick) return all;
    const users = (await this.lookup.rows('users', { person })) ?? [];
    setBounded(this.introduced, person, nick, MAX_INTRODUCED);
    return [...users.map((one) => ({ type: 'user_change', user: userObject(one) })), ...all];
  }

  /**
   * Looks up the room of an event. The server that answers may lag behind the one that sent the event, so this retries until it catches up.
   * @returns undefined if the bot is no longer in the event's room
   */
  private async roomOf(event: LoggedEvent): Promise<RoomRow | undefined> {
    const which = { room: event.roomId ?? event.room, position: event.position };
    return (await this.retry(() => this.lookup.rows('own-rooms', which)))[0];
  }

  /** Repeats a lookup while it has no result, or while the bot's calls use up the session's limit of queries. */
  private async retry<Result>(find: () => Promise<Result | undefined>): Promise<Result> {
    for (; ; await this.lookup.pause(RETRY_MS)) {
      const found = await find().catch((error) => (statusOf(error.code) === 429 ? undefined : Promise.reject(error)));
      if (found) return found;
      if (!this.isOpen) fail('ended', 'the connection is closed');
    }
  }

  /** Sends messages, and resolves when more may be sent. A backlog is sent in portions: Bolt for Python acts only when its input pauses. */
  private async send(...messages: readonly object[]): Promise<void> {
    const texts = messages.map((one) => JSON.stringify(one));
    await Promise.all(texts.map((text) => new Promise((resolve) => this.socket.send(text, resolve))));
    this.unreadChars += texts.join('').length;
    if (this.unreadChars < WINDOW_CHARS || !this.isOpen) return;
    this.unreadChars = 0;
    this.wasRead = Promise.withResolvers<void>();
    this.socket.ping(WINDOW_PING);
    await this.wasRead.promise;
    // Give the API calls that this portion causes time to arrive, so that `BUSY_CALLS` can slow down the next portion.
    if (this.queue.length > 0) await this.lookup.pause(BUSY_PAUSE_MS);
  }

  // ---- Several connections ------------------------------------------------------------------------------------------

  private async consumers() {
    const rows = await this.retry(() => this.lookup.rows('consumers'));
    const { position } = rows.find(({ name }) => name === CONSUMER) ?? fail('ended', 'the consumer was removed');
    this.saved = Math.max(this.saved, position);
    return { position, markers: rows.map(({ name }) => name).filter((name) => name.startsWith(MARKER)) };
  }

  private async takeOver(): Promise<void> {
    for (const name of (await this.consumers()).markers)
      void this.caller.session.post({ type: 'remove-consumer', name });
    orThrow(await this.caller.session.post({ type: 'add-consumer', name: this.marker }));
  }

  /**
   * Waits until this connection is the bot's sending one, or another connection has delivered all events up to position `through`.
   * @returns the log position up to which the bot has received events
   */
  private async waitForTurn(through: number): Promise<number> {
    for (let before = '', lastProgressPing = 0; ; await this.lookup.pause()) {
      const { position, markers } = await this.consumers();
      if (markers.at(-1) === this.marker || position >= through || !this.isOpen) return position;
      if (`${position} ${markers}` !== before) {
        before = `${position} ${markers}`;
        lastProgressPing = this.pings;
      }
      const isVacant = markers.length === 0 || this.pings - lastProgressPing >= STALLED_PINGS;
      if (isVacant && this.pings - this.lastHeardPing <= 1) await this.takeOver();
    }
  }

  // ---- Acknowledgements ---------------------------------------------------------------------------------------------

  /** Bots start on events in order, so an acknowledgement also covers all earlier events. Bots need not acknowledge those they ignore. */
  private onAck(id: number): void {
    this.lastHeardPing = this.lastAckPing = this.pings;
    void this.onReceived(positionOfEnvelope(id));
  }

  /**
   * Pings the bot. The ping's payload is the log position that had been sent one interval ago. The pong echoes it, and so confirms events
   * that the bot never acknowledged. While acknowledgements are still arriving, the payload is 0 instead, because Bolt for Python answers
   * pings before it handles its queued events.
   */
  private ping(): void {
    this.caller.touch();
    if (this.pings - this.lastHeardPing >= SILENT_PINGS) return this.socket.terminate();
    this.socket.ping(String(this.lastAckPing === this.pings ? 0 : this.positionAtLastPing));
    this.positionAtLastPing = this.sent;
    this.pings += 1;
  }

  private onPong(data: string): void {
    this.lastHeardPing = this.pings;
    if (data === WINDOW_PING) this.wasRead.resolve();
    else void this.onReceived(Number(data));
  }

  /** Records that the bot has received events up to `position`. Saves are spaced out, because they count against its rate limit. */
  private async onReceived(position: number): Promise<void> {
    if (Number.isInteger(position) && position <= this.sent) this.received = Math.max(this.received, position);
    if (this.isSaving) return;
    this.isSaving = true;
    for (; this.saved < this.received && this.isOpen; await this.lookup.pause()) await this.save();
    this.isSaving = false;
  }

  /** Saves the bot's position in its consumer. The stored value is queried only if saving fails, as a busy bot has few queries to spare. */
  private async save(): Promise<void> {
    const { session } = this.caller;
    const from = this.saved;
    const to = this.received;
    if (to <= from) return;
    const { type } = await session.post({ type: 'advance', consumer: CONSUMER, from, to, answers: [] });
    const stored = type === 'ack' ? to : (await session.query('consumers', { name: CONSUMER }))?.[0]?.position;
    this.saved = Math.max(this.saved, stored ?? 0);
  }
}
