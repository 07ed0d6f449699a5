/** What many commands check first: whether somebody is in a room, may enter or found it, and may post there. */

import type { Application } from './application';
import { accountsOf, BOTS_FACTOR, botsInBudget, isExempt, payerOf, refuseTreeShare, totalOf } from './budgets';
import type { Asking } from './feature';
import { CODE_HASH, type PersonKey } from './ids';
import { refuseInSlowMode } from './legacy-slow-mode';
import { fold, isConversation } from './names';
import { isBot, type Person } from './people';
import type { Refusal } from './refusals';
import { type EditableRoom, type Room, shareOf } from './rooms';
import type { ChatState } from './state';
import { excerpt } from './text';
import { mayRead } from './visibility';

/** How many operators a refusal names, at most. */
const MAX_NAMED = 4;

/** The room with this name, if the person is in it. For a hook, any name means its room. */
export function roomOf(state: ChatState, { rooms, role }: Person, name: string): EditableRoom | undefined {
  const key = (role === 'hook' ? rooms.keys().next().value : state.roomNamed(name)?.key) ?? '';
  return rooms.has(key) ? state.editRoom(key) : undefined;
}

/** The same, or the conversation that `@nick` means, if it has begun. */
export function roomOrConversation(state: ChatState, person: Person, name: string): Room | undefined {
  const room = state.roomsByKey.get(state.resolveRoom(person.key, name) ?? '');
  return room && (isConversation(room.key) || person.rooms.has(room.key)) ? room : undefined;
}

/** The index of the line that a command names, if the room keeps it. 0 names the last one. */
export function messageIn(room: Room, name: string, index: number): number | Refusal {
  const found = index || room.messages;
  if (found === 0 || found > room.messages) return noSuchMessage(room, name, found || 1);
  if (found > room.floor.index) return found;
  return { code: 'no-such-message', message: `message ${found} of ${excerpt(name)} was deleted` };
}

export function noSuchMessage({ messages }: Pick<Room, 'messages'>, name: string, index: number): Refusal {
  return { code: 'no-such-message', message: `${excerpt(name)} has ${messages} messages so far; there is no message ${index}` };
}

/** The room that a query names, if whoever asks may read it. */
export function readableRoom({ state, person, name }: Asking): Room | undefined {
  const key = state.resolveRoom(person, name);
  return key !== undefined && mayRead(state, person, key) ? state.roomsByKey.get(key) : undefined;
}

export function noSuchRoom(name: string): string {
  return `there is no room ${excerpt(name)}`;
}

export function notInRoom(name: string): Refusal {
  const message = isConversation(name)
    ? `this is for rooms only, or your conversation with ${excerpt(name.slice(1))} has not begun`
    : `you are not in ${excerpt(name) || 'any room'}; /join it first`;
  return { code: 'not-in-room', message };
}

export function nameTaken(name: string): Refusal {
  return { code: 'room-exists', message: `the name #${name} is taken; choose another one` };
}

/** Scripts may still post to an earlier name of a room. So only those who run that room can give the name to another one. */
export function refuseTakeover(state: ChatState, holder: Room, key: PersonKey, name: string): Refusal | undefined {
  return requireKeeper(state, holder, key, '') && nameTaken(name);
}

/** The key for a new room with this name. One that was renamed or deleted may have the plain one. */
export function newRoomKey({ roomsByKey, position }: ChatState, name: string): string {
  return roomsByKey.has(fold(name)) ? `${fold(name)}#${position}` : fold(name);
}

