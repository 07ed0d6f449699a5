/** Everyday slash commands: join and leave rooms, post, and manage one's own posts. */

import { LEVELS, usualLevel } from '../../chat/values/notification-levels';
import { count, countFrom, optional, text } from '../../lib/schema';
import { UNIT_MS } from '../text/dates';
import { emojiOf, withEmoji } from '../text/emoji';
import {
  type Action,
  bareNick,
  bareRoom,
  inRoom,
  needs,
  post,
  problem,
  queryRows,
  roomOnly,
  say,
  sendQuery,
  window,
} from './actions';
import { type CommandEntry, jsonForm } from './entry';

const MESSAGE_NUMBER = /^(#?[1-9]\d{0,14})?$/;
const INDEX_AND_REST = /^(?:#(\d{1,15})(?: +|$))?(.*)$/s;

export const MESSAGING: readonly CommandEntry[] = [
  {
    name: 'join',
    usage: 'ROOM',
    help: 'join a room and switch to it',
    action: (room) => post({ type: 'join', room: bareRoom(room) }),
  },
  {
    name: 'create',
    usage: 'ROOM',
    help: 'create a room; it is public until you enter /private on',
    action: (room) => post({ type: 'join', room: bareRoom(room), create: true }),
  },
  {
    name: 'leave',
    usage: '[ROOM]',
    help: 'leave this room, or another one',
    action: (other, _, room) => inRoom(other || room, (name) => post({ type: 'leave', room: name, text: '' })),
  },
  {
    name: 'msg',
    usage: 'USERNAME[,USERNAME…] [TEXT]',
    help: 'write to one person, or to up to seven together; without TEXT, open that direct message',
    action: (named, rest) => {
      // The list of nicks may have spaces after its commas, so split the arguments again.
      const [, nicks = '', text = ''] = /^((?:[^\s,]+,\s*)*\S*)\s*(.*)$/s.exec(`${named} ${rest}`) ?? [];
      const room = `@${nicks.split(/,\s*/).filter(Boolean).map(bareNick).join()}`;
      return text === '' ? { type: 'switch', room } : say(room, text, 'message');
    },
  },
  {
    name: 'me',
    usage: 'TEXT',
    help: 'post an action: * alice waves',
    action: (text, _, room) => say(room, text, 'action'),
  },
  {
    name: 'react',
    usage: 'EMOJI [#INDEX|off]',
    help: 'react to the selected or last message: /react tada; off removes the reaction',
    action: (typed, _, room) => react(typed, room),
    onMessage: { title: 'React', key: 'r', start: () => '/react :' },
  },
  {
    name: 'reply',
    usage: '[#INDEX] TEXT',
    help: 'reply in the thread of the selected or last message',
    action: (typed, _, room) => withMessage('reply', typed, (index, text) => say(room, text, 'message', index)),
    onMessage: { title: 'Reply', key: 'q', start: ({ index }) => `/reply #${index} ` },
  },
  {
    name: 'also',
    usage: '[#INDEX] TEXT',
    help: 'reply, and also send the reply to the room',
    action: (typed, _, room) => withMessage('also', typed, (index, text) => say(room, text, 'message', index, true)),
  },
  {
    ...takingIndex('thread', (room, index) => sendQuery({ type: 'thread', room, index })),
    help: 'show the thread of a message',
    json: jsonForm(
      'thread',
      {
        room: optional(text),
        index: count,
        before: optional(count),
        after: optional(countFrom(1)),
        limit: optional(count),
      },
      (page, room) => sendQuery({ type: 'thread', ...page, room }),
    ),
    onMessage: { title: 'Thread', key: 'o' },
  },
  {
    name: 'edit',
    usage: '[#INDEX] TEXT',
    help: 'edit the selected message or your last one; s/old/new/ replaces a part',
    action: (typed, _, room) =>
      withMessage('edit', typed, (index, text) =>
        inRoom(room, (name) => post({ type: 'edit', room: name, index, text })),
      ),
    onMessage: { title: 'Edit', key: 'e', of: 'own' },
  },
  {
    ...takingIndex('delete', (room, index) => post({ type: 'delete', room, index })),
    help: 'delete the selected message or your last one, permanently',
    onMessage: { title: 'Delete', key: 'x', of: 'own', start: ({ index }) => `/delete #${index}` },
  },
  {
    ...takingIndex('pin', (room, index) => post({ type: 'pin', room, index })),
    help: 'pin the selected or last message, for everybody here',
    onMessage: {
      title: 'Pin or unpin',
      key: 'p',
      start: ({ index, pinnedBy }) => `/${pinnedBy ? 'unpin' : 'pin'} #${index}`,
    },
  },
  {
    ...takingIndex('unpin', (room, index) => post({ type: 'unpin', room, index })),
    help: 'unpin the selected or last message',
  },
  {
    name: 'pins',
    usage: '[ROOM]',
    help: 'list the pinned messages of this room, or of another one that you are in',
    action: (other, _, room) => inRoom(other || room, (name) => queryRows('pins', { room: name })),
  },
  {
    ...takingIndex('copy', (_room, index) => window({ type: 'copy', index })),
    onlyInWindow: 'synod history --json has the exact text',
    help: 'copy the code of the selected or last message, or its text if it has no code',
    onMessage: { title: 'Copy', key: 'w' },
  },
  {
    ...takingIndex('unread', (room, index) => post({ type: 'mark-unread', room, index })),
    help: 'mark the selected or last message as unread, with all later ones',
    onMessage: { title: 'Mark unread', key: 'u' },
  },
  {
    name: 'later',
    usage: '[#INDEX] [WHEN|off]',
    onlyInWindow: 'programs send the command later, with a time in milliseconds',
    help: 'save a message in your inbox, now or at a time such as 2h, tomorrow or monday 14:00',
    action: (typed) => {
      const [, index = '0', when = ''] = INDEX_AND_REST.exec(typed) ?? [];
      return window({ type: 'later', index: Number(index), when });
    },
    onMessage: { title: 'Save for later', key: 't', start: ({ index }) => `/later #${index} ` },
  },
  {
    name: 'upload',
    usage: 'PATH [TEXT]',
    onlyInWindow: 'use synod post --file PATH',
    help: 'upload a file, with a caption; /cancel stops the upload',
    action: (path, _, room) => inRoom(room, () => window({ type: 'upload', path })),
  },
  {
    name: 'save',
    usage: '[#INDEX] [PATH]',
    onlyInWindow: 'download the file from the link in its message',
    help: 'save the file of the selected message, or the last file; by default in your downloads folder',
    action: (typed) => {
      const [, index = '0', path = ''] = INDEX_AND_REST.exec(typed) ?? [];
      return window({ type: 'save', index: Number(index), path });
    },
  },
  {
    ...takingIndex('more', (_room, index) => window({ type: 'fold', index })),
    onlyInWindow: 'long messages are printed whole',
    help: 'expand or collapse a long message',
    onMessage: { title: 'More', key: 'm' },
  },
  {
    name: 'mute',
    usage: '[on|off]',
    help: 'mute this room, or unmute it if it is muted',
    action: (typed, _, room) => {
      if (!/^(on|off)?$/.test(typed))
        return problem('/mute mutes this room; /silence USERNAME stops somebody from posting');
      const command = { type: 'level', room, level: typed === 'off' ? usualLevel(room) : 'muted' } as const;
      return inRoom(room, () => ({ type: 'command', command, toggles: typed === '' }));
    },
  },
  {
    name: 'level',
    usage: '[all|mentions|muted]',
    help: 'choose which messages of this room notify you, on all your devices; without a level: list them',
    action: (typed, _, room) => {
      if (typed === '') return queryRows('levels');
      const level = LEVELS.find((one) => one === typed);
      return level
        ? inRoom(room, (name) => post({ type: 'level', room: name, level }))
        : needs('level', 'all, mentions or muted');
    },
  },
  {
    name: 'nick',
    usage: 'NAME',
    help: 'change your username',
    action: (nick) => post({ type: 'nick', nick }),
  },
  {
    name: 'topic',
    usage: '[TEXT]',
    help: 'show or set the topic; - removes it',
    action: (text, _, room) => {
      if (text === '') return roomOnly('topic', room, (name) => queryRows('rooms', { room: name }));
      return roomOnly('topic', room, (name) => post({ type: 'topic', room: name, text: text === '-' ? '' : text }));
    },
  },
  {
    name: 'retain',
    usage: '[all] 30d|forever',
    help: 'set how long messages are kept here, or everywhere; also 12h or 90m',
    action: (age, _, room) => setRetention(room, age),
    json: jsonForm('retain', { room: text, keep: text }, ({ room, keep }) => setRetention(room, keep)),
  },
];

export const UNSENT_MESSAGES: readonly CommandEntry[] = [
  {
    name: 'retry',
    usage: '[all|NUMBER]',
    onlyInWindow: 'send the failed message again yourself',
    help: 'resend failed messages: the last one, or all; NUMBER counts back from the last',
    action: (which) => ({ type: 'retry', which }),
  },
  {
    name: 'cancel',
    usage: '[all|NUMBER]',
    onlyInWindow: 'each line is posted as soon as it is read',
    help: 'cancel unsent messages: the last one, or all; NUMBER counts back from the last',
    action: (which) => ({ type: 'cancel', which }),
  },
];

/** Parses the arguments `[#INDEX] TEXT`, and passes them to `action`. The index is 0 if the user gave none. */
function withMessage(name: string, typed: string, action: (index: number, text: string) => Action): Action {
  const [, index = '0', text = typed] = /^#([1-9]\d{0,14})(?:\s|$)(.*)$/s.exec(typed) ?? [];
  return text.trim() === '' ? needs(name, 'a TEXT') : action(Number(index), text);
}

/** Returns the name, usage and action of a command whose only argument is `[#INDEX]`. `make` receives 0 if the user gave no index. */
export function takingIndex(name: string, make: (room: string, index: number) => Action): Omit<CommandEntry, 'help'> {
  const action = (typed: string, _: string, room: string) =>
    MESSAGE_NUMBER.test(typed)
      ? inRoom(room, (bare) => make(bare, Number(typed.replace('#', ''))))
      : problem(`/${name} takes the number of a message, such as #12, or nothing`);
  return { name, usage: '[#INDEX]', action };
}

/** `/react`. Takes an emoji or its name, with optional colons. A name that is not a known emoji must be written as `:name:`. */
function react(words: string, room: string): Action {
  const [typed = '', ...rest] = words.split(/\s+/);
  const reference = rest.filter((word) => word !== 'off').join(' ');
  if (typed === '' || !MESSAGE_NUMBER.test(reference))
    return needs('react', 'EMOJI, and optionally a message number, such as #12');
  const [, short] = /^:?([\w+-]*):?$/.exec(typed) ?? [];
  const emoji = short === undefined ? withEmoji(typed) : emojiOf(`:${short.toLowerCase()}:`);
  if (short !== undefined && emoji.startsWith(':') && (emoji !== typed || short === '')) {
    return problem(`there is no emoji :${short.slice(0, 32)}:; Tab completes their names`);
  }
  const index = Number(reference.replace('#', ''));
  return inRoom(room, (where) => post({ type: 'react', room: where, index, emoji, on: !rest.includes('off') }));
}

/** Creates the action that sets a room's retention limit. `typed` is an age such as `30d`, or `forever`. */
function setRetention(room: string, typed: string): Action {
  const match = /^(all +)?(?:forever|([1-9]\d{0,7}) *([mhd]))$/.exec(typed.trim().toLowerCase());
  if (!match) return needs('retain', 'an age, such as 30d, 12h or 90m, or forever');
  const [, all, number = 0, unit = ''] = match;
  const ageMs = Number(number) * (UNIT_MS[unit] ?? 0);
  if (all) return post({ type: 'set-chat-retention', ageMs, confirmed: true });
  return roomOnly('retention of its own; /retain all sets that of the whole chat', room, (name) =>
    post({ type: 'retain', room: name, ageMs, confirmed: true }),
  );
}
