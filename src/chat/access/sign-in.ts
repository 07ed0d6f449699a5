/**
 * Signing in adds a device (ADR 55). Passkeys and recovery codes vouch for new devices. They are entries in their person's list of
 * devices, under keys that nobody can sign with, so whatever lists or revokes devices covers them too.
 */
import type { Application } from '../application';
import { isPasskey, isRecoveryCode, type PersonKey, withoutCommand } from '../ids';
import {
  type Device,
  type EditablePerson,
  freeDeviceName,
  hasDevice,
  MAX_DEVICES,
  type Person,
} from '../people/people';
import { type Refusal, refuse } from '../refusals';
import type { ChatState } from '../state/state';
import { Identities, signInRules } from './identity-state';

/** How many offline devices of one name a sign-in keeps. A browser that is cleared every day leaves one behind each time. */
export const MAX_NAMESAKES = 16;

/** Adds an unknown device for which a sign-in has vouched. It evicts another if necessary, because the person may have no other way in. */
export function addSignedInDevice(
  application: Application,
  person: EditablePerson,
  key: PersonKey,
  name: string,
): void {
  const { state, time } = application;
  const stale = deviceToEvict(state, person, name);
  if (stale) {
    state.revokeDevices(person, [stale]);
    endSessionsOf(application, person, stale, refuse('device-evicted'));
  }
  state.addDevice(person, { key, name: freeDeviceName(person, name), since: time, lastUse: time });
}

/** The device to sign out to make room, if any. One with the same name is probably the same browser before it was cleared, so it goes first. */
function deviceToEvict(state: ChatState, person: Person, name: string): Device | undefined {
  const online = new Set(state.sessionsOf(person.key).flatMap((one) => (one.online ? [one.device] : [])));
  const byAge = person.devices.toSorted((a, b) => a.lastUse - b.lastUse);
  const idle = byAge.filter(({ key }) => !online.has(key) && !isPasskey(key) && !isRecoveryCode(key));
  const namesakes = idle.filter((one) => one.name === name || one.name.replace(/ \d+$/, '') === name);
  const isFull = byAge.length + (person.code === '' ? 0 : 1) >= MAX_DEVICES;
  return isFull || namesakes.length >= MAX_NAMESAKES ? (namesakes[0] ?? idle[0] ?? byAge[0]) : undefined;
}

/** Puts a newcomer into the rooms that members start in. @param first the keys of further rooms, from a join link */
export function enterAutoJoinRooms(
  application: Application,
  person: EditablePerson,
  first: readonly string[] = [],
): void {
  const { state } = application;
  if (person.role === 'guest') return;
  for (const room of [...new Set([...first, ...state.autoJoinRooms])].filter((one) => !person.rooms.has(one))) {
    if (person.rooms.size < state.limits.roomsPerPerson) application.enter(person, state.editRoom(room));
  }
}

/** Ends the sessions of a revoked device with this refusal. */
export function endSessionsOf(application: Application, person: Person, device: Device, refusal: Refusal): void {
  const { state } = application;
  for (const session of state.sessionsOf(person.key)) {
    if (session.device === device.key) application.end(state.edit(session.id), refusal);
  }
}

/** Whether the person can sign in with single sign-on. */
export function hasProvider(state: ChatState, { key }: Person): boolean {
  const identity = state.table(Identities).get(key);
  return identity?.issuer === signInRules(state).issuer && identity.origin !== 'unconfirmed';
}

/** The owner of a passkey or recovery code, unless it was revoked. */
export function ownerOfCredential(state: ChatState, key: PersonKey): Person | undefined {
  const person = state.people.get(state.personOf(key));
  return person && hasDevice(person, key) ? person : undefined;
}

/** Records the use of a passkey, or uses up a recovery code. */
export function redeemCredential(application: Application, person: EditablePerson, key: PersonKey): void {
  if (isRecoveryCode(key)) {
    revokeRecoveryCode(application.state, person);
    application.audit(withoutCommand(person.nick, person.number), 'has signed in with a recovery code');
  } else application.state.markDeviceUsed(person, key);
}

export function revokeRecoveryCode(state: ChatState, person: Person): void {
  const codes = person.devices.filter(({ key }) => isRecoveryCode(key));
  if (codes.length > 0) state.revokeDevices(state.editPerson(person.key), codes);
}
