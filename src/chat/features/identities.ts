/** Single sign-on (ADR 56): a gateway vouches for a device, and reports its periodic checks. Admins manage addresses and links. */
import { firstOf } from '../../lib/first-of';
import { count, flag, nameOrId, type Of, oneOf, optional, text, textTo } from '../../lib/schema';
import { ISSUER, type SignInRules } from '../access/access';
import { CheckResult, confirmedAt, GRACE_DAYS, judge } from '../access/identity-policy';
import {
  EMAIL_ADDRESS,
  EmailAddress,
  EmailAddresses,
  holderOfId,
  Identities,
  IdentityId,
  IdentityProvider,
  isSuspended,
  type LinkedIdentity,
  MAX_ATTEMPTS,
  RandomId,
  SealedToken,
  signInRules,
  stopChecks,
} from '../access/identity-state';
import { refuseNewPerson } from '../access/preconditions';
import { addSignedInDevice, enterAutoJoinRooms } from '../access/sign-in';
import { refuseAccess } from '../access/visibility';
import { type Application, roomOfKey } from '../application';
import { feature, gatewayCommand, listed, query, type Result } from '../feature';
import { isSynthetic, Name, PersonKey, withoutCommand } from '../ids';
import { CHECK_BATCH, CHECK_LEASE_MS, DAY_MS } from '../limits';
import { announceStopped, workingBotsOf } from '../people/bot-owners';
import { findPerson } from '../people/nicks';
import { hasDevice, isBot, newPerson, type Person, refuseNewKey } from '../people/people';
import { cancelLinksOf } from '../people/temporary-accounts';
import { freeUsername } from '../people/usernames';
import { explain, type Refusal, refuse } from '../refusals';
import { conversationKey } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import { type AdminResult, adminCommand } from './moderation';
import { announceOwnerGone, changeRole, lockOut, refuseLastAdmin } from './people';
import { Profiles, updateProfile } from './profiles';

/** Somebody for whom the provider gave no refresh token is asked to sign in again after this many days. */
const UNCHECKED_DAYS = 4;
/** How many admins get a direct message about a suspect provider. */
const MAX_TOLD_ADMINS = 32;
const AUTHOR = 'single-sign-on';

export function applySignInRules(application: Application, rules: SignInRules): void {
  application.state.table(IdentityProvider).merge({ rules });
  const how = rules.issuer === '' ? 'off' : `${rules.isRequired ? 'required' : 'offered'} with ${rules.issuer}`;
  application.audit(withoutCommand('configuration'), `single sign-on is ${how}`);
}

// ---- Signing in ---------------------------------------------------------------------------------------------------

/** The browser with the device `key` has signed in at the provider as `id`. */
const vouch = gatewayCommand(
  'vouch',
  {
    issuer: ISSUER,
    id: IdentityId,
    attempt: RandomId,
    key: PersonKey,
    device: Name,
    /** To link the account that has `key`: the code hash of its `invite`. Knowing a public key must not be enough for a gateway. */
    consent: textTo(32),
    /** A verified address in lower case, or ''. */
    email: EmailAddress,
    /** Whether the address is in an allowed domain. That matters only at the first sign-in. */
    mayJoin: flag,
    username: Name,
    name: Name,
    inAdminGroup: flag,
    token: SealedToken,
  },
  (application, vouched): Result => {
    const { state, monotonicTime: now } = application;
    const { issuer, id, attempt, key, token } = vouched;
    const found = accountFor(application, vouched);
    if (found && 'reason' in found) return found;
    const person = found
      ? state.editPerson(found.key)
      : state.addPerson(newPerson(key, freeUsername(state, vouched.username)));
    const [isNew, author] = [person.state === 'invited', withoutCommand(person.nick, person.number)];
    const [identities, profiles] = [state.table(Identities), state.table(Profiles)];
    const before = identities.get(person.key);
    if (isNew || vouched.consent === person.code) state.endCode(person);
    if (!hasDevice(person, key)) addSignedInDevice(application, person, key, vouched.device);
    identities.put({
      ...{ person: person.key, id, issuer, token, batch: '', standing: confirmedAt(now) },
      origin: isNew || (before?.id === id && before.origin === 'provider') ? 'provider' : 'member',
      attempts: [...(before?.attempts ?? []), attempt].slice(-MAX_ATTEMPTS),
      inAdminGroup: before?.inAdminGroup ?? false,
      dueAt: now + (token === '' ? UNCHECKED_DAYS * DAY_MS : signInRules(state).checkIntervalMs),
      // A person can delete `offline_access` from the provider's URL, which must not end their checks.
      ...(token === '' && before?.id === id && workingCheckOf(before)),
    });
    state.table(IdentityProvider).merge({ workedAt: now });
    if (before?.id !== id) {
      if (profiles.of(person.key).name === '') updateProfile(state, person.key, { name: vouched.name });
      application.audit(author, isNew ? 'has joined by single sign-on' : 'has linked their account to single sign-on');
    } else if (before.standing.isSuspended)
      application.audit(author, 'has signed in again, and is no longer suspended');
    if (isNew) enterAutoJoinRooms(application, person);
    followAdminGroup(application, person, vouched.inAdminGroup);
  },
);
type Vouched = Omit<Of<typeof vouch>, 'type'>;

