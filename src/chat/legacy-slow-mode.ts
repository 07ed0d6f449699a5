/**
 * Slow mode, which only release 0.2.0 has: each person may post once every `pauseMs` in a room. It is kept so that journals of
 * 0.2.0 replay to the same state, and so that a mixed cluster agrees (ADR 26). It can be set only while `ChatState.isLegacy`
 * holds; the log entry that enables the next protocol version turns it off in every room.
 */
import { countTo } from '../lib/schema';
import type { Application, Request } from './application';
import { event } from './feature';
import type { PersonKey } from './ids';
import type { Refusal } from './refusals';
import type { EditableRoom } from './rooms';
import type { ChatState } from './state';

const MAX_PAUSE_MS = 24 * 3600 * 1000;
/** How many recent posters a room remembers, at most. The earliest are forgotten first and may post again. */
const MAX_RECENT_POSTS = 10_000;

/** A pause of 0 turns slow mode off. */
export const PAUSE = { pauseMs: countTo(MAX_PAUSE_MS) };
const formatPause = (pauseMs: number) => (pauseMs === 0 ? 'as often as you like' : `once in ${pauseMs / 1000} s`);

/** Histories that 0.2.0 wrote still have this event. */
export const slowModeEvent = event('slow', {
  details: PAUSE,
  format: ({ nick, pauseMs }) => `${nick} limited how often people may post here: ${formatPause(pauseMs)}`,
});

/** @returns the text for the audit room, or the refusal */
export function setSlowMode(request: Request, room: EditableRoom, pauseMs: number): string | Refusal {
  if (!request.state.isLegacy) return { code: 'not-allowed', message: 'slow mode has been removed' };
  room.pauseMs = pauseMs;
  if (pauseMs === 0) room.recentPosts = [];
  request.emit(room, { kind: 'slow', pauseMs });
  return `posts in #${room.name}: ${formatPause(pauseMs)}`;
}

/** Turns slow mode off in every room, once the rules of 0.2.0 no longer apply. */
export function endSlowMode(state: ChatState): void {
  if (state.isLegacy) return;
  const slowRooms = [...state.roomsByKey.values()].filter(({ pauseMs }) => pauseMs > 0);
  for (const { key } of slowRooms) Object.assign(state.editRoom(key), { pauseMs: 0, recentPosts: [] });
}

/** Refuses a post if the person has to wait in one of these rooms, and otherwise counts it. Admins and webhooks never wait. */
export function refuseInSlowMode(
  { state, monotonicTime }: Application,
  key: PersonKey,
  rooms: Iterable<string>,
): Refusal | undefined {
  if (!state.isLegacy || state.isAdmin(key) || state.isWebhook(key)) return undefined;
  const slow: EditableRoom[] = [];
  for (const room of rooms) if ((state.roomsByKey.get(room)?.pauseMs ?? 0) > 0) slow.push(state.editRoom(room));
  for (const { name, pauseMs, recentPosts } of slow) {
    const last = recentPosts.findLast((one) => one.key === key);
    if (!last || last.time <= monotonicTime - pauseMs) continue;
    const leftS = Math.ceil((last.time + pauseMs - monotonicTime) / 1000);
    return {
      code: 'slow-mode',
      message: `#${name} is in slow mode: one post every ${pauseMs / 1000} s; wait ${leftS} s`,
    };
  }
  for (const room of slow) {
    const waiting = room.recentPosts.filter((one) => one.key !== key && one.time > monotonicTime - room.pauseMs);
    room.recentPosts = [...waiting, { key, time: monotonicTime }].slice(-MAX_RECENT_POSTS);
  }
  return undefined;
}
