/** `s/old/new/`, which corrects one's last line. */
import type { CommandOf } from '../../chat/commands';
import type { RecentMessage } from './recent';

const CORRECTION = /^s\/([^/\n]+)\/([^/\n]*)\/$/;

export function isCorrection(typed: string): boolean {
  return CORRECTION.test(typed);
}

/**
 * @param lastOwn finds the writer's last line in the room
 * @returns undefined: the text is no correction of that line, and is posted as it is
 */
export function correctionIn(
  typed: string,
  room: string,
  lastOwn: () => RecentMessage | undefined,
): CommandOf<'edit'> | undefined {
  const [, old, better = ''] = CORRECTION.exec(typed) ?? [];
  const message = old === undefined ? undefined : lastOwn();
  if (old === undefined || !message?.text.includes(old) || message.invitation || message.isCut) return undefined;
  return { type: 'edit', room, index: message.index, text: message.text.replace(old, () => better) };
}
