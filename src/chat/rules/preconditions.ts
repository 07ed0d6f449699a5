/** Preconditions shared by many commands: whether a person is in a room, may enter or create it, and may post there. */

import { excerpt } from '../../lib/format';
import { isKeyText } from '../../lib/signer';
import { isBot, type Person } from '../state/people';
import { Permissions } from '../state/permissions';
import { type EditableRoom, type Room, Rooms, shareOf } from '../state/rooms';
import type { ChatState } from '../state/state';
import { type Actor, asPerson } from '../values/actor';
import { hashOfKey } from '../values/codes';
import type { CheckedMessage } from '../values/events';
import { CODE_HASH, type PersonKey } from '../values/ids';
import { fold, isConversation } from '../values/names';
import type { Action, Budget } from '../values/refusal-texts';
import { explain, type Refusal, refuse } from '../values/refusals';
import { nameIn, type WhichRoom } from '../values/room-address';
import type { Application, Request } from './application';
import { accountsOf, BOTS_FACTOR, botsInBudget, budgetOwnerOf, isExempt, totalOf, usedByBudget } from './budgets';
import { mayRead } from './visibility';

/** The room with this name or ID, if the person is in it. For a webhook, any name resolves to its only room. */
export function roomOf(state: ChatState, person: Person, name: WhichRoom): EditableRoom | undefined {
  const key = person.role === 'webhook' ? person.rooms.keys().next().value : state.resolveRoom(person.key, name);
  return key !== undefined && person.rooms.has(key) ? state.editRoom(key) : undefined;
}

/** The room with this name or ID if the person is in it, or their existing conversation named `@nick`. */
export function roomOrConversation(state: ChatState, person: Person, name: WhichRoom): Room | undefined {
  const room = state.roomsByKey.get(state.resolveRoom(person.key, name) ?? '');
  return room && (isConversation(room.key) || person.rooms.has(room.key)) ? room : undefined;
}

export function noSuchMessage({ state, person }: Request, { key, messages }: Room, index: number): Refusal {
  return refuse('no-such-message', state.nameFor(person.key, key), messages, index);
}

/** Resolves the message index in a command, where 0 means the latest. Refuses if the room has no such message, or no longer keeps it. */
export function messageIn(request: Request, room: Room, index: number): number | Refusal {
  const found = index || room.messages;
  if (found === 0 || found > room.messages) return noSuchMessage(request, room, found || 1);
  if (found > room.floor.index) return found;
  return refuse('message-deleted', found, request.state.nameFor(request.person.key, room.key));
}

/** Returns the facts that the server read from the history about a command's target message, or a refusal if the message is gone. */
export function checkedMessage(request: Request, room: Room, index: number): CheckedMessage | Refusal {
  const { state, person, checked } = request;
  if (index === 0) return refuse('message-number-needed');
  const kept = messageIn(request, room, index);
  if (typeof kept !== 'number') return kept;
  const name = state.nameFor(person.key, room.key);
  const found = checked.find((one) => one.room === room.key && one.index === index);
  if (!found) return refuse('message-unreadable', index, name);
  const isGone =
    found.isDeleted ||
    state.unerased.hasMessage(room.key, index) ||
    found.position <= state.unerased.erasedThrough(found.author);
  return isGone ? refuse('message-deleted', index, name) : found;
}

/** The room that a query names, if the sender may read it. */
export function readableRoom({ state, actor }: Pick<Request, 'state' | 'actor'>, name: WhichRoom): Room | undefined {
  const key = state.resolveRoom(actor.person, name);
  return key !== undefined && mayRead(state, actor, key) ? state.roomsByKey.get(key) : undefined;
}

/**
 * Returns the scope under which subscribers of a query about a room share one computed result. Only the room's ID and its
 * exact name get a scope, because every other spelling of the name would be one more result to keep up to date.
 */
export function roomScope(request: Pick<Request, 'state' | 'actor'>, args: { readonly room: WhichRoom }) {
  const room = readableRoom(request, args.room);
  return room && !isConversation(room.key) && nameIn(args.room, room.name) === room.name ? `#${room.key}` : undefined;
}

export function noSuchRoom(name: WhichRoom): string {
  return `there is no room ${excerpt(nameIn(name, 'of yours that matches'))}`;
}

export function notInRoom(name: WhichRoom): Refusal {
  if (typeof name === 'number') return refuse('room-lost');
  return isConversation(name) ? refuse('not-in-conversation', name.slice(1)) : refuse('not-in-room', name);
}

/**
 * Refuses to reuse a former name of the room `holder`, unless the actor may rename that room. Scripts may still post to
 * the name.
 */
