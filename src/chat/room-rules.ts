/**
 * Who may do what in a room. Whoever creates a room is its operator, and can name others. They set the topic and how much is
 * kept, remove people, and mute them there. A room whose operators are all gone has none: then everybody in it may do so. They
 * can also make the room invite-only. Then only its members read it. An invitation lets somebody join once, and read nothing before.
 */
import type { Application } from './apply';
import { notInRoom, type Request, refuseMuted, refuseRoom, requireOperator, roomOf, roomOfKey } from './checks';
import { type CommandOf, type PersonKey, ROOM_RULES } from './commands';
import type { Refusal } from './events';
import { dropForgotten } from './forgetting';
import { removeFrom } from './moderation';
import { keyOf, noSuchPerson } from './nicks';
import { conversationKey, type EditableRoom, type Room } from './rooms';
import type { ChatState } from './state';
import { refuseNote } from './text';

/** How many operators a room has at most, and how many people it mutes. */
const MAX_LISTED = 64;
/** How many invitations into an invite-only room can be open at a time. */
const MAX_INVITED = 500;

/**
 * The list of a room that each command changes. `name`: as refusals call it. `what` completes `only operators of #lobby may …`.
 * `kinds`: the events of adding and of removing.
 */
const LISTS = {
  appoint: { list: 'operators', name: 'operators', what: 'name others', kinds: ['operator', 'no-operator'] },
  silence: { list: 'quiet', name: 'muted people', what: 'mute people', kinds: ['mute', 'unmute'] },
  'let-speak': { list: 'speakers', name: 'speakers', what: 'do that', kinds: ['speaker', 'no-speaker'] },
} as const;

/** Makes somebody an operator of a room, mutes them there, or lets them post while it is moderated; or takes that back. */
export function changeList(
  application: Application,
  { person, author }: Request,
  command: CommandOf<keyof typeof LISTS>,
): Refusal | undefined {
  const { list, name, what, kinds } = LISTS[command.type];
  const { state } = application;
  const found = findIn(state, person.key, command, what);
  if ('code' in found) return found;
  const { room, key } = found;
  dropForgotten(state, room.key);
  const others = room[list].filter((one) => one !== key);
  if (command.on === others.length < room[list].length) return undefined;
  if (command.on && others.length >= MAX_LISTED) return tooMany(room, MAX_LISTED, name);
  room[list] = command.on ? [...others, key] : others;
  application.addEventIn(room, state.editPerson(key), kinds[command.on ? 0 : 1], author.nick, author.number);
  return undefined;
}

/** Turns a rule of a room on or off. Invitations end with the rule that made them necessary. */
export function setRule(
  application: Application,
  { person, author, seq }: Request,
  { room: name, rule, on }: CommandOf<'set-rule'>,
): Refusal | undefined {
  const { state } = application;
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const refusal = requireOperator(state, room, person.key, 'do that');
  if (refusal) return refusal;
  if (room.rules.includes(rule) === on) return undefined;
  room.rules = ROOM_RULES.filter((one) => (one === rule ? on : room.rules.includes(one)));
  if (rule === 'invite-only') room.invited = [];
  application.addEvent(room, { kind: on ? 'rule' : 'no-rule', author, seq, text: rule });
  return undefined;
}

/** Invites somebody into a room. */
export function askIn(
  application: Application,
  { person, author, seq }: Request,
  { room: name, nick }: CommandOf<'ask-in'>,
): Refusal | undefined {
  const { state } = application;
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const isClosed = room.rules.includes('invite-only');
  const refusal =
    refuseMuted(state, person.key) ??
    (isClosed ? requireOperator(state, room, person.key, 'invite people') : undefined);
  if (refusal) return refusal;
  const key = keyOf(state, nick);
  if (key === undefined || !state.people.has(key)) return noSuchPerson(nick);
  if (room.members.includes(key)) {
    return { code: 'already-in-room', message: `${state.nickOf(key)} is in #${room.name} already` };
  }
  const conversation = conversationKey(person.key, key);
  const full = refuseRoom(state, conversation, person);
  if (full) return full;
  if (isClosed && !room.invited.includes(key)) {
    dropForgotten(state, room.key);
    if (room.invited.length >= MAX_INVITED) return tooMany(room, MAX_INVITED, 'open invitations');
    room.invited = [...room.invited, key];
  }
  const place = roomOfKey(state, conversation, conversation, person);
  application.addEvent(place, { kind: 'invitation', author, seq, text: room.name });
  return undefined;
}

/** Removes somebody from a room, or withdraws their invitation. */
export function dismiss(
  application: Application,
  { person, author }: Request,
  command: CommandOf<'kick'>,
): Refusal | undefined {
  const found = findIn(application.state, person.key, command, 'remove people');
  if ('code' in found) return found;
  const refusal = refuseNote(command.text, application.state.limits);
  if (refusal) return refusal;
  const removed = removeFrom(application, found.room, command.who, author, command.text);
  return typeof removed === 'string' ? undefined : removed;
}

/** The room and the person that a command names, if whoever gives it is an operator there. */
function findIn(
  state: ChatState,
  by: PersonKey,
  { room: name, who }: { readonly room: string; readonly who: string },
  what: string,
): { readonly room: EditableRoom; readonly key: PersonKey } | Refusal {
  const person = state.people.get(by);
  const room = person && roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const refusal = requireOperator(state, room, by, what);
  if (refusal) return refusal;
  const key = keyOf(state, who);
  return key !== undefined && state.people.has(key) ? { room, key } : noSuchPerson(who);
}

function tooMany({ name }: Room, most: number, what: string): Refusal {
  return { code: 'too-many-rulings', message: `#${name} has ${most} ${what}, the most allowed; remove one first` };
}
