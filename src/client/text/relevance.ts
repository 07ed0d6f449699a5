/** Classifies messages for a user: their own, those that mention them, and those from people whom they ignore. */

import { badgesOf, type MessageMarks } from '../../chat/api/event-kinds';
import type { OwnSettings } from '../../chat/features/settings/settings';
import type { Badge } from '../../chat/rules/feature';
import { fold, isConversation, nicksIn } from '../../chat/values/names';
import type { Level } from '../../chat/values/notification-levels';
import type { UrgencyDetails } from '../../chat/values/urgency';
import type { MessageEvent } from '../session/events';

/** Min interval between two notifications, in milliseconds. */
export const NOTIFY_PAUSE_MS = 2000;

/** The user who reads the messages. */
export interface Viewer {
  readonly session: string;
  /** The user's numeric ID; 0 until it is known. */
  readonly person: number;
  readonly device?: string | undefined;
  readonly ignored: Ignored;
}

/** Whether the viewer posted the message, or it is a notice that this device has caused. */
export function isOwn({ session, person, device = '' }: Omit<Viewer, 'ignored'>, message: MessageEvent): boolean {
  return message.session === session || message.author === person || message.knownTo?.includes(device) === true;
}

/** The numeric ID of the person whom an event is about. In a kick, for example, that is not the event's author. */
export function subjectOf(event: Sender & { readonly person?: number }): number | undefined {
  return event.person ?? event.author;
}

/** Whether the message is from somebody else whom the viewer does not ignore. */
export function isOfOthers(viewer: Viewer, message: MessageEvent): boolean {
  return !isOwn(viewer, message) && !isIgnored(viewer.ignored, message);
}

/** Whether the message is a direct message or notifies its reader. */
export function concerns(message: MessageEvent): boolean {
  return isConversation(message.room) || message.notifies !== undefined;
}

/** Whether to highlight somebody else's message as a mention. Never for direct messages, which all address the viewer. */
export function isMention(message: MessageEvent, viewer: Viewer): boolean {
  return !isConversation(message.room) && isOfOthers(viewer, message) && concerns(message);
}

/** Whether somebody else's new message should trigger a notification in a room with this notification level. */
export function notifies(message: MessageEvent, level: Level): boolean {
  return message.notifies ? level !== 'muted' : level === 'all' && !message.threadOnly;
}

/**
 * Whether this escalation step of an urgent message pages the person. Only a message that still awaits acknowledgement
 * lists recipients.
 */
export function isPagedBy({ called }: Pick<UrgencyDetails, 'called'>, person: number): boolean {
  return called?.includes(person) === true;
}

// ---- Ignored people ---------------------------------------------------------------------------------------------

/** The people whose messages are hidden. */
export type Ignored = OwnSettings['ignored'];

type Sender = Pick<MessageEvent, 'author'>;

export function isIgnored(ignored: Ignored, { author }: Sender): boolean {
  return ignored.some(({ person }) => person === author);
}

/** Whether the user ignores all the other people in a direct conversation. */
export function ignoresAllIn(ignored: Ignored, room: string): boolean {
  return nicksIn(room).every((nick) => ignored.some((one) => fold(one.nick) === fold(nick)));
}

export function withoutIgnored<Message extends Sender>(
  ignored: Ignored,
  messages: readonly Message[],
): readonly Message[] {
  return messages.filter((message) => !isIgnored(ignored, message));
}

/** The badges, such as reactions, below a message. The reactions of the user with the ID `person` are marked as their own. */
export function badgesFor(message: MessageMarks, ignored: Ignored, person = 0): readonly Badge[] {
  return badgesOf(message, { person, ignores: (sender) => isIgnored(ignored, sender) });
}
