/** A cache of recent messages for the IRC gateway and line-based clients, which need it to quote or edit earlier messages. */

import { fold } from '../../chat/values/names';
import type { ByName, WhichMessage } from '../../chat/values/room-address';
import { clipped } from '../../chat/values/text';
import type { MessageEvent, RoomEvent } from '../session/events';
import { afterLater, changesText } from '../session/log-events';

/** Cached texts are truncated to this many UTF-16 units. */
const MAX_CACHED_UNITS = 4096;

export type RecentMessage = MessageEvent & { readonly isCut?: true };

function truncated(message: MessageEvent): RecentMessage {
  return message.text.length > MAX_CACHED_UNITS
    ? { ...message, text: clipped(message.text, MAX_CACHED_UNITS), isCut: true }
    : message;
}

export class RecentMessages {
  /** The cached messages, oldest first. */
  private messages: RecentMessage[] = [];

  /** The cache grows to `2 * max` messages across all rooms, and then drops the oldest `max` of them. */
  constructor(private readonly max: number) {}

  add(event: MessageEvent | RoomEvent): void {
    if (event.type === 'message') {
      if (this.messages.length >= 2 * this.max) this.messages = this.messages.slice(this.max);
      this.messages.push(truncated(event));
    } else if (changesText(event) || event.event === 'urgency') {
      this.messages = this.messages.map((message) =>
        message.roomId === event.roomId ? truncated(afterLater(message, event)) : message,
      );
    } else if (event.event === 'renamed' || event.event === 'room-deleted') {
      // Drop the room's messages, because another room may reuse the name.
      this.messages = this.messages.filter((message) => message.roomId !== event.roomId);
    }
  }

  /** The cached message that a reply, edit or reaction refers to. */
  targetOf(event: MessageEvent | RoomEvent): MessageEvent | undefined {
    return this.messages.findLast((message) => message.index === event.target && message.roomId === event.roomId);
  }

  find({ room, index }: ByName<WhichMessage>): MessageEvent | undefined {
    return this.messages.findLast((message) => message.index === index && fold(message.room) === fold(room));
  }

  /** Returns the room's last message that was not deleted. With `author`, only that person's messages are considered. */
  last(room: string, author?: number): RecentMessage | undefined {
    const isWanted = (message: MessageEvent) => !message.deleted && (author === undefined || message.author === author);
    return this.messages.findLast((message) => isWanted(message) && fold(message.room) === fold(room));
  }
}
