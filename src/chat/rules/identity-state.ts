/** The tables of single sign-on (ADR 56). chat/features/accounts/identities.ts has the commands that change them. */
import { count, flag, listOf, type Of, record, textLike, textTo } from '../../lib/schema';
import type { Person, Role } from '../state/people';
import type { ChatState } from '../state/state';
import { singleRow, table } from '../state/table';
import { ISSUER, NO_SIGN_IN, SignInRules } from '../values/access-rules';
import { PersonKey } from '../values/ids';
import { MAX_LACK_UNITS, MAX_SEALED_TOKEN_UNITS } from '../values/limits';
import { type Refusal, refuse } from '../values/refusals';
import { confirmedAt, PROVIDER_HEALTH, Standing } from './identity-policy';

export const IDENTITY_ID = /^[0-9a-f]{64}$/;
/**
 * Identifies an account at the provider by the SHA-256 of issuer and subject. It is hashed because some providers use
 * names as subjects, and the ID is kept after its person is erased.
 */
export const IdentityId = textLike(IDENTITY_ID, 'the hash of an issuer and a subject');
/** A refresh token, encrypted with the gateways' secret; '' for none. */
export const SealedToken = textTo(MAX_SEALED_TOKEN_UNITS);
/** A random ID that a gateway gives to one sign-in attempt, or to one batch of checks. */
export const RandomId = textTo(16);
export const MAX_ATTEMPTS = 4;
export const EmailAddress = textTo(254);
export const EMAIL_ADDRESS = /^(?=.{3,254}$)[!-?A-~]+@[\w.-]+$/;

const LinkedIdentity = record({
  person: PersonKey,
  id: IdentityId,
  issuer: ISSUER,
  /** The IDs of the latest sign-ins, to refuse a replay. */
  attempts: listOf(RandomId, MAX_ATTEMPTS),
  /** Whether the person was in the provider's group for admins at its last answer. */
  inAdminGroup: flag,
  token: SealedToken,
  /** When the next check is due, on the monotonic clock; 0 for never. */
  dueAt: count,
  /** The batch in which a gateway is checking the person now; '' for none. */
  batch: RandomId,
  standing: Standing,
});
export type LinkedIdentity = Of<typeof LinkedIdentity>;
/** The field values that stop the periodic checks of a person. */
export const UNCHECKED = { token: '', dueAt: 0, batch: '' };

/**
 * The configured identity provider and its health. If the provider's URL has changed, an admin declares that the new
 * issuer (`acceptedIssuer`) has the same accounts as the old one (`sameAs`). Otherwise both fields are ''.
 */
export const IdentityProvider = singleRow(
  'identityProvider',
  record({
    rules: SignInRules,
    acceptedIssuer: ISSUER,
    sameAs: ISSUER,
    /** For `synod doctor`: what the last refused sign-in was missing, such as a claim, and when it happened. */
    lack: textTo(MAX_LACK_UNITS),
    lackedAt: count,
    ...PROVIDER_HEALTH,
  }),
  { rules: NO_SIGN_IN, acceptedIssuer: '', sameAs: '', lack: '', lackedAt: 0, workedAt: 0, suspectedAt: 0 },
);

/**
 * Links people to their accounts at the identity provider. A row stays when its credential is revoked, so that the
 * checks continue, and a removed person cannot sign in as somebody new.
 */
export const Identities = table('identities', {
  row: LinkedIdentity,
  key: ({ person }) => person,
  indexes: { id: ({ id }) => id },
  unique: ['id'],
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'] },
});

/**
 * People's e-mail addresses, which come from an admin, an import or the first sign-in. `id` is the address in lower
 * case, or its SHA-256 after the person was erased.
 */
export const EmailAddresses = table('emailAddresses', {
  row: record({ person: PersonKey, id: EmailAddress }),
  key: ({ person }) => person,
  indexes: { id: ({ id }) => id },
  unique: ['id'],
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'] },
});

/** Returns a person's e-mail address; '' if they have none, or were erased. */
export function emailOf(state: ChatState, person: PersonKey): string {
  return state.table(EmailAddresses).get(person)?.id.match(EMAIL_ADDRESS)?.[0] ?? '';
}

/** The person who has this ID in `Identities` or `EmailAddresses`. */
export function holderOfId(state: ChatState, ids: typeof EmailAddresses, id: string): Person | undefined {
  return state.people.get(state.table(ids).first('id', id)?.person ?? '');
}

export function isSuspended(state: ChatState, person: PersonKey): boolean {
  return state.table(Identities).get(person)?.standing.isSuspended === true;
}

export function stopChecks(state: ChatState, { key: person }: Person): void {
  if (state.table(Identities).has(person)) state.table(Identities).merge({ person, ...UNCHECKED });
}

/**
 * Called when an account is recovered. Restarts the periodic checks that ask the identity provider whether the person may still sign in,
 * if those checks are off, as they are for a person who was imported as removed. Does nothing if the provider has suspended the person.
 */
export function recoverIdentity(state: ChatState, person: PersonKey): void {
  const identities = state.table(Identities);
  const now = state.monotonicTime;
  const row = identities.get(person);
  if (row?.dueAt === 0 && !row.standing.isSuspended)
    identities.merge({ person, dueAt: now, standing: confirmedAt(now) });
}

/**
 * If the identity provider refuses this person, lifts their suspension or grace period, and stops checking them until
 * their next sign-in. This ensures that an operator with a server's key can always make somebody an admin.
 */
export function exemptFromChecks(state: ChatState, person: PersonKey): void {
  const { isSuspended, refusedAt, graceUntil } = state.table(Identities).get(person)?.standing ?? {};
  if (isSuspended || refusedAt || graceUntil)
    state.table(Identities).merge({ person, ...UNCHECKED, standing: confirmedAt(state.monotonicTime) });
}

export function signInRules(state: ChatState): SignInRules {
  return state.table(IdentityProvider).of().rules;
}

/**
 * The issuer with which people's identity IDs are hashed. It stays the old one when the provider moves, so that the IDs
 * still match.
 */
export function issuerOfLinks(state: ChatState): string {
  const { rules, acceptedIssuer, sameAs } = state.table(IdentityProvider).of();
  return (rules.issuer === acceptedIssuer && sameAs) || rules.issuer;
}

/**
 * Lists the former issuers to which people are still linked after the configured issuer has changed. Empty once an
 * admin has accepted the change.
 */
export function undecidedIssuers(state: ChatState): readonly string[] {
  const { rules, acceptedIssuer } = state.table(IdentityProvider).of();
  const links = rules.issuer === '' || rules.issuer === acceptedIssuer ? [] : state.table(Identities).rows();
  return [...new Set(links.map(({ issuer }) => issuer))].filter((issuer) => issuer !== rules.issuer);
}

/** Refuses an invitation, a join link, a passkey or a recovery code if people with this role must use single sign-on. */
export function refuseOtherSignIn(state: ChatState, role: Role): Refusal | undefined {
  if (!signInRules(state).isRequired || (role !== 'member' && role !== 'admin')) return undefined;
  return refuse('single-sign-on-required');
}
