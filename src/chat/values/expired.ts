/** Stands in for a message that retention has deleted, where a reminder or a thread still refers to it (ADR 90). */

import { NO_SESSION } from './ids';
import { NOTICE_SENDER_NICK } from './names';

export const EXPIRED_TEXT = 'This message has expired.';
export const EXPIRED_FIELDS = { nick: NOTICE_SENDER_NICK, session: NO_SESSION, author: 0, seq: 0, round: 0, time: 0 };
