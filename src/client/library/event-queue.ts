/** Converts session events to the library's event types, and buffers them until the program reads them. */

import { utf8Length } from '../../chat/values/text';
import type { ChatSession } from '../session/chat-session';
import type { ClientEvent, MessageEvent } from '../session/events';
import type { ChatEvent, Message, RoomEvent } from './chat';
import type { SynodError } from './error';

type Me = Pick<ChatSession, 'nick' | 'person'>;

/** The capacity of a queue, in events and in bytes of their texts. */
export const MAX_UNREAD = 10_000;
export const MAX_UNREAD_BYTES = 64 * 2 ** 20;
/** The fraction of the capacity at which reading from the cluster is paused. */
const PAUSE_SHARE = 0.1;

export class EventQueue {
  private events: ChatEvent[] = [];
  private bytes = 0;
  private isEnded = false;
  private failure: SynodError | undefined;
  /** Callbacks that wake the loops waiting for an event. */
  private readonly waiting: (() => void)[] = [];
  private onCapacity: () => void = () => {};

  /** The fraction of the capacity in use, by events or by bytes, whichever is higher. Above 1 the queue is over its limit. */
  get fill(): number {
    return Math.max(this.events.length / MAX_UNREAD, this.bytes / MAX_UNREAD_BYTES);
  }

  add(event: ChatEvent): void {
    if (this.isEnded) return;
    this.events.push(event);
    this.bytes += utf8Length(event.text);
    this.wake();
  }

  /** Returns events to the front of the queue, so that they are delivered again. */
  requeue(events: readonly ChatEvent[]): void {
    if (this.isEnded) return;
    this.events.unshift(...events);
    for (const { text } of events) this.bytes += utf8Length(text);
  }

  /**
   * Waits for the next event without removing it from the queue.
   * @returns undefined if the queue has ended
   * @throws the failure that was passed to `end`, if any
   */
  async peek(): Promise<ChatEvent | undefined> {
    while (this.events.length === 0 && !this.isEnded) await new Promise<void>((resolve) => this.waiting.push(resolve));
    if (this.events.length === 0 && this.failure) throw this.failure;
    return this.events[0];
  }

  shift(): ChatEvent | undefined {
    const event = this.events.shift();
    if (event) this.bytes -= utf8Length(event.text);
    if (this.fill <= PAUSE_SHARE / 2) this.resume();
    return event;
  }

  /** Backpressure: if the queue is too full, returns a promise. Reading from the cluster should pause until it resolves. */
  untilCapacity(): Promise<void> | undefined {
    if (this.fill < PAUSE_SHARE || this.isEnded) return undefined;
    return new Promise((resolve) => {
      this.onCapacity = resolve;
    });
  }

  /** Resolves the promise of `untilCapacity`. */
  resume(): void {
    this.onCapacity();
  }

  /** Closes the queue and discards its events. Loops that read it throw `failure`, if given. Only the first call has an effect. */
  end(failure?: SynodError): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.failure = failure;
    this.events = [];
    this.bytes = 0;
    this.resume();
    this.wake();
  }

  private wake(): void {
    for (const resolve of this.waiting.splice(0)) resolve();
  }
}

/** Converts a session event to a library event; undefined if it is not an event of the log, such as a change of presence. */
export function chatEventOf(received: ClientEvent, me: Me): ChatEvent | undefined {
  if (received.type === 'message') return messageOf(received, me);
  if (received.type !== 'room-event' || received.room === '' || received.again) return undefined;
  const { type, session, index, event, ...fields } = received;
  return { type: event, ...fields, isOwn: fields.author === me.person } as RoomEvent;
}

export function messageOf(message: MessageEvent, me: Me): Message {
  const { round, session, seq, action, notice, bot, invitation, tags, ...fields } = message;
  return {
    ...fields,
    isOwn: message.author === me.person,
    isAction: action === true,
    isNotice: notice === true,
    isFromBot: bot === true,
    mentionsYou: message.notifies === 'mention' || message.notifies === 'everyone',
  };
}
