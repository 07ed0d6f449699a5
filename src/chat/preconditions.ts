/** Preconditions shared by many commands: whether a person is in a room, may enter or create it, and may post there. */

import type { Application, Request } from './application';
import { accountsOf, BOTS_FACTOR, botsInBudget, isExempt, payerOf, refuseTreeShare, totalOf } from './budgets';
import type { CheckedMessage } from './events';
import type { QueryContext } from './feature';
import { CODE_HASH, type PersonKey } from './ids';
import { JoinLinks } from './join-link-table';
import { fold, isConversation } from './names';
import { isBot, type Person } from './people';
import type { Refusal } from './refusals';
import { type EditableRoom, type Room, shareOf } from './rooms';
import type { ChatState } from './state';
import { excerpt, formatNames } from './text';
import { mayRead } from './visibility';

/** The maximum number of moderators that a refusal names. */
const MAX_NAMED = 4;

/** The room with this name, if the person is in it. For a webhook, any name resolves to its only room. */
export function roomOf(state: ChatState, { rooms, role }: Person, name: string): EditableRoom | undefined {
  const key = (role === 'webhook' ? rooms.keys().next().value : state.roomNamed(name)?.key) ?? '';
  return rooms.has(key) ? state.editRoom(key) : undefined;
}

/** The room with this name if the person is in it, or their existing conversation named `@nick`. */
export function roomOrConversation(state: ChatState, person: Person, name: string): Room | undefined {
  const room = state.roomsByKey.get(state.resolveRoom(person.key, name) ?? '');
  return room && (isConversation(room.key) || person.rooms.has(room.key)) ? room : undefined;
}

/** Resolves the message index in a command, where 0 means the latest. Refuses if the room has no such message, or no longer keeps it. */
export function messageIn(room: Room, name: string, index: number): number | Refusal {
  const found = index || room.messages;
  if (found === 0 || found > room.messages) return noSuchMessage(room, name, found || 1);
  if (found > room.floor.index) return found;
  return { code: 'no-such-message', message: `message ${found} of ${excerpt(name)} was deleted` };
}

/** Returns the facts that the server read from the history about a command's target message, or a refusal if the message is gone. */
export function checkedMessage(
  { state, checked }: Request,
  room: Room,
  name: string,
  index: number,
): CheckedMessage | Refusal {
  if (index === 0) return { code: 'no-such-message', message: 'give the number of the message, which is 1 or higher' };
  const kept = messageIn(room, name, index);
  if (typeof kept !== 'number') return kept;
  const found = checked.find((one) => one.room === room.key && one.index === index);
  const which = `message ${index} of ${excerpt(name)}`;
  if (!found) return { code: 'no-such-message', message: `${which} cannot be read now; try again` };
  const isGone = found.isDeleted || state.unerased.hasMessage(room.key, index);
  return isGone ? { code: 'no-such-message', message: `${which} was deleted` } : found;
}

export function noSuchMessage({ messages }: Pick<Room, 'messages'>, name: string, index: number): Refusal {
  return {
    code: 'no-such-message',
    message: `${excerpt(name)} has ${messages} messages so far; there is no message ${index}`,
  };
}

/** The room that a query names, if the sender may read it. */
export function readableRoom({ state, person, name }: QueryContext): Room | undefined {
  const key = state.resolveRoom(person, name);
  return key !== undefined && mayRead(state, person, key) ? state.roomsByKey.get(key) : undefined;
}

export function noSuchRoom(name: string): string {
  return `there is no room ${excerpt(name)}`;
}

export function notInRoom(name: string): Refusal {
  const message = isConversation(name)
    ? `this works only in rooms, or you have no direct messages with ${excerpt(name.slice(1))} yet`
    : `you are not in ${excerpt(name) || 'any room'}; /join it first`;
  return { code: 'not-in-room', message };
}

export function nameTaken(name: string): Refusal {
  return { code: 'room-exists', message: `the name #${name} is taken; choose another one` };
}

/**
 * Only somebody who may rename the room `holder` may give its former name to another room, as scripts may still use that
 * name.
 */
export function refuseTakeover(state: ChatState, holder: Room, key: PersonKey, name: string): Refusal | undefined {
  return requireLifecycleRight(state, holder, key, '') && nameTaken(name);
}

/** The key for a new room: its case-folded name, plus the log position if a renamed or deleted room already has that key. */
export function newRoomKey({ roomsByKey, position }: ChatState, name: string): string {
  return roomsByKey.has(fold(name)) ? `${fold(name)}#${position}` : fold(name);
}

