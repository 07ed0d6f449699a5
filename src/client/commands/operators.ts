/** Commands for the operators of the whole cluster. */

import { MAX_PAUSE_MS } from '../../chat/limits';
import { AUDIT_ROOM } from '../../chat/names';
import type { RulingKind } from '../../chat/permissions';
import { ask, bareNick, bareRoom, inRoom, needs, post } from './actions';
import type { CommandEntry } from './entry';
import { askHistory } from './look-ups';

const SECONDS = { s: 1, m: 60, h: 3600 } as const;

export const FOR_OPERATORS: readonly CommandEntry[] = [
  ruling('ban', 'rule', 'ban', 'keep somebody out of the cluster'),
  ruling('unban', 'pardon', 'ban', 'let somebody in again'),
  ruling('mute', 'rule', 'mute', 'stop somebody from posting'),
  ruling('unmute', 'pardon', 'mute', 'let somebody post again'),
  ruling('admit', 'rule', 'admit', 'add somebody to the list of those who may come in'),
  ruling('expel', 'rule', 'expel', 'remove somebody from that list'),
  {
    name: 'access',
    usage: 'open|listed',
    operators: true,
    help: 'let in everybody, or only those on the list',
    action: (mode) =>
      mode === 'open' || mode === 'listed' ? post({ type: 'access', mode }) : needs('access', 'open or listed'),
  },
  {
    name: 'strip',
    usage: 'NICK [WHY]',
    operators: true,
    help: 'take a nick away from its owner',
    action: (nick, text) => post({ type: 'strip', nick: bareNick(nick), text }),
  },
  closing('shut', 'close a room: everybody leaves, and nobody can join'),
  closing('reopen', 'open a closed room again'),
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
    name: 'rulings',
    usage: '',
    operators: true,
    help: 'list who is let in, banned and muted',
    action: () => ask({ type: 'query', what: 'rulings', name: '' }),
  },
  {
    name: 'audit',
    usage: '[COUNT]',
    operators: true,
    help: 'show what operators did',
    action: (count) => askHistory('audit', AUDIT_ROOM, count),
  },
];

function ruling(name: string, type: 'rule' | 'pardon', kind: RulingKind, help: string): CommandEntry {
  return {
    name,
    usage: 'WHO [WHY]',
    operators: true,
    help,
    action: (who, text) => post({ type, ruling: kind, who: bareNick(who), text }),
  };
}

function closing(type: 'shut' | 'reopen', help: string): CommandEntry {
  return {
    name: type,
    usage: 'ROOM [WHY]',
    operators: true,
    help,
    action: (room, text) => post({ type, room: bareRoom(room), text }),
  };
}

/** `10s`, `5m`, `1h`, `off`; undefined for anything else. */
function parseSeconds(text: string): number | undefined {
  if (text === 'off') return 0;
  const [, digits, unit = 's'] = /^(\d{1,5})([smh]?)$/.exec(text) ?? [];
  const seconds = Number(digits) * SECONDS[(unit || 's') as keyof typeof SECONDS];
  return seconds * 1000 <= MAX_PAUSE_MS ? seconds : undefined;
}
