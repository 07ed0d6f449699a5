/**
 * A bot's owner holds its token, and so can read whatever the bot reads. A bot with a token may therefore stay in a private room
 * only while its owner is in the room too, or is an admin. A webhook reads nothing, and stays when its owner leaves, so that no
 * alert is lost.
 */

import { pushTo } from '../../lib/multimap';
import { type EditablePerson, endMembership, isBot, type Person } from '../state/people';
import type { Room } from '../state/rooms';
import type { ChatState } from '../state/state';
import { asPerson } from '../values/actor';
import { type PersonKey, withoutCommand } from '../values/ids';
import type { Application, Author } from './application';
import { tell } from './notices';
import { refuseAlertsIn, trustedGroupOf } from './paging-rights';
import { refuseInRoom } from './preconditions';
import { isLockedOut, mayOwnerRead, mayRead } from './visibility';

/** When one command removes many bots from rooms, at most this many get a leave event. The others leave silently. */
export const MAX_BOT_LEAVE_EVENTS = 512;
/** When a command disables bots, at most this many of their rooms get a notice about it. */
const MAX_ANNOUNCED_ROOMS = 1024;
/** The maximum number of bots named in one notice about disabled bots. */
const MAX_ANNOUNCED_BOTS = 4;

/** Whether the account is a bot or webhook whose token has not been revoked. */
export function isWorkingBot(state: ChatState, person: Person): boolean {
  return isBot(person) && state.credentialsOf(person.key).length > 0;
}

/** Whether this bot would let its owner read a private room that the owner may not enter. */
export function isStray(state: ChatState, bot: Person, room: Room): boolean {
  return bot.role === 'bot' && isWorkingBot(state, bot) && !mayOwnerRead(state, bot, room);
}

/**
 * Removes bots from private rooms that their owners cannot read. Call it when a room becomes private, somebody leaves it, or a
 * bot's owner changes or loses their role.
 */
export function removeStrayBots(application: Application, rooms: Iterable<string>): void {
  const { state } = application;
  const closed = [...rooms].filter((key) => state.roomsByKey.get(key)?.options.includes('invite-only'));
  removeBots(application, closed, (bot, room) => isStray(state, bot, room));
}

/**
 * Called when a bot gets a new token. Deletes the records of the bot's past memberships in rooms that its owner cannot
 * read. A bot stays in its rooms while its token is revoked. Without this, the owner could use the new token to replay
 * that period and learn the names of those rooms.
 */
export function forgetHiddenPast(state: ChatState, bot: EditablePerson): void {
  if (!state.isAdmin(bot.inviter))
    bot.past = bot.past.filter(({ room }) => mayRead(state, asPerson(bot.inviter), room));
}

/** Removes the bots and webhooks of a kicked person from the room as well, except those that must stay. */
export function removeBotsOf(
  application: Application,
  owner: Person,
  { key }: Room,
  stays: (bot: Person) => boolean,
): void {
  removeBots(application, [key], (bot) => bot.inviter === owner.key && !stays(bot));
}

/** A person's bots and webhooks, except removed ones. Sorted, so that the order is the same on every server. */
export function ownedBy(state: ChatState, owner: PersonKey): readonly Person[] {
  const all = [...state.botsOf(owner)].sort().map((key) => state.people.get(key) as Person);
  return all.filter((bot) => bot.state !== 'removed');
}

/** A person's bots and webhooks that have a valid token. */
export function workingBotsOf(state: ChatState, owner: PersonKey): readonly Person[] {
  return ownedBy(state, owner).filter((one) => isWorkingBot(state, one));
}

/**
 * Passes a person's trusted webhooks to an admin, because the person is leaving their room or the chat. A bot stays with
 * its owner, because its token could read the room.
 * @param room the key of the room that the person leaves; undefined if they leave the chat
 */
export function handOverWebhooks(application: Application, owner: Person, room?: string): void {
  const { state } = application;
  const admins = [...state.admins].sort().map((key) => state.people.get(key) as Person);
  const heir = admins.find(({ key, number }) => key !== owner.key && !isLockedOut(state, number));
  if (!heir) return;
  for (const { key, nick, number, role, rooms } of ownedBy(state, owner.key)) {
    if (role !== 'webhook' || !trustedGroupOf(state, number) || (room !== undefined && !rooms.has(room))) continue;
    state.updatePerson(state.editPerson(key), { inviter: heir.key });
    tell(
      application,
      heir.key,
      `You now own the webhook ${nick}, so that its pages go on. ${owner.nick} has left, but still knows its URL: enter /webhook renew ${nick}, and give its monitor the new one.`,
    );
  }
}

