/** The events of a session, as the library shows them. They wait here until the program reads them. */

import { hasWord, isForAllHere } from '../../chat/mentions';
import { utf8Length } from '../../chat/text';
import type { ChatSession } from '../session/chat-session';
import type { ClientEvent, MessageEvent } from '../session/events';
import type { ChatEvent, Message, RoomEvent } from './chat';
import type { SynodError } from './error';

type Me = Pick<ChatSession, 'nick' | 'person'>;

/** A queue holds so many events, or so many bytes of their texts. */
export const MAX_UNREAD = 10_000;
export const MAX_UNREAD_BYTES = 64 * 2 ** 20;
/** When it is this full, nothing more should be read from the cluster. */
const PAUSE_SHARE = 0.1;

export class EventQueue {
  private events: ChatEvent[] = [];
  private bytes = 0;
  private isOver = false;
  private failure: SynodError | undefined;
  /** Functions that wake the loops which wait for an event. */
  private readonly waiting: (() => void)[] = [];
  private onRoom: () => void = () => {};

  /** How full it is, by events or by bytes, whichever is more. Above 1 it is beyond its limit. */
  get fill(): number {
    return Math.max(this.events.length / MAX_UNREAD, this.bytes / MAX_UNREAD_BYTES);
  }

  add(event: ChatEvent): void {
    if (this.isOver) return;
    this.events.push(event);
    this.bytes += utf8Length(event.text);
    this.wake();
  }

  /** These come again, before all others. */
  putBack(events: readonly ChatEvent[]): void {
    if (this.isOver) return;
    this.events.unshift(...events);
    for (const { text } of events) this.bytes += utf8Length(text);
  }

  /** Waits for an event, and leaves it here. @returns undefined at the end @throws why it has failed */
  async peek(): Promise<ChatEvent | undefined> {
    while (this.events.length === 0 && !this.isOver) await new Promise<void>((resolve) => this.waiting.push(resolve));
    if (this.events.length === 0 && this.failure) throw this.failure;
    return this.events[0];
  }

  shift(): ChatEvent | undefined {
    const event = this.events.shift();
    if (event) this.bytes -= utf8Length(event.text);
    if (this.fill <= PAUSE_SHARE / 2) this.readOn();
    return event;
  }

  /** @returns a promise if too many events wait: nothing should be read from the cluster until it resolves */
  untilRoom(): Promise<void> | undefined {
    if (this.fill < PAUSE_SHARE || this.isOver) return undefined;
    return new Promise((resolve) => {
      this.onRoom = resolve;
    });
  }

  /** Resolves the promise of `untilRoom`. */
  readOn(): void {
    this.onRoom();
  }

  /** Drops what waits, and takes no more. Only the first call counts. @param failure what loops get instead of their end */
  end(failure?: SynodError): void {
    if (this.isOver) return;
    this.isOver = true;
    this.failure = failure;
    this.events = [];
    this.bytes = 0;
    this.readOn();
    this.wake();
  }

  private wake(): void {
    for (const go of this.waiting.splice(0)) go();
  }
}

/** @returns undefined: it is not in the log */
export function chatEventOf(happened: ClientEvent, me: Me): ChatEvent | undefined {
  if (happened.type === 'message') return messageOf(happened, me);
  if (happened.type !== 'presence' || happened.room === '' || happened.again) return undefined;
  const { type, session, index, event, ...fields } = happened;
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
    mentionsYou: hasWord(message.text, [me.nick]) || isForAllHere(message.text),
  };
}
