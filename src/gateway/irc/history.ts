/** Reads ranges of a room's history, for CHATHISTORY and for replaying missed messages. */

import type { ChatSession } from '../../client/session/chat-session';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { tagsOf } from './tag-messages';

export type Line = MessageEvent | RoomEvent;

/** The maximum number of messages that a server returns per query. */
const PAGE_LINES = 500;

/** A range of message indexes, exclusive at both ends. If it has more than `limit` messages, the latest ones are selected. */
export interface Range {
  /** The exclusive lower bound. 0 starts at the first message. */
  readonly after: number;
  /** The exclusive upper bound. If it is 0 or absent, the range includes the latest message. */
  readonly before?: number;
  readonly limit: number;
}

/**
 * Reads the latest messages of a range, with the room events between them, paging backwards.
 * @returns nothing if the person may not read the room. `more`: the range has earlier messages
 */
export async function readLines(
  session: ChatSession,
  room: string,
  { after, before = 0, limit }: Range,
): Promise<{ readonly lines: readonly Line[]; readonly more: boolean }> {
  let lines: readonly Line[] = [];
  let end = before;
  for (;;) {
    const wanted = Math.min(PAGE_LINES, limit - countOf(lines));
    const page = await session.sendQuery({ type: 'history', room, before: end, limit: wanted });
    if (page.type === 'error') return { lines, more: false };
    const fresh = page.lines.filter(({ index }) => index > after);
    lines = [...fresh, ...lines];
    const first = page.lines.find(({ type }) => type === 'message');
    const isRead = !page.more || first === undefined || first.index <= after + 1;
    if (isRead || countOf(lines) >= limit) return { lines, more: !isRead };
    end = first.index;
  }
}

function countOf(lines: readonly Line[]): number {
  return lines.reduce((count, { type }) => count + (type === 'message' ? 1 : 0), 0);
}

/** The maximum number of missed messages replayed per room. */
const MAX_MISSED = 2000;

/**
 * Reads a person's unread messages in a room, and new edits, deletions and reactions, for clients without CHATHISTORY.
 * @param tagsGot the log position of the last reaction or edit known to be delivered
 */
export async function readMissed(session: ChatSession, room: string, tagsGot: number): ReturnType<typeof readLines> {
  const known = await session.query('markers');
  // Joining a room sets a read marker, so without a marker every message is unread.
  const read = known?.find((marker) => marker.room === room)?.index ?? 0;
  // Start one message early, because the events after the last read message share its index.
  const found = await readLines(session, room, { after: read - 1, limit: MAX_MISSED + 1 });
  const isMissed = (line: Line) => {
    if (line.type === 'message') return line.index > read;
    // Skip edits and deletions of unread messages, which are replayed in their latest state anyway.
    const isInLine = line.event === 'edit' || line.event === 'delete' ? (line.target ?? 0) > read : false;
    return !isInLine && isAboutLine(line) && (line.index > read || line.position > tagsGot);
  };
  return { ...found, lines: found.lines.filter(isMissed) };
}

/** Whether this is an edit, a deletion, or a TAGMSG event such as a reaction. */
export function isAboutLine(line: Line): line is RoomEvent {
  return line.type === 'room-event' && (line.target !== undefined || tagsOf(line) !== undefined);
}
