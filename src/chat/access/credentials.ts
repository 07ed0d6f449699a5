/** Identifies who opens a session, from the device's key and its one-time code. It changes no state; open-session.ts admits the person. */

import type { Open } from '../commands';
import { isPasskey, type PersonKey, recoveryCodeKey } from '../ids';
import { fold } from '../names';
import { hasDevice, type Person, refuseNewKey } from '../people/people';
import { type Refusal, refuse } from '../refusals';
import type { ChatState } from '../state/state';
import type { AccessRules } from './access';
import { refuseOtherSignIn } from './identity-state';
import { type JoinLink, JoinLinks, statusOfLink } from './join-link-table';
import { ownerOfCredential } from './sign-in';

/**
 * - `known`: an existing person, identified by one of their devices or by a code that adds a new device to them.
 *   `credential` is the passkey or recovery code that adds the device, if any.
 * - `new`: an unknown device for which a new person is created.
 * - `reader`: an unknown device that gets no account, and may only read.
 */
export type Identity =
  | { readonly kind: 'known'; readonly person: Person; readonly credential?: PersonKey }
  | { readonly kind: 'new'; readonly role: 'anonymous' | 'member' }
  | { readonly kind: 'reader' };

/** Who opens this session, or why their key and code do not let them in. */
export function identify(state: ChatState, open: Open): Identity | Refusal {
  if (isGateway(state, open) && !open.isRelayed) return { kind: 'reader' };
  const owner = state.people.get(state.personOf(open.key));
  // No code brings a revoked key back.
  if (owner && !hasDevice(owner, open.key))
    return open.code === '' ? refuseRevoked(state, owner, open) : refuse('wrong-code');
  const link = state.table(JoinLinks).get(open.code);
  if (link) return identifyByJoinLink(state, open, link, owner);
  const credential = isPasskey(open.code) ? open.code : recoveryCodeKey(open.code);
  const holder = ownerOfCredential(state, credential);
  if (holder && owner && owner !== holder) return refuse('other-person', owner.nick);
  if (holder && !owner)
    return (
      refuseOtherSignIn(state, holder.role) ?? refuseNewKey(holder) ?? { kind: 'known', person: holder, credential }
    );
  const invited = state.invitedBy(open.code, state.monotonicTime);
  if (owner && invited && owner !== invited) return refuse('other-person', owner.nick);
  // A device that is already registered may send its used code again, for example in a retry.
  if (owner) return mayStay(state.access, owner) ? { kind: 'known', person: owner } : refuse('no-anonymous-users');
  // The key of a password or token was counted when that was created.
  if (invited) return (invited.code === open.code && refuseNewKey(invited)) || { kind: 'known', person: invited };
  if (open.code !== '') return refuse('wrong-code');
  const refusal = refuseUnknownDevice(state, open);
  if (refusal) return refusal;
  return onlyReads(state, open)
    ? { kind: 'reader' }
    : { kind: 'new', role: isAnonymous(open) ? 'anonymous' : 'member' };
}

/** A join link only creates people. It adds nothing to a device that has an account. */
function identifyByJoinLink(state: ChatState, open: Open, link: JoinLink, owner?: Person): Identity | Refusal {
  if (owner)
    return isRequestedPerson(state, owner, open)
      ? identify(state, { ...open, code: '' })
      : refuse('other-person', owner.nick);
  const status = statusOfLink(state, link);
  if (status === 'open') return { kind: 'new', role: 'member' };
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
