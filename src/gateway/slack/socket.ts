/**
 * One Socket Mode connection (ADR 59). It sends the events after the bot's consumer, and advances the consumer past those that the
 * bot has received. Of several connections only one sends: the one that last added a marker to the bot's list of consumers.
 */

import { MAX_CONSUMERS } from '../../chat/state/people';
import { type ClientEvent, isOtherLog } from '../../client/session/events';
import { setBounded } from '../../lib/bounded-map';
import { deferred } from '../../lib/deferred';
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
/** A waiting connection takes over when the consumer stays behind an event for this many pings. */
export const STALLED_PINGS = 5;
/** Reading from the cluster pauses while this many events wait to be sent. */
const MAX_QUEUED = 64;
/** After sending this many characters, the gateway waits until the bot has read them. */
const WINDOW_CHARS = 64 * 1024;
const WINDOW_PING = 'read';
/** The delay before a lookup for an event is repeated. */
const RETRY_MS = 50;
/** While a bot has this many calls in progress, each event is delayed. An asynchronous bot would start on its whole backlog at once. */
const BUSY_CALLS = 32;
export const BUSY_PAUSE_MS = 500;
/** A connection remembers this many people, and introduces others again. */
const MAX_INTRODUCED = 1000;
const MARKER = `${CONSUMER}-socket.`;
/** Captures the ID in an acknowledgement. Parsing it as JSON would let a bot spend the gateway's time without a budget. */
const ENVELOPE_ID = /"envelope_id"\s*:\s*"?(\d+)/;
/** A connection that cannot be served stays open for this long, because some clients reconnect without a pause. */
export const REFUSAL_MS = 900;

/** @throws HttpError unless the bot may add the consumer and the marker of a connection */
export async function checkConsumers(lookup: Lookup): Promise<void> {
  const others = (await lookup.rows('consumers'))?.filter(({ name }) => name !== CONSUMER && !name.startsWith(MARKER));
  if (others && others.length + 2 > MAX_CONSUMERS)
    fail('too_many_consumers', `Socket Mode needs two of the bot's ${MAX_CONSUMERS} consumers; remove others`);
}

export class SlackSocket {
  private readonly marker: string;
  private readonly queue: LoggedEvent[] = [];
  /** The usernames of the people whom this connection has sent to the bot. */
  private readonly introduced = new Map<number, string>();
  private arrived = deferred();
  private drained = deferred();
  /** The position up to which events were sent, now and at the last ping. */
  private sent = 0;
  private positionAtLastPing = 0;
  /** The position up to which the bot has received events, and the last known position of the consumer. */
  private received = 0;
  private saved = 0;
  private unreadChars = 0;
  private wasRead = deferred();
  private isSaving = false;
  private pings = 0;
  /** The value of `pings` at the last acknowledgement, and at the last sign of life. */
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
        this.arrived = deferred();
        await (this.queue.length > 0 ? this.sendQueued() : this.arrived.promise);
      }
    } finally {
      stopPings();
      this.drained.resolve();
      void reader.close();
      // The first attempt conflicts with a save that is still in flight.
      await this.save().then(() => this.save());
      await caller.session.post({ type: 'remove-consumer', name: this.marker });
    }
  }

  private get isOpen(): boolean {
    return this.socket.readyState === this.socket.OPEN;
  }

  private onEvent(event: ClientEvent): void {
    if (event.type === 'ended' || (event.type === 'error' && isOtherLog(event.code))) {
      // Positions may have lost their meaning, so none is saved any more.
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
      this.drained = deferred();
    }
    const last = events.at(-1) as LoggedEvent;
    // Lookups use the session of the bot's calls. Once its server knows the last event, it also knows any earlier marker.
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

  /** Some bots list the users only once, so a person precedes their first event. It is no `team_join`, which bots answer with a greeting. */
  private async translate(event: LoggedEvent, room: RoomRow): Promise<readonly object[]> {
    const all = await slackEventsOf(event, room, this.lookup);
    const { author: person = 0, nick } = event;
    if (all.length === 0 || this.introduced.get(person) === nick) return all;
    const users = (await this.lookup.rows('users', { person })) ?? [];
    setBounded(this.introduced, person, nick, MAX_INTRODUCED);
    return [...users.map((one) => ({ type: 'user_change', user: userObject(one) })), ...all];
  }

  /**
   * The event may come from a server that is ahead of the one for lookups. The query fails until that has caught up, and is retried.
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

  /** Resolves when more may be sent. A backlog goes in portions, because Bolt for Python reads until a pause before it acts. */
  private async send(...messages: readonly object[]): Promise<void> {
    const texts = messages.map((one) => JSON.stringify(one));
    await Promise.all(texts.map((text) => new Promise((resolve) => this.socket.send(text, resolve))));
    this.unreadChars += texts.join('').length;
    if (this.unreadChars < WINDOW_CHARS || !this.isOpen) return;
    [this.unreadChars, this.wasRead] = [0, deferred()];
    this.socket.ping(WINDOW_PING);
    await this.wasRead.promise;
    // The calls that this portion causes have to arrive before they can delay the next one.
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

  /** Waits until this connection may send, or another has delivered the events up to `through`. @returns the consumer's position */
  private async waitForTurn(through: number): Promise<number> {
    for (let [before, lastProgressPing] = ['', 0]; ; await this.lookup.pause()) {
      const { position, markers } = await this.consumers();
      if (markers.at(-1) === this.marker || position >= through || !this.isOpen) return position;
      if (`${position} ${markers}` !== before) [before, lastProgressPing] = [`${position} ${markers}`, this.pings];
      const isVacant = markers.length === 0 || this.pings - lastProgressPing >= STALLED_PINGS;
      if (isVacant && this.pings - this.lastHeardPing <= 1) await this.takeOver();
    }
  }

  // ---- Acknowledgements ---------------------------------------------------------------------------------------------

  /** Bots start on events in order, so an acknowledgement also covers the earlier ones, which no listener may have wanted. */
  private onAck(id: number): void {
    this.lastHeardPing = this.lastAckPing = this.pings;
    void this.onReceived(positionOfEnvelope(id));
  }

  /**
   * A ping carries the position that was sent one interval ago, and its pong confirms events that were never acknowledged. Bolt
   * for Python answers pings ahead of its queue of events, so a ping confirms nothing while acknowledgements still arrive.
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

  /** Saves the position at once, and further ones a few times a second, because each counts against the bot's rate limit. */
  private async onReceived(position: number): Promise<void> {
    if (Number.isInteger(position) && position <= this.sent) this.received = Math.max(this.received, position);
    if (this.isSaving) return;
    this.isSaving = true;
    for (; this.saved < this.received && this.isOpen; await this.lookup.pause()) await this.save();
    this.isSaving = false;
  }

  /** Queries the consumer only after a conflict, because a busy bot's calls can use up the session's limit of queries. */
  private async save(): Promise<void> {
    const [{ session }, from, to] = [this.caller, this.saved, this.received];
    if (to <= from) return;
    const { type } = await session.post({ type: 'advance', consumer: CONSUMER, from, to, answers: [] });
    const stored = type === 'ack' ? to : (await session.query('consumers', { name: CONSUMER }))?.[0]?.position;
    this.saved = Math.max(this.saved, stored ?? 0);
  }
}
