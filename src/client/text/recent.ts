/** A cache of recently shown messages for clients without a `ChatModel`. Used for quotations and as default command targets. */

import { fold } from '../../chat/names';
import { clipped } from '../../chat/text';
import type { MessageEvent, RoomEvent } from '../session/events';
import { afterLater, changesText } from '../session/rooms';

/** Cached texts are truncated to this many UTF-16 units. */
const KEPT_UNITS = 4096;

export type RecentLine = MessageEvent & { readonly isCut?: true };

function kept(line: MessageEvent): RecentLine {
  return line.text.length > KEPT_UNITS ? { ...line, text: clipped(line.text, KEPT_UNITS), isCut: true } : line;
}

export class RecentLines {
  /** The cached messages, oldest first. */
  private lines: RecentLine[] = [];

  /** The cache holds between the given number of messages and twice as many, over all rooms together. */
  constructor(private readonly max: number) {}

  add(event: MessageEvent | RoomEvent): void {
    if (event.type === 'message') {
      if (this.lines.length >= 2 * this.max) this.lines = this.lines.slice(this.max);
      this.lines.push(kept(event));
    } else if (changesText(event)) {
      this.lines = this.lines.map((line) => (isInSameRoom(line, event) ? kept(afterLater(line, event)) : line));
    } else if (event.event === 'renamed' || event.event === 'room-deleted') {
      // Drop the room's messages, because another room may reuse the name.
      this.lines = this.lines.filter((line) => !isInSameRoom(line, event));
    }
  }

  /** The cached message that a reply, edit or reaction refers to. */
  targetOf(event: MessageEvent | RoomEvent): MessageEvent | undefined {
    return this.lines.findLast((line) => line.index === event.target && isInSameRoom(line, event));
  }

  /** The room's last message that was not deleted. @param author if given, only this person's messages count */
  last(room: string, author?: number): RecentLine | undefined {
    const isWanted = (line: MessageEvent) => !line.deleted && (author === undefined || line.author === author);
    return this.lines.findLast((line) => isWanted(line) && fold(line.room) === fold(room));
  }
}

type InRoom = Pick<RoomEvent, 'room' | 'conversation'>;

/** Compares direct conversations by ID rather than by name, because their name changes with the other person's nick. */
export function isInSameRoom(one: InRoom, other: InRoom): boolean {
  return one.conversation === undefined ? fold(one.room) === fold(other.room) : one.conversation === other.conversation;
}
