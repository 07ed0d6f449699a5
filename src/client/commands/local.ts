/** Slash commands that the terminal UI or web app handles locally: settings, and which messages are shown. */
import { needs, window } from './actions';
import type { CommandEntry } from './entry';

export const LOCAL: readonly CommandEntry[] = [
  {
    name: 'set',
    usage: '[KEY [VALUE]]',
    onlyInWindow: 'set notify in config.json',
    help: 'show your settings or change one; - restores the default',
    action: (key, value) => window({ type: 'set', key, value }),
  },
  {
    name: 'clear',
    usage: '',
    onlyInWindow: 'clear the screen with your terminal, usually Ctrl-L',
    help: 'clear the screen; PgUp brings the messages back',
    action: () => window({ type: 'clear' }),
  },
  {
    name: 'goto',
    usage: 'PLACE',
    onlyInWindow: 'use /search, or synod history for any part of a room',
    help: 'go to unread messages (unread), a position (1042), a message (#12), 14:05, yesterday, 2026-11-24 14:05, or a synod:// link',
    action: (place) => window({ type: 'goto', place }),
  },
  {
    name: 'latest',
    usage: '',
    onlyInWindow: 'the latest message is always printed last',
    help: 'jump to the latest message, and mark this room as read',
    action: () => window({ type: 'latest' }),
  },
  {
    name: 'readall',
    usage: '',
    onlyInWindow: 'use the window or the web app',
    help: 'mark all rooms, direct messages and threads as read',
    action: () => window({ type: 'read-all' }),
  },
  {
    name: 'open',
    usage: '[NUMBER]',
    onlyInWindow: 'open links with your terminal',
    help: 'open the link or file of the selected message, or the last link; NUMBER counts back from the last',
    action: (back) => {
      return /^([1-9]\d{0,3})?$/.test(back)
        ? window({ type: 'open', back: Number(back || 1) })
        : needs('open', 'a number');
    },
  },
];