/** Refuses a new room or conversation if its creator has used up their quota, or the cluster is full. */
export function refuseRoom(application: Application, key: string, founder: Person): Refusal | undefined {
  const { state } = application;
  const { roomsByKey, limits } = state;
  if (roomsByKey.has(key)) return undefined;
  const raise = 'an admin can raise limits.rooms';
  const share = shareOf(founder, key);
  const usedBy = (account: PersonKey) => state.foundedBy(account);
  if (totalOf(accountsOf(state, share), usedBy) >= limits.foundedPerPerson && !isExempt(state, founder.key)) {
    const who = share === founder.key ? budgetName(state, share) : 'anonymous users';
    const message = `${who} have created ${limits.foundedPerPerson} rooms and direct messages, the most allowed; ${raise}`;
    return { code: 'too-many-rooms', message };
  }
  // Anonymous users may fill only half the room limit, as anybody can become one. Admins can always start a direct conversation.
  const max = founder.role === 'anonymous' ? Math.floor(limits.rooms / 2) : limits.rooms;
  if (roomsByKey.size >= max && !state.isAdmin(founder.key))
    return {
      code: 'too-many-rooms',
      message: `the cluster is full: it has ${max} rooms and direct messages; ${raise}`,
    };
  return refuseTreeShare(application, founder.key, 'rooms', { capacity: limits.rooms, used: roomsByKey.size, usedBy });
}

/** The subject of a refusal about a shared budget: "you", "you and your bots", or "bob and their bots". */
export function budgetName(state: ChatState, key: PersonKey): string {
  if (accountsOf(state, key).length === 1) return 'you';
  const payer = payerOf(state, key);
  return payer === key ? 'you and your bots' : `${state.nickOf(payer)} and their bots`;
}

/** Refuses a join if an owner's bots are at their shared room limit. @param key the bot's key, or for a new bot its owner's */
export function refuseBotMembership(state: ChatState, key: PersonKey): Refusal | undefined {
  const max = BOTS_FACTOR * state.limits.roomsPerPerson;
  const memberships = totalOf(botsInBudget(state, key), (bot) => state.people.get(bot)?.rooms.size ?? 0);
  if (memberships < max || isExempt(state, key)) return undefined;
  const whose = `the bots and webhooks of ${state.nickOf(payerOf(state, key))}`;
  return {
    code: 'too-many-rooms',
    message: `${whose} are in ${max} rooms together, the most allowed; remove one from a room, or ask an admin`,
  };
}

/** The people who may join an invite-only room and are not in it yet: its moderators first, then its invitees. */
export function invitedTo({ people }: ChatState, { key, options, moderators, invited }: Room): readonly PersonKey[] {
  if (!options.includes('invite-only')) return [];
  return [...new Set([...moderators, ...invited])].filter((one) => {
    const person = people.get(one);
    return person !== undefined && person.state !== 'removed' && person.role !== 'guest' && !person.rooms.has(key);
  });
}

/** Whether a person who is not in a room may join it. Admins always may. */
export function mayEnter(state: ChatState, room: Room, key: PersonKey): boolean {
  if (!room.options.includes('invite-only') || state.isAdmin(key)) return true;
  return invitedTo(state, room).includes(key);
}

/** The moderators of a room who still have an account in the chat, and have not become guests. */
function moderatorsOf(state: ChatState, { moderators }: Room): readonly PersonKey[] {
  return moderators.filter((one) => (state.people.get(one)?.state ?? 'removed') !== 'removed' && !state.isGuest(one));
}

/** Requires a moderator or an admin, for irreversible actions. In a room without moderators, only an admin passes. */
export function requireStrictModerator(
  state: ChatState,
  room: Room,
  key: PersonKey,
  what: string,
): Refusal | undefined {
  const isOrphan = moderatorsOf(state, room).length === 0;
  return isOrphan
    ? requireAdmin(state, key, `${what}, because #${room.name} has no moderator`)
    : requireModerator(state, room, key, what);
}

/** Checks the right to rename, archive or delete a room: moderators and admins have it, but only admins for an auto-join room. */
export function requireLifecycleRight(state: ChatState, room: Room, key: PersonKey, what: string): Refusal | undefined {
  return room.options.includes('auto-join')
    ? requireAdmin(state, key, what)
    : requireStrictModerator(state, room, key, what);
}

/** Requires a moderator or an admin, unless the room has no moderators. @param what the action for the error, such as "set the topic" */
export function requireModerator(state: ChatState, room: Room, key: PersonKey, what: string): Refusal | undefined {
  if (state.isGuest(key)) return { code: 'missing-role', message: `guests may not ${what}` };
  const present = moderatorsOf(state, room);
  // Otherwise any member could turn the option off.
  if (present.length === 0 && room.options.includes('announcements')) return requireAdmin(state, key, what);
  if (present.length === 0 || present.includes(key) || state.isAdmin(key)) return undefined;
  const nicks = present.map((one) => state.nickOf(one));
  const who = formatNames(nicks, MAX_NAMED);
  return { code: 'missing-role', message: `only moderators of #${room.name} (${who}) may ${what}` };
}

