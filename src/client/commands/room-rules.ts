/** Commands that say who may come into a room and who may do what there, and what becomes of it. */

import { isConversation } from '../../chat/names';
import type { RoomRule } from '../../chat/rooms';
import { text } from '../../lib/schema';
import { ask, bareNick, bareRoom, inRoom, needs, ofRoom, post, problem } from './actions';
import { type CommandEntry, jsonForm } from './entry';

export const ROOM_RULES: readonly CommandEntry[] = [
  {
    name: 'invite',
    usage: 'NICK',
    help: 'invite somebody into this room',
    action: (nick, _, room) =>
      isConversation(room)
        ? problem('you cannot invite somebody into a direct conversation')
        : inRoom(room, (name) => post({ type: 'ask-in', room: name, nick: bareNick(nick) })),
    json: jsonForm('invite', { room: text, nick: text }, ({ room, nick }) => post({ type: 'ask-in', room, nick })),
  },
  {
    name: 'invited',
    usage: '',
    help: 'list who may join this private room and is not in it; /kick withdraws an invitation',
    action: (_, __, room) => ofRoom('invitations', room, (name) => ask({ type: 'query', what: 'invited', name })),
  },
  {
    name: 'rules',
    usage: '',
    help: 'show the rules of this room, such as invite-only and moderated',
    action: (_, __, room) => ofRoom('rules', room, (name) => ask({ type: 'query', what: 'rules', name })),
  },
  ofRule('private', 'invite-only', 'hide this room from everybody who was not invited, or open it again'),
  ofRule('freetopic', 'free-topic', 'let everybody here set the topic, or only operators of this room'),
  ofRule('moderated', 'moderated', 'let only operators of this room post, and those whom they /voice'),
  ofRoomOperators('voice', 'let-speak', true, 'let somebody post here while the room is moderated'),
  ofRoomOperators('devoice', 'let-speak', false, 'take that back'),
  ofRoomOperators('op', 'appoint', true, 'make somebody an operator of this room, as whoever created it is'),
  ofRoomOperators('deop', 'appoint', false, 'take that back'),
  ofRoomOperators('quiet', 'silence', true, 'stop somebody from posting in this room'),
  ofRoomOperators('unquiet', 'silence', false, 'let them post here again'),
  {
    name: 'kick',
    usage: 'NICK [WHY]',
    help: 'remove somebody from this room, if you are an operator of it',
    action: (who, text, room) => inRoom(room, (name) => post({ type: 'kick', room: name, who: bareNick(who), text })),
  },
  {
    name: 'rename',
    usage: 'NAME',
    help: 'give this room another name',
    action: (name, _, room) =>
      ofRoom('name', room, (place) => post({ type: 'rename-room', room: place, name: bareRoom(name) })),
  },
  archive('archive', 'keep this room to read, but let nobody post, and take it out of /rooms'),
  archive('unarchive', 'take that back'),
  {
    name: 'delete-room',
    usage: '',
    help: 'delete this room and its lines, for everybody',
    action: (_, __, room) =>
      isConversation(room)
        ? problem('a conversation cannot be deleted')
        : inRoom(room, (place) => post({ type: 'delete-room', room: place, confirmed: true })),
  },
];

function archive(name: 'archive' | 'unarchive', help: string): CommandEntry {
  const action = (_: string, __: string, room: string) =>
    ofRoom('archive', room, (place) =>
      post({ type: 'set-rule', room: place, rule: 'archived', on: name === 'archive' }),
    );
  return { name, usage: '', help, action };
}

/** A command about somebody in this room, for its operators. */
function ofRoomOperators(
  name: string,
  type: 'appoint' | 'silence' | 'let-speak',
  on: boolean,
  help: string,
): CommandEntry {
  const action = (who: string, _: string, room: string) =>
    inRoom(room, (place) => post({ type, room: place, who: bareNick(who), on }));
  return { name, usage: 'NICK', help, action };
}

/** A command that turns a rule of this room on or off. */
export function ofRule(name: string, rule: RoomRule, help: string): CommandEntry {
  const action = (on: string, _: string, room: string) => {
    if (on !== 'on' && on !== 'off') return needs(name, 'on or off');
    return ofRoom('rules', room, (place) => post({ type: 'set-rule', room: place, rule, on: on === 'on' }));
  };
  return { name, usage: 'on|off', help, action };
}
