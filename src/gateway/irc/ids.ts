/**
 * The IRCv3 `msgid` of messages and room events. A message's ID is derived from its room and index, so an event can refer to its
 * target message without a history lookup.
 */

import { Digest } from '../../chat/values/digest';
import { fold, isConversation } from '../../chat/values/names';
import type { RoomRef } from '../../chat/values/room-address';
import type { RoomEvent } from '../../client/session/events';

/** A place in a room's history. For a message: its index, and `position` 0. For a room event: the previous index, and its log position. */
export interface HistoryLocation {
  readonly index: number;
  readonly position: number;
}

export function idOfMessage({ room, roomId }: RoomRef, index: number): string {
  const prefix = roomId && isConversation(room) ? roomId.toString(36) : new Digest().text(fold(room)).hex();
  return `${prefix}-${index.toString(36)}`;
}

export function idOfEvent(event: RoomEvent): string {
  return `${idOfMessage(event, event.index)}-${event.position.toString(36)}`;
}

/** Extracts the message index and the log position from a `msgid`. @returns undefined if the ID is malformed */
export function parseId(id: string): HistoryLocation | undefined {
  const [, index, position = '0'] = /^[\da-z]{1,16}-([\da-z]{1,10})(?:-([\da-z]{1,10}))?$/.exec(id) ?? [];
  return index === undefined
    ? undefined
    : { index: Number.parseInt(index, 36), position: Number.parseInt(position, 36) };
}

/** The message index in a `msgid`; undefined if the ID belongs to another room or to a room event. */
export function indexOfId(room: string, id: string): number | undefined {
  const { index = 0, position } = parseId(id) ?? {};
  // In a room, a msgid starts with a 16-digit hash of the room's name, so the whole ID can be verified. In a direct conversation, it
  // starts with the conversation's numeric ID, which is not known here. So only check that this first part has fewer than 16 characters.
  const isHere = isConversation(room) ? id.indexOf('-') < 16 : id === idOfMessage({ room }, index);
  return isHere && position === 0 && index > 0 ? index : undefined;
}
