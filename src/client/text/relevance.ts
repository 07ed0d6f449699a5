/** Which lines matter to a person: those of others, those that mention them, and none of people whom they ignore. */

import type { Badge } from '../../chat/feature';
import { badgesOf, type MessageMarks } from '../../chat/kinds';
import type { Level } from '../../chat/levels';
import { hasWord, isForAllHere } from '../../chat/mentions';
import { fold, isConversation } from '../../chat/names';
import type { WindowCommand } from '../commands/actions';
import type { MessageEvent } from '../session/events';

/** The least time between two notifications, milliseconds. */
export const CALL_PAUSE_MS = 2000;

/** The person who reads the lines. */
export interface Viewer {
  readonly session: string;
  readonly nick: string;
  /** Nicks whose lines are hidden. */
  readonly ignored: readonly string[];
  /** Words that mention the person as their nick does. */
  readonly highlights: readonly string[];
  /** The position of the log at which they came. `@here` means them in later lines. */
  readonly onlineAfter?: number | undefined;
}

/** Whether the viewer posted the line. For their other sessions, the nick decides. */
export function isOwn({ session, nick }: Pick<Viewer, 'session' | 'nick'>, message: MessageEvent): boolean {
  return message.session === session || message.nick === nick;
}

/** Whether the line is from somebody else whom the viewer does not ignore. */
export function isOfOthers(viewer: Viewer, message: MessageEvent): boolean {
  return !isOwn(viewer, message) && !isIgnored(viewer.ignored, message.nick);
}

type Mentioned = Pick<Viewer, 'nick' | 'highlights' | 'onlineAfter'>;

/** Whether the line is in a conversation, or mentions this person. */
export function concerns(message: MessageEvent, viewer: Mentioned): boolean {
  return isConversation(message.room) || mentions(message, viewer);
}

function mentions(
  { text, position }: MessageEvent,
  { nick, highlights, onlineAfter = Number.POSITIVE_INFINITY }: Mentioned,
): boolean {
  return hasWord(text, [nick, ...highlights]) || (position > onlineAfter && isForAllHere(text));
}

/** Whether a line of others mentions this person. In a conversation every line is for them, so none stands out. */
export function isMention(message: MessageEvent, viewer: Viewer): boolean {
  return !isConversation(message.room) && isOfOthers(viewer, message) && mentions(message, viewer);
}

/** Whether a new line of somebody else is worth a notification, in a room with this level. */
export function calls(message: MessageEvent, viewer: Mentioned, level: Level): boolean {
  return level === 'all' || (level === 'mentions' && mentions(message, viewer));
}

// ---- Ignored people ---------------------------------------------------------------------------------------------

/** The folded nicks of each list, so that they are not folded again for each line. */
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

/** The list after `/ignore` or `/unignore`, or an answer if the list does not change. @param own the person's nick */
export function ignoredAfter(
  ignored: readonly string[],
  { type, nick }: Extract<WindowCommand, { readonly type: 'ignore' | 'unignore' }>,
  own: string,
): { readonly ignored: readonly string[] } | { readonly say: string } {
  const isThere = isIgnored(ignored, nick);
  if (type === 'unignore') {
    if (!isThere) return { say: `${nick} is not ignored` };
    return { ignored: ignored.filter((each) => fold(each) !== fold(nick)) };
  }
  if (nick === '') return { say: ignoredInWords(ignored) };
  if (isThere) return { say: `${nick} is ignored already` };
  return fold(nick) === fold(own) ? { say: 'that is you' } : { ignored: [...ignored, nick] };
}

export function ignoredInWords(ignored: readonly string[]): string {
  return ignored.length === 0 ? 'nobody is ignored' : `ignored: ${ignored.join(', ')}`;
}

/** What a person sees below a line. @param person their number; 0 if it does not matter which are their own */
export function badgesFor(message: MessageMarks, ignored: readonly string[], person = 0): readonly Badge[] {
  return badgesOf(message, { person, ignores: (nick) => isIgnored(ignored, nick) });
}
