/** How clients and servers refer to a room whose name may change (ADR 66). */

import { count, listOf, nameOrId, type Of, optional, record } from '../../lib/schema';
import { MAX_IN_CONVERSATION } from './limits';

/** The room that an event or a row is about. */
export interface RoomRef {
  /** The room's name. For a direct conversation, `@` and the nicks of the other people: `@bob,carol`. */
  readonly room: string;
  /** The permanent ID of the room or conversation, if it is known. */
  readonly roomId?: number | undefined;
}

/** The room that a command or query is about: its name or its ID. */
export type WhichRoom = Of<typeof nameOrId>;

/**
 * The numeric IDs of the people whom a direct message is meant for; 0 where the client does not know one. The message
 * is refused if it would reach anybody else, as when a username has changed hands.
 */
export const Recipients = optional(listOf(count, MAX_IN_CONVERSATION));
export type Recipients = Of<typeof Recipients>;

export const WhichMessage = record({ room: nameOrId, index: count });
export type WhichMessage = Of<typeof WhichMessage>;

/** A command or query as users and programs write it, with the name of its room. */
export type ByName<Request> = Request extends { readonly room: WhichRoom }
  ? Request & { readonly room: string }
  : Request;

/** The name by which a request refers to its room, or `fallback` if it gives the ID, which means nothing to a reader. */
export function nameIn(which: WhichRoom, fallback = ''): string {
  return typeof which === 'string' ? which : fallback;
}
