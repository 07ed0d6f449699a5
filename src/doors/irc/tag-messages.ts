/** What a TAGMSG is in the chat, and which events of the chat are a TAGMSG. */

import type { Command } from '../../chat/commands';
import { MAX_EMOJI_UNITS } from '../../chat/features/reactions';
import type { RoomEvent } from '../../client/session/events';
import { idOfLine, lineOfId } from './ids';
import { formatTags, parseTags, type Tags } from './message';

const REACT = '+draft/react';
const UNREACT = '+draft/unreact';
/** Clients name the line with either of these. */
const REPLY = ['+reply', '+draft/reply'];

/** @param room a name, or `@nick` @param tags those of the client */
export function commandOf(room: string, tags: Tags): Command {
  const emoji = tags.get(REACT) ?? tags.get(UNREACT) ?? '';
  const index = lineOfId(room, REPLY.map((name) => tags.get(name)).find(Boolean) ?? '');
  const isReaction = index !== undefined && emoji !== '' && emoji.length <= MAX_EMOJI_UNITS;
  if (isReaction) return { type: 'react', room, index, emoji, on: tags.has(REACT) };
  return { type: 'tags', room, text: formatTags(tags) };
}

/** @returns undefined: the event is no TAGMSG */
export function tagsOf(event: RoomEvent): Tags | undefined {
  if (event.event === 'tags') return clientTags(parseTags(event.text));
  if (event.event !== 'reaction') return undefined;
  const id = idOfLine(event, event.target ?? 0);
  return new Map([...REPLY.map((name) => [name, id] as const), [event.on ? REACT : UNREACT, event.emoji]]);
}

/** The tags that clients may add: their names begin with `+`. Names cannot be escaped, and the log may have any text as one. */
export function clientTags(tags: Tags): Tags {
  return new Map([...tags].filter(([name]) => /^\+[\w./-]+$/.test(name)));
}
