/** What a TAGMSG is in the chat, which events of the chat are a TAGMSG, and the tags of a reply. */

import type { Command } from '../../chat/commands';
import { MAX_EMOJI_UNITS } from '../../chat/features/reactions';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { idOfMessage, indexOfId } from './ids';
import { filterTags, formatTags, parseTags, type Tags } from './message';

/** Never in the log. */
export const TYPING = '+typing';
const REACT = '+draft/react';
const UNREACT = '+draft/unreact';
/** Clients name the line with either of these. */
const REPLY = ['+reply', '+draft/reply'];

/** @param room a name, or `@nick` @param tags those of the client */
export function commandOf(room: string, tags: Tags): Command {
  const emoji = tags[REACT] ?? tags[UNREACT] ?? '';
  const index = targetIn(room, tags);
  const isReaction = index !== undefined && emoji !== '' && emoji.length <= MAX_EMOJI_UNITS;
  if (isReaction) return { type: 'react', room, index, emoji, on: REACT in tags };
  return { type: 'tags', room, text: formatTags(tags) };
}

/** The index of the line that tags answer; undefined: they name no line of this room. */
export function targetIn(room: string, tags: Tags): number | undefined {
  return indexOfId(room, REPLY.map((name) => tags[name]).find(Boolean) ?? '');
}

/** The tags that name the target of an event. */
export function replyTags(event: MessageEvent | RoomEvent): Tags {
  const { target } = event;
  return target === undefined ? {} : Object.fromEntries(REPLY.map((name) => [name, idOfMessage(event, target)]));
}

/** @returns undefined: the event is no TAGMSG */
export function tagsOf(event: RoomEvent): Tags | undefined {
  if (event.event === 'tags') return clientTags(parseTags(event.text));
  if (event.event !== 'reaction') return undefined;
  return { ...replyTags(event), [event.on ? REACT : UNREACT]: event.emoji };
}

/** The tags that clients may add: their names begin with `+`. Names cannot be escaped, and the log may have any text as one. */
export function clientTags(tags: Tags): Tags {
  return filterTags(tags, (name) => name !== TYPING && /^\+[\w./-]+$/.test(name));
}
