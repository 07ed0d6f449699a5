/** Commands for the operators of the whole cluster. */

import { MAX_PAUSE_MS } from '../../chat/limits';
import { AUDIT_ROOM } from '../../chat/names';
import { bareNick, inRoom, needs, post } from './actions';
import type { CommandEntry } from './entry';
import { askHistory } from './look-ups';

const SECONDS = { s: 1, m: 60, h: 3600 } as const;

export const FOR_OPERATORS: readonly CommandEntry[] = [
  {
    name: 'mute',
    usage: 'NICK [WHY]',
    operators: true,
    help: 'stop somebody from posting anywhere; off after the nick takes that back',
    action: (who, why) => {
      const text = why.replace(/^off(\s+|$)/, '');
      return post({ type: 'mute', who: bareNick(who), on: text === why, text });
    },
  },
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
    action: (count) => askHistory('audit', AUDIT_ROOM, count),
  },
];

/** `10s`, `5m`, `1h`, `off`; undefined for anything else. */
function parseSeconds(text: string): number | undefined {
  if (text === 'off') return 0;
  const [, digits, unit = 's'] = /^(\d{1,5})([smh]?)$/.exec(text) ?? [];
  const seconds = Number(digits) * SECONDS[(unit || 's') as keyof typeof SECONDS];
  return seconds * 1000 <= MAX_PAUSE_MS ? seconds : undefined;
}
