/** The last lines that a client without a model has shown: for short quotations, and for commands that name no line. */

import { fold } from '../../chat/names';
import { clipped } from '../../chat/text';
import type { MessageEvent, RoomEvent } from '../session/events';
import { afterLater, changesText } from '../session/rooms';

/** Of a longer text only the start is kept, in UTF-16 units. */
const KEPT_UNITS = 4096;

export type RecentLine = MessageEvent & { readonly isCut?: true };

function kept(line: MessageEvent): RecentLine {
  return line.text.length > KEPT_UNITS ? { ...line, text: clipped(line.text, KEPT_UNITS), isCut: true } : line;
}

export class RecentLines {
  /** The oldest first. */
  private lines: RecentLine[] = [];

  /** @param most it keeps between this many lines and twice as many, of all rooms together */
  constructor(private readonly max: number) {}

  add(event: MessageEvent | RoomEvent): void {
    if (event.type === 'message') {
      if (this.lines.length >= 2 * this.max) this.lines = this.lines.slice(this.max);
      this.lines.push(kept(event));
    } else if (changesText(event)) {
      this.lines = this.lines.map((line) => (isInSameRoom(line, event) ? kept(afterLater(line, event)) : line));
    } else if (event.event === 'renamed' || event.event === 'room-deleted') {
      // Another room may get its name.
      this.lines = this.lines.filter((line) => !isInSameRoom(line, event));
    }
  }

  /** The line that an event has as its target. */
  targetOf(event: MessageEvent | RoomEvent): MessageEvent | undefined {
    return this.lines.findLast((line) => line.index === event.target && isInSameRoom(line, event));
  }

  /** The last line of a room that was not deleted. @param author only of this person */
  last(room: string, author?: number): RecentLine | undefined {
    const isWanted = (line: MessageEvent) => !line.deleted && (author === undefined || line.author === author);
    return this.lines.findLast((line) => isWanted(line) && fold(line.room) === fold(room));
  }
}

type InRoom = Pick<RoomEvent, 'room' | 'conversation'>;

/** A conversation is named after the other person, who may have had another nick. */
export function isInSameRoom(one: InRoom, other: InRoom): boolean {
  return one.conversation === undefined ? fold(one.room) === fold(other.room) : one.conversation === other.conversation;
}
