/**
 * The rooms of a person. Turns the events of the log into events for the client, in order. A joined room shows its last lines
 * first. Until the server has sent them, all events after the join wait, also those of other rooms.
 */

import type { Command } from '../../chat/commands';
import type { MessageKind } from '../../chat/features/messages';
import { amended, decodeDetails, type EventKind, isPostedMessage, ALL_MESSAGE_KINDS } from '../../chat/kinds';
import { fold, isConversation } from '../../chat/names';
import type { RoomState, WireEvent } from '../../protocol/wire/client';
import type { MessageEvent, RoomEvent } from './events';
import { MAX_DELAYED_EVENTS, MAX_PAGE_MESSAGES } from './limits';
import type { AskHistory } from './queries';

/** The client enters a room in which the person is already. No event of the log says so. */
interface Entry {
  readonly kind: 'entry';
  readonly room: string;
  /** How far the log was read then. */
  readonly position: number;
  readonly index: number;
}

/** An event that waits for its turn. */
interface DelayedEvent {
  readonly event: WireEvent | Entry;
  /** The id of the question for the lines before a join; undefined for other events. */
  question: number | undefined;
  /** The lines before a join; undefined until they have come. */
  earlier: readonly WireEvent[] | undefined;
  /** The events that have one of those lines as their target. */
  later?: readonly WireEvent[];
}

export interface RoomsOptions {
  /** How many earlier lines to show when a room is joined. */
  readonly history: number;
  /** Whether to show only rooms that this client has joined, instead of all that the person is in. */
  readonly onlyJoined?: boolean;
  /** Whether to show tags of IRC clients, and in pages also the events that are folded into their target. */
  readonly tags?: boolean;
  /** Whether it shares its connection with others. That notices a silent balancer, so the session can rest. */
  readonly isOnSharedLink?: boolean;
}

/** The clients on a shared link get the same events of the log, and so can share what they make of them. */
const sharedEvents = new WeakMap<WireEvent, MessageEvent | RoomEvent | undefined>();

function sharedEventOf(event: WireEvent): MessageEvent | RoomEvent | undefined {
  const known = sharedEvents.get(event);
  if (known) return known;
  const made = eventOf(event);
  sharedEvents.set(event, made);
  return made;
}

export class Rooms {
  /** The rooms that the person is in. */
  private readonly joined = new Set<string>();
  /** The rooms that this client was told to join, by key, and those of them that it is in. */
  private readonly asked = new Set<string>();
  private readonly entered = new Set<string>();
  /** How many lines each room has, as far as is known. */
  private readonly messages = new Map<string, number>();
  /** How far the log was read. */
  private position = 0;
  /** Rooms whose join was acknowledged but not read from the log yet. The position is that of the join or a later one. */
  private readonly joining = new Map<string, number>();
  /** Rooms to enter in which the person was before. */
  private entering: string[] = [];
  /** The index of the last line shown in each room, including rooms that were left. */
  private readonly shown = new Map<string, number>();
  /** Rooms that have to be joined again, because the log was replaced. Every line since then is shown. */
  private readonly rejoining = new Set<string>();
  private isReplaced = false;
  /** Those of them in which the person still was. They were entered before the join is acknowledged. */
  private readonly rejoined = new Set<string>();
  /** The log's time of the last event shown, milliseconds since the epoch. */
  private lastTime = 0;
  /** `lastTime` when the log was replaced: later lines have not been shown. 0 if it was not replaced. */
  private seenTime = 0;
  /** The first event waits for the lines before its join, the others wait for the first. */
  private delayed: DelayedEvent[] = [];

  /** @param forget drops a question whose answer is no longer needed */
  constructor(
    private readonly options: RoomsOptions,
    private readonly askHistory: AskHistory,
    private readonly forget: (question: number) => void,
    private readonly emit: (event: MessageEvent | RoomEvent) => void,
    private readonly me: () => { readonly session: string; readonly nick: string },
  ) {}

  /** The log's time of the last event shown, milliseconds since the epoch. */
  get time(): number {
    return this.lastTime;
  }

  /** The rooms that the person is in. */
  get names(): readonly string[] {
    return [...this.joined];
  }

  /** Notes the rooms that an earlier process was in. */
  restore(rooms: readonly string[]): void {
    for (const room of rooms) this.joined.add(room);
  }

  /** The client was told to join or leave a room. */
  onCommand(command: Command): void {
    if (command.type === 'join') this.asked.add(keyOf(command.room));
    if (command.type === 'leave') this.asked.delete(keyOf(command.room));
  }

  /** The server says in which rooms the person is. @param position from which on this client reads the log */
  onWelcome(rooms: readonly RoomState[], position: number, time: number): void {
    this.position = Math.max(this.position, position);
    this.lastTime = Math.max(this.lastTime, time);
    this.joined.clear();
    for (const { name, messages } of rooms) {
      if (isConversation(name)) continue;
      this.joined.add(name);
      this.messages.set(name, Math.max(messages, this.messages.get(name) ?? 0));
    }
    if (!this.isReplaced) return;
    this.isReplaced = false;
    this.entering = [...this.rejoining].filter((room) => this.joined.has(room));
    for (const room of this.entering) this.rejoined.add(room);
    this.enter();
  }

