/** Which lines of a room call for a person. They choose that for each room, for all their devices. */
import { type Of, oneOf } from '../lib/schema';
import { isConversation } from './names';

export const LEVELS = ['all', 'mentions', 'muted'] as const;
export const Level = oneOf(LEVELS);
export type Level = Of<typeof Level>;

/** How many rooms and conversations of a person may have another level than the usual one. */
export const MAX_LEVELS = 512;

/** @param room its key or its name */
export function usualLevel(room: string): Level {
  return isConversation(room) ? 'all' : 'mentions';
}
