/**
 * Tracks the user's rooms, and turns log events into client events, in order. On a join, the room's recent history is emitted
 * first. Until that history arrives, all later events are buffered, including those of other rooms.
 */

import type { Command } from '../../chat/api/commands';
import { isPostedMessage } from '../../chat/api/event-kinds';
import { fold, isConversation } from '../../chat/values/names';
import { nameIn } from '../../chat/values/room-address';
import { MAX_DELAYED_EVENTS, MAX_PAGE_MESSAGES } from '../../config/client-limits';
import { getOrInsert } from '../../lib/multimap';
import type { RoomState, WireEvent } from '../../protocol/wire/client';
import type { EffectQueue } from './effects';
import type { MessageEvent, RoomEvent } from './events';
import { eventOf, withLater } from './log-events';
import type { Queries } from './queries';

/** A synthetic join: this client opens a room of which the user is already a member, so the log has no join event for it. */
interface SyntheticJoin {
  readonly kind: 'entry';
  readonly room: string;
  readonly roomId: number;
  /** The position up to which the log had been read when the room was opened. */
  readonly position: number;
  readonly index: number;
}

/** An event that is held back while a joined room's history is fetched: the join itself, or any event after it. */
interface DelayedEvent {
  readonly event: WireEvent | SyntheticJoin;
  /** The ID of the history query for a join; undefined for other events. */
  queryId: number | undefined;
  /** The messages before a join; undefined until they have arrived. */
  earlier: readonly WireEvent[] | undefined;
  /** Later events that refer to the messages in `earlier`, such as edits and reactions. */
  later?: readonly WireEvent[];
}

export interface RoomsOptions {
  /** How many messages of history to show when a room is joined. */
  readonly history: number;
  /** Whether to show only rooms that this client has joined, instead of all that the person is in. */
  readonly onlyJoined?: boolean;
  /** Whether to emit IRC message tags, and to list edits and similar events as separate entries in history pages. */
  readonly tags?: boolean;
  /** Whether the client shares its connection with others. That connection detects a silent balancer, so no pings are needed. */
  readonly isOnSharedConnection?: boolean;
}

/** Clients on a shared connection receive the same log event objects, so each event is converted once and cached. */
const sharedEvents = new WeakMap<WireEvent, MessageEvent | RoomEvent | undefined>();

export class Rooms {
  /** The names of the rooms that the person is in, by ID. All numeric keys below are room IDs too. */
  private readonly joined = new Map<number, string>();
  /** The rooms that this client was told to join, with names normalized by `keyOf`. */
  private readonly requested = new Set<string>();
  /** The requested rooms that this client has joined so far. */
  private readonly entered = new Set<number>();
  /**
   * For rooms that this client has asked to join by a former name: their current names, keyed by the normalized former
   * name.
   */
  private readonly presentNames = new Map<string, string>();
  /** How many messages each room is known to have. */
  private readonly messages = new Map<number, number>();
  /** The position up to which the log has been read. */
  private position = 0;
  /** Rooms whose join was acknowledged but not yet read from the log, each with an upper bound on the join's log position. */
  private readonly joining = new Map<string, number>();
  /** Rooms that this client opened while the user was already a member. The log has no join event, so `enter` must emit one. */
  private entering: number[] = [];
  /** The index of the last message shown in each room, including rooms that were left. */
  private readonly shown = new Map<number, number>();
  /** Rooms to rejoin after the cluster was restored or recreated. The messages posted since then are shown on rejoining. */
  private readonly rejoining = new Set<string>();
  private isReplaced = false;
  /**
   * Rooms that the user was still in after a cluster restore. Tracked so that rejoining them does not emit a second join event.
   */
  private readonly rejoined = new Set<number>();
  /** The log's time of the last event shown, milliseconds since the epoch. */
  time = 0;
  /** The time of the last event shown before the cluster was restored or recreated; 0 if that never happened. */
  private seenTime = 0;
  /** Buffered events, in order. The first is a join that is waiting for its history, and it blocks the rest. */
  private delayed: DelayedEvent[] = [];

  constructor(
    private readonly options: RoomsOptions,
    private readonly queries: Queries,
    private readonly out: EffectQueue,
    private readonly identity: { readonly session: string; readonly nick: string; readonly person: number },
  ) {}

  /** The rooms that the person is in. */
  get names(): readonly string[] {
    return [...this.joined.values()];
  }

  /** How many joins have been acknowledged, but not yet emitted as events. */
  get pendingJoins(): number {
    return this.joining.size + this.entering.length;
  }

  /** Whether this is the name of a room that the user is not in. A former name counts as such. */
  isOutside(room: string): boolean {
    return room !== '' && !isConversation(room) && this.idOf(room) === undefined;
  }

  /** The ID of the user's room with this name. */
  idOf(room: string): number | undefined {
    return [...this.joined].find(([, name]) => keyOf(name) === keyOf(room))?.[0];
  }

