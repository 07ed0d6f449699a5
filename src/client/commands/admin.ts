/** Slash commands for the admins of the whole chat. */

import { AUDIT_ROOM } from '../../chat/names';
import { problem, sendQuery } from './actions';
import type { CommandEntry } from './entry';
import { MAX_HISTORY } from './queries';

const DEFAULT_AUDIT_MESSAGES = 50;

export const FOR_ADMINS: readonly CommandEntry[] = [
  {
    name: 'audit',
    usage: '[COUNT]',
    admins: true,
    help: 'show the audit log of what admins did',
    action: (count) => {
      const limit = count === '' ? DEFAULT_AUDIT_MESSAGES : Number(count);
      const isCount = Number.isInteger(limit) && limit >= 1 && limit <= MAX_HISTORY;
      return isCount
        ? sendQuery({ type: 'history', room: AUDIT_ROOM, before: 0, limit })
        : problem(`/audit takes a number of entries from 1 to ${MAX_HISTORY}`);
    },
  },
];
