/** Identifies who opens a session, from the device's key and its one-time code. It changes no state; open-session.ts admits the person. */

import type { Open } from './api/commands';
import { statusOfLink } from './features/credentials/join-link-table';
import { refuseNewKey } from './features/credentials/sign-in';
import { Profiles } from './features/profiles/profiles';
import { refuseOtherSignIn } from './rules/identity-state';
import { refuseAccess } from './rules/visibility';
import { type Credential, isLink } from './state/credentials';
import type { Person } from './state/people';
import type { ChatState } from './state/state';
import type { AccessRules } from './values/access-rules';
import { hashOfKey } from './values/codes';
import { comparableName } from './values/display-names';
import { fold } from './values/names';
import { type Refusal, refuse } from './values/refusals';

/**
 * - `known`: an existing person, identified by one of their devices or by a code that adds a new device to them.
 *   `source` is the credential, such as a link or a passkey, that authorizes the new device.
 * - `new`: an unknown device for which a new person is created. `source` is its join link, if any.
 * - `reader`: an unknown device that gets no account, and may only read.
 */
export type Identity =
  | { readonly kind: 'known'; readonly person: Person; readonly source?: Credential }
  | { readonly kind: 'new'; readonly role: 'anonymous' | 'member'; readonly source?: Credential }
  | { readonly kind: 'reader' };

/** Returns who is opening this session, or the refusal if their key and code give no access. */
export function identify(state: ChatState, open: Open): Identity | Refusal {
  if (isGateway(state, open) && !open.isRelayed) return { kind: 'reader' };
  const owner = state.people.get(state.personOf(open.key));
  const device = state.credentialWithKey(open.key);
  // A revoked key stays revoked, even if it comes with a valid code.
  if (owner && (!device || device.isRevoked))
    return open.code === '' ? refuseRevoked(state, owner, open) : refuse('wrong-code');
  const source = sourceOf(state, open) ?? (owner ? undefined : tokenMadeWithKey(state, open));
  if (source?.kind === 'join link') return identifyByJoinLink(state, open, source, owner);
  if (owner && source && source.owner !== owner.key) return refuse('other-person', owner.nick);
  // A device that is already registered may send its used code again, for example in a retry.
  if (owner && device) {
    if (!mayStay(state.access, owner)) return refuse('no-anonymous-users');
    return refuseLocked(state, owner, device) ?? { kind: 'known', person: owner };
  }
  if (source) {
    const person = state.people.get(source.owner) as Person;
    return (
      refuseLocked(state, person, source) ?? refuseSource(state, person, source) ?? { kind: 'known', person, source }
    );
  }
  if (open.code !== '') return refuse('wrong-code');
  const refusal = refuseUnknownDevice(state, open);
  if (refusal) return refusal;
  return onlyReads(state, open)
    ? { kind: 'reader' }
    : { kind: 'new', role: isAnonymous(open) ? 'anonymous' : 'member' };
}

/**
 * Returns the credential that matches the session's code, if it can still authorize a new device. A join link is
 * returned even after it has expired or was revoked, so that the refusal can give the reason.
 */
function sourceOf(state: ChatState, { code, isPasskey = false }: Open): Credential | undefined {
  const row = state.credentialWithHash(code);
  if (!row || (row.kind === 'passkey') !== isPasskey) return undefined;
  const isOpen = !row.isRevoked && row.key === '' && state.expiryOf(row) >= state.time;
  return isOpen || row.kind === 'join link' ? row : undefined;
}

/**
 * Returns the unused bot token that was registered with this public key. A member could register somebody else's key as a
 * token to capture their login. So a login that asks for a nick, as every person's login does, never matches a token.
 */
function tokenMadeWithKey(state: ChatState, open: Open): Credential | undefined {
  if (open.nick !== '' || !state.isPastFormat(21)) return undefined;
  const row = sourceOf(state, { ...open, code: hashOfKey(open.key) });
  return row?.kind === 'token' ? row : undefined;
}

