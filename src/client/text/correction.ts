/** `s/old/new/`, which corrects one's last line. */
import type { CommandOf } from '../../chat/commands';
import type { RecentLine } from './recent';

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
  lastOwn: () => RecentLine | undefined,
): CommandOf<'edit'> | undefined {
  const [, old, better = ''] = CORRECTION.exec(typed) ?? [];
  const line = old === undefined ? undefined : lastOwn();
  if (old === undefined || !line?.text.includes(old) || line.invitation || line.isCut) return undefined;
  return { type: 'edit', room, index: line.index, text: line.text.replace(old, () => better) };
}
