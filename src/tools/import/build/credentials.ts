/** Imports the credentials of people. */

import { renewDeviceAllowance } from '../../../chat/features/credentials/sign-in';
import { isSuspended } from '../../../chat/rules/identity-state';
import { Credentials, LastCredential, type NewCredential } from '../../../chat/state/credentials';
import { type EditablePerson, isBot, type Person } from '../../../chat/state/people';
import type { ChatState } from '../../../chat/state/state';
import { badInput, clean, type RecordOf, shown } from '../../export/records';

type PersonRecord = Partial<RecordOf<'person'>>;

/**
 * Reserves the IDs of a person's exported credentials, and of the credentials that created those, so that new
 * credentials get other IDs. Call this for every person before the first `addCredentials`.
 */
export function reserveCredentialIds(state: ChatState, { credentials = [] }: PersonRecord = {}): void {
  const last = state.table(LastCredential);
  for (const { id, parent } of credentials) last.put({ id: Math.max(id, parent, last.of().id) });
}

/** @throws ExitError if a key, hash or ID is already in use */
export function addCredentials(state: ChatState, person: EditablePerson, record: PersonRecord): void {
  const rows = [...(record.credentials ?? []), ...fromDevices(person, record)];
  for (const row of rows) {
    const { id, key = '', hash = '', name = row.kind } = row;
    const isKeyTaken = state.credentialWithKey(key) || (key !== person.key && state.people.has(key));
    if (isKeyTaken || state.credentialWithHash(hash) || state.table(Credentials).has(String(id)))
      throw badInput(`the person ${shown(person.nick)}`, 'has a key that appears twice in the import; remove one');
    state.addCredential({ ...row, owner: person.key, name: clean(name) });
  }
  renewDeviceAllowance(state, person);
  // An account without devices can be claimed with an invitation link. Prevent that for bots and people with revoked devices.
  if (isBot(person) || rows.some(({ kind }) => kind !== 'single sign-on'))
    state.updatePerson(person, { state: 'active' });
}

/** Suspends the tokens of bots whose owner is suspended. An export of 0.3.0 marks only the owner. */
export function suspendBots(state: ChatState): void {
  for (const { key, role, inviter } of state.people.values()) {
    const [token] = role === 'bot' && isSuspended(state, inviter) ? state.credentialsOf(key) : [];
    if (token) state.table(Credentials).merge({ id: token.id, isSuspended: true });
  }
}

/**
 * Converts the `devices` field of an export made by Synod 0.3.0 to credentials. In that format, a key that ends in
 * `-password-0` is really a token's hash, and a token that has been used looks like a device.
 */
function* fromDevices(person: Person, record: PersonRecord): Iterable<Omit<NewCredential, 'owner'>> {
  const { devices = [], removedDevices = [], identity } = record;
  for (const key of removedDevices) yield { kind: 'device', key, isRevoked: true };
  for (const { key, name, since, lastUse = since, origin, publicKey } of devices) {
    const hash = key.slice(0, 32);
    const common = { name, since, lastUse, isSuspended: identity?.suspended ?? false };
    if (origin && publicKey) yield { ...common, kind: 'passkey', hash, passkey: { origin, publicKey } };
    else if (key.endsWith('-password-0')) yield { ...common, kind: 'token', hash };
    else yield { ...common, kind: isBot(person) ? 'token' : 'device', key };
  }
  if (identity?.origin === 'provider') yield { kind: 'single sign-on' };
  if (identity?.origin === 'member') yield { kind: 'single sign-on', creator: person.key };
}
