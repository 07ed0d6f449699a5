/**
 * Forgetting a person deletes them from the state. It happens to anonymous users who have left and to invitees who never joined,
 * never to members. Both kinds have a generated key that is never reused, so nobody can inherit their leftover data.
 */

import type { EditablePerson, Person } from '../state/people';
import { partnersIn } from '../state/rooms';
import type { ChatState } from '../state/state';
import { HOST_ADMIN, NOTICE_SENDER, type PersonKey } from '../values/ids';
import type { Refusal } from '../values/refusals';
import type { Application } from './application';
import type { Now } from './feature';
import { expiredHostTokens, revokeHostTokens } from './host-admin';
import { EmailAddresses } from './identity-state';

/** How many direct conversations a person keeps whose other participants have all been deleted. The oldest are removed first. */
export const MAX_ORPHANED = 256;
/** The maximum number of expired accounts that one round deletes. Thousands would block the servers long enough to cause an election. */
const MAX_FORGOTTEN = 200;
/** Deleting an account copies the member list of each of its rooms. This constant limits the entries copied in one round. */
const MAX_COPIED_MEMBERS = 500_000;

/** Whether the person's temporary account or one-time code has expired by `monotonicTime`, a time on the log's monotonic clock. */
function isOverdue(state: ChatState, person: Person, monotonicTime: number): boolean {
  if (person.key === HOST_ADMIN) return expiredHostTokens(state, monotonicTime).length > 0;
  if (hasLostGateway(state, person)) return true;
  if (person.until > 0) return person.until < monotonicTime && !state.isOnline(person.key);
  return (state.codeOf(person.key)?.expiry?.monotonicTime ?? monotonicTime) < monotonicTime;
}

export function hasOverdueAccounts(state: ChatState, { monotonicTime }: Now): boolean {
  return [...state.people.values()].some((person) => isOverdue(state, person, monotonicTime));
}

/**
 * Whether this is an anonymous user whose gateway has stopped. Only that process had their key, so they cannot return.
 */
function hasLostGateway(state: ChatState, { key, role }: Person): boolean {
  const sessions = role === 'anonymous' ? state.sessionsOf(key) : [];
  return sessions.length > 0 && sessions.every((session) => state.isOrphan(session));
}

export function forgetOverdue(application: Application): void {
  const { state, monotonicTime, work } = application;
  revokeHostTokens(application, expiredHostTokens(state, monotonicTime));
  let forgotten = 0;
  let copied = 0;
  application.cleanUp = 'partial';
  for (const person of [...state.people.values()]) {
    if (!isOverdue(state, person, monotonicTime)) continue;
    const { key, role, rooms } = person;
    if (work.isSpent || forgotten >= MAX_FORGOTTEN || copied > MAX_COPIED_MEMBERS) return;
    forgotten += 1;
    for (const room of rooms.keys()) copied += state.roomsByKey.get(room)?.members.length ?? 0;
    const reason = hasLostGateway(state, person) ? 'their gateway has stopped' : 'was away for too long';
    if (role === 'anonymous') forget(application, state.editPerson(key), reason);
    else cancelLink(application, state.editPerson(key));
  }
  application.cleanUp = 'complete';
}

/**
 * Cancels the person's invitation link or one-time code. If that unused invitation created the account, the account is
 * deleted.
 */
export function cancelLink(application: Application, person: EditablePerson): void {
  if (person.until > 0) forget(application, person, '');
  else application.state.endCode(person);
}

/** Cancels unused admin invitation links made with a server's key. `synod run` prints such a link, so others may have seen it. */
export function cancelRescueLinks(application: Application): void {
  const { state } = application;
  for (const { owner } of state.linksOf('')) {
    const person = state.editPerson(owner);
    if (person.role === 'admin' && person.state === 'invited') cancelLink(application, person);
  }
}

/** Deletes a temporary account. `text` is the reason shown to other people, and `refusal` the reason sent to the person's clients. */
export function forget(application: Application, person: EditablePerson, text: string, refusal?: Refusal): void {
  const { state } = application;
  const { key } = person;
  for (const { id } of state.sessionsOf(key)) application.end(state.edit(id), refusal);
  application.removeEverywhere(person, text);
  // If a guest or a removed invitee has an e-mail address, keep their account and mark it as removed, instead of deleting
  // it. If the address were deleted, single sign-on would admit them again as a new member.
  if (state.table(EmailAddresses).has(key) && (person.role === 'guest' || refusal)) {
    state.endCode(person);
    return state.updatePerson(person, {
      until: 0,
      state: 'removed',
      role: person.role === 'guest' ? 'guest' : 'member',
    });
  }
  state.removePerson(key);
  for (const { room } of person.past) dropForgotten(state, room);
  for (const room of [...state.conversations(key)]) {
    // An earlier iteration may have evicted this conversation to stay within `MAX_ORPHANED`.
    if (state.roomsByKey.has(room)) endOrphaned(state, room, partnersIn(room, key));
  }
}

/** Removes deleted accounts from a room's lists of moderators, muted people and invitees. */
export function dropForgotten(state: ChatState, key: string): void {
  const room = state.roomsByKey.get(key);
  const isKnown = (one: PersonKey) => state.people.has(one);
  for (const list of ['moderators', 'quiet', 'invited'] as const) {
    if (room && !room[list].every(isKnown)) state.editRoom(key)[list] = room[list].filter(isKnown);
  }
}

/**
 * Cleans up a conversation after a participant's account was deleted. The remaining participants keep the conversation, as they
 * may not have read it yet. A person keeps at most `MAX_ORPHANED` conversations in which nobody else is left.
 */
function endOrphaned(state: ChatState, room: string, partners: readonly PersonKey[]): void {
  const isKnown = (one: PersonKey) => state.people.has(one);
  const [partner, third] = partners.filter(isKnown);
  if (partner === undefined) return state.removeRoom(room);
  const all = state.conversations(partner);
  if (third !== undefined || all.length <= MAX_ORPHANED) return;
  const orphaned = all.filter((one) => !partnersIn(one, partner).some((key) => key === NOTICE_SENDER || isKnown(key)));
  for (const oldest of orphaned.slice(0, -MAX_ORPHANED)) state.removeRoom(oldest);
}
