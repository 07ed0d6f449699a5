/**
 * Accounts that wait for an admin's confirmation. There are two kinds: accounts that were suspended because a stolen
 * device invited them (chat/features/credentials/revocation.ts), and imported accounts that somebody with a join link
 * has claimed. Anybody can type a name, so the admin verifies a claim by asking the real person for the request's
 * number.
 */

import { pushTo } from '../../../lib/multimap';
import { count, flag, listOf, oneOf, record, text, textTo, withDefault } from '../../../lib/schema';
import type { Application, Request } from '../../rules/application';
import { feature, listed, query } from '../../rules/feature';
import { refuseOtherSignIn } from '../../rules/identity-state';
import { tellAdmins } from '../../rules/notices';
import { onlyAdminsMay } from '../../rules/preconditions';
import { byId, type Credential, Credentials, MAX_DEVICE_UNITS, madeWith } from '../../state/credentials';
import { type Person, Role } from '../../state/people';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { comparableName } from '../../values/display-names';
import { PersonKey } from '../../values/ids';
import { MAX_CREDENTIAL_IDS } from '../../values/limits';
import { type Refusal, refuse } from '../../values/refusals';
import { followTheft, Grants, grantsOf, recordGrant } from '../credentials/grants';
import { holderOf, revoke } from '../credentials/revocation';
import { addDevice } from '../credentials/sign-in';
import { Profiles } from '../profiles/profiles';
import { type AdminResult, adminCommand } from '../rooms/moderation';
import { LINK_MS } from './invitations';

const MAX_REQUESTS = 500;

/**
 * Requests to claim an imported account. `key` and `name` identify the requesting device, and `link` is the hash of its
 * join link. The request expires at `until`, on the monotonic clock.
 */
const AccountRequests = table('accountRequests', {
  row: record({
    id: count,
    key: PersonKey,
    name: textTo(MAX_DEVICE_UNITS),
    person: PersonKey,
    link: textTo(32),
    until: count,
  }),
  key: ({ key }) => key,
  bounds: () => ({ rows: MAX_REQUESTS }),
  expiresAt: ({ until }) => until,
});

/**
 * The requests for imported accounts that are still valid. A request lapses when its join link is revoked, its account
 * is claimed, or its device gets another account.
 */
function openRequests(state: ChatState) {
  const requests = state.table(AccountRequests).rows();
  return requests.filter(({ key, person, link }) => {
    const isFree = state.people.get(person)?.state === 'invited' && !state.people.has(state.personOf(key));
    return isFree && state.credentialWithHash(link)?.isRevoked === false;
  });
}

/** Finds the unclaimed imported account that probably belongs to a newcomer with this nick and full name. */
function importedAs(state: ChatState, nick: string, fullName: string): Person | undefined {
  const profiles = state.table(Profiles);
  const words = nick.split(/[-._]/);
  const byNick = [nick, ...['', '-', '.', '_'].map((gap) => words.join(gap))].map((one) => state.personNamed(one));
  const byName = [fullName, nick].flatMap((one) => [...profiles.keys('name', comparableName(one))].sort());
  // If the import had only a username and no full name, match by first name: the newcomer `bob-okafor` may be the imported `bob`.
  const first = state.personNamed(words[0] ?? '');
  const { name, realName } = profiles.of(first?.key);
  const byFirstName = (name + realName).includes(' ') ? [] : [first];
  const candidates = [...byNick, ...byName.map((key) => state.people.get(key)), ...byFirstName];
  return candidates.find((one) => one?.state === 'invited' && one.until === 0);
}

/**
 * If an unclaimed imported account matches the newcomer's name, asks the admins to confirm that it is theirs.
 * @returns the refusal that tells the newcomer to wait; undefined if no account matches
 */
export function requestAccount(
  application: Application,
  link: Credential,
  open: { key: PersonKey; device: string; nick: string; fullName?: string | undefined },
): Refusal | undefined {
  const { state, monotonicTime } = application;
  const { key, nick, fullName = '' } = open;
  const person = importedAs(state, nick, fullName);
  if (!person) return undefined;
  const requests = state.table(AccountRequests);
  const pending = new Set(openRequests(state));
  application.work.chargeScan(key, requests.size);
  requests.deleteAll(requests.rows().filter((row) => !pending.has(row)));
  if (requests.get(key)?.person !== person.key) {
    if (requests.size >= MAX_REQUESTS) return refuse('too-many-account-requests');
    const id = state.newCredentialId();
    const name = state.freeDeviceName(person.key, open.device);
    requests.put({ id, key, name, person: person.key, link: link.hash, until: monotonicTime + LINK_MS });
    state.markUsed(link);
    const advice = `Ask them whether they see the number ${id}. Then confirm it under People, or with /people confirm ${id}`;
    tellAdmins(application, `Somebody with a join link asks for the account of ${person.nick}. ${advice}`);
  }
  return refuse('account-requested', person.nick, requests.of(key).id);
}

