/** The last lines that a client without a model has shown: for short quotations, and for commands that name no line. */

import { fold } from '../../chat/names';
import { clipped } from '../../chat/text';
import type { MessageEvent, RoomEvent } from '../session/events';
import { afterLater, changesText } from '../session/rooms';

/** Of a longer text only the start is kept, in UTF-16 units. */
const KEPT_UNITS = 4096;

export type RecentMessage = MessageEvent & { readonly isCut?: true };

function kept(message: MessageEvent): RecentMessage {
  return message.text.length > KEPT_UNITS ? { ...message, text: clipped(message.text, KEPT_UNITS), isCut: true } : message;
}

export class RecentMessages {
  /** The oldest first. */
  private messages: RecentMessage[] = [];

  /** @param most it keeps between this many lines and twice as many, of all rooms together */
  constructor(private readonly most: number) {}

  add(event: MessageEvent | RoomEvent): void {
    if (event.type === 'message') {
      if (this.messages.length >= 2 * this.most) this.messages = this.messages.slice(this.most);
      this.messages.push(kept(event));
    } else if (changesText(event)) {
      this.messages = this.messages.map((message) => (isInSameRoom(message, event) ? kept(afterLater(message, event)) : message));
    } else if (event.event === 'renamed' || event.event === 'room-deleted') {
      // Another room may get its name.
      this.messages = this.messages.filter((message) => !isInSameRoom(message, event));
    }
  }

  /** The line that an event has as its target. */
  targetOf(event: MessageEvent | RoomEvent): MessageEvent | undefined {
    return this.messages.findLast((message) => message.index === event.target && isInSameRoom(message, event));
  }

  /** The last line of a room that was not deleted. @param author only of this person */
  last(room: string, author?: number): RecentMessage | undefined {
    const isWanted = (message: MessageEvent) => !message.deleted && (author === undefined || message.author === author);
    return this.messages.findLast((message) => isWanted(message) && fold(message.room) === fold(room));
  }
}

type InRoom = Pick<RoomEvent, 'room' | 'conversation'>;

/** A conversation is named after the other person, who may have had another nick. */
export function isInSameRoom(one: InRoom, other: InRoom): boolean {
  return one.conversation === undefined ? fold(one.room) === fold(other.room) : one.conversation === other.conversation;
}