  /**
   * Restores the names of the user's rooms from a saved session. They get negative placeholder IDs until the server's `welcome` arrives.
   */
  restore(rooms: readonly string[]): void {
    for (const [at, room] of rooms.entries()) this.joined.set(-1 - at, room);
  }

  /** Tracks `join` and `leave` commands when they are posted. */
  onCommand(command: Command): void {
    if (command.type === 'join') {
      this.presentNames.delete(keyOf(command.room));
      this.requested.add(keyOf(command.room));
    }
    if (command.type === 'leave')
      this.requested.delete(keyOf(nameIn(command.room, this.joined.get(Number(command.room)))));
  }

  /** Takes the user's list of rooms from the server's `welcome`. `position` is where this client starts reading the log. */
  onWelcome(rooms: readonly RoomState[], position: number, time: number): void {
    this.position = Math.max(this.position, position);
    this.time = Math.max(this.time, time);
    this.joined.clear();
    for (const { id, name, messages } of rooms) {
      if (isConversation(name)) continue;
      this.joined.set(id, name);
      this.messages.set(id, Math.max(messages, this.messages.get(id) ?? 0));
    }
    if (!this.isReplaced) return;
    this.isReplaced = false;
    this.entering = [...this.rejoining].flatMap((room) => this.idOf(room) ?? []);
    for (const room of this.entering) this.rejoined.add(room);
    this.enter();
  }

  /**
   * Records that a room was requested by a former name, and now has another. Called before that join is acknowledged.
   */
  onFormerName(former: string, name: string): void {
    this.presentNames.set(keyOf(former), name);
    if (this.requested.delete(keyOf(former))) this.requested.add(keyOf(name));
  }

  /** Records that the joins of these rooms were committed, at or before this log position. */
  onJoined(rooms: readonly string[], position: number): void {
    for (const requested of rooms) {
      const room = this.idOf(this.presentNames.get(keyOf(requested)) ?? requested);
      if (room === undefined) this.joining.set(requested, position);
      else if (!this.rejoined.delete(room)) this.entering.push(room);
    }
  }

  /** Emits join events for opened rooms that the user was already in. Call it after catching up, as it needs current indexes. */
  enter(): void {
    for (const roomId of this.entering.splice(0)) this.enterAfter(roomId, this.messages.get(roomId) ?? 0);
  }

  /** Emits a room's recent history, which ends with the message at `index`, and then a join event. */
  private enterAfter(roomId: number, index: number): void {
    const room = this.joined.get(roomId);
    if (room === undefined || (!this.requested.has(keyOf(room)) && this.options.onlyJoined)) return;
    this.entered.add(roomId);
    const event = { kind: 'entry', room, roomId, position: this.position, index } as const;
    this.showInOrder(event, this.historyToFetch(event));
  }

  /** Handles the next event of the log. `isOwn` says whether the event is about this session's user. */
  onEvent(event: WireEvent, isOwn: boolean): void {
    const { kind, room, roomId = 0, position, index } = event;
    // If this session's own post arrives during catch-up, enter its room now. Otherwise the post would not be shown.
    const isAwaited = this.options.onlyJoined && this.entering.includes(roomId);
    if (isAwaited && event.session === this.identity.session && isPostedMessage(event)) {
      this.entering = this.entering.filter((id) => id !== roomId);
      this.enterAfter(roomId, index - 1);
    }
    this.position = position;
    if (isOwn) for (const [requested, through] of this.joining) if (through <= position) this.joining.delete(requested);
    if (isConversation(room)) return this.showInOrder(event, 0);
    this.messages.set(roomId, index);
    const isJoin = isOwn && kind === 'join';
    if (isJoin) this.joined.set(roomId, room);
    // Also accept any join by this session, because renaming another room may have removed the name from `requested`
    // while the join was in flight.
    if (isJoin && (this.requested.has(keyOf(room)) || event.session === this.identity.session))
      this.entered.add(roomId);
    if (this.entered.has(roomId) || !this.options.onlyJoined) {
      this.showInOrder(event, isJoin ? this.historyToFetch(event) : 0);
    }
    if (kind === 'renamed') this.joined.set(roomId, event.text);
    if (kind === 'renamed' && this.requested.delete(keyOf(room))) this.requested.add(keyOf(event.text));
    if ((isOwn && (kind === 'leave' || kind === 'quit' || kind === 'kick')) || kind === 'room-deleted') {
      this.joined.delete(roomId);
      if (this.entered.delete(roomId)) this.rejoining.delete(room);
    }
  }

