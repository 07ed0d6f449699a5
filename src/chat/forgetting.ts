/**
 * Who is forgotten: a guest who has gone, and somebody whose invitation was never used. A member never is. Both kinds have a key
 * that the log made up and never makes again, so nobody can inherit what is left of them.
 */
import type { Application } from './apply';
import type { PersonKey, SessionId } from './ids';
import { type EditablePerson, hasLink, type Person } from './people';
import { RULING_KINDS } from './permissions';
import { partnerIn } from './rooms';
import type { ChatState } from './state';

/** A guest who is gone is forgotten after this time. */
export const GUEST_MS = 60_000;
/** How many conversations with forgotten people somebody keeps: the latest ones. */
export const MAX_ORPHANED = 256;
/** How many people a sweep forgets, at most. The round's budget may allow fewer. */
const MAX_FORGOTTEN = 2000;

/** Has the form of a key, but no device has it. @param step differs between two keys of one session and round */
export function madeUpKey(kind: 'guest' | 'link', session: SessionId, round: number, step: number): PersonKey {
  const digits = (number: number, length: number) => number.toString(36).padStart(length, '0');
  // Not every character can end a key.
  return `${session}${digits(round, 10)}${digits(step, 11)}${kind.padStart(5, '-')}0`;
}

/** Whether a sweep would forget the person, or end their link. @param steady now, on the log's steady clock */
export function isOverdue(state: ChatState, person: Person, steady: number): boolean {
  if (person.until > 0) return person.until < steady && !state.isOnline(person.key);
  return hasLink(person) && person.codeUntil < steady;
}

export function forgetOverdue(application: Application): void {
  const { state, steady, work } = application;
  const overdue = [...state.people.values()].filter((person) => isOverdue(state, person, steady));
  for (const { key, guest } of overdue.slice(0, MAX_FORGOTTEN)) {
    if (work.isSpent) return;
    // They may have gone with the guest who invited them.
    if (!state.people.has(key)) continue;
    if (guest) forget(application, state.editPerson(key), 'was away for too long');
    else endLink(application, state.editPerson(key));
  }
}

/** The link that was made for this person stops working. If it made the person and was never used, they are forgotten. */
export function endLink(application: Application, person: EditablePerson): void {
  if (person.until > 0) forget(application, person, '');
  else application.state.invite(person, '', 0);
}

/** Ends all links that a person has made. */
export function endLinksOf(application: Application, inviter: PersonKey): void {
  const { state } = application;
  for (const key of state.linksOf(inviter)) endLink(application, state.editPerson(key));
}

/** @param text the reason that others see */
export function forget(application: Application, person: EditablePerson, text: string): void {
  const { state } = application;
  const { key, devices } = person;
  for (const { id } of state.sessionsOf(key)) application.end(state.edit(id));
  application.removeEverywhere(person, text, 'quit');
  endLinksOf(application, key);
  for (const claim of state.claims.ownedBy(key)) state.removeClaim(claim);
  state.removePerson(key);
  moveRulings(state, key, devices[0]?.key);
  for (const { room } of person.past) dropForgotten(state, room);
  for (const room of [...state.conversations(key)]) endOrphaned(state, room, partnerIn(room, key));
}

/** What operators decided about a guest stays with the guest's device. @param to undefined: it ends */
export function moveRulings(state: ChatState, from: PersonKey, to: PersonKey | undefined): void {
  for (const kind of RULING_KINDS) {
    const ruling = state.permissions.ruling(kind, from);
    if (!ruling) continue;
    state.removeRuling(kind, from);
    if (to !== undefined) state.addRuling({ ...ruling, key: to });
  }
}

/** Takes forgotten people off the lists of a room. Those who were never in it go when a list is next changed. */
export function dropForgotten(state: ChatState, key: string): void {
  const room = state.roomsByKey.get(key);
  const isThere = (one: PersonKey) => state.people.has(one);
  for (const list of ['operators', 'quiet', 'speakers', 'invited'] as const) {
    if (room && !room[list].every(isThere)) state.editRoom(key)[list] = room[list].filter(isThere);
  }
}

/** One of the two people of a conversation was forgotten. It stays for the other one, who may not have read it yet. */
function endOrphaned(state: ChatState, room: string, partner: PersonKey): void {
  if (!state.people.has(partner)) return state.removeRoom(room);
  const all = state.conversations(partner);
  if (all.length <= MAX_ORPHANED) return;
  const orphaned = all.filter((one) => !state.people.has(partnerIn(one, partner)));
  for (const oldest of orphaned.slice(0, -MAX_ORPHANED)) state.removeRoom(oldest);
}
