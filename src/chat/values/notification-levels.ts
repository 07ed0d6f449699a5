/** Notification levels: which messages in a room notify a person. A level is set per room, and applies to all their devices. */
import { type Of, oneOf } from '../../lib/schema';
import { isConversation } from './names';

export const LEVELS = ['all', 'mentions', 'muted'] as const;
export const Level = oneOf(LEVELS);
export type Level = Of<typeof Level>;

/** In how many rooms and conversations a person may override the default notification level. */
export const MAX_LEVELS = 512;

/** Returns the default notification level of a room or conversation, which is given by its key or name. */
export function usualLevel(room: string): Level {
  return isConversation(room) ? 'all' : 'mentions';
}

/** A person's notification level in the room with this key. */
export function levelOf(person: { readonly levels: readonly { room: string; level: Level }[] }, room: string): Level {
  return person.levels.find((one) => one.room === room)?.level ?? usualLevel(room);
}
