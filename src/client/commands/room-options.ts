/** Commands that say who may come into a room and who may do what there, and what becomes of it. */

import { isConversation } from '../../chat/names';
import type { RoomRule } from '../../chat/rooms';
import { text } from '../../lib/schema';
import { type Action, ask, bareNick, bareRoom, inRoom, needs, ofRoom, onOrOff, post, problem } from './actions';
import { type CommandEntry, jsonForm } from './entry';

/** The rules, as people call them. */
export const RULES: ReadonlyMap<string, RoomRule> = new Map([
  ['private', 'invite-only'],
  ['moderated', 'moderated'],
  ['freetopic', 'free-topic'],
  ['archived', 'archived'],
  ['autojoin', 'auto-join'],
]);

export const ROOM_RULES: readonly CommandEntry[] = [
  {
    name: 'invite',
    usage: '[NICK]',
    help: 'invite somebody into this room; without a nick: list who may join this private room and is not in it',
    action: (nick, _, room) => {
      if (nick === '') return ofRoom('invitations', room, (name) => ask({ type: 'query', what: 'invited', name }));
      if (isConversation(room))
        return problem('a conversation takes nobody else in; /msg with all their nicks begins another one');
      return inRoom(room, (name) => post({ type: 'ask-in', room: name, nick: bareNick(nick) }));
    },
    json: jsonForm('invite', { room: text, nick: text }, ({ room, nick }) => post({ type: 'ask-in', room, nick })),
  },
  {
    name: 'rules',
    usage: '[RULE on|off]',
    help: `show the rules of this room, or change one: ${[...RULES.keys()].join(', ')}`,
    action: (typed, _, room) => {
      if (typed === '') return ofRoom('rules', room, (name) => ask({ type: 'query', what: 'rules', name }));
      const [word = '', on, more] = typed.split(/\s+/);
      const rule = RULES.get(word) ?? [...RULES.values()].find((one) => one === word);
      if (!rule) return needs('rules', `one of ${[...RULES.keys()].join(', ')}, and on or off`);
      if ((on !== 'on' && on !== 'off') || more) return needs(`rules ${word}`, 'on or off');
      return ofRoom('rules', room, (place) => post({ type: 'set-rule', room: place, rule, on: on === 'on' }));
    },
  },
  ofRoomOperators('voice', 'let-speak', 'let somebody post here while the room is moderated'),
  ofRoomOperators('op', 'appoint', 'make somebody an operator of this room, as whoever created it is'),
  {
    name: 'mute',
    usage: 'NICK [everywhere] [off] [WHY]',
    help: 'stop somebody from posting in this room, or everywhere; off takes that back',
    action: mute,
  },
  {
    name: 'kick',
    usage: 'NICK [WHY]',
    help: 'remove somebody from this room, or take their invitation back',
    action: (who, text, room) => inRoom(room, (name) => post({ type: 'kick', room: name, who: bareNick(who), text })),
  },
  {
    name: 'rename',
    usage: 'NAME',
    help: 'give this room another name',
    action: (name, _, room) =>
      ofRoom('name', room, (place) => post({ type: 'rename-room', room: place, name: bareRoom(name) })),
  },
  {
    name: 'delete-room',
    usage: '',
    help: 'delete this room and its messages, for everybody',
    action: (_, __, room) =>
      isConversation(room)
        ? problem('a conversation cannot be deleted')
        : inRoom(room, (place) => post({ type: 'delete-room', room: place, confirmed: true })),
  },
];

/** The log has one command for a room and one for the whole chat. Only the second one has a reason. */
function mute(nick: string, rest: string, room: string): Action {
  // `/unmute` puts `off` first, so the two words may come in either order.
  const [, options = '', text = ''] = /^((?:(?:everywhere|off)(?:\s+|$))*)(.*)$/s.exec(rest) ?? [];
  const [who, on] = [bareNick(nick), !options.includes('off')];
  if (options.includes('everywhere')) return post({ type: 'mute', who, on, text });
  if (text !== '') return problem('/mute takes a reason only after everywhere: /mute NICK everywhere WHY');
  if (isConversation(room))
    return problem('you cannot mute somebody in a direct message; /ignore hides their messages');
  return inRoom(room, (place) => post({ type: 'silence', room: place, who, on }));
}

/** A command about somebody in this room, for its operators. */
function ofRoomOperators(name: string, type: 'appoint' | 'let-speak', help: string): CommandEntry {
  const action = (who: string, off: string, room: string) =>
    onOrOff(name, off, (on) => inRoom(room, (place) => post({ type, room: place, who: bareNick(who), on })));
  return { name, usage: 'NICK [off]', help, action };
}