/** The fields of the periodic check; undefined if there is no token, or the provider has refused it. */
function workingCheckOf({ token, batch, dueAt, standing }: LinkedIdentity): Partial<LinkedIdentity> | undefined {
  return token === '' || standing.refusedAt || standing.graceUntil ? undefined : { token, batch, dueAt, standing };
}

/** The account that a sign-in leads to; undefined for a new one. */
function accountFor({ state, monotonicTime }: Application, vouched: Vouched): Person | Refusal | undefined {
  const { issuer, id, attempt, key, consent, email } = vouched;
  const identities = state.table(Identities);
  const [known, owner] = [holderOfId(state, Identities, id), state.people.get(state.personOf(key))];
  const refusal = refuseAttempt(state, key, attempt, issuer);
  if (refusal) return refusal;
  if (known) {
    if (known.state === 'removed') return refuseAccess(state, known);
    if (owner && owner !== known) return refuse('identity-taken', known.nick, owner.nick);
    if (owner) return known;
    if (identities.get(known.key)?.origin !== 'unconfirmed') return refuseNewKey(known) ?? known;
    return refuse(isSuspended(state, known.key) ? 'recovered-and-suspended' : 'recovered-not-linked', known.nick);
  }
  if (!vouched.mayJoin) return refuse(email === '' ? 'email-unverified' : 'email-in-other-domain');
  if (owner) {
    const linked = identities.get(owner.key);
    if (linked?.issuer === issuer && linked.origin !== 'unconfirmed')
      return refuse('browser-has-other-identity', owner.nick);
    const hasAgreed = owner.code === consent && owner.codeBy === owner.key && owner.codeUntil >= monotonicTime;
    return hasAgreed ? owner : refuse('browser-not-linked', owner.nick);
  }
  const addressed = holderOfId(state, EmailAddresses, email);
  if (!addressed) return refuseNewPerson(state, false);
  if (addressed.state === 'invited') return addressed;
  if (addressed.state === 'removed') return refuseAccess(state, addressed);
  return refuse('email-not-linked', addressed.nick);
}

function refuseAttempt(state: ChatState, key: PersonKey, attempt: string, issuer: string): Refusal | undefined {
  if (issuer === '' || issuer !== signInRules(state).issuer) return refuse('unknown-provider');
  const owner = state.people.get(state.personOf(key));
  // The servers have no proof of the key, so a gateway must not register one that carries rights of its own.
  if (key === state.access.gatewayKey || state.isFirstAdmin(key) || isSynthetic(key)) return refuse('reserved-key');
  if (owner && !hasDevice(owner, key)) return refuse('sign-in-with-revoked-key');
  const isUsed = owner && state.table(Identities).get(owner.key)?.attempts.includes(attempt);
  return isUsed ? refuse('sign-in-replayed') : undefined;
}

/** Asked before a code is redeemed, because a provider that gets a code twice may revoke the person's refresh token. */
const mayVouch = query('may-vouch', {
  summary: 'fails if the servers would refuse this attempt of a device to sign in',
  args: { key: text, attempt: text, issuer: text },
  row: { name: text },
  isForGateways: true,
  answer: ({ state }, { key, attempt, issuer }) => {
    const refusal = refuseAttempt(state, key, attempt, issuer);
    return refusal ? explain(refusal).message : [];
  },
  format: () => [],
});

/** Changes a role when the person enters or leaves the group, and not otherwise, so that a role given by hand lasts. */
function followAdminGroup(application: Application, person: Person, inAdminGroup: boolean): void {
  const { state } = application;
  const identities = state.table(Identities);
  if (!signInRules(state).hasAdminGroup || identities.get(person.key)?.inAdminGroup === inAdminGroup) return;
  if (!inAdminGroup && refuseLastAdmin(state, person)) return;
  identities.merge({ person: person.key, inAdminGroup });
  if (person.role !== (inAdminGroup ? 'member' : 'admin')) return;
  const author = withoutCommand(AUTHOR);
  application.audit(author, changeRole(application, author, person, inAdminGroup ? 'admin' : 'member'));
}