export function refuseTakeover(state: ChatState, holder: Room, actor: Actor, name: string): Refusal | undefined {
  return requireLifecycleRight(state, holder, actor, 'rename-room') && refuse('room-exists', name);
}

/** The key for a new room: its case-folded name, plus the log position if a renamed or deleted room already has that key. */
export function newRoomKey({ roomsByKey, position }: ChatState, name: string): string {
  return roomsByKey.has(fold(name)) ? `${fold(name)}#${position}` : fold(name);
}

/** Refuses a new room or conversation if its creator has used up their quota, or the cluster is full. */
export function refuseRoom(state: ChatState, key: string, actor: Actor): Refusal | undefined {
  const { roomsByKey, limits } = state;
  const founder = state.people.get(actor.person) as Person;
  if (roomsByKey.has(key)) return undefined;
  const share = shareOf(founder, key);
  if (usedByBudget(state, Rooms, share) >= limits.foundedPerPerson && !isExempt(state, founder.key)) {
    const budget = share === founder.key ? budgetOf(state, share) : ANONYMOUS_BUDGET;
    return refuse('created-too-many-rooms', limits.foundedPerPerson, ...budget);
  }
  // Anonymous users may fill only half the room limit, as anybody can become one. Admins can always start a direct conversation.
  const max = founder.role === 'anonymous' ? Math.floor(limits.rooms / 2) : limits.rooms;
  if (roomsByKey.size >= max && !state.actsAsAdmin(actor)) return refuse('cluster-full-of-rooms', max);
}

export const ANONYMOUS_BUDGET: Budget = ['anonymous'];

/** Describes whose budget an account uses (its own, one shared with its bots, or its owner's), for the text of a quota error. */
export function budgetOf(state: ChatState, key: PersonKey): Budget {
  if (accountsOf(state, key).length === 1) return ['own'];
  const budgetOwner = budgetOwnerOf(state, key);
  return budgetOwner === key ? ['with-bots'] : ['owner', state.nickOf(budgetOwner)];
}

/**
 * Refuses a bot's join if the bots of its owner have reached their shared limit on rooms.
 * @param key the bot's key, or the owner's key if the bot does not exist yet
 */
