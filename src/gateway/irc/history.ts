/** Reads parts of a room's history, as CHATHISTORY wants them. */

import type { ChatSession } from '../../client/session/chat-session';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { tagsOf } from './tag-messages';

export type Line = MessageEvent | RoomEvent;

/** The most lines that a server sends at once. */
const PAGE_LINES = 500;

/** Which lines: those after one index and before another, the last ones if there are too many. */
export interface Range {
  /** 0: from the first one. */
  readonly after: number;
  /** 0, or missing: up to the last one. */
  readonly before?: number;
  readonly limit: number;
}

/**
 * The last lines of a range, with the other events between them. Page by page, from the end.
 * @returns no lines if the person may not read the room. `more`: the range has earlier lines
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

/** How many missed lines a client gets from a room. */
const MAX_MISSED = 2000;

/**
 * What a person has not read in a room, for clients that cannot ask for it: lines, and what happened to earlier ones.
 * @param tagsGot the position of the last reaction that they are known to have got
 */
export async function readMissed(session: ChatSession, room: string, tagsGot: number): ReturnType<typeof readLines> {
  const known = await session.query('markers');
  // Whoever joins a room has read what was there. So without a marker, all of it is new.
  const read = known?.find((marker) => marker.room === room)?.index ?? 0;
  // What follows the last line that was read has the index of that line.
  const found = await readLines(session, room, { after: read - 1, limit: MAX_MISSED + 1 });
  const isMissed = (line: Line) => {
    if (line.type === 'message') return line.index > read;
    // Lines that were not read come with their latest text.
    const isInLine = line.event === 'edit' || line.event === 'delete' ? (line.target ?? 0) > read : false;
    return !isInLine && isAboutLine(line) && (line.index > read || line.position > tagsGot);
  };
  return { ...found, lines: found.lines.filter(isMissed) };
}

/** Whether it is an edit, a deletion, or tags without a line, such as a reaction. */
export function isAboutLine(line: Line): line is RoomEvent {
  return line.type === 'room-event' && (line.target !== undefined || tagsOf(line) !== undefined);
}
