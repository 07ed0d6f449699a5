/**
 * Who is forgotten: a guest who has gone, and somebody whose invitation was never used. A member never is. Both kinds have a key
 * that the log made up and never makes again, so nobody can inherit what is left of them.
 */
import type { Application } from './application';
import { expiredHostTokens, revokeHostTokens } from './host-admin';
import { HOST_ADMIN, type PersonKey } from './ids';
import type { EditablePerson, Person } from './people';
import type { Refusal } from './refusals';
import { partnersIn } from './rooms';
import type { ChatState } from './state';

/** How many conversations with forgotten people somebody keeps: the latest ones. */
export const MAX_ORPHANED = 256;
/** How many people a sweep forgets, at most. The round's budget may allow fewer. */
const MAX_FORGOTTEN = 2000;

/** Whether a sweep would forget the person, or end their code. @param steady now, on the log's steady clock */
export function isOverdue(state: ChatState, person: Person, monotonicTime: number): boolean {
  if (person.key === HOST_ADMIN) return expiredHostTokens(state, monotonicTime).length > 0;
  if (person.until > 0) return person.until < monotonicTime && !state.isOnline(person.key);
  return person.code !== '' && person.codeUntil < monotonicTime;
}

export function forgetOverdue(application: Application): void {
  const { state, monotonicTime, work } = application;
  revokeHostTokens(application, expiredHostTokens(state, monotonicTime));
  const overdue = [...state.people.values()].filter((person) => isOverdue(state, person, monotonicTime));
  for (const { key, role } of overdue.slice(0, MAX_FORGOTTEN)) {
    if (work.isSpent) return;
    if (role === 'guest') forget(application, state.editPerson(key), 'was away for too long');
    else endConnection(application, state.editPerson(key));
  }
}

/** The link that was made for this person stops working. If it made the person and was never used, they are forgotten. */
export function endConnection(application: Application, person: EditablePerson): void {
  if (person.until > 0) forget(application, person, '');
  else application.state.endCode(person);
}

/** Ends all links that a person has made. */
export function endLinksOf(application: Application, maker: PersonKey): void {
  const { state } = application;
  for (const key of state.linksOf(maker)) endConnection(application, state.editPerson(key));
}

/** Ends the links that the key of a server has made for new operators. `synod run` leaves one in a log, which others may read. */
export function endRescueLinks(application: Application): void {
  const { state } = application;
  for (const { key, role, state: now, code, codeBy } of [...state.people.values()]) {
    if (role === 'operator' && now === 'invited' && code !== '' && codeBy === '')
      endConnection(application, state.editPerson(key));
  }
}

/** @param text the reason that others see @param refusal the reason that their clients get */
export function forget(application: Application, person: EditablePerson, text: string, refusal?: Refusal): void {
  const { state } = application;
  const { key } = person;
  for (const { id } of state.sessionsOf(key)) application.end(state.edit(id), refusal);
  application.removeEverywhere(person, text, 'quit');
  state.removePerson(key);
  for (const { room } of person.past) dropForgotten(state, room);
  for (const room of [...state.conversations(key)]) {
    // It may have ended to make room for an earlier one of this list.
    if (state.roomsByKey.has(room)) endOrphaned(state, room, partnersIn(room, key));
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

/** Somebody in a conversation was forgotten. It stays for the others, who may not have read it yet. */
function endOrphaned(state: ChatState, room: string, partners: readonly PersonKey[]): void {
  const isThere = (one: PersonKey) => state.people.has(one);
  const [partner, third] = partners.filter(isThere);
  if (partner === undefined) return state.removeRoom(room);
  const all = state.conversations(partner);
  if (third !== undefined || all.length <= MAX_ORPHANED) return;
  const orphaned = all.filter((one) => !partnersIn(one, partner).some(isThere));
  for (const oldest of orphaned.slice(0, -MAX_ORPHANED)) state.removeRoom(oldest);
}