/** Refuses a new room or conversation if its founder has used up their share, or the cluster is full. */
export function refuseRoom(application: Application, key: string, founder: Person): Refusal | undefined {
  const { state } = application;
  const { roomsByKey, limits } = state;
  if (roomsByKey.has(key)) return undefined;
  const raise = 'an operator can raise limits.rooms';
  const share = shareOf(founder, key);
  const usedBy = (account: PersonKey) => state.foundedBy(account);
  if (totalOf(accountsOf(state, share), usedBy) >= limits.foundedPerPerson && !isExempt(state, founder.key)) {
    const who = share === founder.key ? budgetName(state, share) : 'guests';
    const message = `${who} have begun ${limits.foundedPerPerson} rooms and conversations, the most allowed; ${raise}`;
    return { code: 'too-many-rooms', message };
  }
  // Anybody can be many guests, so all of them together get only half. Operators can always reach people.
  const most = founder.role === 'guest' ? Math.floor(limits.rooms / 2) : limits.rooms;
  if (roomsByKey.size >= most && !state.isOperator(founder.key))
    return { code: 'too-many-rooms', message: `the cluster is full: it has ${most} rooms and conversations; ${raise}` };
  return refuseTreeShare(application, founder.key, {
    name: 'rooms',
    code: 'too-many-rooms',
    capacity: limits.rooms,
    used: roomsByKey.size,
    usedBy,
  });
}

/** How a refusal calls the accounts that share a budget with the one that is refused. */
export function budgetName(state: ChatState, key: PersonKey): string {
  if (accountsOf(state, key).length === 1) return 'you';
  const payer = payerOf(state, key);
  return payer === key ? 'you and your bots' : `${state.nickOf(payer)} and their bots`;
}

/** Refuses a bot one more room if the bots of its budget are in too many together. @param key of the bot, or of the owner of a new one */
export function refuseBotMembership(state: ChatState, key: PersonKey): Refusal | undefined {
  const max = BOTS_FACTOR * state.limits.roomsPerPerson;
  const memberships = totalOf(botsInBudget(state, key), (bot) => state.people.get(bot)?.rooms.size ?? 0);
  if (memberships < max || isExempt(state, key)) return undefined;
  const whose = `the bots and webhooks of ${state.nickOf(payerOf(state, key))}`;
  return {
    code: 'too-many-rooms',
    message: `${whose} are in ${max} rooms together, the most allowed; an admin can give one a budget of its own`,
  };
}

/** Who is not in an invite-only room, and may join it: its operators, then whoever is invited. */
export function invitedTo({ people }: ChatState, { key, rules, operators, invited }: Room): readonly PersonKey[] {
  if (!rules.includes('invite-only')) return [];
  return [...new Set([...operators, ...invited])].filter((one) => {
    const person = people.get(one);
    return person !== undefined && person.state !== 'removed' && !person.rooms.has(key);
  });
}

/** Whether a person who is not in a room may join it. Operators of the cluster always may. */
export function mayEnter(state: ChatState, room: Room, key: PersonKey): boolean {
  if (!room.rules.includes('invite-only') || state.isOperator(key)) return true;
  return invitedTo(state, room).includes(key);
}

/** The operators of a room who were neither removed nor forgotten. */
function operatorsOf({ people }: ChatState, { operators }: Room): readonly PersonKey[] {
  return operators.filter((one) => (people.get(one)?.state ?? 'removed') !== 'removed');
}

/** Like `requireOperator`, for what is too grave to leave to everybody in a room without operators. */
export function requireOwner(state: ChatState, room: Room, key: PersonKey, what: string): Refusal | undefined {
  const isOrphan = operatorsOf(state, room).length === 0;
  return isOrphan
    ? requireClusterOperator(state, key, `${what}, as #${room.name} has none`)
    : requireOperator(state, room, key, what);
}

/** Who may rename, archive or delete a room. One that new people start in belongs to the cluster. */
export function requireKeeper(state: ChatState, room: Room, key: PersonKey, what: string): Refusal | undefined {
  return room.rules.includes('auto-join')
    ? requireClusterOperator(state, key, what)
    : requireOwner(state, room, key, what);
}

/** In a room without operators everybody may. @param what completes `only operators of #lobby may …` */
export function requireOperator(state: ChatState, room: Room, key: PersonKey, what: string): Refusal | undefined {
  const present = operatorsOf(state, room);
  if (present.length === 0 || present.includes(key) || state.isOperator(key)) return undefined;
  const named = present.slice(0, MAX_NAMED).map((one) => state.nickOf(one));
  const who = [...named, ...(present.length > MAX_NAMED ? ['…'] : [])].join(', ');
  return { code: 'not-operator', message: `only operators of #${room.name} (${who}) may ${what}` };
}

