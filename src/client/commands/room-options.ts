/** Slash commands that manage a room: invitations, options, moderation, renaming and deletion. */

import type { RoomOption } from '../../chat/state/rooms';
import { isConversation } from '../../chat/values/names';
import { text } from '../../lib/schema';
import { type Action, bareNick, bareRoom, inRoom, needs, onOrOff, post, problem, queryRows, roomOnly } from './actions';
import { type CommandEntry, jsonForm } from './entry';

/** Maps the room option names that users type to their internal names. */
export const OPTIONS: ReadonlyMap<string, RoomOption> = new Map([
  ['private', 'invite-only'],
  ['announcements', 'announcements'],
  ['archived', 'archived'],
  ['autojoin', 'auto-join'],
]);

export const ROOM_OPTIONS: readonly CommandEntry[] = [
  {
    name: 'invite',
    usage: '[USERNAMES]',
    help: 'add people to this room; without USERNAMES, list its pending invitations',
    action: (typed, _, room) => {
      const nicks = typed.match(/[^\s,]+/g)?.map(bareNick);
      if (!nicks) return roomOnly('invitations', room, (name) => queryRows('invited', { room: name }));
      if (isConversation(room))
        return problem('you cannot add people to a direct message; /msg with all their usernames starts a new one');
      return inRoom(room, (name) => ({
        type: 'commands',
        commands: nicks.map((nick) => ({ type: 'add-to-room', room: name, nick })),
      }));
    },
    json: jsonForm('invite', { room: text, nick: text }, ({ room, nick }) =>
      post({ type: 'invite-to-room', room, nick }),
    ),
  },
  {
    name: 'options',
    usage: '[OPTION on|off]',
    help: `show the options of this room, or change one: ${[...OPTIONS.keys()].join(', ')}`,
    action: (typed, _, room) => {
      if (typed === '' && isConversation(room)) return queryRows('chat-retention', {});
      if (typed === '') return inRoom(room, (name) => queryRows('settings', { room: name }));
      const [word = '', on, more] = typed.split(/\s+/);
      const option = OPTIONS.get(word) ?? [...OPTIONS.values()].find((one) => one === word);
      if (!option) return needs('options', `one of ${[...OPTIONS.keys()].join(', ')}, and on or off`);
      if ((on !== 'on' && on !== 'off') || more) return needs(`options ${word}`, 'on or off');
      return roomOnly('options', room, (place) =>
        post({ type: 'set-room-option', room: place, option, on: on === 'on' }),
      );
    },
  },
  {
    name: 'op',
    usage: 'USERNAME [off]',
    help: 'make somebody a moderator of this room',
    action: (who, off, room) =>
      onOrOff('op', off, (on) =>
        inRoom(room, (name) => post({ type: 'set-moderator', room: name, who: bareNick(who), on })),
      ),
  },
  {
    name: 'silence',
    usage: 'USERNAME [everywhere] [WHY]',
    help: 'stop somebody from posting in this room, or everywhere; USERNAME off ends that',
    action: silence,
  },
  {
    name: 'kick',
    usage: 'USERNAME [WHY]',
    help: 'remove somebody from this room, or revoke their invitation',
    action: (who, text, room) =>
      isConversation(room)
        ? problem('you cannot remove somebody from a direct message; /ignore hides their messages')
        : inRoom(room, (name) => post({ type: 'kick', room: name, who: bareNick(who), text })),
  },
  {
    name: 'rename',
    usage: 'NAME',
    help: 'rename this room',
    action: (name, _, room) =>
      roomOnly('name', room, (place) => post({ type: 'rename-room', room: place, name: bareRoom(name) })),
  },
  {
    name: 'delete-room',
    usage: '',
    help: 'delete this room and its messages, for everybody',
    action: (_, __, room) =>
      isConversation(room)
        ? problem('a direct message cannot be deleted as a whole, only its messages')
        : inRoom(room, (place) => post({ type: 'delete-room', room: place, confirmed: true })),
  },
];

/** `/silence`: stops a person from posting in the current room, or in all rooms with `everywhere`. Only `everywhere` takes a reason. */
function silence(nick: string, rest: string, room: string): Action {
  // `everywhere` and `off` may come in either order, because the alias `/unsilence` puts `off` first.
  const [, options = '', text = ''] = /^((?:(?:everywhere|off)(?:\s+|$))*)(.*)$/s.exec(rest) ?? [];
  const who = bareNick(nick);
  const on = !options.includes('off');
  if (options.includes('everywhere')) return post({ type: 'mute', who, on, text });
  if (text !== '') return problem('/silence takes a reason only for all rooms: /silence USERNAME everywhere WHY');
  if (isConversation(room))
    return problem('you cannot silence somebody in a direct message; /ignore hides their messages');
  return inRoom(room, (place) => post({ type: 'silence', room: place, who, on }));
}