// ---- The periodic check -------------------------------------------------------------------------------------------

function checkedIdentities(state: ChatState): readonly LinkedIdentity[] {
  const { issuer } = signInRules(state);
  return state
    .table(Identities)
    .rows()
    .filter((row) => row.dueAt > 0 && row.issuer === issuer);
}

/** Leases the most overdue checks to a gateway, so that no two gateways use one refresh token. */
const claimChecks = gatewayCommand(
  'claim-checks',
  { issuer: ISSUER, batch: RandomId },
  ({ state, monotonicTime: now }, { issuer, batch }): Result => {
    const due = checkedIdentities(state).filter((row) => row.dueAt <= now && row.issuer === issuer);
    for (const row of firstOf(due, CHECK_BATCH, (a, b) => a.dueAt - b.dueAt)) {
      // A gateway that never reported may have died just after the provider replaced the token.
      const standing = row.batch === '' ? row.standing : { ...row.standing, mayBeStale: true };
      state.table(Identities).put({ ...row, batch, standing, dueAt: now + CHECK_LEASE_MS });
    }
    return undefined;
  },
);

const claimedChecks = query('claimed-checks', {
  summary: 'the identities that a gateway has claimed for checking',
  args: { batch: text },
  row: { id: IdentityId, token: SealedToken },
  isForGateways: true,
  answer: ({ state }, args) =>
    checkedIdentities(state).flatMap(({ id, token, batch }) => (batch === args.batch ? [{ id, token }] : [])),
  format: () => [],
});

/** `token`: the renewed token, or ''. A report is ignored if another batch has claimed the check, or the person has signed in since. */
const reportCheck = gatewayCommand(
  'report-check',
  { id: IdentityId, batch: RandomId, result: CheckResult, token: SealedToken, inAdminGroup: optional(flag) },
  (application, { id, batch, result, token, inAdminGroup }): Result => {
    const { state, monotonicTime: now } = application;
    const [identities, provider] = [state.table(Identities), state.table(IdentityProvider)];
    const { issuer, checkIntervalMs } = provider.of().rules;
    const person = holderOfId(state, Identities, id);
    const row = person && identities.get(person.key);
    if (!person || !row || batch === '' || row.batch !== batch || row.issuer !== issuer) return;
    const verdict = judge(row.standing, result, now, provider.of(), () =>
      checkedIdentities(state).map((one) => one.standing),
    );
    const standing = verdict === 'suspect-provider' ? row.standing : verdict;
    const dueAt = result === 'failed' || result === 'lost' ? now : now + checkIntervalMs;
    identities.put({ ...row, batch: '', token: token || row.token, standing, dueAt });
    if (result === 'confirmed') {
      provider.merge({ workedAt: now });
      if (inAdminGroup !== undefined) followAdminGroup(application, person, inAdminGroup);
    } else if (verdict === 'suspect-provider') suspectProvider(application);
    else if (standing.isSuspended) suspend(application, person);
    else if (standing.graceUntil > row.standing.graceUntil)
      tell(
        application,
        person.key,
        `The identity provider cannot confirm your account. To keep your access, sign in again within ${GRACE_DAYS} days, under Devices in the web app.`,
      );
  },
);

/** Ends the sessions of a person and their bots. The devices stay registered, and `refuseAccess` keeps them out. */
function suspend(application: Application, person: Person): void {
  const { state } = application;
  stopChecks(state, person);
  const bots = workingBotsOf(state, person.key).filter(({ role }) => role === 'bot');
  for (const { id } of [person, ...bots].flatMap(({ key }) => state.sessionsOf(key)))
    application.end(state.edit(id), refuseAccess(state, person));
  cancelLinksOf(application, person.key);
  state.endCode(state.editPerson(person.key));
  announceStopped(application, withoutCommand(AUTHOR), bots, () => `its owner, ${person.nick}, is suspended`);
  application.audit(withoutCommand(AUTHOR), `suspended ${person.nick}, whom the identity provider no longer confirms`);
}

function suspectProvider(application: Application): void {
  const { state, monotonicTime } = application;
  state.table(IdentityProvider).merge({ suspectedAt: monotonicTime });
  const text = `The identity provider refuses most people at once, so they are not suspended, but asked to sign in again within ${GRACE_DAYS} days. Check the provider. If they have really left, remove them.`;
  application.audit(withoutCommand(AUTHOR), text);
  for (const admin of [...state.admins].sort().slice(0, MAX_TOLD_ADMINS)) tell(application, admin, text);
}

