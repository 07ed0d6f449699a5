/**
 * Local echoes: the user's posts, shown immediately at the end of the timeline with a delivery state. An echo is removed when its
 * message arrives from the log. A refused post becomes a failed entry, which `/retry` posts again. Pure.
 */

import type { AckEvent, CancelledEvent, MessageEvent, SentEvent } from '../client/session/events';
import { marksOf } from '../client/session/log-events';
import type { PostCommand } from '../client/session/posts';
import type { Author } from '../client/text/names';
import { appendEntry, entryAt, mapEntries, scrollToEnd } from './messages';
import type { Echo, EchoState, FailedEntry, RoomEntry, RoomModel } from './room-model';

/** Max failed posts that a room keeps for `/retry`. */
const MAX_FAILED = 200;

export function addEcho(room: RoomModel, id: string, who: Author, command: PostCommand, state: EchoState): RoomModel {
  const { text, kind, target, inRoom } = command;
  const reply = { ...(target && { target }), ...(inRoom && { inRoom }) };
  const echo = { id, ...who, text, ...marksOf(kind), ...reply, state, position: 0 };
  return { ...room, echoes: [...room.echoes, echo] };
}

/** Updates a room's pending posts (local echoes) when they are sent, acknowledged or cancelled. Ignores other rooms' posts. */
export function afterPostUpdate(room: RoomModel, event: SentEvent | AckEvent | CancelledEvent): RoomModel {
  if (room.echoes.length === 0) return room;
  switch (event.type) {
    case 'sent':
      return changeEchoes(room, event.posts, { state: 'sent' });
    case 'ack':
      // The message may have arrived before its acknowledgement.
      if (entryAt(room, event.position)?.type === 'message') return withoutEcho(room, event.id);
      return changeEchoes(room, [event], { state: 'committed', position: event.position });
    case 'cancelled':
      return withoutEcho(room, event.id);
  }
}

/** Removes a post's pending copy once the real message arrives. `isOwn` says whether this session posted the message. */
export function withoutEchoOf(
  echoes: readonly Echo[],
  { position, text }: MessageEvent,
  isOwn: boolean,
): readonly Echo[] {
  const known = echoes.findIndex((echo) => echo.position === position);
  const at = known >= 0 || !isOwn ? known : echoes.findIndex((echo) => echo.position === 0 && echo.text === text);
  return at < 0 ? echoes : echoes.filter((_, index) => index !== at);
}

/** Turns a pending post into a failed entry in the timeline, because it was refused or its outcome is unknown. */
export function failEcho(room: RoomModel, echo: Echo, reason: string, time: number): RoomModel {
  const { id, state, position, ...message } = echo;
  const entry: FailedEntry = { type: 'failed', ...message, reason, time };
  const next = appendEntry(withoutEcho(room, id), entry);
  return { ...next, failed: [...room.failed, entry].slice(-MAX_FAILED) };
}

/** Removes failed posts that are being retried, and scrolls to the end of the room, where they reappear as pending. */
export function withoutFailed(room: RoomModel, retried: readonly FailedEntry[]): RoomModel {
  const isLeft = (entry: RoomEntry) => entry.type !== 'failed' || !retried.includes(entry);
  const next = mapEntries(scrollToEnd(room), (entry) => (isLeft(entry) ? entry : undefined));
  return { ...next, failed: room.failed.filter(isLeft) };
}

function withoutEcho(room: RoomModel, id: string): RoomModel {
  return { ...room, echoes: room.echoes.filter((echo) => echo.id !== id) };
}

function changeEchoes(room: RoomModel, posts: readonly Pick<Echo, 'id'>[], change: Partial<Echo>): RoomModel {
  const ids = new Set(posts.map(({ id }) => id));
  return { ...room, echoes: room.echoes.map((echo) => (ids.has(echo.id) ? { ...echo, ...change } : echo)) };
}