/** The keys of the rooms that these people are in, sorted. */
export function roomsOfAll(people: readonly Person[]): readonly string[] {
  return [...new Set(people.flatMap(({ rooms }) => [...rooms.keys()]))].sort();
}

/**
 * Posts a notice in each room of these bots and webhooks, saying that they have stopped working. Otherwise the room's members
 * would mistake the absence of alerts for good news.
 * @param why the reason, which is appended to a notice such as `The webhook pager has stopped working: `
 * @param roomsOf the keys of the rooms to notify about a bot; by default all rooms that it is in
 * @param isMuting whether they have only lost the right to post, which may leave their alerts working
 */
export function announceStopped(
  application: Application,
  by: Author,
  bots: readonly Person[],
  why: (bot: Person) => string,
  { roomsOf = allRoomsOf, isMuting = false } = {},
): void {
  const { state } = application;
  const byRoom = new Map<string, Person[]>();
  // Webhooks come first, because a missing alert matters most, and the number of notices is limited.
  for (const bot of bots.toSorted((a, b) => Number(b.role === 'webhook') - Number(a.role === 'webhook')))
    for (const room of roomsOf(bot)) pushTo(byRoom, room, bot);
  for (const [room, stopped] of [...byRoom].slice(0, MAX_ANNOUNCED_ROOMS)) {
    const hasGuests = application.hasGuests(state.editRoom(room));
    // Keep this wording: `withoutCauses` matches it to hide the reason from guests.
    const sentenceOf = (bot: Person) =>
      isMuting && !refuseAlertsIn(state, state.editRoom(room), asPerson(bot.key))
        ? `The ${bot.role} ${bot.nick} may now post only alerts. They go on until an admin turns its paging off.`
        : `The ${bot.role} ${bot.nick} has stopped working${hasGuests ? '' : `: ${why(bot)}`}.`;
    const sentences = stopped.slice(0, MAX_ANNOUNCED_BOTS).map(sentenceOf);
    if (stopped.length > sentences.length)
      sentences.push(`${stopped.length - sentences.length} more have stopped, too.`);
    const notice = { kind: 'notice', text: sentences.join('\n') } as const;
    application.addEvent(state.editRoom(room), withoutCommand(by.nick, by.number), notice);
  }
}

/**
 * Call before changing who may post. Accounts other than bots and webhooks with a valid token are ignored.
 * @returns a function to call after the change, which posts a notice in each room where one of them can no longer post
 */
export function watchForMuting(
  application: Application,
  accounts: readonly Person[],
  roomsOf = allRoomsOf,
): (by: Author, why: string) => void {
  const { state } = application;
  const canPost = (bot: Person, room: string) =>
    !refuseInRoom(state, state.roomsByKey.get(room) as Room, asPerson(bot.key));
  const bots = accounts.filter((one) => isWorkingBot(state, one));
  const before = new Map(bots.map((bot) => [bot, roomsOf(bot).filter((room) => canPost(bot, room))]));
  const mutedIn = (bot: Person) => before.get(bot)?.filter((room) => !canPost(bot, room)) ?? [];
  return (by, why) => announceStopped(application, by, bots, () => why, { roomsOf: mutedIn, isMuting: true });
}

function allRoomsOf({ rooms }: Person): readonly string[] {
  return [...rooms.keys()];
}

/** Removes bots from rooms, with one pass over each room's members however many leave. */
function removeBots(
  application: Application,
  rooms: readonly string[],
  mustLeave: (bot: Person, room: Room) => boolean,
): void {
  const { state } = application;
  let events = 0;
  for (const key of rooms) {
    const room = state.editRoom(key);
    const leaving = room.members
      .map((one) => state.people.get(one) as Person)
      .filter((one) => isBot(one) && mustLeave(one, room));
    for (const member of leaving) {
      const text = `its owner, ${state.nickOf(member.inviter)}, is not in this room`;
      if (events < MAX_BOT_LEAVE_EVENTS) application.addAbout(room, member, { kind: 'leave', text });
      events += 1;
    }
    // End the memberships only after the last leave event, because each departing member is sent the others' leave events too.
    for (const member of leaving) {
      endMembership(state.editPerson(member.key), key, state.position);
      state.trigger('roomLeft', state.editPerson(member.key), key);
    }
    if (leaving.length > 0) room.members = room.members.filter((one) => state.people.get(one)?.rooms.has(key));
  }
}