/** Posts a notice in a person's conversation with themselves, which every kind of client shows. */
function tell(application: Application, person: PersonKey, text: string): void {
  const key = conversationKey(person, person);
  application.addEvent(roomOfKey(application.state, key, key), withoutCommand(AUTHOR), { kind: 'notice', text });
}

// ---- For admins ---------------------------------------------------------------------------------------------------

/** The audit room omits the address, so that it can be erased. */
const setEmail = adminCommand('set-email', { who: nameOrId, email: text }, ({ state }, { who, email }): AdminResult => {
  const [person, addresses, id] = [findPerson(state, who), state.table(EmailAddresses), email.toLowerCase()];
  if (!person || isBot(person) || person.role === 'anonymous') return refuse('no-such-person', who);
  if (email !== '' && !EMAIL_ADDRESS.test(email)) return refuse('bad-email');
  const holder = holderOfId(state, EmailAddresses, id) ?? person;
  if (holder !== person) return refuse('email-taken', holder.nick);
  if (email === '') addresses.delete(person.key);
  else addresses.put({ person: person.key, id });
  return `${email === '' ? 'deleted' : 'set'} the e-mail address of ${person.nick}`;
}).publish('set the address by which single sign-on claims an unused account, or clear it; for admins');

/** A suspended person's devices are revoked, so that unlinking does not let them back in. */
const unlink = adminCommand('unlink-identity', { who: nameOrId }, (request, { who }): AdminResult => {
  const { application, state, author } = request;
  const person = findPerson(state, who);
  if (!person) return refuse('no-such-person', who);
  const refusal = isSuspended(state, person.key) && refuseAccess(state, person);
  if (refusal) {
    announceOwnerGone(application, author, person, 'was suspended and unlinked');
    lockOut(application, state.editPerson(person.key), refusal);
  }
  state.table(Identities).delete(person.key);
  return `unlinked ${person.nick} from single sign-on`;
}).publish('detach an account from single sign-on; for admins');

const SignOnStatus = oneOf(['not linked', 'linked', 'must sign in again', 'suspended']);

/** `issuer`: the one that the servers accept, or ''. `until`: the end of the grace period, or 0. */
const signOn = query('sign-on', {
  summary: 'your single sign-on status; admins may name somebody else, or `*` for all who need attention',
  args: { nick: optional(nameOrId) },
  row: { name: text, issuer: text, status: SignOnStatus, until: count, email: text },
  answer: ({ state, person: sender }, { nick = '' }) => {
    if (nick !== '' && !state.isAdmin(sender)) return 'only admins may see account details';
    if (nick === '*') {
      const members = [...state.people.values()].filter(
        (one) => one.state === 'active' && (one.role === 'member' || state.admins.has(one.key)),
      );
      return members.map((one) => signOnRow(state, one)).filter(({ status }) => status !== 'linked');
    }
    const person = nick === '' ? state.people.get(sender) : findPerson(state, nick);
    return person ? [signOnRow(state, person)] : explain(refuse('no-such-person', nick)).message;
  },
  scans: ({ state, person }, { nick }) => (nick === '*' && state.isAdmin(person) ? state.people.size : 0),
  format: (rows, _, dateOf) =>
    listed(
      'single sign-on',
      rows,
      ({ name, status, until, email }) =>
        `${name}: ${status}${until ? ` by ${dateOf(until)}` : ''}${email && `, ${email}`}`,
    ),
});

function signOnRow(state: ChatState, { key, nick: name }: Person) {
  const [{ issuer }, row] = [signInRules(state), state.table(Identities).get(key)];
  const shown = (status: Of<typeof SignOnStatus>, until = 0) => ({
    name,
    issuer,
    status,
    until,
    email: state.table(EmailAddresses).get(key)?.id ?? '',
  });
  if (row?.standing.isSuspended) return shown('suspended');
  if (row?.issuer !== issuer) return shown('not linked');
  const { graceUntil } = row.standing;
  if (graceUntil > 0) return shown('must sign in again', state.time + Math.max(0, graceUntil - state.monotonicTime));
  return shown(row.dueAt === 0 || row.origin === 'unconfirmed' ? 'must sign in again' : 'linked');
}

export const identities = feature({
  commands: [vouch, claimChecks, reportCheck, setEmail, unlink],
  queries: [signOn, mayVouch, claimedChecks],
  tables: [IdentityProvider, Identities, EmailAddresses],
  triggers: { personRemoved: stopChecks },
});
