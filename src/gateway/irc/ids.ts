/**
 * The `msgid` of lines and other events. That of a line follows from its room and its index. So an event can name its target without
 * anybody reading the history.
 */
import { Digest } from '../../chat/digest';
import { fold, isConversation } from '../../chat/names';
import type { RoomEvent } from '../../client/session/events';

/** Where something is in its room. `position` is 0 for a line; other events follow the line with their index. */
export interface LogPlace {
  readonly index: number;
  readonly position: number;
}

type InRoom = { readonly room: string; readonly conversation?: number | undefined };

export function idOfMessage({ room, conversation }: InRoom, index: number): string {
  return `${conversation?.toString(36) ?? new Digest().text(fold(room)).hex()}-${index.toString(36)}`;
}

export function idOfEvent(event: RoomEvent): string {
  return `${idOfMessage(event, event.index)}-${event.position.toString(36)}`;
}

/** @returns undefined: no such id */
export function parseId(id: string): LogPlace | undefined {
  const [, index, position = '0'] = /^[\da-z]{1,16}-([\da-z]{1,10})(?:-([\da-z]{1,10}))?$/.exec(id) ?? [];
  return index === undefined
    ? undefined
    : { index: Number.parseInt(index, 36), position: Number.parseInt(position, 36) };
}

/** The index of the line of this room that has an id; undefined: it is the id of something else. */
export function indexOfId(room: string, id: string): number | undefined {
  const { index = 0, position } = parseId(id) ?? {};
  // The number of a conversation is not known here. It is shorter than the hash of a room.
  const isHere = isConversation(room) ? id.indexOf('-') < 16 : id === idOfMessage({ room }, index);
  return isHere && position === 0 && index > 0 ? index : undefined;
}