function refuseLocked(state: ChatState, person: Person, row: Credential): Refusal | undefined {
  if (row.isUnconfirmed) return refuse('account-unconfirmed');
  if (state.expiryOf(row) < state.time) return refuse('host-token-expired');
  return refuseAccess(state, person) ?? (row.isSuspended ? refuse('device-suspended') : undefined);
}

function refuseSource(state: ChatState, person: Person, source: Credential): Refusal | undefined {
  if (source.kind === 'token' || source.kind === 'password') return undefined;
  // Even where single sign-on is required, a link may add a device to an account that is already in use, and an admin's
  // link that was made with a server's key always works.
  const isExempt = isLink(source) && (person.state !== 'invited' || (person.role === 'admin' && source.creator === ''));
  return (isExempt ? undefined : refuseOtherSignIn(state, person.role)) ?? refuseNewKey(state, person);
}

/**
 * Identifies somebody who uses a join link. Such a link only creates new people; it does nothing for a device that has
 * an account.
 */
function identifyByJoinLink(state: ChatState, open: Open, link: Credential, owner?: Person): Identity | Refusal {
  if (owner) {
    // Somebody who has claimed an imported account opens the join link again with the name that they typed at first,
    // which is not that account's nick. So also match the name in the account's profile.
    const isSame =
      isRequestedPerson(state, owner, open) ||
      state.table(Profiles).keys('name', comparableName(open.nick)).has(owner.key);
    return isSame ? identify(state, { ...open, code: '' }) : refuse('other-person', owner.nick);
  }
  const status = statusOfLink(state, link);
  if (status === 'open') return { kind: 'new', role: 'member', source: link };
  return refuse('join-link-ended', status);
}

/** Whether the nick that the client wants to log in as, if any, is this person's. A former nick counts unless it was taken. */
export function isRequestedPerson({ nicks }: ChatState, { key, formerNicks }: Person, { named, nick }: Open): boolean {
  const holder = nicks.holderOf(nick);
  return !named || (holder === undefined ? formerNicks.some((one) => fold(one) === fold(nick)) : holder === key);
}

function refuseRevoked(state: ChatState, person: Person, open: Open): Refusal {
  const { nick } = person;
  if (!isRequestedPerson(state, person, open)) return refuse('other-person', person.nick);
  if (person.state === 'removed' && person.role === 'guest') return refuse('guest-access-ended', nick);
  if (person.state === 'removed') return refuse('removed', nick);
  return refuse('device-revoked', nick);
}

/** Refuses an unknown device that has no code, unless the access rules let it in. */
function refuseUnknownDevice(state: ChatState, open: Open): Refusal | undefined {
  const { access } = state;
  if (open.isRelayed && !state.isFirstAdmin(open.key)) return refuse('not-invited');
  if (!isAnonymous(open))
    return access.mode === 'open' || state.isFirstAdmin(open.key) ? undefined : refuse('not-invited');
  if (mayStay(access, { role: 'anonymous', cameAs: cameAs(open) })) return undefined;
  return open.anonymous ? refuse('no-anonymous-users') : refuse('not-invited');
}

export function mayStay(
  { mode, anonymousUsers }: AccessRules,
  { role, cameAs }: Pick<Person, 'role' | 'cameAs'>,
): boolean {
  return role !== 'anonymous' || anonymousUsers || (mode === 'open' && cameAs === 'passer-by');
}

function isAnonymous({ anonymous, visit }: Open): boolean {
  return anonymous || visit === 'passer-by';
}

export function cameAs({ visit }: Open): Person['cameAs'] {
  return visit === undefined || visit === 'reading' ? 'chat' : visit;
}

/** Whether an unknown device gets a read-only session instead of an account. */
function onlyReads(state: ChatState, { visit, key }: Open): boolean {
  return visit === 'reading' || (visit === 'command' && !state.isFirstAdmin(key));
}

/** Whether a gateway opens this session for itself. It gets no account. */
export function isGateway({ access }: ChatState, { visit, key }: Open): boolean {
  return visit === 'reading' && key === access.gatewayKey;
}