  /** Notes that these joins are in the log, at or before this position. */
  onJoined(rooms: readonly string[], position: number): void {
    for (const asked of rooms) {
      const room = [...this.joined].find((name) => keyOf(name) === keyOf(asked));
      if (room === undefined) this.joining.set(asked, position);
      else if (!this.rejoined.delete(room)) this.entering.push(room);
    }
  }

  /** Enters rooms in which the person was before. To be called when all of the log was read, so that the last lines are known. */
  enter(): void {
    for (const room of this.entering.splice(0)) {
      if (!this.asked.has(keyOf(room)) && this.options.onlyJoined) continue;
      this.entered.add(room);
      const event = { kind: 'entry', room, position: this.position, index: this.messages.get(room) ?? 0 } as const;
      this.takeTurn(event, this.countWantedBefore(event));
    }
  }

  /** @param event the next event of the log @param isOwn whether it is about this person */
  onEvent(event: WireEvent, isOwn: boolean): void {
    const { kind, room, position, index } = event;
    this.position = position;
    if (isOwn) for (const [asked, through] of this.joining) if (through <= position) this.joining.delete(asked);
    if (isConversation(room)) return this.takeTurn(event, 0);
    this.messages.set(room, index);
    const isJoin = isOwn && kind === 'join';
    if (isJoin) this.joined.add(room);
    if (isJoin && this.asked.has(keyOf(room))) this.entered.add(room);
    if (this.entered.has(room) || !this.options.onlyJoined) {
      this.takeTurn(event, isJoin ? this.countWantedBefore(event) : 0);
    }
    if (kind === 'renamed') this.onRenamed(room, event.text);
    if ((isOwn && (kind === 'leave' || kind === 'quit' || kind === 'kick')) || kind === 'room-deleted') {
      this.joined.delete(room);
      if (this.entered.delete(room)) this.rejoining.delete(room);
    }
    if (kind === 'room-deleted') this.messages.delete(room);
  }

  private onRenamed(before: string, name: string): void {
    // A welcome may have named it by the new name already.
    this.joined.delete(before);
    this.joined.add(name);
    if (this.entered.delete(before)) this.entered.add(name);
    if (this.asked.delete(keyOf(before))) this.asked.add(keyOf(name));
    this.entering = this.entering.map((room) => (room === before ? name : room));
    this.messages.set(name, this.messages.get(before) ?? 0);
    this.messages.delete(before);
  }

  /** Shows an event, once all before it are shown. @param wanted how many earlier lines of its room come first */
  private takeTurn(event: WireEvent | Entry, wanted: number): void {
    if (wanted === 0 && this.delayed.length === 0) return this.show(event);
    const delayed: DelayedEvent = { event, question: undefined, earlier: [] };
    if (wanted > 0) {
      const page = { room: event.room, before: event.index + 1, limit: wanted };
      delayed.question = this.askHistory(page, (messages, later) =>
        this.onEarlier(Object.assign(delayed, { later }), messages),
      );
      if (delayed.question !== undefined) delayed.earlier = undefined;
      else if (this.delayed.length === 0) return this.show(event);
    }
    this.delayed.push(delayed);
    if (this.delayed.length > MAX_DELAYED_EVENTS) this.showFirstWithout();
  }

  /**
   * Rooms to join again after the session has ended: those whose join was acknowledged and not shown. If the log was put back
   * before the client had read any of it, the person may not be there, and nothing else shows that. A guest who was away is
   * forgotten, and so in no room any more.
   */
  takeLost(isGuest = false): readonly string[] {
    const rooms = [...this.joining.keys(), ...this.entering, ...(isGuest ? this.joined : [])];
    this.joining.clear();
    this.entering = [];
    return rooms;
  }

  /** The log was replaced. Every line since then is shown. @returns the rooms to join again */
  restart(): readonly string[] {
    for (const room of [...this.joined, ...this.joining.keys()]) this.rejoining.add(room);
    this.isReplaced = true;
    this.joined.clear();
    this.entered.clear();
    this.joining.clear();
    this.entering = [];
    while (this.delayed.length > 0) this.showFirstWithout();
    this.messages.clear();
    this.shown.clear();
    this.position = 0;
    this.seenTime = this.lastTime;
    return [...this.rejoining];
  }

  private onEarlier(join: DelayedEvent, messages: readonly WireEvent[]): void {
    join.earlier = messages;
    while (this.delayed[0]?.earlier) this.showDelayed(this.delayed.shift() as DelayedEvent);
  }

  /** Shows the first delayed join without the lines before it. */
  private showFirstWithout(): void {
    const [first] = this.delayed;
    if (first?.question === undefined) return;
    this.forget(first.question);
    this.onEarlier(first, []);
  }

