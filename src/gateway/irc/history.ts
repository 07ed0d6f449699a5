/** Reads ranges of a room's history, for CHATHISTORY and for replaying missed messages. */

import type { ChatSession } from '../../client/session/chat-session';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { tagsOf } from './tag-messages';

export type LoggedEvent = MessageEvent | RoomEvent;

/** The maximum number of messages that a server returns per query. */
const MAX_PAGE_MESSAGES = 500;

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
 * @returns no events if the user may not read the room. `more` is true if the range has messages before those returned
 */
export async function readEvents(session: ChatSession, room: string, { after, before = 0, limit }: Range) {
  let events: readonly LoggedEvent[] = [];
  let end = before;
  let count = 0;
  for (;;) {
    const wanted = Math.min(MAX_PAGE_MESSAGES, limit - count);
    const page = await session.sendQuery({ type: 'history', room, before: end, limit: wanted });
    if (page.type === 'error') return { events, more: false };
    const fresh = page.messages.filter(({ index }) => index > after);
    events = [...fresh, ...events];
    count += fresh.filter(({ type }) => type === 'message').length;
    const first = page.messages.find(({ type }) => type === 'message');
    const isComplete = !page.more || first === undefined || first.index <= after + 1;
    if (isComplete || count >= limit) return { events, more: !isComplete };
    end = first.index;
  }
}

/** The maximum number of missed messages replayed per room. */
const MAX_MISSED = 2000;

/**
 * Reads a person's unread messages in a room, and new edits, deletions and reactions, for clients without CHATHISTORY.
 * @param read the index of the person's read marker
 * @param lastChange the log position of the last reaction or edit known to be delivered
 */
export async function readMissed(session: ChatSession, room: string, read: number, lastChange: number) {
  // Start at the last read message: newer room events, such as edits, are stored under the index of the message before them.
  const found = await readEvents(session, room, { after: read - 1, limit: MAX_MISSED + 1 });
  const states = found.events.filter((event) => event.type === 'room-event' && event.event === 'urgency');
  const latestStates = new Map(states.map((event) => [event.target, event]));
  const isMissed = (event: LoggedEvent) => {
    if (event.type === 'message') return event.index > read;
    if (event.event === 'urgency' && latestStates.get(event.target) !== event) return false;
    // Skip edits and deletions of unread messages, which are replayed in their latest state anyway.
    const isInMessage = event.event === 'edit' || event.event === 'delete' ? (event.target ?? 0) > read : false;
    return !isInMessage && isAboutMessage(event) && (event.index > read || event.position > lastChange);
  };
  return { ...found, events: found.events.filter(isMissed) };
}

/** Whether this is an edit, a deletion, or a TAGMSG event such as a reaction. */
export function isAboutMessage(event: LoggedEvent): event is RoomEvent {
  return event.type === 'room-event' && (event.target !== undefined || tagsOf(event) !== undefined);
}