  /** Emits an event, or buffers it behind earlier ones. `wanted` is how many messages of history to fetch and emit before the event. */
  private showInOrder(event: WireEvent | SyntheticJoin, wanted: number): void {
    if (wanted === 0 && this.delayed.length === 0) return this.show(event);
    const delayed: DelayedEvent = { event, queryId: undefined, earlier: [] };
    if (wanted > 0) {
      const page = { room: event.roomId ?? event.room, before: event.index + 1, limit: wanted };
      delayed.queryId = this.queries.queryHistory(page, (messages, later) =>
        this.onHistory(Object.assign(delayed, { later }), messages),
      );
      if (delayed.queryId !== undefined) delayed.earlier = undefined;
      else if (this.delayed.length === 0) return this.show(event);
    }
    this.delayed.push(delayed);
    if (this.delayed.length > MAX_DELAYED_EVENTS) this.skipFirstHistory();
  }

  /**
   * Returns the rooms to rejoin after the session has ended: those whose join was acknowledged but not yet shown. A rollback of
   * the log may have undone such a join, which the client cannot detect if it had not read that part. An anonymous user rejoins
   * all rooms, because the servers forget anonymous users who stay away.
   */
  takeLost(isAnonymous = false): readonly string[] {
    const entering = this.entering.flatMap((id) => this.joined.get(id) ?? []);
    const rooms = [...this.joining.keys(), ...entering, ...(isAnonymous ? this.names : [])];
    this.joining.clear();
    this.entering = [];
    return rooms;
  }

  /** Resets the state after the log was replaced. Messages posted since then are shown on rejoining. @returns the rooms to rejoin */
  restart(): readonly string[] {
    for (const room of [...this.names, ...this.joining.keys()]) this.rejoining.add(room);
    this.isReplaced = true;
    this.joined.clear();
    this.entered.clear();
    this.joining.clear();
    this.entering = [];
    while (this.delayed.length > 0) this.skipFirstHistory();
    this.messages.clear();
    this.shown.clear();
    this.position = 0;
    this.seenTime = this.time;
    return [...this.rejoining];
  }

  private onHistory(join: DelayedEvent, messages: readonly WireEvent[]): void {
    join.earlier = messages;
    while (this.delayed[0]?.earlier) this.showDelayed(this.delayed.shift() as DelayedEvent);
  }

  /** Gives up on the history for the first buffered join, and emits the join without it. */
  private skipFirstHistory(): void {
    const [first] = this.delayed;
    if (first?.queryId === undefined) return;
    this.queries.forget(first.queryId);
    this.onHistory(first, []);
  }

  private historyToFetch({ kind, room, roomId = 0, index }: WireEvent | SyntheticJoin): number {
    const unseen = Math.max(0, index - (this.shown.get(roomId) ?? 0));
    const max = this.rejoining.has(room) ? MAX_PAGE_MESSAGES : this.options.history;
    // A room that is rejoined after a cluster restore gets a full page of history. That applies until the user's join has
    // been read from the log, so a synthetic join does not clear the entry in `rejoining`.
    if (kind === 'join') this.rejoining.delete(room);
    return Math.min(unseen, max);
  }

  private showDelayed({ event, earlier, later = [] }: DelayedEvent): void {
    for (const message of earlier ?? []) {
      const isNew = message.position <= event.position && message.index > (this.shown.get(event.roomId ?? 0) ?? 0);
      const isWanted = message.time > this.seenTime || message.index > event.index - this.options.history;
      if (isNew && isWanted && isPostedMessage(message)) this.show(message, later);
    }
    this.show(event);
  }

  private showSyntheticJoin({ room, roomId, position, index }: SyntheticJoin): void {
    const { session, nick, person: author } = this.identity;
    const entered = { event: 'join', author, text: '', time: this.time, session, again: true } as const;
    const [former] = [...this.presentNames].find(([, name]) => name === room) ?? [];
    if (former) this.presentNames.delete(former);
    this.out.emit({ type: 'room-event', position, room, roomId, nick, index, ...entered, ...(former && { former }) });
  }

  /**
   * Converts a log event to a client event, and emits it.
   * @param later is given only if the event is a message from a page of history. It lists the edits, reactions and other
   * later events for that page, and those that refer to this message are applied to it
   */
  private show(event: WireEvent | SyntheticJoin, later?: readonly WireEvent[]): void {
    if (event.kind === 'entry') return this.showSyntheticJoin(event);
    const shown = this.options.isOnSharedConnection ? getOrInsert(sharedEvents, event, eventOf) : eventOf(event);
    if (!shown || (event.kind === 'tags' && !this.options.tags)) return;
    // Record how far the room was shown only for a message or a join, which prove that the earlier messages were shown too. Other events do
    // not prove that: for a room that the user has since left, a replay can contain such events but omits the messages.
    const isProof = shown.type === 'message' || event.kind === 'join';
    // Direct conversations are not tracked, because strangers could start any number of them and grow this map without bound.
    if (isProof && !isConversation(event.room)) this.shown.set(event.roomId ?? 0, event.index);
    this.time = Math.max(this.time, event.time);
    this.out.emit(later && shown.type === 'message' ? { ...withLater(shown, later), earlier: true } : shown);
  }
}

/** Normalizes a room name for comparison: case-folded and without the leading `#`. */
function keyOf(room: string): string {
  return fold(room.replace(/^#/, ''));
}