export function refuseBotMembership(state: ChatState, key: PersonKey): Refusal | undefined {
  const max = BOTS_FACTOR * state.limits.roomsPerPerson;
  const memberships = totalOf(botsInBudget(state, key), (bot) => state.people.get(bot)?.rooms.size ?? 0);
  if (memberships < max || isExempt(state, key)) return undefined;
  return refuse('bots-in-too-many-rooms', state.nickOf(budgetOwnerOf(state, key)), max);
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
export function mayEnter(state: ChatState, room: Room, actor: Actor): boolean {
  if (!room.options.includes('invite-only') || state.actsAsAdmin(actor)) return true;
  return invitedTo(state, room).includes(actor.person);
}

/** The moderators of a room who still have an account in the chat, and have not become guests. */
function moderatorsOf(state: ChatState, { moderators }: Room): readonly PersonKey[] {
  return moderators.filter((one) => (state.people.get(one)?.state ?? 'removed') !== 'removed' && !state.isGuest(one));
}

/** Checks the right to rename, archive or delete a room: moderators and admins have it, but only admins for an auto-join room. */
export function requireLifecycleRight(state: ChatState, room: Room, actor: Actor, what: Action): Refusal | undefined {
  return room.options.includes('auto-join')
    ? requireAdmin(state, actor, what)
    : requireModerator(state, room, actor, what);
}

/**
 * Refuses a moderator if the chat lets only admins delete history. A chat without admins is exempt, because nobody
 * there could change that setting.
 */
export function refuseDeletingHistory(state: ChatState, actor: Actor): Refusal | undefined {
  const isForAdmins = state.hasAdmin && state.table(Permissions).of().deleteHistory === 'admins';
  return isForAdmins ? requireAdmin(state, actor, 'delete-history') : undefined;
}

/** Requires a moderator or an admin. In a room without moderators, only an admin passes. */
export function requireModerator(state: ChatState, room: Room, actor: Actor, what: Action): Refusal | undefined {
  if (state.isGuest(actor.person)) return refuse('guests-may-not', what);
  const present = moderatorsOf(state, room);
  if (present.includes(actor.person) || state.actsAsAdmin(actor)) return undefined;
  if (state.isAdmin(actor.person)) return refuse('chat-scope');
  if (present.length === 0) return refuse('no-moderator', what, room.name);
  const nicks = present.map((one) => state.nickOf(one));
  return refuse('only-moderators', what, room.name, nicks);
}

/** Returns why a person cannot add a message or another event to this room's timeline, or undefined if they can. */
export function refuseInRoom(state: ChatState, room: Room, actor: Actor): Refusal | undefined {
  const refusal = refuseResponse(state, room, actor);
  if (refusal || mayStartMessages(state, room, actor)) return refusal;
  return refuse('announcements', room.name);
}

/**
 * Whether the actor may post outside of threads. In an announcements room, only moderators, admins and their webhooks
 * may. A bot does not get that right from its owner, because any member can make it answer.
 */
export function mayStartMessages(state: ChatState, { options, moderators }: Room, actor: Actor): boolean {
  const moderates = (one: Actor) =>
    (moderators.includes(one.person) && !state.isGuest(one.person)) || state.actsAsAdmin(one);
  if (!options.includes('announcements') || moderates(actor)) return true;
  const owner = ownerOf(state, actor.person);
  return owner !== undefined && state.isWebhook(actor.person) && moderates(asPerson(owner.key));
}

/** Like `refuseInRoom`, for what everybody may do in an announcements room: react, reply in a thread, and edit. */
export function refuseResponse(state: ChatState, room: Room, actor: Actor): Refusal | undefined {
  const { name, quiet, options } = room;
  const key = actor.person;
  if (options.includes('archived')) return refuse('archived', name);
  if (state.actsAsAdmin(actor)) return refuseMuted(state, key);
  if (quiet.includes(key)) return refuse('muted-in-room', name);
  const owner = ownerOf(state, key);
  if (owner && quiet.includes(owner.key) && !state.isAdmin(owner.key))
    return refuse('owner-muted-in-room', name, owner.nick);
  return refuseMuted(state, key);
}

/** Refuses everybody who is not an admin. */
export function requireAdmin(state: ChatState, actor: Actor, what: Action): Refusal | undefined {
  if (state.actsAsAdmin(actor)) return undefined;
  return state.isAdmin(actor.person) ? refuse('chat-scope') : refuse('only-admins', what);
}

/**
 * The error message for somebody who sends a query that needs an admin's rights.
 * @param what the action, such as "see join links"
 */
export function onlyAdminsMay(state: ChatState, actor: Actor, what: string): string {
  return state.isAdmin(actor.person) ? explain(refuse('chat-scope')).message : `only admins may ${what}`;
}

/** Whether the person may manage this bot or webhook: its owner and admins may. */
export function mayManageBot(state: ChatState, actor: Actor, bot: Person): boolean {
  return isBot(bot) && (bot.inviter === actor.person || state.actsAsAdmin(actor));
}

/** Refuses a new account if the cluster is full. Anonymous accounts are free to create, so they are refused at half capacity. */
export function refuseNewPerson({ people, limits }: ChatState, isAnonymous: boolean): Refusal | undefined {
  if (people.size < (isAnonymous ? limits.people / 2 : limits.people)) return undefined;
  return isAnonymous ? refuse('no-anonymous-accounts') : refuse('cluster-full-of-people', limits.people);
}

/** Refuses the hash of a new one-time code if it is malformed or already in use. */
export function refuseCode(state: ChatState, code: string): Refusal | undefined {
  return CODE_HASH.test(code) && !state.credentialWithHash(code) ? undefined : refuse('unusable-code');
}

/**
 * Returns the hash to store for a new token. `code` is either the token's public key, or the hash of its secret. The rules
 * of format 21 accept only the hash of the secret.
 */
export function tokenHashOf(state: ChatState, code: string): string {
  return isKeyText(code) && state.isPastFormat(21) ? hashOfKey(code) : code;
}

/** Refuses a post if the person, or the owner of this bot, is muted in the whole chat. */
export function refuseMuted(state: ChatState, key: PersonKey): Refusal | undefined {
  const muted = state.people.get(key)?.muted;
  if (muted) return { ...refuse('muted', muted.by), note: muted.reason };
  const owner = ownerOf(state, key);
  return owner?.muted ? refuse('owner-muted', owner.nick) : undefined;
}

/** The owner of a bot or webhook; undefined for any other account. */
function ownerOf({ people }: ChatState, key: PersonKey): Person | undefined {
  const person = people.get(key);
  return person && isBot(person) ? people.get(person.inviter) : undefined;
}

/** The upper bound for dates that people choose, because exports cannot represent later ones. */
export const YEAR_10000 = 253_402_300_800_000;

/** Checks a date that a person has chosen, such as the end of a guest's account or of a status. */
export function refuseEndDate({ time }: Application, until: number): Refusal | undefined {
  if (until === 0 || (until > time && until < YEAR_10000)) return undefined;
  return refuse('bad-end-date');
}
