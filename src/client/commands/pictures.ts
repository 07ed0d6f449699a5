/** The commands for one's photo, and for the chat's name and icon. */
import { bareNick, needs, post, queryRows, window } from './actions';
import type { CommandEntry } from './entry';

export const PICTURES: readonly CommandEntry[] = [
  {
    name: 'photo',
    usage: 'PATH|remove',
    onlyInWindow: 'use the web app, or POST /api/photo',
    help: 'set or remove your photo; admins can add a USERNAME to remove',
    action: (path) => {
      const [isRemoval, who = ''] = /^remove(?: +(\S+))?$/.exec(path) ?? [];
      if (isRemoval) return post({ type: 'remove-photo', who: bareNick(who) });
      return path === '' ? needs('photo', 'a PATH, or remove') : window({ type: 'picture', use: 'photo', path });
    },
  },
  {
    name: 'chat-name',
    usage: '[TEXT]',
    admins: true,
    help: "show or set the chat's name",
    action: (name) => (name === '' ? queryRows('branding') : post({ type: 'set-chat-name', name })),
  },
  {
    name: 'chat-icon',
    usage: 'PATH',
    admins: true,
    onlyInWindow: 'use the web app, or POST /api/chat-icon',
    help: "set the chat's icon; /chat-icon remove restores the default",
    action: (path) =>
      path === 'remove' ? post({ type: 'remove-chat-icon' }) : window({ type: 'picture', use: 'chat-icon', path }),
  },
];
