/** Classifies messages for a user: their own, those that mention them, and those from people whom they ignore. */

import { badgesOf, type MessageMarks } from '../../chat/event-kinds';
import type { Badge } from '../../chat/feature';
import { hasWord, isForAllHere } from '../../chat/mentions';
import { fold, isConversation } from '../../chat/names';
import type { Level } from '../../chat/notification-levels';
import type { WindowCommand } from '../commands/actions';
import type { MessageEvent } from '../session/events';

/** Min interval between two notifications, in milliseconds. */
export const NOTIFY_PAUSE_MS = 2000;

/** The user who reads the messages. */
export interface Viewer {
  readonly session: string;
  readonly nick: string;
  /** Nicks whose messages are hidden. */
  readonly ignored: readonly string[];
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
  return !isOwn(viewer, message) && !isIgnored(viewer.ignored, message.nick);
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

/** Caches the case-folded nicks of each ignore list, so that they are not folded again for every message. */
const foldedNicks = new WeakMap<readonly string[], ReadonlySet<string>>();

/** Whether a nick is on the list. Ignores upper and lower case. */
export function isIgnored(ignored: readonly string[], nick: string): boolean {
  return ignored.length > 0 && folded(ignored).has(fold(nick));
}

export function withoutIgnored<Message extends { readonly nick: string }>(
  ignored: readonly string[],
  messages: readonly Message[],
): readonly Message[] {
  return messages.filter(({ nick }) => !isIgnored(ignored, nick));
}

function folded(ignored: readonly string[]): ReadonlySet<string> {
  const known = foldedNicks.get(ignored);
  if (known) return known;
  const nicks = new Set(ignored.map(fold));
  foldedNicks.set(ignored, nicks);
  return nicks;
}

/** Applies `/ignore` or `/unignore`: returns the new list, or a reply to show if it is unchanged. @param ownNick the user's nick */
export function ignoredAfter(
  ignored: readonly string[],
  { type, nick }: Extract<WindowCommand, { readonly type: 'ignore' | 'unignore' }>,
  ownNick: string,
): { readonly ignored: readonly string[] } | { readonly say: string } {
  const isThere = isIgnored(ignored, nick);
  if (type === 'unignore') {
    if (!isThere) return { say: `${nick} is not ignored` };
    return { ignored: ignored.filter((each) => fold(each) !== fold(nick)) };
  }
  if (nick === '') return { say: formatIgnored(ignored) };
  if (isThere) return { say: `${nick} is ignored already` };
  return fold(nick) === fold(ownNick) ? { say: 'you cannot ignore yourself' } : { ignored: [...ignored, nick] };
}

export function formatIgnored(ignored: readonly string[]): string {
  return ignored.length === 0 ? 'nobody is ignored' : `ignored: ${ignored.join(', ')}`;
}

/** The badges, such as reactions, below a message. @param person the ID of the user whose reactions are flagged; 0 for none */
export function badgesFor(message: MessageMarks, ignored: readonly string[], person = 0): readonly Badge[] {
  return badgesOf(message, { person, ignores: (nick) => isIgnored(ignored, nick) });
}
