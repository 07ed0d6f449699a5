/**
 * Read permissions. Every read path calls `mayRead`: history, search, queries, live delivery, replay, push and files. Threads,
 * the inbox, event streams, consumers and IRC are built on those.
 */

import { Identities } from './identity-state';
import type { PersonKey } from './ids';
import { AUDIT_ROOM, isConversation } from './names';
import { isBot, type Membership, type Person, wasMember } from './people';
import { type Refusal, refuse } from './refusals';
import { conversationOf, type Room } from './rooms';
import type { ChatState } from './state';

/**
 * Whether a person may read a room now, with its whole history.
 *
 * | room          | who may read it                                                          |
 * | ------------- | ------------------------------------------------------------------------ |
 * | public        | everybody; a bot or a guest only if they were added                      |
 * | private       | its members; a bot only if its owner is one too, or is an admin          |
 * | conversation  | its participants                                                         |
 * | the audit log | admins                                                                   |
 *
 * A webhook reads nothing, and neither does somebody who was removed or is suspended.
 *
 * @param key may also stand for a session without a person, which reads public rooms
 * @param room the key of a room or conversation
 * @param position of one event. The person may then also read it if they were in the room when it happened, so that a client
 * can catch up to the event with which it left. Whether the room still keeps the event is not checked (`ChatMachine.keeps`).
 */
export function mayRead(state: ChatState, key: PersonKey, room: string, position?: number): boolean {
  const reader = state.people.get(key);
  if (reader?.role === 'webhook' || (reader && refuseAccess(state, reader))) return false;
  if (room === AUDIT_ROOM) return state.isAdmin(key);
  if (isConversation(room)) return conversationOf(room).includes(key);
  if (reader && position !== undefined && wasMember(reader, room, position)) return true;
  const found = state.roomsByKey.get(room);
  if (!found || found.isDeleted) return false;
  if (reader && isBot(reader)) return reader.rooms.has(room) && mayOwnerRead(state, reader, found);
  return reader?.rooms.has(room) || (reader?.role !== 'guest' && !found.options.includes('invite-only'));
}

/** Whether `viewer` may know that a person exists. A guest sees only the people in their own rooms and conversations. */
export function maySee(state: ChatState, viewer: PersonKey, person: PersonKey): boolean {
  const guest = state.people.get(viewer);
  if (guest?.role !== 'guest' || viewer === person) return true;
  const other = state.people.get(person);
  if (!other) return false;
  // Lists call this for everybody, so each check walks the shorter of two collections.
  for (const room of (guest.rooms.size < other.rooms.size ? guest : other).rooms.keys())
    if (guest.rooms.has(room) && other.rooms.has(room)) return true;
  return state.partnersOf(viewer).has(person);
}

/** The person with this nick, if `viewer` may see them. */
export function visiblePerson(state: ChatState, viewer: PersonKey, nick: string): Person | undefined {
  const person = state.personNamed(nick);
  return person && maySee(state, viewer, person.key) ? person : undefined;
}

/** Why an account may not use the chat now, whatever credential it shows. A suspension covers the person's bots, but not their webhooks. */
export function refuseAccess(state: ChatState, person: Person): Refusal | undefined {
  if (person.state === 'removed') return refuse('removed', person.nick);
  const key = person.role === 'bot' ? person.inviter : person.key;
  if (!state.table(Identities).isSuspended(key)) return undefined;
  return refuse('suspended', state.nickOf(key));
}

/** Whether this account exists, was not removed, and is not suspended. */
export function hasAccess(state: ChatState, key: PersonKey): boolean {
  const person = state.people.get(key);
  return person !== undefined && !refuseAccess(state, person);
}

/** Whether the owner of a bot is allowed to see what the bot reads in a room. An admin is, because admins may join any room. */
export function mayOwnerRead(state: ChatState, { inviter }: Person, { key, options }: Room): boolean {
  if (!options.includes('invite-only') || state.isAdmin(inviter)) return true;
  return state.people.get(inviter)?.rooms.has(key) ?? false;
}

/** The ranges of events to replay to a client at position `after`: the retained events from the person's time in each room. */
export function missedRanges(state: ChatState, person: PersonKey, after: number): readonly Membership[] {
  return state.memberships(person).flatMap(({ room: key, from, to }) => {
    const room = state.roomsByKey.get(key);
    if (!room || to <= after || room.lastPosition <= after) return [];
    const kept = Math.max(from, state.floorOf(key) + 1);
    return kept <= Math.min(to, room.lastPosition) && mayRead(state, person, key, kept)
      ? [{ room: key, from: kept, to }]
      : [];
  });
}
