/** Reads parts of a room's history, as CHATHISTORY wants them. */

import type { ChatSession } from '../../client/session/chat-session';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { tagsOf } from './tag-messages';

export type LoggedEvent = MessageEvent | RoomEvent;

/** The most lines that a server sends at once. */
const PAGE_MESSAGES = 500;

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
export async function readEvents(
  session: ChatSession,
  room: string,
  { after, before = 0, limit }: Range,
): Promise<{ readonly events: readonly LoggedEvent[]; readonly more: boolean }> {
  let events: readonly LoggedEvent[] = [];
  let end = before;
  for (;;) {
    const wanted = Math.min(PAGE_MESSAGES, limit - countOf(events));
    const page = await session.ask({ type: 'history', room, before: end, limit: wanted });
    if (page.type === 'error') return { events, more: false };
    const fresh = page.messages.filter(({ index }) => index > after);
    events = [...fresh, ...events];
    const first = page.messages.find(({ type }) => type === 'message');
    const isRead = !page.more || first === undefined || first.index <= after + 1;
    if (isRead || countOf(events) >= limit) return { events, more: !isRead };
    end = first.index;
  }
}

function countOf(events: readonly LoggedEvent[]): number {
  return events.reduce((count, { type }) => count + (type === 'message' ? 1 : 0), 0);
}

/** How many missed lines a client gets from a room. */
const MAX_MISSED = 2000;

/**
 * What a person has not read in a room, for clients that cannot ask for it: lines, and what happened to earlier ones.
 * @param tagsGot the position of the last reaction that they are known to have got
 */
export async function readMissed(session: ChatSession, room: string, tagsGot: number): ReturnType<typeof readEvents> {
  const known = await session.query('markers');
  // Whoever joins a room has read what was there. So without a marker, all of it is new.
  const read = known?.find((marker) => marker.room === room)?.index ?? 0;
  // What follows the last line that was read has the index of that line.
  const found = await readEvents(session, room, { after: read - 1, limit: MAX_MISSED + 1 });
  const isMissed = (event: LoggedEvent) => {
    if (event.type === 'message') return event.index > read;
    // Lines that were not read come with their latest text.
    const isInMessage = event.event === 'edit' || event.event === 'delete' ? (event.target ?? 0) > read : false;
    return !isInMessage && isAboutMessage(event) && (event.index > read || event.position > tagsGot);
  };
  return { ...found, events: found.events.filter(isMissed) };
}

/** Whether it is an edit, a deletion, or tags without a line, such as a reaction. */
export function isAboutMessage(event: LoggedEvent): event is RoomEvent {
  return event.type === 'presence' && (event.target !== undefined || tagsOf(event) !== undefined);
}
