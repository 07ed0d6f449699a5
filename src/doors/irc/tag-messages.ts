/** What a TAGMSG is in the chat, and which events of the chat are a TAGMSG. */
import type { Command } from '../../chat/commands';
import type { RoomEvent } from '../../client/session/events';
import { formatTags, parseTags, type Tags } from './message';

/** @param room a name, or `@nick` @param tags those of the client */
export function commandOf(room: string, tags: Tags): Command {
  return { type: 'tags', room, text: formatTags(tags) };
}

/** @returns undefined: the event is no TAGMSG */
export function tagsOf(event: RoomEvent): Tags | undefined {
  return event.event === 'tags' ? clientTags(parseTags(event.text)) : undefined;
}

/** The tags that clients may add: their names begin with `+`. Names cannot be escaped, and the log may have any text as one. */
export function clientTags(tags: Tags): Tags {
  return new Map([...tags].filter(([name]) => /^\+[\w./-]+$/.test(name)));
}
