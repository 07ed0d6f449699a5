/** Commands for the operators of the whole cluster. */

import { MAX_PAUSE_MS } from '../../chat/limits';
import { AUDIT_ROOM } from '../../chat/names';
import { bareNick, inRoom, needs, post } from './actions';
import type { CommandEntry } from './entry';
import { askHistory } from './look-ups';
import { ofRule } from './room-rules';

const SECONDS = { s: 1, m: 60, h: 3600 } as const;

export const FOR_OPERATORS: readonly CommandEntry[] = [
  mute('mute', 'stop somebody from posting anywhere'),
  mute('unmute', 'let somebody post again'),
  { ...ofRule('autojoin', 'auto-join', 'let new people start in this room'), operators: true },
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

function mute(name: 'mute' | 'unmute', help: string): CommandEntry {
  const action = (who: string, text: string) => post({ type: 'mute', who: bareNick(who), on: name === 'mute', text });
  return { name, usage: 'NICK [WHY]', operators: true, help, action };
}

/** `10s`, `5m`, `1h`, `off`; undefined for anything else. */
function parseSeconds(text: string): number | undefined {
  if (text === 'off') return 0;
  const [, digits, unit = 's'] = /^(\d{1,5})([smh]?)$/.exec(text) ?? [];
  const seconds = Number(digits) * SECONDS[(unit || 's') as keyof typeof SECONDS];
  return seconds * 1000 <= MAX_PAUSE_MS ? seconds : undefined;
}
