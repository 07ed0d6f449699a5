/**
 * Decides who may invite people (ADR 48). Admins may invite anybody. A member has an allowance: a number of
 * invitations, of which one is used up for good when an invitee joins, as a member or as a guest. Removing the invitee
 * does not return it, because the removed person's files and rooms still take space.
 */

import type { Person } from '../state/people';
import { Permissions } from '../state/permissions';
import type { ChatState } from '../state/state';
import { asPerson } from '../values/actor';
import { MAX_INVITATIONS } from '../values/limits';
import { mayRead } from './visibility';

/** How many of the person's invitation links have not been used yet. */
export function openInvitations(state: ChatState, { key }: Person): number {
  return [...state.inviteesOf(key)].filter((one) => state.people.get(one)?.until).length;
}

/** How many of the person's invitees have joined. */
export function spentInvitations(state: ChatState, person: Person): number {
  return state.inviteesOf(person.key).size - openInvitations(state, person);
}

/** How many more people may join at a member's invitation, including those with an open link. 0 for other roles. */
export function invitationsLeft(state: ChatState, person: Person): number {
  if (person.role !== 'member' || onlyAdminsInvite(state)) return 0;
  const usual =
    state.table(Permissions).of().invite === 'members' ? MAX_INVITATIONS : state.limits.invitationsPerMember;
  return Math.max(0, (person.allowance ?? usual) - spentInvitations(state, person));
}

export function onlyAdminsInvite(state: ChatState): boolean {
  return state.table(Permissions).of().invite === 'admins';
}

export function needsNoAllowance(state: ChatState, { key, role }: Person): boolean {
  return state.isAdmin(key) || (role === 'member' && state.isUnlimited(key) && !onlyAdminsInvite(state));
}

/**
 * Whether adding this invitee to a private room would let their inviter read the room. Until the invitation link has been
 * used, the member who created the link could use it to take over the invitee's account.
 */
export function leaksToInviter(state: ChatState, { until, inviter }: Person, room: string): boolean {
  return until > 0 && state.people.get(inviter)?.role === 'member' && !mayRead(state, asPerson(inviter), room);
}

export function mayInvite(state: ChatState, person: Person): boolean {
  return needsNoAllowance(state, person) || invitationsLeft(state, person) > 0;
}
