/** Commands for the operators of the whole cluster. */

import { MAX_PAUSE_MS } from '../../chat/limits';
import { AUDIT_ROOM } from '../../chat/names';
import { ask, inRoom, needs, post, problem } from './actions';
import type { CommandEntry } from './entry';
import { MAX_HISTORY } from './look-ups';

const DEFAULT_AUDIT_LINES = 50;
const SECONDS = { s: 1, m: 60, h: 3600 } as const;

export const FOR_OPERATORS: readonly CommandEntry[] = [
  {
    name: 'slow',
    usage: '10s|5m|1h|off',
    operators: true,
    help: 'allow each person one post in this time in this room',
    action: (time, _, room) => {
      const seconds = parseSeconds(time);
      if (seconds === undefined) return needs('slow', '10s, 5m, 1h, at most 24h, or off');
      return inRoom(room, (name) => post({ type: 'slow', room: name, pauseMs: seconds * 1000 }));
    },
  },
  {
    name: 'audit',
    usage: '[COUNT]',
    operators: true,
    help: 'show what operators did',
    action: (count) => {
      const limit = count === '' ? DEFAULT_AUDIT_LINES : Number(count);
      const isCount = Number.isInteger(limit) && limit >= 1 && limit <= MAX_HISTORY;
      return isCount
        ? ask({ type: 'history', room: AUDIT_ROOM, before: 0, limit })
        : problem(`/audit takes 1 to ${MAX_HISTORY}`);
    },
  },
];

/** `10s`, `5m`, `1h`, `off`; undefined for anything else. */
function parseSeconds(text: string): number | undefined {
  if (text === 'off') return 0;
  const [, digits, unit = 's'] = /^(\d{1,5})([smh]?)$/.exec(text) ?? [];
  const seconds = Number(digits) * SECONDS[(unit || 's') as keyof typeof SECONDS];
  return seconds * 1000 <= MAX_PAUSE_MS ? seconds : undefined;
}
