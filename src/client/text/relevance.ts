/** Classifies messages for a user: their own, those that mention them, and those from people whom they ignore. */

import { badgesOf, type MessageMarks } from '../../chat/event-kinds';
import type { Badge } from '../../chat/feature';
import type { OwnSettings } from '../../chat/features/settings';
import { hasWord, isForAllHere } from '../../chat/mentions';
import { fold, isConversation } from '../../chat/names';
import type { Level } from '../../chat/notification-levels';
import type { MessageEvent } from '../session/events';

/** Min interval between two notifications, in milliseconds. */
export const NOTIFY_PAUSE_MS = 2000;

/** The user who reads the messages. */
export interface Viewer {
  readonly session: string;
  readonly nick: string;
  readonly ignored: Ignored;
  /** Extra words that count as a mention, like the user's nick. */
  readonly highlights: readonly string[];
  /** The log position at which the user came online. `@here` counts as a mention only in later messages. */
  readonly onlineAfter?: number | undefined;
}

/** Whether the viewer posted the message. Messages from their other sessions are recognized by the nick. */
export function isOwn({ session, nick }: Pick<Viewer, 'session' | 'nick'>, message: MessageEvent): boolean {
  return message.session === session || message.nick === nick;
}

/** Whether the message is from somebody else whom the viewer does not ignore. */
export function isOfOthers(viewer: Viewer, message: MessageEvent): boolean {
  return !isOwn(viewer, message) && !isIgnored(viewer.ignored, message);
}

type Mentioned = Pick<Viewer, 'nick' | 'highlights' | 'onlineAfter'>;

/** Whether the message is a direct message or mentions the viewer. */
export function concerns(message: MessageEvent, viewer: Mentioned): boolean {
  return isConversation(message.room) || mentions(message, viewer);
}

function mentions(
  { text, position }: MessageEvent,
  { nick, highlights, onlineAfter = Number.POSITIVE_INFINITY }: Mentioned,
): boolean {
  return hasWord(text, [nick, ...highlights]) || (position > onlineAfter && isForAllHere(text));
}

/** Whether to highlight somebody else's message as a mention. Never for direct messages, which all address the viewer. */
export function isMention(message: MessageEvent, viewer: Viewer): boolean {
  return !isConversation(message.room) && isOfOthers(viewer, message) && mentions(message, viewer);
}

/** Whether somebody else's new message should trigger a notification in a room with this notification level. */
export function notifies(message: MessageEvent, viewer: Mentioned, level: Level): boolean {
  return level === 'all' || (level === 'mentions' && mentions(message, viewer));
}

// ---- Ignored people ---------------------------------------------------------------------------------------------

/** The people whose messages are hidden. */
export type Ignored = OwnSettings['ignored'];

type Sender = Pick<MessageEvent, 'nick' | 'author'>;

/** Compares people by number, which outlasts a change of nick. The nick counts only where no number is known. */
export function isIgnored(ignored: Ignored, { nick, author }: Sender): boolean {
  return ignored.some((one) => (author ? one.person === author : fold(one.nick) === fold(nick)));
}

export function withoutIgnored<Message extends Sender>(
  ignored: Ignored,
  messages: readonly Message[],
): readonly Message[] {
  return messages.filter((message) => !isIgnored(ignored, message));
}

/** The badges, such as reactions, below a message. @param person the ID of the user whose reactions are flagged; 0 for none */
export function badgesFor(message: MessageMarks, ignored: Ignored, person = 0): readonly Badge[] {
  return badgesOf(message, { person, ignores: (sender) => isIgnored(ignored, sender) });
}