/** The credentials that wait for confirmation, oldest first, by the person who holds them. */
function unconfirmed(state: ChatState): ReadonlyMap<PersonKey, readonly Credential[]> {
  const byHolder = new Map<PersonKey, Credential[]>();
  for (const row of state.table(Credentials).find('status', 'unconfirmed').sort(byId))
    pushTo(byHolder, holderOf(state, row), row);
  return byHolder;
}

const confirm = adminCommand(
  'confirm-accounts',
  { ids: listOf(count, MAX_CREDENTIAL_IDS), on: withDefault(flag, true) },
  (request, { ids, on }): AdminResult => {
    const { application, state, credential } = request;
    const requests = openRequests(state).filter(({ id }) => ids.includes(id));
    const suspended = [...unconfirmed(state)].filter(([, rows]) => rows.some(({ id }) => ids.includes(id)));
    const people = [...requests.map(({ person }) => person), ...suspended.map(([holder]) => holder)];
    if (people.length < new Set(ids).size) return refuse('nobody-waits');
    if (on && new Set(people).size < people.length) return refuse('competing-requests');
    const refusal = on && requests.length > 0 && refuseOtherSignIn(state, 'member');
    if (refusal) return refusal;
    state.table(AccountRequests).deleteAll(requests);
    for (const { person, key, name, link } of on ? requests : []) {
      const source = { ...(state.credentialWithHash(link) as Credential), ...madeWith(credential) };
      addDevice(application, state.editPerson(person), source, key, name);
    }
    const mayVouch = on && !descendsFrom(request, people);
    for (const [holder, rows] of suspended) {
      if (on) reinstate(request, holder, rows, mayVouch);
      else for (const row of rows) revoke(application, row);
    }
    return `${on ? 'confirmed' : 'declined'} ${people.map((key) => state.nickOf(key)).join(', ') || 'nobody'}`;
  },
).publish('let in the accounts with these IDs from waiting-accounts; on: false declines them; for admins');

/**
 * Whether the sender's credential was created, directly or indirectly, with a credential of one of these people. Such a sender may not
 * vouch for them. Otherwise two accounts of a thief could confirm each other, and so hide that they came from the stolen device.
 */
function descendsFrom({ state, credential }: Request, people: readonly PersonKey[]): boolean {
  const roots = state.isPastFormat(21) ? people.flatMap((key) => state.everHeldBy(key)) : [];
  return followTheft(state, roots, { kept: new Set(), since: 0, grantsSince: 0 }).includes(credential);
}

/**
 * Lifts the suspension of a person's credentials.
 * @param mayVouch whether to record the admin's credential as the creator (parent) of the person's credentials, so that a
 * later theft report by the original inviter cannot suspend them again
 */
function reinstate({ state, credential }: Request, holder: PersonKey, rows: readonly Credential[], mayVouch: boolean) {
  const table = state.table(Credentials);
  for (const { id } of rows) table.merge({ id, isUnconfirmed: false });
  if (mayVouch) state.table(Grants).deleteAll(grantsOf(state, holder));
  recordGrant(state, holder, 'admission', credential.id);
  for (const { id, parent, creator } of mayVouch ? [...state.revokedOf(holder), ...rows] : [])
    if (parent !== 0 && creator !== holder) table.merge({ id, parent: credential.id });
}

const waiting = query('waiting-accounts', {
  summary: 'the accounts that were `requested` with a join link, or `suspended` after a theft; for admins',
  row: { id: count, name: text, role: Role, status: oneOf(['requested', 'suspended']), device: text },
  maxRows: MAX_CREDENTIAL_IDS,
  answer: ({ state, actor }) => {
    if (!state.actsAsAdmin(actor)) return onlyAdminsMay(state, actor, 'see account details');
    const rowOf = (key: PersonKey, status: 'requested' | 'suspended', device: Pick<Credential, 'id' | 'name'>) => {
      const { nick: name, role } = state.people.get(key) as Person;
      return { id: device.id, name, role, status, device: device.name };
    };
    return [
      ...openRequests(state).map((request) => rowOf(request.person, 'requested', request)),
      ...Array.from(unconfirmed(state), ([holder, [first]]) => rowOf(holder, 'suspended', first as Credential)),
    ].slice(0, MAX_CREDENTIAL_IDS);
  },
  format: (rows) =>
    listed(
      'waiting accounts',
      rows,
      ({ id, name, role, status, device }) =>
        `${id}: ${name} (${role}), ${status} on ${device}; ask them, then /people confirm ${id}`,
    ),
});

export const confirmations = feature({
  commands: [confirm],
  queries: [waiting],
  tables: [AccountRequests],
  access: { accounts: ['confirm-accounts'] },
});