/** Says why a person cannot post in this room now; undefined: the person can. */
export function refuseInRoom(application: Application, key: PersonKey, room: EditableRoom): Refusal | undefined {
  return requireVoice(application.state, room, key) ?? refusePosting(application, key, [room.key]);
}

/** Says why a person cannot post in this room although they can elsewhere; undefined: they can. */
export function requireVoice(state: ChatState, room: Room, key: PersonKey): Refusal | undefined {
  const { name, quiet, rules, operators, speakers } = room;
  if (quiet.length === 0 && rules.length === 0) return undefined;
  if (rules.includes('archived'))
    return { code: 'archived', message: `#${name} is archived; its operators can /unarchive it` };
  if (state.isOperator(key)) return undefined;
  if (quiet.includes(key)) return { code: 'muted', message: `an operator of #${name} has muted you there` };
  const owner = ownerOf(state, key);
  if (owner && quiet.includes(owner.key) && !state.isOperator(owner.key))
    return { code: 'muted', message: `an operator of #${name} has muted your owner, ${owner.nick}, there` };
  const hasVoice = (one: PersonKey) => operators.includes(one) || speakers.includes(one) || state.isOperator(one);
  if (!rules.includes('moderated') || hasVoice(key)) return undefined;
  if (owner && state.isHook(key) && hasVoice(owner.key)) return undefined;
  return { code: 'muted', message: `#${name} is moderated: only its operators and those whom they let speak may post` };
}

/** Says why a person cannot post in these rooms now; undefined: the person can. */
export function refusePosting(application: Application, key: PersonKey, rooms: Iterable<string>): Refusal | undefined {
  return refuseMuted(application.state, key) ?? refuseInSlowMode(application, key, rooms);
}

/**
 * Refuses everybody who is not an operator.
 * @param what completes `only operators may …`
 */
export function requireClusterOperator(state: ChatState, key: PersonKey, what: string): Refusal | undefined {
  if (state.isOperator(key)) return undefined;
  return { code: 'not-operator', message: `only operators of the cluster may ${what}` };
}

/** Whether this is a bot or a hook that the person owns. Operators may run all of them. */
export function mayRun(state: ChatState, { key }: Person, bot: Person): boolean {
  return isBot(bot) && (bot.inviter === key || state.isOperator(key));
}

/** Refuses one more person if the cluster is full. Anybody can be many guests, so they get only half of it. */
export function refuseNewPerson({ people, limits }: ChatState, isGuest: boolean): Refusal | undefined {
  if (people.size < (isGuest ? limits.people / 2 : limits.people)) return undefined;
  const what = isGuest ? 'too full for guests' : `full: it allows ${limits.people} people`;
  return { code: 'too-many-people', message: `the cluster is ${what}; an operator can raise limits.clients` };
}

/** Refuses the hash of a new code if it is none, or somebody has it already. */
export function refuseCode(state: ChatState, code: string): Refusal | undefined {
  return CODE_HASH.test(code) && !state.hasCode(code)
    ? undefined
    : { code: 'bad-code', message: 'this code cannot be used' };
}

/** Says why a person cannot post at all; undefined: neither the person nor their owner is muted. */
export function refuseMuted(state: ChatState, key: PersonKey): Refusal | undefined {
  const muted = state.people.get(key)?.muted;
  if (muted) return { code: 'muted', message: `you are muted by ${muted}` };
  const owner = ownerOf(state, key);
  return owner?.muted ? { code: 'muted', message: `your owner, ${owner.nick}, is muted` } : undefined;
}

/** undefined: this is no bot or hook. */
function ownerOf({ people }: ChatState, key: PersonKey): Person | undefined {
  const person = people.get(key);
  return person && isBot(person) ? people.get(person.inviter) : undefined;
}
