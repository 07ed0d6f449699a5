/** The `s/old/new/` shorthand, which edits the user's last message. */
import type { CommandOf } from '../../chat/api/commands';
import type { ByName } from '../../chat/values/room-address';
import type { RecentMessage } from './recent-messages';

const CORRECTION = /^s\/([^/\n]+)\/([^/\n]*)\/$/;

export function isCorrection(typed: string): boolean {
  return CORRECTION.test(typed);
}

/**
 * Converts the shorthand `s/old/new/` to an edit of the user's last message.
 * @param lastOwn finds the user's last message in the room
 * @returns the edit command; undefined if the text is not a correction that applies to that message
 */
export function correctionIn(
  typed: string,
  room: string,
  lastOwn: () => RecentMessage | undefined,
): ByName<CommandOf<'edit'>> | undefined {
  const [, old, better = ''] = CORRECTION.exec(typed) ?? [];
  const message = old === undefined ? undefined : lastOwn();
  if (old === undefined || !message?.text.includes(old) || message.invitation || message.isCut) return undefined;
  return { type: 'edit', room, index: message.index, text: message.text.replace(old, () => better) };
}
