/** Converts between IRC's TAGMSG and the chat's commands and events, and handles reply tags. */

import type { Command } from '../../chat/api/commands';
import { MAX_EMOJI_UNITS } from '../../chat/features/messages/reactions';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { idOfMessage, indexOfId } from './ids';
import { filterTags, formatTags, parseTags, type Tags } from './message';

/** The typing indicator tag. It is never stored in the log. */
export const TYPING = '+typing';
const REACT = '+draft/react';
const UNREACT = '+draft/unreact';
/** The two names of the IRC tag that marks a message as a reply. Its value is the `msgid` of the original message. */
const REPLY = ['+reply', '+draft/reply'];

/**
 * Converts a TAGMSG to a reaction, or else to a generic `tags` command.
 * @param room a room name, or `@nick`
 */
export function commandOf(room: string, tags: Tags): Command {
  const emoji = tags[REACT] ?? tags[UNREACT] ?? '';
  const index = targetIn(room, tags);
  const isReaction = index !== undefined && emoji !== '' && emoji.length <= MAX_EMOJI_UNITS;
  if (isReaction) return { type: 'react', room, index, emoji, on: REACT in tags };
  return { type: 'tags', room, text: formatTags(tags) };
}

/** The index of the message in the reply tag; undefined if the tags name no message of this room. */
export function targetIn(room: string, tags: Tags): number | undefined {
  return indexOfId(room, REPLY.map((name) => tags[name]).find(Boolean) ?? '');
}

/** The reply tags with the `msgid` of the message that a reply, reaction or edit refers to. */
export function replyTags(event: MessageEvent | RoomEvent): Tags {
  const { target } = event;
  return target === undefined ? {} : Object.fromEntries(REPLY.map((name) => [name, idOfMessage(event, target)]));
}

/** The tags with which an event is sent as a TAGMSG; undefined for other kinds of events. */
export function tagsOf(event: RoomEvent): Tags | undefined {
  if (event.event === 'tags') return clientTags(parseTags(event.text));
  if (event.event !== 'reaction') return undefined;
  return { ...replyTags(event), [event.on ? REACT : UNREACT]: event.emoji };
}

/** Keeps the client tags (`+name`), except typing. Drops invalid tag names, because IRC has no way to escape a name. */
export function clientTags(tags: Tags): Tags {
  return filterTags(tags, (name) => name !== TYPING && /^\+[\w./-]+$/.test(name));
}
