/**
 * Checks the invariants that the chat state must keep after any log in which the chat has an admin from the start. The checks read the
 * people and rooms directly instead of through the state's indexes, so that a wrong index cannot hide a violation.
 */

import { Contacts, rulesOf } from '../../../src/chat/features/outbox/contact-methods';
import { Locks } from '../../../src/chat/features/programs/locks';
import { isBot } from '../../../src/chat/state/people';
import type { ChatState } from '../../../src/chat/state/state';
import { isReader } from '../../../src/chat/values/ids';
import { AUDIT_ROOM, fold, isConversation, skeletonsOf } from '../../../src/chat/values/names';

/** Returns one line of text for each invariant that the state violates. */
export function brokenPromises(state: ChatState): readonly string[] {
  const broken: string[] = [];
  const promise = (holds: unknown, what: string) => holds || broken.push(what);
  const taken = new Set<string>();
  const once = (what: string) => {
    promise(!taken.has(what), `${what} is there twice`);
    taken.add(what);
  };
  const people = [...state.people.values()];
  const admins = people.filter((one) => one.role === 'admin' && one.state === 'active');
  promise(admins.length > 0 && admins.length === state.admins.size, 'there is an admin');
  for (const { key, nick, state: now, rooms } of people) {
    const devices = state.credentialsOf(key).filter(({ kind }) => kind !== 'single sign-on');
    const revoked = state.revokedOf(key);
    const links = state.linksOf(key).filter(({ isRevoked }) => !isRevoked);
    for (const skeleton of new Set(skeletonsOf(nick))) once(`a nick like ${skeleton}`);
    promise(state.nicks.holderOf(nick) === key, `the nick ${nick} leads to its person`);
    for (const device of [...devices, ...revoked].flatMap((one) => one.key || [])) {
      once(`the device ${device}`);
      promise(state.personOf(device) === key, `the device ${device} leads to ${nick}`);
    }
    for (const { name } of devices) once(`the device ${name} of ${nick}`);
    promise(now === 'active' || devices.length === 0, `${nick}, who is ${now}, has no device`);
    promise(now !== 'active' || devices.length + revoked.length > 0, `${nick} has had a device`);
    if (now === 'removed') promise(!state.codeOf(key) && rooms.size + links.length === 0, `${nick} has nothing left`);
  }
  for (const { key, nick, role, rooms, inviter } of people.filter(isBot)) {
    const devices = state.credentialsOf(key);
    const owner = state.people.get(inviter);
    promise(owner && !isBot(owner) && owner.role !== 'anonymous', `${nick} belongs to a member`);
    promise(devices.length <= 1 && !state.codeOf(key), `${nick} has only its token`);
    promise(devices.length === 0 || owner?.state === 'active', `the token of ${nick} has ended with its owner`);
    promise(role === 'bot' || rooms.size <= 1, `the webhook ${nick} has one room`);
    for (const room of role === 'bot' && devices.length > 0 ? rooms.keys() : []) {
      const isPrivate = state.roomsByKey.get(room)?.options.includes('invite-only');
      promise(!isPrivate || owner?.rooms.has(room) || owner?.role === 'admin', `${nick} reads only what its owner may`);
    }
  }
  for (const { name, claims } of state.table(Locks).byKey.values()) {
    for (const [at, { person, id, room, why, fence, leaseMs, isRevoked }] of claims.entries()) {
      once(`the claim ${id} of ${person} to ${name}`);
      promise(fence > 0 === (at === 0), `only the first in the queue holds ${name}`);
      promise(!isRevoked || (at === 0 && leaseMs > 0 && why === ''), `only a lease on ${name} waits for its end`);
      promise(isRevoked || state.people.get(person)?.state === 'active', `whoever claims ${name} is in the chat`);
      promise(
        room === '' ? why === '' : state.roomsByKey.get(room)?.isDeleted === false,
        `${name} knows no room that has ended`,
      );
      if (fence > 0) once(`the fence ${fence}`);
    }
  }
  for (const { person, methods } of state.table(Contacts).byKey.values()) {
    // A device that a recovery has suspended keeps its subscription, which gets nothing until its owner is confirmed (ADR 96).
    const devices = state
      .credentialsOf(person)
      .flatMap((row) => (state.isUsable({ ...row, isUnconfirmed: false }) ? row.key : []));
    promise(
      methods.every((one) => rulesOf(one).isOfDevice) || state.people.get(person)?.state === 'active',
      'a mailbox is of somebody present',
    );
    for (const { number, device } of methods.filter((one) => rulesOf(one).isOfDevice))
      promise(devices.includes(device), `subscription ${number} is of a device of its person`);
  }
  for (const { id, person, device } of state.sessions.values()) {
    const isOwn = state.credentialsOf(person).some((row) => row.key === device && state.isUsable(row));
    promise(isOwn || isReader(person), `session ${id} is of a device of its person`);
  }
  for (const { key, name, formerNames, isDeleted } of state.roomsByKey.values()) {
    if (isDeleted || isConversation(key) || key === AUDIT_ROOM) continue;
    for (const one of [name, ...formerNames.filter(({ isHeld }) => isHeld).map((former) => former.name)]) {
      once(`#${fold(one)}`);
      promise(state.roomNamed(one)?.key === key, `#${one} leads to its room`);
    }
  }
  return broken;
}