/** Returns why a person cannot add a message or another event to this room's timeline, or undefined if they can. */
export function refuseInRoom(application: Application, key: PersonKey, room: EditableRoom): Refusal | undefined {
  const refusal = refuseResponse(application, key, room);
  if (refusal || mayStartMessages(application.state, room, key)) return refusal;
  return {
    code: 'announcements',
    message: `only moderators start messages in #${room.name}; react, or reply in a thread`,
  };
}

/** Like `refuseInRoom`, for what everybody may do in an announcements room: react, reply in a thread, and edit. */
export function refuseResponse(application: Application, key: PersonKey, room: EditableRoom): Refusal | undefined {
  return refuseSilenced(application.state, room, key) ?? refuseMuted(application.state, key);
}

/**
 * In an announcements room, only moderators, admins and their webhooks start messages. A bot does not get that right from its
 * owner, because any member can make it answer.
 */
export function mayStartMessages(state: ChatState, { options, moderators }: Room, key: PersonKey): boolean {
  const moderates = (one: PersonKey) => (moderators.includes(one) && !state.isGuest(one)) || state.isAdmin(one);
  if (!options.includes('announcements') || moderates(key)) return true;
  const owner = ownerOf(state, key);
  return owner !== undefined && state.isWebhook(key) && moderates(owner.key);
}

/** Refuses a post if the room is archived, or the person is muted in it. */
export function refuseSilenced(state: ChatState, room: Room, key: PersonKey): Refusal | undefined {
  const { name, quiet, options } = room;
  if (quiet.length === 0 && options.length === 0) return undefined;
  if (options.includes('archived'))
    return { code: 'archived', message: `#${name} is archived; its moderators can /unarchive it` };
  if (state.isAdmin(key)) return undefined;
  if (quiet.includes(key)) return { code: 'muted', message: `a moderator of #${name} has muted you there` };
  const owner = ownerOf(state, key);
  if (owner && quiet.includes(owner.key) && !state.isAdmin(owner.key))
    return { code: 'muted', message: `a moderator of #${name} has muted your owner, ${owner.nick}, there` };
  return undefined;
}

/**
 * Refuses everybody who is not an admin.
 * @param what the attempted action, as a verb phrase for the error message
 */
export function requireAdmin(state: ChatState, key: PersonKey, what: string): Refusal | undefined {
  if (state.isAdmin(key)) return undefined;
  return { code: 'missing-role', message: `only admins may ${what}` };
}

/** Whether the person may manage this bot or webhook: its owner and admins may. */
export function mayManageBot(state: ChatState, { key }: Person, bot: Person): boolean {
  return isBot(bot) && (bot.inviter === key || state.isAdmin(key));
}

/** Refuses a new account if the cluster is full. Anonymous accounts are free to create, so they are refused at half capacity. */
export function refuseNewPerson({ people, limits }: ChatState, isAnonymous: boolean): Refusal | undefined {
  if (people.size < (isAnonymous ? limits.people / 2 : limits.people)) return undefined;
  const what = isAnonymous ? 'too full for anonymous users' : `full: it allows ${limits.people} people`;
  return { code: 'too-many-people', message: `the cluster is ${what}; an admin can raise limits.clients` };
}

/** Refuses the hash of a new one-time code if it is malformed or already in use. */
export function refuseCode(state: ChatState, code: string): Refusal | undefined {
  return CODE_HASH.test(code) && !state.hasCode(code) && !state.table(JoinLinks).get(code)
    ? undefined
    : { code: 'bad-code', message: 'this invitation or device code is malformed or already in use; create a new one' };
}

/** Refuses a post if the person, or the owner of this bot, is muted in the whole chat. */
export function refuseMuted(state: ChatState, key: PersonKey): Refusal | undefined {
  const muted = state.people.get(key)?.muted;
  if (muted) return { code: 'muted', message: `you are muted by ${muted}` };
  const owner = ownerOf(state, key);
  return owner?.muted ? { code: 'muted', message: `your owner, ${owner.nick}, is muted` } : undefined;
}

/** The owner of a bot or webhook; undefined for any other account. */
function ownerOf({ people }: ChatState, key: PersonKey): Person | undefined {
  const person = people.get(key);
  return person && isBot(person) ? people.get(person.inviter) : undefined;
}
