/** The texts with which clients and servers describe retention limits, and messages that no longer exist. */

import { counted } from '../../lib/format';
import { NO_SESSION } from './ids';
import { NOTICE_SENDER_NICK } from './names';

/** Stand-ins for a message that is gone, where a reminder or a thread still refers to it (ADR 90). */
export const EXPIRED_TEXT = 'This message has expired.';
export const DELETED_TEXT = 'This message was deleted.';
export const EXPIRED_FIELDS = { nick: NOTICE_SENDER_NICK, session: NO_SESSION, author: 0, seq: 0, round: 0, time: 0 };

const AGES = [
  [86_400_000, 'day'],
  [3_600_000, 'hour'],
  [60_000, 'minute'],
  [1000, 'second'],
  [1, 'millisecond'],
] as const;

/** Formats a retention limit for display, such as "30 days" or "for ever". */
export function retentionText(ageMs: number): string {
  const unit = AGES.find(([ms]) => ageMs % ms === 0);
  return ageMs > 0 && unit ? counted(ageMs / unit[0], unit[1]) : 'for ever';
}
