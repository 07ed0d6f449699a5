/**
 * The identities that a device has linked to an existing account. Unlike the one with which an account began, such an identity may
 * be a thief's, and so may the address that came with it (ADR 67).
 */

import { count, flag, record } from '../../../lib/schema';
import { confirmedAt } from '../../rules/identity-policy';
import { EmailAddresses, emailOf, Identities, UNCHECKED } from '../../rules/identity-state';
import { isOriginalSignOn } from '../../state/credentials';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { VERSION_0_5 } from '../../values/cluster';
import { PersonKey } from '../../values/ids';

/** `since`: when the identity was linked, in milliseconds since the epoch. `gaveAddress`: whether the person's address came with it. */
export const DeviceLinks = table('deviceLinks', {
  row: record({ person: PersonKey, since: count, gaveAddress: flag }),
  key: ({ person }) => person,
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'] },
  since: VERSION_0_5,
});

/** How a person's identity was linked; undefined if they have none, or their account began with it. */
export function deviceLinkOf(state: ChatState, person: PersonKey) {
  if (!state.isEnabled(VERSION_0_5) || !state.table(Identities).has(person)) return undefined;
  // Neither 0.4.0 nor an import records this, so assume that the address came with the identity.
  const links = state.everHeldBy(person).filter(({ kind }) => kind === 'single sign-on');
  const assumed =
    links[0] && !links.some(isOriginalSignOn) ? { person, since: links[0].since, gaveAddress: true } : undefined;
  return state.table(DeviceLinks).get(person) ?? assumed;
}

/** Records where the present address of a person with such an identity came from. */
export function recordAddressSource(state: ChatState, person: PersonKey, source: 'identity' | 'elsewhere'): void {
  const link = deviceLinkOf(state, person);
  if (link) state.table(DeviceLinks).put({ ...link, gaveAddress: source === 'identity' });
}

/** Deletes the address that came with such an identity. The hash of an erased address stays, as it keeps its owner out. */
export function dropLinkedAddress(state: ChatState, person: PersonKey): void {
  if (deviceLinkOf(state, person)?.gaveAddress && emailOf(state, person) !== '')
    state.table(EmailAddresses).delete(person);
  recordAddressSource(state, person, 'elsewhere');
}

/**
 * Ends all that such an identity decides about its account. Its row stays, so that a person who has linked their own identity gets no
 * second account by signing in before they link it again.
 */
export function endDeviceLink(state: ChatState, person: PersonKey): void {
  dropLinkedAddress(state, person);
  state
    .table(Identities)
    .merge({ person, ...UNCHECKED, inAdminGroup: false, standing: confirmedAt(state.monotonicTime) });
}

/** Whether the person's row in `Identities` is one that `endDeviceLink` has left. */
export function isLinkEnded(state: ChatState, person: PersonKey): boolean {
  const row = state.table(Identities).get(person);
  const isUnchecked = row?.dueAt === 0 && !row.standing.isSuspended && state.people.get(person)?.state === 'active';
  return isUnchecked && deviceLinkOf(state, person) !== undefined;
}
