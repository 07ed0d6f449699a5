/**
 * Whoever has the token of a bot reads what it reads. So a bot with a token is in a private room only while its owner is in it, too, or is an
 * operator of the cluster. A hook reads nothing. It stays when its owner leaves, so that no alert is lost.
 */

import { pushTo } from '../lib/multimap';
import type { Application, Author } from './application';
import { requireVoice } from './checks';
import type { Happening } from './events';
import { type PersonKey, withoutCommand } from './ids';
import { kindOfBot } from './names';
import { type EditablePerson, endMembership, isBot, type Person } from './people';
import type { Room } from './rooms';
import type { ChatState } from './state';
import { mayOwnerRead, mayRead } from './visibility';

/** For how many bots one command adds an event. The others leave without one. */
export const MAX_TOLD_BOTS = 512;
/** How many rooms one command tells that bots have stopped, and how many bots it describes in each. */
const MAX_ANNOUNCED_ROOMS = 1024;
const MAX_ANNOUNCED_BOTS = 4;

/** Whether this bot would let its owner read a private room that they may not enter. */
export function isStray(state: ChatState, bot: Person, room: Room): boolean {
  return bot.role === 'bot' && bot.devices.length > 0 && !mayOwnerRead(state, bot, room);
}

/** To be called when a room becomes private, somebody leaves it, or the owner of a bot in it changes or loses their role. */
export function removeStrayBots(application: Application, rooms: Iterable<string>): void {
  const { state } = application;
  const closed = [...rooms].filter((key) => state.roomsByKey.get(key)?.options.includes('invite-only'));
  removeBots(application, closed, (bot, room) => isStray(state, bot, room));
}

/**
 * A bot without a token stays in its rooms, so that an admin can renew it. Its owner must not replay what happened there
 * meanwhile. So when it gets a token again, it forgets its past in all rooms that its owner cannot read.
 */
export function forgetHiddenPast(state: ChatState, bot: EditablePerson): void {
  if (!state.isAdmin(bot.inviter)) bot.past = bot.past.filter(({ room }) => mayRead(state, bot.inviter, room));
}

/** Somebody who is kicked takes their bots and hooks along. */
export function removeBotsOf(application: Application, owner: Person, { key }: Room): void {
  removeBots(application, [key], ({ inviter }) => inviter === owner.key);
}

/** Somebody's bots and webhooks that are not removed. Sorted, so that a restored state has the same order. */
export function ownedBy(state: ChatState, owner: PersonKey): readonly Person[] {
  const all = [...state.botsOf(owner)].sort().map((key) => state.people.get(key) as Person);
  return all.filter((bot) => bot.state !== 'removed');
}

/** Those of `ownedBy` that have a token. */
export function workingBotsOf(state: ChatState, owner: PersonKey): readonly Person[] {
  return ownedBy(state, owner).filter(({ devices }) => devices.length > 0);
}

/** The keys of the rooms that these people are in, sorted. */
export function roomsOfAll(people: readonly Person[]): readonly string[] {
  return [...new Set(people.flatMap(({ rooms }) => [...rooms.keys()]))].sort();
}

/**
 * Posts one notice in each room of these bots and webhooks, which says that they have stopped working. Otherwise a room would take
 * missing alerts for good news.
 * @param why completes `The webhook pager has stopped working: …`
 * @param roomsOf the keys of the rooms to tell about one of them; by default all that it is in
 */
export function announceStopped(
  application: Application,
  by: Author,
  bots: readonly Person[],
  why: (bot: Person) => string,
  roomsOf = allRoomsOf,
): void {
  const { state } = application;
  if (state.isLegacy) return;
  const byRoom = new Map<string, Person[]>();
  // Webhooks come first, because a missing alert matters most, and the number of notices is limited.
  for (const bot of bots.toSorted((a, b) => Number(b.role === 'webhook') - Number(a.role === 'webhook')))
    for (const room of roomsOf(bot)) pushTo(byRoom, room, bot);
  for (const [room, stopped] of [...byRoom].slice(0, MAX_ANNOUNCED_ROOMS)) {
    const sentences = stopped
      .slice(0, MAX_ANNOUNCED_BOTS)
      .map((bot) => `The ${kindOfBot(bot)} ${bot.nick} has stopped working: ${why(bot)}.`);
    if (stopped.length > sentences.length)
      sentences.push(`${stopped.length - sentences.length} more have stopped, too.`);
    const notice = { kind: 'notice', text: sentences.join('\n') } as const;
    application.addEvent(state.editRoom(room), withoutCommand(by.nick, by.number), notice);
  }
}

/**
 * To be called before a change of who may post. Those of the accounts that are not working bots or webhooks are ignored.
 * @returns a function to call after the change: it announces each one in the rooms where it could post before, and no longer can
 */
export function watchForMuting(
  application: Application,
  accounts: Iterable<PersonKey>,
  roomsOf = allRoomsOf,
): (by: Author, why: string) => void {
  const { state } = application;
  const canPost = (bot: Person, room: string) => !requireVoice(state, state.roomsByKey.get(room) as Room, bot.key);
  const bots = Array.from(accounts, (key) => state.people.get(key) as Person).filter(
    (one) => isBot(one) && one.devices.length > 0,
  );
  const before = new Map(bots.map((bot) => [bot, roomsOf(bot).filter((room) => canPost(bot, room))]));
  const mutedIn = (bot: Person) => before.get(bot)?.filter((room) => !canPost(bot, room)) ?? [];
  return (by, why) => announceStopped(application, by, bots, () => why, mutedIn);
}

function allRoomsOf({ rooms }: Person): readonly string[] {
  return [...rooms.keys()];
}

function removeBots(
  application: Application,
  rooms: readonly string[],
  mustLeave: (bot: Person, room: Room) => boolean,
): void {
  const eventOf = ({ inviter }: Person) =>
    ({ kind: 'leave', text: `its owner, ${application.state.nickOf(inviter)}, is not in this room` }) as const;
  removeMembers(application, rooms, (one, room) => isBot(one) && mustLeave(one, room), eventOf, MAX_TOLD_BOTS);
}

/**
 * Takes people out of rooms. It goes through the members of each room once, however many leave.
 * @param maxEvents for how many of them an event is added. The others leave without one
 */
export function removeMembers(
  application: Application,
  rooms: readonly string[],
  mustLeave: (member: Person, room: Room) => boolean,
  eventOf: (member: Person) => Happening,
  maxEvents: number,
): void {
  const { state } = application;
  let events = 0;
  for (const key of rooms) {
    const room = state.editRoom(key);
    const leaving = room.members.map((one) => state.people.get(one) as Person).filter((one) => mustLeave(one, room));
    for (const member of leaving) {
      if (events < maxEvents) application.addAbout(room, member, eventOf(member));
      events += 1;
    }
    // Each is in the audience of all these events, so its membership ends after the last one.
    for (const member of leaving) endMembership(state.editPerson(member.key), key, state.position);
    if (leaving.length > 0) room.members = room.members.filter((one) => state.people.get(one)?.rooms.has(key));
  }
}