  private countWantedBefore({ kind, room, index }: WireEvent | Entry): number {
    const unseen = Math.max(0, index - (this.shown.get(room) ?? 0));
    const most = this.rejoining.has(room) ? MAX_PAGE_MESSAGES : this.options.history;
    // A welcome may name a room whose join is not read yet. Then the lines between the entry and the join are wanted, too.
    if (kind === 'join') this.rejoining.delete(room);
    return Math.min(unseen, most);
  }

  private showDelayed({ event, earlier, later = [] }: DelayedEvent): void {
    for (const message of earlier ?? []) {
      const isNew = message.position <= event.position && message.index > (this.shown.get(event.room) ?? 0);
      const isWanted = message.time > this.seenTime || message.index > event.index - this.options.history;
      if (isNew && isWanted && isPostedMessage(message)) this.show(message, later);
    }
    this.show(event);
  }

  private showEntry({ room, position, index }: Entry): void {
    const { session, nick } = this.me();
    const entered = { event: 'join', text: '', time: this.lastTime, session, again: true } as const;
    this.emit({ type: 'presence', position, room, nick, index, ...entered });
  }

  /** @param later for a line from before the join: the events that have a line of its page as their target */
  private show(event: WireEvent | Entry, later?: readonly WireEvent[]): void {
    if (event.kind === 'entry') return this.showEntry(event);
    const shown = this.options.isOnSharedLink ? sharedEventOf(event) : eventOf(event);
    if (!shown || (event.kind === 'tags' && !this.options.tags)) return;
    // Conversations are left out, because strangers may begin as many as they like.
    if (!isConversation(event.room)) this.shown.set(event.room, event.index);
    // Another room may get this name.
    if (event.kind === 'renamed' || event.kind === 'room-deleted') this.shown.delete(event.room);
    if (event.kind === 'renamed') this.shown.set(event.text, event.index);
    this.lastTime = Math.max(this.lastTime, event.time);
    this.emit(later && shown.type === 'message' ? { ...withLater(shown, later), earlier: true } : shown);
  }
}

/** What is the same for all ways to write a room's name. */
function keyOf(room: string): string {
  return fold(room.replace(/^#/, ''));
}

/** An event of the log as an event of the client; undefined: it is of a later version, and no line. */
export function eventOf(event: WireEvent): MessageEvent | RoomEvent | undefined {
  const { kind, position, room, index, round, nick, text, time, session, seq, target, conversation, nickNow } = event;
  const author = event.author || undefined;
  const message: MessageEvent = { type: 'message', position, room, index, round, nick, author, text, time, session, seq };
  if (kind === 'message' && event.details === undefined && !target && !conversation && !nickNow) return message;
  const details = decodeDetails(kind, event.details);
  const more = {
    ...details,
    ...(target && { target }),
    ...(conversation && { conversation }),
    ...(nickNow && { nickNow }),
  };
  if (kind === 'invitation') {
    return { ...message, ...more, text: `invites you to #${text}; /join ${text}`, action: true, invitation: text };
  }
  if (kind === 'deleted') return { ...message, ...more, deleted: true };
  // Object.assign, because with spreads V8 would give each event a hidden class of its own (findings/node-spread-classes.sh).
  if (ALL_MESSAGE_KINDS.has(kind)) return Object.assign(message, more, marksOf(kind));
  const happened = { type: 'presence', position, room, nick, author, event: kind, text, time, session, index };
  return details && (Object.assign(happened, more) as RoomEvent);
}

/** A line with what the events that have it as their target make of it. */
export function withLater(message: MessageEvent, later: readonly WireEvent[]): MessageEvent {
  return later.reduce((sofar, one) => {
    const event = one.target === message.index ? eventOf(one) : undefined;
    return event ? amended(sofar, one.kind, event) : sofar;
  }, message);
}

/** A line after a later event of its room; the line itself if that does not change it. */
export function afterLater(message: MessageEvent, later: MessageEvent | RoomEvent): MessageEvent {
  if (later.type === 'presence' && later.event === 'erased')
    return message.author === later.person && !message.deleted ? amended(message, 'delete', later) : message;
  if (later.target !== message.index) return message;
  if (later.type === 'presence') return amended(message, later.event, later);
  return amended(message, 'reply', { ...later, ...{ replyIndex: later.index } });
}

/** Whether an event changes or deletes the text of earlier lines. */
export function changesText({ event }: RoomEvent): boolean {
  return event === 'edit' || event === 'delete' || event === 'erased';
}

/** What an event has for a line of this kind. */
export function marksOf(kind: EventKind): Pick<MessageEvent, 'action' | 'notice'> {
  return { ...(kind === 'action' && { action: true }), ...(kind === 'notice' && { notice: true }) };
}

/** As which kind a line was posted. */
export function kindOf({ action, notice }: Pick<MessageEvent, 'action' | 'notice'>): MessageKind {
  return action ? 'action' : notice ? 'notice' : 'message';
}
