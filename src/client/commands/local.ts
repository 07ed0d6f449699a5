/** Slash commands that the terminal UI or web app handles locally: settings, and which messages are shown. */
import { bareNick, needs, onOrOff, window } from './actions';
import { type CommandEntry, onlyInWindow } from './entry';

const NOT_FOR_SCRIPTS = {
  missing: { in: ['json'], instead: 'leave out the messages of a nick in your script' },
} as const;
const NO_SETTINGS = onlyInWindow('lines have no colours; config.json has nick, room, history, ignored and notify');

export const LOCAL: readonly CommandEntry[] = [
  {
    name: 'set',
    usage: '[KEY [VALUE]]',
    ...NO_SETTINGS,
    help: 'show your settings or change one; - restores the default',
    action: (key, value) => window({ type: 'set', key, value }),
  },
  {
    name: 'ignore',
    usage: '[NICK] [off]',
    ...NOT_FOR_SCRIPTS,
    help: "hide somebody's messages, or show them again; without a nick: list whom you ignore",
    action: (nick, off) =>
      onOrOff('ignore', off, (on) => window({ type: on ? 'ignore' : 'unignore', nick: bareNick(nick) })),
  },
  {
    name: 'clear',
    usage: '',
    ...onlyInWindow('your terminal clears itself, mostly with Ctrl-L'),
    help: 'clear the screen; PgUp brings the messages back',
    action: () => window({ type: 'clear' }),
  },
  {
    name: 'goto',
    usage: 'PLACE',
    ...onlyInWindow('use /search, or synod history for any part of a room'),
    help: 'go to unread messages (unread), a position (1042), a message (#12), 14:05, yesterday, 2026-11-24 14:05, or a synod:// link',
    action: (place) => window({ type: 'goto', place }),
  },
  {
    name: 'open',
    usage: '[NUMBER]',
    ...onlyInWindow('your terminal opens links'),
    help: 'open the link or file of the message that you picked, or the last one of this room, or the NUMBER-th from the end',
    action: (back) => {
      return /^([1-9]\d{0,3})?$/.test(back)
        ? window({ type: 'open', back: Number(back || 1) })
        : needs('open', 'a number');
    },
  },
];
